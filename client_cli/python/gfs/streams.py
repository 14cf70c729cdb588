"""Streams of records and events."""

import asyncio
import contextlib
import functools
import os
import sys
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from types import TracebackType
from typing import Any, Awaitable, Generator, Generic

from .arguments import milliseconds_of
from .calls import call, on_event_loop
from .completions import AsyncHandle, Request, nothing
from .errors import Error
from .library import Function
from .messages import Event, Inbox, Message, Record
from .structs import CMessage

__all__ = ["AsyncStream", "Event", "Record", "Stream"]


class Acknowledgement:
    """A done() or again() that runs in the background. It takes effect whether or not the program awaits it."""

    def __init__(self, future: "Future[None]", unreported: "list[Future[None]]") -> None:
        self._future = future
        self._unreported = unreported

    def __await__(self) -> Generator[Any, None, None]:
        yield from self._finish().__await__()

    async def _finish(self) -> None:
        waiting = asyncio.wrap_future(self._future)
        waiting.add_done_callback(lambda done: done.cancelled() or done.exception())  # report() raises it
        await asyncio.wait([waiting])  # unlike a plain await, this does not pass a cancellation on
        self.report()

    def report(self) -> None:
        """Block until the call has finished, and raise its error."""
        self._future.exception()
        with contextlib.suppress(ValueError):
            self._unreported.remove(self._future)
        self._future.result()


class Stream(Generic[Message]):
    """A thread-safe stream of messages, for use with `for` and `async for`.

    Iteration ends when any thread stops or closes the stream, when its file is removed, or with to_end=True after the
    existing messages. After an error, you can iterate again. Cancelling a task that is waiting for a message does not
    lose the message.

    Within `async for`, done() and again() do not block the event loop. They return an awaitable. If you do not await
    it, the next iteration, flush() or close() waits for the call and raises its error.
    """

    def __init__(self, inbox: Inbox[Message]) -> None:
        self._inbox = inbox
        self._looping_thread: int | None = None  # the thread that iterates with `async for`
        self._background = ThreadPoolExecutor(1, "gfs acknowledgements")  # its thread starts with the first call
        self._unreported: list[Future[None]] = []
        self._process = os.getpid()

    def __repr__(self) -> str:
        return f"<gfs.Stream {self._inbox.name}{', closed' if self.closed else ''}>"

    def __enter__(self) -> "Stream[Message]":
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self._inbox.note_end(error)
        self.close()

    def __iter__(self) -> "Stream[Message]":
        return self

    def __aiter__(self) -> "Stream[Message]":
        return self

    def __next__(self) -> Message:
        try:
            if not self.closed and (message := self.next()):
                return message
        except Error:
            if not self._inbox.ended:
                raise
        raise StopIteration

    async def __anext__(self) -> Message:
        self._looping_thread = threading.get_ident()
        for future in self._unreported.copy():
            await Acknowledgement(future, self._unreported)
        if message := await self._inbox.receive():
            return message
        raise StopAsyncIteration

    def next(self, timeout: float | None = None) -> Message | None:
        """Return the next message, or None if `timeout` seconds pass, or the stream ends or is closed while waiting."""
        return self._inbox.wait(timeout)

    def done(self, message: Message) -> Awaitable[None] | None:
        """Acknowledge a record from consume() or, with a cursor, this event and all earlier events. Acknowledgements of
        records reach the cluster a few milliseconds later."""
        return self._acknowledge("done", message)

    def again(self, message: Message, delay: float | None = None) -> Awaitable[None] | None:
        """Report that a record from consume() has failed. It is redelivered after `delay` seconds, or by default after
        the delay of the stream. After its last attempt, it is appended to the dead-letter file instead."""
        if delay is None:
            return self._acknowledge("again", message)
        return self._acknowledge("again_after", message, milliseconds_of(delay, "delay", 0))

    def flush(self) -> None:
        """Wait until the cluster has recorded all earlier done() and again() calls."""
        self._report()
        call("flush", self._inbox.use())

    def stop(self) -> None:
        """Stop the stream gracefully, from a signal handler or any thread. Iteration ends, and records that were
        fetched ahead go to other consumers. Delivered messages can still be acknowledged until close()."""
        self._inbox.stop()

    def close(self) -> None:
        """Close the stream. Unacknowledged records are redelivered to the group."""
        try:
            self._report()
        finally:
            self._inbox.close(sys.exc_info()[1])

    def fileno(self) -> int:
        """Return a descriptor for select() and event loops that is readable when a message is available. Call next(0)
        until it returns None before you wait on the descriptor."""
        return self._inbox.readiness.either.fileno()

    @property
    def closed(self) -> bool:
        return self._inbox.handle is None

    def _acknowledge(self, function: str, message: Message, *more: int) -> Acknowledgement | None:
        run = functools.partial(call, function, self._inbox.use(), CMessage(id=message.id), *more)
        if self._looping_thread != threading.get_ident() or not on_event_loop():
            run()
            return None
        future = self._background.submit(run)
        self._unreported.append(future)
        return Acknowledgement(future, self._unreported)

    def _report(self) -> None:
        if self._process != os.getpid():  # the thread that runs the acknowledgements stayed in the parent
            return
        for future in self._unreported.copy():
            Acknowledgement(future, self._unreported).report()


