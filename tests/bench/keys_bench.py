"""Measures the cost of keys: the same work with and without them, and a master under load from unauthorized
connections. Prints a table; asserts nothing.

  python3 tests/bench/keys_bench.py [--names 40000] [--size 1GiB]

All processes are on this machine, and the strangers are sockets of this program at the master that it has started. CPU
time is that of all processes, clients and servers.
"""

import argparse
import json
import os
import resource
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import zmq

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
sys.path.append(str(Path(__file__).parents[2] / "examples/python"))
import harness  # noqa: E402
from gfs_client import Client  # noqa: E402
from small_files_bench import cpu_seconds  # noqa: E402

SILENT, WRONG = 400, 1000  # unauthorized connections: idle, and with a wrong key


class Cluster:
    """A master and three chunkservers."""

    def __init__(self, root: Path, keys: bool) -> None:
        self.root = root
        self.daemons: list[harness.Daemon] = []
        root.mkdir()
        base = harness.free_ports(50)
        self.address = f"tcp://127.0.0.1:{base}"
        self.key = str(root / "master/admin.key") if keys else ""
        self.start("master", "gfs-master", base, "--format", *["--keys"][:keys])
        for number in range(1, 4):
            more = ["--master", self.address]
            if keys:
                more = ["--join", self.cli("key", "invite", "--role", "chunkserver", "--name", f"cs{number}").strip()]
            self.start(f"cs{number}", "gfs-chunkserver", base + 10 * number, "--rack", f"r{number}", *more)
        harness.wait_for("three servers", lambda: json.loads(self.cli("--json", "status"))["servers"]["up"] == 3)

    def start(self, name: str, program: str, port: int, *more: str) -> None:
        daemon = harness.Daemon(name, [harness.program(program), "--data", f"{self.root}/{name}", "--listen",
                                       f"tcp://127.0.0.1:{port}", *more], str(self.root))
        self.daemons.append(daemon.start().wait_ready())

    def cli(self, *words: str) -> str:
        environment = dict(os.environ, GFS_KEY=self.key, GFS_MASTER=self.address, HOME=str(self.root))
        done = subprocess.run([harness.program("gfs-cli"), *words], env=environment, capture_output=True, text=True,
                              check=True, timeout=600)
        return done.stdout

    def close(self) -> None:
        for daemon in self.daemons:
            daemon.kill()


def stats(client: Any, seconds: float) -> str:
    """The latency of `stat` as one client sees it."""
    took = []
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        began = time.perf_counter()
        client.stat("/")
        took.append((time.perf_counter() - began) * 1000)
    return f"p50 {statistics.median(took):.2f} ms, p99 {statistics.quantiles(took, n=100)[98]:.2f} ms"


def crowd(cluster: Cluster) -> None:
    """Loads the master with idle connections, and with clients that keep reconnecting with a wrong key."""
    port = int(cluster.address.rsplit(":", 1)[1])
    master = cluster.daemons[0]
    with Client(key=cluster.key) as client:
        assert client.keys
        print(f"stat alone: {stats(client, 3)}; the master has {master.resident_kib() // 1024} MiB")
        silent = [socket.create_connection(("127.0.0.1", port)) for _ in range(SILENT)]
        context: zmq.Context[Any] = zmq.Context()
        context.max_sockets = WRONG + 10
        wrong = [context.socket(zmq.DEALER) for _ in range(WRONG)]
        public, secret = zmq.curve_keypair()
        for one in wrong:
            one.linger, one.reconnect_ivl, one.reconnect_ivl_max = 0, 500, 2000
            one.curve_publickey, one.curve_secretkey = public, secret
            one.curve_serverkey = client.keys.at[cluster.address]
            one.connect(cluster.address)
        print(f"stat beside {SILENT} silent connections and {WRONG} with a wrong key: {stats(client, 10)}; the master "
              f"has {master.resident_kib() // 1024} MiB")
        for one in [*silent, *wrong]:
            one.close()
        context.term()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--names", default="40000")
    parser.add_argument("--size", default="1GiB")
    chosen = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    root = Path(tempfile.mkdtemp(prefix="gfs-bench-"))
    clusters = {}
    try:
        for name in ("open", "keys"):
            clusters[name] = Cluster(root / name, name == "keys")
        for turn in range(3):
            for name, cluster in clusters.items():
                print(f"{name}: {cluster.cli('bench', 'meta', '--count', chosen.names, '--in-flight', '64').strip()}")
        for name, cluster in clusters.items():
            before, began = cpu_seconds(), time.monotonic()
            cluster.cli("bench", "write", "--size", chosen.size, "--count", "1")
            print(f"{name}: {chosen.size} with three replicas took {time.monotonic() - began:.1f} s and "
                  f"{cpu_seconds() - before:.1f} s of CPU time")
        for name, cluster in clusters.items():
            took = []
            for _ in range(50):
                with Client(cluster.address, key=cluster.key or None) as client:
                    began = time.perf_counter()
                    client.stat("/")
                    took.append((time.perf_counter() - began) * 1000)
            print(f"{name}: a connection and its first answer take {statistics.median(took):.1f} ms")
        crowd(clusters["keys"])
    finally:
        for cluster in clusters.values():
            cluster.close()
        shutil.rmtree(root, ignore_errors=True)


if __name__ == "__main__":
    main()
