"""What being watched costs: CPU seconds of all processes for a write and for creates, in clusters that take turns.
Prints a table; asserts nothing.

  python3 tests/bench/monitoring_bench.py [--size 1GiB] [--names 100000] [--turns 7] [--baseline BIN]

unwatched: no HTTP, no traces. scraped: each daemon's /metrics once a second. traced: that, and one trace in a hundred
to a file. Counters cannot be switched off: --baseline names the programs of another build to compare with.
"""

import argparse
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "monitoring"))
from watching import address_of, get, harness  # noqa: E402


def cpu_of(cluster: harness.Cluster) -> float:
    """Of its daemons, and of all clients that have ended."""
    threads = [file for one in [cluster.master, *cluster.chunkservers]
               for file in Path(f"/proc/{one.process.pid}/task").glob("*/schedstat")]
    return sum(int(file.read_text().split()[0]) for file in threads) / 1e9 + sum(
        resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def cost(cluster: harness.Cluster, scraped: bool, words: list[str]) -> tuple[float, float]:
    """CPU seconds, and the seconds of the first part of the benchmark."""
    before = cpu_of(cluster)
    with cluster.cli_start("--json", "bench", *words, stdout=subprocess.PIPE) as work:
        while True:
            for one in [cluster.master, *cluster.chunkservers] if scraped else []:
                get(address_of(one), "/metrics")
            try:
                printed, _ = work.communicate(timeout=1)
            except subprocess.TimeoutExpired:
                continue
            return cpu_of(cluster) - before, json.loads(printed.splitlines()[0])["seconds"]


def turn(way: str, works: dict[str, list[str]]) -> dict[str, tuple[float, float]]:
    root = tempfile.mkdtemp(prefix="gfs-bench-")
    os.environ["GFS_TRACE"] = f"{root}/spans" if way == "traced" else ""
    settings = {"scraped": "", "traced": f'trace = "{root}/spans"\n'}.get(way, 'http = "off"\n')
    cluster = harness.Cluster(root=root, master_settings=settings, chunkserver_settings=settings)
    try:
        cluster.format_and_start()
        return {name: cost(cluster, way in ("scraped", "traced"), words) for name, words in works.items()}
    finally:
        cluster.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--size", default="1GiB")
    parser.add_argument("--names", default="100000")
    parser.add_argument("--turns", type=int, default=7)
    parser.add_argument("--baseline")
    chosen = parser.parse_args()
    works = {"create, stat, remove": ["meta", "--count", chosen.names, "--in-flight", "64"],
             "write": ["write", "--size", chosen.size, "--count", "1"]}
    programs = dict.fromkeys(("unwatched", "scraped", "traced"), harness.BIN)
    if chosen.baseline:
        programs["baseline"] = chosen.baseline
    ways = list(programs)
    results: dict[str, list[dict[str, tuple[float, float]]]] = {way: [] for way in ways}
    for _ in range(chosen.turns):
        ways = ways[1:] + ways[:1]
        for way in ways:
            harness.BIN = programs[way]
            results[way].append(turn(way, works))
    for name in works:
        plain = statistics.median(one[name][0] for one in results["unwatched"])
        for way, turns in results.items():
            cpu, seconds = zip(*(one[name] for one in turns))
            print(f"{name}, {way}: CPU {statistics.median(cpu):.2f} s ({min(cpu):.2f} to {max(cpu):.2f}), "
                  f"{statistics.median(cpu) / plain:.1%}; first part {statistics.median(seconds):.2f} s")


if __name__ == "__main__":
    main()
