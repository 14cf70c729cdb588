"""Client: requests to a master and its chunkservers, repeated while that can help."""

import itertools
import os
import threading
from typing import Any, Iterable, Iterator

import zmq

from . import events, reading
from .appending import Appender
from .keys import Keys
from .offsets import with_offsets
from .pauses import LATER, Pauses
from .wire import NOBODY, Body, GfsError, Link, Request


class Links(dict[str, Link]):
    """By address. Of one thread, as a link has one question at a time: they are closed when it ends."""

    def __del__(self) -> None:
        for link in self.values():
            link.close()


class Client:

    def __init__(self, master: str = "", timeout: float = 30.0, key: str | None = None) -> None:
        """`timeout`: seconds that an operation may take, with all its tries. `key`: in a cluster with keys, the file of
        one; it says where the master is, too."""
        self.keys = Keys(key) if key else None
        self.master = master or (self.keys.master if self.keys else "")
        self.timeout = timeout
        self.context = zmq.Context()
        self.own = threading.local()
        self.cluster = NOBODY
        self.id = os.urandom(16)
        self.sequences = itertools.count(1)  # of changes: no two threads get the same
        self.chunk_size = 0

    @property
    def links(self) -> Links:
        if not hasattr(self.own, "links"):
            self.own.links = Links()
        links: Links = self.own.links
        return links

    def close(self) -> None:
        """No other thread may use the client any more."""
        for link in self.links.values():
            link.close()
        self.links.clear()
        self.context.destroy(0)

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()

    # ---- names

    def stat(self, path: str) -> Any:
        """{path, type (1 file, 2 directory), size, replicas, chunks, mtime_ms, inode, ack}"""
        return with_offsets(self.ask("master.stat", {"path": path}))

    def ls(self, path: str = "/") -> Iterator[Any]:
        """The entries of a directory by name, each as stat() returns it."""
        after = ""
        while True:
            page = self.ask("master.list", {"path": path, "after": after})
            yield from map(with_offsets, page["entries"])
            if not page["more"]:
                return
            after = page["entries"][-1]["path"].rsplit("/", 1)[1]

    def create(self, path: str, replicas: int = 0) -> Any:
        return self.change("master.create", {"path": path, "replicas": replicas})

    def make_directory(self, path: str) -> Any:
        """Makes missing parents, too. It is no error if the directory exists."""
        return self.change("master.make_directory", {"path": path, "parents": True})

    def rename(self, source: str, target: str, replace: bool = False) -> Any:
        return with_offsets(self.change("master.rename", {"source": source, "target": target, "replace": replace}))

    def remove(self, path: str, recursive: bool = False) -> Any:
        return self.change("master.remove", {"path": path, "recursive": recursive})

    # ---- bytes

    def read(self, path: str, offset: int | None = None, size: int | None = None) -> bytes:
        """Bytes from `offset` or the first one that is kept, to the end if `size` is None. Holes are zeros."""
        info = self.stat(path)
        return reading.read(self, info, info["begin"] if offset is None else offset, size)

    def records(self, path: str, offset: int = 0, end: int | None = None) -> Iterator[reading.Record]:
        """The records that begin in [offset, end), in order; to the present end of the file if `end` is None."""
        return reading.records(self, self.stat(path), offset, end)

    def appender(self, path: str) -> Appender:
        """An Appender to the file, which is created if it does not exist."""
        try:
            info = self.create(path)
        except GfsError as error:
            if error.code != "already_exists":
                raise
            info = self.stat(path)
        return Appender(self, info)

    # ---- events

    def subscribe(self, path: str = "", kinds: Iterable[str] = (), **settings: Any) -> events.Subscription:
        """Events in order, none missed. Subscription describes the settings."""
        return events.Subscription(self, path, kinds, **settings)

    def notices(self, *prefixes: str, address: str | None = None,
                silence: float | None = None) -> Iterator[tuple[str, events.Event]]:
        """(topic, event) of what the master, or the server at `address`, publishes from now on. May be lost."""
        return events.notices(self.context, address or self.master, prefixes, silence, self.keys)

    # ---- requests

    def call(self, address: str, kind: str, body: Body, payload: bytes = b"", request: Request | None = None,
             seconds: float = 5.0, ticket: str = "") -> tuple[Any, bytes]:
        """Sends one request once. Returns the reply's body and payload. `ticket`: of the layout, for a chunk."""
        link = self.links.get(address)
        if link is None:
            if self.keys and address not in self.keys.at:
                self.keys.learn(self.call(self.master, "key.watch", {})[0]["keys"])
            link = self.links[address] = Link(self.context, address, self.keys)
        try:
            return link.ask(self.cluster, kind, body, payload, request or [NOBODY, 0], seconds, ticket)
        except GfsError as error:
            if error.code in ("unreachable", "lost_link", "deadline", "malformed"):
                link.close()
                del self.links[address]
            raise

    def ask(self, kind: str, body: Body, request: Request | None = None, seconds: float = 5.0) -> Any:
        """Asks the master, repeatedly if necessary, until the timeout. Returns the reply's body."""
        return self.ask_with_payload(kind, body, request, seconds)[0]

    def ask_with_payload(self, kind: str, body: Body, request: Request | None = None,
                         seconds: float = 5.0) -> tuple[Any, bytes]:
        pauses = Pauses(self.timeout)
        unknown: GfsError | None = None  # the first error after which a change may have been made
        while True:
            try:
                if self.cluster == NOBODY:
                    hello, _ = self.call(self.master, "hello", {"program": "gfs_client.py"})
                    self.chunk_size, self.cluster = hello["chunk_size"], hello["cluster"]  # the one that is asked last
                return self.call(self.master, kind, body, request=request, seconds=seconds)
            except GfsError as error:
                unknown = unknown or (error if request and error.may_have_happened else None)
                if error.code not in LATER or not pauses.sleep():
                    raise (unknown or error) from None

    def change(self, kind: str, body: Body) -> Any:
        """Asks the master for a change. All tries have the same request id, so it is made once."""
        return self.ask(kind, body, [self.id, next(self.sequences)])
