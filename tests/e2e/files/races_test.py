"""Commands that create a missing name also succeed if another client creates it at the same time."""

import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import Cluster, main  # noqa: E402
from slow_sync import SlowSync  # noqa: E402

NAMES = ["a", "b", "c"]


class Races(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = Cluster(1)
        self.addCleanup(self.cluster.close)
        self.disk = SlowSync(self.cluster.root)
        self.cluster.master.arguments[:0] = self.disk.prefix
        self.cluster.format_and_start()

    def together(self, line: str) -> None:
        self.disk.set(300)  # all clients look for the name before it exists
        with ThreadPoolExecutor(len(NAMES)) as pool:
            list(pool.map(lambda name: self.cluster.cli(*line.format(name).split()), NAMES))

    def test_touch_accepts_a_file_that_has_just_appeared(self) -> None:
        self.together("touch /file")

    def test_copies_merge_into_a_new_directory(self) -> None:
        for name in NAMES:
            Path(self.cluster.root, name, name, name).mkdir(parents=True)
        self.together(f"put -r {self.cluster.root}/{{}}/ /uploaded")
        self.together("cp -r /uploaded/{}/. /copied")
        self.assertEqual(self.cluster.cli("ls", "/copied").stdout.decode().split(), NAMES)


if __name__ == "__main__":
    main()
