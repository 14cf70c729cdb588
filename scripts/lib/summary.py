"""Prints the summary of scripts/test, and exits with status 1 unless the run has passed.

The report directory has the file `phases` (see phases.sh), one JUnit file from each run of ctest, and `tests.json`,
in which ctest lists all tests of the release build.
"""

import argparse
import json
import re
import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

SLOWEST = 20
NO_REASON = "no reason was printed"
KINDS = {"campaign": "tests that only scripts/campaign runs", "processes": "tests with processes", "unit": "unit tests"}
SHARE = re.compile(r"^Shares/|_share_\d$")
UNITTEST_SKIP = re.compile(r"""(?:^| \.\.\. )skipped (['"])(.*)\1$""", re.M)
UNITTEST_NAME = re.compile(r"^ *\w+ \((?:__main__\.)?([\w.]+)\)", re.M)
UNITTEST_SKIP_COUNT = re.compile(r"^(?:OK|FAILED) \(.*\bskipped=(\d+)", re.M)
GTEST_CASE = re.compile(r"^\[ RUN      \] (\S+)\n(.*?)\[ +(OK|SKIPPED|FAILED) +\] \1.*? \((\d+) ms\)$", re.M | re.S)


class Phase(NamedTuple):
    name: str
    passed: bool
    elapsed: int
    cpu: int


class Skip(NamedTuple):
    test: str
    reason: str


@dataclass
class Test:
    """One entry of ctest, which may run many test cases."""

    name: str
    result: str  # passed, failed or skipped
    seconds: float
    output: str

    def skips(self) -> list[Skip]:
        found = self.gtest_skips() + self.unittest_skips()
        if self.result == "skipped" and not found:
            last_line = self.output.strip().rpartition("\n")[2]
            found.append(Skip(self.name, last_line.removeprefix("skipped: ") or NO_REASON))
        return found

    def gtest_skips(self) -> list[Skip]:
        found = [Skip(name, text.rpartition(": Skipped\n")[2].strip() or NO_REASON)
                 for name, text, result, _ in GTEST_CASE.findall(self.output) if result == "SKIPPED"]
        counted = sum(map(int, re.findall(r"^\[  SKIPPED \] (\d+) test", self.output, re.M)))
        found += [Skip(self.name, NO_REASON)] * (counted - len(found))
        if re.search(r"YOU HAVE \d+ DISABLED TEST", self.output):
            found.append(Skip(self.name, "it has disabled tests"))
        return found

    def unittest_skips(self) -> list[Skip]:
        found = []
        for skip in UNITTEST_SKIP.finditer(self.output):
            # The skip of a whole class or module is printed without a name.
            names = UNITTEST_NAME.findall(self.output, 0, skip.start()) if skip[0].startswith(" ") else []
            found.append(Skip(" ".join([self.name, *names[-1:]]), skip[2]))
        counted = sum(map(int, UNITTEST_SKIP_COUNT.findall(self.output)))
        found += [Skip(self.name, NO_REASON)] * (counted - len(found))
        if not found and re.search(r"^Ran 0 tests ", self.output, re.M):
            found.append(Skip(self.name, "it ran no test case"))
        return found

    def times(self) -> list[tuple[float, str]]:
        cases = [(int(milliseconds) / 1000, name) for name, _, _, milliseconds in GTEST_CASE.findall(self.output)]
        return cases or [(self.seconds, self.name)]


def read_phases(report: Path) -> list[Phase]:
    phases = {}
    for line in (report / "phases").read_text(encoding="utf-8").splitlines():
        name, status, elapsed, user, system = line.split("\t")
        phases[name] = Phase(name, status == "0", int(elapsed), int(user) + int(system))
    return list(phases.values())


def result_of(case: ElementTree.Element) -> str:
    """ctest also reports a test as skipped if its program is missing. That is a failure."""
    skipped = case.find("skipped")
    if case.get("status") == "disabled" or (skipped is not None and skipped.get("message", "").startswith("SKIP_")):
        return "skipped"
    return "passed" if case.get("status") == "run" else "failed"


def read_tests(report: Path) -> list[Test]:
    return [Test(case.attrib["name"], result_of(case), float(case.attrib["time"]), case.findtext("system-out", ""))
            for file in sorted(report.glob("*.xml")) for case in ElementTree.parse(file).iter("testcase")]


def left_out(report: Path, tests: list[Test]) -> list[str]:
    """Counts the tests that have not run by their kind, and writes their names to the file `left_out`."""
    listing = report / "tests.json"
    if not listing.exists():
        return []
    ran = {test.name for test in tests}
    labels = {test["name"]: [label for entry in test.get("properties", []) if entry["name"] == "LABELS"
                             for label in entry["value"]]
              for test in json.loads(listing.read_text(encoding="utf-8"))["tests"] if test["name"] not in ran}
    (report / "left_out").write_text("".join(f"{name}\n" for name in labels), encoding="utf-8")
    kinds = Counter(kind_of(name, labels[name]) for name in labels)
    return [f"{count} {kind}" for kind, count in kinds.most_common()]


def kind_of(name: str, labels: list[str]) -> str:
    if SHARE.search(name):
        return "shares of long series of seeds and matrices"
    return next((kind for label, kind in KINDS.items() if label in labels), "other tests")


def duration(seconds: int) -> str:
    return f"{seconds // 60}:{seconds % 60:02}"


def print_phases(phases: list[Phase], elapsed: int) -> None:
    print(f"\n{'Phase':<30}{'elapsed':>8}{'CPU':>8}")
    total = Phase("total (phases overlap)", True, elapsed, sum(phase.cpu for phase in phases))
    for phase in [*phases, total]:
        mark = "" if phase.passed else "  FAILED"
        print(f"  {phase.name:<28}{duration(phase.elapsed):>8}{duration(phase.cpu):>8}{mark}")


def print_list(title: str, lines: list[str]) -> None:
    if lines:
        print(f"\n{title}", *lines, sep="\n  ")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("report", type=Path)
    parser.add_argument("--elapsed", type=int, required=True, help="the seconds that the whole run took")
    parser.add_argument("--allowed-skips", type=Path, help="fail on a skip whose reason is not a line of this file")
    parser.add_argument("--left-out", action="append", default=[], help="another line for the list of what did not run")
    options = parser.parse_args()
    phases, tests = read_phases(options.report), read_tests(options.report)
    skips = [skip for test in tests for skip in test.skips()]

    failures = [f"phase: {phase.name}" for phase in phases if not phase.passed]
    failures += [f"test: {test.name}" for test in tests if test.result == "failed"]
    if options.allowed_skips:
        allowed = options.allowed_skips.read_text(encoding="utf-8").splitlines()
        failures += [f"skipped for a reason that is not in {options.allowed_skips}: {skip.test}"
                     for skip in skips if skip.reason not in allowed]
    if not failures and all(test.result == "skipped" for test in tests):
        failures.append("no test has run")

    slowest = sorted((time for test in tests for time in test.times()), reverse=True)[:SLOWEST]
    print_list("Slowest tests", [f"{seconds:6.1f} s  {name}" for seconds, name in slowest])
    print_phases(phases, options.elapsed)
    print_list(f"Left out (the names are in {options.report / 'left_out'})",
               left_out(options.report, tests) + options.left_out)
    print_list("Skipped", [f"{skip.test}: {skip.reason}" for skip in skips])
    print_list("Failed", failures)
    results = [test.result for test in tests]
    print(f"\n{'FAILED' if failures else 'PASSED'}: {results.count('passed')} tests passed, "
          f"{results.count('failed')} failed, {len(skips)} skipped")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
