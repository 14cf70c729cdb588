#!/usr/bin/python3
"""writer.py KIND DIRECTORY: writes to a mount until SIGTERM, on a machine of upgrade_test.py.

It prints the time, the number and the result of each write. After an error it reopens its file, as the manual asks, and
continues with the next number.
"""

import contextlib
import errno
import itertools
import os
import pathlib
import random
import signal
import sqlite3
import sys
import threading
import time
from collections.abc import Callable, Iterator

Write = Callable[[int], object]


def content_of(number: int) -> bytes:
    """Most files go into packs, and some get a chunk of their own."""
    return random.Random(number).randbytes(300_000 if number % 50 == 0 else 1 + number * 997 % 2000)


@contextlib.contextmanager
def files(directory: pathlib.Path) -> Iterator[Write]:
    def write(number: int) -> None:
        (directory / f".{number}").write_bytes(content_of(number))
        (directory / f".{number}").rename(directory / f"{number}.job")

    yield write


@contextlib.contextmanager
def log(directory: pathlib.Path) -> Iterator[Write]:
    with open(directory / "log", "ab", buffering=0) as file:

        def write(number: int) -> None:
            file.write(b"%d\n" % number)
            os.fsync(file)

        yield write


@contextlib.contextmanager
def database(directory: pathlib.Path) -> Iterator[Write]:
    with contextlib.closing(sqlite3.connect(directory / "database", isolation_level=None, timeout=60)) as rows:
        rows.execute("create table if not exists rows(number)")
        yield lambda number: rows.execute("insert into rows values(?)", (number,))


KINDS = {"files": files, "log": log, "database": database}


def main(kind: str, directory: pathlib.Path) -> None:
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    numbers = itertools.count()
    while not stopping.wait(0.1):
        try:
            directory.mkdir(parents=True, exist_ok=True)  # would also succeed below the mount
            with KINDS[kind](directory) as write:
                while not stopping.wait(0.4):
                    write(number := next(numbers))
                    print(time.time(), number, "ok", flush=True)
        except OSError as error:
            print(time.time(), -1, errno.errorcode[error.errno or 0], flush=True)
        except sqlite3.Error as error:
            print(time.time(), -1, error.sqlite_errorname, flush=True)


if __name__ == "__main__":
    main(sys.argv[1], pathlib.Path(sys.argv[2]))
