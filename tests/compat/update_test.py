"""A rolling upgrade from a released version while clients work, followed by a rollback, a second upgrade and its
finalization. No operation may fail, and no data may change.

GFS_RELEASED is the folder of the released programs; scripts/campaign --only update builds them.
"""

import hashlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
import harness  # noqa: E402

RELEASED = Path(os.environ.get("GFS_RELEASED", Path(__file__).parents[2] / "build/commits/5ea994c/build/release/bin"))
TODAY = Path(harness.BIN)
PAUSE = 3.0  # seconds of client work between two steps


class Nodes:
    """A master and three chunkservers, each of either release."""

    def __init__(self, root: str) -> None:
        self.root = root
        base = harness.free_ports(50)
        self.master = f"tcp://127.0.0.1:{base}"
        settings = Path(root, "master.toml")
        settings.write_text('repair_after = "30s"\n')
        self.flags = {"master": ["gfs-master", "--listen", self.master, "--config", str(settings)]}
        for number in range(1, 4):
            self.flags[f"chunks{number}"] = ["gfs-chunkserver", "--master", self.master, "--rack", f"r{number}",
                                             "--listen", f"tcp://127.0.0.1:{base + 10 * number}"]
        self.running: dict[str, harness.Daemon] = {}

    def start(self, name: str, programs: Path, *more: str) -> None:
        """Starts a daemon, after stopping its running instance."""
        if name in self.running:
            assert self.running[name].kill(signal.SIGTERM) == 0
        program, *flags = self.flags[name]
        command = [str(programs / program), "--data", f"{self.root}/{name}", *flags, *more]
        self.running[name] = harness.Daemon(name, command, self.root).start().wait_ready()
        harness.wait_for(f"{name} to be up", lambda: self.status()["servers"]["up"] == len(self.running) - 1)

    def status(self) -> dict[str, dict[str, int]]:
        done = self.cli("--json", "status", check=False)
        return json.loads(done.stdout) if done.returncode == 0 else {"servers": {"up": -1}}

    def cli(self, *words: str, programs: Path = TODAY, check: bool = True,
            stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        done = subprocess.run([programs / "gfs-cli", "--master", self.master, *words], input=stdin,
                              capture_output=True, timeout=120)
        if check and done.returncode != 0:
            raise AssertionError(f"{words} of {programs} ended with {done.returncode}: {done.stderr.decode()}")
        return done

    def close(self) -> None:
        for daemon in self.running.values():
            daemon.kill()


class Writer(threading.Thread):
    """Stores files and appends records with the programs of one release, and reads back what it stored."""

    def __init__(self, nodes: Nodes, programs: Path, name: str) -> None:
        super().__init__(daemon=True)
        self.nodes, self.programs, self.label = nodes, programs, name
        self.stored: dict[str, str] = {}
        self.records = 0
        self.failed: list[str] = []
        self.ends = threading.Event()

    def run(self) -> None:
        while not self.ends.is_set():
            try:
                self.step(len(self.stored))
            except AssertionError as error:
                self.failed.append(str(error))

    def step(self, number: int) -> None:
        content = f"{self.label} {number} ".encode() * (1 + number * 997 % 20000)
        path = f"/{self.label}/{number}"
        self.nodes.cli("put", "-", path, programs=self.programs, stdin=content)
        self.stored[path] = hashlib.sha256(content).hexdigest()
        self.nodes.cli("rappend", f"/{self.label}/log", programs=self.programs, stdin=f"{number}\n".encode())
        self.records += 1
        self.check(f"/{self.label}/{number * 7 % (number + 1)}", self.programs)

    def check(self, path: str, programs: Path) -> None:
        got = hashlib.sha256(self.nodes.cli("cat", path, programs=programs).stdout).hexdigest()
        assert got == self.stored[path], f"{path} has changed"


class Update(unittest.TestCase):
    def setUp(self) -> None:
        root = tempfile.TemporaryDirectory(prefix="gfs-update-")
        self.addCleanup(root.cleanup)
        self.nodes = Nodes(root.name)
        self.addCleanup(self.nodes.close)
        self.nodes.start("master", RELEASED, "--format")
        for name in ("chunks1", "chunks2", "chunks3"):
            self.nodes.start(name, RELEASED)

    def replace_all(self, programs: Path, *order: str) -> None:
        for name in order:
            time.sleep(PAUSE)
            self.nodes.start(name, programs)
        time.sleep(PAUSE)

    def test_forward_back_and_forward(self) -> None:
        servers = ("chunks1", "chunks2", "chunks3")
        writers = [Writer(self.nodes, RELEASED, "released"), Writer(self.nodes, TODAY, "today")]
        for writer in writers:
            self.nodes.cli("mkdir", f"/{writer.label}")
            writer.start()
        self.replace_all(TODAY, "master", *servers)
        self.assertTrue(self.nodes.status()["may_go_back"])
        schedule = self.nodes.cli("snapshot", "schedule", "/today", "--every", "1h", "--keep", "2", check=False)
        self.assertIn(b"upgrade finalize", schedule.stderr)
        self.nodes.cli("put", "-r", str(Path(__file__).parent), "/tree")  # still uses the old format
        for _ in range(2):  # so that the old version finds only checkpoints of the new version
            self.nodes.cli("checkpoint", "now")
        self.replace_all(RELEASED, *servers, "master")
        self.replace_all(TODAY, "master", *servers)
        for writer in writers:
            writer.ends.set()
        for writer in writers:
            writer.join(timeout=120)
            print(f"{writer.label}: {len(writer.stored)} files, {writer.records} records, {len(writer.failed)} failed",
                  flush=True)
            self.assertEqual(writer.failed, [])
            for programs in (RELEASED, TODAY):
                records = self.nodes.cli("records", f"/{writer.label}/log", programs=programs).stdout.split()
                self.assertEqual([int(one) for one in records], list(range(writer.records)))
            for path in writer.stored:
                writer.check(path, TODAY)
        self.finish()

    def store_small_files(self, directory: str) -> int:
        """Stores three files with one command each, and returns the number of their chunks."""
        self.nodes.cli("mkdir", directory)
        paths = [f"{directory}/{name}" for name in "abc"]
        for path in paths:
            self.nodes.cli("put", "-", path, stdin=path.encode())
        return len({json.loads(self.nodes.cli("--json", "chunk", "ls", path).stdout)["handle"] for path in paths})

    def check_open_packs(self) -> None:
        self.assertEqual(self.store_small_files("/packed"), 1)
        for path in ("/packed/b", "/packed/a"):
            self.assertEqual(self.nodes.cli("cat", path, programs=RELEASED).stdout, path.encode())
        self.nodes.cli("append", "/packed/c", programs=RELEASED, stdin=b" and more")
        self.assertEqual(self.nodes.cli("cat", "/packed/c").stdout, b"/packed/c and more")

    def finish(self) -> None:
        self.assertEqual(self.store_small_files("/unpacked"), 3)
        self.nodes.cli("upgrade", "finalize")
        self.assertNotIn("may_go_back", self.nodes.status())
        self.nodes.cli("ln", "-s", "/today", "/link")
        self.check_open_packs()
        assert self.nodes.running.pop("master").kill(signal.SIGTERM) == 0
        old = subprocess.run([RELEASED / "gfs-master", "--data", f"{self.nodes.root}/master", "--listen",
                              self.nodes.master], capture_output=True, timeout=60)
        self.assertNotEqual(old.returncode, 0)
        self.assertIn(b"is unknown", old.stderr)


if __name__ == "__main__":
    if not (RELEASED / "gfs-master").exists():
        print(f"skipped: {RELEASED} has no released programs; scripts/campaign --only update builds them")
        sys.exit(77)
    harness.main()
