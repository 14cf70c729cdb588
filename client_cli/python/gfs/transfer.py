"""Copies whole files to and from the cluster."""

import os
import tempfile
from typing import BinaryIO, Callable, Protocol, runtime_checkable

from .files import PIECE, RawFile

ZEROS = bytes(64 << 10)  # the smallest hole of a download


@runtime_checkable
class Readable(Protocol):

    def read(self, size: int, /) -> bytes: ...


@runtime_checkable
class Writable(Protocol):

    def write(self, data: bytes, /) -> object: ...


class Existing:
    """The bytes that a file has now. Reading until it ends could take forever while others append to it."""

    def __init__(self, file: RawFile) -> None:
        self._file = file
        start = file.tell()
        self.left = max(file.seek(0, os.SEEK_END) - start, 0)
        file.seek(start)

    def read(self, size: int = -1, /) -> bytes:
        data = self._file.read(self.left if size < 0 else min(size, self.left))
        self.left -= len(data)
        return data


class Sparse:
    """Writes to a new local file, and leaves holes for blocks of zeros. A final truncate() gives the file its size."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file

    def write(self, data: bytes, /) -> None:
        view, done = memoryview(data), 0
        for at in range(0, len(data), len(ZEROS)):
            if data.startswith(ZEROS, at):
                self._file.write(view[done:at])
                self._file.seek(len(ZEROS), os.SEEK_CUR)
                done = at + len(ZEROS)
        self._file.write(view[done:])


def copy(source: Readable, target: Writable, progress: Callable[[int], object] | None = None) -> int:
    """Copy the rest of the source, and return the number of bytes."""
    copied = 0
    while piece := source.read(PIECE):
        if isinstance(piece, str):
            raise TypeError("the file gives text: open it with mode 'rb'")
        target.write(piece)
        copied += len(piece)
        if progress:
            progress(len(piece))
    return copied


def save(source: Readable, path: str | os.PathLike[str], progress: Callable[[int], object] | None = None) -> int:
    """Download to a local file, which appears only when it is complete."""
    place = os.path.realpath(path)
    if os.path.isdir(place):
        raise IsADirectoryError(f"{os.fspath(path)} is a directory: name the file in it")
    if os.path.exists(place) and not os.path.isfile(place):
        with open(place, "wb") as device:
            return copy(source, device, progress)
    os.stat(os.path.dirname(place))
    descriptor, unfinished = tempfile.mkstemp(prefix=".gfs-", dir=os.path.dirname(place))
    try:
        with open(descriptor, "wb") as target:
            copied = copy(source, Sparse(target), progress)
            target.truncate()
        mode = os.stat(place).st_mode & 0o777 if os.path.exists(place) else 0o666 & ~umask()
        os.chmod(unfinished, mode)
        os.replace(unfinished, place)
        return copied
    except BaseException:
        os.unlink(unfinished)
        raise


def umask() -> int:
    with open("/proc/self/status") as status:  # os.umask() would change it for a moment, for all threads
        return next(int(line.split()[1], 8) for line in status if line.startswith("Umask:"))
