"""Promise S9: a slow disk and an overloaded network fail no writer."""

import contextlib
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from random import Random

from deployment import Site
from site_machine import Machine
from site_writers import burst_marker
from timeline import note, require_none

SLOW_SYNC_MS = 1500
LINK_MBIT = 20
CAMERAS = 6
CLIP = 8 << 20


@contextlib.contextmanager
def no_writer_fails(site: Site) -> Iterator[None]:
    before = {name: ledger.failures for name, ledger in site.ledgers.items()}
    yield
    site.wait_for_progress()  # a call that is still in progress can fail, too
    require_none(f"S9 is broken: {ledger.failures - before[name]} calls of {name} failed"
                 for name, ledger in site.ledgers.items() if ledger.failures > before[name])


@contextlib.contextmanager
def limited_links(machines: list[Machine]) -> Iterator[None]:
    """The site shares one loopback device, so a link is a queue for the packets to a machine's daemons, and another for
    their replies. Clients can bypass it through a local socket, but the data for the other replicas cannot."""
    def tc(command: str) -> None:
        subprocess.run(["tc", *command.split()], check=True)

    tc("qdisc add dev lo root handle 1: htb")
    matches = [f"match ip {end} {machine.address} match ip {port} 7488 0xffe0"  # the ports 7488 to 7519
               for machine in machines for end, port in (("dst", "dport"), ("src", "sport"))]
    for number, match in enumerate(matches, 1):
        tc(f"class add dev lo parent 1: classid 1:{number} htb rate {LINK_MBIT}mbit quantum 65536")
        tc(f"qdisc add dev lo parent 1:{number} bfifo limit 512k")
        tc(f"filter add dev lo parent 1: protocol ip u32 {match} flowid 1:{number}")
    yield
    tc("qdisc delete dev lo root")


def disk_becomes_slow(site: Site, random: Random) -> None:
    machine = random.choice(site.machines)
    note(f"  the machine is {machine.name}")
    with no_writer_fails(site):
        machine.sync_delay.set(SLOW_SYNC_MS)
        site.run_for(random.uniform(20, 75))
        machine.sync_delay.set(0)


def writers_burst(site: Site, random: Random) -> None:
    """The items of the regular writers are too small to fill the links, so cameras also upload a clip each."""
    clips = {f"/clip-{number}": random.randbytes(CLIP) for number in range(CAMERAS)}
    with no_writer_fails(site), ThreadPoolExecutor(CAMERAS) as pool, limited_links(site.machines):
        burst_marker().touch()
        puts = [pool.submit(site.cluster.cli, "put", "-", path, stdin=clip, check=False)
                for path, clip in clips.items()]
        site.wait_for("the cameras to finish (S9)", lambda: all(put.done() for put in puts))
        burst_marker().unlink()
    require_none(f"S9 is broken: {put.result().stderr.decode()}" for put in puts if put.result().returncode)
    require_none(f"S1 is broken: {path} has the wrong content"
                 for path, clip in clips.items() if site.cluster.cli("cat", path).stdout != clip)
    site.administer("rm", *clips)
