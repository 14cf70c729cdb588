#!/usr/bin/env python3
"""make_archive.py NAME: writes directories of a cluster with the programs of GFS_BIN, and keeps them in archives/.

NAME is the commit that the programs were built from. The content has one of everything that lies on a disk: small and
large files, gaps, records, rules, quotas, snapshots and what was written after them, trash, a cursor, a group, a second
disk; one part written before a clean stop, with its checkpoints and indexes, and one that is only in the logs. For a
while there was a second master.
"""

import os
import shutil
import subprocess
import sys
import tempfile

from archive import ARCHIVES, Cluster, found, write_sections
from harness import Daemon, free_ports, program, wait_for


def pattern(size: int, seed: int) -> bytes:
    """Bytes that differ from block to block and pack well."""
    return b"".join((b"%d:%08d\n" % (seed, number)) * 1000 for number in range(size // 10_000 + 1))[:size]


class Content:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def put(self, path: str, data: bytes, *options: str) -> None:
        with tempfile.NamedTemporaryFile() as file:
            file.write(data)
            file.flush()
            self.cluster.run("put", *options, file.name, path)

    def append_records(self, first: int, count: int) -> None:
        self.cluster.run("rappend", "/log", stdin=b"".join(b"record %d\n" % i for i in range(first, first + count)))

    def before_the_stop(self) -> None:
        run = self.cluster.run
        run("mkdir", "-p", "/tree/a/b/c")
        run("setpolicy", "/tree/a", "--replicas", "2", "--quota-files", "1000")
        for number in range(1, 21):
            self.put(f"/tree/a/b/f{number}", b"file %d\n" % number)
        self.put("/tree/numbers", pattern(200_000, 1))
        self.put("/tree/void", b"")
        self.put("/tree/ünï cödé 数据", "数据\n".encode())
        self.put("/tree/x3m", pattern(3_000_000, 2))
        self.put("/big", pattern(70 << 20, 3))  # two chunks
        run("truncate", "/tree/a/b/f20", "100000")
        self.append_records(0, 5000)
        run("consume", "/log", "--group", "workers", "-n", "10")
        run("cursor", "set", "backup", "beginning")
        run("snapshot", "create", "/tree", "monday")

    def have_a_second_master(self) -> None:
        address = f"tcp://127.0.0.1:{free_ports(5)}"
        arguments = ["--data", f"{self.cluster.root}/m2", "--listen", address, "--join", self.cluster.address]
        second = Daemon("m2", [program("gfs-master"), *arguments], self.cluster.root)
        second.start()
        try:
            wait_for("it to vote", lambda: all(one["role"] != "learner" for one in self.cluster.json("master", "ls"))
                     and len(self.cluster.json("master", "ls")) == 2)
            self.cluster.run("master", "remove", address)
        finally:
            second.kill()

    def after_the_stop(self) -> None:
        run = self.cluster.run
        run("rm", "/tree/a/b/f1")
        run("rm", "/tree/x3m")
        self.put("/tree/numbers", pattern(150_000, 4), "-f")
        run("append", "/tree/a/b/f2", stdin=b"and more\n")  # a chunk that the snapshot has, too
        run("checkpoint", "now")
        run("mkdir", "/after")
        self.put("/after/checkpoint", pattern(70_000, 5))
        self.append_records(5000, 100)


def main(name: str) -> None:
    root = tempfile.mkdtemp(prefix="gfs-archive-")
    os.mkdir(f"{root}/cs3-b")
    cluster = Cluster(root)
    content = Content(cluster)
    try:
        cluster.start("--format")
        content.before_the_stop()
        cluster.stop(15)
        cluster.start("--backup-to", f"{root}/continuous")
        content.have_a_second_master()
        content.after_the_stop()
        write_sections(f"{root}/expected", found(cluster))
        cluster.run("backup", f"{root}/backup")
        cluster.stop(9)
        archive = ARCHIVES / f"{name}.tar.zst"
        pack = ["tar", "-C", root, "--sparse", "--owner=0", "--group=0", "--zstd"]
        subprocess.run([*pack, "-cf", archive, "expected", "m", "cs1", "cs2", "cs3", "cs3-b", "backup", "continuous"],
                       check=True)
        print(f"{archive}: {archive.stat().st_size} bytes")
    finally:
        cluster.stop(9)
        shutil.rmtree(root)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
