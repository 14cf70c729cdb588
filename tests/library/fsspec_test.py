"""gfs:// with the fsspec of the interpreter that runs this file: Debian 12's in scripts/test, and a current one in
scripts/campaign."""

import contextlib
import gzip
import os
import pickle
import tempfile
import unittest
import zipfile
from pathlib import Path
from unittest import mock

import fsspec
from source_package import Cluster, gfs, main

from gfs.filesystem import GfsFileSystem


def setUpModule():
    global cluster, fs
    cluster = Cluster().format_and_start()
    unittest.addModuleCleanup(cluster.close)
    os.environ["GFS_MASTER"] = cluster.address
    fsspec.register_implementation("gfs", GfsFileSystem, clobber=True)
    fs = fsspec.filesystem("gfs")


class Filesystem(unittest.TestCase):

    def setUp(self):
        self.top = "/" + self.id().rsplit(".", 1)[1]
        self.path = self.top + "/file"
        self.local = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def names(self, paths):
        return [path.removeprefix(self.top + "/") for path in paths]

    def test_urls(self):
        url = f"gfs://{cluster.address.removeprefix('tcp://')}{self.path}"
        with fsspec.open(url, "w") as file:
            file.write("one\ntwo\n")
        with fsspec.open("gfs://" + self.path, "rt") as file:
            self.assertEqual(list(file), ["one\n", "two\n"])
        self.assertEqual(fsspec.open(url).full_name, url)

    def test_large_files(self):
        data = os.urandom(9_000_000)
        (self.local / "up").write_bytes(data)
        fs.put(str(self.local / "up"), self.path)
        with self.assertRaises(FileExistsError):
            fs.put_file(str(self.local / "up"), self.path, mode="create")
        fs.cp(self.path, self.top + "/new/copy")
        fs.get(self.top + "/new/copy", str(self.local / "down"))
        self.assertEqual((self.local / "down").read_bytes(), data)
        with fs.open(self.path, block_size=1 << 16) as file:
            file.seek(-10, 2)
            self.assertEqual(file.read(), data[-10:])
        for start, end in ((1, 3), (-5, None), (-5, -2), (7, 2), (8_999_999, 10**10)):
            self.assertEqual(fs.cat_file(self.path, start, end), data[start:end])

    def test_small_files_share_chunks(self):
        (self.local / "empty").mkdir()
        (self.local / "full").mkdir()
        for i in range(50):
            (self.local / f"full/{i}").write_bytes(b"%d" % i)
        fs.put(str(self.local), self.top + "/put", recursive=True)
        fs.copy(self.top + "/put", self.top + "/copy", recursive=True)
        fs.pipe({f"{self.top}/pipe/full/{i}": b"%d" % i for i in range(50)})
        for way in ("put", "copy", "pipe"):
            paths = [f"{self.top}/{way}/full/{i}" for i in range(50)]
            self.assertEqual(fs.cat(paths), {path: b"%d" % i for i, path in enumerate(paths)})
            self.assertLess(len({fs.client.chunks(path)[0].handle for path in paths}), 5, way)
        self.assertTrue(fs.isdir(self.top + "/copy/empty"))
        grid = {f"{self.top}/grid/{row}/{column}": b"x" for row in range(3) for column in range(3)}
        fs.pipe(grid)  # the first file has the name of a directory, as in zarr
        self.assertEqual(len({fs.client.chunks(path)[0].handle for path in grid}), 1)

    def test_directories(self):
        with self.assertRaises(FileNotFoundError):
            GfsFileSystem(auto_mkdir=False).pipe(self.path, b"")
        fs.pipe(self.path, b"data")
        for wrong, call in [
            (NotADirectoryError, lambda: fs.rmdir(self.path)),
            (FileExistsError, lambda: fs.mkdir(self.top)),
            (FileExistsError, lambda: fs.pipe_file(self.path, b"", mode="create")),
            (FileNotFoundError, lambda: fs.mkdir(self.top + "/a/b", create_parents=False)),
            (FileNotFoundError, lambda: fs.open(self.top + "/a/b")),
            (FileNotFoundError, lambda: fs.mv(self.top + "/none", self.top + "/a/b")),
            (FileNotFoundError, lambda: fs.rm(self.top + "/none", recursive=True)),
        ]:
            with self.subTest(wrong=wrong), self.assertRaises(wrong):
                call()
        fs.touch(self.path, truncate=False)
        with mock.patch.object(fs, "exists", return_value=False):  # another client creates it just after the check
            fs.touch(self.path, truncate=False)
        self.assertEqual((fs.ls(self.top, detail=False), fs.cat(self.path)), ([self.path], b"data"))

    def test_moves(self):
        fs.pipe({f"{self.top}/{name}": b"" for name in ("a.csv", "b.csv", "c", "d/e")})
        fs.mv(self.top + "/*.csv", self.top + "/tables")
        fs.mv(self.top + "/c", self.top + "/d")
        fs.mv(self.top + "/d", self.top + "/new/d2", recursive=True)
        fs.mv(self.top + "/new", self.top + "/new")
        self.assertEqual(self.names(fs.find(self.top)), ["new/d2/c", "new/d2/e", "tables/a.csv", "tables/b.csv"])

    def test_moves_keep_every_file(self):
        fs.pipe({f"{self.top}/{name}": name.encode() for name in ("s/a/p", "s/b/p", "r[1]", "r1")})
        fs.mv(self.top + "/s/*/p", self.top + "/d/")
        fs.mv(self.top + "/r[1]", self.top + "/done")
        self.assertEqual(self.names(fs.find(self.top)), ["d/a/p", "d/b/p", "done", "r1"])

    def test_a_context_manager_of_the_program_may_keep_a_failed_file(self):
        @contextlib.contextmanager
        def report():
            file = fs.open(self.path, "wb")
            try:
                yield
            finally:
                file.write(b"failed")
                file.close()

        with self.assertRaises(ZeroDivisionError), report():
            1 / 0
        self.assertEqual(fs.cat(self.path), b"failed")

    def test_links_are_followed_except_by_rm(self):
        fs.pipe(self.top + "/data/table", b"1000 rows")
        for name, target in (("file", "../data/table"), ("directory", "../data"), ("dangling", "none"),
                             ("cycle", "."), ("loop", "loop")):
            fs.symlink(target, f"{self.top}/links/{name}")
        info = fs.info(self.top + "/links/file")
        self.assertEqual((info["type"], info["size"], info["destination"]), ("file", 9, "../data/table"))
        self.assertEqual([one["type"] for one in fs.ls(self.top + "/links")],
                         ["directory", "link", "directory", "file", "link"])
        self.assertEqual(self.names(fs.find(self.top + "/links")),
                         ["links/dangling", "links/directory/table", "links/file", "links/loop"])
        self.assertEqual([test(self.top + "/links/dangling") for test in (fs.exists, fs.lexists)], [False, True])
        with self.assertRaises(FileNotFoundError):
            fs.rm(self.top + "/links/*/table")
        fs.rm(self.top + "/links", recursive=True, maxdepth=5)
        self.assertEqual(self.names(fs.find(self.top)), ["data/table"])

    def test_outage_is_not_an_empty_directory(self):
        absent = GfsFileSystem("127.0.0.1:1", timeout=0.05)
        for call in (absent.exists, absent.isdir, absent.isfile, absent.find):
            with self.assertRaises(gfs.Error):
                call("/")

    def test_failed_write_keeps_the_file(self):
        url = "gfs://" + self.path
        fs.pipe(self.path, b"old")
        for half, open_file in ((b"half", lambda: fs.open(self.path, "wb")), ("half", lambda: fs.open(self.path, "w")),
                                (b"half", lambda: fs.open(self.path, "wb", compression="gzip")),
                                (b"half", lambda: fsspec.open(url, "w+b")), ("half", lambda: fsspec.open(url, "w")),
                                ("half", lambda: fsspec.open(url, "w", compression="gzip"))):
            with self.assertRaises(ZeroDivisionError), open_file() as file:
                file.write(half)
                1 / 0
            del file
            self.assertEqual(fs.cat(self.path), b"old")

    def test_other_exceptions_do_not_discard_a_file(self):
        class Reporter:
            def __enter__(self):
                pass

            def __exit__(_, *error):
                with fsspec.open("gfs://" + self.path, "w", compression="gzip") as report:
                    report.write("report")
                return True

        file = fs.open(self.path, "w")
        try:
            file.write("complete")
            raise EOFError
        except EOFError:
            file.close()
        self.assertEqual(fs.cat(self.path), b"complete")
        with Reporter():
            1 / 0
        self.assertEqual(gzip.decompress(fs.cat(self.path)), b"report")

    def test_appending(self):
        for line in ("1\n", "2\n"):
            with fs.open(self.path, "a", encoding="utf-8-sig") as file:
                file.write(line)
                file.flush()
                self.assertTrue(fs.cat(self.path).endswith(line.encode()))
        self.assertEqual(fs.cat(self.path), "1\n2\n".encode("utf-8-sig"))

    def test_readers_and_appenders_share_a_file(self):
        fs.pipe(self.path, b"0")
        with fs.open(self.path) as reader, fs.open(self.path, "ab") as one, fs.open(self.path, "ab") as two:
            self.assertEqual(reader.read(), b"0")
            for number, file in enumerate((one, two, one), 1):
                file.write(b"%d" % number)
                file.flush()
            self.assertEqual(reader.read(), b"123")

    def test_a_half_written_file_replaces_no_download(self):
        local = self.local / "copy"
        local.write_bytes(b"good")
        with fs.open(self.path, "xb") as file:
            file.write(b"half")
            file.flush()
            self.assertRaises(gfs.Error, fs.get, self.path, str(local))
            self.assertEqual(local.read_bytes(), b"good")
            fs.get(self.path, str(local), incomplete=True)
            self.assertEqual(local.read_bytes(), b"half")

    def test_files_are_seekable_in_every_mode(self):
        for mode, name in (("wb", "a"), ("r+b", "b")):
            with fs.open(self.path, mode) as file, zipfile.ZipFile(file, "w" if mode == "wb" else "a") as archive:
                archive.writestr(name, name)
        with fs.open(self.path) as file, zipfile.ZipFile(file) as archive:
            self.assertEqual((archive.testzip(), archive.namelist()), (None, ["a", "b"]))

    def test_transactions(self):
        with fs.transaction:
            fs.pipe({self.path: b"piped"})
            with fs.open(self.path + "2", "w") as file:
                file.write("written")
            self.assertEqual(fs.ls(self.top), [])
        with self.assertRaises(ZeroDivisionError), fs.transaction:
            fs.pipe(self.path, b"discarded")
            1 / 0
        self.assertEqual(list(fs.cat(self.path + "*").values()), [b"piped", b"written"])

    def test_open_files_are_pickled_and_cached(self):
        fs.pipe(self.path, b"data")
        with fsspec.open("blockcache::gfs://" + self.path, blockcache={"cache_storage": str(self.local)}) as file:
            self.assertEqual(file.read(), b"data")
        with fs.open(self.path, size=2) as file:
            file.seek(1)
            pickled = pickle.dumps(file)
            self.assertEqual(pickle.loads(pickled).read(), b"ata")
            fs.pipe(self.path, b"another file")
            self.assertEqual((file.read(), file.details["size"]), (b"ata", 4))
        with self.assertRaisesRegex(gfs.Error, "was replaced"):
            pickle.loads(pickled)


if __name__ == "__main__":
    main()
