"""The check of promise S6 finds a steady leak, and is not misled by a warm-up or by one peak."""

import unittest

import site_test  # noqa: F401; first, because it sets the search paths
from steady_state import check_growth


class Growth(unittest.TestCase):
    def test_only_a_lasting_slope_is_a_leak(self):
        for name, values, leaks in (("a leak of 49 % in a run", [100 + 49 * turn / 20 for turn in range(20)], True),
                                    ("a warm-up", [min(100, 20 * turn) for turn in range(20)], False),
                                    ("a peak at the end", [100] * 19 + [300], False)):
            with self.subTest(name):
                self.assertEqual(len(list(check_growth([{"memory": value} for value in values]))), int(leaks))


if __name__ == "__main__":
    unittest.main()
