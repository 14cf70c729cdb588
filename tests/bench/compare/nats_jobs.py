"""Three nodes of NATS JetStream with a work queue of three replicas, and their default settings. They use no TLS, and
acknowledge a message before it is synced."""

import contextlib
import json
import queue
import socket
import threading
import uuid
from pathlib import Path
from typing import Any

import measure
from measure import Daemons, Failed, Samples, wait_for
from queue_jobs import JOBS, cpu_per_job, median_latency
from workload import Workload


class Connection:
    """The part of the NATS protocol that requests and their replies need."""

    def __init__(self, node: int, timeout: float | None = 5) -> None:
        self.socket = socket.create_connection(("127.0.0.1", 4222 + node), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.inbox = f"inbox.{uuid.uuid4().hex}"
        self.socket.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {self.inbox} 1\r\n'.encode())

    def publish(self, subject: str, body: str, reply: str = "") -> None:
        self.socket.sendall(f"PUB {subject} {reply} {len(body)}\r\n{body}\r\n".encode())

    def request(self, subject: str, body: str) -> tuple[str, bytes]:
        """Returns the subject for an acknowledgement of the reply, and its body."""
        self.publish(subject, body, self.inbox)
        while words := self.input.readline().decode().split():
            if words[0] == "PING":
                self.socket.sendall(b"PONG\r\n")
            elif words[0] == "MSG":
                return words[3], self.input.read(int(words[-1]) + 2)
        raise Failed("NATS has closed the connection")

    def call(self, subject: str, body: Any) -> bool:
        if "error" in (reply := json.loads(self.request(subject, json.dumps(body))[1])):
            raise Failed(f"{subject}: {reply}")
        return True


def work_on(name: str, node: int, received: "queue.SimpleQueue[bytes]") -> None:
    with contextlib.suppress(Failed, OSError):  # it ends with the servers
        connection = Connection(node, None)
        while True:
            acknowledgement, body = connection.request(f"$JS.API.CONSUMER.MSG.NEXT.{name}.workers", "1")
            received.put(body)
            connection.publish(acknowledgement, "+ACK")


def start_queue(name: str, workers: int) -> "queue.SimpleQueue[bytes]":
    stream = {"name": name, "subjects": [name], "retention": "workqueue", "storage": "file", "num_replicas": 3}
    consumer = {"stream_name": name, "config": {"durable_name": "workers", "ack_policy": "explicit"}}
    wait_for("a stream", lambda: Connection(0).call(f"$JS.API.STREAM.CREATE.{name}", stream))
    wait_for("a consumer", lambda: Connection(0).call(f"$JS.API.CONSUMER.DURABLE.CREATE.{name}.workers", consumer))
    received: queue.SimpleQueue[bytes] = queue.SimpleQueue()
    for number in range(workers):
        threading.Thread(target=work_on, args=(name, number % 3, received), daemon=True).start()
    return received


def start_nodes(daemons: Daemons) -> None:
    routes = ",".join(f"nats://127.0.0.1:{6222 + node}" for node in range(3))
    for node in range(3):
        daemons.start(f"nats-{node}", ["nats-server", "--jetstream", "--store_dir", f"store-{node}", "--name",
                                       f"n{node}", "--addr", "127.0.0.1", "--port", 4222 + node, "--cluster_name",
                                       "bench", "--cluster", f"nats://127.0.0.1:{6222 + node}", "--routes", routes],
                      ready="Server is ready")


def nats(work: Workload, directory: Path) -> Samples:
    if "queue" not in work.jobs:
        return
    with Daemons(directory) as daemons:
        start_nodes(daemons)
        received, producer = start_queue("latency", 1), Connection(0)
        yield measure.JOB_LATENCY, median_latency(lambda number: producer.publish("latency", str(number)),
                                                  lambda: received.get(timeout=30))
        for workers, metric in measure.RECORD_JOB_CPU.items():
            received = start_queue(name := f"jobs{workers}", workers)
            yield metric, cpu_per_job(daemons.processes, lambda number: producer.call(name, number))
            if received.qsize() < JOBS:
                raise Failed(f"the workers have got only {received.qsize()} of {JOBS} jobs")
