"""Promise S3: each durable record of the queue has exactly one result in each consumer group.

A job that a power cut took away before it was durable may have one result or none.
"""

from collections import Counter
from collections.abc import Iterator

import gfs
from content import number_of
from deployment import Site
from interfaces import connect, records_in
from site_workers import GROUPS, QUEUE, results_of
from timeline import some_of


def has_finished(client: gfs.Client, group: str, end: int) -> bool:
    return any(one.name == group and one.delivered >= end and not one.pending for one in client.groups())


def check(site: Site) -> Iterator[str]:
    ledger = site.ledgers["producer"]
    with connect(site) as client:
        records = records_in(client, QUEUE)
        end = records[-1].after if records else 0
        jobs = [number_of(ledger.name, record.data) for record in records]  # S1 checks that none is missing
        for group in GROUPS:
            broken = f"is broken in the group {group}"
            if not site.eventually(lambda: has_finished(client, group, end)):
                yield f"S3 {broken}: it does not reach the end of the queue at {end}: {client.groups()}"
            results = Counter(number_of(ledger.name, one.data) for one in records_in(client, results_of(group)))
            if any(job is None or job > ledger.begun for job in results):
                yield f"S2 {broken}: it has results that no worker wrote"
            if missing := [job for job in jobs if not results[job]]:
                yield f"S3 {broken}: jobs have no result: {some_of(missing)}"
            if repeated := [job for job, count in results.items() if count > 1]:
                yield f"S3 {broken}: jobs have several results: {some_of(repeated)}"
