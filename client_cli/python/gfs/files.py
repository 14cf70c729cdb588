"""File objects: a raw file on top of libgfs, with the buffered and text layers of the io module."""

import atexit
import contextlib
import ctypes
import inspect
import io
import operator
import os
import sys
import threading
import warnings
import weakref
from types import TracebackType
from typing import TYPE_CHECKING, Any

from .arguments import bytes_of, number_of, text_of
from .calls import Handle, call
from .errors import Error
from .info import Info, info_of
from .modes import REPLACE, Mode
from .reading import ReadFile
from .structs import CInfo

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer, WriteableBuffer

PIECE = 8 << 20  # bytes to copy at a time

new_bytes = ctypes.pythonapi.PyBytes_FromStringAndSize  # with a null source, allocates uninitialized bytes
new_bytes.restype = ctypes.py_object
new_bytes.argtypes = [ctypes.c_char_p, ctypes.c_ssize_t]


def fetch(handle: Handle, offset: int, size: int) -> bytes:
    """Read up to `size` bytes into a private buffer, which is safe even if Ctrl+C leaves the call running."""
    data: bytes = new_bytes(None, size)
    got = call("file_read", handle, offset, data, size) if size else 0
    return data if got == size else data[:got]


def warn_of_gap(handle: Handle, name: str) -> bool:
    """Warn if a read has returned the zeros of a gap, and return whether it has."""
    if not call("file_has_read_gap", handle, waits=False):
        return False
    level, frame = 1, inspect.currentframe()
    while frame and frame.f_globals.get("__package__") == __package__:
        level, frame = level + 1, frame.f_back
    warnings.warn(f"{name} was appended to, and a read has returned zeros for a gap between its chunks. "
                  "Open it with gapless=True to leave the gaps out, or with gapless=False to keep them.",
                  RuntimeWarning, stacklevel=level)
    return True


def closing_of(mode: Mode) -> str:
    """Return the function that closes a handle that was abandoned. It never publishes a replacement."""
    return "file_drop" if mode.how == REPLACE else "file_close"


class RawFile(io.RawIOBase):
    """An unbuffered file. Every read and write is a request to the servers."""
    reads_too = False

    def __init__(self, client: Handle, path: bytes, mode: Mode, shown_mode: str) -> None:
        super().__init__()
        self._path = path
        self._mode = mode
        self._handle: Handle | None = None
        self._lock = threading.Lock()
        self._discarded = False
        self._warns_of_gaps = mode.warns_of_gaps
        self._at = 0
        self._end = 0  # the end of the data written through this object
        self.name = text_of(path)
        self.mode = shown_mode
        self._handle = Handle(closing_of(mode)).open("file_open", client, path, mode.how)
        if mode.appends:
            self._at = self._end = self._size(self._handle)

    def __repr__(self) -> str:
        return f"<gfs.RawFile {self.name!r} {self.mode!r}{' closed' if self.closed else ''}>"

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.leave(kind)
        self.close()

    def readable(self) -> bool:
        return self._mode.reads or self.reads_too

    def writable(self) -> bool:
        return self._mode.writes

    def seekable(self) -> bool:
        return True

    def read(self, size: int = -1) -> bytes:
        with self._lock:
            handle = self._use(self._mode.reads, "reading")
            left = max(self._size(handle) - self._at, 0)
            data = self._fetch(handle, self._at, left if size is None or size < 0 else min(size, left))
            self._at += len(data)
            return data

    def pread(self, size: int, offset: int) -> bytes:
        """Read up to `size` bytes at `offset` without moving the position, like os.pread()."""
        with self._lock:
            handle = self._use(self._mode.reads, "reading")
            left = max(self._size(handle) - number_of(offset, "offset"), 0)
            return self._fetch(handle, offset, min(number_of(size, "size"), left))

    def _fetch(self, handle: Handle, offset: int, size: int) -> bytes:
        data = fetch(handle, offset, size)
        if self._warns_of_gaps and warn_of_gap(handle, self.name):
            self._warns_of_gaps = False
        return data

    def readall(self) -> bytes:
        return self.read()

    def readinto(self, buffer: "WriteableBuffer") -> int:
        view = memoryview(buffer).cast("B")
        data = self.read(len(view))
        view[:len(data)] = data
        return len(data)

    def write(self, data: "ReadableBuffer") -> int:
        with self._lock:
            handle = self._use(self._mode.writes, "writing")
            if self._mode.appends:
                self._at = self._end  # a failed write is retried at the same offset
            source, size = bytes_of(data)
            if not self._discarded:  # the buffered layer still flushes when it is closed
                call("file_write", handle, self._at, source, size)
            self._at += size
            self._end = max(self._end, self._at)
            return size

    def tell(self) -> int:
        return self._at

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        with self._lock:
            handle = self._use(True, "")
            if whence not in (os.SEEK_SET, os.SEEK_CUR, os.SEEK_END):
                raise ValueError(f"{whence} is no place to seek from")
            start = (0, self._at, 0)[whence] if whence != os.SEEK_END else self._size(handle)
            wanted = start + operator.index(offset)
            if wanted < 0:
                raise ValueError(f"{self.name} has no byte at {wanted}")
            self._at = wanted
            return wanted

    def truncate(self, size: int | None = None) -> int:
        with self._lock:
            handle = self._use(self._mode.writes, "writing")
            wanted = self._at if size is None else number_of(size, "size")
            call("file_truncate", handle, wanted)
            self._end = wanted
            return wanted

    def stat(self) -> Info:
        """Return the metadata of the open file, like os.fstat(). `path` is the path by which it was opened."""
        with self._lock:
            found = CInfo()
            call("file_stat", self._use(True, ""), found)
            return info_of(self._path, found)

    def sync(self) -> None:
        """Wait until all written data is synced to disk."""
        with self._lock:
            call("file_sync", self._use(True, ""))

    def leave(self, with_error: type[BaseException] | None) -> None:
        """Called at the end of a `with` block."""
        if with_error:
            self.discard()

    def __del__(self) -> None:
        self.forsake()
        super().__del__()

    def forsake(self) -> None:
        if not self._end:
            self.discard()

    def discard(self) -> None:
        """In mode "w", discard the new contents, so that close() keeps the existing file."""
        self._discarded = self._mode.how == REPLACE

    def close(self) -> None:
        if self.closed:
            return
        try:
            with self._lock:
                handle, self._handle = self._handle, None
                if handle:
                    if not self._discarded:
                        handle.settle()
                    handle.close("file_drop" if self._discarded else "file_close")
        finally:
            super().close()

    @staticmethod
    def _size(handle: Handle) -> int:
        size: int = call("file_size", handle, waits=False)
        return size

    def _use(self, possible: bool, what: str) -> Handle:
        if self.closed or self._handle is None:
            raise ValueError(f"{self.name} is closed")
        if not possible:
            raise io.UnsupportedOperation(f"{self.name} is not open for {what}: its mode is {self.mode!r}")
        return self._handle.here()


