"""Three machines become a cluster by the lines of docs/operations/tutorial.md. Each is a fresh Debian 12 with its own
systemd, and they share a network that reaches nothing else. Then one boots without its network and disk, one dies
and is replaced, and all masters are lost and restored from a backup.

scripts/package makes the package first.
"""

import contextlib
import json
import shutil
import time
import unittest

from machine import ROOT, Machine, Switch
from package_test import UNITS, packages

TIME_MAX = 300.0  # from the fresh systems to three replicas
BOARDS = ("pi1", "pi2", "pi3")


class Manual:
    """Runs the page's commands. Only placeholders in capitals and machine names are replaced."""

    def __init__(self, name: str) -> None:
        page = (ROOT / "docs/operations" / name).read_text(encoding="utf-8")
        self.text = page
        self.blocks = [block.split("```")[0] for block in page.split("```sh\n")[1:]]
        self.lines = [line.split("  #")[0].strip() for block in self.blocks for line in block.splitlines()]
        self.commands = 0

    def follow(self, machine: Machine, line: str, **words: str) -> str:
        assert line in self.lines, f"the manual does not say: {line}"
        for name, value in words.items():
            line = line.replace(name, value)
        print(f"{machine.name}$ {line[:60]}", flush=True)
        self.commands += 1
        return machine.run(*line.removeprefix("sudo ").split(), show=True).strip()


def rows(machine: Machine, *command: str) -> list[dict]:
    return [json.loads(line) for line in machine.run("gfs-cli", "--json", *command).splitlines()]


def is_whole(admin: Machine) -> bool:
    return [(one["name"], one["master"] in ("leader", "follower"), one["chunkserver"])
            for one in rows(admin, "machine", "ls")] == [(name, True, "up") for name in BOARDS]


