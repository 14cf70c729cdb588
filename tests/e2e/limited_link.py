"""Limits the link of a machine of boards.py in both directions, and counts its bytes."""

import subprocess
from pathlib import Path

from boards import NETWORK, Board, ip


def set_congestion_control(algorithm: str, board: Board | None = None) -> None:
    """Sets the TCP algorithm for new connections of a machine, or of the programs that run on the switch."""
    ip("route", "replace", f"{NETWORK}.0/24", "dev", "eth0" if board else "switch", "congctl", algorithm, board=board)


class LimitedLink:
    """The link has no limit at first. The congestion control applies to connections that are opened later."""

    def __init__(self, board: Board, congestion_control: str) -> None:
        self.board = board
        set_congestion_control(congestion_control, board)

    def limit(self, mbit: int) -> None:
        """Each direction drops packets when its queue holds 128 KiB plus 100 ms of traffic."""
        self._change_queues("replace", "tbf", "rate", f"{mbit}mbit", "burst", "128k", "latency", "100ms")

    def remove_limit(self) -> None:
        self._change_queues("delete")

    def sent(self) -> int:
        """Returns the bytes that have left the machine, including those that the switch has dropped since."""
        return self._port_counters()[0]

    def received(self) -> int:
        return self._port_counters()[8]

    def _change_queues(self, action: str, *queue: str) -> None:
        for enter, device in (([], self.board.port), (self.board.enter, "eth0")):
            subprocess.run([*enter, "tc", "qdisc", action, "dev", device, "root", *queue], check=True)

    def _port_counters(self) -> list[int]:
        rows = map(str.split, Path("/proc/net/dev").read_text().splitlines())
        return next(list(map(int, counters)) for name, *counters in rows if name == f"{self.board.port}:")
