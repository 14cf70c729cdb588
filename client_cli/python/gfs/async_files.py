"""Open files of asyncio programs."""

import asyncio
import operator
import os
import sys
from io import UnsupportedOperation
from types import TracebackType
from typing import TYPE_CHECKING

from .arguments import bytes_of, number_of, text_of
from .calls import Handle, call
from .completions import AsyncHandle, Request, data_of, nothing, value_of
from .failures import exception_mark, is_leaving_failed_block
from .files import (ONLY_AT_FREE_PATH, PIECE, begin_of, close_at_end_of_worker, is_on_main_thread, position_in,
                    warn_of_exit)
from .info import Info, info_of
from .library import Function, functions
from .modes import APPEND, REPLACE, Mode

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer


class AsyncFile:
    """A binary file whose methods are coroutines. It has no buffer, so write() returns when the servers have the data.

    In mode "wb", the new file appears when close() is awaited. It is discarded if its `async with` block raises an
    exception. A file that is never closed appears if the program exits with status 0.
    """

    def __init__(self, handle: Handle, path: bytes, mode: Mode) -> None:
        self.name = text_of(path)
        self._path = path
        self._mode = mode
        self._calls = AsyncHandle(handle, self.name)
        self._turn = asyncio.Lock()  # of the calls that use the position
        self._at = begin_of(handle)
        self._discarded = False
        self._known_exception = exception_mark()  # it is not about this file
        if mode.how == REPLACE:
            handle.closing = lambda _: None  # libgfs decides by the exit status
            if not is_on_main_thread():
                call("file_store_at_exit", handle, ONLY_AT_FREE_PATH, waits=False)
        else:
            handle.closing = functions()["file_leave"]
        if mode.writes:
            close_at_end_of_worker()

    def __repr__(self) -> str:
        return f"<gfs.AsyncFile {self.name!r}{' closed' if self.closed else ''}>"

    async def __aenter__(self) -> "AsyncFile":
        self._require_close()
        return self

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None,
                        trace: TracebackType | None) -> None:
        await self._close(error)

    @property
    def closed(self) -> bool:
        return self._calls.closed

    async def read(self, size: int | None = -1) -> bytes:
        """Read up to `size` bytes, or by default to the end of the file."""
        async with self._turn:
            data = await self.pread(sys.maxsize if size is None or size < 0 else size, self._at)
            self._at += len(data)
            return data

    async def pread(self, size: int, offset: int) -> bytes:
        """Read `size` bytes at `offset` without moving the position. Only the end of the file makes it return fewer.
        Several of these reads run concurrently."""
        self._check(self._mode.reads, "reading")
        data = await self._calls.call(
            Request(Function.FILE_READ, data_of, offset=number_of(offset, "offset"), size=number_of(size, "size")))
        if 0 < len(data) < size and not self.closed:  # an empty read fails if the end is in doubt
            await self._calls.call(Request(Function.FILE_READ, nothing, offset=offset + len(data)))
        return data

    async def write(self, data: "ReadableBuffer") -> int:
        """Write at the position, or in mode "ab" at the end, and return the number of bytes."""
        self._check(self._mode.writes, "writing")
        view = memoryview(data).cast("B")
        async with self._turn:
            try:
                start = await (self._append(view) if self._mode.how == APPEND else self._write(view))
            except asyncio.CancelledError:
                self._require_close()  # the file may have only a part of the data
                raise
            self._at = start + len(view)
            return len(view)

    async def _append(self, view: memoryview) -> int:
        pointer, size = bytes_of(view)
        return await self._calls.call(Request(Function.FILE_APPEND, value_of, data=pointer, size=size))

    async def _write(self, view: memoryview) -> int:
        for at in range(0, len(view), PIECE):  # the library copies each piece before it returns
            pointer, size = bytes_of(view[at:at + PIECE])
            await self._calls.call(Request(Function.FILE_WRITE, nothing, offset=self._at + at, data=pointer, size=size))
        return self._at

    def tell(self) -> int:
        return self._at

    async def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        if whence not in (os.SEEK_SET, os.SEEK_CUR, os.SEEK_END):
            raise ValueError(f"whence cannot be {whence}")
        async with self._turn:
            start = await self._size() if whence == os.SEEK_END else self._at if whence == os.SEEK_CUR else 0
            self._at = number_of(position_in(self.name, start + operator.index(offset)), "position")
            return self._at

    async def truncate(self, size: int | None = None) -> int:
        """Shrink or extend the file to `size` bytes, or by default to the position."""
        self._check(self._mode.writes, "writing")
        async with self._turn:
            wanted = self._at if size is None else number_of(size, "size")
            await self._calls.call(Request(Function.FILE_TRUNCATE, nothing, offset=wanted))
            return wanted

    async def stat(self) -> Info:
        """Return the metadata of the open file, like os.fstat()."""
        path = self._path
        return await self._calls.call(Request(Function.FILE_STAT, lambda result: info_of(path, result.entries[0].info)))

    async def sync(self) -> None:
        """Wait until all written data is synced to disk."""
        async with self._turn:
            await self._calls.call(Request(Function.FILE_SYNC, nothing))

    def discard(self) -> None:
        """In mode "wb", discard the new contents, so that close() keeps the existing file."""
        self._discarded = self._mode.how == REPLACE
        self._require_close()

    async def close(self) -> None:
        """Sync and close the file, after the reads and writes that are in progress."""
        await self._close(sys.exception() if is_leaving_failed_block(self._known_exception) else None)

    async def _close(self, error: BaseException | None) -> None:
        if error is not None and not self.closed:
            warn_of_exit(self.name, self._mode, error)
            self.discard()
        async with self._turn:
            await self._calls.close(Function.FILE_DROP if self._discarded else Function.FILE_CLOSE)

    def _require_close(self) -> None:
        """In mode "wb", let only close() publish the file, and not the end of the program."""
        if self._mode.how == REPLACE and not self.closed:
            handle = self._calls.use()
            handle.closing = functions()["file_drop"]
            call("file_store_at_exit", handle, 0, waits=False)

    async def _size(self) -> int:
        return await self._calls.call(Request(Function.FILE_SIZE, value_of))

    def _check(self, possible: bool, what: str) -> None:
        self._calls.use()
        if not possible:
            raise UnsupportedOperation(f"{self.name} is not open for {what}")
