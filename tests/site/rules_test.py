"""Runs each row of the table in docs/design/consistency.md through each interface, on three machines."""

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from botocore.exceptions import BotoCoreError, ClientError

import site_test  # noqa: F401; first, because it sets the search paths
import gfs
import isolation
import mounts
from gateways import Gateway, add_access_key
from harness import Cluster, wait_for
from site_machine import Machine

MIB = 1 << 20


def succeeds(call, *arguments):
    with contextlib.suppress(OSError):
        call(*arguments)
        return True
    return False


class Rules(unittest.TestCase):
    def setUp(self):
        self.work = Path(tempfile.mkdtemp())
        self.cluster = cluster = Cluster(chunkservers=0, root=str(self.work), keys=True)
        self.machines = [Machine(cluster, number, 4096, self.work) for number in (1, 2, 3)]
        self.addCleanup(self.remove_machines)
        cluster.master, *cluster.other_masters = (machine.master for machine in self.machines)
        cluster.address = ",".join(master.address for master in cluster.masters)
        cluster.master.start(["--format", "--keys"]).wait_ready()
        cluster.keep_admin_key()
        self.machines[0].start("--join", cluster.invite("chunkserver", "pi1"))
        for count, machine in enumerate(self.machines[1:], 2):
            machine.start("--join", self.cli("machine", "invite", machine.name, "--master").decode().strip())
            cluster.wait_voters(count)
        cluster.wait_up(3)
        os.environ.update(GFS_KEY=cluster.key, GFS_MASTER=cluster.address)
        self.cli("mkdir", "/d")
        self.mount = mounts.Mount(cluster, "/d", "timeout=60s").start()
        self.addCleanup(self.mount.kill)
        (self.work / "mirror").mkdir()

    def remove_machines(self):
        for number, machine in enumerate(self.machines, 1):
            for daemon in machine.daemons:
                daemon.kill()
            subprocess.run(["ip", "address", "del", f"10.77.0.{number}/32", "dev", "lo"], check=True)

    def cli(self, *arguments, **options):
        return self.cluster.cli(*arguments, **options).stdout

    def client(self, **options):
        return self.enterContext(gfs.Client(**options))

    def start(self, *command):
        process = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
        self.addCleanup(process.kill)
        return process

    def s3(self):
        """Returns a client of a new gateway, which has the bucket /d/bucket."""
        credentials = add_access_key(self.cluster, "s3", "--root", "/d", "--bucket", "bucket")
        return self.enterContext(Gateway(self.cluster, "--root", "/d")).connect(credentials)

    def mirror(self):
        self.cli("mirror", "/d", f"{self.work}/mirror", "--to", "local", "--once")

    def cut_power(self, back=3):
        running = [machine for machine in self.machines if machine.is_on]
        for machine in running:
            machine.send(signal.SIGSTOP)
        for machine in running:
            machine.lose_power()
        for machine in self.machines[:back]:
            machine.start()

    def restore(self):
        for master in self.cluster.masters:
            master.kill()
        (self.work / "pi1/master").rename(self.work / "pi1/lost")
        time.sleep(4)  # the chunkservers must notice that they have no master
        self.cluster.master.start(["--restore", f"{self.work}/backup", "--master-is-off"]).wait_ready()

    def check_syncs_and_reads(self, fault):
        """Each writer has a first line in a chunk that the backup lacks, and a second line that is not synced.

        Returns whether the fault has lost a line."""
        paths = ("/d/cli", "/d/file", "/d/records", "/d/mount", "/d/read")
        self.cli("touch", *paths)
        self.cli("backup", f"{self.work}/backup")
        client = self.client()
        file, long_file = (client.open(path, "r+b", buffering=0) for path in ("/d/file", "/d/read"))
        rappend = self.start("gfs-cli", "rappend", "/d/cli")
        tee = self.start("tee", "-a", f"{self.mount.path}/mount")
        long_file.write(b"x" * 16 * MIB)
        readers = [self.start("gfs-cli", "cat", "/d/read"), self.start("cat", f"{self.mount.path}/read")]
        self.assertEqual([reader.stdout.read(1) for reader in readers], [b"x", b"x"])
        for line in (b"first\n", b"second\n"):
            time.sleep(2)  # the mount syncs a growing file once a second
            for process in (tee, rappend):
                process.stdin.write(line)
                process.stdout.readline()
            time.sleep(0.4)  # a sync that these two have started would save the other lines too
            file.write(line)
            client.append("/d/records", line)
        reader = self.client().open("/d/file", "rb", buffering=0)
        fault()
        for process in (tee, rappend):
            process.stdin.close()
        synced = {"cli": rappend.wait() == 0, "mount": tee.wait() == 0, "file": succeeds(file.close),
                  "records": succeeds(client.sync_appends, "/d/records")}
        stored = {name: all(word in self.cli("cat", f"/d/{name}") for word in (b"first", b"second")) for name in synced}
        self.assertEqual(synced, stored)
        succeeds(long_file.close)
        for source in (reader, *(process.stdout for process in readers)):
            with contextlib.suppress(gfs.Error):
                self.assertEqual(source.read().count(0), 0)
        if not all(stored.values()):
            return True
        self.cli("rm", *paths)
        (self.work / "backup").unlink()
        wait_for("the mount to see the removal", lambda: not os.listdir(self.mount.path))
        return False

    def test_syncs_and_reads_across_a_power_cut(self):
        # A periodic sync just before the cut can save all lines.
        self.assertTrue(any(self.check_syncs_and_reads(self.cut_power) for _ in range(6)), "no cut has lost a line")

    def test_syncs_and_reads_across_a_restore(self):
        self.assertTrue(self.check_syncs_and_reads(self.restore), "the restore has lost no line")

    def test_objects_across_a_power_cut_and_a_restore(self):
        s3 = self.s3()

        def get(key, **conditions):
            return s3.get_object(Bucket="bucket", Key=key, **conditions)["Body"]

        def upload(key):
            """Returns the arguments that complete the upload."""
            place = {"Bucket": "bucket", "Key": key}
            place["UploadId"] = s3.create_multipart_upload(**place)["UploadId"]
            etag = s3.upload_part(**place, PartNumber=1, Body=b"part")["ETag"]
            return place | {"MultipartUpload": {"Parts": [{"PartNumber": 1, "ETag": etag}]}}

        objects = {"large": b"x" * 48 * MIB, "small": b"small"}  # socket buffers can hold 36 MiB
        for key, data in objects.items():
            s3.put_object(Bucket="bucket", Key=key, Body=data)
        self.cli("put", "-", "/d/bucket/log", stdin=b"synced\n")
        before_cut = upload("parts")
        self.client().append("/d/bucket/log", b"unsynced")
        self.cut_power(back=2)
        for key, data in objects.items():
            self.assertTrue(get(key).read() == data, key)
        with self.assertRaises(ClientError) as refused:
            get("log")
        self.assertEqual(refused.exception.response["ResponseMetadata"]["HTTPStatusCode"], 503)
        self.machines[2].start()
        s3.complete_multipart_upload(**before_cut)

        def log_is_back():
            with contextlib.suppress(ClientError):
                return get("log").read()

        self.assertTrue(wait_for("the end of the log", log_is_back).startswith(b"synced\n"))
        self.assertEqual(get("parts").read(), b"part")

        download = get("large")
        self.cli("truncate", "/d/bucket/large", "1")
        self.assertRaises(BotoCoreError, download.read)

        before_restore = upload("late")
        etags = {key: s3.put_object(Bucket="bucket", Key=key, Body=b"x" * 2 * MIB)["ETag"]  # too large for a pack
                 for key in ("edited", "kept")}
        self.cli("backup", f"{self.work}/backup")
        with self.client().open("/d/bucket/edited", "r+b") as file:
            file.write(b"y")
        self.assertNotEqual(self.cluster.cli("truncate", "/d/bucket/kept", str(1 << 60), check=False).returncode, 0)
        self.restore()
        self.cli("chmod", "600", "/d/bucket/edited")
        self.cluster.master.kill()  # before it has searched the chunkservers
        self.cluster.master.start().wait_ready()
        self.assertEqual(get("edited", IfNoneMatch=etags["edited"]).read()[:2], b"yx")
        self.assertEqual(get("kept", IfMatch=etags["kept"]).read()[:2], b"xx")
        self.assertRaisesRegex(ClientError, "NoSuchUpload", s3.complete_multipart_upload, **before_restore)
        self.assertNotIn("Uploads", s3.list_multipart_uploads(Bucket="bucket"))
        self.assertEqual(get("small").read(), b"small")

    def test_a_restore_does_not_hide_newer_files_of_a_mirror(self):
        s3 = self.s3()
        sizes = {"shortened": 1, "extended": 2 * MIB}
        for key in sizes:
            s3.put_object(Bucket="bucket", Key=key, Body=b"x" * MIB)
        self.cli("backup", f"{self.work}/backup")
        for key, size in sizes.items():
            self.cli("truncate", f"/d/bucket/{key}", str(size))
            s3.put_object(Bucket="bucket", Key=key, Body=b"newest")
        self.mirror()
        self.restore()
        self.assertEqual(s3.get_object(Bucket="bucket", Key="shortened")["Body"].read(), b"x")
        self.cli("mirror", "/d", f"{self.work}/mirror", "--to", "local", "--fetch")
        self.assertEqual([self.cli("cat", f"/d/bucket/{key}")[:6] for key in sizes], [b"newest"] * 2)

    def test_positions_and_acknowledgements(self):
        producer, worker = self.client(), self.client()
        for path in ("/d/jobs", "/d/results", "/d/seen", "/d/log"):
            self.cli("rappend", path, stdin=b"zero\n")
        producer.append("/d/jobs", b"old")
        consume = ("consume", "/d/jobs", "--group", "cli", "--exec", "gfs-cli rappend /d/done --client $GFS_JOB", "-n")
        self.cli(*consume, "2")
        with worker.watch("/d", "watcher") as events, worker.consume("/d/jobs", "library") as queue:
            for job in (queue.next(30), queue.next(30)):
                worker.append("/d/results", job.data, writer=job.job, sequence=1)
                queue.done(job)
            queue.flush()
            self.cut_power()
            event = events.next(30)
            worker.append("/d/seen", b"event")
            events.done(event)
        producer.append("/d/log", b"one")
        producer.append("/d/log", b"lost")
        follower = self.enterContext(self.client().follow("/d/log"))
        self.assertEqual([follower.next(30).data for _ in range(3)], [b"zero", b"one", b"lost"])
        self.mirror()
        self.cut_power()

        self.cli("rappend", "/d/log", stdin=b"a record that is longer than those which were lost\n")
        if b"\nlost\n" not in self.cli("records", "/d/log"):
            self.assertTrue(follower.next(30).cut)
        self.mirror()
        self.assertEqual((self.work / "mirror/log").read_bytes(), self.cli("cat", "/d/log"))
        self.assertEqual(self.cli("records", "/d/results"), b"zero\nzero\nold\n")
        self.assertEqual(self.cli("records", "/d/seen"), b"zero\nevent\n")
        self.cli("rappend", "/d/jobs", stdin=b"new\n")
        self.cli(*consume, "1")
        self.assertEqual(self.cli("records", "/d/done"), b"zero\nold\nnew\n")
        with worker.consume("/d/jobs", "library") as queue:
            self.assertEqual(queue.next(30).data, b"new")

    def test_exactly_once(self):
        client = self.client()
        self.cli("rappend", "/d/jobs", stdin=b"job\n")

        def attempt_with_library():
            with client.consume("/d/jobs", "workers") as queue:
                job = queue.next(30)
                return succeeds(lambda: client.append("/d/results", job.data, writer=job.job, sequence=1))

        def attempt_with_cli():
            command = "gfs-cli rappend /d/results --client $GFS_JOB >/dev/null; echo $?; kill $PPID; false"
            return self.cli("consume", "/d/jobs", "--group", "workers", "--exec", command, check=False) == b"0\n"

        self.assertTrue(attempt_with_library())
        for number in range(1, 4200):
            client.append("/d/results", b"other", writer=f"{number:032x}", sequence=1, since=time.time())
        client.sync_appends("/d/results")
        self.assertEqual([attempt_with_cli(), attempt_with_library()], [True, True])
        for machine in self.machines:
            machine.chunkserver.kill(signal.SIGTERM)
        for machine in self.machines:
            machine.start()
        self.assertEqual([attempt_with_library(), attempt_with_cli()], [False, False])
        self.assertEqual(self.cli("records", "/d/results").count(b"job"), 1)

    def test_synced_data_with_machines_off(self):
        limited = self.cluster.new_key("client", "limited", "--path", "/d")
        self.cli("put", "-", "/d/small", stdin=b"small")
        self.cli("put", "-", "/d/log", stdin=b"synced\n")
        self.client().append("/d/log", b"unsynced")
        self.mirror()
        self.cut_power(back=2)
        early = self.cluster.cli("cat", "/d/log", check=False)
        self.assertEqual((early.returncode, early.stdout), (6, b"synced\n"))
        self.assertEqual(self.cli("cat", "--incomplete", "/d/log"), b"synced\n")
        with self.assertRaises(gfs.Error) as raised:
            self.client().read("/d/log")
        self.assertEqual(raised.exception.code, "unavailable")
        self.assertEqual(Path(self.mount.path, "small").read_bytes(), b"small")
        with self.assertRaises(subprocess.TimeoutExpired):
            subprocess.run(["cat", f"{self.mount.path}/log"], stdout=subprocess.DEVNULL, timeout=2, check=False)
        wait_for("advice", lambda: b"forget" in self.cli("health", "detail", check=False))
        self.cli("get", "-f", "/d/log", f"{self.work}/mirror/log", check=False)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.cli("mirror", "/d", f"{self.work}/mirror", "--to", "local", "--once", check=False, timeout=3)
        self.assertIn(b"unsynced", (self.work / "mirror/log").read_bytes())

        self.cut_power(back=1)
        for key in (self.cluster.key, limited):
            self.assertEqual(self.cli("--stale-ok", "ls", "/d", key=key), b"log\nsmall\n")
            self.assertEqual(self.cli("--stale-ok", "cat", "--incomplete", "/d/log", "/d/small", key=key),
                             b"synced\nsmall")
        self.assertEqual(self.client(shadows=self.cluster.master.address).read("/d/small"), b"small")
        for command, key in ((["--stale-ok", "ls", "/"], limited), (["--stale-ok", "rm", "/d/log"], None),
                             (["cat", "/d/small"], None)):
            self.assertNotEqual(self.cluster.cli("--timeout", "1s", *command, key=key, check=False).returncode, 0)


def load_tests(loader, tests, _):
    """GFS_E2E_SHARE, from 1 to 3, selects every third rule."""
    if share := os.environ.get("GFS_E2E_SHARE"):
        return loader.suiteClass(map(Rules, loader.getTestCaseNames(Rules)[int(share) - 1::3]))
    return tests


if __name__ == "__main__":
    if sys.argv[1:2] == ["--inside"]:
        unittest.main(argv=sys.argv[1:], verbosity=2)
    if reason := mounts.why_not() or isolation.why_not():
        print(f"skipped: {reason}")
        sys.exit(77)
    with tempfile.TemporaryDirectory() as work:
        sys.exit(isolation.run_inside([sys.executable, __file__, "--inside", *sys.argv[1:]], Path(work), 1100))
