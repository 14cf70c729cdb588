"""Files of one machine are damaged, on three machines with keys. The simulator runs the whole fault matrix. This test
runs a sample of it, and the cases that need real processes: key files, certificates and read-only mounts.
"""

import itertools
import re
import signal
import subprocess
import sys
import tomllib
import unittest
from pathlib import Path
from random import Random

import boards
from file_damage import DAMAGES, content_of, damage, matches_copy, serves_https
from harness import Cluster, main, wait_for

FILES = {f"/file-{size}": Random(size).randbytes(size) for size in (100, 20_000, 1_500_000)}
NETWORKS = itertools.count()


def file_of(daemon, name):
    """Returns the last file that matches a pattern."""
    return max(Path(daemon.directory).glob(name), default=Path(daemon.directory, name))


def copies_of(daemon, name):
    return [content_of(file_of(daemon, name + suffix)) for suffix in ("", ".copy")]


def key_pairs_of(daemon):
    """Returns the key pair in each copy. The rest of a key file changes with the list of masters."""
    files = [tomllib.loads((copy or b"").decode()) for copy in copies_of(daemon, "key")]
    return [(file.get("key"), file.get("secret")) for file in files]


class Machines(Cluster):
    """The machines pi1 to pi3, which store FILES. `victims` are the master and the chunkserver of pi2."""

    def __init__(self):
        super().__init__(chunkservers=0, keys=True)
        masters, network = [], next(NETWORKS)
        for number in (1, 2, 3):
            host = f"10.77.{network}.{number}"  # on loopback, a daemon has no certificate
            boards.ip("address", "add", f"{host}/32", "dev", "lo")
            masters.append(self.new_master(f"master-{number}", f"tcp://{host}:7500"))
            self.chunkservers.append(self.new_chunkserver(f"chunkserver-{number}", f"tcp://{host}:7510", f"r{number}"))
            self.chunkservers[-1].arguments += ["--name", f"pi{number}"]
        self.master, *self.other_masters = masters
        self.address = ",".join(master.address for master in masters)
        self.victims = [masters[1], self.chunkservers[1]]

    def create(self):
        self.master.start(["--format"]).wait_ready()
        self.keep_admin_key()
        self.chunkservers[0].start(["--join", self.invite("chunkserver", "pi1")])
        self.token = self.join(2)
        # These versions of the key files do not list the master of pi3.
        self.older = {path: content_of(path) for daemon in self.victims for name in ("key", "key.copy", "http.pem")
                      for path in [file_of(daemon, name)]}
        self.join(3)
        self.wait_whole()
        for path, content in FILES.items():
            self.cli("put", "-", path, stdin=content)

    def join(self, number):
        token = self.cli("machine", "invite", f"pi{number}", "--master").stdout.decode().strip()
        for daemon in [daemons[number - 1].start(["--join", token]) for daemons in (self.masters, self.chunkservers)]:
            daemon.wait_ready()
        self.wait_voters(number)
        return token

    def stop_victims(self, with_signal=signal.SIGTERM):
        for daemon in self.victims:
            daemon.kill(with_signal)

    def start_victims(self, *options):
        for daemon in self.victims:
            daemon.start(options)
        self.wait_whole()

    def damage(self, daemon, name, how):
        path = file_of(daemon, name)
        damage(path, how, Random(f"{name} {how}"), self.older.get(path))

    def check_files(self):
        for path, content in FILES.items():
            assert self.cli("cat", path).stdout == content, f"{path} has the wrong content"

    def wait_healed(self):
        """The tests restart a server so often that it is rightly reported as flapping."""
        def is_healed():
            return (all(self.cli("chunk", "verify", path, check=False).returncode == 0 for path in FILES)
                    and self.status().get("codes") in ([], ["GFS_SERVERS_FLAPPING"]))

        self.check_files()
        self.victims[1].wait_until("to have intact replicas in a healthy cluster", is_healed, 60)
        self.check_files()


def new_machines(add_cleanup):
    cluster = Machines()
    add_cleanup(cluster.close)
    cluster.create()
    return cluster


