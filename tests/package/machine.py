"""A Debian machine in a folder: packages are installed with apt, then it boots with its own systemd.

It has its own processes and users, and a network of its own with nothing but loopback, until it is connected to a
switch. Needs root, and the packages debootstrap and systemd-container.
"""

import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable

ROOT = pathlib.Path(__file__).parents[2]
RELEASES = {12: "bookworm", 13: "trixie"}
NSPAWN = ["systemd-nspawn", "--quiet", "--register=no", "--console=pipe"]
if not os.path.exists("/run/systemd/system"):  # the host has no systemd that could create a unit
    NSPAWN.append("--keep-unit")


def own_cgroup(name: str) -> list[str]:
    """Starts a command in its own cgroup. On a host without systemd, the machines would otherwise share one."""
    folders = [f"{folder}/{name}" for folder in ("/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup")
               if os.path.exists(f"{folder}/cgroup.procs")]
    enter = "".join(f"mkdir -p {one} && echo $$ >{one}/cgroup.procs; " for one in folders)
    return ["sh", "-c", enter + 'exec "$@"', "sh"]


def fresh_debian(release: int, root: pathlib.Path) -> None:
    """Copies the system in build/debianRELEASE, which is made the first time."""
    kept = ROOT / f"build/debian{release}"
    if not kept.exists():
        half = kept.with_name(kept.name + ".half")
        shutil.rmtree(half, ignore_errors=True)
        half.parent.mkdir(exist_ok=True)
        made = subprocess.run(["debootstrap", "--variant=minbase", "--include=systemd-sysv,dbus", RELEASES[release],
                               half], capture_output=True, text=True)
        assert made.returncode == 0, made.stdout[-2000:]
        half.rename(kept)
    subprocess.run(["cp", "--archive", "--reflink=auto", kept, root], check=True)


class Switch:
    """A network of machines, which reaches nothing else. Lives as long as its `with` block."""

    def __init__(self) -> None:
        self.name = f"gfs-switch-{os.getpid()}"
        self.ports = 0

    def ip(self, command: str) -> None:
        subprocess.run(["ip", "-n", self.name, *command.split()], check=True)

    def __enter__(self) -> "Switch":
        subprocess.run(["ip", "netns", "add", self.name], check=True)
        self.ip("link add switch type bridge")
        self.ip("link set switch up")
        return self

    def __exit__(self, *_: object) -> None:
        subprocess.run(["ip", "netns", "delete", self.name], check=True)


