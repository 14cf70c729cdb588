"""The programs that write. Usage: site_writers.py NAME DIRECTORY LOGS

After an error, a writer reopens its files and continues with a new item. After SIGTERM, it finishes its item and exits.
"""

import contextlib
import itertools
import os
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import NamedTuple

import gfs
import site_gateways
from content import file_of, line_of
from ledger import Ledger
from timeline import note

SHORTEST_PAUSE = float(os.environ.get("GFS_SITE_PAUSE", 0))  # seconds between two items
TIMELAPSE_LIMIT = 4 << 20  # bytes; this is about a minute
BURST_SPEED = 4  # a burst divides the pauses by this; without any pause, the workers would need minutes to catch up


def burst_marker() -> Path:
    """The writers burst while this file exists."""
    return Path(tempfile.gettempdir(), "burst")


def rest(seconds: float) -> None:
    time.sleep(seconds / BURST_SPEED if burst_marker().exists() else seconds)


def stopping() -> bool:
    return signal.SIGTERM in signal.sigpending()


def items(ledger: Ledger, pause: float) -> Iterator[int]:
    while not stopping():
        yield ledger.begin()
        rest(max(pause, SHORTEST_PAUSE) if pause else 0)


def old_files(ledger: Ledger) -> Iterator[str]:
    """Yields a few files to remove. Those whose number is a power of two stay until the end of the run."""
    old = [number for number in range(1, ledger.checked) if number.bit_count() > 1 and number not in ledger.removing]
    for number in old[:3]:
        ledger.record("removing", number)
        yield str(number)


