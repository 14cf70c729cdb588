"""Measures the overhead of monitoring, as CPU seconds of all processes for a write and for creates, alternating between
configurations. Prints a table; asserts nothing.

  python3 tests/bench/monitoring_bench.py [--size 1GiB] [--names 100000] [--turns 7] [--baseline BIN] [--profile]

unwatched: no HTTP, no traces. scraped: each daemon's /metrics once a second. traced: that, and one trace in a hundred
to a file. Counters cannot be switched off: --baseline names the programs of another build to compare with.

Turns differ by more than a hundredth, so --profile also asks perf how much of the time each job had (needs root).
"""

import argparse
import collections
import contextlib
import json
import os
import re
import resource
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).parents[1] / "monitoring"))
from watching import address_of, get, harness  # noqa: E402

# Assigns profiled functions to jobs. Every clock read is attributed to counting, even if it serves a deadline.
# Increments that are inlined into other functions are missed.
JOBS = {"counting": r"\[vdso\]|clock_gettime|EventLoop::now|Latencies|Serving|Meter::|_activit|note_stall|DiskHealth",
        "tracing": r"trace::",
        "scraping": r"prometheus|Sheet|microhttpd"}


class Cost(NamedTuple):
    cpu: float
    user: float  # without the kernel, whose time for fresh pages varies most
    seconds: float  # of the first part of the benchmark


def daemons_of(cluster: harness.Cluster) -> list[harness.Daemon]:
    return [cluster.master, *cluster.chunkservers]


def cpu_of(cluster: harness.Cluster) -> tuple[float, float]:
    """User and system seconds of its daemons, and of all clients that have ended."""
    user, system = resource.getrusage(resource.RUSAGE_CHILDREN)[:2]
    for one in daemons_of(cluster):
        ticks = Path(f"/proc/{one.process.pid}/stat").read_text().split()[13:15]
        user += int(ticks[0]) / os.sysconf("SC_CLK_TCK")
        system += int(ticks[1]) / os.sysconf("SC_CLK_TCK")
    return user, system


def cost(cluster: harness.Cluster, way: str, words: list[str]) -> Cost:
    before = cpu_of(cluster)
    with cluster.cli_start("--json", "bench", *words, stdout=subprocess.PIPE) as work:
        while True:
            for one in daemons_of(cluster) if way in ("scraped", "traced") else []:
                get(address_of(one), "/metrics")
            with contextlib.suppress(subprocess.TimeoutExpired):
                printed, errors = work.communicate(timeout=1)
                break
    if work.returncode != 0:
        sys.exit(errors.decode())
    user, system = (now - then for now, then in zip(cpu_of(cluster), before))
    return Cost(user + system, user, json.loads(printed.splitlines()[0])["seconds"])


@contextlib.contextmanager
def cluster_for(way: str) -> Iterator[harness.Cluster]:
    root = tempfile.mkdtemp(prefix="gfs-bench-")
    os.environ["GFS_TRACE"] = f"{root}/spans" if way == "traced" else ""
    settings = {"scraped": "", "traced": f'trace = "{root}/spans"\n'}.get(way, 'http = "off"\n')
    with contextlib.closing(harness.Cluster(root=root, master_settings=settings,
                                            chunkserver_settings=settings)) as cluster:
        yield cluster.format_and_start()


def shares(way: str, words: list[str]) -> str:
    with cluster_for(way) as cluster:
        file, own = f"{cluster.root}/profile", str(os.getpid())  # the client will be a child of this process
        pids = ",".join([own, *(str(one.process.pid) for one in daemons_of(cluster))])
        with subprocess.Popen(["perf", "record", "--quiet", "--freq=10000", f"--pid={pids}", "-o", file]) as perf:
            try:
                harness.wait_for("perf", lambda: os.path.exists(file) and os.path.getsize(file) > 0)
                cost(cluster, way, words)
            finally:
                perf.send_signal(signal.SIGINT)
        listed = subprocess.run(["perf", "script", "-i", file, "--fields=pid,ip,sym,dso"], check=True,
                                capture_output=True, text=True).stdout
    samples = [line for line in listed.splitlines() if line.split()[0] != own]
    jobs = collections.Counter(next((job for job in JOBS if re.search(JOBS[job], line)), "") for line in samples)
    return ", ".join(f"{job} {jobs[job] / len(samples):.2%}" for job in JOBS) + f" of {len(samples)} samples"


def compare(name: str, turns: dict[str, list[Cost]]) -> None:
    def figure(way: str, field: str) -> str:
        values, plain = ([getattr(one, field) for one in turns[which]] for which in (way, "unwatched"))
        middle = statistics.median(values)
        return f"{middle:.2f} s ({min(values):.2f} to {max(values):.2f}), {middle / statistics.median(plain):.0%}"

    for way in turns:
        print(f"{name}, {way}: CPU {figure(way, 'cpu')}; user {figure(way, 'user')}; "
              f"first part {figure(way, 'seconds')}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--size", default="1GiB")
    parser.add_argument("--names", default="100000")
    parser.add_argument("--turns", type=int, default=7)
    parser.add_argument("--baseline")
    parser.add_argument("--profile", action="store_true")
    chosen = parser.parse_args()
    works = {"create, stat, remove": ["meta", "--count", chosen.names, "--in-flight", "64"],
             "write": ["write", "--size", chosen.size, "--count", "1"]}
    for name, words in works.items() if chosen.profile else ():
        for way in ("unwatched", "traced"):
            print(f"{name}, {way}: {shares(way, words)}", flush=True)
    programs = dict.fromkeys(("unwatched", "scraped", "traced"), harness.BIN)
    if chosen.baseline:
        programs["baseline"] = chosen.baseline
    ways = list(programs)
    results: dict[str, dict[str, list[Cost]]] = {name: {way: [] for way in ways} for name in works}
    for _ in range(chosen.turns):
        ways = ways[1:] + ways[:1]
        for way in ways:
            harness.BIN = programs[way]
            with cluster_for(way) as cluster:
                for name, words in works.items():
                    results[name][way].append(cost(cluster, way, words))
    for name, turns in results.items():
        compare(name, turns)


if __name__ == "__main__":
    main()
