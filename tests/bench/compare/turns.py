"""Runs one job on all systems together, in short turns, so that a drift of the machine's speed affects them alike.

A system's part of a job is a generator. It yields TURN before each measurement and before it stops its servers, and
continues when every other system has had a turn. A generator that yields no TURN runs alone from start to end.
All turns of one measurement should be consecutive, because the order changes with each round.
"""

import collections
import contextlib
import ctypes
import os
import signal
import sqlite3
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TypeVar

import launch
from measure import Failed, Metric, Samples, Turn, Waits, run

ADDRESS = "10.9.9.1"  # on each system's loopback device; MooseFS and GlusterFS accept no server on 127.0.0.1
CLONE_NEWNET = 0x40000000
TURN_SECONDS = 3600  # a turn that takes longer has hung
IDLE_WINDOW, SETTLE_SECONDS = 0.02, 1.0
IDLE_MARGIN = 0.2  # cores above the lowest recent load; the timers of fifty idle daemons are a load, too
RECENT_LOADS: collections.deque[float] = collections.deque(maxlen=50)
LIBC = ctypes.CDLL(None, use_errno=True)
Item = TypeVar("Item")
Result = tuple[Metric, float] | Waits | Failed


def order(items: Sequence[Item], number: int) -> list[Item]:
    """Returns a row of a balanced Latin square: each item takes each position, and follows each other item, equally
    often. In a plain rotation, a system would always follow the same system."""
    count = len(items)
    row = [items[(number + ((i + 1) // 2 if i % 2 else -(i // 2))) % count] for i in range(count)]
    return row[::-1] if count % 2 and number // count % 2 else row


def cpu_seconds() -> dict[int, float]:
    """By each other process in the benchmark's PID namespace. /proc/stat is too coarse for a short window."""
    seconds = {}
    for process in {int(name) for name in os.listdir("/proc") if name.isdigit()} - {os.getpid()}:
        with contextlib.suppress(OSError):  # it has exited
            seconds[process] = time.clock_gettime(~process << 3 | 2)  # the result of clock_getcpuclockid(3)
    return seconds


def settle() -> None:
    """Waits until the servers are idle and the page cache is clean, so that background work is billed to no system."""
    deadline = time.monotonic() + SETTLE_SECONDS
    while time.monotonic() < deadline:
        before, begun = cpu_seconds(), time.monotonic()
        time.sleep(IDLE_WINDOW)
        used = sum(seconds - before.get(process, 0) for process, seconds in cpu_seconds().items())
        load = used / (time.monotonic() - begun)
        RECENT_LOADS.append(load)
        if load < min(RECENT_LOADS) + IDLE_MARGIN:
            break
    os.sync()


def sleep_until(moment: float) -> None:
    """Generators wait for a moment instead of a duration, so that the waits of all systems overlap."""
    time.sleep(max(0.0, moment - time.monotonic()))


def checked(status: int) -> None:
    if status != 0:
        raise OSError(ctypes.get_errno(), f"network namespace: {os.strerror(ctypes.get_errno())}")


def time_out(*_: object) -> None:
    raise Failed(f"a turn has taken more than {TURN_SECONDS} s")


class Contender:
    """One system's part of a job. It has its own network namespace and home, so all systems can use the same ports."""

    def __init__(self, system: str, steps: Sequence[Callable[[Path], Samples]], directory: Path) -> None:
        self.system, self.directory, self.finished = system, directory, False
        self.samples = self.run_steps(steps)
        directory.mkdir()
        checked(LIBC.unshare(CLONE_NEWNET))
        self.network = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        run(["ip", "link", "set", "lo", "up"])
        run(["ip", "address", "add", ADDRESS, "dev", "lo"])

    def run_steps(self, steps: Sequence[Callable[[Path], Samples]]) -> Samples:
        for number, step in enumerate(steps):
            (self.directory / str(number)).mkdir()
            yield from step(self.directory / str(number))

    def take_turn(self) -> list[Result]:
        checked(LIBC.setns(self.network, CLONE_NEWNET))
        launch.use_home(self.directory)
        results: list[Result] = []
        signal.signal(signal.SIGALRM, time_out)
        signal.alarm(TURN_SECONDS)
        try:
            for sample in self.samples:
                if isinstance(sample, Turn):
                    return results
                results.append(sample)
        except (Failed, OSError, sqlite3.Error) as error:
            results.append(Failed(str(error)))
        finally:
            signal.alarm(0)
        self.finished = True
        os.close(self.network)
        return results


def alternate(contenders: Sequence[Contender], run_number: int) -> Iterator[tuple[str, Result]]:
    """Yields each result with the name of its system. A system that fails drops out, and the others continue."""
    number = run_number
    while active := [contender for contender in contenders if not contender.finished]:
        for contender in order(active, number):
            settle()
            yield from ((contender.system, result) for result in contender.take_turn())
        number += 1
