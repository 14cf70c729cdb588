"""gfs-cli mirror to a local disk: what arrives, and what the safety checks refuse.

The simulator (gfs-sim --mirror) and distant_mirror_test.py cover a cluster as the target, and failures."""

import json
import os
import random
import shutil
import signal
import stat
import subprocess
from pathlib import Path

from harness import ClusterTest, main, wait_for
from slow_sync import SlowSync

REFUSED = 9


def contents(top):
    """Maps each name below a directory to its bytes, the target of its link, or None for a directory."""
    found = {}
    for path in Path(top).rglob("*"):
        name = str(path.relative_to(top))
        if not name.startswith(".gfs-mirror"):
            found[name] = os.readlink(path) if path.is_symlink() else None if path.is_dir() else path.read_bytes()
    return found


class MirrorToDisk(ClusterTest):
    masters = 1
    chunkservers = 1

    def setUp(self):
        super().setUp()
        self.copy = Path(self.work, "copy")
        self.tree = Path(self.work, "tree")
        (self.tree / "many").mkdir(parents=True)
        for number in range(1100):  # more than one page of a listing
            (self.tree / "many" / str(number)).write_text(f"file {number}")
        self.large = random.Random(1).randbytes(3 << 20)
        (self.tree / "large").write_bytes(self.large)
        (self.tree / "large").chmod(0o640)
        (self.tree / "link").symlink_to(self.work)
        self.cluster.cli("put", "-r", str(self.tree), "/data")
        self.key = self.cluster.new_key("client", "mirror", "--path", "/data")
        self.mirror = ["mirror", "/data", str(self.copy), "--to", "local", "--name", "usb", "--delete"]

    def once(self, *options, status=0):
        done = self.cluster.cli("--json", *self.mirror, "--once", *options, key=self.key, check=False)
        self.assertEqual(done.returncode, status, done.stderr.decode())
        return json.loads(done.stdout) if status == 0 else done.stderr.decode()

    def state(self):
        return self.cluster.json("mirror", "ls")[0]["state"]

    def test_the_target_of_another_mirror_is_not_removed(self):
        self.once()
        (self.copy / "others/inner").mkdir(parents=True)
        (self.copy / "others/inner/.gfs-mirror").write_text("{}")
        done = self.cluster.cli(*self.mirror, "--once", key=self.key, check=False)
        self.assertIn(b"others/inner in the target belongs to another mirror", done.stderr)
        self.assertTrue((self.copy / "others/inner").exists())

    def start(self, *command):
        process = self.cluster.cli_start(*map(str, command))
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_a_second_process_does_not_write_to_the_same_disk(self):
        first = self.start(*self.mirror)
        wait_for("the first copy", (self.copy / "large").exists)
        self.assertIn(b"already mirroring", self.cluster.cli(*self.mirror, "--once", check=False).stderr)
        first.kill()
        first.wait()
        self.cluster.cli(*self.mirror, "--once")

    def test_the_earlier_of_two_processes_stops_copying_to_a_cluster(self):
        command = "mirror", "/data", "/copy", "--to", self.cluster.key, "--due", "8s"
        first = self.start(*command)
        wait_for("the first copy", lambda: self.cluster.cli("stat", "/copy/large", check=False).returncode == 0)
        self.start(*command)
        self.assertTrue(any(b"waiting until that process stops" in line for line in first.stderr))
        self.cluster.cli("put", "-", "/data/later", stdin=b"later")
        wait_for("the next file", lambda: self.cluster.cli("cat", "/copy/later", check=False).stdout == b"later")

    def test_a_fetch_names_a_directory_that_it_cannot_read(self):
        self.once()
        (self.copy / "many").chmod(0)
        self.addCleanup((self.copy / "many").chmod, 0o700)
        as_user = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []
        fetch = self.cluster.command("mirror", "/back", str(self.copy), "--to", "local", "--fetch")
        done = subprocess.run(as_user + fetch, capture_output=True)
        self.assertEqual(done.returncode, 7)
        self.assertIn(b"many: Permission denied", done.stderr)

    def test_the_removals_of_several_passes_add_up(self):
        self.once()
        for first, status in (0, 0), (80, REFUSED):
            self.cluster.cli("rm", *(f"/data/many/{number}" for number in range(first, first + 80)))
            self.once(status=status)

    def test_records_are_sent_again_after_a_failed_sync(self):
        self.once()
        self.cluster.cli("append", "/data/log", stdin=b"x" * 500_000)
        disk = SlowSync(self.work)
        disk.fail_once(500_000)
        subprocess.run(disk.prefix + self.cluster.command(*self.mirror, "--once", key=self.key), capture_output=True)
        self.once()
        self.assertEqual((self.copy / "log").read_bytes().count(b"x"), 500_000)

    def test_an_archive_keeps_a_file_that_was_renamed_and_moved_out(self):
        self.mirror.remove("--delete")
        for self.key in self.key, self.cluster.key:
            self.cluster.cli("put", "-", "/data/a", stdin=b"1")
            self.once()
            self.cluster.cli("put", "-f", "-", "/data/a", stdin=b"22")
            self.cluster.cli("mv", "/data/a", "/data/b")
            self.cluster.cli("mv", "-f", "/data/b", "/out")
            self.once()
            self.assertEqual((self.copy / "a").read_bytes(), b"1")

    def test_a_running_mirror_follows_changes_and_holds_a_mass_deletion(self):
        process = self.cluster.cli_start(*self.mirror, key=self.key)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        wait_for("the first copy", lambda: (self.copy / "many/999").exists() and (self.copy / "large").exists())
        for line in (b"one\n", b"two\n"):
            self.cluster.cli("append", "/data/log", stdin=line)
        self.cluster.cli("rappend", "/data/records", stdin=b"a record\n")
        records = self.cluster.cli("cat", "/data/records").stdout
        copied = self.copy / "records"
        wait_for("the record", lambda: copied.exists() and copied.read_bytes() == records)

        # The link becomes a directory. Its file must not be written to where the link pointed.
        self.cluster.cli("rm", "/data/link")
        self.cluster.cli("mkdir", "/data/link")
        self.cluster.cli("put", "-", "/data/link/inside", stdin=b"inside")
        wait_for("the directory", lambda: (self.copy / "link/inside").exists())
        self.assertFalse(Path(self.work, "inside").exists())

        self.cluster.cli("rm", "-r", "/data/many")
        self.cluster.cli("put", "-", "/data/later", stdin=b"later")
        wait_for("the hold", lambda: self.state() == "held" and (self.copy / "later").exists())
        self.assertEqual(len(os.listdir(self.copy / "many")), 1100)
        self.cluster.cli("mirror", "allow", "usb")
        wait_for("the removal", lambda: not (self.copy / "many").exists())
        self.assertEqual(len(list(self.copy.glob(".gfs-mirror.trash/*/many/*"))), 1100)
        process.send_signal(signal.SIGTERM)
        self.assertEqual(process.wait(timeout=30), 130)
        self.assertEqual(contents(self.copy), {"large": self.large, "log": b"one\ntwo\n", "records": records,
                                               "link": None, "link/inside": b"inside", "later": b"later"})

    def test_only_differences_are_sent_and_only_to_the_right_target(self):
        self.once()
        self.assertEqual(contents(self.copy), contents(self.tree))
        copied, original = (self.copy / "large").stat(), (self.tree / "large").stat()
        self.assertEqual((stat.S_IMODE(copied.st_mode), copied.st_mtime_ns), (0o640, original.st_mtime_ns))

        self.cluster.cli("mv", "/data/many", "/data/moved")
        self.cluster.cli("mv", "/data/large", "/data/moved/large")
        self.assertEqual(self.once()["bytes"], 0)
        changed = self.large[:1 << 20] + b"changed" + self.large[(1 << 20) + 7:]
        self.cluster.cli("put", "-f", "-", "/data/moved/large", stdin=changed)
        self.assertEqual(self.once("--every", "1h")["bytes"], 64 << 10)
        self.assertEqual((self.copy / "moved/large").read_bytes(), changed)
        self.assertEqual(self.cluster.json("snapshot", "ls"), [])

        # The disk is not mounted.
        self.copy.rename(f"{self.work}/unmounted")
        self.assertIn("may not be mounted", self.once(status=REFUSED))
        self.assertFalse(self.copy.exists())
        shutil.move(f"{self.work}/unmounted", self.copy)

        # Another directory with the same files has taken the source's place.
        self.cluster.cli("mv", "/data", "/old")
        self.assertIn("is gone", self.once(status=REFUSED))
        self.cluster.cli("snapshot", "create", "/old", "/data")
        self.assertIn("another source", self.once(status=REFUSED))
        self.assertEqual(self.state(), "refused")
        self.cluster.cli("mirror", "allow", "usb")
        self.assertEqual(self.once()["bytes"], 0)

        # That confirmation does not cover a later mass deletion.
        self.cluster.cli("rm", "-r", "/data/moved")
        self.assertIn("mirror allow usb", self.once(status=REFUSED))
        self.assertTrue((self.copy / "moved/0").exists())
        self.cluster.cli("mirror", "allow", "usb")
        self.copy.rename(f"{self.work}/unmounted")  # nor does this one cover a missing disk
        self.assertIn("may not be mounted", self.once(status=REFUSED))
        shutil.move(f"{self.work}/unmounted", self.copy)
        self.once(status=REFUSED)
        self.cluster.cli("mirror", "allow", "usb")
        self.assertEqual(self.once()["removed"], 1101)

        for arguments, status in ((["/data", str(self.tree), "--to", "local"], REFUSED),  # not empty
                                  (["/data", "/data/inside", "--to", self.cluster.key], 2),
                                  (["/missing", f"{self.work}/other", "--to", "local"], 3),
                                  (["/data", f"{self.work}/other"], 2),
                                  (["allow", "unknown"], 3)):
            self.assertEqual(self.cluster.cli("mirror", *arguments, check=False).returncode, status, arguments)


if __name__ == "__main__":
    main()
