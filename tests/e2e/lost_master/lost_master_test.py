"""The master's machine is lost while writers run, and a backup or a standby replaces it at another address. The
chunkservers find it automatically, earlier data is intact, later data can be recovered as orphans, and writes resume.
The lost master rejects changes when it returns."""

import fcntl
import json
import os
import shutil
import signal
import stat
import subprocess
import sys
import threading
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import SLOW, ClusterTest, Daemon, free_ports, main, program, wait_for  # noqa: E402

REFUSED = 9
INTEGRITY = 8
CONFLICT = 4


class Writer(threading.Thread):
    """Puts one file after the other, and remembers those that were acknowledged."""

    def __init__(self, cluster, name):
        super().__init__()
        self.cluster = cluster
        self.name = name
        self.stored = {}
        self.ended = threading.Event()

    def run(self):
        number = 0
        while not self.ended.is_set():
            path, content = f"/{self.name}-{number}", os.urandom(20_000 + 1000 * number % 90_000)
            if self.cluster.cli("put", "-", path, stdin=content, check=False).returncode == 0:
                self.stored[path] = content
            number += 1

    def stop(self):
        self.ended.set()
        self.join()


class LostMaster(ClusterTest):
    masters = 1
    keys = False  # with keys: keyed_shadow_test.py, and ../group/recovery_test.py

    def setUp(self):
        super().setUp()
        self.writers = [Writer(self.cluster, f"w{i}") for i in range(3)]
        self.next = f"tcp://127.0.0.1:{free_ports(10)}"

    def start_writers(self):
        for writer in self.writers:
            self.addCleanup(writer.ended.set)
            writer.start()
        self.wait_for_files(3)

    def stored(self):
        return {path: content for writer in self.writers for path, content in dict(writer.stored).items()}

    def wait_for_files(self, more):
        count = len(self.stored())
        wait_for(f"{more} more files", lambda: len(self.stored()) >= count + more)

    def lose_master(self):
        """Simulates the loss of the master's machine, including its directory."""
        self.cluster.master.kill(signal.SIGKILL)
        for writer in self.writers:
            writer.stop()
        os.rename(f"{self.cluster.root}/master", f"{self.work}/lost")

    def begin_again(self, daemon):
        """Makes this daemon the cluster's master for the rest of the test."""
        self.old = self.cluster.master, self.cluster.address
        self.addCleanup(self.old[0].kill)
        self.cluster.master, self.cluster.address = daemon, self.next
        self.cluster.wait_up(3)

    def expect(self, files):
        for path, content in files.items():
            wait_for(f"{path} to be as it was",
                     lambda path=path, content=content: self.cluster.cli("cat", path, check=False).stdout == content)

    def expect_that_the_lost_master_changes_nothing(self):
        old, address = self.old
        shutil.copytree(f"{self.work}/lost", f"{self.cluster.root}/master")
        old.start().wait_ready()
        done = subprocess.run([program("gfs-cli"), "--master", address, "mkdir", "/lost"], capture_output=True)
        self.assertEqual(done.returncode, REFUSED, done.stderr)
        old.kill()
        # The old master's directory cannot be used for a shadow, and must not start as a master instead.
        follow = [program("gfs-master"), "--data", f"{self.cluster.root}/master", "--listen", address, "--follow",
                  self.next, "--check-config"]
        done = subprocess.run(follow, capture_output=True, timeout=60 * SLOW)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn(b"empty that directory", done.stderr)


