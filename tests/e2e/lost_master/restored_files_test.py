"""The bytes and sizes of files that changed between a backup and its restore."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import ClusterTest, main, wait_for  # noqa: E402

CONTENT = b"old" * 100_000  # too large for a pack
GROWN = "/source", "/unshared"


class RestoredFiles(ClusterTest):
    masters = 3
    keys = True

    def setUp(self):
        super().setUp()
        self.backup = f"{self.work}/backup"
        self.cluster.cli("put", "-", "/source", stdin=CONTENT)
        self.cluster.cli("snapshot", "create", "/source", "/copy")
        self.cluster.cli("put", "-", "/unshared", stdin=CONTENT)
        self.cluster.cli("backup", self.backup)
        self.cluster.cli("rm", "--now", "/copy")

    def restore(self):
        cluster = self.cluster
        for master in cluster.masters:
            master.kill()
        restored = cluster.new_master(f"restored{len(cluster.daemons)}")
        restored.start(["--restore", self.backup, "--master-is-off"]).wait_ready()
        cluster.master, cluster.other_masters, cluster.address = restored, [], restored.address
        cluster.wait_up(3)

    def read(self, path):
        return self.cluster.cli("--timeout", "60", "cat", path).stdout

    def listed(self, field):
        return {row["path"]: row[field] for row in self.cluster.json("ls", "/") if row["path"] in GROWN}

    def test_a_grown_file_gets_its_new_size_and_keeps_its_mtime(self):
        mtimes = self.listed("mtime_ms")
        for path in GROWN:
            self.cluster.cli("append", path, "-", stdin=b"new")
        self.restore()
        self.cluster.cli("--timeout", "60", "snapshot", "create", "/unshared", "/early")  # this also logs a size
        wait_for("the new sizes", lambda: self.listed("size") == dict.fromkeys(GROWN, len(CONTENT) + 3), 60)
        self.assertEqual(self.listed("mtime_ms"), mtimes)
        self.assertEqual(self.read("/source"), CONTENT + b"new")

    def test_an_early_snapshot_has_the_newest_content(self):
        self.cluster.cli("truncate", "/source", "3")
        self.restore()
        self.cluster.cli("--timeout", "60", "snapshot", "create", "/source", "/early")
        self.assertEqual([self.read(path)[:9] for path in ("/source", "/early")], [b"old", b"old"])

    def test_an_older_backup_can_be_restored_twice(self):
        self.cluster.cli("backup", f"{self.work}/newer")
        self.cluster.cli("truncate", "/source", "3")
        for _ in range(2):
            self.restore()
            self.assertEqual(self.read("/copy"), CONTENT)
            self.assertEqual(self.read("/source"), b"old")


if __name__ == "__main__":
    main()