class Machine:
    """Lives as long as its `with` block. With `like`, it starts as a copy of a machine that has not booted."""

    def __init__(self, name: str = "board", release: int = 12, like: "Machine | None" = None) -> None:
        self.name = name
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="gfs-machine-"))
        self.root = self.folder / "root"
        self.log = self.folder / "console"
        self.booted: subprocess.Popen[bytes] | None = None
        if like is None:
            fresh_debian(release, self.root)
        else:
            subprocess.run(["cp", "--archive", "--reflink=auto", like.root, self.root], check=True)
        (self.root / "etc/hostname").write_text(name + "\n", encoding="ascii")

    def install(self, packages: list[pathlib.Path], *of_debian: str) -> None:
        """Installs with apt before the machine boots, because it cannot reach Debian's archive afterwards."""
        for package in packages:
            shutil.copy(package, self.root / "root")
        names = " ".join([*(f"/root/{package.name}" for package in packages), *of_debian])
        self.run_before_boot(f"apt-get update && apt-get install --yes --no-install-recommends {names}")

    def run_before_boot(self, script: str) -> str:
        nspawn: list[str | pathlib.Path] = [*own_cgroup(self.folder.name), *NSPAWN, "--directory", self.root,
                                            "--resolv-conf=copy-host"]
        done = subprocess.run([*nspawn, "sh", "-c", script],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout[-4000:] + done.stderr[-4000:]
        return done.stdout

    def upgrade(self, packages: list[pathlib.Path]) -> str:
        """Returns the output of apt, on the running machine. It has no terminal, so a question is an error."""
        for package in packages:
            shutil.copy(package, self.root / "root")
        names = " ".join(f"/root/{package.name}" for package in packages)
        return self.run_as_service(
            f"apt-get install --yes --reinstall --allow-downgrades --no-install-recommends {names}")

    def run_as_service(self, script: str) -> str:
        """Returns its output and messages. systemd kills the processes that it leaves behind."""
        return self.run("systemd-run", "--quiet", "--wait", "--pipe", "sh", "-c", f"{script} 2>&1")

    def boot(self, *devices: str) -> None:
        with open(self.log, "wb") as log:
            self.booted = subprocess.Popen([*own_cgroup(self.folder.name), *NSPAWN, "--directory", self.root, "--boot",
                                            "--private-network", *(f"--bind={device}" for device in devices)],
                                           stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        deadline = time.monotonic() + 60
        while self.run("systemctl", "is-system-running", check=False).strip() not in ("running", "degraded"):
            assert self.booted.poll() is None and time.monotonic() < deadline, self.log.read_text(errors="replace")
            time.sleep(0.2)

    def shut_down(self) -> None:
        assert self.booted is not None, "it has not booted"
        self.booted.terminate()  # nspawn shuts the machine down
        self.booted.wait(timeout=120)
        self.booted = None

    def power_off(self) -> None:
        """No process gets the chance to stop cleanly."""
        assert self.booted is not None, "it has not booted"
        os.kill(int(self.leader()), signal.SIGKILL)
        self.booted.wait(timeout=120)
        self.booted = None

    def leader(self) -> str:
        """Returns the pid of the machine's init process."""
        assert self.booted is not None, "it has not booted"
        supervisor = self.booted.pid
        return pathlib.Path(f"/proc/{supervisor}/task/{supervisor}/children").read_text(encoding="ascii").strip()

    def connect(self, address: str, switch: Switch) -> None:
        """Gives it an address beyond loopback."""
        switch.ports += 1
        port = f"port{switch.ports}"
        switch.ip(f"link add {port} type veth peer name eth0 netns {self.leader()}")
        switch.ip(f"link set {port} master switch up")
        for command in (f"address add {address} dev eth0", "link set eth0 up"):
            subprocess.run(["nsenter", "--target", self.leader(), "--net", "ip", *command.split()], check=True)

    def run(self, *command: str, check: bool = True, show: bool = False) -> str:
        """Its output. With `check`, a command that fails is an error. `show` prints its messages."""
        leader = self.leader()
        if not leader:
            return ""
        enter = ["nsenter", f"--target={leader}", "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd"]
        clean = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8", "HOME": "/root"}
        done = subprocess.run(enter + list(command),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, env=clean)
        assert not check or done.returncode == 0, f"{' '.join(command)}: {done.returncode}\n{done.stdout}{done.stderr}"
        if show:
            print(done.stderr, end="", flush=True)
        return done.stdout

    def failure(self, command: str) -> str:
        """The messages of a command that must fail."""
        return self.run("sh", "-c", f"! {command} 2>&1")

    def unit_property(self, unit: str, name: str) -> str:
        return self.run("systemctl", "show", f"--property={name}", "--value", unit).strip()

    def warnings(self, *units: str) -> str:
        """The lines in the journal with the priority warning or higher, except those that a busy host causes."""
        lines = self.run("journalctl", "--quiet", "--priority=warning", "--output=cat", *(f"-u{one}" for one in units))
        return "".join(line for line in lines.splitlines(keepends=True) if "event=loop_stalled" not in line)

    def wait_for(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + 120
        while not condition():
            assert time.monotonic() < deadline, f"waited for {what}:\n{self.run('journalctl', '-ugfs-*', '-n40')}"
            time.sleep(0.5)

    def wait_for_status(self, unit: str, text: str) -> None:
        self.wait_for(f"{unit} to report '{text}'", lambda: text in self.unit_property(unit, "StatusText"))

    def __enter__(self) -> "Machine":
        return self

    def __exit__(self, *_: object) -> None:
        if self.booted is not None:
            self.shut_down()
        shutil.rmtree(self.folder)
        for hierarchy in ("systemd", "unified", "."):  # all of them are empty now
            for found in os.walk(f"/sys/fs/cgroup/{hierarchy}/{self.folder.name}", topdown=False):
                os.rmdir(found[0])
