"""A chunkserver is limited to 110 kB/s, so 1 MiB takes longer than the call deadline (5 s) and the idle timeout of a
connection (8 s). Reads and writes succeed anyway, because they make continuous progress."""

import random
import subprocess
import unittest

from harness import Cluster, main, program
from proxy import Network

RATE = 110_000


class SlowLink(unittest.TestCase):

    def test_files_come_and_go_as_fast_as_the_connection_allows(self):
        cluster = Cluster(1)
        self.addCleanup(cluster.close)
        network = Network()
        self.addCleanup(network.close)
        server = cluster.chunkservers[0]
        listen = int(server.arguments[server.arguments.index("--listen") + 1].rsplit(":", 1)[1])
        network.add("cs1", listen + 5, listen).pid = lambda: server.process.pid if server.process else None
        server.arguments += ["--advertise", f"tcp://127.0.0.1:{listen + 5}"]
        cluster.format_and_start()
        network.share_rate("cs1", ("control", "data"), RATE)
        content = random.Random(4).randbytes(1 << 20)
        cluster.cli("put", "-", "/f", stdin=content)
        command = [program("gfs-cli"), "--master", cluster.address, "cat", "/f"]
        readers = [subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) for _ in range(2)]
        for reader in readers:
            out, error = reader.communicate(timeout=120)
            self.assertEqual(reader.returncode, 0, error.decode())
            self.assertEqual(out, content)
        self.assertNotIn("lost_link", server.log())


if __name__ == "__main__":
    main()
