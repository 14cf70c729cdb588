"""Idle clients keep one connection, send few bytes on it, and still notice changes and a new leader."""

import fcntl
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path
from unittest import mock

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main, wait_for  # noqa: E402

SECONDS = int(os.environ.get("GFS_E2E_SECONDS", 40))  # more than the interval of metered pings
HEADERS = 52  # bytes of IP and TCP in each segment


def connections(process):
    """Returns the bytes that each TCP connection has carried in both directions, by its local address."""
    rows = subprocess.run(["ss", "-tinpOH"], capture_output=True, text=True, check=True).stdout.splitlines()
    return {row.split()[3]: sum(int(count) * (HEADERS if name.startswith("segs") else 1) for name, count in
                                re.findall(r" (bytes_sent|bytes_received|segs_out|segs_in):(\d+)", row))
            for row in rows if f"pid={process.pid}," in row}


def measure(clients):
    """Watches one idle period, and returns its problems."""
    quiet = [name for name in clients if "metered" in name]  # the others keep a connection that was needed twice
    wait_for("one connection each", lambda: all(len(connections(clients[name])) == 1 for name in quiet), 60)
    before, begin = {name: connections(process) for name, process in clients.items()}, time.monotonic()
    time.sleep(SECONDS)  # the period that is measured
    problems = []
    for name, process in clients.items():
        after = connections(process)
        sent = sum(count - before[name].get(address, 0) for address, count in after.items())
        per_day = sent * 86400 / (time.monotonic() - begin) / 1e6
        print(figure := f"{name}: {per_day:.1f} MB a day")
        if per_day >= (60 if "default" in name else 20 if "mount" in name else 10):
            problems.append(figure)
        if name in quiet and after.keys() != before[name].keys():
            problems.append(f"{name} has connected again")
    return problems


class Idle(ClusterTest):
    def start(self, *arguments, **options):
        process = self.cluster.cli_start(*arguments, **options)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def start_clients(self, name):
        mount = self.enterContext(mounts.Mount(self.cluster, "/d"))
        events = self.enterContext(open(Path(self.work, f"{name}.events"), "wb"))
        self.tops.append(Path(mount.path))
        return {f"{name} mount": mount.process, f"{name} subscriber": self.start("watch", "/d", stdout=events),
                f"{name} mirror": self.start("mirror", "/d", f"{self.work}/{name}", "--to", "local", "--name", name)}

    def expect_everywhere(self, file):
        for name in ("default", "metered"):
            wait_for(f"the {name} copy", Path(self.work, name, file).exists, 60)
            wait_for(f"the {name} event", lambda: file in Path(self.work, f"{name}.events").read_text(), 60)

    def test_idle_clients_are_quiet_and_attentive(self):
        self.tops = []
        self.cluster.cli("mkdir", "/d")
        clients = self.start_clients("default")
        with mock.patch.dict(os.environ, GFS_METERED="1"):
            clients |= self.start_clients("metered")
        for top in self.tops:
            (top / "first").write_bytes(bytes(1 << 20))
        wait_for("the copy", Path(self.work, "metered/first").exists)
        for _ in range(3):  # on a busy machine, an election or a late reply rightly causes traffic
            if not (problems := measure(clients)):
                break
        self.assertEqual(problems, [])
        self.assertEqual([row["state"] for row in self.cluster.json("mounts")], ["up", "up"])

        with open(self.tops[1] / "first", "r+b") as held, open(self.tops[0] / "first", "r+b") as other:
            fcntl.flock(held, fcntl.LOCK_EX)
            self.cluster.leader().process.send_signal(signal.SIGSTOP)
            (self.tops[0] / "second").write_bytes(b"new")
            self.expect_everywhere("second")
            self.assertRaises(BlockingIOError, fcntl.flock, other, fcntl.LOCK_EX | fcntl.LOCK_NB)

    def test_a_wrong_value_is_refused(self):
        with mock.patch.dict(os.environ, GFS_METERED="maybe"):
            self.assertIn(b"GFS_METERED: 'maybe'", self.cluster.cli("ls", "/", check=False).stderr)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
