"""The wheel and the package for arm64 on an arm64 Debian that has only their declared dependencies, under emulation.

scripts/campaign --only arm64 builds both first. The Debian is unpacked and not configured, because configuring it would
need the emulator to be registered with the kernel.
"""

import shutil
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

from emulated_board import dependencies, unpack_debian
from machine import ROOT
from wheel_test import PROGRAM

sys.path.append(str(ROOT / "tests/e2e"))
from harness import Cluster, main  # noqa: E402

PACKAGES = ROOT / "build/packages"


class Arm64(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(keys=True)
        self.addCleanup(self.cluster.close)
        self.cluster.format_and_start()
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-arm64-")))

    def unpack_debian(self, *packages):
        unpack_debian("bookworm", self.root, *packages)
        shutil.copy(shutil.which("qemu-aarch64-static"), self.root)
        shutil.copy(self.cluster.key, self.root / "root")

    def emulate(self, *command):
        return subprocess.check_output(["unshare", "--mount-proc", f"--root={self.root}", "/qemu-aarch64-static",
                                        *command], text=True, timeout=300)

    def test_the_wheel_needs_only_python(self):
        (wheel,) = PACKAGES.glob("gfs-*_aarch64.whl")
        self.unpack_debian("python3", "libstdc++6")
        with zipfile.ZipFile(wheel) as archive:
            archive.extractall(self.root / "usr/lib/python3/dist-packages")
        printed = self.emulate("/usr/bin/python3", "-c", PROGRAM, self.cluster.address)
        self.assertEqual(printed, "hello from the wheel\n")

    def test_the_package_declares_its_libraries(self):
        (package,) = PACKAGES.glob("gfs_*_arm64.deb")
        self.unpack_debian(*dependencies(package))
        subprocess.run(["dpkg-deb", "--extract", package, self.root / "package"], check=True)
        cli = ["/package/usr/bin/gfs-cli", "--key", "/root/admin.key"]
        self.emulate(*cli, "put", "/etc/os-release", "/first")
        self.assertIn("bookworm", self.emulate(*cli, "cat", "/first"))


class Linking(unittest.TestCase):
    def test_the_same_libraries_are_shared_as_on_this_machine(self):
        def needed(path):
            names = subprocess.check_output(["patchelf", "--print-needed", path], text=True).split()
            return {name for name in names if not name.startswith("ld-linux")}

        for file in ("bin/gfs-cli", "lib/libgfs.so.1"):
            self.assertEqual(needed(ROOT / "build/package-arm64" / file), needed(ROOT / "build/package" / file), file)


if __name__ == "__main__":
    main()
