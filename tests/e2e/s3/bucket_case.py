"""The fixture of the S3 tests, and signed requests that boto3 cannot send."""

import atexit
import base64
import contextlib
import functools
import hashlib
import http.client
import itertools
import sys
import tempfile
import unittest
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit
from xml.etree import ElementTree

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError

sys.path.append(str(Path(__file__).parents[1]))
from gateways import Gateway, add_access_key  # noqa: E402
from harness import Cluster  # noqa: E402

MIB = 1 << 20
PART = 5 * MIB  # the smallest part that S3 allows before the last


def etag_of(data):
    return f'"{hashlib.md5(data).hexdigest()}"'


def etag_of_parts(parts):
    return f'"{hashlib.md5(b"".join(hashlib.md5(part).digest() for part in parts)).hexdigest()}-{len(parts)}"'


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def encoded(digest):
    return base64.b64encode(digest).decode()


class Reply(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def error(self):
        return self.status, ElementTree.fromstring(self.body).findtext("Code") if self.status >= 300 else None


def send(method, url, body=b"", headers=()):
    """A body that is a list is sent with Transfer-Encoding: chunked."""
    host = urlsplit(url).netloc
    with contextlib.closing(http.client.HTTPConnection(host, timeout=60)) as connection:
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # a refusal can come before the body ends
            connection.request(method, url.partition(host)[2], body, dict(headers))
        response = connection.getresponse()
        return Reply(response.status, response.headers, response.read())


class Signature(S3SigV4Auth):
    """Signs a request with any value in x-amz-content-sha256, and then the chunks of its body."""

    def __init__(self, credentials, method, url, headers, content):
        super().__init__(Credentials(*credentials), "s3", "us-east-1")
        self.content, self.request = content, AWSRequest(method, url, dict(headers))
        self.add_auth(self.request)
        self.headers = dict(self.request.headers)
        self.last = self.headers["Authorization"][-64:]

    def payload(self, request):
        return self.content

    def chain(self, kind, *pieces):
        lines = [f"AWS4-HMAC-SHA256-{kind}", self.request.context["timestamp"], self.credential_scope(self.request),
                 self.last, *map(sha256, pieces)]
        self.last = self.signature("\n".join(lines), self.request)
        return self.last


@functools.cache
def shared_cluster():
    cluster = Cluster(masters=3, keys=True)
    atexit.register(cluster.close)
    return cluster, add_access_key(cluster.format_and_start(), "tests")


class BucketCase(unittest.TestCase):
    """The tests share three masters with keys. Each class has two gateways, and each test has its own bucket.

    `s3` is a client of the first gateway, and `other` of the second. The helpers write through the first and read
    through the second."""

    numbers = itertools.count()

    @classmethod
    def setUpClass(cls):
        cls.cluster, cls.credentials = shared_cluster()
        cls.gateways = [cls.enterClassContext(Gateway(cls.cluster)) for _ in range(2)]
        cls.s3, cls.other = (gateway.connect(cls.credentials) for gateway in cls.gateways)

    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.bucket = f"bucket-{next(self.numbers)}"
        self.top = f"/s3/{self.bucket}"
        self.s3.create_bucket(Bucket=self.bucket)

    def tearDown(self):
        for gateway in self.gateways:
            self.assertTrue(gateway.running(), gateway.log()[-4000:])

    def at(self, key):
        return {"Bucket": self.bucket, "Key": key}

    def put(self, key, data=b"data", **options):
        return self.s3.put_object(**self.at(key), Body=data, **options)["ETag"]

    def get(self, key, **options):
        return self.other.get_object(**self.at(key) | options)["Body"].read()

    def head(self, key, **options):
        return self.other.head_object(**self.at(key) | options)

    def listed(self, **options):
        reply = self.other.list_objects_v2(**{"Bucket": self.bucket} | options)
        return {row["Key"]: row for row in reply.get("Contents", [])}

    def begin(self, key, **options):
        """Returns the arguments that name a new multipart upload."""
        return self.at(key) | {"UploadId": self.s3.create_multipart_upload(**self.at(key), **options)["UploadId"]}

    def part(self, upload, number, data):
        reply = (self.s3, self.other)[number % 2].upload_part(**upload, PartNumber=number, Body=data)
        return {"PartNumber": number, "ETag": reply["ETag"]}

    def complete(self, upload, parts):
        return self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})["ETag"]

    def url(self, target, gateway=0):
        return f"{self.gateways[gateway].url}/{self.bucket}/{target}"

    def request(self, method, target, body=b"", headers=(), content=None, gateway=0):
        url = self.url(target, gateway)
        return send(method, url, body,
                    Signature(self.credentials, method, url, headers, content or sha256(body)).headers)

    def cli(self, *arguments, **options):
        return self.cluster.cli(*arguments, **options).stdout

    @contextlib.contextmanager
    def refused(self, status, code=None):
        with self.assertRaises(ClientError) as raised:
            yield
        reply = raised.exception.response
        self.assertEqual((reply["ResponseMetadata"]["HTTPStatusCode"], code and reply["Error"]["Code"]), (status, code),
                         reply["Error"])
