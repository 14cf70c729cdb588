"""The interfaces in other processes: the shell, Node.js and a mount. Each process serves the whole run."""

import base64
import ctypes
import json
import os
import posixpath
import subprocess
from pathlib import Path
from typing import Any

from interface import Interface, Refused
from model import Record

LIBC = ctypes.CDLL(None, use_errno=True)
KEEP_SIZE, PUNCH_HOLE = 1, 2  # of fallocate(2)


class Conversation:
    """A process that answers the lines on its standard input."""

    def __init__(self, command: list[str], **options: Any) -> None:
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options)

    def send(self, line: str) -> None:
        assert self._process.stdin
        self._process.stdin.write(line.encode() + b"\n")
        self._process.stdin.flush()

    def receive(self) -> bytes:
        assert self._process.stdout
        line: bytes = self._process.stdout.readline()
        assert line, f"{self._process.args!r} has exited"
        return line

    def close(self) -> None:
        self._process.kill()
        self._process.communicate()


class Shell(Interface):
    name = "the shell"
    END = b'{"v":1,"path":"/"}\n'  # the output of `pwd`

    def __init__(self, command: list[str], local: Path) -> None:
        self._command, self._local = command, local
        self.process = Conversation([*command, "--json", "--keep-going"], stderr=subprocess.STDOUT)

    def run(self, command: str) -> list[Any]:
        """Returns the objects that the command printed."""
        self.process.send(f"{command}\npwd")
        return self._objects(list(iter(self.process.receive, self.END)))

    @staticmethod
    def _objects(lines: list[bytes]) -> list[Any]:
        objects = [json.loads(line) for line in lines if line.startswith(b"{")]
        if error := next((one["error"] for one in objects if "error" in one), None):
            raise Refused(error["code"], error["message"])
        return objects

    def _printed(self, command: str) -> bytes:
        self.run(f"{command} > {self._local}")
        return self._local.read_bytes()

    def size(self, path: str) -> int:
        return int(self.run(f"stat {path}")[0]["size"])

    def listed_size(self, path: str) -> int:
        return int({row["path"]: row["size"] for row in self.run(f"ls {posixpath.dirname(path)}")}[path])

    def read(self, path: str) -> bytes:
        return self._printed(f"cat {path}")

    def download(self, path: str) -> bytes:
        self.run(f"get -f {path} {self._local}")
        return self._local.read_bytes()

    def read_at(self, path: str, offset: int, size: int) -> bytes:
        return self._printed(f"cat --offset {offset} {path}")[:size]

    def records(self, path: str, offset: int) -> list[Record]:
        return [(row["offset"], row["record"].encode()) for row in self.run(f"records --from {offset} {path}")]

    def put(self, path: str, data: bytes) -> None:
        self._local.write_bytes(data)
        self.run(f"put -f {self._local} {path}")

    def append(self, path: str, data: bytes) -> int:
        self._local.write_bytes(data)
        return int(self.run(f"append {path} {self._local}")[0]["offset"])

    def append_record(self, path: str, record: bytes) -> int:
        """`rappend` reads standard input, so it needs a process of its own."""
        done = subprocess.run([*self._command, "--json", "rappend", path], input=record + b"\n",
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return int(self._objects(done.stdout.splitlines())[0]["offset"])

    def truncate(self, path: str, size: int) -> None:
        has_expired = self.run(f"stat {path}")[0]["begin"] > 0
        self.run(f"truncate {path} {size}{' --force' if has_expired else ''}")

    def copy(self, source: str, target: str) -> None:
        self.run(f"cp -f {source} {target}")

    def rename(self, source: str, target: str) -> None:
        self.run(f"mv -f {source} {target}")

    def remove(self, path: str) -> None:
        self.run(f"rm {path}")


class JavaScript(Interface):
    """agent.mjs makes the calls. Contents pass through a local file."""
    name = "JavaScript"

    def __init__(self, agent: Path, masters: str, key: str, local: Path) -> None:
        self._local = local
        self.process = Conversation(["node", str(agent), masters, key, str(local)])

    def _call(self, *call: str | int, data: bytes | None = None) -> Any:
        if data is not None:
            self._local.write_bytes(data)
        self.process.send(json.dumps(call))
        reply = json.loads(self.process.receive())
        if "code" in reply:
            raise Refused(reply["code"], reply["message"])
        return reply.get("value")

    def _content(self, *call: str | int) -> bytes:
        self._call(*call)
        return self._local.read_bytes()

    def size(self, path: str) -> int:
        return int(self._call("size", path))

    def read(self, path: str) -> bytes:
        return self._content("read", path)

    def download(self, path: str) -> bytes:
        return self._content("stream", path)

    def read_at(self, path: str, offset: int, size: int) -> bytes:
        return self._content("readAt", path, offset, size)

    def records(self, path: str, offset: int) -> list[Record]:
        return [(at, base64.b64decode(data)) for at, data in self._call("records", path, offset)]

    def put(self, path: str, data: bytes) -> None:
        self._call("put", path, data=data)

    def write_at(self, path: str, offset: int, data: bytes) -> None:
        self._call("writeAt", path, offset, data=data)

    def append(self, path: str, data: bytes) -> None:
        self._call("append", path, data=data)

    def append_record(self, path: str, record: bytes) -> int:
        return int(self._call("appendRecord", path, data=record))

    def truncate(self, path: str, size: int) -> None:
        self._call("truncate", path, size)

    def copy(self, source: str, target: str) -> None:
        self._call("copy", source, target)

    def rename(self, source: str, target: str) -> None:
        self._call("rename", source, target)

    def remove(self, path: str) -> None:
        self._call("remove", path)


class Mounted(Interface):
    """Opens the file for each call, because only `open` is certain to see the changes of other clients."""
    name = "the mount"
    missing = "ENOENT"

    def __init__(self, root: str) -> None:
        self._root = root

    def counts_from_begin(self, path: str) -> bool:
        return path.startswith("/.snapshots/")

    def starts_at_begin(self, path: str) -> bool:
        return self.counts_from_begin(path)

    def open(self, path: str, mode: str) -> Any:
        return open(self._root + path, mode, 0)

    def size(self, path: str) -> int:
        with self.open(path, "rb") as file:
            return os.fstat(file.fileno()).st_size

    def read(self, path: str) -> bytes:
        with self.open(path, "rb") as file:
            return bytes(file.read())

    def read_at(self, path: str, offset: int, size: int) -> bytes:
        with self.open(path, "rb") as file:
            return os.pread(file.fileno(), size, offset)

    def put(self, path: str, data: bytes) -> None:
        Path(f"{self._root}{path}.new").write_bytes(data)
        self.rename(f"{path}.new", path)

    def write_at(self, path: str, offset: int, data: bytes) -> None:
        with self.open(path, "r+b") as file:
            assert os.pwrite(file.fileno(), data, offset) == len(data)

    def append(self, path: str, data: bytes) -> int:
        with self.open(path, "ab") as file:
            assert file.write(data) == len(data)
            return int(file.tell()) - len(data)

    def truncate(self, path: str, size: int) -> None:
        with self.open(path, "r+b") as file:
            file.truncate(size)

    def punch(self, path: str, offset: int, size: int) -> None:
        with self.open(path, "r+b") as file:
            if LIBC.fallocate(file.fileno(), PUNCH_HOLE | KEEP_SIZE, ctypes.c_int64(offset), ctypes.c_int64(size)):
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), path)

    def copy(self, source: str, target: str) -> None:
        with self.open(source, "rb") as original, self.open(f"{target}.new", "xb") as copy:
            while os.copy_file_range(original.fileno(), copy.fileno(), 1 << 30):
                pass
        self.rename(f"{target}.new", target)

    def rename(self, source: str, target: str) -> None:
        os.rename(self._root + source, self._root + target)

    def remove(self, path: str) -> None:
        os.remove(self._root + path)
