"""The examples for starting daemons in docs/operations/install.md work when they are pasted into one shell, whole and
one after the other. They use fixed ports, so the shell has a network of its own."""

import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

import manual
from harness import BIN, SLOW, main

# The kernel ends the daemons together with the shell.
UNSHARE = ["unshare", "--net", "--pid", "--fork", "--mount-proc", "--kill-child",
           *([] if os.geteuid() == 0 else ["--map-root-user"])]


def describe_cluster(name):
    """Returns commands that save the state of the cluster which a plain `gfs-cli` reaches."""
    return (f"gfs-cli --json status > {name}.status\n"
            f"gfs-cli --json master ls > {name}.masters\n"
            "gfs-cli cat /first | cmp - /etc/os-release\n")


class ManualStart(unittest.TestCase):

    def test_the_examples_work_one_after_the_other(self):
        if subprocess.run([*UNSHARE, "true"], capture_output=True).returncode != 0:
            self.skipTest("this machine does not allow new namespaces")
        home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-")))
        (home / "build/release").mkdir(parents=True)
        (home / "build/release/bin").symlink_to(os.path.abspath(BIN))
        plain, keyed, stop = manual.blocks("operations/install.md", "Start the daemons manually")
        # The last command hangs if a daemon is left. Like a paste, the script is the shell's standard input.
        script = "".join(["ip link set lo up\n", plain, describe_cluster("plain"), keyed, describe_cluster("keyed"),
                          stop, "wait\n"])
        done = subprocess.run([*UNSHARE, "bash", "-ex"], input=script, cwd=home, capture_output=True, text=True,
                              env={"HOME": str(home), "PATH": os.environ["PATH"]}, timeout=120 * SLOW)
        self.assertEqual(done.returncode, 0, done.stderr)

        for name, roles in (("plain", ["leader"]), ("keyed", ["follower", "follower", "leader"])):
            status = json.loads((home / f"{name}.status").read_text())
            self.assertEqual((status["servers"]["up"], status["files"]), (3, 1), name)
            masters = map(json.loads, (home / f"{name}.masters").read_text().splitlines())
            self.assertEqual(sorted(master["role"] for master in masters), roles)


if __name__ == "__main__":
    main()
