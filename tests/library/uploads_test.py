"""Every library can process the files of writers that it does not control: with gaps, and with any name."""

import asyncio
import io
import json
import os
import pickle
import shutil
import subprocess
from pathlib import Path

import fsspec
from source_package import SOURCE, ClusterTest, gfs, main, wait_for

from gfs.filesystem import GfsFileSystem
from harness import BIN, SLOW

HERE = Path(__file__).resolve().parent
OPTIONS = dict(match=["*.jpg", "*.png"], exclude="tmp*", ignore_case=True, settle=1, remove=True, content=True)


class Uploads(ClusterTest):
    masters = 1
    keys = False

    def setUp(self):
        super().setUp()
        self.client = self.enterContext(gfs.Client(self.cluster.address))
        self.asynchronous = gfs.AsyncClient(self.cluster.address)

    def output_of(self, *command):
        return subprocess.check_output(command, cwd=self.work, env=os.environ | {"GFS_MASTER": self.cluster.address},
                                       timeout=120 * SLOW)

    def cpp(self, *arguments):
        if not Path(self.work, "uploads").exists():
            library = Path(BIN, "../lib").resolve()
            self.output_of("c++", "-std=c++17", HERE / "uploads.cc", "-o", "uploads", f"-I{SOURCE}/client_cli/c",
                           library / "libgfs.so.1", f"-Wl,-rpath,{library}")
        return self.output_of("./uploads", *arguments)

    def javascript(self, *arguments):
        if not Path(self.work, "uploads.mjs").exists():
            shutil.copytree(f"{SOURCE}/client_cli/javascript", self.work, dirs_exist_ok=True,
                            ignore=shutil.ignore_patterns("node_modules"))
            shutil.copy(HERE / "javascript/uploads.mjs", self.work)
            self.output_of("npm", "install", "--silent", "--no-audit", "--no-fund", "--fetch-timeout=30000")
        return self.output_of("node", "uploads.mjs", *arguments)

    def append(self, path, data):
        self.cluster.cli("append", path, stdin=data)

    def check_reads(self, content, begin=0):
        fs, local, got = GfsFileSystem(self.cluster.address), Path(self.work, "local"), io.BytesIO()
        info, size = self.client.stat("/log"), begin + len(content)
        listed = {entry["name"]: entry["size"] for entry in fs.ls("/")}
        self.assertEqual((info.begin, info.size, fs.size("/log"), listed["/log"], fs.open("/log").size),
                         (begin, size, size, size, size))
        self.assertEqual((fs.cat_file("/log", size - 3), self.client.read("/log", size - 3, 9)), (content[-3:], ) * 2)

        def saved_by(download):
            local.unlink(missing_ok=True)
            download("/log", str(local))
            return local.read_bytes()

        ways = {"read": lambda: self.client.read("/log"),
                "asyncio": lambda: asyncio.run(self.asynchronous.read("/log")),
                "get": lambda: self.client.get("/log", got) and got.getvalue(),
                "download": lambda: saved_by(self.client.download),
                "fsspec get": lambda: saved_by(fs.get),
                "fsspec cat": lambda: fs.cat("/log"),
                "fsspec text": lambda: fs.read_text("/log").encode(),
                "fsspec copy": lambda: fs.copy("/log", "/copy") or fs.cat("/copy"),
                "fsspec pickle": lambda: pickle.loads(pickle.dumps(fs.open("/log"))).read(),
                "open": lambda: self.client.open("/log").read().encode(),
                "C++": lambda: self.cpp("read", "/log"),
                "JavaScript": lambda: self.javascript("read", "/log")}
        for way, read in ways.items():
            with self.subTest(way):
                self.assertTrue(read() == content)

    def test_whole_reads_leave_out_gaps(self):
        pieces = [os.urandom(7_000_000).hex().encode() + b"\0" for _ in range(5)]
        for piece in pieces:
            self.append("/log", piece)
        self.check_reads(b"".join(pieces))
        self.client.truncate("/log", 1000)  # the first chunk stays sealed
        self.append("/log", b"more")
        self.check_reads(pieces[0][:1000] + b"more")
        fs = GfsFileSystem(self.cluster.address)
        for call in GfsFileSystem, fs.open, fs.cat_file, self.client.open, self.asynchronous.open:
            self.assertRaisesRegex(TypeError, "gapless", call, "/log", gapless=True)

    def test_retention_shifts_no_offset(self):
        pieces = [os.urandom(7_000_000).hex().encode() for _ in range(9)]
        for piece in pieces:
            self.append("/log", piece)
        earlier = self.client.splits("/log", "bytes")
        self.cluster.cli("setpolicy", "/log", "--keep", "1MiB")
        wait_for("retention", lambda: json.loads(self.cluster.cli("--json", "stat", "/log").stdout).get("begin"), 120)
        fs, content, kept = GfsFileSystem(self.cluster.address), b"".join(pieces), 4 * len(pieces[0])
        self.assertEqual((fs.size("/log"), fs.cat_file("/log", kept, kept + 9)), (len(content), content[kept:kept + 9]))
        self.assertRaises(gfs.Error, fs.cat_file, "/log", kept - 1, kept + 9)
        self.check_reads(content[kept:], kept)
        for cache in "all", "blockcache", "bytes", "first", "mmap", "none":
            with self.subTest(cache), fs.open("/log", cache_type=cache, block_size=kept + 100) as file:
                self.assertEqual(file.read(200), content[kept:kept + 200])
                file.seek(kept - 1)
                self.assertRaises(gfs.Error, file.read, 9)
        for cache in "blockcache", "filecache", "simplecache":
            cached = fsspec.filesystem(cache, fs=fs, cache_storage=f"{self.work}/{cache}")
            for attempt in "first", "cached":
                with self.subTest(cache, attempt=attempt), cached.open("/log", block_size=kept + 100) as file:
                    self.assertTrue(file.read() == content[kept:])
        self.assertEqual([one.offset for one in self.client.splits("/log", "bytes")], [kept, 2 * kept])
        self.assertTrue(b"".join(map(bytes, self.client.read_split(earlier[1]))) == content[kept:2 * kept])
        self.assertRaisesRegex(gfs.Error, "retention", self.client.read_split, earlier[0])
        self.assertRaisesRegex(gfs.Error, "retention", self.client.splits, "/log", "bytes", offset=kept - 1)
        self.assertRaisesRegex(gfs.Error, "truncate --force", self.client.truncate, "/log", len(content) - kept)
        with self.client.open("/log", "r+b") as file:
            self.assertRaisesRegex(gfs.Error, "truncate --force", file.truncate, len(content) - 1)
            file.truncate(len(content))
        self.assertEqual(self.client.stat("/log").size, len(content))
        self.client.truncate("/log", 0)

    def test_framed_records_keep_their_offsets_in_a_copy(self):
        offsets = [self.client.append("/log", b"x" * 14_000_000) for _ in range(5)]
        GfsFileSystem(self.cluster.address).copy("/log", "/copy")
        self.assertEqual(GfsFileSystem(self.cluster.address).size("/log"), self.client.stat("/log").size)
        self.assertEqual([record.offset for record in self.client.follow("/copy", to_end=True)], offsets)

    def test_names_need_not_be_utf8(self):
        names = [b"\xff", b"\xed\xb2\x80", b"\xc0\x80", "\ufffd\U0001f480".encode(), b"\xc3\xa9\xe2\x82", b"caf\xe9"]
        contents = [name.hex().encode() for name in names]
        self.client.mkdir("/in")
        for name, content in zip(names, contents):
            self.client.put(b"/in/" + name, content)
        self.assertCountEqual([self.client.read(one.path) for one in self.client.scandir("/in")], contents)
        self.assertCountEqual(GfsFileSystem(self.cluster.address).cat("/in/*").values(), contents)
        with self.client.consume("/in", "python") as jobs:
            self.assertCountEqual([self.client.read(jobs.next(30).path) for _ in names], contents)
        self.assertCountEqual(self.javascript("names", "/in").split(), contents)

    def test_a_rename_event_has_both_exact_names(self):
        self.client.put(b"/old\xfe", b"content")
        self.client.rename(b"/old\xfe", b"/new\xff")
        with self.client.watch(start="beginning", kinds="file.renamed") as events:
            self.assertEqual(self.client.read(events.next(30).fields["target"]), b"content")
        self.javascript("renamed", "/")

    def test_workers_have_all_options(self):
        def blocking(path):
            with self.client.consume(path, "g", **OPTIONS) as jobs:
                taken = [jobs.next(30 * SLOW) for _ in range(2)]
                for job in taken:
                    jobs.done(job)
            return [job.data for job in taken]

        async def awaiting(path):
            async with self.asynchronous.consume(path, "g", **OPTIONS) as jobs:
                taken = [await jobs.next(30 * SLOW) for _ in range(2)]
                for job in taken:
                    await jobs.done(job)
            return [job.data for job in taken]

        workers = {"/python": blocking, "/asyncio": lambda path: asyncio.run(awaiting(path)),
                   "/cpp": lambda path: self.cpp("work", path).split(),
                   "/javascript": lambda path: self.javascript("work", path).split()}
        for path, work in workers.items():
            with self.subTest(path):
                names = ("a.txt", "tmp.jpg", "tmp/b.jpg", "c.JPG")
                self.client.put_many({f"{path}/{name}": name.encode() for name in names}, parents=True)
                self.append(f"{path}/d.png", b"appended")
                self.assertCountEqual(work(path), [b"c.JPG", b"appended"])
                wait_for("the removals", lambda: self.client.listdir(path) == ["a.txt", "tmp", "tmp.jpg"])

    def test_invalid_options_are_refused(self):
        self.client.mkdir("/in")
        many = list(map(str, range(33)))
        for name, value in (("settle", 0.9), ("settle", 86_401), ("match", many), ("exclude", many), ("exclude", ""),
                            ("match", ["a", ""]), ("exclude", "a/b")):
            with self.subTest(name, value=value), self.assertRaisesRegex(gfs.Error, "settle time|pattern"):
                self.client.consume("/in", "g", **{name: value})
        self.assertRaises(ValueError, self.client.consume, "/in", "g", match=[])
        self.client.append("/queue", b"record")
        for name, value in OPTIONS.items():
            with self.subTest(f"{name} on a file"), self.assertRaises(gfs.Error):
                self.client.consume("/queue", "g", **{name: value})


if __name__ == "__main__":
    main()
