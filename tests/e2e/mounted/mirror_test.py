"""A mirror of files that real programs write in place on a mount: databases, recordings, sparse images and appends.

GFS_E2E_KILLS sets how often the mirror of the databases is killed; scripts/campaign uses 200."""

import contextlib
import fcntl
import json
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import SLOW, ClusterTest, main, wait_for  # noqa: E402

MIB = 1 << 20
CHUNK = 64 * MIB
ORDER = "user.mirror.gfs.written"  # of each file on a disk


def content(path):
    return path.read_bytes() if path.exists() else None


class MountedMirror(ClusterTest):

    def setUp(self):
        super().setUp()
        self.cluster.cli("mkdir", "/data", "/centre")
        self.root = Path(self.enterContext(mounts.Mount(self.cluster, options="xattr")).path)
        self.data, self.disk = self.root / "data", Path(self.work, "disk")
        self.key = self.cluster.new_key("client", "mirror", "--path", "/data")
        self.to_disk = ["mirror", "/data", str(self.disk), "--to", "local", "--name", "usb"]
        self.to_cluster = ["mirror", "/data", "/centre", "--to", self.cluster.key, "--name", "centre"]

    def start(self, *arguments):
        process = self.cluster.cli_start(*arguments, key=self.key)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def once(self, *arguments):
        self.cluster.cli(*arguments, "--once", key=self.key)


