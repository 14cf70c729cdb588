"""A site with full disks, whose cameras remove as much as they write. Every wait checks promise S11."""

import shutil
import sys
import time
from pathlib import Path

import turnover_writers
from availability import LONGEST_WAIT
from deployment import Site
from disk_image import DiskImage
from disk_layout import Layout, bytes_that_fit, margin_of
from harness import Cluster
from ledger import Ledger
from site_machine import Machine
from timeline import note
from turnover_writers import ARCHIVE, CAMERAS, STATUS

SETTINGS = {
    # The harness would shorten repair_after. The default log needs a fifth of these disks, so health would rightly
    # show GFS_MASTER_DISK_NEARLY_FULL.
    "master_settings": 'repair_after = "30s"\nlog_segment = "4MiB"\ncheckpoint_after = "16MiB"\n',
    "chunkserver_settings": "yield_rate = 0\n",  # by default, a new machine would need four minutes for each GiB
}
MASTERS = 3
ARCHIVE_SHARE = 0.25  # of the live files
HEALTH_INTERVAL = 3  # seconds


def mib(size: float) -> str:
    return f"{size / 2**20:.0f} MiB"


def size_of(disk: DiskImage) -> int:
    return shutil.disk_usage(disk.path).total


def free_on(disk: DiskImage) -> int:
    return shutil.disk_usage(disk.path).free


def directory_of(writer: str) -> str:
    return f"/site/{writer}"


