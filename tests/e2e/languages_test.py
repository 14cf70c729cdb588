"""Clients in Python and JavaScript, written after docs/reference/protocol.md, work with a real cluster; and the page
agrees with the test vectors in tests/bus/golden. Needs Debian's python3, for python3-zmq and python3-msgpack."""

import glob
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import unittest

from harness import BIN, SOURCE, ClusterTest, main, wait_for

sys.path.insert(0, os.path.join(SOURCE, "examples/python"))
from gfs_client import Client, GfsError  # noqa: E402
from gfs_client.checksum import crc32c, digest, pieces  # noqa: E402

ID = bytes(range(0x10, 0x20))


def javascript():
    """The path of examples/javascript with its packages, installed once in the build folder."""
    home = os.path.join(BIN, "../javascript")
    shutil.copytree(os.path.join(SOURCE, "examples/javascript"), os.path.join(home, "javascript"), dirs_exist_ok=True,
                    ignore=shutil.ignore_patterns("node_modules"))
    shutil.copy(os.path.join(SOURCE, "examples/subscriber.mjs"), home)
    packages = os.path.join(home, "javascript/package-lock.json")
    installed = os.path.join(home, "javascript/node_modules/installed.json")
    with open(packages) as file:
        wanted = file.read()
    if os.path.exists(installed):
        with open(installed) as file:
            if file.read() == wanted:
                return home
    # The packages bring their binaries; without scripts nothing is compiled or fetched from elsewhere.
    command = [
        "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--fetch-timeout=30000",
        "--fetch-retry-maxtimeout=10000"
    ]
    done = subprocess.run(command, cwd=os.path.join(home, "javascript"), capture_output=True, timeout=300)
    if done.returncode != 0:
        raise AssertionError(
            "npm ci could not install the packages of examples/javascript/package.json; the first run on a machine "
            "needs the npm registry:\n" + done.stderr.decode(errors="replace"))
    shutil.copy(packages, installed)
    return home


class Program:
    """A subscriber process, and the JSON lines that it prints."""

    def __init__(self, *command):
        self.lines = []
        self.process = subprocess.Popen(command,
                                        stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE)
        self.errors = []
        self.readers = [threading.Thread(target=self._read), threading.Thread(target=self._read_errors)]
        for reader in self.readers:
            reader.start()

    def _read(self):
        for line in self.process.stdout:
            self.lines.append(json.loads(line))

    def _read_errors(self):
        self.errors.extend(self.process.stderr)

    def printed(self, what):
        return [line[what] for line in list(self.lines) if what in line]

    def wait_for(self, path):
        """Waits for the event that `path` was created."""
        def reported():
            if self.process.poll() is not None:
                raise AssertionError(f"it ended with {self.process.returncode}:\n{b''.join(self.errors).decode()}")
            return [
                event for event in self.printed("event") if event["kind"] == "file.created" and event["path"] == path
            ]

        wait_for(f"{path} to be reported", reported)

    def kill(self):
        self.process.kill()
        self.process.wait()
        for reader in self.readers:
            reader.join()
        self.process.stdout.close()
        self.process.stderr.close()


def positions(events):
    return [(event["epoch"], event["index"], event["sub"]) for event in events]


