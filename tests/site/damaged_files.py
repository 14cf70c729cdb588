"""Promise S9: damage to the files of one machine loses nothing, fails no writer, and heals without a command.

Damage can stay unnoticed for a while, and a fault of another machine would then be a second failure. So these faults
have a run of their own, in which they all affect the same machine.
"""

import json
import time
from collections.abc import Callable, Iterator
from random import Random

import deployment
import faults
from bad_disk import BadDisk
from deployment import Site
from slowness import no_writer_fails
from timeline import note, require_none

RESTART_AFTER = 5  # seconds; RestartSec of the systemd units
VERIFY_PERIOD = 30  # seconds; a running daemon verifies its small files this often
CHUNKS_PER_ROUND = 100  # the number of recently written chunks whose replicas are compared
NOT_FOUND, CORRUPT = 3, 8  # exit statuses of gfs-cli
# With small segments, the directories soon contain checkpoints, metadata files and several segments.
SETTINGS = {
    "master_settings": deployment.SETTINGS["master_settings"] + 'log_segment = "1MiB"\ncheckpoint_after = "2MiB"\n',
    "chunkserver_settings": deployment.SETTINGS["chunkserver_settings"] + 'journal_segment = "4MiB"\n',
}
# The test itself restarts the machine many times in an hour, so this warning is correct.
EXPECTED_CODES = {"GFS_SERVERS_FLAPPING"}


def damage_some(disk: BadDisk, random: Random) -> None:
    for _ in range(random.randint(1, 3)):
        disk.damage_file()


def damage_while_running(site: Site, disk: BadDisk, random: Random) -> None:
    damage_some(disk, random)
    site.run_for(random.uniform(0, VERIFY_PERIOD + 5))


def damage_across_reboot(site: Site, disk: BadDisk, random: Random) -> None:
    stop = random.choice([disk.machine.shut_down, disk.machine.lose_power])
    note(f"  {stop.__name__}")
    stop()
    damage_some(disk, random)
    site.run_for(random.uniform(0, 3))
    disk.machine.start()


def damage_across_power_cut(site: Site, disk: BadDisk, random: Random) -> None:
    faults.cut_power(site, random, site.services)
    damage_some(disk, random)
    faults.boot(site, random)
    site.start_clients()


def damage_during_repair(site: Site, disk: BadDisk, random: Random) -> None:
    """Both daemons return with a damaged log, and have missed writes. More damage follows while they recover."""
    disk.machine.lose_power()
    disk.damage_file("master/log/*.log")
    disk.damage_file("chunkserver/journal/*.log")
    site.run_for(random.uniform(2, 12))
    disk.machine.start()
    site.run_for(random.uniform(0.1, 2))
    if random.random() < 0.5:
        damage_some(disk, random)
    else:
        damage_across_reboot(site, disk, random)


FAULTS = [damage_while_running, damage_across_reboot, damage_across_power_cut, damage_during_repair]


def wait_until_healed(site: Site, disk: BadDisk) -> None:
    def is_healthy() -> bool:
        status = site.cluster.status()
        return ("codes" in status and EXPECTED_CODES.issuperset(status["codes"])
                and status["chunks"]["full"] == status["chunks"]["total"]
                and all(daemon.running() and "event=ready" in daemon.log() for daemon in disk.machine.daemons))

    site.eventually(lambda: not any(disk.unrepaired()))
    require_none(f"S9 is broken: {name} was not repaired" for name in disk.unrepaired())
    site.wait_for_redundancy()
    site.wait_for("health to return without a command (S9)", is_healthy)
    disk.forget_healed()


def compare_replicas(site: Site, disk: BadDisk) -> Iterator[str]:
    """A reader falls back to another replica, so the other checks would miss a replica that has stayed damaged.

    This may be the first read of a damaged file, so such a chunk gets time to heal. All others must be intact."""
    output = ""

    def is_decided(handle: str) -> bool:
        nonlocal output
        done = site.cluster.cli("--json", "chunk", "verify", handle, check=False)
        output = (done.stdout + done.stderr).decode()
        if done.returncode == NOT_FOUND or (done.returncode == 0 and json.loads(done.stdout)["state"] == "ok"):
            output = ""
        return not output or (done.returncode == CORRUPT and handle not in disk.chunks)

    recent = disk.files_by_kind()["chunkserver/chunks/*.data"][-CHUNKS_PER_ROUND:]
    for handle in sorted(disk.chunks | {path.stem for path in recent}):
        site.eventually(lambda: is_decided(handle))
        if output:
            yield f"S9 is broken in the chunk {handle}: {output}"
    disk.chunks.clear()


def run_round(site: Site, disk: BadDisk, end: float, random: Random) -> None:
    site.start_clients()
    for fault in random.sample(FAULTS, len(FAULTS)):
        leader = random.choice([disk.machine, *site.machines])
        with no_writer_fails(site):
            disk.remember_versions()
            site.make_leader(leader)
            site.wait_for_progress()
            note(f"{fault.__name__}; the leader is {leader.name}")
            fault(site, disk, random)
            wait_until_healed(site, disk)
        if time.monotonic() >= end:
            return


def run(site: Site, end: float, random: Random, stop_and_check: Callable[[Site], None]) -> None:
    disk = BadDisk(faults.choose_machine(site, random), random)
    disk.machine.restart_after = RESTART_AFTER
    rounds = 0
    while not rounds or time.monotonic() < end:
        run_round(site, disk, end, random)
        site.make_leader(disk.machine)  # so that the checks read the metadata of the repaired master
        stop_and_check(site)
        require_none(compare_replicas(site, disk))
        wait_until_healed(site, disk)
        require_none(f"S9 is broken: calls of {name} failed" for name, one in site.ledgers.items() if one.failures)
        rounds += 1
        note(f"round {rounds} has passed")
    print(f"passed: {disk.count} files of {disk.machine.name} were damaged in {rounds} rounds, its daemons exited "
          f"{disk.machine.exits} times, and no call failed")
