#!/usr/bin/env python3
"""Measures the peak memory and the time of `put -r`, `get -r --update` and `mirror` for large trees of tiny files.

Usage: large_tree_bench.py [THOUSANDS_OF_FILES...]    The default is 100 and 1000, which needs about 5 GB in $TMPDIR.
"""

import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import Cluster  # noqa: E402


def make_tree(top: Path, directories: int) -> None:
    first = top / "0"
    first.mkdir(parents=True)
    for number in range(1000):
        (first / f"picture-{number}.jpg").write_text(f"{number}\n")
    for number in range(1, directories):
        subprocess.run(["cp", "-al", first, top / str(number)], check=True)


def measure(command: list[str]) -> str:
    started = time.monotonic()
    _, status, usage = os.wait4(os.posix_spawn(command[0], command, os.environ), 0)
    if status != 0:
        sys.exit(f"failed: {command}")
    return f"{usage.ru_maxrss / 1024:.0f} MiB\t{time.monotonic() - started:.1f} s"


def main() -> None:
    cluster, centre = Cluster(masters=3, keys=True), Cluster(chunkservers=1, keys=True)

    def report(step: str, *arguments: str) -> None:
        print(f"{thousands},000 files\t{step}\t{measure(cluster.command('--quiet', *arguments))}", flush=True)

    try:
        cluster.format_and_start()
        centre.format_and_start()
        for thousands in sys.argv[1:] or ["100", "1000"]:
            tree, source, copy = f"/{thousands}", f"{cluster.root}/source-{thousands}", f"{cluster.root}/copy"
            make_tree(Path(source), int(thousands))
            report("put -r", "put", "-r", source, tree)
            for step in ("get -r --update", "again, no changes"):
                report(step, "get", "-r", "--update", tree, copy)
            shutil.rmtree(copy)
            for kind, target, to in (("cluster", tree, centre.key), ("disk", copy, "local")):
                mirror = ["mirror", tree, target, "--to", to, "--name", f"{kind}-{thousands}", "--once"]
                report(f"mirror to a {kind}", *mirror)
                cluster.cli("cursor", "rm", f"mirror:{kind}-{thousands}")  # makes the next run compare both trees
                report("again, no changes", *mirror)
            shutil.rmtree(copy)
    finally:
        cluster.close()
        centre.close()


if __name__ == "__main__":
    main()
