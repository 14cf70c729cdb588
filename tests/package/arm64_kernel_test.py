"""The arm64 package on a kernel with 16 KiB pages: three machines with keys and a mount share one emulated board, and
keep their files through the loss of the leader's machine and a power cut. All settings have their defaults.

scripts/campaign --only arm64 builds the package first.
"""

import json
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from emulated_board import Board, build_system
from machine import ROOT
from sandbox import wait_for

MACHINES = (1, 2, 3)
# Around a page of each size, a block, the limit for packs, and a write that is large enough for direct I/O.
SIZES = (1, 4097, 16383, 16384, 16385, 65537, 300_000, (1 << 20) + 1, (9 << 20) + 4096)


class Site:
    def __init__(self, board, file_system):
        self.board = board
        board.run(f"mount -t {file_system} /dev/vdb /data && cd /data && mkdir -p gfs local")
        board.run("export PATH=/usr/bin:/usr/sbin HOME=/data GFS_KEY=/data/master1/admin.key")

    def start(self, daemon, number, options=""):
        name = f"{daemon}{number}"
        port = (7500 if daemon == "master" else 7600) + 10 * number
        if daemon == "chunkserver":
            options += f" --name pi{number} --rack pi{number}"
        self.board.run(f"LD_PRELOAD=libtcmalloc_minimal.so.4 gfs-{daemon} --data /data/{name} {options} "
                       f"--listen 127.0.0.1:{port} >>/tmp/{name}.log 2>&1 & {name}=$!")

    def start_machine(self, number, options=""):
        for daemon in "master", "chunkserver":
            self.start(daemon, number, options)

    def rows(self, command):
        _, output = self.board.attempt(f"gfs-cli --json {command} 2>/dev/null")
        return [json.loads(line) for line in output.splitlines()]

    def wait_for(self, what, condition):
        began = time.monotonic()
        wait_for(what, condition, lambda: self.board.run("gfs-cli health detail; tail -n 30 /tmp/*.log"))
        print(f"{what} after {time.monotonic() - began:.0f} s")

    def wait_for_voters(self, count):
        self.wait_for(f"{count} masters",
                      lambda: sum(one["role"] in ("leader", "follower") for one in self.rows("master ls")) == count)

    def wait_until_healthy(self):
        self.wait_for("health", lambda: [(one["health"], one["servers"]["up"]) for one in self.rows("status")]
                      == [("OK", 3)])

    def invite(self, arguments):
        return "--join " + self.board.run(f"gfs-cli machine invite {arguments} 2>>/tmp/cli.log")

    def create(self):
        self.start("master", 1, "--format --keys")
        self.wait_for_voters(1)
        self.start("chunkserver", 1, self.invite("pi1"))
        for number in MACHINES[1:]:
            self.start_machine(number, self.invite(f"pi{number} --master"))
        self.wait_for_voters(3)

    def leader(self):
        (address,) = (one["address"] for one in self.rows("master ls") if one["role"] == "leader")
        return int(address[-2])


class LargePages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="gfs-board-")))
        (package,) = (ROOT / "build/packages").glob("gfs_*_arm64.deb")
        build_system(package, cls.work)

    def test_ext4(self):
        self.run_site("ext4")

    def test_btrfs(self):
        self.run_site("btrfs")

    def run_site(self, file_system):
        disk = self.work / file_system
        subprocess.run(["truncate", "--size", "16G", disk], check=True)
        subprocess.run([f"mkfs.{file_system}", "-q", disk], check=True, stdout=subprocess.DEVNULL)
        with Board(self.work, disk) as board:
            self.assertRegex(board.run("grep -m 1 KernelPageSize /proc/self/smaps"), r"\b16 kB")
            site = Site(board, file_system)
            site.create()
            site.wait_until_healthy()
            board.run("gfs-mount / gfs && mkdir gfs/files")
            for size in SIZES:
                board.run(f"head -c {size} /dev/urandom >local/{size} && cp local/{size} gfs/files")
            board.run("cp -r local original && gfs-cli put -r local /put && gfs-cli snapshot create /files /before")
            self.commit(board)
            leader = site.leader()
            board.run(f"kill -9 $master{leader} $chunkserver{leader}")
            self.change_files(board, "local")
            board.run("sync")
            self.change_files(board, "gfs/files")
            self.commit(board)
            print(board.run("grep MemAvailable /proc/meminfo"))
        with Board(self.work, disk) as board:
            site = Site(board, file_system)
            for number in MACHINES:
                site.start_machine(number)
            site.wait_until_healthy()
            board.run("gfs-mount / gfs && gfs-cli get -r /files got")
            for pair in "local gfs/files", "local got", "original gfs/before", "original gfs/put":
                board.run(f"diff -rq {pair}")
            self.assertEqual(board.run("sqlite3 gfs/db 'pragma integrity_check; select count(*) from t'"), "ok\n10")

    def change_files(self, board, directory):
        for size in SIZES:
            board.run(f"dd if=original/4097 of={directory}/{size} bs=4097 seek=3 conv=notrunc,fsync")
        board.run(f"echo line >>{directory}/16383 && truncate -s 20000 {directory}/65537 && sync {directory}/*")

    def commit(self, board):
        """The index of a write-ahead log is a shared mapping, which depends on the page size."""
        inserts = "insert into t values(randomblob(9000));" * 5
        board.run(f"sqlite3 gfs/db 'pragma journal_mode = wal; create table if not exists t(x); {inserts}'")


if __name__ == "__main__":
    unittest.main()
