"""Programs on two mounts take turns on files that stay open, so each kernel has a size that is out of date."""

import fcntl
import mmap
import os
import signal
import sqlite3
import subprocess
import sys
import time
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from random import Random

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main, wait_for  # noqa: E402

FAIL_MAPPED_WRITE = """
import contextlib, mmap, os, resource, sys, time
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
file = os.open(sys.argv[1], os.O_RDWR)
pages = mmap.mmap(file, 0)
pages[:] = b"new"
with contextlib.suppress(OSError):
    os.pwrite(file, b"x", 100 << 20)
while pages[:] == b"new":  # until the kernel has dropped the page
    time.sleep(0.1)
    with contextlib.suppress(OSError), open(sys.argv[1]) as other:
        other.read()
"""
APPEND_LINES = """
import os, sys, time
log = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND | os.O_CREAT)
print(flush=True)
while os.write(log, b"x" * 999 + b"\\n"):
    time.sleep(0.005)
"""
SYNC_MAPPED_PAGES = """
import mmap, os, sys
pages = mmap.mmap(os.open(sys.argv[1], os.O_RDWR), 8 << 20, offset=32 << 20)
pages[:] = b"m" * len(pages)
print(flush=True)
input()
pages.flush()
"""


@contextmanager
def locked(descriptor):
    fcntl.flock(descriptor, fcntl.LOCK_EX)
    yield
    fcntl.flock(descriptor, fcntl.LOCK_UN)


