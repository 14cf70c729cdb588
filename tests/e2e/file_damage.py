"""The ways in which a disk damages a file without reporting an error, and checks for the repair."""

import http.client
import os
import ssl
from pathlib import Path
from random import Random

DAMAGES = ("zeros", "junk", "truncated", "emptied", "deleted", "older")
SECTOR = 4096


def content_of(path: Path) -> bytes | None:
    try:
        return path.read_bytes()
    except FileNotFoundError:
        return None


def matches_copy(path: Path) -> bool:
    original, copy = content_of(path) or b"", content_of(path.with_name(f"{path.name}.copy")) or b""
    if path.name == "key":  # only the copy ends with a checksum
        original, copy = original.removesuffix(b"\n"), copy.rpartition(b"\n# crc32c = ")[0]
    return bool(original) and original == copy


def serves_https(control_address: str) -> bool:
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    host, port = control_address.removeprefix("tcp://").split(":")
    connection = http.client.HTTPSConnection(host, int(port) + 4, timeout=10, context=context)
    try:
        connection.request("GET", "/healthz")
        return connection.getresponse().status == 200
    except OSError:
        return False
    finally:
        connection.close()


def damage(path: Path, how: str, random: Random, older: bytes = b"") -> str:
    """Damages a file durably, and returns a description. The inode stays, so a process that has it open is affected."""
    if how == "deleted":
        path.unlink()
        directory = os.open(path.parent, os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)
        return how
    with path.open("r+b", buffering=0) as file:
        content = file.readall()
        used = len(content.rstrip(b"\0")) or len(content)  # a log ends with preallocated zeros
        offset = random.randrange(max(used, 1))
        match how:
            case "zeros" | "junk":
                offset = file.seek(offset - offset % SECTOR)
                size = min(SECTOR, len(content) - offset)
                file.write(bytes(size) if how == "zeros" else random.randbytes(size))
            case "truncated":
                file.truncate(offset)
            case "emptied":
                offset = file.truncate(0)
            case "older":
                offset = file.seek(0)
                file.write(older)
                file.truncate()
            case _:
                raise ValueError(how)
        os.fsync(file)
    return f"{how} at byte {offset} of {len(content)}"
