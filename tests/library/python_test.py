"""The Python package, installed with pip from git and used with a real cluster. The manual's program runs verbatim."""

import asyncio
import contextlib
import copy
import csv
import gc
import inspect
import io
import json
import multiprocessing
import os
import pickle
import shutil
import select
import signal
import site
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path, PurePosixPath

from manual_programs import MANUAL, PRINTS, source_of

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import BIN, SOURCE, Cluster, main, wait_for  # noqa: E402

LIBRARY = Path(BIN).parent.resolve() / "lib"
NO_SOURCES = shutil.ignore_patterns("__pycache__", "build", "*.egg-info")  # other tests write there meanwhile
work = python = None  # the folder of this test, and the interpreter that has the package


def run(*command, check=True, **more):
    """Runs a command without this test's own environment variables, and returns its output."""
    clean = {name: value for name, value in os.environ.items() if name not in ("GFS_LIBRARY", "PYTHONPATH")}
    done = subprocess.run(list(map(str, command)), cwd=work, env=clean | more, text=True, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300)
    if check and done.returncode != 0:
        raise AssertionError(f"{command} ended with {done.returncode}:\n{done.stdout}")
    return done.stdout


def install():
    """Installs the package from a temporary repository, which includes uncommitted changes."""
    repository = work / "repository"
    shutil.copytree(Path(SOURCE) / "client_cli/python", repository / "client_cli/python", ignore=NO_SOURCES)
    git = ["git", "-C", repository, "-c", "user.name=test", "-c", "user.email=test@example.org"]
    run("git", "init", "--quiet", repository)
    run(*git, "add", ".")
    run(*git, "commit", "--quiet", "--message", "The package")
    run(sys.executable, "-m", "venv", "--system-site-packages", work / "env")
    run(python, "-m", "pip", "install", "--no-build-isolation", "--no-index",
        f"git+file://{repository}#subdirectory=client_cli/python")


def setUpModule():
    global work, python, cluster, client, gfs
    work = Path(tempfile.mkdtemp(prefix="gfs-python-"))
    python = work / "env/bin/python"
    unittest.addModuleCleanup(shutil.rmtree, work)
    install()
    cluster = Cluster().format_and_start()
    unittest.addModuleCleanup(cluster.close)
    os.environ.update(GFS_LIBRARY=str(LIBRARY / "libgfs.so.1"), GFS_MASTER=cluster.address)
    site.addsitedir(str(next((work / "env/lib").glob("python*/site-packages"))))
    import gfs
    client = gfs.Client()


class Installed(unittest.TestCase):

    def test_program_of_the_manual(self):
        program = work / "program.py"
        program.write_text(source_of("python"))
        self.assertEqual(run(python, program, LD_LIBRARY_PATH=str(LIBRARY)).splitlines(), PRINTS["python"])
        run("mypy", "--strict", "--python-executable", python, program)

    def test_asyncio_program_of_the_manual(self):
        program = work / "asyncio_program.py"
        program.write_text(source_of("python", MANUAL.with_name("python.md")))
        self.assertEqual(run(python, program, LD_LIBRARY_PATH=str(LIBRARY)), "order 0\norder 1\norder 2\n")
        run("mypy", "--strict", "--python-executable", python, program)

    def test_missing_library_is_named(self):
        self.assertIn("Install the Debian package gfs", run(python, "-c", "import gfs; gfs.Client()", check=False))

    def test_files_that_are_never_closed_are_flushed(self):
        program = """if True:
            import gfs, threading
            def hold(file): threading.Event().wait()
            file = gfs.Client().open("/held", "a")
            file.write("held by a daemon thread")
            threading.Thread(target=hold, args=[file], daemon=True).start()
        """
        self.assertEqual(run(python, "-c", program, LD_LIBRARY_PATH=str(LIBRARY)), "")
        self.assertEqual(client.read("/held"), b"held by a daemon thread")
        cycle = [client.open("/cycle", "a")]
        cycle[0].write("in a cycle")
        cycle.append(cycle)
        del cycle
        gc.collect()
        self.assertEqual(client.read("/cycle"), b"in a cycle")

    def test_subscriber_example(self):
        client.mkdir("/subscribed")
        client.set_cursor("example", "now")
        client.append("/subscribed/log", b"hello")
        client.sync_appends("/subscribed/log")
        command = python, Path(SOURCE) / "examples/subscriber.py", "--cursor=example", "--silence=0.3", "/subscribed"
        lines = [json.loads(line) for line in run(*command, LD_LIBRARY_PATH=str(LIBRARY)).splitlines()]
        self.assertEqual(lines[0]["event"]["kind"], "file.created")
        self.assertEqual([line["record"] for line in lines if "record" in line], ["hello"])
        self.assertNotIn("file.created", run(*command, LD_LIBRARY_PATH=str(LIBRARY)))

    def test_exit_is_silent_whatever_is_open(self):
        program = """if True:
            import gfs, threading
            client = gfs.Client()
            client.append("/exit", b"x")
            streams = [client.follow("/exit", 17), client.consume("/exit", "g"), client.watch()]
            file = client.open("/late", "w")
            file.write("written at the exit")
            class Cycle: pass
            cycle = Cycle()
            cycle.members = cycle, client.open("/exit", "rb"), gfs.Client().watch()
        """
        busy = """
            def forever(call):
                while True: call()
            for call in client.listdir, streams[0].next, lambda: client.append("/exit", b"x"):
                threading.Thread(target=forever, args=[call], daemon=True).start()
        """
        self.assertEqual(run(python, "-c", program, LD_LIBRARY_PATH=str(LIBRARY)), "")
        self.assertEqual(client.read("/late"), b"written at the exit")
        for _ in range(5):
            self.assertEqual(run(python, "-c", program + busy, LD_LIBRARY_PATH=str(LIBRARY)), "")


