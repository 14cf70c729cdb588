"""Chunkservers with two data directories each. One directory is taken away and returned, while the others stay in
use; a symbolic link among the chunks is neither followed nor removed; a directory of another server is left alone.
"""

import glob
import os
import random
import signal
import subprocess

from harness import ClusterTest, main, wait_for


class Disks(ClusterTest):
    chunkserver_settings = 'disk_probe = "1s"\n'

    def second(self, number):
        return f"{self.cluster.root}/second-{number}"

    def setUp(self):
        super().setUp()
        for number, server in enumerate(self.cluster.chunkservers, 1):
            os.makedirs(self.second(number))
            server.arguments = [*server.arguments, "--data", self.second(number)]
            server.kill()
            server.start().wait_ready()
        self.cluster.wait_up(3)

    def disks(self, server):
        return self.cluster.json("server", "info", server.address)[0]["disks"]

    def put_files(self, count):
        data = {}
        for number in range(count):
            data[f"/f{number}"] = random.Random(number).randbytes(300000 + number)
            self.cluster.cli("put", "-", f"/f{number}", stdin=data[f"/f{number}"])
        return data

    def check(self, data):
        for path, content in data.items():
            self.assertTrue(self.cluster.cli("cat", path).stdout == content, f"bytes of {path} differ")

    def test_a_server_works_without_one_disk_and_takes_it_back(self):
        victim = self.cluster.chunkservers[0]
        wait_for("both disks to be ok", lambda: [disk["state"] for disk in self.disks(victim)] == ["ok", "ok"])
        data = self.put_files(8)
        wait_for("chunks on both disks", lambda: all(disk["chunks"] > 0 for disk in self.disks(victim)))
        held = self.disks(victim)[1]["chunks"]
        for path in (f"{self.cluster.root}/{victim.name}", self.second(1)):
            self.assertTrue(os.path.exists(f"{path}/disk"), path)
        self.cluster.cli("repair", "pause")  # chunks that are copied meanwhile would not be taken back
        os.rename(self.second(1), self.second(1) + ".away")
        wait_for("the disk to be failed",
                 lambda: [disk["state"] for disk in self.disks(victim)] == ["ok", "failed"])
        self.assertIn("GFS_DISKS_BAD", self.cluster.status()["codes"])
        self.assertIn("server info", self.cluster.cli("health", "detail", check=False).stdout.decode())
        self.assertIsNone(victim.process.poll(), "the process stays up")
        self.check(data)
        data.update({"/new": b"new" * 1000})
        self.cluster.cli("put", "-", "/new", stdin=data["/new"])
        os.rename(self.second(1) + ".away", self.second(1))
        wait_for("the disk to be taken back",
                 lambda: [disk["state"] for disk in self.disks(victim)] == ["ok", "ok"], 90)
        self.assertGreaterEqual(self.disks(victim)[1]["chunks"], 1, f"it held {held}")
        self.check(data)

    def test_a_server_starts_without_a_missing_disk(self):
        data = self.put_files(4)
        victim = self.cluster.chunkservers[1]
        victim.kill()
        os.rename(self.second(2), self.second(2) + ".away")
        victim.start().wait_ready()
        self.cluster.wait_up(3)
        wait_for("the disk to be failed", lambda: [disk["state"] for disk in self.disks(victim)] == ["ok", "failed"])
        self.assertFalse(os.path.exists(self.second(2)), "a mount point is not made")
        self.check(data)
        os.rename(self.second(2) + ".away", self.second(2))
        wait_for("the late disk to be used", lambda: [disk["state"] for disk in self.disks(victim)] == ["ok", "ok"])
        # An empty directory is not taken for a new disk.
        victim.kill()
        os.rename(self.second(2), self.second(2) + ".away")
        os.makedirs(self.second(2))
        victim.start().wait_ready()
        self.cluster.wait_up(3)
        wait_for("the disk to be refused",
                 lambda: ["not mounted" in disk["reason"] for disk in self.disks(victim)] == [False, True])
        self.assertEqual([], os.listdir(self.second(2)))
        victim.kill()
        os.rmdir(self.second(2))
        os.rename(self.second(2) + ".away", self.second(2))
        victim.start().wait_ready()
        self.cluster.wait_up(3)
        wait_for("it to be back", lambda: [disk["state"] for disk in self.disks(victim)] == ["ok", "ok"])
        self.check(data)

    def test_C15_links_are_not_followed_nor_foreign_disks_used(self):
        data = self.put_files(2)
        victim = self.cluster.chunkservers[2]
        victim.kill()
        outside = os.path.join(self.work, "outside")
        with open(outside, "w", encoding="utf-8") as file:
            file.write("not ours")
        first = f"{self.cluster.root}/{victim.name}"
        folder = os.path.dirname((glob.glob(f"{first}/chunks/*/*.data") or glob.glob(
            f"{self.second(3)}/chunks/*/*.data"))[0])
        two = os.path.basename(folder)
        links = [f"{folder}/{'0' * 12}ff{two}.meta", f"{folder}/{'0' * 12}ff{two}.data", f"{folder}/new\nline"]
        for link in links:
            os.symlink(outside, link)
        victim.start().wait_ready()
        self.cluster.wait_up(3)
        self.check(data)
        for link in links:
            self.assertTrue(os.path.islink(link))
        with open(outside, encoding="utf-8") as file:
            self.assertEqual("not ours", file.read())
        victim.kill()
        self.cluster.chunkservers[1].kill()
        victim.arguments = [one if one != self.second(3) else self.second(2) for one in victim.arguments]
        files = glob.glob(f"{self.second(2)}/**", recursive=True)
        before = {path: os.lstat(path).st_mtime_ns for path in files}
        victim.start().wait_ready()
        wait_for("the disk's owner to be named",
                 lambda: any("is a disk of server" in disk["reason"] for disk in self.disks(victim)))
        self.assertEqual(before, {path: os.lstat(path).st_mtime_ns for path in files})


class EmptyMountPoint(ClusterTest):

    def start_without_its_disk(self):
        """Checks that the server leaves the mount point empty and works with its disk again. Returns the failed run."""
        victim = self.cluster.chunkservers[0]
        victim.kill(signal.SIGTERM)
        os.rename(victim.directory, victim.directory + ".away")
        os.makedirs(victim.directory)
        done = subprocess.run(victim.arguments, capture_output=True, timeout=60, check=False)
        self.assertEqual([], os.listdir(victim.directory))
        os.rmdir(victim.directory)
        os.rename(victim.directory + ".away", victim.directory)
        victim.start().wait_ready()
        victim.kill()
        refused = subprocess.run(victim.arguments + ["--format"], capture_output=True, timeout=60, check=False)
        self.assertEqual(9, refused.returncode, "it is not empty")
        return done


class EmptyMountPointWithKeys(EmptyMountPoint):

    def test_C14_an_empty_mount_point_is_no_new_server(self):
        done = self.start_without_its_disk()
        self.assertEqual(2, done.returncode, done.stderr)  # its key and the addresses of the masters are on that disk


class EmptyMountPointWithoutKeys(EmptyMountPoint):
    keys = False  # any process may register, so only the master can notice the mistake

    def test_C14_an_empty_mount_point_is_no_new_server(self):
        done = self.start_without_its_disk()
        self.assertEqual(9, done.returncode, done.stderr)
        self.assertIn("--format", done.stderr.decode())


if __name__ == "__main__":
    main()
