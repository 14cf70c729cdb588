"""All masters are lost. Promise S8: the runbook brings back every file that the backup or a mirror had. S10: a
continuous backup has everything that was acknowledged more than 5 s before."""

import functools
import re
import time
from collections.abc import Callable
from random import Random

import availability
import mirror_copies
import stored_data
from deployment import Site
from interfaces import Reading, connect, read_with_library
from ledger import Ledger
from site_workers import INBOX
from site_writers import WRITERS, directory_of
from timeline import note, require_none, some_of

GAP_MAX = 5  # seconds
JUDGED = [name for name, writer in WRITERS.items() if writer.kind in stored_data.JUDGES]
DATABASES = [name for name in JUDGED if WRITERS[name].kind == "database"]
KEPT = "/site/.gfs-fetch.kept"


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


def judge_of(site: Site, writer: str) -> Callable[[Ledger], list[str]]:
    """Reads the writer's directory, and returns a function that compares it with a ledger."""
    if writer in JUDGED:
        reading = read_with_library(site, writer)
        if reading.errors:  # a stale journal may have been renamed meanwhile
            reading = read_with_library(site, writer)
        return lambda ledger: [one.text for one in stored_data.judge(ledger, reading)] + reading.errors
    with connect(site) as client:
        names = {name.removesuffix(".moved") for name in client.listdir(directory_of(writer))}
    return lambda ledger: [f"the file {number} is missing" for number in ledger.durable if str(number) not in names
                           and not (writer == "uploads" and number % 20 == 0 and str(number // 10) in names)]


def check(site: Site, promise: str, kept_until: float) -> dict[str, Callable[[Ledger], list[str]]]:
    judges = {writer: judge_of(site, writer) for writer in WRITERS}
    require_none(f"{promise} is broken in {directory_of(writer)}: {text}"
                 for writer, judge in judges.items() for text in judge(site.ledgers[writer].as_of(kept_until)))
    return judges


def lose_masters(site: Site, pause: Callable[[], None], cuts_power: bool = False) -> float:
    """Returns the time of the loss."""
    note("all masters are lost" + " in a power cut" * cuts_power)
    with_master = [machine for machine in site.machines if machine.master in machine.daemons]
    for machine in site.machines:
        for daemon in machine.daemons:
            if cuts_power or daemon is machine.master:
                daemon.process.kill()
    lost_at = time.time()
    for machine in site.machines if cuts_power else ():
        machine.lose_power()
    for machine in with_master:
        machine.lose_master()
    for machine in site.machines:
        machine.start()
    pause()
    for service in site.services:
        service.kill()
    site.supervise()
    site.finish_database_switches()
    return lost_at


def restore(site: Site, backup: str, pause: Callable[[], None], masters: int = 3) -> None:
    first, *others = site.machines
    first.add_master("--restore", backup, "--master-is-off")
    site.wait_for("the chunkservers", lambda: site.cluster.status()["servers"]["up"] == 3)
    for count, machine in enumerate(others[:masters - 1], 2):
        pause()
        machine.add_master("--join", site.cluster.invite("master", f"{machine.name}-master"))
        site.wait_for_voters(count)
    site.wait_for_redundancy()


def confirm_databases(site: Site) -> None:
    """The runbook's last step for kept versions, and for databases that lost their journals.
    The caller has checked their integrity."""
    health = site.cluster.cli("health", "detail", check=False).stdout.decode()
    assert "may lack some of its last changes" not in health, health
    if "GFS_FILES_IN_DOUBT" in health:
        site.cluster.cli("health", "mute", "GFS_FILES_IN_DOUBT", "1s")


def resume(site: Site, kept_until: float) -> None:
    for ledger in site.ledgers.values():
        ledger.record("restored", len(ledger.as_of(kept_until).acknowledged))
    for mirror in site.mirrors:
        mirror.start()
    for name in mirror_copies.MIRRORS if site.mirrors else ():
        site.wait_for(f"the mirror {name} to settle", functools.partial(site.confirm_mirror, name))
    confirm_databases(site)
    site.start_clients()  # after five minutes, health reports the gateways and workers that were killed
    availability.wait_for_health(site)


def restore_continuous_backup(site: Site, random: Random, masters: int = 3) -> float:
    """Returns the gap: how long before the loss the first missing item was acknowledged, rounded up to 0.25 s."""
    site.start_clients()
    site.wait_for_progress()
    site.run_for(random.uniform(2, 4))
    lost_at = lose_masters(site, lambda: None, cuts_power=random.random() < 0.5)
    restore(site, site.machines[0].backup, lambda: None, masters)
    gap = 0.0
    for writer, judge in check(site, "S10", lost_at - GAP_MAX).items():
        while judge(site.ledgers[writer].as_of(lost_at - gap)):
            gap += 0.25
    note(f"  the gap is {gap} s")
    resume(site, lost_at - GAP_MAX)
    return gap


def restore_old_file(site: Site, random: Random, longest_pause: float) -> None:
    """The programs run between the backup and the loss. The operator pauses before each step."""
    def pause() -> None:
        site.run_for(random.uniform(1, longest_pause))

    site.retire(site.backup)
    site.start_clients()
    site.wait_for_progress()
    backed_up = time.time()
    site.administer("backup", "-f", str(site.logs / "gfs.backup"))
    site.administer("snapshot", "create", "/site", "after-the-backup")
    site.stop_writers()  # the databases are closed, and get new journals
    site.start_clients()
    site.run_for(5 * longest_pause)
    site.wait_for_progress()
    lose_masters(site, pause)
    mirrored = {(mirror, name): items_in(name, mirror_copies.read_copy(site, mirror, name))
                for mirror in mirror_copies.MIRRORS for name in JUDGED
                if (mirror, WRITERS[name].kind) != ("usb", "records")}
    restore(site, str(site.logs / "gfs.backup"), pause)
    check(site, "S8, before the fetch,", backed_up)
    restored_rows = {writer: items_in(writer, read_with_library(site, writer)) for writer in DATABASES}
    fetch(site, pause)
    check_kept_versions(site, restored_rows)
    check(site, "S8", backed_up)
    for (mirror, writer), items in mirrored.items():
        reading = read_with_library(site, writer)
        present = items_in(writer, reading)
        expired = set(map(str, site.ledgers[writer].removing)) if writer == "timelapse" else set()
        lost = [str(item)[:30] for item in items if not is_back(writer, item, present, reading)
                and not (isinstance(item, tuple) and item[0] in expired)]
        assert not lost, f"S8 is broken in {directory_of(writer)}: {mirror} had {some_of(lost)}"
    resume(site, backed_up)


def check_kept_versions(site: Site, restored_rows: dict[str, set[object]]) -> None:
    """A fetch destroys no version of a database, and health names the kept ones. The operator then removes them."""
    paths = {row["path"] for row in site.cluster.json("find", "/site") if row["type"] == "file"}
    with connect(site) as client:
        for writer, rows in restored_rows.items():
            directory = re.escape(directory_of(writer).removeprefix("/site"))
            pattern = rf"(/site|{re.escape(KEPT)}/\d+){directory}/database(\.restored-\d+)?"
            found: set[object] = set()
            for main in (path for path in paths if re.fullmatch(pattern, path)):
                reading = Reading()
                for suffix in "", "-journal", "-wal":
                    if main + suffix in paths:
                        reading.files["database" + suffix] = client.read(main + suffix, incomplete=True)
                found |= items_in(writer, reading)
            assert rows <= found, f"the fetch has destroyed {len(rows - found)} rows of {directory_of(writer)}"
        has_kept = client.exists(KEPT)
    if has_kept:
        health = site.cluster.cli("health", "detail", check=False).stdout.decode()
        assert KEPT in health, health
        site.administer("rm", "-r", KEPT)


def fetch(site: Site, pause: Callable[[], None]) -> None:
    def arrivals() -> set[tuple[str, int]]:
        return {(row["path"], row["inode"]) for row in site.cluster.json("find", INBOX) if row["type"] == "file"}

    for mirror in site.mirrors:
        pause()
        before = arrivals()
        said = site.cluster.cli(*[word for word in mirror.command[1:] if word != "--delete"], "--fetch").stderr
        (site.logs / f"{mirror.name}-fetch.log").write_bytes(said)
        if b"the consumer group files" in said:
            with connect(site) as client:
                site.announced_repeats.update(client.read(path) for path, _ in arrivals() - before)


def repeat_losses(site: Site, random: Random, count: int) -> None:
    """Loses three masters this often, and then a single master."""
    while site.mirrors:
        site.retire(site.mirrors.pop())
    gaps = [restore_continuous_backup(site, random, 3 if number < count else 1) for number in range(1, 2 * count + 1)]
    print(f"passed: the largest gap was {max(gaps[:count])} s in {count} losses of three masters, "
          f"and {max(gaps[count:])} s in {count} losses of a single master")
