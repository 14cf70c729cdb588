"""A fresh Debian 12 mounts gfs at boot with the fstab line and the mount unit of docs/guide/mount.md. It has a key for
one directory, and it boots before it has a network.

scripts/package makes the package first.
"""

import os
import re
import unittest

from machine import ROOT, Machine, Switch
from package_test import packages

FUSE = "/dev/fuse"
GUIDE = (ROOT / "docs/guide/mount.md").read_text(encoding="utf-8")
FSTAB = re.findall(r"^gfs:/cameras .* fuse\.gfs .*\n", GUIDE, re.MULTILINE)[0]
UNIT = re.findall(r"```ini\n(.*?\[Mount].*?)```", GUIDE, re.DOTALL)[0]
MOUNT = "mnt-cameras.mount"


def require_fuse() -> None:
    if not os.path.exists(FUSE):
        print(f"skipped: {FUSE} is missing")
        raise SystemExit(77)


class MountsAtBoot(unittest.TestCase):
    def setUp(self) -> None:
        self.switch = self.enterContext(Switch())
        self.server = self.enterContext(Machine("server"))
        self.server.install(packages()[:1])
        self.server.boot()
        self.server.connect("10.77.0.1/24", self.switch)
        self.server.run("gfs-cli", "setup", "master", "--chunkserver")
        self.server.run("gfs-cli", "mkdir", "/cameras")
        token = self.server.run("gfs-cli", "key", "invite", "--role", "client", "--name", "yard", "--path", "/cameras")

        self.yard = self.enterContext(Machine("yard"))
        self.yard.install(packages()[:1], "fuse3")
        self.yard.boot(FUSE)
        self.yard.connect("10.77.0.2/24", self.switch)
        self.yard.run("gfs-cli", "--key", "/etc/gfs/cameras.key", "join", token.strip())

    def write(self, path: str, text: str) -> None:
        (self.yard.root / path).write_text(text, encoding="utf-8")

    def reboot_without_network(self) -> None:
        self.yard.power_off()
        self.yard.boot(FUSE)
        self.yard.wait_for("the mount", lambda: self.yard.unit_property(MOUNT, "ActiveState") == "active")

    def a_recorder_waits_for_the_network(self) -> None:
        self.yard.run("systemd-run", "--unit=recorder", "--property=RequiresMountsFor=/mnt/cameras",
                      "sh", "-c", "echo picture >/mnt/cameras/first")
        self.assertEqual(self.yard.unit_property("recorder", "ActiveState"), "active")
        self.yard.connect("10.77.0.2/24", self.switch)
        self.yard.wait_for("the file",
                           lambda: self.server.run("gfs-cli", "cat", "/cameras/first", check=False) == "picture\n")
        self.assertIn("yard", self.server.run("gfs-cli", "mounts"))

    def stopping_ends_the_session(self) -> None:
        self.yard.run("systemctl", "stop", MOUNT)
        self.yard.wait_for("the session to end", lambda: "yard" not in self.server.run("gfs-cli", "mounts"))

    def test_fstab(self) -> None:
        self.write("etc/fstab", FSTAB)
        self.reboot_without_network()
        self.a_recorder_waits_for_the_network()
        self.stopping_ends_the_session()

    def test_a_mount_unit(self) -> None:
        self.write(f"etc/systemd/system/{MOUNT}", UNIT)
        self.yard.run("systemctl", "enable", MOUNT)
        self.reboot_without_network()
        self.a_recorder_waits_for_the_network()
        self.stopping_ends_the_session()


if __name__ == "__main__":
    packages()  # nothing to do without them
    require_fuse()
    unittest.main()
