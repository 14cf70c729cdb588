"""The edge profile: three machines whose syncs take 10 ms longer, with a round trip of 2 ms between all machines.

Each job runs on the machine of the leading master ("local"), and on a fourth machine ("remote").
"""

import contextlib
import json
import sys
from collections.abc import Iterator
from pathlib import Path

import gfs_jobs
import measure
import peers
from far_network import FarNetwork, Machine
from gfs_cluster import GfsCluster
from measure import Daemons, Samples
from mount_jobs import workloads
from workload import Workload

sys.path.append(str(Path(__file__).resolve().parents[2] / "e2e"))
from slow_sync import SlowSync  # noqa: E402

SYNC_MS, ROUND_TRIP = 10, 0.002
MOUNT_JOBS = ("untar", "clone", "sqlite", "fsync", "photos")


@contextlib.contextmanager
def edge_site(work: Workload, directory: Path) -> Iterator[tuple[FarNetwork, Daemons]]:
    (directory / "servers").mkdir()
    disks = SlowSync(directory)
    disks.set(SYNC_MS)
    with FarNetwork(work.delay_line) as network, Daemons(directory / "servers", disks.prefix) as daemons:
        network.set_round_trip(ROUND_TRIP)
        yield network, daemons


def clients_of(network: FarNetwork) -> Iterator[tuple[str, Machine]]:
    return zip(measure.PLACES, (network.servers[0], network.client))


def at_place(place: str, samples: Samples) -> Samples:
    return ((measure.AT_PLACE[place, metric], value) for metric, value in samples)


def read_traffic(cluster: GfsCluster, work: Workload) -> Samples:
    def received() -> int:
        link = json.loads(measure.run([*cluster.client.enter, "ip", "-json", "-stats", "link", "show", "far"]))[0]
        return int(link["stats64"]["rx"]["bytes"])

    before = received()
    for _ in range(3):  # each process makes its own choice of a replica
        cluster.cli("cat", "/large", keep_output=False)
    # Heartbeats would make the ratio of two local reads meaningless.
    yield measure.READ_TRAFFIC, round(100 * (received() - before) / (3 * work.size))


def gfs(programs: Path, work: Workload, directory: Path) -> Samples:
    with edge_site(work, directory) as (network, daemons):
        cluster = GfsCluster(daemons, programs, True, network.servers, network.client)
        if "tree" in work.jobs:
            gfs_jobs.store_tree(cluster, directory)
        if "large" in work.jobs:
            cluster.cli("put", work.large, "/large")
        for place, cluster.client in clients_of(network):
            if "small" in work.jobs:
                yield from at_place(place, gfs_jobs.put_photos(cluster, directory / f"photo-{place}"))
            if "tree" in work.jobs:
                yield from at_place(place, gfs_jobs.read_tree(cluster, directory / f"copies-{place}"))
            if "large" in work.jobs:
                yield from at_place(place, read_traffic(cluster, work))
            if "mount" in work.jobs:
                point = directory / place
                mount = [*cluster.client.enter, programs / "gfs-mount", "-o", f"key={cluster.key}", "/", point]
                yield from at_place(place, workloads(work, daemons.directory, point, mount, MOUNT_JOBS))


def moosefs(syncs: bool, work: Workload, directory: Path) -> Samples:
    if "mount" not in work.jobs:
        return
    with edge_site(work, directory) as (network, daemons):
        try:
            peers.start_moosefs(daemons, [directory / "setup"], syncs, network.servers)
        finally:
            measure.unmount(directory / "setup")
        for place, client in clients_of(network):
            mount = [*client.enter, "mfsmount", "-H", network.servers[0].address, "-o", "mfsnice=0", directory / place]
            yield from at_place(place, workloads(work, daemons.directory, directory / place, mount, MOUNT_JOBS))
