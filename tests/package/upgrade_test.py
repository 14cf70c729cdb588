"""Sites are upgraded from the packages of the last release, one machine after the other, as docs/operations/upgrade.md
says. Each machine has writers on a mount and a worker, and one has a mirror. No acknowledged write may be lost, and
each job must have one result. The test prints the longest pause of each writer, and the errors that it saw.

scripts/campaign --only upgrade builds both sets of packages first.
"""

import collections
import contextlib
import itertools
import pathlib
import re
import shutil
import sqlite3
import time
from collections.abc import Iterable

import writer
from boards_test import rows
from machine import Machine
from released_site import ReleasedSite, give_key, main, roll_back, upgrade, write

WORKER, MIRROR = "gfs-worker@jobs", "gfs-mirror@copy"
WORKER_SETTINGS = """SOURCE=/site
GFS_KEY=/etc/gfs/worker/client.key
COMMAND='echo "$GFS_PATH $(date +%s.%N)" | gfs-cli rappend /results --client $GFS_JOB'
OPTIONS=--match *.job
"""


def longest_pause(times: Iterable[float]) -> float:
    return max(later - earlier for earlier, later in itertools.pairwise(sorted(times)))


def files_in(directory: pathlib.Path) -> dict[str, bytes]:
    """Empty if a file vanishes while it is read."""
    with contextlib.suppress(FileNotFoundError):
        return {str(file.relative_to(directory)): file.read_bytes() for file in directory.glob("[!.]*/[!.]*")}
    return {}


def download(machine: Machine, path: str, check: bool = True) -> pathlib.Path:
    shutil.rmtree(machine.root / "root/got", ignore_errors=True)
    machine.run("gfs-cli", "get", "-r", path, "/root/got", check=check)
    return machine.root / "root/got"


def problems_of(machine: Machine, unit: str) -> str:
    """The distinct warnings and errors of a service, without their numbers."""
    lines = machine.run("journalctl", "--quiet", "--output=cat", f"--unit={unit}").splitlines()
    found = {re.sub(r"^\S+Z ", "", line)[:300] for line in lines if re.search("(?i)warn|error|fail|refus|older", line)}
    return "".join(f"\n      {line}" for line in {re.sub(r"\d+", "", line): line for line in sorted(found)}.values())


def start_mirror(machine: Machine, source_admin: Machine, target: str, to: str) -> None:
    give_key(source_admin, machine, "/etc/gfs/mirror/source.key", "gfs")
    write(machine, "/etc/gfs/mirror/copy.conf",
          f"SOURCE=/site\nTARGET={target}\nTO={to}\nGFS_KEY=/etc/gfs/mirror/source.key\n")
    machine.run("systemctl", "enable", "--now", MIRROR)


class Writers:
    """The three writers of a machine, on a mount from its fstab."""

    def __init__(self, machine: Machine, admin: Machine) -> None:
        self.machine = machine
        give_key(admin, machine, "/etc/gfs/mount.key")
        write(machine, "/etc/fstab", "gfs:/site /mnt/site fuse.gfs key=/etc/gfs/mount.key,_netdev 0 0\n")
        machine.run("sh", "-c", "systemctl daemon-reload && systemctl start mnt-site.mount")
        shutil.copy(writer.__file__, machine.root / "root")
        for kind in writer.KINDS:
            machine.run("systemd-run", f"--unit=writer-{kind}", "--property=RequiresMountsFor=/mnt/site",
                        f"--property=StandardOutput=file:/root/{kind}.out",
                        "/root/writer.py", kind, f"/mnt/site/{machine.name}")

    def lines(self, kind: str) -> list[list[str]]:
        return [line.split() for line in (self.machine.root / f"root/{kind}.out").read_text().split("\n")[:-1]]

    def acknowledged(self, kind: str) -> dict[int, float]:
        return {int(number): float(at) for at, number, result in self.lines(kind) if result == "ok"}

    def errors(self, kind: str) -> dict[str, int]:
        return dict(collections.Counter(result for _, _, result in self.lines(kind) if result != "ok"))

    def wait_for_progress(self) -> None:
        since = time.time()
        self.machine.wait_for(f"the writers of {self.machine.name}", lambda: all(
            sum(at > since for at in self.acknowledged(kind).values()) >= 3 for kind in writer.KINDS))

    def stop(self) -> None:
        self.machine.run("systemctl", "stop", *(f"writer-{kind}" for kind in writer.KINDS))

    def check(self, stored: pathlib.Path) -> None:
        with contextlib.closing(sqlite3.connect(stored / "database")) as database:
            assert database.execute("pragma integrity_check").fetchall() == [("ok",)]
            found = {"database": [number for number, in database.execute("select * from rows")],
                     "log": [int(line) for line in (stored / "log").read_text().split()],
                     "files": [int(file.stem) for file in stored.glob("*.job")]}
        for number in found["files"]:
            assert (stored / f"{number}.job").read_bytes() == writer.content_of(number), f"{number}.job differs"
        for kind, numbers in found.items():
            acknowledged = self.acknowledged(kind)
            lost = acknowledged.keys() - numbers
            print(f"{self.machine.name} {kind}: {len(acknowledged)} acknowledged, {len(lost)} lost, longest pause "
                  f"{longest_pause(acknowledged.values()):.1f} s, errors {self.errors(kind) or 'none'}")
            assert not lost and len(numbers) == len(set(numbers)), (lost, numbers)
        assert not list((self.machine.root / "mnt/site").iterdir()), "a writer has reached the local directory"


