"""A mount keeps its files open while the masters are lost, and one that had fallen behind takes over."""

import errno
import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main, wait_for  # noqa: E402

APPEND = os.O_WRONLY | os.O_CREAT | os.O_APPEND


def append(descriptor, text):
    os.write(descriptor, text)
    os.fsync(descriptor)


class Recovery(ClusterTest):
    def test_appends_reach_the_file_that_the_recovered_master_knows(self):
        cluster = self.cluster
        cluster.wait_voters(3)
        mount = self.enterContext(mounts.Mount(cluster, options="timeout=60s"))
        old = os.open(f"{mount.path}/old", APPEND)
        cluster.make_leader(cluster.master)
        append(old, b"kept\n")
        cluster.master.kill()

        cluster.cli("snapshot", "create", "/old", "s")  # so the next appends go to a new chunk
        new = os.open(f"{mount.path}/new", APPEND)
        for descriptor in (old, old, new):
            append(descriptor, b"forgotten\n")
        for master in cluster.other_masters:
            master.kill()
        cluster.master.start(["--recover-alone"]).wait_ready()
        cluster.wait_up(3)
        wait_for("a new session", lambda: cluster.json("mounts"))

        append(old, b"recovered\n")
        os.close(old)
        self.assertEqual(cluster.cli("cat", "/old").stdout, b"kept\nrecovered\n")
        for call in (lambda: append(new, b"nowhere\n"), lambda: os.close(new)):
            with self.assertRaises(OSError) as raised:
                call()
            self.assertEqual(raised.exception.errno, errno.ESTALE)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
