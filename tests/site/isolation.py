"""Runs the test in network, mount and process namespaces of its own.

However the test ends, the kernel then kills its processes, removes its mounts and releases its loop devices.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

UNSHARE = ["unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"]
TOOLS = {"ip": "iproute2", "mkfs.ext4": "e2fsprogs", "rsync": "rsync"}


def why_not() -> str:
    """Returns why this machine cannot run a site, or an empty text if it can."""
    if os.geteuid() != 0 or not os.access("/dev/loop-control", os.W_OK):
        return "needs root and loop devices"
    for tool, package in TOOLS.items():
        if not shutil.which(tool):
            return f"{tool} is missing (package {package})"
    if subprocess.run([*UNSHARE, "true"], capture_output=True).returncode != 0:
        return "this machine does not allow new namespaces"
    return ""


def run_inside(command: list[str], work: Path, seconds: float) -> int:
    """Runs a command with a file system in memory on `work`, and returns its exit status."""
    # The shell stays as process 1, and reaps orphans. The mount is shared, so that a disk that is unmounted also
    # disappears from the namespaces of the daemons.
    init = 'ip link set lo up && mount -t tmpfs --make-shared site "$TMPDIR" && "$@"; exit $?'
    environment = {name: value for name, value in os.environ.items()
                   if name not in ("GFS_KEY", "GFS_MASTER", "XDG_CONFIG_HOME")}
    environment.update(HOME=str(work), TMPDIR=str(work))
    try:
        return subprocess.run(["setpriv", "--pdeathsig", "KILL", *UNSHARE, "sh", "-c", init, "init", *command],
                              env=environment, stdin=subprocess.DEVNULL, timeout=seconds).returncode
    except subprocess.TimeoutExpired:
        print(f"the test was still running after {seconds:.0f} s", file=sys.stderr)
        return 1
