"""Every deliberate bug in the product is enabled somewhere: by the simulator's list or by a unit test."""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]


def sources(*directories):
    return [file.read_text() for name in directories for file in (ROOT / name).rglob("*")
            if file.suffix in (".cc", ".h")]


class Mutants(unittest.TestCase):
    def test_each_mutant_has_a_test(self):
        product = "".join(sources("base", "bus", "gossip", "master", "chunkserver", "client_cli"))
        mutants = set(re.findall(r'MUTANT\("(\w+)"\)', product))
        self.assertIn("skip_log_sync", mutants)
        tests = (ROOT / "tests/sim/mutants.cc").read_text()
        tests += "".join(text for text in sources("tests") if "ScopedMutant" in text)
        rare = set(re.findall(r"^\w+", (ROOT / "tests/rare_mutants.txt").read_text(), re.M))
        self.assertEqual(mutants - rare - set(re.findall(r'"(\w+)"', tests)), set())


if __name__ == "__main__":
    unittest.main()
