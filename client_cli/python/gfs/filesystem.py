"""An fsspec backend, which lets pandas, dask, pyarrow and other libraries use gfs:// URLs:

    pandas.read_csv("gfs://10.0.0.1:7500/measured.csv")
    fsspec.filesystem("gfs", masters="tcp://10.0.0.1:7500").ls("/")

gfs:///measured.csv uses the masters in $GFS_MASTER. Only this module requires fsspec.
"""

import posixpath
from datetime import datetime, timezone
from typing import Any

from fsspec.spec import AbstractBufferedFile, AbstractFileSystem
from fsspec.utils import stringify_path

from .client import Client
from .files import RawFile
from .info import Info

SCHEME = "gfs://"


def details(info: Info) -> dict[str, Any]:
    """As fsspec wants them."""
    return {"name": info.path, "type": "directory" if info.is_dir() else info.type, "size": info.size,
            "mtime": info.mtime, "inode": info.inode, "replicas": info.replicas}


class GfsFile(AbstractBufferedFile):
    """A file that is read in blocks. Written data appears when the file is closed or its transaction ends."""

    def __init__(self, fs: "GfsFileSystem", path: str, mode: str, block_size: int | None, **more: Any) -> None:
        self.raw: RawFile = fs.client.open(path, mode, 0)
        size = self.raw.seek(0, 2) if mode == "rb" else None
        super().__init__(fs, path, mode, block_size or "default", size=size, **more)

    def _fetch_range(self, start: int, end: int) -> bytes:
        self.raw.seek(start)
        return self.raw.read(end - start)

    def _upload_chunk(self, final: bool = False) -> bool:
        self.raw.write(self.buffer.getbuffer())
        if final and self.autocommit:
            self.commit()
        return True

    def commit(self) -> None:
        self.raw.close()

    def discard(self) -> None:
        self.raw.discard()
        self.raw.close()

    def close(self) -> None:
        super().close()
        if self.mode == "rb":
            self.raw.close()

    def __exit__(self, kind: Any, *_: Any) -> None:
        self.raw.leave(kind)
        self.close()


class GfsFileSystem(AbstractFileSystem):
    """An fsspec file system. `masters`, `key`, `shadows` and `timeout` are passed to gfs.Client."""
    protocol = "gfs"
    root_marker = "/"

    def __init__(self, masters: str | None = None, *, key: str | None = None, shadows: str | None = None,
                 timeout: float = 30.0, **more: Any) -> None:
        super().__init__(**more)
        self.masters = masters
        self.client = Client(masters, key=key, shadows=shadows, timeout=timeout)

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

    def _open(self, path: str, mode: str = "rb", block_size: int | None = None, **more: Any) -> Any:
        if mode in ("rb", "wb", "ab"):
            return GfsFile(self, path, mode, block_size, **more)
        return self.client.open(path, mode)

    def info(self, path: str, **_: Any) -> dict[str, Any]:
        return details(self.client.stat(self._strip_protocol(path)))

    def ls(self, path: str, detail: bool = True, **_: Any) -> list[Any]:
        try:
            found = self.client.scandir(self._strip_protocol(path))
        except NotADirectoryError:
            found = [self.client.stat(self._strip_protocol(path))]
        return [details(one) if detail else one.path for one in found]

    def modified(self, path: str) -> datetime:
        return datetime.fromtimestamp(self.client.stat(self._strip_protocol(path)).mtime, timezone.utc)

    def mkdir(self, path: str, create_parents: bool = True, **_: Any) -> None:
        path = self._strip_protocol(path)
        if not create_parents:
            self.client.stat(posixpath.dirname(path))
        self.makedirs(path)

    def makedirs(self, path: str, exist_ok: bool = False) -> None:
        path = self._strip_protocol(path)
        if not exist_ok and self.client.exists(path):
            raise FileExistsError(path)
        self.client.mkdir(path)

    def rmdir(self, path: str) -> None:
        self.client.remove(self._strip_protocol(path))

    def rm_file(self, path: str) -> None:
        self.client.remove(self._strip_protocol(path))

    def rm(self, path: Any, recursive: bool = False, maxdepth: int | None = None) -> None:
        if not recursive or maxdepth is not None:
            super().rm(path, recursive, maxdepth)
            return
        for one in self.expand_path(path):
            self.client.remove_tree(one)

    def mv(self, path1: str, path2: str, **_: Any) -> None:
        source, target = self._strip_protocol(path1), self._strip_protocol(path2)
        into = path2.endswith("/")
        self.client.rename(source, posixpath.join(target, posixpath.basename(source)) if into else target)

    def cp_file(self, path1: str, path2: str, **_: Any) -> None:
        source, target = self._strip_protocol(path1), self._strip_protocol(path2)
        if self.client.stat(source).is_dir():
            self.client.mkdir(target)
            return
        with self.client.open(source, "rb", 0) as file:
            self.client.put(target, file)
