"""Buckets, objects, lists, copies, conditions and multipart uploads, through two gateways."""

import random
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote
from xml.etree import ElementTree

from bucket_case import MIB, PART, BucketCase, etag_of, etag_of_parts
from gateways import Gateway
from harness import wait_for

SIZES = (0, 1, 256 << 10, (256 << 10) + 1, 3 * MIB + 7)  # the first three need no chunk of their own
HEADERS = {"ContentType": "image/png", "CacheControl": "max-age=60", "ContentDisposition": 'inline; filename="a b"',
           "ContentEncoding": "gzip", "ContentLanguage": "de", "Metadata": {"camera": "<gate> &  'yard'", "empty": ""}}


class Objects(BucketCase):

    def test_a_bucket_is_a_directory(self):
        self.assertIn(self.bucket, [row["Name"] for row in self.other.list_buckets()["Buckets"]])
        self.put("a/b/c")
        with self.refused(409, "BucketNotEmpty"):
            self.s3.delete_bucket(Bucket=self.bucket)
        self.s3.delete_object(**self.at("a/b/c"))
        self.assertEqual(self.cli("ls", self.top), b"")
        self.other.delete_bucket(Bucket=self.bucket)
        for call in (self.put, self.get, self.begin):
            with self.subTest(call.__name__), self.refused(404, "NoSuchBucket"):
                call("key")
        self.assertNotIn(self.bucket, self.cli("ls", "/s3").decode().split())
        with self.refused(400, "InvalidBucketName"):
            self.s3.create_bucket(Bucket="Not_Valid")

    def test_an_object_is_a_file(self):
        for data in map(random.randbytes, SIZES + SIZES[::-1]):
            with self.subTest(size=len(data)):
                self.assertEqual(self.put("a/b", data, **HEADERS), etag_of(data))
                self.assertEqual(self.get("a/b"), data)
                self.assertEqual(self.cli("cat", f"{self.top}/a/b"), data)
                head, row = self.head("a/b"), self.listed()["a/b"]
                self.assertEqual({name: head.get(name) for name in HEADERS}, HEADERS)
                self.assertEqual([head["ETag"], row["ETag"]], [etag_of(data)] * 2)
                self.assertEqual([head["ContentLength"], row["Size"]], [len(data)] * 2)

    def test_ranges(self):
        for size in (1000, 2 * MIB + 5):
            self.put("key", data := random.randbytes(size))
            for text, begin, end in (("0-0", 0, 1), ("7-", 7, size), ("-9", size - 9, size), ("5-99999999", 5, size),
                                     ("-99999999", 0, size), (f"3-{size - 2}", 3, size - 1)):
                reply = self.request("GET", "key", headers={"Range": f"bytes={text}"})
                self.assertEqual((reply.status, reply.headers["Content-Range"]),
                                 (206, f"bytes {begin}-{end - 1}/{size}"))
                self.assertEqual(reply.body, data[begin:end])
            with self.refused(416, "InvalidRange"):
                self.get("key", Range=f"bytes={size}-")

    def test_a_download_keeps_its_version(self):
        self.put("key", data := random.randbytes(24 * MIB))
        body = self.other.get_object(**self.at("key"))["Body"]
        self.put("key", b"new")
        self.assertEqual(etag_of(body.read()), etag_of(data))

    def test_lists_are_in_key_order_with_any_page_size(self):
        keys = ["a-b/c", "a.txt", "a/b", "a/c-d", "a/c/d", "a0", "b/", "b/x-y", "c/", "é"]
        for key in random.sample(keys, len(keys)):
            self.put(key, b"")
        for prefix, delimiter in (("", ""), ("", "/"), ("a", "/"), ("a/", "/"), ("a/c", ""), ("b/", "/"), ("", "-"),
                                  ("a0/", "/"), ("../", "")):
            rests = [key.removeprefix(prefix) for key in keys if key.startswith(prefix)]
            expected = sorted({prefix + "".join(rest.partition(delimiter or "\0")[:2]) for rest in rests})
            for call, size in (("list_objects", 1), ("list_objects_v2", 1), ("list_objects_v2", 4)):
                with self.subTest(call, prefix=prefix, delimiter=delimiter, size=size):
                    found = []
                    for page in self.other.get_paginator(call).paginate(Bucket=self.bucket, Prefix=prefix,
                                                                        Delimiter=delimiter, MaxKeys=size):
                        found += sorted([row["Key"] for row in page.get("Contents", [])] +
                                        [row["Prefix"] for row in page.get("CommonPrefixes", [])])
                    self.assertEqual(found, expected)
        self.assertEqual(list(self.listed(StartAfter="a/b")), keys[3:])

    def test_markup_in_names_stays_text(self):
        keys = sorted(["<script>alert(1)</script>", "a&amp;b", "]]>", "a+b c", "%2F%", "\"'?#=;\\", "日本/😀", " ", "{}",
                       "x\r\nevent=forged", "\ttab "])
        for key in keys:
            self.assertEqual(self.request("GET", quote(key)).error, (404, "NoSuchKey"))
            self.put(key, key.encode())
            self.assertEqual(self.get(key), key.encode())
        self.assertEqual(list(self.listed()), keys)
        document = ElementTree.fromstring(self.request("GET", "").body)
        self.assertEqual([node.text for node in document.iterfind(".//{*}Key")], keys)
        reply = self.request("GET", "%20?response-content-type=a%0D%0AForged%3A%20yes")
        self.assertNotIn("Forged", reply.headers)
        reply = self.s3.delete_objects(Bucket=self.bucket, Delete={"Objects": [{"Key": key} for key in keys]})
        self.assertCountEqual([row["Key"] for row in reply["Deleted"]], keys)
        self.assertEqual(self.cli("ls", self.top), b"")
        self.assertNotIn("\nevent=forged", self.gateways[0].log())

    def test_keys_that_are_no_paths_are_refused(self):
        self.put("a/b")
        for key in ("a//b", "/a/b", "a/./b", "a/../a/b", "../out", "a\0", "x" * 256, ".gfs-uploads/x"):
            with self.subTest(key):
                self.assertEqual([self.request(method, quote(key)).status for method in ("PUT", "GET")], [400, 404])
        for key in ("a", "a/b/c", "a/b/"):
            with self.subTest(key):
                self.assertEqual([self.request(method, key).status for method in ("PUT", "GET", "DELETE")],
                                 [409, 404, 204])
        self.assertEqual(list(self.listed()), ["a/b"])

    def test_parents_are_created_only_to_a_limited_depth(self):
        for size in (1, 1_100_000):
            with self.refused(400):
                self.put("a/" * 500 + "b", b"x" * size)
        self.assertEqual(self.cli("ls", self.top), b"")
        self.put("a/" * 61 + "b")  # 64 levels with the root and the bucket

    def test_a_copy_outlives_its_source(self):
        for data in map(random.randbytes, SIZES):
            self.put("the source+", data, **HEADERS)
            self.s3.copy_object(**self.at("new/copy"), CopySource=self.at("the source+"))
            self.cli("rm", "--now", f"{self.top}/the source+")
            self.assertEqual(self.head("new/copy")["Metadata"], HEADERS["Metadata"])
            self.s3.copy_object(**self.at("new/copy"), CopySource=self.at("new/copy"), MetadataDirective="REPLACE",
                                Metadata={"a": "b"})
            self.assertEqual(self.head("new/copy")["Metadata"], {"a": "b"})
            self.assertEqual(self.get("new/copy", IfMatch=etag_of(data)), data)
        with self.refused(412):
            self.s3.copy_object(**self.at("other"), CopySource=self.at("new/copy"), CopySourceIfMatch='"0"')

    def test_conditions(self):
        etag = self.put("key")
        for method, header, value, status in (
                ("GET", "If-None-Match", etag, 304), ("GET", "If-Match", '"0"', 412), ("PUT", "If-Match", '"0"', 412),
                ("PUT", "If-None-Match", "*", 412), ("DELETE", "If-Match", '"0"', 412), ("GET", "If-Match", etag, 200),
                ("DELETE", "If-Match", etag, 204), ("PUT", "If-Match", etag, 404)):
            self.assertEqual(self.request(method, "key", headers={header: value}).status, status, (method, header))

    def race(self, key, size, condition):
        """Returns the ETag of the winner."""
        bodies, start = [random.randbytes(size) for _ in range(16)], threading.Barrier(16)

        def put(number):
            start.wait()
            return self.request("PUT", key, bodies[number], condition, gateway=number % 2).status

        with ThreadPoolExecutor(16) as threads:
            statuses = list(threads.map(put, range(16)))
        self.assertEqual(sorted(statuses), [200] + [412] * 15)
        self.assertEqual(self.get(key), bodies[statuses.index(200)])
        return etag_of(bodies[statuses.index(200)])

    def test_exactly_one_of_16_conditional_puts_wins(self):
        for number, size in enumerate((100, 100, 100, 1_100_000)):
            etag = self.race(f"{number}/lock", size, {"If-None-Match": "*"})
            self.race(f"{number}/lock", size, {"If-Match": etag})


