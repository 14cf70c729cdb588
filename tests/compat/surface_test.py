"""surface.txt lists the stored formats and the documented interfaces. None of them changes by accident.

  python3 tests/compat/surface_test.py          compares it with the sources
  python3 tests/compat/surface_test.py --add    adds what is new; nothing else is changed
"""

import sys
import unittest

from sources import Sources
from surface import ROOT, add_lines, listed_lines, promised, surface


def from_sources(line):
    return not line.startswith("output ")  # those are output_test.py's


class Surface(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.listed = set(filter(from_sources, listed_lines()))
        sources = Sources(ROOT)
        cls.found = surface(sources)
        cls.promised = promised(ROOT, sources, cls.found)

    def test_nothing_disappears_or_changes(self):
        gone = sorted(self.listed - self.found)
        self.assertFalse(gone, "stored data or users' programs rely on these lines, which the sources no longer have "
                               "(see tests/compat/README.md):\n  " + "\n  ".join(gone))

    def test_new_lines_are_listed(self):
        new = sorted(self.promised - self.listed)
        self.assertFalse(new, "these lines are new; list them with `python3 tests/compat/surface_test.py --add`:\n  " +
                         "\n  ".join(new))


if __name__ == "__main__":
    if sys.argv[1:] == ["--add"]:
        read = Sources(ROOT)
        add_lines(promised(ROOT, read, surface(read)))
    else:
        unittest.main()
