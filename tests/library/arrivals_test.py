"""However a file is written, a group on its directory gets exactly one job, with the final name and content."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

from source_package import SOURCE, ClusterTest, gfs, main, wait_for

import mounts
from gateways import Gateway, add_access_key
from harness import BIN

TEXT = "first\nsecond\n"
C_PROGRAM = r"""
#include <gfs.h>
#include <string.h>
int main(int count, char** words) {
  gfs_client* client = gfs_connect(NULL, NULL);
  return count != 3 || !client || gfs_put(client, words[1], words[2], strlen(words[2])) < 0;
}"""
CPP_PROGRAM = r"""
#include <gfs.hpp>
int main(int, char** words) { gfs::Client().put(words[1], words[2]); }"""
JAVASCRIPT = """import { Client } from "./package/index.js";
await new Client().put(process.argv[2], process.argv[3]);"""
PYTHON = f"{sys.executable} -c 'import gfs, mmap, os, sys, time; _, path, text = sys.argv; text = text.encode()\n"
BOTO3 = f"""{sys.executable} -c 'import boto3, os
s3 = boto3.client("s3", endpoint_url=os.environ["GATEWAY"])
at = dict(Bucket="inbox", Key=os.path.basename(os.environ["D"]) + "/f")
"""

# Each command stores TEXT, which the local file `f` has too, as f in a directory of its own. That directory is $D in
# the cluster and $M on a mount. $OD and $OM are a directory outside the queue.
WAYS = {
    "put": "gfs-cli put f $D/f",
    "put from a pipe": "(head -n 1 f; sleep 0.3; tail -n 1 f) | gfs-cli put - $D/f",
    "put -r": "mkdir -p tree && cp f tree/ && gfs-cli rmdir $D && gfs-cli put -r tree $D",
    "gfs-cli cp": "gfs-cli put f $OD/f && gfs-cli cp $OD/f $D/f",
    "gfs-cli mv": "gfs-cli put f $OD/f && gfs-cli mv $OD/f $D/f",
    "gfs-cli mv of a directory": "gfs-cli put f $OD/f && gfs-cli rmdir $D && gfs-cli mv $OD $D",
    "gfs-cli mv of a log": "gfs-cli append $OD/f < f && gfs-cli mv $OD/f $D/f",
    "a clone": "gfs-cli put f $OD/f && gfs-cli snapshot create $OD/f $D/f",
    "a mirror": "gfs-cli put f $OD/f && gfs-cli mirror $OD $D --to $MIRROR_KEY --once",
    "C": './c_program $D/f "$TEXT"',
    "C++": './cpp_program $D/f "$TEXT"',
    "JavaScript": 'node put.mjs $D/f "$TEXT"',
    "Python put": PYTHON + """gfs.Client().put(path, text)' $D/f "$TEXT" """,
    "Python open": PYTHON + """with gfs.Client().open(path, "wb") as file:
    file.write(text[:3]); file.flush(); time.sleep(0.3); file.write(text[3:])' $D/f "$TEXT" """,
    "S3 PUT": BOTO3 + """s3.upload_file("f", **at)'""",
    "S3 PUT over an object": BOTO3 + """s3.upload_file("f", **at)'""",
    "S3 multipart": BOTO3 + """from boto3.s3.transfer import TransferConfig
s3.upload_file("f", **at, Config=TransferConfig(multipart_threshold=1))'""",
    "S3 copy": "gfs-cli put f $OD/f && " + BOTO3 + """s3.copy_object(**at, CopySource=os.environ["OD"] + "/f")'""",
    "cp": "cp f $M/f",
    "cp -p": "cp -p f $M/f",
    ">": "cat f > $M/f",
    "child processes": "(head -n 1 f; sleep 0.3; sync $M/f; tail -n 1 f) > $M/f",
    "a descriptor of the shell": "exec 3> $M/f; echo first >&3; sleep 0.3; echo second >&3",
    "dd with fsync": "dd if=f of=$M/f bs=2 oflag=sync status=none",
    "mmap": PYTHON + """with open(path, "w+b") as file:
    file.truncate(len(text)); pages = mmap.mmap(file.fileno(), 0)
time.sleep(0.3); pages[:] = text' $M/f "$TEXT" """,
    "mv from another file system": "cp f moved && mv moved $M/f",
    "mv": "cp f $OM/f && mv $OM/f $M/f",
    "mv of a directory": "cp f $OM/f && mv -T $OM $M",
    "mv of an open file": "exec 3> $OM/f; echo first >&3; mv $OM/f $M/f; sleep 0.3; echo second >&3",
    "mv of a hidden file": "cp f $M/.f && sleep 0.3 && mv $M/.f $M/f",
    "ln": "cp f $OM/f && ln $OM/f $M/f",
    "install": "install f $M/f",
    "rsync": "rsync -a f $M/",
    "rsync --inplace": "rsync --inplace f $M/",
    "tar": "tar c f | tar x -C $M",
    "sed -i": "sed -i s/old/first/ $M/f",
    "> over a file": "(echo first; sleep 0.3; echo second) > $M/f",
    "put -f": "gfs-cli put -f f $D/f",
}
REPLACING = ("sed -i", "> over a file", "put -f", "S3 PUT over an object")


