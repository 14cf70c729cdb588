"""An fsspec backend, which lets pandas, dask, pyarrow and other libraries use gfs:// URLs:

    pandas.read_csv("gfs://10.0.0.1:7500/measured.csv")
    fsspec.filesystem("gfs", masters="tcp://10.0.0.1:7500").ls("/")

gfs:///measured.csv uses the masters in $GFS_MASTER. Only this module requires fsspec.
"""

import contextlib
import functools
import io
import os
import posixpath
import re
import threading
from datetime import datetime, timezone
from pathlib import Path
from typing import TYPE_CHECKING, Any, Callable, Iterator, TypeVar

from fsspec.callbacks import NoOpCallback
from fsspec.spec import AbstractFileSystem
from fsspec.utils import isfilelike, stringify_path

from . import transfer
from .batches import SMALL, Batch
from .client import Client
from .errors import InvalidArgument, NotADirectory, NotAllowed, NotFound
from .files import PIECE, protect
from .fsspec_files import GfsFile, GfsWriter, details_of
from .info import Info
from .modes import mode_of

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer

SCHEME = "gfs://"
WILDCARD = re.compile(r"[*?[]")
MISSING = (NotFound, NotADirectory, InvalidArgument)  # the last one is raised for a loop of links
NO_CALLBACK = NoOpCallback()

T = TypeVar("T")


def replaces(mode: str) -> bool:
    if mode not in ("overwrite", "create"):
        raise ValueError(f'mode must be "overwrite" or "create", not {mode!r}')
    return mode == "overwrite"


def refuse_removed(options: dict[str, Any]) -> None:
    """fsspec passes any option on, and ignores those that it does not know."""
    if "gapless" in options:
        raise TypeError("there is no option 'gapless': a byte's offset is always the number of bytes before it")


class Running(threading.local):
    batch: Batch | None = None  # of the put(), pipe() or copy() that this thread is running


