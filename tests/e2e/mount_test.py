"""gfs-mount with the real kernel, on three masters with keys. The exit status is 77 where nothing can be mounted.

All tests share one cluster and two mounts of it, and each works in a directory of its own.
"""

import collections
import concurrent.futures
import errno
import fcntl
import json
import mmap
import os
import random
import shutil
import signal
import sqlite3
import stat
import struct
import subprocess
import sys
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import harness
from harness import SLOW, Cluster, free_address, program, wait_for
from mounts import Mount, is_blocked, mount_options, unmount, why_not

MIB = 1 << 20
cluster = None
mounts = []  # all that were started


def setUpModule():
    global cluster
    cluster = Cluster(masters=3, keys=True)
    unittest.addModuleCleanup(cluster.close)
    cluster.format_and_start()
    for _ in range(2):
        mounts.append(Mount(cluster, options="xattr"))
        unittest.addModuleCleanup(mounts[-1].close)
        mounts[-1].start()


def kill_mounts():
    """A test that hangs in a system call fails when its mount dies."""
    print("a test hangs", *(mount.log()[-2000:] for mount in mounts if mount.running()), sep="\n", file=sys.stderr)
    for mount in mounts:
        if mount.running():
            mount.kill()


def read_unless_stale(descriptor, size, offset):
    try:
        return os.pread(descriptor, size, offset)
    except OSError as error:
        if error.errno != errno.ESTALE:
            raise
        return None


def in_parallel(*jobs):
    with ThreadPoolExecutor(len(jobs)) as pool:
        return [future.result() for future in [pool.submit(job) for job in jobs]]


class MountTest(unittest.TestCase):
    """`a` and `b` are the test's directory in the two mounts, and `remote` is its path in the cluster."""

    def setUp(self):
        watchdog = threading.Timer(60 * SLOW, kill_mounts)
        watchdog.start()
        self.addCleanup(watchdog.cancel)
        self.remote = "/" + self.id().rsplit(".", 1)[1]
        self.a, self.b = (Path(mount.path + self.remote) for mount in mounts[:2])
        self.a.mkdir()

    def new_mount(self, **arguments):
        mounts.append(Mount(**{"cluster": cluster, "source": self.remote, **arguments}))
        self.addCleanup(mounts[-1].close)
        return mounts[-1].start()

    def open(self, path, flags=os.O_RDWR | os.O_CREAT):
        descriptor = os.open(path, flags)
        self.addCleanup(os.close, descriptor)
        return descriptor

    def spawn(self, *command, **arguments):
        process = subprocess.Popen(command, **arguments)
        self.addCleanup(process.wait, 30)
        self.addCleanup(process.kill)
        return process

    def assert_fails(self, number, call, *arguments):
        with self.assertRaises(OSError) as raised:
            call(*arguments)
        self.assertEqual(errno.errorcode[raised.exception.errno], errno.errorcode[number])


