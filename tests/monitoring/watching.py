"""What the tests of monitoring share: a daemon's HTTP, a receiver of POSTs, more masters."""

import http.server
import json
import os
import re
import ssl
import sys
import threading
import unittest
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
import harness  # noqa: E402

os.environ["no_proxy"] = "127.0.0.1,localhost"


def address_of(daemon: harness.Daemon) -> str:
    return str(daemon.arguments[daemon.arguments.index("--listen") + 1])


def url_of(address: str) -> str:
    """Returns a node's HTTP address, from its control address."""
    host, port = address.removeprefix("tcp://").rsplit(":", 1)
    return f"http://{host}:{int(port) + 4}"


def get(address: str, path: str, token: str = "") -> tuple[int, str]:
    """Returns the status and the body. `address` is the node's control address."""
    request = urllib.request.Request(url_of(address) + path)
    if token:
        request.add_header("Authorization", f"Bearer {token}")
    try:
        with urllib.request.urlopen(request, timeout=20) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def view(address: str, path: str, token: str = "") -> tuple[int, str]:
    """Like get(), for what only a leader can answer. Waits out an election, which a busy machine can cause."""
    status, body = harness.wait_for(f"a leader's {path}", lambda: (one := get(address, path, token))[0] != 503 and one)
    return status, body


def value(metrics: str, series: str) -> float:
    found = re.search(rf"^{re.escape(series)} (\S+)$", metrics, re.MULTILINE)
    assert found is not None, f"{series} is not there"
    return float(found[1])


def metric(daemon: harness.Daemon, series: str) -> float:
    return value(get(address_of(daemon), "/metrics")[1], series)


def start_cluster(test: unittest.TestCase, **settings: Any) -> harness.Cluster:
    cluster = harness.Cluster(**settings)
    test.addCleanup(cluster.close)
    return cluster.format_and_start()


def add_master(test: unittest.TestCase, cluster: harness.Cluster, how: str = "--join") -> harness.Daemon:
    """Starts another master with the first master's settings. With --follow, it is a shadow."""
    port = harness.free_ports(10)
    daemon = harness.Daemon(f"master-{port}", [
        harness.program("gfs-master"), "--data", f"{cluster.root}/master-{port}", "--listen", f"tcp://127.0.0.1:{port}",
        "--config", f"{cluster.root}/master.toml", how, cluster.address], cluster.root)
    test.addCleanup(daemon.kill)
    daemon.start().wait_ready()
    harness.wait_for("its HTTP", lambda: "event=http" in daemon.log() and get(address_of(daemon), "/readyz")[0] == 200)
    harness.wait_for("its vote", lambda: all(one["role"] != "learner" for one in cluster.json("master", "ls")))
    return daemon


def start_machines(test: unittest.TestCase, network: str = "", settings: str = "") -> harness.Cluster:
    """Starts pi1 by hand, and pi2 and pi3 with a machine's token. Each has a master and a chunkserver, with keys.

    With a `network` such as "10.0.0", they have the hosts 1 to 3 in it and the usual ports."""
    cluster = harness.Cluster(0, master_settings=settings, keys=True)
    test.addCleanup(cluster.close)
    cluster.master, *cluster.other_masters = (
        cluster.new_master(f"pi{number}-master", network and f"tcp://{network}.{number}:7500") for number in (1, 2, 3))
    cluster.address = ",".join(master.address for master in cluster.masters)
    cluster.master.start(["--format", "--keys"]).wait_ready()
    cluster.keep_admin_key()
    tokens = [cluster.invite("chunkserver", "pi1")]
    tokens += [cluster.cli("machine", "invite", name, "--master").stdout.decode().strip() for name in ("pi2", "pi3")]
    for number, (master, token) in enumerate(zip(cluster.masters, tokens), 1):
        server = cluster.new_chunkserver(f"pi{number}", network and f"tcp://{network}.{number}:7510", f"pi{number}")
        server.arguments += ["--name", server.name]
        cluster.chunkservers.append(server.start(["--join", token]))
        if not master.running():
            master.start(["--join", token])
    cluster.wait_whole()
    return cluster


def kill_leading_machine(cluster: harness.Cluster) -> tuple[harness.Daemon, harness.Daemon]:
    """Returns its master and its chunkserver."""
    master = cluster.leader()
    server = cluster.chunkservers[cluster.masters.index(master)]
    master.kill()
    server.kill()
    return master, server


class Receiver:
    """A webhook or a collector of spans: keeps the JSON that it has accepted."""

    def __init__(self, test: unittest.TestCase, tls: ssl.SSLContext | None = None) -> None:
        self.bodies: list[Any] = []
        self.status = 202
        receiver = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body, status = self.rfile.read(int(self.headers["Content-Length"])), receiver.status
                if status == 202 and self.headers["Content-Type"] == "application/json":
                    receiver.bodies.append(json.loads(body))
                self.send_response(status)
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        if tls is not None:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        test.addCleanup(server.server_close)
        test.addCleanup(server.shutdown)
        self.address = f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}/"
