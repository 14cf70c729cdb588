"""The structs of gfs.h."""

import ctypes
from ctypes import POINTER, c_char_p, c_int, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from typing import Any


def fields(kind: Any, names: str) -> list[tuple[str, Any]]:
    """Return consecutive fields of one type."""
    return [(name, kind) for name in names.split()]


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
                ("gid", c_int64), ("type", c_uint32), ("replicas", c_uint32), ("begin", c_uint64),
                ("reserved", c_uint64 * 7)]


class CMessage(ctypes.Structure):
    _fields_ = [("id", c_uint64), ("what", c_int), ("tries", c_uint32), ("data", c_void_p), ("size", c_size_t),
                ("offset", c_uint64), ("after", c_uint64), ("missed", c_uint64), ("time_ms", c_int64),
                ("kind", c_char_p), ("path", c_char_p), ("position", c_char_p), ("reserved", c_uint64 * 8)]


class CAttributes(ctypes.Structure):
    _fields_ = [*fields(c_int64, "mode uid gid mtime_ns"), ("reserved", c_uint64 * 4)]


class CItem(ctypes.Structure):
    _fields_ = [*fields(c_char_p, "path local data"), ("size", c_size_t), ("reserved", c_uint64 * 4)]


class CTotals(ctypes.Structure):
    _fields_ = [*fields(c_uint64, "files bytes unchanged deleted skipped failed"), ("reserved", c_uint64 * 4)]


class CRecord(ctypes.Structure):
    _fields_ = [("data", c_void_p), ("size", c_size_t), ("writer", c_char_p), ("sequence", c_uint64),
                ("since_ms", c_int64), ("reserved", c_uint64 * 4)]


class CStreamOptions(ctypes.Structure):
    _fields_ = [("size", c_size_t), *fields(c_char_p, "start kinds dead_letter"),
                *fields(c_uint32, "max_tries delay_ms max_delay_ms lease_ms flags reserved"), ("match", c_char_p),
                *fields(POINTER(c_char_p), "matches exclude"), ("settle_ms", c_uint64)]


class CCursor(ctypes.Structure):
    _fields_ = [*fields(c_char_p, "name position"), ("moved_ms", c_int64), ("lapsed", c_uint64),
                ("reserved", c_uint64 * 4)]


class CGroup(ctypes.Structure):
    _fields_ = [*fields(c_char_p, "path name"), *fields(c_uint64, "delivered pending"), ("reserved", c_uint64 * 4)]


class CSnapshot(ctypes.Structure):
    _fields_ = [*fields(c_char_p, "name source"), ("time_ms", c_int64), *fields(c_uint64, "files directories bytes"),
                ("reserved", c_uint64 * 4)]


class CPolicy(ctypes.Structure):
    _fields_ = [*fields(c_int64, "replicas min_replicas ack trash_ms quota_files quota_bytes keep_ms keep_bytes"),
                ("reserved", c_uint64 * 4)]


class CPolicyInfo(ctypes.Structure):
    _fields_ = [*fields(CPolicy, "effective own"), *fields(c_uint64, "files directories bytes begin"),
                ("reserved", c_uint64 * 4)]


class CReplica(ctypes.Structure):
    _fields_ = [*fields(c_char_p, "server address state"), ("primary", c_uint64), ("reserved", c_uint64 * 4)]


class CChunk(ctypes.Structure):
    _fields_ = [*fields(c_uint64, "offset length handle version"), ("replicas", POINTER(CReplica)),
                ("replicas_count", c_size_t), ("reserved", c_uint64 * 4)]


class CCluster(ctypes.Structure):
    _fields_ = [*fields(c_char_p, "id health codes"),
                *fields(c_uint64, "capacity used free files directories chunk_size servers_up servers_suspect "
                                  "servers_lost chunks chunks_under_replicated chunks_lost"),
                ("reserved", c_uint64 * 8)]


class CSplitOptions(ctypes.Structure):
    _fields_ = [*fields(c_uint64, "unit max_length offset"), ("reserved", c_uint64 * 4)]


class CMachine(ctypes.Structure):
    _fields_ = [*fields(c_char_p, "name host rack"), ("reserved", c_uint64 * 4)]


class CSplit(ctypes.Structure):
    _fields_ = [*fields(c_char_p, "token path"), *fields(c_uint64, "offset length"), ("machines", POINTER(CMachine)),
                ("machines_count", c_size_t), ("reserved", c_uint64 * 4)]


class CCall(ctypes.Structure):
    _fields_ = [("id", c_uint64), ("on", c_void_p), *fields(c_char_p, "path other"), ("offset", c_uint64),
                ("data", c_void_p), ("size", c_size_t), *fields(c_int, "what how"), ("reserved", c_uint64 * 4)]


class CEntry(ctypes.Structure):
    _fields_ = [("name", c_char_p), ("info", CInfo)]


class CResult(ctypes.Structure):
    _fields_ = [("id", c_uint64), ("value", c_int64), *fields(c_void_p, "opened data"), ("entries", POINTER(CEntry)),
                ("entries_count", c_size_t), ("reserved", c_uint64 * 8)]
