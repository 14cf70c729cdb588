"""The commands of docs/operations/protecting_data.md work as printed. A site is destroyed and recovered, once from the
centre and once from a disk, and mirroring then resumes without copying the data again."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import manual
from harness import SLOW, SOURCE, Cluster, main

PAGE = "operations/protecting_data.md"


class ProtectingData(unittest.TestCase):

    def setUp(self):
        self.work = self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-work-"))
        self.blocks_run = set()
        self.centre, self.site = self.new_cluster(), self.new_cluster()
        shutil.copy(self.centre.key, f"{self.work}/centre-admin.key")
        os.makedirs(f"{self.work}/usb/cameras")

    def new_cluster(self):
        cluster = Cluster(chunkservers=1, keys=True)
        self.addCleanup(cluster.close)
        return cluster.format_and_start()

    def replace_site(self):
        self.site.close()
        for key in ("centre.key", "source.key"):
            Path(self.work, key).unlink(missing_ok=True)
        self.site = self.new_cluster()
        self.follow("Recover a lost site")

    def follow(self, heading, first=0, last=None):
        blocks = manual.blocks(PAGE, heading)[first:last]
        self.blocks_run |= {(heading, block) for block in blocks}
        script = "".join(blocks).replace("/mnt/usb", f"{self.work}/usb")
        script = re.sub(r"^(.*?) *# exits with status (\d+)$", r"status=0; \1 || status=$?; test $status = \2", script,
                        flags=re.M)
        done = subprocess.run(["sh", "-ex", "-c", script], cwd=self.work, env=manual.environment(self.site),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120 * SLOW)
        self.assertEqual(done.returncode, 0, f"{heading}:\n{done.stderr}")

    def fill(self):
        """Stores packed files, a larger file, a link, an empty directory, and a log."""
        tree = Path(self.work, "tree")
        (tree / "2026/empty").mkdir(parents=True)
        for number in range(20):
            (tree / f"2026/picture-{number}").write_bytes(os.urandom(1000))
        (tree / "film").write_bytes(os.urandom(1_500_000))
        (tree / "film").chmod(0o600)
        (tree / "latest").symlink_to("2026/picture-19")
        self.site.cli("put", "-r", f"{tree}/", "/cameras")
        self.site.cli("rappend", "/cameras/log", stdin=b"one\ntwo\n")

    def contents(self):
        """Describes everything in /cameras that a recovery must bring back."""
        entries = {}
        for one in self.site.json("ls", "-R", "/cameras"):
            entries[one["path"]] = (one["type"], one.get("target"))
            if one["type"] == "file":
                entries[one["path"]] += (one["size"], one["mtime_ms"])
        files = sorted(path for path, entry in entries.items() if entry[0] == "file")
        mode = self.site.json("stat", "/cameras/film")[0]["mode"]
        return entries, mode, self.site.cli("checksum", *files).stdout, self.site.json("records", "/cameras/log")

    def copies_at_centre(self):
        files = (one for one in self.centre.json("ls", "-R", "/sites/yard") if ".gfs-mirror" not in one["path"])
        return {one["path"]: one["inode"] for one in files}

    def copies_on_disk(self):
        files = (one for one in Path(self.work, "usb").rglob("*") if ".gfs-mirror" not in str(one))
        return {one: one.lstat().st_ino for one in files}

    def test_a_site_is_protected_and_recovered(self):
        self.fill()
        original = self.contents()
        for heading in ("Replicas", "The trash", "Snapshots", "A backup of the master", "A mirror",
                        "Mirror to another cluster", "Mirror to a disk"):
            self.follow(heading)
        self.assertEqual(self.contents(), original)
        at_centre, on_disk = self.copies_at_centre(), self.copies_on_disk()

        self.replace_site()
        self.follow("Recover from the centre", last=2)
        self.assertEqual(self.contents(), original)
        self.site.cli("rappend", "/cameras/log", stdin=b"three\n")
        self.follow("Recover from the centre", first=2)
        self.assertEqual(self.copies_at_centre(), at_centre, "no file was copied again")
        self.assertEqual(self.centre.cli("records", "/sites/yard/log").stdout, b"one\ntwo\nthree\n")

        self.replace_site()
        self.follow("Recover from a disk")
        self.assertEqual(self.contents(), original)
        self.assertEqual(self.copies_on_disk(), on_disk, "no file was copied again")
        self.assertEqual(len(self.blocks_run), Path(SOURCE, "docs", PAGE).read_text().count("```sh"))


if __name__ == "__main__":
    main()
