"""Starts, kills and restarts real gfs processes on loopback, and runs gfs-cli against them.

Every wait ends when its condition is true, or fails at a deadline. All data is in one temporary directory, which is
removed at the end.
"""

import atexit
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import uuid
from unittest import mock

BIN = os.environ.get("GFS_BIN", os.path.join(os.path.dirname(__file__), "../../build/release/bin"))
SOURCE = os.environ.get("GFS_SOURCE", os.path.join(os.path.dirname(__file__), "../.."))
SLOW = 6 if "asan" in BIN or "tsan" in BIN else 1

# Clients remember the masters of a cluster in this directory, and create it when they need it.
os.environ["XDG_STATE_HOME"] = os.path.join(tempfile.gettempdir(), f"gfs-e2e-state-{uuid.uuid4()}")
atexit.register(shutil.rmtree, os.environ["XDG_STATE_HOME"], ignore_errors=True)


def program(name):
    return os.path.join(BIN, name)


PORTS = 100  # the most that one call may ask for
taken = []  # sockets whose names reserve the ports of this process


def free_ports(count):
    """The first of `count` neighbouring free ports (control, data, events, ...), reserved for this process.

    Tests run in parallel, and a server binds its ports some time after they were chosen. So they are reserved, and they
    are below the kernel's range for outgoing connections, where no client can take them."""
    assert count <= PORTS
    with open("/proc/sys/net/ipv4/ip_local_port_range") as file:
        ceiling = int(file.read().split()[0])
    first, last = (10000, ceiling) if ceiling > 11000 else (20000, 60000)
    while True:
        base = random.randrange(first, last - PORTS, PORTS)
        held = []
        name = socket.socket(socket.AF_UNIX)
        try:
            name.bind(f"\0gfs-e2e-ports-{base}")
            for port in range(base, base + count):
                one = socket.socket()
                held.append(one)
                one.bind(("127.0.0.1", port))
            taken.append(name)
            return base
        except OSError:
            name.close()
        finally:
            for one in held:
                one.close()


def free_address():
    """Returns a control address whose neighbouring ports are free, too."""
    return f"tcp://127.0.0.1:{free_ports(10)}"


def wait_for(what, condition, seconds=30):
    """Polls until condition() is true, and returns its value. Most conditions start a gfs-cli, so the pauses grow."""
    deadline = time.monotonic() + seconds * SLOW
    pause = 0.02
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {seconds * SLOW} s for {what}")
        time.sleep(pause)
        pause = min(0.2, pause * 1.3)


class Daemon:
    """One daemon: its command line, its log file, its process."""

    def __init__(self, name, arguments, root):
        self.name = name
        self.arguments = arguments
        self.log_path = os.path.join(root, name + ".log")
        self.process = None

    def option(self, name):
        return self.arguments[self.arguments.index(name) + 1]

    @property
    def address(self):
        return self.option("--listen")

    @property
    def port(self):
        return int(self.address.rsplit(":", 1)[1])

    @property
    def directory(self):
        return self.option("--data")

    def running(self):
        return self.process is not None and self.process.poll() is None

    def start(self, extra=()):
        self.log_start = os.path.getsize(self.log_path) if os.path.exists(self.log_path) else 0
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.arguments + list(extra),
                                            stdin=subprocess.DEVNULL,
                                            stdout=log,
                                            stderr=log)
        return self

    def log(self, since_start=True):
        with open(self.log_path, "rb") as log:
            log.seek(self.log_start if since_start else 0)
            return log.read().decode(errors="replace")

    def wait_ready(self, seconds=30):
        def ready():
            if self.process.poll() is not None:
                raise AssertionError(f"{self.name} exited with status {self.process.returncode}")
            return "event=ready" in self.log()

        self.wait_until("to be ready", ready, seconds)
        return self

    def wait_logged(self, text, seconds=30):
        """Waits until the log has `text` since the last start."""
        self.wait_until(f"to log {text}", lambda: text in self.log(), seconds)

    def wait_exit(self, seconds=30):
        """Waits until the process exits by itself, and returns its exit status."""
        self.wait_until("to exit", lambda: not self.running(), seconds)
        return self.process.returncode

    def wait_until(self, what, condition, seconds):
        try:
            wait_for(f"{self.name} {what}", condition, seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}:\n{self.log()[-4000:]}") from None

    def kill(self, with_signal=signal.SIGKILL):
        if self.process is not None and self.process.poll() is None:
            self.process.send_signal(with_signal)
        if self.process is not None:
            return self.process.wait(timeout=60 * SLOW)
        return None

    def resident_kib(self):
        with open(f"/proc/{self.process.pid}/status") as status:
            for line in status:
                if line.startswith("VmRSS:"):
                    return int(line.split()[1])
        return 0


