"""The programs of a working site, and the ways in which their work stops (S12)."""

import socket
from collections.abc import Callable
from dataclasses import dataclass

from bare_site import BareSite
from gateways import add_access_key, secret_of
from receivers import Webhook
from service import Service
from timeline import TIMEOUT

DUE = "90s"
CAMERA = 'while sleep 3; do head -c 20000 /dev/urandom | gfs-cli put - "$0/$(date +%s%N).jpg"; done'
RECORDER = 'while sleep 2; do date; done | gfs-cli rappend "$0"'


@dataclass
class Stoppage:
    code: str
    subject: str
    begin: Callable[[], object]
    end: Callable[[], object]
    noticed_within: float = 240  # seconds, which include an election


def stop_cleanly(service: Service) -> None:
    if service.process:
        service.ask_to_stop()
        service.process.wait(TIMEOUT)
    service.kill()


class Programs:
    def __init__(self, site: BareSite) -> None:
        self.site = site
        self.webhook = Webhook()
        self.refuses = False
        self.webhook.answer = lambda request: 500 if self.refuses and request.target == "/failing" else 204
        self.poison = site.work / "poison"
        self.bystanders: list[Service] = []  # they stop cleanly at times
        site.cluster.cli("mkdir", "/busy", "/gate", "/yard", "/door", "/recorder", "/jobs", "/idle")
        site.cluster.cli("touch", "/recorder/log", "/jobs/dead")
        site.cluster.cli("setpolicy", "/busy", "--expire", "2MiB")
        site.cluster.cli("setpolicy", "/gate", "--quota-bytes", "1GiB")
        for directory in ("/busy", "/gate", "/yard", "/door", "/recorder"):
            site.cluster.cli("setpolicy", directory, "--expect", DUE)
        self.stoppages = [*self._writers(), *self._workers(), *self._watchers(), *self._gateways()]

    def _start(self, name: str, *command: str) -> Service:
        service = self.site.add_service(name, list(command), self.site.key, restart_after=1)
        service.start()
        return service

    def _writers(self) -> list[Stoppage]:
        def set_quota(size: str) -> None:
            self.site.administer("setpolicy", "/gate", "--quota-bytes", size)

        cameras = {path: self._start(f"camera-{path[1:]}", "sh", "-c", CAMERA, path)
                   for path in ("/busy", "/gate", "/yard", "/door")}
        recorder = self._start("recorder", "sh", "-c", RECORDER, "/recorder/log")
        return [Stoppage("GFS_QUOTA_EXCEEDED", "/gate", lambda: set_quota("1KiB"), lambda: set_quota("1GiB")),
                Stoppage("GFS_SOURCE_SILENT", "/yard", cameras["/yard"].kill, cameras["/yard"].start),
                Stoppage("GFS_SOURCE_SILENT", "/door", cameras["/door"].kill, cameras["/door"].start),
                Stoppage("GFS_SOURCE_SILENT", "/recorder", recorder.kill, recorder.start)]

    def _workers(self) -> list[Stoppage]:
        def worker(path: str, group: str, *options: str, command: str = "true") -> Service:
            return self._start(f"worker-{group}", "gfs-cli", "consume", path, "--group", group, "--exec", command,
                               *options)

        def add_bad_job() -> None:
            self.poison.touch()
            self.site.administer("put", "-f", __file__, "/jobs/bad.job")

        def retry_bad_job() -> None:
            self.poison.unlink()
            self.site.administer("group", "retry", "/jobs", "picky")

        worker("/busy", "steady", "--due", DUE)
        worker("/idle", "idle", "--due", DUE)
        worker("/jobs", "picky", "--match", "*.job", "--tries", "2", "--dead", "/jobs/dead",
               command=f"test ! -e {self.poison}")
        self.bystanders.append(worker("/idle", "casual"))
        timed, untimed = worker("/busy", "timed", "--due", DUE), worker("/idle", "untimed")
        return [Stoppage("GFS_GROUP_STALLED", "group timed on /busy", timed.kill, timed.start),
                Stoppage("GFS_SERVICE_DIED", "group untimed on /idle", untimed.kill, untimed.start, 480),
                Stoppage("GFS_DEAD_LETTERS", "group picky on /jobs", add_bad_job, retry_bad_job)]

    def _watchers(self) -> list[Stoppage]:
        def watcher(path: str, name: str, *options: str) -> Service:
            return self._start(f"watcher-{name}", "gfs-cli", "watch", path, "--name", name, "--to",
                               f"{self.webhook.url}/{name}", *options)

        def refuse(refuses: bool) -> None:
            self.refuses = refuses

        watcher("/busy", "steady", "--due", DUE)
        watcher("/busy", "failing")
        self.bystanders += [watcher("/busy", "casual"), watcher("/busy", "picky", "--due", DUE, "--match", "*.mp4")]
        timed = watcher("/busy", "timed", "--due", DUE)
        return [Stoppage("GFS_WATCHER_BEHIND", "cursor failing", lambda: refuse(True), lambda: refuse(False)),
                Stoppage("GFS_WATCHER_BEHIND", "cursor timed", lambda: stop_cleanly(timed), timed.start)]

    def _gateways(self) -> list[Stoppage]:
        def gateway(port: int) -> Service:
            return self._start(f"gateway-{port}", "gfs-s3", "--root", "/idle", "--secret",
                               secret_of(self.site.cluster), "--listen", f"127.0.0.1:{port}")

        add_access_key(self.site.cluster, "uploads", "--root", "/idle")
        self.bystanders.append(gateway(7591))
        dying = gateway(7590)
        return [Stoppage("GFS_SERVICE_DIED", f"gateway {socket.gethostname()}:7590", dying.kill, dying.start, 480)]
