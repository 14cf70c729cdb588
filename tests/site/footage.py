"""A writer that turns the disks over: it stores large files at a fixed rate, and leaves their removal to expiry.

Usage: footage.py LOGS
"""

import signal
import sys
import time
from pathlib import Path

import gfs
from ledger import Ledger
from site_writers import report, stopping

DIRECTORY = "/footage"
FILE_BYTES = 8 << 20
BYTES_PER_SECOND = 20 << 20


def content_of(number: int) -> bytes:
    return b"%15d\n" % number * (FILE_BYTES // 16)


def main(logs: str) -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    ledger = Ledger(Path(logs), "footage")
    with gfs.Client() as client:
        while not stopping():
            number, due = ledger.begin(), time.monotonic() + FILE_BYTES / BYTES_PER_SECOND
            try:
                client.put(f"{DIRECTORY}/{number}", content_of(number))
                ledger.record("durable", number, FILE_BYTES)
            except gfs.Error as error:
                report(ledger, error)
            time.sleep(max(0, due - time.monotonic()))


if __name__ == "__main__":
    main(*sys.argv[1:])
