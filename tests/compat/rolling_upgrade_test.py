"""Three machines with three masters and keys are upgraded from the last release as docs/operations/upgrade.md says,
rolled back, upgraded again and finalized. Mounts and mirrors of both versions run the whole time. No call may fail, and
everything that was acknowledged must be in the cluster and in both mirrors.

GFS_RELEASED is the directory of the released programs. scripts/campaign --only rolling builds them.
"""

import contextlib
import os
import random
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
import mounts  # noqa: E402
from harness import BIN, Cluster, Daemon, main, wait_for  # noqa: E402

PROGRAMS = {"released": Path(os.environ["GFS_RELEASED"]), "current": Path(BIN)}


def use(version, daemon):
    """Selects the program for the next start of a daemon."""
    daemon.arguments[0] = str(PROGRAMS[version] / Path(daemon.arguments[0]).name)
    return daemon


def number_of(version):
    return subprocess.check_output([PROGRAMS[version] / "gfs-cli", "--version"], text=True).split()[1]


def content_of(number):
    """Most files go into packs, and some get a chunk of their own."""
    return random.Random(number).randbytes(400_000 if number % 10 == 0 else 1 + number * 997 % 20_000)


class Application(threading.Thread):
    """Each round writes a file, appends a line and commits a row, on a mount. It stops at the first error."""

    def __init__(self, directory):
        super().__init__(daemon=True)
        self.directory = directory
        self.rounds = 0
        self.error = None
        self.stopping = threading.Event()

    def run(self):
        try:
            self.directory.mkdir()
            with (open(self.directory / "log", "ab", buffering=0) as log,
                  contextlib.closing(sqlite3.connect(self.directory / "database", isolation_level=None)) as database):
                database.execute("create table rounds(number)")
                while not self.stopping.wait(0.1):
                    (self.directory / str(self.rounds)).write_bytes(content_of(self.rounds))
                    log.write(b"%d\n" % self.rounds)
                    os.fsync(log)
                    database.execute("insert into rounds values(?)", (self.rounds,))
                    self.rounds += 1
        except (OSError, sqlite3.Error) as error:
            self.error = error

    def wait_for_progress(self):
        goal = self.rounds + 10
        wait_for(f"progress in {self.directory}", lambda: self.rounds >= goal or self.error, 120)
        if self.error:
            raise self.error

    def stop(self):
        self.stopping.set()
        self.join(120)


def files_in(directory):
    """Returns None if a file vanishes while it is read."""
    with contextlib.suppress(FileNotFoundError):
        return {file.name: file.read_bytes() for file in directory.iterdir() if not file.name.startswith(".gfs-")}


