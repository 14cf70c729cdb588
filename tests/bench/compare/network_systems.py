"""How gfs and MooseFS start on a testbed, and how their clients read, write and append."""

from collections import Counter
from collections.abc import Sequence
from pathlib import Path

import peers
from far_network import Machine
from gfs_cluster import GfsCluster
from measure import run
from network_testbed import Client, Testbed

RECORD = 64 << 10  # including its length prefix
EVENTS = {"reconfigurations": "event=chunk_reconfigured", "elections": "event=leadership_won"}


class Gfs:
    name = "gfs"

    def __init__(self, testbed: Testbed, programs: Path, servers: Sequence[Machine]) -> None:
        self.testbed = testbed
        self.cluster = GfsCluster(testbed.daemons, programs, True, servers, master_machines=testbed.masters)

    def store(self, directory: Path) -> None:
        self.cluster.cli("put", "-r", directory, f"/{directory.name}")

    def read(self, machine: Machine, names: list[str]) -> Client:
        return self.testbed.start_client(self.cluster.command(machine, "cat", *(f"/{name}" for name in names)))

    def write(self, machine: Machine, source: Path, name: str) -> Client:
        return self.testbed.start_client(self.cluster.command(machine, "put", source, f"/{name}"))

    def append(self, machine: Machine, source: Path, name: str) -> Client:
        command = self.cluster.command(machine, "rappend", "--length-prefixed", f"/{name}")
        return self.testbed.start_client(command, source)

    def events(self) -> Counter[str]:
        """Counts in the masters' logs, because a request would have to cross the saturated links."""
        logs = "".join(log.read_text(errors="replace") for log in self.testbed.directory.glob("gfs-master-*.log"))
        return Counter({name: logs.count(text) for name, text in EVENTS.items()})


class MooseFs:
    name = "MooseFS"

    def __init__(self, testbed: Testbed, clients: Sequence[Machine]) -> None:
        self.testbed = testbed
        self.loading_mount = testbed.directory / "mount"  # the clients' mounts must have nothing in their caches
        self.mounts = {machine: testbed.directory / f"mount-{machine.address}" for machine in clients}
        peers.start_moosefs(testbed.daemons, [self.loading_mount], servers=testbed.servers)
        for machine, mount in self.mounts.items():
            peers.mount_moosefs(testbed.daemons, mount, client=machine, master=testbed.servers[0])

    def store(self, directory: Path) -> None:
        run(["cp", "-r", directory, self.loading_mount])

    def read(self, machine: Machine, names: list[str]) -> Client:
        return self.testbed.start_client(["cat", *(self.mounts[machine] / name for name in names)])

    def write(self, machine: Machine, source: Path, name: str) -> Client:
        return self.testbed.start_client(["dd", f"of={self.mounts[machine] / name}", "bs=1M", "conv=fsync"], source)

    def append(self, machine: Machine, source: Path, name: str) -> Client:
        command = ["dd", f"of={self.mounts[machine] / name}", f"bs={RECORD}", "oflag=append", "conv=notrunc,fsync"]
        return self.testbed.start_client(command, source)

    def events(self) -> Counter[str]:
        return Counter()


System = Gfs | MooseFs