class Databases(MountedMirror):

    def commit_rows(self, mode, stop):
        with contextlib.closing(sqlite3.connect(self.data / mode, isolation_level=None)) as database:
            database.executescript(f"pragma journal_mode = {mode}; pragma wal_autocheckpoint = 30;"
                                   "create table t(number integer primary key, noise); create index i on t(noise)")
            while not stop.is_set():
                database.execute("insert into t(noise) values(randomblob(1500))")

    def examine(self, top):
        """Opens a copy of each database, after the step of the runbook. Returns the numbers of rows."""
        scratch = Path(self.work, "scratch")
        shutil.rmtree(scratch, ignore_errors=True)
        scratch.mkdir()
        for directory in (top, top / ".gfs-mirror.next"):
            for path in filter(Path.is_file, directory.glob("[dw]*")):
                shutil.copyfile(path, scratch / path.name)
        rows = {}
        for mode in ("delete", "wal"):
            with contextlib.closing(sqlite3.connect(scratch / mode)) as database:
                self.assertEqual(database.execute("pragma integrity_check").fetchall(), [("ok",)], mode)
                rows[mode], last = database.execute("select count(*), max(number) from t").fetchone()
                self.assertEqual(rows[mode], last, mode)
        return rows

    def test_a_fetch_completes_a_transaction_but_undoes_none(self):
        def execute(statement):
            with contextlib.closing(sqlite3.connect(self.data / "d", isolation_level=None)) as database:
                return database.execute(statement).fetchall()

        execute("create table t(a)")
        with contextlib.closing(sqlite3.connect(self.data / "d")) as database:
            database.execute("insert into t values(1)")
            with open(self.data / "d-journal", "rb") as journal:
                database.commit()
                undo = journal.read()
        self.once(*self.to_disk)
        (self.data / "d-journal").write_bytes(undo)
        self.cluster.cli(*self.to_disk, "--fetch", key=self.key)
        wait_for("the removal of the journal", lambda: not (self.data / "d-journal").exists(), 10)
        execute("insert into t values(2)")
        (self.data / "d-journal").write_bytes(b"")
        self.cluster.cli(*self.to_disk, "--fetch", key=self.key)
        self.assertEqual(execute("select a from t"), [(1,), (2,)])

    def test_a_fetch_keeps_the_most_commits_whatever_the_times_say(self):
        def put(directory, files, mtime):
            for name, content in files.items():
                (directory / name).write_bytes(content)
                os.utime(directory / name, (mtime, mtime))

        self.once(*self.to_disk)
        scratch, then = self.root / "scratch", int(time.time()) - 60
        scratch.mkdir()
        for mode in ("delete", "wal"):
            states = []
            with contextlib.closing(sqlite3.connect(scratch / mode, isolation_level=None)) as database:
                database.execute(f"pragma journal_mode={mode}")
                for statement in ("create table t(a)", "insert into t values(1)"):
                    database.execute(statement)
                    states.append({path.name: path.read_bytes() for path in scratch.glob(mode + "*")
                                   if not path.name.endswith("-shm")})
            older, newer = states
            for copy, mtime, expected in ((older, then, older), (newer, then, newer), (older, then + 1, newer)):
                put(self.disk, copy, mtime)
                self.cluster.cli(*self.to_disk, "--fetch", key=self.key)
                self.assertEqual({name: (self.data / name).read_bytes() for name in expected}, expected, mode)

    def test_a_fetch_continues_a_log_with_the_same_time(self):
        with open(self.data / "log", "a") as log:
            log.write("one\n")
        self.once(*self.to_disk)
        mtime = (self.data / "log").stat().st_mtime_ns
        (self.disk / "log").write_text("one\ntwo\n")
        os.utime(self.disk / "log", ns=(mtime, mtime))
        self.assertIn("continues it", str(self.cluster.cli(*self.to_disk, "--fetch", key=self.key).stderr))
        self.assertEqual((self.data / "log").read_text(), "one\ntwo\n")
        os.truncate(self.data / "log", 4)
        self.cluster.cli(*self.to_disk, "--fetch", key=self.key)
        self.assertEqual((self.data / "log").read_text(), "one\n")

    def test_a_killed_mirror_leaves_databases_intact(self):
        stop = threading.Event()
        writers = [threading.Thread(target=self.commit_rows, args=(mode, stop)) for mode in ("delete", "wal")]
        for writer in writers:
            writer.start()
            self.addCleanup(writer.join)
        self.addCleanup(stop.set)
        wait_for("databases of several blocks", lambda: all(
            (self.data / mode).exists() and (self.data / mode).stat().st_size > 300_000 for mode in ("delete", "wal")))
        targets = [(self.to_disk, self.disk), (self.to_cluster, self.root / "centre")]
        started = time.monotonic()
        for mirror, _ in targets:
            self.once(*mirror)
        duration = (time.monotonic() - started) / len(targets)
        seen = set()
        for _ in range(int(os.environ.get("GFS_E2E_KILLS", 20))):
            mirror, top = random.choice(targets)
            options = random.choice([["--once"], ["--once", "--delete"], ["--once", "--every", "1s"]])
            process = self.start(*mirror, *options)
            time.sleep(random.uniform(0, 1.5 * duration))
            process.kill()
            process.wait()
            time.sleep(0.2)  # for the master to apply what the mirror has sent, and for the mount to hear of it
            seen.add(tuple(self.examine(top).values()))
        self.assertGreater(len(seen), 3, "the mirrors made no progress")
        print(f"{len(seen)} different states of the databases were intact", file=sys.stderr)

        stop.set()
        for writer in writers:
            writer.join()
        for mirror, top in targets:
            self.once(*mirror)
            self.assertEqual(self.examine(top), self.examine(self.data))
            self.assertEqual(sorted(path.name for path in top.glob("[dw]*")), ["delete", "wal"])


