"""The phases and the summary of scripts/test, with the real ctest: no failure and no skip goes unnoticed."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LIB = Path(__file__).parents[2] / "scripts/lib"
CASES = "import unittest\nclass A(unittest.TestCase):\n  {}\n  def test_b(self): pass\nunittest.main(verbosity={})"
GTEST = """[ RUN      ] A.B
a_test.cc:3: Skipped
no disk
[  SKIPPED ] A.B (0 ms)
[  SKIPPED ] 1 test, listed below:"""
SKIPS = {
    "a script": "print('skipped: no disk'); raise SystemExit(77)",
    "a case": CASES.format("def test_a(self): self.skipTest('no disk')", 2),
    "a case that prints": CASES.format("def test_a(self): print('hello'); self.skipTest('no disk')", 2),
    "a subtest": CASES.format("def test_a(self):\n    with self.subTest('x'): self.skipTest('no disk')", 2),
    "a class": CASES.format("@classmethod\n  def setUpClass(cls): raise unittest.SkipTest('no disk')", 2),
    "a unit test": f"print({GTEST!r})",
}


class Summary(unittest.TestCase):
    def summarize(self, script, status, allowed="", program=sys.executable, build="true"):
        with tempfile.TemporaryDirectory() as top:
            Path(top, "script.py").write_text(script)
            Path(top, "allowed").write_text(allowed)
            Path(top, "CTestTestfile.cmake").write_text(
                f"add_test(one {program} -u script.py)\nset_tests_properties(one PROPERTIES SKIP_RETURN_CODE 77)\n"
                "add_test(two /bin/true)\nadd_test(three /bin/false)\nadd_test(four_share_1 /bin/false)\n"
                "set_tests_properties(three four_share_1 PROPERTIES LABELS processes)\n")
            run = f"""set -euo pipefail; source "{LIB}/phases.sh"; begin_phases report
                build() {{ {build}; }}; background_phase build build
                ctest --show-only=json-v1 >report/tests.json
                phase tests ctest --quiet --tests-regex 'one|two' --output-junit report/tests.xml; wait
                "{sys.executable}" "{LIB}/summary.py" report --elapsed 1 --allowed-skips allowed"""
            done = subprocess.run(["bash", "-c", run], cwd=top, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def test_a_clean_run_passes(self):
        self.assertIn("PASSED: 2 tests passed, 0 failed, 0 skipped", self.summarize("", 0))

    def test_the_tests_that_did_not_run_are_counted(self):
        self.assertIn("left_out)\n  1 tests with processes\n  1 shares of long series", self.summarize("", 0))

    def test_each_kind_of_skip_is_listed_and_must_be_allowed(self):
        for name, script in SKIPS.items():
            with self.subTest(name):
                self.assertIn(": no disk\n", self.summarize(script, 0, allowed="no disk\n"))
                self.assertIn("not in allowed", self.summarize(script, 1, allowed="no network\n"))

    def test_a_skip_without_a_reason_fails(self):
        quiet = CASES.format("def test_a(self): self.skipTest('no disk')", 1)
        self.assertIn("no reason", self.summarize(quiet, 1, allowed="no disk\n"))

    def test_a_script_without_cases_fails(self):
        self.assertIn("it ran no test case", self.summarize("import unittest; unittest.main()", 1))

    def test_a_failure_or_a_missing_program_fails(self):
        self.assertIn("test: one", self.summarize("raise SystemExit(1)", 1))
        self.assertIn("test: one", self.summarize("", 1, program="./missing"))

    def test_any_failed_command_fails_its_phase(self):
        for build in ("false; true", "exit 1", "kill -9 $BASHPID"):
            self.assertIn("phase: build", self.summarize("", 1, build=build))


if __name__ == "__main__":
    unittest.main()
