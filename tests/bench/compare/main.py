"""Compares two builds of gfs with each other, with plain baselines and with peers. scripts/bench runs this.

For each job, a run starts all systems with empty disks, and they take short turns (turns.py). All of it happens in
network, mount and process namespaces that end with this program, so it needs root. Data is written to TMPDIR.
The exit status is 1 if a job is more than 15 % slower than with the earlier build, and 2 if gfs has failed.
"""

import argparse
import functools
import os
import shutil
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import baselines
import edge_jobs
import gfs_jobs
import launch
import measure
import mount_jobs
import mount_systems
import nats_jobs
import peers
import queue_jobs
import s3_jobs
import shared_jobs
import turns
import wear_jobs
from gfs_cluster import has_keys
from launch import positive, some_of
from mount_inputs import Inputs
from mount_systems import Starter
from report import GFS, GLUSTERFS, KEYS, MOOSEFS, MOOSEFS_DEFAULTS, ONE_MASTER, Report
from workload import MIB, TURN_SIZES, Workload

JOBS = ("large", "small", "append", "local", "far", "trips", "mount", "shared", "tree", "wear", "queue", "backlog",
        "s3", "s3list")
Step = Callable[[Workload, Path], measure.Samples]
Systems = dict[str, list[Step]]
MountStep = Callable[[Starter], Step]


def builds(options: argparse.Namespace) -> dict[str, Path]:
    return {GFS: options.programs.resolve(), options.name: options.earlier.resolve()}


def gfs_systems(name: str, programs: Path) -> Systems:
    def steps(keys: bool) -> list[Step]:
        return [partial(gfs_jobs.on_loopback, programs, keys), partial(gfs_jobs.far_away, programs, keys),
                partial(s3_jobs.gfs, programs, keys)]

    plain: Systems = {name: [*steps(False), partial(gfs_jobs.embedded, programs)]}
    return plain | ({name + KEYS: [*steps(True), partial(queue_jobs.gfs, programs)]} if has_keys(programs) else {})


def mountable_peers(options: argparse.Namespace) -> dict[str, Starter]:
    starters: dict[str, Starter] = {}
    if options.no_peers:
        return starters
    if shutil.which("glusterd") and os.path.exists("/dev/fuse"):
        starters[GLUSTERFS] = mount_systems.glusterfs
    else:
        print("GlusterFS is not measured: it needs the Debian package glusterfs-server and /dev/fuse", file=sys.stderr)
    if shutil.which("mfsmaster") and os.path.exists("/dev/fuse"):
        starters[MOOSEFS] = partial(mount_systems.moosefs, True)
        starters[MOOSEFS_DEFAULTS] = partial(mount_systems.moosefs, False)
    else:
        print("MooseFS is not measured: it needs its Debian packages and /dev/fuse", file=sys.stderr)
    return starters


def other_systems(options: argparse.Namespace, on_mount: MountStep) -> Systems:
    systems: Systems = {}
    if options.no_peers:
        return systems
    for name, start in mountable_peers(options).items():
        systems[name] = [on_mount(start)]
        if name != MOOSEFS_DEFAULTS:
            systems[name].append(partial(mount_jobs.instead_of_cli, start))
    if options.weed and options.weed.exists():
        systems["SeaweedFS"] = [partial(step, options.weed.resolve()) for step in (peers.seaweedfs, s3_jobs.seaweedfs)]
    else:
        print("SeaweedFS is not measured: installing it needs micromamba", file=sys.stderr)
    if shutil.which("nats-server"):
        systems["NATS"] = [nats_jobs.nats]
    else:
        print("NATS is not measured: it needs the Debian package nats-server", file=sys.stderr)
    return systems | {"direct I/O": [baselines.direct_io], "TCP": [baselines.tcp_chain]}


