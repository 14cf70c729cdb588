"""The examples in the manual of the last release still work with the programs in GFS_BIN.

The manual comes from git. The tests that follow the current manual are imported and follow the released one instead.
`Guides` adds the examples that need nothing but a few files. scripts/campaign --only guides runs this test.
"""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
ROOT = Path(__file__).resolve().parents[2]
RELEASED = tempfile.TemporaryDirectory(prefix="gfs-released-")
os.environ["GFS_SOURCE"] = RELEASED.name  # the harness reads it when it is imported
import manual  # noqa: E402
import mounts  # noqa: E402
from event_commands_test import Webhook  # noqa: E402
from harness import BIN, ClusterTest, main  # noqa: E402
from mounted.commands_test import Commands  # noqa: E402
from protecting_data_test import ProtectingData  # noqa: E402


class Guides(ClusterTest):
    masters = 1

    def run_script(self, script):
        environment = dict(manual.environment(self.cluster), PYTHONPATH=str(ROOT / "client_cli/python"),
                           GFS_LIBRARY=str(Path(BIN).resolve().parent / "lib/libgfs.so.1"))
        done = subprocess.run(["sh", "-ex", "-c", script], cwd=self.work, env=environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def follow(self, page, heading):
        script = "".join(manual.blocks(f"guide/{page}", heading))
        self.assertTrue(script, f"{heading} has no commands")
        return self.run_script(script.replace("tcp://127.0.0.1:7500", self.cluster.address))

    def test_files(self):
        self.run_script("echo budget | tee report.pdf > notes.txt; gfs-cli mkdir -p /docs/drafts\n"
                        "gfs-cli put notes.txt /docs/notes")
        self.follow("files.md", "Files")
        self.run_script("cmp report.pdf docs-back/report.pdf")

    def test_repeated_copies_keep_their_destination(self):
        for day in (1, 2):
            self.run_script(f"mkdir -p photos; echo {day} | tee photos/{day}.jpg >> photos/index")
            self.follow("files.md", "Copying directory trees")
            self.run_script("diff -r photos photos-back")

    def test_records(self):
        self.run_script("printf 'one\\ntwo\\n' > lines.txt")
        self.assertIn("one\ntwo\n", self.follow("records.md", "Records: appending, following and retention"))

    def test_snapshots(self):
        self.run_script("gfs-cli mkdir /logs; echo line | gfs-cli put - /logs/app.log\n"
                        "gfs-cli snapshot create /logs tuesday")
        self.follow("snapshots.md", "Snapshots")
        self.follow("snapshots.md", "Schedules")
        self.run_script("gfs-cli snapshot create /logs monday; gfs-cli rm /logs/app.log")
        self.follow("snapshots.md", "Roll back to a snapshot")
        self.assertEqual(self.run_script("gfs-cli cat /app.log /logs/app.log"), "line\nline\n")

    def test_policies(self):
        self.run_script("gfs-cli mkdir -p /metrics /home/ann /logs/2025")
        self.follow("trash_and_policies.md", "Directory policies")

    def test_python_programs(self):
        for page, line in (("programs.md", "work on picture 2\n"), ("python.md", "order 2\n")):
            source, = re.findall(r"```python\n(.*?)```", Path(RELEASED.name, "docs/guide", page).read_text(), re.S)
            Path(self.work, "program.py").write_text(source)
            self.assertIn(line, self.run_script(f"{sys.executable} program.py"))


def load_tests(loader, *_):
    return unittest.TestSuite([*map(loader.loadTestsFromTestCase, (Guides, ProtectingData, Webhook)),
                               Commands("test_the_commands_of_the_guide_work")])


if __name__ == "__main__":
    with RELEASED:
        mounts.exit_if_impossible()
        release = (ROOT / "scripts/lib/releases").read_text().split()[-1]
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", release, "docs"])
        subprocess.run(["tar", "-x", "-C", RELEASED.name], input=archive, check=True)
        main()