class Example(unittest.TestCase):
    """The small client in examples/python, which knows the protocol only."""

    def test_threads_share_a_client(self):
        shutil.copytree(Path(SOURCE) / "examples/python", work / "source", ignore=NO_SOURCES)
        run(python, "-m", "pip", "install", "--no-build-isolation", "--no-deps", "--target", work / "example",
            work / "source")
        sys.path.append(str(work / "example"))
        from gfs_client import Client

        def make(i):
            small.make_directory(f"/example/{i}")
            return small.stat(f"/example/{i}")["path"]

        with Client(cluster.address) as small:
            with self.assertRaises(FileNotFoundError) as raised:
                small.stat("/none")
            copied = pickle.loads(pickle.dumps(raised.exception))
            self.assertEqual((type(copied), str(copied), copied.code),
                             (type(raised.exception), str(raised.exception), "not_found"))
            open_before = len(os.listdir("/proc/self/fd"))
            with ThreadPoolExecutor(8) as pool:
                self.assertEqual(list(pool.map(make, range(200))), [f"/example/{i}" for i in range(200)])
            wait_for("the threads' connections to close", lambda: len(os.listdir("/proc/self/fd")) < open_before + 8)


@contextlib.contextmanager
def silent_servers():
    servers = [server.process for server in cluster.chunkservers]
    try:
        for server in servers:
            server.send_signal(signal.SIGSTOP)
        yield
    finally:
        for server in servers:
            server.send_signal(signal.SIGCONT)


