"""Every command of gfs-cli works while any one of three machines is off, and a key that is limited to a directory may
run exactly the commands that are meant for it. command_table.py lists the commands.

A machine is a master and a chunkserver. It is switched off with SIGSTOP, because a machine without power does not
refuse connections either. The commands use the first admin key and no --master, as the manual does.
"""

import os
import re
import signal
import subprocess
import sys
import tarfile
import time
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from command_table import EXCLUDED, NOT_ALLOWED, RESTRICTED, SCRIPTED, UNRESTRICTED, Row  # noqa: E402
from harness import SLOW, ClusterTest, main, program, wait_for  # noqa: E402

DATA = "/site/data"


class Coverage(unittest.TestCase):

    def test_the_table_has_every_command_of_the_help(self):
        text = subprocess.run([program("gfs-cli"), "help", "all"], capture_output=True, text=True, check=True).stdout
        listed = set(re.findall(r"^  ([a-z][a-z0-9]*(?: [a-z][a-z-]+(?= |$)){0,2})", text, re.MULTILINE))
        listed = {"why" if name.startswith("why ") else name.removesuffix(" bash") for name in listed}
        self.assertGreater(len(listed), 90, "the format of the help has changed")

        def name_of(row):
            words = row.line.split()
            return next((name for count in (3, 2) if (name := " ".join(words[:count])) in listed), words[0])

        run = {name_of(row) for row in UNRESTRICTED + RESTRICTED} | SCRIPTED
        self.assertEqual(run | set(EXCLUDED), listed)
        self.assertEqual(run & set(EXCLUDED), set())


class TableCase(ClusterTest):
    master_settings = 'alert = "exit 0"\nrepair_after = "1s"\nlost_after = "4s"\n'

    def setUp(self):
        super().setUp()
        self.tree = f"{self.work}/tree"
        self.fill()
        self.handle = self.cluster.json("chunk", "ls", f"{DATA}/large")[0]["handle"]

    def fill(self):
        """Stores packed files, a symbolic link, a larger file, records with a retention policy, and a snapshot."""
        cli = self.cluster.cli
        os.mkdir(self.tree)
        for number in range(20):
            Path(f"{self.tree}/small-{number}").write_text(f"packed file {number}\n")
        Path(f"{self.tree}/larger").write_bytes(os.urandom(1_500_000))
        os.symlink("small-3", f"{self.tree}/link")
        cli("mkdir", "-p", DATA)
        cli("put", "-r", self.tree, f"{DATA}/tree")
        cli("put", "-", f"{DATA}/large", stdin=b"".join(b"line %d\n" % number for number in range(200_000)))
        cli("rappend", f"{DATA}/log", stdin=b"one\ntwo\n")
        cli("setpolicy", f"{DATA}/log", "--keep", "7d")
        cli("snapshot", "create", DATA, "old")
        packs = [self.cluster.json("chunk", "ls", f"{DATA}/tree/small-{number}")[0]["handle"] for number in (3, 7)]
        self.assertEqual(packs[0], packs[1], "the small files share a chunk")

    def names(self, name, servers, follower):
        """Creates the directories for one pass through the table, and returns the values for its rows."""
        names = {"data": DATA, "work": f"/site/{name}", "local": f"{self.work}/{name}", "tree": self.tree, "n": name,
                 "handle": self.handle, "up": servers[0].address, "other": servers[1].address,
                 "master": follower.address}
        os.mkdir(names["local"])
        self.cluster.cli("mkdir", names["work"])
        return names

    def check(self, row, names, key):
        """Runs one row, and returns its duration in seconds."""
        words = row.line.format(**names).split()
        began = time.monotonic()
        with self.subTest(" ".join(words)):
            done = subprocess.run([program("gfs-cli"), "--key", key, "--timeout", f"{row.timeout * SLOW}s", *words],
                                  input=row.stdin, capture_output=True, timeout=3 * row.timeout * SLOW + 5)
            self.assertIn(done.returncode, row.statuses, done.stderr.decode())
            if row.output:
                self.assertRegex(done.stdout.decode(), row.output.format(**names))
        return time.monotonic() - began

    def assert_tree_was_fetched(self, names):
        done = subprocess.run(["diff", "-r", "--no-dereference", self.tree, f"{names['local']}/tree"],
                              capture_output=True, text=True)
        self.assertEqual(done.stdout + done.stderr, "")


