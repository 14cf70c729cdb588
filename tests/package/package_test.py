"""The Debian packages on a fresh Debian 12: apt installs them, systemd runs the units, and a file goes in and out.

scripts/package makes them first. Without root there is no machine to install it on, and the test is skipped.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import time
import unittest

from machine import Machine, Switch

ROOT = pathlib.Path(__file__).parents[2]
UNITS = ("gfs-master.service", "gfs-chunkserver.service")
EXPOSURE_MAX = 2.0  # of 10, as systemd-analyze counts
SIZE_MAX = 5 << 20
IDLE_KIB_MAX = 12 << 10


def invite(machine: Machine, name: str) -> str:
    return machine.run("gfs-cli", "key", "invite", "--role", "chunkserver", "--name", name).strip()


def packages() -> list[pathlib.Path]:
    """gfs, and libgfs-dev."""
    found = sorted((ROOT / "build/packages").glob("*_amd64.deb"))
    if not found or os.getuid() != 0:
        print("skipped: needs root, and the packages that scripts/package makes")
        sys.exit(77)
    return found


class Package(unittest.TestCase):
    def test_it_is_small_and_keeps_debians_rules(self) -> None:
        self.assertLessEqual(packages()[0].stat().st_size, SIZE_MAX)
        checked = subprocess.run(["lintian", "--allow-root", "--fail-on", "error", *packages()],
                                 capture_output=True, text=True)
        self.assertEqual(checked.returncode, 0, checked.stdout)

    def test_from_installation_to_purge(self) -> None:
        with Switch() as switch, Machine(ROOT / "build/debian12") as machine:
            machine.install(packages())
            machine.boot()
            machine.connect("10.77.0.1/24", switch)
            self.nothing_runs_yet(machine)
            self.the_library_has_what_it_needs(machine)
            self.apt_keeps_our_headers(machine)
            self.units_are_confined(machine)
            self.a_file_goes_in_and_out(machine)
            self.idle_daemons_are_small(machine)
            self.data_outlives_the_package(machine)

    def nothing_runs_yet(self, machine: Machine) -> None:
        for unit in UNITS:
            self.assertEqual(machine.run("systemctl", "is-enabled", unit, check=False).strip(), "disabled")
            self.assertEqual(machine.run("systemctl", "is-active", unit, check=False).strip(), "inactive")
        owners = machine.run("stat", "--format=%U %a", "/var/lib/gfs/master", "/var/lib/gfs/chunks")
        self.assertEqual(owners, "gfs 700\ngfs 700\n")

    def the_library_has_what_it_needs(self, machine: Machine) -> None:
        needs = machine.run("sh", "-c", "ldd /usr/lib/*/libgfs.so.0")
        self.assertNotIn("not found", needs)

    def apt_keeps_our_headers(self, machine: Machine) -> None:
        """Debian has a libgfs-dev of another project."""
        self.assertNotIn("libgfs-dev", machine.run("apt-get", "--simulate", "dist-upgrade"))

    def units_are_confined(self, machine: Machine) -> None:
        for unit in UNITS:
            said = machine.run("systemd-analyze", "security", "--no-pager", unit)
            exposure = re.search(r"Overall exposure level for \S+: ([\d.]+)", said)
            assert exposure is not None, said
            self.assertLessEqual(float(exposure[1]), EXPOSURE_MAX, said)

    def a_file_goes_in_and_out(self, machine: Machine) -> None:
        machine.run("gfs-cli", "setup", "master")
        machine.run("gfs-cli", "setup", "join", invite(machine, "first"))
        for unit in UNITS:
            process = machine.run("systemctl", "show", "--property=MainPID", "--value", unit).strip()
            self.assertIn("libtcmalloc", machine.run("cat", f"/proc/{process}/maps"))
        for number in (2, 3):
            self.add_chunkserver(machine, number)
        status = json.loads(machine.run("gfs-cli", "--json", "status"))
        self.assertEqual(status["servers"]["up"], 3, status)
        machine.run("gfs-cli", "put", "/etc/os-release", "/first")
        self.assertIn("bookworm", machine.run("gfs-cli", "cat", "/first"))
        machine.run("systemctl", "kill", "--signal=KILL", "gfs-master")
        machine.run("gfs-cli", "put", "/etc/os-release", "/second")  # systemd has started it again

    def idle_daemons_are_small(self, machine: Machine) -> None:
        """If they are not: docs/design/decisions/020-small-when-idle.md."""
        machine.run("systemctl", "restart", *UNITS)
        time.sleep(45)  # of being idle
        for unit in UNITS:
            process = machine.run("systemctl", "show", "--property=MainPID", "--value", unit).strip()
            resident = int(machine.run("grep", "VmRSS", f"/proc/{process}/status").split()[1])
            print(f"{unit}, idle: {resident / 1024:.1f} MiB resident")
            self.assertLessEqual(resident, IDLE_KIB_MAX)

    def add_chunkserver(self, machine: Machine, number: int) -> None:
        """Another one on this machine, from the same unit and settings."""
        name, unit = f"chunkserver{number}", f"/etc/systemd/system/gfs-chunkserver{number}.service"
        replace = {
            f"s|/chunkserver.toml|/{name}.toml|": f"/lib/systemd/system/gfs-chunkserver.service >{unit}",
            f's|^join = .*|join = "{invite(machine, name)}"|; s|/gfs/chunks|/gfs/{name}|; s|:7510|:75{number}0|;'
            f's|^rack = .*|rack = "{name}"|': f"/etc/gfs/chunkserver.toml >/etc/gfs/{name}.toml",
        }
        for change, files in replace.items():
            machine.run("sh", "-c", f"sed '{change}' {files}")
        machine.run("systemctl", "daemon-reload")
        machine.run("systemctl", "start", f"gfs-chunkserver{number}")

    def data_outlives_the_package(self, machine: Machine) -> None:
        said = machine.run("apt-get", "purge", "--yes", "gfs")
        self.assertIn("/var/lib/gfs is kept", said)
        self.assertIn("identity", machine.run("ls", "/var/lib/gfs/master"))


if __name__ == "__main__":
    packages()  # nothing to do without them
    unittest.main()
