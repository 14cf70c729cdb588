"""A site with three masters and keys grows from 3 to 20 unequal chunkservers and shrinks again, while files arrive and
leaders are killed. Each disk is a tmpfs in a mount namespace of this test, so it needs root and 8 GiB of memory."""

import itertools
import os
import random
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from harness import Cluster, main, wait_for  # noqa: E402

PHOTO = 1200 << 10


class Growth(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = Cluster(3, masters=3, keys=True, chunkserver_settings='journal_segment = "1MiB"\n')
        self.addCleanup(self.cluster.close)
        for server in self.cluster.chunkservers:
            self.give_disk(server, 1024)
        self.cluster.format_and_start()
        self.files, self.numbers = [], itertools.count()

    def give_disk(self, server, mib):
        os.makedirs(server.directory)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mib}m,mode=700", "none", server.directory], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", server.directory])

    def store(self, count):
        for number in itertools.islice(self.numbers, count):
            (self.work / "photo").write_bytes(random.Random(number).randbytes(PHOTO))
            self.cluster.cli("put", f"{self.work}/photo", f"/{number}")
            self.files.append(number)

    def verify(self):
        for number in self.files:
            self.assertTrue(self.cluster.cli("cat", f"/{number}").stdout == random.Random(number).randbytes(PHOTO))

    def balance(self):
        return self.cluster.json("rebalance", "status")[0]

    def grow_to(self, count):
        cluster = self.cluster
        cluster.cli("rebalance", "stop")
        for number in range(len(cluster.chunkservers) + 1, count + 1):
            server = cluster.new_chunkserver(f"chunkserver-{number}", rack=f"r{number}")
            self.give_disk(server, 384 + 256 * (number % 3))
            cluster.chunkservers.append(server.start(cluster.join_options("chunkserver", server.name)))
        cluster.wait_whole()
        cluster.cli("rebalance", "start")
        began = time.monotonic()
        wait_for("the first moves", lambda: self.balance()["moves"])
        cluster.restart_leader()
        uneven = time.monotonic()
        while time.monotonic() < uneven + 10:
            self.assertLess(time.monotonic(), began + 300, self.balance())
            self.store(1)
            time.sleep(0.5)
            if self.balance()["uneven"]:
                uneven = time.monotonic()
        balance = self.balance()
        shares = [server["used_share"] for server in balance["servers"]]
        print(f"{count} servers: {min(shares):.0%} to {max(shares):.0%} full after {uneven - began:.0f} s")
        self.assertEqual(len(shares), count)
        self.assertLessEqual(max(abs(share - balance["mean_share"]) for share in shares), balance["threshold"])

    def test_from_three_to_twenty_and_back(self):
        cluster = self.cluster
        for count, files in ((4, 400), (10, 50), (20, 200)):
            self.store(files)
            self.grow_to(count)
        self.verify()
        print(f"{len(self.files)} files verified")

        cluster.cli("rm", *(f"/{number}" for number in self.files[150:]))
        cluster.cli("trash", "purge", "--all")
        del self.files[150:]
        leaving = cluster.chunkservers[3:]
        for server in leaving:
            cluster.cli("server", "drain", server.address)
        cluster.restart_leader()
        self.store(20)
        ok_to_stop = ["server", "ok-to-stop", *(server.address for server in leaving)]
        wait_for("the drain", lambda: cluster.cli(*ok_to_stop, check=False).returncode == 0, 300)
        for server in cluster.chunkservers[1:]:
            server.kill()
        self.verify()
        print(f"3 servers: {len(self.files)} files verified on one of them")


if __name__ == "__main__":
    if not os.environ.get("GFS_E2E_UNSHARED"):
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, *sys.argv], os.environ | {"GFS_E2E_UNSHARED": "1"})
    main()
