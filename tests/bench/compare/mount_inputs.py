"""The local files that the jobs on a mount copy. They are the same for all systems and all runs."""

import os
import random
from pathlib import Path

from measure import PHOTOS, run
from workload import MIB, Workload

GIT = ["env", "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1", "git", "-c", "user.name=a",
       "-c", "user.email=a@example.org", "-c", "safe.directory=*", "-c", "gc.auto=0"]
LARGE_MAX = 64 * MIB  # all systems are up together, and keep three replicas of the file of each turn


def write_sources(directory: Path, count: int, generator: random.Random) -> None:
    """Each directory has 20 files, with sizes as in source code: the median is 3 KiB, and the maximum 200 KiB."""
    for number in range(count):
        path = directory / f"b{number // 20}/file{number}.c"
        path.parent.mkdir(parents=True, exist_ok=True)
        size = min(int(generator.lognormvariate(8, 1.1)) + 2, 200 << 10)
        path.write_text(generator.randbytes(size // 2).hex())


class Inputs:
    """`tree` has one part for each turn, and each part has an archive."""

    def __init__(self, directory: Path, work: Workload) -> None:
        generator = random.Random(1)
        self.tree, self.repository, self.large = directory / "tree", directory / "repository", directory / "large"
        self.parts = [f"a{number}" for number in range(work.short_turns)]
        self.archives = [directory / f"{part}.tar" for part in self.parts]
        for part, archive in zip(self.parts, self.archives):
            write_sources(self.tree / part, work.turn.files, generator)
            run(["tar", "-C", self.tree, "-cf", archive, part])
        write_sources(self.repository, work.turn.cloned_files, generator)
        for words in (["init", "-q"], ["add", "."], ["commit", "-qm", "one"], ["repack", "-adq"]):
            run([*GIT, "-C", self.repository, *words])
        self.large_size = min(work.piece_size, LARGE_MAX)
        self.large.write_bytes(os.urandom(self.large_size))
        self.photos = {size: directory / f"photos-{size}" for size in PHOTOS}
        for size, album in self.photos.items():
            album.mkdir()
            for number in range(work.turn.photos[size]):
                (album / f"{number}.jpg").write_bytes(os.urandom(size))