class Backup(LostMaster):
    def test_a_backup_under_load_is_restored_at_another_address(self):
        self.start_writers()
        before = self.stored()
        file = f"{self.work}/gfs.backup"
        made = json.loads(self.cluster.cli("--json", "backup", file).stdout)
        self.assertFalse(made["key"])
        self.assertEqual(stat.S_IMODE(os.stat(file).st_mode), 0o600)
        self.wait_for_files(6)
        self.lose_master()
        later = {path: content for path, content in self.stored().items() if path not in before}

        master = Daemon("restored", [program("gfs-master"), "--data", f"{self.cluster.root}/restored", "--listen",
                                     self.next], self.cluster.root)
        self.addCleanup(master.kill)
        master.start(["--restore", file]).wait_ready()
        self.begin_again(master)
        self.expect(before)

        # Each later file is an orphan, or still has its name if it was acknowledged before the checkpoint.
        names = {f"/{name}" for name in self.cluster.cli("ls", "/").stdout.decode().split()}
        orphans = self.cluster.json("orphan", "ls")
        found = set()
        for one in orphans:
            local = f"{self.work}/{one['handle']}"
            self.cluster.cli("orphan", "get", one["handle"], local)
            with open(local, "rb") as bytes_of:
                found.add(bytes_of.read())
        nameless = [path for path in later if path not in names]
        self.assertTrue(nameless)
        self.assertEqual([path for path in nameless if not any(later[path] in one for one in found)], [])
        self.expect({path: content for path, content in later.items() if path in names})

        # Writes resume, also to old files, and orphans are removed only on request.
        self.cluster.cli("put", "-", "/new", stdin=b"new")
        self.assertEqual(self.cluster.cli("cat", "/new").stdout, b"new")
        old = next(iter(before))
        self.cluster.cli("append", old, stdin=b"more")
        before[old] += b"more"
        self.assertEqual(self.cluster.cli("cat", old).stdout, before[old])
        # The first orphans may belong to files that were unfinished during the backup, and last as long as those files.
        self.cluster.cli("orphan", "rm", orphans[-1]["handle"])
        self.assertEqual(len(self.cluster.json("orphan", "ls")), len(orphans) - 1)
        self.expect_that_the_lost_master_changes_nothing()

        # The restored master restarts like any other.
        self.assertEqual(master.kill(signal.SIGTERM), 0)
        master.start().wait_ready()
        self.cluster.wait_up(3)
        self.expect(before)

    def test_bad_files_and_places_are_refused(self):
        self.cluster.cli("mkdir", "/d")
        file = f"{self.work}/gfs.backup"
        self.cluster.cli("backup", file)
        again = self.cluster.cli("backup", file, check=False)
        self.assertEqual(again.returncode, CONFLICT, again.stderr)
        self.cluster.cli("backup", "-f", file)
        with open(file, "rb") as whole:
            content = whole.read()
        self.assertEqual(self.cluster.cli("backup", "--check", file, "--json").returncode, 0)
        piped = self.cluster.cli("backup", "-").stdout
        self.assertEqual(piped[:12], content[:12])

        def restore(data, backup):
            command = [program("gfs-master"), "--data", data, "--listen", self.next, "--restore", backup]
            return subprocess.run(command, capture_output=True, timeout=60 * SLOW)

        bad = f"{self.work}/bad.backup"
        changed = content[:99] + b"x" + content[100:]
        for damaged, why in ((content[:-9], b"truncated"), (changed, b""), (b"text", b"not a backup")):
            with open(bad, "wb") as part:
                part.write(damaged)
            self.assertEqual(self.cluster.cli("backup", "--check", bad, check=False).returncode, INTEGRITY)
            done = restore(f"{self.work}/x", bad)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(why, done.stderr)
            self.assertIn(bad.encode(), done.stderr)
        self.assertFalse(os.path.exists(f"{self.work}/x"))

        # The restore must be refused while the master is running. It must not use a key that was left by an attempt
        # with another cluster's backup, because it could then not query the servers.
        other = Daemon("other", [program("gfs-master"), "--data", f"{self.work}/other", "--listen", self.next],
                       self.work)
        self.addCleanup(other.kill)
        other.start(["--format", "--keys"]).wait_ready().kill()
        os.mkdir(f"{self.work}/y")
        shutil.copy(f"{self.work}/other/key", f"{self.work}/y")
        shutil.copy(f"{self.work}/other/admin.key", f"{self.work}/y")
        with open(f"{self.work}/y/LOCK", "w") as lock:  # as if another restore were running
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertIn(b"in_use", restore(f"{self.work}/y", file).stderr)
            self.assertIn("key", os.listdir(f"{self.work}/y"))
        done = restore(f"{self.work}/y", file)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(self.cluster.address.encode(), done.stderr)
        self.assertNotIn("key", os.listdir(f"{self.work}/y"))
        self.assertIn("admin.key", os.listdir(f"{self.work}/y"), "it may be the only one")
        done = restore(f"{self.cluster.root}/master", file)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(b"formatted already", done.stderr)


class Shadow(LostMaster):
    def test_a_shadow_becomes_the_master(self):
        shadow = Daemon("shadow", [program("gfs-master"), "--follow", self.cluster.address, "--data",
                                   f"{self.cluster.root}/shadow", "--listen", self.next], self.cluster.root)
        self.addCleanup(shadow.kill)
        shadow.start().wait_ready()
        self.start_writers()
        shadow.kill(signal.SIGKILL)
        self.wait_for_files(2)
        shadow.start().wait_ready()
        self.wait_for_files(3)
        before = self.stored()
        promote = [program("gfs-cli"), "--master", self.cluster.address, "master", "promote", self.next]
        done = subprocess.run(promote, capture_output=True, timeout=60 * SLOW)
        self.assertEqual(done.returncode, REFUSED, "the master lives")
        self.assertIn(self.cluster.address.encode(), done.stderr)
        self.lose_master()
        done = subprocess.run(promote, capture_output=True, timeout=60 * SLOW)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.begin_again(shadow)
        self.expect(before)
        self.cluster.cli("put", "-", "/new", stdin=b"new")
        self.expect_that_the_lost_master_changes_nothing()

        # Restarted with its old command line, it remains the master.
        self.assertEqual(shadow.kill(signal.SIGTERM), 0)
        shadow.start().wait_ready()
        self.cluster.wait_up(3)
        self.assertEqual(self.cluster.cli("cat", "/new").stdout, b"new")


if __name__ == "__main__":
    main()
