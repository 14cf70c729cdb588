"""The packages of release 4adc5739 are upgraded on a running machine without a terminal, and rolled back.

scripts/campaign --only package builds both sets of packages first.
"""

import sys
import unittest

from machine import ROOT, Machine, Switch
from package_test import UNITS, invite, packages

RELEASED = sorted((ROOT / "build/commits/4adc5739/build/packages").glob("*_amd64.deb"))
POLICY = "usr/sbin/policy-rc.d"


def processes(machine: Machine) -> list[str]:
    return [machine.unit_property(unit, "MainPID") for unit in UNITS]


def settings(machine: Machine) -> dict[str, str]:
    return {file.name: file.read_text(encoding="utf-8") for file in (machine.root / "etc/gfs").rglob("*")
            if file.is_file()}


class Upgrade(unittest.TestCase):
    def test_no_question_is_asked_and_the_settings_stay(self) -> None:
        with Switch() as switch, Machine() as machine:
            machine.install(RELEASED)
            machine.boot()
            machine.connect("10.77.0.1/24", switch)
            machine.run("gfs-cli", "setup", "master")
            machine.run("gfs-cli", "setup", "join", invite(machine, "first"))
            machine.run("sh", "-c", """echo 'trash = "9d"' >>/etc/gfs/master.toml""")
            machine.run("gfs-cli", "put", "/etc/os-release", "/first")
            kept = settings(machine)
            for step, files in (("upgrade", packages()), ("rollback", RELEASED), ("upgrade", packages())):
                before = processes(machine)
                machine.upgrade(files)
                print(f"{step} to {machine.run('gfs-cli', '--version').strip()}", flush=True)
                self.assertEqual(settings(machine), kept)
                machine.wait_for("both services to restart", lambda: not {"0", *before} & {*processes(machine)})
                self.assertIn("bookworm", machine.run("gfs-cli", "cat", "/first"))
            self.assertTrue(machine.run("dpkg", "--search", "/usr/include/gfs.h").startswith("gfs-dev:"))
            self.the_policy_can_forbid_restarts(machine)
            self.a_token_left_in_the_settings_does_no_harm(machine)
            machine.run("apt-get", "purge", "--yes", "gfs")
            self.assertFalse((machine.root / "etc/gfs").exists())

    def the_policy_can_forbid_restarts(self, machine: Machine) -> None:
        before = processes(machine)
        (machine.root / POLICY).write_text("#!/bin/sh\nexit 101\n", encoding="ascii")
        (machine.root / POLICY).chmod(0o755)
        machine.upgrade(packages())
        self.assertEqual(processes(machine), before)
        (machine.root / POLICY).unlink()

    def a_token_left_in_the_settings_does_no_harm(self, machine: Machine) -> None:
        """The old setup left it there, so without its disk the chunkserver tries that used token."""
        machine.run("sh", "-c", "systemctl stop gfs-chunkserver && mv /var/lib/gfs/chunks /disk && "
                    "systemd-tmpfiles --create gfs.conf && systemctl start --no-block gfs-chunkserver")
        machine.wait_for("a restart", lambda: machine.unit_property("gfs-chunkserver", "NRestarts") != "0")
        machine.run("mount", "--bind", "/disk", "/var/lib/gfs/chunks")
        machine.wait_for_status("gfs-chunkserver", "Serving")
        self.assertIn("bookworm", machine.run("gfs-cli", "cat", "/first"))


if __name__ == "__main__":
    packages()  # nothing to do without them
    if not RELEASED:
        print("skipped: needs the released packages")
        sys.exit(77)
    unittest.main()
