"""A machine with a chunkserver, disks, a boot id and usually a master."""

import shutil
import signal
import subprocess
import tempfile
import time
import uuid
from collections.abc import Sequence
from pathlib import Path

from disk_image import DiskImage
from harness import Cluster
from slow_sync import SlowSync
from timeline import note

WITH_BOOT_ID = ["unshare", "--mount", "--propagation", "slave", "sh", "-c",
                'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"']


class Machine:
    def __init__(self, cluster: Cluster, number: int, mebibytes: int, logs: Path, more_disks: Sequence[int] = (),
                 has_master: bool = True) -> None:
        self.name = f"pi{number}"
        self.address = f"10.77.0.{number}"
        self.is_on = False
        self.restart_after: float | None = None  # seconds; without it, a daemon that exits fails the test
        self.exits = 0
        self._restart_at: dict[str, float] = {}
        self.disk = DiskImage(Path(cluster.root, self.name), mebibytes)
        self.disks = [self.disk, *(DiskImage(Path(cluster.root, self.name + letter), size)
                                   for letter, size in zip("bcdefgh", more_disks))]
        self.sync_delay = SlowSync(tempfile.mkdtemp(dir=cluster.root))
        self.boot_id = Path(cluster.root, f"{self.name}.boot_id")
        # Daemons on loopback addresses would not be recognized as one machine.
        subprocess.run(["ip", "address", "add", f"{self.address}/32", "dev", "lo"], check=True)
        host = f"tcp://{self.address}"
        self.master = cluster.new_master(f"{self.name}/master", f"{host}:7500")
        self.chunkserver = cluster.new_chunkserver(f"{self.name}/chunkserver", f"{host}:7510", rack=self.name)
        self.chunkserver.arguments += ["--name", self.name]
        for disk in self.disks[1:]:
            self.chunkserver.arguments += ["--data", str(disk.path)]
        self.backup = str(self.disk.path / "backup")
        self.master.arguments += ["--backup-to", self.backup]
        self.daemons = [self.master, self.chunkserver] if has_master else [self.chunkserver]
        for daemon in self.daemons:
            daemon.arguments[:0] = [*WITH_BOOT_ID, str(self.boot_id), *self.sync_delay.prefix]
            daemon.log_path = logs / f"{daemon.name.replace('/', '-')}.log"
        self._change_boot_id()

    def start(self, *options: str) -> None:
        for daemon in self.daemons:
            if not daemon.running():
                daemon.start(options)
        self.is_on = True

    def send(self, number: signal.Signals) -> None:
        for daemon in self.daemons:
            daemon.process.send_signal(number)

    def shut_down(self) -> None:
        """Stops the machine cleanly, so its disk keeps all data."""
        self._stop(signal.SIGTERM)

    def lose_power(self) -> None:
        self.send(signal.SIGKILL)
        self._stop(signal.SIGKILL)
        for disk in self.disks:
            disk.lose_power()

    def destroy(self) -> None:
        """Leaves a machine that is off, and whose disks are empty."""
        self.send(signal.SIGKILL)
        self._stop(signal.SIGKILL)
        for disk in self.disks:
            disk.replace()

    def lose_master(self) -> None:
        self.daemons = [self.chunkserver]
        self.master.kill()
        shutil.rmtree(self.master.directory)

    def add_master(self, *options: str) -> None:
        self.daemons = [self.master, self.chunkserver]
        self.master.start(options)

    def supervise(self) -> None:
        """A crash always fails the test."""
        for daemon in self.daemons:
            if not self.is_on or daemon.running():
                continue
            status = daemon.process.returncode
            if status < 0 or self.restart_after is None:
                raise AssertionError(f"{daemon.name} exited with {status}:\n{daemon.log()[-2000:]}")
            if daemon.name not in self._restart_at:
                note(f"  {daemon.name} exited with status {status}, and will be restarted")
                self.exits += 1
                self._restart_at[daemon.name] = time.monotonic() + self.restart_after
            elif time.monotonic() >= self._restart_at[daemon.name]:
                del self._restart_at[daemon.name]
                daemon.start()

    def _stop(self, number: signal.Signals) -> None:
        self.is_on = False
        self._restart_at.clear()
        for daemon in reversed(self.daemons):
            daemon.kill(number)
        self._change_boot_id()

    def _change_boot_id(self) -> None:
        self.boot_id.write_text(f"{uuid.uuid4()}\n")
