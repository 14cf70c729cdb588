#!/usr/bin/env python3
"""Follows every record file below a directory, and prints each record as a line of JSON right after it was appended.

    follow_logs.py --master tcp://127.0.0.1:7500 /logs

One subscription serves any number of files, including those that appear later. A renamed file continues where it was.
Needs the Python package gfs (docs/guide/python.md).
"""

import argparse
import contextlib
import json
import sys

import gfs

KINDS = ["file.grown", "file.truncated", "file.renamed", "dir.renamed", "file.restored", "dir.restored"]


def catch_up(client: gfs.Client, path: str, offsets: dict[int, int]) -> None:
    """Print the records at or below `path` that have not been printed yet. `offsets` is indexed by inode."""
    # If the file was renamed or replaced meanwhile, a later event has its new path.
    with contextlib.suppress(FileNotFoundError):
        found = client.stat(path)
        if found.is_dir():
            for entry in client.scandir(path):
                catch_up(client, entry.path, offsets)
        elif found.is_file() and found.size > offsets.get(found.inode, 0):
            with client.follow(path, offsets.get(found.inode, 0), to_end=True) as records:
                if client.stat(path).inode != found.inode:
                    return
                for record in records:
                    print(json.dumps({"path": path, "record": record.data.decode(errors="replace")}), flush=True)
                    offsets[found.inode] = record.after


def follow(client: gfs.Client, directory: str) -> None:
    offsets: dict[int, int] = {}
    # Subscribe first, so that no append falls between the existing records and the events.
    with client.watch(directory, kinds=KINDS, live=True) as events:
        catch_up(client, directory, offsets)
        for event in events:
            if event.kind == "file.truncated":
                inode = int(event.fields["inode"], 16)
                offsets[inode] = min(offsets.get(inode, 0), event.fields.get("size", 0))
            path = event.fields.get("target", event.path)
            if f"{path}/".startswith(directory.rstrip("/") + "/"):
                catch_up(client, path or "/", offsets)


def main() -> None:
    parser = argparse.ArgumentParser(description="Follows every record file below a directory.")
    parser.add_argument("directory", help="an absolute path without symbolic links")
    parser.add_argument("--master", help="the default is $GFS_MASTER, or the masters in the key file")
    arguments = parser.parse_args()
    with gfs.Client(arguments.master) as client:
        follow(client, arguments.directory)


if __name__ == "__main__":
    try:
        main()
    except gfs.Error as error:
        sys.exit(f"follow_logs.py: {error}")
    except KeyboardInterrupt:
        pass
