"""What web applications use: form uploads, tags, attributes, public buckets, and the defaults of their SDKs."""

import base64
import hashlib
import hmac
import json
import random
import unittest
from urllib.parse import parse_qs, urlsplit

from bucket_case import MIB, PART, BucketCase, etag_of, send
from gateways import Gateway, add_access_key, secret_of
from harness import wait_for

BOUNDARY = "-boundary-"


def form_of(fields, data, filename="photo.jpg"):
    parts = [(f'name="{name}"', value.encode()) for name, value in fields.items()]
    parts += [(f'name="file"; filename="{filename}"', data), ('name="submit"', b"Upload")]
    return b"".join(f"--{BOUNDARY}\r\nContent-Disposition: form-data; {names}\r\n\r\n".encode() + value + b"\r\n"
                    for names, value in parts) + f"--{BOUNDARY}--\r\n".encode()


def tag_set(**tags):
    return [{"Key": key, "Value": value} for key, value in tags.items()]


class Forms(BucketCase):

    def signed(self, key="key", fields=None, conditions=(), version="s3v4", credentials=None):
        fields = fields or {}
        client = self.gateways[0].connect(credentials or self.credentials, signature_version=version)
        exact = [{name: value} for name, value in fields.items()]
        return client.generate_presigned_post(self.bucket, key, fields, [*exact, *conditions])["fields"]

    def post(self, body, headers=None):
        return send("POST", self.url("").rstrip("/"), body,
                    {"Content-Type": f"multipart/form-data; boundary={BOUNDARY}", **(headers or {})})

    def upload(self, fields, data=b"data", **options):
        return self.post(form_of(fields, data, **options))

    def test_a_form_stores_an_object(self):
        almost = f"\r\n--{BOUNDARY}"[:-1].encode()
        tagging = "<Tagging><TagSet><Tag><Key>a</Key><Value>b &amp; c</Value></Tag></TagSet></Tagging>"
        wanted = {"Content-Type": "text/x-own", "x-amz-meta-by": "me", "acl": "private", "tagging": tagging}
        for version, data in (("s3", b""), ("s3v4", almost * 10_000), ("s3v4", random.randbytes(3 * MIB) + almost)):
            with self.subTest(version, size=len(data)):
                reply = self.upload(self.signed("in/${filename}", wanted, version=version), data, filename="C:\\a;é")
                self.assertEqual((reply.status, reply.headers["ETag"]), (204, etag_of(data)))
                self.assertTrue(self.get("in/a;é") == data)
                head = self.head("in/a;é")
                self.assertEqual((head["ContentType"], head["Metadata"]), ("text/x-own", {"by": "me"}))
                self.assertEqual(self.other.get_object_tagging(**self.at("in/a;é"))["TagSet"], tag_set(a="b & c"))

    def test_no_part_of_a_request_is_dropped(self):
        fields = self.signed(conditions=[["starts-with", "$x-amz-meta-n", ""]]) | {"x-amz-meta-n": "${filename}"}
        for size in 1, 3 * MIB:
            two_files = form_of(fields, bytes(size)).replace(b'name="submit"', b'name="file"; filename="second"')
            self.assertEqual(self.post(two_files).error, (400, "InvalidArgument"))
        for header in {"If-None-Match": "*"}, {"x-amz-server-side-encryption": "AES256"}:
            self.assertEqual(self.post(form_of(fields, b"data"), header).error, (400, "InvalidRequest"))
        self.assertEqual(self.listed(), {})
        self.upload(fields)
        self.assertEqual(self.head("key")["Metadata"], {"n": "photo.jpg"})

    def test_the_form_chooses_its_response(self):
        reply = self.upload(self.signed(fields={"success_action_status": "201"}))
        self.assertEqual((reply.status, b"<Key>key</Key>" in reply.body), (201, True))
        reply = self.upload(self.signed(fields={"success_action_redirect": "https://app.test/done?a=1"}))
        self.assertEqual((reply.status, parse_qs(urlsplit(reply.headers["Location"]).query)),
                         (303, {"a": ["1"], "bucket": [self.bucket], "key": ["key"], "etag": [etag_of(b"data")]}))

    def test_every_condition_is_enforced(self):
        good = self.signed("in/${filename}", conditions=[["starts-with", "$Content-Type", "image/"],
                                                         ["content-length-range", 2, MIB]])
        good["Content-Type"] = "image/png"
        for change in ({"key": "out/a"}, {"Content-Type": "text/html"}, {"Content-Type": "image/png,text/html"},
                       {"x-amz-meta-extra": "1"}, {"x-amz-signature": "0" * 64}, {"policy": ""}):
            with self.subTest(change):
                self.assertEqual(self.upload(good | change).status, 403)
        self.assertEqual(self.upload(good | {"key": "in/../a"}).status, 400)
        self.assertEqual(self.upload(good, filename="").error, (400, "InvalidArgument"))
        self.assertEqual(self.upload(good, b"x").error, (400, "EntityTooSmall"))
        self.assertEqual(self.upload(good, bytes(MIB + 1)).error, (400, "EntityTooLarge"))
        self.assertEqual(self.upload(good | {"x-amz-checksum-crc32": "AAAAAA=="}).error, (400, "BadDigest"))
        self.assertEqual(self.post(form_of(good, bytes(MIB))[:-200]).error, (400, "MalformedPOSTRequest"))
        self.assertEqual(self.upload(good | {"x-ignore-a": "a" * MIB}).error, (400, "MalformedPOSTRequest"))
        self.assertEqual(self.upload(self.signed(fields={"x-amz-server-side-encryption": "AES256"})).status, 501)
        reader = add_access_key(self.cluster, self.bucket, "--read-only")
        self.assertEqual(self.upload(self.signed(credentials=reader)).error, (403, "AccessDenied"))
        self.assertEqual(self.listed(), {})
        self.assertEqual(self.upload(good, bytes(MIB)).status, 204)

    def test_a_policy_must_be_current_and_understood(self):
        usual = [{"bucket": self.bucket}, {"key": "key"}]
        for status, expiration, conditions in ((403, "2020-01-01T00:00:00Z", usual), (400, "tomorrow", usual),
                                               (403, "2200-01-01T00:00:00Z", [{"bucket": "other"}, {"key": "key"}]),
                                               (400, "2200-01-01T00:00:00Z", [*usual, ["ends-with", "$key", "y"]]),
                                               (204, "2200-01-01T00:00:00.000Z", usual)):
            policy = base64.b64encode(json.dumps({"expiration": expiration, "conditions": conditions}).encode())
            signature = base64.b64encode(hmac.digest(self.credentials[1].encode(), policy, hashlib.sha1))
            fields = {"key": "key", "AWSAccessKeyId": self.credentials[0], "policy": policy.decode()}
            self.assertEqual(self.upload(fields | {"signature": signature.decode()}).status, status, conditions)


