"""Four machines, each in a network namespace, with links of 1 Gbit/s and an adjustable round-trip time."""

import fcntl
import os
import struct
import subprocess
from dataclasses import dataclass
from pathlib import Path

from measure import run

MBIT = 1000
MTU = 65000  # small packets would cost the delay line more CPU time than the measured programs use
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


@dataclass(frozen=True)
class Machine:
    address: str = "127.0.0.1"
    enter: tuple[str, ...] = ()  # a command that begins with these words runs on this machine


class FarNetwork:
    """Use it in a `with` block. `client` and the three `servers` are its machines."""

    def __init__(self, delay_line: Path) -> None:
        self.holders: list[subprocess.Popen[bytes]] = []
        self.descriptors: list[int] = []
        *self.servers, self.client = [self.add_machine(number) for number in range(1, 5)]
        self.line = subprocess.Popen([str(delay_line), str(MBIT), *map(str, self.descriptors)], stdin=subprocess.PIPE,
                                     pass_fds=self.descriptors, bufsize=0)

    def add_machine(self, number: int) -> Machine:
        holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; read line"], stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE)
        assert holder.stdout
        holder.stdout.readline()
        self.holders.append(holder)
        machine = Machine(f"10.78.0.{number}", ("nsenter", "--target", str(holder.pid), "--net"))
        self.descriptors.append(os.open("/dev/net/tun", os.O_RDWR))
        fcntl.ioctl(self.descriptors[-1], TUNSETIFF, struct.pack("16sH22x", b"far", IFF_TUN | IFF_NO_PI))
        run(["ip", "link", "set", "far", "netns", holder.pid])
        run([*machine.enter, "ip", "address", "add", f"{machine.address}/24", "dev", "far"])
        run([*machine.enter, "ip", "link", "set", "far", "mtu", MTU, "up"])
        run([*machine.enter, "ip", "link", "set", "lo", "up"])
        return machine

    def set_round_trip(self, seconds: float) -> None:
        assert self.line.stdin
        self.line.stdin.write(b"%d\n" % round(seconds / 2 * 1e6))

    def __enter__(self) -> "FarNetwork":
        return self

    def __exit__(self, *_: object) -> None:
        for process in (self.line, *self.holders):
            process.communicate()
        for descriptor in self.descriptors:
            os.close(descriptor)
