"""top, log level and support with real daemons; with keys the last two are for admins, and show no secret."""

import json
import os
import subprocess
import tarfile
import unittest
from unittest import mock

from watching import address_of, harness, start_cluster, start_machines


def unpacked(path: str) -> dict[str, str]:
    with tarfile.open(path, "r:gz") as archive:
        return {one.name.removeprefix("gfs-support/"): archive.extractfile(one).read().decode()
                for one in archive if one.isfile()}


class Verbs(unittest.TestCase):
    def test_top_shows_the_load_and_who_is_silent(self) -> None:
        cluster = start_cluster(self)
        with cluster.cli_start("bench", "append", "--count", "1000000", "--in-flight", "1") as load:
            try:
                view = harness.wait_for("appends", lambda: [one for one in cluster.json("top") if one["written"]])[0]
            finally:
                load.kill()
        self.assertIn("chunk.append", [one["kind"] for one in view["kinds"]])
        cluster.chunkservers[0].kill()
        views = cluster.json("top", "-n", "2", "--every", "100ms")
        self.assertEqual([sum(node["answers"] for node in one["nodes"]) for one in views], [3, 3])

    def test_top_counts_each_byte_once_for_its_key(self) -> None:
        keyed = start_machines(self)
        key = f"{keyed.root}/yard.key"
        keyed.cli("mkdir", "/yard")
        keyed.cli("join", keyed.invite("client", "yard", "--path", "/yard"), key=key)
        self.assertEqual(keyed.cli("top", key=key, check=False).returncode, 5)
        for cluster, name, path in ((keyed, "yard", key), (start_cluster(self), "", None)):
            with cluster.cli_start("--json", "top", "-n", "60", stdout=subprocess.PIPE) as top:
                top.stdout.readline()
                cluster.cli("mkdir", "-p", "/yard", key=path)
                cluster.cli("put", "-", "/yard/video", stdin=os.urandom(4 << 20), key=path)
                cluster.cli("cat", "/yard/video", key=path)
                views = []
                for view in map(json.loads, top.stdout):
                    if any(one["read"] for one in views) and not view["read"]:
                        break
                    views.append(view)
                top.kill()
            for of_key, of_files in (("received", "written"), ("sent", "read")):
                counted = sum(one[of_key] for view in views for one in view["keys"] if one["name"] == name)
                self.assertAlmostEqual(counted / sum(view[of_files] for view in views), 1, delta=0.5)

    def test_the_log_level_changes_at_run_time(self) -> None:
        cluster = start_cluster(self, chunkservers=1, chunkserver_settings='log_level = "debug"\n')
        cluster.cli("log", "level", "error", cluster.address)
        self.assertEqual([one["level"] for one in cluster.json("log", "level")], ["error", "debug"])
        cluster.cli("repair", "pause")
        self.assertNotIn("repair_limited", cluster.master.log())
        cluster.cli("log", "level", "info")
        cluster.cli("repair", "resume")
        self.assertIn("repair_limited", cluster.master.log())
        self.assertEqual(cluster.cli("log", "level", "loud", check=False).returncode, 2)

    def test_a_report_has_what_is_left_of_a_cluster(self) -> None:
        cluster = start_cluster(self)
        path = f"{cluster.root}/report.tar.gz"
        cluster.chunkservers[0].kill()
        self.assertEqual(cluster.cli("support", path, check=False).returncode, 7)
        files = unpacked(path)
        self.assertIn(address_of(cluster.chunkservers[0]), files["about.txt"])
        self.assertIn('"health"', files["cluster/status.json"])
        for name, word in (("log.txt", "event=ready"), ("metrics.txt", "gfs_build_info"), ("system.txt", "version")):
            self.assertEqual([word in text for one, text in files.items() if one.endswith(name)], [True] * 3)
        self.assertEqual(cluster.cli("support", path, check=False).returncode, 4)
        cluster.master.kill()
        done = cluster.cli("--timeout", "1s", "support", "-f", path, address_of(cluster.chunkservers[1]), check=False)
        self.assertEqual((done.returncode, len(unpacked(path))), (7, 6))
        self.assertEqual([name for name in os.listdir(cluster.root) if name.startswith(".")], [])

    def test_a_report_has_no_secrets_and_is_for_admins(self) -> None:
        cluster = harness.Cluster(2, master_settings='alert = "true s3cret"  # was s3cret\ntrash = "5d"\n')
        self.addCleanup(cluster.close)
        self.enterContext(mock.patch.dict(os.environ, GFS_KEY=f"{cluster.root}/master/admin.key"))
        cluster.master.start(["--format", "--keys"]).wait_ready()
        tokens = [cluster.cli("key", "invite", "--role", role, "--name", f"n{number}").stdout.decode().strip()
                  for number, role in enumerate(("chunkserver", "chunkserver", "client"))]
        cluster.chunkservers[0].start(["--join", tokens[0]]).wait_ready()
        cluster.chunkservers[1].start([f"--join={tokens[1]}"]).wait_ready()
        path = f"{cluster.root}/report.tgz"
        cluster.cli("support", path)
        text = "".join(unpacked(path).values())
        self.assertIn("trash = '5d'", text)
        self.assertEqual([secret for secret in ("s3cret", *tokens) if secret in text], [])
        os.environ["GFS_KEY"] = f"{cluster.root}/client.key"
        cluster.cli("join", tokens[2])
        for words in (["support", "-f", path], ["log", "level", "debug"], ["health", "test"],
                      ["health", "mute", "GFS_FEW_SERVERS", "1h"]):
            self.assertEqual(cluster.cli(*words, check=False).returncode, 5, words)
        self.assertIn(b"replica.apply", cluster.cli("--trace", "append", "/log", stdin=b"one").stderr)


if __name__ == "__main__":
    harness.main()
