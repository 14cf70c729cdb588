"""GET, `get` and `cp` of a file that changes meanwhile."""

import os
import subprocess
import time
import unittest
from pathlib import Path

from botocore.exceptions import BotoCoreError

from bucket_case import MIB, BucketCase
from harness import ClusterTest, wait_for
import mounts


class Removed(BucketCase):

    def test_a_download_outlasts_its_file_without_a_trash(self):
        self.cli("setpolicy", self.top, "--trash", "0s")
        self.put("a", data := os.urandom(48 * MIB))
        body, got = self.other.get_object(**self.at("a"))["Body"], b""
        self.put("a", b"new")
        for _ in range(24):  # longer than a file lingers by itself
            got += body.read(MIB)
            time.sleep(1)
        self.assertTrue(got + body.read() == data)


class Abandoned(ClusterTest):
    masters = 1

    def test_an_abandoned_read_does_not_keep_a_removed_file(self):
        self.cluster.cli("put", "-", "/a", stdin=b"line\n" * MIB)
        self.cluster.cli("head", "/a")
        self.cluster.cli("-c", "tail /a")
        with self.cluster.cli_start("cat", "/a", stdout=subprocess.PIPE) as reader:
            reader.stdout.peek()
        wait_for("the chunk", lambda: self.cluster.status()["chunks"]["total"] == 1)
        self.cluster.cli("rm", "--now", "/a")
        wait_for("the chunk to go", lambda: self.cluster.status()["chunks"]["total"] == 0, 15)


@unittest.skipIf(mounts.why_not(), mounts.why_not())
class Written(BucketCase):

    def setUp(self):
        super().setUp()
        self.file = Path(self.enterContext(mounts.Mount(self.cluster, self.top, "xattr")).path, "a")

    def test_an_overwrite_ends_a_download_despite_the_old_mtime(self):
        self.file.write_bytes(bytes(48 * MIB))
        before, body = self.file.stat(), self.other.get_object(**self.at("a"))["Body"]
        with self.file.open("r+b") as file:
            file.write(b"new")
        os.utime(self.file, ns=(before.st_atime_ns, before.st_mtime_ns))
        self.assertRaises(BotoCoreError, body.read)

    def test_a_rewrite_is_refused_until_it_is_closed(self):
        self.put("a", b"old")
        with self.file.open("wb", buffering=0) as file:
            file.write(b"ne")
            os.fsync(file)
            self.assertEqual(self.request("GET", "a").status, 503)
            commands = [("get", self.top + "/a", str(self.work)), ("cat", self.top + "/a"),
                        ("cp", self.top + "/a", self.top + "/b")]
            old, new = Path(self.work, "old"), Path(self.work, "new")
            old.write_bytes(b"good")
            others = [("checksum", self.top + "/a"), *(("-c", f"cat {self.top}/a > {local}") for local in (old, new))]
            for refused in [self.cluster.cli_start(*one, stdout=subprocess.PIPE) for one in commands + others]:
                printed, error = refused.communicate()
                self.assertIn(b"being rewritten", error)
                self.assertEqual((refused.returncode, printed), (4, b"ne" if "cat" in refused.args else b""))
            self.assertEqual((old.read_bytes(), new.read_bytes()), (b"", b"ne"))
            for command in commands:
                self.assertIn(b"mix versions", self.cluster.cli(*command, "--incomplete").stderr)
            file.write(b"w")
        self.assertEqual(self.request("GET", "a").body, b"new")
        self.assertEqual(self.cluster.cli("get", self.top + "/a", "-").stderr, b"")

    def test_a_read_fails_if_the_file_is_overwritten_meanwhile(self):
        self.file.write_bytes(bytes(16 * MIB))
        for command in ("get", self.top + "/a", "-"), ("cat", self.top + "/a"):
            with self.cluster.cli_start(*command, stdout=subprocess.PIPE) as reader:
                reader.stdout.peek()
                with self.file.open("r+b") as file:
                    file.write(b"new")
                self.assertIn(b"changed while", reader.communicate()[1])
            self.assertEqual(reader.returncode, 4)

    def test_a_file_that_keeps_being_overwritten_is_not_copied(self):
        self.file.write_bytes(bytes(16 * MIB))
        copies = {"get": f"{self.work}/copy", "cp": self.top + "/b"}
        for verb, to in copies.items():
            with self.cluster.cli_start(verb, self.top + "/a", to) as copy:
                while copy.poll() is None:
                    with self.file.open("r+b") as file:
                        file.write(b"new")
            self.assertEqual(copy.returncode, 4)
        self.assertFalse(os.path.exists(copies["get"]) or self.file.with_name("b").exists())

    def test_a_recording_is_served_as_incomplete(self):
        with self.file.open("wb", buffering=0) as file:
            for _ in range(8):
                file.write(b"x")
                os.fsync(file)
            reply = self.request("GET", "a")
            get = ("get", "-f", self.top + "/a", f"{self.work}/recording")
            self.assertIn(b"may be incomplete", self.cluster.cli(*get).stderr)
            self.assertEqual(self.cluster.cli(*get, check=False).returncode, 4, "it replaces no file")
            self.assertEqual(self.request("PUT", "b", headers={"x-amz-copy-source": self.bucket + "/a"}).status, 503)
        self.assertEqual((reply.body, reply.headers["x-gfs-incomplete"]), (b"x" * 8, "true"))

    def test_cp_keeps_extended_attributes(self):
        self.file.mkdir()
        (self.file / "file").write_bytes(b"x")
        for name in ("", "file"):
            os.setxattr(self.file / name, "user.note", b"text")
        self.cli("cp", "-r", self.top + "/a", self.top + "/b")
        for name in ("", "file"):
            self.assertEqual(os.getxattr(self.file.with_name("b") / name, "user.note"), b"text")


if __name__ == "__main__":
    unittest.main(verbosity=2)
