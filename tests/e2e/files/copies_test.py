"""Seeded property test of `put` and `get -r --update [--delete]`.

Each seed repeats one command while the source changes at random. Some runs are killed or fail on the way. Files that
are not part of the copy must never change, nothing may be deleted before everything has arrived, and a run without
faults must make the target equal to the source. GFS_E2E_SEEDS sets the number of seeds.
"""

import os
import random
import resource
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
from harness import ClusterTest, main  # noqa: E402

SEEDS = int(os.environ.get("GFS_E2E_SEEDS", "8"))
NIGHTS = 6
NAMES = ["a", "a.b", "b", "img.jpg", "trip", "über"]
DIRECTORY = None  # the content of a directory in a listing
REFUSED = 9


def listing(top):
    """Returns the content of each entry by its relative path. That of a link is a str."""
    found = {}
    for path in Path(top).rglob("*"):
        content = os.readlink(path) if path.is_symlink() else DIRECTORY if path.is_dir() else path.read_bytes()
        found[str(path.relative_to(top))] = content
    return found


def remove(path):
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    elif os.path.lexists(path):
        path.unlink()


def limit_file_size():
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (2000, 2000))


class Source:
    """A local tree that changes at random."""

    def __init__(self, top, rng, deletes, exfat):
        self.top, self.rng, self.deletes, self.exfat = top, rng, deletes, exfat
        self.seconds = 1_700_000_000
        top.mkdir()
        self.write(top / "always")

    def write(self, path):
        path.write_bytes(self.rng.randbytes(self.rng.choice([0, 10, 3000, 300_000])) + b"source")
        self.seconds += 10
        os.utime(path, (self.seconds, self.seconds))

    def change(self):
        parent = self.rng.choice([self.top] + [self.top / name for name, content in sorted(listing(self.top).items())
                                               if content is DIRECTORY])
        name = self.rng.choice(NAMES)
        path = next((one for one in parent.iterdir() if one.name.lower() == name), parent / name)
        action = self.rng.choice(["file", "file", "directory", "directory", "link", "remove", "case"])
        if not self.deletes:  # a directory cannot be replaced then, so each name keeps its kind
            path = parent / f"{name}-{action == 'directory'}"
        if action == "case":
            if os.path.lexists(path) and self.deletes:
                path.rename(parent / path.name.swapcase())
            return
        remove(path)
        if action == "directory":
            path.mkdir()
            self.write(path / "first")
        elif action == "link" and not self.exfat:
            path.symlink_to("../bystander")
        elif action != "remove":
            self.write(path)


class Mirror:
    """One command, with a source and a target of its own. Next to the target is a file that must not change."""

    def __init__(self, test, seed, verb, disk=None):
        self.test, self.cluster, self.verb, self.exfat = test, test.cluster, verb, disk is not None
        self.rng = random.Random(seed)
        self.deletes = self.rng.random() < 0.7
        self.work = Path(test.work, f"{verb}-{seed}")
        self.remote = f"/{verb}-{seed}"
        self.outside = Path(disk or self.work, f"outside-{seed}")
        self.work.mkdir()
        self.outside.mkdir()
        self.source = Source(self.work / "tree", self.rng, self.deletes, self.exfat)
        (self.outside / "bystander").write_bytes(b"bystander")
        self.cluster.cli("put", "-r", str(self.outside), self.remote)
        slash = "/" if self.rng.random() < 0.3 else ""
        places = [str(self.source.top), f"{self.remote}/copy{slash}"]
        if verb == "get":
            places = [f"{self.remote}/tree" + ("/." if self.exfat else ""), f"{self.outside}/copy{slash}"]
        self.command = [verb, "-r", "--update", *(["--delete"] if self.deletes else []), *places]

    def change_source(self, count):
        for _ in range(count):
            self.source.change()
        if self.verb == "get":
            self.cluster.cli("rm", "-r", "--now", f"{self.remote}/tree", check=False)
            self.cluster.cli("put", "-r", str(self.source.top), f"{self.remote}/tree")

    def spelled(self, entries):
        return {name.lower() if self.exfat else name: content for name, content in entries.items()}

    def target(self):
        """Returns the listing of the target, after checking its surroundings."""
        outside = self.outside
        if self.verb == "put":
            outside = self.work / "fetched"
            remove(outside)
            self.cluster.cli("get", "-r", self.remote, str(outside))
        self.test.assertEqual(sorted(os.listdir(outside)), ["bystander", "copy"])
        self.test.assertEqual((outside / "bystander").read_bytes(), b"bystander")
        return listing(outside / "copy")

    def run_with_fault(self):
        if self.rng.random() < 0.5:
            process = subprocess.Popen(self.cluster.command(*self.command), stderr=subprocess.DEVNULL)
            time.sleep(self.rng.uniform(0, self.seconds))
            process.send_signal(self.rng.choice([signal.SIGKILL, signal.SIGINT]))
            process.wait()
        elif self.verb == "get":
            subprocess.run(self.cluster.command(*self.command), capture_output=True, preexec_fn=limit_file_size)
        else:
            self.cluster.cli("setpolicy", self.remote, "--quota-files", str(self.rng.randrange(1, 30)))
            self.cluster.cli(*self.command, check=False)
            self.cluster.cli("setpolicy", self.remote, "--quota-files", "none")

    def check_incomplete(self, before):
        source, now = self.spelled(listing(self.source.top)), self.spelled(self.target())
        if self.exfat and any(".gfs-" in name for name in now):
            return  # it was killed between the two renames that change the case of a name
        for name, content in now.items():
            allowed = [entries[name] for entries in (before, source) if name in entries]
            self.test.assertTrue(".gfs-" in name or content in allowed, f"{name} is neither old nor new")
        gone = [name for name in before if name not in now and ".gfs-" not in name]
        if gone:
            arrived = list(now.values())  # possibly under a temporary name
            missing = [name for name, content in source.items() if content not in arrived]
            self.test.assertEqual(missing, [], f"{gone} were deleted too early")

    def check_complete(self, before):
        started = time.monotonic()
        self.cluster.cli(*self.command)
        self.seconds = time.monotonic() - started
        source, now = listing(self.source.top), self.target()
        if not self.deletes:
            now = {name: content for name, content in now.items() if ".gfs-" not in name}
        expected = source if self.deletes else {**before, **source}
        self.test.assertEqual(sorted(now), sorted(expected))
        self.test.assertEqual([name for name in now if now[name] != expected[name]], [])
        return now

    def run(self):
        self.change_source(12)
        before = self.check_complete({})
        for _ in range(NIGHTS):
            self.change_source(self.rng.randrange(1, 10))
            if self.rng.random() < 0.6:
                self.run_with_fault()
                self.check_incomplete(self.spelled(before))
            before = self.check_complete(before)


