"""The shell and the protocol's examples count the bytes of a log, and not its gaps. Third-party clients keep addresses.

tests/sim_checkers/offsets_test.cc covers the client library.
"""

import os
import sys
from pathlib import Path
from unittest import mock

sys.path.append(str(Path(__file__).parents[1]))
from harness import SOURCE, ClusterTest, main, wait_for  # noqa: E402

sys.path.append(f"{SOURCE}/examples/python")
from gfs_client import Client  # noqa: E402

CHUNK, FRAME, HEADER = 64 << 10, 25_000, 16  # two records fill a chunk
USAGE, REFUSED = 2, 9


class Offsets(ClusterTest):
    masters = chunkservers = 1
    keys = False

    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, GFS_TEST_CHUNK_SIZE=str(CHUNK)))
        super().setUp()
        self.client = self.enterContext(Client(self.cluster.address))
        self.records = [bytes([letter]) * (FRAME - HEADER) for letter in b"abcdefg"]
        with self.client.appender("/log") as log:
            self.assertEqual([log.append(record) for record in self.records], list(range(0, 7 * FRAME, FRAME)))
        self.content = self.output("cat", "/log")

    def output(self, *arguments):
        return self.cluster.cli(*arguments).stdout

    def status_of(self, *arguments):
        return self.cluster.cli(*arguments, check=False).returncode

    def test_a_log_has_one_size_and_old_offsets_can_be_converted(self):
        self.assertEqual(len(self.content), 7 * FRAME)
        self.assertEqual(self.cluster.json("stat", "/log")[0]["size"], 7 * FRAME)
        self.assertEqual(self.client.stat("/log")["size"], 7 * FRAME)
        self.assertEqual(self.client.read("/log", 3 * FRAME), self.content[3 * FRAME:])
        self.assertEqual([one.offset for one in self.client.records("/log", 5 * FRAME)], [5 * FRAME, 6 * FRAME])
        self.assertEqual(self.output("cat", "--offset", str(3 * FRAME), "/log"), self.content[3 * FRAME:])
        self.assertEqual(self.output("tail", "-c", str(4 * FRAME), "/log"), self.content[3 * FRAME:])

        old = str(2 * CHUNK + FRAME)
        self.assertEqual(self.status_of("records", "--from", old, "/log"), USAGE)
        self.assertEqual(self.status_of("records", "--follow", "--from", old, "/log"), USAGE)
        self.assertEqual(int(self.output("stat", "--old-offset", old, "/log")), 5 * FRAME)
        self.assertEqual(self.output("records", "--from", str(5 * FRAME), "/log").split(), self.records[5:])

        self.assertEqual(self.client.ask("master.stat", {"path": "/log"})["size"], 3 * CHUNK + FRAME)
        self.client.change("master.truncate", {"path": "/log", "size": int(old)})
        self.assertEqual(self.output("cat", "/log"), self.content[:5 * FRAME])
        self.output("truncate", "/log", str(3 * FRAME))
        self.assertEqual(self.output("cat", "/log"), self.content[:3 * FRAME])

    def test_only_the_retained_part_can_be_read(self):
        self.client.change("master.set_retention", {"path": "/log", "bytes": 3 * FRAME})
        wait_for("retention", lambda: self.client.stat("/log")["begin"] == 4 * FRAME)
        kept = self.content[4 * FRAME:]
        for command in (["cat"], ["head", "-c", "1MiB"], ["tail", "-c", "1MiB"]):
            self.assertEqual(self.output(*command, "/log"), kept)
        self.assertEqual(self.client.read("/log"), kept)
        early = self.cluster.cli("cat", "--offset", "0", "/log", check=False)
        self.assertEqual(early.stdout, b"")
        self.assertIn(b"kept from byte %d on" % (4 * FRAME), early.stderr)
        self.assertEqual(self.status_of("truncate", "/log", str(5 * FRAME)), REFUSED)
        self.output("truncate", "--force", "/log", str(5 * FRAME))
        self.assertEqual(self.output("cat", "/log"), kept[:FRAME])


if __name__ == "__main__":
    main()
