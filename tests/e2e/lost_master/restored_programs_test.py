"""Writers, workers, databases and a fetch continue after the restore of an old backup."""

import contextlib
import errno
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import BIN, SOURCE, Cluster, ClusterTest, main, wait_for  # noqa: E402

os.environ.setdefault("GFS_LIBRARY", str(Path(BIN).resolve().parent / "lib/libgfs.so.1"))
sys.path.append(f"{SOURCE}/client_cli/python")
import gfs  # noqa: E402

KEPT = ".gfs-fetch.kept"


class RestoreTest(ClusterTest):
    masters = 1
    master_settings = 'lost_after = "3s"\n'

    def back_up(self):
        self.cluster.cli("backup", "-f", f"{self.work}/backup")

    def restore(self):
        """The chunkservers lose their memory too."""
        for daemon in self.cluster.daemons:
            daemon.kill()
        shutil.rmtree(self.cluster.master.directory)
        self.cluster.master.start(["--restore", f"{self.work}/backup", "--master-is-off"]).wait_ready()
        for server in self.cluster.chunkservers:
            server.start()
        self.cluster.wait_up(3)

    def health(self):
        return self.cluster.cli("health", "detail", check=False).stdout

    def connect(self):
        return gfs.Client(self.cluster.address, key=self.cluster.key)

    def put(self, path, text, mtime=1000):
        local = Path(self.work, "local")
        local.write_text(text)
        os.utime(local, (mtime, mtime))
        self.cluster.cli("put", "-f", str(local), path)