class Multipart(BucketCase):

    def assert_completes(self, upload, parts, bodies):
        self.assertEqual(self.complete(upload, parts), etag_of_parts(bodies))
        self.assertEqual(etag_of(self.get(upload["Key"], IfMatch=etag_of_parts(bodies))), etag_of(b"".join(bodies)))

    def uploads(self):
        return [row["UploadId"] for row in self.other.list_multipart_uploads(Bucket=self.bucket).get("Uploads", [])]

    def test_concurrent_parts(self):
        upload, bodies = self.begin("a/b", **HEADERS), [random.randbytes(size) for size in [PART + 1] * 3 + [9]]
        with ThreadPoolExecutor(4) as threads:
            parts = list(threads.map(self.part, [upload] * 4, range(1, 5), bodies))
        self.assertEqual((self.listed(), self.uploads()), ({}, [upload["UploadId"]]))
        self.assertEqual([row["Size"] for row in self.other.list_parts(**upload)["Parts"]], list(map(len, bodies)))
        self.assert_completes(upload, parts, bodies)
        self.assertEqual(self.complete(upload, parts), etag_of_parts(bodies), "a retry gets the same reply")
        self.assertEqual((self.head("a/b")["Metadata"], self.uploads()), (HEADERS["Metadata"], []))

    def test_a_part_that_arrives_late_is_not_journaled(self):
        def journaled():
            servers = (Path(server.directory) for server in self.cluster.chunkservers)
            return sum(file.stat().st_size for server in servers for file in server.glob("journal/*"))

        upload, bodies = self.begin("key"), [random.randbytes(PART) for _ in range(3)]
        first, third = self.part(upload, 1, bodies[0]), self.part(upload, 3, bodies[2])
        before = journaled()
        second = self.part(upload, 2, bodies[1])
        self.assertLess(journaled() - before, PART)
        self.assert_completes(upload, [first, second, third], bodies)

    def test_irregular_parts(self):
        for name, sent, used in (("unequal", [(1, PART), (2, PART + 9), (3, 1)], [1, 2, 3]),
                                 ("the last comes first", [(2, 7), (1, PART)], [1, 2]),
                                 ("a gap", [(1, PART), (10_000, 7)], [1, 10_000]),
                                 ("replaced", [(1, 900), (1, 500)], [1]), ("unused", [(1, 900), (2, 900)], [1]),
                                 ("empty", [(1, 0)], [1])):
            with self.subTest(name):
                upload, parts, bodies = self.begin(name), {}, {}
                for number, size in sent:
                    bodies[number] = random.randbytes(size)
                    parts[number] = self.part(upload, number, bodies[number])
                self.assert_completes(upload, [parts[number] for number in used], [bodies[number] for number in used])

    def test_a_refused_part_leaves_no_bytes(self):
        upload = self.begin("key")
        corrupt = ("PUT", f"key?partNumber=1&uploadId={upload['UploadId']}", b"x" * 2 * MIB)
        self.assertEqual(self.request(*corrupt, content="0" * 64).status, 400)
        part = self.part(upload, 1, b"good")
        self.assertEqual(self.request(*corrupt, content="0" * 64).status, 400)
        self.assert_completes(upload, [part], [b"good"])
        self.assertEqual(self.cli("cat", f"{self.top}/key"), b"good")

    def test_a_refused_completion_can_be_corrected(self):
        upload = self.begin("key")
        parts = [self.part(upload, number, b"small") for number in (1, 2)]
        for code, wrong in (("EntityTooSmall", parts), ("InvalidPartOrder", parts[::-1]),
                            ("InvalidPart", [parts[0] | {"ETag": etag_of(b"")}])):
            with self.subTest(code), self.refused(400, code):
                self.complete(upload, wrong)
        self.put("key/obstacle")
        with self.refused(409):
            self.complete(upload, parts[:1])
        self.s3.delete_object(**self.at("key/obstacle"))
        self.assert_completes(upload, parts[:1], [b"small"])

    def test_an_aborted_upload_is_gone(self):
        upload = self.begin("a/b")
        part = self.part(upload, 1, b"data")
        with self.refused(404, "NoSuchUpload"):
            self.complete(upload | {"Key": "other"}, [part])
        self.other.abort_multipart_upload(**upload)
        with self.refused(404, "NoSuchUpload"):
            self.complete(upload, [part])
        with self.refused(404, "NoSuchUpload"):
            self.part(upload, 2, b"late")
        self.assertEqual(self.uploads(), [])
        self.s3.delete_bucket(Bucket=self.bucket)

    def test_a_part_that_outlasts_its_upload_is_refused(self):
        for ending in ("abort", "complete"):
            upload, first = self.begin(ending), b"x" * PART
            part = self.part(upload, 1, first)

            def body():
                yield b"y" * (PART - MIB)
                records = f"{self.top}/.gfs-uploads/{upload['UploadId']}"
                wait_for("the part to start", lambda: b"slot-2" in self.cli("ls", records))
                self.other.abort_multipart_upload(**upload) if ending == "abort" else self.complete(upload, [part])
                yield b"y" * MIB

            reply = self.request("PUT", f"{ending}?partNumber=2&uploadId={upload['UploadId']}", body(),
                                 {"Content-Length": str(PART)}, "UNSIGNED-PAYLOAD")
            self.assertEqual(reply.error, (404, "NoSuchUpload"), reply.body)
        self.assertEqual(etag_of(self.get("complete", IfMatch=etag_of_parts([first]))), etag_of(first))

    def test_a_part_is_copied_from_a_range(self):
        self.put("source", b"0123456789")
        upload = self.begin("key")
        self.s3.upload_part_copy(**upload, PartNumber=1, CopySource=self.at("source"), CopySourceRange="bytes=2-5")
        self.assert_completes(upload, [{"PartNumber": 1, "ETag": etag_of(b"2345")}], [b"2345"])

    def test_an_upload_outlives_its_gateway_and_the_leader(self):
        upload, first = self.begin("key"), random.randbytes(PART)
        with Gateway(self.cluster) as gateway:
            gateway.connect(self.credentials).upload_part(**upload, PartNumber=1, Body=first)
        self.cluster.restart_leader()
        parts = [{"PartNumber": 1, "ETag": etag_of(first)}, self.part(upload, 2, b"last")]
        self.assert_completes(upload, parts, [first, b"last"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
