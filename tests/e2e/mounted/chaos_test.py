"""Three mounts append lines to one file, and two of them write to one SQLite database, while masters, chunkservers and
mounts are killed or paused. Some pauses are longer than a mount's lease.

Every line that was followed by a successful fsync or close must be there, in its writer's order, and no line may be
torn or doubled. The database must be intact and have every committed row. GFS_E2E_SECONDS (default 60) and GFS_E2E_SEED
change the run. scripts/campaign runs this.
"""

import collections
import contextlib
import os
import random
import signal
import sqlite3
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
import writers  # noqa: E402
from harness import ClusterTest, main, wait_for  # noqa: E402

SECONDS = float(os.environ.get("GFS_E2E_SECONDS", "60"))
SEED = int(os.environ.get("GFS_E2E_SEED", "1"))
BEYOND_LEASE = 13  # seconds


class Writer:

    def __init__(self, kind, path, name, work):
        self.name, self.report = name, Path(work, name)
        self.report.touch()
        self.process = subprocess.Popen([sys.executable, "-B", writers.__file__, kind, path, name, self.report,
                                         f"{work}/stop"])

    def reported(self, word):
        lines = self.report.read_text().split("\n")[:-1]
        return [line.removeprefix(word + " ") for line in lines if line.startswith(word)]

    def done(self):
        return [(self.name, int(number)) for number in self.reported("done")]


class Chaos(ClusterTest):

    def setUp(self):
        super().setUp()
        self.mounts = [self.enterContext(mounts.Mount(self.cluster)) for _ in range(3)]
        Path(self.mounts[0].path, "log").touch()
        with contextlib.closing(sqlite3.connect(f"{self.mounts[0].path}/database")) as database:
            database.executescript("create table rows(name, number, line, primary key(name, number));"
                                   "create table counter(total); insert into counter values(0);")
        self.appenders = [self.start("append", mount, "log", f"lines-{i}") for i, mount in enumerate(self.mounts)]
        self.committers = [self.start("sqlite", self.mounts[i], "database", f"rows-{i}") for i in range(2)]
        self.writers = self.appenders + self.committers

    def start(self, kind, mount, file, name):
        writer = Writer(kind, f"{mount.path}/{file}", name, self.work)
        self.addCleanup(writer.process.kill)
        return writer

    def disturb(self, draw):
        """Causes one fault and ends it. Returns its name."""
        kind = draw.choice(["master", "chunkserver", "mount", "mount"])
        victim = draw.choice({"master": self.cluster.masters, "chunkserver": self.cluster.chunkservers,
                              "mount": self.mounts}[kind])
        if kind == "master" and draw.random() < 0.5:
            victim = self.cluster.leader()
        self.assertIsNone(victim.process.poll(), f"a {kind} has exited:\n{victim.log()[-3000:]}")
        how = draw.choice(["killed", "killed", "paused", "paused", "paused beyond the lease"])
        if how == "killed":
            victim.process.kill()
            victim.process.wait()
            time.sleep(draw.uniform(0, 2))
            victim.start()
        else:
            victim.process.send_signal(signal.SIGSTOP)
            try:
                time.sleep(draw.uniform(0.5, 3) if how == "paused" else BEYOND_LEASE)
            finally:
                victim.process.send_signal(signal.SIGCONT)
        return f"{kind} {how}"

    def wait_for_progress(self):
        for writer, before in [(writer, len(writer.done())) for writer in self.writers]:
            wait_for(f"{writer.name} to make progress", lambda: len(writer.done()) > before, 120)

    def check_lines(self, content):
        order = []
        for line in content.splitlines(keepends=True):
            name, number, *_ = line.decode(errors="replace").split(" ") + [""]
            self.assertEqual(line, writers.line_of(name, number), f"line {len(order) + 1} is torn")
            order.append((name, int(number)))
        self.assertEqual([one for one, count in collections.Counter(order).items() if count > 1], [], "doubled")
        for writer in self.appenders:
            done = writer.done()
            wanted = set(done)
            self.assertEqual(wanted - set(order), set(), "lost")
            self.assertTrue([one for one in order if one in wanted] == done, f"{writer.name} is out of order")
        print(f"lines: {sum(len(one.done()) for one in self.appenders)} acknowledged, {len(order)} in the file, "
              "none lost, torn or doubled")

    def check_rows(self, path):
        with contextlib.closing(sqlite3.connect(path, timeout=60)) as database:
            self.assertEqual(database.execute("pragma integrity_check").fetchall(), [("ok",)])
            rows = {(name, number): line for name, number, line in database.execute("select * from rows")}
            self.assertEqual(database.execute("select total from counter").fetchall(), [(len(rows),)])
        self.assertEqual([key for key, line in rows.items() if line != writers.line_of(*key)], [], "damaged")
        done = {one for writer in self.committers for one in writer.done()}
        self.assertEqual(done - set(rows), set(), "lost")
        print(f"rows: {len(done)} committed, {len(rows)} in the database, none lost; integrity_check is ok")

    def test_nothing_is_lost_torn_or_doubled(self):
        draw = random.Random(SEED)
        faults = collections.Counter()
        self.wait_for_progress()
        end = time.monotonic() + SECONDS
        while time.monotonic() < end:
            faults[self.disturb(draw)] += 1
            time.sleep(draw.uniform(1, 4))
        self.cluster.wait_whole()
        self.wait_for_progress()
        Path(self.work, "stop").touch()
        for writer in self.writers:
            self.assertEqual(writer.process.wait(120), 0)
        errors = collections.Counter(text for writer in self.writers for text in writer.reported("error"))
        print(f"\n{faults.total()} faults: {dict(sorted(faults.items()))}\nerrors that the writers saw: {dict(errors)}")
        with mounts.Mount(self.cluster) as fresh:
            content = Path(fresh.path, "log").read_bytes()
            self.check_lines(content)
            self.check_rows(f"{fresh.path}/database")
        self.assertTrue(self.cluster.cli("cat", "/log").stdout == content, "`cat` shows other bytes")
        for mount in self.mounts:
            self.assertTrue(Path(mount.path, "log").read_bytes() == content, "a mount has stale pages")
        self.assertEqual([text for text in errors if "malformed" in text or "not a database" in text], [])


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