class Tags(BucketCase):

    def tags(self, key):
        return self.other.get_object_tagging(**self.at(key))["TagSet"]

    def test_every_kind_of_upload_takes_tags(self):
        for key, data in (("empty", b""), ("packed", b"x"), ("large", bytes(2 * MIB)), ("directory/", b"")):
            self.put(key, data, Tagging="b=%C3%A9&a")
            self.assertEqual(self.tags(key), tag_set(a="", b="é"))
            self.put(key, data)
            self.assertEqual(self.tags(key), [])
        upload = self.begin("parts", Tagging="a=1")
        self.complete(upload, [self.part(upload, 1, b"part")])
        self.s3.copy_object(**self.at("kept"), CopySource=self.at("parts"), MetadataDirective="REPLACE")
        self.s3.copy_object(**self.at("new"), CopySource=self.at("parts"), TaggingDirective="REPLACE", Tagging="a=2")
        self.cli("cp", f"{self.top}/parts", f"{self.top}/cp")
        self.assertEqual([self.tags(key) for key in ("parts", "kept", "cp", "new")],
                         [tag_set(a="1")] * 3 + [tag_set(a="2")])

    def test_changing_tags_gives_no_job(self):
        self.put("key")
        before = self.head("key")
        worker = self.cluster.cli_start("consume", self.top, "--group", "g", stdout=-1)
        self.addCleanup(worker.communicate)
        self.addCleanup(worker.kill)
        self.assertEqual(worker.stdout.readline(), f"{self.top}/key\n".encode())
        self.s3.put_object_tagging(**self.at("key"), Tagging={"TagSet": tag_set(state="done")})
        self.assertEqual(self.tags("key"), tag_set(state="done"))
        self.s3.copy_object(**self.at("key"), CopySource=self.at("key"), TaggingDirective="REPLACE", Tagging="a=1")
        self.assertEqual(self.tags("key"), tag_set(a="1"))
        self.s3.delete_object_tagging(**self.at("key"))
        self.assertEqual(self.tags("key"), [])
        after = self.head("key")
        self.assertEqual((after["ETag"], after["LastModified"]), (before["ETag"], before["LastModified"]))
        self.put("next")
        self.assertEqual(worker.stdout.readline(), f"{self.top}/next\n".encode())

    def test_buckets_and_plain_files_have_tags(self):
        self.s3.put_bucket_tagging(Bucket=self.bucket, Tagging={"TagSet": tag_set(team="a")})
        self.assertEqual(self.other.get_bucket_tagging(Bucket=self.bucket)["TagSet"], tag_set(team="a"))
        self.cli("put", __file__, f"{self.top}/plain")
        self.s3.put_object_tagging(**self.at("plain"), Tagging={"TagSet": tag_set(a="b")})
        self.assertEqual(self.tags("plain"), tag_set(a="b"))

    def test_a_rollback_restores_tags(self):
        self.put("key", Tagging="a=1")
        self.cli("snapshot", "create", self.top, self.bucket)
        self.s3.put_object_tagging(**self.at("key"), Tagging={"TagSet": tag_set(a="2")})
        self.cli("snapshot", "restore", "-f", self.bucket, self.top)
        self.assertEqual(self.tags("key"), tag_set(a="1"))

    def test_limits(self):
        self.put("key", Tagging="a=b")
        for tags in (tag_set(**dict.fromkeys("abcdefghijk", "")), tag_set(a="x" * 257), tag_set(a="") * 2):
            with self.refused(400, "InvalidTag"):
                self.s3.put_object_tagging(**self.at("key"), Tagging={"TagSet": tags})
        with self.refused(400):
            self.put("key", Metadata={"a": "x" * 2000}, Tagging="&".join(f"{n}={'x' * 256}" for n in range(10)))
        self.assertEqual(self.request("PUT", "key?tagging", b"<Tagging/>").error, (400, "MalformedXML"))
        with self.refused(404, "NoSuchKey"):
            self.s3.put_object_tagging(**self.at("missing"), Tagging={"TagSet": tag_set(a="b")})
        self.assertEqual(self.tags("key"), tag_set(a="b"))