class Calls(unittest.TestCase):

    def setUp(self):
        self.folder = "/" + self.id().rsplit(".", 1)[1]
        client.mkdir(self.folder)
        self.path = self.folder + "/file"

    def interrupted(self, call):
        """Seconds until Ctrl+C ends the call."""
        begin = time.monotonic() + 0.2
        threading.Timer(0.2, os.kill, (os.getpid(), signal.SIGINT)).start()
        with self.assertRaises(KeyboardInterrupt):
            call()
        return time.monotonic() - begin

    def test_metrics_count_its_own_work(self):
        with gfs.Client() as own:
            own.append(f"{self.folder}/log", b"one")
            self.assertIn('gfs_client_op_duration_seconds_count{op="append",code="ok"} 1\n', own.metrics())

    def test_names(self):
        client.mkdir(f"{self.folder}/a/b")
        client.put(f"{self.folder}/a/ü", b"12345")
        self.assertEqual(client.listdir(PurePosixPath(self.folder, "a")), ["b", "ü"])
        info = client.stat(f"{self.folder}/a/ü".encode())
        self.assertEqual((info.name, info.size, info.is_file(), info.is_dir(), info.mode), ("ü", 5, True, False, None))
        self.assertLess(abs(info.mtime - time.time()), 60)
        self.assertEqual(client.scandir(f"{self.folder}/a")[1], info)
        self.assertEqual(list(client.walk(self.folder)),
                         [(self.folder, ["a"], []), (f"{self.folder}/a", ["b"], ["ü"]), (f"{self.folder}/a/b", [], [])])
        client.rename(f"{self.folder}/a/ü", self.path)
        self.assertEqual([client.exists(f"{self.folder}/a/ü"), client.exists(self.path)], [False, True])
        self.assertFalse(client.exists(self.path + "/below"))
        with self.assertRaises(NotADirectoryError):
            client.listdir(self.path)
        cluster.cli("ln", "-s", self.folder + "/a", self.folder + "/link")
        self.assertEqual(client.listdir(self.folder + "/link/"), ["b"])
        with self.assertRaises(OSError) as raised:
            client.remove(self.folder)
        self.assertEqual(raised.exception.code, "not_empty")
        client.remove(self.path)
        client.remove_tree(self.folder)
        self.assertFalse(client.exists(self.folder))

    def test_links_and_attributes(self):
        link = self.folder + "/link"
        client.symlink("file", link)
        self.assertEqual((client.exists(link), client.exists(link, follow_symlinks=True)), (True, False))
        client.put(self.path, b"123456")
        client.chmod(link, 0o640)
        client.chown(link, gid=7)
        client.utime(link, 1_000_000_000.5)
        client.utime(link, ns=5, follow_symlinks=False)
        info = client.stat(link, follow_symlinks=True)
        self.assertEqual((info.size, info.mode, info.uid, info.gid, info.mtime), (6, 0o640, None, 7, 1_000_000_000.5))
        self.assertEqual((client.readlink(link), client.stat(link).mtime_ns), ("file", 5))
        client.mkdir(self.folder + "/a/b", exist_ok=False)
        client.mkdir(self.folder + "/a/b", parents=False)
        for wrong, call in [
            (FileExistsError, lambda: client.mkdir(self.folder + "/a", exist_ok=False)),
            (FileExistsError, lambda: client.mkdir(self.path, parents=False)),
            (FileNotFoundError, lambda: client.mkdir(self.folder + "/b/c", parents=False)),
            (FileExistsError, lambda: client.rename(link, self.path, replace=False)),
            (NotADirectoryError, lambda: client.rmdir(self.path)),
        ]:
            with self.subTest(wrong=wrong), self.assertRaises(wrong):
                call()
        client.rmdir(self.folder + "/a/b")
        self.assertEqual(client.listdir(self.folder + "/a"), [])

    def test_open_file_stays_the_same_file_after_a_rename(self):
        client.put(self.path, b"the old log")
        with client.open(self.path, "r+b") as file:
            client.rename(self.path, self.path + ".1")
            client.put(self.path, b"a new file")
            file.truncate(3)
            self.assertEqual((file.stat().size, file.stat().inode), (3, client.stat(self.path + ".1").inode))
        self.assertEqual((client.read(self.path), client.read(self.path + ".1")), (b"a new file", b"the"))

    def test_line_buffering(self):
        with client.open(self.path, "a", buffering=1) as file:
            print("a line", file=file)
            self.assertEqual(client.read(self.path), b"a line\n")

    def test_trees(self):
        local = work / "tree"
        client.put_many({f"{self.folder}/a/b/{i}": b"%d" % i for i in range(3)}, parents=True)
        self.assertEqual(client.download(self.folder + "/a", local), gfs.Totals(3, 3, 0, 0, 0))
        (local / "b/0").unlink()
        (local / "link").symlink_to("b")
        totals = client.upload(local, self.folder + "/a", update=True, delete=True)
        self.assertEqual((totals.files, totals.unchanged, totals.deleted), (1, 2, 1))
        client.copy(self.folder + "/a", self.folder + "/copy")
        self.assertEqual(client.listdir(self.folder + "/copy/link"), ["1", "2"])
        with self.assertRaises(FileExistsError):
            client.put_many([(self.folder + "/a/b/1", b"new"), (self.path, local / "b/2")], replace=False)
        self.assertEqual((client.read(self.folder + "/a/b/1"), client.read(self.path)), (b"1", b"2"))
        client.put_many([(self.path, bytes(2 << 20)), (self.path, b"last")])
        self.assertEqual(client.read(self.path), b"last")

    def test_an_update_finds_a_write_that_kept_the_size_and_time(self):
        local = work / "updated"
        for data in (b"old", b"new"):
            client.put(self.path, data)
            client.utime(self.path, 1000)
            for copied in (1, 0):
                self.assertEqual(client.download(self.path, local, update=True).files, copied)
                self.assertEqual(client.copy(self.path, self.path + ".copy", update=True).files, copied)
            self.assertEqual((local.read_bytes(), client.read(self.path + ".copy")), (data, data))

    def test_snapshots_policies_and_status(self):
        client.set_policy(self.folder, replicas=2, trash=90, quota_files=10, ack="primary")
        client.set_policy(self.folder, ack=None)
        client.put(self.path, b"data")
        policy = client.get_policy(self.folder)
        self.assertEqual(policy.own, gfs.Policy(2, None, None, 90, 10, None, None, None))
        self.assertEqual((policy.effective.ack, policy.files), ("all", 1))
        (chunk, ) = client.chunks(self.path)
        self.assertEqual((chunk.offset, [one.state for one in chunk.replicas]), (0, ["ok", "ok"]))
        client.create_snapshot(self.folder, "python")
        self.assertEqual([(one.name, one.source, one.files) for one in client.snapshots()],
                         [("python", self.folder, 1)])
        self.assertEqual(client.read("/.snapshots/python/file"), b"data")
        client.remove_snapshot("python")
        self.assertEqual(client.snapshots(), [])
        status = client.status()
        self.assertEqual((status.id, status.chunk_size), (cluster.status()["cluster"], 64 << 20))
        self.assertTrue(0 < status.free <= status.capacity)

    def test_finalizer_may_call_while_a_result_is_read(self):
        client.put_many({f"{self.folder}/{i:03}": b"" for i in range(300)})

        class Garbage:
            def __del__(self):
                client.listdir("/")

        def list_with_garbage():
            gc.collect()
            garbage = Garbage()
            garbage.cycle = garbage
            del garbage
            return client.listdir(self.folder)

        self.addCleanup(gc.set_threshold, *gc.get_threshold())
        gc.set_threshold(200)
        with ThreadPoolExecutor(1) as pool:
            self.assertEqual(pool.submit(list_with_garbage).result(), [f"{i:03}" for i in range(300)])

    def test_bytes(self):
        data = os.urandom(3_000_000)
        self.assertEqual(client.put(self.path, bytearray(data)), len(data))
        self.assertEqual(client.read(self.path), data)
        self.assertEqual(client.read(self.path, 2_999_990, 10**15), data[-10:])
        client.write(self.path, memoryview(b"xyz"), 1)
        self.assertEqual(client.read(self.path, 0, 5), data[:1] + b"xyz" + data[4:5])
        client.truncate(self.path, 2)
        self.assertEqual(client.read(self.path), data[:1] + b"x")
        cluster.cli("chmod", "640", self.path)
        cluster.cli("ln", "-s", self.path, self.folder + "/link")
        client.write(self.folder + "/link", b"all")
        self.assertEqual((client.read(self.path), client.stat(self.path).mode), (b"all", 0o640))

    def test_local_files(self):
        local = work / "local"
        local.write_bytes(os.urandom(20_000_000))
        client.put(self.path, local)
        client.get(self.path, work / "back")
        self.assertEqual((work / "back").read_bytes(), local.read_bytes())
        client.put(self.path, io.BytesIO(b"of an object"))
        client.get(self.path, target := io.BytesIO())
        self.assertEqual(target.getvalue(), b"of an object")
        self.assertEqual([one.name for one in work.glob(".gfs*")], [])

    def test_file_objects_of_the_standard_library(self):
        large = {"a": os.urandom(3_000_000)}
        with client.open(self.path, "wb") as file:
            pickle.dump(large, file)
        with client.open(self.path, "rb") as file:
            self.assertEqual(pickle.load(file), large)
        with client.open(self.path, "w") as file:
            json.dump({"ü": 1}, file, ensure_ascii=False)
        self.assertEqual(json.load(client.open(self.path)), {"ü": 1})
        with client.open(self.path, "w", newline="") as file:
            csv.writer(file).writerow([1, "two\nlines"])
        self.assertEqual(list(csv.reader(client.open(self.path, newline=""))), [["1", "two\nlines"]])
        with client.open(self.path, "wb") as file, zipfile.ZipFile(file, "w") as archive:
            for i in range(3):
                archive.writestr(str(i), large["a"][:i * 1_000_000])
        with client.open(self.path, "r+b") as file, zipfile.ZipFile(file, "a") as archive:
            archive.writestr("more", b"")
        with client.open(self.path, "rb") as file, zipfile.ZipFile(file) as archive:
            self.assertEqual((archive.testzip(), archive.namelist()), (None, ["0", "1", "2", "more"]))
            shutil.copyfileobj(archive.open("2"), copied := io.BytesIO())
        self.assertEqual(copied.getvalue(), large["a"][:2_000_000])

    def test_replaced_file_appears_when_it_is_complete(self):
        client.put(self.path, b"old")
        with client.open(self.path, "w") as file:
            file.write("new")
            file.flush()
            self.assertEqual(client.read(self.path), b"old")
        self.assertEqual(client.read(self.path), b"new")
        for mode, buffering, half in (("w", -1, "half"), ("wb", -1, b"half"), ("w+b", -1, b"half"), ("wb", 0, b"half")):
            with self.assertRaises(ZeroDivisionError), client.open(self.path, mode, buffering) as file:
                file.write(half * 1_000_000)
                1 / 0
            self.assertEqual(client.read(self.path), b"new")
        client.open(self.path, "w")  # forgotten, as if Ctrl+C came before its `with` block
        self.assertEqual(client.read(self.path), b"new")
        client.open(self.path, "w").close()
        self.assertEqual(client.read(self.path), b"")

    def test_replaced_file_stays_until_all_is_written(self):
        client.put(self.path, b"old")
        file, second = (gfs.Client(timeout=3).open(self.path, "w") for _ in range(2))
        file.write("new")
        second.write("x" * 300_000)  # a small file would stay in memory until it is closed
        second.flush()
        second.write("second")
        with silent_servers():
            with self.assertRaises(OSError):
                file.close()
            with self.assertRaises(OSError):
                second.flush()
        self.assertEqual(client.read(self.path), b"old")
        second.close()
        self.assertEqual(client.read(self.path), b"x" * 300_000 + b"second")

    def test_end_of_a_file_after_an_exception(self):
        impatient = gfs.Client(timeout=3)
        file = impatient.open(self.path, "wb", 0)
        with silent_servers():
            with self.assertRaises(ZeroDivisionError), impatient.open(self.path, "w") as discarded:
                discarded.write("nobody needs this")
                1 / 0
            self.assertLess(self.interrupted(lambda: file.write(b"lost" * 100_000)), 2)  # too large to stay in memory
            with self.assertRaises(OSError):
                file.close()

    def test_replaced_file_keeps_mode_and_links(self):
        client.put(self.path, b"old")
        cluster.cli("chmod", "640", self.path)
        impatient = gfs.Client(timeout=1)
        impatient.listdir()
        cluster.master.process.send_signal(signal.SIGSTOP)  # the first request times out, and its retry succeeds
        threading.Timer(1.5, cluster.master.process.send_signal, [signal.SIGCONT]).start()
        with self.assertRaises(OSError):
            impatient.put(self.path, b"new")
        self.assertEqual(client.stat(self.path).mode, 0o640)
        cluster.cli("ln", "-s", "file2", self.folder + "/link")
        client.put(self.folder + "/link", b"behind the link")
        self.assertEqual(client.read(self.folder + "/file2"), b"behind the link")

    def test_modes(self):
        with client.open(self.path, "x") as file:
            file.write("one\n")
            file.flush()
            self.assertEqual(client.read(self.path), b"one\n")
        with self.assertRaises(FileExistsError):
            client.open(self.path, "x")
        with client.open(self.path, "a") as file:
            file.write("two\n")
            file.sync()
            self.assertEqual(client.read(self.path), b"one\ntwo\n")
        with client.open(self.path, "r+") as file:
            self.assertEqual(file.readlines(), ["one\n", "two\n"])
            file.seek(0)
            file.write("ONE")
            file.truncate()
        self.assertEqual(client.read(self.path), b"ONE")
        with client.open(self.path, "w+b") as file:
            file.write(b"0123456789")
            file.seek(3)
            self.assertEqual((file.read(2), file.truncate(4), file.seek(0, 2)), (b"34", 4, 4))
            file.truncate(6)
        self.assertEqual(client.read(self.path), b"0123\0\0")
        with client.open(self.path, "rb") as file:
            self.assertNotIsInstance(file, (io.BufferedReader, io.BufferedWriter))  # numpy would want its descriptor
            with self.assertRaises(io.UnsupportedOperation):
                file.write(b"")
            self.assertEqual((file.readable(), file.writable(), file.peek(1), file.read1(2)),
                             (True, False, b"0123\0\0", b"01"))
        with client.open(self.path, "rb", buffering=0) as file:
            buffer = bytearray(3)
            self.assertEqual((file.seek(-5, 2), file.readinto(buffer), buffer, file.tell()), (1, 3, b"123", 4))
            with self.assertRaises(io.UnsupportedOperation):
                file.write(b"")
        with self.assertRaises(ValueError):
            file.read()

    def test_bad_input_is_refused_at_once(self):
        client.put(self.path, b"")
        for wrong, call in [
            (ValueError, lambda: client.open(self.path, "rw")),
            (ValueError, lambda: client.open(self.path, "rb", encoding="utf-8")),
            (ValueError, lambda: client.read(self.path + "\0")),
            (ValueError, lambda: client.read("relative")),
            (ValueError, lambda: client.read(self.path, -1)),
            (ValueError, lambda: client.truncate(self.path, -1)),
            (ValueError, lambda: client.follow(self.path, 1 << 64)),
            (ValueError, lambda: client.consume(self.path, "")),
            (ValueError, lambda: client.consume(self.path, "g", delay=-1)),
            (ValueError, lambda: client.consume(self.path, "g", max_tries=3)),
            (ValueError, lambda: client.watch(start="yesterday")),
            (ValueError, lambda: client.watch(kinds=[])),
            (ValueError, lambda: client.append(self.path, b"", writer="me")),
            (ValueError, lambda: client.append(self.path, b"", writer="me", sequence=1)),
            (ValueError, lambda: client.open(self.path, "r+", incomplete=True)),
            (TypeError, lambda: client.open(self.path, gapless=True)),
            (ValueError, lambda: client.chmod(self.path, -1)),
            (ValueError, lambda: client.set_policy(self.path, replicas=-2)),
            (ValueError, lambda: client.set_policy(self.path, ack="some")),
            (TypeError, lambda: client.put_many({self.path: "text"})),
            (ValueError, lambda: gfs.Client("http://127.0.0.1")),
            (ValueError, lambda: gfs.Client("")),
            (ValueError, lambda: gfs.Client(timeout=0)),
            (TypeError, lambda: client.read(5)),
            (TypeError, lambda: client.read(self.path, b"1")),
            (TypeError, lambda: client.write(self.path, 0, b"the other way round")),
            (TypeError, lambda: client.get(self.path, None)),
            (TypeError, lambda: client.put(self.path, "text")),
            (TypeError, lambda: client.put(self.path, io.StringIO("text"))),
            (TypeError, lambda: client.append(self.path, "text")),
            (IsADirectoryError, lambda: client.open(self.folder, "w")),
            (IsADirectoryError, lambda: client.get(self.path, work)),
            (FileNotFoundError, lambda: client.open(self.folder + "/none/file", "w")),
            (FileNotFoundError, lambda: client.follow(self.folder + "/none")),
        ]:
            with self.subTest(wrong=wrong), self.assertRaises(wrong) as raised:
                call()
            self.assertTrue(str(raised.exception))
        self.assertEqual(client.read(self.path), b"")

    def test_errors_travel(self):
        with self.assertRaises(gfs.Error) as raised:
            client.read("/none")
        for error in (raised.exception, pickle.loads(pickle.dumps(raised.exception)), copy.copy(raised.exception)):
            self.assertIsInstance(error, FileNotFoundError)
            self.assertEqual((error.code, error.outcome, error.may_have_happened, str(error)),
                             ("not_found", "did_not_happen", False, "open /none: /none does not exist"))
            self.assertIn(cluster.address, error.reasons[0].server)
        with self.assertRaises(ConnectionError):
            gfs.Client("127.0.0.1:1", timeout=0.2).listdir()

    def test_threads_share_a_client(self):
        with ThreadPoolExecutor(8) as pool:
            offsets = list(pool.map(lambda i: client.append(self.path, b"%d" % i), range(200)))
            read = list(pool.map(lambda offset: client.follow(self.path, offset).next().data, offsets[:20]))
        self.assertEqual(read, [b"%d" % i for i in range(20)])

    def test_follow(self):
        first = [client.append(self.path, b"%d" % i) for i in range(3)]
        with client.follow(self.path) as stream:
            records = [next(stream) for _ in first]
            self.assertEqual([(one.offset, bytes(one)) for one in records], list(zip(first, [b"0", b"1", b"2"])))
            self.assertIsNone(stream.next(0.1))
            threading.Timer(0.1, client.append, (self.path, b"later")).start()
            self.assertEqual(next(stream).data, b"later")
        self.assertEqual(list(stream), [])
        with client.follow(self.path, records[1].after) as stream:
            self.assertEqual(next(stream).data, b"2")
            client.truncate(self.path, 0)
            client.append(self.path, b"after the cut")
            while (record := next(stream)).data == b"later":
                pass
            self.assertEqual((record.data, record.cut), (b"after the cut", True))
            client.remove(self.path)
            self.assertEqual(list(stream), [])

    def test_an_exception_is_reported_as_a_failure_of_the_worker(self):
        program = """if True:
            import contextlib, gfs, sys
            gfs.library.functions()["again"] = lambda stream, message: print(name, message)
            for name, error in ("a", KeyboardInterrupt()), ("b", SystemExit(0)), ("c", SystemExit(1)), ("d", OSError()):
                with contextlib.suppress(BaseException), gfs.Client().consume(sys.argv[1], "g"):
                    raise error
            name, queue = "uncaught", gfs.Client().consume(sys.argv[1], "g")
            raise OSError()
        """
        output = run(python, "-uc", program, self.folder, check=False, LD_LIBRARY_PATH=str(LIBRARY))
        reported = {line.split()[0] for line in output.splitlines() if line.endswith(" None")}
        self.assertEqual(reported, {"c", "d", "uncaught"}, output)

    def test_queue(self):
        for i in range(4):
            client.append(self.path, b"%d" % i)
        with client.consume(self.path, "workers") as queue:
            for record in queue:
                self.assertEqual(record.tries, 1)
                if record.data == b"3":
                    break
                queue.done(record)
            queue.again(record)
            again = next(queue)
            self.assertEqual((again.data, again.tries), (b"3", 2))
            queue.done(again)
            queue.flush()
            with self.assertRaises(FileNotFoundError):
                queue.done(again)
        with client.consume(self.path, "workers") as queue:
            self.assertIsNone(queue.next(0.5))

    def test_a_link_does_not_hide_that_dead_letters_would_become_jobs(self):
        client.symlink(self.folder, link := self.folder + "-link")
        with self.assertRaisesRegex(gfs.Error, "could become a job"):
            client.consume(self.folder, "workers", settle=1, dead_letter=link + "/dead", max_tries=2)

    def test_dead_letters(self):
        dead = self.folder + "/dead"
        with client.consume(self.path, "workers", dead_letter=dead, max_tries=2, delay=0.01,
                            wait_for_file=True) as queue:
            offset = client.append(self.path, b"poison", writer="me", sequence=1, since=1)
            self.assertEqual(gfs.Client().append(self.path, b"poison", writer="me", sequence=1, since=1), offset)
            attempts = []
            for _ in range(2):
                attempts.append(next(queue))
                queue.again(attempts[-1])
            queue.flush()
        self.assertEqual([(one.tries, one.job) for one in attempts], [(1, attempts[0].job), (2, attempts[0].job)])
        self.assertEqual(len(attempts[0].job), 36)
        self.assertEqual([one.data for one in client.follow(dead, to_end=True)], [b"poison"])
        self.assertEqual([(one.name, one.pending) for one in client.groups() if one.path == self.path],
                         [("workers", 0)])
        client.remove_group(self.path, "workers")
        self.assertEqual([one for one in client.groups() if one.path == self.path], [])

    def test_past_events(self):
        def paths(*cursor, **options):
            with client.watch(self.folder, *cursor, kinds=["file.complete"], to_end=True, **options) as events:
                return {event.path[-1]: event.position for event in events}

        for name in "abc":
            client.put(f"{self.folder}/{name}", b"")
        positions = paths(start="beginning")
        self.assertEqual((list(positions), list(paths(start=positions["a"]))), (["a", "b", "c"], ["b", "c"]))
        client.set_cursor("past", positions["b"])
        self.assertEqual(list(paths("past", start="beginning")), ["c"])
        client.remove_cursor("past")
        self.assertNotIn("past", [one.name for one in client.cursors()])

    def test_watch(self):
        with client.watch(self.folder, cursor="python") as events:
            client.put(self.path, b"")
            created = next(event for event in events if event.kind == "file.created")
            self.assertEqual((created.path, created.fields["path"]), (self.path, self.path))
            events.done(created)
            client.remove(self.path)
        with client.watch(self.folder, cursor="python") as events:
            after = next(events).fields
            self.assertGreater((after["index"], after["sub"]), (created.fields["index"], created.fields["sub"]))

    def test_closing_ends_a_loop_on_another_thread(self):
        client.append(self.path, b"")
        stream = client.follow(self.path, client.stat(self.path).size)
        threading.Timer(0.1, stream.close).start()
        self.assertEqual(list(stream), [])

    def test_bytes_that_are_not_records_are_reported(self):
        client.put(self.path, b"a line\n")
        for stream in client.consume(self.path, "g"), client.follow(self.path), client.follow(self.path, to_end=True):
            with stream, self.assertLogs("gfs") as logs:
                wait_for("the warning", lambda: stream.next(0.01) or logs.output)
            self.assertRegex("".join(logs.output), "^WARNING.*skipped 7 bytes at offset 0 ")

    def test_a_stopped_worker_finishes_its_job(self):
        for data in b"running", b"waiting":
            client.append(self.path, data)
        with client.consume(self.path, "g") as jobs:
            self.addCleanup(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, lambda *_: jobs.stop()))
            for job in jobs:
                signal.raise_signal(signal.SIGTERM)
                jobs.done(job)
        jobs.stop()
        with client.consume(self.path, "g") as jobs:
            threading.Timer(0.5, jobs.stop).start()
            self.assertEqual([(job.data, job.tries) for job in jobs], [(b"waiting", 1)])

    def test_interrupt(self):
        client.append(self.path, b"")
        stream = client.follow(self.path, client.stat(self.path).size)
        self.assertLess(self.interrupted(lambda: next(stream)), 2)
        self.assertLess(self.interrupted(gfs.Client("127.0.0.1:1").listdir), 2)
        self.assertEqual(client.listdir(self.folder), ["file"])

    def test_asyncio(self):
        async def take(stream, to):
            async for record in stream:
                to.append(int(record.data))

        async def all_of_it():
            client.append(self.path, b"0")
            stream, got = client.follow(self.path), []
            tasks = [asyncio.create_task(take(stream, got)) for _ in range(2)]
            for i in range(1, 20):
                await asyncio.to_thread(client.append, self.path, b"%d" % i)
            while len(got) < 20:
                await asyncio.sleep(0.01)
            self.assertEqual(sorted(got), list(range(20)))
            tasks[0].cancel()
            stream.close()
            await asyncio.wait(tasks, timeout=10)
            self.assertEqual([one.cancelled() for one in tasks], [True, False])
            # Repeated cancellation loses no message.
            with client.follow(self.path) as stream:
                got = []
                while len(got) < 20:
                    try:
                        await asyncio.wait_for(take(stream, got), 0.002)
                    except asyncio.TimeoutError:
                        pass
            self.assertEqual(got, list(range(20)))

        asyncio.run(all_of_it())

    def test_other_processes(self):
        client.put(self.path, b"here")
        for method in ("fork", "spawn"):
            with self.subTest(method=method), multiprocessing.get_context(method).Pool(2) as pool:
                self.assertEqual(pool.map(client.read, [self.path] * 4), [b"here"] * 4)
        with client.open(self.path, "rb", 0) as file, client.watch(self.folder + "/quiet") as events:
            child = os.fork()
            if child == 0:
                said = []
                for call in (file.read, events.next):
                    try:
                        call()
                    except gfs.Error as error:
                        said.append("fork" in str(error))
                events.stop()
                events.close()
                os._exit(0 if said == [True, True] and client.read(self.path) == b"here" else 1)
            self.assertEqual(os.waitpid(child, 0)[1], 0)
            self.assertEqual(file.read(), b"here")
            self.assertEqual(select.select([events], [], [], 0)[0], [], "the parent's loop would spin")


