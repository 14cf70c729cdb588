"""Cameras upload together to three machines with limited links. Congestion must not be mistaken for a failure: every
upload succeeds, no chunk is reconfigured, no leader is elected, and each server receives the data about once.

The clients run on the switch, so only the servers' links slow them down. These variables change the load:

    GFS_E2E_MBIT                the rate of each server's link, in Mbit/s
    GFS_E2E_CAMERAS             the number of concurrent uploads
    GFS_E2E_CLIP_MIB            the size of each upload
    GFS_E2E_CONGESTION_CONTROL  the TCP algorithm
    GFS_E2E_CLIENT_BIN          the directory of the programs that upload, for example those of an earlier release
"""

import contextlib
import os
import random
import subprocess
import sys
import tempfile
import time
import unittest
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from unittest import mock

import boards
import mounts
from gateways import Gateway, add_access_key
from group.machines import Site
from harness import BIN, Daemon, main, program
from limited_link import LimitedLink, set_congestion_control

MBIT = int(os.environ.get("GFS_E2E_MBIT", 50))
CAMERAS = int(os.environ.get("GFS_E2E_CAMERAS", 8))
CLIP = int(os.environ.get("GFS_E2E_CLIP_MIB", 8)) << 20
CONGESTION_CONTROL = os.environ.get("GFS_E2E_CONGESTION_CONTROL", "cubic")
CLIENT_BIN = os.environ.get("GFS_E2E_CLIENT_BIN", BIN)
TIMEOUT = 90 + 5 * CAMERAS * CLIP * 8 / (MBIT * 1e6)  # seconds; it only ends uploads that are stuck
RECEIVED_MAX = 1.25  # per uploaded byte, including headers, acknowledgements and heartbeats
DIRECTORY = "/site/clips"
FORBIDDEN_EVENTS = ("chunk_reconfigured", "leadership_lost", "leadership_won")


def run(*command: str | Path) -> None:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT)
    assert done.returncode == 0, done.stderr


class Congestion(unittest.TestCase):

    def setUp(self) -> None:
        # The data is kept in memory, because a disk that other programs keep busy could cause an election.
        work = self.enterContext(tempfile.TemporaryDirectory(prefix="gfs-e2e-"))
        run("mount", "-t", "tmpfs", "tmpfs", work)
        self.addCleanup(run, "umount", "--lazy", work)
        self.enterContext(mock.patch.object(tempfile, "tempdir", work))
        self.pool = self.enterContext(ThreadPoolExecutor(CAMERAS))  # ends after the mounts that could block it
        self.site = self.enterContext(contextlib.closing(Site(drop_root=False)))
        self.site.address = ",".join(master.address for master in self.site.masters)
        set_congestion_control(CONGESTION_CONTROL)
        self.links = [LimitedLink(machine.board, CONGESTION_CONTROL) for machine in self.site.machines]
        self.site.format_and_start().cli("mkdir", "-p", DIRECTORY)
        self.clips = [Path(work, f"clip-{number}") for number in range(CAMERAS)]
        for clip in self.clips:
            clip.write_bytes(random.Random(clip.name).randbytes(CLIP))

    def start_client(self, client: Daemon) -> Daemon:
        client.arguments[client.arguments.index(program(client.name))] = f"{CLIENT_BIN}/{client.name}"
        return self.enterContext(client)

    def forbidden_events(self) -> Counter[str]:
        logs = "".join(master.log() for master in self.site.masters)
        return Counter({event: logs.count(f"event={event}") for event in FORBIDDEN_EVENTS})

    def check_uploads(self, upload: Callable[[Path], object]) -> None:
        for link in self.links:
            link.limit(MBIT)
        earlier_events, earlier_bytes = self.forbidden_events(), [link.received() for link in self.links]
        begun = time.monotonic()
        done, stuck = wait([self.pool.submit(upload, clip) for clip in self.clips], TIMEOUT)
        errors = [str(one.exception()) for one in done if one.exception()] + ["it did not finish"] * len(stuck)
        events = dict(self.forbidden_events() - earlier_events)
        received = [round((link.received() - earlier) / (CAMERAS * CLIP), 2)
                    for link, earlier in zip(self.links, earlier_bytes)]
        print(f"{len(errors)} of {CAMERAS} uploads failed, after {time.monotonic() - begun:.1f} s; "
              f"the servers received the data {received} times; events: {events}")
        self.assertEqual(errors, [], self.site.logs())
        self.assertEqual(events, {}, self.site.logs())
        self.assertGreaterEqual(min(received), 1, "a server did not receive all data through its link")
        if CLIENT_BIN == BIN:  # clients before 0.6.0 resend after fixed timeouts
            self.assertLessEqual(max(received), RECEIVED_MAX, "a server received data repeatedly")
        for link in self.links:
            link.remove_limit()
        for clip in self.clips:
            stored = self.site.cli("cat", f"{DIRECTORY}/{clip.name}").stdout
            self.assertTrue(stored == clip.read_bytes(), f"{clip.name} has the wrong content")

    def test_puts_succeed(self) -> None:
        self.check_uploads(lambda clip: run(f"{CLIENT_BIN}/gfs-cli", "--master", self.site.address,
                                            "--key", self.site.key, "put", clip, DIRECTORY))

    def test_copies_to_mounts_succeed(self) -> None:
        if reason := mounts.why_not():
            self.skipTest(reason)
        targets = {clip: self.start_client(mounts.Mount(self.site, DIRECTORY)).path for clip in self.clips}
        self.check_uploads(lambda clip: run("cp", clip, targets[clip]))

    def test_s3_uploads_succeed(self) -> None:
        credentials = add_access_key(self.site, "cameras", "--root", "/site")
        gateway = self.start_client(Gateway(self.site, "--root", "/site"))
        s3 = gateway.connect(credentials, read_timeout=TIMEOUT)
        self.check_uploads(lambda clip: s3.put_object(Bucket="clips", Key=clip.name, Body=clip.read_bytes()))


if __name__ == "__main__":
    if not boards.run_inside():
        print("network namespaces cannot be created here")
        sys.exit(77)
    main()
