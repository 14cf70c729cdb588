"""Every stoppage of work sends one alert and one resolution, and nothing else does (S12 in README.md)."""

import argparse
import random
import sys
import time
from collections.abc import Iterator

import site_test  # noqa: F401; first, because it sets the search paths
from bare_site import BareSite, Tally, run_isolated
from receivers import Webhook
from stoppages import Programs, Stoppage, stop_cleanly
from timeline import note

# A machine that is off raises these.
OUTAGE_CODES = {"GFS_SERVERS_LOST", "GFS_FEW_SERVERS", "GFS_CHUNKS_UNDER_REPLICATED", "GFS_CHUNKS_SUSPECT",
                "GFS_SERVERS_FLAPPING", "GFS_MASTERS_AWAY", "GFS_MASTERS_LAGGING", "GFS_MASTERS_NO_SPARE",
                "GFS_NO_LEADER", "GFS_BACKUP_FAILING"}
RESOLVED_WITHIN = 420  # seconds; a watcher waits for up to five minutes before it tries again


class Alerts:
    """Receives the alerts, and fails on each one that no stoppage explains."""

    def __init__(self) -> None:
        self.webhook = Webhook()
        self.stopped: set[tuple[str, str]] = set()  # the code and the subject
        self.raised: set[tuple[str, str]] = set()
        self.tally = Tally("notifications")

    def check(self) -> None:
        while self.webhook.requests:
            alert = self.webhook.requests.pop(0).body
            if (code := alert["code"]) in OUTAGE_CODES:
                continue
            new = {(code, subject) for subject in alert["subjects"]} - self.raised
            resolved = {(code, subject) for subject in alert["recovered_subjects"]}
            assert new or resolved, f"an alert has no news: {alert}"
            assert new <= self.stopped, f"a false alarm: {alert}"
            assert resolved <= self.raised - self.stopped, f"a false resolution: {alert}"
            self.raised = self.raised - resolved | new
            for column, subjects in (("alerts", new), ("resolved", resolved)):
                for _, subject in subjects:
                    note(f"  {column}: {code} {subject}")
                    self.tally.add(subject, column)


def wait(seconds: float) -> Iterator[None]:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        yield


def repeat_stoppage(site: BareSite, one: Stoppage, alerts: Alerts, dice: random.Random, until: float) -> Iterator[None]:
    def expect(raised: bool, seconds: float) -> Iterator[None]:
        for _ in wait(seconds):
            if (key in alerts.raised) == raised:
                return
            yield
        raise AssertionError(f"no {'alert' if raised else 'resolution'} for {key} within {seconds} s; health:\n"
                             + site.administer("health", "detail"))

    key = (one.code, one.subject)
    yield from wait(dice.uniform(40, 90))
    while True:
        note(f"{one.subject} stops")
        alerts.stopped.add(key)
        one.begin()
        yield from expect(True, one.noticed_within)
        yield from wait(dice.uniform(10, 90))
        assert one.subject in site.administer("--json", "health"), f"health does not name {one.subject}"
        note(f"{one.subject} resumes")
        alerts.stopped.remove(key)
        one.end()
        yield from expect(False, RESOLVED_WITHIN)
        if time.monotonic() + one.noticed_within > until:
            return
        yield from wait(dice.uniform(20, 120))


def cut_power(site: BareSite, seconds: float) -> None:
    running = [service for service in site.services if service.process or service.restart_at]
    for service in running:
        service.kill()
    for machine in site.machines:
        machine.lose_power()
    time.sleep(seconds)
    for starting in (*site.machines, *running):
        starting.start()


def disturb(site: BareSite, programs: Programs, dice: random.Random, until: float) -> Iterator[None]:
    """Causes events that must neither raise, clear nor repeat an alarm."""
    def elect() -> None:
        site.make_leader(dice.choice([machine for machine in site.machines if machine is not site.leading_machine()]))

    def reboot_leader() -> None:
        machine = site.leading_machine()
        machine.lose_power()
        site.run_for(20)
        machine.start()

    def cut_power_of_site() -> None:
        cut_power(site, dice.choice([5, 100]))

    def stop_or_start_bystanders() -> None:
        for service in programs.bystanders:
            if service.process:
                stop_cleanly(service)
            else:
                service.start()

    events = [elect, reboot_leader, cut_power_of_site]
    yield from wait(40)
    while time.monotonic() < until:
        stop_or_start_bystanders()
        for event in dice.sample(events, len(events)):
            yield from wait(dice.uniform(120, 180))
            if time.monotonic() >= until:
                return
            note(event.__name__.replace("_", " "))
            event()
            site.wait_for_voters(len(site.machines))


def run(site: BareSite, options: argparse.Namespace) -> None:
    alerts, dice, until = Alerts(), random.Random(options.seed), time.monotonic() + options.seconds
    with open(site.machines[0].master.option("--config"), "a") as settings:  # of all masters
        settings.write(f'alert = "{alerts.webhook.url}"\n')
    cut_power(site, 0)
    site.wait_for_redundancy()
    programs = Programs(site)
    steps = [disturb(site, programs, random.Random(dice.random()), until)]
    steps += [repeat_stoppage(site, one, alerts, random.Random(dice.random()), until) for one in programs.stoppages]
    while steps:
        site.run_for(1)
        for step in list(steps):
            alerts.check()
            if next(step, "ended"):
                steps.remove(step)
    site.wait_for("health without warnings about work",
                  lambda: set(site.cluster.status()["codes"]) <= {"GFS_SERVERS_FLAPPING"})
    alerts.check()
    note(f"passed:\n{alerts.tally}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--seconds", type=int, default=600)
    arguments = parser.parse_args()
    sys.exit(run_isolated(run, arguments, arguments.seconds + 1200))
