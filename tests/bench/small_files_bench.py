"""Measures a tree of small files on the local disk, on MooseFS and on gfs, in one run. Prints a table; asserts nothing.

The clusters have three chunkservers and three replicas, all on this machine. Each step ends when its bytes are on the
disks. CPU time is that of all processes, clients and servers, but not of the kernel's own threads.

MooseFS needs root and Debian's packages, and runs in namespaces that end with it. Without it the others are measured.
Data is written to TMPDIR, and removed at the end.
"""

import argparse
import contextlib
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
import harness  # noqa: E402

PACKAGES = {
    "mfsmaster": "moosefs-master",
    "mfschunkserver": "moosefs-chunkserver",
    "mfsmount": "moosefs-client",
    "ip": "iproute2"
}
NAMESPACES = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"]
ADDRESS = "10.9.9.1"  # in that network; MooseFS takes no chunkserver on 127.0.0.1
STEP_SECONDS = 900  # the most that one step may take


def cpu_seconds() -> float:
    """User and system time of all processes that this one has started, and of those that they have started."""
    parents: dict[int, int] = {}
    ticks: dict[int, list[int]] = {}  # user and system; then the same of its children that have ended
    for entry in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):  # it has just ended
            fields = Path("/proc", entry, "stat").read_text(errors="replace").rsplit(")", 1)[1].split()
            parents[int(entry)] = int(fields[1])
            ticks[int(entry)] = [int(field) for field in fields[11:15]]
    total = sum(ticks[os.getpid()][2:])
    for process, used in ticks.items():
        above = parents[process]
        while above in parents and above != os.getpid():
            above = parents[above]
        if above == os.getpid():
            total += sum(used)
    return total / os.sysconf("SC_CLK_TCK")


class Bench:
    def __init__(self, root: Path, files: int) -> None:
        self.root = root
        self.files = files
        self.tree = root / "tree"

    def make_tree(self, size: int) -> None:
        """A hundred files in each folder."""
        content = random.Random(1)
        for number in range(self.files):
            folder = self.tree / str(number // 100)
            folder.mkdir(parents=True, exist_ok=True)
            (folder / str(number)).write_bytes(content.randbytes(size))

    def step(self, system: str, what: str, *commands: list[str]) -> None:
        subprocess.run(["sync"], check=True)  # exclude earlier writes from the measurement
        cpu, begin = cpu_seconds(), time.monotonic()
        for command in commands:
            done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=STEP_SECONDS)
            if done.returncode != 0:
                sys.exit(f"{' '.join(command)} ended with {done.returncode}:\n{done.stderr.decode(errors='replace')}")
        took, cpu = time.monotonic() - begin, cpu_seconds() - cpu
        print(f"| {system:10} | {what:30} | {self.files / took:7.0f} | {1000 * cpu / self.files:11.2f} |", flush=True)

    def copies(self, system: str, target: Path, same: Path) -> None:
        """`same` is the directory `target` as seen through a client with a cold cache."""
        back = self.root / f"back from {system}"
        self.step(system, "cp -r, sync", ["cp", "-r", f"{self.tree}", f"{target}/tree"], ["sync"])
        self.step(system, "cp -r back, sync", ["cp", "-r", f"{same}/tree", f"{back}"], ["sync"])
        self.step(system, "du", ["du", "-s", f"{same}/tree"])
        self.step(system, "cp -r --update, unchanged", ["cp", "-r", "--update", f"{self.tree}/.", f"{target}/tree"])

    def local_disk(self) -> None:
        target = self.root / "local"
        target.mkdir()
        self.copies("local disk", target, target)

    def moosefs(self) -> None:
        """Runs in namespaces of its own, as their first process: when it ends, the kernel ends all others there."""
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        subprocess.run(["ip", "address", "add", ADDRESS, "dev", "lo"], check=True)
        root = self.root / "moosefs"
        root.mkdir()

        def start(name: str, *command: str, ready: str) -> None:
            daemon = harness.Daemon(name, list(command), str(root)).start()
            try:
                harness.wait_for(f"{name} of MooseFS", lambda: ready in daemon.log())
            except AssertionError as error:
                sys.exit(f"{error}:\n{daemon.log()}")

        def serve(program: str, name: str, ready: str, **settings: object) -> None:
            settings |= {"WORKING_USER": "root", "WORKING_GROUP": "root", "NICE_LEVEL": 0, "DATA_PATH": root / name}
            (root / f"{name}.cfg").write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
            start(name, program, "-f", "-c", f"{root}/{name}.cfg", "start", ready=ready)

        (root / "master").mkdir()
        (root / "master/metadata.mfs").write_text("MFSM NEW")
        (root / "exports").write_text("* / rw,alldirs,admin,maproot=0:0\n")
        serve("mfsmaster", "master", "initialized properly", EXPORTS_FILENAME=root / "exports")
        for number in range(3):
            name = f"chunkserver-{number + 1}"
            (root / name / "disk").mkdir(parents=True)
            (root / f"{name}.disks").write_text(f"{root}/{name}/disk\n")
            serve("mfschunkserver", name, "connected to Master", HDD_CONF_FILENAME=root / f"{name}.disks",
                  HDD_FSYNC_BEFORE_CLOSE=1, MASTER_HOST=ADDRESS, CSSERV_LISTEN_PORT=9422 + number)
        mounts = [root / "mount-1", root / "mount-2"]
        for mount in mounts:
            mount.mkdir()
            start(mount.name, "mfsmount", "-f", "-H", ADDRESS, "-o", "mfsnice=0", f"{mount}", ready="my st_dev")
        subprocess.run(["mfssetgoal", "-r", "3", f"{mounts[0]}"], check=True, stdout=subprocess.DEVNULL)

        def has_three_replicas() -> bool:
            probe = mounts[0] / f"probe-{time.monotonic_ns()}"
            probe.write_text("x")
            return b"3 copies" in subprocess.run(["mfscheckfile", f"{probe}"], capture_output=True).stdout

        harness.wait_for("three replicas of a file of MooseFS", has_three_replicas)
        self.copies("MooseFS", *mounts)

    def gfs(self) -> None:
        (self.root / "gfs").mkdir()
        cluster = harness.Cluster(root=f"{self.root}/gfs", master_settings='repair_after = "30s"\n')
        cli = [harness.program("gfs-cli"), "--master", cluster.address]
        try:
            cluster.format_and_start()
            self.step("gfs", "put -r", [*cli, "put", "-r", f"{self.tree}", "/tree"])
            self.step("gfs", "get -r", [*cli, "get", "-r", "/tree", f"{self.root}/back from gfs"])
            self.step("gfs", "du", [*cli, "du", "/tree"])
            self.step("gfs", "put -r --update, unchanged", [*cli, "put", "-r", "--update", f"{self.tree}/.", "/tree"])
        finally:
            cluster.close()