class OneMount(MountTest):
    def test_names(self):
        (self.a / "d/e").mkdir(parents=True)
        (self.a / "d/f").write_text("one")
        (self.a / "g").write_text("two")
        (self.a / "s").symlink_to("d/f")
        self.assertEqual((self.a / "s").read_text(), "one")
        self.assert_fails(errno.EEXIST, os.mkdir, self.a / "d")
        self.assert_fails(errno.ENOTEMPTY, os.rmdir, self.a / "d")
        self.assert_fails(errno.ENAMETOOLONG, os.mkdir, self.a / ("n" * 256))
        os.rename(self.a / "g", self.a / "d/f")
        self.assertEqual((self.b / "s").read_text(), "two")
        self.assertEqual((self.b / "d").stat().st_nlink, 3)
        self.assertEqual(sorted(os.listdir(self.b)), ["d", "s"])

    def test_a_listing_of_several_replies_is_complete(self):
        names = [f"{i:03}" + "n" * 200 for i in range(60)]
        in_parallel(*((self.a / name).mkdir for name in names))
        self.assertEqual(sorted(entry.name for entry in os.scandir(self.b) if entry.is_dir()), names)

    def test_attributes(self):
        with open(self.a / "f", "w") as file:
            file.write("text")
            file.flush()
            os.chmod(file.fileno(), 0o640)
            os.utime(file.fileno(), ns=(1_000_000_001, 2_000_000_002))
        seen = (self.b / "f").stat()
        self.assertEqual((seen.st_mode, seen.st_size, seen.st_uid), (stat.S_IFREG | 0o640, 4, os.geteuid()))
        self.assertEqual((seen.st_atime_ns, seen.st_mtime_ns), (1_000_000_001, 2_000_000_002))
        os.truncate(self.a / "f", 2)
        self.assertGreater((self.a / "f").stat().st_mtime, 3)

    @unittest.skipUnless(os.geteuid() == 0, "it needs another user")
    def test_a_writer_outside_the_group_clears_set_group_id(self):
        def run(command, groups):
            subprocess.run(["sh", "-c", command], cwd=self.a, user=65534, group=65534, extra_groups=groups, check=True)

        path = self.a / "f"
        path.touch()
        os.chown(path, 0, 4242)
        for command in ("echo 1<>f", "echo >>f", "truncate -s 1 f", "fallocate -l 9 f"):
            for before, groups, after in ((0o6666, [], 0o666), (0o2666, [], 0o666), (0o6666, [7, 4242], 0o2666)):
                path.chmod(before)
                run(command, groups)
                self.assertEqual(path.stat().st_mode & 0o7777, after, (command, oct(before), groups))
        run("touch f", [])
        path.write_text("by root")
        self.assertEqual(path.stat().st_mode & 0o7777, 0o2666)

    def test_a_sync_does_not_change_the_times(self):
        file = self.open(self.a / "f")
        for _ in range(2):
            os.write(file, b"text")
            before = os.fstat(file)
            os.fsync(file)
            wait_for("the size", lambda: (self.b / "f").stat().st_size == before.st_size)
            after = (self.b / "f").stat()
            self.assertEqual((after.st_ctime_ns, after.st_mtime_ns), (before.st_ctime_ns, before.st_mtime_ns))

    def test_writes_truncation_and_holes(self):
        chance, model, file = random.Random(1), bytearray(), self.open(self.a / "f")
        for scale in (1000, 100_000, 3 * MIB):  # in a pack at first, then in a chunk of its own
            for _ in range(4):
                offset, data = chance.randrange(scale), chance.randbytes(chance.randrange(1, scale))
                os.pwrite(file, data, offset)
                model[len(model):] = bytes(max(0, offset - len(model)))
                model[offset:offset + len(data)] = data
            del model[len(model) * 2 // 3:]
            os.ftruncate(file, len(model))
            os.posix_fallocate(file, len(model), 100)
            model += bytes(100)
            os.fsync(file)
            self.assertTrue((self.b / "f").read_bytes() == model, scale)

    def test_hard_links_and_special_files(self):
        (self.a / "f").write_text("one")
        os.link(self.a / "f", self.a / "g")
        (self.a / "g").write_text("two")
        self.assertTrue((self.b / "f").samefile(self.b / "g"))
        self.assertEqual(((self.b / "f").read_text(), (self.b / "f").stat().st_nlink), ("two", 2))
        (self.a / "f").unlink()
        self.assertEqual(((self.b / "g").read_text(), (self.a / "g").stat().st_nlink), ("two", 1))
        os.mkfifo(self.a / "fifo")
        self.assertTrue((self.b / "fifo").is_fifo())
        with self.subTest("a device"):
            if os.geteuid() != 0:
                self.skipTest("creating a device needs root")
            os.mknod(self.a / "device", stat.S_IFCHR | 0o600, os.makedev(240, 300))
            self.assertEqual((self.b / "device").stat().st_rdev, os.makedev(240, 300))

    def test_extended_attributes(self):
        file = self.a / "f"
        file.touch()
        os.setxattr(file, "user.a", b"\0\xff")
        self.assertEqual((os.listxattr(self.b / "f"), os.getxattr(self.b / "f", "user.a")), (["user.a"], b"\0\xff"))
        self.assert_fails(errno.EEXIST, os.setxattr, file, "user.a", b"", os.XATTR_CREATE)
        self.assert_fails(errno.ENODATA, os.setxattr, file, "user.b", b"", os.XATTR_REPLACE)
        self.assert_fails(errno.ENOSPC, os.setxattr, file, "user.b", bytes(5000))
        self.assert_fails(errno.EOPNOTSUPP, os.setxattr, file, "system.other", b"")
        os.removexattr(file, "user.a")
        self.assert_fails(errno.ENODATA, os.getxattr, file, "user.a")

    def test_a_shared_mapping_is_written_back(self):
        with open(self.a / "f", "w+b") as file:
            file.truncate(10_000)
            with mmap.mmap(file.fileno(), 0) as memory:
                memory[4090:4100] = b"0123456789"
        self.assertEqual((self.b / "f").read_bytes(), bytes(4090) + b"0123456789" + bytes(5900))

    def test_a_removed_file_stays_usable_while_it_is_open(self):
        (self.a / "f").write_text("old")
        here, there = self.open(self.a / "f"), self.open(self.b / "f", os.O_RDONLY)
        (self.a / "f").unlink()
        self.assertEqual((os.listdir(self.b), os.pread(there, 10, 0)), ([], b"old"))
        os.pwrite(here, b"er", 3)
        os.fsync(here)
        os.posix_fadvise(here, 0, 0, os.POSIX_FADV_DONTNEED)
        self.assertEqual((os.pread(here, 10, 0), os.fstat(here).st_nlink), (b"older", 0))
        with open(f"/proc/self/fd/{here}", "rb") as reopened:  # the mount answers ESTALE once, and the kernel retries
            self.assertEqual(reopened.read(), b"older")

    def test_a_file_is_announced_once_when_it_is_finished(self):
        scripts = {  # the final name: how it is written, and the sizes of its file.complete events
            "children": ("exec 3>children; printf 12 >&3; /bin/true; printf 345 >&3", [5]),
            "large": ("exec 3>large; head -c 300000 /dev/zero >&3; head -c 300000 /dev/zero >&3", [600_000]),
            "replaced": ("head -c 7 /dev/zero >replaced", [7]),
            "empty": ("touch empty", [0]),
            "log": ("echo 1 >>log; echo 2 >>log", []),
            "moved": ("printf 123 >.moved; mv .moved moved", [3]),
            "moved_open": ("exec 3>.open; printf 12 >&3; mv .open moved_open; printf 34 >&3", [4]),
            "renamed_open": ("exec 3>.open; printf 12 >&3; mv .open over; printf 34 >&3; mv over renamed_open", [4]),
            "over": ("", []),
            "held": ("printf 12 >held", [2]),
        }
        for name in ("replaced", "over", "held"):
            cluster.cli("put", "-", f"{self.remote}/{name}", stdin=b"old")
        self.open(self.a / "held")  # a descriptor that never writes
        cluster.cli("cursor", "set", "finished", "now")
        for script, _ in scripts.values():
            subprocess.run(["bash", "-ec", script], cwd=self.a, check=True)
        watcher = self.spawn(*cluster.command("watch", self.remote, "--name", "finished", "--kind", "file.complete",
                                              "--json"), stdout=subprocess.PIPE)
        self.addCleanup(watcher.stdout.close)
        sizes = {name: [] for name in scripts}
        ended = False
        for event in map(json.loads, watcher.stdout):
            name = event["path"].rsplit("/", 1)[1]
            if name == "end":
                break
            if name in sizes:
                sizes[name].append(event.get("size", 0))
            if all(sizes[name] for name, (_, wanted) in scripts.items() if wanted) and not ended:
                ended = (self.a / "end").write_text("end")
        self.assertEqual(sizes, {name: wanted for name, (_, wanted) in scripts.items()})

    def test_git(self):
        def git(directory, *words):
            identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
            return subprocess.check_output(["git", "-C", directory, *identity, *words])

        git(self.a, "init", "--quiet", "--template=")
        for number in range(3):
            (self.a / f"f{number}").write_text(str(number))
        git(self.a, "add", ".")
        git(self.a, "commit", "--quiet", "--message=first")
        git(self.a, "repack", "-adq")
        self.assertEqual(git(self.b, "fsck", "--strict") + git(self.b, "status", "--short"), b"")
        self.assertEqual(git(self.b, "show", "HEAD:f2"), b"2")


class SeveralClients(MountTest):
    def test_an_open_sees_what_was_closed(self):
        self.assertFalse((self.b / "f").exists())
        for text in ("one", "two", "x" * 300_000, "y" * 1_100_000, "z" * 1_100_000, ""):
            (self.a / "f").write_text(text)
            self.assertTrue((self.b / "f").read_text() == text, text[:3])
        (self.a / "new").write_text("replaced")
        os.rename(self.a / "new", self.a / "f")
        self.assertEqual((self.b / "f").read_text(), "replaced")

    def test_cached_attributes_and_names_follow_changes(self):
        (self.a / "f").write_text("one")
        held = self.open(self.b / "f", os.O_RDONLY)
        self.assertEqual(os.pread(held, 3, 0), b"one")
        (self.a / "f").write_text("two")
        (self.a / "f").chmod(0o600)
        wait_for("the mode", lambda: os.fstat(held).st_mode & 0o777 == 0o600)  # less time than the kernel caches it
        wait_for("the content", lambda: os.pread(held, 3, 0) == b"two")
        cluster.cli("mv", f"{self.remote}/f", f"{self.remote}/g")
        wait_for("the old name to go", lambda: not (self.b / "f").exists())

    def test_a_truncation_is_seen_without_a_stat(self):
        (self.a / "f").write_bytes(b"x" * 50_000)
        held = self.open(self.b / "f", os.O_RDONLY)
        self.assertEqual(len(os.pread(held, 9000, 0)), 9000)
        os.truncate(self.a / "f", 5000)
        wait_for("a short read", lambda: read_unless_stale(held, 9000, 0) == b"x" * 5000)

    def test_reads_that_race_with_truncations_return_no_padding(self):
        saw_data = threading.Event()

        def rotate():
            with open(self.a / "f", "ab", buffering=0) as file:
                for turn in range(int(os.environ.get("GFS_E2E_TRUNCATIONS", 30))):
                    file.truncate(0)
                    for _ in range(2):
                        file.write(b"x" * random.randrange(1, 20_000))
                        os.fsync(file.fileno())
                    if turn % 10 == 0:  # the readers' mount may keep the size 0 for 2 s, and then no read would race
                        saw_data.clear()
                        self.assertTrue(saw_data.wait(10 * SLOW), "the readers see no data")

        def read():
            results = collections.Counter()
            held = self.open(self.b / "f", os.O_RDONLY)
            while not rotation.done():
                data = read_unless_stale(held, random.randrange(1, 20_000), random.randrange(10_000))
                results["stale" if data is None else "zeros" if 0 in data else "data" if data else "empty"] += 1
                if data:
                    saw_data.set()
                concurrent.futures.wait([rotation], 0.001)
            return results

        (self.a / "f").write_bytes(b"x")
        with ThreadPoolExecutor(1) as pool:
            rotation = pool.submit(rotate)
            results = sum(in_parallel(read, read, read), collections.Counter())
        rotation.result()
        print(dict(results))
        self.assertTrue(results["data"] and not results["zeros"], results)

    def test_small_files_that_are_read_together_keep_their_own_content(self):
        def check():
            for entry in sorted(os.scandir(self.b), key=lambda one: one.name):
                self.assertTrue(Path(entry).read_bytes() == files[entry.name], entry.name)

        files = {}
        for names in (range(40), range(30, 50)):  # some cross the blocks that a mount reads from their pack
            for name in map(str, names):
                files[name] = os.urandom(9000)
                (self.a / name).write_bytes(files[name])
            check()

    def test_a_link_count_follows_a_tree_into_the_trash_and_back(self):
        (self.a / "d").mkdir()
        (self.a / "f").write_text("one")
        os.link(self.a / "f", self.a / "d/g")
        self.assertEqual((self.a / "f").stat().st_nlink, 2)
        cluster.cli("rm", "-r", f"{self.remote}/d")
        wait_for("one name", lambda: (self.a / "f").stat().st_nlink == 1)
        cluster.cli("trash", "restore", f"{self.remote}/d")
        wait_for("two names", lambda: (self.a / "f").stat().st_nlink == 2)

    def test_a_line_for_a_queue_fails_at_its_write(self):
        cluster.cli("rappend", f"{self.remote}/queue", stdin=b"job\n")
        cluster.cli("cp", f"{self.remote}/queue", f"{self.remote}/copy")
        for name in "queue", "copy":
            with open(self.a / name, "ab", 0) as file:
                self.assertRaisesRegex(OSError, "Invalid argument", file.write, b"line\n")
            self.assertEqual((self.a / name).stat().st_size, 19)

    def test_a_file_is_seen_to_grow_before_it_is_synced(self):
        os.write(self.open(self.a / "large"), bytes(MIB + 1))
        os.write(self.open(self.a / "log", os.O_WRONLY | os.O_CREAT | os.O_APPEND), b"line\n")
        (self.a / "theirs").touch()
        held = self.open(self.b / "theirs", os.O_RDONLY)
        appender = self.spawn(*cluster.command("rappend", f"{self.remote}/theirs"), stdin=subprocess.PIPE, bufsize=0)
        self.addCleanup(appender.stdin.close)
        appender.stdin.write(b"line\n")
        wait_for("the sizes", lambda: [(self.b / name).stat().st_size for name in ("large", "log")] == [MIB + 1, 5])
        wait_for("the line", lambda: b"line" in os.pread(held, 99, 0))

    def test_gfs_cli_and_a_mount_see_each_other(self):
        for data in (b"small", os.urandom(2 * MIB)):
            cluster.cli("put", "-f", "-", f"{self.remote}/put", stdin=data)
            self.assertTrue((self.a / "put").read_bytes() == data)
            (self.a / "written").write_bytes(data)
            self.assertTrue(cluster.cli("get", f"{self.remote}/written", "-").stdout == data)
        cluster.cli("snapshot", "create", self.remote, f"{self.remote}-snapshot")
        (self.a / "written").write_text("later")
        self.assertTrue(Path(f"{self.a}-snapshot/written").read_bytes() == data)
        (self.a / "put").unlink()
        cluster.cli("trash", "restore", f"{self.remote}/put")
        self.assertTrue((self.a / "put").read_bytes() == data)

    def test_a_file_that_comes_and_goes_can_always_be_opened(self):
        def use(directory):
            for _ in range(50):
                (directory / "lock").write_text("")
                (directory / "lock").unlink(missing_ok=True)

        in_parallel(lambda: use(self.a), lambda: use(self.b))
        self.assertEqual(os.listdir(self.a), [])

    def test_appends_land_whole_and_in_order(self):
        lines = {name: [f"{name} {i} {'x' * (i * 37 % 5000)}\n" for i in range(200)] for name in "ab"}

        def append(directory, name):
            with open(directory / "log", "ab", buffering=0) as file:
                for line in lines[name]:
                    file.write(line.encode())

        in_parallel(lambda: append(self.a, "a"), lambda: append(self.b, "b"))
        found = (self.a / "log").read_text().splitlines(keepends=True)
        self.assertTrue(sorted(found, key=lambda line: line[0]) == lines["a"] + lines["b"], len(found))

    def test_flock_excludes_and_ends_with_the_descriptor(self):
        other = self.open(self.b / "f")
        with open(self.a / "f", "w") as holder:
            fcntl.flock(holder, fcntl.LOCK_EX)
            self.assert_fails(errno.EAGAIN, fcntl.flock, other, fcntl.LOCK_SH | fcntl.LOCK_NB)
            interrupted = subprocess.run(["flock", "--wait", "0.2", self.b / "f", "true"])  # by SIGALRM
            self.assertEqual(interrupted.returncode, 1)
            waiter = self.spawn("flock", self.b / "f", "cat", self.b / "f", stdout=subprocess.PIPE)
            holder.write("written under the lock")
        self.assertEqual(waiter.communicate()[0], b"written under the lock")

    def test_range_locks(self):
        other = self.open(self.b / "f")
        with open(self.a / "f", "w") as holder:
            fcntl.lockf(holder, fcntl.LOCK_EX, 10, 5)
            fcntl.lockf(other, fcntl.LOCK_EX | fcntl.LOCK_NB, 5, 0)
            self.assert_fails(errno.EAGAIN, fcntl.lockf, other, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, 14)
            conflict = fcntl.fcntl(other, fcntl.F_GETLK, struct.pack("hhqqi4x", fcntl.F_RDLCK, 0, 0, 0, 0))
            self.assertEqual(struct.unpack("hhqqi4x", conflict), (fcntl.F_WRLCK, 0, 5, 10, 0))
            fcntl.fcntl(holder, fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 100, 0, 0))
            self.assert_fails(errno.EAGAIN, fcntl.lockf, other, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, 1 << 40)
        fcntl.lockf(other, fcntl.LOCK_EX)

    def test_sqlite_from_two_mounts(self):
        def run(directory, *statements):
            database = sqlite3.connect(directory / "db", timeout=60, isolation_level=None)
            try:
                return [database.execute(statement).fetchall() for statement in statements]
            finally:
                database.close()

        run(self.a, "create table t (n)", "insert into t values (0)")
        work = ["update t set n = n + 1"] * 10
        in_parallel(lambda: run(self.a, *work), lambda: run(self.b, *work))
        self.assertEqual(run(self.b, "select n from t", "pragma integrity_check"), [[(20,)], [("ok",)]])


