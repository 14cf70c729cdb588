"""Compares what the interfaces report of a file with its model."""

import contextlib
import errno
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from itertools import pairwise
from random import Random

import gfs
from installation import DIRECTORY, Installation
from interface import Interface, Refused
from model import File, Record, difference, framed

Check = Callable[[Interface, str, File], None]
JOB_SECONDS = 30


@contextlib.contextmanager
def refused(*codes: str) -> Iterator[None]:
    """The block must fail with one of the codes."""
    try:
        yield
    except (Refused, gfs.Error) as error:
        if error.code not in codes:
            raise
    except OSError as error:
        if errno.errorcode[error.errno or 0] not in codes:
            raise
    else:
        raise AssertionError(f"the call succeeded, instead of failing with {' or '.join(codes)}")


@contextlib.contextmanager
def noting(text: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        error.add_note(text)
        raise


def expect_bytes(found: bytes, expected: bytes) -> None:
    assert found == expected, difference(found, expected)


def expect_number(what: str, found: int, expected: int) -> None:
    assert found == expected, f"{what} is {found}, and the model has {expected}"


def expect_records(found: list[Record], expected: list[Record]) -> None:
    def places(records: list[Record]) -> list[tuple[int, int]]:
        return [(offset, len(data)) for offset, data in records]

    assert found == expected, f"the records have the offsets and sizes {places(found)}, not {places(expected)}"


class Comparisons:
    def __init__(self, installation: Installation, random: Random) -> None:
        self._client, self._interfaces, self._random = installation.client, installation.interfaces, random
        self._chunk_size = installation.chunk_size
        self._events = installation.enter_context(self._client.watch(DIRECTORY, kinds="file."))
        self._sizes: defaultdict[int, set[int]] = defaultdict(lambda: {0})  # all that each inode has had
        self._begins: defaultdict[int, set[int]] = defaultdict(set)
        self.seen: Counter[str] = Counter()

    def compare(self, path: str, file: File | None) -> None:
        """Each interface reads the file in one of its ways. A step is too frequent to try all of them."""
        if file is None:
            for interface in self._interfaces:
                with noting(f"{interface.name} looks for {path}"), refused(interface.missing, "ENOENT"):
                    interface.size(path)
            return
        for interface in self._random.sample(self._interfaces, len(self._interfaces)):
            for check in self._choose_checks(interface, file):
                with noting(f"{interface.name} checks {path}: {check.__name__.strip('_')}"):
                    check(interface, path, file)
                self.seen["comparisons"] += 1
        with noting(f"the splits of {path}"):
            self._splits(path, file)
        if file.records and path.startswith(DIRECTORY) and self._random.random() < 0.05:
            with noting(f"the jobs of {path}"):
                self._jobs(path, file)
        if min(self.seen["gaps"], self.seen["holes"]) < 10 or self._random.random() < 0.1:
            self._note_layout(path, file)
        self.seen["retention"] += file.begin > 0

    def _choose_checks(self, interface: Interface, file: File) -> list[Check]:
        """Every read shows where the file ends. The size that `stat` reports is checked in addition, now and then."""
        ways: dict[str, Check] = {"read": self._whole, "download": self._download}
        if file.retained:
            ways["read_at"] = self._range
        if file.records:
            ways["records"] = self._records
        checks = [self._random.choice([check for method, check in ways.items() if interface.offers(method)])]
        if self._random.random() < 0.3:
            checks.insert(self._random.randrange(2), self._size)
        return checks

    def _size(self, interface: Interface, path: str, file: File) -> None:
        expected = len(file.retained) if interface.counts_from_begin(path) else file.size
        expect_number("the size", interface.size(path), expected)
        if interface.offers("listed_size") and self._random.random() < 0.3:
            listed = interface.listed_size(path)
            if listed + file.size - expected not in file.unsynced:  # a listing has only what the master knows
                expect_number("the size in the listing", listed, expected)

    def _whole(self, interface: Interface, path: str, file: File) -> None:
        if file.begin and not interface.starts_at_begin(path):
            with refused("EIO"):
                interface.read(path)
            return
        expect_bytes(interface.read(path), file.retained)

    def _download(self, interface: Interface, path: str, file: File) -> None:
        expect_bytes(interface.download(path), file.retained)

    def _range(self, interface: Interface, path: str, file: File) -> None:
        offset = self._random.choice([file.begin, *self._random.choices(range(file.begin, file.size), k=7)])
        size = file.size - offset + self._random.randint(1, 1000)
        skipped = file.begin if interface.counts_from_begin(path) else 0
        with noting(f"{size} bytes at {offset}"):
            expect_bytes(interface.read_at(path, offset - skipped, size), file.data[offset:offset + size])
        if file.begin > skipped:
            offset = self._random.choice([0, file.begin - 1, self._random.randrange(file.begin)])
            with noting(f"{size} deleted bytes at {offset}"), refused("not_kept", "EIO"):
                interface.read_at(path, offset, size)

    def _records(self, interface: Interface, path: str, file: File) -> None:
        offset = self._random.choice([0, self._random.choice(file.records)[0], self._random.choice(file.records)[0]])
        with noting(f"from {offset}"):
            expect_records(interface.records(path, offset), [one for one in file.records if one[0] >= offset])
        if self._random.random() < 0.2:
            start, data = self._random.choice(file.records)
            offset = start + self._random.randrange(1, len(framed(data)))
            with noting(f"from {offset}, which is inside a record"), refused("invalid_argument"):
                interface.records(path, offset)

    def _splits(self, path: str, file: File) -> None:
        """The splits must cover the retained part. One of them is read."""
        by_records = bool(file.records) and self._random.random() < 0.7
        longest = self._random.choice([None, self._random.randint(self._chunk_size // 4, self._chunk_size)])
        splits = self._client.splits(path, "records" if by_records else "bytes", max_length=longest)
        ends = [file.begin, *(split.offset + split.length for split in splits)]
        assert ends == [*(split.offset for split in splits), file.size], f"{splits} are not {file.begin} to {file.size}"
        if not splits:
            return
        split = self._random.choice(splits)
        end = split.offset + split.length
        with noting(str(split)), self._client.read_split(split) as stream:
            found = [(message.offset, message.data) for message in stream]
            if by_records:
                expect_records(found, [(offset, data) for offset, data in file.records
                                       if split.offset < offset + len(framed(data)) <= end])
                return
            expect_bytes(b"".join(data for _, data in found), file.data[split.offset:end])
            for offset, data in found:
                expect_bytes(data, file.data[offset:offset + len(data)])

    def _jobs(self, path: str, file: File) -> None:
        with self._client.consume(path, "model") as stream:
            jobs = [stream.next(JOB_SECONDS) for _ in file.records]
        self._client.remove_group(path, "model")
        expect_records(sorted((job.offset, job.data) for job in jobs if job), list(file.records))

    def _note_layout(self, path: str, file: File) -> None:
        """Counts a sample of the cases that the run has covered. Nothing else looks at chunks."""
        if len(file.retained) <= self._chunk_size:
            return
        chunks = self._client.chunks(path)
        self.seen["gaps"] += any(second.offset - first.offset < self._chunk_size for first, second in pairwise(chunks))
        self.seen["holes"] += len(chunks) * self._chunk_size < len(file.retained)

    # ---- Events

    def note_versions(self, path: str, versions: list[File]) -> None:
        """An event may come late, but it must describe one of the versions that its inode has had."""
        inode = self._client.stat(path).inode
        self._sizes[inode].update(version.size for version in versions)
        self._begins[inode].update(version.begin for version in versions)

    def compare_events(self) -> None:
        while event := self._events.next(0):
            inode = int(event.fields.get("inode", "0"), 16)
            if "size" in event.fields and inode in self._sizes:
                assert event.fields["size"] in self._sizes[inode], f"the file never had the size in {event.fields}"
                self.seen["events"] += 1
            if event.kind == "file.let_go":
                assert event.fields["length"] in self._begins[inode], f"the file never began as in {event.fields}"
