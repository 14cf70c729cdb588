"""Several programs share a --local cluster, and continue when its host exits or is killed.

GFS_E2E_ROUNDS sets the number of rounds of concurrent commands, and of killed hosts.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import mounts
from harness import BIN, SLOW, SOURCE, Daemon, free_address, main, program, wait_for
from shells import Shell

ROUNDS = int(os.environ.get("GFS_E2E_ROUNDS", 3))
LONG_NAME = "a long, long name " * 10


class LocalTest(unittest.TestCase):

    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-")))
        self.data = self.work / "data"

    def cli(self, *words, text="", status=0):
        done = subprocess.run([program("gfs-cli"), "--local", self.data, *words], input=text, text=True,
                              capture_output=True, timeout=60 * SLOW)
        self.assertEqual(done.returncode, status, f"{words}: {done.stderr}")
        return done.stderr if status else done.stdout

    def shell(self):
        shell = self.enterContext(Shell("--local", self.data))
        shell.run("stat /")
        return shell

    def address(self):
        return re.search(r"ipc://\S+", self.cli("status"))[0]


class Load(LocalTest):

    def test_twenty_concurrent_commands_succeed(self):
        names = [f"/{number}" for number in range(20 * ROUNDS)]
        with ThreadPoolExecutor(20) as pool:
            for first in range(0, len(names), 20):
                list(pool.map(lambda name: self.cli("put", "-", name, text=name), names[first:first + 20]))
        self.assertEqual(self.cli("cat", *names), "".join(names))

    def test_killing_the_host_loses_nothing_acknowledged(self):
        source = self.work / "source"
        source.write_text("0123456789" * 20000)
        host = self.shell()
        records = []
        for turn in range(ROUNDS):
            guest = self.shell()
            host.run(f"put {source} /host-{turn}")
            names = [f"/{turn}-{number}" for number in range(20)]
            for name in names:
                Path(f"{self.work}{name}").write_text(name + "\n")
                guest.send(f"put {source} {name}; append /log {self.work}{name}; stat {name}")
            wait_for("the first writes", lambda: names[1] in guest.output())
            host.kill()
            guest.run("stat /")
            self.assertTrue(self.cli("cat", f"/host-{turn}", *names) == source.read_text() * 21)
            records += names
            host = guest
        self.assertEqual(self.cli("cat", "/log").split(), records)


class Sharing(LocalTest):

    def test_a_download_does_not_overwrite_its_own_cluster(self):
        self.cli("mkdir", "/copy")
        self.cli("get", "-r", "--update", "/copy/.", self.work)
        self.cli("mkdir", "/copy/data")
        for options in [], ["--delete"]:
            refusal = self.cli("get", "-r", "--update", *options, "/copy/.", self.work, status=9)
            self.assertIn("the cluster of --local", refusal)

    def test_a_worker_continues_when_the_host_exits(self):
        host, worker = self.shell(), self.shell()
        host.run("mkdir /in")
        worker.send("consume /in")
        self.cli("put", "-", "/in/before", text="1")
        wait_for("the first job", lambda: "/in/before" in worker.output())
        self.assertEqual(host.quit(), 0)
        self.cli("put", "-", "/in/after", text="2")
        wait_for("the second job", lambda: "/in/after" in worker.output())

    def test_a_mount_takes_over_and_hands_over(self):
        if reason := mounts.why_not():
            self.skipTest(reason)
        host = self.shell()
        with mounts.Mount(None, options=f"local={self.data}") as mount:
            with open(f"{mount.path}/file", "wb", buffering=0) as file:
                file.write(b"before ")
                os.fsync(file.fileno())
                host.kill()
                file.write(b"after")
            guest = self.shell()
        self.assertEqual(guest.run("cat /file"), "before after")

    def test_python_uses_the_address_across_a_takeover(self):
        script = ("import gfs, os, sys; client = gfs.Client(); client.put('/a', b'1'); os.kill(int(sys.argv[1]), 9);"
                  "client.put('/b', client.read('/a') * 3000000)")
        for name in ("data", LONG_NAME):
            self.data = self.work / name
            host = self.shell()
            self.shell()
            variables = dict(os.environ, GFS_MASTER=self.address(), GFS_LIBRARY=f"{BIN}/../lib/libgfs.so.1",
                             PYTHONPATH=f"{SOURCE}/client_cli/python")
            subprocess.run([sys.executable, "-c", script, str(host.process.pid)], env=variables, check=True, timeout=60)
            self.assertEqual(self.cli("cat", "/b").count("1"), 3000000)

    def test_only_users_who_may_write_can_connect(self):
        if os.geteuid() != 0:
            self.skipTest("needs root")
        self.work.chmod(0o755)
        cli = shutil.copy(program("gfs-cli"), self.work)
        for name in ("data", LONG_NAME):
            self.data = self.work / name
            self.shell()
            for mode, group, allowed in ((0o775, 65534, True), (0o755, 65534, False), (0o775, 0, False)):
                os.chown(self.data, 0, group)
                self.data.chmod(mode)
                for way in (["--local", self.data], ["--master", self.address()]):
                    done = subprocess.run([cli, *way, "--timeout", "20" if allowed else "0.5", "put", "-f", "-", "/a"],
                                          input=b"1", user=65534, group=65534, extra_groups=[], env={},
                                          capture_output=True, timeout=60)
                    self.assertEqual(done.returncode == 0, allowed, (oct(mode), group, way, done.stderr))

    def test_a_copy_is_independent_of_the_running_original(self):
        self.cli("mkdir", "/old")
        copy = shutil.copytree(self.data, self.work / "copy")
        original = self.shell()
        original.run("mkdir /original")
        self.data = copy
        self.cli("put", "-", "/copy", text="1")
        self.assertEqual(self.cli("ls", "/").split(), ["copy", "old"])
        self.assertEqual(original.run("ls /").split(), ["old", "original"])

    def test_a_holder_that_does_not_share_is_named(self):
        self.cli("ls", "/")
        words = [program("gfs-master"), "--data", self.data / "master", "--listen", free_address()]
        master = Daemon("master", words, self.work).start()
        self.addCleanup(master.kill)
        master.wait_ready()
        self.assertIn(f"process {master.process.pid}, which does not share", self.cli("ls", "/", status=6))

    def test_a_directory_without_sockets_serves_one_program(self):
        self.data.mkdir()
        (self.data / "sockets").touch()
        self.shell().run("mkdir /a")
        self.assertIn("sharing is not possible", self.cli("ls", "/", status=6))


if __name__ == "__main__":
    main()
