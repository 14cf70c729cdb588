#!/usr/bin/env python3
"""Measures snapshots of large trees on three masters with keys: the time, the leader's memory, and client stalls.

Usage: snapshot_bench.py [THOUSANDS_OF_NAMES...]    The default is 100 and 1000.

The tree consists of clones of 10,000 small files, and of 500 files that have a chunk of their own. Three clients run
during each step: one reads metadata, one changes metadata in the tree, and one appends to a file in the tree. The table
has the longest request of each. The first row shows these times without a snapshot.
"""

import itertools
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import Cluster, wait_for  # noqa: E402

OWN_CHUNKS = 500


class Probe(threading.Thread):
    """Sends one line after the other to a gfs-cli, which replies to each with one line."""

    def __init__(self, command: list[str], line: Callable[[int], str]) -> None:
        super().__init__(daemon=True)
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self.line = line
        self.longest = 0.0
        self.requests = 0
        self.stopping = False
        self.start()

    def run(self) -> None:
        assert self.process.stdin and self.process.stdout
        for number in itertools.takewhile(lambda _: not self.stopping, itertools.count()):
            started = time.monotonic()
            self.process.stdin.write(self.line(number) + "\n")
            if not self.process.stdout.readline():
                break
            self.longest = max(self.longest, time.monotonic() - started)
            self.requests += 1
            time.sleep(0.005)
        self.process.communicate()

    def take_longest(self) -> str:
        """Includes the request that is in progress."""
        before = self.requests
        wait_for("a reply", lambda: self.requests > before, 60)
        longest, self.longest = self.longest, 0.0
        return f"{longest * 1000:.0f} ms"


def memory_mib(cluster: Cluster) -> float:
    status = Path(f"/proc/{cluster.leader().process.pid}/status").read_text()
    return int(re.findall(r"RssAnon:\s*(\d+)", status)[0]) / 1024


def make_tree(cluster: Cluster, thousands: int) -> None:
    local = Path(cluster.root, "local")
    for directory in range(10):
        (local / str(directory)).mkdir(parents=True)
        for number in range(1000):
            (local / str(directory) / f"picture-{number:04}.jpg").write_text(f"{number}\n")
    cluster.cli("mkdir", "-p", "/tree/own", "/tree/new")
    cluster.cli("put", "-r", str(local), "/tree/0", timeout=600)
    script = [f"snapshot create /tree/0 /tree/{number}" for number in range(1, thousands // 10)]
    script += [f"append /tree/own/{number} {local}/0/picture-0000.jpg" for number in range(OWN_CHUNKS)]
    cluster.cli(stdin="\n".join(script).encode() + b"\n", timeout=1200)


def measure(cluster: Cluster, thousands: int) -> None:
    make_tree(cluster, thousands)
    probes = [
        Probe(cluster.command("--json"), lambda _: "stat /tree"),
        Probe(cluster.command("--json"), lambda number: f"mkdir /tree/new/{number}"),
        Probe(cluster.command("rappend", "/tree/log"), str),
    ]

    def remove() -> None:
        cluster.cli("snapshot", "rm", "first")
        wait_for("the removal", lambda: cluster.status()["trash"]["items"] == 0, 600)

    steps: dict[str, Callable[[], object]] = {
        "no snapshot": lambda: time.sleep(5),
        "first snapshot": lambda: cluster.cli("snapshot", "create", "/tree", "first", timeout=600),
        "second snapshot": lambda: cluster.cli("snapshot", "create", "/tree", "second", timeout=600),
        "diff": lambda: cluster.cli("snapshot", "diff", "first", "second", timeout=600),
        "rm": remove,
    }
    for probe in probes:
        probe.take_longest()
    try:
        for name, step in steps.items():
            before, started = memory_mib(cluster), time.monotonic()
            step()
            took = time.monotonic() - started
            waits = "\t".join(probe.take_longest() for probe in probes)
            after = memory_mib(cluster)
            memory = f"{after:.0f} MiB ({after - before:+.0f})"
            print(f"{thousands * 1000:,}\t{name}\t{took:.1f} s\t{memory}\t{waits}", flush=True)
    finally:
        for probe in probes:
            probe.stopping = True
            probe.join()


def main() -> None:
    print("names\tstep\ttime\tleader's memory\tlongest stat\tlongest mkdir\tlongest append")
    for thousands in sys.argv[1:] or ["100", "1000"]:
        cluster = Cluster(masters=3, keys=True)
        try:
            cluster.format_and_start()
            measure(cluster, int(thousands))
        finally:
            cluster.close()


if __name__ == "__main__":
    main()
