"""Directories that released programs wrote are whole under today's programs: names, bytes, records, policies, trash,
snapshots, cursors, groups and events. Each archive in archives/ is opened, read, stopped, started and changed. For
those of 0.7.0, the continuous backup and the backup that the upgrade writes are restored and compared too.
"""

import os
import pathlib
import re
import shutil
import subprocess
import unittest

from archive import ARCHIVES, close, found, read_sections, unpack
from surface import listed_lines

WITH_RESTORES = sorted(ARCHIVES.glob("*b823de9c.tar.zst"))  # of the log levels 1, 7 and 9


def without_gaps(cluster, entry):
    """Before 0.8.0, a size also counted the unused ends of chunks. The section `bytes` checks what is counted here."""
    listed = re.fullmatch(r"path=(.*) type=file size=(\d+) .*", entry)
    if not listed or int(listed[2]) <= 64 << 20:
        return entry
    return entry.replace(f" size={listed[2]} ", f" size={len(cluster.run('cat', listed[1]))} ")


class Archives(unittest.TestCase):
    maxDiff = None

    def unpack(self, path):
        cluster = unpack(path)
        self.addCleanup(close, cluster)
        return cluster

    def check_whole(self, cluster, with_events=True):
        expected = read_sections(f"{cluster.root}/expected")
        here = found(cluster, [line.rpartition(" ")[0] for line in expected["bytes"]])
        self.assertGreater(len(expected), 7)
        if not with_events:
            del expected["events"]
        if "entries" in expected:
            expected["entries"] = [without_gaps(cluster, entry) for entry in expected["entries"]]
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
        cluster = self.unpack(path).start()
        self.check_whole(cluster)
        self.assertIn("event=level_raised", cluster.master.log())
        backup_of_upgrade = pathlib.Path(cluster.root, "m/before-upgrade.backup")
        written = backup_of_upgrade.read_bytes()
        for backup in "backup", "continuous", "m/before-upgrade.backup":
            if os.path.exists(f"{cluster.root}/{backup}"):
                cluster.run("backup", "--check", f"{cluster.root}/{backup}")

        # A clean stop writes checkpoints and indexes in today's formats.
        cluster.stop(15)
        cluster.start()
        self.check_whole(cluster)
        self.assertNotIn("event=level_raised", cluster.master.log())
        self.assertEqual(backup_of_upgrade.read_bytes(), written)

        records = cluster.run("records", "/log")
        cluster.run("rappend", "/log", stdin=b"one more\n")
        self.assertEqual(cluster.run("records", "/log"), records + b"one more\n")
        removed = cluster.json("trash", "ls")[0]["path"]
        cluster.run("trash", "restore", removed)
        in_snapshot = f"/.snapshots/monday{removed.removeprefix('/tree')}"
        self.assertEqual(cluster.run("cat", removed), cluster.run("cat", in_snapshot))
        cluster.stop(9)  # it would slow down the next archive

        if path in WITH_RESTORES:
            self.check_restore(self.unpack(path), backup_of_upgrade)

    def test_a_continuous_backup_is_restored_with_its_log(self):
        self.assertTrue(WITH_RESTORES)
        for path in WITH_RESTORES:
            with self.subTest(path.name):
                cluster = self.unpack(path)
                self.check_restore(cluster, f"{cluster.root}/continuous")

    def check_restore(self, cluster, backup):
        """Replaces the master's directory by the backup, which has no history of events."""
        shutil.rmtree(f"{cluster.root}/m")
        cluster.start("--restore", str(backup), "--master-is-off")
        self.check_whole(cluster, with_events=False)
        cluster.stop(9)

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
