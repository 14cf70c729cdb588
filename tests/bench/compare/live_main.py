"""Measures live events on three masters with keys, beside three nodes of NATS JetStream: the delay from the
acknowledgement of an append to a subscriber, and what subscribers cost the writers. It needs root.

  sudo /usr/bin/python3 -B tests/bench/compare/live_main.py build/release/bin [--logs 1000] [--rate 500] [--seconds 10]

One subscriber measures the delay. The others run at idle priority, as if they were on other machines. The writers of
NATS publish to a stream of three replicas, which republishes each message once it is stored.
"""

import argparse
import collections
import itertools
import multiprocessing
import os
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Protocol

import launch
import measure
import nats_jobs
from gfs_cluster import GfsCluster
from measure import Daemons, Failed

sys.path.append(str(Path(__file__).parents[3] / "client_cli/python"))
import gfs  # noqa: E402

RECORD = "x" * 100
WRITERS = 4
SPAWN = multiprocessing.get_context("spawn")

# A mark grows with each append to a log: the offset of the record, or the time at which it was sent.
Sample = tuple[int, int, float]  # the log, the mark, and the time


class System(Protocol):
    def writer(self) -> Callable[[int], int]:
        """Returns a function that appends to a log, and returns the mark of the record."""

    def subscribe(self, ready: Callable[[], object]) -> Iterator[tuple[int, int]]:
        """Yields logs, each with the highest mark that the event covers."""


class Gfs:
    def __init__(self, cluster: GfsCluster) -> None:
        self.masters, self.key = cluster.masters, cluster.key
        cluster.cli("mkdir", "/logs")

    def writer(self) -> Callable[[int], int]:
        client = gfs.Client(self.masters, key=self.key)
        return lambda log: client.append(f"/logs/{log}", RECORD.encode())

    def subscribe(self, ready: Callable[[], object]) -> Iterator[tuple[int, int]]:
        with gfs.Client(self.masters, key=self.key).watch("/logs", kinds="file.grown", live=True) as events:
            ready()
            for event in events:
                yield int(event.path.removeprefix("/logs/")), event.fields["size"] - 1


class Nats:
    def __init__(self) -> None:
        stream = {"name": "logs", "subjects": ["logs.>"], "storage": "file", "num_replicas": 3,
                  "republish": {"src": "logs.>", "dest": "stored.>"}}
        measure.wait_for("a stream", lambda: nats_jobs.Connection(0).call("$JS.API.STREAM.CREATE.logs", stream))

    def writer(self) -> Callable[[int], int]:
        connection = nats_jobs.Connection(0, 30)

        def append(log: int) -> int:
            mark = time.monotonic_ns()
            if b"error" in (reply := connection.request(f"logs.{log}", f"{mark} {RECORD}"[:len(RECORD)])[1]):
                raise Failed(reply.decode())
            return mark

        return append

    def subscribe(self, ready: Callable[[], object]) -> Iterator[tuple[int, int]]:
        connection = nats_jobs.Connection(os.getpid() % 3, None)
        connection.socket.sendall(b"SUB stored.* 2\r\n")
        ready()
        while words := connection.input.readline().split():
            if words[0] == b"PING":
                connection.socket.sendall(b"PONG\r\n")
            elif words[0] == b"MSG":
                body = connection.input.read(int(words[-1]) + 2)
                yield int(words[1].removeprefix(b"stored.")), int(body.split()[0])


def listen(system: System, ready: Any, results: Any) -> None:
    """The main function of a subscriber. With `results`, it sends its samples there when the log -1 has grown."""
    if results is None:
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    samples: list[Sample] = []
    for log, mark in system.subscribe(ready.release):
        if results is not None and log < 0:
            results.put(samples)
            samples = []
        elif results is not None:
            samples.append((log, mark, time.monotonic()))


class Subscribers:
    def __init__(self, system: System, count: int) -> None:
        self.ready, self.results = SPAWN.Semaphore(0), SPAWN.Queue()
        self.processes = [SPAWN.Process(target=listen, args=(system, self.ready, None if number else self.results))
                          for number in range(count)]

    def __enter__(self) -> "Subscribers":
        for process in self.processes:
            process.start()
        if not all(self.ready.acquire(timeout=120) for _ in self.processes):
            raise Failed("a subscriber has not started")
        time.sleep(1)  # NATS passes subscriptions on to its other nodes
        return self

    def __exit__(self, *_: object) -> None:
        for process in self.processes:
            process.kill()
            process.join()


