"""The continuous backup of a master, and the runbooks that use it."""

import os
import re
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import BIN, SOURCE, Cluster, free_address, main, wait_for  # noqa: E402

LARGE = b"0123456789" * 30_000
SEGMENT_HEADER, RECORD_HEADER, REPLACE = 56, 48, 24  # the last is the op that gives a file the copy of its chunk


class BackedUp(unittest.TestCase):
    masters = 1
    master_settings = ""

    def setUp(self):
        self.cluster = Cluster(masters=self.masters, keys=True, master_settings=self.master_settings)
        self.addCleanup(self.cluster.close)
        self.root, self.master = Path(self.cluster.root), self.cluster.master
        self.backup = self.root / "backup"
        self.file = self.backup / "current.backup"
        self.master.arguments += ["--backup-to", str(self.backup)]
        self.cluster.format_and_start()

    def wait_backed_up(self, files):
        wait_for(f"{files} files in the backup", lambda: f", {files} files".encode() in self.check(self.backup), 90)

    def check(self, path):
        done = self.cluster.cli("backup", "--check", str(path), check=False)
        return done.stdout + done.stderr


class OneMaster(BackedUp):
    master_settings = 'checkpoint_after = "32KiB"\n'

    def restore(self, backup):
        self.master.kill()
        shutil.rmtree(self.master.directory)
        self.master.start(["--restore", str(backup), "--master-is-off"]).wait_ready()
        self.cluster.wait_up(3)

    def test_only_a_backup_that_the_log_continues_is_overwritten(self):
        self.cluster.cli("backup", f"{self.root}/old")
        self.cluster.cli("put", "-", "/one", stdin=LARGE)
        self.wait_backed_up(1)
        self.assertEqual([self.backup.stat().st_mode & 0o777, self.file.stat().st_mode & 0o777], [0o700, 0o600])
        self.master.kill()
        with self.file.open("ab") as file:
            file.write(b"a torn write" * 10)
        self.master.start().wait_ready()
        self.cluster.cli("touch", "/two")
        self.master.kill(signal.SIGTERM)
        self.restore(self.backup)
        self.assertIn("chunkserver-1 (chunkserver)", self.master.log())
        self.assertEqual(self.cluster.cli("cat", "/one", "/two").stdout, LARGE)
        self.master.wait_logged("backup_renewed")
        self.assertEqual(list(self.backup.glob("aside*")), [])
        self.restore(self.root / "old")
        self.wait_backed_up(0)
        self.assertIn(b"aside-1.backup was set aside", self.check(self.backup))
        self.assertIn(b", 2 files", self.check(self.backup / "aside-1.backup"))

    def test_an_old_image_of_the_master_leaves_the_backup_alone(self):
        self.master.kill(signal.SIGTERM)
        shutil.copytree(self.master.directory, self.root / "image")
        self.master.start().wait_ready()
        self.cluster.cli("-c", "touch /one; " * 20)
        self.wait_backed_up(1)
        self.master.kill()
        shutil.rmtree(self.master.directory)
        (self.root / "image").rename(self.master.directory)
        self.master.start().wait_logged("newer than this master")
        self.assertIn(b", 1 files", self.check(self.backup))

    def test_a_backup_that_ends_in_the_middle_of_a_copy(self):
        self.wait_backed_up(0)
        self.cluster.cli("append", "/log", "-", stdin=b"1")
        self.cluster.cli("snapshot", "create", "/log", "/copy")
        self.cluster.cli("append", "/log", "-", stdin=b"2")
        self.master.kill(signal.SIGTERM)
        content = self.file.read_bytes()
        end = content.rindex(b"GFSLOG") + SEGMENT_HEADER
        while not (size := int.from_bytes(content[end:end + 4], "little")) or content[end + RECORD_HEADER] != REPLACE:
            end += RECORD_HEADER + size
            self.assertLess(end, len(content))
        os.truncate(self.file, end)
        self.restore(self.backup)
        self.cluster.cli("append", "/log", "-", stdin=b"3")
        self.assertEqual(self.cluster.cli("cat", "/log").stdout, b"123")

    def test_an_empty_mount_point_stays_empty(self):
        self.wait_backed_up(0)
        self.backup.rename(self.root / "away")
        self.backup.mkdir()
        for _ in range(2):
            wait_for("the warning",
                     lambda: b"mount its disk" in self.cluster.cli("health", "detail", check=False).stdout)
            self.assertIn("GFS_BACKUP_FAILING", self.cluster.status()["codes"])
            self.cluster.cli("touch", "/one")
            self.master.kill()
            self.master.start().wait_ready()
        (self.root / "away").rename(self.backup)  # fails unless that is empty
        self.wait_backed_up(1)
        wait_for("health to be OK", lambda: self.cluster.status().get("health") == "OK")

    def test_the_size_is_bounded_and_damage_is_repaired(self):
        self.wait_backed_up(0)
        self.cluster.cli("-c", "mkdir /d; " + "chmod 700 /d; " * 2000 + "touch /one")
        self.wait_backed_up(1)
        wait_for("a new checkpoint", lambda: self.file.stat().st_size < 150_000)
        self.cluster.cli("touch", "/a-name-to-damage")
        self.wait_backed_up(2)
        self.cluster.cli("touch", "/three")
        self.wait_backed_up(3)
        with self.file.open("r+b") as file:
            file.seek(file.read().index(b"name-to-damage"))
            file.write(b"X")
        self.assertNotIn(b", 1 files", self.check(self.backup))
        self.wait_backed_up(3)


