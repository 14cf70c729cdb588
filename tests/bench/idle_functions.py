"""Prints the functions that idle daemons run, for cmake/idle_functions.txt. Needs valgrind.

  GFS_BIN=build/package/bin python3 tests/bench/idle_functions.py >cmake/idle_functions.txt

A chunkserver with a file and a master, first alone and then in a group, run in callgrind. Their start is left out.
"""

import contextlib
import os
import re
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
import harness  # noqa: E402

IDLE = 70  # seconds; some loops come round once a minute
HEAD = """\
# The functions that idle daemons run; the linker puts them side by side. The kernel maps code in pieces of 64 KiB or
# more, so in the order of the sources these few would keep a third of the program in memory. A name that is missing or
# outdated costs only memory. tests/bench/idle_functions.py writes this file.
"""


def start(cluster: harness.Cluster, daemon: harness.Daemon, role: str) -> None:
    token = cluster.cli("key", "invite", "--role", role, "--name", daemon.name).stdout.decode().strip()
    daemon.start(["--join", token]).wait_ready(120)


def watched(daemon: harness.Daemon) -> harness.Daemon:
    daemon.arguments[:0] = ["valgrind", "--tool=callgrind", "--demangle=no", "--separate-recs=1", "--fair-sched=yes",
                            f"--callgrind-out-file={daemon.log_path}.calls"]
    return daemon


def record_idle(daemons: list[harness.Daemon]) -> None:
    def tell(what: str) -> None:
        for one in daemons:
            subprocess.run(["callgrind_control", what, str(one.process.pid)], check=True, capture_output=True)

    time.sleep(15)
    tell("--zero")
    time.sleep(IDLE)
    tell("--dump")


def functions_of(program: str) -> set[str]:
    listed = subprocess.run(["nm", "--defined-only", harness.program(program)], check=True, capture_output=True,
                            text=True)
    return set(re.findall(r"^\w+ [tTwW] (\S+)$", listed.stdout, re.M))


def main() -> None:
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(contextlib.closing(harness.Cluster()))
        os.environ["GFS_KEY"] = f"{cluster.root}/master/admin.key"
        daemons = [watched(cluster.master), watched(cluster.chunkservers[0])]
        cluster.master.start(["--format", "--keys"]).wait_ready(120)
        for server in cluster.chunkservers:
            start(cluster, server, "chunkserver")
        cluster.cli("put", "-", "/file", stdin=b"content")
        record_idle(daemons)
        for name in ("second", "third"):
            follower = watched(harness.Daemon(name, [harness.program("gfs-master"), "--data", f"{cluster.root}/{name}",
                                                     "--listen", f"tcp://127.0.0.1:{harness.free_ports(10)}"],
                                              cluster.root))
            stack.callback(follower.kill)
            start(cluster, follower, "master")
            daemons.append(follower)
        record_idle(daemons)
        called = {name for dump in Path(cluster.root).glob("*.calls.*")
                  for name in re.findall(r"^c?fn=\(\d+\) (\S+)$", dump.read_text(), re.M)}
    print(HEAD + "\n".join(sorted(called & (functions_of("gfs-master") | functions_of("gfs-chunkserver")))))


if __name__ == "__main__":
    main()
