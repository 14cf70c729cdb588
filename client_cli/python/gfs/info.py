"""The metadata of directory entries."""

import posixpath
from dataclasses import dataclass

from .arguments import text_of
from .structs import CInfo

TYPES = {1: "file", 2: "dir", 3: "link"}


@dataclass(frozen=True, slots=True)
class Info:
    """A file, directory or symbolic link."""
    path: str
    type: str  # "file", "dir" or "link"
    size: int
    mtime: float  # seconds since 1970
    mtime_ns: int
    inode: int
    replicas: int
    mode: int | None  # None if not set
    uid: int | None
    gid: int | None
    begin: int = 0  # the offset of the first byte that retention has not deleted

    @property
    def name(self) -> str:
        return posixpath.basename(self.path)

    def is_dir(self) -> bool:
        return self.type == "dir"

    def is_file(self) -> bool:
        return self.type == "file"

    def is_symlink(self) -> bool:
        return self.type == "link"


def info_of(path: bytes, given: CInfo) -> Info:
    mode, uid, gid = (None if value < 0 else value for value in (given.mode, given.uid, given.gid))
    return Info(text_of(path), TYPES.get(given.type, str(given.type)), given.size, given.mtime_ns / 1e9,
                given.mtime_ns, given.inode, given.replicas, mode, uid, gid, given.begin)
