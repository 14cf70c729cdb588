"""Runs the programs of docs/guide/parallel_jobs.md in a private network. scripts/campaign --only jobs installs Dask,
Spark and the other libraries, and runs this file."""

import os
import re
import shlex
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

import numpy
from source_package import SOURCE, Cluster, gfs, main, wait_for

import boards
import manual
import mounts
from group.machines import Site
from harness import Daemon

PAGE = "guide/parallel_jobs.md"
WRITERS, RECORDS, READINGS, SENSORS = 12, 400, 30_000, 4  # as in the example


class Programs(unittest.TestCase):
    """Two mounts have appended to a table of more than one chunk. Each program prints how often a gate was opened."""

    ROWS, WRITES = 2000, 110  # in each write, and by each mount

    @classmethod
    def setUpClass(cls):
        boards.ip("link", "set", "lo", "up")
        cls.work = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.cluster = Cluster(keys=True)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.format_and_start()
        cls.mount, other = (cls.enterClassContext(mounts.Mount(cls.cluster)) for _ in range(2))
        rows = [b"%d,%s,%s\n" % (n, b"closed" if n % 4 else b"opened", b"x" * 150) for n in range(cls.ROWS)]
        with gfs.Client(key=cls.cluster.key) as client:
            client.put_many({"/gates/events.csv": b"gate,state,note\n"}, parents=True)
            writers = [threading.Thread(target=cls.append, args=(one, b"".join(rows))) for one in (cls.mount, other)]
            for writer in writers:
                writer.start()
            for row in rows:
                client.append("/gates/records", row)
            for writer in writers:
                writer.join()
            assert client.chunks("/gates/events.csv")[1].offset < 64 << 20, "there is no gap"

        # What an installation of the package would register.
        installed = Path(cls.work, "gfs-0.dist-info")
        installed.mkdir()
        (installed / "METADATA").write_text("Name: gfs\nVersion: 0\n")
        (installed / "entry_points.txt").write_text("[fsspec.specs]\ngfs = gfs.filesystem.GfsFileSystem\n")

    @classmethod
    def append(cls, mount, rows):
        with open(f"{mount.path}/gates/events.csv", "ab", 0) as file:
            for _ in range(cls.WRITES):
                file.write(rows)

    def run_program(self, source):
        program = Path(self.work, "program.py")
        program.write_text(source.replace("/mnt/gfs", self.mount.path))
        environment = dict(os.environ, GFS_KEY=self.cluster.key, PYSPARK_PYTHON=sys.executable,
                           JAVA_HOME=f"{sys.prefix}/lib/jvm", SPARK_LOCAL_IP="127.0.0.1",
                           SPARK_LOCAL_HOSTNAME="localhost")
        return subprocess.run([sys.executable, program], cwd=self.work, env=environment, capture_output=True, text=True,
                              timeout=600)

    def test_programs_of_the_page(self):
        programs = re.findall(r"^```python\n(.*?)^```", Path(SOURCE, "docs", PAGE).read_text(), re.S | re.M)
        self.assertEqual(len(programs), 6)
        for source in programs:
            with self.subTest(source.splitlines()[-1]):
                done = self.run_program(source)
                opened = self.ROWS // 4 * (1 if "/gates/records" in source else 2 * self.WRITES)
                self.assertEqual((done.returncode, done.stdout.split()[-1:]), (0, [str(opened)]), done.stderr)

    def test_pyarrow_refuses_plain_urls(self):
        done = self.run_program("from pyarrow.dataset import dataset; dataset('gfs:///gates/events.csv')")
        self.assertIn("Unrecognized filesystem type", done.stderr)

    def test_polars_needs_a_mount_or_a_file(self):
        done = self.run_program("import fsspec, polars\n"
                                "table = polars.DataFrame({'n': [1]})\n"
                                "table.write_parquet('/mnt/gfs/mounted')\n"
                                "with fsspec.open('gfs:///opened', 'wb') as file: table.write_parquet(file)\n"
                                "table.write_parquet('gfs:///lost', partition_by='n')\n")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.cluster.cli("ls", "/").stdout.split(), [b"gates", b"mounted", b"opened"])
        self.assertTrue(Path(self.work, "gfs:/lost").exists())


