"""A cluster with keys: authentication at each socket, three machines that join with the manual's commands, and enabling
keys on a running cluster.

The strangers here are ZeroMQ sockets of this test, at daemons that it has started.
"""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import tomllib
import unittest

import zmq
import zmq.utils.monitor

import boards
from harness import Daemon, free_ports, main, program, wait_for
from languages_test import Client, GfsError, javascript

LET_IN = zmq.EVENT_HANDSHAKE_SUCCEEDED
ENDS = (LET_IN, zmq.EVENT_DISCONNECTED, zmq.EVENT_CLOSED, zmq.EVENT_HANDSHAKE_FAILED_AUTH,
        zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL, zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL)


class Keyed:
    """A master and chunkservers in a cluster with keys."""

    def __init__(self, test, enter=()):
        self.root = tempfile.mkdtemp(prefix="gfs-e2e-")
        self.enter = list(enter)
        self.admin = f"{self.root}/master/admin.key"
        self.test = test
        test.addCleanup(subprocess.run, ["rm", "-rf", self.root], check=True)

    def daemon(self, name, what, *arguments, enter=None):
        daemon = Daemon(name, (self.enter if enter is None else enter) +
                        [program(what), "--data", f"{self.root}/{name}", *arguments], self.root)
        self.test.addCleanup(daemon.kill)
        return daemon

    def cli(self, *arguments, key=None, check=True, stdin=b""):
        environment = dict(os.environ, GFS_KEY=key or self.admin, HOME=self.root)
        done = subprocess.run([program("gfs-cli"), "--timeout", "10s", *arguments], input=stdin, capture_output=True,
                              timeout=60, env=environment)
        if check and done.returncode != 0:
            raise AssertionError(f"{arguments} ended with {done.returncode}:\n{done.stderr.decode()}")
        return done

    def invite(self, role, name, *options):
        return self.cli("key", "invite", "--role", role, "--name", name, *options).stdout.decode().strip()

    def key_of(self, role, name=None, *options):
        """Creates a key with this role, and returns the path of its file."""
        name = name or f"one-{role}"
        path = f"{self.root}/{name}.key"
        self.cli("join", self.invite(role, name, *options), key=path)
        return path

    def servers_up(self):
        return json.loads(self.cli("--json", "status").stdout)["servers"]["up"]


def from_text(text):
    """Decodes a key from its form in a key file."""
    import base64
    return base64.urlsafe_b64decode(text + "=")


def gets_in(kind, address, key, server_key):
    """Whether a socket with this key file, or with no key if it is None, is accepted."""
    context = zmq.Context.instance()
    with context.socket(kind) as one:
        one.linger = 0
        one.reconnect_ivl = 10_000
        if key is not None:
            with open(key, "rb") as file:
                pair = tomllib.load(file)
            one.curve_publickey, one.curve_secretkey = from_text(pair["key"]), from_text(pair["secret"])
            one.curve_serverkey = server_key
        with one.get_monitor_socket() as monitor:
            one.connect(address)
            event = None
            while event not in ENDS and monitor.poll(3000):
                event = zmq.utils.monitor.recv_monitor_message(monitor)["event"]
            one.disable_monitor()
        return event == LET_IN


