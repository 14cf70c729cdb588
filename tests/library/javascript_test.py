"""The JavaScript package as its users have it: installed by npm into a fresh folder, against a real cluster."""

import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from manual_programs import PRINTS, source_of

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import BIN, SLOW, SOURCE, Cluster, main  # noqa: E402

HERE = Path(__file__).parent / "javascript"
PACKAGE = Path(SOURCE) / "client_cli/javascript"
LIBRARY = Path(BIN).parent / "lib/libgfs.so.1"


class JavaScript(unittest.TestCase):
    folder: Path
    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(tempfile.mkdtemp(prefix="gfs-javascript-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        # Use a copy, because npm installs the dependencies inside the package's directory.
        shutil.copytree(PACKAGE, cls.folder / "package", ignore=shutil.ignore_patterns("node_modules"))
        shutil.copytree(HERE, cls.folder / "app")
        (cls.folder / "app/package.json").write_text('{"private": true}\n')
        cls.install("../package")
        cls.cluster = Cluster().format_and_start()
        cls.addClassCleanup(cls.cluster.close)

    @classmethod
    def install(cls, *packages: str, project: str = "app") -> None:
        done = subprocess.run(["npm", "install", "--no-audit", "--no-fund", "--fetch-timeout=30000",
                               "--fetch-retry-maxtimeout=10000", *packages],
                              cwd=cls.folder / project, capture_output=True, text=True, timeout=300)
        if done.returncode != 0:
            raise AssertionError(f"npm could not install {', '.join(packages)}:\n{done.stderr}")

    def start(self, *command: str, **more: str) -> subprocess.Popen[str]:
        environment = dict(os.environ, GFS_MASTER=self.cluster.address, GFS_LIBRARY=str(LIBRARY)) | more
        return subprocess.Popen(["node", *command], cwd=self.folder / "app", env=environment, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run_program(self, *command: str, code: int = 0, seconds: int = 60, **more: str) -> tuple[str, str]:
        """Returns what it wrote to stdout and stderr."""
        process = self.start(*command, **more)
        try:
            said, errors = process.communicate(timeout=seconds * SLOW)
        finally:
            process.kill()
        self.assertEqual(process.returncode, code, f"{command}:\n{said}{errors}")
        return said, errors

    def test_installs_from_a_git_url(self) -> None:
        """npm needs a manifest at the top of a repository, so there are two."""
        repository, project = self.folder / "repository", self.folder / "from_git"
        shutil.copytree(PACKAGE, repository / "client_cli/javascript", ignore=shutil.ignore_patterns("node_modules"))
        top = Path(shutil.copy(Path(SOURCE) / "package.json", repository)).read_text()
        inner = json.loads((PACKAGE / "package.json").read_text())
        del inner["scripts"]
        self.assertEqual(json.loads(top.replace("client_cli/javascript/", "")), inner)
        for command in ["init"], ["add", "."], ["commit", "--message", "The package"]:
            subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *command],
                           cwd=repository, check=True, capture_output=True)
        project.mkdir()
        (project / "package.json").write_text('{"private": true}\n')
        self.install("--prefer-offline", f"git+file://{repository}", project=project.name)
        (project / "app.mjs").write_text('import { Client } from "gfs"; await new Client().stat("/");')
        self.run_program(str(project / "app.mjs"))

    def test_every_call(self) -> None:
        self.run_program("calls.mjs")

    def test_links_copies_queues_and_policies(self) -> None:
        self.run_program("capabilities.mjs")

    def test_a_file_that_is_left_open_is_stored_unless_it_may_be_incomplete(self) -> None:
        for how, code, is_stored in (("file", 0, True), ("stream", 0, True), ("stream and exit", 0, True),
                                     ("status 3", 3, False), ("exception", 1, False), ("failed worker", 0, False),
                                     ("stalled source", 0, False)):
            with self.subTest(how):
                self.cluster.cli("put", "-f", "-", "/left", stdin=b"old")
                errors = self.run_program("left_open.mjs", "/left", how, code=code)[1]
                self.assertEqual(self.cluster.cli("cat", "/left").stdout, b"new" if is_stored else b"old")
                self.assertEqual("/left was left open, and was not stored" not in errors, is_stored, errors)

    def test_subscriptions_wait_through_an_outage(self) -> None:
        self.run_program("outage.mjs", str(self.cluster.master.process.pid))

    def test_appends_at_the_same_time_keep_their_order(self) -> None:
        self.run_program("appends.mjs")

    def test_writes_follow_each_other(self) -> None:
        self.run_program("writes.mjs", *(str(server.process.pid) for server in self.cluster.chunkservers))

    def test_streams_copy_a_large_file(self) -> None:
        self.run_program("copy.mjs", seconds=240)

    def test_loops_over_records_and_events(self) -> None:
        self.run_program("subscriptions.mjs")

    def test_program_of_the_manual(self) -> None:
        (self.folder / "app/manual.mjs").write_text(source_of("js"), encoding="utf-8")
        self.assertEqual(self.run_program("manual.mjs")[0].splitlines(), PRINTS["js"])

    def test_process_ends_when_nothing_is_going_on(self) -> None:
        first = self.run_program("ends.mjs", "idle", seconds=20)[0]
        self.assertEqual(first, "0 1\n")
        self.assertEqual(self.run_program("ends.mjs", "idle", seconds=20)[0], "0 2\n", "it was given back at once")
        self.assertEqual(self.run_program("ends.mjs", "done", seconds=20)[0], "0 1\n")
        self.assertNotEqual(self.run_program("ends.mjs", "done", seconds=20)[0][0], "0", "the cluster knows it is done")
        self.run_program("ends.mjs", "busy", code=3, seconds=20)
        for worker in ("worker", "worker that waits"):
            self.assertIn("the worker has ended", self.run_program("ends.mjs", worker, seconds=20)[0])

    def test_process_survives_terminated_workers(self) -> None:
        for activity in ("waiting", "starting calls"):
            with self.subTest(activity):
                self.run_program("terminate.mjs", activity)

    def test_loops_work_in_a_worker(self) -> None:
        cluster = Cluster()
        self.addCleanup(cluster.close)
        cluster.format_and_start()
        self.run_program("-e", 'new worker_threads.Worker("./subscriptions.mjs")', GFS_MASTER=cluster.address)

    def test_loop_that_waits_keeps_the_process(self) -> None:
        waiting = self.start("ends.mjs", "waiting")
        try:
            assert waiting.stdout
            self.assertTrue(waiting.stdout.readline())
            self.assertEqual(waiting.stdout.readline(), "waits\n")
            with self.assertRaises(subprocess.TimeoutExpired):
                waiting.wait(1)
            waiting.send_signal(signal.SIGINT)
            self.assertEqual(waiting.wait(20 * SLOW), -signal.SIGINT)
        finally:
            waiting.kill()
            waiting.communicate()

    def test_missing_library_says_what_to_install(self) -> None:
        program = 'import { Client } from "gfs"; new Client("tcp://127.0.0.1:1")'
        errors = self.run_program("--input-type=module", "-e", program, code=1, GFS_LIBRARY="/none/libgfs.so.1")[1]
        self.assertRegex(errors, r"/none/libgfs\.so\.1.*Install the Debian package gfs")

    def test_types(self) -> None:
        self.install("typescript@7", "@types/node@26")
        compiler = "node_modules/typescript/bin/tsc"
        self.run_program(compiler, "--noEmit", "--strict", "--target", "es2022", "--module", "nodenext", "types.mts",
                         seconds=120)


if __name__ == "__main__":
    main()