class GfsFileSystem(AbstractFileSystem):
    """An fsspec file system. `masters`, `key`, `shadows` and `timeout` are passed to gfs.Client.

    Writing a file creates its missing parent directories, unless `auto_mkdir` is False. Symbolic links are followed,
    except by rm() and mv(). An unavailable cluster raises an error, and never looks like a missing file.

    With incomplete=True, here or as an argument of a read, a file that is being rewritten raises no error.
    """
    protocol = "gfs"
    root_marker = "/"

    def __init__(self, masters: str | None = None, *, key: str | None = None, shadows: str | None = None,
                 timeout: float = 30.0, auto_mkdir: bool = True, incomplete: bool = False, **more: Any) -> None:
        refuse_removed(more)
        super().__init__(**more)
        self.masters = masters
        self.auto_mkdir = auto_mkdir
        self.incomplete = incomplete
        self.client = Client(masters, key=key, shadows=shadows, timeout=timeout)
        self._running = Running()

    @classmethod
    def _strip_protocol(cls, path: Any) -> Any:
        if isinstance(path, list):
            return [cls._strip_protocol(one) for one in path]
        name: str = stringify_path(path)
        if name.startswith(SCHEME):
            name = name.removeprefix(SCHEME).partition("/")[2]
        return "/" + name.strip("/")

    @staticmethod
    def _get_kwargs_from_urls(path: str) -> dict[str, str]:
        masters = path.removeprefix(SCHEME).partition("/")[0] if path.startswith(SCHEME) else ""
        return {"masters": masters} if masters else {}

    def unstrip_protocol(self, name: str) -> str:
        return f"{SCHEME}{(self.masters or '').replace('tcp://', '')}{self._strip_protocol(name)}"

    # ---- Metadata and listings

    def info(self, path: str, **_: Any) -> dict[str, Any]:
        return self._resolved(self.client.stat(self._strip_protocol(path)))

    def _resolved(self, info: Info) -> dict[str, Any]:
        if not info.is_symlink():
            return details_of(info)
        target = self.client.stat(info.path, follow_symlinks=True)
        return details_of(target) | {"islink": True, "destination": self.client.readlink(info.path)}

    def _listed(self, info: Info) -> dict[str, Any]:
        try:
            return self._resolved(info)
        except (*MISSING, NotAllowed):
            return details_of(info)  # a link that dangles, or leaves the key's directory, has the type "link"

    def _type(self, path: str, follow_symlinks: bool = True) -> str | None:
        try:
            return self.client.stat(self._strip_protocol(path), follow_symlinks=follow_symlinks).type
        except (NotFound, NotADirectory, InvalidArgument, NotAllowed):
            return None

    def exists(self, path: str, **_: Any) -> bool:
        return self._type(path) is not None

    def lexists(self, path: str, **_: Any) -> bool:
        return self._type(path, follow_symlinks=False) is not None

    def isdir(self, path: str) -> bool:
        return self._type(path) == "dir"

    def isfile(self, path: str) -> bool:
        return self._type(path) == "file"

    def islink(self, path: str) -> bool:
        return self._type(path, follow_symlinks=False) == "link"

    def modified(self, path: str) -> datetime:
        return datetime.fromtimestamp(self.info(path)["mtime"], timezone.utc)

    def ls(self, path: str, detail: bool = True, **_: Any) -> list[Any]:
        try:
            found = self.client.scandir(self._strip_protocol(path))
        except NotADirectoryError:
            found = [self.client.stat(self._strip_protocol(path))]
        return [self._listed(one) if detail else one.path for one in found]

    def walk(self, path: str, maxdepth: int | None = None, topdown: bool = True,
             on_error: str | Callable[[OSError], None] | None = None, detail: bool = False,
             **_: Any) -> Iterator[tuple[str, Any, Any]]:
        """Like the walk() of fsspec, but by default only a missing directory is omitted, and other errors are raised. A
        link to a directory that is being walked is listed, but not entered again."""
        if maxdepth is not None and maxdepth < 1:
            raise ValueError("maxdepth must be at least 1")

        def visit(top: str, inode: int | None, ancestors: tuple[int, ...]) -> Iterator[tuple[str, Any, Any]]:
            try:
                ancestors += (self.info(top)["inode"] if inode is None else inode, )
                entries = {"" if one["name"] == top else posixpath.basename(one["name"]): one for one in self.ls(top)}
            except OSError as error:
                if callable(on_error):
                    on_error(error)
                elif on_error == "raise" or (on_error is None and not isinstance(error, MISSING)):
                    raise
                return
            directories = {name: one for name, one in entries.items() if one["type"] == "directory"}
            files = {name: one for name, one in entries.items() if name not in directories}
            found = (top, directories, files) if detail else (top, list(directories), list(files))
            if topdown:
                yield found
            for name in found[1] if len(ancestors) != maxdepth else []:  # the caller may have removed some
                if entries[name]["inode"] not in ancestors:
                    yield from visit(entries[name]["name"], entries[name]["inode"], ancestors)
            if not topdown:
                yield found

        return visit(self._strip_protocol(path), None, ())

    # ---- Changing names and attributes

    def mkdir(self, path: str, create_parents: bool = True, **_: Any) -> None:
        self.client.mkdir(self._strip_protocol(path), parents=create_parents, exist_ok=False)

    def makedirs(self, path: str, exist_ok: bool = False) -> None:
        self.client.mkdir(self._strip_protocol(path), exist_ok=exist_ok)

    def rmdir(self, path: str) -> None:
        self.client.rmdir(self._strip_protocol(path))

    def rm_file(self, path: str) -> None:
        self.client.remove(self._strip_protocol(path))

    def rm(self, path: Any, recursive: bool = False, maxdepth: int | None = None) -> None:
        if recursive and maxdepth is None:
            for one in self._outermost(self._matches(path)):
                self.client.remove_tree(one)
        else:
            for one in reversed(self._matches(path, recursive, maxdepth)):
                self.rm_file(one)

    def mv(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None, **_: Any) -> None:
        """Rename each source atomically. A directory always moves with all its contents."""
        if isinstance(path1, list) and isinstance(path2, list):
            moves = list(zip(self._strip_protocol(path1), self._strip_protocol(path2), strict=True))
        else:
            sources, target = self._outermost(self._matches(path1)), self._strip_protocol(path2)
            if sources == [target]:
                return
            into = sources != [self._strip_protocol(path1)] or stringify_path(path2).endswith("/") or self.isdir(target)
            # Matches from several directories keep those directories, so that equal names do not collide.
            top = posixpath.commonpath([posixpath.dirname(one) for one in sources])
            moves = [(one, posixpath.join(target, posixpath.relpath(one, top)) if into else target) for one in sources]
        for source, target in moves:
            self.client.stat(source)  # a missing source must not leave new directories behind
            self._with_parents(target, functools.partial(self.client.rename, source, target))

    def _matches(self, patterns: Any, recursive: bool = False, maxdepth: int | None = None) -> list[str]:
        """Like expand_path(), but without the paths that a wildcard or the recursion has reached through a link.
        A name that exists is never taken for a pattern."""
        islink = functools.cache(self.islink)

        def is_behind_link(path: str, top: str) -> bool:
            parent = posixpath.dirname(path)
            return len(parent) > len(top) and (is_behind_link(parent, top) or islink(parent))

        found: set[str] = set()
        for pattern in self._strip_protocol(patterns if isinstance(patterns, list) else [patterns]):
            if WILDCARD.search(pattern) and self.lexists(pattern):
                top = posixpath.dirname(pattern)
                paths = [pattern, *(self.find(pattern, maxdepth, withdirs=True) if recursive else [])]
            else:
                top, paths = posixpath.dirname(WILDCARD.split(pattern)[0]), []
                with contextlib.suppress(FileNotFoundError):
                    paths = self.expand_path(pattern, recursive, maxdepth)
            found.update(one for one in paths if not is_behind_link(one, top))
        if not found:
            raise FileNotFoundError(patterns)
        return sorted(found)

    @staticmethod
    def _outermost(paths: list[str]) -> list[str]:
        kept: list[str] = []
        for path in sorted(paths, key=lambda one: one.split("/")):
            if not kept or not path.startswith(kept[-1].rstrip("/") + "/"):
                kept.append(path)
        return kept

    def touch(self, path: str, truncate: bool = True, **_: Any) -> None:
        if truncate:
            return self.pipe_file(path, b"")
        if not self.exists(path):
            with contextlib.suppress(FileExistsError):  # another client has created it meanwhile
                return self.pipe_file(path, b"", mode="overwrite" if self.islink(path) else "create")
        self.client.utime(self._strip_protocol(path))

    def symlink(self, path1: str, path2: str, **_: Any) -> None:
        """Create a link at `path2` that leads to `path1`, which may be relative to the link's directory."""
        link = self._strip_protocol(path2)
        target = self._strip_protocol(path1) if stringify_path(path1).startswith(SCHEME) else path1
        self._with_parents(link, lambda: self.client.symlink(target, link))

    def chmod(self, path: str, mode: int) -> None:
        self.client.chmod(self._strip_protocol(path), mode)

    def _with_parents(self, path: str, create: Callable[[], T]) -> T:
        try:
            return create()
        except NotFound:
            if not self.auto_mkdir:
                raise
        self.client.mkdir(posixpath.dirname(path))
        return create()

    # ---- File contents

    def open(self, *arguments: Any, **more: Any) -> Any:
        file = super().open(*arguments, **more)
        if isinstance(file, io.TextIOWrapper) and file.writable():
            protect(file, file.buffer)
        return file

    def _open(self, path: str, mode: str = "rb", block_size: int | None = None, **more: Any) -> GfsFile | GfsWriter:
        refuse_removed(more)
        path = self._strip_protocol(path)
        if not mode_of(mode).writes:
            return GfsFile(self, self.client.open(path, "rb", 0, incomplete=self._incomplete(more)), block_size, **more)
        open_file: Callable[[], Any] = functools.partial(self.client.open, path, mode)
        if "r" in mode:  # fsspec does not add such a file to the transaction
            return GfsWriter(self, open_file(), block_size, **more | {"autocommit": True})
        return GfsWriter(self, self._with_parents(path, open_file), block_size, **more)

    def _incomplete(self, options: dict[str, Any]) -> bool:
        refuse_removed(options)
        return bool(options.get("incomplete", self.incomplete))

    def cat_file(self, path: str, start: int | None = None, end: int | None = None, **more: Any) -> bytes:
        with self.client.open(self._strip_protocol(path), "rb", 0, incomplete=self._incomplete(more)) as file:
            begin = file.tell()
            start = begin if start is None else start
            if start < 0 or end is None or end < 0:
                size = file.seek(0, os.SEEK_END)
                start, end, _step = slice(max(size + start, begin) if start < 0 else start, end).indices(size)
            return file.pread(max(end - start, 0), start)

    def get_file(self, rpath: str, lpath: Any = None, callback: Any = NO_CALLBACK, outfile: Any = None,
                 **more: Any) -> None:
        """Like the get_file() of fsspec, but a local file is replaced only by a complete copy."""
        if outfile is not None or isfilelike(lpath) or self.isdir(rpath):
            super().get_file(rpath, lpath, callback=callback, outfile=outfile, **more)
            return
        with self.client._open_to_copy(self._strip_protocol(rpath), self._incomplete(more)) as raw:
            existing = transfer.Existing(raw)
            callback.set_size(existing.left)
            os.makedirs(os.path.dirname(os.path.abspath(lpath)), exist_ok=True)
            with self.open(rpath, **more) if more.get("compression") else contextlib.nullcontext(existing) as source:
                transfer.save(source, lpath, callback.relative_update)

    def pipe_file(self, path: str, value: "ReadableBuffer", mode: str = "overwrite", **more: Any) -> None:
        path, replace = self._strip_protocol(path), replaces(mode)
        if self._intrans or more.get("compression") or more.get("autocommit") is False:
            with self._create(path, replace, **more) as file:
                file.write(value)
        elif batch := self._running.batch:
            batch.add_file(path, value if isinstance(value, bytes) else bytes(memoryview(value)))
        elif replace:
            self._with_parents(path, lambda: self.client.put(path, value))
        else:
            self.client.put_many({path: value}, replace=False, parents=self.auto_mkdir)

    def put_file(self, lpath: str, rpath: str, callback: Any = NO_CALLBACK, mode: str = "overwrite",
                 **more: Any) -> None:
        with self._batch(True, mode) as batch:
            if os.path.isdir(lpath):
                batch.add_directory(self._strip_protocol(rpath))
                return
            with open(lpath, "rb") as source:
                size = os.fstat(source.fileno()).st_size
                callback.set_size(size)
                plain = not self._intrans and not more
                if size > SMALL and plain and not replaces(mode):  # unlike the mode "xb", this is atomic
                    self.client.put_many({self._strip_protocol(rpath): Path(lpath)}, replace=False, parents=True)
                    callback.relative_update(size)
                    return
                if size > SMALL or not plain:
                    self.makedirs(self._parent(rpath), exist_ok=True)
                self._store(source, size, rpath, callback, mode, **more)

    def cp_file(self, path1: str, path2: str, **more: Any) -> None:
        path = self._strip_protocol(path1)
        with self._batch(self.auto_mkdir) as batch:
            batch.flush_path(path)
            try:
                source = self.client._open_to_copy(path, self._incomplete(more))
            except IsADirectoryError:
                self.makedirs(path2, exist_ok=True)
                return
            with source:
                existing = transfer.Existing(source)
                self._store(existing, existing.left, path2, NO_CALLBACK, "overwrite")

    def _store(self, source: Any, size: int, path: str, callback: Any, mode: str, **more: Any) -> None:
        if size <= SMALL:
            data = source.read()
            self.pipe_file(path, data, mode, **more)
            callback.relative_update(len(data))
            return
        with self._create(self._strip_protocol(path), replaces(mode), **more) as target:
            while piece := source.read(PIECE):
                target.write(piece)
                callback.relative_update(len(piece))

    def _create(self, path: str, replace: bool, **more: Any) -> Any:
        if batch := self._running.batch:
            batch.flush_path(path)
        return self.open(path, "wb" if replace else "xb", **more)

    # ---- Bulk operations. fsspec expands the paths, and calls the methods above for each file.

    def put(self, *arguments: Any, **more: Any) -> None:
        with self._batch(True, more.get("mode", "overwrite")):
            super().put(*arguments, **more)

    def copy(self, *arguments: Any, **more: Any) -> None:
        with self._batch(self.auto_mkdir):
            super().copy(*arguments, **more)

    def pipe(self, path: Any, value: Any = None, **more: Any) -> None:
        many = isinstance(path, dict)
        with self._batch(self.auto_mkdir, more.get("mode", "overwrite")) if many else contextlib.nullcontext():
            super().pipe(path, value, **more)

    @contextlib.contextmanager
    def _batch(self, parents: bool, mode: str = "overwrite") -> Iterator[Batch]:
        """Collect small files until the outermost block ends. After an error, the earlier files are still stored."""
        if self._running.batch:
            yield self._running.batch
            return
        batch = self._running.batch = Batch(self.client, parents, replaces(mode))
        try:
            yield batch
        except Exception:
            batch.flush()
            raise
        else:
            batch.flush()
        finally:
            self._running.batch = None
