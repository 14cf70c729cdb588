"""`consume` on a directory that a mount writes to: settling, removal, dead letters, and process 1."""

import errno
import os
import subprocess
import sys
import time
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main, wait_for  # noqa: E402


@unittest.skipIf(mounts.why_not(), mounts.why_not())
class Workers(ClusterTest):

    def setUp(self):
        super().setUp()
        self.cluster.cli("mkdir", "/in")
        self.inbox = Path(self.enterContext(mounts.Mount(self.cluster, "/in")).path)

    def consume(self, *options, command="cat", count=1):
        return self.cluster.cli("consume", "/in", "-n", str(count), "--stdin", "--exec", command, *options, timeout=30)

    def group(self):
        return self.cluster.json("group", "ls")[0]

    def test_a_stalled_upload_is_one_job_and_is_removed(self):
        worker = self.cluster.cli_start("consume", "/in", "-n", "1", "--settle", "1s", "--stdin", "--remove",
                                        "--exec", "cat", stdout=subprocess.PIPE)
        self.addCleanup(worker.kill)
        wait_for("the group", lambda: self.cluster.json("group", "ls"))
        (self.inbox / "a").touch()
        with (self.inbox / "a").open("ab", buffering=0) as file:
            file.write(b"first ")
            time.sleep(3)
            self.assertEqual(self.group()["settling"], 1)
            file.write(b"second")
        self.assertEqual(worker.communicate(timeout=30)[0], b"first second")
        wait_for("the removal", lambda: b"/in/a" in self.cluster.cli("trash", "ls").stdout)

    def test_a_log_that_was_open_before_its_group_is_not_removed(self):
        with (self.inbox / "a").open("ab", buffering=0) as file:
            file.write(b"first ")
            time.sleep(4)  # the mount reports the open file
            self.consume("--settle", "1s", "--remove")
            time.sleep(5)
            file.write(b"second")
        self.assertEqual(self.consume("--settle", "1s").stdout, b"first second")

    def test_a_removed_input_cannot_be_reopened_for_writing(self):
        (self.inbox / "first").write_bytes(b"x")
        self.consume("--remove")
        (self.inbox / "a").write_bytes(b"old")
        reference = os.open(self.inbox / "a", os.O_PATH)
        self.addCleanup(os.close, reference)
        self.consume("--remove")
        wait_for("the removal", lambda: b"/in/a" in self.cluster.cli("trash", "ls").stdout)
        with self.assertRaises(OSError) as refusal:
            Path(f"/proc/self/fd/{reference}").write_bytes(b"new")
        self.assertEqual(refusal.exception.errno, errno.ESTALE)

    def test_a_dead_letter_stays_and_is_retried_once(self):
        with (self.inbox / "log").open("ab") as file:
            file.write(b"line")
        (self.inbox / "a").write_bytes(b"content")
        errors = self.consume("--remove", "--dead", "/other", "--dead", "/failed", "--tries", "1", command="exit 3")
        for warning in (b"exit status 3", b"--dead was given 2 times", b"leaves out files"):
            self.assertIn(warning, errors.stderr)
        self.assertEqual((self.group()["dead"], self.group()["appended"]), (1, 1))
        retry = ("group", "retry", "/in", "default", "--dead", "/failed")
        self.assertEqual(self.cluster.json(*retry)[0]["files"], 1)
        self.assertEqual(self.consume().stdout, b"content")
        self.assertEqual(self.cluster.json(*retry)[0]["files"], 0)

    def test_draining_a_backlog_is_no_mass_deletion(self):
        for number in range(150):
            Path(self.work, str(number)).write_bytes(b"x")
        self.cluster.cli("put", "-r", self.work + "/", "/in")
        self.consume("--remove", "--jobs", "4", count=150)
        wait_for("the removals", lambda: not self.cluster.cli("ls", "/in").stdout)
        self.assertNotIn(b"MASS_DELETION", self.cluster.cli("health", check=False).stdout)

    def test_process_1_reaps_orphans(self):
        (self.inbox / "a").write_bytes(b"x")
        job = "orphan=$(sleep 0.1 >/dev/null & echo $!); while kill -0 $orphan; do sleep 0.1; done"
        subprocess.run(["unshare", "--map-root-user", "--pid", "--kill-child",
                        *self.cluster.command("consume", "/in", "-n", "1", "--exec", job)], check=True, timeout=30)


if __name__ == "__main__":
    main()