def record_segments(ledger: Ledger, directory: Path) -> None:
    """Writes each segment in ten pieces, and syncs once on the way."""
    for number in items(ledger, 0):
        data = file_of(ledger.name, number)
        with open(directory / str(number), "xb") as segment:
            for piece in range(10):
                segment.write(data[len(data) * piece // 10:len(data) * (piece + 1) // 10])
                segment.flush()
                if piece == 3:
                    os.fsync(segment)
                    ledger.record("durable", number, segment.tell())
                rest(0.25)
        ledger.record("durable", number, len(data))
        for name in old_files(ledger):
            (directory / name).unlink(missing_ok=True)


def copy_files(copy: list[str], remove: list[str], ledger: Ledger, directory: Path) -> None:
    source = Path(tempfile.gettempdir(), f"{ledger.name}.picture")
    for number in items(ledger, 1.5):
        size = source.write_bytes(file_of(ledger.name, number))
        subprocess.run([*copy, source, directory / str(number)], check=True)
        ledger.record("durable", number, size)
        if old := [directory / name for name in old_files(ledger)]:
            subprocess.run([*remove, *old], check=True)


def take_timelapse(ledger: Ledger, directory: Path) -> None:
    """Expiry removes the pictures. The ledger allows that for those which no longer fit into the limit."""
    with gfs.Client() as client:
        for number in items(ledger, 1):
            kept = [one for one in range(number, 0, -1) if one not in ledger.removing]
            for one, total in zip(kept, itertools.accumulate(len(file_of(ledger.name, one)) for one in kept)):
                if total > TIMELAPSE_LIMIT:
                    ledger.record("removing", one)
            client.put(directory / str(number), data := file_of(ledger.name, number))
            ledger.record("durable", number, len(data))


def echo_lines(ledger: Ledger, directory: Path) -> None:
    """The shell's own echo ignores an error of close(), so its success would acknowledge nothing."""
    for number in items(ledger, 0.5):
        subprocess.run(["sh", "-c", 'exec /bin/echo "$0" >> "$1"', line_of(ledger.name, number), directory / "log"],
                       check=True)
        ledger.record("durable", number)


def log_lines(flags: int, lines_per_fsync: int | None, ledger: Ledger, directory: Path) -> None:
    with open(os.open(directory / "log", os.O_WRONLY | os.O_CREAT | os.O_APPEND | flags, 0o644), "wb") as log:
        while not stopping():
            written = []
            for number in itertools.islice(items(ledger, 0), lines_per_fsync or 1):
                rest(0.25)
                log.write(line_of(ledger.name, number) + b"\n")
                log.flush()
                written.append(number)
            if lines_per_fsync:
                os.fsync(log)
            for number in written:
                ledger.record("durable", number)


def produce_jobs(ledger: Ledger, directory: Path) -> None:
    """Syncs only every 20 jobs, so the workers see jobs that a power cut can still take away."""
    with gfs.Client() as client:
        while not stopping():
            written = []
            for number in itertools.islice(items(ledger, 0.2), 20):
                try:
                    client.append(directory / "jobs", line_of(ledger.name, number))
                    written.append(number)
                except gfs.Error as error:  # the sync must still answer for the earlier jobs
                    report(ledger, error)
            client.sync_appends(directory / "jobs")
            for number in written:
                ledger.record("durable", number)


def insert_rows(journal_mode: str, ledger: Ledger, directory: Path) -> None:
    with contextlib.closing(sqlite3.connect(directory / "database", isolation_level=None, timeout=30)) as database:
        assert database.execute(f"pragma journal_mode = {journal_mode}").fetchall() == [(journal_mode,)]
        database.execute("pragma synchronous = full")
        database.execute("create table if not exists items(number integer primary key, line blob unique)")
        for number in items(ledger, 0.7):
            database.execute("insert into items values(?, ?)", (number, line_of(ledger.name, number)))
            ledger.record("durable", number)


def put_arrivals(ledger: Ledger, _: Path) -> None:
    """Some files replace one that has been checked, and some checked files are renamed."""
    directory = directory_of(ledger.name)
    with gfs.Client() as client:
        for number in items(ledger, 0.04):
            old = f"{directory}/{number // 10}"
            changes_old = number % 10 == 0 and number // 10 < ledger.checked and client.exists(old)
            replaces = changes_old and number % 20 == 0
            client.put(old if replaces else f"{directory}/{number}", line_of(ledger.name, number))
            ledger.record("durable", number)
            if changes_old and not replaces:
                client.rename(old, f"{old}.moved")


def write_arrivals(ledger: Ledger, directory: Path) -> None:
    """Files are written in place, under a temporary name, or into a directory that is renamed afterwards."""
    for number in items(ledger, 0.02):
        final, hidden, data = directory / str(number), directory / f".{number}", line_of(ledger.name, number)
        if number % 3 == 2:
            hidden.mkdir()
        with open((final, hidden, hidden / "file")[number % 3], "xb", buffering=0) as file:
            file.write(data[:10])
            os.fsync(file)
            file.write(data[10:])
        if number % 3:
            hidden.rename(final)
        else:
            descriptor = os.open(directory, os.O_RDONLY)
            try:
                os.fsync(descriptor)
            finally:
                os.close(descriptor)
        ledger.record("durable", number)


def put_objects(ledger: Ledger, _: Path) -> None:
    with site_gateways.clients(ledger.name) as gateways:
        for number in items(ledger, 1):
            place, data = {"Bucket": "objects", "Key": f"{ledger.name}/{number}"}, file_of(ledger.name, number)
            if number % 3 == 0:
                site_gateways.put_in_parts(gateways, place, data)
            else:
                gateways[number % 2].put_object(**place, Body=data)
            ledger.record("durable", number, len(data))
            for name in old_files(ledger):
                gateways[number % 2].delete_object(Bucket="objects", Key=f"{ledger.name}/{name}")


def put_arriving_objects(ledger: Ledger, _: Path) -> None:
    with site_gateways.clients(ledger.name) as gateways:
        for number in items(ledger, 0.1):
            gateways[number % 2].put_object(Bucket="inbox", Key=f"{ledger.name}/{number}",
                                            Body=line_of(ledger.name, number))
            ledger.record("durable", number)


class Writer(NamedTuple):
    area: str  # its key is restricted to /site/AREA, and it writes to /site/AREA/NAME
    kind: str  # selects its check in stored_data.py; file_results.py checks arrivals
    run: Callable[[Ledger, Path], None]


WRITERS = {
    "recorder": Writer("video", "segments", record_segments),
    "rsync": Writer("video", "files", partial(copy_files, ["rsync", "--times", "--sparse"], ["rm", "-f"])),
    "camera": Writer("pictures", "files", partial(copy_files, ["gfs-cli", "put"], ["gfs-cli", "rm", "-f"])),
    "timelapse": Writer("pictures", "files", take_timelapse),
    "echo": Writer("sensors", "log", echo_lines),
    "o_sync": Writer("sensors", "log", partial(log_lines, os.O_SYNC, None)),
    "fsync": Writer("sensors", "log", partial(log_lines, 0, 16)),
    "journal": Writer("databases", "database", partial(insert_rows, "delete")),
    "wal": Writer("databases", "database", partial(insert_rows, "wal")),
    "producer": Writer("queue", "records", produce_jobs),
    "uploads": Writer("inbox", "arrivals", put_arrivals),
    "drops": Writer("inbox", "arrivals", write_arrivals),
    "boto3": Writer("objects", "files", put_objects),
    "phone": Writer("inbox", "arrivals", put_arriving_objects),
}
S3_WRITERS = ("boto3", "phone")


def directory_of(writer: str) -> str:
    return f"/site/{WRITERS[writer].area}/{writer}"


def report(ledger: Ledger, error: Exception) -> None:
    ledger.record("failed", ledger.begun)
    note(f"item {ledger.begun}: {error}")


def main(name: str, directory: str, logs: str) -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    ledger = Ledger(Path(logs), name)
    while not stopping():
        try:
            WRITERS[name].run(ledger, Path(directory))
        except (OSError, sqlite3.Error, subprocess.CalledProcessError) as error:
            report(ledger, error)
            time.sleep(1)


if __name__ == "__main__":
    main(*sys.argv[1:])
