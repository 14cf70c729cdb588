"""Live events with real processes: the shell, the Python package, the example, and the program of the protocol page."""

import json
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

import mounts
from harness import BIN, SLOW, SOURCE, ClusterTest, main, wait_for

PACKAGE = f"{SOURCE}/client_cli/python"
os.environ["GFS_LIBRARY"] = f"{BIN}/../lib/libgfs.so.1"
sys.dont_write_bytecode = True
sys.path.append(PACKAGE)
import gfs  # noqa: E402


class Output:
    """The lines that a background process has printed."""

    def __init__(self, test, command, **environment):
        self.path = Path(test.work) / f"output-{len(os.listdir(test.work))}"
        with open(self.path, "wb") as out:
            self.process = subprocess.Popen(command, stdout=out, env=os.environ | environment)
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)

    def lines(self):
        return self.path.read_text().split("\n")[:-1]

    def events(self, **fields):
        return [event for event in map(json.loads, self.lines()) if fields.items() <= event.items()]

    def wait_live(self, **fields):
        return wait_for(f"a live event with {fields}", lambda: self.events(index=0, **fields))[0]


class LiveEvents(ClusterTest):

    def setUp(self):
        super().setUp()
        self.client = self.enterContext(gfs.Client(self.cluster.address, key=self.cluster.key))
        self.client.mkdir("/logs")

    def watch(self, *arguments, key=None):
        """Returns once the subscription is in place."""
        command = self.cluster.command("--json", "watch", "--live", "--from", "beginning", *arguments, key=key)
        output = Output(self, command)
        wait_for("the first event", output.lines)
        return output

    def append(self, path, record=b"reading"):
        self.client.append(path, record)
        return self.client.stat(path).size

    def test_sizes_and_notices_arrive_through_a_failover(self):
        self.client.mkdir("/logs2")
        everything = self.watch("/")
        limited = self.watch("/logs", key=self.cluster.new_key("reader", "sensor", "--path", "/logs"))
        everything.wait_live(kind="file.grown", path="/logs2/secret", size=self.append("/logs2/secret"))
        limited.wait_live(kind="file.grown", path="/logs/door", size=self.append("/logs/door"))

        self.cluster.leader().kill()
        size = self.append("/logs/door")
        limited.wait_live(kind="file.grown", path="/logs/door", size=size)
        self.assertEqual(everything.wait_live(kind="leader.changed")["address"], self.cluster.leader().address)
        wait_for("the health", lambda: any("GFS_MASTERS_AWAY" in one["reason"]
                                           for one in everything.events(kind="health.changed")))

        self.cluster.chunkservers[0].kill()
        names = {one["server"]: one["name"] for one in self.cluster.json("server", "ls")}
        suspect = everything.wait_live(kind="server.suspect")
        self.assertEqual(suspect["machine"], names[suspect["server"]])
        self.assertEqual({one["server"]: one["machine"] for one in everything.events(kind="server.joined")}, names)
        self.assertEqual({one["path"] for one in limited.events(index=0)}, {"/logs/door"})
        ids = [one["id"] for one in everything.events(index=0)]
        self.assertEqual(len(ids), len(set(ids)))

    def test_the_package_delivers_them_and_leaves_the_cursor_alone(self):
        self.append("/logs/door")
        with self.client.watch("/logs", "me", kinds="file.grown", live=True) as events:
            before = self.client.cursors()
            size = self.append("/logs/door")
            while (event := events.next(30 * SLOW)).fields["size"] != size:
                pass
            self.assertEqual((event.fields["index"], event.position), (0, event.fields["id"]))
            events.done(event)
            events.flush()
            self.assertEqual(self.client.cursors(), before)
        for options in ({"kinds": "health.changed"}, {"live": True, "to_end": True}):
            with self.assertRaisesRegex(gfs.Error, "live"):
                self.client.watch(**options)

    def test_the_example_follows_every_log(self):
        self.append("/logs/old", b"1")
        output = Output(self, [sys.executable, "-B", f"{SOURCE}/examples/follow_logs.py", "/logs"], PYTHONPATH=PACKAGE,
                        GFS_MASTER=self.cluster.address, GFS_KEY=self.cluster.key)
        wait_for("the existing record", output.lines)
        self.client.mkdir("/logs/room")
        self.append("/logs/room/new", b"2")
        self.append("/logs/old", b"3")
        self.client.rename("/logs/old", "/logs/old.1")
        self.append("/logs/old.1", b"4")
        self.append("/logs/old", b"5")
        wait_for("five records", lambda: len(output.lines()) >= 5)
        self.assertEqual(sorted(one["record"] for one in output.events()), list("12345"))

    def test_the_program_of_the_protocol_page(self):
        page = Path(SOURCE, "docs/reference/protocol.md").read_text(encoding="utf-8")
        program = re.search(r"### Live events.*?```python\n(.*?)```", page, re.S)[1]
        key = self.cluster.new_key("reader", "bare", "--path", "/logs")
        output = Output(self, [sys.executable, "-c", program, key, "/logs"])
        wait_for("the subscription", lambda: self.append("/logs/first") and output.lines())
        for _ in range(2):
            line = f"live file.grown /logs/door {self.append('/logs/door')}"
            wait_for(line, lambda: line in output.lines(), 60)
            self.cluster.restart_leader()

    @unittest.skipIf(mounts.why_not(), "it needs a mount")
    def test_a_mount_appends_and_another_reads_up_to_the_size(self):
        writer, reader = (mounts.Mount(self.cluster).start() for _ in range(2))
        self.addCleanup(writer.stop)
        self.addCleanup(reader.stop)
        output = self.watch("/logs")
        with open(f"{writer.path}/logs/text", "ab", buffering=0) as log:
            for lines in range(1, 4):
                log.write(b"line\n")
                wait_for("the size", lambda: output.events(kind="file.grown", size=5 * lines))
                self.assertEqual(Path(reader.path, "logs/text").read_bytes(), b"line\n" * lines)
        self.assertTrue(output.events(index=0, kind="file.grown"))


if __name__ == "__main__":
    main()
