"""A GlusterFS volume with three replicas and default options."""

from collections.abc import Sequence
from pathlib import Path

from far_network import Machine
from measure import Daemons, run, wait_for

VOLUME = "bench"
# GlusterFS has these directories compiled in. The PID namespace ends the bricks together with their glusterd.
PRIVATE = {"state": "/var/lib/glusterd", "log": "/var/log/glusterfs", "misc": "/var/lib/misc", "run": "/run"}
ISOLATE = ["unshare", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child", "sh", "-c",
           "".join(f'mount -n --bind "$0/{name}" {path} && ' for name, path in PRIVATE.items()) + 'exec "$@"']


def start(daemons: Daemons, servers: Sequence[Machine]) -> None:
    """Starts a brick for each server, and a glusterd on each distinct machine. Call it while no FUSE file system is
    mounted, because the new mount namespaces would keep that mount alive."""
    machines = list(dict.fromkeys(servers))
    homes = {machine: daemons.directory / f"glusterd-{number}" for number, machine in enumerate(machines)}

    def gluster(machine: Machine, *words: object) -> str:
        return run([*machine.enter, *ISOLATE, homes[machine], "gluster", "--mode=script", *words])

    for machine, home in homes.items():
        for name in PRIVATE:
            (home / name).mkdir(parents=True)
        daemons.start(home.name, [*machine.enter, *ISOLATE, home, "glusterd", "--no-daemon"])
    for machine, home in homes.items():
        wait_for("glusterd", lambda: (home / "run/glusterd.socket").exists() and gluster(machine, "pool", "list"))
    first = machines[0]
    for machine in machines[1:]:
        gluster(first, "peer", "probe", machine.address)
    wait_for("the peers of glusterd", lambda: all(
        gluster(machine, "peer", "status").count("Peer in Cluster (Connected)") == len(machines) - 1
        for machine in machines))
    bricks = [f"{machine.address}:{daemons.directory}/brick-{number}" for number, machine in enumerate(servers)]
    gluster(first, "volume", "create", VOLUME, "replica", len(bricks), *bricks, "force")  # they share one disk
    gluster(first, "volume", "start", VOLUME)
    wait_for("all bricks", lambda: gluster(first, "volume", "heal", VOLUME, "info").count("Status: Connected")
             == len(bricks))


def mount_command(server: Machine, log: Path) -> list[object]:
    """The mount point follows these words."""
    return ["glusterfs", f"--volfile-server={server.address}", f"--volfile-id={VOLUME}", f"--log-file={log}"]
