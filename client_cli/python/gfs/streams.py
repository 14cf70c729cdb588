"""Streams of records and events."""

import asyncio
import ctypes
import json
import os
import select
import time
from dataclasses import dataclass, field
from types import TracebackType
from typing import Any, Callable, Generic, TypeVar

from .arguments import text_of
from .calls import Handle, call
from .errors import Error
from .library import CMessage

CUT, REMOVED = 2, 3  # gfs_what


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

    def __bytes__(self) -> bytes:
        return self.data


@dataclass(frozen=True, slots=True)
class Event:
    """An event in the cluster."""
    kind: str  # "file.created"
    path: str  # "" if the event has no path
    time: float  # seconds since 1970
    position: str  # the position in the cluster's log
    fields: dict[str, Any]  # all fields, as gfs-cli watch --json prints them
    id: int = field(default=0, repr=False)


Message = TypeVar("Message", bound=Record | Event)


def record_of(given: CMessage, cut: bool) -> Record:
    data = ctypes.string_at(given.data, given.size)
    return Record(data, given.offset, given.after, given.missed, cut, given.tries, given.id)


def event_of(given: CMessage, _: bool) -> Event:
    fields = json.loads(ctypes.string_at(given.data, given.size))
    return Event(text_of(given.kind), text_of(given.path), given.time_ms / 1000, text_of(given.position), fields,
                 given.id)


def answer(come: "asyncio.Future[None]") -> None:
    if not come.done():
        come.set_result(None)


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


class Stream(Generic[Message]):
    """A thread-safe stream of messages, for use with `for` and `async for`.

    Iteration ends when any thread closes the stream, or when its file is removed. After an error, you can iterate
    again. Cancelling a task that is waiting for a message does not lose the message.
    """

    def __init__(self, name: str, make: Callable[[CMessage, bool], Message], handle: Handle) -> None:
        self._name = name
        self._make = make
        self._handle: Handle | None = handle
        self._readiness = Readiness(call("fd", handle, waits=False))
        self._cut = self._ended = False

    def __repr__(self) -> str:
        return f"<gfs.Stream {self._name}{'' if self._handle else ', closed'}>"

    def __enter__(self) -> "Stream[Message]":
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.close()

    def __iter__(self) -> "Stream[Message]":
        return self

    def __aiter__(self) -> "Stream[Message]":
        return self

    def __next__(self) -> Message:
        try:
            while self._handle:
                message = self.next()
                if message:
                    return message
        except Error:
            if not self._ended:
                raise
        raise StopIteration

    async def __anext__(self) -> Message:
        try:
            while self._handle:
                await asyncio.sleep(0)  # a full stream would keep the other tasks from running
                message = self.next(0)  # nothing is awaited after this, so that no cancelled task has taken one
                if message:
                    return message
                await self._readiness.come()
        except Error:
            if not self._ended:
                raise
        raise StopAsyncIteration

    def next(self, timeout: float | None = None) -> Message | None:
        """Return the next message, or None if `timeout` seconds pass or the stream is closed while waiting."""
        until = None if timeout is None else time.monotonic() + timeout
        while True:
            handle = self._open()
            given = CMessage()
            if call("next", handle, given, 0, waits=False):  # and so on this thread, which has the message
                if given.what == CUT:
                    self._cut = True
                elif given.what == REMOVED:
                    self._ended = True
                else:
                    message = self._make(given, self._cut)
                    self._cut = False
                    return message
                continue
            left = None if until is None else until - time.monotonic()
            if left is not None and left <= 0:
                return None
            self._readiness.wait(left)
            if self._handle is None:
                return None

    def done(self, message: Message) -> None:
        """Acknowledge a record from consume() or, with a cursor, this event and all earlier events. Acknowledgements of
        records reach the cluster a few milliseconds later."""
        call("done", self._open(), CMessage(id=message.id))

    def again(self, message: Message) -> None:
        """Return a record from consume() to its group, which redelivers it after one second."""
        call("again", self._open(), CMessage(id=message.id))

    def flush(self) -> None:
        """Wait until the cluster has recorded all earlier done() and again() calls."""
        call("flush", self._open())

    def close(self) -> None:
        """Close the stream. Unacknowledged records are redelivered to the group."""
        handle, self._handle = self._handle, None
        if handle:
            self._readiness.close()  # threads that wait leave now; the last one that holds the handle closes it

    def fileno(self) -> int:
        """Return a descriptor for select() and event loops that is readable when a message is available. Call next(0)
        until it returns None before you wait on the descriptor."""
        return self._readiness.either.fileno()

    @property
    def closed(self) -> bool:
        return self._handle is None

    def _open(self) -> Handle:
        handle = self._handle
        if handle is None:
            raise ValueError(f"{self!r}: nothing comes any more")
        return handle.here()