class Ending:
    """Overrides for the buffered and text classes of the io module when they wrap a RawFile."""

    @property
    def file(self: Any) -> RawFile:
        found: RawFile = getattr(self, "buffer", self).raw
        return found

    def __exit__(self: Any, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.file.leave(kind)
        self.close()

    def close(self: Any) -> None:
        """Close the file. In mode "w", the existing file is kept if any data could not be written."""
        try:
            if not self.closed:
                self.flush()
        except BaseException:
            self.file.discard()
            raise
        finally:
            super().close()  # type: ignore[misc]

    def __del__(self: Any) -> None:
        """Finalize a file that was not closed. Written data is kept, but an empty file does not replace an existing
        file, because Ctrl+C may have arrived before the `with` block."""
        with contextlib.suppress(OSError, ValueError):  # already closed, or not fully constructed
            self.flush()
            self.file.forsake()
        super().__del__()  # type: ignore[misc]

    def sync(self: Any) -> None:
        """Wait until all written data is synced to disk."""
        self.flush()
        self.file.sync()

    def stat(self: Any) -> Info:
        """Return the metadata of the open file, like os.fstat()."""
        self.flush()
        found: Info = self.file.stat()
        return found


# Used for write-only files too, because numpy assumes that an io.BufferedWriter has a descriptor. The type errors come
# from typeshed, whose declarations of the base classes conflict.
class WriteFile(Ending, io.BufferedRandom):  # type: ignore[misc]

    def __init__(self, file: RawFile, size: int) -> None:
        file.reads_too = True  # BufferedRandom requires a readable file
        super().__init__(file, size)
        file.reads_too = False


class TextFile(Ending, io.TextIOWrapper):  # type: ignore[misc]
    mode: str


writers: "weakref.WeakSet[io.IOBase]" = weakref.WeakSet()


def protect(outer: io.IOBase, inner: object) -> None:
    """Make sure that a buffer is flushed even if the program never closes it. The garbage collector finalizes the
    objects of a cycle in any order, so a reference from outside the cycle keeps the inner layer open until then."""
    weakref.finalize(outer, id, inner).atexit = False
    writers.add(outer)


@atexit.register
def flush_writers() -> None:
    """Flush the files that are never finalized, such as those of daemon threads."""
    for file in list(writers):
        with contextlib.suppress(ValueError):  # it is closed or detached
            try:
                file.flush()
            except Error as error:
                print(f"gfs: the last data written to {file!r} is lost: {error}", file=sys.stderr)


os.register_at_fork(after_in_child=writers.clear)


def buffered(file: RawFile, size: int) -> ReadFile | WriteFile:
    if not file.writable():
        return ReadFile(file, size)
    found = WriteFile(file, size)
    protect(found, file)
    return found


def text(file: RawFile, size: int, encoding: str | None, errors: str | None, newline: str | None,
         line_buffering: bool) -> TextFile:
    buffer = buffered(file, size)
    found = TextFile(buffer, encoding or "utf-8", errors, newline, line_buffering)
    found.mode = file.mode
    if file.writable():
        protect(found, buffer)
    return found
