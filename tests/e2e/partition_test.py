"""Stopped servers, and links that are cut in one direction, slow, or lossy. The tests watch the cluster from the
master, the gossip and a client, and check that all chunks have all their replicas afterwards.

GFS_E2E_TELL=1 prints what was seen and when. GFS_E2E_LONG=1 uses the default times (a stop of 60 s, repair 30 s
after a server is lost). tests/e2e/proxy.py injects the network faults."""

import json
import os
import random
import signal
import subprocess
import threading
import time
import unittest

from harness import SLOW, Cluster, main, program, wait_for
from proxy import Network

TELL = os.environ.get("GFS_E2E_TELL")
LONG = os.environ.get("GFS_E2E_LONG")
REPAIR_AFTER = "30s" if LONG else "4s"
MASTER, SERVERS = "master", "cs"


class Reader(threading.Thread):
    """A client that reads all files in turn. Each read is a new process, without the state of the last one."""

    def __init__(self, cluster, contents):
        super().__init__()
        self.cluster, self.contents = cluster, contents
        self.stopping = threading.Event()
        self.reads, self.slowest, self.failed = 0, 0.0, []

    def run(self):
        while not self.stopping.is_set():
            for path, data in self.contents.items():
                begin = time.monotonic()
                done = self.cluster.cli("cat", path, check=False)
                self.slowest = max(self.slowest, time.monotonic() - begin)
                self.reads += 1
                if done.returncode != 0 or done.stdout != data:
                    self.failed.append(f"{path}: {done.returncode} {done.stderr.decode()}")
                self.stopping.wait(0.05)  # sets the rate

    def take_slowest(self):
        slowest, self.slowest = self.slowest, 0.0
        return slowest


class AppendLoad:
    """Appends records to one file, one after the other, and counts the acknowledged ones."""

    def __init__(self, cluster, path):
        self.path, self.cluster = path, cluster
        command = [program("gfs-cli"), "--master", cluster.address, "--json", "rappend", path]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.acknowledged = 0
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.feed), threading.Thread(target=self.collect)]
        for thread in self.threads:
            thread.start()

    def feed(self):
        number = 0
        try:
            while not self.stopping.is_set():
                self.process.stdin.write(b"record %d\n" % number)
                self.process.stdin.flush()
                number += 1
                self.stopping.wait(0.02)  # sets the rate
            self.process.stdin.close()
        except OSError:  # gfs-cli has ended; end() raises its error
            pass

    def collect(self):
        for line in self.process.stdout:
            json.loads(line)
            self.acknowledged += 1

    def end(self):
        """Stops the load, and returns the acknowledged records."""
        self.stopping.set()
        for thread in self.threads:
            thread.join(120 * SLOW)
        errors = self.process.stderr.read().decode()
        if self.process.wait(60 * SLOW) != 0:
            raise AssertionError(errors)
        self.process.stderr.close()
        self.process.stdout.close()
        return [b"record %d" % number for number in range(self.acknowledged)]


