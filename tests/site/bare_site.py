"""The three machines of the site without its programs, for tests that bring their own clients."""

import argparse
import os
import shutil
import sys
import tempfile
import threading
import traceback
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import isolation
import mounts
from deployment import SETTINGS, Site
from disk_image import DiskImage
from harness import BIN, Cluster
from site_machine import Machine
from timeline import note


class Tally:
    """Counts events by row and column, from any thread."""

    def __init__(self, title: str) -> None:
        self.title, self.total = title, 0
        self._counts: Counter[tuple[str, str]] = Counter()
        self._lock = threading.Lock()

    def add(self, row: str, column: str) -> None:
        with self._lock:
            self._counts[row, column] += 1
            self.total += 1

    def __str__(self) -> str:
        rows, columns = (sorted({key[side] for key in self._counts}) for side in (0, 1))
        lines = [f"{self.total} {self.title}".ljust(34) + "".join(f"{column:>10}" for column in columns)]
        lines += [f"  {row:32}" + "".join(f"{self._counts[row, column] or '-':>10}" for column in columns)
                  for row in rows]
        return "\n".join(lines)


class BareSite(Site):
    def __init__(self, logs: Path) -> None:
        self.work, self.logs = logs / "work", logs
        self.cluster = Cluster(chunkservers=0, root=str(self.work), keys=True, **SETTINGS)
        self.machines = [Machine(self.cluster, number, 4096, logs) for number in (1, 2, 3)]
        self.ledgers, self.services, self.mounts, self.gateways = {}, [], [], []
        self._threads: list[threading.Thread] = []
        self._failures: list[Exception] = []
        self._create_cluster()
        self.key: str = self.cluster.new_key("client", "programs")

    def add_mount(self, name: str, source: str) -> Path:
        self.mounts.append(self._add_mount(name, source, self.key))
        return self.mountpoint(name)

    def add_mirrors(self, *options: str) -> None:
        self.usb = DiskImage(self.work / "usb", 2048)
        self.mirrors = self._add_mirrors()
        for mirror in self.mirrors:
            mirror.command += options

    def leading_machine(self) -> Machine:
        leader = self.cluster.leader()
        return next(machine for machine in self.machines if machine.master is leader)

    def start_thread(self, work: Callable[[], None]) -> None:
        """An exception in the thread ends the current wait of the main thread."""
        def run() -> None:
            try:
                work()
            except Exception as error:
                self._failures.append(error)

        self._threads.append(threading.Thread(target=run, daemon=True))
        self._threads[-1].start()

    def threads_have_finished(self) -> bool:
        return not any(thread.is_alive() for thread in self._threads) and not self._failures

    def supervise(self) -> None:
        super().supervise()
        if self._failures:
            raise self._failures[0]


def run_isolated(test: Callable[[BareSite, argparse.Namespace], None], options: argparse.Namespace,
                 seconds: float) -> int:
    """Starts this script again in its own namespaces, and runs `test` there. The logs of a failure are kept."""
    if inside := os.environ.get("GFS_SITE_LOGS"):
        try:
            test(BareSite(Path(inside)), options)
        except Exception:
            traceback.print_exc()
            os._exit(1)  # other threads may still be inside the library
        return 0
    if reason := mounts.why_not() or isolation.why_not():
        print(f"skipped: {reason}")
        return 77
    logs = Path(tempfile.mkdtemp(prefix="gfs-site-"))
    (logs / "work").mkdir()
    os.environ["GFS_SITE_LOGS"] = str(logs)
    note(f"seed {options.seed}; the logs are in {logs}")
    command = [sys.executable, "-u", sys.argv[0], *(f"--{name}={value}" for name, value in vars(options).items())]
    if isolation.run_inside(command, logs / "work", seconds) != 0:
        print(f"FAILED. The logs are in {logs}. To repeat the same operations:\n  GFS_BIN={BIN} {' '.join(command)}")
        return 1
    shutil.rmtree(logs)
    return 0
