"""In a cluster with keys, a standby shares its master's key. It finds the master after a move, even after a refused
promotion, and replaces the master when that is lost."""

import signal
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import free_ports, main, wait_for  # noqa: E402
from keys_test import Keyed  # noqa: E402

REFUSED = 9


class KeyedShadow(unittest.TestCase):
    def test_it_follows_its_master_after_a_move_and_takes_its_place(self):
        cluster = Keyed(self)
        base = free_ports(40)
        first, moved, second, server_at = (f"tcp://127.0.0.1:{base + 10 * i}" for i in range(4))
        master = cluster.daemon("master", "gfs-master")
        master.start(["--listen", first, "--format", "--keys"]).wait_ready()
        server = cluster.daemon("server", "gfs-chunkserver", "--listen", server_at, "--join",
                                cluster.invite("chunkserver", "server"))
        server.start().wait_ready()
        backup = f"{cluster.root}/gfs.backup"
        cluster.cli("backup", backup)
        shadow = cluster.daemon("shadow", "gfs-master", "--listen", second)
        shadow.start(["--follow", first, "--key", backup]).wait_ready()

        def expect_to_follow(at, path):
            cluster.cli("--master", at, "mkdir", path)
            wait_for(f"the shadow to have {path}",
                     lambda: cluster.cli("--master", second, "--stale-ok", "ls", path, check=False).returncode == 0)

        expect_to_follow(first, "/before")
        self.assertEqual(shadow.kill(signal.SIGTERM), 0)
        self.assertEqual(master.kill(signal.SIGTERM), 0)
        master.start(["--listen", moved]).wait_ready()
        shadow.start(["--follow", moved]).wait_ready()
        expect_to_follow(moved, "/moved")

        promote = ["--master", second, "master", "promote", "--master-is-off", second]
        self.assertEqual(cluster.cli(*promote, check=False).returncode, REFUSED, "the master lives")
        expect_to_follow(moved, "/refused")
        master.kill()
        self.assertEqual(shadow.kill(signal.SIGTERM), 0)
        shadow.start(["--follow", moved]).wait_ready()  # no master can tell it the keys
        cluster.cli(*promote)
        cluster.cli("--master", second, "mkdir", "/on")
        cluster.cli("--master", second, "ls", "/refused")


if __name__ == "__main__":
    main()
