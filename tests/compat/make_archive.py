#!/usr/bin/env python3
"""make_archive.py NAME [BASE]: writes a cluster's directories with the programs of GFS_BIN into archives/.

NAME is the commit that the programs were built from. The content has one of everything that lies on a disk: small and
large files, gaps, records, rules, quotas, snapshots and what was written after them, trash, a cursor, a group, a second
disk; one part written before a clean stop, with its checkpoints and indexes, and one that is only in the logs. For a
while there was a second master.

With BASE, the programs continue that archive instead, and the result is BASE+NAME. Programs up to 0.7.0 leave the log
at the level of BASE, and refuse the commands that it lacks. The programs must be able to mount.
"""

import os
import pathlib
import shlex
import subprocess
import sys
import tempfile
import time

from archive import ARCHIVES, Cluster, close, found, unpack, write_sections
from harness import Daemon, free_ports, program, wait_for


def pattern(size: int, seed: int) -> bytes:
    """Bytes that differ from block to block and pack well."""
    return b"".join((b"%d:%08d\n" % (seed, number)) * 1000 for number in range(size // 10_000 + 1))[:size]


# One command per line. FILE is a small local file.
COMMANDS = """
mkdir -p /later/in /later/old /later/empty
put FILE /later/one
put FILE /later/two
cp /later/one /later/copy
append /later/copy
truncate /later/copy 12
mv -f /later/two /later/one
ln -s one /later/link
chmod 640 /later/one
chown 12:34 /later/one
touch /later/touched
setrep 2 /later/copy
rmdir /later/empty
rappend /later/records
setpolicy /later/records --keep 1GiB
consume /later/records --group readers -n 1
put FILE /later/in/a.jpg
put FILE /later/in/b.jpg
consume /later/in --group thumbnails --match *.jpg -n 1
consume /later/in --group settled --settle 1s -n 1
setpolicy /later/old --expire 1GiB
setpolicy /later/old --expect 30d
put FILE /later/old/kept
cursor set later beginning
snapshot create /later tuesday
snapshot create /later locked --lock
put -f FILE /later/copy
rm /later/one
trash restore /later/one
rm -r /later/old
snapshot restore tuesday /later/again
health mute GFS_FEW_SERVERS 1h
"""
ON_A_MOUNT = """
echo first >file; echo second >>file; printf F | dd of=file conv=notrunc status=none
ln file hard; echo new >file.tmp; mv file.tmp renamed; mkfifo fifo
head -c 300000 /dev/zero | tr '\\0' x >large; truncate -s 200000 large; fallocate -p -o 65536 -l 65536 large || true
"""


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

    def use_many_commands(self) -> None:
        file = pathlib.Path(self.cluster.root, "file")
        for number, line in enumerate(COMMANDS.strip().splitlines()):
            file.write_bytes(b"file of command %d\n" % number)
            try:
                self.cluster.run(*shlex.split(line.replace("FILE", str(file))), stdin=b"one\ntwo\n")
            except AssertionError as error:
                print("refused:", str(error).splitlines()[0])

    def use_a_mount(self) -> None:
        place = f"{self.cluster.root}/mount"
        os.mkdir(place)
        self.cluster.run("mkdir", "/mounted")
        arguments = ["env", f"GFS_MASTER={self.cluster.address}", program("gfs-mount"), "-f", "/mounted", place]
        mount = Daemon("mount", [*self.cluster.environment, *arguments], self.cluster.root).start()
        try:
            mount.wait_until("to mount", lambda: os.path.ismount(place), 30)
            if subprocess.run(["sh", "-ec", ON_A_MOUNT], cwd=place).returncode != 0:
                print("refused: writes on a mount")
        finally:
            mount.kill(15)


def wait_for_continuous_backup(cluster: Cluster) -> None:
    entries = [line.split("\t") for line in cluster.run("log", "dump").decode().splitlines()]
    last = max(int(index) for index, kind, *_ in entries if kind != "mark")
    wait_for("the continuous backup to catch up",
             lambda: cluster.json("backup", "--check", f"{cluster.root}/continuous")[0]["index"] >= last)


def new_cluster() -> Cluster:
    root = tempfile.mkdtemp(prefix="gfs-archive-")
    os.mkdir(f"{root}/cs3-b")
    return Cluster(root)


def main(name: str, base: str | None = None) -> None:
    cluster = unpack(ARCHIVES / f"{base}.tar.zst") if base else new_cluster()
    root, began = cluster.root, time.time()
    content = Content(cluster)
    try:
        if base:
            cluster.start("--backup-to", f"{root}/continuous")
        else:
            cluster.start("--format")
            content.before_the_stop()
            cluster.stop(15)
            cluster.start("--backup-to", f"{root}/continuous")
            content.have_a_second_master()
            content.after_the_stop()
        cluster.run("backup", "-f", f"{root}/backup")  # writes the last checkpoint, so the rest is only in the log
        content.use_many_commands()
        content.use_a_mount()
        write_sections(f"{root}/expected", found(cluster))
        wait_for_continuous_backup(cluster)
        cluster.stop(9)
        if cluster.clock is not None:
            os.utime(f"{root}/expected", (time.time(), cluster.clock + time.time() - began))
        archive = ARCHIVES / (f"{base}+{name}.tar.zst" if base else f"{name}.tar.zst")
        pack = ["tar", "-C", root, "--sparse", "--owner=0", "--group=0", "--zstd"]
        subprocess.run([*pack, "-cf", archive, "expected", "m", "cs1", "cs2", "cs3", "cs3-b", "backup", "continuous"],
                       check=True)
        print(f"{archive}: {archive.stat().st_size} bytes")
    finally:
        close(cluster)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    main(*sys.argv[1:])
