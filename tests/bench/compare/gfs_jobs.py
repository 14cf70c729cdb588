"""The jobs of gfs. Each function starts a new cluster in `directory`."""

import json
import os
import statistics
from functools import partial
from pathlib import Path

import measure
from far_network import FarNetwork
from gfs_cluster import GfsCluster
from measure import TURN, Daemons, Samples, per_gib, seconds_of
from workload import FAR_ROUND_TRIP, MIB, PHOTO_COUNTS, SMALL, SMALL_FILES, Workload

APPENDS = ((measure.APPEND_ONE, 1, 1, 500), (measure.APPEND_MANY, 16, 1, 4000),
           (measure.APPEND_PIPELINED, 1, 512, 10000))  # the metric, writers, records in flight, records in a turn
COUNTING_ROUND_TRIP = 0.050
TREE_FILES = 2000


def on_loopback(programs: Path, keys: bool, work: Workload, directory: Path) -> Samples:
    if not work.jobs & {"large", "small", "append", "tree"}:
        return
    with Daemons(directory) as daemons:
        cluster = GfsCluster(daemons, programs, keys)
        if "small" in work.jobs:
            for metric, writers, count in SMALL_FILES:
                yield from bench(cluster, work, metric, "files_per_second", "write", "--count", count,
                                 "--in-flight", writers)
            yield from put_photos(cluster, work, directory / "photo")
        if "append" in work.jobs:
            for metric, writers, in_flight, count in APPENDS:
                yield from bench(cluster, work, metric, "per_second", "append", "--count", count, "--writers", writers,
                                 "--in-flight", in_flight)
        if "tree" in work.jobs:
            store_tree(cluster, directory)
            yield from read_tree(cluster, work, directory / "copies")
        for number in range(work.turns if "large" in work.jobs else 0):
            yield TURN
            write = partial(cluster.cli, "put", work.piece, f"/large{number}")
            yield from per_gib(write, work.piece_size, measure.WRITE_CPU, measure.WRITE_TIME)
            measure.evict(directory)
            read = partial(cluster.cli, "cat", f"/large{number}", keep_output=False)
            yield from per_gib(read, work.piece_size, measure.READ_CPU, measure.READ_TIME)
        yield TURN


def bench(cluster: GfsCluster, work: Workload, metric: measure.Metric, field: str, *words: object) -> Samples:
    for _ in range(work.turns):
        yield TURN
        yield metric, cluster.json("bench", *words, "--size", SMALL)[0][field]


def put_photos(cluster: GfsCluster, work: Workload, photo: Path) -> Samples:
    """One shell runs all commands of a turn, so that its start does not count for each."""
    script = photo.with_suffix(".commands")
    command = ["sh", "-c", '"$@" <"$0"', script, *cluster.command(cluster.client)]
    for size, metric in measure.PUT_PHOTOS.items():
        for turn in range(work.turns):
            yield TURN
            photo.write_bytes(os.urandom(size))
            script.write_text("".join(f'put "{photo}" /{photo.name}-{size}-{turn}-{number}\n'
                                      for number in range(PHOTO_COUNTS[size])))
            yield metric, PHOTO_COUNTS[size] / seconds_of(lambda: measure.run(command))


def store_tree(cluster: GfsCluster, directory: Path) -> None:
    for number in range(TREE_FILES):
        path = directory / f"tree/{number // 100}/{number}"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(os.urandom(SMALL))
    cluster.cli("put", "-r", directory / "tree", "/tree")


def read_tree(cluster: GfsCluster, work: Workload, copies: Path) -> Samples:
    """Copies the tree of store_tree() into new directories beside the original."""
    for turn in range(work.turns):
        yield TURN
        targets = copies / str(turn)
        (targets / "mirror").mkdir(parents=True)
        mirror = ["--to", "local", "--once", "--name", f"{copies.name}-{turn}"]
        for metric, command, options in ((measure.TREE_GET, "get", ["-r"]), (measure.TREE_MIRROR, "mirror", mirror)):
            os.sync()
            yield metric, TREE_FILES / seconds_of(lambda: cluster.cli(command, *options, "/tree", targets / command))
            measure.run(["diff", "-r", "--exclude", ".gfs-*", copies.parent / "tree", targets / command])


def embedded(programs: Path, work: Workload, directory: Path) -> Samples:
    for turn in range(work.turns if "local" in work.jobs else 0):
        yield TURN
        words = [programs / "gfs-cli", "--local", directory / f"cluster{turn}", "--json", "bench"]
        rows = map(json.loads, measure.run([*words, "meta", "--count", 10000]).splitlines())
        yield measure.LOCAL_STATS, next(row["per_second"] for row in rows if row["bench"] == "stat")
        appends = measure.run([*words, "append", "--size", SMALL, "--count", 10000, "--writers", 1, "--in-flight", 512])
        yield measure.LOCAL_APPENDS, json.loads(appends)["per_second"]


def far_away(programs: Path, keys: bool, work: Workload, directory: Path) -> Samples:
    """The data is on tmpfs, so that the links are the limit and not the one disk that the chunkservers share.
    The systems take no turns, because their data would not fit into memory together."""
    if "far" not in work.jobs and not (keys and "trips" in work.jobs):
        return
    measure.run(["mount", "-t", "tmpfs", "-o", "size=75%", "tmpfs", directory])
    try:
        with FarNetwork(work.delay_line) as network, Daemons(directory) as daemons:
            cluster = GfsCluster(daemons, programs, keys, network.servers, network.client)
            if keys and "trips" in work.jobs:
                yield from round_trips(cluster, network, work)
            if "far" in work.jobs:
                network.set_round_trip(FAR_ROUND_TRIP)
                yield measure.FAR_PUT, work.size / MIB / seconds_of(lambda: cluster.cli("put", work.large, "/large"))
                took = seconds_of(lambda: cluster.cli("cat", "/large", keep_output=False))
                yield measure.FAR_GET, work.size / MIB / took
    finally:
        measure.run(["umount", directory])


def round_trips(cluster: GfsCluster, network: FarNetwork, work: Workload) -> Samples:
    """A command's round trips are the time that a delay adds to it, divided by that delay."""

    def medians(round_trip: float) -> list[float]:
        network.set_round_trip(round_trip)
        paths = [f"/tiny-{round_trip}-{number}" for number in range(3)]
        puts = [seconds_of(lambda: cluster.cli("put", work.tiny, path)) for path in paths]
        cats = [seconds_of(lambda: cluster.cli("cat", path, keep_output=False)) for path in paths]
        return [statistics.median(puts), statistics.median(cats)]

    for metric, near, far in zip((measure.PUT_TRIPS, measure.CAT_TRIPS), medians(0), medians(COUNTING_ROUND_TRIP)):
        yield metric, (far - near) / COUNTING_ROUND_TRIP
