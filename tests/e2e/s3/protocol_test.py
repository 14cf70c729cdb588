"""Body framings, checksums, missing features, signatures, access keys and the options of gfs-s3."""

import contextlib
import hashlib
import http.client
import itertools
import random
import signal
import subprocess
import unittest
import zlib
from urllib.parse import urlsplit

from bucket_case import MIB, BucketCase, Signature, encoded, etag_of, send, sha256
from gateways import Gateway, add_access_key
from harness import program, wait_for

SIGNED, UNSIGNED_TRAILER = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
FRAMINGS = (SIGNED, f"{SIGNED}-TRAILER", UNSIGNED_TRAILER)
DIGITS = b"123456789"
CHECKSUMS = {  # of DIGITS
    "Content-MD5": hashlib.md5(DIGITS).digest(),
    "x-amz-checksum-crc32": bytes.fromhex("cbf43926"),
    "x-amz-checksum-crc32c": bytes.fromhex("e3069283"),
    "x-amz-checksum-crc64nvme": bytes.fromhex("ae8b14860a799888"),
    "x-amz-checksum-sha1": hashlib.sha1(DIGITS).digest(),
    "x-amz-checksum-sha256": hashlib.sha256(DIGITS).digest(),
}


class Requests(BucketCase):

    def setUp(self):
        super().setUp()
        self.put("key")  # this opens the gateway's pack
        self.s3.delete_object(**self.at("key"))
        self.chunks_before = self.chunks()

    def chunks(self):
        return self.cluster.json("status")[0]["chunks"]["total"]

    def framed(self, key, framing, data, extra_length=0):
        """Returns the body and the headers of an aws-chunked PUT."""
        headers = {"Content-Encoding": "aws-chunked", "x-amz-decoded-content-length": str(len(data) + extra_length)}
        if framing != SIGNED:
            headers["x-amz-trailer"] = "x-amz-checksum-crc32"
        signature, lines = Signature(self.credentials, "PUT", self.url(key), headers, framing), []
        for chunk in [data[start:start + 65536] for start in range(0, len(data), 65536)] + [b""]:
            suffix = "" if framing == UNSIGNED_TRAILER else f";chunk-signature={signature.chain('PAYLOAD', b'', chunk)}"
            lines += filter(None, [f"{len(chunk):x}{suffix}".encode(), chunk])
        if framing != SIGNED:
            lines.append(f"x-amz-checksum-crc32:{encoded(zlib.crc32(data).to_bytes(4))}".encode())
        if framing == f"{SIGNED}-TRAILER":
            lines.append(b"x-amz-trailer-signature:" + signature.chain("TRAILER", lines[-1] + b"\n").encode())
        return b"\r\n".join(lines) + b"\r\n\r\n", signature.headers

    def assert_nothing_is_left(self):
        wait_for("the removal of new chunks", lambda: self.chunks() <= self.chunks_before)
        self.assertEqual(self.cli("ls", self.top), b"")

    def test_framings(self):
        for framing, size, chunked in itertools.product(FRAMINGS, (0, 100, MIB + 1), (False, True)):
            with self.subTest(framing, size=size, chunked=chunked):
                body, headers = self.framed("key", framing, data := random.randbytes(size))
                reply = send("PUT", self.url("key"), [body[:1], body[1:-3], body[-3:]] if chunked else body, headers)
                self.assertEqual(reply.status, 200, reply.body)
                self.assertEqual(self.get("key", IfMatch=etag_of(data)), data)
                self.assertNotIn("ContentEncoding", self.head("key"))

    def test_damaged_framings_leave_nothing(self):
        for framing, size in itertools.product(FRAMINGS, (100, 1_100_000)):
            body, headers = self.framed("a/b", framing, data := b"." * size + b"!")
            for damage, request in {"a changed byte": (body.replace(b"!", b"?"), headers),
                                    "no last chunk": (body[:body.index(b"!") + 3], headers),
                                    "a huge chunk": (b"f" * 17 + body, headers),
                                    "too short": self.framed("a/b", framing, data, 1),
                                    "too long": self.framed("a/b", framing, data, -1)}.items():
                with self.subTest(damage, framing=framing, size=size):
                    self.assertIn(send("PUT", self.url("a/b"), *request).status, (400, 403))
        self.assert_nothing_is_left()

    def test_undeclared_framing_is_not_stored_as_content(self):
        headers = {"Content-Encoding": "aws-chunked", "x-amz-decoded-content-length": "1"}
        signature = Signature(self.credentials, "PUT", self.url("key"), headers, "UNSIGNED-PAYLOAD")
        reply = send("PUT", self.url("key"), b"1\r\nx\r\n0\r\n\r\n", signature.headers)
        self.assertEqual(reply.error, (400, "IncompleteBody"))

    def test_checksums(self):
        for name, digest in CHECKSUMS.items():
            with self.subTest(name):
                header = {name: encoded(digest)}
                self.assertEqual(self.request("PUT", "key", DIGITS, header, "UNSIGNED-PAYLOAD").status, 200)
                for key, size in itertools.product(("key", "a/b"), (9, 1_100_000)):
                    self.assertEqual(self.request("PUT", key, b"x" * size, header).error, (400, "BadDigest"))
                reply = self.request("GET", "key", headers={"x-amz-checksum-mode": "ENABLED"})
                self.assertEqual(reply.body, DIGITS)
                if name != "Content-MD5":
                    self.assertEqual(reply.headers[name], encoded(digest))
        self.assertEqual(self.request("PUT", "a/b", b"x", content=sha256(b"y")).error,
                         (400, "XAmzContentSHA256Mismatch"))
        self.s3.delete_object(**self.at("key"))
        self.assert_nothing_is_left()

    def test_an_interrupted_upload_leaves_nothing(self):
        signature = Signature(self.credentials, "PUT", self.url("a/b"), {}, "UNSIGNED-PAYLOAD")
        with contextlib.closing(http.client.HTTPConnection(self.gateways[0].host)) as connection:
            connection.request("PUT", f"/{self.bucket}/a/b", b"x" * 2 * MIB,
                               signature.headers | {"Content-Length": str(9 * MIB)})
            wait_for("a chunk", lambda: self.chunks() > self.chunks_before)
        self.assert_nothing_is_left()

    def test_bad_input_gets_an_error(self):
        for method, target, body, headers in (
                ("PUT", "key", b"", {"x-amz-meta-large": "x" * 3000}), ("PUT", "a/" * 600 + "a", b"", {}),
                ("PUT", "key", b"", {"Content-Length": str(1 << 50)}), ("PUT", "%FF", b"", {}),
                ("PUT", "key", b"", {"Content-MD5": "?"}), ("PUT", "directory/", b"body", {}),
                ("GET", "?max-keys=many", b"", {}), ("POST", "?delete", b"<Delete><Object>", {}),
                ("POST", "?delete", b"<a>" * 100_000, {})):
            with self.subTest(target[:20], headers=list(headers)):
                self.assertEqual(self.request(method, target, body, headers).error[0], 400)
        self.assert_nothing_is_left()

    def test_missing_features_are_not_ignored(self):
        for name, value in {"acl": "public-read", "server-side-encryption": "AES256",
                            "server-side-encryption-customer-algorithm": "AES256", "object-lock-mode": "COMPLIANCE",
                            "grant-read": "id=other", "website-redirect-location": "/other"}.items():
            for method, target in (("PUT", "key"), ("POST", "key?uploads")):
                with self.subTest(name, method=method):
                    reply = self.request(method, target, headers={f"x-amz-{name}": value})
                    self.assertEqual(reply.error, (501, "NotImplemented"))
        self.assert_nothing_is_left()
        self.put("key", ACL="private", StorageClass="STANDARD")
        revoked = self.request("PUT", "?acl", b"<AccessControlPolicy><AccessControlList/></AccessControlPolicy>")
        self.assertEqual(revoked.error, (501, "NotImplemented"))
        for line in ("PUT ?lifecycle", "PUT ?policy", "PUT ?encryption", "PUT key?retention", "PUT key?legal-hold",
                     "POST key?restore", "GET key?torrent", "DELETE key?versionId=3", "PUT key?renameObject"):
            with self.subTest(line):
                self.assertEqual(self.request(*line.split()).error, (501, "NotImplemented"))
        with self.refused(501):
            self.s3.put_bucket_versioning(Bucket=self.bucket, VersioningConfiguration={"Status": "Enabled"})
        self.assertEqual(self.get("key"), b"data")


