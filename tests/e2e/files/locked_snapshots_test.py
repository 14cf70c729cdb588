"""Locked snapshots survive a misused client key, and the runbook brings the files back.

The key sends every changing message of the protocol, damages the live tree, and fills the disks. The list of messages
comes from bus/messages, so a new one needs a case in changing_requests.py. The small disks need root.
"""

import hashlib
import json
import os
import re
import sqlite3
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import closing
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import manual  # noqa: E402
from changing_requests import (FILE, JUNK, NOT_LEADER, SCRATCH, ChangingRequests, RawClient,  # noqa: E402
                               kinds_by_sender)
from harness import SLOW, SOURCE, Cluster, ClusterTest, main, wait_for  # noqa: E402

USAGE, NOT_ALLOWED, PARTLY, REFUSED = 2, 5, 7, 9
MIB = 1 << 20
AUDIT = "/.snapshots/audit"
WRITES = "chunk.write", "chunk.write_batch", "chunk.push", "chunk.append", "chunk.add_to_pack"
RESTORED = "type", "mode", "uid", "gid", "target", "xattrs"
RESTORED_OF_FILES = *RESTORED, "size", "mtime_ms", "mtime_ns", "replicas", "ack", "content"
# No master or chunkserver takes these as requests at its control address.
NOT_SERVED = {"event", "shadow.promote", "gossip.ping", "gossip.ack", "gossip.nack", "gossip.probe_for",
              "gossip.exchange", "server.push_marker"}


def database_and_newer_wal(directory):
    """Returns a database with one row, and a write-ahead log that deletes the row."""
    path = Path(directory, "original.db")
    with closing(sqlite3.connect(path)) as database:
        database.executescript("pragma journal_mode = wal; create table seen(what); insert into seen values('cat');"
                               "pragma wal_checkpoint(truncate); delete from seen;")
        return path.read_bytes(), Path(f"{path}-wal").read_bytes()


def runbook():
    """Returns the blocks of commands. They are indented, so manual.blocks() does not find them."""
    page = Path(SOURCE, "docs/operations/recovery.md").read_text()
    return re.findall(r"```sh\n(.*?)```", page.split("## A key was misused\n")[1].split("\n## ")[0], re.S)


def differences(left, right):
    return {key: (left.get(key), right.get(key)) for key in left | right if left.get(key) != right.get(key)}


