"""Append mode beside other writers, and files that a program never closes. javascript_test.py covers JavaScript."""

import asyncio
import codecs
import contextlib
import errno
import io
import os
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
import zipfile
from pathlib import Path

from source_package import SOURCE, Cluster, gfs, main

from gfs.files import PIECE
from gfs.filesystem import GfsFileSystem
from harness import SLOW

PRELUDE = """import asyncio, gfs, logging, os, signal, sys, threading
path, client = sys.argv[1], gfs.Client(timeout=float(sys.argv[2]))
def through_fsspec(mode):
    from gfs.filesystem import GfsFileSystem
    return GfsFileSystem().open(path, mode)
async def through_asyncio():
    await (await gfs.AsyncClient().open(path, "wb")).write(b"new")
"""
WAYS_TO_LEAVE = {
    "global": 'file = client.open(path, "w"); file.write("new")',
    "temporary": 'client.open(path, "wb").write(b"new")',
    "logging": 'logging.StreamHandler.terminator = ""; logging.basicConfig(stream=client.open(path, "w"), '
               'format="%(message)s"); logging.error("new")',
    "asyncio": "asyncio.run(through_asyncio())",
    "fsspec": 'through_fsspec("w").write("new")',
}
WORKERS = """import gfs, multiprocessing, sys, threading, time
path, method = sys.argv[1:]
kept = []
def leave(name, mode):
    kept.append(gfs.Client().open(name, mode))
    kept[-1].write("new")
def write_late(file):
    time.sleep(0.2)
    with file: file.write("new")
def work():
    for name, mode in (path, "w"), (f"{path}-{method}-w", "w"), (f"{path}-{method}-a", "a"): leave(name, mode)
    threading.Thread(target=write_late, args=[gfs.Client().open(f"{path}-{method}-thread", "w")]).start()
def failing_task():
    gfs.Client().open(path, "w").write("half")
    1 / 0
if __name__ == "__main__":
    context = multiprocessing.get_context(method)
    for target, arguments, status in (work, (), 0), (leave, (path + "-queue", "a"), 1):
        worker = context.Process(target=target, args=arguments)
        worker.start(); worker.join()
        assert worker.exitcode == status
    pool = context.Pool(1)
    pool.apply_async(failing_task); pool.close(); pool.join()
"""


def setUpModule():
    global cluster, client
    cluster = Cluster().format_and_start()
    unittest.addModuleCleanup(cluster.close)
    os.environ["GFS_MASTER"] = cluster.address
    client = gfs.Client()


def signal_servers(number):
    for server in cluster.chunkservers:
        server.process.send_signal(number)


class WithPath(unittest.TestCase):

    def setUp(self):
        self.path = "/" + self.id().rsplit(".", 1)[1]
        self.addCleanup(signal_servers, signal.SIGCONT)


class WholeReads(WithPath):

    def test_sizes_around_the_first_piece(self):
        async def read_with_asyncio():
            async with gfs.AsyncClient() as other:
                return await other.read(self.path)

        data = os.urandom(PIECE + 10)
        for size in 0, 1, PIECE, PIECE + 10:
            client.put(self.path, data[:size])
            self.assertTrue(client.read(self.path) == asyncio.run(read_with_asyncio()) == data[:size], size)
            self.assertTrue(client.read(self.path, 3) == data[3:size], size)


class LikeLocalFiles(WithPath):

    def test_a_seek_before_the_start_is_an_os_error(self):
        async def seek():
            async with gfs.AsyncClient() as other, other.open(self.path) as file:
                await file.seek(-3, os.SEEK_END)

        with client.open(self.path, "wb") as file:
            zipfile.ZipFile(file, "w").close()
        for open_file in client.open, GfsFileSystem().open:
            with open_file(self.path, "rb") as file:
                self.assertEqual(zipfile.ZipFile(file).namelist(), [])
        client.put(self.path, b"hi")
        with self.assertRaises(OSError) as raised:
            asyncio.run(seek())
        self.assertEqual(raised.exception.errno, errno.EINVAL)

    def test_a_download_keeps_holes(self):
        local = Path(self.enterContext(tempfile.TemporaryDirectory()), "sparse")
        client.write(self.path, b"x", 1 << 20)
        client.truncate(self.path, 2 << 20)
        self.assertEqual(client.get(self.path, local), 2 << 20)
        self.assertTrue(local.read_bytes() == client.read(self.path))
        self.assertLess(local.stat().st_blocks * 512, 1 << 19)


