"""Sends the requests of the gateway's page for files, without a browser."""

import contextlib
import http.client
import json
import ssl
from typing import Any, NamedTuple
from urllib.parse import quote, unquote, urljoin, urlsplit


class Answer(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    @property
    def error(self) -> tuple[int, str]:
        return self.status, self.json.get("error", "")


def fetch(method: str, url: str, body: bytes = b"", headers: dict[str, str] | None = None,
          tls: ssl.SSLContext | None = None) -> Answer:
    parts = urlsplit(url)
    connection = (http.client.HTTPSConnection(parts.netloc, timeout=90, context=tls) if parts.scheme == "https"
                  else http.client.HTTPConnection(parts.netloc, timeout=90))
    with contextlib.closing(connection):
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # a refusal can come before the body ends
            connection.request(method, url.partition(parts.netloc)[2], body, headers or {})
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read())


def sign_in(page: str, credentials: tuple[str, str]) -> Answer:
    return fetch("POST", f"{page}api/session", " ".join(credentials).encode(),
                 {"Content-Type": "application/x-gfs-credentials"})


class Visitor:
    def __init__(self, page: str, credentials: tuple[str, str]) -> None:
        self.page, self.token = page, sign_in(page, credentials).json["token"]

    def ask(self, method: str, name: str, body: bytes = b"", headers: dict[str, str] | None = None,
            **values: str | bytes | int) -> Answer:
        query = "&".join(f"{key.rstrip('_')}={quote(value if isinstance(value, bytes) else str(value).encode())}"
                         for key, value in values.items())
        return fetch(method, f"{self.page}api/{name}?{query}", body,
                     {"Authorization": f"Bearer {self.token}", **(headers or {})})

    def do(self, method: str, name: str, body: bytes = b"", **values: str | bytes | int) -> Any:
        answer = self.ask(method, name, body, None, **values)
        assert answer.status == 200, answer
        return answer.json

    def names(self, path: str, **values: str | bytes | int) -> list[str]:
        return [unquote(entry["name"]) for entry in self.do("GET", "list", b"", path=path, **values)["entries"]]

    def follow(self, link: str, headers: dict[str, str] | None = None) -> Answer:
        return fetch("GET", urljoin(self.page, link), headers=headers)

    def read(self, path: str) -> bytes:
        answer = self.follow(self.do("GET", "entry", path=path)["link"])
        assert answer.status == 200, answer
        return answer.body
