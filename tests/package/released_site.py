"""Machines that run the packages of the last release, for the tests of an upgrade."""

import pathlib
import re
import sys
import time
import unittest

from fstab_test import FUSE, require_fuse
from machine import ROOT, Machine, Switch
from package_test import packages

RELEASE = ROOT / "build/commits" / (ROOT / "scripts/lib/releases").read_text(encoding="ascii").split()[-1]
RELEASED = list((RELEASE / "build/packages").glob("gfs_*_amd64.deb"))


def write(machine: Machine, path: str, text: str) -> None:
    file = machine.root / path.lstrip("/")
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, encoding="utf-8")


def give_key(admin: Machine, machine: Machine, path: str, owner: str = "root") -> None:
    name = f"{machine.name}-{owner}-{pathlib.Path(path).stem}"
    machine.run("gfs-cli", "--key", path, "join", admin.run("gfs-cli", "key", "invite", "--name", name).strip())
    machine.run("chown", owner, path)


def install(machine: Machine, files: list[pathlib.Path]) -> str:
    """Returns and prints the messages of the package."""
    began = time.monotonic()
    output = machine.upgrade(files)
    print(f"{machine.name}: apt install {files[0].name} took {time.monotonic() - began:.0f} s")
    messages = re.findall(r"^(?:gfs: |  \S+ .*pid|  pid |.*mount_data_unsent|.*restart: ).*", output, re.MULTILINE)
    print("".join(f"    {line.rstrip()}\n" for line in messages), end="", flush=True)
    return "\n".join(messages)


def upgrade(machine: Machine) -> str:
    return install(machine, packages()[:1])


def roll_back(machine: Machine) -> str:
    return install(machine, RELEASED)


class ReleasedSite(unittest.TestCase):
    template: Machine

    @classmethod
    def setUpClass(cls) -> None:
        cls.template = cls.enterClassContext(Machine())
        cls.template.install(RELEASED, "fuse3", "python3")

    def setUp(self) -> None:
        self.switch = self.enterContext(Switch())

    def new_machine(self, name: str) -> Machine:
        machine = self.enterContext(Machine(name, like=self.template))
        machine.boot(FUSE)
        self.addCleanup(machine.power_off)  # a shutdown would wait for the programs of a refused mount
        machine.connect(f"10.77.0.{self.switch.ports + 1}/24", self.switch)
        return machine


def main() -> None:
    packages()  # nothing to do without them
    require_fuse()
    if not RELEASED:
        print("skipped: needs the packages of the last release; scripts/campaign --only upgrade builds them")
        sys.exit(77)
    unittest.main(module="__main__", verbosity=2)
