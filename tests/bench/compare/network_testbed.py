"""The machines of one measurement on limited links, and the processes that run on them."""

import contextlib
import os
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import boards
from far_network import Machine
from limited_link import LimitedLink
from measure import Daemons, run

COPIES = 3


@dataclass(frozen=True)
class Setup:
    servers: int
    mbit: int

    def __str__(self) -> str:
        return f"{self.servers} servers at {self.mbit} Mbit/s"

    @property
    def link_rate(self) -> float:
        """The bytes per second of one link in one direction, including headers."""
        return self.mbit * 1e6 / 8

    def limit(self, operation: str, clients: int) -> float:
        """Returns the bytes per second that the links allow all clients together. ../README.md explains it."""
        server_links = {"read": self.servers, "write": self.servers / COPIES, "append": 1}[operation]
        return min(clients, server_links) * self.link_rate


class Client:
    """A command that runs in the background. Its output is discarded, and its errors go to `log`."""

    def __init__(self, command: Sequence[object], source: Path, log: Path) -> None:
        self.log = log
        with source.open("rb") as stdin, log.open("wb") as stderr:
            self.process = subprocess.Popen(list(map(str, command)), stdin=stdin, stdout=subprocess.DEVNULL,
                                            stderr=stderr)

    def error(self) -> str:
        """Returns an empty text unless the command has exited with an error."""
        if not self.process.poll():
            return ""
        return f"status {self.process.returncode}: {' '.join(self.log.read_text(errors='replace').split())[:300]}"

    def finish(self, deadline: float) -> str:
        """Waits for the command, kills it at the deadline, and returns its error."""
        while self.process.poll() is None:
            if time.monotonic() > deadline:
                self.process.kill()
                return "it was still running at the time limit"
            time.sleep(0.005)
        return self.error()


class Testbed:
    """The links have no limit until limit_links(), so that preparation is fast."""

    def __init__(self, setup: Setup, daemons: Daemons, network: boards.Network, congestion_control: str) -> None:
        self.setup, self.daemons, self.directory = setup, daemons, daemons.directory
        self.network, self.congestion_control = network, congestion_control
        self.links: dict[Machine, LimitedLink] = {}
        self.clients: list[Client] = []
        self.servers = self.add_machines(setup.servers)
        self.masters = self.servers if setup.servers == 3 else self.add_machines(3)

    def add_machines(self, count: int) -> list[Machine]:
        for _ in range(count):
            board = boards.Board(self.network, len(self.links) + 1)
            self.links[Machine(board.address, tuple(board.enter))] = LimitedLink(board, self.congestion_control)
        return list(self.links)[-count:]

    def limit_links(self) -> None:
        for link in self.links.values():
            link.limit(self.setup.mbit)

    def sent(self) -> int:
        return sum(link.sent() for link in self.links.values())

    def start_client(self, command: Sequence[object], source: Path = Path(os.devnull)) -> Client:
        self.clients.append(Client(command, source, self.directory / f"client-{len(self.clients)}.log"))
        return self.clients[-1]

    def random_file(self, name: str, size: int) -> Path:
        path = self.directory / name
        path.write_bytes(os.urandom(size))
        return path

    def random_files(self, count: int, size: int) -> Path:
        """Returns a directory of equal files, whose names are the numbers from 0."""
        original, directory = self.random_file("original", size), self.directory / "files"
        directory.mkdir()
        for number in range(count):
            (directory / str(number)).hardlink_to(original)
        return directory


@contextlib.contextmanager
def new_testbed(setup: Setup, congestion_control: str, directory: Path, logs: Path | None) -> Iterator[Testbed]:
    """Keeps all data in a tmpfs on `directory`. At the end, the logs are copied to `logs`."""
    run(["mount", "-t", "tmpfs", "-o", "size=75%", "tmpfs", directory])
    clients: list[Client] = []
    try:
        with contextlib.closing(boards.Network(directory)) as network, Daemons(directory) as daemons:
            testbed = Testbed(setup, daemons, network, congestion_control)
            clients = testbed.clients
            yield testbed
    finally:
        for client in clients:  # after the daemons, because a process that waits for a mount may be unable to exit
            client.process.kill()
            client.process.wait()
        if logs:
            logs.mkdir(parents=True, exist_ok=True)
            for log in directory.glob("*.log"):
                shutil.copy(log, logs)
        run(["umount", "--lazy", directory])  # this includes the mounts below it
