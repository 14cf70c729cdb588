"""What a mount that reads a tree all the time costs a writer in that tree, and the subscribers of its live events.

Each turn uses a tree that has been quiet, so that the first change meets a lease of the reader. The reader and its
mount run at idle priority, as if they were on another machine.
"""

import contextlib
import os
import signal
import statistics
import subprocess
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import measure
import mount_systems
from gfs_cluster import GfsCluster
from measure import TURN, Failed, Samples
from mount_jobs import QUIET_SECONDS, wait_until
from mount_systems import Servers, mounted
from queue_jobs import running
from turns import settle
from workload import SMALL, Workload

IDLE_PRIORITY = ("chrt", "--idle", "0")
TREE_FILES = 20
WRITE_SECONDS = 1.0  # as long as the leader grants no lease after a conflict, so this is the worst case
RECORDS, RECORD_PAUSE = 10, 0.03  # the pause is longer than a round in which the leader collects live events


@contextlib.contextmanager
def reading(tree: Path) -> Iterator[None]:
    script = 'cat "$0"/old* >/dev/null && echo && while cat "$0"/old* >/dev/null; do :; done'
    with subprocess.Popen([*IDLE_PRIORITY, "sh", "-c", script, tree], stdout=subprocess.PIPE,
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


def event_ms(cluster: GfsCluster, tree: Path) -> float:
    """The time runs from the start of an append, because a lease would delay its acknowledgement too."""
    delays = []
    with running(cluster, "watch", f"/{tree.name}", "--live", "--kind", "file.grown") as watcher, \
            running(cluster, "rappend", f"/{tree.name}/log") as producer:
        assert watcher.stdout and producer.stdin
        time.sleep(0.2)  # both connect
        for _ in range(RECORDS):
            begun = time.monotonic()
            producer.stdin.write(b"record\n")
            if not watcher.stdout.readline():
                raise Failed("the subscriber has exited")
            delays.append(1000 * (time.monotonic() - begun))
            time.sleep(RECORD_PAUSE)
    return statistics.median(delays)


def gfs(programs: Path, work: Workload, directory: Path) -> Samples:
    if "shared" not in work.jobs:
        return
    with Servers(directory) as servers:
        system = mount_systems.gfs(programs, True, 3, servers, ())
        assert system.cluster
        jobs = [(measure.SHARED_WRITER, files_per_second)]
        if "--live" in system.cluster.cli("help", "watch"):
            jobs.append((measure.SHARED_EVENTS, partial(event_ms, system.cluster)))
        with mounted(system, directory / "writer") as writer, \
                mounted(system, directory / "reader", IDLE_PRIORITY) as reader:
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
