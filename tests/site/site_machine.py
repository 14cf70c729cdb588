"""A machine with a master, a chunkserver, a disk and a boot id."""

import shutil
import signal
import subprocess
import tempfile
import uuid
from pathlib import Path

from disk_image import DiskImage
from harness import Cluster
from slow_sync import SlowSync

WITH_BOOT_ID = ["unshare", "--mount", "--propagation", "slave", "sh", "-c",
                'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"']


class Machine:
    def __init__(self, cluster: Cluster, number: int, mebibytes: int, logs: Path) -> None:
        self.name = f"pi{number}"
        self.address = f"10.77.0.{number}"
        self.is_on = False
        self.disk = DiskImage(Path(cluster.root, self.name), mebibytes)
        self.sync_delay = SlowSync(tempfile.mkdtemp(dir=cluster.root))
        self.boot_id = Path(cluster.root, f"{self.name}.boot_id")
        # Daemons on loopback addresses would not be recognized as one machine.
        subprocess.run(["ip", "address", "add", f"{self.address}/32", "dev", "lo"], check=True)
        host = f"tcp://{self.address}"
        self.master = cluster.new_master(f"{self.name}/master", f"{host}:7500")
        self.chunkserver = cluster.new_chunkserver(f"{self.name}/chunkserver", f"{host}:7510", rack=self.name)
        self.chunkserver.arguments += ["--name", self.name]
        self.daemons = [self.master, self.chunkserver]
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
        self.disk.lose_power()

    def lose_master(self) -> None:
        """The chunkserver keeps running, but is no longer supervised."""
        self.is_on = False
        self.master.kill()
        shutil.rmtree(self.master.directory)

    def supervise(self) -> None:
        for daemon in self.daemons:
            if self.is_on and not daemon.running():
                raise AssertionError(f"{daemon.name} exited with {daemon.process.returncode}:\n{daemon.log()[-2000:]}")

    def _stop(self, number: signal.Signals) -> None:
        self.is_on = False
        for daemon in reversed(self.daemons):
            daemon.kill(number)
        self._change_boot_id()

    def _change_boot_id(self) -> None:
        self.boot_id.write_text(f"{uuid.uuid4()}\n")
