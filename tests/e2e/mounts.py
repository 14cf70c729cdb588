"""Real FUSE mounts for tests: starts gfs-mount, and ends it so that no process stays blocked on it."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import SLOW, Daemon, program


def why_not():
    """Returns why this machine cannot mount, or an empty text if it can."""
    if not os.access("/dev/fuse", os.R_OK | os.W_OK):
        return "/dev/fuse is missing or not accessible"
    if not shutil.which("fusermount3"):
        return "fusermount3 is missing (package fuse3)"
    with open("/proc/self/status") as status:
        bounding = next(int(line.split()[1], 16) for line in status if line.startswith("CapBnd:"))
    if not bounding >> 21 & 1:
        return "mounting needs CAP_SYS_ADMIN, which this container does not have"
    if os.geteuid() == 0:
        with tempfile.TemporaryDirectory() as path:
            if subprocess.run(["mount", "-t", "tmpfs", "none", path], capture_output=True).returncode != 0:
                return "this container may not mount file systems"
            subprocess.run(["umount", path], check=True)
    return ""


def exit_if_impossible():
    """Ends a script that needs a mount with the status that means "skipped"."""
    if reason := why_not():
        print(f"skipped: {reason}")
        sys.exit(77)


def mount_options(path):
    """Returns the options of the gfs mount on `path`, or None if there is none. It sends the mount no request."""
    with open("/proc/self/mounts") as table:
        rows = [line.split() for line in table]
    return next((row[3].split(",") for row in rows if row[1:3] == [path.replace(" ", "\\040"), "fuse.gfs"]), None)


def is_blocked(process):
    """Whether the process waits for the reply to a FUSE request."""
    return Path(f"/proc/{process.pid}/wchan").read_text() in ("request_wait_answer", "__fuse_simple_request")


def unmount(path, lazy=False):
    return subprocess.run(["fusermount3", "-uz" if lazy else "-u", path], capture_output=True).returncode == 0


class Mount(Daemon):
    """`gfs-mount -f` on a directory of a harness.Cluster. Without a cluster, `source` and `options` must name one."""

    def __init__(self, cluster, source="/", options="", mountpoint=None, key=None):
        self.folder = os.path.realpath(tempfile.mkdtemp(prefix="gfs-e2e-mount-"))
        self.path = mountpoint or f"{self.folder}/mnt"
        if not mount_options(self.path):
            os.makedirs(self.path, exist_ok=True)
        if cluster:
            source = cluster.address + source
            key = key or cluster.key
        options += f",key={key}" if key else ""
        super().__init__("gfs-mount", [program("gfs-mount"), "-f", "-o", options, source, self.path], self.folder)

    def start(self):
        super().start()
        self.wait_until("to be ready", lambda: "event=mounted" in self.log() or not self.running(), 30)
        assert self.running(), self.log()
        return self

    def kill(self, with_signal=signal.SIGKILL):
        if self.running():
            self.process.send_signal(with_signal)
        return self.reap()

    def reap(self):
        try:
            return self.process.wait(timeout=20 * SLOW)
        except subprocess.TimeoutExpired:
            subprocess.run(["umount", "--force", "--no-canonicalize", self.path], capture_output=True)
            self.process.kill()
            return self.process.wait(timeout=20 * SLOW)

    def stop(self):
        """Unmounts, also if the mount is busy or dead, and returns the exit status of gfs-mount."""
        if self.running():
            self.process.send_signal(signal.SIGCONT)
            if not unmount(self.path):
                self.process.terminate()
        status = self.reap() if self.process else None
        if mount_options(self.path):
            unmount(self.path, lazy=True)
        return status

    def close(self):
        self.stop()
        if not mount_options(self.path):
            shutil.rmtree(self.folder, ignore_errors=True)

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.close()
            raise

    def __exit__(self, *_):
        self.close()