class Sockets(unittest.TestCase):

    def test_a_new_master_keeps_its_key_if_it_stops_at_once(self):
        master = Keyed(self).daemon("master", "gfs-master", "--listen", f"tcp://127.0.0.1:{free_ports(5)}")
        master.start(["--format", "--keys"]).wait_ready()
        self.assertEqual(master.kill(signal.SIGTERM), 0)
        master.start().wait_ready()

    def test_an_old_copy_of_the_master_asks_its_servers_before_it_serves(self):
        cluster = Keyed(self)
        master = cluster.daemon("master", "gfs-master", "--listen", f"tcp://127.0.0.1:{free_ports(5)}")
        master.start(["--format", "--keys"]).wait_ready()
        server = cluster.daemon("server", "gfs-chunkserver", "--listen", f"tcp://127.0.0.1:{free_ports(5)}")
        server.start(["--join", cluster.invite("chunkserver", "server")]).wait_ready()
        master.kill(signal.SIGTERM)
        shutil.copytree(f"{cluster.root}/master", f"{cluster.root}/copy")
        master.start().wait_ready()
        wait_for("the server", lambda: cluster.servers_up() == 1)
        copy = cluster.daemon("copy", "gfs-master", "--listen", f"tcp://127.0.0.1:{free_ports(5)}")
        copy.start().wait_ready()
        self.assertRegex(copy.log(), "(?s)event=master_may_not_lead.*event=ready")

    def test_who_gets_in_where(self):
        cluster = Keyed(self)
        base = free_ports(20)
        at = [f"tcp://127.0.0.1:{base}", f"tcp://127.0.0.1:{base + 10}"]
        master = cluster.daemon("master", "gfs-master", "--listen", at[0])
        master.start(["--format", "--keys"]).wait_ready()
        server = cluster.daemon("server", "gfs-chunkserver", "--listen", at[1], "--join",
                                cluster.invite("chunkserver", "server"))
        server.start().wait_ready()
        wait_for("the server", lambda: cluster.servers_up() == 1)

        keys = {role: cluster.key_of(role) for role in ["admin", "client", "reader", "shadow", "metrics"]}
        keys["chunkserver"] = f"{cluster.root}/server/key"
        revoked = f"{cluster.root}/revoked.key"
        cluster.cli("join", cluster.invite("client", "gone"), key=revoked)
        cluster.cli("key", "revoke", "gone")
        other = Keyed(self)
        foreign = other.daemon("master", "gfs-master", "--listen", f"tcp://127.0.0.1:{free_ports(5)}", "--format",
                               "--keys")
        foreign.start().wait_ready()
        foreign.kill()

        keys_of_nodes = {}
        for name in ("master", "server"):
            with open(f"{cluster.root}/{name}/key", "rb") as file:
                keys_of_nodes[name] = from_text(tomllib.load(file)["key"])
        sockets = {
            "the master's control": (zmq.DEALER, base, "master"),
            "the master's events": (zmq.SUB, base + 2, "master"),
            "the master's gossip": (zmq.DEALER, base + 3, "master"),
            "the server's control": (zmq.DEALER, base + 10, "server"),
            "the server's data": (zmq.PUSH, base + 11, "server"),
            "the server's gossip": (zmq.DEALER, base + 13, "server"),
        }
        for socket, (kind, port, node) in sockets.items():
            address = f"tcp://127.0.0.1:{port}"
            for who, key in {"nobody": None, "another cluster": other.admin}.items():
                with self.subTest(socket=socket, who=who):
                    self.assertFalse(gets_in(kind, address, key, keys_of_nodes[node]))
            wait_for("the revoked key to be shut out",
                     lambda kind=kind, address=address, node=node: not gets_in(kind, address, revoked, keys_of_nodes[
                         node]), 2)
            for role in keys:
                with self.subTest(socket=socket, who=role):
                    hears = not socket.endswith("events") or role != "metrics"
                    self.assertEqual(gets_in(kind, address, keys[role], keys_of_nodes[node]), hears)

        put = cluster.cli("put", "-", "/f", key=keys["reader"], check=False, stdin=b"x")
        self.assertEqual(put.returncode, 5, put.stderr)
        cluster.cli("put", "-", "/f", key=keys["client"], stdin=b"x")
        self.assertEqual(cluster.cli("cat", "/f", key=keys["reader"]).stdout, b"x")
        self.assertEqual(cluster.cli("ls", "/", key=revoked, check=False).returncode, 5)
        self.assertIn("event=key_refused from=127.0.0.1", master.log())
        self.assertEqual(cluster.cli("--master", at[0], "ls", "/", key=other.admin, check=False).returncode, 5)
        nobody = subprocess.run([program("gfs-cli"), "--master", at[0], "ls", "/"], capture_output=True, timeout=60,
                                env={"HOME": cluster.root})
        self.assertEqual(nobody.returncode, 5, nobody.stderr)

        with Client(key=keys["client"]) as client, client.appender("/log") as log:
            log.append(b"from Python")
        subprocess.run(["node", "--input-type=module", "-e", f"""
            import {{ Client }} from "{javascript()}/javascript/gfs_client.mjs";
            const client = new Client("", {{ key: "{keys["client"]}" }});
            const log = await client.appender("/log");
            await log.append(Buffer.from("from JavaScript"));
            await log.sync();
            client.close();"""], check=True, timeout=60)
        with Client(key=keys["reader"]) as client:
            self.assertEqual([one.bytes for one in client.records("/log")], [b"from Python", b"from JavaScript"])

        master.kill()
        os.remove(f"{cluster.root}/master/key")
        os.remove(f"{cluster.root}/master/key.copy")
        self.assertNotEqual(master.start().process.wait(timeout=30), 0)
        self.assertIn("missing", master.log())


