#!/usr/bin/env python3
"""Holds tests/failure_catalogue.md to the tests: each code that a test's name carries (I07, M11) has one row
there, and each row has a test.

Usage: catalogue.py ROOT
"""

import pathlib
import re
import sys
from collections import Counter

CATALOGUE = "tests/failure_catalogue.md"
# Names of tests, and of rows in their tables: "I07: an append that reached only some members".
NAME = re.compile(r'\bTEST(?:_F|_P)?\(\w+,\s*(\w+)\)|\bdef test_(\w+)|"([A-Z]\d{1,2}): ')
CODES = re.compile(r"(?:[A-Z]\d{1,2}_?)+(?![a-z0-9])")
ROW = re.compile(r"^\| *([A-Z]\d{1,2}) *\|", re.M)


def codes_of(name: str) -> list[str]:
    """Those at the front of a test's name: E4M10DyingAtAnyStep, E1_E2_LostReplies."""
    front = CODES.match(name)
    return re.findall(r"[A-Z]\d{1,2}", front.group()) if front else []


def check_catalogue(root: pathlib.Path) -> list[str]:
    """One line for each code that stands on one side only."""
    tested: dict[str, str] = {}
    for path in sorted([*root.glob("tests/**/*.cc"), *root.glob("tests/**/*.py")]):
        if path.relative_to(root).parts[1] in ("tidy", "compat"):
            continue
        for match in NAME.finditer(path.read_text(encoding="utf-8")):
            for code in codes_of(next(filter(None, match.groups()))):
                tested.setdefault(code, f"{path.relative_to(root)}: {match.group()}")
    rows = Counter(ROW.findall((root / CATALOGUE).read_text(encoding="utf-8")))
    problems = [f"{CATALOGUE} has no row {code}, but a test: {where}" for code, where in tested.items()
                if code not in rows]
    problems += [f"{CATALOGUE}: no test's name begins with {code}" for code in rows if code not in tested]
    problems += [f"{CATALOGUE}: {code} has {count} rows" for code, count in rows.items() if count > 1]
    return sorted(problems)


def main() -> int:
    problems = check_catalogue(pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else "."))
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
