"""MooseFS and SeaweedFS, each with three data servers and three replicas, and set to sync as much as they can."""

import http.client
import threading
import time
from collections.abc import Sequence
from functools import partial
from pathlib import Path

import measure
from far_network import Machine
from measure import TURN, Daemons, Failed, Samples, per_gib, run, wait_for
from turns import ADDRESS
from workload import Workload, small_files


def start_moosefs(daemons: Daemons, mounts: list[Path], syncs: bool = True,
                  servers: Sequence[Machine] = (Machine(ADDRESS),) * 3) -> None:
    """With `syncs`, the master syncs its log, and chunkservers sync idle chunks, for which no client waits. By
    default they do neither. The master and the mounts run on the first server."""
    root = daemons.directory

    def serve(machine: Machine, program: str, name: str, ready: str, **settings: object) -> None:
        settings |= {"WORKING_USER": "root", "WORKING_GROUP": "root", "NICE_LEVEL": 0, "DATA_PATH": root / name}
        (root / f"{name}.cfg").write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
        daemons.start(name, [*machine.enter, program, "-f", "-c", root / f"{name}.cfg", "start"], ready)

    (root / "master").mkdir()
    (root / "master/metadata.mfs").write_text("MFSM NEW")
    (root / "exports").write_text("* / rw,alldirs,admin,maproot=0:0\n")
    first = servers[0]
    serve(first, "mfsmaster", "master", "initialized properly", EXPORTS_FILENAME=root / "exports",
          CHANGELOG_SAVE_MODE=2 if syncs else 0)
    for number, machine in enumerate(servers):
        name = f"chunkserver-{number}"
        (root / name / "disk").mkdir(parents=True)
        (root / f"{name}.disks").write_text(f"{root}/{name}/disk\n")
        serve(machine, "mfschunkserver", name, "connected to Master", HDD_CONF_FILENAME=root / f"{name}.disks",
              HDD_FSYNC_BEFORE_CLOSE=int(syncs), MASTER_HOST=first.address, CSSERV_LISTEN_PORT=9422 + number)
    for mount in mounts:
        mount_moosefs(daemons, mount, client=first, master=first)
    run([*first.enter, "mfssetgoal", "-r", "3", mounts[0]])

    def has_three_replicas() -> bool:
        probe = mounts[0] / f"probe-{time.monotonic_ns()}"
        probe.write_text("x")
        return "3 copies" in run([*first.enter, "mfscheckfile", probe])

    wait_for("three replicas in MooseFS", has_three_replicas)


def mount_moosefs(daemons: Daemons, mount: Path, *, client: Machine, master: Machine) -> None:
    mount.mkdir()
    daemons.start(mount.name, [*client.enter, "mfsmount", "-f", "-H", master.address, "-o", "mfsnice=0", mount],
                  "my st_dev")


def start_seaweedfs(daemons: Daemons, weed: Path) -> None:
    here = [f"-ip={ADDRESS}", f"-ip.bind={ADDRESS}"]
    master = f"-master={ADDRESS}:9333"
    daemons.start("master", [weed, "master", *here, "-mdir=.", "-telemetry=false", "-defaultReplication=002",
                             "-volumeSizeLimitMB=2048", "-peers=none"])
    for number in range(3):
        (daemons.directory / f"volume-{number}").mkdir()
        daemons.start(f"volume-{number}", [weed, "volume", *here, master, f"-port={8080 + number}",
                                           f"-dir=volume-{number}", "-max=16"])
    daemons.start("filer", [weed, "filer", *here, master, "-port=8888", "-defaultStoreDir=."])


def seaweedfs(weed: Path, work: Workload, directory: Path) -> Samples:
    """Files go through the filer's HTTP interface, with `fsync=true`."""
    if not work.jobs & {"large", "small"}:
        return
    thread = threading.local()

    def store(name: str, content: bytes) -> None:
        connection = getattr(thread, "connection", None) or http.client.HTTPConnection(ADDRESS, 8888, timeout=60)
        thread.connection = None
        connection.request("PUT", f"/{name}?fsync=true", content)
        response = connection.getresponse()
        answer = response.read()
        if response.status >= 300:
            raise Failed(f"SeaweedFS answered {response.status}: {answer!r}")
        thread.connection = connection

    def stores() -> bool:
        store("probe", b"x")
        return True

    with Daemons(directory) as daemons:
        start_seaweedfs(daemons, weed)
        wait_for("SeaweedFS to store a file", stores)
        if "small" in work.jobs:
            yield from small_files(work, store)
        curl = ["curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--output", "/dev/null"]
        for number in range(work.turns if "large" in work.jobs else 0):
            yield TURN
            url = f"http://{ADDRESS}:8888/large{number}"
            write = partial(run, [*curl, "--upload-file", work.piece, f"{url}?fsync=true"])
            yield from per_gib(write, work.piece_size, measure.WRITE_CPU, measure.WRITE_TIME)
            measure.evict(directory)
            yield from per_gib(partial(run, [*curl, url]), work.piece_size, measure.READ_CPU, measure.READ_TIME)
        yield TURN
