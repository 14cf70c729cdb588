"""What happens in the cluster, in two ways: docs/guide/events.md.

A Subscription misses nothing: it keeps the position of the last event and asks for those after it. Notices are
published to those that listen at that moment; a subscriber that is away or slow loses them.
"""

import time
from collections import deque
from typing import TYPE_CHECKING, Any, Iterable, Iterator

import zmq

from .offsets import with_offsets
from .pauses import LATER
from .wire import EVENT, FRAME_MAX, Body, GfsError, neighbour, unpack

if TYPE_CHECKING:
    from .client import Client
    from .keys import Keys

WAIT = 5.0  # seconds that the master holds a request while there is no event
# A subscription is sent with so many bytes at most: libzmq 4.3.4 writes those of 246 to 255 bytes wrongly, and then
# hears nothing at all. Subscriptions match by prefix, so that a shorter one brings more, never less.
PREFIX_MAX = 245
# Seconds between two moves of a cursor; each is an entry in the master's log. A cursor moves in a long silence, too:
# otherwise the events after it would be dropped some day.
MOVE, MOVE_IN_SILENCE = 1.0, 600.0


class Event(dict[str, Any]):
    """The fields that the event has; others are None."""

    def __missing__(self, key: str) -> None:
        return None


def position_of(event: Body) -> Body:
    return {"epoch": event["epoch"], "index": event["index"], "sub": event["sub"]}


class Subscription:
    """
    for event in subscription:   # goes on after lost links and restarts of the master
        ...
    subscription.acknowledge()   # with a cursor: the last event was handled, too

    path      events of this path and below it; "": all
    kinds     "chunk.sealed", or "chunk." for all that begin so; (): all
    start     "now", "beginning" (of what is kept), or a position: `at` of an earlier subscription
    cursor    a name under which the master stores the position. If the cursor exists, the subscription goes on there
              and ignores `start`. Asking for the next event acknowledges the ones before; the cursor follows within
              seconds
    silence   ends the loop after this many seconds without an event; None: never
    wanted    more fields of EventFilter: handle, inode, server

    The constructor fixes the position: every event after that moment is delivered. `at` is the position after the last
    event that was delivered.
    """

    def __init__(self, client: "Client", path: str = "", kinds: Iterable[str] = (), start: str | Body = "now",
                 cursor: str | None = None, silence: float | None = None, **wanted: Any) -> None:
        self.client = client
        self.filter = {"path": path, "kinds": list(kinds), **wanted}
        self.cursor = cursor
        self.names = {"name": cursor, "path": path or "/"}  # the master refuses the cursor of another path
        self.silence = silence
        log = client.ask("cursor.list", {})
        kept = next((one for one in log["cursors"] if one["name"] == cursor), None)
        self.at: Body
        if kept:
            self.at = kept["at"]
            if kept.get("path", "") not in ("", self.names["path"]):
                client.change("cursor.set", self.names | {"from": 3})
        else:
            self.at = {"now": log["last"], "beginning": log["oldest"]}[start] if isinstance(start, str) else start
            if cursor:
                self.at = client.change("cursor.set", self.names | {"at": self.at})["at"]
        self.acknowledged = self.looked_at = self.at
        self.waiting: deque[Event] = deque()  # received, not delivered yet
        self.news = False                     # an event was delivered since the cursor moved
        self.moved = time.monotonic()

    def __iter__(self) -> Iterator[Event]:
        heard = time.monotonic()
        while True:
            while self.waiting:
                event = self.waiting.popleft()
                self.at, self.news = position_of(event), True
                yield event
                heard = time.monotonic()
                self._acknowledge_if_due()
            self.at = self.looked_at
            self._acknowledge_if_due()
            left = WAIT if self.silence is None else heard + self.silence - time.monotonic()
            if left <= 0:
                return
            self._ask(min(left, WAIT))

    def _ask(self, wait: float) -> None:
        """Fetches the next events. There may be none: nothing happened for `wait` seconds, or the master is away."""
        ask = {"from": 0, "after": self.looked_at, "filter": self.filter, "wait_ms": int(wait * 1000)}
        try:
            reply, payload = self.client.ask_with_payload("events.read", ask, seconds=wait + 5)
        except GfsError as error:
            if error.code not in LATER:
                raise  # events_lapsed: the events after the position are not kept any more
            return
        self.looked_at = reply["next"]
        if reply["count"] > 0:
            self.waiting.extend(Event(with_offsets(one, "length")) for one in unpack(payload)["events"])

    def acknowledge(self) -> None:
        """Moves the cursor after the last delivered event: all of them were handled."""
        if self.cursor is None or self.at == self.acknowledged:
            return
        self.client.change("cursor.set", self.names | {"at": self.at, "advance": True})
        self.acknowledged, self.moved, self.news = self.at, time.monotonic(), False

    def _acknowledge_if_due(self) -> None:
        if time.monotonic() >= self.moved + (MOVE if self.news else MOVE_IN_SILENCE):
            self.acknowledge()


def notices(context: "zmq.Context[Any]", address: str, prefixes: Iterable[str],
            silence: float | None, keys: "Keys | None" = None) -> Iterator[tuple[str, Event]]:
    """Ends after `silence` seconds without a notice; None: never. ("@head" comes every second.)"""
    with context.socket(zmq.SUB) as socket:
        socket.linger = 0
        socket.maxmsgsize = FRAME_MAX
        socket.heartbeat_ivl = 2000  # detects a dead publisher, and connects again
        socket.heartbeat_timeout = 6000
        socket.rcvhwm = 0  # libzmq aborts the process if a heartbeat times out while the receive queue is full
        wanted = tuple(prefix.encode(errors="surrogateescape") for prefix in prefixes)
        for prefix in wanted:
            socket.subscribe(prefix[:PREFIX_MAX])
        if keys:
            keys.prepare(socket, address)
        socket.connect(neighbour(address, 2, ".events"))
        while socket.poll(None if silence is None else int(silence * 1000)):
            frames = socket.recv_multipart()
            if len(frames) == 3 and frames[0].startswith(wanted) and unpack(frames[1]).get("type") == EVENT:
                yield frames[0].decode(errors="surrogateescape"), Event(with_offsets(unpack(frames[2]), "length"))