class Limits(MountTest):
    def test_fallocate_beyond_the_free_space_fails(self):
        file, space = self.open(self.a / "f"), os.statvfs(self.a)
        too_much = 2 * space.f_blocks * space.f_frsize
        self.assert_fails(errno.ENOSPC, os.posix_fallocate, file, 0, too_much)
        cluster.cli("setpolicy", self.remote, "--quota-bytes", "1MiB")
        self.assert_fails(errno.ENOSPC, os.posix_fallocate, file, 0, 2 * MIB)
        zeroing = subprocess.run(["fallocate", "--zero-range", "-l", "2MiB", self.a / "f"], capture_output=True)
        self.assertIn(os.strerror(errno.ENOSPC).encode(), zeroing.stderr)
        self.assertEqual(os.fstat(file).st_size, 0)
        os.unlink(self.a / "f")
        os.posix_fallocate(file, 0, 1000)
        self.assertEqual(os.fstat(file).st_size, 1000)

    def test_a_limited_key_mounts_only_its_directory(self):
        key = cluster.new_key("client", "limited", "--path", self.remote)
        mount = self.new_mount(key=key)
        Path(mount.path, "f").write_text("one")
        self.assertEqual((self.a / "f").read_text(), "one")
        self.assert_fails(errno.EOPNOTSUPP, os.setxattr, f"{mount.path}/f", "user.a", b"")
        self.assertIn(mount.path, [row["mountpoint"] for row in cluster.json("mounts")])
        self.assertEqual(mount.stop(), 0)
        self.assertNotIn(mount.path, [row["mountpoint"] for row in cluster.json("mounts")])
        with self.assertRaisesRegex(AssertionError, "not_allowed"):
            self.new_mount(source="/", key=key)

    def test_a_readers_key_mounts_read_only(self):
        (self.a / "f").write_text("one")
        mount = self.new_mount(key=cluster.new_key("reader", "reader"))
        self.assertIn("read-only", mount.log())
        self.assertEqual(Path(mount.path, "f").read_text(), "one")
        self.assert_fails(errno.EROFS, os.mkdir, f"{mount.path}/d")

    def test_a_read_only_mount_takes_part_in_locks_if_its_key_can_write(self):
        writer = self.open(self.a / "f")
        fcntl.flock(self.open(f"{self.new_mount(options='ro').path}/f", os.O_RDONLY), fcntl.LOCK_SH)
        self.assert_fails(errno.EAGAIN, fcntl.flock, writer, fcntl.LOCK_EX | fcntl.LOCK_NB)

    def test_a_quota_is_reported_and_shown_by_df(self):
        cluster.cli("setpolicy", self.remote, "--quota-bytes", "1MiB", "--quota-files", "3")
        mount = self.new_mount()
        space, whole = os.statvfs(mount.path), os.statvfs(mounts[0].path)
        self.assertLessEqual(space.f_blocks * space.f_frsize, MIB)
        self.assertTrue(0 < space.f_bavail < whole.f_bavail <= whole.f_blocks)

        def fill():
            for number in range(5):
                Path(mount.path, str(number)).write_bytes(bytes(200_000))

        self.assert_fails(errno.EDQUOT, fill)
        self.assertRegex(mount.log(), "event=mount_call_failed .*errno=EDQUOT")


