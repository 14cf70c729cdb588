#!/usr/bin/env python3
"""Measures the memory, idle CPU time and start of a master and a chunkserver that hold many chunks.

Usage: cold_chunks_bench.py [THOUSANDS_OF_CHUNKS...]    The default is 15 and 150. Each chunk takes 8 KiB in $TMPDIR.

Each file has one byte, in a chunk of its own. Both daemons are restarted before they are measured.
"""

import os
import re
import signal
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import Cluster, wait_for  # noqa: E402

IDLE_SECONDS = 20


def mib(process: int, field: str) -> float:
    return int(re.findall(rf"{field}:\s+(\d+)", Path(f"/proc/{process}/status").read_text())[0]) / 1024


def cpu_seconds(process: int) -> float:
    fields = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(cluster: Cluster, chunks: int) -> None:
    daemons = {"master": cluster.master, "chunkserver": cluster.chunkservers[0]}
    for daemon in daemons.values():
        daemon.kill(signal.SIGTERM)
    begin = time.monotonic()
    for daemon in daemons.values():
        daemon.start()
    wait_for("all chunks", lambda: (cluster.status() or {}).get("chunks", {}).get("full") == chunks, 600)
    print(f"{chunks:,} chunks: all are counted {time.monotonic() - begin:.1f} s after the start")
    time.sleep(5)
    before = {name: cpu_seconds(daemon.process.pid) for name, daemon in daemons.items()}
    time.sleep(IDLE_SECONDS)
    for name, daemon in daemons.items():
        process = daemon.process.pid
        idle = (cpu_seconds(process) - before[name]) / IDLE_SECONDS
        print(f"  {name}: {mib(process, 'VmRSS'):.1f} MiB, at most {mib(process, 'VmHWM'):.1f} MiB, "
              f"{idle:.1%} of a core when idle", flush=True)


def main() -> None:
    cluster = Cluster(chunkservers=1)
    try:
        cluster.format_and_start()
        source = Path(cluster.root, "source")
        source.mkdir()
        for number in range(1000):
            (source / f"IMG_{number:08}.jpg").write_bytes(b"x")
        stored = 0
        for thousands in sorted(map(int, sys.argv[1:] or ["15", "150"])):
            for directory in range(stored, thousands):
                cluster.cli("put", "-r", "--rep", "1", str(source), f"/{directory}")
            stored = thousands
            measure(cluster, 1000 * thousands)
    finally:
        cluster.close()


if __name__ == "__main__":
    main()
