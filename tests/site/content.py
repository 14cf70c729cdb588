"""The content of each item follows from its writer and its number, so the checks can recognize every byte."""

import hashlib
import random

CHUNK = 64 << 20


def file_of(writer: str, number: int) -> bytes:
    """Most files fit into a pack, some need a chunk, and a few need two. Only the holes of sparse files are zeros."""
    generator = random.Random(f"{writer} {number}")
    size = generator.randrange(300_000, 400_000) if number % 7 == 0 else generator.randrange(100, 40_000)
    if number % 1000 == {"camera": 1, "boto3": 12, "recorder": 100, "rsync": 400}.get(writer):
        size += CHUNK
    if number % 50 == 9 and writer != "timelapse":
        size = int(400_000 * (CHUNK / 400_000) ** generator.random() ** 2)
    pattern = generator.randbytes(min(size, 1_000_003)).replace(b"\0", b"\1")
    if number % 20 == 5 and writer in ("camera", "rsync"):
        return pattern + bytes(1 << 20) + pattern
    return (pattern * -(-size // len(pattern)))[:size]


def line_of(writer: str, number: int) -> bytes:
    """Returns a line, a row or a job. The lengths differ, so a stale offset rarely is the start of a record."""
    label = f"{number} {writer} ".encode()
    return label + hashlib.sha256(label).hexdigest()[:8 + number % 50].encode()


def number_of(writer: str, line: bytes) -> int | None:
    """The inverse of line_of(). Returns None for any other bytes."""
    digits = line[:12].partition(b" ")[0]
    return int(digits) if digits.isdigit() and line == line_of(writer, int(digits)) else None