class Scenario(unittest.TestCase):
    chunkservers = 5
    files = 8
    network = None

    def setUp(self):
        self.cluster = Cluster(self.chunkservers,
                               master_settings=f'repair_after = "{REPAIR_AFTER}"\ncollect_after = "1s"\n')
        self.addCleanup(self.cluster.close)
        self.connect()
        self.cluster.format_and_start()
        self.contents = {f"/f{number}": random.Random(number).randbytes(300000) for number in range(self.files)}
        for path, data in self.contents.items():
            self.cluster.cli("put", "-", path, stdin=data)
        wait_for("the master to know all members", lambda: len(self.cluster.json("gossip")) == self.chunkservers + 1)
        self.ids = {self.port(number): one["server"] for number in range(self.chunkservers)
                    for one in self.cluster.json("server", "ls") if one["address"].endswith(f":{self.port(number)}")}
        self.begin = time.monotonic()
        self.seen = {}
        self.reader = None

    def connect(self):
        pass

    def port(self, number):
        """The control port that a chunkserver advertises."""
        arguments = self.cluster.chunkservers[number].arguments
        option = "--advertise" if "--advertise" in arguments else "--listen"
        return int(arguments[arguments.index(option) + 1].rsplit(":", 1)[1])

    def tell(self, text):
        if TELL:
            print(f"{time.monotonic() - self.begin:8.1f} s  {text}", flush=True)

    def start_reader(self):
        self.reader = Reader(self.cluster, self.contents)
        self.reader.start()
        self.addCleanup(self.stop_reader)

    def stop_reader(self):
        if self.reader and self.reader.is_alive():
            self.reader.stopping.set()
            self.reader.join(120 * SLOW)
            self.tell(f"client: {self.reader.reads} reads, {len(self.reader.failed)} failed")

    def repair(self):
        return self.cluster.json("repair", "status")[0]

    def state(self, number):
        """The state of a chunkserver at the master."""
        server = self.ids[self.port(number)]
        return next(one["state"] for one in self.cluster.json("server", "ls") if one["server"] == server)

    def gossip(self, number, at=None):
        """The state of a chunkserver in the gossip of the master, or of chunkserver `at`."""
        where = [] if at is None else [f"tcp://127.0.0.1:{self.port(at)}"]
        server = self.ids[self.port(number)]
        return next((one for one in self.cluster.json("gossip", *where) if one["node"] == server),
                    {"status": "unknown", "verdict": "-", "incarnation": 0})

    def look(self, number, other):
        """Records changes in the state of chunkserver `number`: at the master, in the gossip of the master and of
        chunkserver `other`, and for a client."""
        views = {"master": self.state(number)}
        own = self.gossip(number)
        views["gossip at the master"] = own["status"] + (f", verdict {own['verdict']}" if own["verdict"] != "-" else "")
        views[f"gossip at cs{other + 1}"] = self.gossip(number, other)["status"]
        chunks = self.cluster.status()["chunks"]
        views["chunks"] = f"{chunks['full']} of {chunks['total']} whole"
        for observer, view in views.items():
            seen = self.seen.setdefault(observer, [])
            if not seen or seen[-1] != view:
                seen.append(view)
                slow = f"; slowest read since {1e3 * self.reader.take_slowest():.0f} ms" if self.reader else ""
                self.tell(f"{observer}: {view}{slow}")
        return views

    def watch(self, number, other, what, condition, seconds):
        """Records changes until the condition is true."""
        def done():
            views = self.look(number, other)
            return condition(views)
        return wait_for(what, done, seconds)

    def watch_for(self, number, other, seconds):
        """Records changes for `seconds`, the duration of the fault."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.look(number, other)

    def is_whole(self):
        chunks = self.cluster.status()["chunks"]
        return chunks["full"] == chunks["total"] > 0 and self.repair()["in_need"] == 0

    def wait_whole(self):
        wait_for("all chunks to be whole", self.is_whole, 120)

    def check_all(self):
        """All chunks have all their replicas, which are equal, and all files can be read."""
        self.wait_whole()
        self.stop_reader()
        if self.reader:
            self.assertEqual(self.reader.failed, [])
        for path, data in self.contents.items():
            self.assertTrue(self.cluster.cli("cat", path).stdout == data, f"{path}: bytes differ")
            wait_for("equal replicas",
                     lambda p=path: self.cluster.cli("chunk", "verify", p, check=False).returncode == 0,
                     60)
            for chunk in self.cluster.json("chunk", "ls", path):
                self.assertEqual([one["state"] for one in chunk["members"] if one["state"] not in ("away", "stale")],
                                 ["ok"] * 3, chunk)

    def surplus(self):
        return [member for path in self.contents for chunk in self.cluster.json("chunk", "ls", path)
                for member in chunk["members"] if member["state"] == "stale"]

    def is_current_at(self, number):
        """Files of which it has the newest version, by the master's records, even if it is unreachable."""
        server = self.ids[self.port(number)]
        return [
            path for path in self.contents for chunk in self.cluster.json("chunk", "ls", path)
            if any(member["server"] == server and member["version"] == chunk["version"] for member in chunk["members"])
        ]

    def chunks_of(self, number):
        """Files of which it holds a valid replica."""
        server = self.ids[self.port(number)]
        return [path for path in self.contents for chunk in self.cluster.json("chunk", "ls", path)
                if any(member["server"] == server and member["state"] == "ok" for member in chunk["members"])]


