"""The commands behind the warnings about work, times with zones, and a cloned master. The simulator tests the
long waits."""

import json
import os
import shutil
import signal
from unittest import mock

from harness import ClusterTest, Daemon, main, wait_for


class Work(ClusterTest):
    masters = 1
    chunkservers = 1
    master_settings = "replicas = 1\nminimum_for_writing = 1\n"

    def setUp(self):
        super().setUp()
        self.cli = self.cluster.cli
        self.cli("mkdir", "/in")

    def findings(self):
        health, = self.cluster.json("health")
        return {(one["code"], one.get("subject")) for one in health["findings"]}

    def expect(self, *findings):
        wait_for(f"the findings {findings}", lambda: self.findings() == set(findings))

    def start(self, *arguments):
        program = Daemon(arguments[0], self.cluster.command(*arguments), self.work).start()
        self.addCleanup(program.kill)
        return program

    def test_a_silent_source_is_named_on_one_line(self):
        name = "/in/gate\nGFS_CHUNKS_LOST"
        self.cli("mkdir", name)
        self.cli("setpolicy", name, "--expect", "1s")
        self.assertEqual(self.cluster.json("getpolicy", name)[0]["expect"]["ms"], 1000)
        wait_for("the warning", self.findings)
        self.assertEqual(self.cli("health").stdout.decode().splitlines()[:-1], ["WARN", "GFS_SOURCE_SILENT"])
        self.assertIn(b"health mute", self.cli("health", "ack", "source_silent", check=False).stderr)
        self.cli("setpolicy", name, "--expect", "off")
        self.expect()

    def test_a_stopped_watcher_is_behind_only_by_its_own_events(self):
        watcher = self.start("watch", "/in", "--name", "hook", "--kind", "file.complete", "--match", "*.jpg",
                             "--due", "1s", "--exec", "true")
        wait_for("the due time", lambda: [row for row in self.cluster.json("cursor", "ls") if "due_ms" in row])
        watcher.kill(signal.SIGTERM)
        for path in ("/elsewhere.jpg", "/in/other.txt", "/in/own.jpg"):
            self.cli("put", "-", path, stdin=b"content")
        self.expect(("GFS_WATCHER_BEHIND", "cursor hook"))
        row, = self.cluster.json("cursor", "ls")
        self.assertEqual((row["behind"], row["state"], row["due_ms"]), (1, "overdue", 1000))
        self.cli("watch", "/in", "--name", "hook", "--kind", "file.complete", "--match", "*.jpg", "-n", "1")
        self.expect()

    def test_dead_letters_of_jobs_and_events_are_acknowledged(self):
        failing = ("--exec", "false", "--tries", "1", "--dead")
        self.cli("put", "-", "/in/bad", stdin=b"content")
        self.start("consume", "/in", "--group", "picky", *failing, "/dead-jobs")
        self.start("watch", "/in", "--name", "hook", "--kind", "file.complete", "--from", "beginning", *failing,
                   "/dead-events")
        self.expect(("GFS_DEAD_LETTERS", "group picky on /in"), ("GFS_DEAD_LETTERS", "cursor hook"))
        self.cli("health", "ack", "GFS_DEAD_LETTERS")
        self.expect()

    def test_bad_periods_are_refused(self):
        for arguments in (("setpolicy", "/in", "--expect", "0"), ("setpolicy", "/in", "--expect", "1m", "--min", "1"),
                          ("consume", "/in", "--group", "g", "--due", "soon"), ("watch", "/in", "--due", "1m")):
            with self.subTest(arguments):
                self.assertEqual(self.cli(*arguments, check=False, timeout=30).returncode, 2)

    def test_a_time_has_a_zone_or_is_explained(self):
        def touch(time):
            warning = self.cli("touch", "-d", time, "/file").stderr.decode()
            return json.loads(self.cli("--json", "stat", "/file").stdout)["mtime_ms"] // 1000, warning

        with mock.patch.dict(os.environ, TZ="CST-8"):
            for time in ("2026-11-24T10:30Z", "2026-11-24T18:30+08:00", "2026-11-24 02:30:00 -0800", "@1795516200"):
                self.assertEqual(touch(time), (1795516200, ""), time)
            seconds, warning = touch("2026-11-24T10:30")
            self.assertEqual(seconds, 1795516200)
            self.assertIn("2026-11-24 18:30 in your time zone", warning)
        with mock.patch.dict(os.environ, TZ="UTC"):
            self.assertEqual(touch("2026-11-24T10:30"), (1795516200, ""))
        for time in ("2026-11-24T10:30+25:00", "2026-02-31T10:30Z", "27-01-06T10:00Z"):
            self.assertEqual(self.cli("touch", "-d", time, "/file", check=False).returncode, 2, time)


class Clone(ClusterTest):
    masters = 3
    chunkservers = 1
    keys = True

    def test_a_cloned_master_is_reported(self):
        follower = next(master for master in self.cluster.masters if master is not self.cluster.leader())
        follower.kill()
        clone = self.cluster.new_master("clone")
        shutil.copytree(follower.directory, clone.directory)
        follower.start()
        clone.start()
        wait_for("the warning", lambda: b"GFS_MASTERS_DUPLICATED" in self.cluster.cli("health").stdout)


if __name__ == "__main__":
    main()
