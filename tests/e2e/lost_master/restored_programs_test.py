"""Writers, workers, databases and a fetch continue after the restore of an old backup."""

import contextlib
import os
import shutil
import sqlite3
import sys
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import BIN, SOURCE, ClusterTest, main, wait_for  # noqa: E402

os.environ.setdefault("GFS_LIBRARY", str(Path(BIN).resolve().parent / "lib/libgfs.so.0"))
sys.path.append(f"{SOURCE}/client_cli/python")
import gfs  # noqa: E402


class RestoredPrograms(ClusterTest):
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

    def connect(self):
        return gfs.Client(self.cluster.address, key=self.cluster.key)

    def put(self, path, text, mtime=1000):
        local = Path(self.work, "local")
        local.write_text(text)
        os.utime(local, (mtime, mtime))
        self.cluster.cli("put", "-f", str(local), path)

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
                list(pool.map(lambda _: client.append("/busy", b"x", writer=uuid.uuid4().hex, sequence=1), range(4200)))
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
        wait_for("the report", lambda: "journal_lost database=/closed" in self.cluster.logs())
        self.cluster.cli("--timeout", "60", "cat", "/closed")
        self.assertIn("journal_set_aside", self.cluster.master.log())
        self.cluster.cli("get", "-r", "/", f"{self.work}/copy")
        for name, rows in ("closed", 2020), ("checkpointed", 2020), ("live", 20):
            with contextlib.closing(sqlite3.connect(f"{self.work}/copy/{name}")) as database:
                self.assertEqual(database.execute("pragma integrity_check").fetchall(), [("ok",)], name)
                self.assertGreaterEqual(database.execute("select count(*) from items").fetchone()[0], rows, name)

    @unittest.skipIf(mounts.why_not(), "needs FUSE")
    def test_closing_a_file_whose_content_was_lost_gives_no_job(self):
        with mounts.Mount(self.cluster) as mount:
            with open(f"{mount.path}/lost", "wb", buffering=0) as file:
                self.back_up()
                file.write(b"content")
                os.fsync(file)
                self.restore()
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


if __name__ == "__main__":
    main()
