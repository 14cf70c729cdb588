"""Symbolic and hard links, and replayed appends, meet snapshots, rollbacks, retention and workers."""

import os
import subprocess
import sys
import time
import uuid
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main, wait_for  # noqa: E402


class Links(ClusterTest):
    masters = 1
    chunkservers = 2

    def setUp(self):
        super().setUp()
        self.cli("mkdir /real /other")
        self.cli("ln -s /real /link")
        self.cli("append /real/log", stdin=b"one ")

    def cli(self, command, **options):
        return self.cluster.cli(*command.split(), timeout=60, **options)

    def test_a_snapshot_of_a_link_has_the_data_or_fails(self):
        self.cli("snapshot create /link kept")
        self.cli("snapshot schedule /link --every 1s --keep 2")
        self.cli("snapshot schedule /link --lock")
        self.cli("rm -r /real")
        self.assertEqual(self.cli("cat /.snapshots/kept/log").stdout, b"one ")
        self.cli("ln -s /other /real")
        wait_for("the failure", lambda: b"/real is a symbolic link" in self.cli("snapshot schedule").stdout)

    def test_a_rollback_follows_the_link_that_its_snapshot_followed(self):
        self.cli("snapshot create /link kept")
        self.cli("rm /real/log")
        self.cli("snapshot restore -f kept /link")
        self.assertEqual(self.cli("cat /real/log").stdout, b"one ")

    def test_watchers_and_workers_see_through_links(self):
        self.assertIn(b"/real/log", self.cli("watch /link/log --from beginning -n 1").stdout)
        self.assertIn(b"watch /real", self.cli("watch /link --from beginning -n 1").stderr)
        self.assertIn(b"the queue itself", self.cli("consume /real/log --exec : --dead /link/log", check=False).stderr)

    def test_a_watcher_that_starts_before_the_master_sees_through_links(self):
        self.cluster.kill_all()
        command = self.cluster.command(*"--timeout 1s watch /link/log --from beginning -n 1".split())
        watcher = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(watcher.kill)
        self.assertTrue(any(b"no event will be missed" in line for line in watcher.stderr))
        self.cluster.restart()
        self.assertIn(b"/real/log", watcher.communicate(timeout=30)[0])

    def test_another_name_protects_a_log(self):
        with mounts.Mount(self.cluster) as mount:
            os.link(f"{mount.path}/real/log", f"{mount.path}/other/log")
        self.cli("setpolicy /real --keep 1h")
        self.cli("setpolicy /other --keep 5h")
        self.assertIn(b"keep-from\t/other", self.cli("getpolicy /real/log").stdout)
        self.cli("snapshot create /real before")
        self.cli("append /real/log", stdin=b"two ")
        self.cli("snapshot restore -f before /real")
        self.assertEqual(self.cli("cat /real/log /other/log").stdout, b"one one two ")
        self.cli("rm /real/log")
        self.assertIn(b"set it again", self.cli("snapshot restore -f before /real").stderr)

    def test_a_replay_after_a_rollback_is_not_taken_for_a_retry(self):
        append = f"rappend /real/records --client {uuid.uuid4()} --since {int(time.time() * 1000)}"
        self.cli("rappend /real/records", stdin=b"one\n")
        self.cli("snapshot create /real before")
        self.cli(append, stdin=b"two\n")
        self.cli("snapshot restore -f before /real")
        for _ in "shorter", "grown again":
            self.assertIn(b"a truncation has removed it", self.cli(append, stdin=b"two\n", check=False).stderr)
            self.cli("rappend /real/records", stdin=b"a longer record\n")

    def test_a_changed_result_of_a_file_job_is_a_duplicate_only_while_the_first_is_stored(self):
        append = f"rappend /results --client {str(uuid.uuid4())[:-10]}f11e10b501 --since {int(time.time() * 1000)}"
        start = (64 << 20) - 20  # the longer result would not fit into this chunk
        self.cli("touch /results")
        self.cli(f"truncate /results {start}")
        for result in b"one\n", b"a longer one\n":
            self.assertEqual(int(self.cli(append, stdin=result).stdout), start)
        self.cli(f"truncate /results {start}")
        self.cli("rappend /results", stdin=b"six\n")
        self.assertIn(b"a truncation has removed it", self.cli(append, stdin=b"two\n", check=False).stderr)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
