"""A cluster of the programs in one directory. It uses only options that the released versions have."""

import json
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from far_network import Machine
from measure import Daemons, run, wait_for

LOOPBACK = (Machine(), Machine(), Machine())


def has_keys(programs: Path) -> bool:
    return subprocess.run([programs / "gfs-cli", "help", "key", "invite"], capture_output=True).returncode == 0


class GfsCluster:
    """A chunkserver on each server, with one master, or with three masters and keys. The masters run on the first
    servers, unless `master_machines` names others. `master_count` overrides their number."""

    def __init__(self, daemons: Daemons, programs: Path, keys: bool, servers: Sequence[Machine] = LOOPBACK,
                 client: Machine = Machine(), master_machines: Sequence[Machine] = (), master_count: int = 0) -> None:
        self.daemons, self.programs, self.client = daemons, programs, client
        hosts = master_machines or servers
        masters = [f"tcp://{hosts[i].address}:{7500 + 10 * i}" for i in range(master_count or (3 if keys else 1))]
        self.masters = ",".join(masters)
        self.options = ["--master", self.masters]
        insecure = ["--insecure"] if servers[0].enter and has_keys(programs) else []
        self.start("gfs-master", 0, hosts[0], masters[0], "--format", *(["--keys"] if keys else insecure))
        self.key = f"{daemons.directory}/gfs-master-0/admin.key"
        if keys:
            self.options += ["--key", self.key]
        for i, address in enumerate(masters[1:], 1):
            self.start("gfs-master", i, hosts[i], address, "--join", self.invite("master", f"m{i}"))
        self.join_without_keys = [] if keys else ["--master", masters[0], *insecure]
        for i, machine in enumerate(servers):
            self.start_chunkserver(i, machine)
        wait_for("all chunkservers", lambda: self.json("status")[0]["servers"]["up"] == len(servers))
        if len(masters) > 1:
            wait_for("all masters",
                     lambda: sum(row["role"] != "learner" for row in self.json("master", "ls")) == len(masters))

    def start_chunkserver(self, number: int, machine: Machine) -> None:
        """Does not wait for the server, because joining takes a second."""
        join = self.join_without_keys or ["--join", self.invite("chunkserver", f"c{number}")]
        address = f"tcp://{machine.address}:{7600 + 10 * number}"
        self.start("gfs-chunkserver", number, machine, address, "--rack", f"r{number}", *join, ready="")

    def start(self, program: str, number: int, machine: Machine, address: str, *options: str,
              ready: str = "event=ready") -> None:
        name = f"{program}-{number}"
        command = [*machine.enter, self.programs / program, "--data", name, "--listen", address, *options]
        self.daemons.start(name, command, ready)

    def invite(self, role: str, name: str) -> str:
        return self.cli("key", "invite", "--role", role, "--name", name).strip()

    def command(self, machine: Machine, *words: object) -> list[object]:
        return [*machine.enter, self.programs / "gfs-cli", *self.options, *words]

    def cli(self, *words: object, keep_output: bool = True) -> str:
        return run(self.command(self.client, *words), keep_output)

    def json(self, *words: object) -> list[Any]:
        return [json.loads(line) for line in self.cli("--json", *words).splitlines()]
