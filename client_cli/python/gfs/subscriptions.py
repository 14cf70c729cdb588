"""The requests that open streams, for Client and AsyncClient."""

import ctypes
import os
from typing import Any, Iterable

from .arguments import Path, encoded, flags_of, given, milliseconds_of, number_of, path_of, text_of
from .calls import Handle
from .completions import Request
from .library import (IGNORE_CASE, LIVE, REMOVE_DONE, REPORT_OUTAGES, REPORT_UNFRAMED, TO_END, WAIT_FOR_FILE,
                      WITH_CONTENT, Function)
from .messages import Event, Inbox, Record, event_of, record_of
from .results import Split
from .structs import CResult, CStreamOptions

Patterns = str | Iterable[str] | None


def options_of(**fields: Any) -> CStreamOptions:
    return CStreamOptions(size=ctypes.sizeof(CStreamOptions), **fields)


def patterns_of(patterns: Patterns) -> list[bytes]:
    if patterns is None:
        return []
    return [encoded(patterns)] if isinstance(patterns, (str, bytes, os.PathLike)) else list(map(encoded, patterns))


def null_terminated(texts: list[bytes]) -> "ctypes.Array[ctypes.c_char_p] | None":
    return (ctypes.c_char_p * (len(texts) + 1))(*texts) if texts else None


def handle_of(result: CResult) -> Handle:
    return Handle("close", result.opened)


def follow(path: Path, offset: int, to_end: bool, wait_for_file: bool, report_outages: bool) -> Request[Inbox[Record]]:
    name = path_of(path)
    flags = flags_of((TO_END, to_end), (WAIT_FOR_FILE, wait_for_file), (REPORT_OUTAGES, report_outages))
    return Request(Function.FOLLOW_WITH, lambda result: Inbox(f"follow {text_of(name)}", record_of, handle_of(result)),
                   name, offset=number_of(offset, "offset"), data=options_of(flags=flags | REPORT_UNFRAMED))


def read_split(split: Split | str) -> Request[Inbox[Record]]:
    if not isinstance(split, (Split, str)):
        raise TypeError(f"{split!r} is neither a Split nor its token")
    token, name = (split.token, f"split of {split.path}") if isinstance(split, Split) else (split, "split")
    why_skipped = "are not a whole line or record"
    return Request(Function.READ_SPLIT, lambda result: Inbox(name, record_of, handle_of(result), why_skipped),
                   encoded(token))


def consume(path: Path, group: str, dead_letter: Path | None, max_tries: int | None, delay: float | None,
            max_delay: float | None, lease: float | None, wait_for_file: bool,
            report_outages: bool, match: Patterns, start: str | None, *, exclude: Patterns, ignore_case: bool,
            settle: float | None, remove: bool, content: bool) -> Request[Inbox[Record]]:
    if not group:
        raise ValueError("a group needs a name")
    if max_tries is not None and not 0 < number_of(max_tries, "number of attempts") < 1 << 32:
        raise ValueError(f"max_tries cannot be {max_tries}")
    if (dead_letter, delay, max_delay) == (None, None, None):
        max_delay = 1
    matches = patterns_of(match)
    if match is not None and not matches:
        raise ValueError("match is empty: name at least one pattern, or pass None for all files")
    only_match = matches.pop() if len(matches) == 1 else None
    seconds = {"delay": delay, "max_delay": max_delay, "lease": lease, "settle": settle}
    times = {f"{what}_ms": milliseconds_of(value, what) for what, value in seconds.items() if value is not None}
    flags = flags_of((WAIT_FOR_FILE, wait_for_file), (REPORT_OUTAGES, report_outages), (IGNORE_CASE, ignore_case),
                     (REMOVE_DONE, remove), (WITH_CONTENT, content)) | REPORT_UNFRAMED
    options = options_of(dead_letter=given(dead_letter), max_tries=max_tries or 0, flags=flags, match=only_match,
                         matches=null_terminated(matches), exclude=null_terminated(patterns_of(exclude)),
                         start=given(start), **times)
    shown = f"consume {text_of(path_of(path))} as {group}"
    return Request(Function.CONSUME_WITH, lambda result: Inbox(shown, record_of, handle_of(result)), path_of(path),
                   encoded(group), data=options)


def watch(path: Path, cursor: str | None, start: str, kinds: str | Iterable[str] | None, to_end: bool,
          report_outages: bool, live: bool) -> Request[Inbox[Event]]:
    name = path_of(path)
    listed = kinds if kinds is None or isinstance(kinds, str) else ",".join(kinds)
    if listed == "":
        raise ValueError("kinds is empty: name at least one kind, or pass None for all kinds")
    options = options_of(start=encoded(start), kinds=given(listed),
                         flags=flags_of((TO_END, to_end), (REPORT_OUTAGES, report_outages), (LIVE, live)))
    return Request(Function.WATCH_WITH, lambda result: Inbox(f"watch {text_of(name)}", event_of, handle_of(result)),
                   name, given(cursor), data=options)
