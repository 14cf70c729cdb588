"""The edge profile: three machines whose syncs take 10 ms longer, with a round trip of 2 ms between all machines.

Each job runs on the machine of the leading master ("local"), and on a fourth machine ("remote").
"""

import json
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import gfs_jobs
import measure
import sync_probe
from far_network import FarNetwork, Machine
from gfs_cluster import GfsCluster
from measure import TURN, Samples
from mount_inputs import Inputs
from mount_jobs import QUIET_SECONDS, Jobs, wait_until
from mount_systems import Servers, Starter, mounted
from workload import Workload

SYNC_MS, ROUND_TRIP = 10, 0.002


def slow_down(network: FarNetwork, servers: Servers) -> None:
    network.set_round_trip(ROUND_TRIP)
    servers.delay_syncs(SYNC_MS)


def clients_of(network: FarNetwork) -> Iterator[tuple[str, Machine]]:
    return zip(measure.PLACES, (network.servers[0], network.client))


def at_place(place: str, samples: Samples) -> Samples:
    for sample in samples:
        yield (measure.AT_PLACE[place, sample[0]], sample[1]) if isinstance(sample, tuple) else sample


def read_traffic(cluster: GfsCluster, work: Workload) -> Samples:
    def received() -> int:
        link = json.loads(measure.run([*cluster.client.enter, "ip", "-json", "-stats", "link", "show", "far"]))[0]
        return int(link["stats64"]["rx"]["bytes"])

    before = received()
    for _ in range(3):  # each process makes its own choice of a replica
        cluster.cli("cat", "/large", keep_output=False)
    # Heartbeats would make the ratio of two local reads meaningless.
    yield measure.READ_TRAFFIC, round(100 * (received() - before) / (3 * work.size))


def cli(programs: Path, work: Workload, directory: Path) -> Samples:
    if not work.jobs & {"large", "small", "tree"}:
        return
    with FarNetwork(work.delay_line) as network, Servers(directory) as servers:
        cluster = GfsCluster(servers, programs, True, network.servers, network.client)
        slow_down(network, servers)
        if "tree" in work.jobs:
            gfs_jobs.store_tree(cluster, directory)
        if "large" in work.jobs:
            cluster.cli("put", work.large, "/large")
        for place, cluster.client in clients_of(network):
            if "small" in work.jobs:
                yield from at_place(place, gfs_jobs.put_photos(cluster, work, directory / f"photo-{place}"))
            if "tree" in work.jobs:
                yield from at_place(place, gfs_jobs.read_tree(cluster, work, directory / f"copies-{place}"))
            if "large" in work.jobs:
                yield from at_place(place, read_traffic(cluster, work))
        yield TURN


def mounts(start: Starter, inputs: Callable[[], Inputs], work: Workload, directory: Path) -> Samples:
    """Each place has its own directory, which no other client has changed."""
    if not work.jobs & {"mount", "syncs"}:
        return
    with FarNetwork(work.delay_line) as network, Servers(directory) as servers:
        system = start(servers, network.servers)
        slow_down(network, servers)
        yield from wait_until(time.monotonic() + (QUIET_SECONDS if system.cluster and "mount" in work.jobs else 0))
        for place, client in clients_of(network):
            with mounted(system, directory / place, client.enter) as mount:
                if "mount" in work.jobs:
                    yield from at_place(place, Jobs(mount, work, inputs()).small_writes())
                if "syncs" in work.jobs and client is network.client:
                    yield TURN
                    yield sync_probe.probe(mount)
                yield TURN
        yield TURN
