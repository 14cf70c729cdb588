"""Promise S5: while at most one machine is off, no writer fails or waits long, and health returns without a command."""

import contextlib
from collections.abc import Iterator

from deployment import Site
from timeline import require_none

LONGEST_WAIT = 30  # seconds; the default timeout of a client


def wait_for_health(site: Site) -> None:
    """The test rightly raises GFS_SERVERS_FLAPPING, which lasts for an hour."""
    site.wait_for("health to be OK (S5)",
                  lambda: set(site.cluster.status().get("codes", ["unknown"])) <= {"GFS_SERVERS_FLAPPING"})


@contextlib.contextmanager
def writers_continue(site: Site) -> Iterator[None]:
    before = {name: ledger.failures for name, ledger in site.ledgers.items()}
    for ledger in site.ledgers.values():
        ledger.longest_wait = 0
    yield
    require_none(f"S5 is broken: {name} had {one.failures - before[name]} failures, and waited {one.longest_wait:.1f} s"
                 for name, one in site.ledgers.items()
                 if one.failures > before[name] or one.longest_wait > LONGEST_WAIT)
    site.wait_for_redundancy()
    wait_for_health(site)
