"""File objects: a raw file on top of libgfs, with the buffered and text layers of the io module."""

import atexit
import contextlib
import ctypes
import functools
import io
import operator
import os
import sys
import threading
import warnings
import weakref
from types import TracebackType
from typing import TYPE_CHECKING, Any, NoReturn, Self

from .arguments import bytes_of, number_of, text_of
from .calls import Handle, call, run
from .errors import error_of
from .failures import exception_mark, is_dropped_after_failure, is_leaving_failed_block
from .info import Info, info_of
from .library import functions
from .modes import APPEND, REPLACE, Mode
from .reading import ReadFile
from .structs import CInfo

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer, WriteableBuffer

PIECE = 8 << 20  # bytes to copy at a time
ONLY_AT_FREE_PATH = 2  # for gfs_file_store_at_exit()

new_bytes = ctypes.pythonapi.PyBytes_FromStringAndSize  # with a null source, allocates uninitialized bytes
new_bytes.restype = ctypes.py_object
new_bytes.argtypes = [ctypes.c_char_p, ctypes.c_ssize_t]


def fetch(handle: Handle, offset: int, size: int) -> bytes:
    """Read up to `size` bytes into a private buffer, which is safe even if Ctrl+C leaves the call running."""
    data: bytes = new_bytes(None, size)
    got = call("file_read", handle, offset, data, size) if size else 0
    return data if got == size else data[:got]


def fetch_range(handle: Handle, offset: int, size: int) -> bytes:
    """Like fetch(), but only the end of the file makes the result short. If that end is in doubt, raise an error."""
    data = fetch(handle, offset, size)
    if 0 < len(data) < size:
        call("file_read", handle, offset + len(data), None, 0)
    return data


def fetch_rest(handle: Handle, offset: int) -> bytes:
    """Read to the end of the file. Only a large file is worth a request for its size."""
    first = fetch_range(handle, offset, PIECE)
    left = call("file_size", handle) - offset - PIECE if len(first) == PIECE else 0
    if left <= 0:
        return first
    data: bytes = new_bytes(None, PIECE + left)
    ctypes.memmove(ctypes.c_char_p(data), ctypes.c_char_p(first), PIECE)
    got: int = run(read_behind_first, handle, offset, data)
    return data if got == left else data[:PIECE + got]


def read_behind_first(handle: Handle, offset: int, data: bytes) -> Any:
    """Fill `data` behind its first piece. This frame keeps it alive if Ctrl+C leaves the call running."""
    start = ctypes.cast(ctypes.c_char_p(data), ctypes.c_void_p).value or 0
    return functions()["file_read"](handle, offset + PIECE, start + PIECE, len(data) - PIECE)


def begin_of(handle: Handle) -> int:
    """Return the offset of the first byte that retention had kept when the file was opened."""
    begin: int = call("file_begin", handle, waits=False)
    return begin


def position_in(name: str, position: int) -> int:
    """Check the result of a seek. zipfile relies on the OSError of a local file."""
    if position < 0:
        raise error_of(f"{name} has no byte at {position}", "invalid_argument")
    return position


def is_on_main_thread() -> bool:
    """The exit status does not show whether another thread has failed."""
    return threading.get_ident() == threading.main_thread().ident


def warn_of_unclosed(name: str, is_in_doubt: bool) -> None:
    result = ("does not replace the existing file: a thread or an exception may have left it incomplete" if is_in_doubt
              else "replaces the existing file only if the program exits with status 0, and never in a worker of "
                   "multiprocessing")
    warnings.warn(f"{name} was not closed, so it {result}. Close it, or use a `with` block.", RuntimeWarning,
                  stacklevel=2)


def warn_of_exit(name: str, mode: Mode, error: BaseException | None) -> None:
    """The exit may come from a signal handler in the middle of the block, so the file is discarded despite status 0."""
    if mode.how == REPLACE and isinstance(error, SystemExit) and not error.code:
        warnings.warn(f"{name} was not stored, because the program exits inside its `with` block", RuntimeWarning,
                      stacklevel=2)


def closing_of(mode: Mode) -> str:
    """Return the function that closes a handle that was abandoned. It never publishes a replacement."""
    return "file_drop" if mode.how == REPLACE else "file_close"


