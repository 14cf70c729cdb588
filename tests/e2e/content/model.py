"""The model of a file: an array of bytes. It has no chunks, so it cannot share a mistake about them with gfs."""

import enum
import functools
import struct
from dataclasses import dataclass, replace

Record = tuple[int, bytes]  # its offset and its data
FRAME_MAGIC = bytes.fromhex("c19e5ea7")
FRAME_HEADER = 16


def crc_of_byte(value: int) -> int:
    for _ in range(8):
        value = value >> 1 ^ (0x82F63B78 if value & 1 else 0)
    return value


CRC_TABLE = [crc_of_byte(value) for value in range(256)]


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 0xFF] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


@functools.cache
def framed(record: bytes) -> bytes:
    """The frame of docs/reference/formats.md."""
    start = FRAME_MAGIC + struct.pack("<II", len(record), crc32c(record))
    return start + struct.pack("<I", crc32c(start)) + record


class Appends(enum.Enum):
    """The kind of appends that a file has taken."""
    NONE = enum.auto()
    RAW = enum.auto()
    RECORDS = enum.auto()


@dataclass(frozen=True)
class File:
    data: bytes = b""  # includes the bytes that retention has deleted, so that an index is an offset
    begin: int = 0  # the first retained byte
    appends: Appends = Appends.NONE
    records: tuple[Record, ...] = ()  # the retained ones; empty unless the file consists of records
    unsynced: tuple[int, ...] = ()  # the offsets of the latest records, which the libraries append without a sync
    only_appended: bool = False  # retention stops at data that was stored in any other way

    @property
    def size(self) -> int:
        return len(self.data)

    @property
    def retained(self) -> bytes:
        return self.data[self.begin:]

    def with_raw_append(self, data: bytes) -> "File":
        return replace(self, data=self.data + data, appends=Appends.RAW, records=())

    def with_record(self, record: bytes) -> "File":
        return replace(self, data=self.data + framed(record), appends=Appends.RECORDS,
                       records=(*self.records, (self.size, record)), unsynced=(*self.unsynced, self.size))

    def with_write(self, offset: int, data: bytes) -> "File":
        changed = self.data[:offset].ljust(offset, b"\0") + data + self.data[offset + len(data):]
        return replace(self, data=changed, records=(), only_appended=False)

    def with_size(self, size: int) -> "File":
        records = tuple(record for record in self.records if record[0] < size <= self.size)
        return replace(self, data=self.data[:size].ljust(size, b"\0"), records=records, unsynced=(),
                       only_appended=self.only_appended and size <= self.size)

    def with_begin(self, begin: int) -> "File":
        return replace(self, begin=begin, records=tuple(record for record in self.records if record[0] >= begin))

    def copied(self) -> "File":
        """A copy has the retained part, which starts at offset 0 there."""
        return File(self.retained, records=tuple((offset - self.begin, data) for offset, data in self.records))


def difference(found: bytes, expected: bytes) -> str:
    common = next((at for at, pair in enumerate(zip(found, expected)) if pair[0] != pair[1]), None)
    sizes = f"{len(found)} bytes, and the model has {len(expected)}"
    if common is None:
        return sizes
    return f"{sizes}; byte {common} begins {found[common:common + 8].hex()}, not {expected[common:common + 8].hex()}"
