"""Entries come back from the trash as they were, and databases with their own journals."""

import os
import shutil
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main  # noqa: E402

HEADER = b"SQLite format 3\0"


class Undelete(ClusterTest):
    masters = 1
    chunkservers = 1

    def cli(self, command):
        return self.cluster.cli(*command.split())

    def put(self, text, *paths):
        for path in paths:
            self.cli(f"mkdir -p {os.path.dirname(path)}")
            self.cluster.cli("put", "-f", "-", path, stdin=HEADER + text)

    def files(self, directory):
        names = self.cli(f"ls {directory}").stdout.decode().split()
        return {name: self.cli(f"cat {directory}/{name}").stdout.removeprefix(HEADER) for name in names}

    def test_a_database_comes_back_with_its_journal(self):
        self.put(b"old", "/a/db", "/a/db-wal")
        self.cli("rm /a/db /a/db-wal")
        self.cli("trash restore /a/db /a/back")
        self.assertEqual(self.files("/a"), {"back": b"old", "back-wal": b"old"})

    def test_a_newer_database_gets_no_old_journal(self):
        for top, removal in ("/a", "rm"), ("/b", "rm --now"):
            self.put(b"old", f"{top}/db", f"{top}/db-wal")
            self.cli(f"{removal} {top}/db")
            self.cli(f"rm {top}/db-wal")
            self.put(b"new", f"{top}/db")
            self.assertIn(b"db-wal stays in the trash", self.cli(f"trash restore -r {top}").stderr)
            self.assertEqual(self.files(top), {"db": b"new"})

    def test_undoing_replacements_drops_the_newer_journal_and_can_be_repeated(self):
        self.put(b"good", "/a/db", "/a/file")
        self.put(b"bad", "/a/db", "/a/db-wal", "/a/file", "/a/file")
        for _ in range(2):
            self.cli("trash restore -f --since 1h /a")
            self.assertEqual(self.files("/a"), {"db": b"good", "file": b"good"})

    def test_a_repeated_undelete_never_brings_the_damage_back(self):
        self.put(b"bad", "/older")
        self.put(b"good", "/a/file", "/a/tree/file")
        self.cli("mv -f /older /a/file")
        self.cli("rm -r /a/tree")
        self.put(b"bad", "/a/tree/file", "/a/tree/file")
        for damaged_again in [], [], ["/a/file", "/a/tree/file"], []:
            self.put(b"worse", *damaged_again)
            self.cli("trash restore -f --since 1h /a")
            self.assertEqual(self.cli("cat /a/file /a/tree/file").stdout, (HEADER + b"good") * 2)
            self.cli("checkpoint now")
            self.cluster.master.kill()
            self.cluster.master.start()

    def test_a_journal_stays_with_its_own_database(self):
        self.put(b"old", "/own/db", "/own/db-wal", "/foreign/db", "/done/db", "/done/db-journal")
        self.cli("rm /foreign/db /done/db-journal")
        self.put(b"new", "/own/db", "/foreign/db-wal")
        self.cli("trash restore -f --since 1h /own")
        self.assertEqual(self.files("/own"), {"db": b"old", "db-wal": b"old"})
        self.assertRaisesRegex(AssertionError, "written after", self.cli, "trash restore /foreign/db")
        self.cli("rm /done/db")
        self.cli("trash restore /done/db")
        self.assertEqual(self.files("/done"), {"db": b"old"})

    def test_the_last_version_wins_between_a_tree_and_a_file(self):
        for text in b"old", b"new":
            self.put(text, "/tree/file")
        self.put(b"old", "/single/file", "/single/file-wal")
        self.cli("rm -r /tree /single")
        self.put(b"new", "/single/file")
        self.cli("rm /single/file")
        self.cli("rm -r --now /single")
        self.cli("trash restore -f -r /tree")
        self.cli("trash restore -r /single")
        self.assertEqual([self.files("/tree"), self.files("/single")], [{"file": b"new"}] * 2)
        self.cli("rm -r /tree")
        self.assertIn(b"inside the removed directory /tree", self.cli("trash restore -p /tree/file").stderr)

    def test_adding_force_to_an_undelete_keeps_what_it_has_restored(self):
        for top, option in ("/a", "-r"), ("/b", "--since 1h"):
            self.put(b"good", f"{top}/first", f"{top}/second")
            for command in f"rm {top}/first", f"rm -r {top}", f"mkdir {top}":
                self.cli(command)
            for force in "", "-f", "-f":
                self.cli(f"trash restore {force} {option} {top}")
            self.assertEqual(self.files(top), {"first": b"good", "second": b"good"})
        for text in b"old", b"new":
            self.put(text, "/c/file")
        for command in "rm /c/file", "trash restore -r /c", "trash restore -f -r /c":
            self.cli(command)
        self.assertEqual(self.files("/c"), {"file": b"new"})

    def test_an_empty_directory_does_not_hide_later_files(self):
        self.cli("mkdir /a")
        self.cli("rm -r /a")
        self.put(b"later", "/a/file")
        self.cli("rm /a/file")
        self.cli("trash restore --since 1h /a")
        self.assertEqual(self.files("/a"), {"file": b"later"})

    def test_a_young_journal_goes_to_the_trash_with_its_old_database(self):
        self.put(b"old", "/a/db")
        with mounts.Mount(self.cluster) as mount:
            Path(mount.path, "a/db-wal").write_bytes(b"commits")
            shutil.rmtree(f"{mount.path}/a")
        self.cli("trash restore -r /a")
        self.assertEqual(self.files("/a"), {"db": b"old", "db-wal": b"commits"})

    def test_a_rollback_does_not_empty_the_parent_of_its_directory(self):
        self.put(b"", "/logs/below/file", "/photos/file")
        self.cli("snapshot create /logs monday")
        for target in "--delete /", "/", "--delete /logs/below":
            with self.assertRaisesRegex(AssertionError, "a snapshot of /logs"):
                self.cli(f"snapshot restore -f monday {target}")

    def test_a_refused_undelete_keeps_the_present_file_and_can_be_repeated(self):
        self.put(b"old", "/a/file")
        self.put(b"new", "/a/file")
        self.cli("setpolicy /a --quota-bytes 1")
        self.assertEqual(self.cluster.cli("trash", "restore", "-f", "-r", "/a", check=False).returncode, 5)
        self.assertEqual(self.files("/a"), {"file": b"new"})
        self.cli("setpolicy /a --quota-bytes 1MiB")
        self.cli("trash restore -f -r /a")
        self.assertEqual(self.files("/a"), {"file": b"old"})

    def test_no_interruption_can_leave_a_replaced_path_empty(self):
        for text in b"good", b"bad":
            self.put(text, "/a/file")
        self.cli("trash restore -f -r /a")
        history = "watch", "/a", "--from", "beginning", "--kind"
        (restored,) = self.cluster.json(*history, "file.restored", "-n", "1")
        removed = self.cluster.json(*history, "file.removed", "-n", "2")[-1]
        self.assertEqual((removed["index"], removed["sub"] + 1), (restored["index"], restored["sub"]))

    def test_a_resumed_undelete_adds_the_journal(self):
        for top, option in ("/a", "-r"), ("/b", "--since=1h"):
            self.put(b"old", f"{top}/db", f"{top}/db-wal")
            self.cli(f"rm {top}/db {top}/db-wal")
            self.cli(f"setpolicy {top} --quota-files 1")
            self.assertEqual(self.cluster.cli("trash", "restore", option, top, check=False).returncode, 7)
            self.cli(f"setpolicy {top} --quota-files 2")
            self.cli(f"trash restore {option} {top}")
            self.assertEqual(self.files(top), {"db": b"old", "db-wal": b"old"})

    def test_a_reverted_undelete_is_reported_with_the_time_to_use(self):
        self.put(b"good", "/a/file")
        self.put(b"bad", "/a/file")
        time.sleep(1.1)  # times are whole seconds
        later = int(time.time())
        self.cli("trash restore -f --since 1h /a")
        advice = self.cli(f"trash restore -f --since @{later} /a").stderr.decode().split("run this again with ")[1]
        self.cli(f"trash restore -f {advice.splitlines()[0]} /a")
        self.assertEqual(self.files("/a"), {"file": b"good"})

    def test_an_age_that_has_passed_the_damage_does_not_bring_it_back(self):
        self.put(b"good", "/a/db", "/a/file", "/a/tree/file")
        self.cli("rm -r /a/tree")
        self.put(b"bad", "/a/db", "/a/db-wal", "/a/file", "/a/file", "/a/tree/file", "/a/tree/new")
        time.sleep(2)
        began = time.monotonic()
        self.cli("trash restore -f --since 1h /a")
        for _ in range(2):
            age = int(1000 * (time.monotonic() - began)) + 1000
            self.assertIn(b"run this again with --since", self.cli(f"trash restore -f --since {age}ms /a").stderr)
            self.assertEqual(self.cli("cat /a/db /a/file /a/tree/file").stdout, (HEADER + b"good") * 3)
            self.assertEqual(self.cli("ls /a").stdout.split(), [b"db", b"file", b"tree"])
            self.assertEqual(list(self.files("/a/tree")), ["file"])

    def test_files_return_into_moved_and_nested_trees(self):
        self.put(b"", "/a/file", "/b/in/file", "/b/in/other")
        self.cluster.cli(stdin=b"rm -r /a\ntrash restore /a /check\nmv /check /a\nrm /a/file\n")
        self.cli("rm /b/in/file")
        self.cli("rm -r /b/in")
        self.put(b"", "/b/in/new")
        self.cli("rm -r /b")
        for force in "", "-f":
            self.cli(f"trash restore {force} --since 1h")
        self.cli("cat /a/file /b/in/file /b/in/other")

    def test_a_rollback_of_one_database_includes_its_journal(self):
        self.put(b"old", "/a/db", "/a/db-wal")
        self.cli("snapshot create / all")
        for damage in "truncate /a/db-wal 1", "rm /a/db /a/db-wal":
            self.cli(damage)
            self.cli("snapshot restore -f all/a/db /a/db")
            self.assertEqual(self.files("/a"), {"db": b"old", "db-wal": b"old"})
        self.cli("snapshot restore all /trial")
        self.cli("snapshot restore -f --delete all /trial")

    def test_an_empty_directory_does_not_hide_a_tree(self):
        self.put(b"", "/a/file")
        for restore in "trash restore /a", "trash restore -r /a":
            for command in "rm -r /a", "mkdir /a", "rm -r /a", restore:
                self.cli(command)
            self.assertEqual(self.files("/a"), {"file": b""})

    def test_a_tree_stays_for_its_longest_trash_period(self):
        self.put(b"", "/cam/yard/evidence/file")
        self.cli("setpolicy /cam --trash off")
        self.cli("setpolicy /cam/yard/evidence --trash 30d")
        self.cli("rm -r /cam/yard")
        (item,) = self.cluster.json("trash", "ls")
        self.assertEqual(item["until_ms"] - item["removed_ms"], 30 * 86_400_000)

    def test_directories_that_a_mount_removed_keep_their_policies_and_modes(self):
        self.put(b"", "/cam/exempt/file", "/cam/private/below/file")
        self.cli("setpolicy /cam/exempt --replicas 2")
        with mounts.Mount(self.cluster) as mount:
            for name in "private", "private/below":
                os.chmod(f"{mount.path}/cam/{name}", 0o700)
            shutil.rmtree(f"{mount.path}/cam")
            self.cli("trash restore -r /cam/private/below")
            self.cli("trash restore -r /cam")
            self.assertEqual(os.stat(f"{mount.path}/cam/private/below").st_mode & 0o777, 0o700)
        self.assertRegex(self.cli("getpolicy /cam/exempt").stdout, rb"replicas\W+2")

    def test_the_path_of_a_job_is_no_pattern(self):
        self.put(b"", "/a/img[1].jpg", "/a/img1.jpg")
        remove = " ".join(self.cluster.command("rm", "-f", '"$GFS_PATH"'))
        self.cluster.cli("consume", "/a", "-n", "1", "--exec", f"{remove}; {remove}")
        self.assertEqual(list(self.files("/a")), ["img1.jpg"])

    def test_a_part_of_a_jobs_path_is_no_pattern(self):
        cli = " ".join(self.cluster.command())
        self.put(b"", "/in/a?.jpg", "/out/ab.png", "/out/ab-1.png", "/out/a?-1.png", "/out/x.tmp")
        script = (f'n=$(basename "$GFS_PATH" .jpg); {cli} rm -f "/out/$n.png" "/out/$n-*.png" "/out/*.tmp"; '
                  f'{cli} -c "rm -f /out/$n.png"; {cli} find /out --name "$n.png"')
        done = self.cluster.cli("consume", "/in", "-n", "1", "--exec", script)
        self.assertEqual((list(self.files("/out")), done.stdout), (["ab-1.png", "ab.png"], b""))
        self.assertIn(b"/out/a?.png contains a part of the job's path", done.stderr)
        self.assertNotIn(b"*.tmp", done.stderr)

    def test_the_paths_of_an_event_are_no_patterns(self):
        self.put(b"", "/in/?b", "/out/ab")
        self.cli("mv /in/?b /in/a?")
        remove = " ".join(self.cluster.command("rm", "-f", '"/out/${GFS_EVENT_PATH##*/}"',
                                               '"/out/${GFS_EVENT_TARGET##*/}"'))
        self.cluster.cli("watch", "/in", "--from", "beginning", "--name", "renames", "--kind", "file.renamed",
                         "-n", "1", "--exec", remove)
        self.assertEqual(list(self.files("/out")), ["ab"])


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
