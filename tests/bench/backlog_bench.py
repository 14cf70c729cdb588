"""Measures how fast one Python worker consumes the backlog of a queue, on three masters with keys. Asserts nothing.

It runs once without results, and once with a result that is appended exactly once for each job. GFS_BIN and GFS_SOURCE
choose another build, such as that of the last release.
"""

import argparse
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).parents[1] / "library"))
from source_package import Cluster, gfs  # noqa: E402


def jobs_per_second(client: Any, group: str, jobs: int, with_results: bool) -> float:
    begin = time.monotonic()
    with client.consume("/queue", group=group) as queue:
        for _, job in zip(range(jobs), queue):
            if with_results:
                client.append(f"/results-{group}", job.data, writer=job.job, sequence=1)
            queue.done(job)
    return jobs / (time.monotonic() - begin)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=10000, help="without results; a quarter as many with results")
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    cluster = Cluster(masters=3, keys=True)
    try:
        cluster.format_and_start()
        with gfs.Client(cluster.address, key=cluster.key) as client:
            with ThreadPoolExecutor(16) as pool:
                list(pool.map(lambda number: client.append("/queue", b"%100d" % number), range(options.jobs)))
            for name, jobs, with_results in (("plain", options.jobs, False), ("results", options.jobs // 4, True)):
                rates = [jobs_per_second(client, f"{name}{run}", jobs, with_results) for run in range(options.runs)]
                print(f"{name:8} jobs/s:", *(f"{rate:.0f}" for rate in rates), flush=True)
    finally:
        cluster.close()


if __name__ == "__main__":
    main()
