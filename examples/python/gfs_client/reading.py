"""Bytes and records of a file, from any replica that has them: docs/reference/protocol.md, "Reading"."""

import random
from typing import TYPE_CHECKING, Iterator, NamedTuple

from .checksum import BLOCK, pieces
from .offsets import address_of
from .pauses import Pauses
from .records import next_record
from .wire import Body, GfsError

if TYPE_CHECKING:
    from .client import Client

READ_MAX = 1 << 20
# Errors that another replica or a later try would repeat.
FINAL = {"invalid_argument", "not_allowed", "wrong_cluster", "too_large", "unknown_kind", "wrong_version"}


class Record(NamedTuple):
    offset: int  # of its frame in the file
    after: int   # where the next one may begin
    bytes: bytes


class Piece(NamedTuple):
    bytes: bytes  # as far as they are committed
    length: int   # of the chunk at the moment; 0: it was never written
    more: bool    # there are chunks after it
    sealed: bool = False
    gaps: int = 0  # before the chunk


def read_chunk(client: "Client", inode: int, index: int, offset: int, size: int) -> Piece:
    """Reads at most READ_MAX bytes of one chunk."""
    pauses = Pauses(client.timeout)
    while True:
        there = client.ask("master.locate_for_read", {"inode": inode, "first": index, "count": 1})
        more = there["chunks"] > index + 1
        if not there["layout"]:
            return Piece(b"", 0, more)
        layout = there["layout"][0]
        chunk = f"chunk {layout['handle']:x}"
        readable = layout.get("settled") or layout["version"]
        ask = {"handle": layout["handle"], "version": readable, "offset": offset, "size": min(size, READ_MAX)}
        last = GfsError("unavailable", f"{chunk} has no replica at the moment")
        unsure = False
        members = random.sample(layout["members"], len(layout["members"]))
        for member in sorted(members, key=lambda one: not one["up"]):
            try:
                reply, data = client.call(member["control"], "chunk.read", ask, ticket=layout.get("ticket", ""))
                if reply["crcs"] != pieces(offset, data):
                    raise GfsError("corrupt", f"{chunk}: bytes from {member['control']} do not match their checksums")
                if reply["version"] > layout["version"]:  # it may belong to another file by now
                    raise GfsError("stale_version", f"{chunk} has version {reply['version']} by now")
                return Piece(data, reply["length"], more, reply["sealed"], layout.get("gaps", 0))
            except GfsError as error:
                last = error
                unsure = unsure or error.code == "unavailable"
                if error.code in FINAL:
                    raise
        if not pauses.sleep():
            raise last
        if unsure:  # after a restart of all members none knows what is committed until the chunk has a primary again
            client.ask("master.make_readable", {"inode": inode, "index": index})


def size_of(client: "Client", info: Body) -> int:
    """The master has the size as of the last sync. The last chunk that holds anything has the present one."""
    last = info["chunks"] - 1
    while last >= 0:
        piece = read_chunk(client, info["inode"], last, 0, 0)
        if piece.length > 0:
            return max(int(info["size"]), int(last * client.chunk_size - piece.gaps + piece.length))
        last -= 1
    return int(info["size"])


def read(client: "Client", info: Body, offset: int, size: int | None) -> bytes:
    end = size_of(client, info)
    if size is not None:
        end = min(end, offset + size)
    data = bytearray()
    address = address_of(client, info["inode"], offset)
    while offset + len(data) < end:
        index, begin = divmod(address, client.chunk_size)
        wanted = min(READ_MAX - begin % BLOCK, client.chunk_size - begin, end - offset - len(data))
        piece = read_chunk(client, info["inode"], index, begin, wanted)
        if piece.sealed and len(piece.bytes) < wanted:  # the rest of the chunk is a gap
            data += piece.bytes
            address = (index + 1) * client.chunk_size
        else:
            data += piece.bytes.ljust(wanted, b"\0")
            address += wanted
    return bytes(data)


def records(client: "Client", info: Body, offset: int, end: int | None) -> Iterator[Record]:
    """A record lies in one chunk. What follows the last record of a sealed chunk is a gap."""
    index, begin = divmod(address_of(client, info["inode"], offset), client.chunk_size)
    more = True
    while more:
        data, looked = b"", 0  # bytes of the chunk from `begin` on; no record begins before `looked`
        while True:
            at = begin + len(data)
            piece = read_chunk(client, info["inode"], index, at, READ_MAX - at % BLOCK)
            more = piece.more
            if not piece.bytes:
                break
            data += piece.bytes
            while True:
                found, looked = next_record(data, looked)
                if found is None:
                    break
                base = index * client.chunk_size - piece.gaps + begin
                if end is not None and base + found[0] >= end:
                    return
                yield Record(base + found[0], base + looked, found[1])
            data, begin, looked = data[looked:], begin + looked, 0
            if begin + len(data) >= piece.length:
                break
        index, begin = index + 1, 0
