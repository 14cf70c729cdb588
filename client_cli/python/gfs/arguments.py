"""Converts arguments to the types that libgfs expects."""

import ctypes
import operator
import os
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer

Path = str | bytes | os.PathLike[str] | os.PathLike[bytes]


def text_of(given: bytes) -> str:
    return given.decode("utf-8", "surrogateescape")


def encoded(text: Path) -> bytes:
    name = os.fspath(text)
    found = name if isinstance(name, bytes) else name.encode("utf-8", "surrogateescape")
    if b"\0" in found:
        raise ValueError(f"{name!r} has a zero byte")
    return found


def given(text: Path | None) -> bytes | None:
    return None if text is None else encoded(text)


def path_of(path: Path) -> bytes:
    """Encode a path, and remove any trailing slash."""
    found = encoded(path)
    return found.rstrip(b"/") or found[:1]


def number_of(value: int, what: str) -> int:
    """Validate an offset or size, because ctypes would silently reduce it modulo 2**64."""
    number = operator.index(value)
    if not 0 <= number < 1 << 63:
        raise ValueError(f"{number} is no {what}")
    return number


def bytes_of(data: "ReadableBuffer") -> tuple[Any, int]:
    """Return a pointer to the data, which keeps it alive, and its size."""
    if isinstance(data, str):
        raise TypeError("text has to be encoded: the cluster keeps bytes")
    view = memoryview(data).cast("B")
    if view.readonly or not view.nbytes:
        return data if isinstance(data, bytes) else bytes(view), view.nbytes
    return ctypes.byref(ctypes.c_char.from_buffer(view)), view.nbytes


def milliseconds_of(seconds: float, what: str, least: float = 0.001) -> int:
    """Convert a duration for a 32-bit field."""
    if not least <= seconds <= 4e6:
        raise ValueError(f"{what} must be between {least} and 4,000,000 seconds, not {seconds}")
    return round(seconds * 1000)


def flags_of(*choices: tuple[int, bool]) -> int:
    return sum(flag for flag, wanted in choices if wanted)
