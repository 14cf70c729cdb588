"""The options with which daemons join a group with keys, or return to it: tokens, --join and --new-admin."""

import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import ClusterTest, free_address, main, wait_for  # noqa: E402
from users import User  # noqa: E402


class Masters(ClusterTest):

    def test_a_new_admin_key_from_any_master_works(self):
        cluster = self.cluster
        leader = cluster.leader()
        for master in (leader, next(master for master in cluster.masters if master is not leader)):
            master.kill(signal.SIGTERM)
            master.start(["--new-admin"]).wait_ready()
            master.kill(signal.SIGTERM)  # it registers the key before it stops
            master.start().wait_ready()
            admin = User(self, f"{master.directory}/admin.key")
            wait_for(f"the key of {master.name} to work", lambda: admin.attempt("key", "ls", seconds=3).returncode == 0)
            cluster.wait_voters(3)

    def test_a_master_joins_while_the_newest_master_is_the_leader(self):
        cluster = self.cluster
        cluster.make_leader(cluster.masters[2])
        fourth = cluster.new_master("master-4")
        fourth.start(cluster.join_options("master", fourth.name)).wait_ready()
        cluster.wait_voters(4)
        cluster.make_leader(fourth)
        User(self, cluster.key).run("put", "-", "/file", stdin=b"content")

    def test_masters_find_each_other_at_new_addresses(self):
        cluster = self.cluster
        cluster.cli("put", "-", "/file", stdin=b"content")
        for master in cluster.masters:
            master.kill()
            master.arguments[master.arguments.index("--listen") + 1] = free_address()
        for master, hint in zip(cluster.masters, cluster.masters[1:] + cluster.masters[:1]):
            master.start(["--join", hint.address])
        cluster.address = ",".join(master.address for master in cluster.masters)
        cluster.wait_whole()
        self.assertEqual({row["address"] for row in cluster.master_rows()}, set(cluster.address.split(",")))
        self.assertEqual(User(self, cluster.key).run("cat", "/file", masters=cluster.masters[2:]), b"content")


class Chunkservers(ClusterTest):

    def keys_of(self, server):
        rows = self.cluster.json("key", "ls")
        return [row for row in rows if row["name"] == server.name and not row["invited"]]

    def test_a_second_machine_does_not_end_the_key_of_the_first(self):
        cluster = self.cluster
        first = cluster.chunkservers[0]
        before = self.keys_of(first)
        second = cluster.new_chunkserver("second").start(cluster.join_options("chunkserver", first.name))
        self.assertNotEqual(second.wait_exit(), 0)
        self.assertIn(first.name, second.log())
        self.assertEqual(self.keys_of(first), before)
        self.assertEqual(cluster.status()["servers"]["up"], 3)

    def test_a_server_that_lost_its_key_file_gets_a_new_key(self):
        cluster = self.cluster
        server = cluster.chunkservers[0]
        old, = self.keys_of(server)
        server.kill()
        os.remove(f"{server.directory}/key")
        server.start(cluster.join_options("chunkserver", server.name)).wait_ready()
        cluster.wait_up(3)

        def only_the_new_key_is_permanent():
            permanent = [row for row in self.keys_of(server) if row["left_ms"] < 0]
            return len(permanent) == 1 and permanent[0]["key"] != old["key"]

        wait_for("the old key to get an expiry time", only_the_new_key_is_permanent)

    def test_a_token_replaces_a_revoked_key(self):
        cluster = self.cluster
        server = cluster.chunkservers[0]
        server.kill()
        cluster.cli("key", "revoke", server.name)
        server.start(cluster.join_options("chunkserver", server.name)).wait_ready()
        cluster.wait_up(3)

    def test_a_server_with_a_new_disk_joins_under_its_old_name(self):
        cluster = self.cluster
        server = cluster.chunkservers[0]
        server.kill(signal.SIGTERM)
        shutil.rmtree(server.directory)
        server.start(cluster.join_options("chunkserver", server.name))
        wait_for("it to register or to be refused", lambda: "event=ready" in server.log() or "refused" in server.log())
        if "event=ready" not in server.log():
            self.assertIn(f"key revoke {server.name}", server.log())
            server.kill()
            cluster.cli("key", "revoke", server.name)
            server.start(cluster.join_options("chunkserver", server.name)).wait_ready()
        cluster.wait_up(3)

    def test_an_unused_token_is_logged(self):
        cluster = self.cluster
        for daemon, role in ((cluster.chunkservers[0], "chunkserver"), (cluster.masters[2], "master")):
            options = cluster.join_options(role, f"another-{role}")
            before = self.keys_of(daemon)
            daemon.kill(signal.SIGTERM)
            daemon.start(options).wait_ready()
            self.assertIn("event=token_not_used", daemon.log())
            self.assertNotIn(options[1], daemon.log(), "a token is a secret")
            self.assertEqual(self.keys_of(daemon), before)
        cluster.wait_whole()


class Growth(ClusterTest):
    masters = 1
    chunkservers = 1

    def test_a_running_client_fails_over_to_masters_that_joined_later(self):
        cluster = self.cluster
        shell = self.enterContext(subprocess.Popen(cluster.command(), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                   bufsize=0))

        def create(name):
            shell.stdin.write(f"mkdir /{name}; pwd\n".encode())
            self.assertEqual(shell.stdout.readline(), b"/\n")

        create("first")
        asks_again = time.monotonic() + 32
        for name in "master-2", "master-3":
            cluster.new_master(name).start(cluster.join_options("master", name)).wait_ready()
        cluster.wait_voters(3)
        time.sleep(max(0, asks_again - time.monotonic()))
        for name in "second", "third":
            create(name)
        cluster.master.kill()
        create("last")
        shell.stdin.close()
        self.assertEqual(shell.wait(), 0)

    def test_a_machine_is_not_removed_without_its_renamed_chunkserver(self):
        cluster = self.cluster
        cluster.new_master("pi2").start(cluster.join_options("master", "pi2-master")).wait_ready()
        server = cluster.new_chunkserver("disk")
        server.start([*cluster.join_options("chunkserver", "pi2"), "--name", "pi2-2"]).wait_ready()
        cluster.wait_up(2)
        self.assertIn(b"listed as pi2-2", cluster.cli("machine", "remove", "pi2", check=False).stderr)


class ReusedAddress(ClusterTest):
    keys = False
    chunkservers = 1

    def test_a_client_passes_a_master_of_another_cluster(self):
        cluster = self.cluster
        leader = cluster.leader()
        shell = self.enterContext(subprocess.Popen(cluster.command(), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                   bufsize=0))
        shell.stdin.write(b"mkdir /first; pwd\n")
        shell.stdout.readline()
        leader.kill()
        cluster.new_master("stranger", leader.address).start(["--format"]).wait_ready()
        self.assertEqual(shell.communicate(b"ls /\n")[0], b"first\n")


if __name__ == "__main__":
    main()
