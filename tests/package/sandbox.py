"""Runs programs in a root directory with their own mounts, processes, host name and network, like a container.

The network of a sandbox reaches only its switch. Needs root.
"""

import itertools
import os
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from machine import ROOT, Switch

DEVICES = ("null", "zero", "urandom", "fuse")
TIMEOUT = 240
numbers = itertools.count()


def built(suffix: str) -> Path:
    """Returns the file that scripts/package has built, or skips the test."""
    found = list((ROOT / "build/packages").glob(f"gfs_*_amd64.{suffix}"))
    if not found or os.getuid() != 0:
        print("skipped: needs root, and the packages that scripts/package makes")
        sys.exit(77)
    return found[0]


def wait_for(what: str, condition: Callable[[], bool], details: Callable[[], str] = str) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, f"waited for {what}\n{details()}"
        time.sleep(1)


class Host:
    """A network namespace with one address on a switch. Lives as long as its `with` block."""

    def __init__(self, switch: Switch, address: str) -> None:
        self.switch = switch
        self.address = address
        self.port = f"host{next(numbers)}"
        self.name = f"{switch.name}-{self.port}"
        self.enter = ["nsenter", f"--net=/run/netns/{self.name}"]

    def __enter__(self) -> "Host":
        subprocess.run(["ip", "netns", "add", self.name], check=True)
        # An address keeps its MAC address, so that the neighbours' ARP entries stay valid.
        mac = "02:00:" + ":".join(f"{int(part):02x}" for part in self.address.split("."))
        self.switch.ip(f"link add {self.port} type veth peer name eth0 address {mac} netns {self.name}")
        self.switch.ip(f"link set {self.port} master switch up")
        for command in (f"address add {self.address}/24 dev eth0", "link set eth0 up", "link set lo up"):
            subprocess.run(["ip", "-n", self.name, *command.split()], check=True)
        return self

    def __exit__(self, *_: object) -> None:
        self.switch.ip(f"link delete {self.port}")
        subprocess.run(["ip", "netns", "delete", self.name], check=True)

    def s3(self, access_key: str, *arguments: str) -> str | None:
        """Sends a request with curl, and returns None if it fails. `access_key` is the output of `s3 key add`."""
        user = ":".join(line.partition("=")[2] for line in access_key.split())
        done = subprocess.run([*self.enter, "curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "60",
                               "--aws-sigv4", "aws:amz:any:s3", "--user", user,
                               "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *arguments],
                              capture_output=True, text=True)
        return done.stdout if done.returncode == 0 else None


@dataclass
class Sandbox:
    """The root directory is read-only. Each command is the first process of its own PID namespace."""

    root: Path
    host: Host
    hostname: str
    variables: dict[str, str]
    mounts: dict[str, Path] = field(default_factory=dict)  # by their place in the root
    user: str = "0:0"
    directory: str = "/"

    def command(self, words: list[str]) -> list[str]:
        root = shlex.quote(str(self.root))
        lines = [f"hostname {self.hostname}", f"mount --bind {root} {root}", f"mount -o remount,bind,ro {root}",
                 f"mount -t proc proc {root}/proc"]
        for inside, outside in {**{f"/dev/{name}": Path("/dev", name) for name in DEVICES}, **self.mounts}.items():
            place = self.root / inside[1:]
            if not place.exists():
                place.parent.mkdir(parents=True, exist_ok=True)
                place.mkdir() if outside.is_dir() else place.touch()
            lines.append(shlex.join(["mount", "--bind", str(outside), str(place)]))
        uid, gid = self.user.split(":")
        return [*self.host.enter, "unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child",
                "sh", "-ec", "; ".join([*lines, 'exec "$@"']), "sh",
                "env", "-i", *(f"{name}={value}" for name, value in self.variables.items()),
                str(shutil.which("unshare")), f"--root={self.root}", f"--wd={self.directory}", f"--setuid={uid}",
                f"--setgid={gid}", *words]

    def start(self, words: list[str], log: Path) -> "Process":
        with open(log, "ab") as output:
            return Process(subprocess.Popen(self.command(words), stdin=subprocess.DEVNULL, stdout=output,
                                            stderr=output))

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        started = subprocess.Popen(self.command(list(words)), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True)
        with Process(started):
            output, errors = started.communicate(timeout=TIMEOUT)
        return subprocess.CompletedProcess(words, started.returncode, output, errors)

    def output(self, *words: str) -> str:
        done = self.run(*words)
        assert done.returncode == 0, f"{shlex.join(words)}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout


def children(pid: int) -> list[int]:
    return [int(one) for one in Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="ascii").split()]


class Process:
    """The processes of a sandbox. They are killed at the end of its `with` block."""

    def __init__(self, outside: "subprocess.Popen[bytes] | subprocess.Popen[str]") -> None:
        self.outside = outside

    def stop(self, number: int = signal.SIGTERM) -> int:
        """Signals the first process, and returns its exit status."""
        if self.outside.poll() is None:
            for pid in children(self.outside.pid) or [self.outside.pid]:
                os.kill(pid, number)
        return self.outside.wait(timeout=TIMEOUT)

    def __enter__(self) -> "Process":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop(signal.SIGKILL)
