"""Sets up the site, and keeps its programs running."""

import json
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import site_gateways
import site_writers
from disk_image import DiskImage
from gateways import add_access_key, secret_of
from harness import Cluster
from ledger import Ledger
from service import Service
from site_machine import Machine
from site_workers import FILE_RESULTS, GROUPS, QUEUE, file_workers, results_of
from site_writers import S3_WRITERS, WRITERS, directory_of
from timeline import TIMEOUT

DAY = 48  # seconds
SETTINGS = {
    # repair_after has its default, which the harness would shorten. With the default of collect_after, no leader would
    # last long enough to collect garbage.
    "master_settings":
        f'repair_after = "30s"\ncollect_after = "10s"\ntrash = "{3 * DAY}s"\norphans_kept = "{30 * DAY}s"\n',
    "chunkserver_settings":
        f'quarantine_time = "{3 * DAY}s"\ncollect_window = "{DAY // 24}s"\nscrub_pass = "{14 * DAY}s"\n',
}
DISK_MEBIBYTES = (2048, 2560, 3072)
MOUNTED_AREAS = ("video", "sensors", "databases", "inbox")


class Site:
    def __init__(self, work: Path, logs: Path, settings: dict[str, str] = SETTINGS) -> None:
        self.work, self.logs = work, logs
        self.cluster = Cluster(chunkservers=0, root=str(work), keys=True, **settings)
        self.machines = [Machine(self.cluster, number, size, logs) for number, size in enumerate(DISK_MEBIBYTES, 1)]
        self.usb = DiskImage(work / "usb", 2048)
        self.ledgers = {name: Ledger(logs, name) for name in WRITERS}
        self.services: list[Service] = []
        self._create_cluster()
        self.cluster.cli("mkdir", "-p", *map(directory_of, WRITERS))
        self.cluster.cli("touch", QUEUE, FILE_RESULTS, *map(results_of, GROUPS))
        self.cluster.cli("setpolicy", directory_of("timelapse"), "--expire", f"{site_writers.TIMELAPSE_LIMIT}B")
        self.announced_repeats: set[bytes] = set()  # the contents of files of whose new jobs a fetch has warned
        self.keys = {area: self.cluster.new_key("client", area, "--path", f"/site/{area}")
                     for area in sorted({writer.area for writer in WRITERS.values()})}
        self.mounts = [self._add_mount(area, f"/site/{area}", self.keys[area]) for area in MOUNTED_AREAS]
        self.mounts.append(self._add_mount("viewer", "/site", self.cluster.new_key("reader", "viewer")))
        self.gateways = self._add_gateways()
        self.writers = [self._add_writer(name) for name in WRITERS]
        self.workers = [self.add_service(f"worker-{group}-{number}", command, self.keys["queue"], restart_after=1)
                        for group, command in GROUPS.items() for number in (1, 2)]
        self.file_workers = [self.add_service(f"worker-{language}-files", command, self.keys["inbox"], restart_after=1)
                             for language, command in file_workers(logs).items()]
        self.workers += self.file_workers
        self.mirrors = self._add_mirrors()
        self.backup = self.add_service("backup", ["gfs-cli", "backup", "-f", f"{self.usb.path}/gfs.backup"],
                                       self.cluster.key, DAY)
        self.cluster.cli("snapshot", "schedule", "/site", "--every", f"{DAY}s", "--keep", "7")

    def mountpoint(self, name: str) -> Path:
        return self.work / "mnt" / name

    def start_clients(self) -> None:
        """Starts the mounts and gateways and then the other clients, unless they are running."""
        for mount in self.mounts:
            if not mount.process:
                self._start_and_wait(mount, b"event=mounted")
        for gateway in self.gateways:
            if not gateway.process:
                self._start_and_wait(gateway, b"http://")
        for service in self.services:
            if not service.process and service.restart_at is None:
                service.start()

    def stop_writers(self) -> None:
        for writer in self.writers:
            writer.ask_to_stop()
        for writer in self.writers:
            self.wait_for(f"the writer {writer.name} to finish", lambda: not writer.process)

    def retire(self, service: Service) -> None:
        service.kill()
        self.services.remove(service)

    def finish_database_switches(self) -> None:
        """The step of the runbook for a mirror that was interrupted while it updated a database."""
        if (pending := self.usb.path / "site/.gfs-mirror.next").exists():
            subprocess.run(["cp", "-a", f"{pending}/.", pending.parent], check=True)
            shutil.rmtree(pending)
        if self.centre.cli("stat", "/site/.gfs-mirror.next", check=False).returncode == 0:
            self.centre.cli("cp", "-r", "-f", "--incomplete", "/site/.gfs-mirror.next/.", "/site")
            self.centre.cli("rm", "-r", "/site/.gfs-mirror.next")

    def confirm_mirror(self, name: str) -> bool:
        """Confirms what the mirror holds, and returns whether it has caught up."""
        row, = (row for row in self.cluster.json("mirror", "ls") if row["name"] == name)
        if row["state"] == "held":
            self.administer("mirror", "allow", name)
        return bool(row["state"] == "ok" and row["reported_ms"] > (time.time() - 5) * 1000)

    def supervise(self) -> None:
        for machine in self.machines:
            machine.supervise()
        for service in self.services:
            service.supervise()
        for ledger in self.ledgers.values():
            ledger.refresh()

    def eventually(self, condition: Callable[[], object], seconds: float = TIMEOUT) -> bool:
        deadline, pause = time.monotonic() + seconds, 0.05
        while True:
            self.supervise()
            if condition():
                return True
            if (remaining := deadline - time.monotonic()) <= 0:
                return False
            time.sleep(min(pause, remaining))
            pause = min(1, pause * 1.3)

    def wait_for(self, what: str, condition: Callable[[], object], seconds: float = TIMEOUT) -> None:
        if not self.eventually(condition, seconds):
            health = self.cluster.cli("health", "detail", check=False)
            raise AssertionError(f"waited {seconds} s for {what}; health:\n{(health.stdout + health.stderr).decode()}")

    def run_for(self, seconds: float) -> None:
        self.eventually(lambda: False, seconds)

    def wait_for_progress(self) -> None:
        """Waits until each writer has begun a new item and made it durable, so that an idle site cannot pass."""
        self.supervise()
        for ledger, begun in [(ledger, ledger.begun) for ledger in self.ledgers.values()]:
            self.wait_for(f"progress of the writer {ledger.name}", lambda: max(ledger.durable, default=0) > begun)

    def wait_for_redundancy(self) -> None:
        """Waits until the site can afford to lose any machine."""
        def replicated() -> bool:
            status = self.cluster.status()
            return status["servers"]["up"] == len(self.machines) and not (
                status["chunks"]["under"] or status["chunks"]["lost"])

        self.wait_for_voters(sum(machine.master in machine.daemons for machine in self.machines))
        self.wait_for("three replicas of each chunk", replicated, 3 * TIMEOUT)  # repair is throttled

    def administer(self, *arguments: str) -> str:
        """Runs a command, repeats it while the cluster is unavailable, and returns its output."""
        deadline = time.monotonic() + TIMEOUT
        while (done := self.cluster.cli(*arguments, check=False)).returncode == 6 and time.monotonic() < deadline:
            self.run_for(1)
        assert done.returncode == 0, f"`{' '.join(arguments)}` exited with {done.returncode}:\n{done.stderr.decode()}"
        return str(done.stdout.decode().strip())

    def wait_for_voters(self, count: int) -> None:
        self.wait_for(f"{count} voting masters", lambda: count == sum(
            row["role"] != "learner" and 0 <= row["last_seen_ms"] < 1000 for row in self.cluster.master_rows()))

    def make_leader(self, machine: Machine) -> None:
        def leads() -> bool:
            if (machine.master.address, "leader") in ((one["address"], one["role"])
                                                      for one in self.cluster.master_rows()):
                return True
            self.cluster.cli("master", "transfer", machine.master.address, check=False)
            return False

        self.wait_for(f"{machine.name} to be the leader", leads)

    def _create_cluster(self) -> None:
        first, *others = self.machines
        self.cluster.master, *self.cluster.other_masters = (machine.master for machine in self.machines
                                                            if machine.master in machine.daemons)
        self.cluster.address = ",".join(master.address for master in self.cluster.masters)
        first.master.start(["--format", "--keys"]).wait_ready(TIMEOUT)
        self.cluster.keep_admin_key()
        first.start("--join", self.cluster.invite("chunkserver", first.name))
        for count, machine in enumerate(others, 2):
            options = ["--master"] if machine.master in machine.daemons else []
            machine.start("--join", self.administer("machine", "invite", machine.name, *options))
            self.wait_for_voters(min(count, len(self.cluster.masters)))
        self.wait_for_redundancy()

    def add_service(self, name: str, command: list[str], key: str, restart_after: float | None = None) -> Service:
        self.services.append(Service(name, command, key, self.logs / f"{name}.log", restart_after))
        return self.services[-1]

    def _add_mount(self, name: str, source: str, key: str) -> Service:
        self.mountpoint(name).mkdir(parents=True)
        command = ["gfs-mount", "-f", "-o", "_netdev", source, str(self.mountpoint(name))]
        return self.add_service(f"mount-{name}", command, key)

    def _start_and_wait(self, service: Service, ready: bytes) -> None:
        start = service.log.stat().st_size if service.log.exists() else 0
        service.start()
        self.wait_for(service.name, lambda: ready in service.log.read_bytes()[start:])

    def _add_gateways(self) -> list[Service]:
        limits = {name: ["--bucket", WRITERS[name].area] for name in S3_WRITERS} | {"viewer": ["--read-only"]}
        for name, options in limits.items():
            credentials = add_access_key(self.cluster, f"s3-{name}", "--root", "/site", *options)
            site_gateways.credentials_file(name).write_text(json.dumps(credentials))
        key = self.cluster.new_key("client", "gateways", "--path", "/site")
        command = ["gfs-s3", "--root", "/site", "--secret", secret_of(self.cluster), "--listen"]
        return [self.add_service(f"gateway-{number}", [*command, address], key)
                for number, address in enumerate(site_gateways.ADDRESSES, 1)]

    def _add_writer(self, name: str) -> Service:
        area = WRITERS[name].area
        directory = str(self.mountpoint(area) / name) if area in MOUNTED_AREAS else directory_of(name)
        command = [sys.executable, site_writers.__file__, name, directory, str(self.logs)]
        return self.add_service(name, command, self.keys[area])

    def _add_mirrors(self) -> list[Service]:
        self.centre = Cluster(chunkservers=1, root=str(DiskImage(self.work / "centre", 3072).path), keys=True,
                              **SETTINGS)
        for daemon in self.centre.daemons:
            daemon.log_path = self.logs / f"centre-{daemon.name}.log"
        self.centre.format_and_start().cli("mkdir", "/site")
        (self.usb.path / "site").mkdir()
        targets = {"usb": [f"{self.usb.path}/site", "--to", "local"],
                   "centre": ["/site", "--to", self.centre.new_key("client", "site", "--path", "/site")]}
        key = self.cluster.new_key("client", "mirror", "--path", "/site")
        return [self.add_service(f"mirror-{name}", ["gfs-cli", "mirror", "/site", *target, "--name", name, "--delete"],
                                 key, 5)
                for name, target in targets.items()]