class Limited(unittest.TestCase):
    """Keys that are limited to one directory."""

    def test_a_key_reaches_its_directory_and_nothing_else(self):
        cluster = Keyed(self)
        base = free_ports(20)
        cluster.daemon("master", "gfs-master", "--listen", f"tcp://127.0.0.1:{base}", "--format",
                       "--keys").start().wait_ready()
        cluster.daemon("server", "gfs-chunkserver", "--listen", f"tcp://127.0.0.1:{base + 10}", "--join",
                       cluster.invite("chunkserver", "server")).start().wait_ready()
        for directory in ("/cameras/yard", "/cameras/door"):
            cluster.cli("mkdir", "-p", directory)
        cluster.cli("put", "-", "/cameras/door/f", stdin=b"not for the yard")
        yard = cluster.key_of("client", "yard", "--path", "/cameras/yard")
        viewer = cluster.key_of("reader", "viewer", "--path", "/cameras/yard")

        picture = os.urandom(3 << 20)
        cluster.cli("put", "-", "/cameras/yard/picture", key=yard, stdin=picture)
        cluster.cli("rappend", "/cameras/yard/log", key=yard, stdin=b"one\ntwo\n")
        small = f"{cluster.root}/small"
        os.mkdir(small)
        for name in range(20):
            with open(f"{small}/{name}", "wb") as file:
                file.write(b"%d" % name)
        cluster.cli("put", "-r", small, "/cameras/yard/small", key=yard)
        taken = cluster.cli("consume", "/cameras/yard/log", "--count", "2", key=yard).stdout
        self.assertEqual(taken, b"one\ntwo\n")
        for key in (yard, viewer):
            self.assertEqual(cluster.cli("cat", "/cameras/yard/picture", key=key).stdout, picture)
            self.assertEqual(cluster.cli("cat", "/cameras/yard/small/7", key=key).stdout, b"7")
            self.assertIn(b"small", cluster.cli("ls", "/cameras/yard", key=key).stdout)
            cluster.cli("status", key=key)
            for outside in (["ls", "/"], ["cat", "/cameras/door/f"], ["ls", "/cameras"],
                            ["watch", "/cameras", "--count", "1"], ["rm", "-r", "/cameras/yard"],
                            ["mv", "/cameras/yard/log", "/log"], ["trash", "ls"],
                            ["chunk", "verify", "/cameras/yard/picture"]):
                with self.subTest(outside=outside, key=key):
                    refused = cluster.cli(*outside, key=key, check=False)
                    self.assertEqual(refused.returncode, 5, refused.stderr)

        # The limit must also hold for a custom client that contacts the servers directly.
        with Client(key=yard) as client, Client(key=cluster.admin) as admin:
            with client.appender("/cameras/yard/python") as log:
                log.append(b"from Python")
            self.assertEqual([one.bytes for one in client.records("/cameras/yard/python")], [b"from Python"])
            where = {"first": 0, "count": 1, "packs": True}
            other, own = (one.ask("master.locate_for_read", {"inode": one.stat(path)["inode"], **where})["layout"][0]
                          for one, path in ((admin, "/cameras/door/f"), (client, "/cameras/yard/picture")))
            ask = {"handle": other["handle"], "version": other["version"], "offset": 0, "size": 5}
            for ticket in ("", own["ticket"]):
                with self.assertRaises(GfsError) as refused:
                    client.call(other["members"][0]["control"], "chunk.read", ask, ticket=ticket)
                self.assertEqual(refused.exception.code, "not_allowed")
            server = own["members"][0]["control"]
            sums, _ = client.call(server, "chunk.inspect", {"handle": own["handle"]}, ticket=own["ticket"])
            self.assertEqual(len(sums["checksums"]), 48)
            inode = client.stat("/cameras/yard/small/7")["inode"]
            pack = client.ask("master.locate_for_read", {"inode": inode, **where})["layout"][0]
            with self.assertRaises(GfsError) as refused:  # the checksums of a pack cover other files, too
                client.call(server, "chunk.inspect", {"handle": pack["handle"]}, ticket=pack["ticket"])
            self.assertEqual(refused.exception.code, "not_allowed")
            self.check_open_packs(cluster, yard, client, admin)

    def check_open_packs(self, cluster, key, client, admin):
        """The key adds to a pack of its own, and can use neither that pack nor the shared one for anything else."""
        cluster.cli("put", "-", "/cameras/yard/note", key=key, stdin=b"a note")
        own, shared = (one.ask("master.open_pack", {"path": "/cameras/yard/new"}) for one in (client, admin))
        self.assertNotEqual(own["pack"], shared["pack"])
        self.assertEqual(cluster.cli("cat", "/cameras/yard/note", key=key).stdout, b"a note")
        for pack in (own, shared):
            layout = pack["layout"]
            ask = {"handle": layout["handle"], "version": layout["version"], "offset": 0, "size": 5}
            for kind in ("chunk.read", "chunk.write"):
                with self.assertRaises(GfsError) as refused:
                    client.call(layout["members"][0]["control"], kind, ask, ticket=own["layout"]["ticket"])
                self.assertEqual(refused.exception.code, "not_allowed")
        part = {"path": "/cameras/yard/new", "offset": 0, "size": 5}
        for kind, ask, code in (("master.store_file", {"pack": shared["pack"], **part}, "sealed"),
                                ("master.finish_pack", {"inode": own["pack"], "files": [part]}, "not_allowed"),
                                ("master.locate_for_write", {"inode": own["pack"]}, "not_allowed")):
            with self.assertRaises(GfsError) as refused:
                client.ask(kind, ask)
            self.assertEqual(refused.exception.code, code, kind)


