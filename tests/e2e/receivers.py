"""Receivers for `--to` on loopback: a webhook in this process, and Mosquitto with a subscriber."""

import contextlib
import http.server
import json
import os
import shutil
import signal
import socket
import ssl
import subprocess
import threading
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness import Daemon, free_ports

MOSQUITTO = shutil.which("mosquitto", path=f"{os.environ['PATH']}:/usr/sbin") or "mosquitto"


def listens(port: int) -> bool:
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)):
        return True
    return False


def make_certificate(directory: str, name: str, subject: str = "IP:127.0.0.1") -> tuple[str, str]:
    """Returns the files of a self-signed certificate, which is its own authority, and of its key."""
    certificate, key = f"{directory}/{name}.pem", f"{directory}/{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", f"/CN={name}", "-addext", f"subjectAltName={subject}", "-keyout", key,
                    "-out", certificate], check=True, capture_output=True)
    return certificate, key


@dataclass
class Request:
    target: str
    headers: dict[str, str]  # with names in lower case
    body: Any
    client_port: int


class Webhook:
    """`answer` returns the status for a request. It may block."""

    def __init__(self, certificate: tuple[str, str] | None = None) -> None:
        self.port = free_ports(1)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.port}"
        self.certificate = certificate
        self.answer: Callable[[Request], int] = lambda request: 204
        self.requests: list[Request] = []
        self.connections: list[socket.socket] = []
        self.start()

    def start(self) -> None:
        webhook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def handle(self) -> None:
                webhook.connections.append(self.connection)
                with contextlib.suppress(OSError):
                    super().handle()

            def do_POST(self) -> None:
                length = int(self.headers["Content-Length"] or 0)
                body = self.rfile.read(length)
                if not body or len(body) < length:
                    raise ConnectionResetError
                headers = {name.lower(): value for name, value in self.headers.items()}
                request = Request(self.path, headers, json.loads(body), self.client_address[1])
                webhook.requests.append(request)
                self.wfile.write(b"HTTP/1.1 %d Status\r\nLocation: /moved\r\nContent-Length: 0\r\n\r\n"
                                 % webhook.answer(request))

            def log_message(self, *arguments: Any) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Handler)
        if self.certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*self.certificate)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, args=[0.02], daemon=True).start()

    def stop(self) -> None:
        self.server.shutdown()
        self.server.server_close()
        while self.connections:
            with contextlib.suppress(OSError):
                self.connections.pop().shutdown(socket.SHUT_RDWR)

    close = stop

    def received(self, target: str) -> list[Any]:
        return [request.body for request in self.requests if request.target == target]


class Broker:
    """`port` is open to all. `settings` may add a listener at `other_port`, which it names as {port}."""

    def __init__(self, directory: str, settings: str = "") -> None:
        self.port = free_ports(2)
        self.other_port = self.port + 1
        self.url = f"mqtt://127.0.0.1:{self.port}"
        self.output = Path(directory, "received")
        self.messages: list[tuple[str, Any]] = []
        self.offset = 0
        Path(directory, "mosquitto.conf").write_text(
            f"per_listener_settings true\nuser root\nmax_queued_messages 0\npersistence true\n"
            f"persistence_location {directory}/\nlistener {self.port} 127.0.0.1\nallow_anonymous true\n"
            + settings.format(port=self.other_port), encoding="utf-8")
        self.daemon = Daemon("mosquitto", [MOSQUITTO, "-c", f"{directory}/mosquitto.conf"], directory)
        self.start()
        subscribe = f"mosquitto_sub -h 127.0.0.1 -p {self.port} -q 1 -t # -c -i test -v".split()
        subprocess.run([*subscribe, "-E"], check=True, timeout=60)  # creates the persistent session
        with self.output.open("wb") as output:
            self.subscriber = subprocess.Popen(subscribe, stdout=output)

    def start(self) -> None:
        self.daemon.start()
        self.daemon.wait_until("to listen", lambda: listens(self.port), 30)

    def stop(self) -> None:
        self.daemon.kill(signal.SIGTERM)  # SIGKILL would lose the messages that the broker has acknowledged

    def close(self) -> None:
        self.subscriber.kill()
        self.subscriber.wait()
        self.daemon.kill()

    def received(self, topic: str) -> list[Any]:
        with self.output.open("rb") as output:
            output.seek(self.offset)
            for line in output.read().split(b"\n")[:-1]:
                self.offset += len(line) + 1
                name, _, body = line.decode().partition(" ")
                if body:  # a payload may end with a line break of its own
                    self.messages.append((name, json.loads(body)))
        return [body for name, body in self.messages if name == topic]