class Program(MountTest):
    def setUp(self):
        super().setUp()
        folder = tempfile.TemporaryDirectory(prefix="gfs-e2e-")
        self.addCleanup(folder.cleanup)
        self.work = os.path.realpath(folder.name)
        self.path = f"{self.work}/mount point"
        os.mkdir(self.path)
        self.addCleanup(unmount, self.path, lazy=True)

    def run_program(self, *words, name="gfs-mount"):
        return subprocess.run([name, *words], executable=program("gfs-mount"), capture_output=True, text=True,
                              timeout=30 * SLOW, env={**os.environ, "GFS_KEY": "", "GFS_MASTER": "", "HOME": self.work})

    def test_it_returns_when_the_mount_is_ready(self):
        (self.a / "f").touch()
        words = ("-o", f"key={cluster.key},noexec", self.remote, self.path + "/")
        done = self.run_program(*words)
        self.assertEqual((done.returncode, done.stdout + done.stderr, os.listdir(self.path)), (0, "", ["f"]))
        self.assertLessEqual({"noexec", "nosuid", "noatime", "default_permissions"}, set(mount_options(self.path)))
        self.assertIn("already mounted", self.run_program(*words).stderr)
        self.assertTrue(unmount(self.path))

    def test_a_remount_changes_only_the_flags_that_it_names(self):
        def remount(options):
            done = self.run_program(self.remote, self.path, "-o", f"remount,{options}", name="mount.fuse.gfs")
            return done.stderr or {"ro", "nosuid", "nodev"} & set(mount_options(self.path))

        self.assertIn("not mounted", remount("ro"))
        self.run_program("-o", f"key={cluster.key},ro", self.remote, self.path)
        self.assertIn("mount it again", remount("rw"))
        self.assertTrue(unmount(self.path))
        self.run_program("-o", f"key={cluster.key}", self.remote, self.path)
        if os.geteuid() != 0:
            return self.assertIn("only root", remount("ro"))
        with open(f"{self.path}/f", "w"):
            self.assertIn("open for writing", remount("ro"))
        self.assertEqual(remount("ro"), {"ro", "nosuid", "nodev"})
        self.assertRaisesRegex(OSError, "Read-only", os.unlink, f"{self.path}/f")
        self.assertEqual(remount("rw"), {"nosuid", "nodev"})
        os.unlink(f"{self.path}/f")
        self.assertIn("cannot remove nosuid", remount("allow_suid"))
        self.assertTrue(unmount(self.path))
        self.run_program("-o", f"key={cluster.key},allow_suid,allow_dev", self.remote, self.path)
        self.assertEqual(remount("ro"), {"ro"})
        self.assertEqual(remount("nosuid,allow_suid,allow_dev"), {"nosuid"})

    def test_mistakes_are_named(self):
        key = f"key={cluster.key}"
        for status, message, *words in (
            (2, "unknown mount option", "-o", "wrong", "/", self.path),
            (2, "no cluster was given", "/", self.path),
            (3, "the mount point", "-o", key, "/", self.path + "/missing"),
            (3, "/missing", "-o", key, "/missing", self.path),
            (2, "must not contain each other", "-o", f"local={self.path}/data", "/", self.path),
            (6, "no master answered within 1s", "-o", "timeout=1s", free_address(), self.path),
        ):
            done = self.run_program(*words)
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn(message, done.stderr)
            self.assertIsNone(mount_options(self.path))

    def test_a_boot_does_not_need_a_master(self):
        late = Cluster(chunkservers=0)
        self.addCleanup(late.close)
        done = self.run_program(late.address + "/", self.path, "-n", "-o", "rw,x-systemd.automount", "-t", "fuse.gfs",
                                name="/sbin/mount.fuse.gfs")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(os.path.isdir(self.path) and os.statvfs(self.path))
        waiting = self.spawn("mkdir", f"{self.path}/d")
        late.format_and_start()
        self.assertEqual(waiting.wait(30 * SLOW), 0)
        late.cli("stat", "/d")

    def test_a_start_replaces_a_dead_mount(self):
        mount = self.new_mount()
        Path(mount.path, "f").write_text("closed")
        mount.kill()
        failed = subprocess.run([program("gfs-mount"), "-o", "key=/missing", "/", mount.path], capture_output=True)
        self.assertIn(b"/missing", failed.stderr)
        self.assert_fails(errno.ENOTCONN, os.listdir, mount.path)
        self.assertEqual(Path(mount.start().path, "f").read_text(), "closed")

    def test_sigterm_unmounts_and_sends_what_is_unsent(self):
        mount = self.new_mount(cluster=None, source="/", options=f"local={self.work}/data")
        file = os.open(f"{mount.path}/f", os.O_WRONLY | os.O_CREAT)
        os.write(file, b"not closed")
        self.assertEqual(mount.kill(signal.SIGTERM), 0, mount.log())
        self.assert_fails(errno.ENOTCONN, os.close, file)
        self.assertIsNone(mount_options(mount.path))
        self.assertEqual(Path(mount.start().path, "f").read_text(), "not closed")


