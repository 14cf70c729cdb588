"""The manual pages contain the --help output of the programs."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
BIN = Path(os.environ.get("GFS_BIN", ROOT / "build/release/bin"))


class Manual(unittest.TestCase):
    pages: Path

    @classmethod
    def setUpClass(cls) -> None:
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.pages = Path(folder.name)
        subprocess.run([sys.executable, ROOT / "scripts/lib/manual.py", BIN, cls.pages], check=True)

    def test_every_flag_and_verb_is_there(self) -> None:
        for page in self.pages.iterdir():
            text = page.read_text(encoding="utf-8").replace("\\-", "-")
            arguments = ["help", "all"] if page.stem == "gfs-cli" else ["--help"]
            said = subprocess.run([BIN / page.stem, *arguments], check=True, capture_output=True, text=True).stdout
            wanted = re.findall(r"--[a-z][a-z-]+|-o [a-z_]+", said) + re.findall(r"^  ([a-z]+)", said, re.M)
            self.assertGreater(len(wanted), 10)
            self.assertEqual([one for one in wanted if one not in text], [], page.name)

    def test_a_command_of_three_words_has_its_help(self) -> None:
        self.assertIn("Example: s3 key add", (self.pages / "gfs-cli.1").read_text(encoding="utf-8"))

    def test_are_well_formed(self) -> None:
        for page in self.pages.iterdir():
            done = subprocess.run(["groff", "-man", "-Tutf8", "-ww", "-z", page], capture_output=True, text=True)
            self.assertEqual(done.stderr, "", page.name)


if __name__ == "__main__":
    unittest.main()