def why_no_moosefs() -> str:
    if os.geteuid() != 0:
        return "only root can mount it"
    missing = [package for program, package in PACKAGES.items() if not shutil.which(program)]
    if missing:
        return f"not installed: apt-get install --no-install-recommends {' '.join(missing)}"
    return "" if os.path.exists("/dev/fuse") else "there is no /dev/fuse"


def remove(root: Path) -> None:
    def gone() -> bool:
        shutil.rmtree(root, ignore_errors=True)  # a process that was just killed may still write
        return not root.exists()

    harness.wait_for(f"{root} to be removed", gone)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", default=harness.BIN, help="the folder of the programs (default: GFS_BIN, or the "
                                                           "release build)")
    parser.add_argument("--files", type=int, default=20000)
    parser.add_argument("--size", type=int, default=4096, help="bytes of each file")
    parser.add_argument("--moosefs-in", type=Path, help=argparse.SUPPRESS)  # this program, in its namespaces
    options = parser.parse_args()
    for one in (signal.SIGINT, signal.SIGTERM):
        signal.signal(one, lambda number, _: sys.exit(128 + number))  # so that everything is removed
    if options.moosefs_in:
        Bench(options.moosefs_in, options.files).moosefs()
        return
    harness.BIN = options.bin
    if not shutil.which(harness.program("gfs-cli")):
        parser.error(f"there is no gfs-cli in {options.bin}: build it, or name another folder with --bin")
    root = Path(tempfile.mkdtemp(prefix="gfs-small-files-"))
    try:
        bench = Bench(root, options.files)
        bench.make_tree(options.size)
        print(f"{options.files} files of {options.size} bytes, {os.cpu_count()} CPUs\n\n"
              f"| {'system':10} | {'step':30} | files/s | CPU ms/file |\n|---|---|--:|--:|", flush=True)
        bench.local_disk()
        reason = why_no_moosefs()
        if not reason:
            again = [sys.executable, __file__, "--moosefs-in", f"{root}", "--files", str(options.files)]
            if subprocess.run([*NAMESPACES, *again]).returncode != 0:
                reason = "it failed, see above"
        if reason:
            print(f"MooseFS is not measured: {reason}", file=sys.stderr)
        bench.gfs()
    finally:
        remove(root)


if __name__ == "__main__":
    main()
