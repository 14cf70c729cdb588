"""The sizes and inputs that all measured systems share."""

import os
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from measure import PUT_PHOTOS, SMALL_MANY, SMALL_ONE, Samples

MIB = 2**20
SMALL = 4096
SMALL_FILES = ((SMALL_ONE, 1, 500), (SMALL_MANY, 16, 2000))  # the metric, files at a time, files in all
PHOTO_COUNT = 40  # one at a time
FAR_ROUND_TRIP = 0.020


class Workload:
    """`large` is a file of random bytes that stays in the page cache. `jobs` names what is measured. `files` is the
    size of the tree on a mount."""

    def __init__(self, directory: Path, size: int, files: int, jobs: set[str], delay_line: Path) -> None:
        self.size, self.files, self.jobs, self.delay_line = size, files, jobs, delay_line
        self.large, self.tiny = directory / "large", directory / "tiny"
        self.tiny.write_bytes(os.urandom(100))
        with self.large.open("wb") as file:
            for _ in range(size // MIB):
                file.write(os.urandom(MIB))


def small_files(store: Callable[[str, bytes], None]) -> Samples:
    """Measures a system whose `store` returns when a file is on its disks."""
    content = os.urandom(SMALL)
    for metric, writers, count in SMALL_FILES:
        begun = time.monotonic()
        with ThreadPoolExecutor(writers) as pool:
            list(pool.map(store, [f"small-{writers}-{number}" for number in range(count)], [content] * count))
        yield metric, count / (time.monotonic() - begun)
    for size, metric in PUT_PHOTOS.items():
        content, begun = os.urandom(size), time.monotonic()
        for number in range(PHOTO_COUNT):
            store(f"photo-{size}-{number}", content)
        yield metric, PHOTO_COUNT / (time.monotonic() - begun)
