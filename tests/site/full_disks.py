"""Promise S11: while the live files fit with two replicas, a writer that removes as much as it writes never fails.

Machines are lost, replaced, removed and added. Nothing here runs a command that repairs or frees anything.
"""

import itertools
import time
from collections.abc import Iterator
from pathlib import Path
from random import Random

import disk_layout
from content import line_of
from full_site import MASTERS, FullSite, directory_of, mib
from interfaces import connect
from site_machine import Machine
from timeline import TIMEOUT, note, require_none, some_of
from turnover_writers import ARCHIVE, CAMERAS, STATUS, content_of, slow_marker

EXPIRY_PAUSE = 25  # seconds after a change of leader in which no file expires
REFUSED = 9  # an exit status of gfs-cli


def start(site: FullSite, live_bytes: int, bytes_per_second: int) -> None:
    site.start_writers(live_bytes, bytes_per_second)
    note(f"{mib(live_bytes)} of files; the cameras continue with {mib(bytes_per_second)}/s")


def leader_of(site: FullSite) -> Machine:
    leader = site.cluster.leader()
    return next(machine for machine in site.machines if machine.master is leader)


def lose(site: FullSite, machine: Machine) -> None:
    """While expiry pauses, the cameras remove nothing. At their full rate, they would add more files in that time than
    these small disks can hold, so they slow down."""
    assert site.live_bytes <= site.fits(2, without=machine), "the test has chosen more files than S11 covers"
    was_leader = machine is leader_of(site)
    note(f"{machine.name}{', the leader,' * was_leader} is lost at {site.fill():.0%}: {site.describe_disks()}")
    site.destroy(machine)
    if was_leader:
        slow_marker().touch()
        site.run_for(EXPIRY_PAUSE)
        slow_marker().unlink()


def replace(site: FullSite, machine: Machine) -> None:
    note(f"{machine.name} is replaced: {site.describe_disks()}")
    site.join(machine, site.administer("machine", "replace", machine.name))
    site.wait_for_voters(MASTERS)


def try_to_remove(site: FullSite, machine: Machine) -> bool:
    """The command may decide either way if the data fits only without a margin."""
    note(f"{machine.name} is to be removed: {site.describe_disks()}")
    command = site.cluster.cli_start("--quiet", "machine", "remove", machine.name)
    fits_at_all = site.live_bytes <= site.fits(3, without=machine, margin=False)
    site.wait_for(f"`machine remove {machine.name}` to {'finish' if fits_at_all else 'be refused'}",
                  lambda: command.poll() is not None, 3 * TIMEOUT if fits_at_all else 30)
    message = command.communicate()[1].decode().strip()
    if command.returncode == REFUSED and site.live_bytes > site.fits(3, without=machine):
        note(f"  refused: {message}")
        return False
    assert command.returncode == 0, f"`machine remove {machine.name}` exited with {command.returncode}:\n{message}"
    assert fits_at_all, f"{machine.name} was removed although its data does not fit on the others"
    note(f"  {machine.name} has been removed")
    site.destroy(machine)
    return True


def wait_for_two_replicas(site: FullSite) -> None:
    site.wait_for("two replicas of each chunk",
                  lambda: not any(site.cluster.json("repair", "status")[0]["by_sound"][:2]))


def loss(site: FullSite, random: Random) -> None:
    wait_for_two_replicas(site)
    machine = random.choice([one for one in site.machines if site.live_bytes <= site.fits(2, without=one)])
    lose(site, machine)
    site.write(site.live_bytes)
    replace(site, machine)


