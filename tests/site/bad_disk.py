"""Chooses and damages files of one machine, and remembers the damage until it has healed."""

import contextlib
import os
import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import NamedTuple

from file_damage import DAMAGES, content_of, damage, matches_copy, serves_https
from harness import Daemon
from site_machine import Machine
from timeline import note

OPERATORS_FILE = "master/admin.key"
TWINS = ("identity", "disk", "disks", "key")  # each has a .copy
# These may be missing, and the daemon does not depend on their content.
DISPOSABLE = ("LOCK", "reserve", "probe", "*.tmp", "index", "turnover", "scrub", "mending*", "mended",
              "journal_damaged", "journal_replaced")  # only the names of these two matter
REBUILT_AT_START = ("epochs_counted_since", "master_seen")  # a running daemon does not read these hints
VERSIONS_PER_KIND = 4


def kind_of(name: str) -> str:
    """For example, master/vote or chunkserver/chunks/*.data."""
    daemon, first, *rest = name.split("/")
    return f"{daemon}/{first}" + (f"/*{Path(name).suffix}" if rest and first != "damaged" else "")


def pair_of(kind: str) -> str:
    """Returns the same name for a file and its copy, and for a log and the record of its end. Damage to both halves of
    a pair cannot be repaired, or cannot be detected."""
    return re.sub(r"(\.copy|_end|/\*\.log)$", "", kind)


class Damage(NamedTuple):
    path: Path
    kind: str
    content: bytes | None
    process: object  # the daemon's latest process at that time


class BadDisk:
    def __init__(self, machine: Machine, random: Random) -> None:
        self.machine, self.random = machine, random
        self.count = 0
        self.chunks: set[str] = set()  # the handles of damaged replicas
        self._recent: list[Damage] = []
        self._older: dict[Path, bytes] = {}

    def files_by_kind(self) -> dict[str, list[Path]]:
        """The files of each kind are sorted, with the most recently modified file last."""
        files = []
        for daemon in self.machine.daemons:
            for directory, _, names in os.walk(daemon.directory):
                for path in (Path(directory, name) for name in names):
                    with contextlib.suppress(FileNotFoundError):
                        files.append((path.stat().st_mtime, path))
        kinds = defaultdict(list)
        for _, path in sorted(files):
            kinds[kind_of(self._name_of(path))].append(path)
        kinds.pop(OPERATORS_FILE, None)
        return kinds

    def remember_versions(self) -> None:
        """Saves the files that are most likely to change. Some earlier versions stay, so that their ages vary."""
        kept = {path: content for path, content in self._older.items() if self.random.random() < 0.5}
        self._older = {path: content for paths in self.files_by_kind().values() for path in paths[-VERSIONS_PER_KIND:]
                       if (content := kept.get(path) or content_of(path))}

    def damage_file(self, preferred_kind: str = "") -> None:
        """Each kind of file is equally likely, however many files it has."""
        while True:
            files = self.files_by_kind()
            kinds = sorted(filter(self._may_damage, files))
            kind = preferred_kind if preferred_kind in kinds else self.random.choice(kinds)
            path = self.random.choice(self.random.choice([files[kind], files[kind][-1:]]))
            has_older = path in self._older and self._older[path] != content_of(path)
            how = self.random.choice([how for how in DAMAGES if how != "older" or has_older])
            with contextlib.suppress(FileNotFoundError):  # the daemon has just removed it
                note(f"  {self._name_of(path)}: {damage(path, how, self.random, self._older.get(path, b''))}")
                break
        self.count += 1
        self._older.pop(path, None)  # that version could now undo the damage
        self._recent.append(Damage(path, kind, content_of(path), self._daemon_of(kind).process))
        if "/chunks/" in kind:
            self.chunks.add(path.name.split(".")[0])

    def unrepaired(self) -> Iterator[str]:
        """Yields the small files that are still damaged. Files in subdirectories are verified by using them."""
        for one in self._recent:
            original = one.path.with_name(one.path.name.removesuffix(".copy"))
            if one.path.parent.parent != self.machine.disk.path or any(map(one.path.match, DISPOSABLE)):
                continue
            if original.name == "key" and not original.exists() and not self._has_restarted(one):
                continue  # deleting the key is a step of its rotation, so only a start restores it
            if original.name in REBUILT_AT_START and not self._has_restarted(one):
                continue
            if original.name in TWINS:
                repaired = matches_copy(original)
            elif original.name == "http.pem":  # it may be the operator's, so the daemon never overwrites it
                repaired = serves_https(self._daemon_of(one.kind).address)
            else:
                repaired = content_of(one.path) != one.content
            if not repaired:
                yield self._name_of(one.path)

    def forget_healed(self) -> None:
        """Call this when the site is healthy. Only a start is certain to have examined a log."""
        self._recent = [one for one in self._recent if not self._has_restarted(one)
                        or (one.path.name == "http.pem" and not matches_copy(one.path))]

    def _may_damage(self, kind: str) -> bool:
        return not any(one.kind != kind and pair_of(one.kind) == pair_of(kind) for one in self._recent)

    def _has_restarted(self, since: Damage) -> bool:
        return self._daemon_of(since.kind).process is not since.process

    def _daemon_of(self, kind: str) -> Daemon:
        return self.machine.master if kind.startswith("master/") else self.machine.chunkserver

    def _name_of(self, path: Path) -> str:
        return str(path.relative_to(self.machine.disk.path))