class Subscribers(ClusterTest):
    masters = 1  # the subscribers must continue after a restart of the only master
    keys = False  # the example subscribers take no key; keys_test.py runs both client libraries with keys

    def start(self, *command):
        program = Program(*command)
        self.addCleanup(program.kill)
        return program

    def truth(self, path="/logs"):
        """All events of `path`, from the beginning."""
        with Client(self.cluster.address) as client:
            return list(client.subscribe(path, start="beginning", silence=0.5))

    def check_complete(self, program):
        """Checks that it printed all events since its first one, once and in order."""
        seen = positions(program.printed("event"))
        truth = positions(self.truth())
        self.assertGreater(len(seen), 20)
        self.assertEqual(seen, truth[truth.index(seen[0]):][:len(seen)])

    def test_no_event_is_missed_while_the_master_restarts(self):
        python = self.start(sys.executable, os.path.join(SOURCE, "examples/python/protocol_subscriber.py"), "--master",
                            self.cluster.address, "/logs")
        node = self.start("node", os.path.join(javascript(), "subscriber.mjs"), self.cluster.address, "/logs")
        both = [python, node]
        for program in both:
            wait_for("its greeting to be read", lambda program=program: program.printed("record"))
        for i in range(10):
            self.cluster.cli("rappend", "/logs/a", stdin=b"before %d\n" % i)
        self.cluster.cli("rappend", "/logs/between", stdin=b"x\n")
        for program in both:
            program.process.send_signal(signal.SIGSTOP)  # their connections break meanwhile
        self.cluster.master.kill(signal.SIGKILL)
        self.cluster.master.start().wait_ready()
        for i in range(10):
            self.cluster.cli("rappend", "/logs/a", stdin=b"after %d\n" % i)
        for program in both:
            program.process.send_signal(signal.SIGCONT)
        self.cluster.cli("rappend", "/logs/end", stdin=b"x\n")
        records = [f"before {i}" for i in range(10)] + [f"after {i}" for i in range(10)]
        for program in both:
            program.wait_for("/logs/end")
            self.check_complete(program)
            wait_for("the records to be read", lambda program=program: len(self.of_file(program, "/logs/a")) == 20)
            self.assertEqual(self.of_file(program, "/logs/a"), records)
            # The other level: heard before and after the restart, though perhaps not all.
            wait_for("a notice from the new life",
                     lambda program=program: self.has_later_notice(program, "/logs/between"))
        greetings = self.cluster.cli("records", "/logs/greetings").stdout.split(b"\n")
        self.assertEqual(sorted(greetings), [b"", b"subscriber.mjs is here", b"subscriber.py is here"])

    def of_file(self, program, path):
        return [line["record"] for line in list(program.lines) if "record" in line and line["path"] == path]

    def has_later_notice(self, program, path):
        """Whether it has printed a notice of something later than this file. If not, creates such an event."""
        begin = next(event["index"] for event in program.printed("event") if event["path"] == path)
        if any("notice" in line and line["index"] > begin + 1 for line in list(program.lines)):
            return True
        self.cluster.cli("rappend", "/logs/more", stdin=b"x\n")
        return False

    def test_a_cursor_continues_where_the_program_died(self):
        self.check_cursor(sys.executable, os.path.join(SOURCE, "examples/python/protocol_subscriber.py"), "--master",
                          self.cluster.address, "--cursor", "me", "/logs")
        self.check_cursor("node", os.path.join(javascript(), "subscriber.mjs"), self.cluster.address, "/films", "you")

    def check_cursor(self, *command):
        path = "/films" if "/films" in command else "/logs"
        first = self.start(*command)
        wait_for("its greeting to be read", lambda: first.printed("record"))
        for i in range(5):
            self.cluster.cli("rappend", f"{path}/{i}", stdin=b"x\n")
        first.wait_for(f"{path}/4")
        first.kill()
        for i in range(5, 10):
            self.cluster.cli("rappend", f"{path}/{i}", stdin=b"x\n")
        second = self.start(*command)
        second.wait_for(f"{path}/9")
        seen = positions(first.printed("event")), positions(second.printed("event"))
        truth = positions(self.truth(path))
        truth = truth[truth.index(seen[0][0]):truth.index(seen[1][-1]) + 1]
        self.assertEqual(seen[0], truth[:len(seen[0])])
        self.assertEqual(seen[1], truth[truth.index(seen[1][0]):])
        self.assertLessEqual(truth.index(seen[1][0]), len(seen[0]), "a gap")

    def test_python_appends_and_reads(self):
        with Client(self.cluster.address) as client:
            with self.assertRaises(GfsError) as raised:
                client.stat("/none")
            self.assertEqual((raised.exception.code, raised.exception.may_have_happened), ("not_found", False))
            large = os.urandom(1_000_000)
            with client.appender("/file") as file:
                offsets = [file.append(record) for record in [b"", b"small", large]]
            self.assertEqual([record.bytes for record in client.records("/file")], [b"", b"small", large])
            self.assertEqual([record.offset for record in client.records("/file")], offsets)
            self.assertEqual(client.read("/file"), self.cluster.cli("cat", "/file").stdout)
            self.assertEqual(client.read("/file", offsets[1] + 16, 5), b"small")
            self.assertEqual([info["path"] for info in client.ls("/")], ["/file"])
            self.assertEqual(client.stat("/file")["size"], offsets[2] + 16 + len(large))

    def test_an_append_with_lost_answers_is_executed_once(self):
        with Client(self.cluster.address, timeout=60) as client, client.appender("/file") as file:
            call, appends = client.call, []

            def lossy(address, kind, *rest, **more):
                answer = call(address, kind, *rest, **more)
                if kind == "chunk.append":
                    appends.append(answer[0]["repeat"])
                    if len(appends) % 3 == 0:
                        raise GfsError("lost_link", "this answer was lost")
                return answer

            client.call = lossy
            for i in range(10):
                file.append(b"%d" % i)
            self.assertIn(True, appends)
            primary = file.layout["primary"]
            control = next(one["control"] for one in file.layout["members"] if one["server"] == primary)
            daemon = next(one for one in self.cluster.chunkservers if control in one.arguments)
            daemon.kill()
            for i in range(10, 20):
                file.append(b"%d" % i)
            self.assertEqual([record.bytes for record in client.records("/file")], [b"%d" % i for i in range(20)])


