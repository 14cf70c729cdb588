"""Slow or hanging disks for real processes, by a preloaded library (slow_sync.c)."""

import os
import subprocess
from pathlib import Path


class SlowSync:
    """Commands that begin with `prefix` wait in each sync for the time that was set last. At first they do not wait."""

    def __init__(self, directory):
        library, self.control = f"{directory}/slow_sync.so", f"{directory}/sync_delay"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_suffix(".c")], check=True)
        self.prefix = ["env", f"LD_PRELOAD={library}", f"GFS_E2E_SYNC_DELAY={self.control}"]

    def set(self, milliseconds):
        Path(self.control + ".new").write_text(str(milliseconds))
        os.replace(self.control + ".new", self.control)

    def hang(self):
        self.set(1_000_000_000)

    def fail_once(self, file_size):
        self.set(-file_size)
