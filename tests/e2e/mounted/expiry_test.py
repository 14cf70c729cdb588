"""Files that programs write on a mount expire, beside a mirror and across a failover."""

import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main, wait_for  # noqa: E402


class Expiry(ClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster.cli("mkdir", "/cam")
        self.top = Path(self.enterContext(mounts.Mount(self.cluster, "/cam")).path)

    def names(self, top):
        return sorted(path.name for path in top.rglob("*.jpg") if ".gfs-" not in str(path))

    def test_the_oldest_files_go_to_the_trash_and_leave_the_mirror_without_a_hold(self):
        cluster, disk = self.cluster, Path(self.work, "disk")
        for day, count in (("monday", 150), ("tuesday", 10)):
            (self.top / day).mkdir(0o700)
            for number in range(count):
                (self.top / day / f"{day}{number}.jpg").write_bytes(bytes(1000))
        os.utime(self.top / "tuesday/tuesday0.jpg", (0, 0))
        mirror = ("mirror", "/cam", str(disk), "--to", "local", "--delete")
        process = cluster.cli_start(*mirror)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        wait_for("the copy", lambda: len(self.names(disk)) == 160)

        plan = cluster.json("setpolicy", "/cam", "--expire", "30d,10000B", "--dry-run")[0]
        self.assertEqual((plan["files"], plan["due_files"], plan["due_bytes"]), (160, 150, 150_000))
        self.assertEqual(cluster.json("getpolicy", "/cam")[0]["expire"]["bytes"], 0)
        self.assertIn(b"150 of 160 files", cluster.cli("setpolicy", "/cam", "--expire", "30d,10000B").stdout)
        cluster.restart_leader()
        kept = [f"tuesday{number}.jpg" for number in range(10)]
        wait_for("the expiry", lambda: os.listdir(self.top) == ["tuesday"] and self.names(disk) == kept, 60)
        self.assertEqual(self.names(self.top), kept)
        trashed = {item["path"] for item in cluster.json("trash", "ls", "/cam")}
        files = {f"/cam/monday/monday{number}.jpg" for number in range(150)}
        self.assertEqual(trashed, files | {"/cam/monday"})  # an undelete needs the mode of the directory

    def test_an_open_file_stays_until_it_is_closed(self):
        self.cluster.cli("setpolicy", "/cam", "--expire", "1s")
        with open(self.top / "open.jpg", "wb", 0) as recording:
            recording.write(b"begun")
            os.fsync(recording.fileno())
            (self.top / "closed.jpg").write_bytes(b"whole")
            wait_for("the expiry of the closed file", lambda: self.names(self.top) == ["open.jpg"])
        wait_for("the expiry of the other file", lambda: not self.names(self.top), 90)

    def test_files_that_are_being_read_or_processed_stay_and_dropped_jobs_are_counted(self):
        cluster, taken = self.cluster, Path(self.work, "taken")
        cluster.cli("put", "-", "/cam/running.jpg", stdin=b"whole")
        job = f"touch {taken}; while [ -e {taken} ]; do sleep 0.1; done"
        worker = cluster.cli_start("consume", "/cam", "--group", "slow", "--batch", "1", "--exec", job)
        self.addCleanup(worker.communicate)
        self.addCleanup(worker.kill)
        self.addCleanup(taken.unlink, missing_ok=True)
        wait_for("the job", taken.exists)
        for name in ("read.jpg", "waiting.jpg"):
            cluster.cli("put", "-", f"/cam/{name}", stdin=b"whole")
        with open(self.top / "read.jpg", "r+b", 0) as file:
            cluster.restart_leader()
            cluster.cli("setpolicy", "/cam", "--expire", "1s")
            wait_for("the expiry", lambda: not (self.top / "waiting.jpg").exists(), 60)
            self.assertEqual(self.names(self.top), ["read.jpg", "running.jpg"])
            file.write(b"W")
            self.assertEqual(cluster.json("group", "ls")[0]["expired"], 1)

    def test_unclear_limits_are_refused(self):
        (self.top / "file").write_bytes(b"whole")
        for path, limit, cause in (("/cam", "500m", b"ambiguous"), ("/cam", "7", b"unit is missing"),
                                   ("/cam", "1d,2d", b"must be a time"), ("/cam/file", "1d", b"not a directory")):
            result = self.cluster.cli("setpolicy", path, "--expire", limit, check=False)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(cause, result.stderr)
        self.assertIn(b"--expire", self.cluster.cli("setpolicy", "/cam", "--keep", "1d").stderr)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
