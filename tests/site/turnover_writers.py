"""The programs that write to full disks. Usage: turnover_writers.py NAME LOGS DIRECTORY [KEPT_BYTES BYTES_PER_SECOND]

A camera uploads its first KEPT_BYTES as fast as it can, and then continues at its rate. Expiry removes its old files.
The archive stops instead, so that its chunks can regain their replicas only through repair.
"""

import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from random import Random

import gfs
from content import CHUNK, line_of
from ledger import Ledger
from site_writers import report, stopping

CAMERAS = ("gate", "yard")
ARCHIVE, STATUS = "archive", "status"
REWRITES_PER_SECOND = 5
SLOWDOWN = 10


def slow_marker() -> Path:
    """The cameras divide their rate by SLOWDOWN while this file exists."""
    return Path(tempfile.gettempdir(), "slow")


def size_of(name: str, number: int) -> int:
    """Three files of four fit into a pack. A few of the others need two chunks."""
    generator = Random(f"size {name} {number}")
    if number % 4:
        return generator.randrange(2, 40_000)
    return generator.randrange(2 << 20, 20 << 20) + (CHUNK if number % 160 == 8 else 0)


def content_of(name: str, number: int) -> bytes:
    size = size_of(name, number)
    pattern = Random(f"{name} {number}").randbytes(min(size, 1_000_003))
    return (pattern * -(-size // len(pattern)))[:size]


def pause_after(begun: float, seconds: float) -> None:
    """A writer that was delayed does not catch up, because that would be a burst."""
    while not stopping():
        if (left := begun + seconds * (SLOWDOWN if slow_marker().exists() else 1) - time.monotonic()) <= 0:
            return
        time.sleep(min(left, 0.2))


def upload_files(ledger: Ledger, directory: str, kept_bytes: int, bytes_per_second: int) -> None:
    """The camera `yard` uses gfs-cli, and the others use the library."""
    written = 0
    with gfs.Client() as client:
        while not stopping():
            data = content_of(ledger.name, ledger.begun + 1)
            if ledger.name == ARCHIVE and written + len(data) > kept_bytes:
                return
            number, begun = ledger.begin(), time.monotonic()
            try:
                if ledger.name == "yard":
                    subprocess.run(["gfs-cli", "--quiet", "put", "-", f"{directory}/{number}"], input=data, check=True)
                else:
                    client.put(f"{directory}/{number}", data)
                ledger.record("durable", number, len(data))
            except (gfs.Error, subprocess.CalledProcessError) as error:
                report(ledger, error)
            written += len(data)
            if written > kept_bytes:
                pause_after(begun, len(data) / bytes_per_second)


def rewrite_status(ledger: Ledger, directory: str) -> None:
    """Truncates the file and appends to it, as `: >status; echo ... >>status` does. Each version needs a new chunk."""
    path = Path(directory, STATUS)
    while not stopping():
        number = ledger.begin()
        try:
            path.write_bytes(b"")
            with path.open("ab", buffering=0) as file:
                size = file.write(line_of(STATUS, number))
                os.fsync(file)
            ledger.record("durable", number, size)
        except OSError as error:
            report(ledger, error)
        time.sleep(1 / REWRITES_PER_SECOND)


def main(name: str, logs: str, directory: str, *numbers: str) -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    if name == STATUS:
        rewrite_status(Ledger(Path(logs), name), directory)
    else:
        upload_files(Ledger(Path(logs), name), directory, *map(int, numbers))


if __name__ == "__main__":
    main(*sys.argv[1:])
