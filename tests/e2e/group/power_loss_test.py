"""No command fails while each of three machines in turn loses power, is replaced, and becomes the leader.

A new `gfs-cli put` starts every 200 ms with a read-only copy of the first admin key. Each machine is the leader when it
loses power. The second machine is replaced at a new address, the others at their old addresses. The script prints the
number of failed commands and the longest command. scripts/campaign runs it; it takes some minutes.

The files from the start and from each outage are read back. Those that are written during a repair are only removed:
with slow disks, repair copies fewer files per second than the loop creates, so each round would otherwise take several
times as long as the round before.

GFS_E2E_SYNC_MS adds to the time of each sync, and GFS_E2E_ROUND_TRIP_MS to the round trip between any two machines.
"""

import os
import statistics
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).parents[1]))
import boards  # noqa: E402
from harness import main, wait_for  # noqa: E402
from machines import Site  # noqa: E402

SYNC_MS = int(os.environ.get("GFS_E2E_SYNC_MS", "0"))
ROUND_TRIP_MS = int(os.environ.get("GFS_E2E_ROUND_TRIP_MS", "0"))
INTERVAL = 0.2  # seconds
KEPT = "/kept"  # its files outlive all machines
PUTS_MAX = 9000  # half an hour


def content_of(number):
    return b"file %d\n" % number * 1000


class Put(NamedTuple):
    number: int
    directory: str
    phase: str  # at its start
    seconds: float
    error: str  # empty after a success


class PutLoop(threading.Thread):
    """Starts commands at a fixed rate, whether or not the earlier ones have finished."""

    def __init__(self, site):
        super().__init__()
        self.site = site
        self.phase = "start"
        self.directory = KEPT
        self.started = []  # the directory of each command
        self.finished = []
        self.stopping = threading.Event()

    def run(self):
        began, threads = time.monotonic(), []
        for number in range(PUTS_MAX):
            if self.stopping.wait(began + number * INTERVAL - time.monotonic()):
                break
            self.started.append(self.directory)
            threads.append(threading.Thread(target=self.put, args=(number, self.started[-1], self.phase)))
            threads[-1].start()
        for thread in threads:
            thread.join()

    def put(self, number, directory, phase):
        began = time.monotonic()
        try:
            done = self.site.cli("put", "-", f"{directory}/{number}", stdin=content_of(number), check=False)
            error = f"exit status {done.returncode}: {done.stderr.decode()}" if done.returncode else ""
        except (OSError, subprocess.TimeoutExpired) as failure:
            error = str(failure)
        self.finished.append(Put(number, directory, phase, time.monotonic() - began, error))

    def wait_for_puts(self, count):
        """Waits until so many commands of the current phase have finished."""
        wait_for(f"{count} puts", lambda: sum(put.phase == self.phase for put in self.finished) >= count, 120)

    def move_to(self, directory):
        """Directs new commands to a new directory, and returns the previous directory when it is no longer in use."""
        self.site.cli("mkdir", directory)
        previous, self.directory = self.directory, directory

        def moved():
            return self.started[-1] == directory and self.started.count(previous) == len(self.puts_in(previous))

        wait_for(f"the puts into {previous} to finish", moved, 120)
        return previous

    def puts_in(self, directory):
        return [put for put in self.finished if put.directory == directory]

    def stop(self):
        self.stopping.set()
        self.join()


class PowerLoss(unittest.TestCase):

    def setUp(self):
        self.site = Site(SYNC_MS, ROUND_TRIP_MS)
        self.addCleanup(self.site.close)
        self.site.format_and_start()
        self.site.cli("mkdir", KEPT)
        self.loop = PutLoop(self.site)
        self.began = time.monotonic()

    def enter(self, phase):
        print(f"{time.monotonic() - self.began:6.1f} s  {phase}")
        self.loop.phase = phase

    def lose_and_replace(self, old, name, number):
        site = self.site
        self.enter(f"{old.name} becomes the leader and loses power")
        outage, repair = f"/without-{old.name}", f"/repair-of-{name}"
        previous = self.loop.move_to(outage)
        if previous != KEPT:
            site.cli("rm", "-r", "--now", previous)
        site.make_leader(old.master)
        self.loop.wait_for_puts(5)
        site.power_off(old)
        wait_for("the server to be lost", lambda: site.status()["servers"].get("lost") == 1, 120)
        self.loop.wait_for_puts(30)
        self.enter(f"{name} replaces {old.name}")
        new = site.replace(old, name, number)
        self.enter(f"{name} gets its replicas")
        self.loop.move_to(repair)
        wait_for("full redundancy", self.is_redundant, 600)
        self.enter(f"{name} is the leader")
        site.make_leader(new.master)
        self.loop.wait_for_puts(25)
        self.verify(outage)
        site.cli("rm", "-r", "--now", outage)

    def is_redundant(self):
        status = self.site.status()
        return status["servers"]["up"] == 3 and status["masters"]["spare"] == 1 and status["chunks"]["under"] == 0

    def verify(self, directory):
        fetched = Path(self.site.root + directory)
        self.site.cli("get", "-r", directory, str(fetched))
        differing = [put.number for put in self.loop.puts_in(directory)
                     if not put.error and (fetched / str(put.number)).read_bytes() != content_of(put.number)]
        self.assertEqual(differing, [])

    def report(self):
        puts = sorted(self.loop.finished)
        failed = [put for put in puts if put.error]
        for put in failed[:10]:
            print(f"put {put.number} ({put.phase}) failed after {put.seconds:.1f} s with {put.error}")
        for phase in dict.fromkeys(put.phase for put in puts):
            print(f"{phase}: longest {max(put.seconds for put in puts if put.phase == phase):.2f} s")
        longest = max(puts, key=lambda put: put.seconds)
        print(f"syncs +{SYNC_MS} ms, round trip +{ROUND_TRIP_MS} ms: {len(failed)} of {len(puts)} puts failed; "
              f"median {statistics.median(put.seconds for put in puts):.2f} s, "
              f"longest {longest.seconds:.2f} s ({longest.phase})")
        return failed

    def test_no_put_fails_while_all_machines_are_replaced(self):
        self.loop.start()
        try:
            self.loop.wait_for_puts(10)
            for old, name, number in zip(self.site.machines, ("pi4", "pi5", "pi6"), (1, 5, 3)):
                self.lose_and_replace(old, name, number)
        finally:
            self.loop.stop()
            failed = self.report()
        self.assertEqual(len(failed), 0, self.site.logs())
        self.verify(KEPT)


if __name__ == "__main__":
    if not boards.run_inside():
        print("network namespaces cannot be created here")
        sys.exit(77)
    main()