def fast_profile(options: argparse.Namespace, on_mount: MountStep) -> tuple[Systems, Systems]:
    """Returns the versions of gfs, and the other systems."""
    versions: Systems = {}
    for name, programs in builds(options).items():
        versions |= gfs_systems(name, programs)
        if os.path.exists("/dev/fuse") and (programs / "gfs-mount").exists():
            versions[name].append(on_mount(partial(mount_systems.gfs, programs, False, 1)))
            versions[name + KEYS] += [on_mount(partial(mount_systems.gfs, programs, True, 3)),
                                      partial(shared_jobs.gfs, programs), partial(wear_jobs.gfs, programs)]
            if name == GFS:
                versions[ONE_MASTER] = [on_mount(partial(mount_systems.gfs, programs, True, 1))]
    if not os.path.exists("/dev/fuse") and {"mount", "shared", "wear"} & set(options.only):
        print("The mount is not measured: it needs /dev/fuse", file=sys.stderr)
    if options.keys_only:
        versions = {name: steps for name, steps in versions.items() if name not in builds(options)}
    return versions, other_systems(options, on_mount)


def edge_profile(options: argparse.Namespace, on_mount: MountStep) -> tuple[Systems, Systems]:
    """SeaweedFS and NATS are left out: Go programs bypass the library that delays syncs."""
    versions: Systems = {}
    for name, programs in builds(options).items():
        versions[name + KEYS] = [partial(edge_jobs.cli, programs),
                                 on_mount(partial(mount_systems.gfs, programs, True, 3))]
        if name == GFS:
            versions[ONE_MASTER] = [on_mount(partial(mount_systems.gfs, programs, True, 1))]
    return versions, {name: [on_mount(start)] for name, start in mountable_peers(options).items()}


def stages(jobs: list[str], run: int) -> list[set[str]]:
    """The first run also finds out what syncs wait for ("syncs"), on the systems of the mount jobs if there are any."""
    planned = [{job} for job in JOBS if job in jobs]
    if run == 0 and "mount" in jobs:
        planned[planned.index({"mount"})].add("syncs")
    elif run == 0 and {"large", "small"} & set(jobs):
        planned.append({"syncs"})
    return planned


def run_stage(systems: Systems, work: Workload, directory: Path, run: int, report: Report) -> set[str]:
    """Returns the systems that have failed."""
    failed, begun = set(), time.monotonic()
    directory.mkdir()
    contenders = [turns.Contender(system, [partial(step, work) for step in steps], directory / str(number))
                  for number, (system, steps) in enumerate(systems.items())]
    for system, result in turns.alternate(contenders, run):
        if isinstance(result, measure.Failed):
            print(f"FAILED: {system}: {result}", file=sys.stderr)
            failed.add(system)
        elif isinstance(result, measure.Waits):
            report.waits[system] = result
        else:
            metric, value = result
            report.add(run, system, metric, value)
            print(f"run {run + 1}: {system}: {metric.name}: {value:.2f} {metric.unit}", file=sys.stderr)
    shutil.rmtree(directory, ignore_errors=True)
    os.sync()
    print(f"run {run + 1}: {', '.join(sorted(work.jobs))} took {time.monotonic() - begun:.0f} s", file=sys.stderr)
    return failed


def compare(options: argparse.Namespace) -> int:
    root: Path = options.inside
    launch.use_home(root)
    work = Workload(root, options.mib * MIB, options.files, TURN_SIZES[options.profile], options.delay_line.resolve())
    inputs = functools.cache(lambda: Inputs(root / "inputs", work))
    profile, mount_step = ((edge_profile, edge_jobs.mounts) if options.profile == "edge"
                           else (fast_profile, mount_jobs.on_loopback))
    versions, others = profile(options, lambda start: partial(mount_step, start, inputs))
    report = Report([*versions, *others], options.name)
    failed: set[str] = set()
    for run in range(options.runs):
        for number, work.jobs in enumerate(stages(options.only, run)):
            failed |= run_stage(versions | others, work, root / f"{run}-{number}", run, report)
    print(f"--profile {options.profile} --runs {options.runs} --files {options.files} --mib {options.mib}, "
          f"on {os.cpu_count()} cores\n\n{report.text()}\n")
    if failed:
        print(f"The results of these systems are incomplete, because they have failed: {'; '.join(sorted(failed))}")
    print("\n".join(report.regressions()) or f"No job is more than 15 % slower than with {options.name}.")
    if options.plot:
        report.plot(options.plot)
    return 2 if failed & set(versions) else 1 if report.regressions() else 0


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
    parser.add_argument("--mib", type=positive, default=1024, help="what a job on large files writes in a run")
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