class Runbooks(BackedUp):
    masters = 3

    def follow(self, page, heading, **places):
        """Runs the commands under a heading in one shell, and returns the transcript."""
        text = Path(SOURCE, "docs/operations", page).read_text().split(f"# {heading}\n")[1]
        script = re.search(r"```sh\n(.*?)```", text, re.S)[1]
        self.assertLessEqual(len(script.replace("\\\n", "").splitlines()), 5)
        places |= {"tcp://127.0.0.1:7500": free_address(), "tcp://127.0.0.1:7510": free_address()}
        for name, value in places.items():
            script = script.replace(name, str(value))
        (self.root / "here").mkdir()
        done = subprocess.run(["bash", "-vc", f"trap 'kill $(jobs -p); wait' EXIT\n{script}"], cwd=self.root / "here",
                              env=dict(os.environ, PATH=f"{Path(BIN).resolve()}:{os.environ['PATH']}"), text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=240)
        print(done.stdout)
        return done.stdout

    def test_one_disk_has_its_files_under_their_names(self):
        files = {"small": b"small", "large": LARGE}
        for name, content in files.items():
            self.cluster.cli("put", "-", f"/{name}", stdin=content)
        first = self.cluster.chunkservers[0]
        self.cluster.cli("append", "/log", "-", stdin=files.setdefault("log", b"line\n"))
        first.kill()
        self.cluster.cli("put", "-", "/elsewhere", stdin=LARGE)
        self.wait_backed_up(4)
        self.cluster.kill_all()
        said = self.follow("recovery.md", "Only one data disk is left",
                           **{"/mnt/disk/backup": self.backup, "/mnt/disk/chunkserver": first.directory})
        self.assertEqual({path.name: path.read_bytes() for path in (self.root / "here/rescued").iterdir()}, files)
        self.assertEqual(re.findall(r"^gfs-cli: .*?(/\w+)", said, re.M), ["/elsewhere"])

    def test_the_client_accepts_the_real_masters_after_a_rehearsal(self):
        self.cluster.cli("touch", "/remembered")
        self.wait_backed_up(1)
        self.cluster.kill_all()  # the rehearsal cannot reach it
        self.assertIn("remembered", self.follow("backup.md", "Rehearse a restore", **{"gfs.backup": self.backup}))
        self.cluster.restart()
        self.master.kill()  # the only one whose key the rehearsal has
        self.cluster.cli("touch", "/afterwards")


if __name__ == "__main__":
    main()
