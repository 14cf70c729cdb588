"""scripts/lib/clang_tidy.py finds planted mistakes in a small repository, with the project's own checks."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
MISTAKE = "static inline int same(int a) { return a == a; }\n"


class ClangTidy(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(ROOT / ".clang-tidy", self.top)
        self.git("init", "--quiet")
        self.write("base/old.h", "// This header is older than the linters.\n" * 5 + MISTAKE)
        self.commit("exempt")
        self.write("base/released.h", "using Number = int;\n")
        self.commit("release")

    def git(self, *arguments):
        clean = {"PATH": os.environ["PATH"]}
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *arguments], cwd=self.top,
                       env=clean, check=True)

    def commit(self, tag):
        self.git("add", ".")
        self.git("commit", "--quiet", "--message", tag)
        self.git("tag", tag)

    def write(self, name, text):
        (self.top / name).parent.mkdir(exist_ok=True)
        (self.top / name).write_text(text)

    def lint(self, status, since="release"):
        done = subprocess.run([sys.executable, "-B", ROOT / "scripts/lib/clang_tidy.py", "--since", since, "--exempt",
                               "exempt"], cwd=self.top, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              env={"PATH": os.environ["PATH"], "XDG_CACHE_HOME": self.top / ".git/cache"})
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_a_mistake_fails_in_each_kind_of_file(self):
        for name in ("base/new.h", "base/new.hpp", "base/new.cc", "tests/a_test.cc", "tests/a.c", "base/released.h"):
            with self.subTest(name):
                self.write(name, MISTAKE)
                self.assertRegex(self.lint(1), f"{name}:1:.*misc-redundant-expression")
                self.commit(name)
                self.lint(1)
                self.write(name, "")

    def test_old_files_are_exempt_also_after_a_move(self):
        self.git("mv", "base/old.h", "base/moved.h")
        self.write("base/new.cc", '#include "base/moved.h"\n')
        self.assertIn("1 files", self.lint(0))

    def test_a_result_is_cached_until_a_header_changes(self):
        self.write("base/new.cc", '#include "base/released.h"\nNumber half(int a) { return a / 2; }\n')
        self.assertIn("0 cached", self.lint(0))
        self.assertIn("1 cached", self.lint(0))
        self.write("base/released.h", "using Number = double;\n")
        self.assertRegex(self.lint(1), "new.cc:2:.*bugprone-integer-division")

    def test_the_batches_do_not_depend_on_the_cache(self):
        self.write("base/one.h", "int one();\n")
        self.lint(0)
        self.write("base/two.h", "int two();\n")
        self.assertIn("2 checked in 1 batches", self.lint(0))

    def test_files_that_clash_are_checked_apart(self):
        for name in ("base/one.cc", "base/two.cc"):
            self.write(name, "static int counter = 0;\n")
        self.lint(0)
        self.write("base/two.cc", "this does not compile\n")
        self.lint(1)

    def test_a_missing_commit_is_an_error(self):
        self.assertIn("git fetch --unshallow", self.lint(1, since="0123abcd"))

    def test_an_unknown_check_is_an_error(self):
        self.write(".clang-tidy", "Checks: bugprone-misspelled\n")
        self.assertIn("bugprone-misspelled", self.lint(1))


if __name__ == "__main__":
    unittest.main()
