"""A Debian 12 machine in a folder: packages are installed with apt, then it boots with its own systemd.

It has its own processes and users, and a network of its own with nothing but loopback, until it is connected to a
switch. Needs root, and the packages debootstrap and systemd-container.
"""

import os
import pathlib
import shutil
import subprocess
import tempfile
import time

NSPAWN = ["systemd-nspawn", "--quiet", "--register=no", "--console=pipe"]
if not os.path.exists("/run/systemd/system"):  # without a systemd outside nobody makes a unit for it
    NSPAWN.append("--keep-unit")


def own_cgroup(name: str) -> list[str]:
    """Begins a command in a control group of its own: without a systemd outside, machines would share one."""
    folders = [f"{folder}/{name}" for folder in ("/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup")
               if os.path.exists(f"{folder}/cgroup.procs")]
    enter = "".join(f"mkdir -p {one} && echo $$ >{one}/cgroup.procs; " for one in folders)
    return ["sh", "-c", enter + 'exec "$@"', "sh"]


def fresh_debian(kept: pathlib.Path, root: pathlib.Path) -> None:
    """Copies the system in `kept`, which is made the first time."""
    if not kept.exists():
        half = kept.with_name(kept.name + ".half")
        shutil.rmtree(half, ignore_errors=True)
        half.parent.mkdir(exist_ok=True)
        made = subprocess.run(["debootstrap", "--variant=minbase", "--include=systemd-sysv,dbus", "bookworm", half],
                              capture_output=True, text=True)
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
    """Lives as long as its `with` block."""

    def __init__(self, kept: pathlib.Path, name: str = "board") -> None:
        self.name = name
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="gfs-machine-"))
        self.root = self.folder / "root"
        self.log = self.folder / "console"
        self.booted: subprocess.Popen[bytes] | None = None
        fresh_debian(kept, self.root)
        (self.root / "etc/hostname").write_text(name + "\n", encoding="ascii")

    def install(self, packages: list[pathlib.Path], *of_debian: str) -> None:
        """With apt, before the machine boots: only then it reaches Debian's packages."""
        for package in packages:
            shutil.copy(package, self.root / "root")
        names = " ".join([*(f"/root/{package.name}" for package in packages), *of_debian])
        script = f"apt-get update && apt-get install --yes --no-install-recommends {names}"
        nspawn: list[str | pathlib.Path] = [*own_cgroup(self.folder.name), *NSPAWN, "--directory", self.root,
                                            "--resolv-conf=copy-host"]
        done = subprocess.run([*nspawn, "sh", "-c", script],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout[-4000:] + done.stderr[-4000:]

    def boot(self) -> None:
        with open(self.log, "wb") as log:
            self.booted = subprocess.Popen([*own_cgroup(self.folder.name), *NSPAWN, "--directory", self.root, "--boot",
                                            "--private-network"],
                                           stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        deadline = time.monotonic() + 60
        while self.run("systemctl", "is-system-running", check=False).strip() not in ("running", "degraded"):
            assert self.booted.poll() is None and time.monotonic() < deadline, self.log.read_text(errors="replace")
            time.sleep(0.2)

    def leader(self) -> str:
        """The process that is number 1 in there."""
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

    def run(self, *command: str, check: bool = True) -> str:
        """Its output; with `check`, a command that fails is an error."""
        leader = self.leader()
        if not leader:
            return ""
        enter = ["nsenter", f"--target={leader}", "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd"]
        clean = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8", "HOME": "/root"}
        done = subprocess.run(enter + list(command),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, env=clean)
        assert not check or done.returncode == 0, f"{' '.join(command)}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    def __enter__(self) -> "Machine":
        return self

    def __exit__(self, *_: object) -> None:
        if self.booted is not None:
            self.booted.terminate()  # nspawn shuts the machine down
            self.booted.wait(timeout=120)
        shutil.rmtree(self.folder)
        for hierarchy in ("systemd", "unified", "."):  # all of them are empty now
            for found in os.walk(f"/sys/fs/cgroup/{hierarchy}/{self.folder.name}", topdown=False):
                os.rmdir(found[0])