class FullSite(Site):
    """`machines` has only the machines that are in service."""

    def __init__(self, logs: Path, layout: Layout) -> None:
        self.work, self.logs = logs / "work", logs
        self.cluster = Cluster(chunkservers=0, root=str(self.work), keys=True, **SETTINGS)
        self.ledgers, self.services, self.mounts, self.gateways, self.writers = {}, [], [], [], []
        self.live_bytes = 0  # the size of the archive plus the limits of the cameras
        self.kept_bytes: dict[str, int] = {}
        self.lowest_free = (sys.maxsize, "")  # bytes, and the disk
        self.space_warning = ""  # the latest output of `health` that had GFS_REPAIR_NEEDS_SPACE
        self._next_health = 0.0
        self.machines = [Machine(self.cluster, number, disks[0], logs, disks[1:], has_master=number <= MASTERS)
                         for number, disks in enumerate(layout, 1)]
        self._last_number = len(layout)
        self._create_cluster()
        # Logs, journals and the file system's own reserve take this much of a disk that has no chunks.
        self._overhead = {disk: size_of(disk) - free_on(disk) for disk in self.disks()}

    def disks(self) -> list[DiskImage]:
        return [disk for machine in self.machines for disk in machine.disks]

    def raw_bytes(self) -> int:
        return sum(map(size_of, self.disks()))

    def fill(self) -> float:
        return 1 - sum(map(free_on, self.disks())) / self.raw_bytes()

    def describe_disks(self) -> str:
        return ", ".join(f"{disk.path.name} {1 - free_on(disk) / size_of(disk):.0%} of {mib(size_of(disk))}"
                         for disk in self.disks())

    def bytes_for_fill(self, fill: float) -> int:
        """Returns the size of the files that fill the empty disks to this share."""
        return int((fill - self.fill()) * self.raw_bytes() / 3)

    def fits(self, replicas: int, without: Machine | None = None, margin: bool = True) -> int:
        """Returns the size of the files that the machines can hold."""
        def usable(disk: DiskImage) -> int:
            overhead = self._overhead.get(disk, max(self._overhead.values()))
            return size_of(disk) - (overhead + margin_of(size_of(disk)) if margin else 0)

        return bytes_that_fit([sum(map(usable, one.disks)) for one in self.machines if one is not without], replicas)

    def written_bytes(self) -> int:
        return sum(size for ledger in self.ledgers.values() for size in ledger.durable.values())

    def start_writers(self, live_bytes: int, bytes_per_second: int) -> None:
        """Returns when the live files have reached their size."""
        self.live_bytes = live_bytes
        self.kept_bytes = {name: int(live_bytes * (1 - ARCHIVE_SHARE) / len(CAMERAS)) for name in CAMERAS}
        self.kept_bytes[ARCHIVE] = int(live_bytes * ARCHIVE_SHARE)
        self.administer("mkdir", "-p", *map(directory_of, [*self.kept_bytes, STATUS]))
        for name in CAMERAS:
            self.administer("setpolicy", directory_of(name), "--expire", f"{self.kept_bytes[name]}B")
        for name, kept in self.kept_bytes.items():
            self._add_program(name, directory_of(name), str(kept), str(bytes_per_second // len(CAMERAS)))
        archive = self.writers[-1]
        self._add_program(STATUS, str(self.mountpoint(STATUS)))
        self.mounts.append(self._add_mount(STATUS, directory_of(STATUS), self.writers[-1].key))
        self.start_clients()
        self.wait_for("the disks to fill", lambda: not archive.process and all(
            sum(self.ledgers[name].durable.values()) >= self.kept_bytes[name] for name in CAMERAS))

    def write(self, size: int) -> None:
        """Waits until the writers have stored this many more bytes."""
        goal = self.written_bytes() + size
        while (written := self.written_bytes()) < goal:
            step = min(goal, written + (256 << 20))
            self.wait_for("the cameras to make progress", lambda: self.written_bytes() >= step)

    def add_machine(self, mebibytes: list[int]) -> None:
        self._last_number += 1
        machine = Machine(self.cluster, self._last_number, mebibytes[0], self.logs, mebibytes[1:], has_master=False)
        note(f"{machine.name} is added, with disks of {mebibytes} MiB")
        self.join(machine, self.administer("machine", "invite", machine.name))

    def join(self, machine: Machine, token: str) -> None:
        machine.start("--join", token)
        self.machines.append(machine)
        self.wait_for(f"{machine.name} to join", lambda: self.cluster.status()["servers"]["up"] == len(self.machines))

    def destroy(self, machine: Machine) -> None:
        self.machines.remove(machine)
        machine.destroy()

    def supervise(self) -> None:
        super().supervise()
        self.lowest_free = min(self.lowest_free, *((free_on(disk), disk.path.name) for disk in self.disks()))
        for name, ledger in self.ledgers.items():
            if ledger.failures:
                log = (self.logs / f"{name}.log").read_text(errors="replace")[-1500:]
                raise AssertionError(f"S11 is broken: a write of {name} failed:\n{log}\n{self.describe_space()}")
            if (seconds := ledger.longest_item()) > LONGEST_WAIT:
                raise AssertionError(f"S5 is broken: a write of {name} took {seconds:.1f} s\n{self.describe_space()}")
        if self.ledgers and time.monotonic() >= self._next_health:
            self._record_health()

    def describe_space(self) -> str:
        return (f"The files are limited to {mib(self.live_bytes)}, and {mib(self.fits(2))} fit with two replicas.\n"
                f"{self.describe_disks()}\n" + "".join(self._output_of(*command) for command in
                                                       (["health", "detail"], ["df"], ["gc", "status"])))

    def _record_health(self) -> None:
        """The file space.log shows how the disks filled before a failure."""
        self._next_health = time.monotonic() + HEALTH_INTERVAL
        status = self._output_of("--json", "status")
        with (self.logs / "space.log").open("a") as log:
            log.write(f"{time.strftime('%H:%M:%S', time.gmtime())} {self.describe_disks()} {status}")
        if "GFS_REPAIR_NEEDS_SPACE" in status and "GFS_REPAIR_NEEDS_SPACE" in (text := self._output_of("health")):
            self.space_warning = text.strip()

    def _output_of(self, *arguments: str) -> str:
        done = self.cluster.cli("--timeout", "3s", *arguments, check=False)
        return str((done.stdout + done.stderr).decode())

    def _add_program(self, name: str, *arguments: str) -> None:
        self.ledgers[name] = Ledger(self.logs, name)
        key = self.cluster.new_key("client", name, "--path", directory_of(name))
        command = [sys.executable, turnover_writers.__file__, name, str(self.logs), *arguments]
        self.writers.append(self.add_service(name, command, key))
