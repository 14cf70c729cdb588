"""The recommended deployment in network namespaces: three machines, each with a master and a chunkserver, and a client
machine. The cluster has keys and default settings, and all programs run as an ordinary user.

The calling script must have entered its own namespaces with boards.run_inside().
"""

import os
import shutil
import tempfile
from pathlib import Path

import boards
from delayed_link import DelayedLink
from harness import Cluster, Daemon, program
from slow_sync import SlowSync

NOBODY = 65534
CLIENT = 100  # the last byte of its address


def is_really_root():
    """In a user namespace, root is only another name for the ordinary user who started the test."""
    return os.getuid() == 0 and Path("/proc/self/uid_map").read_text().split()[2] != "1"


class Machine:

    def __init__(self, site, name, number, named_by_token=False):
        self.name, self.number = name, number
        self.board = site.connect(number)
        self.master = site.daemon_on(self.board, f"{name}-master", "gfs-master", 7500)
        naming = [] if named_by_token else ["--name", name]
        self.chunkserver = site.daemon_on(self.board, name, "gfs-chunkserver", 7510, "--rack", name, *naming)


class Site(Cluster):
    """`sync_ms` is added to each sync of a daemon, and `round_trip_ms` to the round trip between any two machines.
    Without `drop_root`, the programs run as the user of the test, whose mounts and gateways can then use the key."""

    def __init__(self, sync_ms=0, round_trip_ms=0, drop_root=True):
        super().__init__(chunkservers=0, root=tempfile.mkdtemp(prefix="gfs-e2e-"), keys=True)
        self.user = ["env", "-i", f"HOME={self.root}"]
        if drop_root and is_really_root():
            os.chown(self.root, NOBODY, NOBODY)
            self.user[:0] = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]
        for name in ("gfs-master", "gfs-chunkserver", "gfs-cli"):  # the user may have no access to the build directory
            shutil.copy(program(name), self.root)
        self.disk = []
        if sync_ms:
            slow = SlowSync(self.root)
            slow.set(sync_ms)
            self.disk = slow.prefix
        self.round_trip_ms = round_trip_ms
        self.links = {}
        self.network = boards.Network(self.root)
        self.client = self.connect(CLIENT)
        self.daemons = []
        self.set_machines([Machine(self, f"pi{number}", number) for number in (1, 2, 3)])

    def set_machines(self, machines):
        self.machines = machines
        self.master, *self.other_masters = (machine.master for machine in machines)
        self.chunkservers = [machine.chunkserver for machine in machines]

    def connect(self, number):
        board = boards.Board(self.network, number)
        if self.round_trip_ms:  # a round trip crosses two links twice
            self.links[board] = DelayedLink(board, self.round_trip_ms / 4, self.root)
        return board

    def daemon_on(self, board, name, binary, port, *options):
        arguments = [f"{self.root}/{binary}", "--data", f"{self.root}/{name}", "--listen",
                     f"tcp://{board.address}:{port}", *options]
        self.daemons.append(Daemon(name, board.enter + self.user + self.disk + arguments, self.root))
        return self.daemons[-1]

    def keep_admin_key(self):
        super().keep_admin_key()
        os.chmod(self.key, 0o400)
        owner = os.stat(self.root)
        os.chown(self.key, owner.st_uid, owner.st_gid)

    def command(self, *arguments, key=None):
        """The client gets no address. It has only its key file, and the masters that it remembers."""
        return self.client.enter + self.user + [f"{self.root}/gfs-cli", "--key", key or self.key, *arguments]

    def power_off(self, machine):
        """The machine falls silent first, so that no connection is closed or refused."""
        machine.board.plug(False)
        machine.master.kill()
        machine.chunkserver.kill()
        self.network.remove(machine.board)
        if machine.board in self.links:
            self.links.pop(machine.board).close()

    def join(self, name, number, token):
        """Starts an empty machine with the token that `machine invite` or `machine replace` printed."""
        new = Machine(self, name, number, named_by_token=True)
        self.set_machines(self.machines + [new])
        for daemon in (new.master, new.chunkserver):
            shutil.rmtree(daemon.directory, ignore_errors=True)
            daemon.start(["--join", token.decode().strip()])
        self.wait_whole()
        return new

    def drop(self, old):
        self.set_machines([machine for machine in self.machines if machine is not old])

    def replace(self, old, name, number):
        """Replaces a dead machine by one with another name, and returns the new machine."""
        self.cli("machine", "remove", old.name)
        self.drop(old)
        return self.join(name, number, self.cli("machine", "invite", name, "--master").stdout)

    def close(self):
        self.kill_all()
        for link in self.links.values():
            link.close()
        self.network.close()
        super().close()
