"""The splits of a file give each of its bytes, lines or records once, or fail. The simulator adds faults."""

import asyncio
import os
import pickle
import random
import struct
import subprocess
import sys
import unittest

from source_package import Cluster, gfs, main

import mounts

CHUNK = 64 << 20


class Splits(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(keys=True)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.format_and_start()
        cls.client = gfs.Client(key=cls.cluster.key)
        cls.addClassCleanup(cls.client.close)
        cls.client.set_policy("/", replicas=2)

    def setUp(self):
        self.path = "/" + self._testMethodName

    def read(self, split):
        with self.client.read_split(split) as messages:
            return list(messages)

    def data_of(self, splits):
        return [message.data for split in splits for message in self.read(split)]

    def append(self, data):
        self.cluster.cli("append", self.path, stdin=data)

    def assert_fails(self, code, function, *arguments, **options):
        with self.assertRaises(gfs.Error) as raised:
            function(*arguments, **options)
        self.assertEqual(raised.exception.code, code, raised.exception)

    def frames_of(self, *records):
        path = f"/frames-{random.random()}"
        for record in records:
            self.client.append(path, record)
        return self.client.read(path)

    def test_every_border_in_a_small_file(self):
        text = b"a\n\nlonger line\r\nb\nno newline"
        self.client.put(self.path, text)
        for length in range(1, len(text) + 2):
            blocks = self.data_of(self.client.splits(self.path, "lines", max_length=length))
            self.assertEqual([line for block in blocks for line in block.splitlines(True)], text.splitlines(True))
        self.assertEqual(self.data_of(self.client.splits(self.path, "bytes", max_length=20)), [text[:20], text[20:]])

    def test_frames_inside_a_record_are_no_records(self):
        records = [b"", self.frames_of(b"inner", b"frames"), b"last"]
        for record in records:
            self.client.append(self.path, record)
        for length in (1, 7, 16, 32, 1000):
            self.assertEqual(self.data_of(self.client.splits(self.path, "records", max_length=length)), records)

    def test_records_of_a_growing_file_and_of_its_copy(self):
        inner = self.frames_of(os.urandom(100_000))
        records = [struct.pack("i", number) + inner * 70 for number in range(12)]
        for number, record in enumerate(records[:11], 1):
            for _ in range(2):  # the second append is a retry
                self.client.append(self.path, record, writer="w", sequence=number, since=1)
        first, second = self.client.splits(self.path, "records")
        offset = self.client.append(self.path, records[11])
        self.assertEqual((first.offset, second.offset, second.offset + second.length), (0, first.length, offset))
        rest = self.client.splits(self.path, "records", offset=offset)
        self.assertTrue(self.data_of([first, second]) == records[:11] and self.data_of(rest) == records[11:])

        self.client.put("/copy", b"".join(self.data_of(self.client.splits(self.path, "bytes"))))
        self.assertTrue(self.data_of(self.client.splits("/copy", "records")) == records)

    def test_an_inner_frame_at_a_chunk_border_is_noticed(self):
        inner = self.frames_of(b"inner")
        self.client.write(self.path, self.frames_of(b"12345" + inner), CHUNK - 16 - 5)
        with self.assertLogs("gfs"):  # of the hole
            self.assertEqual(self.data_of(self.client.splits(self.path, "records")), [b"12345" + inner])
            self.client.append(self.path, b"appended")
            self.assert_fails("refused", self.read, self.client.splits(self.path, "records")[0])

    def test_lines_across_a_gap(self):
        text = b"".join(b"%d,%s\n" % (number, b"x" * 9000) for number in range(8000))
        for at in range(0, len(text), 14_000_000):
            self.append(text[at:at + 14_000_000])
        splits = self.client.splits(self.path, "lines")
        self.assertEqual([(one.offset, one.length) for one in splits],
                         [(0, 56_000_000), (56_000_000, len(text) - 56_000_000)])
        blocks = [block for split in splits for block in self.read(split)]
        self.assertTrue(all(one.data.endswith(b"\n") and one.data == text[one.offset:one.after] for one in blocks))
        self.assertEqual(sum(len(one.data) for one in blocks), len(text))

    def test_an_unfinished_line_waits_for_a_later_plan(self):
        self.append(b"one\ntw")
        (split, ) = self.client.splits(self.path, "lines")
        self.append(b"o\nthree\n")
        with self.assertLogs("gfs") as logged:
            self.assertEqual(self.data_of([split]), [b"one\n"])
        self.assertIn("skipped 2 bytes at offset 4", logged.output[0])
        self.assertEqual((split.offset, split.length), (0, 4))
        self.assertEqual(self.data_of(self.client.splits(self.path, "lines", offset=4)), [b"two\nthree\n"])
        self.assertEqual(self.client.splits(self.path, "lines", offset=14), [])
        self.assert_fails("conflict", self.client.splits, self.path, "lines", offset=15)

    @unittest.skipIf(mounts.why_not(), mounts.why_not())
    def test_a_mount_appends_to_a_packed_file(self):
        self.client.put(self.path, b"header\n")
        before = self.client.splits(self.path, "lines")
        with mounts.Mount(self.cluster) as mount, open(mount.path + self.path, "ab", 0) as file:
            file.write(b"row\n")
            os.fsync(file.fileno())
            during = self.client.splits(self.path, "lines")
            file.write(b"later\n")
        self.assertEqual((self.data_of(before), self.data_of(during)), ([b"header\n"], [b"header\nrow\n"]))

    def test_a_hole_is_zeros_on_no_machine(self):
        self.client.write(self.path, b"end", CHUNK)
        hole, end = self.client.splits(self.path, "bytes", offset=CHUNK - 5)
        self.assertEqual((self.data_of([hole, end]), hole.machines), ([bytes(5), b"end"], ()))
        servers = {row["address"]: (row["name"], "127.0.0.1", row["rack"]) for row in self.cluster.json("server", "ls")}
        self.assertCountEqual([(one.name, one.host, one.rack) for one in end.machines],
                              [servers[one.address] for one in self.client.chunks(self.path)[0].replicas])
        self.assert_fails("too_large", self.data_of, self.client.splits(self.path, "lines"))

    def test_a_directory_with_a_limited_key(self):
        files = {"a": b"1", "b/c": b"2", "empty": b"", "_SUCCESS": b"x", ".hidden/d": b"x", "z\udcff": b"3"}
        self.client.put_many({f"{self.path}/{name}": data for name, data in files.items()}, parents=True)
        self.client.symlink("a", f"{self.path}/link")
        self.client.put("/outside", b"secret")
        with gfs.Client(key=self.cluster.new_key("reader", "job", "--path", self.path)) as reader:
            splits = reader.splits(self.path, "bytes")
            self.assertEqual([(one.path.removeprefix(self.path), next(reader.read_split(one)).data) for one in splits],
                             [("/a", b"1"), ("/b/c", b"2"), ("/z\udcff", b"3")])
            self.assertEqual(splits[0].hosts, ["127.0.0.1"])
            self.assert_fails("not_allowed", reader.read_split, self.client.splits("/outside", "bytes")[0])
        self.assertEqual(self.data_of(self.client.splits(f"{self.path}/link", "bytes")), [b"1"])
        self.assert_fails("is_a_directory", self.client.splits, self.path, "bytes", offset=1)

    def test_a_changed_file_is_an_error(self):
        def truncate_and_append():
            self.client.truncate(self.path, 1)
            self.append(b"other")

        changes = {"replaced": lambda: self.client.put(self.path, b"other"),
                   "removed": lambda: self.client.remove(self.path),
                   "overwritten": lambda: self.client.write(self.path, b"O", 0),
                   "truncated": truncate_and_append}
        for name, change in changes.items():
            for appends in (False, True):
                with self.subTest(name, appends=appends):
                    self.client.put(self.path, b"" if appends else b"first")
                    if appends:
                        self.append(b"first")
                    (split, ) = self.client.splits(self.path, "bytes")
                    change()
                    self.assert_fails("conflict", self.read, split)

    def test_a_change_of_unsynced_appends_is_an_error(self):
        changes = {"overwritten": lambda path: self.client.write(path, b"X", 17),
                   "emptied": lambda path: self.client.truncate(path, 0),
                   "shortened": lambda path: self.client.truncate(path, 18)}
        for name, change in changes.items():
            with self.subTest(name):
                self.client.append(self.path + name, b"first")
                (split, ) = self.client.splits(self.path + name, "bytes")
                change(self.path + name)
                self.client.append(self.path + name, b"other")
                self.assert_fails("conflict", self.read, split)

    def test_a_snapshot_has_its_last_line(self):
        self.append(b"a\nb")
        self.client.create_snapshot(self.path, "lines")
        self.assertEqual(self.data_of(self.client.splits("/.snapshots/lines", "lines")), [b"a\nb"])

    def test_an_overwrite_during_the_read_is_never_delivered(self):
        self.client.put(self.path, b"")
        self.client.truncate(self.path, CHUNK)
        with self.client.read_split(self.client.splits(self.path, "bytes")[0]) as blocks:
            blocks.next()
            with self.client.open(self.path, "r+b", 0) as file:
                file.seek(CHUNK - 1)
                file.write(b"x")
                for _ in range(2):
                    self.assert_fails("conflict", lambda: [self.assertNotIn(b"x", one.data) for one in blocks])
                self.assert_fails("unavailable", self.client.splits, self.path, "bytes")

    def test_renames_and_snapshots_keep_splits_valid(self):
        self.client.append(self.path, b"record")
        splits = self.client.splits(self.path, "records")
        self.client.create_snapshot(self.path, "job")
        splits += self.client.splits("/.snapshots/job", "records")
        self.client.append(self.path, b"later")
        self.client.rename(self.path, "/rotated")
        self.client.append(self.path, b"another file")
        self.assertEqual(self.data_of(splits), [b"record"] * 2)

    def test_another_process_reads_a_split(self):
        async def divide():
            async with gfs.AsyncClient(key=self.cluster.key) as client:
                (split, ) = await client.splits(self.path, "lines")
                self.assertEqual([one.data async for one in client.read_split(split.token)], [b"line\n"])
                return split

        self.client.put(self.path, b"line\n")
        program = "import pickle, sys; client, split = pickle.load(sys.stdin.buffer); print(*client.read_split(split))"
        given = pickle.dumps((self.client, asyncio.run(divide())))
        self.assertIn(rb"b'line\n'", subprocess.check_output([sys.executable, "-c", program], input=given))

    def test_bad_input_is_refused(self):
        self.client.put(self.path, bytes(10))
        token = self.client.splits(self.path, "bytes")[0].token
        damaged = [token[:at] + "10"[token[at] == "1"] + token[at + 1:] for at in range(len(token))]
        for one in ("", token[:-1], token[:-2], token + "00", *damaged):
            self.assert_fails("invalid_argument", self.client.read_split, one)
        self.assert_fails("not_found", self.client.splits, "/none", "bytes")
        self.assertRaises(TypeError, self.client.read_split, None)
        self.assertRaises(ValueError, self.client.splits, self.path, "words")
        self.assertRaises(ValueError, self.client.splits, self.path, "bytes", max_length=0)
        self.client.truncate(self.path, 2_000_000)
        self.assert_fails("too_large", self.client.splits, self.path, "bytes", max_length=1)
        other = Cluster(chunkservers=0)
        self.addCleanup(other.close)
        self.assert_fails("wrong_cluster", gfs.Client(other.format_and_start().address).read_split, token)


if __name__ == "__main__":
    main()
