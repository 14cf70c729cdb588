"""Appender: records at the end of a file to which others append, too. docs/reference/protocol.md, "Appending
records"."""

import os
import time
from typing import TYPE_CHECKING, Any

from .checksum import digest, pieces
from .pauses import Pauses
from .records import RECORD_MAX, framed
from .wire import NOBODY, Body, GfsError

if TYPE_CHECKING:
    from .client import Client

# The chunk's configuration is outdated or has failed: ask the master for the present one.
ANOTHER_LAYOUT = {"not_found", "unreachable", "lost_link", "deadline", "not_primary", "stale_version", "out_of_order",
                  "lease_lost", "no_space", "read_only", "io_error", "cancelled", "not_enough_servers", "unavailable",
                  "shutting_down", "replica_failed", "suspect"}
SAME_AGAIN = {"expired", "overloaded"}
LAYOUT_AGE = 30  # seconds


def primary_of(layout: Body) -> Body:
    for member in layout["members"]:
        if member["server"] == layout["primary"]:
            return dict(member)
    raise GfsError("unavailable", f"chunk {layout['handle']:x} has no primary at the moment")


class Appender:

    def __init__(self, client: "Client", info: Body) -> None:
        self.client = client
        self.inode = info["inode"]
        self.path = info["path"]
        self.writer = os.urandom(16)  # with a sequence, an append's request id
        self.sequence = 0
        self.layout: Body | None = None  # of the chunk that takes appends now; None: ask the master
        self.now_ms = 0                  # the master's time when it was asked for the layout
        self.located = 0.0               # our time then
        self.size = 0                    # the address at which our last record ends

    def __enter__(self) -> "Appender":
        return self

    def __exit__(self, kind: Any, *_: Any) -> None:
        if kind is None:
            self.sync()

    def append(self, record: bytes) -> int:
        """Appends a record exactly once, as all tries have the same request id. Returns where its frame begins in the
        file. After an error that may have happened the record is there once or not at all."""
        if len(record) > RECORD_MAX:
            raise GfsError("too_large", f"a record of {len(record)} bytes; this client appends {RECORD_MAX} at most")
        frame = framed(record)
        checksums = pieces(0, frame)
        self.sequence += 1
        request = [self.writer, self.sequence]
        asked_ms = 0
        unknown: GfsError | None = None  # the first error after which the record may be there
        pauses = Pauses(self.client.timeout)
        failed, unreachable = 0, NOBODY
        if time.monotonic() - self.located > LAYOUT_AGE:
            self.layout = None
        while True:
            try:
                layout = self.layout or self._locate(failed, unreachable)
            except GfsError as error:
                raise (unknown or error) from None
            asked_ms = asked_ms or self.now_ms
            ask = {"handle": layout["handle"], "version": layout["version"], "sizes": [len(frame)],
                   "digest": digest(checksums), "previous": 0, "asked_ms": asked_ms, "crcs": checksums}
            try:
                done, _ = self.client.call(primary_of(layout)["control"], "chunk.append", ask, frame, request,
                                           ticket=layout.get("ticket", ""))
                break
            except GfsError as error:
                if error.code == "sealed":  # the chunk is full and does not have the record
                    self.layout, failed, unreachable, unknown = None, 0, NOBODY, None
                    continue
                if error.may_have_happened:
                    unknown = unknown or error
                if error.code not in ANOTHER_LAYOUT | SAME_AGAIN or not pauses.sleep():
                    raise (unknown or error) from None
                if error.code in ANOTHER_LAYOUT:
                    self.layout, failed = None, layout["version"]
                    unreachable = layout["primary"] if error.code == "unreachable" else NOBODY
        address = int(done["index"] * self.client.chunk_size + done["offset"])
        self.size = max(self.size, address + len(frame))
        if done["index"] == layout["index"]:
            return address - int(layout.get("gaps", 0))
        # A repeat has found the record in an earlier chunk.
        return address - int(self.client.ask("master.list_gaps", {"inode": self.inode, "from": address})["before"])

    def sync(self) -> None:
        """Returns when all records appended so far are on the disks of all members, and in the file's size."""
        if self.size == 0:
            return
        index = (self.size - 1) // self.client.chunk_size  # the chunks before it are sealed, and so on the disks
        pauses = Pauses(self.client.timeout)
        failed = 0
        while not self._settled(index):
            try:
                ask = {"inode": self.inode, "index": index, "failed": failed, "unreachable": NOBODY}
                layout = self.client.ask("master.locate_for_write", ask)
                failed = layout["version"]
                ask = {"handle": layout["handle"], "version": layout["version"]}
                self.client.call(primary_of(layout)["control"], "chunk.sync", ask, seconds=10,
                                 ticket=layout.get("ticket", ""))
                break
            except GfsError as error:
                if error.code not in ANOTHER_LAYOUT | SAME_AGAIN | {"sealed"} or not pauses.sleep():
                    raise
        nowhere = 2**64 - 1  # no byte that was there has changed
        self.client.change("master.set_size",
                           {"inode": self.inode, "size": self.size, "has_from": True, "from": nowhere})

    def _settled(self, index: int) -> bool:
        """Whether the chunk is sealed, or was cut off."""
        there = self.client.ask("master.locate_for_read", {"inode": self.inode, "first": index, "count": 1})
        return not there["layout"] or bool(there["layout"][0]["sealed"])

    def _locate(self, failed: int, unreachable: bytes) -> Body:
        """Asks for the file's last chunk, or a new one. A new one has the append records of the chunk before it, so it
        recognises a repeated append, too."""
        self.located = time.monotonic()
        there = self.client.ask("master.locate_for_append",
                                {"inode": self.inode, "failed": failed, "unreachable": unreachable})
        layout: Body = there["layout"]
        self.layout, self.now_ms = layout, there["now_ms"]
        return layout
