"""Callers get offsets, and the wire has addresses: docs/reference/protocol.md, "Offsets and addresses"."""

from typing import TYPE_CHECKING

from .wire import Body

if TYPE_CHECKING:
    from .client import Client


def with_offsets(item: Body, begin: str = "begin") -> Body:
    """A FileInfo, or an event, whose `begin` is called "length"."""
    item = dict(item)
    for name, gaps in (("size", item.pop("gaps", 0)), (begin, item.pop("expired_gaps", 0))):
        if gaps:
            item[name] -= gaps
    return item


def address_of(client: "Client", inode: int, offset: int) -> int:
    page = client.ask("master.list_gaps", {"inode": inode})
    address = int(offset + page["expired_gaps"])
    while True:
        for gap in page["gaps"]:
            if address < gap:
                return address
            address += client.chunk_size - gap % client.chunk_size
        if not page["more"]:
            return address
        page = client.ask("master.list_gaps", {"inode": inode, "from": page["gaps"][-1] + 1})