class StoppedServer(Scenario):

    def stop(self, number):
        process = self.cluster.chunkservers[number].process
        process.send_signal(signal.SIGSTOP)
        self.addCleanup(process.send_signal, signal.SIGCONT)
        self.tell(f"SIGSTOP cs{number + 1}")

    def go_on(self, number):
        self.cluster.chunkservers[number].process.send_signal(signal.SIGCONT)
        self.tell(f"SIGCONT cs{number + 1}")

    def test_a_server_stopped_for_five_seconds_is_not_lost(self):
        self.start_reader()
        before = self.gossip(0)["incarnation"]
        self.stop(0)
        self.watch_for(0, 1, 5)
        self.go_on(0)
        self.watch(0, 1, "it to be alive everywhere", lambda views: views["master"] == "up" and all(
            view.startswith("alive") for observer, view in views.items() if observer.startswith("gossip")), 60)
        self.assertNotIn("lost", self.seen["master"])
        self.assertFalse([view for view in self.seen["gossip at the master"] if "verdict" in view])
        if "suspect" in self.seen["gossip at the master"]:
            self.assertGreater(self.gossip(0)["incarnation"], before, "it refuted the suspicion")
        self.assertEqual(self.repair()["copied_chunks"], 0)
        self.check_all()

    def test_X04_old_replicas_of_a_returning_server_are_collected(self):
        self.start_reader()
        held = self.chunks_of(0)
        self.assertNotEqual(held, [])
        stopped = time.monotonic()
        self.stop(0)
        self.watch(0, 1, "it to be lost", lambda views: views["master"] == "lost", 60)
        self.watch(0, 1, "the set to be whole", lambda views: self.is_whole(), 120)
        repair = self.repair()
        self.tell(f"copied: {repair['copied_chunks']} chunks, {repair['copied_bytes']} bytes")
        if LONG:
            self.watch_for(0, 1, stopped + 60 - time.monotonic())
        self.assertEqual(repair["copied_chunks"], len(held))
        self.assertEqual(repair["copied_bytes"], 300000 * len(held), "each once")
        self.assertEqual(self.chunks_of(0), [])
        self.assertIn("suspect", self.seen["master"])
        self.seen["chunks"].clear()
        self.go_on(0)
        self.watch(0, 1, "it to be up", lambda views: views["master"] == "up", 60)
        # Its replicas are not needed any more: they are collected, and no others.
        self.watch(0, 1, "its surplus replicas to be collected", lambda views: not self.surplus(), 120)
        self.tell("its surplus replicas are collected")
        self.assertEqual(self.seen["chunks"], [f"{self.files} of {self.files} whole"], "all replicas at all times")
        self.assertEqual(self.repair()["copied_bytes"], repair["copied_bytes"], "nothing is copied twice")
        self.check_all()


class StoppedServerOfThree(StoppedServer):
    chunkservers = 3
    test_a_server_stopped_for_five_seconds_is_not_lost = None
    test_X04_old_replicas_of_a_returning_server_are_collected = None

    def test_the_replicas_of_a_returning_server_are_used(self):
        self.start_reader()
        self.stop(0)
        self.watch(0, 1, "it to be lost", lambda views: views["master"] == "lost", 60)
        wait_for("its replicas to count as missing", lambda: self.cluster.status()["chunks"]["under"] == self.files, 60)
        self.assertEqual(len(self.is_current_at(0)), self.files, "it stays a member of unchanged chunks")
        self.go_on(0)
        self.watch(0, 1, "the set to be whole",
                   lambda views: self.is_whole() and len(self.is_current_at(0)) == self.files, 120)
        repair = self.repair()
        self.tell(f"copied: {repair['copied_chunks']} chunks, {repair['copied_bytes']} bytes")
        self.assertEqual(repair["copied_bytes"], 0, "it has everything")
        self.assertEqual(len(self.chunks_of(0)), self.files)
        self.check_all()


