#!/usr/bin/env python3
"""Measures what `backup_to` costs on three masters with keys: the rate of commits, and the bytes that its disk writes.

It needs root, because each backup is on an ext4 image of its own.
"""

import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import Cluster  # noqa: E402

CLIENTS, COMMITS, ROUNDS, SECONDS = 8, 1500, 9, 60


def mount_image(path: str, stack: contextlib.ExitStack) -> str:
    os.mkdir(path)
    subprocess.run(["/sbin/mkfs.ext4", "-q", "-b4096", "-Elazy_itable_init=0,lazy_journal_init=0",
                    f"{path}.img", "256M"], check=True, capture_output=True)
    subprocess.run(["mount", "-o", "loop", f"{path}.img", path], check=True)
    stack.callback(subprocess.call, ["umount", "--lazy", path])
    return path


def commits_per_second(cluster: Cluster) -> float:
    began = time.monotonic()
    clients = [cluster.cli_start("-c", "chmod 755 /d; " * COMMITS) for _ in range(CLIENTS)]
    assert all(client.wait() == 0 for client in clients)
    return CLIENTS * COMMITS / (time.monotonic() - began)


def megabytes_per_day(cluster: Cluster, disk: str, files_per_second: int) -> float:
    def written() -> int:
        os.sync()
        device = os.stat(disk).st_dev
        return 512 * int(Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()[6])

    time.sleep(5)
    before, began = written(), time.monotonic()
    for second in range(1, SECONDS + 1):
        for number in range(files_per_second):
            cluster.cli("put", "-", f"/d/{second}-{number}", stdin=bytes(1000))
        time.sleep(max(0, began + second - time.monotonic()))
    return (written() - before) / (time.monotonic() - began) * 86400 / 1e6


def main() -> None:
    with contextlib.ExitStack() as stack:
        images = stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))
        disks = [mount_image(f"{images}/{number}", stack) for number in range(3)]
        plain, backed_up = (stack.enter_context(contextlib.closing(Cluster(masters=3, keys=True))) for _ in range(2))
        for master, disk in zip(backed_up.masters, disks):
            master.arguments += ["--backup-to", f"{disk}/backup"]
        for cluster in plain, backed_up:
            cluster.format_and_start().cli("mkdir", "/d")
        rates = [(commits_per_second(plain), commits_per_second(backed_up)) for _ in range(ROUNDS)]
        ratios = sorted(after / before for before, after in rates)
        print(f"commits: {statistics.median(rate for rate, _ in rates):.0f}/s; with the backup "
              f"{statistics.median(ratios):.3f} of that ({ratios[0]:.2f} to {ratios[-1]:.2f})", flush=True)
        for files in 0, 10:
            print(f"{files} files/s: {megabytes_per_day(backed_up, disks[0], files):.0f} MB a day", flush=True)


if __name__ == "__main__":
    main()
