"""The scripts configure a build directory again only if its options or the sources have changed."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(empty LANGUAGES NONE)
file(APPEND ${PROJECT_SOURCE_DIR}/runs "${GFS_TESTS}\\n")
if(EXISTS ${PROJECT_SOURCE_DIR}/broken)
  message(FATAL_ERROR "broken")
endif()
"""


class Configure(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "scripts/lib", self.root / "scripts/lib", ignore=shutil.ignore_patterns("eslint"))
        shutil.copy(ROOT / "CMakePresets.json", self.root)
        (self.root / "CMakeLists.txt").write_text(PROJECT)
        (self.root / "source.cc").touch()
        self.assertEqual(self.build("-DGFS_TESTS=none"), ["none"])

    def build(self, *options, status=0):
        """Returns the value of GFS_TESTS in each run of CMake."""
        runs = self.root / "runs"
        runs.write_text("")
        done = subprocess.run(["bash", "-c", 'source scripts/lib/common.sh; build "$@" release', "build", *options],
                              cwd=self.root, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stderr)
        return runs.read_text().split()

    def test_only_a_changed_option_counts(self):
        self.assertEqual(self.build("-DGFS_TESTS=none"), [])
        self.assertEqual(self.build(), ["all"])
        self.assertEqual(self.build(), [])
        self.assertEqual(self.build("-DGFS_TESTS=system"), ["system"])

    def test_a_changed_source_counts(self):
        os.utime(self.root / "source.cc")
        self.assertEqual(self.build("-DGFS_TESTS=none"), ["none"])
        self.assertEqual(self.build("-DGFS_TESTS=none"), [])

    def test_a_failure_is_tried_again(self):
        (self.root / "broken").touch()
        for _ in range(2):
            self.assertEqual(self.build("-DGFS_TESTS=all", status=1), ["all"])


if __name__ == "__main__":
    unittest.main()
