#!/usr/bin/env python3
"""Many Dask tasks append sensor readings to one file, and workers add up the splits that their own machines store.

  python3 dask_readings.py tcp://10.0.0.1:8786 write /readings
  python3 dask_readings.py tcp://10.0.0.1:8786 sum /readings

This program and the workers need the package gfs, and find the cluster through $GFS_MASTER or their key files. The
result is exact even if a machine fails, and Dask runs its tasks again.
"""

import argparse
import socket
import time
import uuid

import gfs
import numpy
from distributed import Client
from distributed.comm import get_address_host

SENSORS = 4
READINGS = 30_000  # in one record, each a pair of sensor and value


def measure(writer: int, sequence: int) -> bytes:
    """Makes up a record. A task that runs again must produce the same bytes."""
    numbers = numpy.arange(READINGS)
    values = (numbers + 7 * writer + sequence) % 997
    return bytes(numpy.column_stack([numbers % SENSORS, values]).astype("<i4"))


def write(writer: int, path: str, records: int, run: str, started: float) -> None:
    """Appends each record under an id, so that a second attempt of this task adds no duplicates."""
    with gfs.Client() as client:
        for sequence in range(1, records + 1):
            try:
                client.append(path, measure(writer, sequence), writer=f"{run}-{writer}", sequence=sequence,
                              since=started)
            except gfs.Error as error:
                # Within an hour, this code means that an earlier attempt has stored this record and many later ones.
                if error.code != "record_expired" or time.time() > started + 3600:
                    raise
        client.sync_appends(path)


def add_up(split: gfs.Split) -> list[tuple[int, int]]:
    """Returns the number and the sum of the values of each sensor."""
    totals = numpy.zeros((SENSORS, 2), dtype="int64")
    with gfs.Client() as client, client.read_split(split) as records:
        for record in records:
            sensors, values = numpy.frombuffer(record.data, "<i4").reshape(-1, 2).T
            totals[:, 0] += numpy.bincount(sensors, minlength=SENSORS)
            totals[:, 1] += numpy.bincount(sensors, values, SENSORS).astype("int64")
    return [(count, total) for count, total in totals.tolist()]


def add_up_all(dask: Client, path: str, anywhere: bool) -> None:
    with gfs.Client() as client:
        splits = client.splits(path, "records")
    with_workers = {get_address_host(worker) for worker in dask.nthreads()}
    tasks = []
    for split in splits:
        # With allow_other_workers=True, idle workers on other machines would steal these tasks.
        hosts = [] if anywhere else [host for host in map(address_of, split.hosts) if host in with_workers]
        tasks.append(dask.submit(add_up, split, workers=hosts or None, retries=3))
    for sensor, parts in enumerate(zip(*dask.gather(tasks))):
        print(f"sensor {sensor}: {sum(count for count, _ in parts)} readings, sum {sum(total for _, total in parts)}")


def address_of(host: str) -> str:
    """Dask knows its workers by IP address, and a chunkserver may advertise a name."""
    return str(socket.getaddrinfo(host, None)[0][4][0])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scheduler", help="the address of Dask's scheduler")
    parser.add_argument("step", choices=["write", "sum"])
    parser.add_argument("path")
    parser.add_argument("--writers", type=int, default=12)
    parser.add_argument("--records", type=int, default=400, help="for each writer")
    parser.add_argument("--anywhere", action="store_true", help="ignore where the splits are stored, for comparison")
    given = parser.parse_args()
    with Client(given.scheduler) as dask:
        if given.step == "write":
            options = {"path": given.path, "records": given.records, "run": uuid.uuid4().hex, "started": time.time()}
            dask.gather(dask.map(write, range(given.writers), retries=3, **options))
        else:
            add_up_all(dask, given.path, given.anywhere)


if __name__ == "__main__":
    main()
