"""After --recover-alone or a restore there is one cluster, never two: the superseded masters stop when they return, and
a recovery is refused while the group still works."""

import hashlib
import shutil
import signal
import sys
import time
import uuid
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import ClusterTest, main, wait_for  # noqa: E402
from users import User  # noqa: E402

REFUSED = 9


def digests(directory):
    def content(path):  # opening a log removes the zeros that were written ahead of its end
        return path.read_bytes().rstrip(b"\0" if path.suffix == ".log" else b"")

    files = filter(Path.is_file, Path(directory).rglob("*"))
    return {str(path): hashlib.sha256(content(path)).hexdigest() for path in files if path.name != "LOCK"}


class Recovery(ClusterTest):

    def setUp(self):
        super().setUp()
        self.cluster.cli("put", "-", "/file", stdin=b"old")
        self.cluster.wait_voters(3)

    def assert_superseded(self, masters, user):
        """Starts old masters, and checks that they stop without having answered a request."""
        for master in masters:
            master.start()

        def stopped():
            # A command may succeed, because the client may find the real leader.
            listed = user.attempt("ls", "/", masters=masters, seconds=1)
            if listed.returncode == 0:
                self.assertIn(b"recovered", listed.stdout, "a superseded master has served a read")
            name = f"/{uuid.uuid4()}"
            if user.attempt("mkdir", name, masters=masters, seconds=1).returncode == 0:
                self.cluster.cli("--timeout", "5s", "stat", name)
            return not any(master.running() for master in masters)

        wait_for("the superseded masters to stop", stopped)
        for master in masters:
            self.assertEqual(master.wait_exit(), REFUSED, master.log())
            self.assertIn("superseded", master.log())

    def recover_with_the_first_master(self):
        cluster = self.cluster
        cluster.make_leader(cluster.master)  # so it has all entries
        for master in cluster.masters:
            master.kill()
        cluster.master.start(["--recover-alone"]).wait_ready()
        cluster.cli("mkdir", "/recovered")

    def test_superseded_masters_stop_even_as_a_majority(self):
        cluster = self.cluster
        user = User(self, cluster.new_key("client", "app"))  # its key file lists all three masters
        self.recover_with_the_first_master()
        self.assertRegex(cluster.master.log(), "key_valid_after_restore.*app")
        cluster.wait_up(3)
        cluster.cli("put", "-f", "-", "/file", stdin=b"new")
        self.assert_superseded(cluster.other_masters, user)
        self.assertEqual(user.run("cat", "/file"), b"new")

        # They remember it when no witness is left.
        cluster.kill_all()
        self.assert_superseded(cluster.other_masters, user)

    def test_one_chunkserver_outweighs_two_old_machines(self):
        cluster = self.cluster
        user = User(self, cluster.new_key("client", "app"))
        old_servers = cluster.chunkservers[1:]
        for server in old_servers:
            server.kill()
        self.recover_with_the_first_master()
        cluster.wait_up(1)
        cluster.master.kill()  # the first chunkserver is now the only witness of the new epoch
        for server in old_servers:
            server.start()
        self.assert_superseded(cluster.other_masters, user)
        cluster.master.start()
        cluster.wait_up(3)
        self.assertEqual(user.run("cat", "/file"), b"old")

    def test_recover_alone_changes_nothing_beside_a_living_group(self):
        cluster = self.cluster
        master = cluster.masters[2]
        master.kill(signal.SIGTERM)
        cluster.cli("put", "-", "/later", stdin=b"later")
        before = digests(master.directory)
        self.assertEqual(master.start(["--recover-alone"]).wait_exit(), REFUSED, master.log())
        self.assertEqual(digests(master.directory), before)
        master.start().wait_ready()
        cluster.wait_voters(3)
        cluster.make_leader(master)
        self.assertEqual(cluster.cli("cat", "/later").stdout, b"later")

    def test_an_old_key_file_works_after_a_restore(self):
        cluster = self.cluster
        app = User(self, cluster.new_key("client", "app"))
        cluster.make_leader(cluster.masters[2])  # the backup has the key of a master that admin.key does not list
        backup = f"{self.work}/backup"
        cluster.cli("backup", backup)
        informed = User(self, cluster.key)
        informed.run("mkdir", "/lost")
        for master in cluster.masters:
            master.kill()
        restored = cluster.new_master("restored")
        restored.start(["--restore", backup, "--master-is-off"]).wait_ready()
        cluster.address = restored.address
        cluster.wait_up(3)
        cluster.cli("mkdir", "/recovered")
        for user in (User(self, cluster.key), informed):
            self.assertEqual(user.run("cat", "/file", masters=[restored]), b"old")
            user.run("put", "-f", "-", "/new", stdin=b"new")
        self.assert_superseded(cluster.masters[:2], app)


class EarlyImage(ClusterTest):
    masters = 1
    chunkservers = 0

    def test_the_first_master_does_not_lead_beside_its_group(self):
        cluster, first = self.cluster, self.cluster.master
        shutil.copytree(first.directory, f"{self.work}/image")
        for name in "second", "third":
            cluster.new_master(name).start(cluster.join_options("master", name))
        cluster.wait_voters(3)
        time.sleep(2)  # the masters exchange their endorsements
        first.kill()
        shutil.rmtree(first.directory)
        shutil.move(f"{self.work}/image", first.directory)
        for _ in range(2):  # it remembers when no witness is left
            self.assertEqual(first.start().wait_exit(), REFUSED, first.log())
            self.assertIn("before the other masters joined", first.log())
            cluster.kill_all()


if __name__ == "__main__":
    main()
