"""Each program reports a lost chunk as an error, and the operator gets the names of the affected files.

tests/sim_checkers/lost_chunks_test.cc covers more kinds of loss in the client library that these programs share.
"""

import errno
import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from botocore.exceptions import BotoCoreError, ClientError

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from gateways import Gateway, add_access_key  # noqa: E402
from harness import BIN, SLOW, SOURCE, ClusterTest, main, wait_for  # noqa: E402

os.environ["GFS_LIBRARY"] = f"{BIN}/../lib/libgfs.so.1"
sys.path.append(f"{SOURCE}/client_cli/python")
import gfs  # noqa: E402

MIB = 1 << 20
TIMEOUT = round(5 * SLOW)  # a reader waits this many seconds for a chunk to return
NOT_ALLOWED, PARTLY_DONE, INTEGRITY = 5, 7, 8
NAMES = ["cut", "last", "log", "packed", "sparse"]
PATHS = [f"/s3/scans/{name}" for name in NAMES]


class LostChunks(ClusterTest):
    masters = chunkservers = 1

    def setUp(self):
        super().setUp()
        cluster, source = self.cluster, Path(self.work, "scans")
        source.mkdir()
        for name, size in (("cut", 2 * MIB), ("last", 2 * MIB), ("packed", 100), ("whole", 2 * MIB)):
            (source / name).write_bytes(b"x" * size)
        with (source / "sparse").open("wb") as file:
            for mib in (0, 64, 128):
                os.pwrite(file.fileno(), b"x" * MIB, mib * MIB)
        self.credentials = add_access_key(cluster, "reader")
        cluster.cli("mkdir", "-p", "/s3")
        cluster.cli("put", "-r", str(source), "/s3")
        cluster.cli("rappend", "/s3/scans/log", stdin=b"one\ntwo\n")
        cluster.cli("snapshot", "create", "/s3/scans", "daily")
        handles = {name: cluster.json("chunk", "ls", path)[1 if name == "sparse" else 0]["handle"]
                   for name, path in zip(NAMES, PATHS)}
        server, = cluster.chunkservers
        server.kill(signal.SIGTERM)
        os.truncate(next(Path(server.directory).glob(f"chunks/*/{handles.pop('cut')}.data")), MIB)
        for handle in handles.values():
            for path in Path(server.directory).glob(f"chunks/*/{handle}.*"):
                path.unlink()
        server.start().wait_ready()
        wait_for("the loss", lambda: self.find("endangered") and len(self.find("unreadable")) >= len(handles))

    def find(self, health, top="/s3/scans", *options, key=None):
        return self.cluster.cli("find", top, "--health", health, *options, key=key).stdout.decode().split()

    def fails(self, status, *command):
        done = self.cluster.cli("--timeout", f"{TIMEOUT}s", *command, check=False, timeout=60)
        self.assertEqual(done.returncode, status, f"{command}: {done.stderr.decode()}")
        self.assertNotIn(b"is down", done.stderr)

    def check_library(self, path):
        with gfs.Client(self.cluster.address, key=self.cluster.key, timeout=TIMEOUT) as client:
            with self.assertRaises(gfs.Error) as raised:
                client.read(path, 64 * MIB if path.endswith("sparse") else 0, 2 * MIB)
        self.assertEqual(raised.exception.code, "corrupt", path)

    def check_mount(self, path):
        with open(path, "rb", 0) as file:
            if path.endswith("sparse"):
                self.assertEqual(file.seek(2 * MIB, os.SEEK_DATA), 64 * MIB)
            with self.assertRaises(OSError) as raised:
                while file.read(MIB):
                    pass
        self.assertEqual(raised.exception.errno, errno.EIO, path)

    def check_gateway(self, s3, name):
        with self.assertRaises((BotoCoreError, ClientError)) as raised:
            s3.get_object(Bucket="scans", Key=name)["Body"].read()
        self.assertNotIn("NoSuchKey", str(raised.exception))

    def check_mirror(self):
        target = Path(self.work, "mirror")
        self.fails(PARTLY_DONE, "mirror", "/s3/scans", str(target), "--to", "local", "--once")
        self.assertEqual([name for name in [*NAMES, "whole"] if (target / name).exists()], ["whole"])

    def check_names(self):
        wait_for("the damage report", lambda: self.find("unreadable") == PATHS)
        self.assertEqual(self.find("unreadable", "/.snapshots"), [f"/.snapshots/daily/{name}" for name in NAMES])
        self.assertEqual(self.find("endangered", "/s3", "-name", "[lw]*"), ["/s3/scans/whole"])
        self.assertEqual(self.cluster.json("health", "detail")[0]["unreadable"], PATHS)
        self.assertIn(b"/s3/scans/packed", self.cluster.cli("health", "detail").stdout)
        key = self.cluster.new_key("reader", "limited", "--path", "/s3/scans")
        self.assertEqual(self.find("unreadable", key=key), PATHS)
        outside = self.cluster.cli("find", "/", "--health", "unreadable", key=key, check=False)
        self.assertEqual((outside.returncode, outside.stdout), (NOT_ALLOWED, b""))
        self.fails(2, "find", "--health", "bad")

    def test_every_reader_fails_and_the_files_are_named(self):
        gateway = Gateway(self.cluster)
        gateway.arguments.insert(2, f"GFS_TIMEOUT={TIMEOUT}s")
        s3 = self.enterContext(gateway).connect(self.credentials)
        commands = [(*verb, "/s3/scans/log") for verb in (["records"], ["consume"], ["tail"], ["tail", "-f"])]
        checks = [self.check_mirror,
                  partial(self.fails, PARTLY_DONE, "get", "--salvage", "/s3/scans/last", f"{self.work}/salvaged")]
        for name, path in zip(NAMES, PATHS):
            commands += [("cat", path), ("get", path, f"{self.work}/{name}"), ("cp", path, f"/{name}")]
            checks += [partial(self.check_library, path), partial(self.check_gateway, s3, name)]
        checks += [partial(self.fails, INTEGRITY, *command) for command in commands]
        if not mounts.why_not():
            mount = self.enterContext(mounts.Mount(self.cluster, options=f"timeout={TIMEOUT}s"))
            checks += [partial(self.check_mount, mount.path + path) for path in PATHS]
        with ThreadPoolExecutor(len(checks)) as pool:
            for running in [pool.submit(check) for check in checks]:
                with self.subTest():
                    running.result()
        self.check_names()


if __name__ == "__main__":
    main()