class Dask(unittest.TestCase):
    """Six machines with a chunkserver and a worker each, three of them with a master, and one for the scheduler."""

    def setUp(self):
        self.site = site = Site(drop_root=False)
        self.addCleanup(site.close)
        self.boards = [machine.board for machine in site.machines]
        for number in (4, 5, 6):
            self.boards.append(site.connect(number))
            site.chunkservers.append(site.daemon_on(self.boards[-1], f"pi{number}", "gfs-chunkserver", 7510, "--rack",
                                                    f"pi{number}", "--name", f"pi{number}"))
        for server in site.chunkservers:
            server.arguments += ["--http", "127.0.0.1:7514"]
        site.format_and_start()
        self.token = site.invite("metrics", "test")

        lines = [line for block in manual.blocks(PAGE, "Dask") for line in block.splitlines()]
        scheduler, worker, self.write, self.sum = (line.replace("10.0.0.", f"{boards.NETWORK}.") for line in lines)
        self.start("scheduler", site.client, f"{scheduler} --no-dashboard").wait_logged("Scheduler at", 120)
        worker = re.sub(r"--host .*", "--nthreads 2 --no-nanny --no-dashboard --host", worker)
        self.workers = [self.start(f"worker-{board.port}", board, f"{worker} {board.address}") for board in self.boards]
        for one in self.workers:
            one.wait_logged("Registered to", 120)

    def command(self, board, line):
        return [*board.enter, "env", "-C", SOURCE, f"PATH={sys.prefix}/bin", f"GFS_KEY={self.site.key}",
                f"DASK_TEMPORARY_DIRECTORY={self.site.root}", *shlex.split(line)]

    def start(self, name, board, line):
        self.site.daemons.append(Daemon(name, self.command(board, line), self.site.root))
        return self.site.daemons[-1].start()

    def submit(self, line):
        job = subprocess.Popen(self.command(self.site.client, line), stdout=subprocess.PIPE, text=True)
        self.addCleanup(job.kill)
        return job

    def output_of(self, job):
        output = job.communicate(timeout=600)[0]
        self.assertEqual(job.returncode, 0, self.site.logs())
        return output

    def check_sums(self, job):
        numbers = numpy.arange(READINGS)
        by_shift = [((numbers + shift) % 997).reshape(-1, SENSORS).sum(axis=0) for shift in range(997)]
        sums = sum(by_shift[(7 * writer + n) % 997] for writer in range(WRITERS) for n in range(1, RECORDS + 1))
        count = WRITERS * RECORDS * READINGS // SENSORS
        output = self.output_of(job)
        self.assertEqual(output, "".join(f"sensor {i}: {count} readings, sum {sums[i]}\n" for i in range(SENSORS)))
        return output

    def served(self):
        """Returns the bytes that the chunkservers have read for clients, and the bytes that their machines sent."""
        program = ("import http.client, sys\n"
                   "server = http.client.HTTPConnection('127.0.0.1', 7514)\n"
                   "server.request('GET', '/metrics', headers={'Authorization': 'Bearer ' + sys.argv[1]})\n"
                   "print(server.getresponse().read().decode(), open('/proc/net/dev').read())")
        read = sent = 0
        for board in self.boards:
            text = subprocess.check_output([*board.enter, sys.executable, "-c", program, self.token], text=True)
            read += int(float(re.search(r"^gfs_chunk_read_bytes_total\S* (\S+)", text, re.M)[1]))
            sent += int(re.search(r"eth0:(.*)", text)[1].split()[8])
        return numpy.array([read, sent])

    def local_share(self, line):
        """A lower bound, because the machines also send headers, heartbeats and the messages of Dask."""
        before = self.served()
        self.check_sums(self.submit(line))
        read, sent = self.served() - before
        stored = WRITERS * RECORDS * READINGS * 8
        self.assertGreaterEqual(read, stored)
        print(f"\n{line.split(maxsplit=3)[-1]}: the file has {stored / 1e6:.0f} MB, the chunkservers read "
              f"{read / 1e6:.0f} MB, and their machines sent {sent / 1e6:.1f} MB: {1 - sent / read:.1%} local")
        return 1 - sent / read

    def test_splits_are_read_where_they_are_stored(self):
        self.output_of(self.submit(self.write))
        shares = [self.local_share(self.sum) for _ in range(5)]  # a hedged read can move a split to another machine
        self.assertGreaterEqual(sum(shares) / len(shares), 0.9)
        self.assertLess(self.local_share(self.sum + " --anywhere"), 0.9, "the measurement shows nothing")

    def power_off_during(self, job, numbers, counter, megabytes):
        """Turns off the first of these machines whose chunkserver has read or written so much more data."""

        def moved(number):
            text = Path(f"/proc/{self.site.chunkservers[number].process.pid}/io").read_text()
            return int(re.search(rf"{counter}: (\d+)", text)[1])

        limits = {number: moved(number) + (megabytes << 20) for number in numbers}
        while not (busy := [number for number in numbers if moved(number) > limits[number]]):
            self.assertIsNone(job.poll(), "the job has ended too early")
            time.sleep(0.005)
        number = busy[0]
        self.boards[number].plug(False)
        for daemon in (self.workers[number], self.site.chunkservers[number], *self.site.masters[number:number + 1]):
            daemon.kill()
        self.assertIsNone(job.poll(), "the job has ended too early")
        print(f"\npi{number + 1} is off")

    def test_the_sums_are_exact_while_machines_go_off(self):
        leader = self.site.masters.index(self.site.leader())
        writing = self.submit(self.write)
        self.power_off_during(writing, [leader], "wchar", 200)
        self.output_of(writing)
        wait_for("repair", lambda: self.site.status().get("chunks", {}).get("under") == 0, 300)
        adding = self.submit(self.sum)
        self.power_off_during(adding, [3, 4, 5], "rchar", 16)
        print(self.check_sums(adding), end="")


if __name__ == "__main__":
    mounts.exit_if_impossible()
    if not boards.run_inside():
        print("skipped: this machine does not allow network namespaces")
        sys.exit(77)
    main()
