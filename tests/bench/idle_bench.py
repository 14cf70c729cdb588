"""The memory of idle daemons, and the time from their start to their first answer. Prints a table; asserts nothing.

  GFS_BIN=/usr/bin python3 tests/bench/idle_bench.py [--idle 45]

The daemons have keys and the environment of the package's services. An answer is 200 for /readyz: a master leads, a
chunkserver is registered. Measure the programs of the package, installed or unpacked: the kernel maps a file that the
linker has just written in larger pieces.
"""

import argparse
import contextlib
import os
import re
import signal
import statistics
import sys
import time
from pathlib import Path
from unittest import mock

sys.path.append(str(Path(__file__).parents[1] / "monitoring"))
from watching import address_of, get, harness  # noqa: E402


def start(daemon: harness.Daemon, *extra: str) -> float:
    """Milliseconds until it answers."""
    unit = Path(harness.SOURCE, "debian/units", Path(daemon.arguments[0]).name + ".service").read_text()
    with mock.patch.dict(os.environ, re.findall(r"^Environment=(\w+)=(.*)", unit, re.M)):
        began = time.monotonic()
        daemon.start(extra)
    while time.monotonic() < began + 30:
        with contextlib.suppress(OSError):
            if get(address_of(daemon), "/readyz")[0] == 200:
                return (time.monotonic() - began) * 1000
        time.sleep(0.002)
    raise TimeoutError(daemon.log())


def show_memory(when: str, daemons: list[harness.Daemon]) -> None:
    for daemon in daemons:
        text = Path(f"/proc/{daemon.process.pid}/status").read_text()
        mib = {name: int(size) / 1024 for name, size in re.findall(r"(\w+):\s+(\d+) kB", text)}
        print(f"{daemon.name}, {when}: {mib['VmRSS']:.1f} MiB resident, {mib['RssAnon']:.1f} of its own")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--idle", type=int, default=45, help="seconds")
    idle = parser.parse_args().idle
    with contextlib.closing(harness.Cluster()) as cluster:
        os.environ["GFS_KEY"] = f"{cluster.root}/master/admin.key"
        print(f"master, first start: {start(cluster.master, '--format', '--keys'):.0f} ms")
        for one in cluster.chunkservers:
            token = cluster.cli("key", "invite", "--role", "chunkserver", "--name", one.name).stdout.decode().strip()
            print(f"{one.name}, first start: {start(one, '--join', token):.0f} ms")
        two = [cluster.chunkservers[0], cluster.master]
        time.sleep(idle)
        show_memory("idle", two)
        cluster.cli("bench", "read", "--size", "256MiB", "--count", "1")
        show_memory("after 256 MiB in and out", two)
        time.sleep(idle)
        show_memory("idle again", two)
        for one in two:
            took = []
            for _ in range(9):
                one.kill(signal.SIGTERM)
                took.append(start(one))
            print(f"{one.name}, later starts: {statistics.median(took):.0f} ms ({min(took):.0f} to {max(took):.0f})")


if __name__ == "__main__":
    main()
