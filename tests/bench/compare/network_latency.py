"""The time of a small `put` by a new process, on idle links and on links that uploads or a repair saturate."""

import math
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from measure import wait_for
from network_systems import Gfs
from network_testbed import Client, Setup, Testbed
from workload import MIB

LOADS = ("idle", "uploads", "repair")
SMALL_FILE = 100_000
CLIP = 8 * MIB
PAUSE = 1  # seconds between two puts
PUT_SECONDS_MAX = 30
IDLE_SECONDS_MAX = 5
WARM_UP = 2  # the puts start when the load has moved as much as a link carries in this many seconds


@dataclass(frozen=True)
class Latency:
    setup: Setup
    load: str
    uploaders: int
    errors: list[str]  # of the small puts and of the uploads
    events: Counter[str]
    times: list[float]
    link_usage: float  # the share of the last server's incoming link that was in use


def start_uploads(gfs: Gfs, size: int, uploaders: int) -> list[Client]:
    machines = gfs.testbed.add_machines(uploaders)
    source = gfs.testbed.random_file("source", max(CLIP, size // uploaders))
    gfs.testbed.limit_links()
    return [gfs.write(machine, source, machine.address) for machine in machines]


def start_repair(gfs: Gfs, size: int) -> None:
    """The last chunkserver joins after the files are written, so it must receive a replica of each."""
    servers = gfs.testbed.servers
    gfs.store(gfs.testbed.random_files(math.ceil(size / CLIP), CLIP))
    gfs.testbed.limit_links()
    gfs.cluster.start_chunkserver(len(servers) - 1, servers[-1])


def measure_latency(testbed: Testbed, programs: Path, load: str, uploaders: int, seconds: int) -> Latency:
    gfs = Gfs(testbed, programs, testbed.servers[:-1] if load == "repair" else testbed.servers)
    machine, = testbed.add_machines(1)
    source = testbed.random_file("small", SMALL_FILE)
    link, rate = testbed.links[testbed.servers[-1]], testbed.setup.link_rate
    load_size = int(2 * (WARM_UP + seconds) * rate)  # it outlasts the puts
    events, uploads = gfs.events(), []
    if load == "idle":
        testbed.limit_links()
        seconds = min(seconds, IDLE_SECONDS_MAX)
    else:
        if load == "uploads":
            uploads = start_uploads(gfs, load_size, uploaders)
        else:
            start_repair(gfs, load_size)
        warm = link.received() + WARM_UP * rate
        wait_for(f"the {load} to start", lambda: link.received() > warm)
    errors: list[str] = []
    times: list[float] = []
    begun, received = time.monotonic(), link.received()
    while (now := time.monotonic()) < begun + seconds:
        if error := gfs.write(machine, source, f"small-{len(times)}").finish(now + PUT_SECONDS_MAX):
            errors.append(f"small put: {error}")
        times.append(time.monotonic() - now)
        time.sleep(PAUSE)
    errors += [f"upload: {error}" for upload in uploads if (error := upload.error())]
    usage = (link.received() - received) / (now - begun) / rate
    return Latency(testbed.setup, load, len(uploads), errors, gfs.events() - events, times, usage)