@unittest.skipUnless(os.geteuid() == 0, "only root can remount")
class SetUserId(MountTest):
    """`id` is a set-user-ID program of root, and `plain` is the same program without that bit."""

    def mount_with_programs(self, options=""):
        for name, mode in (("id", 0o4755), ("plain", 0o755)):
            os.chmod(shutil.copy(shutil.which("id"), self.a / name), mode)
        mount = self.new_mount(options=options)
        os.chmod(mount.folder, 0o755)
        return mount

    def user_of(self, path, *prefix):
        """Returns the effective user of the program when nobody runs it, or the error."""
        command = [*prefix, "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env", path, "-u"]
        done = subprocess.run(command, capture_output=True, text=True, env={**os.environ, "LC_ALL": "C"})
        return (done.stdout + done.stderr).split(": ")[-1].strip()

    def in_namespace_without_nosuid(self, mount):
        return "unshare", "--mount", "sh", "-c", 'mount -i -o remount,bind,suid "$0" && exec "$@"', mount.path

    def test_it_works_if_it_is_allowed(self):
        self.assertEqual(self.user_of(self.mount_with_programs("allow_suid").path + "/id"), "0")

    def test_a_remount_that_bypasses_the_helper_is_corrected(self):
        mount = self.mount_with_programs()
        for options in ("remount,bind,ro", "remount,ro"):
            subprocess.run(["mount", "-i", "-o", options, "gfs:/", mount.path], check=True)
            wait_for("the flags", lambda: {"ro", "nosuid", "nodev"} <= set(mount_options(mount.path)))
            self.assertEqual(self.user_of(mount.path + "/id"), "65534")
        self.assertIn("event=mount_flags_restored", mount.log())

    def test_it_is_refused_where_the_flag_cannot_be_restored(self):
        mount = self.mount_with_programs()
        prefix = self.in_namespace_without_nosuid(mount)
        self.assertEqual(self.user_of(mount.path + "/id", *prefix), "Permission denied")
        self.assertEqual(self.user_of(mount.path + "/plain", *prefix), "65534")
        self.assertEqual(self.user_of(mount.path + "/id"), "65534")
        self.assertEqual(os.stat(mount.path + "/id").st_mode & 0o7777, 0o4755)

    def test_a_program_does_not_get_the_bit_after_its_open(self):
        mount = self.mount_with_programs()
        path = shutil.copy(shutil.which("cat"), mount.path)
        running = self.spawn(*self.in_namespace_without_nosuid(mount), path, stdin=subprocess.PIPE)
        self.addCleanup(running.stdin.close)
        wait_for("the program", lambda: os.readlink(f"/proc/{running.pid}/exe") == path)
        os.chmod(path, 0o4711)
        self.assertEqual(os.stat(path).st_mode & 0o7777, 0o711)


