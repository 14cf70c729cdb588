"""Current S3 clients work with their default settings, over HTTP and HTTPS. scripts/campaign runs this test.

GFS_S3_CLIENTS is the directory that has aws, mc, rclone, restic, s3cmd, and a python with boto3. Its parent has the
AWS SDK for JavaScript in node_modules. The test runs in its own network namespace, where the clients can reach only the
gateway.
"""

import os
import random
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from bucket_case import MIB, BucketCase
import boards
from gateways import Gateway

FILES = {"empty": 0, "small": 1000, "a b+c&<d>/é%20.txt": 10, "deep/er/medium": MIB, "large": 40 * MIB}
RCLONE_MULTIPART = 201 * MIB  # rclone sends smaller files in one request
BOTO3 = """
import boto3, pathlib, sys, urllib.request
_, url, bucket, *keys = sys.argv
s3 = boto3.client("s3", endpoint_url=url)
for key in keys:
    s3.upload_file(f"tree/{key}", bucket, key)
    s3.copy({"Bucket": bucket, "Key": key}, bucket, f"back/{key}")
    pathlib.Path("back", key).parent.mkdir(parents=True, exist_ok=True)
    s3.download_file(bucket, f"back/{key}", f"back/{key}")
    data = pathlib.Path("tree", key).read_bytes()
    assert s3.get_object(Bucket=bucket, Key=key)["Body"].read() == data
    link = s3.generate_presigned_url("get_object", {"Bucket": bucket, "Key": key})
    assert urllib.request.urlopen(link).read() == data
boto3.resource("s3", endpoint_url=url).Bucket(bucket).objects.delete()
"""
JAVASCRIPT = """
const assert = require("node:assert");
const sdk = require("@aws-sdk/client-s3");
const {createPresignedPost} = require("@aws-sdk/s3-presigned-post");
const {getSignedUrl} = require("@aws-sdk/s3-request-presigner");
const client = new sdk.S3Client({endpoint: process.argv[1], region: "us-east-1"});
const at = (Key) => ({Bucket: process.argv[2], Key});
const text = async (key) => (await client.send(new sdk.GetObjectCommand(at(key)))).Body.transformToString();
(async () => {
  await client.send(new sdk.PutObjectCommand({...at("put"), Body: "put", Tagging: "a=b"}));
  const url = await getSignedUrl(client, new sdk.PutObjectCommand(at("url")));
  assert.equal((await fetch(url, {method: "PUT", body: "url"})).status, 200);
  const post = await createPresignedPost(client, at("form")), body = new FormData();
  for (const [name, value] of Object.entries(post.fields)) body.append(name, value);
  body.append("file", new Blob(["form"]));
  assert.equal((await fetch(post.url, {method: "POST", body})).status, 204);
  for (const key of ["put", "url", "form"]) assert.equal(await text(key), key);
})();
"""


