"""The programs that chaos_test.py runs on its mounts: writers.py append|sqlite FILE NAME REPORT STOP.

A writer runs until the file STOP exists. It adds a line to the local file REPORT for each number that was acknowledged
("done 17"), and for each error ("error TEXT"). After an error it opens FILE again, and never reuses a number. It never
creates FILE, because the mount point is an ordinary directory while its mount is restarted.
"""

import contextlib
import itertools
import os
import random
import sqlite3
import sys
import time


def line_of(name, number):
    """Some lines are longer than a page."""
    draw = random.Random(f"{name} {number}")
    return f"{name} {number} {draw.randbytes(draw.choice([10, 50, 300, 3000])).hex()}\n".encode()


def append(path, name, numbers):
    """Yields the numbers whose lines were followed by a successful fsync or close."""
    file = os.open(path, os.O_WRONLY | os.O_APPEND)
    try:
        for last in (False, False, True):
            written = list(itertools.islice(numbers, random.randint(1, 5)))
            for number in written:
                line = line_of(name, number)
                if os.write(file, line) != len(line):
                    raise OSError("a short write")
            time.sleep(0.02)
            if not last:
                os.fsync(file)
                yield from written
    finally:
        os.close(file)
    yield from written


@contextlib.contextmanager
def read_errors_told_from_damage(path):
    """SQLite calls a database malformed if a read gives EIO, as it does on a fenced mount. This raises that EIO."""
    try:
        yield
    except sqlite3.DatabaseError as error:
        if "malformed" in str(error):
            for descriptor in os.listdir("/proc/self/fd"):
                with contextlib.suppress(FileNotFoundError):
                    if os.readlink(f"/proc/self/fd/{descriptor}") == path:
                        os.pread(int(descriptor), 1, 0)
        raise


def commit(path, name, numbers):
    """Yields the numbers whose rows were committed. `total` must always be the number of rows."""
    database = sqlite3.connect(f"file:{path}?mode=rw", uri=True, isolation_level=None)
    with contextlib.closing(database), read_errors_told_from_damage(path):
        database.execute("pragma synchronous=full")
        for number in itertools.islice(numbers, 20):
            database.execute("begin immediate")
            (total,) = database.execute("select total from counter").fetchone()
            database.execute("insert into rows values(?, ?, ?)", (name, number, line_of(name, number)))
            database.execute("update counter set total = ?", (total + 1,))
            database.execute("commit")
            yield number
            time.sleep(random.uniform(0, 0.1))  # SQLite's locks are not fair


def main(kind, path, name, report_path, stop):
    work = {"append": append, "sqlite": commit}[kind]
    numbers = itertools.count()
    with open(report_path, "a", buffering=1) as report:
        while not os.path.exists(stop):
            try:
                for number in work(path, name, numbers):
                    print("done", number, file=report)
            except (OSError, sqlite3.Error) as error:
                print("error", getattr(error, "strerror", None) or error, file=report)
                time.sleep(0.2)


if __name__ == "__main__":
    main(*sys.argv[1:])
