"""The operations that Client and AsyncClient have in common. Each is written once, as a coroutine."""

import abc
import contextlib
import math
import os
import posixpath
import time
from types import EllipsisType
from typing import TYPE_CHECKING, Iterable, Mapping, TypeVar

from . import results
from .arguments import Path, bytes_of, encoded, flags_of, number_of, path_of, text_of
from .completions import Request, address_of, data_of, nothing, value_of
from .errors import AlreadyExists, NotADirectory, NotFound
from .info import Info, info_of
from .library import DELETE, INCOMPLETE, NO_FOLLOW, NO_REPLACE, PARENTS, UPDATE, Function
from .structs import CAttributes, CItem, CPolicy, CRecord, CResult, CSplitOptions

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer

    Contents = ReadableBuffer | os.PathLike[str]

T = TypeVar("T")

SAME_TIME = -1 << 63  # of gfs_attributes
INHERIT, UNCHANGED = -1, -2  # of gfs_policy


def item_of(path: Path, contents: "Contents") -> CItem:
    if isinstance(contents, os.PathLike):
        return CItem(path_of(path), os.fsencode(contents))
    if isinstance(contents, str):
        raise TypeError(f"the contents of {path!r} must be bytes, or the pathlib.Path of a local file")
    data = contents if isinstance(contents, bytes) else bytes(memoryview(contents))
    return CItem(path_of(path), None, data, len(data))


def setting_of(value: float | None | EllipsisType, what: str, scale: int = 1) -> int:
    if isinstance(value, EllipsisType):
        return UNCHANGED
    if value is None:
        return INHERIT
    if not 0 <= value * scale < 1 << 63 or (scale == 1 and value != int(value)):
        raise ValueError(f"{what} cannot be {value}")
    return math.ceil(value * scale)  # a short time must not become 0, which has a meaning of its own


