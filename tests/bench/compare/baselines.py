"""What the disk and the network achieve without a storage system. As a program, it is one link of a TCP chain:

  baselines.py send FILE NEXT    sends a file to the address NEXT, and exits when the last link has all of it
  baselines.py relay [NEXT]      accepts one connection, and forwards its bytes to NEXT or discards them
"""

import socket
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

import measure
from far_network import FarNetwork, Machine
from measure import TURN, Daemons, Samples
from workload import FAR_ROUND_TRIP, MIB, Workload

PORT = 7700


def direct_io(work: Workload, directory: Path) -> Samples:
    """Three copies are written at once, and one is read."""

    def write() -> None:
        copies = [subprocess.Popen(["dd", f"if={work.piece}", f"of={directory}/{turn}-{number}", "bs=1M",
                                    "oflag=direct", "conv=fsync", "status=none"]) for number in range(3)]
        if any([copy.wait() for copy in copies]):
            raise measure.Failed("dd could not write with O_DIRECT")

    for turn in range(work.turns if "large" in work.jobs else 0):
        yield TURN
        yield from measure.per_gib(write, work.piece_size, measure.WRITE_CPU, measure.WRITE_TIME)
        read = ["dd", f"if={directory}/{turn}-0", "of=/dev/null", "bs=1M", "iflag=direct"]
        yield from measure.per_gib(lambda: measure.run(read), work.piece_size, measure.READ_CPU, measure.READ_TIME)


def tcp_chain(work: Workload, directory: Path) -> Samples:
    """Three connections in a row stand for a put, and a single one for a get."""

    def rate(sender: Machine, chain: Sequence[Machine]) -> float:
        with Daemons(directory) as daemons:
            for i, machine in enumerate(chain):
                following = [one.address for one in chain[i + 1:i + 2]]
                link = [*machine.enter, sys.executable, __file__, "relay", *following]
                daemons.start(f"relay-{i}", link, ready="listening")
            command = [*sender.enter, sys.executable, __file__, "send", work.large, chain[0].address]
            return work.size / MIB / measure.seconds_of(lambda: measure.run(command))

    if "far" in work.jobs:
        with FarNetwork(work.delay_line) as network:
            network.set_round_trip(FAR_ROUND_TRIP)
            yield measure.FAR_PUT, rate(network.client, network.servers)
            yield measure.FAR_GET, rate(network.servers[0], [network.client])


def finish(connection: socket.socket) -> None:
    connection.shutdown(socket.SHUT_WR)
    connection.recv(1)  # the other end closes when the rest of the chain has everything


def send(path: str, following: str) -> None:
    with socket.create_connection((following, PORT)) as connection, open(path, "rb") as file:
        connection.sendfile(file)
        finish(connection)


def relay(following: str = "") -> None:
    listener = socket.create_server(("", PORT))
    print("listening", flush=True)
    source, _ = listener.accept()
    target = socket.create_connection((following, PORT)) if following else None
    buffer = memoryview(bytearray(MIB))
    while size := source.recv_into(buffer):
        if target:
            target.sendall(buffer[:size])
    if target:
        finish(target)


if __name__ == "__main__":
    if sys.argv[1] == "send":
        send(*sys.argv[2:])
    else:
        relay(*sys.argv[2:])
