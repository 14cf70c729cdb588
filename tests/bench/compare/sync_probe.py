"""Finds out what fsync and close wait for: the syncs of one kind of server hang, and the call returns or does not."""

import os
import time
from concurrent.futures import ThreadPoolExecutor, wait

from measure import Waits, seconds_of
from mount_systems import DATA, METADATA, Mount

CONTENT = os.urandom(300 << 10)
HANG_SECONDS, HANG_FACTOR = 0.5, 5  # syncs hang for this long, or for this multiple of the call's usual time


def waits_for(mount: Mount, role: str, call: str) -> bool:
    """The file is created before the syncs hang, so that only the write and the call can wait."""
    servers = mount.system.servers

    def create() -> int:
        return os.open(mount.point / f"sync-probe-{time.monotonic_ns()}", os.O_WRONLY | os.O_CREAT, 0o644)

    def finish(file: int) -> None:
        os.write(file, CONTENT)
        if call == "fsync":
            os.fsync(file)
        else:
            os.close(file)

    files = [create(), create()]
    try:
        usual = seconds_of(lambda: finish(files[0]))
        mount.await_late_syncs()
        with ThreadPoolExecutor(1) as pool:
            servers.disks[role].hang()
            try:
                finishing = pool.submit(finish, files[1])
                has_waited = not wait([finishing], max(HANG_SECONDS, HANG_FACTOR * usual)).done
            finally:
                servers.delay_syncs(servers.delay_ms)
            finishing.result()
    finally:
        for file in files if call == "fsync" else []:
            os.close(file)
    return has_waited


def probe(mount: Mount) -> Waits:
    roles = [role for role in (DATA, METADATA) if role in mount.system.servers.roles]
    fsync, close = (tuple(role for role in roles if waits_for(mount, role, call)) for call in ("fsync", "close"))
    return Waits(fsync, close, METADATA in roles)
