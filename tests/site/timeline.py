"""Prints the events of a run, and defines how it fails."""

import datetime
from collections.abc import Iterable

# The limit of every wait, in seconds. It ends a run that is stuck, and is far above what a loaded machine needs.
TIMEOUT = 180


def note(event: str) -> None:
    """The time is in UTC, as in the logs of the daemons."""
    print(f"{datetime.datetime.now(datetime.UTC):%H:%M:%S} {event}", flush=True)


def require_none(violations: Iterable[str]) -> None:
    if found := list(violations):
        raise AssertionError("\n".join(found))


def some_of(items: Iterable[object]) -> str:
    texts = [str(item)[:60] for item in items]
    return ", ".join(texts[:8]) + (f" and {len(texts) - 8} more" if len(texts) > 8 else "")