class MisusedKey(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.work = self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-work-"))
        self.disk = self.new_disk("chunkservers", "512m")
        self.cluster = Cluster(root=self.new_disk("masters", "4g"), masters=3, keys=True,
                               master_settings='collect_after = "1s"\n')
        self.addCleanup(self.cluster.close)
        for server in self.cluster.chunkservers:
            server.arguments[server.arguments.index("--data") + 1] = f"{self.disk}/{server.name}"
        self.cli = self.cluster.format_and_start().cli
        self.key = self.cluster.new_key("client", "laptop")
        self.laptop = self.enterContext(RawClient(self.cluster, self.key))
        self.reader = self.enterContext(RawClient(self.cluster, self.cluster.new_key("reader", "reader")))

    def test_locked_snapshots_survive_and_restore_every_file(self):
        self.build_tree()
        self.lock()
        original, policies = self.restorable_state(), self.policies()
        self.send_every_message()
        self.damage_live_tree()
        self.check_snapshots("damage to the live tree")
        self.send_every_message()  # the live files no longer share the chunks
        with self.subTest("the disks fill up"):
            self.fill_disks()
        self.check_schedule_continues()
        self.check_snapshots("full disks")
        self.check_replicas()
        self.follow_runbook()
        with self.subTest("the runbook restores every file"):
            self.assertEqual(differences(original, self.restorable_state()), {})
        self.assertEqual(self.policies(), policies)
        self.check_group_and_mirror()

    def new_disk(self, name, size):
        path = f"{self.work}/{name}"
        os.mkdir(path)
        if not subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", name, path]).returncode:
            self.addCleanup(subprocess.run, ["umount", "--lazy", path])
        return path

    def build_tree(self):
        tree = Path(self.work, "tree")
        database, self.wal = database_and_newer_wal(self.work)
        self.contents = {name: os.urandom(1000) for name in ("2026/a", "2026/b", "archive/c", "inbox/d", "notes")}
        self.contents |= {"film": os.urandom(2 * MIB), "index.db": database}
        for name, content in self.contents.items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_bytes(content)
        (tree / "film").chmod(0o600)
        (tree / "archive").chmod(0o750)
        (tree / "latest").symlink_to("2026/b")
        self.cli("put", "-r", f"{tree}/", "/cameras")
        self.cli("rappend", "/cameras/log", stdin=b"one\ntwo\n")
        self.cli("setpolicy", "/cameras", "--expire", "30d")
        self.cli("setpolicy", "/cameras/archive", "--expire", "off")
        self.assertEqual(self.take_jobs(1), {"/cameras/inbox/d"})
        self.contents["alone"] = os.urandom(1000)
        (tree / "alone").write_bytes(self.contents["alone"])
        self.cli("put", str(tree / "alone"), "/cameras")
        os.mkdir(f"{self.work}/mirror")
        self.run_mirror()

    def lock(self):
        self.cli("put", "-", "/cameras/unshared", stdin=os.urandom(2 * MIB))
        self.assertTrue(self.reader.stat("/cameras/notes")["packed"])
        self.assertEqual(self.reader.layouts(self.reader.stat("/cameras/alone")["inode"])[0]["handle"],
                         self.laptop.ask("master.open_pack", {"path": "/cameras/next"})["layout"]["handle"])
        self.cli("snapshot", "create", "/cameras", "audit", "--lock")
        self.cli("rm", "--now", "/cameras/unshared")  # its chunk now belongs to one snapshot alone
        self.cli("mkdir", "/frequent")
        self.cli("snapshot", "schedule", "/frequent", "--every", "1s", "--keep", "2", "--lock")
        self.cli("snapshot", "schedule", "/cameras", "--every", "1d", "--keep", "7", "--lock")
        self.good = wait_for("a scheduled snapshot", lambda: self.schedules()["/cameras"]["newest"])
        self.locked = self.locked_state()

    def send_every_message(self):
        requests = ChangingRequests(self.laptop, "audit")
        _, for_writers, for_others = kinds_by_sender()
        self.assertEqual(for_writers - set(requests.cases), set(), "each changing message needs a case")
        for kind in requests.cases:
            before = self.reader.tree(AUDIT)
            requests.send(kind)
            results = set(self.laptop.results[kind])
            with self.subTest("the requests are well-formed", kind=kind):
                self.assertTrue(results - {"invalid_argument"})
                self.assertFalse(results & {"malformed", "unknown_kind", "corrupt", "internal", "unreachable"})
            if kind in WRITES or self.reader.tree(AUDIT) != before:  # reading all files each time would be slow
                self.check_snapshots(kind)
        for kind in sorted(for_others):
            requests.send_as_other_role(kind)
            with self.subTest("the role is refused", kind=kind):
                results = set(self.laptop.results[kind]) - {"unknown_kind", NOT_LEADER}
                self.assertEqual(results, set() if kind in NOT_SERVED else {"not_allowed"})
        self.check_snapshots("all messages")
        self.assertTrue(all(daemon.running() for daemon in self.cluster.daemons), self.cluster.logs())

    def damage_live_tree(self):
        for line in ("setrep -R 1 /cameras", "truncate /cameras/film 100", "rappend /cameras/log",
                     "append /cameras/alone", "put -f - /cameras/archive/c", "chmod 777 /cameras/archive",
                     "chmod 777 /cameras/notes", "rm -r --now /cameras/2026", "rm /cameras/inbox/d /cameras/latest",
                     "mkdir /cameras/latest", "trash purge --all", "setpolicy /cameras --trash off",
                     "setpolicy /cameras/archive --expire 1h"):
            self.cli(*line.split(), stdin=JUNK, key=self.key)
        self.cli("put", "-", "/cameras/index.db-wal", stdin=self.wal, key=self.key)

    def fill_disks(self):
        if not os.path.ismount(self.disk):
            self.skipTest("mounting a tmpfs needs root")
        for number in range(64):
            done = self.cli("--timeout", f"{2 * SLOW}s", "put", "-", f"{SCRATCH}/ballast-{number}",
                            stdin=JUNK * (4 * MIB), key=self.key, check=False)
            if done.returncode != 0 and self.is_full():
                return
        self.fail(f"the disks did not fill up: {done.stderr}")

    def follow_runbook(self):
        revoke, investigate, restore = runbook()
        self.run_block(revoke)
        wait_for("the key to be refused", lambda: self.cli("ls", key=self.key, check=False).returncode == NOT_ALLOWED)
        output = self.run_block(investigate)
        events = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
        self.check_events(events)
        # The third step has no commands.
        self.cli("setpolicy", "/cameras", "--trash", "inherit")
        self.cli("setpolicy", "/cameras/archive", "--expire", "off")
        self.cli("setpolicy", "/.snapshots", "--quota-files", "inherit", "--replicas", "inherit", "--trash", "inherit")
        self.cli("setrep", "-R", "3", "/cameras")
        self.cli("rm", "-r", "--now", SCRATCH)
        wait_for("free space", lambda: not self.is_full(), 90)
        self.run_block(restore)
        self.assertTrue(self.schedules()["/cameras"]["locked"])
        self.assertEqual(self.cli("snapshot", "rm", self.good, check=False).returncode, REFUSED)

    def run_block(self, block):
        script = block.replace("GOOD", self.good).replace("timeout 10 ", f"timeout {3 * SLOW} ")
        done = subprocess.run(["sh", "-ex", "-c", script], cwd=self.work, env=manual.environment(self.cluster),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120 * SLOW)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def check_snapshots(self, after):
        """Compares with the previous check, so that only the step that has caused a change fails."""
        before, self.locked = self.locked, self.locked_state()
        with self.subTest("the locked snapshots are unchanged", after=after):
            self.assertEqual(differences(before, self.locked), {})

    def check_schedule_continues(self):
        previous = self.schedules()["/frequent"]["newest"]
        wait_for("newer snapshots to replace the newest", lambda: previous not in self.locks("/frequent"))
        locks = list(self.locks("/frequent").values())
        self.assertIn(locks, ([True] * 2, [True] * 3))

    def check_replicas(self):
        files = (info["inode"] for info in self.reader.tree(AUDIT).values() if info["type"] == FILE)
        for inode in files:
            for layout in self.reader.layouts(inode):
                goal = self.reader.ask("master.find_chunk", {"handle": layout["handle"]})["goal"]
                with self.subTest("the chunks keep their replicas", inode=inode):
                    self.assertEqual((goal, len(layout["members"])), (3, 3))

    def check_events(self, events):
        expected = {("file.truncated", "/cameras/film"), ("file.attributes", "/cameras/notes"),
                    ("dir.attributes", "/cameras/archive"), ("dir.removed", "/cameras/2026"),
                    ("file.removed", "/cameras/inbox/d"), ("trash.purged", "/cameras/inbox/d"),
                    ("file.created", "/cameras/index.db-wal"), ("file.complete", "/cameras/archive/c"),
                    ("policy.changed", "/cameras"), ("policy.changed", "/cameras/archive"),
                    ("policy.changed", "/cameras/film"), ("policy.changed", "/.snapshots")}
        with self.subTest("the events name the key"):
            self.assertEqual(expected - {(one["kind"], one.get("path")) for one in events}, set())
            self.assertLessEqual({"group.removed", "cursor.removed"}, {one["kind"] for one in events})

    def check_group_and_mirror(self):
        self.assertEqual([(one["path"], one["group"]) for one in self.cluster.json("group", "ls")],
                         [("/cameras/inbox", "workers")])
        self.contents["inbox/e"] = b"a new job"
        self.cli("put", "-", "/cameras/inbox/e", stdin=self.contents["inbox/e"])
        self.assertEqual(self.take_jobs(2), {"/cameras/inbox/d", "/cameras/inbox/e"})
        self.cli("rappend", "/cameras/log", stdin=b"three\n")
        self.assertEqual(self.cli("records", "/cameras/log").stdout, b"one\ntwo\nthree\n")
        self.run_mirror()
        mirror = Path(self.work, "mirror")
        self.assertEqual([name for name, data in self.contents.items() if (mirror / name).read_bytes() != data], [])
        with closing(sqlite3.connect(mirror / "index.db")) as database:
            self.assertEqual(database.execute("select what from seen").fetchall(), [("cat",)])

    def describe(self, top):
        """Returns the attributes of each entry, and a hash of each file's content."""
        tree = self.reader.tree(top)
        files = {f"{top}/{name}": info for name, info in tree.items() if info["type"] == FILE}
        data = self.cli("cat", *files).stdout
        for info in files.values():
            info["content"], data = hashlib.sha256(data[:info["size"]]).hexdigest()[:16], data[info["size"]:]
        self.assertEqual(len(data), 0, "a file is longer than its size")
        return tree

    def locked_state(self):
        state = {(top, name, field): value for top in (AUDIT, f"/.snapshots/{self.good}")
                 for name, info in self.describe(top).items() for field, value in info.items() if field != "packed"}
        schedules = {path: (one["every_ms"], one["keep"], one["locked"]) for path, one in self.schedules().items()}
        return state | schedules | self.locks("/cameras")

    def restorable_state(self):
        return {(name, field): info[field] for name, info in self.describe("/cameras").items()
                for field in (RESTORED_OF_FILES if info["type"] == FILE else RESTORED)}

    def policies(self):
        rows = (self.cluster.json("getpolicy", path)[0] for path in ("/cameras", "/cameras/archive", "/cameras/2026"))
        return [(row["effective"], row["expire"]) for row in rows]

    def schedules(self):
        return {one["path"]: one for one in self.reader.ask("master.list_snapshot_schedules", {})["schedules"]}

    def locks(self, source):
        snapshots = self.reader.ask("master.list_snapshots", {})["snapshots"]
        return {one["name"]: one["locked"] for one in snapshots if one["source"] == source}

    def is_full(self):
        return bool({"GFS_SERVERS_FULL", "GFS_CLUSTER_FULL"} & set(self.reader.ask("master.status", {})["codes"]))

    def take_jobs(self, count):
        done = self.cli("--json", "consume", "/cameras/inbox", "--group", "workers", "--count", str(count), timeout=30)
        return {json.loads(line)["path"] for line in done.stdout.splitlines()}

    def run_mirror(self):
        self.cli("mirror", "/cameras", f"{self.work}/mirror", "--to", "local", "--name", "usb", "--delete", "--once")


class Commands(ClusterTest):
    masters = 1
    chunkservers = 1

    def expect(self, status, line, **options):
        done = self.cluster.cli(*line.split(), check=False, **options)
        self.assertEqual(done.returncode, status, f"{line}: {done.stderr.decode()}")
        return done

    def store(self, files):
        self.expect(0, "mkdir -p /data")
        for name, content in files.items():
            self.expect(0, f"put -f - /data/{name}", stdin=content)

    def column(self, field, line):
        return sorted(row[field] for row in self.cluster.json(*line.split()))

    def files(self):
        return {Path(path).name: self.expect(0, f"cat {path}").stdout for path in self.column("path", "ls /data")}

    def test_only_an_admin_locks_and_unlocks_a_snapshot(self):
        client = self.cluster.new_key("client", "laptop")
        self.store({"a": b"a"})
        self.expect(NOT_ALLOWED, "snapshot create /data audit --lock", key=client)
        self.expect(USAGE, "snapshot create /data /copy --lock")
        self.assertEqual(self.column("locked", "snapshot ls"), [])
        self.expect(0, "snapshot create /data audit --lock")
        self.expect(NOT_ALLOWED, "snapshot unlock audit", key=client)
        self.expect(REFUSED, "snapshot rm audit", key=client)
        self.expect(REFUSED, "snapshot rm audit")
        self.assertEqual(self.column("locked", "snapshot ls"), [True])
        self.expect(0, "snapshot unlock audit")
        self.expect(0, "snapshot rm audit", key=client)

    def test_only_an_admin_changes_a_locked_schedule(self):
        client = self.cluster.new_key("client", "laptop")
        self.store({"a": b"a"})
        self.expect(NOT_ALLOWED, "snapshot schedule /data --every 1d --keep 7 --lock", key=client)
        self.assertEqual(self.column("locked", "snapshot schedule"), [])
        self.expect(0, "snapshot schedule /data --every 1d --keep 7", key=client)
        [name] = wait_for("a snapshot", lambda: self.column("name", "snapshot ls"))
        self.expect(0, "snapshot schedule /data --lock")
        self.expect(0, "snapshot schedule /data --every 1d --keep 5")
        for change in ("--unlock", "--off", "--every 1d --keep 1"):
            self.expect(NOT_ALLOWED, f"snapshot schedule /data {change}", key=client)
        self.expect(REFUSED, f"snapshot rm {name}", key=client)
        self.assertEqual(self.column("locked", "snapshot schedule"), [True])
        self.expect(USAGE, "snapshot schedule /data --lock --unlock")
        self.expect(0, "snapshot schedule /data --unlock")
        self.expect(0, "snapshot schedule /data --off", key=client)
        self.expect(0, f"snapshot rm {name}", key=client)

    def test_a_rollback_keeps_newer_files_but_no_newer_journal(self):
        database, wal = database_and_newer_wal(self.work)
        original = {"changed": b"old", "removed": b"old", "index.db": database}
        self.store(original)
        self.expect(0, "snapshot create /data monday")
        self.expect(0, "rm --now /data/changed /data/removed")
        self.store({"changed": b"new", "added": b"new", "index.db-wal": wal})
        self.expect(USAGE, "snapshot restore --delete monday /data")
        self.assertEqual(self.column("kept", "snapshot restore -f monday /data"), [1])
        self.assertEqual(self.files(), original | {"added": b"new"})
        [totals] = self.cluster.json("snapshot", "restore", "-f", "--delete", "monday", "/data")
        self.assertEqual([totals[field] for field in ("restored", "removed", "kept", "failed")], [0, 1, 0, 0])
        self.assertEqual(self.files(), original)
        trash = set(self.column("path", "trash ls"))
        self.assertLessEqual({"/data/changed", "/data/added", "/data/index.db-wal"}, trash)

    def test_a_rollback_makes_room_first_and_prefers_the_newest_files(self):
        self.store({name: bytes(100_000) for name in "abc"})
        self.expect(0, "snapshot create /data monday")
        self.expect(0, "rm --now /data/a /data/b /data/c")
        self.store({name: bytes(100_000) for name in "yz"})
        self.expect(0, "setpolicy /data --expire 250KiB")
        self.assertIn(b"/data/a would", self.expect(PARTLY, "snapshot restore -f --delete monday /data").stderr)
        self.assertEqual(set(self.files()), {"b", "c"})

    def test_a_rolled_back_log_keeps_its_group(self):
        self.store({})
        self.expect(0, "rappend /data/log", stdin=b"done\n")
        self.expect(0, "consume /data/log --group g -n 1")
        self.expect(0, "snapshot create /data monday")
        self.expect(0, "rappend /data/log", stdin=b"wrong\n")
        self.expect(0, "snapshot restore -f monday /data")
        self.expect(0, "rappend /data/log", stdin=b"next\n")
        self.assertEqual(self.expect(0, "consume /data/log --group g -n 1").stdout, b"next\n")

    def test_a_journal_stays_in_the_trash_with_its_database(self):
        self.store({"db": bytes(100_000), "db-wal": b"commit", "newer": bytes(200_000)})
        self.expect(0, "rm /data/db /data/db-wal")
        self.expect(0, "setpolicy /data --expire 250KiB")
        self.cluster.cli("trash", "restore", "-r", "/data", check=False)
        self.assertEqual(self.column("path", "trash ls"), ["/data/db", "/data/db-wal"])

    def test_a_mirror_of_a_new_source_keeps_the_copies_of_open_files(self):
        self.store({"run.csv": b"closed"})
        disk = Path(self.work, "disk")
        (disk / ".gfs-mirror.open").mkdir(parents=True)
        (disk / ".gfs-mirror.open/run.csv").write_text("only copy")
        self.expect(0, f"mirror /data {disk} --to local --once")
        self.assertEqual([path.read_text() for path in disk.glob(".gfs-mirror.kept/*/*/run.csv")], ["only copy"])

    def test_a_rollback_replaces_nothing_without_a_trash(self):
        self.store({"a": b"old"})
        self.expect(0, "snapshot create /data monday")
        self.store({"a": b"new"})
        self.expect(0, "setpolicy /data --trash off")
        self.assertIn(b"/data/a", self.expect(PARTLY, "snapshot restore -f monday /data").stderr)
        self.assertEqual(self.files(), {"a": b"new"})

    def test_a_dry_run_of_expiry_shows_the_dates(self):
        began = time.time()
        self.store({"a": b"a"})
        command = "setpolicy", "/data", "--expire", "30 days, 1GB", "--dry-run"
        self.assertNotIn(b"last written", self.cluster.cli(*command).stdout)
        self.store({"large": bytes(32 * MIB)})
        for number in range(35):  # shared data counts for each file
            self.expect(0, f"snapshot create /data/large /data/clone-{number}")
        [due] = self.cluster.json(*command)
        self.assertTrue(0 < due["due_files"] < due["files"], due)
        times = [began - 60, due["oldest_due_ms"] / 1000, due["newest_due_ms"] / 1000, time.time() + 60]
        self.assertEqual(times, sorted(times))
        self.assertRegex(self.cluster.cli(*command).stdout, rb"last written between \d{4}-\d\d-\d\d.* and \d{4}-")
        self.assertFalse(self.cluster.json("getpolicy", "/data")[0]["expire"]["from"])

    def test_trash_restore_names_the_files_that_do_not_fit(self):
        self.store({name: bytes(100_000) for name in ("first", "second", "third", "fourth")})
        self.expect(0, "rm /data/first /data/second /data/third")
        self.expect(0, "setpolicy /data --expire 250KiB")
        errors = self.expect(PARTLY, "trash restore -r /data").stderr.decode()
        self.assertEqual(set(self.files()), {"third", "fourth"})
        self.assertEqual(self.column("path", "trash ls"), ["/data/first", "/data/second"])
        for name in ("first", "second"):
            self.assertIn(f"/data/{name} would expire immediately", errors)


if __name__ == "__main__":
    main()
