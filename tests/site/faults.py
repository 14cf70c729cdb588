"""What happens to the site. Each fault returns with all machines on; its caller restarts the clients."""

import contextlib
import itertools
import signal
import time
from collections.abc import Callable, Iterator
from random import Random

import slowness
import stored_data
from deployment import Site
from service import Service
from site_machine import Machine
from timeline import note, require_none

Fault = Callable[[Site, Random], None]
FILE_WORKER_KILLS = 5  # in each round
RARELY_SYNCING = ("producer", "fsync")
ACTIVE_BEFORE_CUT = [(), (*RARELY_SYNCING, "worker-python"), RARELY_SYNCING,
                     (*RARELY_SYNCING, "worker-python", "o_sync")]  # prefixes of names; () pauses nothing


@contextlib.contextmanager
def quiet_moment(site: Site, random: Random) -> Iterator[None]:
    """Pauses the programs that sync often. Their syncs also save the data of all other programs, because a chunkserver
    has one journal, so a busy site loses almost nothing in a power cut."""
    clients = site.writers + site.workers + site.mirrors
    active = random.choice(ACTIVE_BEFORE_CUT)
    paused = [client for client in clients if active and not client.name.startswith(active)]
    note(f"  active before the cut: {', '.join(active) or 'all programs'}")
    for service in paused:
        service.send(signal.SIGSTOP)
    site.run_for(random.uniform(1.5, 2.5))
    site.eventually(lambda: all(site.ledgers[name].unacknowledged() > 6 for name in RARELY_SYNCING), 5)
    yield
    for service in paused:
        service.send(signal.SIGCONT)


def cut_power(site: Site, random: Random, clients: list[Service]) -> None:
    with quiet_moment(site, random):
        # All processes are stopped first, so that none of them can react to the death of another.
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for machine in site.machines:
                machine.send(number)
            for client in clients:
                client.send(number)
    for client in clients:
        client.kill()
    for machine in site.machines:
        machine.lose_power()
    if clients:
        site.usb.lose_power()


def boot(site: Site, random: Random, without: Machine | None = None) -> None:
    for machine in random.sample(site.machines, len(site.machines)):
        if machine is not without:
            site.run_for(random.uniform(0, 0.5))
            machine.start()


def choose_machine(site: Site, random: Random) -> Machine:
    machine = random.choice(site.machines)
    note(f"  the machine is {machine.name}")
    return machine


def replace(site: Site, machine: Machine, *options: str) -> None:
    site.wait_for(f"{machine.name} to be declared lost", lambda: site.cluster.status()["servers"].get("lost"))
    token = site.administer("machine", "replace", machine.name, *options)
    machine.disk.replace()
    machine.start("--join", token)


def kill_one(services: list[Service], random: Random) -> None:
    service = random.choice(services)
    note(f"  the process is {service.name}")
    service.kill()


def cut_power_and_leave_one_off(site: Site, random: Random) -> Machine:
    absent = choose_machine(site, random)
    cut_power(site, random, site.services)
    boot(site, random, without=absent)
    require_none(stored_data.check_with_machine_off(site))
    note(f"  synced data is readable without {absent.name}")
    return absent


def power_cut(site: Site, random: Random) -> None:
    cut_power(site, random, site.services)
    boot(site, random)


def power_cut_delays_machine(site: Site, random: Random) -> None:
    cut_power_and_leave_one_off(site, random).start()


def power_cut_destroys_machine(site: Site, random: Random) -> None:
    """Chunks that were being written wait for the absent machine. --give-up may cost only their unsynced data."""
    replace(site, cut_power_and_leave_one_off(site, random), "--give-up")


def clients_outlive_power_cut(site: Site, random: Random) -> None:
    cut_power(site, random, [])
    boot(site, random)


def machine_reboots(site: Site, random: Random) -> None:
    reboot(site, choose_machine(site, random), random)


def reboot(site: Site, machine: Machine, random: Random) -> None:
    random.choice([machine.shut_down, machine.lose_power])()
    site.run_for(random.uniform(0, 3))
    machine.start()


def machine_hangs(site: Site, random: Random) -> None:
    hang(site, choose_machine(site, random), random)


def hang(site: Site, machine: Machine, random: Random) -> None:
    machine.send(signal.SIGSTOP)
    site.run_for(random.uniform(2, 15))  # it is declared lost after 10 s
    machine.send(signal.SIGCONT)


def machine_stays_off(site: Site, random: Random) -> None:
    stay_off(site, choose_machine(site, random), random)


def stay_off(site: Site, machine: Machine, random: Random) -> None:
    machine.lose_power()
    site.run_for(random.uniform(10, 45))  # repair is due 30 s after it is declared lost
    site.wait_for_progress()
    machine.start()


def machine_is_replaced(site: Site, random: Random) -> None:
    machine = choose_machine(site, random)
    machine.lose_power()
    replace(site, machine)


def worker_is_killed(site: Site, random: Random) -> None:
    kill_one(site.workers, random)


def file_workers_are_killed(site: Site, random: Random) -> None:
    for _ in range(FILE_WORKER_KILLS):
        site.run_for(random.uniform(0.5, 1))
        random.choice(site.file_workers).kill()
        site.start_clients()


def gateways_are_killed(site: Site, random: Random) -> None:
    """Each gateway is paused first, so that it dies with requests in progress."""
    for gateway in site.gateways:
        site.run_for(random.uniform(1, 1.5))  # a writer pauses for a second after an error
        gateway.send(signal.SIGSTOP)
        site.run_for(0.3)
        gateway.send(signal.SIGCONT)
        time.sleep(random.uniform(0, 0.005))
        gateway.kill()
        site.start_clients()


def mount_is_killed(site: Site, random: Random) -> None:
    kill_one(site.mounts, random)


def mirror_is_killed(site: Site, random: Random) -> None:
    kill_one(site.mirrors, random)


# A fault that is listed several times happens more often.
POWER_CUTS: list[Fault] = [*[power_cut] * 6, *[power_cut_delays_machine] * 3, power_cut_destroys_machine]
OTHERS: list[Fault] = [*[clients_outlive_power_cut] * 3, *[machine_reboots, mount_is_killed] * 2, machine_hangs,
                       machine_stays_off, machine_is_replaced, worker_is_killed, mirror_is_killed]
ONE_MACHINE = (machine_reboots, machine_hangs, machine_stays_off, machine_is_replaced)
SLOWNESS: list[Fault] = [slowness.disk_becomes_slow, slowness.writers_burst]
BY_NAME = {fault.__name__: fault
           for fault in [*POWER_CUTS, *OTHERS, *SLOWNESS, file_workers_are_killed, gateways_are_killed]}


def rounds(random: Random) -> Iterator[tuple[Fault, ...]]:
    """Yields the faults of each round. They are dealt like cards, so a long run contains all of them."""
    def deal(faults: list[Fault]) -> Iterator[Fault]:
        while True:
            yield from random.sample(faults, len(faults))

    return zip(deal(POWER_CUTS), deal(OTHERS), deal([file_workers_are_killed]), itertools.repeat(gateways_are_killed))


def with_slowness(plain_rounds: Iterator[tuple[Fault, ...]]) -> Iterator[tuple[Fault, ...]]:
    """Begins every third round with a fault of SLOWNESS. It comes first, so that it is not blamed for a late error that
    another fault has caused."""
    slow = itertools.cycle(SLOWNESS)
    for number, faults in enumerate(plain_rounds, 1):
        yield (next(slow), *faults) if number % 3 == 0 else faults
