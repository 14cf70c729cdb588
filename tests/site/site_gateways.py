"""Clients of the site's two S3 gateways. Their root is /site, so each area is a bucket."""

import contextlib
import hashlib
import json
import tempfile
from collections.abc import Iterator
from operator import itemgetter
from pathlib import Path
from typing import Any

ADDRESSES = ("127.0.0.1:7590", "127.0.0.1:7591")
PART = 8 << 20


def credentials_file(name: str) -> Path:
    return Path(tempfile.gettempdir(), f"{name}.s3.json")


@contextlib.contextmanager
def clients(name: str) -> Iterator[list[Any]]:
    """Yields a client of each gateway. They do not retry, and their errors become OSError."""
    # The import is slow, and most writers do not need it.
    from botocore.exceptions import BotoCoreError, ClientError
    from gateways import connect

    try:
        yield [connect(f"http://{address}", json.loads(credentials_file(name).read_text())) for address in ADDRESSES]
    except (BotoCoreError, ClientError) as error:
        raise OSError(str(error)) from error


def put_in_parts(gateways: list[Any], place: dict[str, str], data: bytes) -> None:
    """Uses the gateways in turn. After the first part it goes backwards, so that the parts fill holes."""
    upload = place | {"UploadId": gateways[0].create_multipart_upload(**place)["UploadId"]}
    parts, starts = [], list(enumerate(range(0, len(data), PART), 1))
    for number, start in starts[:1] + starts[:0:-1]:
        reply = gateways[number % 2].upload_part(**upload, PartNumber=number, Body=data[start:start + PART])
        parts.append({"PartNumber": number, "ETag": reply["ETag"]})
    parts.sort(key=itemgetter("PartNumber"))
    gateways[0].complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})


def etags_of(data: bytes) -> tuple[str, str]:
    """Returns the ETags after a PUT and after put_in_parts()."""
    digests = [hashlib.md5(data[start:start + PART]).digest() for start in range(0, len(data), PART)]
    return f'"{hashlib.md5(data).hexdigest()}"', f'"{hashlib.md5(b"".join(digests)).hexdigest()}-{len(digests)}"'
