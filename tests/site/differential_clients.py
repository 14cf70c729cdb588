"""The interfaces of the differential test. They take paths in the cluster. Each lane has its own clients.

At most one machine is off, so any error fails the test. Only the S3 client retries, as real S3 clients do.
"""

import contextlib
import ctypes
import http.client
import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import urlsplit

import gfs
from botocore.exceptions import ClientError
from differential_model import Reply, difference
from gfs.filesystem import GfsFileSystem
from timeline import TIMEOUT

T = TypeVar("T")
RETRY_SECONDS = 30  # less than the 60 s after which the gateway serves a file that it wrongly considers open
KEEP_SIZE, PUNCH_HOLE, ZERO_RANGE = 1, 2, 16  # of fallocate(2)
LIBC = ctypes.CDLL(None, use_errno=True)


def retry(what: str, attempt: Callable[[], T | None], seconds: float = RETRY_SECONDS) -> T:
    deadline, pause = time.monotonic() + seconds, 0.005
    while (result := attempt()) is None:
        assert time.monotonic() < deadline, f"waited {seconds} s for {what}"
        time.sleep(pause)
        pause = min(0.5, 2 * pause)
    return result


class Cli:
    """One gfs-cli for all commands. shells.Shell polls and starts a process for each, which is too slow here."""

    def __init__(self, command: list[str], local: Path) -> None:
        self.name, self._local = "gfs-cli", local
        self._process = subprocess.Popen([*command, "--keep-going"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                         stderr=subprocess.STDOUT, text=True, bufsize=1)

    def _run(self, command: str) -> list[str]:
        """The output of `pwd` marks the end. Errors begin with the program's name."""
        assert self._process.stdin and self._process.stdout
        self._process.stdin.write(f"{command}\npwd\n")
        lines: list[str] = []
        while (line := self._process.stdout.readline()) != "/\n":
            assert line, f"gfs-cli exited during `{command}`: {lines}"
            lines.append(line.rstrip())
        if not any(line.startswith("gfs-cli") for line in lines):
            return lines
        text = "\n".join([f"`{command}` failed:", *lines])
        raise FileNotFoundError(text) if ": not_found" in text else OSError(text)

    def names(self, directory: str) -> list[str]:
        return self._run(f"ls {directory}")

    def read(self, path: str) -> bytes:
        self._run(f"cat {path} > {self._local}")
        return self._local.read_bytes()

    def download(self, path: str) -> bytes:
        self._run(f"get -f {path} {self._local}")
        return self._local.read_bytes()

    def replace(self, path: str, data: bytes) -> None:
        self._local.write_bytes(data)
        self._run(f"put -f {self._local} {path}")

    def append(self, path: str, data: bytes) -> None:
        self._local.write_bytes(data)
        self._run(f"append {path} {self._local}")

    def truncate(self, path: str, size: int) -> None:
        self._run(f"truncate {path} {size}")

    def copy(self, source: str, target: str) -> None:
        self._run(f"cp -f {source} {target}")

    def rename(self, source: str, target: str) -> None:
        self._run(f"mv -f {source} {target}")

    def remove(self, path: str) -> None:
        self._run(f"rm {path}")


class Library:
    def __init__(self, name: str, client: gfs.Client, local: Path) -> None:
        self.name, self.client, self._local = name, client, local
        self.names, self.read, self.replace, self.copy = client.listdir, client.read, client.put, client.copy
        self.truncate, self.rename, self.remove = client.truncate, client.rename, client.remove

    def download(self, path: str) -> bytes:
        self.client.get(path, self._local)
        return self._local.read_bytes()

    def open(self, path: str, mode: str) -> Any:
        return self.client.open(path, mode, 0)

    def sync(self, file: Any) -> None:
        file.sync()

    def mtime(self, path: str) -> int:
        return self.client.stat(path).mtime_ns

    def set_mtime(self, path: str, nanoseconds: int) -> None:
        self.client.utime(path, ns=nanoseconds)


class Fsspec:
    """It reads by size and ranges, as the libraries for data frames do."""

    def __init__(self, masters: str, key: str) -> None:
        self.name, self._fs = "fsspec", GfsFileSystem(masters, key=key, skip_instance_cache=True)
        self.replace, self.remove = self._fs.pipe_file, self._fs.rm_file

    def names(self, directory: str) -> list[str]:
        return [os.path.basename(path) for path in self._fs.ls(directory, detail=False)]

    def read(self, path: str) -> bytes:
        size = self._fs.size(path)
        listed = {row["name"]: row["size"] for row in self._fs.ls(os.path.dirname(path), detail=True)}
        assert listed[path] == size, f"fsspec lists {listed[path]} bytes for {path}, which has {size}"
        with self._fs.open(path, "rb") as file:
            file.seek(size // 2)
            return bytes(self._fs.cat_file(path, 0, size // 2) + file.read())


class Directory:
    """A mount, or the disk of a mirror."""

    def __init__(self, name: str, root: Path) -> None:
        self.name, self._root = name, str(root)

    def names(self, directory: str) -> list[str]:
        return os.listdir(self._root + directory)

    def read(self, path: str) -> bytes:
        return Path(self._root + path).read_bytes()

    def replace(self, path: str, data: bytes) -> None:
        Path(f"{self._root}{path}.new").write_bytes(data)
        self.rename(f"{path}.new", path)

    def truncate(self, path: str, size: int) -> None:
        os.truncate(self._root + path, size)

    def fallocate(self, path: str, mode: int, offset: int, size: int) -> None:
        with self.open(path, "r+b") as file:
            if LIBC.fallocate(file.fileno(), mode, ctypes.c_int64(offset), ctypes.c_int64(size)) != 0:
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), path)

    def copy_range(self, source: str, target: str, mode: str, source_offset: int, offset: int) -> None:
        with self.open(source, "rb") as original, self.open(target, mode) as copy:
            original.seek(source_offset)
            copy.seek(offset)
            while os.copy_file_range(original.fileno(), copy.fileno(), 1 << 30):
                pass

    def rename(self, source: str, target: str) -> None:
        os.rename(self._root + source, self._root + target)

    def remove(self, path: str) -> None:
        os.remove(self._root + path)

    def open(self, path: str, mode: str) -> Any:
        return open(self._root + path, mode, 0)

    def sync(self, file: Any) -> None:
        os.fsync(file)

    def mtime(self, path: str) -> int:
        return os.stat(self._root + path).st_mtime_ns

    def set_mtime(self, path: str, nanoseconds: int) -> None:
        os.utime(self._root + path, ns=(nanoseconds, nanoseconds))


def place_of(path: str) -> dict[str, str]:
    _, bucket, key = path.rsplit("/", 2)
    return {"Bucket": bucket, "Key": key}


class S3:
    """GET uses presigned URLs, because boto3 needs more CPU for a request than the cluster does."""

    def __init__(self, boto: Any) -> None:
        self.name, self._boto = "S3", boto
        self._host = urlsplit(boto.meta.endpoint_url).netloc
        self._urls: dict[str, str] = {}

    def get(self, path: str, after_headers: Callable[[], None] = lambda: None) -> Reply | None:
        """Returns None for status 503, and if the connection is cut within the body."""
        if path not in self._urls:
            url = self._boto.generate_presigned_url("get_object", place_of(path), ExpiresIn=86400)
            self._urls[path] = url.removeprefix(self._boto.meta.endpoint_url)
        with contextlib.closing(http.client.HTTPConnection(self._host, timeout=TIMEOUT)) as connection:
            connection.request("GET", self._urls[path])
            response = connection.getresponse()
            if response.status == 200:
                after_headers()
            try:
                body = response.read()
            except (http.client.IncompleteRead, ConnectionResetError):
                return None
        if response.status == 200:
            return Reply(body, response.getheader("x-gfs-incomplete") == "true", response.headers["ETag"])
        assert response.status == 503 or b"NoSuchKey" in body, f"GET {path} gave {response.status}: {body!r}"
        return None if response.status == 503 else Reply(None)

    def get_closed(self, path: str) -> Reply:
        """The kernel releases a file after close() has returned, so the file may count as open for a moment."""
        early: set[bytes | None] = set()

        def attempt() -> Reply | None:
            if (reply := self.get(path)) and reply.incomplete:
                early.add(reply.data)
                return None
            return reply

        final = retry(f"GET to serve the closed file {path} as complete", attempt)
        for data in early:
            assert data == final.data, f"GET of the closed file {path} returned {difference(data, final.data)}"
        return final

    def _call(self, name: str, **arguments: object) -> Any:
        def attempt() -> Any:
            try:
                return getattr(self._boto, name)(**arguments)
            except ClientError as error:
                if error.response["ResponseMetadata"]["HTTPStatusCode"] != 503:
                    raise
                return None

        return retry(f"{name} to succeed", attempt)

    def names(self, directory: str) -> list[str]:
        return [row["Key"] for row in self._call("list_objects_v2", Bucket=Path(directory).name).get("Contents", [])]

    def read(self, path: str) -> bytes | None:
        return self.get_closed(path).data

    def replace(self, path: str, data: bytes) -> None:
        self._call("put_object", **place_of(path), Body=data)

    def copy(self, source: str, target: str) -> None:
        self._call("copy_object", **place_of(target), CopySource=place_of(source))

    def remove(self, path: str) -> None:
        self._call("delete_object", **place_of(path))


class SnapshotS3(S3):
    """A snapshot between close() and the kernel's release has the whole file, but marks it as incomplete."""

    def get_closed(self, path: str) -> Reply:
        return retry(f"GET to serve {path}", lambda: self.get(path), 90)  # a rewritten file must be quiet for 60 s
