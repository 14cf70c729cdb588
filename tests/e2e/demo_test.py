"""`gfs-cli demo` runs three machines, survives the loss of each, and leaves nothing behind."""

import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import tempfile
import unittest
import urllib.request
from pathlib import Path

from harness import SLOW, main, program, wait_for
from shells import Shell
from visitor import Visitor


class Demo(unittest.TestCase):

    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-")))

    def demo(self, *arguments):
        demo = self.enterContext(Shell("demo", *arguments, env=dict(os.environ, TMPDIR=self.work)))
        demo.run("stat /")
        return demo

    def processes(self):
        found = []
        for file in Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                if bytes(self.work) in file.read_bytes():
                    found.append(file)
        return found

    def refused(self, status, reason, *words, script=""):
        done = subprocess.run([program("gfs-cli"), *words], input=script, text=True, capture_output=True,
                              timeout=60 * SLOW)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertIn(reason, done.stderr)

    def test_another_terminal_works_while_any_machine_is_off(self):
        demo = self.demo(self.work / "it's a demo")
        export = re.search(r"export .*", demo.output())[0]
        for name in ("pi1", "pi2", "pi3"):
            demo.run(f"demo stop {name}")
            subprocess.run(f"{export}; echo {name} | gfs-cli put - /{name}", shell=True, check=True, timeout=60 * SLOW,
                           env=dict(os.environ, XDG_STATE_HOME=self.work / name))
            demo.run(f"demo start {name}")
        self.assertIn("unavailable", demo.run("demo stop pi1; demo stop pi2; demo stop pi3; demo start pi2"))
        demo.run("demo start pi3; demo start pi1; demo start pi1")
        self.assertEqual(demo.run("cat /pi1 /pi2 /pi3"), "pi1\npi2\npi3\n")

    def test_the_link_opens_the_page_of_three_machines(self):
        demo = self.demo()
        machines = [json.loads(line)["name"] for line in demo.run("machine ls --json").splitlines()]
        self.assertEqual(machines, ["pi1", "pi2", "pi3"])
        page, token = re.search(r"(http://127\S+)#token=(\S+)", demo.output()).groups()
        request = urllib.request.Request(page + "overview", headers={"Authorization": f"Bearer {token}"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as reply:
            self.assertIn(b"pi2", reply.read())
        self.assertEqual(demo.quit(), 0)

    def test_the_link_to_the_files_is_signed_in(self):
        demo = self.demo()
        demo.run(f"put {__file__} /kept")
        page, key, secret = re.search(r"(http://127\S+)#key=(\w+)&secret=(\w+)", demo.output()).groups()
        demo.run("demo stop pi1")
        self.assertEqual(Visitor(page, (key, secret)).read("/kept"), Path(__file__).read_bytes())

    def test_nothing_is_left_however_it_ends(self):
        self.assertEqual(self.demo().quit(), 0)
        self.assertEqual(self.processes() + os.listdir(self.work), [])
        demos = {signal.SIGKILL: self.demo(), signal.SIGHUP: self.demo()}
        self.assertGreaterEqual(len(self.processes()), 12)
        for number, demo in demos.items():
            demo.process.send_signal(number)
        wait_for("the cleanup", lambda: not self.processes() and not os.listdir(self.work))

    def test_a_directory_keeps_its_data(self):
        with Shell("demo", self.work):  # is killed before its cluster is complete
            wait_for("the first master", (self.work / "pi1/master").exists)
        wait_for("the daemons to end", lambda: not self.processes())
        demo = self.demo(self.work)
        demo.run(f"put {__file__} /kept")
        self.refused(6, "another demo", "demo", self.work)
        self.assertEqual(demo.quit(), 0)
        with socket.create_server(("127.0.0.1", int((self.work / "demo.port").read_text()))):
            self.refused(6, "cannot listen", "demo", self.work)
        self.assertEqual(self.demo(self.work).run("cat /kept"), Path(__file__).read_text())

    def test_mistakes_are_explained(self):
        (self.work / "precious").touch()
        self.refused(9, "not empty", "demo", self.work)
        self.refused(2, "only in the shell", "demo", "stop", "pi1")
        self.refused(2, "inside a shell", "-c", "demo")
        self.refused(2, "--local", "--local", self.work, "demo")
        self.refused(3, "pi1, pi2 and pi3", "demo", script="demo stop pi4\n")
        self.assertEqual(os.listdir(self.work), ["precious"])


if __name__ == "__main__":
    main()
