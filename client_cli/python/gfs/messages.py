"""Records and events, and how they are taken from a stream of libgfs."""

import asyncio
import atexit
import base64
import ctypes
import json
import logging
import os
import select
import sys
import time
import weakref
from dataclasses import dataclass, field
from typing import Any, Callable, Generic, TypeVar

from .arguments import text_of
from .calls import Handle, call
from .errors import Error
from .library import functions
from .structs import CMessage

CUT, REMOVED, END, UNFRAMED = 2, 3, 5, 6  # gfs_what
NOT_RECORDS = "are not records; write records with append()"


@dataclass(frozen=True, slots=True)
class Record:
    """A record of a file. bytes(record) returns its data."""
    data: bytes
    offset: int  # the offset of the record in the file
    after: int  # pass this to follow() to resume after the record
    missed: int = 0  # the number of preceding bytes that are no longer retained
    cut: bool = False  # the file was truncated before this record
    tries: int = 0  # with consume(): the number of this attempt, starting at 1
    id: int = field(default=0, repr=False)
    job: str = ""  # with consume(): a UUID that is the same in every attempt, for the `writer` of append()
    path: str = ""  # with consume() on a directory: the file that has arrived
    since: float = field(default=0, compare=False)  # with consume(): for an append() under `job` by another client

    def __bytes__(self) -> bytes:
        return self.data


@dataclass(frozen=True, slots=True)
class Event:
    """An event in the cluster."""
    kind: str  # "file.created"
    path: str  # "" if the event has no path
    time: float  # seconds since 1970
    position: str  # the position in the cluster's log, or the unique id of a live event
    fields: dict[str, Any]  # all fields, as gfs-cli watch --json prints them
    id: int = field(default=0, repr=False)


Message = TypeVar("Message", bound=Record | Event)


def record_of(given: CMessage, cut: bool) -> Record:
    data = ctypes.string_at(given.data, given.size)
    return Record(data, given.offset, given.after, given.missed, cut, given.tries, given.id,
                  text_of(given.position or b""), text_of(given.path or b""), given.time_ms / 1000)


def event_of(given: CMessage, _: bool) -> Event:
    fields = json.loads(ctypes.string_at(given.data, given.size))
    for name in fields:
        if exact := fields.get(f"{name}_base64"):  # the text is not UTF-8
            fields[name] = text_of(base64.b64decode(exact))
    return Event(text_of(given.kind), text_of(given.path), given.time_ms / 1000, text_of(given.position), fields,
                 given.id)


def answer(come: "asyncio.Future[None]") -> None:
    if not come.done():
        come.set_result(None)


def is_failure(error: BaseException | None) -> bool:
    """Ctrl+C, a cancellation and an exit with status 0 are clean stops."""
    return error.code not in (None, 0) if isinstance(error, SystemExit) else isinstance(error, Exception)


class Readiness:
    """Waits for a stream to have something, or to be closed."""

    def __init__(self, descriptor: int) -> None:
        self.closed, self.closing = os.pipe()
        self.either = select.epoll()
        self.either.register(self.closed, select.EPOLLIN)
        self.either.register(descriptor, select.EPOLLIN)

    def __del__(self) -> None:
        os.close(self.closed)
        os.close(self.closing)

    def close(self) -> None:
        os.write(self.closing, b"x")

    def wait(self, seconds: float | None) -> None:
        self.either.poll(seconds)

    async def come(self) -> None:
        loop = asyncio.get_running_loop()
        come = loop.create_future()
        descriptor = os.dup(self.either.fileno())  # one for each task that waits: a loop takes a descriptor once
        loop.add_reader(descriptor, answer, come)
        try:
            await come
        finally:
            loop.remove_reader(descriptor)
            os.close(descriptor)


class Inbox(Generic[Message]):
    """The receiving side of a stream, which Stream and AsyncStream share."""

    def __init__(self, name: str, make: Callable[[CMessage, bool], Message], handle: Handle,
                 why_skipped: str = NOT_RECORDS) -> None:
        self.name = name
        self._why_skipped = why_skipped
        self.handle: Handle | None = handle
        self.readiness = Readiness(call("fd", handle, waits=False))
        self.ended = False  # the file was removed, the stream was stopped, or everything has been delivered
        self._make = make
        self._cut = False
        inboxes.add(self)

    def use(self) -> Handle:
        handle = self.handle
        if handle is None:
            raise ValueError(f"the stream is closed: {self.name}")
        return handle.here()

    def stop(self) -> None:
        functions()["stop"](self.handle)

    def note_end(self, error: BaseException | None) -> None:
        """Tell libgfs whether the stream is about to be closed because the program has failed."""
        if not is_failure(error):
            self.stop()
        elif handle := self.handle:
            functions()["again"](handle, None)

    def close(self, error: BaseException | None) -> None:
        self.note_end(error)
        handle, self.handle = self.handle, None
        if handle and handle.process == os.getpid():  # a forked child shares the pipe with its parent
            self.readiness.close()  # threads that wait leave now; the last one that holds the handle closes it

    def take(self) -> Message | None:
        """Return the next message if one is available. This never blocks."""
        handle, given = self.use(), CMessage()
        while call("next", handle, given, 0, waits=False):  # and so on this thread, which has the message
            if given.what == CUT:
                self._cut = True
            elif given.what == UNFRAMED:
                logging.getLogger("gfs").warning("%s: skipped %d bytes at offset %d that %s", self.name,
                                                 given.after - given.offset, given.offset, self._why_skipped)
            elif given.what in (REMOVED, END):
                self.ended = True
                if given.what == END:
                    break
            else:
                message = self._make(given, self._cut)
                self._cut = False
                return message
        return None

    def wait(self, timeout: float | None) -> Message | None:
        until = None if timeout is None else time.monotonic() + timeout
        while (message := self.take()) is None and not self.ended:
            left = None if until is None else until - time.monotonic()
            if left is not None and left <= 0:
                break
            self.readiness.wait(left)
            if self.handle is None:
                break
        return message

    async def receive(self) -> Message | None:
        """Wait for the next message. Return None if the stream ends or is closed."""
        await asyncio.sleep(0)  # a full stream would keep the other tasks from running
        try:
            while self.handle and not self.ended:
                if message := self.take():  # nothing is awaited after this, so that no cancelled task has taken one
                    return message
                if not self.ended:
                    await self.readiness.come()
        except Error:
            if not self.ended:
                raise
        return None


inboxes: "weakref.WeakSet[Inbox[Any]]" = weakref.WeakSet()


@atexit.register
def note_uncaught_exception() -> None:
    """The interpreter closes the remaining streams later, when it has forgotten the exception."""
    error = getattr(sys, "last_value", None)
    is_interactive = hasattr(sys, "ps1")
    for inbox in list(inboxes) if error is not None or is_interactive else []:
        inbox.note_end(None if is_interactive else error)
