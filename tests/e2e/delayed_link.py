"""Delays the packets of a machine of boards.py in both directions. Needs Debian's vde-switch and vde-wirefilter, which
also work on kernels without netem.

  machine -- bridge -- tap -- vde_switch -- wirefilter -- tap -- the network's switch
"""

import os
import shutil
import subprocess

from boards import ip
from harness import wait_for


class DelayedLink:

    def __init__(self, board, milliseconds, directory):
        self.devices = bridge, near, far = [f"{board.port}-{part}" for part in ("br", "near", "far")]
        self.sockets = f"{directory}/{board.port}.vde"
        self.processes = []
        ip("link", "add", bridge, "up", "type", "bridge")
        ip("link", "set", board.port, "master", bridge)
        for tap, master in ((near, bridge), (far, "switch")):
            ip("tuntap", "add", tap, "mode", "tap")
            ip("link", "set", tap, "master", master, "up")
        self.start("vde_switch", "--hub", "--tap", near, "--sock", self.sockets)
        wait_for("vde_switch to listen", lambda: os.path.exists(f"{self.sockets}/ctl"))
        self.start("wirefilter", "-v", f"{self.sockets}:tap://{far}", "-d", str(milliseconds))

    def start(self, *command):
        with open(f"{self.sockets}.log", "ab") as log:
            # Both programs exit at the end of their standard input, so it must stay open.
            self.processes.append(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log))

    def close(self):
        for process in reversed(self.processes):
            process.kill()
            process.communicate()
        for device in self.devices:
            ip("link", "delete", device)
        shutil.rmtree(self.sockets, ignore_errors=True)
