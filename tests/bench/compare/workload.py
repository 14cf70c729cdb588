"""The sizes and inputs that all measured systems share."""

import os
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from measure import PUT_PHOTOS, SMALL_MANY, SMALL_ONE, TURN, Samples

MIB = 2**20
SMALL = 4096
SMALL_FILES = ((SMALL_ONE, 1, 100), (SMALL_MANY, 16, 400))  # the metric, files at a time, files in a turn
PHOTO_COUNTS = {300 << 10: 20, 3 << 20: 6}  # in a turn of gfs-cli or curl, by size
FAR_ROUND_TRIP = 0.020
TURNS_MAX = 6


@dataclass(frozen=True)
class TurnSizes:
    """What a job on a mount does in one turn."""

    files: int
    cloned_files: int
    commits: int
    syncs: int
    photos: dict[int, int]  # by size


TURN_SIZES = {"fast": TurnSizes(50, 150, 20, 10, {300 << 10: 12, 3 << 20: 4}),
              "edge": TurnSizes(20, 40, 4, 4, {300 << 10: 4, 3 << 20: 2})}


class Workload:
    """`jobs` names what is measured. `files` is the size of the tree on a mount, and determines `short_turns`. Jobs
    that need much time or space take only `turns` turns. `large` is a file of `size` random bytes that stays in the
    page cache, and `piece` is the share of it for one turn."""

    def __init__(self, directory: Path, size: int, files: int, turn: TurnSizes, delay_line: Path) -> None:
        self.size, self.files, self.turn, self.delay_line = size, files, turn, delay_line
        self.jobs: set[str] = set()
        self.short_turns = max(1, files // turn.files)
        self.turns = min(TURNS_MAX, self.short_turns)
        self.piece_size = max(1, size // MIB // self.turns) * MIB
        self.large, self.piece, self.tiny = directory / "large", directory / "piece", directory / "tiny"
        self.tiny.write_bytes(os.urandom(100))
        for path, length in ((self.large, size), (self.piece, self.piece_size)):
            with path.open("wb") as file:
                for _ in range(length // MIB):
                    file.write(os.urandom(MIB))


def small_files(work: Workload, store: Callable[[str, bytes], None],
                after_turn: Callable[[], None] = lambda: None) -> Samples:
    """Measures a system whose `store` returns when it has acknowledged a sync of the file."""
    jobs = [(metric, SMALL, writers, count) for metric, writers, count in SMALL_FILES]
    jobs += [(metric, size, 1, PHOTO_COUNTS[size]) for size, metric in PUT_PHOTOS.items()]
    for metric, size, writers, count in jobs:
        for turn in range(work.turns):
            yield TURN
            names = [f"small-{size}-{writers}-{turn}-{number}" for number in range(count)]
            content, begun = os.urandom(size), time.monotonic()
            with ThreadPoolExecutor(writers) as pool:
                list(pool.map(store, names, [content] * count))
            yield metric, count / (time.monotonic() - begun)
            after_turn()