class FailedBlocks(WithPath):

    def test_a_wrapper_that_closes_the_file_replaces_nothing(self):
        client.put(self.path, b"old")
        wrappers = {io.TextIOWrapper: "half", codecs.getwriter("utf-8"): "half", contextlib.closing: b"half"}
        for wrap, data in wrappers.items():
            for buffering in -1, 0:
                with self.assertRaises(ZeroDivisionError), wrap(client.open(self.path, "wb", buffering)) as file:
                    file.write(data)
                    1 / 0
                self.assertEqual(client.read(self.path), b"old", wrap)

    def test_an_asynchronous_callback_replaces_nothing(self):
        async def fail():
            async with gfs.AsyncClient() as other, contextlib.AsyncExitStack() as stack:
                file = await other.open(self.path, "wb")
                stack.push_async_callback(file.close)
                await file.write(b"half")
                1 / 0

        client.put(self.path, b"old")
        self.assertRaises(ZeroDivisionError, asyncio.run, fail())
        self.assertEqual(client.read(self.path), b"old")

    def test_a_handler_can_store_a_file(self):
        def report():
            with io.TextIOWrapper(client.open(self.path, "wb")) as file:
                file.write("report")

        with self.assertRaises(ZeroDivisionError), contextlib.ExitStack() as stack:
            stack.callback(report)
            1 / 0
        self.assertEqual(client.read(self.path), b"report")
        file = client.open(self.path, "w")
        try:
            file.write("closed")
            1 / 0
        except ZeroDivisionError:
            file.close()
        self.assertEqual(client.read(self.path), b"closed")


class AppendMode(WithPath):

    def test_writers_lose_no_line(self):
        async def write_line(line):
            async with gfs.AsyncClient() as other, other.open(self.path, "ab") as file:
                cluster.cli("append", self.path, stdin=b"shell\n")
                await file.write(line)

        with client.open(self.path, "a+", buffering=1) as one, gfs.Client().open(self.path, "ab", 0) as two:
            for _ in range(2):
                one.write("one\n")
                two.write(b"two\n")
                asyncio.run(write_line(b"three\n"))
            self.assertEqual((one.seek(0), one.read()), (0, "one\ntwo\nshell\nthree\n" * 2))
            one.truncate(0)
            two.write(b"again")
            self.assertEqual((two.tell(), client.read(self.path)), (5, b"again"))

    def test_a_write_may_exceed_one_append(self):
        data = os.urandom(17 << 20)
        with client.open(self.path, "ab") as file:
            file.write(data)
        self.assertTrue(client.read(self.path) == data)

    def test_a_buffer_is_stored_once_after_errors_and_interrupts(self):
        with gfs.Client(timeout=2 * SLOW).open(self.path, "a") as file:
            print("one", file=file, flush=True)
            signal_servers(signal.SIGSTOP)
            self.assertRaises(gfs.Error, print, "two", file=file, flush=True)
            threading.Timer(0.2, os.kill, (os.getpid(), signal.SIGINT)).start()
            self.assertRaises(KeyboardInterrupt, print, "three", file=file, flush=True)
            signal_servers(signal.SIGCONT)
            print("four", file=file)
        self.assertEqual(client.read(self.path), b"one\ntwo\nthree\nfour\n")

    def test_a_copy_of_a_busy_log_ends(self):
        with client.open(self.path, "ab", 0) as log:
            log.write(b"line")
            self.assertEqual(client.get(self.path, log), 4)

    def test_a_file_takes_one_kind(self):
        client.append(self.path, b"job")
        with self.assertRaisesRegex(gfs.InvalidArgument, "holds records"), client.open(self.path, "a") as file:
            file.write("line")
        for command in ["append"], ["rappend", "--raw"]:
            done = cluster.cli(*command, self.path, stdin=b"line\n", check=False)
            self.assertEqual((done.returncode, b"holds records" in done.stderr), (2, True))
        self.assertEqual(client.stat(self.path).size, 19)
        client.create_snapshot(self.path, self.path + "-clone")
        client.truncate(self.path + "-clone", 0)
        self.assertEqual(cluster.cli("append", self.path + "-clone", stdin=b"line", check=False).returncode, 2)

    def test_another_client_can_store_the_result_of_a_job(self):
        client.append(self.path, b"job")
        other, results = gfs.Client(), self.path + "-results"
        with client.consume(self.path, "workers") as jobs:
            job = next(jobs)
            self.assertRaisesRegex(gfs.InvalidArgument, "since", other.append, results, b"", writer=job.job, sequence=1)
            self.assertEqual(other.append(results, b"result", writer=job.job, sequence=1, since=job.since), 0)
            self.assertEqual(client.append(results, b"result", writer=job.job, sequence=1), 0)