class Asyncio(unittest.IsolatedAsyncioTestCase):

    async def asyncSetUp(self):
        self.folder = "/" + self.id().rsplit(".", 1)[1]
        self.path = self.folder + "/file"
        self.client = await self.enterAsyncContext(gfs.AsyncClient())
        await self.client.mkdir(self.folder)

    def test_both_clients_have_the_same_methods(self):
        def methods(kind):
            return {name: list(inspect.signature(method).parameters) for name, method in inspect.getmembers(kind)
                    if callable(method) and name[0] != "_" and name not in ("get", "open")}

        self.assertEqual(methods(gfs.AsyncClient), methods(gfs.Client))

    async def test_files(self):
        data = os.urandom(9_000_000)
        await self.client.put(self.path, data)
        self.assertEqual(await self.client.read(self.path), data)
        with self.assertRaises(ZeroDivisionError):
            async with self.client.open(self.path, "wb") as file:
                await file.write(b"half")
                1 / 0
        async with self.client.open(self.path, "r+b") as file:
            await self.client.rename(self.path, self.path + ".1")
            self.assertEqual(await file.read(2), data[:2])
            await file.truncate()
            await file.write(b"new")
            self.assertEqual(((await file.stat()).size, await file.pread(9, 1)), (5, data[1:2] + b"new"))
        file = await self.client.open(self.path + ".1", "ab")
        await file.write(b"!")
        self.assertEqual(await self.client.read(self.path + ".1", 2), b"new!")
        await file.close()
        with self.assertRaises(ValueError):
            await file.write(b"")
        with self.assertRaises(FileNotFoundError):
            await self.client.read(self.path)
        self.assertEqual([one async for one in self.client.walk(self.folder)], [(self.folder, [], ["file.1"])])

    async def test_records(self):
        records = [b"%d" % i for i in range(50)]
        await asyncio.gather(*(self.client.append(self.path, one) for one in records))
        self.assertEqual([one.data async for one in self.client.follow(self.path, to_end=True)], records)
        async with self.client.consume(self.path, "workers") as queue:
            await queue.again(await queue.next(), delay=0)
            seen = []
            while len(seen) < len(records):
                seen.append(await queue.next(30))
                await queue.done(seen[-1])
            await queue.flush()
            self.assertEqual([one.data for one in seen if one.tries == 2], [b"0"])
            self.assertIsNone(await queue.next(0.01))

    async def test_the_loop_runs_while_the_master_hangs(self):
        """Only the loop resumes the master, so a call that blocks the loop fails with its deadline."""
        async def despite_the_master(start):
            cluster.master.process.send_signal(signal.SIGSTOP)
            asyncio.get_running_loop().call_later(0.1, cluster.master.process.send_signal, signal.SIGCONT)
            return await start()

        self.addCleanup(cluster.master.process.send_signal, signal.SIGCONT)
        blocking = client.watch(self.folder, "blocking")
        events = await despite_the_master(lambda: self.client.watch(self.folder, "asyncio"))
        await despite_the_master(lambda: self.client.put(self.path, b""))
        event = await anext(events)
        await despite_the_master(lambda: events.done(event))
        await despite_the_master(events.close)
        event = await anext(blocking)
        await despite_the_master(lambda: blocking.done(event))
        later = await anext(blocking)
        blocking.done(later)  # as programs do that were written for a done() that blocks
        blocking.close()
        positions = {one.name: one.position for one in await self.client.cursors()}
        self.assertEqual((positions["asyncio"], positions["blocking"]), (event.position, later.position))

    async def test_error_of_a_done_that_is_not_awaited(self):
        client.append(self.path, b"")
        with client.consume(self.path, "workers") as queue:
            record = await anext(queue)
            queue.done(record)
            queue.done(record)
            with self.assertRaises(FileNotFoundError):
                await anext(queue)

    async def test_closing_waits_for_a_cancelled_write(self):
        file = await self.client.open(self.path, "xb")
        with silent_servers():
            with self.assertRaises(TimeoutError):
                await asyncio.wait_for(file.write(b"late"), 0.05)
            closing = asyncio.create_task(file.close())
            await asyncio.sleep(0.05)
        await closing
        self.assertEqual(await self.client.read(self.path), b"late")


if __name__ == "__main__":
    main()