class Vectors(unittest.TestCase):
    """docs/reference/protocol.md says how to read them, and what is in them."""

    @classmethod
    def setUpClass(cls):
        with open(os.path.join(SOURCE, "docs/reference/protocol.md")) as file:
            code = re.search(r"## Test vectors.*?```python\n(.*?\n)\n", file.read(), re.S).group(1)
        import msgpack
        names = {"msgpack": msgpack}
        exec(code.replace("tests/bus", os.path.join(SOURCE, "tests/bus")), names)
        cls.vector = staticmethod(names["vector"])

    def test_envelopes(self):
        request = self.vector("envelope.request")
        self.assertEqual({key: request[key] for key in ["v", "type", "role", "kind", "id", "deadline_ms"]},
                         {"v": 1, "type": 1, "role": 4, "kind": "master.stat", "id": 300, "deadline_ms": 5000})
        self.assertEqual((len(request["cluster"]), len(request["request"][0]), request["request"][1]), (16, 16, 77))
        reply = self.vector("envelope.reply")
        self.assertEqual((reply["type"], reply["id"], reply["code"], reply["text"]), (2, 300, 2, "no file /a/b"))

    def test_bodies(self):
        self.assertEqual(self.vector("master.stat"), {"path": "/a/b"})
        self.assertLessEqual({"cluster", "program", "chunk_size"}, set(self.vector("hello.reply")))
        self.assertLessEqual({"handle", "version", "sizes", "digest", "previous", "asked_ms", "crcs"},
                             set(self.vector("chunk.append")))
        located = self.vector("master.locate_for_read.reply")
        self.assertLessEqual({"size", "chunks", "layout"}, set(located))
        self.assertLessEqual({"index", "handle", "version", "members", "primary", "sealed", "length", "settled"},
                             set(located["layout"][0]))
        self.assertEqual(set(located["layout"][0]["members"][0]), {"server", "control", "data", "rack", "up"})

    def test_events(self):
        self.assertEqual(self.vector("events.short"), {"epoch": 1, "index": 7, "sub": 0, "kind": "file.created"})
        ask = self.vector("events.read")
        self.assertEqual(ask["after"], {"epoch": 1, "index": 905, "sub": 2})
        self.assertEqual(ask["filter"], {
            "path": "/a",
            "kinds": ["chunk."],
            "handle": 0x1234,
            "inode": 99,
            "server": ID,
            "except_mount": 0xabcdef
        })
        events = self.vector("events.list")["events"]
        self.assertEqual([event["kind"] for event in events], ["chunk.sealed", "file.created"])

    def test_every_field_of_the_page_exists(self):
        """What docs/reference/protocol.md writes as `→ kind {field, ...}` are fields of that message."""
        with open(os.path.join(SOURCE, "docs/reference/protocol.md")) as file:
            questions = re.findall(r"→ ([a-z_.]+) \{((?:[^{}]|\{[^{}]*\})*)\}", file.read())
        self.assertGreater(len(questions), 15)
        for kind, fields in questions:
            fields = re.sub(r"\{[^{}]*\}", "", fields)
            names = {field.split(":")[0].strip() for field in " ".join(fields.split()).split(", ") if field}
            vectors = glob.glob(f"{kind}.*hex", root_dir=os.path.join(SOURCE, "tests/bus/golden/v1"))
            requests = [self.vector(name.removesuffix(".hex")) for name in vectors if ".reply" not in name]
            self.assertLessEqual(names, set().union(*requests), kind)

    def test_checksums(self):
        self.assertEqual(crc32c(b"123456789"), 0xe3069283)
        data = os.urandom(300_001)
        self.assertEqual(crc32c(data), crc32c(data[100_000:], crc32c(data[:100_000])))
        self.assertEqual(len(pieces(100_000, bytes(100_000))), 3)
        self.assertEqual(digest([1, 2]), crc32c(b"\1\0\0\0\2\0\0\0"))


if __name__ == "__main__":
    main()
