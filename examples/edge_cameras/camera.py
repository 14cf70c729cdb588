"""A camera. It stores clips of about 1 MiB in a directory of its own.

    camera.py MASTER DIRECTORY CLIPS
"""

import os
import sys
import time

import gfs


def main(master: str, directory: str, clips: str) -> None:
    with gfs.Client(master) as client:
        client.mkdir(directory)
        for number in range(int(clips)):
            client.put(f"{directory}/{number}.clip", os.urandom(1_000_000))
            time.sleep(0.1)


if __name__ == "__main__":
    main(*sys.argv[1:])
