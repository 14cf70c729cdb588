"""Three boards become a cluster, by the lines of docs/operations/install.md: each board is a fresh Debian 12 with its
own systemd, and they share a network that reaches nothing else. Prints how long each step takes. Then the master is
lost, and another board takes its place from a backup.

scripts/package makes the package first.
"""

import contextlib
import json
import shutil
import time
import unittest

from machine import Machine, Switch
from package_test import ROOT, packages

TIME_MAX = 300.0  # from the fresh systems to three replicas
BOARDS = ("pi1", "pi2", "pi3")


class Manual:
    """Runs lines of the page, in which only what is in capitals, or the name of a board, is replaced."""

    def __init__(self, name: str) -> None:
        page = (ROOT / "docs/operations" / name).read_text(encoding="utf-8")
        self.lines = [line.split("  #")[0].strip() for block in page.split("```sh")[1:]
                      for line in block.split("```")[0].splitlines()]

    def follow(self, machine: Machine, line: str, **words: str) -> str:
        assert line in self.lines, f"the manual does not say: {line}"
        for name, value in words.items():
            line = line.replace(name, value)
        print(f"{machine.name}$ {line[:100]}", flush=True)
        return machine.run(*line.removeprefix("sudo ").split()).strip()


class Boards(unittest.TestCase):
    def test_from_nothing_to_three_replicas(self) -> None:
        manual, began = Manual("install.md"), time.monotonic()
        with contextlib.ExitStack() as all_of_them:
            switch = all_of_them.enter_context(Switch())
            boards = [all_of_them.enter_context(Machine(ROOT / "build/debian12", name)) for name in BOARDS]
            for number, board in enumerate(boards):
                board.install(packages()[:1])
                board.boot()
                board.connect(f"10.77.0.{number + 1}/24", switch)
            print(f"installed and booted after {time.monotonic() - began:.0f} s", flush=True)
            first = boards[0]
            manual.follow(first, "sudo gfs-cli setup master")
            for board in boards:
                token = manual.follow(first, "gfs-cli key invite --role chunkserver --name pi2", pi2=board.name)
                manual.follow(board, "sudo gfs-cli setup join TOKEN", TOKEN=token)
            first.run("gfs-cli", "put", "/etc/os-release", "/first")
            replicas = json.loads(first.run("gfs-cli", "--json", "chunk", "ls", "/first"))["members"]
            took = time.monotonic() - began
            print(f"three replicas after {took:.0f} s", flush=True)
            self.assertEqual([one["state"] for one in replicas], ["ok"] * 3, replicas)
            servers = [json.loads(line) for line in first.run("gfs-cli", "--json", "server", "ls").splitlines()]
            self.assertEqual(sorted(one["name"] for one in servers), list(BOARDS))
            self.assertLess(took, TIME_MAX)
            self.restore_on_another_board(first, boards[1])
            self.a_shadow_is_not_restored_over(boards[1], boards[2])

    def restore_on_another_board(self, lost: Machine, spare: Machine) -> None:
        manual, file = Manual("backup.md"), "mnt/usb/gfs.backup"
        for board in (lost, spare):
            board.run("mkdir", "/mnt/usb")
        manual.follow(lost, "gfs-cli backup /mnt/usb/gfs.backup")
        shutil.copy(lost.root / file, spare.root / file)
        self.assertIn("is the directory of a master", lost.run("sh", "-c", f"! gfs-cli restore /{file} 2>&1"))
        self.assertRegex(spare.run("sh", "-c", f"! gfs-cli restore /{file} 2>&1"), "the cluster has a master")
        self.assertEqual(spare.run("find", "/var/lib/gfs/master", "-name", "*key"), "")
        lost.run("systemctl", "stop", "gfs-master")
        manual.follow(spare, "sudo gfs-cli restore /mnt/usb/gfs.backup")
        self.assertIn("bookworm", spare.run("gfs-cli", "cat", "/first"))
        spare.run("gfs-cli", "put", "/etc/os-release", "/second")
        self.assertEqual(spare.run("find", "/var/lib/gfs", "-name", "*.backup"), "")

    def a_shadow_is_not_restored_over(self, master: Machine, shadow: Machine) -> None:
        file = "var/lib/gfs/gfs.backup"
        master.run("gfs-cli", "backup", f"/{file}")
        shutil.copy(master.root / file, shadow.root / file)
        shadow.run("chown", "gfs", f"/{file}")
        shadow.run("systemd-run", "--uid=gfs", "-p", "Type=notify", "gfs-master", "--config", "/etc/gfs/master.toml",
                   "--follow", "tcp://10.77.0.2:7500", "--key", f"/{file}")
        shadow.run("timeout", "30", "sh", "-c", "until [ -e /var/lib/gfs/master/shadow ]; do sleep 0.1; done")
        self.assertIn("master promote", shadow.run("sh", "-c", f"! gfs-cli restore /{file} 2>&1"))


if __name__ == "__main__":
    packages()  # nothing to do without them
    unittest.main()
