"""Objects are ordinary files for mounts, appends, workers, expiry, quotas, the trash, snapshots and mirrors."""

import os
import subprocess
import unittest
from pathlib import Path

from bucket_case import MIB, BucketCase, etag_of
import mounts
from gateways import Gateway, add_access_key, secret_of
from harness import Cluster, program, wait_for


@unittest.skipIf(mounts.why_not(), mounts.why_not())
class Mounted(BucketCase):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.mount = cls.enterClassContext(mounts.Mount(cls.cluster, "/s3", "xattr"))

    def seen(self, key):
        path = Path(self.mount.path, self.bucket, key)
        wait_for(f"{key} on the mount", path.exists, 10)
        return path

    def test_a_mount_follows_puts_and_deletes(self):
        top = self.seen("")
        self.assertFalse((top / "a").exists())
        for data in (b"first", b"again"):
            self.put("a/b/c", data)
            wait_for("the content", lambda: self.seen("a/b/c").read_bytes() == data, 10)
        self.s3.delete_object(**self.at("a/b/c"))
        wait_for("the removal of the parents", lambda: not (top / "a").exists() and not os.listdir(top), 10)

    def test_a_directory_with_its_own_mode_outlives_its_objects(self):
        self.put("private/file", b"1")
        self.seen("private").chmod(0o700)
        self.s3.delete_object(**self.at("private/file"))
        self.cluster.cli("stat", f"/s3/{self.bucket}/private")

    def test_a_listing_fails_instead_of_omitting_a_file(self):
        self.put("caf\xe9", b"1")
        for name in os.fsdecode(b"old/caf\x81"), "old/" + "/".join(5 * [250 * "x"]):
            file = self.seen("") / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(b"1")
            for listing in self.s3.list_objects, self.s3.list_objects_v2:
                with self.refused(409, "KeyConflict"):
                    listing(Bucket=self.bucket)
                found = listing(Bucket=self.bucket, Delimiter="/")
                self.assertEqual([one["Key"] for one in found["Contents"]], ["caf\xe9"])
            file.unlink()

    def test_a_change_of_the_content_drops_the_etag(self):
        for size in (100, MIB):
            for mode in ("r+b", "ab", "wb", "truncate"):
                with self.subTest(mode, size=size):
                    etags = [self.put(key := f"{mode}-{size}", b"x" * size, ChecksumAlgorithm="CRC32")]
                    for number in (2, 1):
                        with self.seen(key).open(mode.replace("truncate", "r+b")) as file:
                            file.truncate(number) if mode == "truncate" else file.write(b"%d" % number)
                            file.flush()
                            os.fsync(file)
                        etags.append(self.head(key)["ETag"])
                        self.assertEqual(self.listed()[key]["ETag"], etags[-1])
                        self.assertEqual(self.get(key, ChecksumMode="ENABLED"), self.seen(key).read_bytes())
                    self.assertEqual(len(set(etags)), 3, etags)
                    self.assertRegex(etags[-1], '-1"$')

    def test_uploads_inherit_the_group_and_replacements_the_owner(self):
        def shown(key):
            status = self.seen(key).stat()
            return status.st_mode & 0o7777, status.st_uid, status.st_gid

        if os.geteuid() != 0:
            self.skipTest("only root can give files away")
        os.chown(self.seen(""), -1, 44)
        self.seen("").chmod(0o2770)
        self.put("a/b")
        self.assertEqual((shown("a")[::2], shown("a/b")[2]), ((0o2770, 44), 44))
        os.chown(self.seen("a/b"), 55, 66)
        self.seen("a/b").chmod(0o6750)
        for size in (0, 100, 2 * MIB):
            self.put("a/b", bytes(size))
            wait_for("the new content", lambda: len(self.seen("a/b").read_bytes()) == size, 10)
            self.assertEqual(shown("a/b"), (0o750, 55, 66))

    def test_other_changes_keep_the_etag_and_own_attributes_are_hidden(self):
        etag, path = self.put("a/b"), self.seen("a/b")
        self.assertEqual([os.listxattr(one) for one in (path, path.parent, self.mount.path)], [[]] * 3)
        self.assertRaises(OSError, os.getxattr, path, "gfs.object")
        self.assertRaises(OSError, os.setxattr, path, "gfs.object", b"forged")
        self.assertRaises(OSError, os.removexattr, path, "gfs.object")
        os.setxattr(path, "user.note", b"text")
        path.chmod(0o600)
        path.rename(path.with_name("c"))
        wait_for("the new name", lambda: "a/c" in self.listed())
        self.assertEqual(self.head("a/c")["ETag"], etag)


