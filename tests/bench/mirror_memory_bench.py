#!/usr/bin/env python3
"""Measures the peak memory and the time of the first `mirror --once` of a large tree to a local directory.

Usage: mirror_memory_bench.py [THOUSANDS_OF_FILES...]    The default is 100 and 1000, which needs about 5 GB in $TMPDIR.

This is a short form of large_tree_bench.py. The source has one master and one chunkserver, and its tree is cloned.
"""

import os
import sys
from pathlib import Path

from large_tree_bench import measure
from snapshot_bench import make_tree

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import Cluster  # noqa: E402


def main() -> None:
    for thousands in sys.argv[1:] or ["100", "1000"]:
        cluster = Cluster(chunkservers=1)
        try:
            cluster.format_and_start()
            make_tree(cluster, int(thousands))
            copy = f"{cluster.root}/copy"
            result = measure(cluster.command("--quiet", "mirror", "/tree", copy, "--to", "local", "--once"))
            print(f"{sum(len(files) for _, _, files in os.walk(copy)):,} files\t{result}", flush=True)
        finally:
            cluster.close()


if __name__ == "__main__":
    main()
