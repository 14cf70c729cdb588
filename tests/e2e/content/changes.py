"""The random changes. Each is made through one interface, and then to the model."""

import time
from collections import deque
from collections.abc import Callable
from random import Random

import gfs
from comparisons import Comparisons, expect_bytes, expect_number, refused
from harness import wait_for
from installation import DIRECTORY, SNAPSHOTS, Installation
from interface import Interface
from model import FRAME_HEADER, Appends, File

FILES = 4
RECORDS = 50
CHUNKS_MAX = 4  # a file with more retained data only shrinks, because every step reads it many times
RETENTION_SECONDS = 150  # with the usual chunk size, the master checks once a minute

Change = Callable[[str, File], None]


class Changes:
    def __init__(self, installation: Installation, comparisons: Comparisons, random: Random) -> None:
        self._client, self._interfaces, self._shell = installation.client, installation.interfaces, installation.shell
        self._mount = installation.mount
        self._chunk, self._comparisons, self._random = installation.chunk_size, comparisons, random
        self._paths = [f"{DIRECTORY}/file-{number}" for number in range(FILES)]
        self._records: list[bytes] = []
        self._snapshots = 0
        self._changed: list[str] = []
        self.files: dict[str, File] = {}
        self.frozen: dict[str, File] = {}  # the files of the latest snapshot
        self.log: deque[str] = deque(maxlen=100)
        self.step = 0

    def make_one(self) -> list[str]:
        """Returns the paths that must be compared now."""
        self.step += 1
        self._changed = []
        path = self._random.choice(self._paths)
        file = self.files.get(path)
        choices = self._choices(file) if file is not None else {
            self._put: 1, self._put_sparse: 1, self._append_raw: 2, self._append_records: 2}
        change, = self._random.choices(list(choices), list(choices.values()))
        if file is not None and change in (self._append_raw, self._append_records) and self._random.random() < 0.2:
            self._change_while_open(change, path, file)
        else:
            change(path, file if file is not None else File(only_appended=True))
        if self.frozen and self._random.random() < 0.05:
            self._changed.append(self._random.choice(list(self.frozen)))
        return self._changed

    def _choices(self, file: File) -> dict[Change, float]:
        """The weights let a log live long enough for retention."""
        choices: dict[Change, float] = {self._put: 0.3, self._copy: 0.5, self._clone: 0.3, self._rename: 0.3,
                                        self._remove: 0.5, self._truncate: 1.5, self._snapshot: 0.2}
        may_grow = len(file.retained) < CHUNKS_MAX * self._chunk
        if file.appends is Appends.NONE:
            choices |= {self._put: 1, self._remove: 3}
        else:
            choices[self._append_other_kind] = 0.3
        holds_records = file.appends is Appends.RECORDS or bool(file.records)
        if not holds_records and file.retained:
            choices |= dict.fromkeys([self._write, self._punch], 2 if file.appends is Appends.NONE else 0.4)
        if may_grow:
            append = self._append_records if holds_records else self._append_raw
            choices[append] = 2 if file.appends is Appends.NONE else 24
        if file.only_appended and len(file.retained) > 2 * self._chunk:
            choices[self._expire] = 16
        return choices

    def _change_while_open(self, append: Change, path: str, file: File) -> None:
        """A file that a library has open must notice the growth, also across a new gap. On a mount, it must not give
        its old size to a program that opens the file later."""
        self.note(f"open {path}")
        with self._client.open(path, "rb", 0) as reader, self._mount.open(path, "rb"):
            expect_bytes(reader.read(), file.retained)
            append(path, file)
            expect_number("the size on the mount", self._mount.size(path), self.files[path].size)
            expect_bytes(reader.read(), self.files[path].data[file.size:])
            expect_number("the position of the open file", reader.tell(), self.files[path].size)

    def note(self, text: str) -> None:
        self.log.append(f"{self.step}: {text}")

    def _through(self, method: str, *arguments: str | int,
                 suits: Callable[[Interface], bool] = lambda _: True) -> Interface:
        candidates = [one for one in self._interfaces if one.offers(method) and suits(one)]
        weights = [0.1 if (one, method) == (self._shell, "append_record") else 1 for one in candidates]  # a process
        interface, = self._random.choices(candidates, weights)
        self.note(f"{method} {' '.join(map(str, arguments))}, through {interface.name}")
        return interface

    def _set(self, path: str, *versions: File) -> None:
        self.files[path] = versions[-1]
        self._comparisons.note_versions(path, list(versions))
        self._changed.append(path)

    def _forget(self, path: str) -> None:
        del self.files[path]
        self._changed.append(path)

    def _other_path(self, path: str) -> str:
        return self._random.choice([other for other in self._paths if other != path])

    def _append_size(self) -> int:
        """A quarter of a chunk is the most that every interface appends at once."""
        largest = self._chunk // 4 - FRAME_HEADER
        return self._random.randint(*self._random.choice([(1, 100), (1, largest), *[(largest * 3 // 4, largest)] * 4]))

    def _record(self) -> bytes:
        """Returns a line, which `rappend` can take. The model's checksum is slow, so records are reused."""
        if len(self._records) == RECORDS:
            return self._random.choice(self._records)
        self._records.append(self._random.randbytes(self._append_size() // 2).hex().encode() or b"x")
        return self._records[-1]

    def _burst(self) -> int:
        """Returns a number of appends. Without a read between them, no client has refreshed its caches."""
        return self._random.choice([1, 1, 1, 2, 4])

    def _offset_in(self, file: File) -> int:
        return self._random.randint(file.begin, file.size)

    # ---- Contents

    def _put(self, path: str, _: File) -> None:
        half = self._chunk // 2  # the largest file in a pack
        size = self._random.choice([0, self._chunk, *(self._random.randint(1, most * half) for most in (1, 1, 5))])
        data = self._random.randbytes(size)
        self._through("put", path, size).put(path, data)
        self._set(path, File(data))

    def _put_sparse(self, path: str, _: File) -> None:
        self._through("put", path, 0).put(path, b"")
        offset, data = self._random.randint(self._chunk, 3 * self._chunk), self._random.randbytes(self._append_size())
        self._through("write_at", path, offset, len(data)).write_at(path, offset, data)
        self._set(path, File().with_write(offset, data))

    def _append_raw(self, path: str, file: File) -> None:
        versions = []
        for _ in range(self._burst()):
            data = self._random.randbytes(self._append_size())
            if (offset := self._through("append", path, len(data)).append(path, data)) is not None:
                expect_number("the offset of the append", offset, file.size)
            versions.append(file := file.with_raw_append(data))
        self._set(path, *versions)

    def _append_records(self, path: str, file: File) -> None:
        versions = []
        for _ in range(self._burst()):
            record = self._record()
            offset = self._through("append_record", path, len(record)).append_record(path, record)
            expect_number("the offset of the record", offset, file.size)
            versions.append(file := file.with_record(record))
        self._set(path, *versions)

    def _append_other_kind(self, path: str, file: File) -> None:
        method = "append" if file.appends is Appends.RECORDS else "append_record"
        with refused("invalid_argument", "EINVAL"):
            getattr(self._through(method, path, "(the other kind)"), method)(path, b"wrong")
        self._set(path, file)

    def _write(self, path: str, file: File) -> None:
        """A write beyond the end leaves a hole. A log is only overwritten."""
        offset, size = self._offset_in(file), self._random.randint(1, self._chunk // 2)
        if file.appends is not Appends.NONE:
            offset = min(offset, file.size - 1)
            size = min(size, file.size - offset)
        elif file.size < 2 * self._chunk and self._random.random() < 0.5:
            offset = file.size + self._random.randint(0, 3 * self._chunk)
        data = self._random.randbytes(size)
        self._through("write_at", path, offset, size).write_at(path, offset, data)
        self._set(path, file.with_write(offset, data))

    def _punch(self, path: str, file: File) -> None:
        offset, size = self._offset_in(file), self._random.randint(1, 3 * self._chunk)
        self._through("punch", path, offset, size).punch(path, offset, size)
        self._set(path, file.with_write(offset, bytes(min(size, file.size - offset))))

    def _truncate(self, path: str, file: File) -> None:
        if file.appends is Appends.RECORDS or file.records:
            size = self._random.choice([file.size, *(offset for offset, _ in file.records)])
        elif len(file.retained) < 2 * self._chunk and self._random.random() < 0.3:
            size = file.size + self._random.randint(0, 3 * self._chunk)
        else:
            size = self._offset_in(file)
        interface = self._through("truncate", path, size)
        forcing = self._shell, self._mount
        if file.begin and 0 < size < file.size and interface not in forcing:  # the size might be the length of a read
            with refused("refused"):
                interface.truncate(path, size)
            interface = self._through("truncate", path, size, suits=lambda one: one in forcing)
        interface.truncate(path, size)
        self._set(path, file.with_size(size))

    def _expire(self, path: str, file: File) -> None:
        """The master chooses how much it deletes. All later comparisons check that its `begin` is an offset."""
        self.note(f"retention of {path}")
        self._client.set_policy(path, keep_bytes=1)
        deadline = time.monotonic() + RETENTION_SECONDS
        while self._client.get_policy(path).begin == file.begin:
            assert time.monotonic() < deadline, f"retention has deleted nothing of {path}"
            time.sleep(0.02)
        self._client.set_policy(path, keep=None, keep_bytes=None)
        begin = self._client.get_policy(path).begin
        self.note(f"{path} begins at {begin}")
        assert file.begin < begin < file.size, f"{path} has {file.size} bytes, and began at {file.begin}"
        self._set(path, file.with_begin(begin))

    # ---- Names

    def _copy(self, path: str, file: File) -> None:
        target = self._other_path(path)
        interface = self._through("copy", path, target, suits=lambda one: not file.begin or one.starts_at_begin(path))
        interface.copy(path, target)
        self._set(target, file.copied())

    def _clone(self, path: str, file: File) -> None:
        target = self._other_path(path)
        self.note(f"clone {path} {target}")
        if target in self.files:
            self._client.remove(target)
        self._create_snapshot(path, target)
        self._set(target, file)

    def _rename(self, path: str, file: File) -> None:
        target = self._other_path(path)
        self._through("rename", path, target).rename(path, target)
        self._forget(path)
        self._set(target, file)

    def _remove(self, path: str, _: File) -> None:
        self._through("remove", path).remove(path)
        self._forget(path)

    def _snapshot(self, path: str, _: File) -> None:
        if self._snapshots:
            self._client.remove_snapshot(f"snapshot-{self._snapshots}")
        self._snapshots += 1
        name = f"snapshot-{self._snapshots}"
        self.note(f"create {name}")
        self._create_snapshot(DIRECTORY, name)
        self.frozen = {one.replace(DIRECTORY, f"{SNAPSHOTS}/{name}"): file for one, file in self.files.items()}
        usage, = self._shell.run(f"du {SNAPSHOTS}/{name}")
        expect_number("the usage", usage["size"], sum(len(file.retained) for file in self.frozen.values()))
        self._changed.append(path.replace(DIRECTORY, f"{SNAPSHOTS}/{name}"))

    def _create_snapshot(self, source: str, target: str) -> None:
        def attempt() -> bool:
            try:
                self._client.create_snapshot(source, target)
            except gfs.Error as error:
                if error.code != "unavailable":  # the documented result if a primary is off
                    raise
                return False
            return True

        wait_for(f"the snapshot {target}", attempt)
