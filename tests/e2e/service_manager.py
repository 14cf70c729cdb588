"""Plays systemd for one process: receives its notifications. Its log file stands in for the journal."""

import contextlib
import os
import socket
from unittest import mock

from harness import Daemon, wait_for


class Manager:
    def __init__(self, daemon: Daemon) -> None:
        self.lines: list[str] = []
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        name = f"gfs-test-{os.getpid()}-{daemon.name}"
        self.socket.bind("\0" + name)
        self.socket.setblocking(False)
        log = os.stat(daemon.log_path)
        with mock.patch.dict(os.environ, NOTIFY_SOCKET="@" + name, WATCHDOG_USEC="2000000",
                             JOURNAL_STREAM=f"{log.st_dev}:{log.st_ino}"):
            daemon.start()

    def received(self) -> list[str]:
        with contextlib.suppress(BlockingIOError):
            while True:
                self.lines += self.socket.recv(4096).decode().splitlines()
        return self.lines

    def expect(self, start: str) -> None:
        """Waits for a line that begins like this, and forgets the lines up to it."""
        def arrived() -> bool:
            while self.received():
                if self.lines.pop(0).startswith(start):
                    return True
            return False

        wait_for(start, arrived, 60)
