"""Times what users do on a mount. Each job checks its result, and leaves no file open between its turns."""

import contextlib
import filecmp
import os
import random
import sqlite3
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import measure
import sync_probe
from measure import MOUNT_JOBS, TURN, Failed, Samples, per_gib, run, seconds_of
from mount_inputs import GIT, Inputs
from mount_systems import Mount, Servers, Starter, mounted
from turns import settle, sleep_until
from workload import MIB, Workload, small_files

PAGE = 4096
LISTED_FILES = 2000  # find and ls get at least this many, so that their start takes about 1 % of the time
READ_PARTS = 10  # how many parts of the tree are read
WARM_PASSES = 3
LINES = 300
# gfs leases a subtree only if no other client has changed it for up to this long. A new mount is another client.
QUIET_SECONDS = 10


def require(holds: bool, problem: str) -> None:
    if not holds:
        raise Failed(problem)


def store_synced(path: Path, content: bytes) -> None:
    with path.open("wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())


def seconds_to_store(files: dict[Path, bytes]) -> float:
    begun = time.monotonic()
    for path, content in files.items():
        store_synced(path, content)
    return time.monotonic() - begun


class Jobs:
    """The jobs in one new directory of a mount."""

    def __init__(self, mount: Mount, work: Workload, inputs: Inputs) -> None:
        self.mount, self.work, self.inputs = mount, work, inputs
        self.top = mount.point / f"jobs-{mount.point.name}"
        self.tree = self.top / "tree"
        self.tree.mkdir(parents=True)

    def writes(self, job: str, turns: int, amount: float, turn: Callable[[int], float]) -> Samples:
        """`turn` gets the number of the turn, and returns the seconds that count."""
        for number in range(turns):
            yield TURN
            yield MOUNT_JOBS[job], amount / turn(number)
            self.mount.await_late_syncs()

    def untar(self) -> Samples:
        def unpack(number: int) -> None:
            run(["tar", "-C", self.tree, "-xf", self.inputs.archives[number]])
            directory = os.open(self.tree, os.O_RDONLY)
            try:
                os.fsync(directory)
            finally:
                os.close(directory)

        yield from self.writes("untar", self.work.short_turns, self.work.turn.files,
                               lambda number: seconds_of(partial(unpack, number)))

    def clone(self) -> Samples:
        command = [*GIT, "clone", "-q", "--no-local", self.inputs.repository]
        yield from self.writes("git-clone", self.work.turns, self.work.turn.cloned_files,
                               lambda number: seconds_of(lambda: run([*command, self.top / f"clone{number}"])))

    def status(self) -> Samples:
        """The first pass lets the index settle. The pause is longer than the usual timeouts of caches."""
        def check(number: int) -> None:
            require(not run([*GIT, "-C", self.top / f"clone{number}", "status", "--porcelain"]), "a clone has changes")

        for is_timed in (False, False, True, True):
            pause_ends = time.monotonic() + (2 if is_timed else 1.1)
            yield TURN
            sleep_until(pause_ends)
            for number in range(self.work.turns):
                if is_timed:
                    yield TURN
                took = seconds_of(partial(check, number))
                if is_timed:
                    yield MOUNT_JOBS["git-status warm"], self.work.turn.cloned_files / took

    def sqlite(self, mode: str) -> Samples:
        """The start of a database ends after ten commits, when all files have their final form."""
        def commit(count: int) -> None:
            for _ in range(count):
                database.execute("insert into t(text) values(?)", ("x" * 200,))

        commits = self.work.turn.commits
        for number in range(self.work.turns):
            yield TURN
            begun = time.monotonic()
            path = self.top / f"{mode}{number}.db"
            with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
                require(database.execute(f"pragma journal_mode={mode}").fetchone() == (mode,), f"no mode {mode}")
                database.execute("pragma synchronous=full")
                database.execute("create table t(n integer primary key, text)")
                commit(10)
                start, took = time.monotonic() - begun, seconds_of(partial(commit, commits))
                require(database.execute("select count(*) from t").fetchone() == (10 + commits,), "rows are missing")
                require(database.execute("pragma integrity_check").fetchone() == ("ok",), "a database is corrupt")
            yield MOUNT_JOBS[f"sqlite-{mode} start"], 1 / start
            yield MOUNT_JOBS[f"sqlite-{mode}"], commits / took
            self.mount.await_late_syncs()

    def lines(self) -> Samples:
        lines = [b"%099d\n" % number for number in range(LINES)]

        def turn(number: int) -> float:
            log, begun = self.top / f"log{number}", time.monotonic()
            with log.open("ab", buffering=0) as file:
                for line in lines:
                    file.write(line)
                os.fsync(file.fileno())
            took = time.monotonic() - begun
            require(log.read_bytes() == b"".join(lines), "appended lines are missing")
            return took

        yield from self.writes("append-lines", self.work.short_turns, LINES, turn)

    def fsyncs(self) -> Samples:
        syncs, turns, picture = self.work.turn.syncs, self.work.short_turns, os.urandom(100 << 10)

        def synced(name: str, mode: str, count: int, change: Callable[[int], object], _: int) -> float:
            with (self.top / name).open(mode, buffering=0) as file:
                begun = time.monotonic()
                for _ in range(count):
                    change(file.fileno())
                    os.fsync(file.fileno())
                return time.monotonic() - begun

        def overwrite(file: int) -> None:
            for page in range(32):
                os.pwrite(file, os.urandom(PAGE), page * 20 * PAGE)

        def pictures(number: int) -> float:
            return seconds_to_store({self.top / f"picture{number}-{i}": picture for i in range(syncs)})

        yield TURN
        store_synced(self.top / "pages", os.urandom(4 * MIB))
        with (self.top / "synced-log").open("ab") as log:
            log.write(b"\n")
        yield from self.writes("fsync-pages", turns, syncs, partial(synced, "pages", "r+b", syncs, overwrite))
        append = partial(synced, "synced-log", "ab", 3 * syncs, lambda file: os.write(file, b"x" * 99 + b"\n"))
        yield from self.writes("fsync-append", turns, 3 * syncs, append)
        yield from self.writes("fsync-100k", turns, syncs, pictures)

    def photos(self, size: int, job: str) -> Samples:
        photos = sorted(self.inputs.photos[size].iterdir())

        def turn(syncs: bool, number: int) -> float:
            album = self.top / f"{job}-{syncs}-{number}"
            album.mkdir()
            if syncs:
                took = seconds_to_store({album / photo.name: photo.read_bytes() for photo in photos})
            else:
                took = seconds_of(lambda: run(["cp", *photos, album]))
            require(all(photo.read_bytes() == (album / photo.name).read_bytes() for photo in photos),
                    "a photo has other bytes than were stored")
            return took

        yield from self.writes(job, self.work.turns, len(photos), partial(turn, False))
        yield from self.writes(f"{job} fsync", self.work.turns, len(photos), partial(turn, True))

    def write_large(self) -> Samples:
        mib, cluster = self.inputs.large_size / MIB, self.mount.system.cluster
        write = ["dd", f"if={self.inputs.large}", "bs=1M", "conv=fsync"]
        for number in range(self.work.turns):
            yield TURN
            yield MOUNT_JOBS["write-fsync"], mib / seconds_of(lambda: run([*write, f"of={self.top}/large{number}"]))
            self.mount.await_late_syncs()
            if cluster:
                settle()
                put = partial(cluster.cli, "put", self.inputs.large, f"/put{number}")
                yield measure.MOUNT_PUT, mib / seconds_of(put)

    def read_large(self) -> Samples:
        """The two jobs read different files, so that one new mount is cold for both."""
        pages = self.inputs.large_size // PAGE
        for number in range(self.work.turns):
            yield TURN
            self.mount.make_cold()
            path = self.top / f"large{number}"
            took = seconds_of(lambda: run(["dd", f"if={path}", "of=/dev/null", "bs=1M"]))
            yield MOUNT_JOBS["read cold"], self.inputs.large_size / MIB / took
            if self.work.turns == 1:  # there is no other file
                self.mount.make_cold()
            chosen = random.Random(number).sample(range(pages), pages // 16)
            with (self.top / f"large{(number + 1) % self.work.turns}").open("rb", buffering=0) as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_RANDOM)
                begun = time.monotonic()
                size = sum(len(os.pread(file.fileno(), PAGE, page * PAGE)) for page in chosen)
                took = time.monotonic() - begun
            require(size == len(chosen) * PAGE, "a random read was short")
            yield MOUNT_JOBS["random-4k cold"], len(chosen) / took
            require(filecmp.cmp(self.inputs.large, path, shallow=False), "a file has other bytes than were stored")

    def pad_tree(self) -> Samples:
        """Adds empty files until the tree has LISTED_FILES."""
        missing = LISTED_FILES - self.work.short_turns * self.work.turn.files

        def fill(first: int) -> None:
            (directory := self.tree / f"empty/b{first}").mkdir()
            for number in range(first, min(first + 20, missing)):
                os.close(os.open(directory / f"file{number}.c", os.O_WRONLY | os.O_CREAT, 0o644))

        yield TURN
        (self.tree / "empty").mkdir()
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(fill, range(0, missing, 20)))

    def cold_and_warm(self, job: str, files: int, command: list[object], is_right: Callable[[str], bool]) -> Samples:
        for _ in range(self.work.turns):
            yield TURN
            self.mount.make_cold()
            for state in ("cold", *["warm"] * WARM_PASSES):
                begun = time.monotonic()
                output = run(command)
                yield MOUNT_JOBS[f"{job} {state}"], files / (time.monotonic() - begun)
                require(is_right(output), f"{job} has a wrong result")

    def read_tree(self) -> Samples:
        listed = max(LISTED_FILES, self.work.short_turns * self.work.turn.files)
        for job, words in (("find", ["find", self.tree, "-type", "f"]), ("ls-lR", ["ls", "-lR", self.tree])):
            yield from self.cold_and_warm(job, listed, list(words), lambda output: output.count(".c\n") == listed)
        parts = self.inputs.parts[:READ_PARTS]
        read = ["sh", "-c", 'cd "$0" && find "$@" -type f -print0 | sort -z | xargs -0 cat | cksum']
        checksum = run([*read, self.inputs.tree, *parts])
        yield from self.cold_and_warm("read-tree", len(parts) * self.work.turn.files, [*read, self.tree, *parts],
                                      lambda output: output == checksum)

    def remove(self) -> Samples:
        yield from self.writes("rm-r", self.work.short_turns, self.work.turn.files, lambda number: seconds_of(
            lambda: run(["rm", "-r", self.tree / self.inputs.parts[number]])))

    def small_writes(self) -> Samples:
        """These are the jobs of the edge profile."""
        yield from self.untar()
        yield from self.clone()
        yield from self.sqlite("delete")
        yield from self.sqlite("wal")
        yield from self.fsyncs()
        yield from self.photos(300 << 10, "photos-300K")
        yield from self.photos(3 << 20, "photos-3M")

    def everything(self) -> Samples:
        """The tree is read last, so that other jobs fill the time for which it must be quiet."""
        yield from self.small_writes()
        yield from self.pad_tree()
        yield from self.status()
        yield from self.lines()
        yield from self.write_large()
        quiet = time.monotonic() + QUIET_SECONDS
        yield from self.read_large()
        yield from wait_until(quiet)
        yield from self.read_tree()
        yield from self.remove()


