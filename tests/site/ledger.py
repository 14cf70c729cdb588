"""What a writer has attempted and what it was told, in a file outside gfs that no fault affects.

A writer numbers its items (files, lines, rows or jobs), and never uses a number twice. Each line of the file has a
time, an event, a number and a size:

    begun     The writer is about to write the item.
    durable   gfs has acknowledged the item as durable. For a file, this covers its first `size` bytes.
    checked   The checks have seen all items up to this number, so the writer may remove them.
    removing  The writer is about to remove the item.
    failed    A call has failed. The log of the writer has the error.
    restored  A restore has kept only the first `number` acknowledgements for certain.
"""

import copy
import datetime
from pathlib import Path


class Ledger:
    def __init__(self, logs: Path, name: str) -> None:
        self.name = name
        self.begun = self.checked = self.failures = 0
        self.durable: dict[int, int] = {}  # number -> size
        self.acknowledged: list[tuple[float, int, int]] = []  # time, number and size
        self.removing: set[int] = set()
        self.longest_wait = 0.0  # seconds between two lines
        self._longest_item = 0.0
        self._begun_at: datetime.datetime | None = None  # of the item in progress
        self._last_time: datetime.datetime | None = None
        self._appender = (logs / f"{name}.ledger").open("ab", buffering=0)
        self._reader = (logs / f"{name}.ledger").open("rb")
        self._unfinished_line = b""
        self.refresh()

    def begin(self) -> int:
        self.record("begun", self.begun + 1)
        return self.begun

    def record(self, event: str, number: int, size: int = 0) -> None:
        # Lines of 64 bytes never span two pages, so SIGKILL cannot tear them.
        line = f"{datetime.datetime.now(datetime.UTC):%H:%M:%S.%f} {event} {number} {size}"
        self._appender.write(f"{line:63}\n".encode())
        self.refresh()

    def refresh(self) -> None:
        *lines, self._unfinished_line = (self._unfinished_line + self._reader.read()).split(b"\n")
        for line in lines:
            clock, event, number, size = line.decode().split()
            time = datetime.datetime.fromisoformat(f"2000-01-01 {clock}")
            self.longest_wait = max(self.longest_wait, (time - (self._last_time or time)).total_seconds())
            self._last_time = time
            match event:
                case "begun":
                    self.begun, self._begun_at = int(number), time
                case "durable":
                    self.durable[int(number)] = int(size)
                    self._end_item(time)
                    now = datetime.datetime.now(datetime.UTC)
                    age = (now.replace(tzinfo=None) - time).total_seconds() % 86400
                    self.acknowledged.append((now.timestamp() - age, int(number), int(size)))
                case "restored":
                    del self.acknowledged[int(number):]
                    self.durable = {item: length for _, item, length in self.acknowledged}
                case "checked":
                    self.checked = int(number)
                case "removing":
                    self.removing.add(int(number))
                case "failed":
                    self.failures += 1
                    self._end_item(time)

    def longest_item(self) -> float:
        """Returns the most seconds that an item has taken, including the item in progress."""
        now = datetime.datetime.now(datetime.UTC).replace(tzinfo=None)
        return max(self._longest_item, (now - (self._begun_at or now)).total_seconds() % 86400)

    def _end_item(self, time: datetime.datetime) -> None:
        self._longest_item = max(self._longest_item, (time - (self._begun_at or time)).total_seconds() % 86400)
        self._begun_at = None

    def as_of(self, time: float) -> "Ledger":
        """Returns a copy with only the acknowledgements before that time."""
        earlier = copy.copy(self)
        earlier.acknowledged = [one for one in self.acknowledged if one[0] < time]
        earlier.durable = {item: size for _, item, size in earlier.acknowledged}
        return earlier

    def unacknowledged(self) -> int:
        return self.begun - max(self.durable, default=0)

    def must_exist(self) -> set[int]:
        return self.durable.keys() - self.removing
