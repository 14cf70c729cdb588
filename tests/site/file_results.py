"""Promise S4: each whole file has exactly one result, and no result comes from a partial file.

A file whose arrival was not acknowledged may have one result or none.
"""

from collections import Counter
from collections.abc import Iterator

from content import number_of
from deployment import Site
from interfaces import connect, records_in
from site_workers import FILE_RESULTS, INBOX
from site_writers import WRITERS
from timeline import note, some_of


def check(site: Site) -> Iterator[str]:
    def has_finished() -> bool:
        rows = site.cluster.json("group", "ls")
        return any(row["path"] == INBOX and not row["backlog_files"] and not row["under_way"] for row in rows)

    if not site.eventually(has_finished):
        yield f"S4 is broken: the workers do not finish: {site.cluster.json('group', 'ls')}"
    with connect(site) as client:
        results = Counter(record.data for record in records_in(client, FILE_RESULTS))
    note(f"  {len(results)} files have a result")
    if repeated := [result for result, count in results.items()
                    if count > 1 + (result in site.announced_repeats)]:
        yield f"S4 is broken: files have several results: {some_of(repeated)}"
    whole: set[bytes] = set()
    for name in (name for name, writer in WRITERS.items() if writer.kind == "arrivals"):
        numbers = {result: number for result in results if (number := number_of(name, result)) is not None}
        whole.update(numbers)
        if missing := site.ledgers[name].durable.keys() - set(numbers.values()):
            yield f"S4 is broken: files of {name} have no result: {some_of(sorted(missing))}"
    if partial := results.keys() - whole:
        yield f"S4 is broken: results come from partial files: {some_of(partial)}"