class RestoredPrograms(RestoreTest):

    def test_a_fetch_brings_back_a_shortened_log_with_its_policy(self):
        cli = self.cluster.cli
        mirror = "mirror", "/d", f"{self.work}/usb", "--to", "local"
        cli("mkdir", "/d")
        cli("append", "/d/users", stdin=b"alice bob")
        cli("setpolicy", "/d/users", "--keep", "365d")
        cli("setpolicy", "/d", "--replicas", "1")
        self.back_up()
        cli("put", "-f", "-", "/d/users", stdin=b"alice")
        cli(*mirror, "--once")
        self.restore()
        self.assertIn(b"replacing /d/users", cli(*mirror, "--fetch").stderr)
        self.assertEqual(cli("cat", "/d/users").stdout, b"alice")
        with self.connect() as client:
            self.assertEqual(client.get_policy("/d/users").effective.keep, 365 * 86400)
            self.assertEqual(client.stat("/d/users").replicas, 3)

    def restore_during(self, commands, other_error):
        """Pauses each command once it has created a numbered entry in its directory, and expects it to fail.
        `other_error` is for a request that was in progress."""
        copies = []
        with self.connect() as client:
            for target, command in commands.items():
                copy = self.enterContext(
                    subprocess.Popen(command, cwd=f"{SOURCE}/client_cli/python", stderr=subprocess.PIPE))
                self.addCleanup(copy.kill)
                copies.append(copy)
                while copy.poll() is None and not any(name.isdigit() for name in client.listdir(target)):
                    copy.send_signal(signal.SIGCONT)
                    time.sleep(0.005)
                    copy.send_signal(signal.SIGSTOP)
        self.restore()
        for copy in copies:
            copy.send_signal(signal.SIGCONT)
        for copy in copies:
            errors = copy.communicate(timeout=240)[1].decode()
            self.assertNotEqual(copy.returncode, 0, copy.args)
            self.assertRegex(errors, f"restored during the copy|{other_error}")

    def test_a_restore_fails_the_copies_of_trees_that_span_it(self):
        """Each link is complete at once, so only the copy as a whole can notice the loss."""
        cli, links = self.cluster.cli, f"{self.work}/links"
        mirror = "mirror", "/fetch", links, "--to", "local"
        commands = {"/fetch": (*mirror, "--fetch"), "/put": ("put", "-r", f"{links}/.", "/put"),
                    "/cp": ("cp", "-r", "/links/.", "/cp"), "/back": ("snapshot", "restore", "-f", "links", "/back")}
        cli("mkdir", *commands)
        cli(*mirror, "--once")
        for number in range(5000):
            Path(links, str(number)).symlink_to("anywhere")
        cli("put", "-r", links, "/links")
        cli("snapshot", "create", "/links", "links")
        self.back_up()
        self.restore_during({target: self.cluster.command("--timeout", "2min", *words)
                             for target, words in commands.items()}, "may have happened|does not exist")

    def test_a_restore_fails_a_batch_of_puts_that_spans_it(self):
        """The error is that of the first failed item. Even the very first item is lost."""
        self.cluster.cli("mkdir", "/d")
        self.back_up()
        code = ("import gfs, sys; gfs.Client(sys.argv[1], key=sys.argv[2], timeout=120)"
                ".put_many({f'/d/{number}': b'' for number in range(20_000)})")
        self.restore_during({"/d": [sys.executable, "-c", code, self.cluster.address, self.cluster.key]}, r"/d/0\b")

    def test_an_older_mirror_does_not_undo_a_fetch_of_contents_and_owners(self):
        cli = self.cluster.cli
        cli("mkdir", "-p", "/d/home")
        cli("append", "/d/users", stdin=b"alice bob")
        self.back_up()
        other = self.enterContext(contextlib.closing(Cluster(1, masters=1, keys=True))).format_and_start()
        older, newer = (("mirror", "/d", target, "--to", other.key) for target in ("/older", "/newer"))
        cli(*older, "--once")
        cli("put", "-f", "-", "/d/users", stdin=b"alice")
        cli("chown", "1234:1234", "/d/home")
        cli(*newer, "--once")
        self.restore()
        for mirror in newer, older:
            cli(*mirror, "--fetch")
        self.assertEqual(cli("cat", "/d/users").stdout, b"alice")
        self.assertEqual(self.cluster.json("stat", "/d/home")[0]["uid"], 1234)

    def fetch_newer_then_older(self, versions, name, has_read_all):
        """The mirror with the last version has recorded less progress than the one with the version before."""
        def mirror(disk, option):
            self.cluster.cli("mirror", "/d", f"{self.work}/{disk}", "--to", "local", "--name", disk, option)

        def positions(disk):
            marker = f"{self.work}/{disk}/.gfs-mirror"
            key, = (one for one in os.listxattr(marker) if one.endswith("gfs.position"))
            return marker, key, os.getxattr(marker, key).split()

        self.cluster.cli("mkdir", "/d")
        self.back_up()
        for number, (content, disk) in enumerate(zip(versions, ("new", "old", "new"))):
            local = Path(self.work, "local")
            local.write_bytes(content)
            os.utime(local, (1000 * (number + 1),) * 2)
            self.cluster.cli("put", "-f", str(local), name)
            mirror(disk, "--once")
            if number == 0:
                early = positions("new")[2][0]
        marker, key, (_, read) = positions("new")
        os.setxattr(marker, key, early + b" " + (read if has_read_all else early))
        self.restore()
        mirror("new", "--fetch")
        mirror("old", "--fetch")
        self.assertEqual(self.cluster.cli("cat", name).stdout, versions[-1])
        self.assertEqual(self.cluster.cli("cat", name.replace("/d/", f"/d/{KEPT}/1/")).stdout, versions[-2])
        self.assertIn(f"/d/{KEPT}".encode(), self.health())

    def test_a_mirror_with_a_backlog_can_have_the_newest_file(self):
        self.fetch_newer_then_older([b"one", b"two", b"six"], "/d/file", has_read_all=True)

    def test_a_file_can_be_newer_than_the_position_of_its_mirror(self):
        self.fetch_newer_then_older([b"one", b"two", b"six"], "/d/file", has_read_all=False)

    def test_a_database_can_be_newer_than_the_position_of_its_mirror(self):
        versions, path = [], Path(self.work, "database")
        with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
            for number in range(3):
                database.execute(f"CREATE TABLE t{number} (x)")
                versions.append(path.read_bytes())
        self.fetch_newer_then_older(versions, "/d/database", has_read_all=False)

    def test_a_damaged_copy_does_not_displace_an_intact_file(self):
        mirror = "mirror", "/d", f"{self.work}/usb", "--to", "local"
        self.cluster.cli("mkdir", "/d")
        self.put("/d/file", "good")
        self.put("/d/db", "SQLite format 3\0")
        self.put("/d/db-wal", "good", 2000)
        self.cluster.cli("append", "/d/log", stdin=b"go")
        self.back_up()
        self.cluster.cli("append", "/d/log", stdin=b"od")
        self.put("/d/later", "later")
        self.cluster.cli(*mirror, "--once")
        for name in "file", "log":
            Path(self.work, "usb", name).write_bytes(bytes(4))
        os.remove(f"{self.work}/usb/db-wal")
        os.utime(f"{self.work}/usb/file", (1000, 1000))
        self.restore()
        self.assertIn(b"it may be damaged", self.cluster.cli(*mirror, "--fetch").stderr)
        for name in "file.restored-1", "log.restored-1", "db.restored-1-wal":
            self.assertEqual(self.cluster.cli("cat", f"/d/{name}").stdout, b"good")

    def test_a_fetch_writes_through_no_link_and_keeps_what_its_mirror_lacks(self):
        cli = self.cluster.cli
        mirror = "mirror", "/d", f"{self.work}/usb", "--to", "local"
        cli("mkdir", "/d", "/other")
        for path in "/other/file", "/d/cut", "/d/owned":
            self.put(path, "old")
        cli("chown", "1234:1234", "/d/owned")
        cli("ln", "-s", "../other", "/d/link")
        self.back_up()
        cli("rm", "/d/link")
        cli("mkdir", "/d/link")
        for path in "/d/link/file", "/d/owned":
            self.put(path, "new", 2000)
        cli(*mirror, "--once")
        os.truncate(f"{self.work}/usb/cut", 1)
        os.utime(f"{self.work}/usb/cut", (1000, 1000))
        subprocess.check_call(["chown", "-R", str(os.geteuid() or 999), f"{self.work}/usb"])
        self.restore()
        self.assertEqual(cli(*mirror, "--fetch", check=False).returncode, 7)
        self.assertEqual(cli("cat", "/other/file", "/d/cut.restored-1", "/d/owned").stdout, b"oldoldnew")
        self.assertEqual(self.cluster.json("stat", "/d/owned")[0]["uid"], 1234)

    def test_mirrors_of_any_age_are_fetched_after_one_has_kept_running(self):
        cli = self.cluster.cli
        oldest, older, newer = (("mirror", "/d", f"{self.work}/{name}", "--to", "local") for name in "abc")
        cli("mkdir", "/d")
        for name in "early", "late", "private", "edited":
            self.put(f"/d/{name}", "old")
        cli(*oldest, "--once")
        cli("rm", "/d/early")
        self.back_up()
        cli("rm", "/d/late")
        cli("chmod", "600", "/d/private", "/d/edited")
        cli(*older, "--once")
        self.put("/d/edited", "new", 2000)
        cli(*newer, "--once")
        self.restore()
        cli(*older, "--once", check=False)
        self.assertIn(b"keeping /d/late", cli(*older, "--fetch").stderr)
        self.assertEqual(Path(self.work, "b/private").stat().st_mode & 0o777, 0o600)
        cli(*newer, "--fetch")
        self.assertIn(b"bringing back /d/early", cli(*oldest, "--fetch").stderr)
        self.assertEqual(cli("cat", "/d/edited").stdout, b"new")

    def test_a_fetch_names_changed_and_unreadable_files_without_a_restore(self):
        mirror = "mirror", "/d", f"{self.work}/usb", "--to", "local"
        self.cluster.cli("mkdir", "/d")
        self.put("/d/file", "good")
        self.cluster.cli(*mirror, "--once")
        self.put("/d/file", "damaged", mtime=2000)
        self.assertIn(b"keeping /d/file", self.cluster.cli(*mirror, "--fetch").stderr)
        self.cluster.cli(*mirror, "--once")
        for server in self.cluster.chunkservers:
            server.kill()
        wait_for("the report", lambda: b"cannot be read" in self.cluster.cli(*mirror, "--fetch", check=False).stderr)

    def test_a_repeated_job_is_recognized_or_refused(self):
        def work(client, source, *logs):
            """Returns the outcome of each append."""
            outcomes = []
            with client.consume(source, "g") as jobs:
                job = next(jobs)
                for log in logs:
                    try:
                        outcomes.append(client.append(log, b"result", writer=job.job, sequence=1))
                    except gfs.Error as error:
                        outcomes.append(error.code)
                jobs.done(job)
            return outcomes

        sources = "/queue", "/inbox"
        with self.connect() as client:
            client.mkdir("/inbox")
            for name in "first", "second":
                client.append("/queue", b"job")
                client.put(f"/inbox/{name}", b"job")
                for source in sources if name == "first" else ():
                    work(client, source, "/quiet", "/busy")
            self.back_up()
            client.rename("/inbox/second", "/inbox/renamed")
            before = [work(client, source, "/quiet", "/busy") for source in sources]
            self.assertEqual({type(offset) for pair in before for offset in pair}, {int})
            with ThreadPoolExecutor(32) as pool:
                list(pool.map(lambda name: client.append("/busy", b"x", writer=name, sequence=1, since=time.time()),
                              (uuid.uuid4().hex for _ in range(4200))))
        self.restore()
        self.cluster.master.wait_logged("restore_settled")
        self.back_up()
        self.restore()
        with self.connect() as client:
            client.append("/busy", b"a new writer")
            for source, (quiet, busy) in zip(sources, before):
                self.assertIn(work(client, source, "/quiet", "/busy"), ([quiet, busy], [quiet, "record_expired"]))

    @unittest.skipIf(mounts.why_not(), "needs FUSE")
    def test_databases_open_intact(self):
        def connect(name):
            database = sqlite3.connect(f"{self.work}/mount/{name}")
            database.execute("pragma journal_mode = wal")
            database.execute("create table if not exists items(text unique)")
            return database

        def insert(database, rows):
            with database:
                database.executemany("insert into items values(?)", ([uuid.uuid4().hex * 3] for _ in range(rows)))

        os.mkdir(f"{self.work}/mount")
        with mounts.Mount(self.cluster, mountpoint=f"{self.work}/mount") as mount:
            databases = {name: connect(name) for name in ("closed", "checkpointed", "live")}
            for database in databases.values():
                insert(database, 20)
            self.back_up()
            databases["closed"].close()
            databases["closed"] = connect("closed")
            for name in "closed", "checkpointed":
                insert(databases[name], 2000)
                databases[name].execute("pragma wal_checkpoint")
            insert(databases["live"], 1)
            wait_for("the marks", lambda: all(time.time() - os.path.getmtime(f"{one.directory}/journal_marks") > 2
                                              for one in self.cluster.chunkservers))
            mount.kill()
            for database in databases.values():
                database.close()
        self.restore()
        wait_for("the report", lambda: b"the database /closed was restored without its journal" in self.health())
        self.cluster.cli("--timeout", "60", "cat", "--incomplete", "/closed")
        self.assertIn("journal_set_aside", self.cluster.master.log())
        self.cluster.cli("get", "-r", "--incomplete", "/", f"{self.work}/copy")
        for name, rows in ("closed", 2020), ("checkpointed", 2020), ("live", 20):
            with contextlib.closing(sqlite3.connect(f"{self.work}/copy/{name}")) as database:
                self.assertEqual(database.execute("pragma integrity_check").fetchall(), [("ok",)], name)
                self.assertGreaterEqual(database.execute("select count(*) from items").fetchone()[0], rows, name)

    @unittest.skipIf(mounts.why_not(), "needs FUSE")
    def test_the_first_programs_find_the_ends_of_grown_files(self):
        def grow():
            self.cluster.cli("append", "/plain", "-", stdin=b"x" * 300_000)
            with open(f"{mount.path}/log", "ab") as log:
                log.write(b"line\n")

        self.cluster.cli("put", "-", "/plain", stdin=b"x" * 300_000)
        with mounts.Mount(self.cluster) as mount:
            grow()
            self.back_up()
            grow()
        self.restore()
        with mounts.Mount(self.cluster) as mount, self.connect() as client, ThreadPoolExecutor() as pool:
            splits = pool.submit(client.splits, "/plain", "bytes")
            with open(f"{mount.path}/log", "r+b") as log:
                self.assertEqual(log.read(), b"line\n" * 2)
            self.assertEqual(sum(split.length for split in splits.result()), 900_000)

    @unittest.skipIf(mounts.why_not(), "needs FUSE")
    def test_closing_a_file_whose_content_was_lost_gives_no_job(self):
        with mounts.Mount(self.cluster) as mount:
            file = os.open(f"{mount.path}/lost", os.O_WRONLY | os.O_CREAT)
            self.back_up()
            os.write(file, b"content")
            os.fsync(file)
            self.restore()
            try:
                os.close(file)
            except OSError as error:  # if the mount has already heard of the restore
                self.assertEqual(error.errno, errno.EIO)
            time.sleep(5)
        self.put("/whole", "content")
        self.assertEqual(self.cluster.cli("consume", "/", "-n", "1").stdout, b"/whole\n")

    def test_a_fetch_follows_the_log_and_not_the_mtimes(self):
        def mirror(disk, *options, check=True):
            return self.cluster.cli("mirror", "/d", f"{self.work}/{disk}", "--to", "local", "--name", disk,
                                    *options, check=check).stderr.decode()

        self.cluster.cli("mkdir", "/d", "/d/current", "/d/next")
        self.put("/d/rolled-back", "0", 9000)
        mirror("oldest", "--once")
        for name in "rolled-back", "same-time", "rewritten", "moved", "private", "open", "next/x":
            self.put(f"/d/{name}", "1")
        self.back_up()
        self.cluster.cli("-c", "mv /d/moved /d/there; chmod 600 /d/private")
        for version, disk in (2, "older"), (3, "newest"):
            for name, mtime in ("rolled-back", 100 - version), ("same-time", 1000), ("rewritten", 9000):
                self.put(f"/d/{name}", str(version), mtime)
            self.put("/d/current/x", str(version))
            mirror(disk, "--once", "--delete")
        self.restore()
        self.put("/d/rewritten", "4")
        self.cluster.cli("-c", "mv /d/current /d/was; mv /d/next /d/current")
        mirror("older", "--once", check=False)
        self.assertEqual(Path(self.work, "older/rolled-back").read_text(), "2")
        for version, disk in (4, "older"), (5, "newest"):
            Path(self.work, disk, ".gfs-mirror.open").mkdir()
            Path(self.work, disk, ".gfs-mirror.open/open").write_text(str(version))
        self.assertIn("keeping /d/rolled-back", mirror("oldest", "--fetch"))
        said = "".join(mirror(disk, "--fetch") for disk in ("older", "newest", "older"))
        self.assertIn("keeping /d/moved, which was moved or removed", said)
        self.assertIn("keeping /d/rewritten", said)
        names = "rolled-back", "same-time", "rewritten", "moved", "there", "open", "current/x"
        self.assertEqual(self.cluster.cli("cat", *(f"/d/{name}" for name in names)).stdout, b"3341151")
        self.cluster.cli("get", "/d/private", f"{self.work}/private")
        self.assertEqual(os.stat(f"{self.work}/private").st_mode & 0o777, 0o600)