class Copies(ClusterTest):
    def run_seeds(self, verb, disk=None):
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                Mirror(self, seed, verb, disk).run()

    def test_put_converges_and_loses_nothing(self):
        self.run_seeds("put")

    def test_get_converges_and_loses_nothing(self):
        self.run_seeds("get")

    def test_get_to_a_disk_that_ignores_case(self):
        self.run_seeds("get", self.mount_disk())

    def test_a_mirror_on_exfat_keeps_names_apart(self):
        disk, cli = self.mount_disk() / "copy", self.cluster.cli
        mirror = ("mirror", "/m", str(disk), "--to", "local", "--once")
        cli("mkdir", "-p", "/m/dir")
        for name in ("a", "dir/b"):
            cli("put", "-", "/m/" + name, stdin=name.encode())
        cli(*mirror)
        cli("mv", "/m/a", "/m/A")
        cli("mv", "/m/dir", "/m/DIR")
        cli("put", "-f", "-", "/m/DIR/b", stdin=b"newer")
        cli(*mirror)
        self.assertEqual(sorted(name for name in os.listdir(disk) if name[0] != "."), ["A", "DIR"])
        self.assertEqual([(disk / name).read_bytes() for name in ("A", "DIR/b")], [b"a", b"newer"])
        self.assertEqual([old.read_bytes() for old in disk.glob(".gfs-mirror.trash/*/DIR/b")], [b"dir/b"])
        self.assertEqual(self.cluster.json(*mirror)[0]["files"], 0)
        cli("put", "-", "/m/a", stdin=b"twin")
        self.assertIn(b"ignores case", cli(*mirror, check=False).stderr)
        cli("rm", "/m/a")
        cli(*mirror, "--delete")
        self.assertEqual((disk / "A").read_bytes(), b"a")

    def test_a_mirror_on_a_disk_without_modes_does_not_invent_any(self):
        mirror = "mirror", "/m", str(self.mount_disk("mkfs.ntfs -QF", "ntfs-3g") / "m"), "--to", "local"
        self.cluster.cli("mkdir", "/m")
        self.cluster.cli("put", "-", "/m/file", stdin=b"1")
        self.cluster.cli(*mirror, "--once")
        self.cluster.cli("rm", "/m/file")
        self.cluster.cli(*mirror, "--fetch")
        self.cluster.cli("get", "/m/file", f"{self.work}/back")
        self.assertEqual(os.stat(f"{self.work}/back").st_mode & 0o111, 0)

    def mount_disk(self, format_with="mkfs.exfat", mount_with="mount.exfat-fuse"):
        image, disk = Path(self.work, "image"), Path(self.work, "usb")
        disk.mkdir()
        script = (f'truncate -s 1G "$1" && {format_with} "$1" && loop=$(losetup -f --show "$1") || exit; '
                  f'{mount_with} "$loop" "$2"; mounted=$?; losetup -d "$loop"; exit $mounted')
        if not all(os.access(device, os.W_OK) for device in ("/dev/fuse", "/dev/loop-control")):
            self.skipTest("needs root, FUSE and loop devices")
        mounted = subprocess.run(["sh", "-c", script, "sh", image, disk], capture_output=True, text=True)
        self.assertEqual(mounted.returncode, 0, mounted.stderr)
        self.addCleanup(subprocess.run, ["umount", disk])
        return disk

    def test_files_of_another_origin_are_never_replaced(self):
        self.cluster.cli("mkdir", "/other")
        for seed in range(SEEDS):
            rng = random.Random(seed)
            mine, other = Path(self.work, f"mine-{seed}"), Path(self.work, f"other-{seed}")
            for top in (mine, other):
                top.mkdir()
                for name in rng.sample(NAMES, rng.randrange(2, 6)):
                    (top / name).write_bytes(rng.randbytes(10 if top == mine else 11))
            self.cluster.cli("put", "-r", str(mine), "/")
            self.cluster.cli("put", "-r", str(other), "/other")
            before = listing(other)
            options = ["-r", "--update"] + rng.choice([[], ["--delete"]])
            for command in (["get", f"/{mine.name}", str(other)], ["put", str(mine), f"/other/{other.name}"]):
                done = self.cluster.cli(command[0], *options, *command[1:], check=False)
                self.assertIn(done.returncode, (0, REFUSED), done.stderr)
            for name, content in before.items():
                self.assertEqual((other / name).read_bytes(), content, f"seed {seed}")
                self.assertEqual(self.cluster.cli("cat", f"/other/{other.name}/{name}").stdout, content, f"seed {seed}")


if __name__ == "__main__":
    main()
