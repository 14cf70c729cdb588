"""Clients with keys on real sockets: a long round trip does not break the handshake, a timeout is not reported as a
refusal, and clients that wait for the masters back off."""

import select
import socket
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import Cluster, ClusterTest, main, wait_for  # noqa: E402
from proxy import Network  # noqa: E402
from users import User  # noqa: E402

UNAVAILABLE = 6


class FarClient(unittest.TestCase):
    """A proxy delays the traffic between the client and one master. More masters would add nothing to a handshake."""

    def setUp(self):
        self.work = self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-work-"))
        self.cluster = Cluster(0, keys=True)
        self.addCleanup(self.cluster.close)
        self.network = Network()
        self.addCleanup(self.network.close)
        master = self.cluster.master
        self.network.add("master", master.port + 5, master.port)
        self.cluster.address = f"tcp://127.0.0.1:{master.port + 5}"
        master.arguments += ["--advertise", self.cluster.address]
        self.cluster.format_and_start()
        self.user = User(self, self.cluster.key)

    def test_a_client_works_with_a_round_trip_of_800_ms(self):
        self.network.both("client", "master", delay=0.4)
        self.user.run("mkdir", "/far", seconds=30)

    def test_a_handshake_that_times_out_is_no_refusal(self):
        with open(self.cluster.master.option("--config"), "a") as settings:
            settings.write('handshake_timeout = "1s"\n')
        self.cluster.master.kill()
        self.cluster.master.start().wait_ready()
        self.network.both("client", "master", delay=0.4)
        done = self.user.attempt("ls", "/", seconds=6)
        self.assertEqual(done.returncode, UNAVAILABLE, done.stderr)
        self.assertNotRegex(done.stderr.decode(), "refus|revoked|not_allowed")


def silent_connections(ports, seconds):
    """Accepts connections on these ports without answering, and returns their times in seconds since the start."""
    listeners = [socket.create_server(("127.0.0.1", port)) for port in ports]
    accepted, times = [], []
    began = time.monotonic()
    while (left := began + seconds - time.monotonic()) > 0:
        for listener in select.select(listeners, [], [], left)[0]:
            accepted.append(listener.accept()[0])
            times.append(time.monotonic() - began)
    for one in listeners + accepted:
        one.close()
    return times


class WaitingClients(ClusterTest):
    chunkservers = 0  # they would connect to the masters, too

    def test_subscribers_back_off_and_then_continue(self):
        cluster = self.cluster
        cluster.cli("mkdir", "/before")
        subscribers = [User(self, cluster.key).watch() for _ in range(5)]
        wait_for("all subscriptions", lambda: all("/before" in events() for events in subscribers))
        cluster.kill_all()
        times = silent_connections([master.port for master in cluster.masters], 24)
        early, late = (sum(begin <= at < begin + 12 for at in times) / len(subscribers) for begin in (0, 12))
        print(f"connections of a subscriber: {early:.1f} in the first 12 s, {late:.1f} in the next 12 s")
        self.assertLessEqual(late, 2 * len(cluster.masters))
        cluster.restart()
        cluster.cli("mkdir", "/after")
        wait_for("all subscribers to continue", lambda: all("/after" in events() for events in subscribers))


if __name__ == "__main__":
    main()
