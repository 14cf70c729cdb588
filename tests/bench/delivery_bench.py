"""Measures how fast `watch` with a cursor delivers a backlog of events, on three masters with keys.

The receivers are a webhook in Python and Mosquitto with one subscriber, both on loopback. `--to` is compared with
`--exec` and the usual command for the same receiver. Each time includes the start of gfs-cli. The exit status is 1 if
`--to` delivers fewer than 1,000 events a second, or less than ten times as many as `--exec`.
"""

import argparse
import contextlib
import os
import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import Cluster, wait_for  # noqa: E402
from receivers import Broker, Webhook  # noqa: E402

WRITERS = 10


def rate(cluster: Any, events: int, received: Callable[[], list[Any]], *target: str) -> float:
    cluster.cli("cursor", "set", "bench", "beginning")
    expected = len(received()) + events
    begin = time.monotonic()
    cluster.cli("watch", "/events", "--name", "bench", "-n", str(events), *target)
    seconds = time.monotonic() - begin
    wait_for("all events", lambda: len(received()) == expected)
    return events / seconds


def make_events(cluster: Any, events: int) -> None:
    cluster.cli("mkdir", "/events")
    writers = [cluster.cli_start("mkdir", *(f"/events/{number}" for number in range(first, events, WRITERS)))
               for first in range(WRITERS)]
    for writer in writers:
        errors = writer.communicate()[1]
        assert writer.returncode == 0, errors


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--events", type=int, default=10000, help="for --to; --exec gets a fiftieth of them")
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    os.environ["no_proxy"] = "127.0.0.1"
    is_fast = True
    with contextlib.closing(Cluster(masters=3, keys=True)) as cluster, contextlib.closing(Webhook()) as hook, \
            contextlib.closing(Broker(cluster.root)) as broker:
        cluster.format_and_start()
        make_events(cluster, options.events)
        for name, url, command, received in (
                ("webhook", hook.url, f"curl -sSf --json @- {hook.url}", lambda: hook.received("/")),
                ("Mosquitto", f"{broker.url}/gfs",
                 f'mosquitto_pub -h 127.0.0.1 -p {broker.port} -q 1 -t "gfs/$GFS_EVENT_KIND" -s',
                 lambda: broker.received("gfs/dir.created"))):
            direct, by_command = (
                statistics.median(rate(cluster, events, received, *target) for _ in range(options.runs))
                for events, target in ((options.events, ("--to", url)), (options.events // 50, ("--exec", command))))
            print(f"{name}: --to {direct:,.0f} events/s, --exec {by_command:,.0f} events/s, "
                  f"{direct / by_command:.1f} times as many", flush=True)
            is_fast = is_fast and direct >= max(1000, 10 * by_command)
    return 0 if is_fast else 1


if __name__ == "__main__":
    sys.exit(main())
