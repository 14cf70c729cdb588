"""The Debian packages on a fresh Debian 12 and 13: apt installs them, systemd runs the units, and a file is stored.

scripts/package makes them first. Without root there is no machine to install it on, and the test is skipped.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import time
import unittest

from machine import ROOT, Machine, Switch

UNITS = ("gfs-master.service", "gfs-chunkserver.service")
MIRROR = "gfs-mirror@disk.service"
WATCHER = "gfs-watch@changes.service"
WORKER = "gfs-worker@pictures.service"
GATEWAY = "gfs-s3.service"
EXPOSURE_MAX = 2.0  # of 10, as systemd-analyze counts
SIZE_MAX = 6 << 20
IDLE_PRIVATE_KIB_MAX = 6 << 10


def invite(machine: Machine, name: str) -> str:
    return machine.run("gfs-cli", "key", "invite", "--role", "chunkserver", "--name", name).strip()


def packages() -> list[pathlib.Path]:
    """gfs, and gfs-dev."""
    found = [file for name in ("gfs", "gfs-dev") for file in (ROOT / "build/packages").glob(f"{name}_*_amd64.deb")]
    if not found or os.getuid() != 0:
        print("skipped: needs root, and the packages that scripts/package makes")
        sys.exit(77)
    return found


class Package(unittest.TestCase):
    def test_it_is_small_and_keeps_debians_rules(self) -> None:
        self.assertLessEqual(packages()[0].stat().st_size, SIZE_MAX)
        checked = subprocess.run(["lintian", "--allow-root", "--fail-on", "error", *packages()],
                                 capture_output=True, text=True)
        self.assertEqual(checked.returncode, 0, checked.stdout)

    def test_from_installation_to_purge(self) -> None:
        with Switch() as switch, Machine() as machine:
            machine.install(packages())
            machine.boot()
            machine.connect("10.77.0.1/24", switch)
            self.nothing_runs_yet(machine)
            self.the_library_has_what_it_needs(machine)
            self.units_are_confined(machine)
            self.a_file_goes_in_and_out(machine)
            self.idle_daemons_are_small(machine)  # before the mirror, which keeps the master busy
            self.a_mirror_copies_to_a_disk(machine)
            self.a_worker_finishes_its_job_when_stopped(machine)
            self.a_watcher_resumes_after_a_stop(machine)
            self.the_gateway_starts_as_in_the_guide(machine)
            self.mount_finds_its_helper(machine)
            self.a_hung_daemon_is_restarted(machine)
            self.a_masters_own_token_sets_up_a_master(machine, switch)
            self.data_outlives_the_package(machine)

    def test_it_stores_a_file_on_debian_13(self) -> None:
        with Switch() as switch, Machine(name="4tb-box", release=13) as machine:
            machine.install(packages())
            machine.boot()
            machine.connect("10.77.0.1/24", switch)
            self.the_library_has_what_it_needs(machine)
            machine.run("gfs-cli", "setup", "master", "--chunkserver")
            machine.run("gfs-cli", "put", "/etc/os-release", "/first")
            self.assertIn("trixie", machine.run("gfs-cli", "cat", "/first"))
            self.assertIn("trixie", machine.run("sh", "-c", "echo 'put /etc/os-release /a; cat /a' | gfs-cli demo"))
            self.mount_finds_its_helper(machine)
            self.assertEqual(machine.warnings(*UNITS), "")

    def nothing_runs_yet(self, machine: Machine) -> None:
        for unit in (*UNITS, GATEWAY):
            self.assertEqual(machine.run("systemctl", "is-enabled", unit, check=False).strip(), "disabled")
            self.assertEqual(machine.run("systemctl", "is-active", unit, check=False).strip(), "inactive")
        owners = machine.run("stat", "--format=%U %a", "/var/lib/gfs/master", "/var/lib/gfs/chunks")
        self.assertEqual(owners, "gfs 700\ngfs 700\n")

    def the_library_has_what_it_needs(self, machine: Machine) -> None:
        needs = machine.run("sh", "-c", "ldd /usr/lib/*/libgfs.so.1")
        self.assertNotIn("not found", needs)

    def units_are_confined(self, machine: Machine) -> None:
        for unit in (*UNITS, MIRROR, GATEWAY):
            said = machine.run("systemd-analyze", "security", "--no-pager", unit)
            exposure = re.search(r"Overall exposure level for \S+: ([\d.]+)", said)
            assert exposure is not None, said
            self.assertLessEqual(float(exposure[1]), EXPOSURE_MAX, said)

    def a_file_goes_in_and_out(self, machine: Machine) -> None:
        self.assertIn("does not have the address", machine.failure("gfs-cli setup master --listen 10.77.0.9"))
        machine.run("gfs-cli", "setup", "master")
        of_a_user = machine.run("gfs-cli", "key", "invite").strip()
        self.assertIn("client", machine.failure(f"gfs-cli setup join {of_a_user}"))
        self.assertEqual(machine.run("ls", "/var/lib/gfs/chunks"), "")
        machine.run("gfs-cli", "setup", "join", invite(machine, "first"))
        for unit in UNITS:
            process = machine.unit_property(unit, "MainPID")
            self.assertIn("libtcmalloc", machine.run("cat", f"/proc/{process}/maps"))
        for number in (2, 3):
            self.add_chunkserver(machine, number)
        status = json.loads(machine.run("gfs-cli", "--json", "status"))
        self.assertEqual(status["servers"]["up"], 3, status)
        machine.run("gfs-cli", "put", "/etc/os-release", "/first")
        self.assertIn("bookworm", machine.run("gfs-cli", "cat", "/first"))
        machine.run("systemctl", "kill", "--signal=KILL", "gfs-master")
        machine.run("gfs-cli", "put", "/etc/os-release", "/second")  # systemd has started it again

    def a_mirror_copies_to_a_disk(self, machine: Machine) -> None:
        machine.run("gfs-cli", "mkdir", "/cameras")
        token = machine.run("gfs-cli", "key", "invite", "--name", "mirror", "--path", "/cameras").strip()
        machine.run("gfs-cli", "--key", "/etc/gfs/mirror/source.key", "join", token)
        machine.run("mkdir", "/srv/copy")
        change = "s|^TARGET=.*|TARGET=/srv/copy|; s|^TO=.*|TO=local|; s|^#OPTIONS|OPTIONS|"
        machine.run("sh", "-c", f"sed '{change}' /usr/share/gfs/mirror.conf >/etc/gfs/mirror/disk.conf")
        for forgotten in ("/etc/gfs/mirror/source.key", "/srv/copy"):
            machine.failure(f"systemctl restart {MIRROR}")
            machine.run("chown", "gfs", forgotten)
        machine.run("systemctl", "stop", MIRROR)
        self.assertIn("cannot start", machine.run("gfs-cli", "mirror", "ls"))
        machine.run("sh", "-c", "touch /etc/fstab && echo 'LABEL=absent /srv ext4 noauto 0 0' >>/etc/fstab")
        machine.run("systemctl", "start", MIRROR)
        machine.wait_for("the guard", lambda: "not mounted" in machine.unit_property(MIRROR, "StatusText"))
        machine.run("systemctl", "stop", MIRROR)
        machine.run("sed", "-i", "/^LABEL=absent/d", "/etc/fstab")
        machine.run("sh", "-c", "mkdir -m 2775 /tmp/shared && gfs-cli put -r /tmp/shared /cameras/shared")
        machine.run("sh", "-c", "journalctl --rotate && journalctl --vacuum-time=1ms")
        machine.run("systemctl", "enable", "--now", MIRROR)
        machine.run("gfs-cli", "put", "/etc/os-release", "/cameras/first")
        machine.wait_for("the copy", lambda: "bookworm" in machine.run("cat", "/srv/copy/first", check=False))
        self.assertIn("disk", machine.run("gfs-cli", "mirror", "ls"))
        self.assertEqual(machine.run("stat", "-c", "%a", "/srv/copy/shared"), "2775\n")
        machine.run("systemctl", "restart", MIRROR)
        self.assertEqual(machine.warnings(MIRROR), "")

    def a_worker_finishes_its_job_when_stopped(self, machine: Machine) -> None:
        machine.run("gfs-cli", "mkdir", "/inbox")
        token = machine.run("gfs-cli", "key", "invite", "--name", "worker", "--path", "/inbox").strip()
        machine.run("gfs-cli", "--key", "/etc/gfs/worker/client.key", "join", token)
        machine.run("cp", "/usr/share/gfs/worker.conf", "/etc/gfs/worker/pictures.conf")
        machine.failure(f"systemctl start {WORKER}")  # it has no command
        machine.run("systemctl", "stop", WORKER)
        machine.run("sed", "-i", "-E", "s/^#(COMMAND|OPTIONS)/\\1/", "/etc/gfs/worker/pictures.conf")
        machine.failure(f"systemctl start {WORKER}")  # it cannot read its key
        machine.run("systemctl", "stop", WORKER)
        machine.run("chown", "gfs-worker", "/etc/gfs/worker/client.key")
        program = machine.root / "usr/local/bin/thumbnail"
        program.write_text('#!/bin/sh -e\necho "$1" >>begun\nsleep 3\ncat >content\n', encoding="ascii")
        program.chmod(0o755)
        for name in ("other.png", "scan $1.png"):
            machine.run("gfs-cli", "put", "/etc/os-release", f"/inbox/{name}")
        machine.run("systemctl", "enable", "--now", WORKER)
        home = "/var/lib/gfs-worker/pictures"
        machine.wait_for("the job", lambda: "begun" in machine.run("ls", home))
        machine.run("systemctl", "stop", WORKER)
        self.assertEqual(machine.unit_property(WORKER, "Result"), "success")
        self.assertEqual(machine.run("cat", f"{home}/begun"), "/inbox/scan $1.png\n")
        self.assertIn("bookworm", machine.run("cat", f"{home}/content"))
        self.assertIn("pictures", machine.run("gfs-cli", "group", "ls"))
        machine.run("systemctl", "start", WORKER)

    def a_watcher_resumes_after_a_stop(self, machine: Machine) -> None:
        machine.run("install", "-m", "600", "-o", "gfs-worker", "/etc/gfs/worker/client.key", "/etc/gfs/watch")
        machine.run("cp", "/usr/share/gfs/watch.conf", "/etc/gfs/watch/changes.conf")
        machine.failure(f"systemctl start {WATCHER}")  # it has no target
        machine.run("sh", "-c", "echo \"COMMAND='cat >>events'\" >>/etc/gfs/watch/changes.conf")
        machine.run("systemctl", "enable", "--now", WATCHER)
        machine.run("systemctl", "stop", WATCHER)
        self.assertEqual(machine.unit_property(WATCHER, "Result"), "success")
        machine.run("gfs-cli", "mkdir", "/inbox/meanwhile")
        machine.run("systemctl", "start", WATCHER)
        events = "/var/lib/gfs-watch/changes/events"
        machine.wait_for("the event", lambda: "/inbox/meanwhile" in machine.run("cat", events, check=False))

    def the_gateway_starts_as_in_the_guide(self, machine: Machine) -> None:
        guide = (ROOT / "docs/guide/s3.md").read_text(encoding="utf-8")
        machine.run("sh", "-ec", guide.split("## Run it as a service")[1].split("```")[1].removeprefix("sh"))
        unsigned = r"exec 3<>/dev/tcp/127.0.0.1/7590; printf 'GET / HTTP/1.0\r\n\r\n' >&3; cat <&3"
        self.assertIn("AccessDenied", machine.run("bash", "-c", unsigned))
        machine.run("systemctl", "restart", GATEWAY)
        self.assertEqual(machine.warnings(GATEWAY), "")

    def mount_finds_its_helper(self, machine: Machine) -> None:
        """The machine has no /dev/fuse; fstab_test.py makes real mounts."""
        self.assertIn("gfs-mount: cannot mount /a", machine.failure("mount -t fuse.gfs -o key=/missing /a /mnt"))
        self.assertIn("gfs-mount", machine.run("gfs-mount", "--version"))
        self.assertNotIn("libfuse", machine.run("ldd", "/usr/bin/gfs-mount"))

    def idle_daemons_are_small(self, machine: Machine) -> None:
        """If they are not: docs/design/toolchain.md."""
        machine.run("systemctl", "restart", *UNITS)
        time.sleep(45)  # let the daemons become idle
        for unit in UNITS:
            process = machine.unit_property(unit, "MainPID")
            private, resident = (int(machine.run("grep", field, f"/proc/{process}/status").split()[1])
                                 for field in ("RssAnon", "VmRSS"))
            print(f"{unit}, idle: {private / 1024:.1f} MiB private, {resident / 1024:.1f} MiB resident")
            self.assertLessEqual(private, IDLE_PRIVATE_KIB_MAX)

    def a_hung_daemon_is_restarted(self, machine: Machine) -> None:
        for unit in UNITS:
            folder = machine.root / f"etc/systemd/system/{unit}.d"
            folder.mkdir()
            (folder / "short.conf").write_text("[Service]\nWatchdogSec=5s\nTimeoutAbortSec=1s\n", encoding="ascii")
        machine.run("sh", "-c", f"systemctl daemon-reload && systemctl restart {' '.join(UNITS)}")
        time.sleep(12)  # daemons that do not hang feed the watchdog
        self.assertEqual([machine.unit_property(unit, "NRestarts") for unit in UNITS], ["0", "0"])
        machine.run("systemctl", "kill", "--signal=STOP", *UNITS)
        for unit in UNITS:
            machine.wait_for(f"a restart of {unit}", lambda: machine.unit_property(unit, "NRestarts") == "1")
            self.assertIn("Watchdog timeout", machine.warnings(unit))
        self.assertIn("bookworm", machine.run("gfs-cli", "cat", "/first"))

    def a_masters_own_token_sets_up_a_master(self, first: Machine, switch: Switch) -> None:
        with Machine("second") as machine:
            machine.install(packages()[:1])
            machine.boot()
            machine.connect("10.77.0.2/24", switch)
            before = machine.run("cat", "/etc/gfs/chunkserver.toml")
            machine.run("gfs-cli", "setup", "join", first.run("gfs-cli", "key", "invite", "--role", "master").strip())
            self.assertIn("tcp://10.77.0.2:7500", first.run("gfs-cli", "master", "ls"))
            self.assertEqual(machine.run("cat", "/etc/gfs/chunkserver.toml"), before)
            self.assertEqual(machine.unit_property("gfs-chunkserver", "UnitFileState"), "disabled")

    def add_chunkserver(self, machine: Machine, number: int) -> None:
        """Adds another chunkserver on this machine, from the same unit and settings."""
        name, unit = f"chunkserver{number}", f"/etc/systemd/system/gfs-chunkserver{number}.service"
        replace = {
            f"s|/chunkserver.toml|/{name}.toml|": f"/lib/systemd/system/gfs-chunkserver.service >{unit}",
            f's|^join = .*|join = "{invite(machine, name)}"|; s|/gfs/chunks|/gfs/{name}|; s|:7510|:75{number}0|;'
            f's|^rack = .*|rack = "{name}"|': f"/etc/gfs/chunkserver.toml >/etc/gfs/{name}.toml",
        }
        for change, files in replace.items():
            machine.run("sh", "-c", f"sed '{change}' {files}")
        machine.run("systemctl", "daemon-reload")
        machine.run("systemctl", "start", f"gfs-chunkserver{number}")

    def data_outlives_the_package(self, machine: Machine) -> None:
        said = machine.run("apt-get", "purge", "--yes", "gfs")
        self.assertIn("/var/lib/gfs is kept", said)
        for unit in (MIRROR, WATCHER, WORKER, GATEWAY):
            self.assertNotEqual(machine.unit_property(unit, "ActiveState"), "active")
        self.assertIn("identity", machine.run("ls", "/var/lib/gfs/master"))
        self.assertEqual(machine.run("find", "/etc/gfs", "-name", "master.toml", check=False), "")


if __name__ == "__main__":
    packages()  # nothing to do without them
    unittest.main()
