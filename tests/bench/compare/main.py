"""Compares two builds of gfs with each other, with plain baselines and with peers. scripts/bench runs this.

Each run starts every system with empty disks, one after the other, in alternating order. All of it happens in
network, mount and process namespaces that end with this program, so it needs root. Data is written to TMPDIR.
The exit status is 1 if a job is more than 15 % slower than with the earlier build, and 2 if gfs has failed.
"""

import argparse
import itertools
import os
import shutil
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

import baselines
import edge_jobs
import gfs_jobs
import launch
import measure
import mount_jobs
import nats_jobs
import peers
import queue_jobs
import s3_jobs
import wear_jobs
from gfs_cluster import has_keys
from launch import positive, some_of
from report import GFS, KEYS, Report
from workload import MIB, Workload

JOBS = ("large", "small", "append", "local", "far", "trips", "mount", "tree", "wear", "queue", "backlog", "s3",
        "s3list")
Step = Callable[[Workload, Path], measure.Samples]
Systems = dict[str, list[Step]]
DEFAULTS = "MooseFS, defaults"  # it syncs nothing


def gfs_systems(name: str, programs: Path) -> Systems:
    def steps(keys: bool) -> list[Step]:
        return [partial(gfs_jobs.on_loopback, programs, keys), partial(gfs_jobs.far_away, programs, keys),
                partial(s3_jobs.gfs, programs, keys)]

    plain: Systems = {name: [*steps(False), partial(gfs_jobs.embedded, programs)]}
    return plain | ({name + KEYS: [*steps(True), partial(queue_jobs.gfs, programs)]} if has_keys(programs) else {})


def other_systems(options: argparse.Namespace) -> Systems:
    systems: Systems = {}
    if options.no_peers:
        return systems
    if shutil.which("mfsmaster") and os.path.exists("/dev/fuse"):
        systems["MooseFS"] = [peers.moosefs, partial(mount_jobs.moosefs, True)]
        systems[DEFAULTS] = [partial(mount_jobs.moosefs, False)]
    else:
        print("MooseFS is not measured: it needs its Debian packages and /dev/fuse", file=sys.stderr)
    if options.weed and options.weed.exists():
        systems["SeaweedFS"] = [partial(step, options.weed.resolve()) for step in (peers.seaweedfs, s3_jobs.seaweedfs)]
    else:
        print("SeaweedFS is not measured: installing it needs micromamba", file=sys.stderr)
    if shutil.which("nats-server"):
        systems["NATS"] = [nats_jobs.nats]
    else:
        print("NATS is not measured: it needs the Debian package nats-server", file=sys.stderr)
    return systems | {"direct I/O": [baselines.direct_io], "TCP": [baselines.tcp_chain]}


def fast_profile(options: argparse.Namespace) -> tuple[Systems, Systems]:
    """Returns the versions of gfs, and the other systems."""
    versions = gfs_systems(GFS, options.programs.resolve()) | gfs_systems(options.name, options.earlier.resolve())
    if os.path.exists("/dev/fuse"):
        for name, programs in ((GFS, options.programs), (options.name, options.earlier)):
            if (programs / "gfs-mount").exists():
                versions[name].append(partial(mount_jobs.gfs, programs.resolve(), False))
                versions[name + KEYS].append(partial(mount_jobs.gfs, programs.resolve(), True))
                versions[name + KEYS].append(partial(wear_jobs.gfs, programs.resolve()))
    elif {"mount", "wear"} & set(options.only):
        print("The mount is not measured: it needs /dev/fuse", file=sys.stderr)
    if options.keys_only:
        versions = {name: steps for name, steps in versions.items() if name.endswith(KEYS)}
    return versions, other_systems(options)


def edge_profile(options: argparse.Namespace) -> tuple[Systems, Systems]:
    """SeaweedFS and NATS are left out: Go programs bypass the library that delays syncs."""
    versions: Systems = {name + KEYS: [partial(edge_jobs.gfs, programs.resolve())]
                         for name, programs in ((GFS, options.programs), (options.name, options.earlier))}
    if options.no_peers:
        return versions, {}
    return versions, {"MooseFS": [partial(edge_jobs.moosefs, True)], DEFAULTS: [partial(edge_jobs.moosefs, False)]}


def compare(options: argparse.Namespace) -> int:
    measure.run(["ip", "link", "set", "lo", "up"])
    measure.run(["ip", "address", "add", peers.ADDRESS, "dev", "lo"])
    root: Path = options.inside
    launch.use_home(root)
    versions, others = edge_profile(options) if options.profile == "edge" else fast_profile(options)
    systems = versions | others
    work = Workload(root, options.mib * MIB, options.files, set(options.only), options.delay_line.resolve())
    report = Report(list(systems), options.name)
    failed = False
    numbers = itertools.count()
    for run in range(options.runs):
        for system in reversed(systems) if run % 2 else systems:
            for step in systems[system]:
                directory = root / str(next(numbers))
                directory.mkdir()
                try:
                    for metric, value in step(work, directory):
                        report.add(run, system, metric, value)
                        print(f"run {run + 1}: {system}: {metric.name}: {value:.2f} {metric.unit}", file=sys.stderr)
                except (measure.Failed, OSError) as error:
                    print(f"FAILED: {system}: {error}", file=sys.stderr)
                    failed = failed or system in versions
                shutil.rmtree(directory, ignore_errors=True)
                os.sync()
    print(f"{options.runs} runs, {os.cpu_count()} cores, large files of {options.mib} MiB\n\n{report.text()}\n")
    print("\n".join(report.regressions()) or f"No job is more than 15 % slower than with {options.name}.")
    if options.plot:
        report.plot(options.plot)
    return 2 if failed else 1 if report.regressions() else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path, help="the directory of the programs to measure")
    parser.add_argument("earlier", type=Path, help="the directory of the programs to compare them with")
    parser.add_argument("--name", default="earlier", help="the name of the earlier build in the tables")
    parser.add_argument("--delay-line", type=Path, required=True, help="the program built from delay_line.cc")
    parser.add_argument("--weed", type=Path, help="the program of SeaweedFS")
    parser.add_argument("--profile", choices=("fast", "edge"), default="fast")
    parser.add_argument("--keys-only", action="store_true", help="leave out the clusters without keys")
    parser.add_argument("--runs", type=positive, default=5)
    parser.add_argument("--mib", type=positive, default=1024, help="the size of the large file")
    parser.add_argument("--files", type=positive, help="the size of the tree on a mount")
    parser.add_argument("--only", type=some_of(JOBS), default=JOBS, help=f"some of {','.join(JOBS)}")
    parser.add_argument("--no-peers", action="store_true", help="measure only the two builds")
    parser.add_argument("--plot", type=Path, help="write a plot to this PNG or SVG file")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)  # the data directory, once in the namespaces
    options = parser.parse_args()
    options.files = options.files or (200 if options.profile == "edge" else 10000)
    if options.inside:
        return compare(options)
    return launch.restart_inside(parser)


if __name__ == "__main__":
    sys.exit(main())
