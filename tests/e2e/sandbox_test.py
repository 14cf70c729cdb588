"""Programs keep their guarantees in the namespaces of a container or a systemd unit."""

import errno
import os
import re
import shlex
import signal
import subprocess
import sys
import unittest
import urllib.request
from pathlib import Path

import mounts
from harness import SLOW, ClusterTest, Daemon, free_address, main, program, wait_for
from local_test import LocalTest
from shells import Shell


def sandboxed(setup, *command):
    """Returns a command line that runs the shell code `setup`, and then the command, in a new mount namespace."""
    return ["unshare", "--mount", "sh", "-ec", f'{setup}; exec "$@"', "sh", *map(str, command)]


def bind(source, target):
    return f"mount --bind {shlex.quote(str(source))} {shlex.quote(str(target))}"


class SecondPath(LocalTest):

    def test_a_local_cluster_is_shared_under_two_paths(self):
        inside = self.work / "inside"
        inside.mkdir()
        self.data.mkdir()
        unshare, *words = sandboxed(bind(self.data, inside), program("gfs-cli"), "--local", inside)
        container = self.enterContext(Shell(*words, cli=unshare))
        container.run("mkdir /in")
        worker = self.shell()
        worker.send("consume /in")
        content = "0123456789" * 300000
        self.cli("put", "-", "/in/large", text=content)
        self.assertTrue(self.cli("cat", "/in/large") == content)
        wait_for("the job", lambda: "/in/large" in worker.output())
        container.kill()
        self.cli("put", "-", "/in/later", text=content)
        wait_for("a job after the takeover", lambda: "/in/later" in worker.output())


class Guards(ClusterTest):
    masters = chunkservers = 1
    keys = False

    def test_a_mirror_notices_a_missing_disk_behind_a_bind_mount(self):
        disk, fstab = Path(self.work, "the disk"), Path(self.work, "fstab")
        disk.mkdir()
        fstab.write_text(f"LABEL=usb {self.work}/the\\040disk ext4 nofail 0 0\n")
        self.cluster.cli("mkdir", "/in")
        mirror = self.cluster.command("mirror", "/in", f"{disk}/copy", "--to", "local", "--once")
        for setup, refused in ((bind(disk, disk), True), (f"mount -t tmpfs none '{disk}'; {bind(disk, disk)}", False)):
            done = subprocess.run(sandboxed(f"{bind(fstab, '/etc/fstab')}; {setup}", *mirror), capture_output=True,
                                  text=True, timeout=60 * SLOW)
            self.assertEqual(("is not mounted" in done.stderr, done.returncode != 0), (refused, refused), done.stderr)
        self.assertEqual(os.listdir(disk), [])

    def test_a_mirror_notices_that_a_bound_directory_lacks_its_disk(self):
        source, view, fstab = (Path(self.work, name) for name in ("disk/gfs", "view", "fstab"))
        source.mkdir(parents=True)
        view.mkdir()
        fstab.write_text(f"LABEL=usb {source.parent} ext4 nofail 0 0\n{source} {view} none bind 0 0\n")
        mirror = self.cluster.command("mirror", "/", f"{view}/copy", "--to", "local", "--once")
        done = subprocess.run(sandboxed(f"{bind(fstab, '/etc/fstab')}; {bind(source, view)}", *mirror),
                              capture_output=True, text=True, timeout=60 * SLOW)
        self.assertIn("disk is in /etc/fstab, but is not mounted", done.stderr)
        self.assertEqual(os.listdir(source), [])

    def test_a_chunkserver_notices_a_missing_disk_behind_a_bind_mount(self):
        server = self.cluster.chunkservers[0]
        server.kill()
        os.rename(server.directory, server.directory + ".disk")
        os.mkdir(server.directory)
        server.arguments = sandboxed(bind(server.directory, server.directory), *server.arguments)
        self.assertEqual(server.start().wait_exit(), 9, server.log())

    def test_a_host_name_may_begin_with_a_digit(self):
        server = self.cluster.new_chunkserver("second")
        server.arguments = ["unshare", "--uts", "sh", "-ec", 'echo 3fa85f64 >/proc/sys/kernel/hostname; exec "$@"',
                            "sh", *server.arguments]
        server.start().wait_ready()
        self.cluster.wait_up(2)
        self.cluster.cli("server", "info", "host-3fa85f64")

    def test_a_master_knows_the_limit_of_its_container(self):
        work = Path(self.work)
        (work / "cgroup").write_text("0::/box\n")
        (work / "mountinfo").write_text(f"9 1 0:9 /box {work} ro - cgroup2 cgroup2 rw\n")
        (work / "memory.high").write_text("500000000\n")
        setup = "; ".join(f"mount --no-canonicalize --bind {work}/{name} /proc/$$/{name}"
                          for name in ("cgroup", "mountinfo"))
        master = Daemon("limited", sandboxed(setup, program("gfs-master"), "--data", work / "master", "--format",
                                             "--listen", free_address()), self.work)
        self.addCleanup(master.kill)
        master.start().wait_ready()
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{master.port + 4}/metrics", timeout=30) as reply:
            limit = re.search(r"(?m)^gfs_master_memory_limit_bytes\S* (\S+)", reply.read().decode())[1]
        self.assertEqual(float(limit), 500000000)


