"""A cluster with small chunks, and all interfaces to it."""

import contextlib
import os
import shutil
import subprocess
import tempfile
import threading
from pathlib import Path
from random import Random

import gfs
from gateways import Gateway, add_access_key
from harness import SOURCE, Cluster, Daemon, wait_for
from interface import Interface
from libraries import C, Fsspec, Python
from mounts import Mount
from programs import JavaScript, Mounted, Shell
from web import S3, Connection, Page

DIRECTORY = "/model/files"  # also a bucket
SNAPSHOTS = "/.snapshots"

# Deleted chunks leave the disks within seconds, so that a long run needs no more space than a short run.
MASTER_SETTINGS = """
heartbeat = "500ms"
suspect_after = "1500ms"
lost_after = "3s"
lease = "10s"
trash = "0s"
collect_after = "1s"
"""
CHUNKSERVER_SETTINGS = """
quarantine_time = "0s"
collect_limit = 1000000
"""


def fast_directory() -> str | None:
    """Syncs would take most of the time on a disk. No process loses its page cache in this test."""
    return "/dev/shm" if os.path.isdir("/dev/shm") and shutil.disk_usage("/dev/shm").free > 4 << 30 else None


class Installation(contextlib.ExitStack):
    def start(self, chunk_size: int, masters: int) -> None:
        os.environ["GFS_TEST_CHUNK_SIZE"] = str(chunk_size)
        self.work = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="gfs-e2e-", dir=fast_directory())))
        self.cluster = self.start_cluster("cluster", chunkservers=3, masters=masters)
        address, key, local = self.cluster.address, self.cluster.key, self.work / "local"
        self.client = self.enter_context(gfs.Client(address, key=key))
        self.chunk_size = self.client.status().chunk_size
        assert self.chunk_size == chunk_size, f"these programs have chunks of {self.chunk_size} bytes"
        self.client.mkdir(DIRECTORY)
        self.client.create_snapshot(DIRECTORY, "empty")  # creates the root of the second gateway

        self.shell = Shell(self.cluster.command(), local)
        self.callback(self.shell.process.close)
        javascript = JavaScript(self._install_javascript(), address, key, local)
        self.callback(javascript.process.close)
        self.mount = Mounted(self.enter_context(Mount(self.cluster)).path)
        self.interfaces: list[Interface] = [
            self.shell, self.enter_context(contextlib.closing(C(address, key, local))),
            Python(self.enter_context(gfs.Client(address, key=key)), local), javascript, Fsspec(address, key, local),
            self.mount, *self._start_gateways()]

    def start_cluster(self, name: str, chunkservers: int, masters: int) -> Cluster:
        (self.work / name).mkdir()
        cluster = Cluster(chunkservers, str(self.work / name), f"{MASTER_SETTINGS}replicas = {chunkservers}\n",
                          CHUNKSERVER_SETTINGS, masters, keys=True)
        self.callback(cluster.close)
        return cluster.format_and_start()

    def _install_javascript(self) -> Path:
        """npm installs the dependencies inside the package's directory, so the test uses a copy."""
        package = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="gfs-e2e-")))  # /dev/shm may be noexec
        shutil.copytree(f"{SOURCE}/client_cli/javascript", package, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("node_modules"))
        subprocess.run(["npm", "install", "--silent", "--no-audit", "--no-fund", "--prefer-offline",
                        "--fetch-timeout=30000"], cwd=package, check=True, timeout=300)
        return Path(shutil.copy(Path(__file__).with_name("agent.mjs"), package))

    def _start_gateways(self) -> tuple[S3, Page]:
        roots = {}
        for root in SNAPSHOTS, os.path.dirname(DIRECTORY):
            credentials = add_access_key(self.cluster, root.strip("/."), "--root", root)
            gateway = self.enter_context(Gateway(self.cluster, "--root", root))
            roots[root] = self.enter_context(contextlib.closing(Connection(gateway.url))), credentials
        gateway = self.enter_context(Gateway(self.cluster, "--root", "/", "--page", "127.0.0.1:0"))
        page = Page(gateway.page, add_access_key(self.cluster, "owner", "--root", "/"))
        self.callback(page.connection.close)
        return S3(roots), page


class Outages:
    """Turns one machine at a time off and on. A machine is a master and a chunkserver."""

    def __init__(self, cluster: Cluster, random: Random) -> None:
        self._cluster, self._random = cluster, random
        self._off: list[Daemon] = []
        self.count = 0

    def switch(self) -> str:
        """Returns what it did. A machine goes off only once the previous machine's replicas have caught up."""
        if self._off:
            for daemon in self._off:
                daemon.start().wait_ready()
            self._off = []
            return "the machine starts again"
        self._cluster.wait_whole()
        wait_for("all replicas", lambda: self._cluster.status().get("chunks", {}).get("under") == 0, 120)
        masters = self._cluster.masters
        master = self._cluster.leader() if self.count % 2 == 0 else self._random.choice(masters)
        self._off = [master, self._cluster.chunkservers[masters.index(master)]]
        self.count += 1
        for daemon in self._off:
            threading.Timer(self._random.uniform(0, 0.05), daemon.kill).start()  # in the middle of a later step
        return f"{master.name} and {self._off[1].name} go off"