class Writer:
    """Appends a line every few ms with one long-lived gfs-cli, until it is told to end."""

    def __init__(self, test, path, *options, environment=None):
        self.path, self.lines = path, 0
        self.process = subprocess.Popen([program("gfs-cli"), *options, "rappend", path],
                                        stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                        env=environment)
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.write)
        test.addCleanup(self.process.kill)
        test.addCleanup(self.over.set)
        self.thread.start()

    def write(self):
        while not self.over.wait(0.005):
            try:
                self.process.stdin.write(b"line %d\n" % self.lines)
                self.process.stdin.flush()
            except BrokenPipeError:
                return
            self.lines += 1

    def go_on(self):
        """Waits for a hundred more lines."""
        wanted = self.lines + 100
        wait_for("more lines", lambda: self.lines >= wanted)

    def end(self):
        """Stops the writer, and returns its error output."""
        self.over.set()
        self.thread.join()
        complaint = self.process.communicate(timeout=60)[1].decode()
        return complaint or self.process.returncode


class Running(unittest.TestCase):

    def test_a_cluster_gets_keys_while_clients_write(self):
        cluster = Keyed(self)
        at = [f"tcp://127.0.0.1:{free_ports(10)}" for _ in range(6)]
        masters, servers = at[:3], at[3:]
        daemons = [cluster.daemon("master", "gfs-master", "--listen", masters[0])]
        daemons[0].start(["--format"]).wait_ready()
        for i, address in enumerate(masters[1:]):
            daemons.append(cluster.daemon(f"master{i}", "gfs-master", "--listen", address, "--join", masters[0]))
            daemons[-1].start().wait_ready()
        for i, address in enumerate(servers):
            daemons.append(cluster.daemon(f"server{i}", "gfs-chunkserver", "--listen", address, "--master",
                                          ",".join(masters)))
            daemons[-1].start().wait_ready()
        environment = {"HOME": cluster.root}

        def open_cli(*arguments):
            return subprocess.run([program("gfs-cli"), "--master", ",".join(masters), "--timeout", "10s", *arguments],
                                  capture_output=True, timeout=60, env=environment)

        wait_for("three servers", lambda: json.loads(open_cli("--json", "status").stdout)["servers"]["up"] == 3)
        before = Writer(self, "/before", "--master", ",".join(masters), environment=environment)
        before.go_on()
        done = open_cli("key", "init")
        self.assertEqual(done.returncode, 0, done.stderr)
        cluster.admin = done.stdout.decode().strip()
        self.assertNotEqual(open_cli("key", "init").returncode, 0)
        self.assertIn(b"GFS_KEYS_NOT_REQUIRED", open_cli("health").stdout)
        self.assertEqual(open_cli("key", "require").returncode, 5, "without a key")

        wait_for("all nodes to have keys", lambda: len(cluster.cli("key", "ls").stdout.splitlines()) == 7)
        with_key = dict(environment, GFS_KEY=cluster.key_of("client"))
        during = Writer(self, "/during", environment=with_key)
        for writer in (before, during):
            writer.go_on()
        self.assertFalse(before.end())
        cluster.cli("key", "require")
        wait_for("strangers to be turned away", lambda: open_cli("ls", "/").returncode == 5)
        self.assertEqual(cluster.cli("health").stdout.split(), [b"OK"])
        # After a restart, a daemon no longer listens on its side ports.
        for daemon in (daemons[5], daemons[2]):
            daemon.kill(signal.SIGTERM)
            daemon.start().wait_ready()
        wait_for("three servers again", lambda: cluster.servers_up() == 3)
        during.go_on()
        self.assertFalse(during.end())
        for writer in (before, during):
            lines = cluster.cli("records", writer.path).stdout.splitlines()
            self.assertEqual(lines, [b"line %d" % i for i in range(writer.lines)])


