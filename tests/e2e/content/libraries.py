"""The interfaces that run in the test's own process: C, Python and fsspec."""

import ctypes
import os
import posixpath
from ctypes import byref, c_int, c_int64, c_size_t, c_uint64, c_void_p
from pathlib import Path
from typing import Any

import gfs
from gfs.filesystem import GfsFileSystem
from gfs.structs import CError, CInfo, CMessage, COptions, CStreamOptions
from interface import Interface, Refused
from model import Record

# From gfs.h
GFS_APPEND = 7
GFS_TO_END = 32
GFS_RECORD, GFS_END = 1, 5


class C(Interface):
    """Calls the blocking functions of gfs.h. The other libraries mostly use its asynchronous calls."""
    name = "C"

    def __init__(self, masters: str, key: str, local: Path) -> None:
        self._local = local
        self._library = ctypes.CDLL(os.environ["GFS_LIBRARY"])
        self._library.gfs_last_error.restype = ctypes.POINTER(CError)
        self._client = self._open("connect", masters, byref(COptions(ctypes.sizeof(COptions), key.encode())))

    def close(self) -> None:
        self._library.gfs_disconnect(self._client)

    def _call(self, name: str, *arguments: Any, returns: Any = c_int) -> int:
        function = getattr(self._library, f"gfs_{name}")
        function.restype = returns
        result: int | None = function(*(one.encode() if isinstance(one, str) else one for one in arguments))
        if result is None or result < 0:
            error = self._library.gfs_last_error().contents
            raise Refused(error.name.decode(), error.text.decode())
        return result

    def _open(self, name: str, *arguments: Any) -> c_void_p:
        return c_void_p(self._call(name, *arguments, returns=c_void_p))

    def size(self, path: str) -> int:
        info = CInfo()
        self._call("stat", self._client, path, byref(info))
        return int(info.size)

    def download(self, path: str) -> bytes:
        self._call("download", self._client, path, str(self._local), 0, None)
        return self._local.read_bytes()

    def read_at(self, path: str, offset: int, size: int) -> bytes:
        buffer = ctypes.create_string_buffer(size)
        count = self._call("read", self._client, path, c_uint64(offset), buffer, c_size_t(size), returns=c_int64)
        return buffer.raw[:count]

    def records(self, path: str, offset: int) -> list[Record]:
        options = CStreamOptions(size=ctypes.sizeof(CStreamOptions), flags=GFS_TO_END)
        stream = self._open("follow_with", self._client, path, c_uint64(offset), byref(options))
        found, message = [], CMessage()
        try:
            while self._call("next", stream, byref(message), -1) and message.what != GFS_END:
                assert message.what == GFS_RECORD, f"the stream of {path} has a message of the kind {message.what}"
                found.append((message.offset, ctypes.string_at(message.data, message.size)))
        finally:
            self._library.gfs_close(stream)
        return found

    def put(self, path: str, data: bytes) -> None:
        self._call("put", self._client, path, data, c_size_t(len(data)))

    def write_at(self, path: str, offset: int, data: bytes) -> None:
        self._call("write", self._client, path, c_uint64(offset), data, c_size_t(len(data)), returns=c_int64)

    def append(self, path: str, data: bytes) -> int:
        file = self._open("file_open", self._client, path, GFS_APPEND)
        try:
            return self._call("file_append", file, data, c_size_t(len(data)), returns=c_int64)
        finally:
            self._call("file_close", file)

    def append_record(self, path: str, record: bytes) -> int:
        return self._call("append", self._client, path, record, c_size_t(len(record)), returns=c_int64)

    def truncate(self, path: str, size: int) -> None:
        self._call("truncate", self._client, path, c_uint64(size))

    def copy(self, source: str, target: str) -> None:
        self._call("copy", self._client, source, target, 0, None)

    def rename(self, source: str, target: str) -> None:
        self._call("rename", self._client, source, target)

    def remove(self, path: str) -> None:
        self._call("remove", self._client, path)


class Python(Interface):
    name = "Python"

    def __init__(self, client: gfs.Client, local: Path) -> None:
        self._client, self._local = client, local

    def size(self, path: str) -> int:
        return self._client.stat(path).size

    def listed_size(self, path: str) -> int:
        return {info.path: info.size for info in self._client.scandir(posixpath.dirname(path))}[path]

    def read(self, path: str) -> bytes:
        return self._client.read(path)

    def download(self, path: str) -> bytes:
        self._client.get(path, self._local)
        return self._local.read_bytes()

    def read_at(self, path: str, offset: int, size: int) -> bytes:
        return self._client.read(path, offset, size)

    def records(self, path: str, offset: int) -> list[Record]:
        with self._client.follow(path, offset, to_end=True) as stream:
            return [(record.offset, record.data) for record in stream]

    def put(self, path: str, data: bytes) -> None:
        with self._client.open(path, "wb") as file:
            file.write(data)

    def write_at(self, path: str, offset: int, data: bytes) -> None:
        with self._client.open(path, "r+b") as file:
            file.seek(offset)
            file.write(data)

    def append(self, path: str, data: bytes) -> None:
        with self._client.open(path, "ab") as file:
            file.write(data)

    def append_record(self, path: str, record: bytes) -> int:
        return self._client.append(path, record)

    def truncate(self, path: str, size: int) -> None:
        with self._client.open(path, "r+b") as file:
            file.truncate(size)

    def copy(self, source: str, target: str) -> None:
        self._client.copy(source, target)

    def rename(self, source: str, target: str) -> None:
        self._client.rename(source, target)

    def remove(self, path: str) -> None:
        self._client.remove(path)


class Fsspec(Interface):
    name = "fsspec"

    def __init__(self, masters: str, key: str, local: Path) -> None:
        self._files, self._local = GfsFileSystem(masters, key=key, skip_instance_cache=True), local

    def size(self, path: str) -> int:
        return int(self._files.size(path))

    def listed_size(self, path: str) -> int:
        return int({row["name"]: row["size"] for row in self._files.ls(posixpath.dirname(path))}[path])

    def read(self, path: str) -> bytes:
        return self._files.cat_file(path)

    def download(self, path: str) -> bytes:
        self._files.get_file(path, str(self._local))
        return self._local.read_bytes()

    def read_at(self, path: str, offset: int, size: int) -> bytes:
        with self._files.open(path) as file:
            file.seek(offset)
            return bytes(file.read(size))

    def put(self, path: str, data: bytes) -> None:
        self._files.pipe_file(path, data)

    def append(self, path: str, data: bytes) -> None:
        with self._files.open(path, "ab") as file:
            file.write(data)

    def copy(self, source: str, target: str) -> None:
        self._files.cp_file(source, target)

    def remove(self, path: str) -> None:
        self._files.rm_file(path)