class Operations(abc.ABC):

    @abc.abstractmethod
    async def _run(self, request: Request[T]) -> T:
        """Make a call on the client."""

    # ---- Names

    async def stat(self, path: Path, *, follow_symlinks: bool = False) -> Info:
        """Return the metadata of a path. By default a symbolic link is described itself, as by os.lstat()."""
        name = path_of(path)
        what = Function.STAT_FOLLOW if follow_symlinks else Function.STAT
        return await self._run(Request(what, lambda result: info_of(name, result.entries[0].info), name))

    async def exists(self, path: Path, *, follow_symlinks: bool = False) -> bool:
        """Return whether a path exists. By default a symbolic link exists even if its target does not."""
        try:
            await self.stat(path, follow_symlinks=follow_symlinks)
        except (NotFound, NotADirectory):
            return False
        return True

    async def scandir(self, path: Path = "/") -> list[Info]:
        """Return the entries of a directory, sorted by name."""
        prefix = path_of(path).rstrip(b"/") + b"/"

        def entries_of(result: CResult) -> list[Info]:
            return [info_of(prefix + one.name, one.info) for one in result.entries[:result.entries_count]]

        return await self._run(Request(Function.LIST, entries_of, path_of(path)))

    async def listdir(self, path: Path = "/") -> list[str]:
        """Return the names in a directory."""
        return [one.name for one in await self.scandir(path)]

    async def mkdir(self, path: Path, *, parents: bool = True, exist_ok: bool = True) -> None:
        """Create a directory. By default, missing parents are created too, and an existing directory is no error."""
        name = path_of(path)
        if parents:
            await self._run(Request(Function.MKDIR, nothing, name if exist_ok else posixpath.dirname(name) or name))
            if exist_ok:
                return
        try:
            await self._run(Request(Function.MKDIR_NEW, nothing, name))
        except AlreadyExists:
            with contextlib.suppress(NotFound):  # it is a dangling link
                if exist_ok and (await self.stat(name, follow_symlinks=True)).is_dir():
                    return
            raise

    async def rmdir(self, path: Path) -> None:
        """Move an empty directory to the trash. A file or link raises NotADirectoryError."""
        await self._run(Request(Function.RMDIR, nothing, path_of(path)))

    async def remove(self, path: Path) -> None:
        """Move a file, link or empty directory to the trash."""
        await self._run(Request(Function.REMOVE, nothing, path_of(path)))

    async def remove_tree(self, path: Path) -> None:
        """Move a directory and its contents to the trash."""
        await self._run(Request(Function.REMOVE_TREE, nothing, path_of(path)))

    async def rename(self, source: Path, target: Path, *, replace: bool = True) -> None:
        """Rename `source` to `target`. An existing file at `target` is replaced atomically, or with replace=False
        raises FileExistsError."""
        what = Function.RENAME if replace else Function.RENAME_NEW
        await self._run(Request(what, nothing, path_of(source), path_of(target)))

    async def symlink(self, target: Path, path: Path) -> None:
        """Create a symbolic link at `path`. `target` is stored as given, and need not exist."""
        await self._run(Request(Function.SYMLINK, nothing, path_of(path), encoded(target)))

    async def readlink(self, path: Path) -> str:
        """Return the target of a symbolic link."""
        return text_of(await self._run(Request(Function.READLINK, data_of, path_of(path))))

    # ---- Attributes

    async def chmod(self, path: Path, mode: int, *, follow_symlinks: bool = True) -> None:
        """Set the permission bits. The cluster stores the mode and the owner, but does not enforce them."""
        await self._set(path, CAttributes(number_of(mode, "mode"), -1, -1, SAME_TIME), follow_symlinks)

    async def chown(self, path: Path, uid: int = -1, gid: int = -1, *, follow_symlinks: bool = True) -> None:
        """Set the owner and the group. An id of -1 is left unchanged."""
        ids = [-1 if one == -1 else number_of(one, "user or group id") for one in (uid, gid)]
        await self._set(path, CAttributes(-1, *ids, SAME_TIME), follow_symlinks)

    async def utime(self, path: Path, mtime: float | None = None, *, ns: int | None = None,
                    follow_symlinks: bool = True) -> None:
        """Set the modification time, in seconds or in `ns` nanoseconds since 1970. The default is the current time."""
        if mtime is not None and ns is not None:
            raise ValueError("specify either mtime or ns, not both")
        if ns is None:
            ns = time.time_ns() if mtime is None else int(mtime) * 10**9 + round((mtime - int(mtime)) * 1e9)
        if not abs(ns) < 1 << 63:
            raise ValueError(f"the time {ns} ns is out of range")
        await self._set(path, CAttributes(-1, -1, -1, ns), follow_symlinks)

    async def _set(self, path: Path, attributes: CAttributes, follow_symlinks: bool) -> None:
        how = flags_of((NO_FOLLOW, not follow_symlinks))
        await self._run(Request(Function.SET_ATTRIBUTES, nothing, path_of(path), how=how, data=attributes))

    # ---- File contents

    async def truncate(self, path: Path, size: int) -> None:
        """Shrink a file, or extend it with zeros. If retention has deleted its start, it can only shrink to 0."""
        await self._run(Request(Function.TRUNCATE, nothing, path_of(path), offset=number_of(size, "size")))

    async def _write_at(self, path: Path, data: "ReadableBuffer", offset: int) -> int:
        start = number_of(offset, "offset")
        pointer, size = bytes_of(data)
        return await self._run(Request(Function.WRITE, value_of, path_of(path), offset=start, data=pointer, size=size))

    async def put_many(self, files: "Mapping[str, Contents] | Iterable[tuple[Path, Contents]]", *,
                       replace: bool = True, parents: bool = False) -> None:
        """Store many files, each atomically. Small files share chunks, which is many times faster than calling put()
        for each. `files` maps paths to bytes, or to the pathlib.Path of a local file, whose mode and modification time
        are kept. A failure does not stop the other files, and the first error is raised at the end."""
        items = [item_of(*one) for one in (files.items() if isinstance(files, Mapping) else files)]
        how = flags_of((NO_REPLACE, not replace), (PARENTS, parents))
        array = (CItem * len(items))(*items)
        await self._run(Request(Function.PUT_MANY, nothing, size=len(items), how=how, data=array))

    async def upload(self, local: Path, target: Path, *, replace: bool = True, update: bool = False,
                     delete: bool = False) -> results.Totals:
        """Copy a local file or tree into the cluster, like `gfs-cli put -r`.

        `target` is the path of the copy itself. If it is an existing directory, the contents of a source directory are
        merged into it. Each file appears atomically, with its mode and modification time. Links inside a tree stay
        links. A failure does not stop the other entries, and the first error is raised at the end.

        replace  If False, an existing file raises FileExistsError.
        update   Copy only the entries whose type, size or modification time differs.
        delete   With `update`, remove the entries that the source does not have.
        """
        return await self._copy(Function.UPLOAD, encoded(local), path_of(target), replace, update, delete)

    async def download(self, source: Path, local: Path, *, replace: bool = True, update: bool = False,
                       delete: bool = False, incomplete: bool = False) -> results.Totals:
        """Copy a file or tree to the local disk, like `gfs-cli get -r`. See upload() for the details. A file that its
        writer has not closed raises an error with the code "conflict", unless `incomplete` is True."""
        return await self._copy(Function.DOWNLOAD, path_of(source), encoded(local), replace, update, delete, incomplete)

    async def copy(self, source: Path, target: Path, *, replace: bool = True, update: bool = False,
                   delete: bool = False, incomplete: bool = False) -> results.Totals:
        """Copy a file or tree within the cluster, like `gfs-cli cp -r`. See download() for the details. The data passes
        through this process; create_snapshot() clones a tree without copying it."""
        return await self._copy(Function.COPY, path_of(source), path_of(target), replace, update, delete, incomplete)

    async def _copy(self, what: Function, source: bytes, target: bytes, replace: bool, update: bool,
                    delete: bool, incomplete: bool = False) -> results.Totals:
        how = flags_of((NO_REPLACE, not replace), (UPDATE, update), (DELETE, delete), (INCOMPLETE, incomplete))
        return await self._run(Request(what, results.totals_of, source, target, how=how))

    # ---- Records, cursors and consumer groups

    async def append(self, path: Path, record: "ReadableBuffer", *, writer: str | None = None,
                     sequence: int | None = None, since: float | None = None) -> int:
        """Append a record atomically and exactly once, and return its offset. A missing file is created. Records are
        framed for follow() and consume(), so the file is not plain text. A file that has received raw appends, as in
        mode "a", raises InvalidArgument.

        After an error with may_have_happened, or after a restart, calling this again may create a duplicate, unless
        the record has an id. A call with the same id and record returns the first offset and appends nothing.

        writer    Any name, such as the `job` of a consumed record. One process uses it at a time.
        sequence  At least 1, and higher for each new record of this writer in this file.
        since     A time before the record's first attempt, in seconds since 1970, which a retry must repeat. The
                  cluster remembers the last 64 records of a writer for about an hour, and a later retry raises an error
                  with the code "record_expired". It is required, unless `writer` is the id of a job that this client
                  has received and not yet settled.
        """
        pointer, size = bytes_of(record)
        if (writer, sequence, since) == (None, None, None):
            return await self._run(Request(Function.APPEND, value_of, path_of(path), data=pointer, size=size))
        if writer is None or sequence is None:
            raise ValueError("the id of a record needs both a writer and a sequence")
        given = CRecord(address_of(pointer), size, encoded(writer), number_of(sequence, "sequence"),
                        number_of(int((since or 0) * 1000), "time"))
        return await self._run(Request(Function.APPEND_AS, value_of, path_of(path), data=given))

    async def sync_appends(self, path: Path) -> None:
        """Wait until the records that this client has appended to a file are synced to disk."""
        await self._run(Request(Function.APPEND_SYNC, nothing, path_of(path)))

    async def cursors(self) -> list[results.Cursor]:
        """Return the cursors that the cluster stores for watch()."""
        return await self._run(Request(Function.CURSORS, results.cursors_of))

    async def set_cursor(self, name: str, position: str) -> None:
        """Create or move a cursor. `position` is "now", "beginning", or the position of the last processed event."""
        await self._run(Request(Function.CURSOR_SET, nothing, encoded(name), encoded(position)))

    async def remove_cursor(self, name: str) -> None:
        """Remove a cursor, so that the cluster no longer retains events for it."""
        await self._run(Request(Function.CURSOR_REMOVE, nothing, encoded(name)))

    async def groups(self) -> list[results.Group]:
        """Return the consumer groups of all files."""
        return await self._run(Request(Function.GROUPS, results.groups_of))

    async def remove_group(self, path: Path, group: str) -> None:
        """Remove a consumer group. The next consumer with this name starts at the first record."""
        await self._run(Request(Function.GROUP_REMOVE, nothing, path_of(path), encoded(group)))

    # ---- Snapshots, policies and the cluster

    async def create_snapshot(self, source: Path, target: Path) -> None:
        """If `target` is a name, create a read-only snapshot at /.snapshots/NAME. If it is an unused absolute path,
        create a writable copy-on-write clone there, which is also how a snapshot is restored."""
        await self._run(Request(Function.SNAPSHOT_CREATE, nothing, path_of(source), path_of(target)))

    async def snapshots(self) -> list[results.Snapshot]:
        """Return the read-only snapshots."""
        return await self._run(Request(Function.SNAPSHOTS, results.snapshots_of))

    async def remove_snapshot(self, name: str) -> None:
        """Permanently delete a snapshot."""
        await self._run(Request(Function.SNAPSHOT_REMOVE, nothing, encoded(name)))

    async def get_policy(self, path: Path) -> results.PolicyInfo:
        """Return the policy of a file or directory, and the usage below it."""
        return await self._run(Request(Function.GET_POLICY, results.policy_info_of, path_of(path)))

    async def set_policy(self, path: Path, *, replicas: int | None | EllipsisType = ...,
                         min_replicas: int | None | EllipsisType = ..., ack: results.Ack | None | EllipsisType = ...,
                         trash: float | None | EllipsisType = ..., quota_files: int | None | EllipsisType = ...,
                         quota_bytes: int | None | EllipsisType = ..., keep: float | None | EllipsisType = ...,
                         keep_bytes: int | None | EllipsisType = ...) -> None:
        """Change the given settings of a policy (see gfs.Policy). None removes a setting, so that it is inherited.
        Times are in seconds. A file accepts only `replicas`, `ack`, `keep` and `keep_bytes`."""
        acks = {name: number for number, name in results.ACKS.items()}
        if ack not in (*acks, None, ...):
            raise ValueError(f'ack must be "all" or "primary", not {ack!r}')
        change = CPolicy(setting_of(replicas, "replicas"), setting_of(min_replicas, "min_replicas"),
                         acks[ack] if isinstance(ack, str) else setting_of(ack, "ack"),
                         setting_of(trash, "trash", 1000), setting_of(quota_files, "quota_files"),
                         setting_of(quota_bytes, "quota_bytes"), setting_of(keep, "keep", 1000),
                         setting_of(keep_bytes, "keep_bytes"))
        await self._run(Request(Function.SET_POLICY, nothing, path_of(path), data=change))

    async def chunks(self, path: Path) -> list[results.Chunk]:
        """Return the chunks of a file and their locations, in order of offset."""
        return await self._run(Request(Function.CHUNKS, results.chunks_of, path_of(path)))

    async def splits(self, path: Path, unit: results.Unit, *, max_length: int | None = None,
                     offset: int = 0) -> list[results.Split]:
        """Divide a file, or the files below a directory, for a parallel job. Together the splits give each byte, line
        or record that the files have now exactly once, also while the files grow. See read_split().

        unit        "bytes", "lines", or "records" for those of append().
        max_length  The longest split. The default is a chunk, which no split exceeds.
        offset      For a file, divide only what follows an earlier split, whose `offset + length` this is.

        In a directory, symbolic links, special files, and names that begin with "." or "_" are left out.
        """
        if unit not in results.UNITS:
            raise ValueError(f'unit must be "bytes", "lines" or "records", not {unit!r}')
        if max_length == 0:
            raise ValueError("max_length must be at least 1")
        options = CSplitOptions(results.UNITS.index(unit), number_of(max_length or 0, "length"),
                                number_of(offset, "offset"))
        return await self._run(Request(Function.SPLITS, results.splits_of, path_of(path), data=options))

    async def status(self) -> results.Status:
        """Return the health and the free space of the cluster."""
        return await self._run(Request(Function.STATUS, results.status_of))
