"""Promise S1: durable data is there. S2: interfaces return only written bytes, and agree with each other.

A reading that reports an error is repeated. Wrong bytes, and data that is missing without an error, fail immediately.
"""

import contextlib
import itertools
import re
import sqlite3
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import NamedTuple

from content import file_of, number_of
from deployment import Site
from interfaces import Reading, read_with_all, read_with_cli
from ledger import Ledger
from site_writers import WRITERS, directory_of
from timeline import some_of


class Finding(NamedTuple):
    promise: str
    text: str
    final: bool = False  # a later reading cannot make up for it


def judge_files(appear_whole: bool, ledger: Ledger, reading: Reading) -> Iterator[Finding]:
    intact = set()
    for name, data in reading.files.items():
        match = re.fullmatch(r"(\d+)|\.(\d+)\.\w{6}", name)  # the second form is a temporary file of rsync
        if not match or (number := int(match[1] or match[2])) > ledger.begun:
            yield Finding("S2", f"no program created the file {name}")
            continue
        written = file_of(ledger.name, number)
        if not written.startswith(data) and not matches_except_for_holes(data, written):
            yield Finding("S2", f"the file {name} has bytes that were not written")
        elif appear_whole and match[1] and data != written and not reading.errors:
            yield Finding("S1", f"the file {name} has its name, but not all of its data")
        if match[1] and data.startswith(written[:ledger.durable.get(number, 0)]):
            intact.add(number)
    if lost := ledger.must_exist() - intact:
        yield Finding("S1", f"durable files are missing or incomplete: {some_of(sorted(lost))}")


def matches_except_for_holes(data: bytes, written: bytes) -> bool:
    return len(data) <= len(written) and all(written.startswith(run[0], run.start())
                                             for run in re.finditer(rb"[^\0]+", data))


def judge_items(ledger: Ledger, items: list[bytes]) -> Iterator[Finding]:
    numbers = [number_of(ledger.name, item) for item in items]
    if foreign := [item for item, number in zip(items, numbers) if number is None or number > ledger.begun]:
        yield Finding("S2", f"no program wrote {some_of(foreign)}")
    ordered = sorted(filter(None, numbers))
    if repeated := [first for first, second in itertools.pairwise(ordered) if first == second]:
        yield Finding("S2", f"items are stored twice: {some_of(repeated)}")
    if lost := ledger.must_exist().difference(numbers):
        yield Finding("S1", f"durable items are missing: {some_of(sorted(lost))}")


def judge_lines(ledger: Ledger, reading: Reading) -> Iterator[Finding]:
    *lines, rest = b"".join(reading.files.values()).split(b"\n")
    if rest and not reading.errors:
        yield Finding("S2", f"the file ends with an incomplete line: {rest[:60]!r}")
    yield from judge_items(ledger, lines)


def rows_of(reading: Reading) -> list[bytes]:
    """Opens a local copy of a database, so that SQLite's recovery changes nothing in the cluster."""
    with tempfile.TemporaryDirectory() as copy:
        for name, data in reading.files.items():
            Path(copy, name).write_bytes(data)
        with contextlib.closing(sqlite3.connect(Path(copy, "database"))) as database:
            if (verdict := database.execute("pragma integrity_check").fetchone()[0]) != "ok":
                raise sqlite3.DatabaseError(verdict)
            return [line for line, in database.execute("select line from items")]


def judge_database(ledger: Ledger, reading: Reading) -> Iterator[Finding]:
    try:
        yield from judge_items(ledger, rows_of(reading))
    except sqlite3.Error as error:
        yield Finding("S1", f"the database is unusable: {error}")


JUDGES: dict[str, Callable[[Ledger, Reading], Iterator[Finding]]] = {
    "files": partial(judge_files, True),
    "segments": partial(judge_files, False),
    "log": judge_lines,
    "records": judge_lines,
    "database": judge_database,
}


def judge(ledger: Ledger, reading: Reading) -> list[Finding]:
    cause = f"; {reading.errors[0]}" if reading.errors else ""
    return [Finding(promise, text + cause, final=promise == "S2" or not reading.errors)
            for promise, text, _ in JUDGES[WRITERS[ledger.name].kind](ledger, reading)]


def examine_all_interfaces(site: Site, writer: str) -> list[Finding]:
    readings = read_with_all(site, writer)
    reference = readings["gfs-cli"]
    findings = judge(site.ledgers[writer], reference)
    for interface, reading in readings.items():
        findings += [Finding("S1", f"{interface} cannot read: {error}") for error in reading.errors[:1]]
        if reading != reference:
            findings += [one._replace(text=f"through {interface}, {one.text}")
                         for one in judge(site.ledgers[writer], reading)]
        if different := {name for name, _ in reading.files.items() ^ reference.files.items()} - reading.refused:
            # This is not final, because the size of a file whose writer was killed can be a minute old.
            findings.append(Finding("S2", f"{interface} and gfs-cli disagree on {some_of(sorted(different))}"))
    return findings


def violations(site: Site, examine: Callable[[str], list[Finding]], threads: int) -> list[str]:
    findings: dict[str, list[Finding]] = {name: [] for name, one in WRITERS.items() if one.kind in JUDGES}

    def decided() -> bool:
        nonlocal findings
        with ThreadPoolExecutor(threads) as pool:
            findings = {writer: found for writer, found in zip(findings, pool.map(examine, findings)) if found}
        return not findings or any(one.final for found in findings.values() for one in found)

    timed_out = not site.eventually(decided)
    return [f"{one.promise} is broken in {directory_of(writer)}: {one.text}"
            for writer, found in findings.items() for one in found if one.final or timed_out]


def check(site: Site) -> list[str]:
    return violations(site, partial(examine_all_interfaces, site), threads=1)


def check_with_machine_off(site: Site) -> list[str]:
    """The absent machine may have the unsynced end of a file, so a read may fail after the durable part. Such reads
    wait for their timeouts concurrently."""
    return violations(site, lambda writer: judge(site.ledgers[writer], read_with_cli(site, writer, synced_part=True)),
                      len(WRITERS))
