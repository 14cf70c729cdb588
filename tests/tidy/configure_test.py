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
"""


class Configure(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "scripts/lib", self.root / "scripts/lib", ignore=shutil.ignore_patterns("eslint"))
        shutil.copy(ROOT / "CMakePresets.json", self.root)
        (self.root / "CMakeLists.txt").write_text(PROJECT)
        (self.root / "source.cc").touch()
        self.assertEqual(self.build("-DGFS_TESTS=unit"), ["unit"])
        self.assertEqual(self.build(), ["unit"])

    def build(self, *options, status=0, path=os.environ["PATH"]):
        """Returns the value of GFS_TESTS in each run of CMake."""
        runs = self.root / "runs"
        runs.write_text("")
        done = subprocess.run(["bash", "-c", 'source scripts/lib/common.sh; build "$@" release', "build", *options],
                              cwd=self.root, env={**os.environ, "PATH": path}, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stderr)
        return runs.read_text().split()

    def test_only_a_changed_option_counts(self):
        self.assertEqual(self.build(), [])
        self.assertEqual(self.build("-DGFS_TESTS=system"), ["system"])
        self.assertEqual(self.build("-DGFS_TESTS=system"), [])

    def test_a_changed_source_counts(self):
        (self.root / "cmake").mkdir()
        for name in ("source.cc", "header.h", "cmake/batches.py"):
            with self.subTest(name):
                (self.root / name).touch()
                self.assertEqual(self.build(), ["unit"])
                self.assertEqual(self.build(), [])

    def test_a_source_that_changes_while_cmake_runs_counts(self):
        (self.root / "CMakeLists.txt").write_text(PROJECT + "file(TOUCH ${PROJECT_SOURCE_DIR}/source.cc)\n")
        for _ in range(2):
            self.assertEqual(self.build(), ["unit"])

    def test_a_copy_of_the_checkout_does_not_build_the_original(self):
        copy = Path(self.enterContext(tempfile.TemporaryDirectory())) / "copy"
        self.root = shutil.copytree(self.root, copy)
        self.build(status=1)

    def test_another_cmake_counts_and_an_old_one_is_refused(self):
        wrapper = self.root / "bin/cmake"
        wrapper.parent.mkdir()
        path = f"{wrapper.parent}:{os.environ['PATH']}"
        wrapper.write_text(f'#!/bin/sh\nexec "{shutil.which("cmake")}" "$@"\n')
        wrapper.chmod(0o755)
        self.assertEqual(self.build(path=path), ["unit"])
        wrapper.write_text("#!/bin/sh\necho cmake version 3.25.1\n")
        done = subprocess.run(["bash", "-c", "source scripts/lib/common.sh; install_packages"], cwd=self.root,
                              env={**os.environ, "PATH": path}, capture_output=True, text=True)
        self.assertIn("gfs needs cmake 4.4 or newer", done.stderr)

    def test_missing_build_files_count(self):
        (self.root / "build/release/build.ninja").unlink()
        self.assertEqual(self.build(), ["unit"])

    def test_a_changed_or_missing_cache_counts(self):
        cache = self.root / "build/release/CMakeCache.txt"
        subprocess.run(["cmake", "-DCMAKE_BUILD_TYPE=Debug", cache.parent], capture_output=True, check=True)
        self.build()
        self.assertRegex(cache.read_text(), r"CMAKE_BUILD_TYPE:\w+=Release")
        cache.unlink()
        self.build()
        self.assertTrue(cache.exists())

    def test_an_error_of_cmake_leaves_the_batches_on(self):
        (self.root / "CMakeLists.txt").write_text(PROJECT + "typo()\n")
        for _ in range(2):
            self.assertEqual(self.build(status=1), ["unit"])
        self.assertRegex((self.root / "build/release/CMakeCache.txt").read_text(), r"GFS_BATCHES:\w+=ON")


if __name__ == "__main__":
    unittest.main()
