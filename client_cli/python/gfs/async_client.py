"""The AsyncClient class, which provides all operations on a cluster to asyncio programs."""

import asyncio
import os
import posixpath
from types import TracebackType
from typing import TYPE_CHECKING, Any, AsyncIterator, Awaitable, Callable, Generator, Generic, Iterable, TypeVar

from . import modes, subscriptions
from .arguments import Path, bytes_of, number_of, path_of, text_of
from .async_files import AsyncFile
from .calls import Handle
from .completions import Request, complete, nothing
from .connection import Connection
from .files import PIECE, closing_of
from .library import Function
from .messages import Event, Inbox, Message, Record
from .operations import Operations
from .results import Split
from .streams import AsyncStream
from .structs import CResult

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer

T = TypeVar("T")
Opened = TypeVar("Opened", bound=AsyncFile | AsyncStream[Any])


class Opening(Generic[Opened]):
    """A file or stream that is opened by `await` or by `async with`."""

    def __init__(self, open: Callable[[], Awaitable[Opened]]) -> None:
        self._open = open

    def __await__(self) -> Generator[Any, None, Opened]:
        return self._open().__await__()

    async def __aenter__(self) -> Opened:
        self._opened = await self
        return self._opened

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None,
                        trace: TracebackType | None) -> None:
        await self._opened.__aexit__(kind, error, trace)


class OpeningStream(Opening[AsyncStream[Message]]):
    """A stream that can also be opened by `async for`."""

    async def __aiter__(self) -> AsyncIterator[Message]:
        async with self as stream:
            async for message in stream:
                yield message


class AsyncClient(Connection, Operations):
    """A connection to a gfs cluster for asyncio. No call blocks the event loop.

        async with gfs.AsyncClient("tcp://10.0.0.1:7500") as client:
            await client.put("/settings", b"brightness = 3")
            async with client.watch("/", cursor="me") as events:
                async for event in events:
                    await events.done(event)

    It has the arguments and the operations of Client. Any number of calls may be in progress, and the appends of one
    writer to one file are applied in the order in which they start. Cancelling a task stops a copy, but other calls
    may still take effect.
    """
    _asynchronous = True

    async def _run(self, request: Request[T]) -> T:
        return await complete(self._use(), request)

    async def close(self) -> None:
        """Close the client. Open files, streams and calls of other tasks continue to work."""
        last = [self._handle]
        self._handle = None
        await asyncio.to_thread(last.clear)

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None,
                        trace: TracebackType | None) -> None:
        await self.close()

    async def metrics(self) -> str:
        """Return the client's metrics in the Prometheus text format."""
        return await asyncio.to_thread(self._metrics)

    async def walk(self, path: Path = "/") -> AsyncIterator[tuple[str, list[str], list[str]]]:
        """Yield (directory, subdirectory names, other names) for each directory in a tree, like os.walk()."""
        top = text_of(path_of(path))
        entries = await self.scandir(top)
        directories = [one.name for one in entries if one.is_dir()]
        yield top, directories, [one.name for one in entries if not one.is_dir()]
        for name in directories:
            async for found in self.walk(posixpath.join(top, name)):
                yield found

    # ---- File contents

    async def read(self, path: Path, offset: int | None = None, size: int | None = None, *,
                   incomplete: bool = False) -> bytes:
        """Read up to `size` bytes, or by default to the end of the file. Without `offset`, start at the first byte that
        retention has kept. See Client.open() for `incomplete`."""
        async with self.open(path, incomplete=incomplete) as file:
            if offset is not None:
                await file.seek(offset)
            return await file.read(None if size is None else number_of(size, "size"))

    async def write(self, path: Path, data: "ReadableBuffer", offset: int | None = None) -> int:
        """Write `data` at `offset`, and return the number of bytes written. A missing file is created. Without an
        offset, replace the whole file, like put()."""
        return await (self.put(path, data) if offset is None else self._write_at(path, data, offset))

    async def put(self, path: Path, data: "ReadableBuffer") -> int:
        """Create or atomically replace a whole file, and return the number of bytes written. Concurrent puts of small
        files share chunks. Use upload() and download() for local files."""
        pointer, size = bytes_of(data)
        if size <= PIECE:
            await self._run(Request(Function.PUT, nothing, path_of(path), data=pointer, size=size))
            return size
        async with self.open(path, "wb") as file:
            return await file.write(data)

    def open(self, path: Path, mode: str = "rb", *, incomplete: bool = False) -> Opening[AsyncFile]:
        """Open a binary file, with `await` or `async with`. See Client.open() for the arguments."""
        name, found = path_of(path), modes.mode_of(mode, incomplete)
        if not found.binary:
            raise ValueError(f"asynchronous files are binary: use the mode {mode.replace('t', '') + 'b'!r}")

        def handle_of(result: CResult) -> Handle:
            return Handle(closing_of(found), result.opened, asynchronous=True)

        async def open() -> AsyncFile:
            file = AsyncFile(await self._run(Request(Function.FILE_OPEN, handle_of, name, how=found.how)), name, found)
            if found.how == modes.APPEND:
                await file.seek(0, os.SEEK_END)
            return file

        return Opening(open)

    # ---- Streams, which are opened with `await`, `async with` or `async for`

    def follow(self, path: Path, offset: int = 0, *, to_end: bool = False, wait_for_file: bool = False,
               report_outages: bool = False) -> OpeningStream[Record]:
        """Open a stream of existing and future records. See Client.follow()."""
        return self._stream(subscriptions.follow(path, offset, to_end, wait_for_file, report_outages))

    def consume(self, path: Path, group: str, *, dead_letter: Path | None = None, max_tries: int | None = None,
                delay: float | None = None, max_delay: float | None = None, lease: float | None = None,
                wait_for_file: bool = False, report_outages: bool = False, match: subscriptions.Patterns = None,
                start: str | None = None, exclude: subscriptions.Patterns = None, ignore_case: bool = False,
                settle: float | None = None, remove: bool = False, content: bool = False) -> OpeningStream[Record]:
        """Consume a file or directory as a work queue. See Client.consume()."""
        return self._stream(subscriptions.consume(path, group, dead_letter, max_tries, delay, max_delay, lease,
                                                  wait_for_file, report_outages, match, start, exclude=exclude,
                                                  ignore_case=ignore_case, settle=settle, remove=remove,
                                                  content=content))

    def watch(self, path: Path = "/", cursor: str | None = None, *, start: str = "now",
              kinds: str | Iterable[str] | None = None, to_end: bool = False,
              report_outages: bool = False, live: bool = False) -> OpeningStream[Event]:
        """Open a stream of the events at or below `path`. See Client.watch()."""
        return self._stream(subscriptions.watch(path, cursor, start, kinds, to_end, report_outages, live))

    def read_split(self, split: Split | str) -> OpeningStream[Record]:
        """Open a stream of a split from splits(). See Client.read_split()."""
        return self._stream(subscriptions.read_split(split))

    def _stream(self, request: Request[Inbox[Message]]) -> OpeningStream[Message]:

        async def open() -> AsyncStream[Message]:
            return AsyncStream(await self._run(request))

        return OpeningStream(open)