class Upgrade(ReleasedSite):
    def new_site(self, machines: list[Machine], masters: int) -> None:
        """Every machine gets an admin key, because gfs-cli must have the version of the leader."""
        first, *others = machines
        first.run("gfs-cli", "setup", "master", "--chunkserver")
        for number, machine in enumerate(others, 2):
            token = first.run("gfs-cli", "machine", "invite", machine.name, *["--master"] * (number <= masters))
            machine.run("gfs-cli", "setup", "join", token.strip())
        for machine in others:
            token = first.run("gfs-cli", "key", "invite", "--role", "admin", "--name", f"admin-{machine.name}")
            machine.run("gfs-cli", "join", token.strip())
        first.run("gfs-cli", "mkdir", "/site")

    def start_work(self, machines: list[Machine]) -> None:
        self.writers = {machine: Writers(machine, machines[0]) for machine in machines}
        for machine in machines:
            give_key(machines[0], machine, "/etc/gfs/worker/client.key", "gfs-worker")
            write(machine, "/etc/gfs/worker/jobs.conf", WORKER_SETTINGS)
            machine.run("systemctl", "enable", "--now", WORKER)
        self.mirroring = machines[1]
        self.mirroring.run("install", "-d", "-o", "gfs", "/srv/copy")
        start_mirror(self.mirroring, machines[0], "/srv/copy", "local")
        self.wait_for_progress(*machines)

    def wait_for_progress(self, *machines: Machine) -> None:
        for machine in machines:
            self.writers[machine].wait_for_progress()

    def finish(self, admin: Machine) -> None:
        self.wait_for_progress(*self.writers)
        for writers in self.writers.values():
            writers.stop()
        admin.wait_for("the check of the versions", lambda: admin.run(
            "sh", "-c", "gfs-cli upgrade finalize >/dev/null && echo passed", check=False) != "")
        stored = download(admin, "/site")
        files = files_in(stored)
        for machine, writers in self.writers.items():
            writers.check(stored / machine.name)
        self.check_jobs(admin, sorted(f"/site/{name}" for name in files if name.endswith(".job")))
        copy = self.mirroring.root / "srv/copy"
        self.mirroring.wait_for("the mirror", lambda: files.items() <= files_in(copy).items())
        pause = longest_pause(file.stat().st_ctime for file in copy.glob("*/*.job"))
        print(f"mirror: has all {len(files)} files, longest pause {pause:.1f} s{problems_of(self.mirroring, MIRROR)}")

    def check_jobs(self, admin: Machine, jobs: list[str]) -> None:
        def results() -> list[list[str]]:
            return [line.split() for line in admin.run("gfs-cli", "records", "/results").splitlines() if line]

        admin.wait_for("all results", lambda: {path for path, _ in results()} >= set(jobs))
        self.assertEqual(sorted(path for path, _ in results()), jobs)
        pause = longest_pause(float(at) for _, at in results())
        print(f"workers: {len(jobs)} jobs with one result each, longest pause {pause:.1f} s")
        for machine in self.writers:
            self.assertEqual(machine.unit_property(WORKER, "ActiveState"), "active")
            print(f"    {machine.name}: {problems_of(machine, WORKER) or 'no errors'}")

    def test_three_machines(self) -> None:
        pi1, pi2, pi3 = machines = [self.new_machine(f"pi{number}") for number in (1, 2, 3)]
        self.new_site(machines, masters=3)
        self.start_work(machines)
        self.assertNotIn("WARNING", upgrade(pi1))
        self.wait_for_progress(pi2, pi3)
        print(f"pi1$ gfs-cli status\n{pi1.failure('gfs-cli --timeout 3s status')}", end="")
        roll_back(pi1)
        self.wait_for_progress(*machines)
        pi1.wait_for("pi1 to rejoin", lambda: rows(pi1, "status")[0]["servers"]["up"] == 3)

        upgrade(pi1)
        self.assertNotIn("WARNING", upgrade(pi2))
        self.wait_for_progress(pi1, pi2)
        pi1.wait_for("health to name pi3", lambda: re.search(
            "GFS_VERSIONS_DIFFER.*pi3", pi1.run("gfs-cli", "health", "detail", check=False), re.DOTALL) is not None)
        print(f"pi1$ gfs-cli health detail\n{pi1.run('gfs-cli', 'health', 'detail', check=False)}", end="")
        self.assertIn("WARNING", upgrade(pi3))
        self.finish(pi1)
        self.assertTrue(any((one.root / "var/lib/gfs/master/before-upgrade.backup").exists() for one in (pi1, pi2)))
        print(f"pi1$ gfs-cli health detail\n{pi1.run('gfs-cli', 'health', 'detail', check=False)}", end="")
        pi1.wait_for("a healthy cluster", lambda: rows(pi1, "status")[0]["health"] == "OK")

    def test_four_nearly_full_machines(self) -> None:
        pi1, pi2, pi3, pi4 = machines = [self.new_machine(f"pi{number}") for number in (1, 2, 3, 4)]
        for machine in machines:
            machine.run("sh", "-ec", """
                mount -t tmpfs -o size=1700M,mode=700,uid=$(id -u gfs) disk /var/lib/gfs/chunks
                printf '%s\\n' 'space_reserve = "4MiB"' 'journal_segment = "4MiB"' >>/etc/gfs/chunkserver.toml
                printf '%s\\n' 'repair_after = "5s"' 'salvage_after = "10s"' >>/etc/gfs/master.toml""")
        self.new_site(machines, masters=3)
        pi1.run("gfs-cli", "rebalance", "stop")  # the old version would move replicas before the upgrade
        for name, size in (("kept", 512), ("removed", 64)):
            pi1.run("sh", "-c", f"head -c {size}M /dev/urandom | gfs-cli put - /{name}")
        self.start_work(machines)
        for machine in machines:  # the copies of two chunks would reach the threshold for purging the trash
            machine.run("sh", "-c", "cd /var/lib/gfs/chunks && "
                        "fallocate --length $(($(df --output=avail . | tail -n 1) / 1024 - 270))M ballast")
        pi1.run("gfs-cli", "rm", "/removed")

        def placement() -> list[list[str]]:
            return [sorted(member["server"] for member in chunk["members"])
                    for chunk in rows(pi1, "chunk", "ls", "/kept")]

        print(pi1.run("gfs-cli", "server", "ls"), end="")
        before = placement()
        pi1.run("gfs-cli", "server", "maint", "pi1", "--for", "2h")
        upgrade(pi1)
        upgrade(pi2)
        pi1.run("gfs-cli", "--timeout", "2min", "server", "maint", "pi1", "--end")
        # Writes to a chunk with only one upgraded replica wait for the third machine. New files work.
        pi1.run("gfs-cli", "--timeout", "2min", "put", "/etc/os-release", "/meanwhile")
        time.sleep(30)  # longer than lost_after, repair_after and salvage_after together
        print(pi1.run("sh", "-c", "gfs-cli server ls; gfs-cli repair status | head -n 5; gfs-cli trash ls /"), end="")
        self.assertEqual(placement(), before)
        upgrade(pi3)
        upgrade(pi4)
        self.finish(pi1)
        pi1.run("gfs-cli", "trash", "restore", "/removed")
        pi1.run("gfs-cli", "checksum", "/kept", "/removed")
        print(f"no replica of {len(before)} chunks moved while two servers were refused, and the trash was kept")

    def test_a_single_master(self) -> None:
        pi1, pi2, pi3 = machines = [self.new_machine(f"pi{number}") for number in (1, 2, 3)]
        self.new_site(machines, masters=1)
        self.start_work(machines)
        for machine in (pi2, pi1):
            self.assertNotIn("WARNING", upgrade(machine))
        self.wait_for_progress(pi1, pi2)
        upgrade(pi3)
        self.finish(pi1)

    def test_mirrors_between_sites_of_different_versions(self) -> None:
        """Each site mirrors to the other, so a new mirror meets an old target, and an old mirror a new target."""
        yard, centre = sites = [self.new_machine(name) for name in ("yard", "centre")]
        for site in sites:
            self.new_site([site], masters=1)
        self.writers = {site: Writers(site, site) for site in sites}
        for source, target in itertools.permutations(sites):
            give_key(target, source, "/etc/gfs/mirror/target.key", "gfs")
            start_mirror(source, source, "/copy", "/etc/gfs/mirror/target.key")
            target.wait_for("the first copy", lambda: ".job" in target.run("gfs-cli", "find", "/copy", check=False))
        upgrade(yard)
        self.wait_for_progress(*sites)
        for site in sites:
            site.wait_for("the reason", lambda: "older version" in problems_of(site, MIRROR))
            print(f"{site.name}$ gfs-cli mirror ls\n{site.run('gfs-cli', 'mirror', 'ls', check=False)}", end="")
        upgrade(centre)
        self.wait_for_progress(*sites)
        for source, target in itertools.permutations(sites):
            self.writers[source].stop()
            stored = download(source, "/site")
            files = files_in(stored)
            self.writers[source].check(stored / source.name)
            # The temporary files of a running mirror vanish during a download.
            target.wait_for("the mirror", lambda: files.items() <= files_in(download(target, "/copy", False)).items())
            print(f"mirror of {source.name}: has all {len(files)} files{problems_of(source, MIRROR)}")


if __name__ == "__main__":
    main()
