"""Ordinary programs and stress tools on a mount. scripts/campaign runs this.

  Stress   fio, stress-ng and dbench verify their own data. GFS_E2E_SECONDS sets the time of each job (default 10)
  Copies   rsync of GFS_E2E_TREE (default /usr/share) there and back; a clone of this project
  Build    gfs-cli is built in such a clone
  Memory   the mount's memory when idle, and while it walks GFS_E2E_FILES files (default 1,000,000)
"""

import os
import re
import resource
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import SOURCE, ClusterTest, main  # noqa: E402

SECONDS = int(os.environ.get("GFS_E2E_SECONDS", "10"))
TREE = os.environ.get("GFS_E2E_TREE", "/usr/share")
FILES = int(os.environ.get("GFS_E2E_FILES", "1000000"))
MEMORY_MAX = 4 << 30  # of each process, so that a leak under stress cannot exhaust the machine
IDLE_MIB, WALKING_MIB = 16, 128

FIO_JOBS = {
    "sequential": "--rw=write --bs=1M --size=96M",  # more than one chunk
    "random": "--rw=randwrite --bsrange=512-128k --size=16M --numjobs=2 --fsync=32",
    "mixed": "--rw=randrw --bs=4k --size=4M --verify_backlog=64",
    "direct": "--rw=randwrite --bs=64k --size=16M --direct=1 --ioengine=libaio --iodepth=8",
    "mapped": "--rw=randwrite --bs=4k --size=4M --ioengine=mmap",
    "small-files": "--rw=write --bs=4k --nrfiles=100 --filesize=4k-320k --openfiles=8 --fallocate=none",
}

# Stressors that act on the whole machine are left out: io and iomix sync or drop all caches.
STRESSORS = [
    "access", "chdir --chdir-dirs 64", "chmod", "chown", "copy-file --copy-file-bytes 128M", "dentry --dentries 256",
    "dir --dir-dirs 256", "dirdeep --dirdeep-inodes 1000", "dirmany", "fallocate --fallocate-bytes 4M", "fcntl",
    "filename", "flock", "fsize", "hdd --hdd-bytes 16M", "link", "locka", "lockf", "lockofd", "mknod",
    "mmap --mmap-file --mmap-bytes 4M", "msync --msync-bytes 4M", "open --open-max 256", "rename", "symlink", "touch",
    "utime", "xattr"
]


class Mounted(ClusterTest):

    def setUp(self):
        super().setUp()
        self.mount = self.enterContext(mounts.Mount(self.cluster, options="xattr"))
        self.top = Path(self.mount.path)

    def remount(self):
        """Empties all caches, so that the next read shows what the cluster has."""
        self.mount.stop()
        self.mount.start()

    def tool(self, *words, seconds=1800, **options):
        """Returns the output. `timeout` ends the tool's children too."""
        begun = time.monotonic()
        done = subprocess.run(["timeout", "--kill-after=10", str(seconds), *map(str, words)], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
                              **{"cwd": self.work} | options)
        self.assertEqual(done.returncode, 0, f"{words}\n{done.stdout[-4000:]}\n{self.mount.log()[-2000:]}")
        self.took = time.monotonic() - begun
        return done.stdout

    def clone(self):
        self.tool("git", "clone", "--quiet", "--no-local", os.path.abspath(SOURCE), self.top / "gfs")
        print(f"\ngit clone: {self.took:.0f} s")
        return self.top / "gfs"

    def check_clone(self):
        self.remount()
        self.assertEqual(self.tool("git", "-C", self.top / "gfs", "fsck", "--strict", "--no-dangling"), "")
        self.assertEqual(self.tool("git", "-C", self.top / "gfs", "status", "--porcelain"), "")


