"""Runs workloads.sh on a mount of gfs and on a mount of MooseFS."""

import os
import shlex
import sys
from collections.abc import Sequence
from pathlib import Path

import measure
import peers
from gfs_cluster import GfsCluster
from measure import Daemons, Samples, run, seconds_of
from workload import MIB, Workload

HERE = Path(__file__).resolve().parent
NAME_WIDTH = 24  # of the first column that workloads.sh prints
WORKLOAD_SECONDS = 3600


def shell(*words: object) -> str:
    return shlex.join(map(str, words))


def workloads(work: Workload, servers: Path, point: Path, mount: Sequence[object], jobs: Sequence[str] = ()) -> Samples:
    """`mount` is a command that returns when `point` is mounted. Before each cold job, the directory is mounted again
    and the files of the servers are removed from the page cache."""
    mounting = f"{shell(*mount)} >>{shell(servers / 'mount.log')} 2>&1"
    evict = shell("env", f"PYTHONPATH={HERE}", sys.executable, "-B", "-c",
                  "import measure, sys; measure.evict(sys.argv[1])", servers)
    sizes = {"FILES": work.files, "MIB": work.size // MIB, "COMMITS": max(20, work.files // 10), "KEEP": 1,
             "READS": min(max(2000, work.files // 2), work.size // 4096), "LINES_ADDED": work.files}
    point.mkdir(exist_ok=True)
    try:
        if not os.path.ismount(point):
            run(["sh", "-c", mounting])
        output = run(["env", f"COLD={shell('umount', point)} && {evict} && {mounting}",
                      *(f"{name}={size}" for name, size in sizes.items()), HERE.parent / "workloads.sh", point, *jobs],
                     seconds=WORKLOAD_SECONDS)
    finally:
        measure.unmount(point)
    for line in output.splitlines():
        yield measure.MOUNT_JOBS[line[:NAME_WIDTH].strip()], float(line.split()[-2])


def gfs(programs: Path, keys: bool, work: Workload, directory: Path) -> Samples:
    if "mount" not in work.jobs:
        return
    servers, point = directory / "servers", directory / "mount"
    servers.mkdir()
    with Daemons(servers) as daemons:
        cluster = GfsCluster(daemons, programs, keys)
        source = ["-o", f"key={cluster.key}", "/"] if keys else [f"{cluster.masters}/"]
        yield from workloads(work, servers, point, [programs / "gfs-mount", *source, point])
        os.sync()
        yield measure.MOUNT_PUT, work.size / MIB / seconds_of(lambda: cluster.cli("put", work.large, "/large"))


def moosefs(syncs: bool, work: Workload, directory: Path) -> Samples:
    if "mount" not in work.jobs:
        return
    servers, point = directory / "servers", directory / "mount"
    servers.mkdir()
    try:
        with Daemons(servers) as daemons:
            peers.start_moosefs(daemons, [point], syncs)
            yield from workloads(work, servers, point, ["mfsmount", "-H", peers.ADDRESS, "-o", "mfsnice=0", point])
    finally:
        measure.unmount(point)
