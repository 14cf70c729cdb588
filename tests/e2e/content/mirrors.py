"""A mirror on a disk and a mirror in a second cluster. They catch up between rounds of steps."""

import os

import gfs
from comparisons import expect_bytes, expect_number, expect_records, noting
from installation import DIRECTORY, Installation
from model import File

COPY = "/copy"


class Mirrors:
    def __init__(self, installation: Installation) -> None:
        self._shell, self._disk = installation.shell, installation.work / "mirror"
        centre = installation.start_cluster("centre", chunkservers=1, masters=1)
        self._key = centre.key
        self._centre = installation.enter_context(gfs.Client(centre.address, key=centre.key))

    def compare(self, files: dict[str, File]) -> None:
        for name, target in ("disk", f"{self._disk} --to local"), ("centre", f"{COPY} --to {self._key}"):
            self._shell.run(f"mirror {DIRECTORY} {target} --name {name} --delete --once")
        by_name = {os.path.basename(path): file for path, file in files.items()}
        for names in os.listdir(self._disk), self._centre.listdir(COPY):
            copied = sorted(name for name in names if not name.startswith(".gfs-mirror"))
            assert copied == sorted(by_name), f"a mirror has {copied}, and the model has {sorted(by_name)}"
        on_disk = {name: (self._disk / name).read_bytes() for name in by_name}
        in_cluster = {name: self._centre.read(f"{COPY}/{name}") for name in by_name}
        for name, file in by_name.items():
            with noting(f"the copy of {name} on the disk"):
                self._compare_content(on_disk[name], file)
            with noting(f"the copy of {name} in the second cluster"):
                self._compare_content(in_cluster[name], file)
                self._compare_offsets(f"{COPY}/{name}", file)

    def _compare_content(self, found: bytes, file: File) -> None:
        """A copy keeps the bytes of this file that retention deleted after they were copied."""
        kept = min(file.begin, max(0, len(found) - len(file.retained)))
        expect_bytes(found, file.data[file.begin - kept:])

    def _compare_offsets(self, path: str, file: File) -> None:
        expect_number("the size", self._centre.stat(path).size, file.size)
        if file.records:
            with self._centre.follow(path, file.begin, to_end=True) as stream:
                expect_records([(record.offset, record.data) for record in stream], list(file.records))
