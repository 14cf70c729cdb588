"""Packed files behave like ordinary files.

A seeded sequence of commands runs on two equal trees, one packed and one not. Everything that a user can observe must
be equal after each round, after the packs have been compacted, and after a restore. GFS_E2E_SEED sets the seed.
"""

import json
import os
import random
import shutil
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import ClusterTest, main, wait_for  # noqa: E402

SIDES = ("packed", "single")
FILES = 40
# These identify a file or chunk, or record when a command ran.
IDENTIFIERS = {"inode", "handle", "version", "primary", "req", "item", "mtime_ms", "mtime_ns", "removed_ms", "until_ms"}


def observable(value):
    if isinstance(value, dict):
        return {key: len(one) if key == "members" else observable(one) for key, one in value.items()
                if key not in IDENTIFIERS}
    return value


class Packs(ClusterTest):
    master_settings = 'collect_after = "1s"\n'
    chunkserver_settings = 'quarantine_time = "1s"\n'

    def setUp(self):
        super().setUp()
        self.rng = random.Random(int(os.environ.get("GFS_E2E_SEED", "1")))
        tree = Path(self.work, "tree")
        tree.mkdir()
        self.contents = {f"f{i:02}": self.rng.randbytes(50_000 if i % 2 else self.rng.randrange(1, 200))
                         for i in range(FILES)}
        for name, content in self.contents.items():
            (tree / name).write_bytes(content)
        self.store_packed(tree)
        self.cluster.cli("put", "-r", "--rep", "3", str(tree), "/single")  # --rep stores the files one by one
        self.assertEqual(len(self.handles("packed", self.contents)), 2)
        self.assertEqual(len(self.handles("single", self.contents)), FILES)

    def store_packed(self, tree):
        """Half of the files get a pack of their own, and the others arrive one by one."""
        names = sorted(self.contents)
        half = shutil.copytree(tree, f"{tree}-half", ignore=lambda *_: names[FILES // 2:])
        self.cluster.cli("put", "-r", half, "/packed")
        for name in names[FILES // 2:]:
            self.cluster.cli("put", str(tree / name), "/packed")

    def handles(self, side, names):
        return {self.cluster.json("chunk", "ls", f"/{side}/{name}")[0]["handle"] for name in names}

    def results(self, line, stdin=None):
        """Runs a command for each side, whose name replaces @."""
        results = []
        for side in SIDES:
            done = self.cluster.cli("--json", *line.replace("@", side).split(), check=False, stdin=stdin)
            output = done.stdout.replace(side.encode(), b"@")
            if not line.startswith("cat"):
                output = [observable(json.loads(row)) for row in output.splitlines()]
            results.append((done.returncode, output))
        return results

    def both(self, line, stdin=None):
        packed, plain = self.results(line, stdin)
        self.assertEqual(packed, plain, line)

    def change(self, name):
        path = f"/@/{name}"
        self.both(self.rng.choice([
            f"append {path}", f"truncate {path} {self.rng.randrange(300)}", f"setrep {self.rng.choice([2, 3])} {path}",
            f"setpolicy {path} --ack primary", f"setpolicy {path} --keep 1d", f"chmod 600 {path}", f"rm {path}",
            f"cp {path} {path}-copy", f"mv {path} {path}-moved", f"snapshot create {path} {path}-clone"
        ]), stdin=b"appended")

    def compare(self, names):
        for name in names:
            for command in ("cat", "stat", "getpolicy", "checksum"):
                self.both(f"{command} /@/{name}")
        for line in ("du /@", "find /@", "trash ls /@", "snapshot diff @ /@"):
            self.both(line)

    def compare_replicas(self, name):
        def equal():
            packed, plain = self.results(f"chunk ls /@/{name}")
            return packed == plain

        wait_for(f"equal replicas of {name}", equal, 60)

    def test_packed_and_unpacked_files_cannot_be_told_apart(self):
        names = sorted(self.contents)
        small, large = names[0::2], names[1::2]
        untouched, reduced, changed = small[:6], small[6], small[7:]
        self.both(f"setrep 2 /@/{reduced}")
        self.compare_replicas(reduced)
        self.compare_replicas(untouched[0])
        self.both("snapshot create /@ @")
        for _ in range(20):
            self.change(self.rng.choice(changed))
        self.compare(small)
        self.cluster.cli("backup", f"{self.work}/backup")

        # Only the small files remain, so they move to a new pack.
        old = self.handles("packed", untouched)
        self.both("rm --now " + " ".join(f"/@/{name}" for name in large))
        self.both("snapshot rm @")
        self.both("snapshot create /@ @")
        wait_for("compaction", lambda: old.isdisjoint(self.handles("packed", untouched)), 60)
        self.assertEqual(len(self.handles("packed", untouched)), 1)
        self.compare(small)

        for master in self.cluster.masters:
            master.kill()
        restored = self.cluster.new_master("restored")
        restored.start(["--restore", f"{self.work}/backup", "--master-is-off"]).wait_ready()
        self.cluster.address = restored.address
        self.cluster.wait_up(3)
        self.compare(small)
        for name in untouched:
            self.assertEqual(self.cluster.cli("cat", f"/packed/{name}").stdout, self.contents[name])


if __name__ == "__main__":
    main()