class Public(BucketCase):

    def switch(self, state, **options):
        return self.cluster.cli("s3", "public", self.bucket, state, "--secret", secret_of(self.cluster), **options)

    def read(self, target):
        return send("GET", self.url(target, gateway=1))

    def test_a_public_bucket_allows_only_reading_objects(self):
        upload = self.begin("open")
        self.put("a/key")
        self.assertEqual(self.read("a/key").error, (403, "AccessDenied"))
        for _ in range(2):
            self.switch("on")
        self.assertEqual([row["path"] for row in self.cluster.json("key", "ls") if row.get("path") == self.top],
                         [self.top])
        self.assertEqual(self.read("a/key?v=2").body, b"data")
        self.assertEqual(send("GET", self.url("a/key"), headers={"Range": "bytes=1-2"}).body, b"at")
        self.assertEqual(self.read("missing").status, 404)
        self.assertEqual(self.read(f".gfs-uploads/{upload['UploadId']}/open").status, 404)
        for line in ("GET ", "GET ?list-type=2", "GET a/key?tagging", "GET a/key?response-content-type=text/html",
                     f"GET open?uploadId={upload['UploadId']}", "PUT new", "DELETE a/key", "POST new?uploads"):
            method, target = line.split(" ")
            self.assertEqual(send(method, self.url(target)).error, (403, "AccessDenied"), line)
        self.put("acl", ACL="public-read")
        self.switch("off")
        self.assertEqual(self.read("a/key").error, (403, "AccessDenied"))
        self.assertNotIn(self.top, [row.get("path") for row in self.cluster.json("key", "ls")])
        self.switch("on")
        self.assertEqual(self.read("a/key").status, 200)

    def test_no_object_seems_private_in_a_public_bucket(self):
        self.put("key")
        self.switch("on")
        for target in "?acl", "key?acl":
            self.assertEqual(self.request("PUT", target, b"", {"x-amz-acl": "private"}).status, 501)
        grants = self.s3.get_object_acl(**self.at("key"))["Grants"]
        self.assertEqual([one["Permission"] for one in grants], ["READ", "FULL_CONTROL"])
        self.s3.put_object_acl(**self.at("key"), AccessControlPolicy={"Grants": grants})
        with self.refused(501):
            self.s3.put_object_acl(**self.at("key"), AccessControlPolicy={"Grants": grants[1:]})
        self.assertEqual(send("GET", self.url("key"), headers={"If-None-Match": "W/" + etag_of(b"data")}).status, 304)

    def test_only_an_admin_makes_a_bucket_public(self):
        self.put("key")
        refusal = self.switch("on", key=self.cluster.new_key("client", f"client-{self.bucket}"), check=False)
        self.assertEqual((refusal.returncode, self.read("key").status), (5, 403))
        self.switch("on")
        self.cli("cp", "-r", self.top, f"{self.top}-copy")
        self.assertEqual(send("GET", f"{self.gateways[0].url}/{self.bucket}-copy/key").error, (403, "AccessDenied"))
        self.assertEqual(self.read("key").status, 200)
        key, = (row["name"] for row in self.cluster.json("key", "ls") if row.get("path") == self.top)
        self.cli("key", "revoke", key)
        wait_for("the revocation", lambda: self.read("key").status == 403)

    def test_a_copy_is_private_even_under_the_same_name(self):
        self.put("key")
        self.switch("on")
        self.cli("cp", "-r", self.top, f"{self.top}-copy")
        self.cli("rm", "-r", self.top)
        self.cli("mv", f"{self.top}-copy", self.top)
        self.assertEqual(self.read("key").status, 403)

    def test_a_root_of_snapshots_stays_private(self):
        self.put("key")
        self.switch("on")
        self.cli("snapshot", "create", self.top, self.bucket)
        gateway = self.enterContext(Gateway(self.cluster, "--root", "/.snapshots"))
        self.assertEqual(send("GET", f"{gateway.url}/{self.bucket}/key").status, 403)


