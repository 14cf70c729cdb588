"""libgfs as gfs.h declares it."""

import ctypes
import functools
import os
from ctypes import POINTER, c_char_p, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any, Callable

NAME = "libgfs.so.0"


class COptions(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("key", c_char_p), ("shadows", c_char_p), ("timeout_ms", c_uint32),
                ("reserved", c_uint32)]


class CReason(ctypes.Structure):
    _fields_ = [("server", c_char_p), ("reason", c_char_p), ("reserved", c_void_p * 2)]


class CError(ctypes.Structure):
    _fields_ = [("code", c_int), ("outcome", c_int), ("name", c_char_p), ("text", c_char_p),
                ("reasons_count", c_size_t), ("reasons", POINTER(CReason))]


class CInfo(ctypes.Structure):
    _fields_ = [("inode", c_uint64), ("size", c_uint64), ("mtime_ns", c_int64), ("mode", c_int64), ("uid", c_int64),
                ("gid", c_int64), ("type", c_uint32), ("replicas", c_uint32), ("reserved", c_uint64 * 8)]


class CMessage(ctypes.Structure):
    _fields_ = [("id", c_uint64), ("what", c_int), ("tries", c_uint32), ("data", c_void_p), ("size", c_size_t),
                ("offset", c_uint64), ("after", c_uint64), ("missed", c_uint64), ("time_ms", c_int64),
                ("kind", c_char_p), ("path", c_char_p), ("position", c_char_p), ("reserved", c_uint64 * 8)]


EachEntry = ctypes.CFUNCTYPE(c_int, c_void_p, c_char_p, POINTER(CInfo))

FUNCTIONS: dict[str, tuple[Any, list[Any]]] = {
    "last_error": (POINTER(CError), []),
    "version": (c_char_p, []),
    "connect": (c_void_p, [c_char_p, POINTER(COptions)]),
    "disconnect": (None, [c_void_p]),
    "metrics": (c_int64, [c_void_p, c_void_p, c_size_t]),
    "stat": (c_int, [c_void_p, c_char_p, POINTER(CInfo)]),
    "list": (c_int, [c_void_p, c_char_p, EachEntry, c_void_p]),
    "mkdir": (c_int, [c_void_p, c_char_p]),
    "remove": (c_int, [c_void_p, c_char_p]),
    "remove_tree": (c_int, [c_void_p, c_char_p]),
    "rename": (c_int, [c_void_p, c_char_p, c_char_p]),
    "truncate": (c_int, [c_void_p, c_char_p, c_uint64]),
    "write": (c_int64, [c_void_p, c_char_p, c_uint64, c_void_p, c_size_t]),
    "put": (c_int, [c_void_p, c_char_p, c_void_p, c_size_t]),
    "file_open": (c_void_p, [c_void_p, c_char_p, c_int]),
    "file_read": (c_int64, [c_void_p, c_uint64, c_void_p, c_size_t]),
    "file_write": (c_int64, [c_void_p, c_uint64, c_void_p, c_size_t]),
    "file_sync": (c_int, [c_void_p]),
    "file_size": (c_int64, [c_void_p]),
    "file_close": (c_int, [c_void_p]),
    "file_drop": (c_int, [c_void_p]),
    "append": (c_int64, [c_void_p, c_char_p, c_void_p, c_size_t]),
    "follow": (c_void_p, [c_void_p, c_char_p, c_uint64]),
    "consume": (c_void_p, [c_void_p, c_char_p, c_char_p]),
    "watch": (c_void_p, [c_void_p, c_char_p, c_char_p]),
    "next": (c_int, [c_void_p, POINTER(CMessage), c_int]),
    "done": (c_int, [c_void_p, POINTER(CMessage)]),
    "again": (c_int, [c_void_p, POINTER(CMessage)]),
    "flush": (c_int, [c_void_p]),
    "fd": (c_int, [c_void_p]),
    "close": (None, [c_void_p]),
}


@functools.cache
def functions() -> dict[str, Callable[..., Any]]:
    """The functions of libgfs by name, without "gfs_"."""
    name = os.environ.get("GFS_LIBRARY") or NAME
    try:
        library = ctypes.CDLL(name)
        found = {}
        for function, (result, arguments) in FUNCTIONS.items():
            found[function] = getattr(library, "gfs_" + function)
            found[function].restype = result
            found[function].argtypes = arguments
        return found
    except (OSError, AttributeError) as why:
        raise ImportError(f"the library of gfs cannot be used: {why}. Install the Debian package gfs, "
                          f"or name the file in GFS_LIBRARY (build/*/lib/libgfs.so.0 of a source tree)") from None
