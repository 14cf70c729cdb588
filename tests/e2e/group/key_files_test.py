"""A key file stays usable while masters are added, removed and replaced, and a removed master is not trusted again.

The first admin key lists only the first master, because it was written before the others joined.
"""

import re
import shutil
import sys
import tomllib
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import ClusterTest, main, wait_for  # noqa: E402
from users import User  # noqa: E402

NOT_ALLOWED, UNAVAILABLE = 5, 6


class KeyFiles(ClusterTest):

    def setUp(self):
        super().setUp()
        self.cluster.cli("put", "-", "/file", stdin=b"content")

    def user_of_the_last_release(self, key):
        """Release 0.1 wrote the same key files, but without the version of the list of masters."""
        user = User(self, key)
        user.write_key(re.sub(r"# masters_version = .*\n", "", user.key.read_text()))
        return user

    def replace(self, old):
        """Replaces a master with an empty one at the same address, and returns the new master."""
        cluster = self.cluster
        old.kill()
        cluster.cli("master", "remove", old.address)
        new = cluster.new_master(f"new-{old.name}", old.address)
        new.start(cluster.join_options("master", new.name)).wait_ready()
        cluster.wait_voters(3)
        return new

    def test_an_unused_key_works_without_the_only_master_that_it_lists(self):
        cluster = self.cluster
        self.assertEqual(len(tomllib.loads(Path(cluster.key).read_text())["masters"]), 1)
        cluster.master.kill()
        for master in cluster.other_masters:
            for user in (User(self, cluster.key), self.user_of_the_last_release(cluster.key)):
                self.assertEqual(user.run("cat", "/file", masters=[master]), b"content")
                user.run("put", "-f", "-", "/new", stdin=b"new")

    def test_a_client_remembers_the_masters_outside_of_its_key_file(self):
        user = User(self, self.cluster.key)
        before = user.key.read_text()
        user.run("ls", "/")  # even the shortest command must learn them
        self.cluster.master.kill()
        user.run("put", "-", "/new", stdin=b"new")
        self.assertEqual(user.key.read_text(), before)
        self.assertIn(self.cluster.masters[2].address, user.remembered())
        self.assertNotIn(tomllib.loads(before)["secret"], user.remembered())

    def test_the_default_key_is_used_for_a_remembered_master(self):
        user = User(self, self.cluster.key)
        default = Path(user.home, ".config/gfs/key")
        default.parent.mkdir(parents=True)
        user.key.rename(default)
        del user.environment["GFS_KEY"]
        user.run("ls", "/")
        self.cluster.master.kill()
        self.assertEqual(user.run("cat", "/file", masters=self.cluster.other_masters), b"content")

    def test_a_client_works_if_its_state_is_damaged_or_cannot_be_written(self):
        user = User(self, self.cluster.key)
        user.run("ls", "/")
        for damage in (b"", b"masters = [", bytes(range(256))):
            for path in filter(Path.is_file, user.state.rglob("*")):
                path.write_bytes(damage)
            self.assertEqual(user.run("cat", "/file"), b"content")
        shutil.rmtree(user.state)
        user.state.write_text("a file in place of the directory")
        self.assertEqual(user.run("cat", "/file"), b"content")

    def test_keys_and_subscribers_outlive_all_masters(self):
        cluster = self.cluster
        later_key = cluster.new_key("client", "later")
        self.assertIn("# masters_version = ", Path(later_key).read_text())
        unused = [make(key) for key in (cluster.key, later_key)
                  for make in (lambda key: User(self, key), self.user_of_the_last_release)]
        events = User(self, cluster.key).watch()
        wait_for("the first events", lambda: "/file" in events())
        for master in cluster.masters:
            cluster.make_leader(self.replace(master))
            cluster.cli("mkdir", f"/after-{master.name}")
            wait_for("the event from the new leader", lambda: f"/after-{master.name}" in events())
        for user in unused:
            user.run("put", "-f", "-", "/new", stdin=b"new")
            self.assertEqual(user.run("cat", "/file"), b"content")
        brief = User(self, cluster.key)
        brief.run("ls", "/")
        self.assertTrue(brief.remembered(), "even the shortest command must learn the new masters")

    def test_a_removed_master_cannot_pose_as_the_cluster(self):
        cluster = self.cluster
        removed = cluster.masters[2]
        key = cluster.new_key("client", "before")  # it lists the master that is removed next
        informed, uninformed = User(self, key), User(self, key)
        removed.kill()
        cluster.cli("master", "remove", removed.address)

        def has_seen_the_removal():
            informed.run("ls", "/")
            return informed.remembered() and removed.address not in informed.remembered()

        wait_for("the client to see the removal", has_seen_the_removal)
        newcomer = User(self, cluster.new_key("client", "after"))

        # No node is left that could contradict it, and its new log epoch makes its list of masters the newest.
        cluster.kill_all()
        removed.start(["--recover-alone"]).wait_ready()
        self.assertEqual(uninformed.run("ls", "/", masters=[removed]), b"file\n", "it does answer")
        for user in (informed, newcomer):
            done = user.attempt("mkdir", "/deceived", masters=[removed], seconds=2)
            self.assertIn(done.returncode, (NOT_ALLOWED, UNAVAILABLE), done.stderr)
        self.assertEqual(uninformed.run("ls", "/", masters=[removed]), b"file\n")

        removed.kill()
        for master in cluster.masters[:2]:
            master.start()
        informed.run("mkdir", "/back")

    def test_a_key_without_a_known_master_gets_advice(self):
        user = self.user_of_the_last_release(self.cluster.key)
        fields = tomllib.loads(user.key.read_text())
        # No master has ever signed with this key, as if the listed master had been replaced before the upgrade.
        user.write_key(user.key.read_text().replace(fields["masters"][0].split()[1], fields["key"]))
        done = user.attempt("ls", "/", seconds=5)
        self.assertEqual(done.returncode, NOT_ALLOWED, done.stderr)
        self.assertIn(b"key invite", done.stderr)


if __name__ == "__main__":
    main()