class Trouble(MountTest):
    def test_a_sync_of_a_purged_file_does_not_wait(self):
        for flags in (os.O_APPEND, 0):
            with self.subTest(flags=flags):
                file = os.open(self.a / "f", os.O_WRONLY | os.O_CREAT | flags)
                os.write(file, b"a" * 2 * MIB)
                wait_for("the bytes to arrive", lambda: cluster.cli("cat", f"{self.remote}/f").stdout)
                cluster.cli("rm", f"{self.remote}/f")
                cluster.cli("trash", "purge", f"{self.remote}/f")
                self.assert_fails(errno.ESTALE, wait_for, "a write to fail", lambda: not os.write(file, b"b"))
                self.assert_fails(errno.ESTALE, os.fsync, file)
                self.assert_fails(errno.ESTALE, os.close, file)

    def test_a_mount_returns_to_its_source_when_the_renamed_directory_is_removed(self):
        (self.a / "f").write_text("good")
        cluster.cli("snapshot", "create", self.remote, "good")
        (self.a / "f").write_text("bad")
        file = Path(self.new_mount().path, "f")
        cluster.cli("mv", self.remote, "/broken")
        cluster.cli("snapshot", "restore", "good", self.remote)
        self.assertEqual(file.read_text(), "bad")
        cluster.cli("rm", "-r", "/broken")
        wait_for("the restored file", lambda: subprocess.run(["cat", file], capture_output=True).stdout == b"good")

    def test_a_lost_machine_is_invisible(self):
        other = self.open(self.b / "f")
        with open(self.a / "f", "wb", buffering=0) as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            file.write(b"a" * MIB)
            os.fsync(file.fileno())
            for daemon in (cluster.leader(), cluster.chunkservers[0]):
                daemon.kill()
                self.addCleanup(daemon.start)
            file.write(b"b" * MIB)
            (self.b / "small").write_text("one")
            self.assert_fails(errno.EAGAIN, fcntl.flock, other, fcntl.LOCK_EX | fcntl.LOCK_NB)
        self.assertTrue((self.b / "f").read_bytes() == b"a" * MIB + b"b" * MIB)
        self.assertEqual((self.a / "small").read_text(), "one")

    def test_without_masters_calls_wait_and_can_be_killed(self):
        impatient = self.new_mount(options="timeout=1s")
        unsent = os.open(f"{impatient.path}/unsent", os.O_WRONLY | os.O_CREAT)
        with open(self.a / "f", "w") as file:
            writer = self.spawn("sh", "-c", "read _; echo text; kill $$", stdin=subprocess.PIPE, stdout=file)
        for master in cluster.masters:
            master.process.send_signal(signal.SIGSTOP)
            self.addCleanup(master.process.send_signal, signal.SIGCONT)
        patient, victim = self.spawn("mkdir", self.b / "d"), self.spawn("cat", self.a / "missing")
        wait_for("the call to wait", lambda: is_blocked(victim))
        victim.terminate()
        writer.communicate(b"\n")  # it dies, and closes its file
        self.assertEqual((victim.wait(), writer.returncode), (-signal.SIGTERM, -signal.SIGTERM))
        self.assertTrue(os.statvfs(mounts[0].path))

        os.write(unsent, b"lost")
        self.assert_fails(errno.EIO, os.close, unsent)
        self.assertRegex(impatient.log(), "event=mount_call_failed call=close path=/?unsent errno=EIO")
        self.assertEqual(impatient.stop(), 1)
        self.assertIn("event=mount_data_unsent", impatient.log())

        self.assertIsNone(patient.poll())
        for master in cluster.masters:
            master.process.send_signal(signal.SIGCONT)
        self.assertEqual(patient.wait(), 0)


if __name__ == "__main__":
    if reason := why_not():
        print(f"skipped: {reason}")
        sys.exit(77)
    harness.main()
