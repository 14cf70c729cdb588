"""What a mount does that the kernel leaves to the file system, and what writers see when there is no space."""

import contextlib
import ctypes
import errno
import fcntl
import os
import signal
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import Cluster, ClusterTest, main, wait_for  # noqa: E402

MIB = 1 << 20
APPEND = os.O_WRONLY | os.O_CREAT | os.O_APPEND


class Writes(ClusterTest):
    masters = 1

    def setUp(self):
        super().setUp()
        self.mount = self.enterContext(mounts.Mount(self.cluster))
        self.top = Path(self.mount.path)

    def open(self, path, flags):
        descriptor = os.open(path, flags)
        self.addCleanup(os.close, descriptor)
        return descriptor

    def test_truncate_does_not_trust_a_cached_name(self):
        for name in ("a", "b", "c"):
            self.cluster.cli("put", "-", f"/{name}", stdin=b"old")
            self.cluster.cli("put", "-", "/next", stdin=b"new")
            (self.top / name).stat()
            with ThreadPoolExecutor() as threads:
                self.mount.process.send_signal(signal.SIGSTOP)
                try:
                    self.cluster.cli("mv", "-f", "/next", f"/{name}")
                    truncated = threads.submit(os.truncate, self.top / name, 1)
                    self.cluster.cli("stat", "/")  # meanwhile, the kernel resolves the name
                finally:
                    self.mount.process.send_signal(signal.SIGCONT)
                truncated.result()
            self.assertEqual(self.cluster.cli("cat", f"/{name}").stdout, b"n")

    def test_appends_stay_whole_if_fcntl_sets_the_flag(self):
        def append(directory, letter):
            with open(f"{directory}/log", "r+b", 0) as log:
                fcntl.fcntl(log, fcntl.F_SETFL, os.O_APPEND)
                for _ in range(1000):
                    log.write(letter * 2999 + b"\n")

        other = self.enterContext(mounts.Mount(self.cluster))
        (self.top / "log").touch()
        with ThreadPoolExecutor() as threads:
            list(threads.map(append, [self.top, other.path], [b"a", b"b"]))
        lines = self.cluster.cli("cat", "/log").stdout.splitlines()
        self.assertEqual([lines.count(letter * 2999) for letter in (b"a", b"b")], [1000, 1000])

    def test_an_append_clears_the_set_user_id_bit(self):
        descriptor = self.open(self.top / "program", APPEND)
        os.fchmod(descriptor, 0o6777)
        subprocess.run(["echo", "more"], stdout=descriptor, user=os.getuid() or 65534, check=True)
        self.assertEqual(os.fstat(descriptor).st_mode & 0o7777, 0o777)

    def test_a_write_beyond_the_quota_fails(self):
        self.cluster.cli("mkdir", "/small")
        self.cluster.cli("setpolicy", "/small", "--quota-bytes", "1MiB")
        self.cluster.cli("put", "-", "/small/all", stdin=bytes(MIB))
        for redirection in (">", ">>"):
            done = subprocess.run(["bash", "-c", f"echo line {redirection} {self.top}/small/new"], capture_output=True)
            self.assertNotEqual(done.returncode, 0, redirection)
        self.cluster.cli("truncate", "/small/all", "0")
        (self.top / "small/new").write_text("fits")

    def test_concurrent_writers_learn_of_the_quota_before_they_close(self):
        self.cluster.cli("mkdir", "/small")
        self.cluster.cli("setpolicy", "/small", "--quota-bytes", "1MiB")
        files = [os.open(self.top / f"small/{number}", os.O_WRONLY | os.O_CREAT) for number in range(12)]
        accepted = 0
        for file in files:
            with contextlib.suppress(OSError):
                accepted += os.write(file, b"x" * 200_000)
        for file in files:
            with contextlib.suppress(OSError):  # as by vsftpd
                os.close(file)
        self.assertGreater(accepted, 0)
        self.assertEqual(len(self.cluster.cli("cat", "/small/*").stdout), accepted)

    def test_holes_are_visible_and_survive_copies(self):
        with open(self.top / "image", "wb") as image:
            image.write(b"head")
            image.seek(192 * MIB)
            image.write(b"middle")
            image.truncate(512 * MIB)
        self.cluster.cli("cp", "/image", "/copy")
        self.cluster.cli("get", "/copy", f"{self.work}/local")
        self.cluster.cli("put", f"{self.work}/local", "/back")
        for path in (self.top / "image", self.top / "copy", f"{self.work}/local", self.top / "back"):
            descriptor = self.open(path, os.O_RDONLY)
            self.assertEqual(os.fstat(descriptor).st_size, 512 * MIB)
            self.assertLessEqual(os.fstat(descriptor).st_blocks * 512, 128 * MIB)
            self.assertLessEqual(os.lseek(descriptor, 0, os.SEEK_HOLE), MIB, path)
            self.assertEqual(os.lseek(descriptor, MIB, os.SEEK_DATA), 192 * MIB)
            self.assertEqual(os.pread(descriptor, 8, 192 * MIB - 1), b"\0middle\0")
            self.assertRaises(OSError, os.lseek, descriptor, 200 * MIB, os.SEEK_DATA)

    def test_a_copy_keeps_the_zeros_of_a_record(self):
        record = bytes(3 * MIB) + b"\n"
        self.cluster.cli("rappend", "/log", stdin=record)
        self.cluster.cli("cp", "/log", "/once")
        self.cluster.cli("cp", "/once", "/twice")
        self.assertEqual(self.cluster.cli("records", "/twice").stdout, record)

    def test_seekdir_skips_nothing_after_removals(self):
        libc = ctypes.CDLL(None)
        libc.opendir.restype = libc.readdir.restype = ctypes.c_void_p
        name_offset = 19  # in struct dirent

        def read(count):
            entries = (libc.readdir(directory) for _ in range(count))
            return [ctypes.string_at(entry + name_offset).decode() for entry in entries if entry]

        for number in range(300):
            (self.top / f"f{number:03}").touch()
        directory = ctypes.c_void_p(libc.opendir(bytes(self.top)))
        self.addCleanup(libc.closedir, directory)
        first, position, rest = read(50), libc.telldir(directory), read(300)
        for name in first[10:] + rest[:2]:
            (self.top / name).unlink()
        libc.seekdir(directory, ctypes.c_long(position))
        self.assertEqual(read(300), rest[2:])

    def test_a_signal_that_dumps_core_ends_a_waiting_call(self):
        self.cluster.master.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.cluster.master.process.send_signal, signal.SIGCONT)
        reader = subprocess.Popen(["cat", self.top / "file"], cwd=self.work)
        wait_for("the call to wait", lambda: "(cat) S" in Path(f"/proc/{reader.pid}/stat").read_text())
        reader.send_signal(signal.SIGABRT)
        self.assertEqual(reader.wait(30), -signal.SIGABRT)


class FullCluster(unittest.TestCase):
    @unittest.skipUnless(os.getuid() == 0, "needs root")
    def test_writers_get_an_error_and_other_files_continue(self):
        root = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256m", "disk", root], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", root])
        os.mkdir(f"{root}/cluster")
        cluster = Cluster(1, root=f"{root}/cluster")
        self.addCleanup(cluster.close)
        top = Path(self.enterContext(mounts.Mount(cluster.format_and_start(), options="timeout=60s")).path)
        with open(top / "log", "ab", 0) as log:
            log.write(b"first\n")
            os.fsync(log.fileno())
            space = os.statvfs(root)
            Path(root, "ballast").write_bytes(bytes(space.f_bavail * space.f_bsize - 40 * MIB))
            wait_for("no space", lambda: b"GFS_CLUSTER_FULL" in cluster.cli("health", "detail", check=False).stdout)
            with self.assertRaises(OSError) as raised:
                (top / "large").write_bytes(bytes(48 * MIB))
            self.assertEqual(raised.exception.errno, errno.ENOSPC)
            log.write(b"second\n")
        self.assertEqual(cluster.cli("cat", "/log").stdout, b"first\nsecond\n")


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