class Boards(unittest.TestCase):
    def setUp(self) -> None:
        self.stack = self.enterContext(contextlib.ExitStack())
        self.switch = self.stack.enter_context(Switch())

    def new_board(self, name: str, number: int) -> Machine:
        board = self.stack.enter_context(Machine(name=name))
        board.install(packages()[:1])
        board.boot()
        board.connect(f"10.77.0.{number}/24", self.switch)
        return board

    def test_the_life_of_three_machines(self) -> None:
        began = time.monotonic()
        pi1, pi2, pi3 = (self.new_board(name, number) for number, name in enumerate(BOARDS, 1))
        print(f"installed and booted after {time.monotonic() - began:.0f} s", flush=True)
        self.set_up(pi1, [pi2, pi3])
        print(f"three masters and three replicas after {time.monotonic() - began:.0f} s", flush=True)
        self.assertLess(time.monotonic() - began, TIME_MAX)
        self.boot_without_network_and_disk(pi1, pi2)
        pi3 = self.replace(pi1, pi3)
        self.restore_on_another_board([pi1, pi2, pi3], self.new_board("pi4", 4))

    def set_up(self, first: Machine, others: list[Machine]) -> None:
        manual = Manual("tutorial.md")
        manual.follow(first, "sudo gfs-cli setup master --chunkserver --backup-to /var/lib/gfs/backup")
        for board in others:
            token = manual.follow(first, f"gfs-cli machine invite {board.name} --master")
            manual.follow(board, "sudo gfs-cli setup join TOKEN --backup-to /var/lib/gfs/backup", TOKEN=token)
        self.assertLessEqual(manual.commands, 6)
        self.assertTrue(is_whole(first), first.run("gfs-cli", "machine", "ls"))
        first.run("gfs-cli", "put", "/etc/os-release", "/first")
        self.assertEqual([one["state"] for one in rows(first, "chunk", "ls", "/first")[0]["members"]], ["ok"] * 3)
        for board in (first, *others):
            with self.subTest(f"no warnings on {board.name}"):
                self.assertEqual(board.warnings(*UNITS), "")
            self.assertNotIn("gfs1.", board.run("sh", "-c", "find /etc/gfs -type f -exec cat {} +"))
        others[-1].run("gfs-cli", "setup", "join", token)  # as after an interruption
        first.run("gfs-cli", "setup", "master", "--chunkserver")
        first.wait_for("all machines after a repeated setup", lambda: is_whole(first))
        self.assertIn("already has a master", others[0].failure(f"gfs-cli setup join {token}"))

    def boot_without_network_and_disk(self, admin: Machine, board: Machine) -> None:
        board.power_off()
        (board.root / "var/lib/gfs").rename(board.root / "disk")
        admin.run("gfs-cli", "put", "/etc/os-release", "/meanwhile")
        board.boot()
        self.assertEqual(board.run("systemctl", "is-active", "multi-user.target").strip(), "active")
        for unit in UNITS:
            board.wait_for_status(unit, "mount its disk")
        self.assertEqual(board.run("find", "/var/lib/gfs", "-type", "f"), "")
        self.assertIn("event=waits_for_disk", board.warnings(*UNITS))
        board.run("mount", "--bind", "/disk", "/var/lib/gfs")
        board.wait_for_status("gfs-master", "does not have the address 10.77.0.2")
        board.wait_for_status("gfs-chunkserver", "no master")
        board.connect("10.77.0.2/24", self.switch)
        began = time.monotonic()
        for unit in UNITS:
            board.wait_for_status(unit, "Serving")
            self.assertEqual(board.unit_property(unit, "NRestarts"), "0")
        admin.wait_for("the late machine", lambda: is_whole(admin))
        print(f"{board.name} rejoined {time.monotonic() - began:.0f} s after it got its network", flush=True)

    def replace(self, admin: Machine, dead: Machine) -> Machine:
        dead.power_off()
        successor = self.new_board("raspberrypi", 3)  # the name comes from the token
        manual = Manual("tutorial.md")
        token = manual.follow(admin, "gfs-cli machine replace pi3")
        manual.follow(successor, "sudo gfs-cli setup join TOKEN --backup-to /var/lib/gfs/backup", TOKEN=token)
        self.assertLessEqual(manual.commands, 3)
        self.assertTrue(is_whole(admin), admin.run("gfs-cli", "machine", "ls"))
        self.assertEqual(sorted(one["rack"] for one in rows(admin, "server", "ls")), list(BOARDS))
        admin.wait_for("a healthy cluster", lambda: rows(admin, "status")[0]["health"] == "OK")
        return successor

    def restore_on_another_board(self, lost: list[Machine], spare: Machine) -> None:
        manual, file = Manual("backup.md"), "mnt/usb/gfs.backup"
        for board in (lost[0], spare):
            board.run("mkdir", "/mnt/usb")
        manual.follow(lost[0], "gfs-cli backup /mnt/usb/gfs.backup")
        shutil.copy(lost[0].root / file, spare.root / file)
        self.assertIn("is the directory of a master", lost[0].failure(f"gfs-cli restore /{file}"))
        self.assertIn("the cluster has a master", spare.failure(f"gfs-cli restore /{file}"))
        self.assertEqual(spare.run("find", "/var/lib/gfs/master", "-name", "*key"), "")
        for board in lost:
            board.run("systemctl", "stop", "gfs-master")
        manual.follow(spare, "sudo gfs-cli restore /mnt/usb/gfs.backup")
        self.assertIn("bookworm", spare.run("gfs-cli", "cat", "/first"))
        spare.run("gfs-cli", "put", "/etc/os-release", "/second")
        self.assertEqual(spare.run("find", "/var/lib/gfs", "-name", "*.backup"), "")
        self.a_shadow_is_not_restored_over(spare, lost[-1])

    def a_shadow_is_not_restored_over(self, master: Machine, shadow: Machine) -> None:
        file = "var/lib/gfs/gfs.backup"
        master.run("gfs-cli", "backup", f"/{file}")
        shutil.copy(master.root / file, shadow.root / file)
        shadow.run("chown", "gfs", f"/{file}")
        shadow.run("rm", "-r", "/var/lib/gfs/master")
        shadow.run("systemd-run", "--uid=gfs", "-p", "Type=notify", "gfs-master", "--config", "/etc/gfs/master.toml",
                   "--follow", "tcp://10.77.0.4:7500", "--key", f"/{file}")
        shadow.wait_for("the shadow's copy", (shadow.root / "var/lib/gfs/master/shadow").exists)
        self.assertIn("master promote", shadow.failure(f"gfs-cli restore /{file}"))


if __name__ == "__main__":
    packages()  # nothing to do without them
    unittest.main()