class TwoMounts(ClusterTest):
    masters = 1

    def setUp(self):
        super().setUp()
        self.tops = [self.enterContext(mounts.Mount(self.cluster)).path for _ in range(2)]

    def open_on_both(self, name):
        return [self.enterContext(open(os.open(f"{top}/{name}", os.O_RDWR | os.O_CREAT))).fileno() for top in self.tops]

    def take_turns(self, files, locks):
        random, expected = Random(1), b""
        for turn in range(60):
            file = files[turn % 2]
            with locked(locks[turn % 2]):
                self.assertEqual(os.lseek(file, 0, os.SEEK_END), len(expected), turn)
                record = random.randbytes(random.choice((4, 5000)))
                os.write(file, record)
                expected += record
                if random.random() < 0.2:
                    expected = expected[:len(expected) // 3]
                    os.ftruncate(file, len(expected))
                self.assertEqual(os.pread(file, 1 << 20, 0), expected, turn)

    def test_a_wal_database_is_open_on_one_mount_at_a_time(self):
        first, second = (sqlite3.connect(f"{top}/db", isolation_level=None, timeout=0) for top in self.tops)
        self.addCleanup(second.close)
        first.executescript("pragma journal_mode = wal; create table t(n); insert into t values(1)")
        insert = f"import sqlite3; sqlite3.connect('{self.tops[0]}/db').executescript('insert into t values(2)')"
        subprocess.run([sys.executable, "-c", insert], check=True)
        self.assertRaisesRegex(sqlite3.OperationalError, "lock", second.execute, "insert into t values(4)")
        first.close()
        self.assertEqual(second.execute("select sum(n) from t").fetchall(), [(3,)])

    def test_a_wal_database_keeps_its_commits_if_a_write_to_its_index_fails(self):
        self.cluster.cli("mkdir", "/d")
        self.cluster.cli("setpolicy", "/d", "--quota-bytes", "1MiB")  # the mount now writes synchronously
        with closing(sqlite3.connect(f"{self.tops[0]}/d/db", isolation_level=None)) as database:
            database.executescript("pragma journal_mode = wal; create table t(n); insert into t values(1)")
            index = os.open(f"{self.tops[0]}/d/db-shm", os.O_RDWR)
            os.fsync(index)
            database.execute("insert into t values(2)")
            self.cluster.cli("setpolicy", "/d", "--quota-bytes", "1")
            self.assertRaises(OSError, os.pwrite, index, b"x", 100 << 20)
            self.cluster.cli("setpolicy", "/d", "--quota-bytes", "1MiB")
            time.sleep(0.5)  # the kernel drops its pages
        with suppress(OSError):
            os.close(index)  # this would have released SQLite's locks
        with closing(sqlite3.connect(f"{self.tops[1]}/d/db")) as database:
            self.assertEqual(database.execute("select sum(n) from t").fetchall(), [(3,)])

    def test_a_mapping_does_not_go_back_to_older_bytes_after_a_failed_write(self):
        self.cluster.cli("mkdir", "/d")
        self.cluster.cli("setpolicy", "/d", "--quota-bytes", "3")
        path = Path(self.tops[0], "d/file")
        path.write_bytes(b"old")
        program = subprocess.run([sys.executable, "-c", FAIL_MAPPED_WRITE, path], timeout=60)
        self.assertEqual(program.returncode, -signal.SIGBUS)
        self.assertEqual(path.read_bytes(), b"old")

    def test_refused_mapped_pages_do_not_stay_in_the_cache(self):
        self.cluster.cli("mkdir", "/d")
        self.cluster.cli("setpolicy", "/d", "--quota-bytes", "3")
        path = Path(self.tops[0], "d/file")
        path.write_bytes(b"old")
        file = os.open(path, os.O_RDWR)
        with mmap.mmap(file, 0) as pages:
            self.assertRaises(OSError, os.pwrite, file, b"x", 100 << 20)
            time.sleep(0.5)  # the kernel drops its pages
            self.assertEqual(path.read_bytes(), b"old")
            pages[:] = b"new"
            self.assertRaises(OSError, pages.flush)
        self.assertRaises(OSError, os.close, file)
        self.assertEqual(path.read_bytes(), b"old")

    def test_sigterm_during_a_mapped_write_keeps_accepted_writes(self):
        mount, data = self.enterContext(mounts.Mount(self.cluster)), b"w" * (30 << 20)
        file = os.open(f"{mount.path}/file", os.O_RDWR | os.O_CREAT)
        os.ftruncate(file, 40 << 20)
        mapper = subprocess.Popen([sys.executable, "-c", SYNC_MAPPED_PAGES, f"{mount.path}/file"],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(mapper.kill)
        mapper.stdout.readline()
        for server in self.cluster.chunkservers:
            server.process.send_signal(signal.SIGSTOP)
            self.addCleanup(server.process.send_signal, signal.SIGCONT)
        os.write(file, data)
        self.assertRaises(subprocess.TimeoutExpired, mapper.communicate, b"\n", timeout=1)  # the mount has no room
        mount.process.terminate()
        self.assertIn(b"Error", mapper.communicate()[1])
        for server in self.cluster.chunkservers:
            server.process.send_signal(signal.SIGCONT)
        self.assertEqual(mount.reap(), 0)
        self.assertRaises(OSError, os.close, file)
        self.assertEqual(Path(self.tops[0], "file").read_bytes().count(b"w"), len(data))

    def test_mapped_pages_are_not_copied_as_holes(self):
        file, _ = self.open_on_both("sparse")
        os.ftruncate(file, 4 << 20)
        os.fsync(file)
        with mmap.mmap(file, 0) as pages:
            pages[-4:] = b"data"
            for copy in f"cp sparse {self.work}/copy; cat {self.work}/copy", "tar -cS sparse | tar -xO":
                self.assertEqual(subprocess.check_output(copy, shell=True, cwd=self.tops[0])[-4:], b"data", copy)

    def test_each_holder_of_a_lock_finds_the_end(self):
        files = self.open_on_both("locked")
        self.take_turns(files, files)
        self.take_turns(self.open_on_both("protected"), self.open_on_both("lock"))

    def test_calls_that_do_not_ask_for_the_size_see_growth(self):
        content = b"a" * 100 + b"b" * 9000

        def write_at_the_end(file):
            os.pread(file, 10, 0)
            os.pwrite(file, b"c", len(content))
            return os.pread(file, len(content), 0)

        def send(file):
            with open(f"{self.work}/copy", "w+b") as copy:
                return os.pread(copy.fileno(), os.sendfile(copy.fileno(), file, 0, 1 << 20), 0)

        def map_it(file):
            with mmap.mmap(file, 0) as mapped:
                return mapped[:]

        for read in write_at_the_end, send, map_it:
            first, second = self.open_on_both(read.__name__)
            with locked(first):
                os.write(first, content[:100])
                os.pread(first, 100, 0)
            with locked(second):
                os.pwrite(second, content[100:], 100)
            with locked(first):
                self.assertEqual(read(first), content, read.__name__)
        os.pwrite(second, b"more", len(content))
        wait_for("the growth without a lock", lambda: send(first) == content + b"more")

    def test_an_opener_takes_a_size_between_two_that_it_has_seen(self):
        for number in range(10):
            here, there = (Path(top, str(number)) for top in self.tops)
            for size in 10, 600:
                there.write_bytes(bytes(size))
                wait_for("the size", lambda: here.stat().st_size == size)
            os.truncate(there, 100)
            with open(here, "r+b", 0) as file:
                file.seek(0, os.SEEK_END)
                file.write(b"end")
                self.assertEqual(os.pread(file.fileno(), 1000, 0), bytes(100) + b"end")

    def test_a_shared_log_can_be_read_up_to_its_size(self):
        for top in self.tops:
            appender = subprocess.Popen([sys.executable, "-c", APPEND_LINES, f"{top}/shared"], stdout=subprocess.PIPE)
            self.addCleanup(appender.communicate)
            self.addCleanup(appender.kill)
            appender.stdout.readline()
        end = time.monotonic() + 3
        while time.monotonic() < end:
            with open(f"{self.tops[0]}/shared", "rb", 0) as log:
                size = os.fstat(log.fileno()).st_size
                start = max(0, size - 20_000)
                self.assertEqual(len(os.pread(log.fileno(), size - start, start)), size - start)

    def test_a_lock_file_protects_a_reader(self):
        (writer, _), locks = self.open_on_both("data"), self.open_on_both("lock")
        with open(f"{self.tops[0]}/log", "ab", 0) as log, open(f"{self.tops[1]}/log") as reader:
            with locked(locks[0]):
                log.write(bytes(9000))
            with locked(locks[1]):
                self.assertEqual(os.sendfile(writer, reader.fileno(), 0, 1 << 20), 9000)

    def test_a_new_size_does_not_disturb_a_mapping(self):
        first, second = self.open_on_both("mapped")
        for at in range(0, 100 * mmap.PAGESIZE, mmap.PAGESIZE):
            os.pwrite(second, b"b" * mmap.PAGESIZE, at)
            os.fsync(second)
            while os.fstat(first).st_size <= at:
                pass
            with mmap.mmap(first, mmap.PAGESIZE, offset=at) as page:
                page[:] = b"a" * mmap.PAGESIZE
                time.sleep(0.005)
                page.flush()
        self.assertEqual(self.cluster.cli("cat", "--incomplete", "/mapped").stdout.count(b"b"), 0)

    def test_a_rotated_log_is_not_being_rewritten(self):
        with open(f"{self.tops[0]}/log", "ab", 0) as log:
            log.write(b"old\n")
            open(log.name, "w").close()
            log.write(b"new\n")
            os.fsync(log.fileno())
            self.assertNotIn(b"being written", self.cluster.cli("get", "/log", f"{self.work}/log").stderr)
            log.truncate(0)  # the writer itself may be rewriting it
            log.write(b"half")
            os.fsync(log.fileno())
            self.assertIn(b"being rewritten", self.cluster.cli("get", "/log", f"{self.work}/half", check=False).stderr)
            self.assertFalse(os.path.exists(f"{self.work}/half"))
            self.assertEqual(self.cluster.cli("tail", "/log").stdout, b"half")


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
