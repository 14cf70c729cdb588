"""Counts what small synced operations write to the device of one machine: ext4 with a journal, on a loop device.

The counters include the daemons' background work, and a final sync of the file system.
"""

import contextlib
import os
import sqlite3
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import measure
from gfs_cluster import GfsCluster
from measure import Daemons, Samples, run
from workload import Workload

OPERATIONS, LINES = 200, 15
WRITTEN_SECTORS, FLUSHES = 6, 15  # fields of a block device's stat file


@contextlib.contextmanager
def card(directory: Path) -> Iterator[Path]:
    image, point = directory / "card.img", directory / "card"
    point.mkdir()
    run(["mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0", image, "2G"])
    run(["mount", "-o", "loop", image, point])
    try:
        yield point
    finally:
        measure.unmount(point)


def wear_of(job: str, disk: Path, count: int, operation: Callable[[int], object]) -> Samples:
    def counters() -> list[int]:
        run(["sync", "--file-system", disk])
        device = disk.stat().st_dev
        return list(map(int, Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()))

    before = counters()
    for number in range(count):
        operation(number)
    used = [(after - earlier) / count for after, earlier in zip(counters(), before)]
    yield from zip(measure.WEAR[job], (used[WRITTEN_SECTORS] / 2, used[FLUSHES]))


def operations(disk: Path, point: Path) -> Samples:
    def append(number: int) -> None:
        log.write(b"%99d\n" % number)
        os.fsync(log.fileno())

    def echo(number: int) -> None:
        with (point / "log").open("a") as file:
            print(number, file=file)
        time.sleep(1)

    for number in range(OPERATIONS):
        (point / str(number)).touch()
    yield from wear_of("unlink", disk, OPERATIONS, lambda number: (point / str(number)).unlink())
    with (point / "log").open("ab", buffering=0) as log:
        yield from wear_of("append with fsync", disk, OPERATIONS, append)
    yield from wear_of("echo >> once a second", disk, LINES, echo)
    with contextlib.closing(sqlite3.connect(point / "database", isolation_level=None)) as database:
        database.execute("create table t(n integer primary key, text)")
        yield from wear_of("SQLite commit", disk, OPERATIONS // 4,
                           lambda number: database.execute("insert into t values(?, ?)", (number, "x" * 200)))


def gfs(programs: Path, work: Workload, directory: Path) -> Samples:
    if "wear" not in work.jobs:
        return
    point = directory / "mount"
    point.mkdir()
    with card(directory) as disk, Daemons(directory) as daemons:
        for name in ("gfs-master-0", "gfs-chunkserver-0"):
            (disk / name).mkdir()
            (directory / name).symlink_to(disk / name)
        cluster = GfsCluster(daemons, programs, True)
        try:
            daemons.start("mount", [programs / "gfs-mount", "-o", f"key={cluster.key}", "/", point])
            measure.wait_for("the mount", point.is_mount)
            yield from operations(disk, point)
        finally:
            measure.unmount(point)
