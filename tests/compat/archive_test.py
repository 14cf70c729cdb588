"""Directories that released programs wrote are whole under today's programs: names, bytes, records, policies, trash,
snapshots, cursors, groups and events. Each archive in archives/ is opened, read, stopped, started and changed.
"""

import os
import subprocess
import unittest

from archive import ARCHIVES, close, found, open_archive, read_sections
from surface import listed_lines


class Archives(unittest.TestCase):
    maxDiff = None

    def open(self, path):
        cluster = open_archive(path)
        self.addCleanup(close, cluster)
        return cluster

    def check_whole(self, cluster):
        expected = read_sections(f"{cluster.root}/expected")
        here = found(cluster, [line.rpartition(" ")[0] for line in expected["bytes"]])
        self.assertGreater(len(expected), 7)
        for section, lines in expected.items():
            if section == "events":  # more may have happened since
                self.assertEqual(here[section][:len(lines)], lines, section)
            else:
                self.assertEqual(here[section], lines, section)

    def test_all_is_found_and_goes_on(self):
        archives = sorted(ARCHIVES.glob("*.tar.zst"))
        self.assertTrue(archives)
        for path in archives:
            with self.subTest(path.name):
                self.check(path)

    def check(self, path):
        cluster = self.open(path)
        self.check_whole(cluster)
        for backup in "backup", "continuous":
            if os.path.exists(f"{cluster.root}/{backup}"):
                cluster.run("backup", "--check", f"{cluster.root}/{backup}")

        # A clean stop writes checkpoints and indexes in today's formats.
        cluster.stop(15)
        cluster.start()
        self.check_whole(cluster)

        records = cluster.run("records", "/log")
        cluster.run("rappend", "/log", stdin=b"one more\n")
        self.assertEqual(cluster.run("records", "/log"), records + b"one more\n")
        removed = cluster.json("trash", "ls")[0]["path"]
        cluster.run("trash", "restore", removed)
        in_snapshot = f"/.snapshots/monday{removed.removeprefix('/tree')}"
        self.assertEqual(cluster.run("cat", removed), cluster.run("cat", in_snapshot))
        cluster.stop(9)  # it would slow down the next archive

    def test_each_disk_format_is_in_an_archive(self):
        """A new number needs a new archive: README.md."""
        begins = set()
        for path in ARCHIVES.glob("*.tar.zst"):
            begins |= self.formats_in(path)
        for line in listed_lines():
            if line.startswith("disk format ") and "GFS" in line:  # the others are of records within files
                with self.subTest(line):
                    self.assertIn(line.removeprefix("disk format "), begins)

    def formats_in(self, path):
        """Files begin with a magic of eight bytes and a number: "GFSLOG 1"."""
        each = "head -c 12 | od -An -v -tx1 -w12; cat >/dev/null"
        unpack = ["tar", "--zstd", "--exclude=*.data", "--exclude=reserve", "-xf", path, "--to-command", each]
        data = subprocess.run(unpack, capture_output=True, check=True).stdout.decode()
        begins = [bytes.fromhex(line) for line in data.splitlines()]
        return {f"{one[:8].decode(errors='replace').strip(chr(0) + chr(10))} {int.from_bytes(one[8:], 'little')}"
                for one in begins}


if __name__ == "__main__":
    unittest.main(verbosity=2)