class HiddenCallers(ClusterTest):
    """The mount has a PID namespace of its own, so the kernel gives all its callers the id 0."""

    masters = chunkservers = 1

    def setUp(self):
        super().setUp()
        mount = mounts.Mount(self.cluster)
        mount.arguments[:0] = ["unshare", "--pid", "--fork", "--kill-child"]
        self.mount = self.enterContext(mount)

    def test_replaced_and_truncated_files_are_read_correctly(self):
        file = Path(self.mount.path, "file")
        for size in range(9000, 0, -1000):
            content = os.urandom(size)
            self.cluster.cli("put", "-f", "-", "/file", stdin=content)
            self.assertEqual(file.read_bytes(), content)
            self.cluster.cli("truncate", "/file", str(size // 2))
            self.assertEqual(file.read_bytes(), content[:size // 2])
        reference = os.open(file, os.O_RDONLY)
        self.addCleanup(os.close, reference)
        file.unlink()
        self.assertEqual(Path(f"/proc/self/fd/{reference}").read_bytes(), content[:500])

    def test_a_direct_reader_can_be_killed(self):
        self.cluster.cli("put", "-", "/file", stdin=os.urandom(3 << 20))
        file = os.open(f"{self.mount.path}/file", os.O_RDONLY | os.O_DIRECT)
        self.addCleanup(os.close, file)
        self.cluster.chunkservers[0].kill()
        self.addCleanup(self.cluster.chunkservers[0].start)
        reader = subprocess.Popen(["dd", "bs=64k", "of=/dev/null"], stdin=file)
        self.addCleanup(reader.kill)
        wait_for("the read to wait", lambda: mounts.is_blocked(reader))
        reader.kill()
        self.assertEqual(reader.wait(90), -signal.SIGKILL)

    def test_a_signal_ends_a_wait_for_the_cluster(self):
        for name in "abc":  # in one directory, the callers would wait for each other
            os.mkdir(f"{self.mount.path}/{name}")
        master = self.cluster.master.process
        master.send_signal(signal.SIGSTOP)
        self.addCleanup(master.send_signal, signal.SIGCONT)
        script = ("import os, signal, sys; signal.signal(signal.SIGUSR1, lambda *_: None)\n"
                  "try: os.stat(sys.argv[1])\nexcept OSError as error: sys.exit(error.errno)")
        patient, victim, survivor = callers = [
            subprocess.Popen([sys.executable, "-c", script, f"{self.mount.path}/{name}/missing"]) for name in "abc"]
        for caller in callers:
            self.addCleanup(caller.kill)
            wait_for("the call to wait", lambda: mounts.is_blocked(caller))
        victim.kill()
        survivor.send_signal(signal.SIGUSR1)
        self.assertEqual((victim.wait(60), survivor.wait(60)), (-signal.SIGKILL, errno.EIO))
        self.assertIn("PID namespace", self.mount.log())
        master.send_signal(signal.SIGCONT)
        self.assertEqual(patient.wait(60), errno.ENOENT)


def setUpModule():
    if reason := "needs root" if os.geteuid() != 0 else mounts.why_not():
        raise unittest.SkipTest(reason)


if __name__ == "__main__":
    main()
