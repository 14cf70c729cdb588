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
    """Three chunkservers with one master, or with three masters and keys."""

    def __init__(self, daemons: Daemons, programs: Path, keys: bool, servers: Sequence[Machine] = LOOPBACK,
                 client: Machine = Machine()) -> None:
        self.daemons, self.programs, self.client = daemons, programs, client
        masters = [f"tcp://{servers[i].address}:{7500 + 10 * i}" for i in range(3 if keys else 1)]
        self.masters = ",".join(masters)
        self.options = ["--master", self.masters]
        insecure = ["--insecure"] if servers[0].enter and has_keys(programs) else []
        self.start("gfs-master", 0, servers[0], masters[0], "--format", *(["--keys"] if keys else insecure))
        self.key = f"{daemons.directory}/gfs-master-0/admin.key"
        if keys:
            self.options += ["--key", self.key]
        for i, address in enumerate(masters[1:], 1):
            self.start("gfs-master", i, servers[i], address, "--join", self.invite("master", f"m{i}"))
        for i, machine in enumerate(servers):
            join = ["--join", self.invite("chunkserver", f"c{i}")] if keys else ["--master", masters[0], *insecure]
            address = f"tcp://{machine.address}:{7600 + 10 * i}"
            self.start("gfs-chunkserver", i, machine, address, "--rack", f"r{i}", *join)
        wait_for("three chunkservers", lambda: self.json("status")[0]["servers"]["up"] == 3)
        if keys:
            wait_for("three masters", lambda: sum(row["role"] != "learner" for row in self.json("master", "ls")) == 3)

    def start(self, program: str, number: int, machine: Machine, address: str, *options: str) -> None:
        name = f"{program}-{number}"
        command = [*machine.enter, self.programs / program, "--data", name, "--listen", address, *options]
        self.daemons.start(name, command, ready="event=ready")

    def invite(self, role: str, name: str) -> str:
        return self.cli("key", "invite", "--role", role, "--name", name).strip()

    def cli(self, *words: object, keep_output: bool = True) -> str:
        return run([*self.client.enter, self.programs / "gfs-cli", *self.options, *words], keep_output)

    def json(self, *words: object) -> list[Any]:
        return [json.loads(line) for line in self.cli("--json", *words).splitlines()]