class RollingUpgrade(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-rolling-")))
        self.cluster = Cluster(masters=3, keys=True, master_settings='repair_after = "30s"\n')
        self.addCleanup(self.cluster.close)
        for daemon in self.cluster.daemons:
            use("released", daemon)
        self.cluster.format_and_start()
        self.cluster.cli("mkdir", "/site")
        self.mounts, self.mirrors, self.applications = {}, {}, {}
        for version in PROGRAMS:
            self.start_clients(version)

    def start_clients(self, version):
        key = self.cluster.new_key("client", version, "--path", "/site")
        self.mounts[version] = self.enterContext(use(version, mounts.Mount(self.cluster, "/site", key=key)))
        command = self.cluster.command("mirror", "/site", str(self.work / version), "--to", "local", "--name", version,
                                       key=key)
        self.mirrors[version] = use(version, Daemon(f"mirror-{version}", command, self.work)).start()
        self.addCleanup(self.mirrors[version].kill)
        self.applications[version] = Application(Path(self.mounts[version].path, version))
        self.applications[version].start()
        self.addCleanup(self.applications[version].stop)

    def wait_for_progress(self):
        for application in self.applications.values():
            application.wait_for_progress()

    def restart_machine(self, version, master, server):
        cli = self.cluster.cli
        wait_for(f"permission to stop {server.name}",
                 lambda: cli("server", "ok-to-stop", server.address, check=False).returncode == 0, 180)
        cli("server", "maint", server.address, "--for", "10min")
        for daemon in (server, master):
            self.assertEqual(daemon.kill(signal.SIGTERM), 0, daemon.log())
        self.wait_for_progress()
        for daemon in (master, server):
            use(version, daemon).start().wait_ready()
        cli("server", "maint", server.address, "--end")
        self.cluster.wait_whole()
        self.cluster.make_leader(master)  # so that each version leads the other one
        wait_for("the new version", lambda: self.roles_running(version, master, server) == {"master", "chunkserver"})
        self.wait_for_progress()
        cli("checkpoint", "now")  # the other version must be able to read it

    def move_to(self, version):
        for master, server in zip(self.cluster.masters, self.cluster.chunkservers):
            self.restart_machine(version, master, server)
        self.wait_healthy()
        for daemon in self.cluster.daemons:  # a version that does not record where its logs end has not damaged them
            self.assertNotRegex(daemon.log(since_start=False), "event=(directory|journal)_damaged.*", daemon.name)
        print(f"all machines run {number_of(version)}", flush=True)

    def roles_running(self, version, *daemons):
        """Of the masters, only the leader takes part in gossip."""
        addresses = [f"tcp://127.0.0.1:{daemon.port + 3}" for daemon in daemons]
        return {row["role"] for row in self.cluster.json("gossip")
                if row["address"] in addresses and row["program"].endswith(number_of(version))}

    def wait_healthy(self):
        wait_for("a healthy cluster", lambda: self.cluster.status().get("health") == "OK", 180)

    def check_files_of(self, name, rounds):
        self.cluster.cli("get", "-r", f"/site/{name}", str(self.work / f"got-{name}"))
        stored = files_in(self.work / f"got-{name}")
        self.assertEqual([number for number in range(rounds) if stored.get(str(number)) != content_of(number)], [])
        self.assertEqual(stored["log"], b"".join(b"%d\n" % number for number in range(rounds)))
        with contextlib.closing(sqlite3.connect(self.work / f"got-{name}/database")) as database:
            self.assertEqual(database.execute("pragma integrity_check").fetchall(), [("ok",)])
            self.assertEqual([number for number, in database.execute("select * from rounds")], list(range(rounds)))
        for version in PROGRAMS:
            self.assertTrue(files_in(Path(self.mounts[version].path, name)) == stored, f"the {version} mount differs")
            self.mirrors[version].wait_until(
                "to catch up", lambda: stored.items() <= (files_in(self.work / version / name) or {}).items(), 180)
        print(f"{name} mount: {rounds} files, lines and rows; no call failed; both mirrors have them", flush=True)

    def test_upgrade_rollback_upgrade_and_finalize(self):
        self.wait_for_progress()
        for version in ("current", "released", "current"):
            self.move_to(version)
        self.cluster.cli("upgrade", "finalize")
        self.assertNotIn("may_go_back", self.cluster.status())
        self.assertEqual(self.mirrors["released"].kill(signal.SIGTERM), 130)
        use("current", self.mirrors["released"]).start()  # it continues the copy of the released version
        self.wait_for_progress()
        for application in self.applications.values():
            application.stop()
            self.assertIsNone(application.error)
        for name, application in self.applications.items():
            self.check_files_of(name, application.rounds)
        self.wait_healthy()
        self.check_that_an_old_master_gets_no_vote()

    def check_that_an_old_master_gets_no_vote(self):
        """The last checkpoint is from before `upgrade finalize`, so the old master can catch up."""
        spare = use("released", self.cluster.new_master("spare"))
        spare.start(self.cluster.join_options("master", "spare"))
        wait_for("the diagnosis", lambda: b"too old" in self.cluster.cli("health").stdout)
        self.assertEqual([row["role"] for row in self.cluster.master_rows() if row["address"] == spare.address],
                         ["learner"])


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