class Append:
    """A write in mode "a". It records its own outcome, because Ctrl+C leaves the call running."""

    def __init__(self, data: bytes) -> None:
        self.data = data
        self.offset = -1  # negative until the data is in the file

    def send(self, handle: Handle) -> int:
        self.offset = functions()["file_append"](handle, self.data, len(self.data))
        return self.offset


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
        self._abandoned = False  # a finalizer is closing it
        self._needs_close = False
        self._is_in_doubt = False  # without a close(), it must not replace a file
        self._known_exception = exception_mark()  # it is not about this file
        self._wrapper_died = False
        self._undecided: Handle | None = None  # of a replacement that only the finalizer of a wrapper has closed
        self._appends: list[Append] = []  # the parts of a write that has raised an exception
        self._at = 0
        self.name = text_of(path)
        self.mode = shown_mode
        self._handle = Handle(closing_of(mode)).open("file_open", client, path, mode.how)
        self._handle.closing = functions()["file_leave"]  # in a cycle, the handle may be finalized first
        if mode.writes:
            close_at_end_of_worker()
        if not is_on_main_thread():
            self._doubt()
        self._at = self._size(self._handle) if mode.how == APPEND else begin_of(self._handle)

    def __repr__(self) -> str:
        return f"<gfs.RawFile {self.name!r} {self.mode!r}{' closed' if self.closed else ''}>"

    def __enter__(self) -> Self:
        self.require_close()
        return super().__enter__()

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.leave(error)
        self.close()

    def readable(self) -> bool:
        return self._mode.reads or self.reads_too

    def writable(self) -> bool:
        return self._mode.writes

    def seekable(self) -> bool:
        return True

    def read(self, size: int | None = -1) -> bytes:
        with self._lock:
            handle = self._use(self._mode.reads, "reading")
            if size is None or size < 0:
                data = fetch_rest(handle, self._at)
            else:
                data = fetch(handle, self._at, self._limit(handle, self._at, size))
            self._at += len(data)
            return data

    def pread(self, size: int, offset: int) -> bytes:
        """Read `size` bytes at `offset` without moving the position. Only the end of the file makes it return fewer."""
        with self._lock:
            handle = self._use(self._mode.reads, "reading")
            size = self._limit(handle, number_of(offset, "offset"), number_of(size, "size"))
            return fetch_range(handle, offset, size)

    def _limit(self, handle: Handle, offset: int, size: int) -> int:
        """Return the size of the buffer for a read. Only a large read is worth asking for the size of the file."""
        return size if size <= PIECE else min(size, max(self._size(handle) - offset, 0))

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
            if self._mode.how == APPEND:
                return self._append(handle, bytes(memoryview(data)))
            source, size = bytes_of(data)
            if not self._discarded:  # the buffered layer still flushes when it is closed
                call("file_write", handle, self._at, source, size)
            self._at += size
            return size

    def _append(self, handle: Handle, data: bytes) -> int:
        """After an exception, the buffered layer writes its data again, together with newer data. libgfs recognizes a
        retry only if it is identical, so the earlier parts are repeated separately."""
        if not data:
            return 0
        handle.settle()
        earlier = b"".join(part.data for part in self._appends)
        if not data.startswith(earlier):
            self._appends, earlier = [], b""
        if len(data) > len(earlier):
            self._appends.append(Append(data[len(earlier):]))
        for part in self._appends:
            if part.offset < 0:
                run(part.send, handle)
            self._at = part.offset + len(part.data)
        self._appends = []
        return len(data)

    def tell(self) -> int:
        return self._at

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        with self._lock:
            handle = self._use(True, "")
            if whence not in (os.SEEK_SET, os.SEEK_CUR, os.SEEK_END):
                raise ValueError(f"{whence} is no place to seek from")
            start = (0, self._at, 0)[whence] if whence != os.SEEK_END else self._size(handle)
            self._at = position_in(self.name, start + operator.index(offset))
            return self._at

    def truncate(self, size: int | None = None) -> int:
        with self._lock:
            handle = self._use(self._mode.writes, "writing")
            wanted = self._at if size is None else number_of(size, "size")
            call("file_truncate", handle, wanted)
            self._appends = []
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

    def leave(self, error: BaseException | None) -> None:
        """Called at the end of a `with` block."""
        if error is None:
            self._known_exception = exception_mark()
        elif self._undecided or not self.closed:
            warn_of_exit(self.name, self._mode, error)
            self.discard()

    def is_leaving_failed_block(self) -> bool:
        """Return whether a close() that comes now is that of a wrapper whose `with` block has raised an exception."""
        return not self.is_left_open() and is_leaving_failed_block(self._known_exception)

    def __del__(self) -> None:
        with contextlib.suppress(AttributeError, OSError):  # libgfs reports the error at the exit
            self.abandon()
            self.close()

    def abandon(self) -> None:
        """Make the next close() count as that of a finalizer, which cannot tell whether the program has failed."""
        self._abandoned = True
        if sys.is_finalizing() or not (self._handle or self._undecided) or self._mode.how != REPLACE:
            return
        if not is_on_main_thread() or is_dropped_after_failure(self._known_exception):
            self._doubt()

    def _doubt(self) -> None:
        """In mode "w", let only close() replace an existing file."""
        self._is_in_doubt = True
        if self._mode.how == REPLACE and not self._needs_close and (handle := self._handle or self._undecided):
            call("file_store_at_exit", handle, ONLY_AT_FREE_PATH, waits=False)

    def _dealloc_warn(self, _: object) -> None:
        """The finalizers of the io module call this before they close the file that they wrap. The program may
        still have this file, and decide by its own close() or by the end of its `with` block."""
        self._wrapper_died = True

    def is_left_open(self) -> bool:
        """Return whether a close() that comes now is not the program's own."""
        return self._abandoned or self._wrapper_died or (sys.is_finalizing() and not self._needs_close)

    def require_close(self) -> None:
        """In mode "w", let only close() publish the file, and not the end of the program."""
        self._needs_close = True
        if handle := self._handle or self._undecided:
            call("file_store_at_exit", handle, 0, waits=False)

    def discard(self) -> None:
        """In mode "w", discard the new contents, so that close() keeps the existing file."""
        self._discarded = self._mode.how == REPLACE
        self.require_close()

    def close(self) -> None:
        try:
            if self._mode.how == REPLACE and self.is_leaving_failed_block():
                self.leave(sys.exception())
            with self._lock:
                handle, self._handle, self._undecided = self._handle or self._undecided, None, None
                by_wrapper, self._wrapper_died = self._wrapper_died, False
                if by_wrapper and self._mode.how == REPLACE and not self._abandoned and not self.closed:
                    self._undecided = handle
                elif handle:
                    self._end(handle, self.is_left_open() or (by_wrapper and not self.closed))
        finally:
            super().close()

    def _end(self, handle: Handle, is_left_open: bool) -> None:
        if self._discarded:
            handle.close("file_drop")
            return
        handle.settle()
        if not is_left_open:
            handle.close("file_close")
        elif self._mode.how == REPLACE and sys.is_finalizing():
            handle.release()  # libgfs decides by the exit status
        elif handle.close("file_leave") == 1:
            warn_of_unclosed(self.name, self._is_in_doubt)

    @staticmethod
    def _size(handle: Handle) -> int:
        size: int = call("file_size", handle)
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

    def __enter__(self) -> Self:
        self.file.require_close()
        super().__enter__()  # type: ignore[misc]
        return self

    def __exit__(self: Any, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.file.leave(error)
        self.close()

    def close(self: Any) -> None:
        """Close the file. In mode "w", the existing file is kept if any data could not be written."""
        if self.closed:
            self.file.close()  # the finalizer of a wrapper may have closed it
            return
        try:
            self.flush()
        except BaseException:
            if not self.file.is_left_open():  # else libgfs reports the loss
                self.file.discard()
            raise
        finally:
            super().close()  # type: ignore[misc]

    def __del__(self: Any) -> None:
        with contextlib.suppress(AttributeError, ValueError):  # detached, or not fully constructed
            self.file.abandon()
        super().__del__()  # type: ignore[misc]

    def _disown(self: Any) -> None:
        """In the child of a fork(), refuse writes before they reach a buffer that could never be flushed. Callers that
        have already looked up write(), such as csv.writer, find the file closed."""
        name = self.name

        def refuse(_: object) -> NoReturn:
            raise error_of(f"{name} was opened before fork(): open it again in this process", "refused")

        self.write = refuse
        io.RawIOBase.close(self.file)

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


writers: "weakref.WeakSet[Any]" = weakref.WeakSet()


def protect(outer: io.IOBase, inner: object) -> None:
    """Make sure that a buffer is flushed even if the program never closes it. The garbage collector finalizes the
    objects of a cycle in any order, so a reference from outside the cycle keeps the inner layer open until then."""
    weakref.finalize(outer, id, inner).atexit = False
    writers.add(outer)


@atexit.register
def flush_writers() -> None:
    """Flush the files that are never finalized, such as those of daemon threads. libgfs closes them afterwards, and
    fails the program if their last write has failed."""
    for file in list(writers):
        with contextlib.suppress(OSError, ValueError):  # the latter if it is closed or detached
            file.flush()


def disown_writers() -> None:
    for file in list(writers):
        with contextlib.suppress(AttributeError, ValueError):  # detached
            file._disown()
    writers.clear()


os.register_at_fork(after_in_child=disown_writers)


def close_at_end_of_worker() -> None:
    """A worker of multiprocessing may leave by os._exit(), and that of a pool has status 0 even after a failed task.
    Its files are therefore closed before the exit, and replace nothing."""
    multiprocessing = sys.modules.get("multiprocessing.process")
    if multiprocessing and multiprocessing.parent_process():
        add_worker_finalizer(os.getpid())


@functools.cache
def add_worker_finalizer(_process: int) -> None:
    from multiprocessing.util import Finalize

    def finalize() -> None:
        if threading.main_thread().is_alive():  # older versions of Python wait for the threads only afterwards
            threading.Thread(target=end_worker, name="gfs close", daemon=False).start()
        else:
            end_worker()

    Finalize(None, finalize, exitpriority=-sys.maxsize)


def end_worker() -> None:
    """Close the files that a worker has left open, once its other threads can no longer use them."""
    this = threading.current_thread()
    while others := [one for one in threading.enumerate() if one is not this and not one.daemon and one.is_alive()]:
        others[0].join()
    flush_writers()
    if functions()["leave_files"]() < 0:
        for stream in sys.stdout, sys.stderr:
            with contextlib.suppress(AttributeError, OSError, ValueError):
                stream.flush()
        os._exit(1)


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
