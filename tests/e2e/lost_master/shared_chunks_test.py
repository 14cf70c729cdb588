"""A file and its removed copy each have their own bytes after a restore."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import ClusterTest, main  # noqa: E402

CONTENT = b"old" * 100_000  # too large for a pack


class SharedChunks(ClusterTest):
    masters = 3
    keys = True

    def setUp(self):
        super().setUp()
        self.backup = f"{self.work}/backup"
        self.cluster.cli("put", "-", "/source", stdin=CONTENT)
        self.cluster.cli("snapshot", "create", "/source", "/copy")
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

    def test_an_older_backup_can_be_restored_twice(self):
        self.cluster.cli("backup", f"{self.work}/newer")
        self.cluster.cli("truncate", "/source", "3")
        for _ in range(2):
            self.restore()
            self.assertEqual(self.read("/copy"), CONTENT)
            self.assertEqual(self.read("/source"), b"old")


if __name__ == "__main__":
    main()
