"""Client: everything that a cluster does."""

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
    """The files of a cluster.

        with gfs.Client("tcp://10.0.0.1:7500") as client:
            client.put("/settings", b"brightness = 3")

    masters  addresses, with commas or as a list; one of them is enough. None: $GFS_MASTER, or those of the key
    key      the file of a key. None: $GFS_KEY, or ~/.config/gfs/key if it is of this cluster
    shadows  addresses; they answer reads while no master does, with what they know
    timeout  seconds that a step of a call may take, with all its tries; it has longer while bytes move

    Paths are absolute: str, bytes or PurePosixPath. Any thread may use a client, and several at once. It does not wait
    for the masters: the first call does. After a fork(), and where it is unpickled, it connects anew.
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
        """Files and streams go on, and so do calls on other threads."""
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
        """This client's own, in Prometheus' text format."""
        text = ctypes.create_string_buffer(1)
        while (size := call("metrics", self._use(), text, len(text))) >= len(text):
            text = ctypes.create_string_buffer(2 * size)
        return text.value.decode()

    # ---- Names

    def stat(self, path: Path) -> Info:
        """Size, times and so on. A symbolic link is not followed."""
        found = CInfo()
        call("stat", self._use(), path_of(path), found)
        return info_of(path_of(path), found)

    def scandir(self, path: Path = "/") -> list[Info]:
        """The entries of a directory, by name."""
        folder = path_of(path).rstrip(b"/")  # "/" itself
        found: list[Info] = []

        def add(_: Any, name: bytes, info: Any) -> int:
            found.append(info_of(folder + b"/" + name, info.contents))
            return 0

        call("list", self._use(), path_of(path), EachEntry(add), None)
        return found

    def listdir(self, path: Path = "/") -> list[str]:
        """The names in a directory."""
        return [one.name for one in self.scandir(path)]

    def walk(self, path: Path = "/") -> Iterator[tuple[str, list[str], list[str]]]:
        """(directory, names of directories, names of others) for this directory and all below it, as os.walk()."""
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
        """Makes a directory, with those above it. It is no error if it exists."""
        call("mkdir", self._use(), path_of(path))

    def remove(self, path: Path) -> None:
        """Removes a file, link or empty directory. It goes to the trash."""
        call("remove", self._use(), path_of(path))

    def remove_tree(self, path: Path) -> None:
        """Removes a directory with everything in it. It goes to the trash."""
        call("remove_tree", self._use(), path_of(path))

    def rename(self, source: Path, target: Path) -> None:
        """Takes the place of a file that is there, in one step."""
        call("rename", self._use(), path_of(source), path_of(target))

    def truncate(self, path: Path, size: int) -> None:
        """Makes a file shorter, or longer with zeros."""
        call("truncate", self._use(), path_of(path), number_of(size, "size"))

    # ---- Bytes

    def read(self, path: Path, offset: int = 0, size: int | None = None) -> bytes:
        """The bytes of a file from `offset` on: all, or `size` of them if there are as many."""
        with self.open(path, "rb", 0) as file:
            file.seek(offset)
            return file.read(-1 if size is None else number_of(size, "size"))

    def write(self, path: Path, data: "ReadableBuffer", offset: int | None = None) -> int:
        """Without an offset the same as put(): the file holds just these bytes. With one they go into the file as it
        is, which is made if it is missing. Returns how many."""
        if offset is None:
            return self.put(path, data)
        written: int = call("write", self._use(), path_of(path), number_of(offset, "offset"), *bytes_of(data))
        return written

    def put(self, path: Path, data: "ReadableBuffer | os.PathLike[str] | transfer.Readable") -> int:
        """A whole file, which takes the place of the one there in one step: nobody ever sees a part of it. `data`:
        bytes, the pathlib.Path of a local file, or a file object. Returns their number."""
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
        """Copies a file to a local one, which appears when it is complete, or into a file object. Returns the number of
        bytes. read() gives them instead."""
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
        """A file object, with the arguments of the built-in open(). Text is UTF-8 unless `encoding` says otherwise.

        r   shows the file as it was when it was opened
        w   a new file, which takes the place of the one there when it is closed: nobody sees a part of it, and if the
            `with` block ends with an exception the old one stays
        x   a new file; FileExistsError if it is there
        a   writes at the end. For one writer: many use append()
        r+  reads and writes the file that is there

        What is written in the last three is there for others after flush(), and on the disks after sync() or close().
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
        """Appends a record, whole and once; the file is made if it is missing. Returns its offset. follow() and
        consume() give the records: such a file is no text file. After an error with may_have_happened a second call may
        append it a second time."""
        offset: int = call("append", self._use(), path_of(path), *bytes_of(record))
        return offset

    def follow(self, path: Path, offset: int = 0) -> Stream[Record]:
        """The records of a file from `offset` on (0, or the `after` of a record), then new ones as they come."""
        handle = Handle("follow", "close", self._use(), path_of(path), number_of(offset, "offset"))
        return Stream(f"follow {text_of(path_of(path))}", record_of, handle)

    def consume(self, path: Path, group: str) -> Stream[Record]:
        """The records of a file, shared with all who use the same group: each goes to one of them, and again to any of
        them until done()."""
        if not group:
            raise ValueError("a group needs a name")
        handle = Handle("consume", "close", self._use(), path_of(path), encoded(group))
        return Stream(f"consume {text_of(path_of(path))} as {group}", record_of, handle)

    def watch(self, path: Path = "/", cursor: str | None = None) -> Stream[Event]:
        """What happens at a path and below. `cursor`: a name under which the cluster keeps how far done() has come, for
        the next start; None: new events only."""
        handle = Handle("watch", "close", self._use(), path_of(path), given(cursor))
        return Stream(f"watch {text_of(path_of(path))}", event_of, handle)