class Cluster:
    """Masters and chunkservers, each in a process of its own.

    `master` is the master that creates the cluster, and `address` lists all masters. With keys, commands use a copy of
    the first admin.key, which was written before the other masters joined."""

    def __init__(self, chunkservers=3, root=None, master_settings="", chunkserver_settings="", masters=1, keys=False):
        self.root = root or tempfile.mkdtemp(prefix="gfs-e2e-")
        self.key = f"{self.root}/admin.key" if keys else None
        if "repair_after" not in master_settings:  # by default 30 s
            master_settings = 'repair_after = "1s"\nrepair_after_leaving = "1s"\n' + master_settings
        with open(f"{self.root}/master.toml", "w") as file:
            file.write(master_settings)
        with open(f"{self.root}/chunkserver.toml", "w") as file:
            file.write(chunkserver_settings)
        base = free_ports(10 * (chunkservers + masters))
        first, *others = (f"tcp://127.0.0.1:{base + 10 * i}" for i in range(chunkservers + masters))
        self.daemons = []  # close() kills all of them
        self.master = self.new_master("master", first)
        self.other_masters = [self.new_master(f"master-{i}", at) for i, at in enumerate(others[chunkservers:], 2)]
        self.address = ",".join(master.address for master in self.masters)
        self.chunkservers = [
            self.new_chunkserver(f"chunkserver-{i + 1}", at, f"r{i + 1}") for i, at in enumerate(others[:chunkservers])
        ]

    @property
    def masters(self):
        return [self.master] + self.other_masters

    def new_daemon(self, name, binary, *arguments):
        self.daemons.append(Daemon(name, [program(binary), "--data", f"{self.root}/{name}", *arguments], self.root))
        return self.daemons[-1]

    def new_master(self, name, address=None):
        """Returns a master that is not started yet."""
        return self.new_daemon(name, "gfs-master", "--listen", address or free_address(), "--config",
                               f"{self.root}/master.toml")

    def new_chunkserver(self, name, address=None, rack="default"):
        """Returns a chunkserver that is not started yet."""
        masters = [] if self.key else ["--master", self.address]  # a token contains the addresses
        return self.new_daemon(name, "gfs-chunkserver", *masters, "--listen", address or free_address(), "--rack", rack,
                               "--config", f"{self.root}/chunkserver.toml")

    def format_and_start(self):
        self.master.start(["--format"] + (["--keys"] if self.key else [])).wait_ready()
        if self.key:
            self.keep_admin_key()
        # The tokens are created first, while the only master is certain to be the leader.
        joins = [(master, self.join_options("master", master.name)) for master in self.other_masters]
        joins += [(server, self.join_options("chunkserver", server.name)) for server in self.chunkservers]
        for daemon, options in joins:
            daemon.start(options)
        self.wait_whole()
        return self

    def keep_admin_key(self):
        shutil.copy(f"{self.master.directory}/admin.key", self.key)

    def join_options(self, role, name):
        """Returns the options for the first start of a master or a chunkserver."""
        if self.key:
            return ["--join", self.invite(role, name)]
        return ["--join", self.master.address] if role == "master" else []

    def invite(self, role, name, *options):
        return self.cli("key", "invite", "--role", role, "--name", name, *options).stdout.decode().strip()

    def new_key(self, role, name, *options):
        """Issues a key, and returns the path of its file."""
        path = f"{self.root}/{name}.key"
        self.cli("join", self.invite(role, name, *options), key=path)
        return path

    def restart(self):
        for master in self.masters:
            master.start()
        for master in self.masters:
            master.wait_ready()
        for server in self.chunkservers:
            server.start()
        self.wait_whole()

    def wait_whole(self):
        for daemon in self.masters + self.chunkservers:
            daemon.wait_ready()
        if self.other_masters:
            self.wait_voters(len(self.masters))
        self.wait_up(len(self.chunkservers))

    def wait_up(self, count):
        wait_for(f"{count} servers up", lambda: self.status()["servers"]["up"] == count)

    def wait_voters(self, count):
        """Waits until exactly `count` masters vote, respond to the leader and have nearly all of its log."""

        def current(row):
            return row["role"] != "learner" and 0 <= row["last_seen_ms"] < 1000 and row["lag"] < 100

        wait_for(f"{count} voting masters", lambda: sum(map(current, self.master_rows())) == count)

    def master_rows(self):
        """Returns the rows of `master ls`, or no rows if there is no leader."""
        done = self.cli("--json", "master", "ls", check=False)
        return [json.loads(line) for line in done.stdout.splitlines()] if done.returncode == 0 else []

    def leader(self):
        def find():
            addresses = [row["address"] for row in self.master_rows() if row["role"] == "leader"]
            return next((daemon for daemon in self.daemons if daemon.running() and daemon.address in addresses), None)

        return wait_for("a leader", find)

    def make_leader(self, master):
        def leads():
            if self.leader() is not master:
                self.cli("master", "transfer", master.address, check=False)
            return self.leader() is master

        wait_for(f"{master.name} to be the leader", leads)

    def restart_leader(self):
        """Kills the leader and starts it again. In a group, another master usually takes over."""
        leader = self.leader()
        leader.kill()
        leader.start().wait_ready()

    def kill_all(self):
        for daemon in self.daemons:
            if daemon.running():
                daemon.process.send_signal(signal.SIGKILL)
        for daemon in self.daemons:
            if daemon.process is not None:
                daemon.process.wait(timeout=60)

    def close(self):
        self.kill_all()
        shutil.rmtree(self.root, ignore_errors=True)

    def logs(self):
        """Returns the end of the log of each daemon, for a failure message."""
        return "\n".join(f"--- {daemon.name}\n{daemon.log()[-1500:]}" for daemon in self.daemons if daemon.process)

    def command(self, *arguments, key=None):
        """Returns the command line of gfs-cli for this cluster."""
        key = key or self.key
        return [program("gfs-cli"), "--master", self.address, *(["--key", key] if key else []), *arguments]

    def cli(self, *arguments, check=True, stdin=None, timeout=300, key=None):
        """Runs one gfs-cli command, and returns the CompletedProcess (bytes)."""
        done = subprocess.run(self.command(*arguments, key=key),
                              input=stdin if stdin is not None else b"",
                              capture_output=True,
                              timeout=timeout * SLOW)
        if check and done.returncode != 0:
            raise AssertionError(f"{' '.join(arguments)} ended with {done.returncode}:\n"
                                 f"{done.stderr.decode(errors='replace')}\n{self.logs()}")
        return done

    def cli_start(self, *arguments, stdout=subprocess.DEVNULL, key=None):
        return subprocess.Popen(self.command(*arguments, key=key), stdin=subprocess.DEVNULL, stdout=stdout,
                                stderr=subprocess.PIPE)

    def json(self, *arguments):
        return [json.loads(line) for line in self.cli("--json", *arguments).stdout.splitlines()]

    def status(self):
        done = self.cli("--json", "status", check=False)
        if done.returncode != 0:
            return {"servers": {"up": -1}}
        return json.loads(done.stdout)


class ClusterTest(unittest.TestCase):
    """A test case with a fresh cluster as the manual recommends it: three masters, three chunkservers and keys."""

    masters = 3
    keys = True
    chunkservers = 3
    master_settings = ""  # TOML
    chunkserver_settings = ""

    def setUp(self):
        died = []  # otherwise a test would pass without the work of that thread
        self.enterContext(mock.patch.object(threading, "excepthook", lambda thread: died.append(thread.exc_value)))
        self.addCleanup(self.assertEqual, died, [], "threads of the test have failed")
        self.work = tempfile.mkdtemp(prefix="gfs-e2e-work-")
        self.addCleanup(shutil.rmtree, self.work, ignore_errors=True)
        self.cluster = Cluster(self.chunkservers, master_settings=self.master_settings,
                               chunkserver_settings=self.chunkserver_settings, masters=self.masters, keys=self.keys)
        self.addCleanup(self.cluster.close)
        self.cluster.format_and_start()


def main():
    unittest.main(module=sys.modules["__main__"], verbosity=2)
