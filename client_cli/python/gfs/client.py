"""The Client class, which provides all operations on a cluster as blocking calls."""

import functools
import os
from types import TracebackType
from typing import (TYPE_CHECKING, Any, Callable, Concatenate, Coroutine, Iterable, Iterator, Literal, ParamSpec,
                    TypeVar, overload)

from . import files, modes, subscriptions, transfer
from .arguments import Path, bytes_of, path_of, text_of
from .calls import Handle, call
from .completions import Request, wait
from .connection import Connection
from .messages import Event, Record
from .operations import Operations
from .reading import ReadFile
from .results import Split
from .streams import Stream

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer

BUFFER = 1 << 20  # the buffer size of open(), and the smallest write that is streamed

P = ParamSpec("P")
T = TypeVar("T")


class BlockingOperations(Operations):
    """Operations whose coroutines block instead of suspending, so they need no event loop."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    async def _run(self, request: Request[T]) -> T:
        return wait(self._handle, request)


def blocking(operation: Callable[Concatenate[Operations, P], Coroutine[Any, Any, T]]
             ) -> Callable[Concatenate["Client", P], T]:
    """Turn an operation into a method of Client, with the same parameters and documentation."""

    @functools.wraps(operation, assigned=("__name__", "__doc__", "__annotations__"))
    def method(self: "Client", /, *arguments: P.args, **keywords: P.kwargs) -> T:
        try:
            operation(BlockingOperations(self._use()), *arguments, **keywords).send(None)
        except StopIteration as finished:
            result: T = finished.value
            return result
        raise AssertionError(f"{operation.__name__} has suspended")

    method.__qualname__ = f"Client.{operation.__name__}"
    return method


class Client(Connection):
    """A connection to a gfs cluster.

        with gfs.Client("tcp://10.0.0.1:7500") as client:
            client.put("/settings", b"brightness = 3")

    masters  A list or a comma-separated string of addresses. One reachable address is enough. The default is
             $GFS_MASTER, or the masters in the key file.
    key      The path of the key file. The default is $GFS_KEY, or ~/.config/gfs/key if it is for this cluster.
    shadows  The addresses of shadows, which serve possibly stale reads while no master responds.
    timeout  Seconds allowed for each step of a call, including retries. It is extended while data is transferred.

    Paths are absolute, and may be str, bytes or PurePosixPath. A client is thread-safe. The constructor does not wait
    for a connection; the first call does. The client reconnects automatically after fork() and after unpickling.
    AsyncClient has the same operations for asyncio.
    """

    def close(self) -> None:
        """Close the client. Open files, streams and calls on other threads continue to work."""
        self._handle = None

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.close()

    def metrics(self) -> str:
        """Return the client's metrics in the Prometheus text format."""
        return self._metrics()

    # ---- Names and attributes

    stat = blocking(Operations.stat)
    exists = blocking(Operations.exists)
    scandir = blocking(Operations.scandir)
    listdir = blocking(Operations.listdir)
    mkdir = blocking(Operations.mkdir)
    rmdir = blocking(Operations.rmdir)
    remove = blocking(Operations.remove)
    remove_tree = blocking(Operations.remove_tree)
    rename = blocking(Operations.rename)
    symlink = blocking(Operations.symlink)
    readlink = blocking(Operations.readlink)
    chmod = blocking(Operations.chmod)
    chown = blocking(Operations.chown)
    utime = blocking(Operations.utime)

    def walk(self, path: Path = "/") -> Iterator[tuple[str, list[str], list[str]]]:
        """Yield (directory, subdirectory names, other names) for each directory in a tree, like os.walk()."""
        entries = self.scandir(path)
        directories = [one.name for one in entries if one.is_dir()]
        yield text_of(path_of(path)), directories, [one.name for one in entries if not one.is_dir()]
        for name in directories:
            yield from self.walk(path_of(path).rstrip(b"/") + b"/" + name.encode("utf-8", "surrogateescape"))

    # ---- File contents

    truncate = blocking(Operations.truncate)
    put_many = blocking(Operations.put_many)
    upload = blocking(Operations.upload)
    download = blocking(Operations.download)
    copy = blocking(Operations.copy)
    _write_at = blocking(Operations._write_at)

    def read(self, path: Path, offset: int | None = None, size: int | None = None, *,
             incomplete: bool = False) -> bytes:
        """Read up to `size` bytes, or by default to the end of the file. Without `offset`, start at the first byte that
        retention has kept. See open() for `incomplete`."""
        with self.open(path, "rb", 0, incomplete=incomplete) as file:
            start = file.tell() if offset is None else file.seek(offset)
            return file.read() if size is None else file.pread(size, start)

    def write(self, path: Path, data: "ReadableBuffer", offset: int | None = None) -> int:
        """Write `data` at `offset`, and return the number of bytes written. A missing file is created. Without an
        offset, replace the whole file, like put()."""
        if offset is None:
            return self.put(path, data)
        return self._write_at(path, data, offset)

    def put(self, path: Path, data: "ReadableBuffer | os.PathLike[str] | transfer.Readable") -> int:
        """Create or atomically replace a whole file, so that readers never see partial contents. `data` is bytes, the
        pathlib.Path of a local file, or a file object. Return the number of bytes written."""
        if isinstance(data, os.PathLike):
            with open(data, "rb") as source:
                return self.put(path, source)
        if isinstance(data, transfer.Readable):
            with self.open(path, "wb", 0) as target:
                return transfer.copy(data, target)
        pointer, size = bytes_of(data)
        call("put", self._use(), path_of(path), pointer, size)
        return size

    def get(self, path: Path, target: str | os.PathLike[str] | transfer.Writable, *, incomplete: bool = False) -> int:
        """Download a file to a local path or into a file object, and return the number of bytes. A local file appears
        only when it is complete, and only if the writer has closed the source or `incomplete` is True. Use read() to
        get the contents as bytes."""
        if isinstance(target, transfer.Writable):
            with self.open(path, "rb", 0, incomplete=incomplete) as source:
                return transfer.copy(transfer.Existing(source), target)
        if not isinstance(target, (str, os.PathLike)):
            raise TypeError(f"{target!r} is neither a local path nor a file object")
        with self._open_to_copy(path, incomplete) as source:
            return transfer.save(transfer.Existing(source), target)

    def _open_to_copy(self, path: Path, incomplete: bool) -> files.RawFile:
        return files.RawFile(self._use(), path_of(path), modes.mode_of_copy(incomplete), "rb")

    @overload
    def open(self, path: Path, mode: modes.Text = "r", buffering: int = -1, encoding: str | None = None,
             errors: str | None = None, newline: str | None = None, *, incomplete: bool = False) -> files.TextFile: ...

    @overload
    def open(self, path: Path, mode: modes.Reading | modes.Writing, buffering: Literal[0], *,
             incomplete: bool = False) -> files.RawFile: ...

    @overload
    def open(self, path: Path, mode: modes.Reading, buffering: Literal[-1] = -1, *,
             incomplete: bool = False) -> ReadFile: ...

    @overload
    def open(self, path: Path, mode: modes.Writing, buffering: Literal[-1] = -1) -> files.WriteFile: ...

    @overload
    def open(self, path: Path, mode: str, buffering: int = -1, encoding: str | None = None, errors: str | None = None,
             newline: str | None = None, *, incomplete: bool = False) -> Any: ...

    def open(self, path: Path, mode: str = "r", buffering: int = -1, encoding: str | None = None,
             errors: str | None = None, newline: str | None = None, *, incomplete: bool = False) -> Any:
        """Open a file, with the same arguments as the built-in open(). The default encoding is UTF-8.

        r   Reads one version of the file, from the first byte that retention has kept, and notices when it grows.
            After an overwrite, reads raise an error with the code "conflict". With incomplete=True, they return
            whatever the file has, also while it is being rewritten.
        w   Writes a new file, which atomically replaces any existing file when it is closed. If the `with` block
            raises an exception, the existing file is kept. A file that is never closed appears if the program exits
            with status 0.
        x   Creates a file, and raises FileExistsError if it exists.
        a   Appends, beside any number of other writers. Each write() of up to 16 MiB stays in one piece. A file
            that holds the records of append() raises InvalidArgument.
        r+  Reads and writes an existing file.

        In modes x, a and r+, added data is visible to other clients after flush(), and durable after sync() or close().
        After an overwrite in mode r+, their reads fail until close().
        A text file with buffering=1 is flushed after each line. An open file stays the same file if it is renamed.
        """
        found = modes.mode_of(mode, incomplete)
        if found.binary and (encoding, errors, newline) != (None, None, None):
            raise ValueError(f"mode {mode!r} gives bytes: it takes no encoding, errors or newline")
        if buffering == 0 and not found.binary:
            raise ValueError("text needs a buffer")
        file = files.RawFile(self._use(), path_of(path), found, mode)
        if buffering == 0:
            return file
        size = buffering if buffering > 1 else BUFFER
        if found.binary:
            return files.buffered(file, size)
        return files.text(file, size, encoding, errors, newline, line_buffering=buffering == 1)

    # ---- Records and events

    append = blocking(Operations.append)
    sync_appends = blocking(Operations.sync_appends)
    cursors = blocking(Operations.cursors)
    set_cursor = blocking(Operations.set_cursor)
    remove_cursor = blocking(Operations.remove_cursor)
    groups = blocking(Operations.groups)
    remove_group = blocking(Operations.remove_group)

    def follow(self, path: Path, offset: int = 0, *, to_end: bool = False, wait_for_file: bool = False,
               report_outages: bool = False) -> Stream[Record]:
        """Return a stream of existing and future records, starting at `offset` (0, or the `after` of a record).

        to_end          End the stream after the existing records, instead of waiting for more.
        wait_for_file   If the file does not exist yet, wait for it instead of raising FileNotFoundError.
        report_outages  Raise an error while the cluster is unavailable. By default, an open stream waits.
        """
        return Stream(wait(self._use(), subscriptions.follow(path, offset, to_end, wait_for_file, report_outages)))

    def consume(self, path: Path, group: str, *, dead_letter: Path | None = None, max_tries: int | None = None,
                delay: float | None = None, max_delay: float | None = None, lease: float | None = None,
                wait_for_file: bool = False, report_outages: bool = False, match: subscriptions.Patterns = None,
                start: str | None = None, exclude: subscriptions.Patterns = None, ignore_case: bool = False,
                settle: float | None = None, remove: bool = False, content: bool = False) -> Stream[Record]:
        """Consume a file as a work queue. Each record is delivered to one consumer of `group`, and can be redelivered
        to any of them until it is acknowledged with done().

        If `path` is a directory, each complete file that arrives below it is a job, whose `path` names the file.

        match        For a directory, a shell pattern for the names of the files that are jobs, such as "*.jpg",
                     or a list of patterns.
        exclude      The same for the names of files and directories that are left out.
        ignore_case  The patterns ignore the case of ASCII letters.
        settle       From 1 to 86,400 seconds. Any change is a job, once the file is closed and quiet for this long.
        remove       Remove a job's file once all matching groups have acknowledged that version.
        content      A job's `data` is that version of its file, instead of the path. Above 256 MiB, the attempt fails.
        start        For a directory, "now" makes a new group leave out the existing files.
        dead_letter  The file that receives a record whose last attempt has failed.
        max_tries    With `dead_letter`, the number of attempts. The default is 10.
        delay        The seconds between again() and the second attempt. The default is 1.
        max_delay    The delay doubles with each attempt, up to this limit. The default is 300 if `dead_letter` or
                     `delay` is given, and otherwise 1.
        lease        The seconds after which the records of a dead consumer are redelivered. The default is 30.

        See follow() for `wait_for_file` and `report_outages`.
        """
        request = subscriptions.consume(path, group, dead_letter, max_tries, delay, max_delay, lease, wait_for_file,
                                        report_outages, match, start, exclude=exclude,
                                        ignore_case=ignore_case, settle=settle, remove=remove, content=content)
        return Stream(wait(self._use(), request))

    def watch(self, path: Path = "/", cursor: str | None = None, *, start: str = "now",
              kinds: str | Iterable[str] | None = None, to_end: bool = False,
              report_outages: bool = False, live: bool = False) -> Stream[Event]:
        """Return a stream of the events at or below `path`.

        cursor  A name under which the cluster stores the position acknowledged with done(), so that a later watch
                resumes there. An existing cursor takes precedence over `start`. It belongs to one path, and
                using it for another raises FileExistsError.
        start   "now", "beginning", or the `position` of the event after which to start.
        kinds   The kinds to deliver, such as "file.created", or families, such as "chunk.". The default is all kinds.
        live    Also deliver the events that are not in the log, such as "file.grown" right after an append. Their
                `position` is a unique id, and done() does nothing for them. It cannot be combined with `to_end`.

        See follow() for `to_end` and `report_outages`.
        """
        return Stream(wait(self._use(), subscriptions.watch(path, cursor, start, kinds, to_end, report_outages, live)))

    # ---- Parallel jobs

    splits = blocking(Operations.splits)

    def read_split(self, split: Split | str) -> Stream[Record]:
        """Return a stream of a split from splits(), or of its token. The `data` of each message is a record, a block of
        whole lines, or a block of bytes. A replica on this machine is preferred.

        The file may grow or be renamed. If it was replaced, removed, overwritten or truncated, an error with the code
        "conflict" is raised before a changed byte is delivered. The unfinished last line of a file that may still grow
        is left out, with a warning in the log "gfs".
        """
        return Stream(wait(self._use(), subscriptions.read_split(split)))

    # ---- Snapshots, policies and the cluster

    create_snapshot = blocking(Operations.create_snapshot)
    snapshots = blocking(Operations.snapshots)
    remove_snapshot = blocking(Operations.remove_snapshot)
    get_policy = blocking(Operations.get_policy)
    set_policy = blocking(Operations.set_policy)
    chunks = blocking(Operations.chunks)
    status = blocking(Operations.status)
