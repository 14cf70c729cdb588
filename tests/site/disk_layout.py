"""Draws the disks of a site, and calculates what fits on them. This is independent of the master's account of space."""

from random import Random

from content import CHUNK

Layout = list[list[int]]  # the sizes of each machine's disks

MEBIBYTES_MAX = 9 << 10  # of all disks at the start, because they are in memory


def draw_machine(random: Random) -> list[int]:
    """Returns sizes in MiB. The first disk also holds the master's directory."""
    if random.random() < 0.3:
        first = random.randrange(896, 1280, 64)
        return [first, *(random.randrange(768, 1152, 64) for _ in range(random.randint(1, 2)))]
    return [random.randrange(1024, 2049, 64)]


def draw_site(random: Random) -> Layout:
    count = random.randint(4, 7)
    while True:
        layout = [draw_machine(random) for _ in range(count)]
        if sum(sum(disks) for disks in layout) <= MEBIBYTES_MAX and any(len(disks) > 1 for disks in layout):
            return layout


def margin_of(disk_bytes: int) -> int:
    """Returns the free space below which purging begins. A writer needs it for the time that a deletion takes."""
    return max(disk_bytes // 10, 4 * CHUNK)


def bytes_that_fit(machine_bytes: list[int], replicas: int) -> int:
    """A machine holds at most one replica of each byte, so the machines without the k largest need space for all but k
    replicas."""
    ascending = sorted(machine_bytes)
    return min(sum(ascending[:max(0, len(ascending) - k)]) // (replicas - k) for k in range(replicas))
