"""Runs programs, and measures the time and the CPU time of a job."""

import os
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Self

STEP_SECONDS = 600  # the most that one command may take


@dataclass(frozen=True)
class Metric:
    name: str
    unit: str
    more_is_better: bool


WRITE_CPU = Metric("large write, CPU", "s/GiB", False)
WRITE_TIME = Metric("large write, time", "s/GiB", False)
READ_CPU = Metric("large read, CPU", "s/GiB", False)
READ_TIME = Metric("large read, time", "s/GiB", False)
SMALL_ONE = Metric("4 KiB files, one at a time", "files/s", True)
SMALL_MANY = Metric("4 KiB files, 16 at a time", "files/s", True)
APPEND_ONE = Metric("4 KiB appends, one waiting writer", "records/s", True)
APPEND_MANY = Metric("4 KiB appends, 16 waiting writers", "records/s", True)
APPEND_PIPELINED = Metric("4 KiB appends, pipelined", "records/s", True)
LOCAL_STATS = Metric("stats with --local", "stats/s", True)
LOCAL_APPENDS = Metric("pipelined appends with --local", "records/s", True)
FAR_PUT = Metric("large put, 20 ms round trip", "MiB/s", True)
FAR_GET = Metric("large get, 20 ms round trip", "MiB/s", True)
CAT_TRIPS = Metric("cat of a tiny file", "round trips", False)
PUT_TRIPS = Metric("put of a tiny file", "round trips", False)
MOUNT_PUT = Metric("put beside the mount", "MiB/s", True)
JOB_LATENCY = Metric("from close or publish to the job", "ms", False)
RECORD_JOB_CPU = {1: Metric("server CPU per record job, 1 worker", "ms", False),
                  8: Metric("server CPU per record job, 8 workers", "ms", False)}
FILE_JOB_CPU = {1: Metric("server CPU per file job, 1 worker", "ms", False),
                8: Metric("server CPU per file job, 8 workers", "ms", False)}
# By the number of files: a master's memory without a group, with all of them as its backlog, and the time to create it.
BACKLOG = {files: (Metric(f"master with {files:,} files", "MiB", False),
                   Metric(f"master with a backlog of {files:,} files", "MiB", False),
                   Metric(f"creating a group on {files:,} files", "ms", False)) for files in (100_000, 1_000_000)}
S3_PUT = (Metric("S3 gateway: large PUT, CPU", "s/GiB", False),
          Metric("S3 gateway: large PUT, time", "s/GiB", False))
S3_GET = (Metric("S3 gateway: large GET, CPU", "s/GiB", False),
          Metric("S3 gateway: large GET, time", "s/GiB", False))
S3_SMALL = Metric("S3 gateway: 4 KiB objects, 16 at a time", "objects/s", True)
S3_IDLE = Metric("S3 gateway: idle, resident", "MiB", False)
S3_IDLE_PRIVATE = Metric("S3 gateway: idle, private", "MiB", False)
S3_PEAK = Metric("S3 gateway: peak, resident", "MiB", False)
S3_PAGE = {keys: Metric(f"S3 gateway: a page of a list of {keys:,} keys", "ms", False)
           for keys in (100_000, 1_000_000)}
MOUNT_JOBS = {job: Metric(f"mount: {name}", unit, True) for job, name, unit in (
    ("untar", "untar", "files/s"),
    ("git-clone", "git clone", "files/s"),
    ("find cold", "find, cold", "files/s"),
    ("find warm", "find, warm", "files/s"),
    ("ls-lR cold", "ls -lR, cold", "files/s"),
    ("ls-lR warm", "ls -lR, warm", "files/s"),
    ("git-status warm", "git status", "files/s"),
    ("read-tree cold", "read a tree, cold", "files/s"),
    ("read-tree warm", "read a tree, warm", "files/s"),
    ("rm-r", "rm -r", "files/s"),
    ("write-fsync", "large write with fsync", "MiB/s"),
    ("read cold", "large read, cold", "MiB/s"),
    ("random-4k cold", "random 4 KiB reads", "reads/s"),
    ("sqlite-delete", "SQLite, rollback journal", "commits/s"),
    ("sqlite-wal", "SQLite, WAL", "commits/s"),
    ("sqlite-delete start", "SQLite, rollback journal, start", "databases/s"),
    ("sqlite-wal start", "SQLite, WAL, start", "databases/s"),
    ("photos-300K", "photos of 300 KiB", "files/s"),
    ("photos-3M", "photos of 3 MiB", "files/s"),
    ("photos-300K fsync", "photos of 300 KiB with fsync", "files/s"),
    ("photos-3M fsync", "photos of 3 MiB with fsync", "files/s"),
    ("append-lines", "appended lines", "lines/s"),
    ("fsync-pages", "fsync of 32 pages", "syncs/s"),
    ("fsync-append", "append with fsync", "syncs/s"),
    ("fsync-100k", "files of 100 KiB with fsync", "files/s"))}
