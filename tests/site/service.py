"""A client program with its child processes, supervised as systemd would do it."""

import contextlib
import os
import signal
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from timeline import TIMEOUT, note


@dataclass
class Service:
    name: str
    command: list[str]
    key: str
    log: Path
    restart_after: float | None = None  # seconds; without it, an exit with an error fails the test
    process: subprocess.Popen[bytes] | None = None
    restart_at: float | None = None

    def start(self) -> None:
        self.restart_at = None
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.command, env=dict(os.environ, GFS_KEY=self.key), stdout=log,
                                            stderr=log, start_new_session=True)

    def resident_bytes(self) -> int:
        pages = Path(f"/proc/{self.process.pid}/statm").read_text().split()[1] if self.process else "0"
        return int(pages) * os.sysconf("SC_PAGE_SIZE")

    def ask_to_stop(self) -> None:
        if self.process:
            self.process.terminate()

    def send(self, number: signal.Signals) -> None:
        if self.process:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, number)

    def kill(self) -> None:
        self.send(signal.SIGKILL)
        if self.process:
            self.process.wait(TIMEOUT)
        self.process = self.restart_at = None

    def supervise(self) -> None:
        if self.restart_at is not None and time.monotonic() >= self.restart_at:
            self.start()
        if not self.process or (status := self.process.poll()) is None:
            return
        self.kill()
        if status < 0 or (status and self.restart_after is None):
            raise AssertionError(f"{self.name} exited with {status}:\n{self.log.read_text(errors='replace')[-2000:]}")
        if status:
            note(f"  {self.name} exited with status {status}, and will be restarted")
        if self.restart_after is not None:
            self.restart_at = time.monotonic() + self.restart_after
