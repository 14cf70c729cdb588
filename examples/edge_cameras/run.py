#!/usr/bin/env python3
"""Three cameras store clips on three chunkservers, and two workers index them. A chunkserver loses power, and one of
the workers dies with it. Both return later. In the end, the index has exactly one entry for each clip.

    run.py [CLIPS]        of each camera (40); exit code 0: the index is right

Starts real processes on this machine, with the programs in build/release/bin (GFS_BIN), the library of that build, and
the Python package of this source tree. Needs 400 MB of disk for a while.
"""

import json
import os
import signal
import subprocess
import sys
import time
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
PACKAGE = os.path.join(HERE, "../../client_cli/python")
sys.path[:0] = [PACKAGE, os.path.join(HERE, "../../tests/e2e")]
import gfs  # noqa: E402
from harness import BIN, Cluster, wait_for  # noqa: E402

CAMERAS = ["gate", "yard", "roof"]
CLIPS, INDEX = "/cameras", "/index"
Process = subprocess.Popen[bytes]


def run_scenario(cluster: Any, clips: int, processes: list[Process]) -> list[str]:
    """Returns the paths in the index."""
    def start(program: str, *arguments: str) -> Process:
        processes.append(subprocess.Popen([sys.executable, os.path.join(HERE, program), cluster.address, *arguments]))
        return processes[-1]

    def indexed() -> list[str]:
        if not client.exists(INDEX):
            return []
        with client.follow(INDEX, to_end=True) as entries:
            return [json.loads(entry.data)["path"] for entry in entries]

    with gfs.Client(cluster.address) as client:
        client.mkdir(CLIPS)
        workers = [start("indexer.py", CLIPS, INDEX) for _ in range(2)]
        cameras = [start("camera.py", f"{CLIPS}/{name}", str(clips)) for name in CAMERAS]

        wait_for("a third of the clips", lambda: len(indexed()) >= clips, 300)
        print("a third of the clips is indexed: chunkserver-3 and a worker are killed", flush=True)
        cluster.chunkservers[2].kill(signal.SIGKILL)
        workers[0].kill()

        wait_for("two thirds of the clips", lambda: len(indexed()) >= 2 * clips, 300)
        print("two thirds are indexed: both are started again", flush=True)
        cluster.chunkservers[2].start().wait_ready()
        start("indexer.py", CLIPS, INDEX)

        if any(camera.wait(timeout=300) != 0 for camera in cameras):
            sys.exit("a camera failed")
        wait_for("the last clip", lambda: len(indexed()) >= 3 * clips and not client.groups()[0].pending, 300)
        return indexed()


def main() -> None:
    clips = int(sys.argv[1]) if len(sys.argv) > 1 else 40
    os.environ.update(PYTHONPATH=PACKAGE, GFS_LIBRARY=os.path.join(BIN, "../lib/libgfs.so.1"))
    begun = time.monotonic()
    processes: list[Process] = []
    cluster = Cluster(3).format_and_start()
    try:
        paths = run_scenario(cluster, clips, processes)
    finally:
        for process in processes:
            process.kill()
            process.wait()
        cluster.close()
    expected = [f"{CLIPS}/{name}/{number}.clip" for name in CAMERAS for number in range(clips)]
    right = sorted(paths) == sorted(expected)
    print(f"{len(paths)} entries for {len(expected)} clips, {'one for each' if right else 'which is wrong'}, "
          f"{time.monotonic() - begun:.0f} s")
    sys.exit(0 if right else 1)


if __name__ == "__main__":
    main()
