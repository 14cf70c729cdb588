"""A worker. It appends one record to INDEX for each clip that arrives below DIRECTORY. Run any number of them.

    indexer.py MASTER DIRECTORY INDEX
"""

import hashlib
import json
import signal
import sys

import gfs


def main(master: str, directory: str, index: str) -> None:
    with gfs.Client(master) as client, client.consume(directory, group="index", match="*.clip", lease=5) as jobs:
        signal.signal(signal.SIGTERM, lambda *_: jobs.stop())
        for job in jobs:
            entry = {"path": job.path, "sha256": hashlib.sha256(client.read(job.path)).hexdigest()}
            # With the id of the job, the entry is stored once even if a crash makes the job run again.
            client.append(index, json.dumps(entry).encode(), writer=job.job, sequence=1)
            jobs.done(job)


if __name__ == "__main__":
    main(*sys.argv[1:])
