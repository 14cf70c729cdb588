"""Measures what a running mirror sends and writes for a recording, a busy database and a sparse image.

Each is written on a mount for 30 s, while one mirror copies it to a disk and another to a second cluster.
GFS_BIN selects the programs. TMPDIR must be on a real disk, because tmpfs counts no written bytes.
"""

import contextlib
import os
import re
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
import mounts  # noqa: E402
from harness import Cluster, wait_for  # noqa: E402

MIB = 1 << 20
SECONDS = 30


def record(path: Path) -> None:
    with path.open("wb", 0) as clip:
        for _ in range(10 * SECONDS):
            clip.write(os.urandom(MIB // 20))
            time.sleep(0.1)


def create_database(path: Path) -> None:
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
        database.execute("create table t(a)")
        database.execute("with recursive n(i) as (select 1 union all select i + 1 from n where i < 12000) "
                         "insert into t select randomblob(4000) from n")


def commit(path: Path) -> None:
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
        for _ in range(10 * SECONDS):
            database.execute("insert into t values(randomblob(100))")
            time.sleep(0.1)


def create_image(path: Path) -> None:
    with path.open("wb") as image:
        image.write(os.urandom(20 * MIB))
        image.truncate(200 * MIB)


def change_image(path: Path) -> None:
    for number in range(SECONDS // 3):
        with path.open("r+b") as image:
            image.write(bytes([number]))
        time.sleep(3)


def written_by(pid: int) -> int:
    return int(re.findall(r"^write_bytes: (\d+)", Path(f"/proc/{pid}/io").read_text(), re.M)[0])


def sent_to(cluster: Cluster, seen: dict[str, int]) -> int:
    """Returns the bytes that the chunkserver has received. `seen` keeps the counts of connections that have ended."""
    port = cluster.chunkservers[0].port
    sockets = subprocess.check_output(["ss", "-tniO", f"sport >= :{port} and sport <= :{port + 9}"], text=True)
    for near, far, count in re.findall(r"([\d.]+:\d+) +([\d.]+:\d+) .*bytes_received:(\d+)", sockets):
        seen[f"{near} {far}"] = int(count)
    return sum(seen.values())


def measure(name: str, create: Callable[[Path], None] | None, change: Callable[[Path], None]) -> None:
    with contextlib.ExitStack() as stack:
        disk = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="gfs-bench-")))
        source, centre = (stack.enter_context(contextlib.closing(Cluster(chunkservers=1))) for _ in range(2))
        source.format_and_start()
        centre.format_and_start().cli("mkdir", "/copy")
        path = Path(stack.enter_context(mounts.Mount(source)).path, "file")
        mirrors = [source.cli_start("mirror", "/", *target)
                   for target in ([str(disk), "--to", "local"], ["/copy", "--to", centre.address])]
        for mirror in mirrors:
            stack.callback(mirror.kill)
        seen: dict[str, int] = {}

        def counters() -> list[int]:
            if path.exists():
                data = path.read_bytes()
                wait_for("the copies", lambda: (disk / "file").exists() and (disk / "file").read_bytes() == data ==
                         centre.cli("cat", "/copy/file", check=False).stdout, 600)
            return [sent_to(centre, seen), written_by(centre.chunkservers[0].process.pid),
                    written_by(mirrors[0].pid)]

        if create:
            create(path)
        before = counters()
        change(path)
        costs = (f"{(after - earlier) / MIB:.1f}" for after, earlier in zip(counters(), before))
        print(f"| {name} | {' | '.join(costs)} |", flush=True)


if __name__ == "__main__":
    print("| MiB | sent to a cluster | written there | written to a disk |")
    measure("a recording of 15 MiB", None, record)
    measure("300 commits to a database of 47 MiB", create_database, commit)
    measure("10 changes of one byte in an image of 200 MiB with 20 MiB of data", create_image, change_image)
