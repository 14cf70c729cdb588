#!/usr/bin/env python3
"""Measures the expiry of a large tree on three masters with keys: the time, the leader's memory, and the longest stat.

Usage: expiry_bench.py [THOUSANDS_OF_FILES]    The default is 1000. GFS_BIN selects the programs of another version.
"""

import sys
import time
from pathlib import Path

from snapshot_bench import Probe, make_tree, memory_mib

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import Cluster, wait_for  # noqa: E402


def measure(cluster: Cluster, thousands: int) -> None:
    empty = memory_mib(cluster)
    make_tree(cluster, thousands)
    cluster.cli("rm", "-r", "/tree/own")  # appended files would stay for a while
    files = cluster.status()["files"]
    print(f"{files:,} files, {(memory_mib(cluster) - empty) * 2**20 / files:.0f} bytes of memory each", flush=True)
    probe = Probe(cluster.command("--json"), lambda _: "stat /tree")
    try:
        probe.take_longest()
        started = time.monotonic()
        cluster.cli("setpolicy", "/tree", "--expire", "1KiB", timeout=600)
        wait_for("the expiry", lambda: cluster.status()["files"] < 1000, 1200)
        print(f"expired in {time.monotonic() - started:.0f} s; longest stat {probe.take_longest()}")
    finally:
        probe.stopping = True
        probe.join()


def main() -> None:
    cluster = Cluster(masters=3, keys=True)
    try:
        cluster.format_and_start()
        measure(cluster, int(sys.argv[1]) if len(sys.argv) > 1 else 1000)
    finally:
        cluster.close()


if __name__ == "__main__":
    main()