class LeftOpen(WithPath):

    def outcome(self, *command):
        """Returns the status and the file's content. The messages are in self.errors."""
        client.put(self.path, b"old")
        done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        signal_servers(signal.SIGCONT)
        self.errors = done.stderr
        return done.returncode, client.read(self.path)

    def python(self, *lines, timeout=30):
        return self.outcome(sys.executable, "-c", PRELUDE + "\n".join(lines), self.path, str(timeout))

    def test_the_status_decides(self):
        for way, program in WAYS_TO_LEAVE.items():
            with self.subTest(way):
                self.assertEqual(self.python(program), (0, b"new"), self.errors)
                self.assertEqual(self.python(program, "1 / 0" if way == "global" else "sys.exit(3)"),
                                 (1 if way == "global" else 3, b"old"), self.errors)
                self.assertIn(f"{self.path} was left open, and was not stored", self.errors)

    def test_c_and_cplusplus(self):
        program = Path(self.enterContext(tempfile.TemporaryDirectory()), "left_open")
        library = Path(os.environ["GFS_LIBRARY"]).resolve()
        subprocess.run(["c++", "-std=c++17", Path(__file__).with_name("left_open.cc"), "-o", program,
                        f"-I{SOURCE}/client_cli/c", library, f"-Wl,-rpath,{library.parent}"], check=True)
        for how, status, content in (("HANDLE", 0, b"new"), ("HANDLE", 3, b"old"), ("OBJECT", 0, b"new"),
                                     ("OBJECT", 3, b"old"), ("EXCEPTION", 0, b"old")):
            with self.subTest(how, status=status):
                self.assertEqual(self.outcome(program, self.path, how, str(status)), (status, content), self.errors)
        self.assertEqual(self.outcome(program, self.path, "HANDLER", "0")[0], 1)
        self.assertIn("lacks a write", self.errors)

    def test_a_lost_file_appears_at_once_if_it_replaces_nothing(self):
        client.open(self.path, "w").write("new")
        self.assertEqual(client.read(self.path), b"new")

    def test_a_wrapper_that_dies_leaves_the_decision_to_the_program(self):
        for open_file in client.open, GfsFileSystem().open:
            client.put(self.path, b"old")
            with self.assertRaises(ZeroDivisionError), open_file(self.path, "wb") as file:
                io.TextIOWrapper(file).write("half")
                1 / 0
            self.assertEqual(client.read(self.path), b"old")
            with open_file(self.path, "wb") as file:
                io.TextIOWrapper(file).write("block")
            self.assertEqual(client.read(self.path), b"block")
            file = open_file(self.path, "wb")
            io.TextIOWrapper(file).write("closed")
            file.close()
            self.assertEqual(client.read(self.path), b"closed")

    def test_the_newest_content_stays(self):
        self.assertEqual(self.python('for text in "123": client.open(path, "w").write(text)'), (0, b"3"))
        self.assertEqual(self.errors.count("RuntimeWarning"), 1, self.errors)
        self.assertEqual(self.python(WAYS_TO_LEAVE["global"], 'client.put(path, b"newer")'), (0, b"newer"))

    def test_a_file_that_was_written_meanwhile_stays(self):
        for change, content in (('with client.open(path, "a") as log: log.write(" row")', b"old row"),
                                ('log = client.open(path, "a"); log.write(" row")', b"old row"),
                                ('client.write(path, b"OLD", 0)', b"OLD")):
            with self.subTest(change):
                self.assertEqual(self.python(WAYS_TO_LEAVE["temporary"], change), (1, content), self.errors)
                self.assertIn("has changed meanwhile", self.errors)
        self.assertEqual(self.python('client.remove(path); client.append(path, b"job")', WAYS_TO_LEAVE["temporary"]),
                         (0, b"new"), self.errors)

    def test_a_thread_or_a_handled_exception_replaces_nothing(self):
        task = 'def task(name): file = client.open(name, "w"); file.write("half"); 1 / 0'
        for way in ("threading.Thread(target=task, args=[path]).start()",
                    'threading.Thread(target=lambda file: file.write("half"), args=[client.open(path, "w")]).start()',
                    "from concurrent.futures import ThreadPoolExecutor; kept = ThreadPoolExecutor().submit(task, path)",
                    "threading.Thread(target=asyncio.run, args=[through_asyncio()]).start()",
                    "try: task(path)\nexcept ZeroDivisionError: pass",
                    "try: task(path)\nexcept ZeroDivisionError as error: print(error)",
                    "import contextlib\nwith contextlib.suppress(ZeroDivisionError): task(path)"):
            with self.subTest(way):
                self.assertEqual(self.python(task, way), (0, b"old"), self.errors)
                self.assertIn("only its close can replace", self.errors)
        self.python(task, 'threading.Thread(target=task, args=[path + "-free"]).start()')
        self.assertEqual(client.read(self.path + "-free"), b"half")
        self.assertEqual(self.python("try: 1 / 0", "except ZeroDivisionError: " + WAYS_TO_LEAVE["temporary"]),
                         (0, b"new"), self.errors)

    def test_a_child_cannot_write_to_an_inherited_buffer(self):
        for opening, error in (('file = client.open(path, "a")', "opened before fork()"),
                               ('file = through_fsspec("a")', "closed file")):
            with self.subTest(opening):
                self.assertEqual(self.python(opening, 'file.write(" parent")',
                                             'if not os.fork(): file.write(" child"); sys.exit(0)',
                                             "assert os.wait()[1]"), (0, b"old parent"), self.errors)
                self.assertIn(error, self.errors)

    def test_an_unfinished_block_replaces_nothing(self):
        self.assertEqual(self.python('def write():', '    with client.open(path, "wb", 0) as file:',
                                     '        file.write(b"half"); written.set(); threading.Event().wait()',
                                     'written = threading.Event()',
                                     'threading.Thread(target=write, daemon=True).start(); written.wait()'),
                         (0, b"old"))
        self.assertIn("it may be incomplete", self.errors)
        self.assertEqual(self.python('with client.open(path, "w") as file: file.write("x"); sys.exit()'), (0, b"old"))
        self.assertIn("exits inside its `with` block", self.errors)

    def test_the_exit_of_a_child_stores_nothing(self):
        self.assertEqual(self.python(WAYS_TO_LEAVE["global"], "file.flush()", "if not os.fork(): sys.exit(0)",
                                     "os.wait(); sys.exit(3)"), (3, b"old"))

    def test_a_worker_stores_its_files_but_replaces_none(self):
        program = Path(self.enterContext(tempfile.TemporaryDirectory()), "workers.py")
        program.write_text(WORKERS)
        client.append(self.path + "-queue", b"job")
        for method in "fork", "spawn":
            with self.subTest(method):
                self.assertEqual(self.outcome(sys.executable, program, self.path, method), (0, b"old"), self.errors)
                self.assertEqual(self.errors.count(f"{self.path} was left open, and was not stored"), 2, self.errors)
                for name in "w", "a", "thread":
                    self.assertEqual(client.read(f"{self.path}-{method}-{name}"), b"new")

    def test_a_file_that_cannot_be_stored_fails_the_program(self):
        stop = "; ".join(f"os.kill({server.process.pid}, signal.SIGSTOP)" for server in cluster.chunkservers)
        self.assertEqual(self.python(WAYS_TO_LEAVE["global"], stop, timeout=SLOW)[0], 1)
        self.assertIn("was not stored", self.errors)
        client.append(self.path + "-queue", b"job")
        self.assertEqual(self.python('file = client.open(path + "-queue", "a"); file.write("line")')[0], 1)
        self.assertIn("holds records", self.errors)


if __name__ == "__main__":
    main()
