"""Opens the directories of a released cluster with the programs of GFS_BIN, and says what a user finds there.

An archive has the directories of a master (m) and three chunkservers (cs1, and cs1-b for a second disk), as a kill -9
left them, and a file `expected`: what the programs that wrote them found there.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from hashlib import sha256
from typing import Any

sys.path.append(str(pathlib.Path(__file__).parents[1] / "e2e"))
from harness import BIN, Daemon, free_ports, program, wait_for  # noqa: E402

ARCHIVES = pathlib.Path(__file__).with_name("archives")
SERVERS = 3


class Cluster:
    """A master and three chunkservers on the directories below `root`."""

    def __init__(self, root: str, clock: float | None = None) -> None:
        """`clock`: what time it is for the programs, in seconds since 1970; None: the machine's."""
        self.root = root
        self.clock = clock
        base = free_ports(10 * (SERVERS + 1))
        self.address = f"tcp://127.0.0.1:{base}"
        preload = os.path.join(BIN, "libcompat_clock.so")
        self.environment = [] if clock is None else ["env", f"LD_PRELOAD={preload}", f"GFS_CLOCK={clock:.0f}"]
        self.master = self._daemon("gfs-master", "m", ["--data", f"{root}/m", "--listen", self.address])
        self.servers = []
        fresh = not os.path.exists(f"{root}/m")
        for number in range(1, SERVERS + 1):
            name = f"cs{number}"
            disks = [f"{root}/{name}"]
            if os.path.exists(f"{root}/{name}-b" if fresh else f"{root}/{name}-b/disk"):
                disks.append(f"{root}/{name}-b")
            self.servers.append(self._daemon("gfs-chunkserver", name, [
                *(word for disk in disks for word in ("--data", disk)), "--master", self.address,
                "--listen", f"tcp://127.0.0.1:{base + 10 * number}", "--rack", f"r{number}"]))

    def _daemon(self, name: str, directory: str, arguments: list[str]) -> Any:
        return Daemon(directory, [*self.environment, program(name), *arguments], self.root)

    def start(self, *master_flags: str) -> "Cluster":
        self.master.start(master_flags).wait_ready()
        for server in self.servers:
            server.start()
        wait_for("the servers to be up",
                 lambda: [one["state"] for one in self.json("server", "ls")] == ["up"] * SERVERS)
        return self

    def stop(self, signal: int) -> None:
        for daemon in (*self.servers, self.master):
            daemon.kill(signal)

    def run(self, *words: str, stdin: bytes = b"") -> bytes:
        """What a verb of gfs-cli prints."""
        command = [program("gfs-cli"), "--master", self.address, *words]
        done = subprocess.run(command, input=stdin, capture_output=True, timeout=300)
        if done.returncode != 0:
            raise AssertionError(f"{' '.join(words)} ended with {done.returncode}: {done.stderr.decode()}\n"
                                 f"{self.master.log()[-2000:]}")
        return done.stdout

    def json(self, *words: str) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.run("--json", *words).splitlines()]


def unpack(path: pathlib.Path) -> Cluster:
    """Returns the archive's cluster, not yet started, with the time at which it was written. close() it."""
    root = tempfile.mkdtemp(prefix="gfs-compat-")
    subprocess.run(["tar", "-C", root, "--zstd", "-xf", path], check=True)
    return Cluster(root, os.path.getmtime(f"{root}/expected"))


def open_archive(path: pathlib.Path) -> Cluster:
    return unpack(path).start()


def close(cluster: Cluster) -> None:
    cluster.stop(9)
    shutil.rmtree(cluster.root, ignore_errors=True)


Sections = dict[str, list[str]]


def found(cluster: Cluster, files: list[str] | None = None) -> Sections:
    """All that a user finds, by sections of `expected`; the bytes of `files` only, if they are named. Only reads."""
    def fields(names: str, *words: str) -> list[str]:
        """Members of JSON objects as they are written: "name":"monday"."""
        member = rf'"(?:{names})":(?:"(?:[^"\\]|\\.)*"|[^,}}]*)'
        return sorted(set(re.findall(member, cluster.run("--json", *words).decode())))

    if files is None:
        snapshots = [one["path"] for one in cluster.json("snapshot", "ls")]
        entries = cluster.json("ls", "-R", "/", *snapshots)
        files = [one["path"] for one in entries if one["type"] == "file" and "special" not in one]
    records = cluster.run("records", "/log")
    return {
        # Older programs leave out the first slash.
        "names": [line.removeprefix("/") for line in cluster.run("ls", "-R", "/tree", "/after").decode().splitlines()],
        "bytes": [f"{path} {digest(cluster.run('cat', path))}" for path in files],
        "records": [digest(records), str(records.count(b"\n"))],
        "policy": fields("replicas|quota_files", "getpolicy", "/tree/a"),
        "trash": fields("path", "trash", "ls"),
        "snapshots": fields("name", "snapshot", "ls"),
        "cursor": fields("name", "cursor", "ls"),
        "group": fields("name|group|path", "group", "ls"),
        "entries": objects(cluster, "path type size mtime_ms mode uid gid target replicas inode incomplete",
                           "ls", "-R", "/"),
        "removed": objects(cluster, "item path type files bytes", "trash", "ls"),
        "groups": objects(cluster, "path group frontier backlog_files match", "group", "ls"),
        "events": [f"{one['epoch']}:{one['index']}:{one['sub']} {one['kind']} {one.get('path', '')}".rstrip()
                   for one in cluster.json("events", "tail", "-n", "100000")],
    }


def objects(cluster: Cluster, names: str, *words: str) -> list[str]:
    """Returns these fields of each object that the command prints."""
    return sorted(" ".join(f"{name}={one[name]}" for name in names.split() if name in one)
                  for one in cluster.json(*words))


def digest(data: bytes) -> str:
    return sha256(data).hexdigest()[:16]


def read_sections(path: str) -> Sections:
    with open(path, encoding="utf-8") as file:
        parts = re.split(r"^== (\w+)\n", file.read(), flags=re.M)
    return {name: lines.splitlines() for name, lines in zip(parts[1::2], parts[2::2])}


def write_sections(path: str, sections: Sections) -> None:
    with open(path, "w", encoding="utf-8") as file:
        for name, lines in sections.items():
            file.write("\n".join([f"== {name}", *lines, ""]))