# Each pair is without and with a mount that reads the same tree.
SHARED_WRITER = (Metric("writer of 4 KiB files, alone", "files/s", True),
                 Metric("writer of 4 KiB files, beside a reader", "files/s", True))
SHARED_EVENTS = (Metric("from a mkdir to its event, alone", "ms", False),
                 Metric("from a mkdir to its event, beside a reader", "ms", False))
SHARED_LIVE = (Metric("from an append to its live event, alone", "ms", False),
               Metric("from an append to its live event, beside a reader", "ms", False))
SHARED = (SHARED_WRITER, SHARED_EVENTS, SHARED_LIVE)
PHOTOS = {300 << 10: "300 KiB", 3 << 20: "3 MiB"}
PUT_PHOTOS = {size: Metric(f"put in one shell: photos of {name}", "files/s", True) for size, name in PHOTOS.items()}
S3_PHOTOS = {size: Metric(f"S3 gateway: photos of {name}", "objects/s", True) for size, name in PHOTOS.items()}
TREE_GET = Metric("get -r of 4 KiB files", "files/s", True)
TREE_MIRROR = Metric("mirror of 4 KiB files", "files/s", True)
READ_TRAFFIC = Metric("network bytes of a large read", "% of the data", False)
# By operation: what one machine writes to its device, and how often it flushes.
WEAR = {job: (Metric(f"wear: {job}", "KiB", False), Metric(f"flushes: {job}", "count", False))
        for job in ("unlink", "append with fsync", "SQLite commit", "echo >> once a second")}
# In the edge profile, by where the client runs and by the plain metric.
PLACES = ("local", "remote")
AT_PLACE = {(place, metric): replace(metric, name=f"{place} {metric.name}")
            for place in PLACES
            for metric in (*MOUNT_JOBS.values(), *PUT_PHOTOS.values(), TREE_GET, TREE_MIRROR, READ_TRAFFIC)}
# By title. The metrics of the edge profile are in the tables of their places.
TABLES = {
    "Large files": (WRITE_CPU, WRITE_TIME, READ_CPU, READ_TIME),
    "Small files, appends and long links": (
        SMALL_ONE, SMALL_MANY, *PUT_PHOTOS.values(), APPEND_ONE, APPEND_MANY, APPEND_PIPELINED, LOCAL_STATS,
        LOCAL_APPENDS, FAR_PUT, FAR_GET, CAT_TRIPS, PUT_TRIPS, TREE_GET, TREE_MIRROR),
    "Mount": (*MOUNT_JOBS.values(), MOUNT_PUT),
    "Beside a reading mount": tuple(metric for pair in SHARED for metric in pair),
    **{f"Edge profile, {place} client": tuple(metric for (at, _), metric in AT_PLACE.items() if at == place)
       for place in PLACES},
    "Flash wear": tuple(metric for pair in WEAR.values() for metric in pair),
    "Queues": (JOB_LATENCY, *RECORD_JOB_CPU.values(), *FILE_JOB_CPU.values(), *BACKLOG[100_000], *BACKLOG[1_000_000]),
    "S3": (*S3_PUT, *S3_GET, S3_SMALL, *S3_PHOTOS.values(), S3_IDLE, S3_IDLE_PRIVATE, S3_PEAK, *S3_PAGE.values())}