class Features(BucketCase):

    def fill(self):
        """Stores objects of each kind, leaves an upload open, and returns what describe() must return for a copy."""
        for size in (0, 100, MIB):
            self.put(f"a/{size}", b"x" * size, Metadata={"size": str(size)}, ContentType="image/png")
        self.put("directory/", b"")
        upload = self.begin("parts", Metadata={"in": "parts"})
        self.complete(upload, [self.part(upload, 1, b"part")])
        self.part(self.begin("open"), 1, b"part")
        return self.describe(self.bucket)

    def describe(self, bucket, client=None):
        client = client or self.other
        replies = {row["Key"]: client.get_object(Bucket=bucket, Key=row["Key"])
                   for row in client.list_objects_v2(Bucket=bucket)["Contents"]}
        return {key: (one["ETag"], one["Metadata"], one["ContentType"], etag_of(one["Body"].read()))
                for key, one in replies.items()}

    def test_an_appended_file_is_an_object(self):
        etags, data = {self.put("log", b"put\n")}, b"put\n"
        for line in (b"first\n", b"second\n"):
            self.cli("append", f"{self.top}/log", stdin=line)
            data += line
            self.assertEqual((self.get("log"), self.listed()["log"]["Size"]), (data, len(data)))
            etags.add(self.head("log")["ETag"])
            self.s3.copy_object(**self.at("copy"), CopySource=self.at("log"))
            self.assertEqual(self.get("copy"), data)
        self.assertEqual(len(etags), 3)

    def test_a_copy_of_a_log_has_its_unsynced_records(self):
        writer = self.enterContext(subprocess.Popen(self.cluster.command("rappend", f"{self.top}/log"),
                                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        print("record", file=writer.stdin, flush=True)
        wait_for("the record", lambda: self.cluster.cli("records", f"{self.top}/log", check=False).stdout)
        self.s3.copy_object(**self.at("copy"), CopySource=self.at("log"))
        self.assertIn(b"record", self.get("copy"))
        writer.communicate()

    def test_copies_of_an_unsynced_overwrite_do_not_get_the_old_etag(self):
        writer = self.enterContext(subprocess.Popen([program("e2e_overwriter"), self.cluster.address, self.cluster.key],
                                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        for size in (100_000, MIB):
            old = self.put(key := str(size), b"x" * size)
            print(f"{self.top}/{key} 7", file=writer.stdin, flush=True)
            self.assertEqual(writer.stdout.readline(), "7\n")
            self.cli("cp", "--incomplete", f"{self.top}/{key}", f"{self.top}/{key}-cp")
            self.cli("snapshot", "create", f"{self.top}/{key}", f"{self.top}/{key}-clone")
            source = {"x-amz-copy-source": f"{self.bucket}/{key}"}
            self.assertEqual(self.request("PUT", f"{key}-copy", headers=source).status, 503)
            self.assertNotIn(old, [row["ETag"] for row in self.listed().values()])

    def test_symbolic_links_are_not_followed(self):
        self.put("real/key")
        self.cli("ln", "-s", "real", f"{self.top}/directory")
        self.cli("ln", "-s", "real/key", f"{self.top}/file")
        for line, status in (("GET file", 404), ("GET directory/key", 404), ("PUT directory/new", 409),
                             ("DELETE directory/key", 204)):
            self.assertEqual(self.request(*line.split()).status, status, line)
        self.assertEqual((list(self.listed()), self.listed(Prefix="directory/")), (["real/key"], {}))

    def test_a_worker_gets_each_object_as_one_job(self):
        with open(self.work / "jobs", "wb") as output:
            worker = self.enterContext(self.cluster.cli_start("consume", self.top, stdout=output))
        self.addCleanup(worker.kill)
        wait_for("the group", lambda: self.cluster.json("group", "ls"))
        keys = self.fill().keys() - {"directory/"} | {"copy"}
        self.s3.copy_object(**self.at("copy"), CopySource=self.at(f"a/{MIB}"))
        self.assertEqual(self.request("PUT", "corrupt", b"x" * MIB, content="0" * 64).status, 400)
        wait_for("all jobs", lambda: not any(row["backlog_files"] or row["under_way"]
                                             for row in self.cluster.json("group", "ls")))
        self.assertCountEqual((self.work / "jobs").read_text().split(), [f"{self.top}/{key}" for key in keys])

    def test_expiry_keeps_buckets_and_open_uploads(self):
        credentials = add_access_key(self.cluster, "expiring", "--root", "/expiring")
        gateway = self.enterContext(Gateway(self.cluster, "--root", "/expiring"))
        self.s3 = self.other = gateway.connect(credentials)
        for bucket in (self.bucket, "emptied"):
            self.s3.create_bucket(Bucket=bucket)
        part = self.part(upload := self.begin("slow"), 1, b"part")
        self.s3.put_object(Bucket="emptied", Key="a/b", Body=b"data")
        self.cli("setpolicy", "/expiring", "--expire", "1s")
        wait_for("the expiry", lambda: not self.cli("ls", "/expiring/emptied"), 90)
        self.s3.head_bucket(Bucket="emptied")
        self.complete(upload, [part])

    def test_a_quota_refuses_objects(self):
        self.cli("setpolicy", self.top, "--quota-bytes", "1MiB")
        self.put("all", b"x" * MIB)
        for size in (100, 1_100_000):
            self.assertEqual(self.request("PUT", "a/b", b"x" * size).error[1], "QuotaExceeded")
        self.assertEqual(self.cli("ls", self.top), b"all\n")

    def test_the_trash_keeps_deleted_objects(self):
        etag = self.put("a/b")
        self.s3.delete_object(**self.at("a/b"))
        self.cli("trash", "restore", "-p", f"{self.top}/a/b")
        self.assertEqual(self.get("a/b", IfMatch=etag), b"data")

    def test_a_snapshot_keeps_etags_and_metadata(self):
        objects = self.fill()
        self.cli("snapshot", "create", self.top, "before")
        self.put("a/100", b"new")
        self.s3.delete_object(**self.at("parts"))
        self.cli("snapshot", "restore", "before", "/s3/restored")
        self.assertEqual(self.describe("restored"), objects)

    def test_snapshots_are_served_as_buckets(self):
        cluster, root = Cluster(1, keys=True), ("--root", "/.snapshots")
        self.addCleanup(cluster.close)
        add_access_key(cluster.format_and_start(), "first")
        gateway = self.enterContext(Gateway(cluster, *root))
        early = cluster.cli("s3", "key", "add", "early", "--secret", secret_of(cluster), *root, check=False)
        self.assertIn(b"does not exist", early.stderr)
        cluster.cli("touch", "/s3/file")
        cluster.cli("snapshot", "create", "/s3", "Monday")
        client = gateway.connect(add_access_key(cluster, "reader", *root, "--bucket", "Monday", "--read-only"))
        self.assertEqual(list(self.describe("Monday", client)), ["file"])

    def test_an_upload_moves_with_its_bucket_and_is_not_revived_by_a_snapshot(self):
        part = self.part(upload := self.begin("key"), 1, b"part")
        self.cli("snapshot", "create", self.top, "open")
        self.cli("mv", self.top, "/s3/moved")
        self.cli("snapshot", "restore", "open", self.top)
        with self.refused(404, "NoSuchUpload"):
            self.complete(upload, [part])
        self.begin("another")  # discards the copied records
        self.complete(upload | {"Bucket": "moved"}, [part])
        self.assertEqual(self.get("key", Bucket="moved"), b"part")

    def test_cp_keeps_etags_and_metadata(self):
        objects = self.fill()
        self.cli("cp", "-r", self.top, "/s3/copied")
        self.assertEqual(self.describe("copied"), objects)
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(Bucket="copied"))

    def test_a_mirror_on_a_disk_keeps_etags_and_metadata(self):
        objects, mirror = self.fill(), ("mirror", self.top, f"{self.work}/disk", "--to", "local", "--name", "disk")
        self.cli(*mirror, "--once")
        self.assertFalse((self.work / "disk/.gfs-uploads").exists())
        self.s3.delete_objects(Bucket=self.bucket, Delete={"Objects": [{"Key": key} for key in objects]})
        self.cli(*mirror, "--fetch")
        self.assertEqual(self.describe(self.bucket), objects)

    def test_a_mirror_in_a_cluster_keeps_etags_and_metadata(self):
        centre = Cluster(1, keys=True)
        self.addCleanup(centre.close)
        credentials = add_access_key(centre.format_and_start(), "reader")
        client = self.enterContext(Gateway(centre)).connect(credentials)
        self.fill()
        for _ in range(2):
            self.cli("mirror", self.top, self.top, "--to", centre.key, "--name", "centre", "--once")
            self.assertEqual(self.describe(self.bucket, client), self.describe(self.bucket))
            self.put("a/100", b"x" * 100, Metadata={"only": "this changes"})
        self.assertNotIn(b".gfs-uploads", centre.cli("find", self.top).stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
