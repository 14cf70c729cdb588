"""The commands in README.md work as printed."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import mounts
from harness import SOURCE, main
from terminal import Terminal

DATA = os.path.join(SOURCE, "gfs-data")
README = Path(SOURCE, "README.md").read_text()
SESSIONS = re.findall(r"```console\n(.*?)```", README, re.S)
PROMPT = r"(?:\$|gfs demo:/>) "


class Readme(unittest.TestCase):

    def follow(self, session):
        commands = re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", session, re.M)
        self.assertGreaterEqual(len(commands), 2)
        for command, output in commands:
            done = subprocess.run(command.split("#")[0], shell=True, cwd=SOURCE, capture_output=True, timeout=1800)
            self.assertEqual(done.returncode, 0, f"{command}\n{done.stderr.decode()}")
            self.assertEqual(done.stdout.decode(), output)

    def terminal(self, directory, home):
        terminal = Terminal(directory, dict(os.environ, HOME=home))
        self.addCleanup(terminal.close)
        return terminal

    def type_session(self, terminal, session):
        """The printed lines must appear in their order. "..." stands for omitted text."""
        for command, output in re.findall(rf"^{PROMPT}((?:.*\\\n)*.*)\n((?:(?!{PROMPT}).*\n)*)", session, re.M):
            terminal.type(command + "\n")
            for line in output.splitlines():
                pattern = " +".join(map(re.escape, line.removesuffix("...").split()))
                pattern = re.sub("leader|follower", "(leader|follower)", pattern)  # either can win the election
                pattern = r"^(\$ )?" + pattern + ("" if line.endswith("...") else "$")
                terminal.expect(pattern, 800 if "/run" in command else 60)
            if not re.search("consume|worker|&$", command):
                terminal.expect(f"^(> )?{PROMPT}")
            self.assertNotIn("  try: ", terminal.text)

    def interrupt(self, terminal):
        terminal.type("\x03")
        terminal.expect(r"\$ ")

    def test_the_demo_works_in_two_terminals(self):
        if reason := mounts.why_not():
            self.skipTest(reason)
        starting, working, failing, python, s3, _ = SESSIONS
        home = self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-"))
        self.addCleanup(mounts.unmount, f"{home}/gfs-mnt", lazy=True)
        first, second = self.terminal(SOURCE, os.path.expanduser("~")), self.terminal(home, home)
        self.type_session(first, starting)
        self.type_session(second, working.replace("export GFS_KEY=...", re.search("export .*", first.text)[0]))
        self.type_session(first, failing)
        second.expect(re.search("then prints `(.*?)`", README)[1])
        self.interrupt(second)
        Path(home, "worker.py").write_text(re.search(r"```python\n(.*?)```", README, re.S)[1])
        self.type_session(second, python)
        self.interrupt(second)
        self.type_session(second, s3)
        for terminal, command in ((second, re.search("finish, run `(.*?)`", README)[1]), (first, "quit")):
            self.type_session(terminal, f"$ {command}\n$ echo $?\n0\n")

    def test_the_local_cluster_works(self):
        kept = None
        if os.path.exists(DATA):  # a developer's own cluster
            kept = tempfile.mkdtemp(dir=SOURCE, prefix="build/kept-")
            shutil.move(DATA, kept)
        try:
            self.follow(SESSIONS[-1])
        finally:
            shutil.rmtree(DATA, ignore_errors=True)
            if kept:
                shutil.move(os.path.join(kept, "gfs-data"), DATA)
                os.rmdir(kept)


if __name__ == "__main__":
    main()
