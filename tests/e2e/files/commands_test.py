"""File commands in combination: links, appends after a truncation, long paths, events, and undoing a mirror run."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import ClusterTest, main  # noqa: E402

NO, USAGE, REFUSED = 1, 2, 9
CHUNK = 64 << 20


class Commands(ClusterTest):
    def run_line(self, line, status=0, stdin=None):
        done = self.cluster.cli(*line.split(), check=False, stdin=stdin)
        self.assertEqual(done.returncode, status, f"{line[:100]}: {done.stderr[:1000]}")
        return done.stdout

    def test_an_append_goes_to_the_end_after_a_truncation(self):
        self.cluster.chunkservers[0].kill()
        content = b"abc"
        self.run_line("put - /f", stdin=content)
        for size in (1000, 70_000, 500, CHUNK + 10):
            self.run_line(f"truncate /f {size}")
            self.run_line("append /f", stdin=b"XYZ")
            content = content[:size].ljust(size, b"\0") + b"XYZ"
            self.assertTrue(self.run_line("cat /f") == content, size)

    def test_commands_follow_links_as_on_unix(self):
        self.run_line("mkdir /d")
        self.run_line("put - /d/f", stdin=b"content")
        for line in ("ln -s d /to-d", "ln -s f /d/to-f", "ln -s nothing /dangling", "test -d /to-d",
                     "test -f /to-d/to-f", "test -L /dangling", "mkdir -p /to-d", "mkdir -p /to-d/a/b",
                     "mv /to-d/a/b /to-d/c", "test -d /d/c", "truncate /to-d/to-f 3", "setrep 2 /to-d/to-f",
                     "setrep -R 2 /to-d", "setpolicy /to-d --replicas 2"):
            self.run_line(line)
        for line in ("test -e /dangling", "test -f /to-d", "test -L /d/f"):
            self.run_line(line, NO)
        self.assertEqual(self.run_line("cat /d/f"), b"con")
        self.assertIn(b"replicas\t2", self.run_line("getpolicy /to-d"))
        self.assertIn(b"to-f", self.run_line("tree /to-d"))

    def test_no_command_creates_a_path_that_is_too_long(self):
        deep, long = ("/" + "a" * 250) * 16, "/" + "b" * 200
        top = deep[:251]
        self.run_line(f"mkdir -p {deep} {long}")
        self.run_line(f"mv {top} {long}", USAGE)
        self.run_line(f"snapshot create {top} {long}{top}", USAGE)
        self.run_line(f"rm -r {top}")
        self.run_line(f"trash restore {top} {long}{top}", USAGE)
        self.run_line(f"trash restore {top} {long}/short")
        self.run_line("ls -R /")

    def test_a_change_of_mode_time_or_owner_is_an_event(self):
        for line in ("mkdir /d", "touch /d/f", "chmod 600 /d/f", "chmod 600 /d/f", "touch /d/f", "chown 1:2 /d"):
            self.run_line(line)
        events = self.cluster.json("events", "tail", "-n", "100")
        self.assertEqual([(event["kind"], event["path"]) for event in events if event["kind"].endswith("attributes")],
                         [("file.attributes", "/d/f"), ("file.attributes", "/d/f"), ("dir.attributes", "/d")])

    def test_one_command_undoes_a_mirror_run(self):
        tree, empty = Path(self.work, "tree"), Path(self.work, "empty")
        (tree / "sub").mkdir(parents=True)
        empty.mkdir()
        for name in ("a", "b", "sub/c"):
            (tree / name).write_text(name)
        self.run_line(f"put -r {tree}/ /t")
        self.run_line(f"put -r --update --delete {empty}/ /t", REFUSED)
        self.assertEqual(self.run_line("cat /t/a /t/b /t/sub/c"), b"absub/c")
        self.run_line(f"put -f -r --update --delete {empty}/ /t")
        self.assertEqual(self.cluster.json("trash", "restore", "-r", "/t")[0]["restored"], 3)

        (empty / "a").write_text("other")
        self.run_line(f"put -r --update --delete {empty}/ /t")
        done = self.cluster.json("trash", "restore", "--since", "1h")[0]
        self.assertEqual((done["restored"], done["skipped"]), (2, 1))
        self.assertEqual(self.run_line("cat /t/a /t/b /t/sub/c"), b"otherbsub/c")
        self.run_line("trash restore -f --since 1h /t")
        self.assertEqual(self.run_line("cat /t/a"), b"a")

    def test_since_ignores_items_of_a_later_directory(self):
        self.run_line("mkdir /d")
        self.run_line("put - /d/x", stdin=b"first")
        for line in ("rm -r /d", "mkdir /d", "put - /d/x", "put -f - /d/x", "trash restore -f --since 1h"):
            self.run_line(line, stdin=b"second")
        self.assertEqual(self.run_line("cat /d/x"), b"first")

    def test_a_tree_is_not_copied_into_itself_through_a_link(self):
        self.run_line("mkdir /a")
        self.run_line("ln -s /a /link")
        self.run_line("cp -r /a /link/copy", USAGE)

    def test_a_refused_entry_does_not_block_another_type_change(self):
        tree = Path(self.work, "tree")
        (tree / "a").mkdir(parents=True)
        (tree / "b").touch()
        self.cluster.cli("-c", "mkdir -p /t/b; touch /t/a")
        self.assertNotEqual(self.cluster.cli("put", "-r", "--update", f"{tree}/", "/t", check=False).returncode, 0)
        self.run_line("test -d /t/a")

    def test_a_mirror_refuses_a_destination_with_two_readings(self):
        self.cluster.cli("-c", "mkdir -p /a/a /b /empty; touch /a/1 /a/2 /a/3 /b/x")
        mirror = "get -r --update --delete"
        self.run_line(f"{mirror} /a {self.work}/shared")
        self.run_line(f"{mirror} /b {self.work}/shared")
        self.run_line(f"{mirror} /a {self.work}/shared", REFUSED)

        self.run_line(f"get -r /a/. {self.work}/unrecorded")
        self.run_line(f"{mirror} /empty {self.work}/unrecorded", REFUSED)
        self.run_line("rmdir /a/a")
        self.run_line(f"{mirror} /a {self.work}/unrecorded", REFUSED)

    def test_a_command_takes_as_many_paths_as_xargs_passes(self):
        self.assertEqual(len(self.run_line("stat" + " /" * 3000).split(b"type")), 3001)

    def test_a_target_with_the_name_of_the_source_is_its_copy(self):
        Path(self.work, "logs").mkdir()
        Path(self.work, "logs/today").write_text("new")
        self.cluster.cli("mkdir", "/logs")
        self.cluster.cli("put", "-", "/logs/yesterday", stdin=b"old")
        self.run_line(f"put -r --update --delete {self.work}/logs /logs", REFUSED)
        self.run_line(f"put -r --update {self.work}/logs /logs")
        self.assertEqual(self.cluster.cli("ls", "/logs").stdout, b"today\nyesterday\n")

    def test_cp_packs_a_small_file(self):
        self.cluster.cli("put", "-", "/small", stdin=b"text")
        chunks = self.cluster.status()["chunks"]
        self.cluster.cli("cp", "/small", "/copy")
        self.assertEqual(self.cluster.status()["chunks"], chunks)


if __name__ == "__main__":
    main()
