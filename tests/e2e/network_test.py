"""A master and five chunkservers in three racks, each on a machine of its own, started as the manual says it."""

import sys
import tempfile
import unittest

import boards
from harness import Cluster, main, wait_for

MASTER = "gfs-master.test"


class Boards(unittest.TestCase):
    racks = ["r1", "r1", "r2", "r2", "r3"]

    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="gfs-e2e-")
        self.network = boards.Network(self.root)
        self.addCleanup(self.network.close)
        self.cluster = Cluster(len(self.racks), root=self.root)
        self.addCleanup(self.cluster.close)
        self.master = boards.Board(self.network, 1)
        self.network.name(MASTER, self.master.address)
        self.cluster.address = f"tcp://{MASTER}:7500"
        self.boards = [boards.Board(self.network, 11 + number) for number in range(len(self.racks))]
        self.place(self.cluster.master, self.master, "--listen", "tcp://0.0.0.0:7500", "--advertise",
                   self.cluster.address)
        for number, board in enumerate(self.boards):
            self.place(self.cluster.chunkservers[number], board, "--listen", "tcp://0.0.0.0:7510", "--master",
                       self.cluster.address, "--rack", self.racks[number])
        self.cluster.format_and_start()
        self.ids = {one["address"]: one["server"] for one in self.servers()}

    @staticmethod
    def place(daemon, board, *options):
        """Runs the daemon on its machine, with these options replacing those for a single-machine cluster."""
        names = options[::2]
        pairs = zip(daemon.arguments[1::2], daemon.arguments[2::2])
        kept = [one for pair in pairs if pair[0] not in names for one in pair]
        daemon.arguments = board.enter + daemon.arguments[:1] + kept + list(options) + ["--insecure"]

    def servers(self):
        return self.cluster.json("server", "ls")

    def server(self, number):
        """The `server ls` entry of the server that first ran on this machine."""
        first = self.ids[f"tcp://{boards.NETWORK}.{11 + number}:7510"]
        return next(one for one in self.servers() if one["server"] == first)

    def put(self, *paths):
        for path in paths:
            self.cluster.cli("--timeout", "30s", "put", "-", path, stdin=path.encode() * 1000)

    def check(self, *paths):
        for path in paths:
            self.assertEqual(self.cluster.cli("cat", path).stdout, path.encode() * 1000)

    def wait_whole(self):
        def whole():
            chunks = self.cluster.status()["chunks"]
            return chunks["total"] == chunks["full"]

        wait_for("every chunk to have its replicas", whole, 90)

    def test_a_cluster_on_six_machines(self):
        files = [f"/before{number}" for number in range(6)]
        self.put(*files)
        self.check(*files)
        racks = dict(zip((self.server(number)["server"] for number in range(5)), self.racks))
        for path in files:
            members = [one["server"] for one in self.cluster.json("chunk", "ls", path)[0]["members"]]
            self.assertEqual(len({racks[one] for one in members}), 3, f"{path} is not in three racks")

        self.cluster.chunkservers[0].kill()
        self.put("/one-killed")
        wait_for("the killed server to be lost", lambda: self.server(0)["state"] == "lost")
        self.wait_whole()
        self.cluster.chunkservers[0].start().wait_ready()
        self.cluster.wait_up(5)

        for board in self.boards[2:4]:  # a whole rack
            board.plug(False)
        self.put("/partition")
        self.check(*files)
        for board in self.boards[2:4]:
            board.plug(True)
        self.cluster.wait_up(5)
        self.wait_whole()
        self.check(*files, "/one-killed", "/partition")

    def test_a_board_with_a_new_address_is_found(self):
        self.put("/before")
        self.boards[1].move_to(f"{boards.NETWORK}.42")
        wait_for("the server at its new address",
                 lambda: (lambda one: one["state"] == "up" and one["address"] == f"tcp://{boards.NETWORK}.42:7510")
                 (self.server(1)), 60)
        self.put("/after")
        self.check("/before", "/after")

    def test_a_server_whose_packets_to_the_master_are_lost_is_replaced(self):
        self.put("/before")
        self.boards[4].lose_packets_to(self.master, True)
        wait_for("the server to be lost", lambda: self.server(4)["state"] == "lost", 60)
        self.put("/meanwhile")
        self.check("/before", "/meanwhile")
        self.boards[4].lose_packets_to(self.master, False)
        self.cluster.wait_up(5)
        self.wait_whole()

    def test_the_master_is_found_by_its_name_at_another_address(self):
        self.put("/before")
        self.master.move_to(f"{boards.NETWORK}.2")
        self.network.name(MASTER, self.master.address)
        self.cluster.wait_up(5)
        self.put("/after")
        self.check("/before", "/after")


if __name__ == "__main__":
    if not boards.run_inside():
        print("skipped: this machine does not allow network namespaces")
        sys.exit(77)
    main()
