"""Promise S8: all masters are lost, and the runbook brings back every file that the backup or a mirror had."""

import copy
from random import Random

import mirror_copies
import stored_data
from deployment import Site
from interfaces import Reading, read_with_library
from ledger import Ledger
from site_writers import WRITERS, directory_of
from timeline import note, require_none, some_of


def items_in(writer: str, reading: Reading) -> set[object]:
    """Returns the files, lines or rows."""
    match WRITERS[writer].kind:
        case "database":
            return set(stored_data.rows_of(reading))
        case "log" | "records":
            return set(b"".join(reading.files.values()).splitlines())
    return set(reading.files.items())


def is_back(writer: str, item: object, present: set[object], reading: Reading) -> bool:
    """A file that was being written may have more than its copy had."""
    if item in present or not isinstance(item, tuple):
        return item in present
    return WRITERS[writer].kind == "segments" and len(reading.files.get(item[0], b"")) >= len(item[1])


def check(site: Site, at_backup: dict[str, Ledger], mirrored: dict[tuple[str, str], set[object]]) -> list[str]:
    violations = []
    for writer, ledger in at_backup.items():
        reading = read_with_library(site, writer)
        ledger.begun, ledger.removing = site.ledgers[writer].begun, site.ledgers[writer].removing
        found = [one.text for one in stored_data.judge(ledger, reading)] + reading.errors
        present = items_in(writer, reading)
        for mirror in mirror_copies.MIRRORS:
            lost = [item for item in mirrored.get((mirror, writer), ()) if not is_back(writer, item, present, reading)]
            found += [f"{mirror} had {some_of([str(item)[:30] for item in lost])}"] if lost else []
        violations += [f"S8 is broken in {directory_of(writer)}: {text}" for text in found]
    return violations


def lose_and_restore(site: Site, random: Random, longest_pause: float) -> None:
    """The programs run between the backup and the loss. The operator pauses before each step."""
    def pause() -> None:
        site.run_for(random.uniform(1, longest_pause))

    writers = [name for name, writer in WRITERS.items() if writer.kind in stored_data.JUDGES]
    site.retire(site.backup)
    site.start_clients()
    site.wait_for_progress()
    at_backup = {name: copy.copy(site.ledgers[name]) for name in writers}
    for ledger in at_backup.values():
        ledger.durable = dict(ledger.durable)
    site.administer("backup", "-f", str(site.logs / "gfs.backup"))
    site.administer("snapshot", "create", "/site", "after-the-backup")
    site.run_for(15)
    site.wait_for_progress()

    note("all masters are lost")
    for machine in site.machines:
        machine.lose_master()
    pause()
    for service in site.services:
        service.kill()
    site.finish_database_switches()
    mirrored = {(mirror, name): items_in(name, mirror_copies.read_copy(site, mirror, name))
                for mirror in mirror_copies.MIRRORS for name in writers
                if (mirror, WRITERS[name].kind) != ("usb", "records")}
    first, *others = site.machines
    first.master.start(["--restore", str(site.logs / "gfs.backup"), "--master-is-off"])
    site.wait_for("the chunkservers", lambda: site.cluster.status()["servers"]["up"] == 3)
    for count, machine in enumerate(others, 2):
        pause()
        machine.master.start(["--join", site.cluster.invite("master", f"{machine.name}-master")])
        site.wait_for_voters(count)
    for machine in site.machines:
        machine.is_on = True
    site.wait_for_redundancy()
    for mirror in site.mirrors:
        pause()
        site.administer(*[word for word in mirror.command[1:] if word != "--delete"], "--fetch")
    note("checking")
    require_none(check(site, at_backup, mirrored))

    for mirror in site.mirrors:
        mirror.start()
    for name in mirror_copies.MIRRORS:
        site.wait_for(f"the mirror {name} to settle", lambda: site.confirm_mirror(name))
    site.wait_for("health to be OK", lambda: site.cluster.cli("health", check=False).returncode == 0)