class Access(BucketCase):

    def client_with_key(self, *options):
        return self.gateways[0].connect(add_access_key(self.cluster, self.bucket, *options))

    def test_wrong_credentials(self):
        access, secret = self.credentials
        for credentials, code in (((access, "wrong"), "SignatureDoesNotMatch"), (("A", secret), "InvalidAccessKeyId")):
            with self.refused(403, code):
                self.gateways[0].connect(credentials).put_object(**self.at("key"), Body=bytes(MIB))
        self.assertEqual(send("GET", self.url("")).error, (403, "AccessDenied"))
        self.assertEqual(self.listed(), {})

    def test_presigned_urls(self):
        self.put("private")
        for version in ("s3", "s3v4"):
            with self.subTest(version):
                presign = self.gateways[0].connect(self.credentials, signature_version=version).generate_presigned_url
                put, get = (presign(call, self.at("a b+é/key")) for call in ("put_object", "get_object"))
                self.assertEqual(send("PUT", put, version.encode()).status, 200)
                self.assertEqual(send("PUT", put, b"", {"x-amz-copy-source": f"{self.bucket}/private"}).status, 403)
                self.assertEqual(send("DELETE", get).status, 403)
                self.assertEqual(send("GET", get.replace("/key", "/other")).status, 403)
                self.assertEqual(send("GET", get).body, version.encode())
                brief = presign("get_object", self.at("private"), ExpiresIn=1)
                wait_for("the URL to expire", lambda: send("GET", brief).status == 403)

    def test_a_bucket_key_reaches_only_its_bucket(self):
        self.put("private")
        client, own = self.client_with_key("--bucket", "own"), {"Bucket": "own", "Key": "a/b"}
        client.head_bucket(Bucket="own")
        client.put_object(**own, Body=b"small")
        self.work.joinpath("large").write_bytes(b"x" * 9 * MIB)
        client.upload_file(f"{self.work}/large", **own)
        client.copy_object(Bucket="own", Key="copy", CopySource=own)
        self.assertEqual(len(client.get_object(Bucket="own", Key="copy")["Body"].read()), 9 * MIB)
        for call, arguments in ((client.get_object, self.at("private")), (client.put_object, self.at("new")),
                                (client.delete_object, self.at("private")), (client.create_bucket, {"Bucket": "new"}),
                                (client.list_objects_v2, {"Bucket": self.bucket}),
                                (client.copy_object, own | {"CopySource": self.at("private")})):
            with self.subTest(call.__name__), self.refused(403, "AccessDenied"):
                call(**arguments)

    def test_a_read_only_key_changes_nothing(self):
        self.put("key")
        client, key, upload = self.client_with_key("--read-only"), self.at("key"), self.begin("key")
        for call, arguments in ((client.put_object, key | {"Body": b"new"}), (client.delete_object, key),
                                (client.create_multipart_upload, key), (client.abort_multipart_upload, upload),
                                (client.create_bucket, {"Bucket": "new"})):
            with self.subTest(call.__name__), self.refused(403, "AccessDenied"):
                call(**arguments)
        self.assertEqual(client.get_object(**key)["Body"].read(), b"data")

    def test_a_revoked_key_is_refused_by_every_gateway(self):
        credentials = add_access_key(self.cluster, "revoked")
        used, unused = (gateway.connect(credentials) for gateway in self.gateways)
        used.put_object(**self.at("key"), Body=b"data")
        url = used.generate_presigned_url("get_object", self.at("key"))
        self.cli("key", "revoke", "revoked")
        wait_for("the revocation", lambda: send("GET", url).status == 403, 10)
        for client in (used, unused):
            with self.refused(403):
                client.put_object(**self.at("key"), Body=b"new")

    def test_a_bucket_key_cannot_recreate_its_bucket(self):
        client = self.client_with_key("--bucket", "removed")
        self.cli("rm", "-r", "/s3/removed")
        with self.refused(403, "AccessDenied"):
            client.create_bucket(Bucket="removed")

    def test_https(self):
        gateway = self.enterContext(Gateway(self.cluster, https=True))
        client, data = gateway.connect(self.credentials), random.randbytes(3 * MIB)
        self.assertEqual(urlsplit(gateway.url).scheme, "https")
        client.put_object(**self.at("key"), Body=data, ChecksumAlgorithm="CRC32")
        self.assertEqual(client.get_object(**self.at("key"), ChecksumMode="ENABLED")["Body"].read(), data)

    def test_host_names_and_browsers(self):
        self.put("key")
        url = self.enterContext(Gateway(self.cluster, "--domain", "s3.test", "--cors", "https://app.test")).url + "/key"
        signature = Signature(self.credentials, "GET", url, {"Host": f"{self.bucket}.s3.test"}, sha256(b""))
        self.assertEqual(send("GET", url, b"", signature.headers).body, b"data")
        for origin, allowed in (("https://app.test", "https://app.test"), ("https://other.test", None)):
            reply = send("OPTIONS", url, b"", {"Origin": origin, "Access-Control-Request-Method": "PUT"})
            self.assertEqual(reply.headers["Access-Control-Allow-Origin"], allowed)

    def test_a_local_gateway_needs_no_cluster_and_no_keys(self):
        local = ("--local", f"{self.work}/data")
        with Gateway(None, *local) as gateway:
            client = gateway.connect(("any", "any"))
            client.create_bucket(Bucket=self.bucket)
            client.put_object(**self.at("key"), Body=b"data")
            self.assertEqual(subprocess.check_output([program("gfs-cli"), *local, "cat", f"{self.top}/key"]), b"data")
            self.assertEqual(send("GET", f"{gateway.url}/", b"", {"Host": "foreign.test"}).status, 403)
        with Gateway(None, *local) as gateway:
            self.assertEqual(gateway.connect(("any", "any")).get_object(**self.at("key"))["Body"].read(), b"data")
            self.assertEqual(gateway.kill(signal.SIGTERM), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