class Files(MountedMirror):

    def test_an_open_file_is_protected_beside_the_whole_version_and_is_one_job(self):
        (self.data / "dump").write_bytes(b"whole")
        for mirror in (self.to_disk, self.to_cluster):
            self.start(*mirror)
        tops = (self.disk, self.root / "centre")
        jobs = Path(self.work, "jobs")
        worker = self.cluster.cli_start("consume", "/centre", "--exec", f'echo "$GFS_PATH" >> {jobs}')
        self.addCleanup(worker.communicate)
        self.addCleanup(worker.kill)
        wait_for("the first job", lambda: content(jobs) == b"/centre/dump\n" and content(self.disk / "dump"))
        piece = os.urandom(400_000)
        with open(self.data / "dump", "wb", 0) as dump, open(self.data / "clip", "wb", 0) as clip:
            for count in (1, 2):
                dump.write(piece)
                clip.write(piece)
                for top in tops:
                    wait_for("the copies of the open files", lambda: piece * count == content(top / "clip") ==
                             content(top / ".gfs-mirror.open/dump"), 60)
                    self.assertEqual(content(top / "dump"), b"whole")
            self.assertEqual(content(jobs), b"/centre/dump\n")
        for top in tops:
            wait_for("the closed files", lambda: content(top / "dump") == piece * 2 and not (
                top / ".gfs-mirror.open").exists() and not (top / "clip").stat().st_mode & 0o1000)
        wait_for("the jobs", lambda: sorted(content(jobs).split()) == [b"/centre/clip", *[b"/centre/dump"] * 2])
        self.assertEqual([content(path) for path in self.disk.glob(".gfs-mirror.trash/*/dump")], [b"whole"])

    def test_small_changes_do_not_rewrite_a_large_file(self):
        with open(self.data / "image", "wb") as image:
            image.write(os.urandom(8 * MIB))
            image.truncate(3 * CHUNK)
        inodes = []
        for change in range(5):
            with open(self.data / "image", "r+b") as image:
                image.write(bytes([change]))
            self.once(*self.to_disk)
            inodes.append((self.disk / "image").stat().st_ino)
            self.assertLess((self.disk / "image").stat().st_blocks * 512, 10 * MIB)
        subprocess.run(["cmp", self.data / "image", self.disk / "image"], check=True)
        self.assertEqual(inodes[:3], inodes[2:], "two copies take turns")

    def test_extended_attributes_follow(self):
        (self.data / "directory").mkdir()
        (self.data / "small").write_bytes(b"small")
        (self.data / "large").write_bytes(os.urandom(MIB))
        (self.data / "large").chmod(0o444)
        try:
            os.setxattr(self.work, "user.test", b"")
            targets = [(self.to_disk, self.disk), (self.to_cluster, self.root / "centre")]
        except OSError:  # tmpfs has them only since Linux 6.6
            targets = [(self.to_cluster, self.root / "centre")]
        names = ("directory", "small", "large")
        for old, new in ((None, "user.first"), ("user.first", "user.second")):
            for name in names:
                os.setxattr(self.data / name, new, name.encode())
                if old:
                    os.removexattr(self.data / name, old)
            for mirror, top in targets:
                self.once(*mirror)
                for name in names:
                    wait_for(f"{new} of {name}", lambda: {*os.listxattr(top / name)} - {ORDER} == {new})
                    self.assertEqual(os.getxattr(top / name, new), name.encode())

    def test_an_appended_file_has_the_bytes_of_the_mount_and_an_old_copy_loses_its_gaps(self):
        with open(self.data / "log", "ab", 0) as log:
            for _ in range(70):
                log.write(os.urandom(1_000_003))
        with open(self.data / "sparse", "wb") as sparse:
            sparse.write(b"start")
            sparse.truncate(CHUNK + 5)
        with open(self.data / "sparse", "ab") as sparse:
            sparse.write(b"end")
        for mirror, top in ((self.to_disk, self.disk), (self.to_cluster, self.root / "centre")):
            self.once(*mirror)
            for name in ("log", "sparse"):
                subprocess.run(["cmp", self.data / name, top / name], check=True)

        # 0.4.0 stored every byte at its address in the cluster.
        whole = content(self.data / "log")
        gap = CHUNK - self.cluster.json("chunk", "ls", "/data/log")[0]["length"]
        self.assertGreater(gap, 0)
        (self.disk / "log").write_bytes(whole[:CHUNK - gap] + bytes(gap) + whole[CHUNK - gap:])
        os.utime(self.disk / "log", ns=(0, (self.data / "log").stat().st_mtime_ns))
        sent = json.loads(self.cluster.cli("--json", *self.to_disk, "--once", key=self.key).stdout)
        self.assertEqual(sent["bytes"], 0)
        self.assertTrue(content(self.disk / "log") == whole)

    def test_a_target_inside_the_source_is_refused(self):
        done = self.cluster.cli("mirror", "/data", str(self.data / "copy"), "--to", "local", check=False, key=self.key)
        self.assertEqual(done.returncode, 2, done.stderr)
        (self.root / "alias").symlink_to("data")
        done = self.cluster.cli("mirror", "/data", "/alias/copy", "--to", self.cluster.key, "--once", check=False)
        self.assertIn("/alias is a symbolic link", str(done.stderr))
        self.assertEqual(self.cluster.json("ls", "/data"), [])

    def test_new_records_are_not_appended_to_the_old_version_of_a_log(self):
        source, copy = self.data / "log", self.disk / "log"
        with open(source, "ab") as log:
            log.write(b"a" * 20_000)
        self.start(*self.to_disk)
        wait_for("the copy", lambda: content(copy) == content(source))
        with open(source, "r+b") as log:
            os.pwrite(log.fileno(), b"b", 10_000)
        with open(source, "ab") as log:
            log.write(b"c")
        wait_for("the new record", lambda: (content(copy) or b"").endswith(b"c"), 60)
        self.assertEqual(content(copy).find(b"b"), 10_000)

    def test_a_renamed_database_takes_its_log_along(self):
        with contextlib.closing(sqlite3.connect(Path(self.work, "a"), isolation_level=None)) as database:
            database.executescript("pragma journal_mode = wal; create table t(n); insert into t values(1)")
            for name in ("a", "a-wal"):
                shutil.copyfile(Path(self.work, name), self.data / name)
        self.start(*self.to_disk)
        wait_for("the copy", lambda: (self.disk / "a").exists() and (self.disk / "a-wal").exists())
        for old, new, suffixes in (("a", "b", ("", "-wal")), ("b", "c", ("-wal", ""))):
            for suffix in suffixes:
                (self.data / (old + suffix)).rename(self.data / (new + suffix))
            wait_for("the new names", lambda: {path.name for path in self.disk.glob("[abc]*")} == {new, new + "-wal"})

    def test_the_whole_version_of_a_renamed_open_file_stays(self):
        (self.data / "old").write_bytes(b"whole")
        self.start(*self.to_disk)
        wait_for("the copy", lambda: content(self.disk / "old") == b"whole")
        with open(self.data / "old", "wb", 0) as writer:
            writer.write(b"part")
            os.fsync(writer.fileno())
            (self.data / "old").rename(self.data / "new")
            wait_for("the copy of the open file", lambda: content(self.disk / "new") == b"part", 60)
            self.assertEqual(content(self.disk / "old"), b"whole")

    def test_a_fetch_does_not_replace_a_file_that_it_cannot_read(self):
        with open(self.data / "log", "ab") as log:
            log.write(b"line\n")
        with contextlib.closing(sqlite3.connect(self.data / "d", isolation_level=None)) as database:
            database.execute("create table t(a)")
        self.once(*self.to_disk)
        os.utime(self.disk / "log", (time.time() + 60,) * 2)
        for server in self.cluster.chunkservers:
            server.kill()
        done = self.cluster.cli("--timeout", "2s", *self.to_disk, "--fetch", check=False, key=self.key)
        self.assertEqual(str(done.stderr).count("cannot be compared"), 2, done.stderr)


