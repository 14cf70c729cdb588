#!/usr/bin/env python3
"""Processes each new file of a directory exactly once, however often it is killed and restarted.

    worker.py DIRECTORY RESULTS

For each complete file, it appends one record to the file RESULTS. The record contains the result together with the
position of the event, so a restarted worker resumes after its last result. The record also has an id, so an append that
was still in flight when the worker died is not duplicated. Run one worker per RESULTS file.

Needs the Python package gfs (docs/guide/python.md), and $GFS_MASTER or a key.
"""

import collections
import hashlib
import json
import sys
import time
from typing import Any

import gfs


def process(client: gfs.Client, path: str) -> str | None:
    try:
        return hashlib.sha256(client.read(path)).hexdigest()
    except FileNotFoundError:  # it was removed after the event
        return None


def last_result(client: gfs.Client, results: str) -> Any:
    if not client.exists(results):
        return None
    with client.follow(results, to_end=True) as records:
        last = collections.deque(records, maxlen=1)
    return json.loads(last[0].data) if last else None


def main(directory: str, results: str) -> None:
    with gfs.Client() as client:
        started = time.time()  # a result that is missing below cannot have been stored before this time
        last = last_result(client, results) or {"sequence": 0, "position": "beginning"}
        with client.watch(directory, start=last["position"], kinds="file.complete") as events:
            # The filter does not apply to epoch.began.
            files = (event for event in events if event.kind == "file.complete")
            for sequence, event in enumerate(files, last["sequence"] + 1):
                result = {"sequence": sequence, "position": event.position, "path": event.path,
                          "sha256": process(client, event.path)}
                client.append(results, json.dumps(result).encode(), writer="worker", sequence=sequence, since=started)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    try:
        main(*sys.argv[1:])
    except gfs.Error as error:
        sys.exit(f"worker.py: {error}")  # it is safe to start it again
    except KeyboardInterrupt:
        pass