class AsyncStream(Generic[Message]):
    """A stream of messages for `async for`. It behaves like Stream, but its methods except stop() are coroutines."""

    def __init__(self, inbox: Inbox[Message]) -> None:
        inbox.use().asynchronous = True
        self._inbox = inbox
        self._calls = AsyncHandle(inbox.use(), f"the stream ({inbox.name})")

    def __repr__(self) -> str:
        return f"<gfs.AsyncStream {self._inbox.name}{', closed' if self.closed else ''}>"

    async def __aenter__(self) -> "AsyncStream[Message]":
        return self

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None,
                        trace: TracebackType | None) -> None:
        self._inbox.note_end(error)
        await self.close()

    def __aiter__(self) -> "AsyncStream[Message]":
        return self

    async def __anext__(self) -> Message:
        if message := await self._inbox.receive():
            return message
        raise StopAsyncIteration

    async def next(self, timeout: float | None = None) -> Message | None:
        """Return the next message, or None if `timeout` seconds pass, or the stream ends or is closed while waiting."""
        await asyncio.sleep(0)
        if message := self._inbox.take():
            return message
        limit = asyncio.timeout(timeout)
        try:
            async with limit:
                return await self._inbox.receive()
        except TimeoutError:
            if not limit.expired():  # it is a gfs.Deadline
                raise
            return None

    async def done(self, message: Message) -> None:
        """Acknowledge a record from consume() or, with a cursor, this event and all earlier events."""
        await self._calls.call(Request(Function.DONE, nothing, offset=message.id))

    async def again(self, message: Message, delay: float | None = None) -> None:
        """Report that a record from consume() has failed. See Stream.again()."""
        what = Function.AGAIN if delay is None else Function.AGAIN_AFTER
        await self._calls.call(Request(what, nothing, offset=message.id, size=milliseconds_of(delay or 0, "delay", 0)))

    async def flush(self) -> None:
        """Wait until the cluster has recorded all earlier done() and again() calls."""
        await self._calls.call(Request(Function.FLUSH, nothing))

    def stop(self) -> None:
        """Stop the stream gracefully. See Stream.stop(). It can be passed to loop.add_signal_handler()."""
        self._inbox.stop()

    async def close(self) -> None:
        """Close the stream. Unacknowledged records are redelivered to the group."""
        self._inbox.close(sys.exc_info()[1])
        await self._calls.close(Function.CLOSE)

    @property
    def closed(self) -> bool:
        return self._inbox.handle is None
