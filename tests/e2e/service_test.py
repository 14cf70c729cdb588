"""Mirrors, workers and watchers report to a service manager as the servers do. tests/package has the real one."""

import signal
from pathlib import Path

from harness import ClusterTest, Daemon, main, program, wait_for
from service_manager import Manager


class Services(ClusterTest):
    masters = chunkservers = 1

    def setUp(self):
        super().setUp()
        self.cluster.cli("mkdir", "/in")

    def daemon(self, name, *words, key=None, timeout="3s"):
        daemon = Daemon(name, ["setsid", program("gfs-cli"), "--timeout", timeout, "--key", key or self.cluster.key,
                               *words], self.work)
        Path(daemon.log_path).touch()
        self.addCleanup(daemon.kill)
        return daemon

    def service(self, name, *words, **options):
        daemon = self.daemon(name, *words, **options)
        manager = Manager(daemon)
        self.addCleanup(manager.socket.close)
        return daemon, manager

    def test_a_bad_key_or_path_fails_the_start(self):
        revoked, reader = self.cluster.new_key("client", "revoked"), self.cluster.new_key("reader", "reader")
        self.cluster.cli("key", "revoke", "revoked")
        wait_for("the revocation", lambda: self.cluster.cli("ls", "/", key=revoked, check=False).returncode == 5)
        for name, key, path, status in (("missing", "/none.key", "/in", 3), ("revoked", revoked, "/in", 5),
                                        ("reader", reader, "/in", 5), ("mistyped", None, "/inn", 3)):
            worker, manager = self.service(name, "consume", path, "--exec", "true", key=key)
            # The socket holds only a few messages.
            worker.wait_until("to exit", lambda: manager.received() is not None and not worker.running(), 30)
            self.assertEqual(worker.wait_exit(), status, worker.log())
            self.assertNotIn("READY=1", manager.received(), name)
            self.assertIn([line for line in manager.received() if line.startswith("STATUS=")][-1:], ([], ["STATUS="]))

    def test_services_wait_for_their_cluster_and_survive_a_hangup(self):
        self.cluster.master.kill()
        result = Path(self.work, "result")
        command = f'echo "$(cat) ${{NOTIFY_SOCKET-unset}}" >{result}.new; mv {result}.new {result}'
        services = [self.service("worker", "consume", "/in", "--stdin", "--exec", command),
                    self.service("mirror", "mirror", "/in", f"{self.work}/copy", "--to", "local")]
        for _, manager in services:
            manager.expect("READY=1")  # the boot goes on
            manager.expect("STATUS=Waiting: no master")
        self.cluster.master.start().wait_ready()
        for daemon, manager in services:
            manager.expect("STATUS=Serving")
            log = Path(daemon.log_path)
            log.unlink()
            daemon.process.send_signal(signal.SIGHUP)
            wait_for("a new log", log.exists)
        self.cluster.cli("put", "-", "/in/file", stdin=b"content")
        wait_for("the job and the copy", lambda: result.exists() and Path(self.work, "copy/file").exists())
        self.assertEqual(result.read_text(), "content unset\n")
        for daemon, manager in services:
            manager.expect("WATCHDOG=1")
            daemon.process.terminate()
            manager.expect("STOPPING=1")
            self.assertEqual(daemon.wait_exit(), 130)

    def test_a_watcher_is_ready_once_it_has_its_cursor(self):
        reader = self.cluster.new_key("reader", "reader")
        refused, manager = self.service("refused", "watch", "/in", "--name", "w", "--exec", "true", key=reader)
        refused.wait_until("to exit", lambda: manager.received() is not None and not refused.running(), 30)
        self.assertEqual(refused.wait_exit(), 5, refused.log())
        self.assertNotIn("READY=1", manager.received())
        key = self.cluster.new_key("client", "limited", "--path", "/in")
        watcher, manager = self.service("watcher", "watch", "/in", "--name", "w", "--from", "1h", "--exec", "cat",
                                        key=key)
        manager.expect("READY=1")
        manager.expect("STATUS=Serving")
        self.assertEqual([cursor["name"] for cursor in self.cluster.json("cursor", "ls")], ["w"])
        manager.expect("WATCHDOG=1")
        watcher.wait_logged("dir.created")
        watcher.process.terminate()
        manager.expect("STOPPING=1")
        self.assertEqual(watcher.wait_exit(), 130)

    def test_no_request_holds_up_the_boot(self):
        self.cluster.master.kill()
        mirror, _ = self.service("mirror", "mirror", "/in", "/copy", "--to", "/none.key", timeout="10min")
        _, manager = self.service("worker", "consume", "/in", "--exec", "true", "--dead", "/dead", timeout="10min")
        manager.expect("READY=1")
        self.assertEqual(mirror.wait_exit(), 3)

    def test_a_worker_checks_its_dead_letter_file_once_the_cluster_is_back(self):
        self.cluster.cli("ln", "-s", "in", "/inward")
        self.cluster.cli("ln", "-s", "..", "/in/outward")
        self.cluster.master.kill()
        inside, outside = (
            self.daemon(name, "consume", "/in", "--exec", "true", "--settle", "1s", "--dead", dead).start()
            for name, dead in (("inside", "/inward/dead"), ("outside", "/in/outward/missing/dead")))
        for worker in inside, outside:
            worker.wait_logged("the master does not answer")
        self.cluster.master.start().wait_ready()
        self.assertEqual(inside.wait_exit(), 2)
        self.assertIn("could become a job", inside.log())
        outside.wait_logged("--dead cannot be written")
        outside.wait_logged("the master answers again")

    def test_a_hangup_ends_a_worker_that_is_no_service(self):
        self.cluster.cli("put", "-", "/in/file")
        worker = self.daemon("worker", "consume", "/in").start()
        worker.wait_logged("/in/file")
        self.assertEqual(worker.kill(signal.SIGHUP), 130)


if __name__ == "__main__":
    main()
