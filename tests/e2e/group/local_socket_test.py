"""The Unix sockets of a chunkserver give a key the rights that it has on the network, and no others."""

import os
import sys
import time
from pathlib import Path
from types import SimpleNamespace

sys.path.append(str(Path(__file__).parents[1]))
from harness import BIN, SOURCE, ClusterTest, main, wait_for  # noqa: E402

sys.path[:0] = [f"{SOURCE}/examples/python", f"{SOURCE}/client_cli/python"]
os.environ["GFS_LIBRARY"] = f"{BIN}/../lib/libgfs.so.1"
import gfs  # noqa: E402
from gfs_client import Client, GfsError  # noqa: E402
from gfs_client.wire import Link  # noqa: E402

NO_ACCESS = ("unreachable", "lost_link")


def use_socket(client, server, address, token):
    def prepare(socket, _):
        socket.plain_username, socket.plain_password = b"token", token.encode()

    if server in client.links:
        client.links[server].close()
    client.links[server] = Link(client.context, address, SimpleNamespace(prepare=prepare))


def code_of(client, server, kind, layout, ticket):
    ask = {key: layout[key] for key in ("handle", "version", "offset")} | {"size": layout["length"]}
    try:
        return client.call(server, kind, ask, ticket=ticket)[1]
    except GfsError as error:
        return error.code


class LocalSocket(ClusterTest):
    masters = 1

    def setUp(self):
        if os.geteuid() != 0 and not os.access(f"/run/user/{os.geteuid()}", os.W_OK):
            self.skipTest("this user has no directory in /run")
        super().setUp()

    def test_limits_roles_and_revocation_apply(self):
        cluster, server = self.cluster, self.cluster.chunkservers[0].address
        for directory in ("/own", "/other"):
            cluster.cli("mkdir", directory)
        for path in ("/own/a", "/own/b", "/other/c", "/own/d"):
            cluster.cli("put", "-", path, stdin=path[-1].encode())
        client = self.enterContext(Client(key=cluster.new_key("reader", "viewer", "--path", "/own")))
        ranges = client.ask("master.locate_packed", {"paths": ["/own/a", "/own/b", "/own/d"]})["ranges"]
        self.assertRaises(GfsError, client.ask, "master.locate_packed", {"paths": ["/own/a", "/other/c"]})
        self.assertEqual([one["layout"]["length"] for one in ranges], [2, 1])
        own = ranges[0]["layout"]

        def read(layout=own, ticket=own["ticket"]):
            return code_of(client, server, "chunk.read", layout, ticket)

        def offer():
            return client.call(server, "chunk.local_sockets", {})[0]["control"]

        wait_for("the server to know the key", lambda: read() == b"ab")
        used, late, issued = offer(), offer(), time.monotonic()
        use_socket(client, server, **used)
        self.assertEqual(read(), b"ab")
        self.assertEqual(read(ticket=""), "not_allowed")
        self.assertEqual(read(own | {"length": 3}), "not_allowed")
        self.assertEqual(code_of(client, server, "chunk.sync", own, own["ticket"]), "not_allowed")
        for address, token in ((used["address"], used["token"]), (used["address"], "guess"), (server, late["token"])):
            use_socket(client, server, address, token)
            self.assertIn(read(), NO_ACCESS, address)
        wait_for("the token to expire", lambda: time.monotonic() > issued + 10.1)
        use_socket(client, server, **late)
        self.assertIn(read(), NO_ACCESS)

        use_socket(client, server, **offer())
        unused = offer()
        cluster.cli("key", "revoke", "viewer")
        wait_for("the connection to be closed", lambda: client.links[server].losses.poll(0))
        use_socket(client, server, **unused)
        self.assertIn(read(), NO_ACCESS)

    def test_a_client_switches_by_itself_and_survives_a_restart(self):
        def connections():
            own = set()
            for daemon in self.cluster.chunkservers:
                own |= {os.path.realpath(link).rpartition("/")[2]
                        for link in Path(f"/proc/{daemon.process.pid}/fd").iterdir()}
            rows = [line.split() for line in Path("/proc/net/unix").read_text().splitlines()]
            return sum("gfs-chunkserver/" in row[-1] and row[5] == "03" and f"socket:[{row[6]}]" in own for row in rows)

        def copies_locally():
            content = os.urandom(4 << 20)
            client.put("/file", content)
            self.assertEqual(client.read("/file"), content)
            time.sleep(0.5)
            return connections() >= 2

        client = self.enterContext(gfs.Client(key=self.cluster.new_key("client", "writer")))
        wait_for("local connections", copies_locally)
        for daemon in self.cluster.chunkservers:
            daemon.kill()
            daemon.start().wait_ready()
        wait_for("new local connections", copies_locally, 60)


if __name__ == "__main__":
    main()