class MachineOff(TableCase):

    def test_every_command_works_while_any_machine_is_off(self):
        for number, machine in enumerate(zip(self.cluster.masters, self.cluster.chunkservers), 1):
            wait_for("a healthy cluster", lambda: self.cluster.status().get("health") == "OK", 60)
            with self.subTest(machine=number):
                self.cluster.make_leader(machine[0])
                try:
                    self.signal(machine, signal.SIGSTOP)
                    self.run_table(f"without-{number}", machine)
                finally:
                    self.signal(machine, signal.SIGCONT)

    def signal(self, machine, which):
        for daemon in machine:
            daemon.process.send_signal(which)

    def run_table(self, name, machine):
        cluster = self.cluster
        wait_for("the server to be lost", lambda: cluster.status()["servers"].get("lost") == 1)
        leader = cluster.leader()
        follower, = (master for master in cluster.masters if master not in (leader, machine[0]))
        servers = [server for server in cluster.chunkservers if server not in machine]
        names = self.names(name, servers, follower)
        # `key renew` rewrites its file, and the next pass needs the original key file again.
        renewable = f"{names['local']}/renewed.key"
        token = cluster.invite("client", f"{name}-user")
        self.check(Row(f"join {token}"), names, renewable)
        seconds = {row.line: self.check(row, names, renewable if row.line == "key renew" else cluster.key)
                   for row in UNRESTRICTED + RESTRICTED}
        self.check(Row("ls {work}", "file"), names, renewable)
        self.assert_tree_was_fetched(names)
        self.assert_report_has(servers, f"{names['local']}/report.tar")
        slowest = ", ".join(f"{line} {seconds[line]:.1f} s" for line in sorted(seconds, key=seconds.get)[:-4:-1])
        print(f"{name}: {len(seconds)} commands in {sum(seconds.values()):.1f} s; the slowest: {slowest}")

    def assert_report_has(self, servers, path):
        with tarfile.open(path) as report:
            text = b"".join(report.extractfile(member).read() for member in report if member.isfile())
        for server in servers:
            self.assertIn(f"event=ready listen={server.address}".encode(), text, f"the log of {server.name}")


class LimitedKey(TableCase):

    def test_a_limited_key_runs_its_commands_and_no_others(self):
        cluster = self.cluster
        key = cluster.new_key("client", "limited", "--path", "/site")
        names = self.names("limited-pass", cluster.chunkservers, cluster.other_masters[0])
        for row in UNRESTRICTED:
            self.check(row, names, key)
        self.assert_tree_was_fetched(names)
        for row in RESTRICTED:
            self.check(Row(row.line, statuses=(NOT_ALLOWED,)), names, key)

    def test_a_limited_key_watches_across_a_leader_change(self):
        cluster = self.cluster
        key = cluster.new_key("reader", "limited", "--path", "/site")
        events = Path(self.work, "events")
        with open(events, "wb") as output:
            watcher = self.enterContext(cluster.cli_start("watch", "/site", stdout=output, key=key))
        self.addCleanup(watcher.kill)

        def reports_a_change():
            self.assertIsNone(watcher.poll(), "the watcher has exited")
            cluster.cli("put", "-f", "-", "/site/probe")
            return "/site/probe" in events.read_text()

        wait_for("the subscription to begin", reports_a_change)
        cluster.leader().kill()
        cluster.cli("mkdir", "/outside", "/site/inside")
        wait_for("the event", lambda: "/site/inside" in events.read_text())
        self.assertNotIn("/outside", events.read_text())


if __name__ == "__main__":
    main()
