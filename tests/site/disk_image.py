"""An ext4 image on a loop device. Unsynced data is only in the page cache above the device, not in the image."""

import os
import subprocess
from pathlib import Path

from harness import wait_for
from timeline import TIMEOUT


class DiskImage:
    def __init__(self, path: Path, mebibytes: int) -> None:
        self.path = path
        self.mebibytes = mebibytes
        self.image = path.with_suffix(".img")
        path.mkdir()
        self._format()

    def lose_power(self) -> None:
        """Continues with a copy of the image. The processes that use the disk must have been killed."""
        copy = self.path.with_suffix(".copy")
        wait_for(f"a consistent copy of {self.image.name}", lambda: self._copy_to(copy), TIMEOUT)
        self._unmount()
        copy.replace(self.image)
        self._mount()

    def replace(self) -> None:
        """Continues with an empty disk."""
        self._unmount()
        self.image.unlink()
        self._format()

    def _copy_to(self, copy: Path) -> bool:
        """Returns False if the kernel wrote to the image meanwhile. No power cut could leave such a mix of blocks."""
        device = self.path.stat().st_dev
        counters = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
        before = counters.read_text()
        requests_in_flight = int(before.split()[8])
        if requests_in_flight:
            return False
        subprocess.run(["cp", "--sparse=always", self.image, copy], check=True)
        return counters.read_text() == before

    def _format(self) -> None:
        subprocess.run(["mkfs.ext4", "-q", "-m", "0", "-J", "size=16", "-E", "lazy_itable_init=0", self.image,
                        f"{self.mebibytes}M"], check=True, stdout=subprocess.DEVNULL)
        self._mount()

    def _mount(self) -> None:
        subprocess.run(["mount", "-o", "loop,discard", self.image, self.path], check=True)

    def _unmount(self) -> None:
        wait_for(f"{self.path} to be unused",
                 lambda: subprocess.run(["umount", self.path], capture_output=True).returncode == 0, TIMEOUT)
