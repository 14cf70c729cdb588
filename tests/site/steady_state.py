"""Promises S5 and S6: a site whose smallest disk is 80 % full of live data deletes as much as it writes.

A turn replaces all of the footage once. Nothing here runs a command that repairs or frees anything.
"""

import itertools
import os
import shutil
import sys
from collections.abc import Iterator
from random import Random
from statistics import median

import deployment
import faults
import footage
from availability import LONGEST_WAIT
from deployment import DAY, Site
from ledger import Ledger
from site_writers import WRITERS, directory_of
from timeline import note, require_none

FILL = 0.8
GROWTH_MAX = 0.2  # of the level, if the slope of the second half lasted for a whole run
# Sizes and rates that follow from the small disks and the short day.
SETTINGS = {
    "master_settings": deployment.SETTINGS["master_settings"] + 'log_segment = "1MiB"\n'
    'checkpoint_after = "2MiB"\nevents_kept = "1MiB"\nevents_kept_for_cursors = "4MiB"\nrepair_rate_server = 0\n',
    "chunkserver_settings": deployment.SETTINGS["chunkserver_settings"] + 'journal_segment = "4MiB"\nyield_rate = 0\n',
}
# Each machine fails once. A second loss within an hour would rightly raise GFS_SERVERS_FLAPPING.
OUTAGES = (faults.stay_off, faults.hang, faults.reboot)

Sample = dict[str, float]


def set_expiry(site: Site) -> int:
    """Returns the number of files in a turn."""
    for name, writer in WRITERS.items():
        if writer.kind in ("files", "segments", "arrivals") and name != "timelapse":
            site.administer("setpolicy", directory_of(name), "--expire", f"{DAY}s")
    smallest = shutil.disk_usage(site.machines[0].disk.path)
    files = int(FILL * smallest.total - smallest.used) // footage.FILE_BYTES
    site.administer("mkdir", footage.DIRECTORY)
    site.administer("setpolicy", footage.DIRECTORY, "--expire", f"{files * footage.FILE_BYTES}B")
    return files


def measure(site: Site) -> Sample:
    sample: Sample = {}
    for machine in site.machines:
        disk = os.statvfs(machine.disk.path)
        sample[f"{machine.name} disk %"] = 100 - 100 * disk.f_bavail / disk.f_blocks
        sample[f"{machine.name} inodes"] = disk.f_files - disk.f_ffree
    sample["masters MiB"] = sum(machine.master.resident_kib() for machine in site.machines) / 1024
    sample["chunkservers MiB"] = sum(machine.chunkserver.resident_kib() for machine in site.machines) / 1024
    for kind, services in ("mounts", site.mounts), ("mirrors", site.mirrors), ("gateways", site.gateways):
        sample[f"{kind} MiB"] = sum(service.resident_bytes() for service in services) / 2**20
    return sample


def check_growth(samples: list[Sample]) -> Iterator[str]:
    """The slope is the median of those between all pairs of samples, so a single peak does not count."""
    for name in samples[0] if len(samples) >= 4 else ():
        values = [one[name] for one in samples[len(samples) // 2:]]
        slope = median((b - a) / (j - i) for (i, a), (j, b) in itertools.combinations(enumerate(values), 2))
        growth = slope * len(samples) / median(values)
        print(f"{name}: {median(values):.0f}, and {growth:+.0%} in a run")
        if growth > GROWTH_MAX:
            yield f"S6 is broken: {name} grows by {slope:.2f} in each turn"


def check_writers(site: Site) -> Iterator[str]:
    for name, ledger in site.ledgers.items():
        if ledger.failures or ledger.longest_wait > LONGEST_WAIT:
            yield f"S5 is broken: {name} had {ledger.failures} failures, and waited {ledger.longest_wait:.1f} s"


def check_footage(site: Site, files: int) -> Iterator[str]:
    for number in sorted(site.ledgers["footage"].durable)[-files:]:
        if site.cluster.cli("cat", f"{footage.DIRECTORY}/{number}", check=False).stdout != footage.content_of(number):
            yield f"S1 is broken: the footage {number} is missing or wrong"


def is_healthy(site: Site) -> bool:
    status = site.cluster.status()
    return bool(status.get("health") == "OK" and status["chunks"]["full"] == status["chunks"]["total"])


def run(site: Site, turns: int, random: Random) -> None:
    os.environ["GFS_SITE_PAUSE"] = "1"  # the footage needs the CPU time
    site.start_clients()
    site.wait_for_progress()
    files = set_expiry(site)
    ledger = site.ledgers["footage"] = Ledger(site.logs, "footage")
    key = site.cluster.new_key("client", "footage", "--path", footage.DIRECTORY)
    site.writers.append(site.add_service("footage", [sys.executable, footage.__file__, str(site.logs)], key))
    site.start_clients()
    outages = dict(zip((3, 5, 7), zip(OUTAGES, random.sample(site.machines, 3))))
    samples = []
    for turn in range(1, turns + 1):
        if turn in outages:
            outage, machine = outages[turn]
            note(f"{outage.__name__}: {machine.name}")
            outage(site, machine, random)
        site.wait_for(f"turn {turn}", lambda: len(ledger.durable) >= turn * files, 600)
        site.wait_for("health OK and three replicas of each chunk (S5, S6)", lambda: is_healthy(site))
        samples.append(measure(site))
        note(f"turn {turn}: " + ", ".join(f"{name} {value:.0f}" for name, value in samples[-1].items()))
        require_none(check_writers(site))
    site.stop_writers()
    require_none([*check_writers(site), *check_footage(site, files), *check_growth(samples)])
    print(f"passed: {turns} turns of {files * footage.FILE_BYTES >> 20} MiB; no call failed, and the longest wait was "
          f"{max(one.longest_wait for one in site.ledgers.values()):.1f} s")
