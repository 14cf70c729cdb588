"""What a mount that reads a tree all the time costs a writer in that tree, and the subscribers of its events.

Each turn uses a tree that has been quiet, so that the first change meets a lease of the reader. The reader opens a
file every 10 ms, which keeps its lease and leaves the cores to the writer.
"""

import contextlib
import os
import select
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import measure
import mount_systems
from gfs_cluster import GfsCluster
from measure import TURN, Failed, Metric, Samples
from mount_jobs import QUIET_SECONDS, wait_until
from mount_systems import Servers, mounted
from queue_jobs import running
from turns import settle
from workload import SMALL, Workload

READER = """
import itertools, pathlib, sys, time
for number, name in enumerate(itertools.cycle(sys.argv[1:])):
    pathlib.Path(name).read_bytes()
    if number == len(sys.argv):
        print()
    time.sleep(0.01)
"""
TREE_FILES = 20
WRITE_SECONDS = 1.0  # as long as the leader grants no lease after a conflict, so this is the worst case
EVENTS, EVENT_PAUSE = 10, 0.03  # the pause is longer than a round in which the leader collects live events
CONNECT_SECONDS, EVENT_TIMEOUT = 0.3, 30


@contextlib.contextmanager
def reading(tree: Path) -> Iterator[None]:
    with subprocess.Popen([sys.executable, "-uc", READER, *sorted(tree.glob("old*"))], stdout=subprocess.PIPE,
                          start_new_session=True) as reader:
        try:
            assert reader.stdout
            reader.stdout.readline()
            yield
            if reader.poll() is not None:
                raise Failed(f"the reader of {tree} has failed")
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(reader.pid, signal.SIGKILL)


def files_per_second(tree: Path) -> float:
    content, count, begun = os.urandom(SMALL), 0, time.monotonic()
    while time.monotonic() < begun + WRITE_SECONDS:
        (tree / f"new{count}").write_bytes(content)
        count += 1
    return count / (time.monotonic() - begun)


def median_delay_ms(watcher: subprocess.Popen[bytes], change: Callable[[int], object]) -> float:
    """The time runs from the start of a change, because a lease would delay its acknowledgement too."""
    assert watcher.stdout
    time.sleep(CONNECT_SECONDS)
    delays = []
    for number in range(EVENTS):
        begun = time.monotonic()
        change(number)
        if not select.select([watcher.stdout], [], [], EVENT_TIMEOUT)[0] or not watcher.stdout.readline():
            raise Failed(f"the subscriber has received no event within {EVENT_TIMEOUT} s")
        delays.append(1000 * (time.monotonic() - begun))
        time.sleep(EVENT_PAUSE)
    return statistics.median(delays)


def event_ms(cluster: GfsCluster, tree: Path) -> float:
    with running(cluster, "watch", f"/{tree.name}", "--kind", "dir.created") as watcher:
        return median_delay_ms(watcher, lambda number: (tree / f"new{number}").mkdir())


def live_event_ms(cluster: GfsCluster, tree: Path) -> float:
    with running(cluster, "watch", f"/{tree.name}", "--live", "--kind", "file.grown") as watcher, \
            running(cluster, "rappend", f"/{tree.name}/log") as producer:
        assert producer.stdin
        write = producer.stdin.write
        return median_delay_ms(watcher, lambda number: write(b"%d\n" % number))


def gfs(programs: Path, work: Workload, directory: Path) -> Samples:
    if "shared" not in work.jobs:
        return
    with Servers(directory) as servers:
        system = mount_systems.gfs(programs, True, 3, servers, ())
        assert system.cluster
        jobs: list[tuple[tuple[Metric, Metric], Callable[[Path], float]]] = [
            (measure.SHARED_WRITER, files_per_second), (measure.SHARED_EVENTS, partial(event_ms, system.cluster))]
        if "--live" in system.cluster.cli("help", "watch"):
            jobs.append((measure.SHARED_LIVE, partial(live_event_ms, system.cluster)))
        with mounted(system, directory / "writer") as writer, \
                mounted(system, directory / "reader") as reader:
            trees = [[f"tree{job}-{number}" for number in range(work.turns)] for job in range(len(jobs))]
            for name in sum(trees, []):
                (writer.point / name).mkdir()
                (writer.point / f"{name}-alone").mkdir()
                for number in range(TREE_FILES):
                    (writer.point / name / f"old{number}").write_bytes(os.urandom(SMALL))
                system.cluster.cli("touch", f"/{name}/log", f"/{name}-alone/log")
            yield from wait_until(time.monotonic() + QUIET_SECONDS)
            for ((alone, beside), job), names in zip(jobs, trees):
                for name in names:
                    yield TURN
                    yield alone, job(writer.point / f"{name}-alone")
                    settle()
                    with reading(reader.point / name):
                        value = job(writer.point / name)
                    yield beside, value
            yield TURN
