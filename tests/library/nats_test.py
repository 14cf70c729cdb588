"""examples/nats_bridge.py stores each event once and in order in a real JetStream, although both are restarted."""

import base64
import contextlib
import json
import os
import shutil
import signal
import sys

from source_package import SOURCE, ClusterTest, main, wait_for

sys.path.append(f"{SOURCE}/examples")
import manual  # noqa: E402
from harness import Daemon, free_ports  # noqa: E402
from nats_bridge import Nats  # noqa: E402

SERVER = shutil.which("nats-server", path=f"{os.environ['PATH']}:/usr/sbin") or "nats-server"


class Bridge(ClusterTest):
    masters = 1
    chunkservers = 0

    def request(self, subject, body=None):
        nats = Nats(self.address)
        with contextlib.closing(nats.socket), contextlib.closing(nats.replies):
            return nats.request(f"$JS.API.STREAM.{subject}.gfs", body)

    def make_and_await(self, *names):
        self.cluster.cli("mkdir", *names)
        self.made += len(names)
        wait_for("the messages", lambda: self.request("INFO").get("state", {}).get("messages", 0) >= self.made)

    def test_each_event_is_stored_once(self):
        port = free_ports(1)
        self.address, self.made = f"127.0.0.1:{port}", 0
        server = Daemon("nats", [SERVER, "-a", "127.0.0.1", "-p", str(port), "-js", "-sd", self.work], self.work)
        bridge = Daemon("bridge", [sys.executable, f"{SOURCE}/examples/nats_bridge.py", "--nats", self.address, "/in"],
                        self.work)
        self.addCleanup(server.kill)
        self.addCleanup(bridge.kill)
        os.environ.update(manual.environment(self.cluster))
        start = self.cluster.json("cursor", "set", "nats", "now")[0]["at"]
        server.start().wait_logged("Server is ready")
        bridge.start()
        self.make_and_await("/in", "/in/a.b > *\r\n")

        bridge.kill()
        self.cluster.cli("cursor", "set", "nats", start)  # as if the bridge had died before it acknowledged anything
        bridge.start()
        self.make_and_await("/in/after the repeats")

        server.kill(signal.SIGTERM)
        self.cluster.cli("mkdir", "/in/while NATS is down")
        self.made += 1
        self.assertEqual(bridge.wait_exit(), 1)
        server.start().wait_logged("Server is ready")
        bridge.start()
        self.make_and_await("/in/last")

        messages = [self.request("MSG.GET", {"seq": number + 1})["message"] for number in range(self.made)]
        self.assertEqual({message["subject"] for message in messages}, {"gfs.dir.created"})
        self.assertEqual([{"v": 1} | json.loads(base64.b64decode(message["data"])) for message in messages],
                         self.cluster.json("watch", "/in", "--from", start, "-n", str(self.made)))


if __name__ == "__main__":
    main()
