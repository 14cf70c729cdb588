"""A whole site keeps its promises through power cuts and other faults. README.md describes the test."""

import argparse
import contextlib
import itertools
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from random import Random

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
import mounts  # noqa: E402
from harness import BIN, SOURCE  # noqa: E402

os.environ.update(PATH=f"{Path(BIN).resolve()}:{os.environ['PATH']}:/usr/sbin",
                  GFS_LIBRARY=str(Path(BIN).resolve().parent / "lib/libgfs.so.1"),
                  PYTHONPATH=":".join(str(Path(SOURCE, part).resolve()) for part in ("client_cli/python", "tests/e2e")))
sys.path[1:1] = os.environ["PYTHONPATH"].split(":")
import availability  # noqa: E402
import damaged_files  # noqa: E402
import faults  # noqa: E402
import file_results  # noqa: E402
import full_disks  # noqa: E402
import isolation  # noqa: E402
import job_results  # noqa: E402
import lost_masters  # noqa: E402
import mirror_copies  # noqa: E402
import steady_state  # noqa: E402
import stored_data  # noqa: E402
from deployment import Site  # noqa: E402
from site_writers import TIMELAPSE_LIMIT, directory_of  # noqa: E402
from timeline import note, require_none  # noqa: E402

# Each returns the violations of a site whose writers have stopped.
CHECKS = [stored_data.check, job_results.check, file_results.check, mirror_copies.check]
SECONDS_PER_ROUND = 90  # a machine that is slower than this runs overtime, instead of testing less
SHORT_RUN = 100  # seconds; only longer runs have time for slow disks and bursts


def run_round(site, round_faults, random):
    site.start_clients()
    site.wait_for_progress()
    for fault in round_faults:
        site.wait_for_redundancy()
        site.run_for(random.uniform(0, 1))
        note(fault.__name__)
        with availability.writers_continue(site) if fault in faults.ONE_MACHINE else contextlib.nullcontext():
            fault(site, random)
            site.start_clients()
            site.wait_for_progress()
    stop_and_check(site)


def stop_and_check(site):
    site.stop_writers()
    note("checking")
    require_none(violation for check in CHECKS for violation in check(site))
    for ledger in site.ledgers.values():
        ledger.record("checked", ledger.begun)


def run_site(options):
    end = time.monotonic() + options.seconds
    random = Random(options.seed)
    if options.full_disks:
        return full_disks.run(options.inside, options.seed)
    if options.one_of_four:
        return full_disks.lose_one_of_four(options.inside, options.turns or 2)
    if options.turns:
        return steady_state.run(Site(options.inside / "work", options.inside, steady_state.SETTINGS), options.turns,
                                random)
    if options.damage:
        return damaged_files.run(Site(options.inside / "work", options.inside, damaged_files.SETTINGS), end, random,
                                 stop_and_check)
    rounds = itertools.repeat([faults.BY_NAME[options.fault]]) if options.fault else faults.rounds(Random(options.seed))
    if options.seconds > SHORT_RUN and not options.fault:
        rounds = faults.with_slowness(rounds)
    site = Site(options.inside / "work", options.inside)
    if options.losses:
        return lost_masters.repeat_losses(site, random, options.losses)
    power_cuts = kills = 0
    for number, round_faults in enumerate(rounds, 1):
        run_round(site, round_faults, random)
        note(f"round {number} has passed")
        power_cuts += sum(fault in faults.POWER_CUTS for fault in round_faults)
        kills += faults.FILE_WORKER_KILLS * round_faults.count(faults.file_workers_are_killed)
        if time.monotonic() >= end and number * SECONDS_PER_ROUND >= options.seconds:
            break
    for name, ledger in site.ledgers.items():
        print(f"{name}: {len(ledger.durable)} of {ledger.begun} items were durable; {ledger.failures} calls failed")
    print(site.administer("mirror", "ls"), site.administer("snapshot", "schedule"), sep="\n")
    site.wait_for("the timelapse to expire", lambda: TIMELAPSE_LIMIT >= sum(
        row["size"] for row in site.cluster.json("ls", directory_of("timelapse"))))
    lost_masters.restore_continuous_backup(site, random)
    lost_masters.restore_old_file(site, random, longest_pause=max(2, options.seconds / 50))
    run_round(site, [faults.machine_reboots], random)
    print(f"passed: seed {options.seed}, {power_cuts} power cuts of the whole site, {kills} killed file workers")


def install_javascript(directory):
    """This needs the network, so it happens outside the namespaces."""
    shutil.copytree(Path(SOURCE, "client_cli/javascript"), directory / "package",
                    ignore=shutil.ignore_patterns("node_modules"))
    shutil.copy(Path(__file__).with_name("file_worker.mjs"), directory)
    subprocess.run(["npm", "install", "--silent", "--no-audit", "--no-fund", "--fetch-timeout=30000"],
                   cwd=directory / "package", check=True, timeout=300)


def run_isolated(options):
    if reason := mounts.why_not() or isolation.why_not():
        print(f"skipped: {reason}")
        return 77
    logs = Path(tempfile.mkdtemp(prefix="gfs-site-"))
    (logs / "work").mkdir()
    if not (options.full_disks or options.one_of_four):
        install_javascript(logs / "javascript")
    note(f"seed {options.seed}; the logs are in {logs}")
    command = [sys.argv[0], f"--seed={options.seed}", f"--seconds={options.seconds}"]
    command += [f"--fault={options.fault}"] if options.fault else []
    command += [f"--turns={options.turns}"] if options.turns else []
    command += [f"--losses={options.losses}"] if options.losses else []
    command += ["--damage"] if options.damage else []
    command += ["--full-disks"] if options.full_disks else []
    command += ["--one-of-four"] if options.one_of_four else []
    if isolation.run_inside([sys.executable, "-u", *command, f"--inside={logs}"], logs / "work",
                            2 * options.seconds + 300 * (options.turns + options.losses + 3 * options.full_disks)
                            + 900) != 0:
        print(f"FAILED. The logs and ledgers are in {logs}. To repeat the same faults:\n"
              f"  GFS_BIN={BIN} {sys.executable} {' '.join(command)}")
        return 1
    shutil.rmtree(logs)
    return 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=Random().randrange(10**6), help="chooses the faults")
    parser.add_argument("--seconds", type=int, default=SHORT_RUN, help="start new rounds for this long")
    parser.add_argument("--fault", choices=faults.BY_NAME, help="inject only this fault")
    parser.add_argument("--turns", type=int, default=0, help="instead, turn full disks over this often (20 or more)")
    parser.add_argument("--losses", type=int, default=0, help="instead, lose three masters and then one this often")
    parser.add_argument("--damage", action="store_true", help="instead, damage the files of one machine")
    parser.add_argument("--full-disks", action="store_true",
                        help="instead, lose, remove and add machines on full disks")
    parser.add_argument("--one-of-four", action="store_true",
                        help="instead, lose one of four machines at 80 %%, and write their capacity --turns times (2)")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.inside:
        return run_isolated(options)
    try:
        run_site(options)
    except AssertionError as error:
        print(error)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
