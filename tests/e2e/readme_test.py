"""The commands in README.md work as printed."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest

from harness import SOURCE, main


class Readme(unittest.TestCase):

    def test_the_printed_commands_work(self):
        with open(os.path.join(SOURCE, "README.md")) as file:
            session = re.search(r"```console\n(.*?)```", file.read(), re.S)[1]
        commands = re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", session, re.M)
        self.assertGreaterEqual(len(commands), 2, "README.md shows how to put a file and read it back")
        data = os.path.join(SOURCE, "gfs-data")
        kept = None
        if os.path.exists(data):  # a developer's own cluster
            kept = tempfile.mkdtemp(dir=SOURCE, prefix="build/kept-")
            shutil.move(data, kept)
        try:
            for command, output in commands:
                done = subprocess.run(command.split("#")[0], shell=True, cwd=SOURCE, capture_output=True, timeout=1800)
                self.assertEqual(done.returncode, 0, f"{command}\n{done.stderr.decode()}")
                self.assertEqual(done.stdout.decode(), output)
        finally:
            shutil.rmtree(data, ignore_errors=True)
            if kept:
                shutil.move(os.path.join(kept, "gfs-data"), data)
                os.rmdir(kept)


if __name__ == "__main__":
    main()
