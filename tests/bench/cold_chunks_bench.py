#!/usr/bin/env python3
"""Measures what stored chunks cost three machines with three masters and keys.

Usage: cold_chunks_bench.py [CHUNKS...]    The default is 150000 and 1500000. Needs root, and 6 KiB of memory a chunk.

The chunks are synthetic: fill_chunks writes files of one byte and one chunk each into the stopped daemons' directories.
Memory is the resident size of the largest master plus that of the largest chunkserver.
"""

import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import Cluster, Daemon, program, wait_for  # noqa: E402

IDLE_SECONDS = 30
AWAY_SECONDS = 45  # the machine is declared lost, and repair becomes due
TIMEOUT = 900


def counter(daemon: Daemon, file: str, field: str) -> int:
    return int(re.findall(rf"{field}:\s+(\d+)", Path(f"/proc/{daemon.process.pid}/{file}").read_text())[0])


def cpu_seconds(daemon: Daemon) -> float:
    fields = Path(f"/proc/{daemon.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def memory(cluster: Cluster, field: str) -> str:
    master, server = (max(counter(daemon, "status", field) for daemon in daemons if daemon.running()) // 1024
                      for daemons in (cluster.masters, cluster.chunkservers))
    return f"{master} + {server} = {master + server} MiB"


@contextlib.contextmanager
def phase(cluster: Cluster, name: str) -> Iterator[None]:
    for daemon in (one for one in cluster.daemons if one.running()):
        Path(f"/proc/{daemon.process.pid}/clear_refs").write_text("5")  # resets the peak
    begin = time.monotonic()
    yield
    print(f"  {name}: {time.monotonic() - begin:.1f} s, peak {memory(cluster, 'VmHWM')}", flush=True)


def start(daemons: list[Daemon]) -> None:
    for daemon in daemons:
        daemon.start()
    for daemon in daemons:
        daemon.wait_ready(TIMEOUT)


def stop(cluster: Cluster) -> None:
    for daemon in cluster.chunkservers + cluster.masters:
        daemon.kill(signal.SIGTERM)


def wait_until_usable(cluster: Cluster) -> None:
    wait_for("a read", lambda: cluster.cli("cat", "/0/IMG_00000999.jpg", check=False).stdout == b"\0", TIMEOUT)
    wait_for("a write", lambda: cluster.cli("put", "-f", "-", "/new", stdin=b"x", check=False).returncode == 0, TIMEOUT)


def wait_until_counted(cluster: Cluster, kind: str, chunks: int) -> None:
    def is_counted() -> bool:
        time.sleep(1)
        return bool(cluster.status().get("chunks", {}).get(kind, 0) >= chunks)

    wait_for(f"{chunks} chunks to be {kind}", is_counted, TIMEOUT)


def fill(cluster: Cluster, chunks: int) -> None:
    stop(cluster.format_and_start())
    subprocess.run([program("fill_chunks"), str(chunks), *(daemon.directory for daemon in cluster.daemons)], check=True)
    with phase(cluster, "first start"):
        start(cluster.daemons)
        wait_until_usable(cluster)
    with phase(cluster, "two masters join"):
        for name in ("master-2", "master-3"):
            cluster.other_masters.append(cluster.new_master(name).start(cluster.join_options("master", name)))
        wait_for("three voters", lambda: sum(row["role"] != "learner" for row in cluster.master_rows()) == 3, TIMEOUT)
    cluster.address = ",".join(master.address for master in cluster.masters)
    stop(cluster)


def measure_idle(cluster: Cluster) -> None:
    before = {daemon: cpu_seconds(daemon) for daemon in cluster.daemons}
    time.sleep(IDLE_SECONDS)
    master, server = (max(cpu_seconds(daemon) - before[daemon] for daemon in daemons) / IDLE_SECONDS
                      for daemons in (cluster.masters, cluster.chunkservers))
    print(f"  idle: {memory(cluster, 'VmRSS')}, {master:.1%} + {server:.1%} of a core", flush=True)


def measure_absence(cluster: Cluster, chunks: int) -> None:
    returning, *staying = cluster.chunkservers
    machine = [cluster.leader(), returning]
    index = cluster.status()["master"]["index"]
    read = sum(counter(daemon, "io", "rchar") for daemon in staying)
    with phase(cluster, "failover, until a read and a write"):
        for daemon in machine:
            daemon.kill()
        wait_until_usable(cluster)
    with phase(cluster, "one machine is off"):
        time.sleep(AWAY_SECONDS)
        wait_until_counted(cluster, "under", chunks)
    with phase(cluster, "it returns, until `status` has counted all replicas"):
        start(machine)
        wait_until_counted(cluster, "full", chunks)
    read = sum(counter(daemon, "io", "rchar") for daemon in staying) - read
    print(f"  its absence and return: {cluster.status()['master']['index'] - index} log entries; its chunkserver read "
          f"{counter(returning, 'io', 'rchar') / 2**20:.1f} MiB, and the other two {read / 2**20:.1f} MiB", flush=True)


def measure(cluster: Cluster, chunks: int) -> None:
    print(f"{chunks:,} chunks", flush=True)
    fill(cluster, chunks)
    with phase(cluster, "start, until a read and a write"):
        start(cluster.daemons)
        wait_until_usable(cluster)
    with phase(cluster, "then until `status` has counted all replicas"):
        wait_until_counted(cluster, "full", chunks)
    with phase(cluster, "checkpoint"):
        cluster.cli("--timeout", "5m", "checkpoint", "now")
    measure_idle(cluster)
    measure_absence(cluster, chunks)
    logs = "".join(daemon.log() for daemon in cluster.daemons)
    stalls = sorted((int(ms), cause) for ms, cause in re.findall(r"event=loop_stalled ms=(\d+) by=(\S+)", logs))
    print(f"  the longest stalls of an event loop, in ms: {stalls[-5:]}")


def run_isolated(chunks: str) -> int:
    """The daemons, mounts and files end with the namespaces."""
    setup = 'ip link set lo up && mount -t tmpfs -o nr_inodes=0 chunks "$TMPDIR" && "$@"; exit $?'
    with tempfile.TemporaryDirectory() as work:
        return subprocess.run(["unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child",
                               "sh", "-c", setup, "init", sys.executable, __file__, "--inside", chunks],
                              env=dict(os.environ, TMPDIR=work)).returncode


if __name__ == "__main__":
    if sys.argv[1:2] == ["--inside"]:
        measure(Cluster(keys=True, master_settings='repair_after = "30s"'), int(sys.argv[2]))
    else:
        sys.exit(any(run_isolated(count) for count in sys.argv[1:] or ["150000", "1500000"]))
