"""An ARM board in qemu: a Cortex-A76 with 1 GB, Debian 13's kernel with 16 KiB pages, and no network.

Its system has BusyBox, the arm64 package and that package's dependencies. The test's commands go to a shell on the
serial console. Needs root.
"""

import re
import select
import shutil
import subprocess
import time
from pathlib import Path

MODULES = ("virtio_pci", "virtio_blk", "virtio_rng", "crc32c_generic", "ext4", "btrfs", "fuse")
INIT = """#!/busybox sh
/busybox mkdir -p /dev /system
/busybox mount -t devtmpfs dev /dev
for module in /*.ko; do /busybox insmod "$module"; done
/busybox mount -t ext4 -o ro /dev/vda /system
/busybox mount --move /dev /system/dev
exec /busybox switch_root /system /usr/bin/busybox sh -c '
  mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t tmpfs tmp /tmp; mount -t tmpfs run /run
  ip link set lo up; stty -echo -onlcr; dmesg -n 1; echo "@status 0"
  while read -r line; do eval "$line" </dev/null >/tmp/output 2>&1; status=$?
    cat /tmp/output; rm /tmp/output; echo "@status $status"
  done'
"""


def unpack_debian(release: str, root: Path, *packages: str) -> None:
    """Unpacks arm64 packages with their dependencies. Configuring them would need an emulator in the host's kernel."""
    subprocess.run(["mmdebstrap", "--quiet", "--variant=extract", "--architectures=arm64",
                    f"--include=base-files,{','.join(packages)}", release, root], check=True)


def dependencies(package: Path) -> list[str]:
    field = subprocess.check_output(["dpkg-deb", "--field", package, "Depends"], text=True)
    return [one.split()[0] for one in field.split(",")]


def build_system(package: Path, folder: Path) -> None:
    """Writes the files `kernel`, `initrd` and `system`."""
    root, initrd = folder / "root", folder / "initial"
    unpack_debian("trixie", root, "linux-image-arm64-16k", "busybox-static", "fuse3", "sqlite3", *dependencies(package))
    files = subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package])
    subprocess.run(["tar", "--extract", "--keep-directory-symlink", "-C", root], input=files, check=True)
    (modules,) = (root / "usr/lib/modules").iterdir()
    shutil.move(root / f"boot/vmlinuz-{modules.name}", folder / "kernel")
    subprocess.run(["depmod", "--basedir", root, modules.name], check=True)
    needed = subprocess.check_output(["modprobe", "--dirname", root, "--set-version", modules.name, "--show-depends",
                                      "--all", *MODULES], text=True)
    initrd.mkdir()
    for number, path in enumerate(dict.fromkeys(re.findall(r"^insmod (\S+)", needed, re.MULTILINE))):
        (initrd / f"{number:02}.ko").write_bytes(subprocess.check_output(["xzcat", "--force", path]))
    shutil.copy(root / "usr/bin/busybox", initrd)
    (initrd / "init").write_text(INIT)
    (initrd / "init").chmod(0o755)
    subprocess.run("find . | cpio --quiet --create --format newc >../initrd", shell=True, cwd=initrd, check=True)
    shutil.rmtree(modules)
    (root / "data").mkdir()
    subprocess.run(["mkfs.ext4", "-q", "-d", root, folder / "system", "1G"], check=True, stdout=subprocess.DEVNULL)
    shutil.rmtree(root)


class Board:
    """Boots a system of build_system() with `disk` as /dev/vdb. It loses power at the end of its `with` block."""

    def __init__(self, system: Path, disk: Path) -> None:
        self.qemu = subprocess.Popen(
            ["qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a76", "-smp", "2", "-m", "1G", "-nodefaults",
             "-nic", "none", "-display", "none", "-serial", "stdio", "-no-reboot", "-device", "virtio-rng-pci",
             "-kernel", system / "kernel", "-initrd", system / "initrd", "-append", "console=ttyAMA0 quiet panic=-1",
             "-drive", f"file={system}/system,if=virtio,format=raw,readonly=on",
             "-drive", f"file={disk},if=virtio,format=raw"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.booted = False

    def __enter__(self) -> "Board":
        return self

    def __exit__(self, *_: object) -> None:
        self.qemu.kill()
        self.qemu.communicate()

    def attempt(self, line: str) -> tuple[int, str]:
        """Returns the exit status, and both kinds of output."""
        assert self.qemu.stdin is not None
        if not self.booted:
            self.read_result()
            self.booted = True
        self.qemu.stdin.write(f"{line}\n".encode())
        return self.read_result()

    def run(self, line: str) -> str:
        status, output = self.attempt(line)
        assert status == 0, f"{line}: status {status}\n{output}"
        return output

    def read_result(self) -> tuple[int, str]:
        assert self.qemu.stdout is not None
        output, deadline = "", time.monotonic() + 600
        while not (end := re.search(r"@status (\d+)\r?\n", output)):
            ready = select.select([self.qemu.stdout], [], [], max(0, deadline - time.monotonic()))[0]
            piece = self.qemu.stdout.read(65536) if ready else b""
            assert piece, f"the board does not respond:\n{output}"
            output += piece.decode(errors="replace")
        return int(end[1]), output[:end.start()].strip()