def wait_until(moment: float) -> Samples:
    yield TURN
    sleep_until(moment)


def on_loopback(start: Starter, inputs: Callable[[], Inputs], work: Workload, directory: Path) -> Samples:
    if not work.jobs & {"mount", "syncs"}:
        return
    with Servers(directory) as servers:
        system = start(servers, ())
        yield from wait_until(time.monotonic() + (QUIET_SECONDS if system.cluster and "mount" in work.jobs else 0))
        with mounted(system, directory / "mount") as mount:
            if "mount" in work.jobs:
                yield from Jobs(mount, work, inputs()).everything()
            if "syncs" in work.jobs:
                yield TURN
                yield sync_probe.probe(mount)
            yield TURN


def instead_of_cli(start: Starter, work: Workload, directory: Path) -> Samples:
    """Runs the jobs of gfs-cli through the mount of a peer."""
    if not work.jobs & {"large", "small"}:
        return
    with Servers(directory) as servers:
        system = start(servers, ())
        with mounted(system, directory / "mount") as mount:
            if "small" in work.jobs:
                yield from small_files(work, lambda name, content: store_synced(mount.point / name, content),
                                       mount.await_late_syncs)
            for number in range(work.turns if "large" in work.jobs else 0):
                yield TURN
                write = ["dd", f"if={work.piece}", f"of={mount.point}/large{number}", "bs=1M", "conv=fsync"]
                yield from per_gib(partial(run, write), work.piece_size, measure.WRITE_CPU, measure.WRITE_TIME)
                mount.await_late_syncs()
                mount.make_cold()
                read = ["dd", f"if={mount.point}/large{number}", "of=/dev/null", "bs=1M"]
                yield from per_gib(partial(run, read), work.piece_size, measure.READ_CPU, measure.READ_TIME)
            yield TURN
