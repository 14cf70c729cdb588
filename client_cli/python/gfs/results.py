"""The results of copies, and of the calls that describe the cluster."""

import ctypes
from dataclasses import dataclass, field
from typing import Any, Literal

from .arguments import text_of
from .structs import CChunk, CCluster, CCursor, CGroup, CPolicy, CPolicyInfo, CResult, CSnapshot, CSplit, CTotals

Ack = Literal["all", "primary"]
ACKS: dict[int, Ack] = {1: "all", 2: "primary"}  # gfs_ack
Unit = Literal["bytes", "lines", "records"]
UNITS = ("bytes", "lines", "records")  # gfs_unit


def structs_of(result: CResult, kind: type[ctypes.Structure], count: int) -> list[Any]:
    return [kind.from_address(result.data + i * ctypes.sizeof(kind)) for i in range(count)]


@dataclass(frozen=True, slots=True)
class Totals:
    """The result of upload(), download() or copy()."""
    files: int  # the files and links that were copied
    bytes: int
    unchanged: int  # with update=True
    deleted: int  # with delete=True
    skipped: int  # special files


def totals_of(result: CResult) -> Totals:
    one = CTotals.from_address(result.data)
    return Totals(one.files, one.bytes, one.unchanged, one.deleted, one.skipped)


@dataclass(frozen=True, slots=True)
class Cursor:
    """A position in the event log that the cluster stores under a name."""
    name: str
    position: str
    moved: float  # when it was last set, in seconds since 1970
    lapsed: bool  # the events after it are no longer retained


def cursors_of(result: CResult) -> list[Cursor]:
    return [Cursor(text_of(one.name), text_of(one.position), one.moved_ms / 1000, bool(one.lapsed))
            for one in structs_of(result, CCursor, result.value)]


@dataclass(frozen=True, slots=True)
class Group:
    """A group of consumers that share the records of a file."""
    path: str  # "" if the file was removed
    name: str
    delivered: int  # the offset up to which records have been delivered
    pending: int  # the number of ranges of records that are delivered but not acknowledged


def groups_of(result: CResult) -> list[Group]:
    return [Group(text_of(one.path), text_of(one.name), one.delivered, one.pending)
            for one in structs_of(result, CGroup, result.value)]


@dataclass(frozen=True, slots=True)
class Snapshot:
    """A read-only snapshot at /.snapshots/NAME."""
    name: str
    source: str
    time: float  # seconds since 1970
    files: int
    directories: int
    bytes: int


def snapshots_of(result: CResult) -> list[Snapshot]:
    return [Snapshot(text_of(one.name), text_of(one.source), one.time_ms / 1000, one.files, one.directories, one.bytes)
            for one in structs_of(result, CSnapshot, result.value)]


@dataclass(frozen=True, slots=True)
class Policy:
    """The settings of a file or directory. None means that there is no setting, or no quota."""
    replicas: int | None
    min_replicas: int | None  # the number of replicas that a chunk needs for writes
    ack: Ack | None
    trash: float | None  # the seconds for which removed files are kept
    quota_files: int | None
    quota_bytes: int | None
    keep: float | None  # the retention of appended files in seconds; 0 means no limit
    keep_bytes: int | None


@dataclass(frozen=True, slots=True)
class PolicyInfo:
    """The policy of a path, and the usage below it as quotas count it."""
    effective: Policy  # includes the inherited settings
    own: Policy
    files: int
    directories: int
    bytes: int
    begin: int  # of a file: the offset of the first byte that retention has not deleted


def policy_of(given: CPolicy) -> Policy:
    def number(value: int) -> int | None:
        return None if value < 0 else value

    def seconds(milliseconds: int) -> float | None:
        return None if milliseconds < 0 else milliseconds / 1000

    return Policy(number(given.replicas), number(given.min_replicas), ACKS.get(given.ack), seconds(given.trash_ms),
                  number(given.quota_files), number(given.quota_bytes), seconds(given.keep_ms),
                  number(given.keep_bytes))


def policy_info_of(result: CResult) -> PolicyInfo:
    one = CPolicyInfo.from_address(result.data)
    return PolicyInfo(policy_of(one.effective), policy_of(one.own), one.files, one.directories, one.bytes, one.begin)


@dataclass(frozen=True, slots=True)
class Replica:
    """The copy of a chunk on one chunkserver."""
    server: str  # its UUID
    address: str
    state: str  # "ok", "stale", "suspect", "away" or "corrupt"
    primary: bool


@dataclass(frozen=True, slots=True)
class Chunk:
    """A part of a file, and the servers that store it."""
    offset: int  # in the file
    length: int  # as far as the master knows
    handle: int
    version: int
    replicas: tuple[Replica, ...]


def chunks_of(result: CResult) -> list[Chunk]:
    def replicas_of(chunk: CChunk) -> tuple[Replica, ...]:
        return tuple(Replica(text_of(one.server), text_of(one.address), text_of(one.state), bool(one.primary))
                     for one in chunk.replicas[:chunk.replicas_count])

    return [Chunk(one.offset, one.length, one.handle, one.version, replicas_of(one))
            for one in structs_of(result, CChunk, result.value)]


@dataclass(frozen=True, slots=True)
class Machine:
    """A machine whose chunkserver stores a split."""
    name: str  # "" if the client's key may not list the servers
    host: str  # of the chunkserver's address, such as "10.0.0.2"
    rack: str


@dataclass(frozen=True, slots=True)
class Split:
    """A part of a file, which read_split() reads in any process. It can be pickled."""
    path: str
    offset: int  # it has the bytes, lines or records whose last byte is in this range
    length: int
    machines: tuple[Machine, ...]  # those that store the range and are up; a hole has none
    token: str = field(repr=False)  # the split as ASCII text, which read_split() also accepts in other languages

    @property
    def hosts(self) -> list[str]:
        """The hosts of its machines, for a scheduler."""
        return list(dict.fromkeys(one.host for one in self.machines))


def splits_of(result: CResult) -> list[Split]:
    def machines_of(split: CSplit) -> tuple[Machine, ...]:
        return tuple(Machine(text_of(one.name), text_of(one.host), text_of(one.rack))
                     for one in split.machines[:split.machines_count])

    return [Split(text_of(one.path), one.offset, one.length, machines_of(one), text_of(one.token))
            for one in structs_of(result, CSplit, result.value)]


@dataclass(frozen=True, slots=True)
class Status:
    """The health and the free space of a cluster."""
    id: str  # the UUID of the cluster
    health: str  # "OK", "WARN" or "ERROR"
    codes: tuple[str, ...]  # the health codes, such as "GFS_FEW_SERVERS"
    capacity: int  # bytes on the disks of the chunkservers, where every replica counts
    used: int
    free: int
    files: int
    directories: int
    chunk_size: int
    servers_up: int
    servers_suspect: int
    servers_lost: int
    chunks: int
    chunks_under_replicated: int
    chunks_lost: int


def status_of(result: CResult) -> Status:
    one = CCluster.from_address(result.data)
    return Status(text_of(one.id), text_of(one.health), tuple(filter(None, text_of(one.codes).split(","))),
                  one.capacity, one.used, one.free, one.files, one.directories, one.chunk_size, one.servers_up,
                  one.servers_suspect, one.servers_lost, one.chunks, one.chunks_under_replicated, one.chunks_lost)
