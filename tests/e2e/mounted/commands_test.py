"""gfs-cli beside a mount: `mounts`, special files, and paths that are too long for a request. Also the commands of
docs/guide/mount.md."""

import fcntl
import os
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import manual  # noqa: E402
import mounts  # noqa: E402
from harness import SLOW, Cluster, main, wait_for  # noqa: E402

USAGE, NOT_FOUND, PARTLY = 2, 3, 7


class Commands(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(chunkservers=1, keys=True)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.format_and_start()
        cls.mount = cls.enterClassContext(mounts.Mount(cls.cluster))

    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-work-")))

    def cli(self, *words, status=0, **options):
        """Returns standard output and standard error."""
        done = self.cluster.cli(*map(str, words), check=False, **options)
        self.assertEqual(done.returncode, status, f"{words}: {done.stderr.decode()}")
        return done.stdout.decode(), done.stderr.decode()

    def test_tail_follows_a_small_file_that_is_stored_in_packs(self):
        seen, log = self.work / "seen", Path(self.mount.path, "followed")
        with log.open("wb", buffering=0) as file, seen.open("wb") as output:
            os.fsync(file)
            tail = self.enterContext(subprocess.Popen(self.cluster.command("tail", "-f", "/followed"), stdout=output))
            self.addCleanup(tail.kill)
            for line in b"one\n", b"two\n":
                file.write(line)
                os.fsync(file)
                wait_for("the line", lambda: seen.read_bytes().endswith(line))
        log.write_bytes(b"new\n")
        wait_for("the new content", lambda: seen.read_bytes() == b"one\ntwo\nnew\n")

    def test_mounts_lists_sessions_and_evict_releases_their_locks(self):
        with mounts.Mount(self.cluster) as other, open(f"{other.path}/locked", "wb", buffering=0) as held:
            fcntl.flock(held, fcntl.LOCK_EX)
            (row,) = [row for row in self.cluster.json("mounts") if row["mountpoint"] == str(other.path)]
            self.assertEqual((row["path"], row["state"], row["locked_files"]), ("/", "up", 1))
            self.assertRegex(self.cli("mounts")[0], rf"(?m)^{row['mount']}\t.*\t{other.path}\t/\tup\t")
            self.cli("mounts", "evict", row["mount"], status=5, key=self.cluster.new_key("client", "user"))
            self.cli("mounts", "evict", row["mount"])
            with open(f"{self.mount.path}/locked") as file:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            with self.assertRaises(OSError), held:
                held.write(b"late")
        self.assertEqual(self.cli("cat", "/locked")[0], "")
        self.cli("mounts", "evict", "1", status=NOT_FOUND)
        self.cli("mounts", "evict", "pi1", status=USAGE)

    def test_special_files_are_shown_and_never_copied(self):
        top = Path(self.mount.path, "special")
        top.mkdir()
        (top / "file").write_text("x")
        os.mkfifo(top / "pipe", 0o600)
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(f"{top}/socket")
        self.assertEqual([one.get("special") for one in self.cluster.json("ls", "/special")], [None, "fifo", "socket"])
        self.assertRegex(self.cli("ls", "-l", "/special")[0], r"\Afile\t.*\nfifo\t.*\nsocket\t")
        self.assertRegex(self.cli("stat", "/special/pipe")[0], r"(?s)type\tfifo\n.*mode\tprw-------\n")
        for letter, name in (("f", "file"), ("p", "pipe"), ("s", "socket")):
            self.assertEqual(self.cli("find", "/special", "-type", letter)[0], f"/special/{name}\n")
        self.cli("test", "-f", "/special/pipe", status=1)

        mirror = ("mirror", "/special", self.work / "mirror", "--to", "local", "--name", "usb", "--once", "--delete")
        for words in (("get", "-r", "/special", self.work / "get"), ("cp", "-r", "/special", "/special-copy"), mirror):
            self.assertIn("skipped, a fifo: /special/pipe", self.cli(*words)[1])
        self.assertEqual(os.listdir(self.work / "get"), ["file"])
        self.assertEqual(self.cli("ls", "/special-copy")[0], "file\n")
        self.assertEqual([name for name in os.listdir(self.work / "mirror") if name[0] != "."], ["file"])
        (top / "file").unlink()
        os.mkfifo(top / "file")
        self.cli(*mirror)
        self.assertFalse((self.work / "mirror/file").exists())
        self.assertEqual([one["state"] for one in self.cluster.json("mirror", "ls")], ["ok"])

        for words in (("cat", "/special/pipe"), ("append", "/special/pipe"), ("put", "-f", "-", "/special/pipe"),
                      ("get", "/special/pipe", self.work), ("cp", "/special/pipe", "/pipe")):
            self.assertIn("/special/pipe is a fifo", self.cli(*words, status=USAGE, stdin=b"x")[1])
        self.assertIn("is a fifo", self.cli("put", "-f", self.work / "get/file", "/special/pipe", status=9)[1])

    def test_deep_trees_are_handled_as_far_as_they_can_be_named(self):
        """The deepest directory has enough names for several pages, each of which ends at a path of 12 KiB."""
        directory = os.open(self.mount.path, os.O_RDONLY)
        for name in ["deep"] + ["d" * 250] * 48:
            os.mkdir(name, dir_fd=directory)
            directory, above = os.open(name, os.O_RDONLY, dir_fd=directory), directory
            os.close(above)
        for number in range(100):
            os.mkdir(str(number), dir_fd=directory)
        os.close(directory)
        Path(self.mount.path, "deep/last").write_text("x")

        self.assertEqual(self.cli("find", "/deep")[0].count("\n"), 150)
        self.assertEqual(self.cli("du", "/deep")[0].splitlines()[-1], "1\t/deep")
        for words in (("ls", "-R", "/deep"), ("get", "-r", "/deep", self.work / "get"), ("cp", "-r", "/deep", "/copy"),
                      ("chmod", "-R", "go-rwx", "/deep"), ("setrep", "-R", 1, "/deep")):
            self.assertEqual(self.cli(*words, status=PARTLY)[1].count("only a mount can use more than 4096"), 1, words)
        self.assertEqual((self.work / "get/last").read_text(), "x")
        self.assertEqual(self.cli("cat", "/copy/last")[0], "x")
        events = self.cli("watch", "/deep", "--from", "beginning", "--kind", "dir.created", "--count", 149)[0]
        self.assertEqual(events.count("\n"), 149)
        self.cli("rm", "-r", "/deep")
        wait_for("the mount to see the removal", lambda: "deep" not in os.listdir(self.mount.path))

    def test_the_commands_of_the_guide_work(self):
        headings = ("Mount a directory", "Removed files", "List and evict mounts", "Unmount")
        script = "".join(block for heading in headings for block in manual.blocks("guide/mount.md", heading))
        self.addCleanup(mounts.unmount, self.work / "cameras", lazy=True)
        done = subprocess.run(["sh", "-ex", "-c", script], cwd=self.work, env=manual.environment(self.cluster),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120 * SLOW)
        self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