class Stress(Mounted):

    def setUp(self):
        super().setUp()
        for daemon in (*self.cluster.masters, *self.cluster.chunkservers, self.mount):
            resource.prlimit(daemon.process.pid, resource.RLIMIT_DATA, (MEMORY_MAX, MEMORY_MAX))

    def tearDown(self):
        for daemon in (*self.cluster.masters, *self.cluster.chunkservers, self.mount):
            self.assertIsNone(daemon.process.poll(), daemon.log()[-2000:])

    def test_fio(self):
        fio = ["fio", f"--directory={self.top}", "--verify=crc32c", "--verify_fatal=1", "--verify_state_save=0"]
        for name, options in FIO_JOBS.items():
            with self.subTest(name):
                self.tool(*fio, f"--name={name}", *options.split())
                print(f"\nfio {name}: verified in {self.took:.1f} s", end="")
        self.remount()
        for name in ("sequential", "random", "direct", "mapped"):
            with self.subTest(f"{name}, after a new mount"):
                self.tool(*fio, f"--name={name}", *FIO_JOBS[name].split(), "--verify_only")

    def test_stress_ng(self):
        for stressor in STRESSORS:
            name, *options = stressor.split()
            with self.subTest(name):
                output = self.tool("stress-ng", f"--{name}", 2, *options, "--verify", "--timeout", SECONDS,
                                   "--temp-path", self.top, "--metrics-brief", seconds=SECONDS * 5 + 120)
                self.assertNotRegex(output, r"(?m)^stress-ng: (fail|error)")
                count = re.search(rf"\] {name} +(\d+)", output)
                print(f"\nstress-ng {name}: {count[1] if count else 'no'} operations in {self.took:.0f} s", end="")

    def test_dbench(self):
        output = self.tool("dbench", "--directory", self.top, "--timelimit", SECONDS * 6, "--xattr", 4)
        # dbench mistakes the semaphore id 0 for a failure.
        self.assertNotRegex(output, r"(?i)error|failed(?! to create barrier semaphore)")
        print("\ndbench:", re.search(r"(?m)^Throughput.*", output)[0])


class Copies(Mounted):

    def test_rsync_there_and_back(self):
        there, back = self.top / "copy", Path(self.work, "back")
        self.tool("rsync", "-aHX", f"{TREE}/", there)
        print(f"\nrsync to the mount: {self.took:.0f} s")
        self.remount()
        self.tool("rsync", "-aHX", f"{there}/", back)
        print(f"rsync back: {self.took:.0f} s, {sum(len(names) for _, _, names in os.walk(back))} files")
        for copy in (there, back):
            self.assertEqual(self.tool("rsync", "-aHXnci", "--delete", f"{TREE}/", copy), "")

    def test_git_clone(self):
        self.clone()
        self.check_clone()


class Build(Mounted):

    def test_gfs_cli_is_built_on_the_mount(self):
        clone = self.clone()
        output = self.tool(clone / "scripts/run", "version", seconds=7200, env=dict(os.environ, CCACHE_DISABLE="1"))
        self.assertRegex(output, r"\d+\.\d+\.\d+")
        print(f"build: {self.took:.0f} s")
        self.check_clone()


class Memory(Mounted):

    def mib(self, field):
        status = Path(f"/proc/{self.mount.process.pid}/status").read_text()
        return int(re.search(rf"{field}:\s*(\d+)", status)[1]) / 1024

    def make_files(self):
        """Stores up to 10,000 files, and clones them. Returns the number of files."""
        directories = min(10, max(1, FILES // 1000))
        for directory in range(directories):
            Path(self.work, str(directory)).mkdir()
            for number in range(1000):
                Path(self.work, f"{directory}/picture-{number:04}.jpg").write_text(f"{number}\n")
        self.cluster.cli("put", "-r", self.work, "/0", timeout=600)
        trees = max(1, FILES // (1000 * directories))
        script = "".join(f"snapshot create /0 /{number}\n" for number in range(1, trees))
        self.cluster.cli(stdin=script.encode(), timeout=1200)
        return trees * directories * 1000

    def test_memory_is_bounded(self):
        files = self.make_files()
        self.remount()
        os.listdir(self.top)
        time.sleep(25)  # a mount releases its free memory after 10 to 20 s without requests
        idle = self.mib("VmRSS")
        sizes = self.tool("find", self.top, "-type", "f", "-printf", r"%s\n")
        peak = self.mib("VmHWM")
        print(f"\nidle: {idle:.1f} MiB; peak while walking {files:,} files in {self.took:.0f} s: {peak:.1f} MiB")
        self.assertEqual(sizes.count("\n"), files)
        self.assertLessEqual(idle, IDLE_MIB)
        self.assertLessEqual(peak, WALKING_MIB)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