class Partitions(Scenario):
    chunkservers = 4

    def connect(self):
        self.network = Network()
        self.addCleanup(self.network.close)
        daemons = [self.cluster.master] + self.cluster.chunkservers
        master = None
        for number, daemon in enumerate(daemons):
            listen = int(daemon.arguments[daemon.arguments.index("--listen") + 1].rsplit(":", 1)[1])
            name = MASTER if number == 0 else f"cs{number}"
            node = self.network.add(name, listen + 5, listen)
            node.pid = lambda d=daemon: d.process.pid if d.process else None
            daemon.arguments += ["--advertise", f"tcp://127.0.0.1:{listen + 5}"]
            if number == 0:
                master = f"tcp://127.0.0.1:{listen + 5}"
            else:
                daemon.arguments[daemon.arguments.index("--master") + 1] = master

    def begin_log(self):
        """Starts appends to /log. Returns the number of its primary, and the load."""
        self.cluster.cli("rappend", "/log", stdin=b"begin\n")
        chunk = self.cluster.json("chunk", "ls", "/log")[0]
        appending = AppendLoad(self.cluster, "/log")
        self.addCleanup(appending.process.kill)
        wait_for("appends to run", lambda: appending.acknowledged > 20)
        return next(number for number in range(self.chunkservers)
                    if self.ids[self.port(number)] == chunk["primary"]), appending

    def one_way(self, cut_from_master):
        primary, appending = self.begin_log()
        name, other = f"cs{primary + 1}", (primary + 1) % self.chunkservers
        source, target = (MASTER, name) if cut_from_master else (name, MASTER)
        version = self.cluster.json("chunk", "ls", "/log")[0]["version"]
        self.start_reader()
        self.network.set(source, target, cut=True)
        self.tell(f"nothing gets from {source} to {target}; {name} is the primary of /log")
        self.watch(primary, other, "the primary to be lost", lambda views: views["master"] == "lost", 60)
        self.tell(f"{name}'s own gossip, of the master: " + next(
            one["status"]
            for one in self.cluster.json("gossip", f"tcp://127.0.0.1:{self.port(primary)}") if one["role"] == "master"))
        wait_for("it to leave its chunks", lambda: self.cluster.json("chunk", "ls", "/log")[0]["version"] > version, 60)
        before = appending.acknowledged
        wait_for("appends to go on without it", lambda: appending.acknowledged > before + 20, 60)
        [chunk] = self.cluster.json("chunk", "ls", "/log")
        self.assertNotIn(self.ids[self.port(primary)],
                         [one["server"] for one in chunk["members"] if one["state"] == "ok"])
        self.watch(primary, other, "the others to be whole", lambda views: self.is_whole(), 120)
        self.network.end_faults()
        self.tell("no more faults")
        self.watch(primary, other, "it to be back",
                   lambda views: views["master"] == "up" and views["gossip at the master"].startswith("alive"), 60)
        records = appending.end()
        # There was one primary at a time: each acknowledged record is there once, in order.
        self.assertEqual(self.cluster.cli("records", "/log").stdout.splitlines(), [b"begin", *records])
        self.tell(f"{len(records)} records acknowledged, all there, once")
        wait_for("equal replicas", lambda: self.cluster.cli("chunk", "verify", "/log", check=False).returncode == 0, 60)
        self.check_all()

    def test_P04_a_primary_that_the_master_cannot_hear_is_replaced(self):
        self.one_way(cut_from_master=False)

    def test_P04_a_primary_that_cannot_hear_the_master_is_replaced(self):
        self.one_way(cut_from_master=True)

    def test_a_server_with_a_slow_and_lossy_link_is_not_lost(self):
        self.start_reader()
        self.network.both(MASTER, "cs1", delay=0.1, loss=0.1)
        self.network.both("cs1", "client", delay=0.1, loss=0.02)
        self.tell("between the master and cs1: 100 ms each way, one piece in ten is lost")
        self.watch_for(0, 1, 30 if LONG else 12)
        lost = sum(link.dropped for link in self.network.links.values())
        self.network.end_faults()
        self.tell(f"no more faults; {lost} pieces were lost at first")
        self.assertGreater(lost, 0)
        self.watch(0, 1, "it to be up", lambda views: views["master"] == "up", 60)
        self.assertNotIn("lost", self.seen["master"])
        self.assertEqual(self.repair()["copied_chunks"], 0)
        self.check_all()


if __name__ == "__main__":
    main()