def removal(site: FullSite, random: Random) -> None:
    """New machines make up for the old machine, before its removal if that is refused, and otherwise after it."""
    machine = random.choice([one for one in site.machines if one.master not in one.daemons])
    raw_bytes = site.raw_bytes()
    while not try_to_remove(site, machine):
        site.add_machine(disk_layout.draw_machine(random))
    site.write(site.live_bytes // 4)
    while site.raw_bytes() < raw_bytes:
        site.add_machine(disk_layout.draw_machine(random))


def check_files(site: FullSite) -> Iterator[str]:
    """A size limit must keep the newest files that fit into it."""
    with connect(site) as client:
        for name, limit in site.kept_bytes.items():
            newest = sorted(site.ledgers[name].durable.items(), reverse=True)
            totals = itertools.accumulate(size for _, size in newest)
            kept = {number for (number, _), total in zip(newest, totals) if total <= limit or name == ARCHIVE}
            site.wait_for(f"the old files of {name} to expire",
                          lambda: {int(file) for file in client.listdir(directory_of(name))} <= kept)
            present = {int(file) for file in client.listdir(directory_of(name))}
            if missing := kept - present:
                yield f"S1 is broken: files of {name} are missing: {some_of(sorted(missing))}"
            if wrong := [one for one in sorted(present)
                         if client.read(f"{directory_of(name)}/{one}") != content_of(name, one)]:
                yield f"S2 is broken: files of {name} have wrong bytes: {some_of(wrong)}"
            note(f"read back {len(present)} files of {name}")
        if (text := client.read(f"{directory_of(STATUS)}/{STATUS}")) != line_of(STATUS, site.ledgers[STATUS].begun):
            yield f"S1 is broken: after {site.ledgers[STATUS].begun} rewrites, the status file has {text[:100]!r}"


def finish(site: FullSite) -> None:
    """The cameras continue until every chunk has three replicas."""
    def replicated() -> bool:
        chunks = site.cluster.status().get("chunks")
        return bool(chunks and chunks["full"] == chunks["total"])

    begun = time.monotonic()
    site.wait_for("three replicas of each chunk", replicated, 3 * TIMEOUT)
    note(f"every chunk has three replicas after {time.monotonic() - begun:.0f} s: {site.describe_disks()}")
    site.stop_writers()
    require_none(check_files(site))
    site.wait_for("health to be OK (S5)", lambda: site.cluster.status().get("health") == "OK")


def print_figures(site: FullSite) -> None:
    for name, ledger in site.ledgers.items():
        print(f"{name}: {len(ledger.durable)} writes with {mib(sum(ledger.durable.values()))}, "
              f"{ledger.failures} failed, and the longest took {ledger.longest_item():.1f} s")
    print(f"lowest free space: {mib(site.lowest_free[0])} on {site.lowest_free[1]}")
    print(f"health while repair waited for space: {site.space_warning or 'none'}")


def run(logs: Path, seed: int) -> None:
    random = Random(seed)
    layout, fill = disk_layout.draw_site(random), random.uniform(0.6, 0.9)
    note(f"disks of {layout} MiB, to be filled to {fill:.0%}")
    site = FullSite(logs, layout)
    try:
        start(site, min(site.bytes_for_fill(fill), max(site.fits(2, without=one) for one in site.machines)), 16 << 20)
        for incident in random.sample([loss, removal], 2):
            incident(site, random)
        while site.live_bytes > site.fits(3):
            site.add_machine(disk_layout.draw_machine(random))
        finish(site)
    finally:
        print_figures(site)
    print(f"passed: seed {seed}")


def lose_one_of_four(logs: Path, turns: int) -> None:
    """A turn writes the capacity of the four machines, which is a third of their disks."""
    site = FullSite(logs, [[1536]] * 4)
    capacity = site.raw_bytes() // 3
    try:
        start(site, site.bytes_for_fill(0.8), 24 << 20)
        site.wait_for_redundancy()
        site.wait_for("the disks to be 80 % full", lambda: site.fill() >= 0.8)
        before = site.cluster.status()
        machine = next(one for one in site.machines if one is not leader_of(site))
        written = site.written_bytes()
        lose(site, machine)
        site.write(turns * capacity)
        written = site.written_bytes() - written
        note(f"{mib(written)} of files were written without {machine.name}, which is {written / capacity:.2f} times "
             f"the capacity of {mib(capacity)} ({mib(3 * capacity)} of disks)")
        assert not before["room"]["largest"]["fits"], f"before the loss, status predicted that the data fits: {before}"
        assert site.space_warning, "health never showed GFS_REPAIR_NEEDS_SPACE"
        replace(site, machine)
        finish(site)
    finally:
        print_figures(site)
    print(f"passed: {sum(len(site.ledgers[name].durable) for name in CAMERAS)} uploads, and none failed")
