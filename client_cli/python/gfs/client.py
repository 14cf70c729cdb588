"""The Client class, which provides all operations on a cluster."""

import ctypes
import os
from types import TracebackType
from typing import TYPE_CHECKING, Any, Iterable, Iterator, Literal, overload

from . import files, modes, transfer
from .arguments import Path, bytes_of, encoded, given, number_of, path_of, text_of
from .calls import Handle, call
from .errors import NotADirectory, NotFound
from .info import Info, info_of
from .library import CInfo, COptions, EachEntry
from .reading import ReadFile
from .streams import Event, Record, Stream, event_of, record_of

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer

BUFFER = 1 << 20  # of open(), and the shortest write that streams

Addresses = str | Iterable[str] | None


def addresses_of(some: Addresses) -> str | None:
    return some if some is None or isinstance(some, str) else ",".join(some)


def connect(masters: str | None, key: Path | None, shadows: str | None, timeout: float) -> "Client":
    """For pickle."""
    return Client(masters, key=key, shadows=shadows, timeout=timeout)


class Client:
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
    """

    def __init__(self, masters: Addresses = None, *, key: Path | None = None, shadows: Addresses = None,
                 timeout: float = 30.0) -> None:
        if not 0.001 <= timeout <= 4e6:
            raise ValueError(f"{timeout} s is no timeout")
        self._settings = (addresses_of(masters), key, addresses_of(shadows), timeout)
        self._handle: Handle | None = self._connect()

    def _connect(self) -> Handle:
        masters, key, shadows, timeout = self._settings
        options = COptions(ctypes.sizeof(COptions), given(key), given(shadows), round(timeout * 1000))
        return Handle("connect", "disconnect", given(masters), options)

    def _use(self) -> Handle:
        handle = self._handle
        if handle is None:
            raise ValueError("this client is closed")
        if handle.process != os.getpid():
            handle = self._handle = self._connect()
        return handle

    def close(self) -> None:
        """Close the client. Open files, streams and calls on other threads continue to work."""
        self._handle = None

    @property
    def closed(self) -> bool:
        return self._handle is None

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.close()

    def __repr__(self) -> str:
        masters = self._settings[0] or os.environ.get("GFS_MASTER") or "the masters of the key"
        return f"<gfs.Client {masters}{'' if self._handle else ', closed'}>"

    def __reduce__(self) -> tuple[Any, ...]:
        return connect, self._settings

    def metrics(self) -> str:
        """Return the client's metrics in the Prometheus text format."""
        text = ctypes.create_string_buffer(1)
        while (size := call("metrics", self._use(), text, len(text))) >= len(text):
            text = ctypes.create_string_buffer(2 * size)
        return text.value.decode()

    # ---- Names

    def stat(self, path: Path) -> Info:
        """Return the metadata of a path, without following a symbolic link."""
        found = CInfo()
        call("stat", self._use(), path_of(path), found)
        return info_of(path_of(path), found)

    def scandir(self, path: Path = "/") -> list[Info]:
        """Return the entries of a directory, sorted by name."""
        folder = path_of(path).rstrip(b"/")  # "/" itself
        found: list[Info] = []

        def add(_: Any, name: bytes, info: Any) -> int:
            found.append(info_of(folder + b"/" + name, info.contents))
            return 0

        call("list", self._use(), path_of(path), EachEntry(add), None)
        return found

    def listdir(self, path: Path = "/") -> list[str]:
        """Return the names in a directory."""
        return [one.name for one in self.scandir(path)]

    def walk(self, path: Path = "/") -> Iterator[tuple[str, list[str], list[str]]]:
        """Yield (directory, subdirectory names, other names) for each directory in a tree, like os.walk()."""
        entries = self.scandir(path)
        directories = [one.name for one in entries if one.is_dir()]
        yield text_of(path_of(path)), directories, [one.name for one in entries if not one.is_dir()]
        for name in directories:
            yield from self.walk(path_of(path).rstrip(b"/") + b"/" + name.encode("utf-8", "surrogateescape"))

    def exists(self, path: Path) -> bool:
        try:
            self.stat(path)
        except (NotFound, NotADirectory):
            return False
        return True

    def mkdir(self, path: Path) -> None:
        """Create a directory and any missing parents. It is not an error if the directory exists."""
        call("mkdir", self._use(), path_of(path))

    def remove(self, path: Path) -> None:
        """Move a file, link or empty directory to the trash."""
        call("remove", self._use(), path_of(path))

    def remove_tree(self, path: Path) -> None:
        """Move a directory and its contents to the trash."""
        call("remove_tree", self._use(), path_of(path))

    def rename(self, source: Path, target: Path) -> None:
        """Rename `source` to `target`. An existing file at `target` is replaced atomically."""
        call("rename", self._use(), path_of(source), path_of(target))

    def truncate(self, path: Path, size: int) -> None:
        """Shrink a file, or extend it with zeros."""
        call("truncate", self._use(), path_of(path), number_of(size, "size"))

    # ---- Bytes

    def read(self, path: Path, offset: int = 0, size: int | None = None) -> bytes:
        """Read up to `size` bytes at `offset`. If `size` is None, read to the end of the file."""
        with self.open(path, "rb", 0) as file:
            file.seek(offset)
            return file.read(-1 if size is None else number_of(size, "size"))

    def write(self, path: Path, data: "ReadableBuffer", offset: int | None = None) -> int:
        """Write `data` at `offset`, and return the number of bytes written. A missing file is created. Without an
        offset, replace the whole file, like put()."""
        if offset is None:
            return self.put(path, data)
        written: int = call("write", self._use(), path_of(path), number_of(offset, "offset"), *bytes_of(data))
        return written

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

    def get(self, path: Path, target: str | os.PathLike[str] | transfer.Writable) -> int:
        """Download a file to a local path or into a file object, and return the number of bytes. A local file appears
        only when it is complete. Use read() to get the contents as bytes."""
        if not isinstance(target, (str, os.PathLike, transfer.Writable)):
            raise TypeError(f"{target!r} is neither a local path nor a file object")
        with self.open(path, "rb", 0) as source:
            if isinstance(target, transfer.Writable):
                return transfer.copy(source, target)
            return transfer.save(source, target)

    @overload
    def open(self, path: Path, mode: modes.Text = "r", buffering: int = -1, encoding: str | None = None,
             errors: str | None = None, newline: str | None = None) -> files.TextFile: ...

    @overload
    def open(self, path: Path, mode: modes.Reading | modes.Writing, buffering: Literal[0]) -> files.RawFile: ...

    @overload
    def open(self, path: Path, mode: modes.Reading, buffering: Literal[-1] = -1) -> ReadFile: ...

    @overload
    def open(self, path: Path, mode: modes.Writing, buffering: Literal[-1] = -1) -> files.WriteFile: ...

    @overload
    def open(self, path: Path, mode: str, buffering: int = -1, encoding: str | None = None, errors: str | None = None,
             newline: str | None = None) -> Any: ...

    def open(self, path: Path, mode: str = "r", buffering: int = -1, encoding: str | None = None,
             errors: str | None = None, newline: str | None = None) -> Any:
        """Open a file, with the same arguments as the built-in open(). The default encoding is UTF-8.

        r   Reads the file as it was when it was opened.
        w   Writes a new file, which atomically replaces any existing file when it is closed. If the `with` block
            raises an exception, the existing file is kept.
        x   Creates a file, and raises FileExistsError if it exists.
        a   Writes at the end. This mode is for a single writer; use append() for concurrent writers.
        r+  Reads and writes an existing file.

        In modes x, a and r+, data is visible to other clients after flush(), and durable after sync() or close().
        """
        found = modes.mode_of(mode)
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
        return files.text(file, size, encoding, errors, newline)

    # ---- Records and events

    def append(self, path: Path, record: "ReadableBuffer") -> int:
        """Append a record atomically and exactly once, and return its offset. A missing file is created. Records are
        framed for follow() and consume(), so the file is not plain text. After an error with may_have_happened, calling
        this again may create a duplicate."""
        offset: int = call("append", self._use(), path_of(path), *bytes_of(record))
        return offset

    def follow(self, path: Path, offset: int = 0) -> Stream[Record]:
        """Return a stream of existing and future records, starting at `offset` (0, or the `after` of a record)."""
        handle = Handle("follow", "close", self._use(), path_of(path), number_of(offset, "offset"))
        return Stream(f"follow {text_of(path_of(path))}", record_of, handle)

    def consume(self, path: Path, group: str) -> Stream[Record]:
        """Consume a file as a work queue. Each record is delivered to one consumer of `group`, and can be redelivered
        to any of them until it is acknowledged with done()."""
        if not group:
            raise ValueError("a group needs a name")
        handle = Handle("consume", "close", self._use(), path_of(path), encoded(group))
        return Stream(f"consume {text_of(path_of(path))} as {group}", record_of, handle)

    def watch(self, path: Path = "/", cursor: str | None = None) -> Stream[Event]:
        """Return a stream of the events at or below `path`. `cursor` is a name under which the cluster stores the
        position acknowledged with done(), so that a later watch resumes there. Without a cursor, only new events are
        delivered."""
        handle = Handle("watch", "close", self._use(), path_of(path), given(cursor))
        return Stream(f"watch {text_of(path_of(path))}", event_of, handle)
