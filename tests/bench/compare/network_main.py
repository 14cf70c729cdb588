"""Measures one build of gfs on limited links. `scripts/bench --only network` runs this, and ../README.md describes it.

Each measurement has a new cluster with its data in memory. All of it happens in network, mount and process namespaces
that end with this program, so it needs root. The exit status is 2 if gfs has failed.
"""

import argparse
import os
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[2] / "e2e"))
import launch  # noqa: E402
import network_report  # noqa: E402
from measure import Failed  # noqa: E402
from network_latency import LOADS, Latency, measure_latency  # noqa: E402
from network_systems import Gfs, MooseFs, System  # noqa: E402
from network_testbed import Setup, new_testbed  # noqa: E402
from network_throughput import PLANS, Throughput, measure_throughput  # noqa: E402

OPERATIONS = (*PLANS, *LOADS)
CLIENTS_MAX = 200  # all machines share one /24 network
PAPER = {operation: [1, 4, 8, 16] for operation in PLANS}
# For each setup (servers x Mbit/s), its operations with the numbers of clients that cause the load.
SETUPS = {"16x8": PAPER,
          "3x100": PAPER | {"idle": [0], "uploads": [16], "repair": [0]},
          "3x20": {"idle": [0], "uploads": [6]},
          "3x8": {"idle": [0], "repair": [0]}}
PEER_SETUP = "3x100"


class Cell(NamedTuple):
    setup: str
    system: str
    operation: str
    clients: int

    def __str__(self) -> str:
        return "-".join(str(part) for part in self if part)


def cells(options: argparse.Namespace) -> Iterator[Cell]:
    for setup in options.setups:
        for operation in options.operations:
            counts = SETUPS[setup].get(operation, [])
            for clients in options.clients if options.clients and any(counts) else counts:
                yield Cell(setup, Gfs.name, operation, clients)
                if setup == PEER_SETUP and operation in PLANS and not options.no_peers:
                    yield Cell(setup, MooseFs.name, operation, clients)


def measure_cell(cell: Cell, options: argparse.Namespace) -> Throughput | Latency:
    setup, programs = Setup(*map(int, cell.setup.split("x"))), options.programs.resolve()
    logs = options.logs / str(cell) if options.logs else None
    with new_testbed(setup, options.congestion_control, options.inside, logs) as testbed:
        if cell.operation in LOADS:
            return measure_latency(testbed, programs, cell.operation, cell.clients, options.seconds)
        machines = testbed.add_machines(cell.clients)
        is_gfs = cell.system == Gfs.name
        system: System = Gfs(testbed, programs, testbed.servers) if is_gfs else MooseFs(testbed, machines)
        return measure_throughput(system, cell.operation, machines, options.seconds)


def measure_all(options: argparse.Namespace) -> int:
    launch.use_home(options.inside)
    if not options.no_peers and not (shutil.which("mfsmaster") and os.path.exists("/dev/fuse")):
        print("MooseFS is not measured: it needs its Debian packages and /dev/fuse", file=sys.stderr)
        options.no_peers = True
    results, failed_systems = [], set()
    for cell in cells(options):
        try:
            results.append(measure_cell(cell, options))
            print(network_report.progress(results[-1]), file=sys.stderr)
            if results[-1].errors:
                failed_systems.add(cell.system)
        except (Failed, OSError) as error:
            print(f"FAILED: {cell}: {error}", file=sys.stderr)
            failed_systems.add(cell.system)
    print(f"{os.cpu_count()} cores, TCP {options.congestion_control}, data for {options.seconds} s at the limit\n")
    print(network_report.tables(results))
    if options.plot and (throughputs := [one for one in results if isinstance(one, Throughput)]):
        network_report.plot(throughputs, options.plot)
    return 2 if Gfs.name in failed_systems else 0


def client_counts(text: str) -> list[int]:
    counts = sorted(map(launch.positive, text.split(",")))
    if counts[-1] > CLIENTS_MAX:
        raise argparse.ArgumentTypeError(f"the maximum is {CLIENTS_MAX}")
    return counts


def main() -> int:
    algorithms = Path("/proc/sys/net/ipv4/tcp_available_congestion_control").read_text().split()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path, help="the directory of the programs to measure")
    parser.add_argument("--setups", type=launch.some_of(SETUPS), default=list(SETUPS),
                        help=f"some of {','.join(SETUPS)} (servers x Mbit/s)")
    parser.add_argument("--operations", type=launch.some_of(OPERATIONS), default=OPERATIONS,
                        help=f"some of {','.join(OPERATIONS)}; the last three time a small put under that load")
    parser.add_argument("--clients", type=client_counts, help="the numbers of clients or uploaders, such as 1,16")
    parser.add_argument("--seconds", type=launch.positive, default=22,
                        help="how long a measurement takes at the network's limit (default %(default)s)")
    parser.add_argument("--congestion-control", choices=algorithms, default="cubic",
                        help="the TCP algorithm of all machines (default %(default)s)")
    parser.add_argument("--logs", type=Path, help="keep the logs of each measurement below this directory")
    parser.add_argument("--no-peers", action="store_true", help="leave out MooseFS")
    parser.add_argument("--plot", type=Path, help="write a plot of the throughputs to this PNG or SVG file")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)  # the data directory, once in the namespaces
    options = parser.parse_args()
    if not (options.programs / "gfs-cli").exists():
        parser.error(f"there is no gfs-cli in {options.programs}")
    if not list(cells(options)):
        parser.error("these setups have none of these operations; tests/bench/README.md lists the combinations")
    return measure_all(options) if options.inside else launch.restart_inside(parser)


if __name__ == "__main__":
    sys.exit(main())