class Writers:
    """Each writer has its share of the logs, and waits for each acknowledgement."""

    def __init__(self, system: System, logs: int) -> None:
        self.appends = [system.writer() for _ in range(WRITERS)]
        self.logs = [itertools.cycle(range(number, logs, WRITERS)) for number in range(WRITERS)]
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(lambda one: [self.appends[one](log) for log in range(one, logs, WRITERS)], range(WRITERS)))

    def run(self, seconds: float, rate: float) -> list[Sample]:
        began = time.monotonic()

        def write(number: int) -> list[Sample]:
            samples: list[Sample] = []
            while (now := time.monotonic()) < began + seconds:
                time.sleep(max(0.0, began + (len(samples) * WRITERS + number) / rate - now))
                log = next(self.logs[number])
                samples.append((log, self.appends[number](log), time.monotonic()))
            return samples

        with ThreadPoolExecutor(WRITERS) as pool:
            return list(itertools.chain.from_iterable(pool.map(write, range(WRITERS))))


def delays_in_ms(acknowledged: list[Sample], heard: list[Sample]) -> list[float]:
    """An event that overtakes the acknowledgement counts as 0."""
    by_log: dict[int, list[tuple[int, float]]] = collections.defaultdict(list)
    for log, mark, at in heard:
        by_log[log].append((mark, at))
    delays = []
    for log, mark, at in acknowledged:
        arrival = next((when for covered, when in by_log[log] if covered >= mark), None)
        if arrival is None:
            raise Failed(f"the subscriber has not heard of an append to log {log}")
        delays.append(1000 * max(0.0, arrival - at))
    return delays


def measure_system(system: System, options: argparse.Namespace) -> dict[str, str]:
    writers, seconds = Writers(system, options.logs), options.seconds
    paced_alone = len(writers.run(seconds, options.rate)) / seconds
    fastest_alone = len(writers.run(seconds, float("inf"))) / seconds
    with Subscribers(system, options.subscribers) as subscribers:
        acknowledged = writers.run(seconds, options.rate)
        time.sleep(1)
        writers.appends[0](-1)
        delays = delays_in_ms(acknowledged, subscribers.results.get(timeout=60))
        fastest = len(writers.run(seconds, float("inf"))) / seconds
    paced = len(acknowledged) / seconds
    return {
        "median delay, ms": f"{statistics.median(delays):.1f}",
        "99th percentile, ms": f"{statistics.quantiles(delays, n=100)[98]:.1f}",
        "appends/s at the given rate, alone and with subscribers": f"{paced_alone:.0f}, {paced:.0f}",
        "  ratio": f"{paced / paced_alone:.2f}",
        "appends/s without pauses, alone and with subscribers": f"{fastest_alone:.0f}, {fastest:.0f}",
        "  ratio without pauses": f"{fastest / fastest_alone:.2f}",
    }


def compare(options: argparse.Namespace) -> int:
    measure.run(["ip", "link", "set", "lo", "up"])
    launch.use_home(options.inside)
    programs = options.programs.resolve()
    os.environ["GFS_LIBRARY"] = str(programs.parent / "lib/libgfs.so.1")
    with Daemons(options.inside) as daemons:
        ours = measure_system(Gfs(GfsCluster(daemons, programs, keys=True)), options)
    with Daemons(options.inside) as daemons:
        nats_jobs.start_nodes(daemons)
        theirs = measure_system(Nats(), options)
    print(f"{options.logs} logs, {options.rate} appends/s, {options.subscribers} subscribers\n")
    print("| measurement | gfs | NATS |\n|---|--:|--:|")
    for name, value in ours.items():
        print(f"| {name} | {value} | {theirs[name]} |")
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(description="Measures live events beside NATS.")
    parser.add_argument("programs", type=Path, help="the directory bin of a build")
    parser.add_argument("--logs", type=launch.positive, default=1000, help=f"at least {WRITERS}")
    parser.add_argument("--rate", type=launch.positive, default=500, help="appends per second, to all logs together")
    parser.add_argument("--subscribers", type=launch.positive, default=20)
    parser.add_argument("--seconds", type=launch.positive, default=10, help="of each of the four measurements")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.logs < WRITERS:
        parser.error(f"--logs must be at least {WRITERS}")
    return compare(options) if options.inside else launch.restart_inside(parser)


if __name__ == "__main__":
    sys.exit(main())
