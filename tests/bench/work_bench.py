"""The CPU time of an idle leader with a million files, 200 quotas and 200 expected sources. It asserts nothing.

  GFS_BIN=build/release/bin python3 tests/bench/work_bench.py OTHER_BIN... [--seconds 300]

The programs in each OTHER_BIN run the same cluster at the same time, without the expected sources.
"""

import argparse
import contextlib
import sys
import time
from pathlib import Path
from unittest import mock

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
import harness  # noqa: E402

DIRECTORIES, FILES_IN_EACH = 200, 5000


def fill(cluster: harness.Cluster, expects: bool) -> None:
    seed = Path(cluster.root, "seed")
    seed.mkdir()
    for number in range(FILES_IN_EACH):
        (seed / f"{number}.jpg").touch()
    cluster.cli("put", "-r", str(seed), "/0")
    cluster.cli("snapshot", "create", "/0", "seed")
    for number in range(DIRECTORIES):
        if number > 0:
            cluster.cli("snapshot", "restore", "seed", f"/{number}")
        cluster.cli("setpolicy", f"/{number}", "--quota-bytes", "1GiB", "--quota-files", "100000")
        if expects:
            cluster.cli("setpolicy", f"/{number}", "--expect", "1h")


def cpu_seconds(daemon: harness.Daemon) -> float:
    threads = Path(f"/proc/{daemon.process.pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("others", nargs="+", metavar="OTHER_BIN")
    parser.add_argument("--seconds", type=int, default=300)
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        leaders: dict[str, harness.Daemon] = {}
        for programs in (harness.BIN, *options.others):
            with mock.patch.object(harness, "BIN", programs):
                cluster = stack.enter_context(contextlib.closing(harness.Cluster(masters=3, keys=True)))
                fill(cluster.format_and_start(), expects=not leaders)
                leaders[programs] = cluster.leader()
        time.sleep(60)  # for checkpoints and the first scans
        before = {name: cpu_seconds(leader) for name, leader in leaders.items()}
        time.sleep(options.seconds)
        for name, leader in leaders.items():
            print(f"{name}: {cpu_seconds(leader) - before[name]:.3f} s of CPU time in {options.seconds} s")


if __name__ == "__main__":
    main()
