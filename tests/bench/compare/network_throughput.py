"""The micro-benchmarks of the GFS paper (its Figure 3): clients read, write distinct files, or append to one file."""

import math
import os
import random
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from far_network import Machine
from measure import machine_cpu_seconds
from network_systems import RECORD, System
from network_testbed import COPIES, Client, Setup
from workload import MIB

REGION = 4 * MIB  # the size of a read in the paper
IDLE_SECONDS = 4
Plan = tuple[int, list[Callable[[], Client]]]  # the exact bytes of each client, and the functions that start them


@dataclass(frozen=True)
class Throughput:
    setup: Setup
    system: str
    operation: str
    clients: int
    errors: list[str]
    events: Counter[str]
    seconds: float
    cpu_seconds: float
    completed: int  # the bytes of the clients that succeeded
    sent: int
    idle_rate: float  # the bytes per second that the cluster sends without clients

    @property
    def rate(self) -> float:
        return self.completed / self.seconds

    @property
    def useful(self) -> int:
        return self.completed * (1 if self.operation == "read" else COPIES)


def plan_reads(system: System, machines: list[Machine], size: int) -> Plan:
    each = math.ceil(size / REGION)
    directory = system.testbed.random_files(each * len(machines), size // each)
    system.store(directory)
    names = sorted(f"{directory.name}/{file.name}" for file in directory.iterdir())
    random.Random(0).shuffle(names)
    return size // each * each, [partial(system.read, machine, names[number::len(machines)])
                                 for number, machine in enumerate(machines)]


def plan_writes(system: System, machines: list[Machine], size: int) -> Plan:
    source = system.testbed.random_file("source", size)
    return size, [partial(system.write, machine, source, machine.address) for machine in machines]


def plan_appends(system: System, machines: list[Machine], size: int) -> Plan:
    directory = system.testbed.random_files(count=1, size=0)
    system.store(directory)
    source, length = system.testbed.directory / "records", RECORD - 4
    records = (length.to_bytes(4, "big") + os.urandom(length) for _ in range(math.ceil(size / RECORD)))
    size = source.write_bytes(b"".join(records))
    return size, [partial(system.append, machine, source, f"{directory.name}/0") for machine in machines]


PLANS = {"read": plan_reads, "write": plan_writes, "append": plan_appends}


def measure_throughput(system: System, operation: str, machines: list[Machine], seconds: int) -> Throughput:
    """The clients share as much data as the network can move in `seconds`."""
    testbed, count = system.testbed, len(machines)
    size, starts = PLANS[operation](system, machines, int(testbed.setup.limit(operation, count) * seconds / count))
    testbed.limit_links()
    time.sleep(IDLE_SECONDS)  # for the handshakes and reports of a new cluster
    sent_before = testbed.sent()
    time.sleep(IDLE_SECONDS)
    events, sent = system.events(), testbed.sent()
    begun, cpu = time.monotonic(), machine_cpu_seconds()
    clients = [start() for start in starts]
    errors = [error for client in clients if (error := client.finish(begun + 4 * seconds + 10))]
    return Throughput(testbed.setup, system.name, operation, count, errors, seconds=time.monotonic() - begun,
                      cpu_seconds=machine_cpu_seconds() - cpu, completed=size * (count - len(errors)),
                      sent=testbed.sent() - sent, idle_rate=(sent - sent_before) / IDLE_SECONDS,
                      events=system.events() - events)
