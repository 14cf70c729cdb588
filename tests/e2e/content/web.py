"""The interfaces of the gateway: S3 and the page for files. boto3 would need more CPU time than the cluster does."""

import hashlib
import hmac
import http.client
import json
import posixpath
import select
import time
from typing import Any
from urllib.parse import unquote, urljoin, urlsplit
from xml.etree import ElementTree

from interface import Interface, Refused
from visitor import Answer, sign_in

TIMEOUT = 90


class Connection:
    """An HTTP connection that is kept alive. It retries after status 503, as S3 clients do."""

    def __init__(self, url: str) -> None:
        self.host = urlsplit(url).netloc
        self._connection = http.client.HTTPConnection(self.host, timeout=TIMEOUT)

    def request(self, method: str, target: str, body: bytes | None, headers: dict[str, str]) -> Answer:
        deadline = time.monotonic() + TIMEOUT
        while (answer := self._attempt(method, target, body, headers)).status == 503 and time.monotonic() < deadline:
            time.sleep(0.05)
        if answer.status >= 300:
            raise Refused(str(answer.status), f"{method} {target}: {answer.body!r}")
        return answer

    def _attempt(self, method: str, target: str, body: bytes | None, headers: dict[str, str]) -> Answer:
        if self._connection.sock and select.select([self._connection.sock], [], [], 0)[0]:
            self._connection.close()  # the gateway has closed an idle connection
        self._connection.request(method, target, body, headers)
        response = self._connection.getresponse()
        return Answer(response.status, response.headers, response.read())

    def close(self) -> None:
        self._connection.close()


def range_header(offset: int, size: int) -> dict[str, str]:
    return {"range": f"bytes={offset}-{offset + size - 1}"}


def signed(credentials: tuple[str, str], method: str, path: str, query: str, headers: dict[str, str]) -> dict[str, str]:
    """Returns the headers with a signature of version 4. The query must be sorted, and nothing may need escaping."""
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    headers = dict(sorted({**headers, "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": now}.items()))
    names, scope = ";".join(headers), f"{now[:8]}/us-east-1/s3/aws4_request"
    request = "\n".join([method, path, query, *map(":".join, headers.items()), "", names, "UNSIGNED-PAYLOAD"])
    text = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(request.encode()).hexdigest()])
    key = f"AWS4{credentials[1]}".encode()
    for part in *scope.split("/"), text:
        key = hmac.digest(key, part.encode(), "sha256")
    fields = f"Credential={credentials[0]}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
    return headers | {"authorization": f"AWS4-HMAC-SHA256 {fields}"}


class Web(Interface):
    missing = "404"

    def counts_from_begin(self, path: str) -> bool:
        return True


class S3(Web):
    name = "S3"

    def __init__(self, gateways: dict[str, tuple[Connection, tuple[str, str]]]) -> None:
        """`gateways` has a connection and the credentials for each root."""
        self._gateways = gateways

    def _request(self, method: str, path: str, query: str = "", body: bytes | None = None,
                 headers: dict[str, str] | None = None) -> Answer:
        root = "/" + path.split("/")[1]
        connection, credentials = self._gateways[root]
        target = path.removeprefix(root)
        headers = signed(credentials, method, target, query, {"host": connection.host, **(headers or {})})
        return connection.request(method, f"{target}?{query}".rstrip("?"), body, headers)

    def size(self, path: str) -> int:
        return int(self._request("HEAD", path).headers["Content-Length"])

    def listed_size(self, path: str) -> int:
        bucket, key = posixpath.split(path)
        listing = ElementTree.fromstring(self._request("GET", f"{bucket}/", f"list-type=2&prefix={key}").body)
        return int(listing.findtext("{*}Contents/{*}Size", ""))

    def read(self, path: str) -> bytes:
        return self._request("GET", path).body

    def read_at(self, path: str, offset: int, size: int) -> bytes:
        return self._request("GET", path, headers=range_header(offset, size)).body

    def put(self, path: str, data: bytes) -> None:
        self._request("PUT", path, body=data)

    def copy(self, source: str, target: str) -> None:
        self._request("PUT", target, body=b"", headers={"x-amz-copy-source": "/" + source.split("/", 2)[2]})

    def remove(self, path: str) -> None:
        self._request("DELETE", path)


class Page(Web):
    name = "the page"

    def __init__(self, url: str, credentials: tuple[str, str]) -> None:
        self._url, self.connection = url, Connection(url)
        self._session = {"Authorization": f"Bearer {sign_in(url, credentials).json['token']}"}

    def _call(self, method: str, call: str, body: bytes | None = None) -> Any:
        return json.loads(self.connection.request(method, f"/api/{call}", body, self._session).body)

    def _fetch(self, path: str, headers: dict[str, str]) -> bytes:
        link = urlsplit(urljoin(self._url, self._call("GET", f"entry?path={path}")["link"]))
        return self.connection.request("GET", f"{link.path}?{link.query}", None, headers).body

    def size(self, path: str) -> int:
        return int(self._call("GET", f"entry?path={path}")["size"])

    def listed_size(self, path: str) -> int:
        directory, name = posixpath.split(path)
        entries = self._call("GET", f"list?path={directory}")["entries"]
        return int({unquote(entry["name"]): entry["size"] for entry in entries}[name])

    def read(self, path: str) -> bytes:
        return self._fetch(path, {})

    def read_at(self, path: str, offset: int, size: int) -> bytes:
        return self._fetch(path, range_header(offset, size))

    def _replacing(self, path: str) -> str:
        """The page replaces only the version that the user has confirmed."""
        etag = self._call("GET", f"target?path={path}").get("etag")
        return f"&replace={etag}" if etag else ""

    def put(self, path: str, data: bytes) -> None:
        self._call("PUT", f"file?path={path}{self._replacing(path)}", data)

    def rename(self, source: str, target: str) -> None:
        self._call("POST", f"rename?path={source}&to={target}{self._replacing(target)}", b"")

    def remove(self, path: str) -> None:
        self._call("POST", f"delete?path={path}&permanently=1", b"")
