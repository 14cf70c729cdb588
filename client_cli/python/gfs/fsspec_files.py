"""The open files of the fsspec file system."""

import os
import sys
from typing import TYPE_CHECKING, Any, Self

from fsspec.caching import MMapCache, ReadAheadCache, caches
from fsspec.spec import AbstractBufferedFile

from .errors import error_of
from .files import RawFile, WriteFile, position_in, protect
from .info import Info

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer


def details_of(info: Info) -> dict[str, Any]:
    """Return the metadata in the form that fsspec uses."""
    return {"name": info.path, "type": "directory" if info.is_dir() else info.type, "size": info.size,
            "mtime": info.mtime, "inode": info.inode, "replicas": info.replicas, "mode": info.mode, "uid": info.uid,
            "gid": info.gid, "islink": info.is_symlink(), "begin": info.begin}


def reopen(fs: Any, path: str, inode: int, position: int, options: dict[str, Any]) -> "GfsFile":
    """Recreate a pickled file."""
    file: GfsFile = fs.open(path, "rb", **options)
    if file.details["inode"] != inode:
        raise error_of(f"{path} was replaced after the pickled file was opened", "conflict")
    file.seek(position)
    return file


class GfsFile(AbstractBufferedFile):
    """A file that is read in blocks. It starts at the first byte that retention has kept, and may grow.

    Most caches of fsspec fetch aligned blocks, which may begin before that byte. Filling the rest with zeros would
    store them in the local copy of `blockcache::`, so a file whose start is deleted only reads ahead.
    """

    cache: Any

    def __init__(self, fs: Any, raw: RawFile, block_size: int | None, **more: Any) -> None:
        self.raw = raw
        self.details = details_of(raw.stat())
        more["size"] = self.size  # the caller's size may be that of an older file
        if self.details["begin"] and more.get("cache_type") != "none":
            more |= {"cache_type": "readahead", "cache_options": None}
        self._options = {"block_size": block_size, **more}
        super().__init__(fs, raw.name, "rb", block_size or "default", **more)
        self.seek(raw.tell())

    def __reduce__(self) -> tuple[Any, ...]:
        return reopen, (self.fs, self.path, self.details["inode"], self.tell(), self._options)

    def read(self, length: int | None = -1) -> bytes:
        if not self.closed and length != 0 and (length is None or length < 0 or self.tell() >= self.details["size"]):
            self._update_size()
        if self.details["begin"] and isinstance(self.cache, MMapCache):  # `blockcache::` sets it after the open
            self.cache = ReadAheadCache(self.blocksize, self._fetch_range, self.size)
        data: bytes = super().read(length)
        return data

    def seek(self, loc: int, whence: int = os.SEEK_SET) -> int:
        if whence == os.SEEK_END:
            self._update_size()
        position_in(self.path, int(loc) + {os.SEEK_CUR: self.loc, os.SEEK_END: self.size}.get(whence, 0))
        position: int = super().seek(loc, whence)
        return position

    def _update_size(self) -> None:
        size = self.raw.seek(0, os.SEEK_END)
        if size == self.details["size"]:
            return
        self.size = self.details["size"] = size
        cache = caches[self._options.get("cache_type", "readahead")]
        self.cache = cache(self.blocksize, self._fetch_range, size, **self._options.get("cache_options") or {})

    def _fetch_range(self, start: int, end: int) -> bytes:
        return self.raw.pread(max(min(end, self.size) - start, 0), start)

    def close(self) -> None:
        super().close()
        if self.closed:  # fsspec can mark a file as unclosable
            self.raw.close()


class GfsWriter(AbstractBufferedFile):
    """A file that is open for writing, in any binary mode of Client.open().

    In mode "wb", the new file appears when it is closed or its transaction is committed. It is discarded if the `with`
    block that closes it has raised an exception. A file that is never closed appears if the program exits with status
    0, unless it belongs to a transaction.
    """
    __hash__ = object.__hash__
    __eq__ = object.__eq__

    def __init__(self, fs: Any, file: WriteFile, block_size: int | None, **more: Any) -> None:
        self.file = file
        self.raw = file.file
        position = file.tell()
        super().__init__(fs, self.raw.name, "wb", block_size or "default", **more)
        self.mode = self.raw.mode
        self.seek(position)
        if not self.autocommit:
            self.raw.require_close()
        protect(self, file)

    def __reduce__(self) -> tuple[Any, ...]:
        raise TypeError(f"{self.path} cannot be pickled, because it is open for writing")

    def __enter__(self) -> Self:
        self.raw.require_close()
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: Any) -> None:
        self._close(failed=kind is not None)

    def __del__(self) -> None:
        if self.autocommit:
            self.raw.abandon()
            self.close()
        else:
            self.discard()

    def _dealloc_warn(self, _: object) -> None:
        """The finalizer of an io.TextIOWrapper calls this before it closes the file."""
        if self.autocommit:
            self.raw._dealloc_warn(self)

    def _disown(self) -> None:
        """In the child of a fork(), keep a wrapper from buffering writes."""
        self.closed = True

    @property
    def loc(self) -> int:
        return self.file.tell()

    @loc.setter
    def loc(self, position: int) -> None:
        self.file.seek(position)

    def readable(self) -> bool:
        return not self.closed and self.raw.readable()

    def writable(self) -> bool:
        return not self.closed

    def seekable(self) -> bool:
        return not self.closed

    def read(self, length: int | None = -1) -> bytes:
        return self._use().read(length)

    def write(self, data: "ReadableBuffer") -> int:
        return self._use().write(data)

    def seek(self, loc: int, whence: int = os.SEEK_SET) -> int:
        return self._use().seek(loc, whence)

    def truncate(self, size: int | None = None) -> int:
        return self._use().truncate(size)

    def flush(self, force: bool = False) -> None:
        """Send the buffered data to the servers. With `force`, also finish the file, as close() does."""
        self._use().flush()
        if force:
            self._close(failed=False)

    def close(self) -> None:
        self._close(failed=self.raw.is_leaving_failed_block())

    def commit(self) -> None:
        self.closed = True
        self.raw.leave(None)
        self.file.close()

    def discard(self) -> None:
        self.raw.discard()
        self.commit()

    def _close(self, failed: bool) -> None:
        if self.closed and not (self.autocommit and self.raw.closed):  # see RawFile._dealloc_warn()
            return
        self.closed = True
        if failed:
            self.raw.leave(sys.exception())
            self.discard()
        elif self.autocommit:
            self.commit()
        else:
            self.file.flush()

    def _use(self) -> WriteFile:
        if self.closed:
            raise ValueError(f"{self.path} is closed")
        return self.file