class AtStart(unittest.TestCase):
    cluster = None

    def setUp(self):
        """To save time, the tests share a cluster until one of them leaves a daemon stopped."""
        if not self.cluster or not all(one.running() for one in self.cluster.masters + self.cluster.chunkservers):
            self.doClassCleanups()
            AtStart.cluster = new_machines(self.addClassCleanup)
        self.master, self.server = self.victims = self.cluster.victims

    def key_pairs(self):
        return [key_pairs_of(daemon) for daemon in self.victims]

    def damage_both_daemons(self, how, *names):
        self.cluster.stop_victims()
        for daemon, name in itertools.product(self.victims, names):
            self.cluster.damage(daemon, name, how)

    def test_a_key_file_is_restored_from_the_other_copy(self):
        before = self.key_pairs()
        for name, how in itertools.product(("key", "key.copy"), DAMAGES):
            self.damage_both_daemons(how, name)
            self.cluster.start_victims()
            self.assertEqual(self.key_pairs(), before, f"{name}: {how}")
            for daemon in self.victims:
                daemon.wait_until(f"to repair {name}: {how}", lambda: matches_copy(file_of(daemon, "key")), 10)
                self.assertEqual(file_of(daemon, name).stat().st_mode & 0o777, 0o600)

        self.damage_both_daemons("deleted", "key")
        self.cluster.start_victims("--join", self.cluster.token)
        self.assertEqual(self.key_pairs(), before, "the used token has stayed in the settings")

        self.cluster.stop_victims()
        for path in (file_of(daemon, "key") for daemon in self.victims):
            path.write_text(re.sub(r'(secret = ".{8}).{4}', r"\1AAAA", path.read_text()))
        self.cluster.start_victims()
        self.assertEqual(self.key_pairs(), before, "the damaged file still has a valid syntax")
        self.cluster.wait_healed()

    def test_https_survives_a_damaged_certificate(self):
        for how in DAMAGES:
            self.damage_both_daemons(how, "http.pem")
            self.cluster.start_victims()
            for daemon in self.victims:
                daemon.wait_until(f"to serve HTTPS with http.pem {how}", lambda: serves_https(daemon.address), 10)

    def test_rotation_replaces_both_copies(self):
        old, _ = key_pairs_of(self.server)
        token = self.cluster.invite("chunkserver", "pi2")
        self.server.kill(signal.SIGTERM)
        file_of(self.server, "key").unlink()
        self.server.start(["--join", token]).wait_ready()
        new, copy = key_pairs_of(self.server)
        self.assertNotEqual(new, old)
        self.assertEqual(copy, new)
        # The previous key is valid for only ten more minutes, so it must not replace the new key.
        for name, how in (("key", "deleted"), ("key.copy", "older"), ("key", "older")):
            self.server.kill(signal.SIGTERM)
            self.cluster.damage(self.server, name, how)
            self.server.start().wait_ready()
            self.assertEqual(key_pairs_of(self.server), [new, new], f"{name}: {how}")
        self.cluster.wait_healed()

    def check_that_nothing_is_invented(self, name, has_failed):
        def members():
            return ({row["key"] for row in self.cluster.json("key", "ls")},
                    {row["server"] for row in self.cluster.json("server", "ls")}, len(self.cluster.master_rows()))

        before = members()
        intact = {daemon: content_of(file_of(daemon, name)) for daemon in self.victims}
        self.damage_both_daemons("junk", name, f"{name}.copy")
        for daemon in self.victims:
            damaged = copies_of(daemon, name)
            daemon.start(["--join", self.cluster.token])
            daemon.wait_until(f"to report its damaged {name}", lambda: has_failed(daemon), 30)
            daemon.kill()
            self.assertNotIn("event=ready", daemon.log())
            self.assertEqual(copies_of(daemon, name), damaged)
            self.assertEqual(members(), before)
            file_of(daemon, name).write_bytes(intact[daemon])
            daemon.start().wait_ready()
            wait_for("the report to disappear", lambda: not self.health_names(name))
        self.cluster.wait_healed()

    def health_names(self, name):
        lines = self.cluster.cli("health", "detail", check=False).stdout.decode().splitlines()
        return any("pi2" in line and name in line for line in lines)

    def test_a_daemon_without_an_intact_key_exits(self):
        self.check_that_nothing_is_invented(
            "key", lambda daemon: (daemon.process.poll() or 0) > 0 and str(file_of(daemon, "key")) in daemon.log())

    def test_a_daemon_without_an_intact_identity_appears_in_health(self):
        self.check_that_nothing_is_invented("identity", lambda _: self.health_names("identity"))

    def test_a_read_only_disk_serves_its_files(self):
        for server in self.cluster.chunkservers:
            server.kill()
        subprocess.run(["mount", "-o", "bind,ro", self.server.directory, self.server.directory], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.server.directory], check=True)
        self.server.start().wait_ready()
        self.cluster.check_files()
        wait_for("a warning", lambda: "GFS_DISKS_BAD" in self.cluster.status().get("codes", []))

    def test_a_sample_of_the_other_files_heals(self):
        for how, of_master, of_server in (("emptied", "log/*.log", "journal/*.log"), ("zeros", "identity", "disk"),
                                          ("deleted", "vote", "identity"), ("junk", "log_end", "chunks/*/*.data")):
            self.cluster.stop_victims(signal.SIGKILL)
            self.cluster.damage(self.master, of_master, how)
            self.cluster.damage(self.server, of_server, how)
            self.cluster.start_victims()
            self.cluster.wait_healed()
            if how == "emptied":
                self.assertIn("event=directory_damaged", self.master.log())
                self.assertIn("event=journal_damaged", self.server.log())
        self.cluster.make_leader(self.master)
        for server in set(self.cluster.chunkservers) - {self.server}:
            server.kill(signal.SIGTERM)
        self.cluster.check_files()


class WhileRunning(unittest.TestCase):
    """Daemons verify their small files every 30 s. The damage precedes the other tests, which fill that time."""

    @classmethod
    def damage_files(cls):
        cls.cluster = new_machines(unittest.addModuleCleanup)
        master, server = cls.cluster.victims
        cls.damaged = [(master, "key", "junk"), (master, "identity.copy", "emptied"), (server, "key.copy", "deleted"),
                       (server, "identity", "zeros"), (server, "disk", "truncated")]
        cls.identities = [copies_of(daemon, "identity") for daemon in cls.cluster.victims]
        cls.key_pairs = [key_pairs_of(daemon) for daemon in cls.cluster.victims]
        for cell in cls.damaged:
            cls.cluster.damage(*cell)

    def test_small_files_are_repaired_without_a_restart(self):
        for daemon, name, _ in self.damaged:
            daemon.wait_until(f"to repair {name}", lambda: matches_copy(file_of(daemon, Path(name).stem)), 60)
            daemon.wait_logged("event=file_repaired", 60)
        self.assertEqual([copies_of(daemon, "identity") for daemon in self.cluster.victims], self.identities)
        self.assertEqual([key_pairs_of(daemon) for daemon in self.cluster.victims], self.key_pairs)
        self.cluster.wait_healed()


def setUpModule():
    boards.ip("link", "set", "lo", "up")
    WhileRunning.damage_files()


if __name__ == "__main__":
    if not boards.run_inside():
        print("skipped: this machine does not allow new namespaces")
        sys.exit(77)
    main()