class Restored(MountedMirror):
    masters = 1

    def test_the_copy_of_an_open_file_is_kept(self):
        (self.data / "run").write_bytes(b"trial")
        self.once(*self.to_disk)
        (self.disk / ".gfs-mirror.open").mkdir()
        (self.disk / ".gfs-mirror.open/run").write_bytes(b"measurements")
        self.cluster.master.kill()
        self.cluster.master.start(["--adopt-new-epoch"]).wait_ready()
        self.cluster.cli(*self.to_disk, "--once", key=self.key, check=False)
        kept = self.disk.glob(".gfs-mirror.kept/*/.gfs-mirror.open/run")
        self.assertEqual([content(path) for path in kept], [b"measurements"])


class SmallDisk(MountedMirror):

    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("mounting a tmpfs needs root")
        super().setUp()
        self.disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "none", self.disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.disk], capture_output=True)

    def warning(self):
        return "GFS_MIRROR_WARNING" in self.cluster.cli("health", check=False).stdout.decode()

    def test_a_full_disk_recovers_and_a_removed_disk_gets_no_writes(self):
        process = self.start(*self.to_disk, "--delete")
        for number in range(8):
            (self.data / str(number)).write_bytes(clip := os.urandom(4 * MIB))
            wait_for("the clip", lambda: content(self.disk / str(number)) == clip)
            (self.data / str(number - 1)).unlink(missing_ok=True)
        (self.data / "too-large").write_bytes(os.urandom(20 * MIB))
        wait_for("the warning", self.warning)
        (self.data / "small").write_bytes(b"small")
        wait_for("the small file", lambda: content(self.disk / "small") == b"small")
        (self.data / "too-large").unlink()
        wait_for("the end of the warning", lambda: not self.warning(), 90)

        subprocess.run(["umount", "--lazy", self.disk], check=True)
        (self.data / "later").write_bytes(b"later")
        self.assertEqual(process.wait(60 * SLOW), 9)
        self.assertEqual(os.listdir(self.disk), [])

    def test_a_file_that_cannot_fit_purges_nothing(self):
        self.once(*self.to_disk)
        item = self.disk / f".gfs-mirror.trash/{int(time.time())}/document"
        item.parent.mkdir(parents=True)
        item.write_bytes(b"removed")
        (self.data / "too-large").write_bytes(os.urandom(20 * MIB))
        (self.data / "zeros").write_bytes(bytes(20 * MIB) + b"end")
        self.start(*self.to_disk)
        wait_for("both attempts", lambda: self.warning() and (self.disk / "zeros").exists())
        self.assertTrue(item.exists())

    def test_a_disk_that_drops_out_gets_its_unsynced_files_again(self):
        def plug_in(command, image):
            subprocess.run(f"{command} && mount -o loop {image} {self.disk}", shell=True, cwd=self.work, check=True)

        plug_in(f"umount {self.disk} && mkfs.ext4 -q first 32M", "first")
        process = self.start(*self.to_disk)
        for name in "abc":  # the mirror syncs the first change after a pause immediately
            (self.data / name).write_text(name)
            wait_for("the copy", lambda: (self.disk / name).exists())
        time.sleep(0.3)
        top = os.open(self.disk, os.O_RDONLY)
        fcntl.ioctl(top, 0x8004587d, (2).to_bytes(4, sys.byteorder))  # EXT4_IOC_SHUTDOWN without a flush
        os.close(top)
        process.send_signal(signal.SIGSTOP)
        plug_in(f"cp first second && umount --lazy {self.disk}", "second")
        process.send_signal(signal.SIGCONT)
        wait_for("all files", lambda: all(content(self.disk / name) == name.encode() for name in "abc"), 60)

    def test_a_purge_counts_space_that_shows_late(self):
        self.once(*self.to_disk)
        items = [self.disk / f".gfs-mirror.trash/{int(time.time()) - age}/clip" for age in (30, 20, 10)]
        for item in items:
            item.parent.mkdir(parents=True)
            item.write_bytes(bytes(MIB))
        (self.disk / "other").write_bytes(bytes(shutil.disk_usage(self.disk).free - MIB // 2))
        with open(items[0]):  # its space stays in use
            self.once(*self.to_disk)
        self.assertEqual([item.exists() for item in items], [False, True, True])

    def test_emptying_most_files_is_a_warning(self):
        for number in range(10):
            (self.data / str(number)).write_text("text")
        self.start(*self.to_disk)
        wait_for("the copy", lambda: len(list(self.disk.glob("[0-9]"))) == 10)
        for number in range(8):
            self.cluster.cli("truncate", f"/data/{number}", "0")
        wait_for("the warning", self.warning)
        self.cluster.cli("mkdir", "/other")
        other = self.cluster.new_key("client", "other", "--path", "/other")
        self.assertNotIn(b"usb", self.cluster.cli("status", key=other).stdout)
        self.assertIn(b"usb", self.cluster.cli("status", key=self.key).stdout)
        wait_for("the empty file", lambda: content(self.disk / "7") == b"")
        self.assertEqual([content(path) for path in self.disk.glob(".gfs-mirror.trash/*/7")], [b"text"])
        self.cluster.cli("mirror", "allow", "usb")
        wait_for("the end of the warning", lambda: not self.warning(), 90)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
