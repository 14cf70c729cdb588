"""A site is mirrored to a centre over a link of 10 Mbit/s with a round trip of 100 ms. Both clusters have three masters
and keys, and the mirror's keys are limited to its two directories.

  site's cluster, mirror (loopback) -- switch -- delay -- rate limit -- centre's cluster (one network namespace)

The tests print the latency of records, the use of the link and the cost of an outage. In the last test the link, the
mirror and either leader fail at random for GFS_E2E_SECONDS (the campaign uses 600), which also scales the other tests.
Needs Debian's vde-switch and vde-wirefilter.
"""

import contextlib
import itertools
import json
import os
import random
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

import boards
from delayed_link import DelayedLink
from harness import Cluster, Daemon, main, wait_for

SECONDS = int(os.environ.get("GFS_E2E_SECONDS", 60))
SEED = int(os.environ.get("GFS_E2E_SEED", random.randrange(1 << 30)))
MIB = 1 << 20
LINK_BYTES_PER_SECOND = 10_000_000 / 8
LARGE = min(max(16, SECONDS // 8), 80) * MIB  # more than one chunk at full size
OUTAGE_SECONDS = min(SECONDS / 4, 45)  # longer than a client's deadline at full size
RECORD_BYTES, RECORDS_PER_SECOND = 8192, 20  # fills a chunk in seven minutes
SOURCE, TARGET = "/cameras", "/sites/yard"


class Centre(Cluster):
    """A cluster whose daemons and commands all run on one board."""

    def __init__(self, board):
        self.board = board
        super().__init__(masters=3, keys=True)

    def new_daemon(self, name, binary, *arguments):
        daemon = super().new_daemon(name, binary, *(one.replace("127.0.0.1", self.board.address) for one in arguments))
        daemon.arguments[:0] = self.board.enter
        return daemon

    def command(self, *arguments, key=None):
        return self.board.enter + super().command(*arguments, key=key)


@contextlib.contextmanager
def repeating(step, pause):
    """Calls step(number) in another thread until the block ends, and then raises the exception of a failed call."""
    stop, errors = threading.Event(), []

    def run():
        try:
            for number in itertools.count():
                if stop.wait(pause):
                    return
                step(number)
        except Exception as error:
            errors.append(error)

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    if errors:
        raise errors[0]


class DistantMirror(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        cls.work = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-work-"))
        network = cls.enterClassContext(contextlib.closing(boards.Network(cls.work)))
        cls.board = boards.Board(network, 1)
        cls.enterClassContext(contextlib.closing(DelayedLink(cls.board, 50, cls.work)))
        for enter, device in (([], cls.board.port), (cls.board.enter, "eth0")):
            limit = f"tc qdisc add dev {device} root tbf rate 10mbit burst 32k latency 200ms"
            subprocess.run(enter + limit.split(), check=True)
        cls.site = cls.enterClassContext(contextlib.closing(Cluster(masters=3, keys=True))).format_and_start()
        cls.centre = cls.enterClassContext(contextlib.closing(Centre(cls.board))).format_and_start()
        cls.site.cli("mkdir", SOURCE)
        cls.centre.cli("mkdir", "-p", TARGET)
        command = cls.site.command("mirror", SOURCE, TARGET, "--name", "yard", "--delete", "--to",
                                   cls.centre.new_key("client", "yard", "--path", TARGET),
                                   key=cls.site.new_key("client", "mirror", "--path", SOURCE))
        cls.mirror = Daemon("mirror", command, cls.work).start()
        cls.addClassCleanup(cls.mirror.kill)

    def link_bytes(self):
        """Returns the bytes that the centre has received and sent, including all headers."""
        shown = subprocess.check_output([*self.board.enter, "ip", "-json", "-statistics", "link", "show", "eth0"])
        counters = json.loads(shown)[0]["stats64"]
        return counters["rx"]["bytes"] + counters["tx"]["bytes"]

    def wait(self, what, condition, seconds=300):
        def holds():
            self.assertTrue(self.mirror.running(), "the mirror has exited")
            return condition()

        self.mirror.wait_until(f"for {what}", holds, seconds)

    def wait_for_copy(self, name):
        self.wait(f"a copy of {name}", lambda: self.centre.cli("stat", f"{TARGET}/{name}", check=False).returncode == 0)

    @contextlib.contextmanager
    def recording(self, name):
        """Appends records that start with their number and their time."""
        recorder = subprocess.Popen(self.site.command("--timeout", "120s", "rappend", f"{SOURCE}/{name}"),
                                    stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, bufsize=0)
        records = []

        def append(number):
            records.append(f"{number} {time.monotonic():.3f} ")
            recorder.stdin.write(records[-1].ljust(RECORD_BYTES, "x").encode() + b"\n")

        with recorder, repeating(append, 1 / RECORDS_PER_SECOND):
            yield records
        self.assertEqual(recorder.returncode, 0)

    def record_latencies(self, name, while_recording):
        """Returns the seconds from the recorder's input to the output of a follower at the centre."""
        self.site.cli("rappend", f"{SOURCE}/{name}", stdin=b"first\n")
        self.wait_for_copy(name)
        latencies = []
        with self.centre.cli_start("records", "--follow", f"{TARGET}/{name}", stdout=subprocess.PIPE) as follower:

            def follow():
                latencies.extend(time.monotonic() - float(line.split()[1]) for line in follower.stdout)

            follower.stdout.readline()
            reader = threading.Thread(target=follow)
            reader.start()
            try:
                with self.recording(name) as records:
                    while_recording(records)
                self.wait("all records", lambda: len(latencies) >= len(records))
            finally:
                follower.kill()
                reader.join()
        self.assertEqual(len(latencies), len(records))
        return f"median {statistics.median(latencies):.2f} s, longest {max(latencies):.2f} s ({len(records)} records)"

    def copy_large_file(self, name, halfway=None):
        """Returns the seconds and the bytes on the link that the copy took."""
        content = os.urandom(LARGE)
        before = self.link_bytes()
        self.site.cli("put", "-", f"{SOURCE}/{name}", stdin=content)
        began = time.monotonic()
        if halfway:
            self.wait("half of the file", lambda: self.link_bytes() - before > LARGE * 0.6)
            halfway()
        self.wait_for_copy(name)
        cost = time.monotonic() - began, self.link_bytes() - before
        self.assertTrue(self.centre.cli("cat", f"{TARGET}/{name}").stdout == content)
        return cost

    def cut_link(self, seconds):
        self.board.plug(False)
        time.sleep(seconds)
        self.board.plug(True)

    def restart_mirror(self, seconds=0):
        self.assertEqual(self.mirror.kill(), -signal.SIGKILL, self.mirror.log())
        time.sleep(seconds)
        self.mirror.start()

    def test_1_records_arrive_at_a_follower(self):
        count = SECONDS * RECORDS_PER_SECOND // 10

        def alone(records):
            self.wait("the recorder", lambda: len(records) >= count)

        print(f"\nrecord latency: {self.record_latencies('alone.log', alone)}")
        beside = self.record_latencies("beside.log", lambda _: self.copy_large_file("beside"))
        print(f"record latency during the copy of a large file: {beside}")

    def test_2_an_outage_repeats_little_of_a_large_file(self):
        seconds, undisturbed = self.copy_large_file("undisturbed")
        print(f"\n{LARGE // MIB} MiB in {seconds:.1f} s: {LARGE / seconds / LINK_BYTES_PER_SECOND:.0%} of the link")
        for name, outage in (("link", lambda: self.cut_link(OUTAGE_SECONDS)), ("mirror", self.restart_mirror)):
            seconds, sent = self.copy_large_file(name, outage)
            print(f"with an outage of the {name}: {seconds:.1f} s, {(sent - undisturbed) / MIB:.1f} MiB repeated")
            self.assertLessEqual(sent - undisturbed, 8 * MIB)
        time.sleep(5)
        before, seconds = self.link_bytes(), SECONDS / 5
        time.sleep(seconds)
        print(f"idle: {(self.link_bytes() - before) / seconds * 3600 / MIB:.1f} MiB an hour")

    def change_tree(self, choice):
        """Runs a random command. Many of them fail, because their path does not exist or has the wrong type."""

        def path():
            return f"{SOURCE}/tree/" + "/".join(choice.choices("abcde", k=choice.choice((1, 2, 2, 2, 3))))

        words = choice.choice([["put", "-f", "-", path()]] * 4 + [["mkdir", "-p", path()]] * 2 + [
            ["mv", "-f", path(), path()], ["mv", path(), path()], ["rm", "-r", path()], ["ln", "-s", "nowhere", path()],
            ["append", path()], ["truncate", path(), str(choice.randrange(100_000))],
            ["chmod", choice.choice(("700", "755")), path()]])
        self.site.cli(*words, stdin=choice.randbytes(choice.choice((1, 5000, 5000, 70_000, 1_200_000))), check=False)

    def fail_once(self, choice):
        """Causes one failure, repairs it, and returns its name."""
        what, seconds = choice.choice(("link", "mirror", "site's leader", "centre's leader")), choice.uniform(0, 6)
        if what == "link":
            self.cut_link(choice.choice((seconds, seconds, seconds, OUTAGE_SECONDS)))
        elif what == "mirror":
            self.restart_mirror(seconds)
        else:
            cluster = self.site if what == "site's leader" else self.centre
            leader = cluster.leader()
            leader.kill()
            time.sleep(seconds)
            leader.start().wait_ready()
        return what

    def listing(self, cluster, top):
        def described(entry):
            if entry["type"] == "dir":
                return entry["type"], entry.get("mode")
            return entry["type"], entry.get("mode"), entry["size"], entry["mtime_ms"], entry.get("target")

        entries = {entry["path"].removeprefix(top): entry for entry in cluster.json("ls", "-R", top)}
        return {name: described(entry) for name, entry in entries.items() if not name.startswith("/.gfs-mirror")}

    def differences(self):
        self.site.cli("mirror", "allow", "yard")  # the random changes remove many files
        return sorted(self.listing(self.site, SOURCE).items() ^ self.listing(self.centre, TARGET).items(), key=str)

    def test_3_the_trees_are_equal_after_random_failures(self):
        print(f"\nGFS_E2E_SEED={SEED}")
        faults, changes, failures = random.Random(SEED), random.Random(SEED + 1), []
        self.site.cli("mkdir", f"{SOURCE}/tree")
        end = time.monotonic() + SECONDS
        with self.recording("recorder.log") as records, repeating(lambda _: self.change_tree(changes), 0.2):
            while time.monotonic() < end:
                time.sleep(faults.uniform(1, 10))
                failures.append(self.fail_once(faults))
        calm = time.monotonic()
        with contextlib.suppress(AssertionError):
            wait_for("equal trees", lambda: not self.differences(), 120 + SECONDS / 2)
        self.assertEqual(self.differences(), [], self.mirror.log()[-4000:])
        caught_up = time.monotonic() - calm

        for cluster, top, local in ((self.site, SOURCE, "source"), (self.centre, TARGET, "target")):
            cluster.cli("get", "-r", f"{top}/tree", f"{self.work}/{local}")
        subprocess.run(["diff", "-r", "--no-dereference", "source", "target"], cwd=self.work, check=True)
        source, target = ([(one["offset"], one["record"]) for one in cluster.json("records", f"{top}/recorder.log")]
                          for cluster, top in ((self.site, SOURCE), (self.centre, TARGET)))
        self.assertTrue([record.rstrip("x") for _, record in source] == records, "the source has each record once")
        self.assertTrue(target == source, "the target has each record at the same offset")
        trashed = [one["path"] for one in self.centre.json("trash", "ls")]
        self.assertNotIn(f"{TARGET}/recorder.log", trashed, "the log was never copied again from its start")
        names = sum(1 for _ in Path(self.work, "target").rglob("*"))
        print(", ".join(f"{failures.count(what)} failures of the {what}" for what in sorted(set(failures))))
        print(f"{len(target)} records and {names} names are equal, {caught_up:.0f} s after the last failure")


if __name__ == "__main__":
    if not boards.run_inside():
        print("network namespaces cannot be created here")
        sys.exit(77)
    main()
