"""Starts and mounts gfs, MooseFS and GlusterFS behind one interface."""

import contextlib
import os
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import gluster
import measure
import peers
from far_network import Machine
from gfs_cluster import LOOPBACK, GfsCluster
from measure import Daemons
from turns import ADDRESS, settle

sys.path.append(str(Path(__file__).resolve().parents[2] / "e2e"))
from slow_sync import SlowSync  # noqa: E402

DATA, METADATA = "data", "metadata"
ONE_MACHINE = (Machine(ADDRESS),) * 3
MOOSEFS_SYNC_SECONDS = 0.15  # its chunkservers look for idle chunks to sync every 100 ms


class Servers(Daemons):
    """Daemons whose syncs can be delayed, separately for masters and for data servers."""

    def __init__(self, directory: Path) -> None:
        super().__init__(directory / "servers")
        self.directory.mkdir()
        self.disks = {}
        for role in (DATA, METADATA):
            (directory / role).mkdir()
            self.disks[role] = SlowSync(directory / role)
        self.roles: set[str] = set()  # the roles that have a daemon
        self.delay_ms = 0

    def start(self, name: str, command: Sequence[object], ready: str = "") -> None:
        role = METADATA if "master" in name else DATA
        self.roles.add(role)
        super().start(name, [*self.disks[role].prefix, *command], ready)

    def delay_syncs(self, milliseconds: int) -> None:
        self.delay_ms = milliseconds
        for disk in self.disks.values():
            disk.set(milliseconds)


@dataclass
class System:
    servers: Servers
    mount_command: list[object]  # the mount point follows; the command returns when it is mounted
    late_seconds: float = 0  # for how long after a write the servers may start to sync it
    cluster: GfsCluster | None = None


# Starts a system on the three machines, or on this machine if there are none.
Starter = Callable[[Servers, Sequence[Machine]], System]


def gfs(programs: Path, keys: bool, masters: int, servers: Servers, machines: Sequence[Machine]) -> System:
    cluster = GfsCluster(servers, programs, keys, machines or LOOPBACK, machines[0] if machines else Machine(),
                         master_count=masters)
    options = ["-o", f"key={cluster.key}"] if keys else []
    return System(servers, [programs / "gfs-mount", *options, f"{cluster.masters}/"], cluster=cluster)


def moosefs(syncs: bool, servers: Servers, machines: Sequence[Machine]) -> System:
    machines, setup = machines or ONE_MACHINE, servers.directory / "setup"
    try:
        peers.start_moosefs(servers, [setup], syncs, machines)
    finally:
        measure.unmount(setup)
    return System(servers, ["mfsmount", "-H", machines[0].address, "-o", "mfsnice=0"],
                  MOOSEFS_SYNC_SECONDS if syncs else 0)


def glusterfs(servers: Servers, machines: Sequence[Machine]) -> System:
    machines = machines or ONE_MACHINE
    gluster.start(servers, machines)
    return System(servers, gluster.mount_command(machines[0], servers.directory / "client.log"))


class Mount:
    """The command that mounts `point` begins with the words `enter`."""

    def __init__(self, system: System, point: Path, enter: Sequence[str]) -> None:
        self.system, self.point, self.enter = system, point, enter

    def attach(self) -> None:
        # A pipe would stay open in the program that serves the mount.
        log = self.system.servers.directory / "mount.log"
        try:
            measure.run(["sh", "-c", '"$@" >"$0" 2>&1', log, *self.enter, *self.system.mount_command, self.point])
        except measure.Failed as error:
            raise measure.Failed(f"{error}{log.read_text(errors='replace')[-2000:]}") from None
        measure.wait_for(f"a mount on {self.point}", self.point.is_mount)
        os.statvfs(self.point)  # returns when the client has connected

    def make_cold(self) -> None:
        """Mounts again, and removes the files of the servers from the page cache."""
        measure.run(["umount", self.point])
        measure.evict(self.system.servers.directory)
        self.attach()
        settle()

    def await_late_syncs(self) -> None:
        """Call it at the end of a turn that has written. settle() cannot see work that waits for a timer."""
        time.sleep(self.system.late_seconds)


@contextlib.contextmanager
def mounted(system: System, point: Path, enter: Sequence[str] = ()) -> Iterator[Mount]:
    point.mkdir()
    mount = Mount(system, point, enter)
    try:
        mount.attach()
        yield mount
    finally:
        measure.unmount(point)
