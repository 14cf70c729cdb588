"""The servers of the last release are replaced by the programs in GFS_BIN, while its clients keep running. Its mount,
gfs-cli and gateway must be refused with a reason. Subscribers that follow its protocol.md must keep working.

scripts/campaign --only refusal builds the last release first.
"""

import os
import re
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from released_site import RELEASE

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
import gateways  # noqa: E402
import harness  # noqa: E402
import mounts  # noqa: E402
from botocore.exceptions import ClientError  # noqa: E402
from harness import Cluster, Daemon  # noqa: E402

CURRENT, RELEASED = harness.BIN, str(RELEASE / "build/package/bin")
REASON = "refuses this older version"


def show_reason(name: str, daemon: Daemon) -> None:
    daemon.wait_logged(REASON, 90)
    print(f"{name}: {next(line for line in daemon.log().splitlines() if REASON in line)}", flush=True)


class Refusal(unittest.TestCase):
    def start_cluster(self, keys: bool) -> None:
        harness.BIN = RELEASED
        self.cluster = Cluster(masters=3, keys=keys)
        self.addCleanup(self.cluster.close)
        self.cluster.format_and_start()
        self.cluster.cli("mkdir", "/site")

    def upgrade_servers(self) -> None:
        harness.BIN = CURRENT
        for machine in zip(self.cluster.masters, self.cluster.chunkservers):
            for daemon in machine:
                self.assertEqual(daemon.kill(signal.SIGTERM), 0, daemon.log())
                daemon.arguments[0] = harness.program(Path(daemon.arguments[0]).name)
                daemon.start()
        self.cluster.wait_whole()

    def start(self, name: str, *command: str) -> Daemon:
        daemon = Daemon(name, list(command), self.cluster.root).start()
        self.addCleanup(daemon.kill)
        return daemon

    def test_released_programs_are_refused(self) -> None:
        self.start_cluster(keys=True)
        credentials = gateways.add_access_key(self.cluster, "user")
        gateway = self.enterContext(gateways.Gateway(self.cluster))
        s3 = gateway.connect(credentials, read_timeout=120)
        s3.create_bucket(Bucket="bucket")
        mount = self.enterContext(mounts.Mount(self.cluster, "/site"))
        Path(mount.path, "before").write_text("stored")
        watcher = self.start("watcher", *self.cluster.command("watch", "/site"))
        command = self.cluster.command("--timeout", "5s", "ls", "/site")
        self.upgrade_servers()

        writer = self.start("writer", "touch", f"{mount.path}/after")
        done = subprocess.run(command, capture_output=True, text=True)
        print(f"\ngfs-cli ls: exit status {done.returncode}\n{done.stderr}", end="")
        self.assertEqual((done.returncode, done.stdout), (6, ""))
        self.assertIn(REASON, done.stderr)
        with self.assertRaises(ClientError) as refused:
            s3.put_object(Bucket="bucket", Key="after", Body=b"refused")
        print(f"S3 client: {refused.exception}")
        self.assertEqual(refused.exception.response["ResponseMetadata"]["HTTPStatusCode"], 503)
        for name, daemon in (("mount", mount), ("gateway", gateway), ("gfs-cli watch", watcher)):
            show_reason(name, daemon)
            self.assertTrue(daemon.running(), daemon.log())
        self.assertTrue(writer.running(), "a call on the mount must wait")
        self.assertEqual([Path(row["path"]).name for row in self.cluster.json("ls", "/site")], ["before"])

    def check_released_master_refuses(self, master: Daemon) -> None:
        master.kill()
        master.arguments[0] = f"{RELEASED}/gfs-master"
        self.assertNotEqual(master.start().wait_exit(), 0)
        self.assertIn("a newer program wrote it", master.log())
        print(f"\nreleased master: {master.log().splitlines()[-1]}")

    def test_the_released_master_refuses_a_new_directory(self) -> None:
        harness.BIN = CURRENT
        cluster = Cluster(chunkservers=0)
        self.addCleanup(cluster.close)
        cluster.format_and_start().cli("mkdir", "/new")
        self.check_released_master_refuses(cluster.master)

    def test_the_released_master_refuses_a_directory_right_after_its_upgrade(self) -> None:
        harness.BIN = RELEASED
        cluster = Cluster(chunkservers=0)
        self.addCleanup(cluster.close)
        cluster.format_and_start().cli("mkdir", "/old")
        harness.BIN = CURRENT
        mount = mounts.Mount(cluster, options="timeout=2s")
        self.addCleanup(mount.kill)
        self.assertEqual(Daemon.start(mount).wait_exit(), 6)
        self.assertIn("older version", mount.log())
        cluster.master.kill(signal.SIGTERM)
        cluster.master.arguments[0] = harness.program("gfs-master")
        cluster.master.start().wait_logged("level_raised")
        self.check_released_master_refuses(cluster.master)

    def wait_for_events(self, subscriber: Daemon, stage: str) -> None:
        def arrives() -> bool:  # a notice is lost until its socket has connected
            self.cluster.cli("mkdir", "-p", f"/site/{stage}/{os.urandom(4).hex()}")
            return f"/site/{stage}/" in subscriber.log()

        subscriber.wait_until(f"to get events in /site/{stage}", arrives, 30)

    def check_subscribers(self, *subscribers: Daemon) -> None:
        for one in subscribers:
            self.wait_for_events(one, "before")
        self.upgrade_servers()
        for one in subscribers:
            self.wait_for_events(one, "after")
        self.cluster.cli("rappend", "/site/last", stdin=b"the last record\n")
        for one in subscribers:
            one.wait_logged("/site/last")
            self.assertTrue(one.running(), one.log())
            for path in ("/site/before/", "/site/after/"):
                print(f"{one.name}: {next(line for line in one.log().splitlines() if path in line)[:160]}")

    def test_the_programs_of_the_protocol_page_work(self) -> None:
        self.start_cluster(keys=True)
        page = (RELEASE / "docs/reference/protocol.md").read_text(encoding="utf-8")
        live, notices = re.findall(r"```python\n(import base64.*?)```", page, re.DOTALL)
        key = self.cluster.new_key("reader", "subscriber")
        # The program of 0.7.0 exits at any change of the leader, because it omits lost_link from the codes to retry.
        retrying = live.replace("in (14, ", "in (12, 14, ")
        self.check_subscribers(self.start("live.py", sys.executable, "-c", retrying, key, "/site"),
                               self.start("notices.py", sys.executable, "-c", notices, key, "/site"))
        unchanged = self.start("unchanged live.py", sys.executable, "-c", live, key, "/site")
        self.wait_for_events(unchanged, "later")
        print(f"{unchanged.name}: {unchanged.log().splitlines()[0]}")

    def test_the_example_client_works(self) -> None:
        self.start_cluster(keys=False)
        program = RELEASE / "examples/python/protocol_subscriber.py"
        subscriber = self.start(program.name, sys.executable, "-B", str(program), "--master",
                                self.cluster.master.address, "--cursor", "example", "/site")
        self.check_subscribers(subscriber)
        subscriber.wait_logged("the last record")


if __name__ == "__main__":
    mounts.exit_if_impossible()
    harness.main()
