#!/usr/bin/env python3
"""Publishes the events of a directory to NATS JetStream, on the subjects PREFIX.KIND, such as gfs.file.removed.

    nats_bridge.py --nats 127.0.0.1:4222 --cursor nats /cameras

It creates the stream if there is none. The cursor advances only after JetStream has stored an event. Each message has
the event's position as its id, so JetStream drops the repeats after a crash, within its window of two minutes. Use one
prefix for each cluster. The bridge exits if NATS fails; run it under a supervisor that starts it again.

Needs the Python package gfs (docs/guide/python.md), and $GFS_MASTER or a key. It speaks the text protocol of NATS
itself, without TLS or a login.
"""

import argparse
import json
import re
import socket
import sys
import uuid
from typing import Any

import gfs

TIMEOUT = 30  # seconds, for a reply, and between requests on an idle connection
STREAM_NOT_FOUND = 10059


class Nats:
    """A connection that makes one request at a time."""

    def __init__(self, address: str) -> None:
        host, _, port = address.rpartition(":")
        self.socket = socket.create_connection((host, int(port)), TIMEOUT)
        self.replies = self.socket.makefile("rb")
        self.inbox = f"_INBOX.{uuid.uuid4().hex}"
        options = json.dumps({"verbose": False, "headers": True, "no_responders": True})
        self.socket.sendall(f"CONNECT {options}\r\nSUB {self.inbox} 1\r\n".encode())

    def request(self, subject: str, body: Any = None, message_id: str = "") -> Any:
        """Send JSON, and return the JSON of the reply."""
        headers = ("NATS/1.0\r\n" + (f"Nats-Msg-Id: {message_id}\r\n" if message_id else "") + "\r\n").encode()
        message = headers + (b"" if body is None else json.dumps(body).encode())
        self.socket.sendall(f"HPUB {subject} {self.inbox} {len(headers)} {len(message)}\r\n".encode()
                            + message + b"\r\n")
        while line := self.replies.readline():
            if line.startswith(b"MSG"):
                return json.loads(self.replies.read(int(line.split()[-1]) + 2))
            if line.startswith(b"HMSG"):  # only a status, which says that the subject has no subscriber
                raise ConnectionError(f"JetStream is disabled, or has no stream for {subject}")
            if line.startswith(b"-ERR"):
                raise ConnectionError(line.decode(errors="replace").strip())
            if line.startswith(b"PING"):
                self.socket.sendall(b"PONG\r\n")
        raise ConnectionError("NATS has closed the connection")


def check(reply: Any) -> None:
    if "error" in reply:
        raise ConnectionError(reply["error"]["description"])


def ensure_stream(nats: Nats, name: str) -> None:
    reply = nats.request(f"$JS.API.STREAM.INFO.{name}")
    if reply.get("error", {}).get("err_code") == STREAM_NOT_FOUND:
        reply = nats.request(f"$JS.API.STREAM.CREATE.{name}", {"name": name, "subjects": [f"{name}.>"]})
    check(reply)


def main() -> None:
    parser = argparse.ArgumentParser(description="Publishes the events of a directory to NATS JetStream.")
    parser.add_argument("path")
    parser.add_argument("--nats", default="127.0.0.1:4222", help="HOST:PORT of the server")
    parser.add_argument("--prefix", default="gfs", help="the first word of the subjects, and the name of the stream")
    parser.add_argument("--cursor", default="nats", help="the cluster stores the position under this name")
    arguments = parser.parse_args()
    if not re.fullmatch(r"[^/]+:\d+", arguments.nats):
        parser.error("--nats must be HOST:PORT, such as 127.0.0.1:4222")
    if not re.fullmatch(r"[\w-]+", arguments.prefix):
        parser.error("--prefix must be one word, without dots")

    nats = Nats(arguments.nats)
    ensure_stream(nats, arguments.prefix)
    with gfs.Client() as client, client.watch(arguments.path, arguments.cursor) as events:
        while True:
            if event := events.next(TIMEOUT):
                # The path is only in the body, because a name can contain the dots and wildcards of subjects.
                check(nats.request(f"{arguments.prefix}.{event.kind}", event.fields, event.position))
                events.done(event)
            else:
                nats.request("$JS.API.INFO")  # answers the pings of the server, which closes a silent connection


if __name__ == "__main__":
    try:
        main()
    except (gfs.Error, OSError) as error:
        sys.exit(f"nats_bridge.py: {error}")
    except KeyboardInterrupt:
        pass