METRICS = tuple(metric for metrics in TABLES.values() for metric in metrics)


class Turn:
    """Lets the other systems take a turn; see turns.py."""


@dataclass(frozen=True)
class Waits:
    """The kinds of servers, "data" and "metadata", for whose syncs a call on a mount waits."""

    fsync: tuple[str, ...]
    close: tuple[str, ...]
    has_metadata_servers: bool


TURN = Turn()
Samples = Iterator[tuple[Metric, float] | Turn | Waits]


class Failed(Exception):
    """A program of a measured system has failed."""


def run(command: Sequence[object], keep_output: bool = True, seconds: float = STEP_SECONDS) -> str:
    words = list(map(str, command))
    try:
        done = subprocess.run(words, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, timeout=seconds,
                              stdout=subprocess.PIPE if keep_output else subprocess.DEVNULL)
    except subprocess.TimeoutExpired as error:
        raise Failed(str(error)) from None
    if done.returncode != 0:
        reason = done.stderr or done.stdout or ""
        raise Failed(f"{' '.join(words)} exited with status {done.returncode}: {reason[-2000:]}")
    return done.stdout or ""


def wait_for(what: str, attempt: Callable[[], object], seconds: float = 90) -> None:
    """Repeats `attempt` until it returns a true value without failing."""
    deadline = time.monotonic() + seconds
    reason = ""
    while time.monotonic() < deadline:
        try:
            if attempt():
                return
        except (Failed, OSError) as error:
            reason = f": {error}"
        time.sleep(0.1)
    raise Failed(f"waited {seconds} s for {what}{reason}")


class Daemons:
    """Background processes, each with a log file. They are killed at the end of the `with` block. Each command
    begins with `prefix`."""

    def __init__(self, directory: Path, prefix: Sequence[str] = ()) -> None:
        self.directory, self.prefix = directory, prefix
        self.processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for process in reversed(self.processes):
            process.kill()
            process.wait()

    def start(self, name: str, command: Sequence[object], ready: str = "") -> None:
        """Returns when the log contains `ready`."""
        log = self.directory / f"{name}.log"
        with log.open("wb") as file:
            self.processes.append(subprocess.Popen([*self.prefix, *map(str, command)], stdin=subprocess.DEVNULL,
                                                   stdout=file, stderr=file, cwd=self.directory))
        process = self.processes[-1]
        wait_for(f"{name} to start", lambda: ready in log.read_text(errors="replace") or process.poll() is not None)
        if process.poll():
            raise Failed(f"{name} exited with status {process.returncode}:\n{log.read_text(errors='replace')[-2000:]}")


def unmount(point: Path) -> None:
    """Does nothing if `point` is not mounted. The program behind the mount may be dead."""
    if any(line.split()[1] == str(point) for line in Path("/proc/self/mounts").read_text().splitlines()):
        run(["umount", "--lazy", point])


def machine_cpu_seconds() -> float:
    """The busy time of all cores. It includes the kernel's threads, which write back the page cache."""
    user, nice, system, _, _, interrupts, soft_interrupts = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + interrupts + soft_interrupts) / os.sysconf("SC_CLK_TCK")


def seconds_of(job: Callable[[], object]) -> float:
    begun = time.monotonic()
    job()
    return time.monotonic() - begun


def per_gib(job: Callable[[], object], size: int, cpu: Metric, elapsed: Metric) -> Samples:
    os.sync()
    before = machine_cpu_seconds()
    took = seconds_of(job)
    used = machine_cpu_seconds() - before
    yield cpu, used * 2**30 / size
    yield elapsed, took * 2**30 / size


def evict(directory: Path) -> None:
    """Removes the files below `directory` from the page cache, and leaves the rest of the cache alone."""
    os.sync()
    for parent, _, names in os.walk(directory):
        for name in names:
            try:
                descriptor = os.open(os.path.join(parent, name), os.O_RDONLY)
            except OSError:
                continue  # a socket, or a file that has just been removed
            os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
            os.close(descriptor)