class Defaults(BucketCase):

    def test_a_missing_type_follows_the_extension(self):
        unknown = "application/octet-stream"
        for key, wanted in {"a.JPG": "image/jpeg", "a.mp4": "video/mp4", "a.html": unknown, "a.svg": unknown,
                            "a.pdf": unknown, "jpg": unknown}.items():
            self.cli("put", __file__, f"{self.top}/{key}")
            self.assertEqual(self.head(key)["ContentType"], wanted, key)
        self.put("empty.jpg", ContentType="")
        self.assertEqual(self.head("empty.jpg")["ContentType"], "image/jpeg")
        self.put("stored.jpg", ContentType=unknown)
        self.assertEqual(self.head("stored.jpg")["ContentType"], unknown)

    def test_hints_and_the_placeholder_checksum_are_ignored(self):
        self.assertEqual(self.request("GET", "?list-type=2&metadata=true").status, 200)
        self.assertEqual(self.request("PUT", "key?x-amz-checksum-crc32=AAAAAA%3D%3D", b"photo").status, 200)
        self.assertEqual(self.request("PUT", "key?x-amz-checksum-crc32=AAAAAQ%3D%3D", b"x").error, (400, "BadDigest"))
        self.assertEqual(self.request("PUT", "key", b"x", {"x-amz-checksum-crc32": "AAAAAA=="}).status, 400)
        self.assertEqual(self.get("key"), b"photo")

    def test_a_missing_feature_names_its_alternative(self):
        for line, alternative in {"PUT ?lifecycle": b"--expire", "PUT ?policy": b"s3 public",
                                  "PUT ?object-lock": b"--lock", "GET key?versionId=3": b"snapshot"}.items():
            reply = self.request(*line.split())
            self.assertEqual((reply.status, alternative in reply.body), (501, True), reply.body)

    def test_attributes(self):
        upload = self.begin("parts")
        etag = self.complete(upload, [self.part(upload, 1, bytes(PART)), self.part(upload, 2, b"end")])
        found = self.other.get_object_attributes(**self.at("parts"), PartNumberMarker=1,
                                                 ObjectAttributes=["ETag", "ObjectSize", "ObjectParts"])
        self.assertEqual((found["ETag"], found["ObjectSize"]), (etag.strip('"'), PART + 3))
        self.assertEqual(found["ObjectParts"]["Parts"], [{"PartNumber": 2, "Size": 3}])

    def test_a_bucket_key_lists_only_its_own_bucket(self):
        self.s3.create_bucket(Bucket=f"{self.bucket}-other")
        client = self.gateways[0].connect(add_access_key(self.cluster, self.bucket, "--bucket", self.bucket))
        self.assertEqual([row["Name"] for row in client.list_buckets()["Buckets"]], [self.bucket])


if __name__ == "__main__":
    unittest.main(verbosity=2)
