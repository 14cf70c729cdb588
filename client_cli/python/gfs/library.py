"""Loads libgfs, and declares the functions and constants of gfs.h."""

import ctypes
import enum
import functools
import os
from ctypes import POINTER, c_char_p, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any, Callable

from .structs import CCall, CError, CInfo, CMessage, COptions, CResult

NAME = "libgfs.so.1"
BUNDLED = os.path.join(os.path.dirname(__file__), "libs", NAME)  # only the wheel has it

NO_FOLLOW, NO_REPLACE, PARENTS, UPDATE, DELETE, TO_END, WAIT_FOR_FILE, REPORT_OUTAGES = (1 << bit for bit in range(8))
REPORT_UNFRAMED, IGNORE_CASE, REMOVE_DONE, WITH_CONTENT, LIVE = (1 << bit for bit in range(8, 13))
INCOMPLETE = 1 << 16


class Function(enum.IntEnum):
    """The values of gfs_function."""
    STAT = 1
    LIST = 2
    MKDIR = 3
    REMOVE = 4
    REMOVE_TREE = 5
    RENAME = 6
    TRUNCATE = 7
    PUT = 8
    APPEND = 9
    READ = 20
    WRITE = 21
    FILE_OPEN = 22
    FILE_READ = 23
    FILE_WRITE = 24
    FILE_SYNC = 25
    FILE_SIZE = 26
    FILE_CLOSE = 27
    FILE_DROP = 28
    DONE = 43
    AGAIN = 44
    FLUSH = 45
    CLOSE = 46
    FOLLOW_WITH = 47
    CONSUME_WITH = 48
    WATCH_WITH = 49
    AGAIN_AFTER = 50
    FILE_STAT = 60
    FILE_TRUNCATE = 61
    FILE_APPEND = 62
    STAT_FOLLOW = 70
    MKDIR_NEW = 71
    RMDIR = 72
    RENAME_NEW = 73
    SYMLINK = 74
    READLINK = 75
    SET_ATTRIBUTES = 76
    PUT_MANY = 80
    UPLOAD = 81
    DOWNLOAD = 82
    COPY = 83
    APPEND_AS = 90
    APPEND_SYNC = 91
    CURSORS = 100
    CURSOR_SET = 101
    CURSOR_REMOVE = 102
    GROUPS = 103
    GROUP_REMOVE = 104
    SNAPSHOT_CREATE = 105
    SNAPSHOT_REMOVE = 106
    SNAPSHOTS = 107
    GET_POLICY = 108
    SET_POLICY = 109
    CHUNKS = 110
    STATUS = 111
    SPLITS = 112
    READ_SPLIT = 113


FUNCTIONS: dict[str, tuple[Any, list[Any]]] = {
    "last_error": (POINTER(CError), []),
    "connect": (c_void_p, [c_char_p, POINTER(COptions)]),
    "disconnect": (None, [c_void_p]),
    "metrics": (c_int64, [c_void_p, c_void_p, c_size_t]),
    "put": (c_int, [c_void_p, c_char_p, c_void_p, c_size_t]),
    "file_open": (c_void_p, [c_void_p, c_char_p, c_int]),
    "file_read": (c_int64, [c_void_p, c_uint64, c_void_p, c_size_t]),
    "file_write": (c_int64, [c_void_p, c_uint64, c_void_p, c_size_t]),
    "file_append": (c_int64, [c_void_p, c_void_p, c_size_t]),
    "file_sync": (c_int, [c_void_p]),
    "file_size": (c_int64, [c_void_p]),
    "file_begin": (c_int64, [c_void_p]),
    "file_stat": (c_int, [c_void_p, POINTER(CInfo)]),
    "file_truncate": (c_int, [c_void_p, c_uint64]),
    "file_close": (c_int, [c_void_p]),
    "file_drop": (c_int, [c_void_p]),
    "file_leave": (c_int, [c_void_p]),
    "file_store_at_exit": (c_int, [c_void_p, c_int]),
    "leave_files": (c_int, []),
    "next": (c_int, [c_void_p, POINTER(CMessage), c_int]),
    "stop": (None, [c_void_p]),
    "done": (c_int, [c_void_p, POINTER(CMessage)]),
    "again": (c_int, [c_void_p, POINTER(CMessage)]),
    "again_after": (c_int, [c_void_p, POINTER(CMessage), c_uint32]),
    "flush": (c_int, [c_void_p]),
    "fd": (c_int, [c_void_p]),
    "close": (None, [c_void_p]),
    "calls_open": (c_void_p, []),
    "calls_start": (c_int, [c_void_p, POINTER(CCall)]),
    "calls_next": (c_int, [c_void_p, POINTER(CResult)]),
    "calls_cancel": (None, [c_void_p, c_uint64]),
    "calls_fd": (c_int, [c_void_p]),
    "calls_close": (None, [c_void_p]),
}


@functools.cache
def functions() -> dict[str, Callable[..., Any]]:
    """The functions of libgfs by name, without "gfs_"."""
    name = os.environ.get("GFS_LIBRARY") or (BUNDLED if os.path.exists(BUNDLED) else NAME)
    try:
        library = ctypes.CDLL(name)
        found = {}
        for function, (result, arguments) in FUNCTIONS.items():
            found[function] = getattr(library, "gfs_" + function)
            found[function].restype = result
            found[function].argtypes = arguments
        return found
    except (OSError, AttributeError) as why:
        raise ImportError(f"the library of gfs cannot be used: {why}. Install the Debian package gfs "
                          "of the same version or the wheel, or name the file in GFS_LIBRARY "
                          f"(build/*/lib/{NAME} of a source tree)") from None
