"""The S3 gateways of gfs and SeaweedFS, each as a process of its own and with three replicas.

The client of both is curl, with presigned URLs. An SDK would use more CPU time than the servers.
"""

import json
import os
import statistics
import time
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import measure
from gfs_cluster import GfsCluster
from measure import TURN, Daemons, Failed, Samples, per_gib, run, seconds_of, wait_for
from peers import start_seaweedfs
from turns import ADDRESS
from workload import PHOTO_COUNTS, SMALL, Workload

WRITERS = 16
PAGE = 1000


def curl(*words: object) -> str:
    return run(["curl", "--disable", "--no-progress-meter", "--fail", "--fail-early", "--noproxy", "*",
                "--header", "Expect:", *words])


@dataclass
class Gateway:
    bucket: str  # its URL
    access_key: str
    secret_key: str
    process: int

    def url(self, method: str, rest: str = "") -> str:
        from botocore import auth, awsrequest, credentials  # only these jobs need it

        request = awsrequest.AWSRequest(method, self.bucket + rest)
        key = credentials.Credentials(self.access_key, self.secret_key)
        auth.S3SigV4QueryAuth(key, "s3", "us-east-1").add_auth(request)
        return str(request.url)

    def create_bucket(self) -> str:
        return curl("--request", "PUT", "--include", self.url("PUT"))

    def put(self, file: Path, key: str) -> str:
        return curl("--upload-file", file, "--include", self.url("PUT", f"/{key}"))

    def put_many(self, file: Path, prefix: str, count: int, writers: int = WRITERS) -> float:
        """Returns the time that it took, without signing."""
        urls = (self.url("PUT", f"/{prefix}{number:04}") for number in range(count))
        uploads = file.with_name("uploads")
        uploads.write_text("".join(f'upload-file = "{file}"\nurl = "{url}"\n' for url in urls))
        os.sync()
        return seconds_of(lambda: curl("--parallel", "--parallel-immediate", "--parallel-max", writers,
                                       "--config", uploads))

    def get(self, key: str, size: int) -> None:
        received = int(curl("--output", "/dev/null", "--write-out", "%{size_download}", self.url("GET", f"/{key}")))
        if received != size:
            raise Failed(f"{key} has {received} bytes instead of {size}")

    def page_ms(self, after: str) -> float:
        url = self.url("GET", f"?list-type=2&start-after={after}")
        page, _, seconds = curl("--write-out", " %{time_total}", url).rpartition(" ")
        if page.count("<Key>") != PAGE:
            raise Failed(f"the page after {after} has {page.count('<Key>')} keys")
        return 1000 * float(seconds)

    def mib(self, field: str) -> float:
        return int(Path(f"/proc/{self.process}/status").read_text().partition(f"{field}:")[2].split()[0]) / 1024


def transfers(gateway: Gateway, work: Workload, directory: Path) -> Samples:
    """The gateway counts as idle after its first object, when it is connected to all servers."""
    wait_for("the first object", lambda: gateway.put(work.tiny, "probe"))
    time.sleep(2)
    yield measure.S3_IDLE, gateway.mib("VmRSS")
    yield measure.S3_IDLE_PRIVATE, gateway.mib("RssAnon")
    small = directory / "small"
    jobs = [(measure.S3_SMALL, SMALL, WRITERS, max(10 * WRITERS, work.files // 2 // work.turns))]
    jobs += [(metric, size, 1, PHOTO_COUNTS[size]) for size, metric in measure.S3_PHOTOS.items()]
    for metric, size, writers, count in jobs:
        for turn in range(work.turns):
            yield TURN
            small.write_bytes(os.urandom(size))
            yield metric, count / gateway.put_many(small, f"small-{size}-{turn}-", count, writers)
            gateway.get(f"small-{size}-{turn}-{count - 1:04}", size)
    for turn in range(work.turns):
        yield TURN
        yield from per_gib(partial(gateway.put, work.piece, f"large{turn}"), work.piece_size, *measure.S3_PUT)
        measure.evict(directory)
        yield from per_gib(partial(gateway.get, f"large{turn}", work.piece_size), work.piece_size, *measure.S3_GET)
    yield measure.S3_PEAK, gateway.mib("VmHWM")
    yield TURN


def pages(gateway: Gateway, cluster: GfsCluster, work: Workload) -> Samples:
    """The bucket grows by clones of a directory of 10,000 objects. The pages are spread over all of it."""
    gateway.put_many(work.tiny, "000/", 10_000)
    for clones in range(2, max(measure.S3_PAGE) // 10_000 + 1):
        cluster.cli("snapshot", "create", "/s3/bench/000", f"/s3/bench/{clones - 1:03}")
        if metric := measure.S3_PAGE.get(clones * 10_000):
            cluster.cli("checkpoint", "now")  # otherwise one may run during the measurement
            starts = [f"{step * clones // 50:03}/{step * 170:04}" for step in range(50)]
            for turn in range(work.turns):
                yield TURN
                yield metric, statistics.median(map(gateway.page_ms, starts[turn::work.turns]))
            yield TURN


def gfs(programs: Path, keys: bool, work: Workload, directory: Path) -> Samples:
    if not work.jobs & {"s3", "s3list"} or not (programs / "gfs-s3").exists():
        return
    with Daemons(directory) as daemons:
        cluster = GfsCluster(daemons, programs, keys)
        secret = "--secret", directory / "s3.secret"
        key = cluster.json("s3", "key", "add", "bench", *secret)[0]
        daemons.start("s3", [programs / "gfs-s3", *cluster.options, *secret, "--listen", "127.0.0.1:7590"], "http://")
        gateway = Gateway("http://127.0.0.1:7590/bench", key["access_key"], key["secret_key"],
                          daemons.processes[-1].pid)
        gateway.create_bucket()
        if "s3" in work.jobs:
            yield from transfers(gateway, work, directory)
        if "s3list" in work.jobs:
            yield from pages(gateway, cluster, work)


def seaweedfs(weed: Path, work: Workload, directory: Path) -> Samples:
    """An S3 request cannot ask for a sync, so the filer gets the rule that `fs.configure -fsync` would write.
    Version 4.18 ignores it for S3, and acknowledges objects that it has not synced."""
    if "s3" not in work.jobs:
        return
    secret_key = os.urandom(20).hex()
    identity = {"name": "bench", "actions": ["Admin"], "credentials": [{"accessKey": "bench", "secretKey": secret_key}]}
    (directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
    rules = {"locations": [{"locationPrefix": "/buckets/", "replication": "002", "fsync": True}]}
    with Daemons(directory) as daemons:
        start_seaweedfs(daemons, weed)
        url = f"http://{ADDRESS}:8888/etc/seaweedfs/filer.conf"
        wait_for("the filer", lambda: curl("--request", "PUT", "--json", json.dumps(rules), url))
        daemons.start("s3", [weed, "s3", f"-filer={ADDRESS}:8888", f"-ip.bind={ADDRESS}", "-port=8333",
                             "-config=s3.json", "-localSocket=s3.socket"])
        gateway = Gateway(f"http://{ADDRESS}:8333/bench", "bench", secret_key, daemons.processes[-1].pid)
        wait_for("the bucket", gateway.create_bucket)
        yield from transfers(gateway, work, directory)
