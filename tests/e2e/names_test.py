"""On a terminal a server is shown by its name; in a pipe by its id or address, which scripts rely on."""

import contextlib
import os
import pty
import subprocess
import unittest

import harness


class Names(unittest.TestCase):
    def setUp(self):
        self.cluster = harness.Cluster()
        self.addCleanup(self.cluster.close)
        for number, server in enumerate(self.cluster.chunkservers, 1):
            server.arguments += ["--name", f"pi{number}"]
        self.cluster.format_and_start()
        self.cluster.cli("put", "-", "/file", stdin=b"content")
        self.servers = self.cluster.json("server", "ls")
        self.handle = self.cluster.json("chunk", "ls", "/file")[0]["handle"]

    def on_terminal(self, *words):
        screen, terminal = pty.openpty()
        shown = b""
        with subprocess.Popen([harness.program("gfs-cli"), "--master", self.cluster.address, *words],
                              stdin=subprocess.DEVNULL, stdout=terminal, stderr=terminal):
            os.close(terminal)
            with contextlib.suppress(OSError):  # raised at the end of the terminal's output
                while more := os.read(screen, 65536):
                    shown += more
        os.close(screen)
        return shown.decode()

    def check(self, *words, name=r"pi\d"):
        with self.subTest(words):
            shown = self.on_terminal(*words)
            self.assertRegex(shown, name)
            self.assertEqual([one["name"] for one in self.servers if one["server"] in shown], [], shown)
            piped = self.cluster.cli(*words, check=False)
            self.assertNotRegex((piped.stdout + piped.stderr).decode(), name)

    def test_servers_are_shown_by_name(self):
        harness.wait_for("the largest server", lambda: "largest" in self.cluster.status().get("room", {}))
        self.check("status")
        harness.wait_for("all members", lambda: len(self.cluster.json("gossip")) == 4)
        self.check("gossip")
        self.check("chunk", "ls", "/file")
        self.check("chunk", "info", self.handle)
        self.check("why", "chunk", self.handle)
        self.check("events", "tail", "-n", "100")
        self.check("watch", "--from", "beginning", "--count", "3")
        self.check("--trace", "cat", "/file", name=r"chunk\.read > pi\d")

        self.cluster.chunkservers[1].kill()
        self.check("scrub", "status", name="server pi2: ")
        self.check("chunk", "verify", "/file", name="pi2: ")
        harness.wait_for("the master's word", lambda: "event=server_suspect" in self.cluster.master.log())
        self.assertRegex(self.cluster.master.log(), "event=server_suspect .* name=pi2")
        self.check("why", "server", self.cluster.chunkservers[1].address, name="silent since .* on other servers")
        self.check("server", "ok-to-stop", "pi1", name="pi2 is down, so without pi1, ")
        self.assertIn("no server pi9: the servers are pi1, pi2, pi3", self.on_terminal("server", "info", "pi9"))


if __name__ == "__main__":
    harness.main()
