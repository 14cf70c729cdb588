"""The model of the differential test: the content of each file, and the replies that a concurrent GET may give."""

import contextlib
import threading
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Reply:
    data: bytes | None  # None if the file does not exist
    incomplete: bool = False
    etag: str = ""


@dataclass(frozen=True)
class Version:
    data: bytes | None
    grows_from: int | None = None  # while the file only grows towards `data`, its earlier size
    appended: bool = False

    def has_prefix(self, reply: Reply) -> bool:
        if self.grows_from is None or self.data is None or reply.data is None:
            return False
        return (reply.incomplete or self.appended) and len(reply.data) >= self.grows_from \
            and self.data.startswith(reply.data)


def describe(data: bytes | None) -> str:
    return "no file" if data is None else f"{len(data)} bytes with CRC {zlib.crc32(data):08x}"


def difference(found: bytes | None, expected: bytes | None) -> str:
    text = f"{describe(found)} instead of {describe(expected)}"
    if found is None or expected is None:
        return text
    same = next((at for at, (a, b) in enumerate(zip(found, expected)) if a != b), min(len(found), len(expected)))
    return f"{text}; the first {same} bytes are equal, then come {found[same:same + 8]!r}"


class ModelFile:
    """One thread changes the file, and any thread may observe it."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.name = Path(path).name
        self.data: bytes | None = None
        self._pending: list[Version] = []
        self._observers: dict[object, list[Version]] = {}
        self._etags: dict[str, str] = {}
        self._lock = threading.Lock()

    @contextlib.contextmanager
    def changing_to(self, version: Version) -> Iterator[None]:
        with self._lock:
            self._pending = [version]
            for versions in self._observers.values():
                versions.append(version)
        yield
        with self._lock:
            self.data, self._pending = version.data, []

    @contextlib.contextmanager
    def observed(self) -> Iterator[list[Version]]:
        """Collects the versions that the file may have at any time during the block."""
        observer = object()
        with self._lock:
            self._observers[observer] = [Version(self.data), *self._pending]
        yield self._observers[observer]
        with self._lock:
            del self._observers[observer]

    def judge(self, reply: Reply | None, versions: list[Version]) -> str:
        """Returns the kind of a correct reply, and fails on any other."""
        if reply is None:
            return "503 or cut connection"
        if any(reply.data == version.data for version in versions):
            if reply.data is None:
                return "no file"
            content = describe(reply.data)
            earlier = self._etags.setdefault(reply.etag, content)
            assert earlier == content, f"{self.path} has had the ETag {reply.etag} for {earlier} and for {content}"
            return "whole version"
        assert any(version.has_prefix(reply) for version in versions), "\n  ".join([
            f"GET {self.path} returned no version, {'with' if reply.incomplete else 'without'} x-gfs-incomplete:",
            *(difference(reply.data, version.data) for version in versions)])
        return "prefix of a growing file"
