"""Simulated machines on a private network: network namespaces that a bridge joins, with addresses and names.

Nothing here reaches this machine's network. run_inside() starts the script again in a network and mount namespace,
where it may make more of them; the kernel removes all when their processes end.
"""

import os
import subprocess
import sys

NETWORK = "10.77.0"
INSIDE = "GFS_E2E_INSIDE"


def run_inside():
    """Restarts this script in new namespaces. Returns False if they cannot be created."""
    if os.environ.get(INSIDE):
        return True
    unshare = ["unshare", "--net", "--mount"] + ([] if os.getuid() == 0 else ["--map-root-user"])
    probe = "ip link add probe type bridge && ip link add probe0 type veth peer name probe1 && unshare --net true"
    if subprocess.run(unshare + ["sh", "-c", probe], capture_output=True).returncode != 0:
        return False
    os.execvpe("unshare", unshare + [sys.executable, "-u"] + sys.argv, dict(os.environ, **{INSIDE: "1"}))


def ip(*arguments, board=None):
    enter = board.enter if board else []
    subprocess.run(enter + ["ip", *map(str, arguments)], check=True, capture_output=True)


class Network:
    """The switch that connects all machines, and their shared host names."""

    def __init__(self, root):
        self.boards, self.names = [], {}
        self.hosts = os.path.join(root, "hosts")
        self.write_names()
        switch = os.path.join(root, "nsswitch.conf")
        with open(switch, "w") as file:
            file.write("hosts: files\n")
        subprocess.run(["mount", "--bind", self.hosts, "/etc/hosts"], check=True)
        subprocess.run(["mount", "--bind", switch, "/etc/nsswitch.conf"], check=True)
        ip("link", "set", "lo", "up")
        # Without an address of its own, a bridge takes that of a port, and changes it when the port is removed.
        ip("link", "add", "switch", "address", "02:00:00:00:00:fe", "type", "bridge")
        ip("address", "add", f"{NETWORK}.254/24", "dev", "switch")  # the client's
        ip("link", "set", "switch", "up")

    def write_names(self):
        with open(self.hosts, "w") as file:
            file.write("127.0.0.1 localhost\n")
            file.writelines(f"{address} {name}\n" for name, address in self.names.items())

    def name(self, name, address):
        """Gives a name another address, or none."""
        self.names.pop(name, None)
        if address:
            self.names[name] = address
        self.write_names()

    def remove(self, board):
        self.boards.remove(board)
        ip("link", "delete", board.port)  # the kernel is slow to remove the links of a deleted namespace
        board.holder.communicate()  # ends its input

    def close(self):
        for board in list(self.boards):
            self.remove(board)
        ip("link", "delete", "switch")
        subprocess.run(["umount", "/etc/hosts", "/etc/nsswitch.conf"], check=True)


class Board:
    """One machine: commands that begin with `enter` run on it."""

    def __init__(self, network, number):
        self.port = f"board{number}"
        self.address = f"{NETWORK}.{number}"
        # Lives as long as this process, and holds the namespace.
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; read line"], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.enter = ["nsenter", "--target", str(self.holder.pid), "--net"]
        network.boards.append(self)
        ip("link", "add", self.port, "type", "veth", "peer", "name", "eth0", "netns", self.holder.pid)
        ip("link", "set", self.port, "master", "switch", "up")
        ip("link", "set", "lo", "up", board=self)
        ip("address", "add", f"{self.address}/24", "dev", "eth0", board=self)
        ip("link", "set", "eth0", "up", board=self)

    def plug(self, connected):
        """Pulls the cable, or puts it back."""
        ip("link", "set", self.port, "up" if connected else "down")

    def lose_packets_to(self, other, lost):
        """Silently drops the packets from this machine to `other`. The opposite direction still works."""
        if lost:
            nobody = ("lladdr", "02:00:00:00:00:01", "nud", "permanent")
            ip("neighbour", "replace", other.address, *nobody, "dev", "eth0", board=self)
        else:
            ip("neighbour", "delete", other.address, "dev", "eth0", board=self)

    def move_to(self, address):
        """Changes the address, as a new DHCP lease would."""
        ip("address", "delete", f"{self.address}/24", "dev", "eth0", board=self)
        self.address = address
        ip("address", "add", f"{self.address}/24", "dev", "eth0", board=self)