class Boards(unittest.TestCase):

    def test_three_machines_join_by_the_manual(self):
        root = tempfile.mkdtemp(prefix="gfs-e2e-")
        self.addCleanup(subprocess.run, ["rm", "-rf", root], check=True)
        network = boards.Network(root)
        self.addCleanup(network.close)
        machines = [boards.Board(network, number) for number in (1, 2, 3)]
        cluster = Keyed(self)
        with open(os.path.join(os.environ["GFS_SOURCE"], "docs/operations/security.md"), encoding="utf-8") as file:
            manual = file.read()

        def line(begin):
            """The manual's line that begins like this, with this test's programs and addresses."""
            found = re.search(rf"^{re.escape(begin)}.*$", manual, re.MULTILINE)
            self.assertTrue(found, begin)
            return found.group().split("#")[0].split()

        def start(name, machine, words, token=""):
            words = [token if word == "$TOKEN" else re.sub(r"10\.0\.0\.\d", machine.address, word) for word in words]
            del words[words.index("--data"):words.index("--data") + 2]
            cluster.daemon(name, words[0], *words[1:], enter=machine.enter).start().wait_ready()

        start("master", machines[0], line("gfs-master"))
        for number in (2, 3):
            token = cluster.invite("chunkserver", f"pi{number}")
            start(f"pi{number}", machines[number - 1], line("gfs-chunkserver"), token)
        wait_for("both servers", lambda: cluster.servers_up() == 2)
        cluster.cli("put", "-", "/f", stdin=b"x" * 3_000_000)
        self.assertEqual(cluster.cli("cat", "/f").stdout, b"x" * 3_000_000)
        cluster.cli("key", "revoke", "pi3")
        wait_for("pi3 to be gone", lambda: cluster.servers_up() == 1)
        self.assertEqual(cluster.cli("cat", "/f").stdout, b"x" * 3_000_000)


if __name__ == "__main__":
    if not re.search("Sockets|Limited|Running", " ".join(sys.argv)) and not boards.run_inside():
        print("no network namespaces can be made here")
        sys.exit(77)
    main()