class Http(BucketCase):
    https = False

    def setUp(self):
        super().setUp()
        self.gateway = self.enterContext(Gateway(self.cluster, https=self.https))
        self.environment = {"PATH": f"{Path(os.environ['GFS_S3_CLIENTS']).resolve()}:/usr/bin", "HOME": self.work,
                            "LANG": "C.UTF-8", "AWS_EC2_METADATA_DISABLED": "true",
                            "AWS_ACCESS_KEY_ID": self.credentials[0], "AWS_SECRET_ACCESS_KEY": self.credentials[1]}
        if self.https:
            self.environment |= dict.fromkeys(("SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "NODE_EXTRA_CA_CERTS"),
                                              self.gateway.certificate)
        for name, size in FILES.items():
            (self.work / "tree" / name).parent.mkdir(parents=True, exist_ok=True)
            (self.work / "tree" / name).write_bytes(random.randbytes(size))

    def tool(self, *command):
        """Returns a function that runs the command with more arguments. A retry or a warning fails the test."""
        def run(*arguments):
            done = subprocess.run([*command, *arguments], cwd=self.work, env=self.environment, text=True,
                                  stdin=subprocess.DEVNULL, capture_output=True, timeout=300)
            self.assertEqual(done.returncode, 0, f"{arguments}:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
            self.assertNotRegex(done.stderr, "ERROR|WARNING|retrying")
            return done.stdout

        return run

    def assert_tree_is_in(self, directory):
        self.tool("diff")("-r", "tree", directory)

    def test_aws(self):
        aws, bucket = self.tool("aws", "--endpoint-url", self.gateway.url, "s3"), "s3://aws"
        aws("mb", bucket)
        aws("sync", "tree", f"{bucket}/first")
        self.assertEqual(aws("sync", "tree", f"{bucket}/first"), "")
        aws("mv", "--recursive", f"{bucket}/first", f"{bucket}/second")
        self.assertEqual(aws("ls", bucket).split(), ["PRE", "second/"])
        aws("sync", f"{bucket}/second", "back")
        self.assert_tree_is_in("back")
        aws("rb", "--force", bucket)

    def test_boto3(self):
        self.tool("python", "-c", BOTO3)(self.gateway.url, self.bucket, *FILES)
        self.assert_tree_is_in("back")
        self.assertEqual(self.listed(), {})

    def test_rclone(self):
        rclone = self.tool("rclone")
        rclone("config", "create", "gfs", "s3", "provider=Other", f"endpoint={self.gateway.url}",
               f"access_key_id={self.credentials[0]}", f"secret_access_key={self.credentials[1]}")
        (self.work / "tree/large").write_bytes(random.randbytes(RCLONE_MULTIPART))
        rclone("sync", "tree", "gfs:rclone/first")
        os.utime(self.work / "tree/small", (1e9, 1e9))
        rclone("sync", "tree", "gfs:rclone/first")
        rclone("move", "gfs:rclone/first", "gfs:rclone/second")
        rclone("check", "tree", "gfs:rclone/second")
        rclone("copy", "gfs:rclone/second", "back")
        self.assert_tree_is_in("back")
        self.assertEqual((self.work / "back/small").stat().st_mtime, 1e9)
        rclone("purge", "gfs:rclone")

    def test_restic(self):
        self.environment["RESTIC_PASSWORD"] = "password"
        restic = self.tool("restic", "--repo", f"s3:{self.gateway.url}/{self.bucket}-new")
        restic("init")
        restic("backup", "tree")
        os.truncate(self.work / "tree/large", 20 * MIB)
        restic("backup", "tree")
        restic("forget", "--keep-last", "1", "--prune")
        restic("check", "--read-data")
        restic("restore", "latest", "--target", "back")
        self.assert_tree_is_in("back/tree")

    def test_mc(self):
        mc = self.tool("mc")
        mc("alias", "set", "gfs", self.gateway.url, *self.credentials)
        mc("mirror", "-a", "tree", f"gfs/{self.bucket}")
        mc("tag", "set", f"gfs/{self.bucket}/small", "a=b")
        mc("mirror", "-a", f"gfs/{self.bucket}", "back")
        self.assert_tree_is_in("back")

    def test_javascript(self):
        self.environment["NODE_PATH"] = str(Path(os.environ["GFS_S3_CLIENTS"]).resolve().parent / "node_modules")
        self.tool(shutil.which("node"))("-e", JAVASCRIPT, self.gateway.url, self.bucket)

    def test_s3cmd(self):
        s3cmd = self.tool("s3cmd", f"--host={self.gateway.host}", f"--host-bucket={self.gateway.host}",
                          f"--access_key={self.credentials[0]}", f"--secret_key={self.credentials[1]}",
                          "--ssl" if self.https else "--no-ssl")
        s3cmd("mb", "s3://s3cmd")
        s3cmd("sync", "tree/", "s3://s3cmd/first/")
        self.assertNotIn("upload:", s3cmd("sync", "tree/", "s3://s3cmd/first/"))
        s3cmd("info", "s3://s3cmd", "s3://s3cmd/first/small")
        s3cmd("mv", "--recursive", "s3://s3cmd/first/", "s3://s3cmd/second/")
        s3cmd("sync", "s3://s3cmd/second/", "back/")
        self.assert_tree_is_in("back")
        s3cmd("del", "--recursive", "--force", "s3://s3cmd")
        s3cmd("rb", "s3://s3cmd")


class Https(Http):
    https = True


if __name__ == "__main__":
    if not boards.run_inside():
        print("skipped: this machine does not allow new namespaces")
        sys.exit(77)
    boards.ip("link", "set", "lo", "up")
    unittest.main(verbosity=2)