class WritesInPlace(RestoreTest):
    """The bytes in a file's own chunks survive a restore, but the record of their change does not."""

    OLD = "old" * 500_000

    def setUp(self):
        super().setUp()
        self.cluster.cli("mkdir", "/d")

    def write(self, path, data, offset=0):
        with self.connect() as client, client.open(path, "r+b") as file:
            file.seek(offset)
            file.write(data)

    def overwrite_first(self, path, data, offset=0):
        stamps = self.cluster.master.log().count("overwrite_stamped")
        self.write(path, data, offset)
        wait_for("the stamp", lambda: self.cluster.master.log().count("overwrite_stamped") > stamps)

    def overwrite_and_crash(self, path):
        program = f"f = gfs.Client(sys.argv[1], key=sys.argv[2]).open({path!r}, 'r+b', 0); f.write(b'new'); f.flush()"
        subprocess.run([sys.executable, "-c", f"import gfs, os, sys; {program}; os._exit(0)", self.cluster.address,
                        self.cluster.key], check=True, cwd=f"{SOURCE}/client_cli/python")

    def mirror(self, option):
        return self.cluster.cli("mirror", "/d", f"{self.work}/disk", "--to", "local", option, check=False).stderr

    def test_a_mirror_finds_an_overwrite_of_which_the_master_never_heard(self):
        for name in "overwritten", "unchanged":
            self.put(f"/d/{name}", self.OLD)
        self.mirror("--once")
        self.back_up()
        self.overwrite_and_crash("/d/overwritten")
        self.restore()
        self.cluster.master.wait_logged("restore_settled")
        self.assertIn(b"mirror allow", self.mirror("--once"))
        self.assertEqual(Path(self.work, "disk/overwritten").read_text()[:6], "newold")
        kept = Path(self.work, "disk/.gfs-mirror.kept").glob("*/*")
        self.assertEqual([(file.name, file.read_text()[:6]) for file in kept], [("overwritten", "oldold")])

    def test_only_the_files_that_were_overwritten_since_get_other_mtimes(self):
        def mtimes():
            return {row["path"]: row["mtime_ms"] for row in self.cluster.json("ls", "/d")}

        for name in "before", "both", "never":
            self.put(f"/d/{name}", self.OLD)
        self.back_up()
        for name in "before", "both":
            self.overwrite_first(f"/d/{name}", b"mid")
        self.back_up()
        expected = mtimes()
        expected["/d/both"] += 1000
        self.overwrite_first("/d/both", b"new")
        # The chunk with the old stamp gets a new version too.
        self.cluster.cli("lease", "revoke", self.cluster.json("chunk", "ls", "/d/before")[0]["handle"])
        self.restore()
        self.cluster.master.wait_logged("restore_settled")
        self.assertEqual(mtimes(), expected)
        self.assertNotIn("stamped", self.cluster.master.log())  # that would settle a chunk that no client needs yet

    def test_a_fetch_loses_no_write_that_the_mirror_lacks(self):
        for name in "changed", "grown", "copied", "late":
            self.put(f"/d/{name}", self.OLD)
        self.back_up()
        for name in "changed", "grown", "copied":
            self.overwrite_first(f"/d/{name}", b"mid")
        self.mirror("--once")
        self.write("/d/changed", b"new")
        self.write("/d/grown", b"more", len(self.OLD))
        self.overwrite_first("/d/late", b"new")
        self.restore()
        self.assertIn(b"is now /d/changed.restored-1", self.mirror("--fetch"))
        with self.connect() as client:
            self.assertEqual(client.read(f"/d/{KEPT}/1/late")[:3], b"old")
            self.assertEqual({name: client.read(f"/d/{name}").replace(b"old", b"")
                              for name in client.listdir("/d") if name != KEPT},
                             {"changed": b"mid", "changed.restored-1": b"new", "grown": b"midmore", "copied": b"mid",
                              "late": b"new"})
        self.mirror("--once")
        self.assertEqual(Path(self.work, "disk/late").read_text()[:3], "new")

    def test_a_fetch_that_fails_after_two_restores_leaves_the_file(self):
        self.put("/d/file", self.OLD)
        self.back_up()
        self.overwrite_first("/d/file", b"mid")
        self.mirror("--once")
        self.write("/d/file", b"new")
        self.restore()
        self.cluster.master.wait_logged("restore_settled")
        self.back_up()
        self.restore()
        self.cluster.cli("setpolicy", "/d", "--quota-bytes", "2MiB")
        self.assertIn(b"has its old name again", self.mirror("--fetch"))
        self.assertEqual(self.cluster.cli("cat", "/d/file").stdout[:3], b"new")

    def test_a_fetch_keeps_a_later_database_with_its_journal(self):
        for name in "db", "db-wal":
            self.put(f"/d/{name}", "SQLite format 3\0" + self.OLD)
        self.back_up()
        self.write("/d/db-wal", b"mid", 16 + len(self.OLD))
        self.mirror("--once")
        self.write("/d/db-wal", b"new", 19 + len(self.OLD))
        self.restore()
        self.mirror("--fetch")
        with self.connect() as client:
            self.assertEqual({name: client.read(f"/d/{name}")[-3:] for name in client.listdir("/d") if name != KEPT},
                             {"db": b"old", "db-wal": b"mid", "db.restored-1": b"old", "db.restored-1-wal": b"new"})

    def test_a_continuous_backup_knows_of_an_overwrite_that_has_just_begun(self):
        self.put("/d/file", self.OLD)
        self.cluster.master.kill()
        self.cluster.master.start(["--backup-to", f"{self.work}/backup"]).wait_logged("backup_renewed")
        self.overwrite_and_crash("/d/file")
        self.restore()
        self.cluster.master.wait_logged("restore_settled")
        self.assertEqual(self.cluster.json("ls", "/d")[0]["mtime_ms"], 1_001_000)

    def test_a_newer_replica_on_a_server_that_the_backup_lacks_is_reported(self):
        def holders():
            members = self.cluster.json("chunk", "ls", "/d/file")[0]["members"]
            return [one["server"] for one in members if one["state"] != "stale"]

        self.cluster.cli("setpolicy", "/d", "--replicas", "1", "--min", "1")
        self.put("/d/file", self.OLD)
        self.back_up()
        known = [one["server"] for one in self.cluster.json("server", "ls")]
        late = self.cluster.new_chunkserver("late").start(self.cluster.join_options("chunkserver", "late"))
        self.cluster.wait_up(4)
        for server in known:
            self.cluster.cli("server", "drain", server)
        wait_for("the move", lambda: not set(holders()) & set(known), 60)
        self.overwrite_first("/d/file", b"new")
        self.restore()
        self.cluster.master.wait_logged("chunk_restored")
        self.cluster.cli("checkpoint", "now")
        self.cluster.master.kill()
        self.cluster.master.start()
        late.start(self.cluster.join_options("chunkserver", "late"))
        self.cluster.master.wait_logged("newer_replica_found path=/d/file")
        wait_for("the warning", lambda: b"/d/file may lack some" in self.health())
        self.cluster.cli("health", "mute", "GFS_FILES_IN_DOUBT", "1s")
        wait_for("its end", lambda: b"GFS_FILES_IN_DOUBT" not in self.health())
        self.cluster.cli("setrep", "4", "/d/file")
        wait_for("the repair", lambda: len(holders()) == 4, 60)
        (orphan,) = self.cluster.json("orphan", "ls")
        self.assertEqual(self.cluster.cli("orphan", "get", orphan["handle"], "-").stdout[:6], b"newold")

    def test_a_snapshot_that_may_have_later_writes_is_reported(self):
        """The second chunks of "partly" and "renewed" look alike to the restored master, but only one has changed."""
        cli, master, second = self.cluster.cli, self.cluster.master, 64 << 20
        for name in "overwritten", "unchanged", "partly", "renewed":
            self.put(f"/d/{name}", self.OLD)
        for name in "partly", "renewed":
            self.write(f"/d/{name}", b"old", second)
        cli("append", "/d/grown", stdin=b"old")
        cli("snapshot", "create", "/d", "monday")
        master.kill(signal.SIGTERM)
        shutil.copytree(master.directory, f"{self.work}/copy")
        master.start().wait_ready()
        for name in "partly", "renewed":
            self.write(f"/d/{name}", b"mid")  # copies the first chunk
        cli("snapshot", "rm", "monday")
        self.back_up()
        self.overwrite_first("/d/overwritten", b"new")
        self.overwrite_first("/d/partly", b"new", second)
        self.overwrite_first("/d/renewed", b"new")
        cli("lease", "revoke", self.cluster.json("chunk", "ls", "/d/renewed")[1]["handle"])
        cli("append", "/d/grown", stdin=b"new")
        master.kill()
        shutil.rmtree(master.directory)
        shutil.copytree(f"{self.work}/copy", master.directory)
        master.start(["--adopt-new-epoch"]).wait_logged("restore_settled")
        named = re.findall(rb"monday/(\w+) may", self.health())
        self.assertEqual(set(named), {b"grown", b"overwritten", b"partly", b"renewed"})
        with self.connect() as client:
            for name, expected in ("partly", b"new"), ("renewed", b"old"):
                with client.open(f"/.snapshots/monday/{name}", "rb") as file:
                    file.seek(second)
                    self.assertEqual(file.read(), expected)

    def test_a_changed_input_is_read_whole_and_reported_but_not_removed(self):
        def work(*options):
            return self.cluster.cli("consume", "/d", "-n", "1", "--stdin", "--exec", "echo $GFS_JOB; tr -d old",
                                    *options).stdout.split()

        self.put("/d/first", "creates the group")
        work()
        for name in "changed", "unchanged":
            self.put(f"/d/{name}", self.OLD)
        self.back_up()
        (job,) = work()
        self.overwrite_first("/d/changed", b"new")
        self.write("/d/changed", b"est", len(self.OLD))
        self.restore()
        self.assertEqual(work("--remove"), [job, b"newest"])
        self.assertIn("input_changed_after_backup path=/d/changed", self.cluster.master.log())
        work("--remove")
        wait_for("one removal", lambda: self.cluster.cli("ls", "/d").stdout == b"changed\nfirst\n")


class LateServers(RestoreTest):
    master_settings = 'lost_after = "3s"\nsalvage_after = "4s"\n'

    def overwrite(self, *paths):
        with self.connect() as client:
            for path in paths:
                with client.open(path, "r+b") as file:
                    file.write(b"new")

    def test_health_names_the_files_of_which_they_have_newer_data(self):
        cluster, (early, *late) = self.cluster, self.cluster.chunkservers
        cluster.cli("setpolicy", "/", "--min", "1")
        for path in "/written", "/shared":
            self.put(path, "old" * 500_000)
        cluster.cli("snapshot", "create", "/shared", "kept")
        self.back_up()
        early.kill()
        self.overwrite("/written", "/shared")
        cluster.kill_all()
        shutil.rmtree(cluster.master.directory)
        early.start()
        cluster.master.start(["--restore", f"{self.work}/backup", "--master-is-off"]).wait_logged("restore_settled", 60)
        self.overwrite("/written")
        for server in late:
            server.start()
        wait_for("both warnings", lambda: all(name in self.health() for name in (b"/written may", b"/shared may")))


if __name__ == "__main__":
    main()