class Arrivals(ClusterTest):

    def setUp(self):
        super().setUp()
        self.client = self.enterContext(gfs.Client(self.cluster.address, key=self.cluster.key))
        self.client.mkdir("/inbox")
        self.key = self.cluster.new_key("client", "worker", "--path", "/inbox")

    def start_worker(self, *options):
        """It has a key that is restricted to the directory. Returns the file of its output."""
        output = Path(self.work, "output")
        with output.open("wb") as file:
            worker = self.cluster.cli_start("consume", "/inbox", *options, stdout=file, key=self.key)
        self.addCleanup(worker.communicate)
        self.addCleanup(worker.kill)
        wait_for("the group", self.client.groups)
        return output

    def is_idle(self):
        return not any(row["backlog_files"] or row["under_way"] for row in self.cluster.json("group", "ls"))

    def build_programs(self):
        library = Path(BIN, "../lib").resolve()
        for compiler, name, source in (("cc", "c_program.c", C_PROGRAM), ("c++", "cpp_program.cc", CPP_PROGRAM)):
            Path(self.work, name).write_text(source)
            subprocess.run([compiler, name, "-o", Path(name).stem, f"-I{SOURCE}/client_cli/c", library / "libgfs.so.1",
                            f"-Wl,-rpath,{library}"], cwd=self.work, check=True)
        shutil.copytree(f"{SOURCE}/client_cli/javascript", f"{self.work}/package",
                        ignore=shutil.ignore_patterns("node_modules"))
        subprocess.run(["npm", "install", "--silent", "--no-audit", "--no-fund", "--fetch-timeout=30000"],
                       cwd=f"{self.work}/package", check=True, timeout=300)
        Path(self.work, "put.mjs").write_text(JAVASCRIPT)
        Path(self.work, "f").write_text(TEXT)

    def test_each_way_gives_one_job(self):
        self.build_programs()
        for number, way in enumerate(WAYS):
            self.client.mkdir(f"/inbox/{number}")
            self.client.mkdir(f"/outside{number}")
            if way in REPLACING:
                self.client.put(f"/inbox/{number}/f", b"old\nsecond\n")
        mount = self.enterContext(mounts.Mount(self.cluster))
        access, secret = add_access_key(self.cluster, "s3", "--root", "/")
        gateway = self.enterContext(Gateway(self.cluster, "--root", "/"))
        environment = os.environ | {"PATH": f"{Path(BIN).resolve()}:{os.environ['PATH']}", "TEXT": TEXT,
                                    "GFS_MASTER": self.cluster.address, "GFS_KEY": self.cluster.key,
                                    "GATEWAY": gateway.url, "AWS_ACCESS_KEY_ID": access,
                                    "AWS_SECRET_ACCESS_KEY": secret}
        with contextlib.closing(self.worker_client()) as worker, worker.consume("/inbox", "g", start="now") as jobs:
            for number, (way, command) in enumerate(WAYS.items()):
                places = {"D": f"/inbox/{number}", "M": f"{mount.path}/inbox/{number}", "OD": f"/outside{number}",
                          "OM": f"{mount.path}/outside{number}", "MIRROR_KEY": self.key}
                with self.subTest(way), subprocess.Popen(["sh", "-ec", command], cwd=self.work,
                                                         env=environment | places) as writer:
                    seen = self.jobs_of(writer, worker, jobs, Path(places["M"]))
                    self.assertEqual((writer.returncode, seen), (0, [(f"/inbox/{number}/f", TEXT.encode())]))
            self.assertIsNone(jobs.next(1))

    def worker_client(self):
        return gfs.Client(self.cluster.address, key=self.key)

    def jobs_of(self, writer, worker, jobs, directory):
        """Processes jobs while the writer runs, and then until the group has none left."""
        seen, ended, deadline = [], False, time.monotonic() + 120
        while time.monotonic() < deadline:
            if not ended and writer.poll() is not None:
                subprocess.run(["sync", directory], check=True)
                ended = True
            if job := jobs.next(0.02):
                try:
                    seen.append((job.path, worker.read(job.path)))
                    jobs.done(job)
                except FileNotFoundError:  # it has been renamed since, and comes again under its new name
                    jobs.again(job, 0)
            elif ended and self.is_idle():
                break
        return seen

    def test_a_mirror_delivers_files_of_every_size(self):
        self.client.mkdir("/source")
        sizes = (0, 1000, 1_000_000)
        for size in sizes:
            self.client.put(f"/source/{size}", b"x" * size)
        self.cluster.cli("mirror", "/source", "/inbox", "--to", self.key, "--once")
        output = self.start_worker()
        wait_for("all jobs", self.is_idle)
        self.assertCountEqual(output.read_text().split(), [f"/inbox/{size}" for size in sizes])

    def test_the_command_gets_paths_and_failures_become_dead_letters(self):
        for name in ("good one.jpg", "bad.jpg", "other.txt", ".hidden.jpg"):
            self.client.put(f"/inbox/{name}", b"")
        output = self.start_worker("--match", "*.jpg", "--tries", "2", "--dead", "/inbox/dead", "--exec",
                                   'read -r path; echo "$path|$GFS_PATH|$GFS_TRIES"; [ "$path" != /inbox/bad.jpg ]')
        self.cluster.cli("touch", "/inbox/touched.jpg")
        wait_for("all jobs", self.is_idle)
        self.assertCountEqual(output.read_text().splitlines(), [
            f"/inbox/{name}.jpg|/inbox/{name}.jpg|{tries}"
            for name, tries in (("good one", 1), ("bad", 1), ("bad", 2), ("touched", 1))])
        self.assertEqual(self.cluster.cli("records", "/inbox/dead").stdout, b"/inbox/bad.jpg\n")
        refused = self.cluster.cli("consume", "/inbox", "--match", "*.png", check=False)
        self.assertIn(b"is for the pattern *.jpg", refused.stderr)

    def test_a_group_that_was_away_misses_nothing_across_a_failover(self):
        self.client.put("/inbox/first", b"")
        self.assertEqual(self.cluster.cli("consume", "/inbox", "-n", "1", key=self.key).stdout, b"/inbox/first\n")
        paths = [f"/inbox/{number}" for number in range(300)]
        self.client.put_many(dict.fromkeys(paths, b"x"))
        self.cluster.cli("checkpoint", "now")
        self.cluster.restart_leader()
        [row] = self.cluster.json("group", "ls")
        self.assertEqual((row["backlog_files"], row["consumers"]), (300, 0))
        printed = self.cluster.cli("--json", "consume", "/inbox", "-n", "300", key=self.key).stdout.splitlines()
        self.assertCountEqual([json.loads(line)["path"] for line in printed], paths)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
