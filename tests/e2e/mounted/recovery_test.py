"""A mount keeps its files open while the masters are lost, and one that had fallen behind takes over."""

import errno
import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main  # noqa: E402

MIB = 1 << 20
APPEND = os.O_WRONLY | os.O_CREAT | os.O_APPEND


def append(descriptor, text):
    os.write(descriptor, text)
    os.fsync(descriptor)


def errno_of_close(descriptor):
    try:
        os.close(descriptor)
    except OSError as error:
        return error.errno
    return 0


class Recovery(ClusterTest):
    def test_a_sync_succeeds_only_if_the_recovered_file_has_the_data(self):
        cluster = self.cluster
        cluster.wait_voters(3)
        mount = self.enterContext(mounts.Mount(cluster, options="timeout=60s"))
        old, copied, idle = (os.open(f"{mount.path}/{name}", APPEND) for name in ("old", "copied", "idle"))
        files = {"log": os.open(f"{mount.path}/log", APPEND),
                 "image": os.open(f"{mount.path}/image", os.O_WRONLY | os.O_CREAT)}
        cluster.make_leader(cluster.master)
        append(copied, b"kept\n")
        cluster.master.kill()

        cluster.cli("snapshot", "create", "/copied", "s")  # so the next appends go to a copy of the chunk
        files["new"] = os.open(f"{mount.path}/new", APPEND)
        for descriptor in 2 * [old, copied, idle, *files.values()]:
            append(descriptor, bytes(MIB))
        for master in cluster.other_masters:
            master.kill()
        cluster.master.start(["--recover-alone"])

        # These writes usually overtake the recovery. A child process would sync them when it closes its descriptors.
        for descriptor in files.values():
            os.write(descriptor, b"u" * MIB)
        errnos = {name: errno_of_close(descriptor) for name, descriptor in files.items()}
        self.assertIn(errnos.pop("new"), (errno.ESTALE, errno.EIO))
        cluster.wait_up(3)
        for name, number in errnos.items():
            stored = cluster.cli("cat", f"/{name}").stdout.endswith(b"u" * MIB)
            self.assertIn(number, (0, errno.EIO) if stored else (errno.EIO,), name)
        self.assertNotIn(b"\0", cluster.cli("cat", "/log").stdout, "the size covers a chunk that was lost")

        # The recovered master has adopted the copy, so this file has lost nothing.
        append(copied, b"end\n")
        self.assertEqual(errno_of_close(copied), 0)
        self.assertEqual(cluster.cli("cat", "/copied").stdout, b"kept\n" + bytes(2 * MIB) + b"end\n")

        # The file lacks bytes that this descriptor wrote, although they were synced.
        self.assertRaises(OSError, append, old, b"after the loss\n")
        self.assertEqual(errno_of_close(old), errno.EIO)
        old = os.open(f"{mount.path}/old", APPEND)
        append(old, b"recovered\n")
        os.close(old)
        self.assertRegex(cluster.cli("cat", "/old").stdout, b"^(after the loss\n)?recovered\n$")
        # The same holds for a descriptor that has nothing left to send.
        self.assertEqual(errno_of_close(idle), errno.EIO)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
