"""The leader of three masters is repeatedly killed, paused or terminated while clients create directories, append,
consume and watch. Acknowledged changes exist exactly once, and events and records are complete and in order.

GFS_E2E_FAILOVERS is the number of leaders that go (default 5; the campaign uses 300). Prints how long changes took.
"""

import json
import os
import random
import re
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

from harness import SOURCE, ClusterTest, Daemon, free_ports, main, program, wait_for


class GroupCase(ClusterTest):
    master_settings = 'checkpoint_after = "64KiB"\nlog_segment = "32KiB"\n'

    def start_cli(self, name, *arguments, **options):
        path = f"{self.cluster.root}/{name}"
        out = open(path, "wb")
        self.addCleanup(out.close)
        process = subprocess.Popen(self.cluster.command(*arguments), stdout=out, stderr=subprocess.STDOUT, **options)
        self.addCleanup(process.kill)
        return process, path


class WithoutKeys(GroupCase):
    keys = False  # a master then joins by an address, which `master add` prints

    def test_the_printed_line_makes_a_master(self):
        address = f"tcp://localhost:{free_ports(5)}"
        adding, printed = self.start_cli("added", "master", "add", address)

        def line():
            with open(printed, encoding="utf-8") as file:
                return [text.split() for text in file if "gfs-master --data" in text]

        words = wait_for("what to type", line)[0]
        words[0], words[words.index("DIR")] = program(words[0]), f"{self.cluster.root}/master-4"
        master = Daemon("master-4", words, self.cluster.root)
        self.addCleanup(master.kill)
        master.start().wait_ready()
        self.assertEqual(adding.wait(timeout=30), 0)
        self.assertEqual([row["role"] != "learner" for row in self.cluster.master_rows()], [True] * 4)
        self.cluster.cli("master", "remove", address)
        self.assertEqual(len(self.cluster.master_rows()), 3)

    def test_the_group_survives_the_loss_of_its_leader(self):
        self.cluster.cli("put", "-", "/before", stdin=b"before")
        self.cluster.leader().kill()
        self.cluster.cli("put", "-", "/after", stdin=b"after")
        self.assertEqual(self.cluster.cli("cat", "/before", "/after").stdout, b"beforeafter")


class Failover(GroupCase):

    def replace_leader(self, how):
        self.cluster.wait_voters(3)
        master = self.cluster.leader()
        if how == "stop":
            master.process.send_signal(signal.SIGSTOP)
            time.sleep(1)
            master.process.send_signal(signal.SIGCONT)
            return
        master.kill(signal.SIGTERM if how == "clean" else signal.SIGKILL)
        time.sleep(0.5)
        master.start().wait_ready()

    def start_notices(self, prefix):
        """Starts the SUB program of the protocol page, and returns the path of its output."""
        with open(f"{SOURCE}/docs/reference/protocol.md", encoding="utf-8") as file:
            program = re.search(r"#### A SUB socket.*?```python\n(.*?)```", file.read(), re.S)[1]
        key = self.cluster.new_key("reader", "dashboard")
        with open(f"{self.cluster.root}/notices", "wb") as out:
            process = subprocess.Popen([sys.executable, "-c", program, key, prefix], stdout=out)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return Path(out.name)

    def test_nothing_is_lost_when_leaders_go(self):
        times = int(os.environ.get("GFS_E2E_FAILOVERS", "5"))
        clients = 3
        acknowledged = [[] for _ in range(clients)]
        took = []
        stop = threading.Event()
        self.cluster.cli("rappend", "/log", stdin=b"first\n")
        for i in range(clients):
            self.cluster.cli("mkdir", f"/c{i}")
        watcher, seen = self.start_cli("watched", "--json", "watch", "/c0", "--kind", "dir.created")
        consumer, consumed = self.start_cli("consumed", "--json", "consume", "/log", "--group", "g")
        notices = self.start_notices("/noticed/")
        writer, written = self.start_cli("written", "--timeout", "60s", "rappend", "/log", stdin=subprocess.PIPE)
        time.sleep(0.5)

        def create(client):
            for number in range(1_000_000):
                if stop.is_set():
                    return
                name = f"n{number:06d}"
                began = time.monotonic()
                if self.cluster.cli("mkdir", f"/c{client}/{name}", check=False).returncode == 0:
                    acknowledged[client].append(name)
                    took.append(time.monotonic() - began)

        records = []

        def append():
            while not stop.is_set():
                records.append(f"record {len(records)}")
                writer.stdin.write(records[-1].encode() + b"\n")
                writer.stdin.flush()
                time.sleep(0.005)
            writer.stdin.close()

        threads = [threading.Thread(target=create, args=(i,)) for i in range(clients)]
        threads.append(threading.Thread(target=append))
        for thread in threads:
            thread.start()
        try:
            for turn in range(times):
                self.replace_leader(["kill", "stop", "clean"][turn % 3] if times < 10 else random.choice(
                    ["kill", "stop", "clean"]))
        finally:
            stop.set()
            for thread in threads:
                thread.join()
        with open(written, encoding="utf-8") as file:
            self.assertEqual(writer.wait(timeout=120), 0, file.read())
        self.cluster.wait_voters(3)

        for i in range(clients):
            there = {os.path.basename(row["path"]) for row in self.cluster.json("ls", f"/c{i}")}
            self.assertLessEqual(set(acknowledged[i]), there, f"client {i}")
            self.assertGreater(len(acknowledged[i]), times)
        expected = ["first"] + records
        stored = self.cluster.cli("records", "/log").stdout.decode().splitlines()
        self.assertEqual(stored, expected, "each record once, in order")

        def lines(path):
            with open(path, "rb") as file:
                return [json.loads(line) for line in file.read().splitlines() if line.startswith(b"{")]

        wait_for("the consumer to have all records", lambda: len(lines(consumed)) >= len(expected), 60)
        self.assertEqual(sorted(row["record"] for row in lines(consumed)), sorted(set(
            row["record"] for row in lines(consumed))), "each record was consumed once")
        last = f"/c0/{acknowledged[0][-1]}"
        wait_for("the watcher to have all events", lambda: any(row.get("path") == last for row in lines(seen)), 60)
        paths = [row["path"] for row in lines(seen)]
        self.assertEqual(paths, sorted(set(paths)), "each event once, in order")

        def noticed():  # a notice is lost if the subscriber has not reconnected yet
            self.cluster.cli("mkdir", "-p", f"/noticed/{time.monotonic_ns()}")
            return "dir.created /noticed/" in notices.read_text()

        wait_for("a notice from the last leader", noticed)
        self.assertLessEqual({f"/c0/{name}" for name in acknowledged[0]}, set(paths))
        for process in (watcher, consumer):
            process.send_signal(signal.SIGINT)
            process.wait(timeout=60)
        took.sort()
        print(f"{times} leaders went; {len(took)} directories, {len(expected)} records; a change took "
              f"{took[len(took) // 2] * 1000:.0f} ms, the longest {took[-1] * 1000:.0f} ms")


if __name__ == "__main__":
    main()
