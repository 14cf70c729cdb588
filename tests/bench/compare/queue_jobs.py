"""Work queues on three masters with keys: the delay of a job, its cost with idle workers, and the cost of a backlog."""

import contextlib
import os
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

import measure
from gfs_cluster import GfsCluster
from measure import Daemons, Samples, wait_for
from workload import Workload

JOBS = 150
FEW = 15  # jobs in the same time; masters would slow down their heartbeats without any
PAUSE = 0.07  # seconds between jobs; the workers are idle by then


def cpu_per_job(servers: Sequence[subprocess.Popen[bytes]], add_job: Callable[[int], object]) -> float:
    """Returns milliseconds. They include storing the job, but not what idle servers use in the same time."""
    def used() -> float:
        threads = [thread for server in servers for thread in Path(f"/proc/{server.pid}/task").iterdir()]
        return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads) / 1e6

    def used_for(numbers: range) -> tuple[float, float]:
        before, began = used(), time.monotonic()
        for number in numbers:
            add_job(number)
            time.sleep(PAUSE * JOBS / len(numbers))
        seconds = time.monotonic() - began
        return (used() - before) / seconds, len(numbers) / seconds

    add_job(-1)
    time.sleep(1)
    (quiet_cpu, quiet_rate), (cpu, rate) = used_for(range(FEW)), used_for(range(FEW, FEW + JOBS))
    return (cpu - quiet_cpu) / (rate - quiet_rate)


def median_latency(add_job: Callable[[int], object], receive: Callable[[], object]) -> float:
    """Returns the milliseconds from the return of `add_job` to the return of `receive`."""
    delays = []
    for number in range(50):
        time.sleep(PAUSE)
        add_job(number)
        delays.append(measure.seconds_of(receive) * 1000)
    return statistics.median(delays)


@contextlib.contextmanager
def running(cluster: GfsCluster, *words: str) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen([cluster.programs / "gfs-cli", *cluster.options, *words], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, bufsize=0) as process:
        try:
            yield process
        finally:
            process.kill()


def cost_with_workers(cluster: GfsCluster, queue: str, workers: int, add_job: Callable[[int], object]) -> float:
    with contextlib.ExitStack() as stack:
        started = [stack.enter_context(running(cluster, "consume", queue, "--exec", "echo")) for _ in range(workers)]
        cost = cpu_per_job(cluster.daemons.processes[:6], add_job)
        for worker in started:
            worker.terminate()
        if (done := sum(len(worker.communicate()[0]) for worker in started)) < JOBS:
            raise measure.Failed(f"the workers have run only {done} of {JOBS} jobs")
    return cost


def record_jobs(cluster: GfsCluster) -> Samples:
    for workers, metric in measure.RECORD_JOB_CPU.items():
        cluster.cli("touch", queue := f"/records{workers}")
        with running(cluster, "rappend", queue) as producer:
            assert producer.stdin
            write = producer.stdin.write
            yield metric, cost_with_workers(cluster, queue, workers, lambda number: write(b"%d\n" % number))


def file_jobs(cluster: GfsCluster, mount: Path) -> Samples:
    def writer(directory: str) -> Callable[[int], object]:
        (mount / directory).mkdir()
        return lambda number: (mount / directory / str(number)).write_bytes(b"job")

    add_job = writer("latency")
    with running(cluster, "consume", "/latency") as worker:
        assert worker.stdout
        yield measure.JOB_LATENCY, median_latency(add_job, worker.stdout.readline)
    for workers, metric in measure.FILE_JOB_CPU.items():
        yield metric, cost_with_workers(cluster, f"/files{workers}", workers, writer(f"files{workers}"))


def backlog(cluster: GfsCluster) -> Samples:
    """Each directory consists of ten clones of the previous one."""
    def memory() -> float:
        wait_for("idle followers", lambda: not any(row["lag"] for row in cluster.json("master", "ls")))
        status = Path(f"/proc/{cluster.daemons.processes[0].pid}/status").read_text()
        return int(status.partition("RssAnon:")[2].split()[0]) / 1024

    cluster.cli("mkdir", "/1000")
    cluster.cli("touch", *(f"/1000/{number}.jpg" for number in range(1000)))
    for files in (10_000, 100_000, 1_000_000):
        cluster.cli("mkdir", f"/{files}")
        for number in range(10):
            cluster.cli("snapshot", "create", f"/{files // 10}", f"/{files}/{number}")
        if files in measure.BACKLOG:
            without, with_backlog, creating = measure.BACKLOG[files]
            yield without, memory()
            words = "consume", f"/{files}", "--match", "*.jpg", "-n", "1"
            yield creating, 1000 * measure.seconds_of(lambda: cluster.cli(*words))
            yield with_backlog, memory()


def gfs(programs: Path, work: Workload, directory: Path) -> Samples:
    if not work.jobs & {"queue", "backlog"}:
        return
    mount = directory / "mount"
    mount.mkdir()
    try:
        with Daemons(directory) as daemons:
            cluster = GfsCluster(daemons, programs, True)
            has_file_jobs = "--match" in cluster.cli("help", "consume")
            if "queue" in work.jobs:
                yield from record_jobs(cluster)
            if "queue" in work.jobs and has_file_jobs and os.path.exists("/dev/fuse"):
                command = [programs / "gfs-mount", "-f", "-o", f"key={cluster.key}", f"{cluster.masters}/", mount]
                daemons.start("mount", command, ready="event=mounted")
                yield from file_jobs(cluster, mount)
            if "backlog" in work.jobs and has_file_jobs:
                yield from backlog(cluster)
    finally:
        measure.unmount(mount)
