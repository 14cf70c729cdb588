"""The commands in README.md work as printed."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest

import mounts
from harness import SOURCE, main, program, wait_for

DATA = os.path.join(SOURCE, "gfs-data")


class Readme(unittest.TestCase):

    def follow(self, session):
        commands = re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", session, re.M)
        self.assertGreaterEqual(len(commands), 2)
        for command, output in commands:
            done = subprocess.run(command.split("#")[0], shell=True, cwd=SOURCE, capture_output=True, timeout=1800)
            self.assertEqual(done.returncode, 0, f"{command}\n{done.stderr.decode()}")
            self.assertEqual(done.stdout.decode(), output)

    def follow_with_mount(self, session):
        if reason := mounts.why_not():
            self.skipTest(reason)
        try:
            self.follow(session)
        finally:
            mounts.unmount(os.path.join(SOURCE, "build/mnt"), lazy=True)
            opening = [program("gfs-cli"), "--local", DATA, "ls"]
            wait_for("the mount to end", lambda: subprocess.run(opening, capture_output=True).returncode == 0)

    def test_the_printed_commands_work(self):
        with open(os.path.join(SOURCE, "README.md")) as file:
            storing, mounting = re.findall(r"```console\n(.*?)```", file.read(), re.S)
        kept = None
        if os.path.exists(DATA):  # a developer's own cluster
            kept = tempfile.mkdtemp(dir=SOURCE, prefix="build/kept-")
            shutil.move(DATA, kept)
        try:
            self.follow(storing)
            with self.subTest("the mount"):
                self.follow_with_mount(mounting)
        finally:
            shutil.rmtree(DATA, ignore_errors=True)
            if kept:
                shutil.move(os.path.join(kept, "gfs-data"), DATA)
                os.rmdir(kept)


if __name__ == "__main__":
    main()
