"""Daemons under a service manager, on a machine whose disk, address or master comes late. The test plays the manager:
it receives the notifications, and the daemon's log file stands in for the journal. tests/package has the real one.
"""

import os
import signal
import subprocess

from harness import ClusterTest, Daemon, main
from service_manager import Manager

HAS_NAMESPACES = subprocess.run(["unshare", "-n", "true"], capture_output=True, check=False).returncode == 0


class Start(ClusterTest):
    masters = chunkservers = 1

    def manage(self, daemon: Daemon) -> Manager:
        manager = Manager(daemon)
        self.addCleanup(manager.socket.close)
        return manager

    def test_daemons_wait_for_their_disk_and_master(self) -> None:
        master, server = self.cluster.masters[0], self.cluster.chunkservers[0]
        self.cluster.kill_all()
        for daemon in (master, server):
            os.rename(daemon.directory, daemon.directory + ".disk")
            os.mkdir(daemon.directory)
        of_master, of_server = self.manage(master), self.manage(server)
        for daemon, manager in ((master, of_master), (server, of_server)):
            manager.expect("READY=1")
            manager.expect(f"STATUS=Waiting: {daemon.directory} is empty")
            manager.expect("WATCHDOG=1")
            self.assertRegex(daemon.log(), r"^<4>\S+ warn event=waits_for_disk")
        os.rename(server.directory + ".disk", server.directory)  # fails if the daemon has written to the mount point
        of_server.expect("STATUS=Waiting: no master")
        of_server.expect("READY=1")  # the boot goes on
        os.rename(master.directory + ".disk", master.directory)
        of_master.expect("STATUS=Serving")
        of_server.expect("STATUS=Serving")
        of_server.expect("WATCHDOG=1")
        self.assertRegex(server.log(), r"(?m)^<6>\S+ info event=ready")
        if HAS_NAMESPACES:
            self.a_missing_address_is_waited_for(server)

    def a_missing_address_is_waited_for(self, server: Daemon) -> None:
        """Also without a service manager, as this server has run before."""
        server.kill(signal.SIGTERM)
        server.arguments = ["unshare", "-n", server.arguments[0], "--data", server.directory, "--listen",
                            "tcp://pi1.invalid:7510"]
        server.start().wait_logged("event=waits_for_address")
        self.assertRegex(server.log(), r"^\d{4}-")
        self.assertEqual(server.kill(signal.SIGTERM), 0)

    def test_a_signal_at_the_end_of_the_start_is_not_lost(self) -> None:
        """The daemon has a low priority on the test's core, so the test usually interrupts it at the log line."""
        cores = os.sched_getaffinity(0)
        self.addCleanup(os.sched_setaffinity, 0, cores)
        os.sched_setaffinity(0, {min(cores)})
        master = self.cluster.masters[0]
        master.kill(signal.SIGTERM)
        for _ in range(10):
            with subprocess.Popen(["nice", "-n", "5", *master.arguments], stderr=subprocess.PIPE) as process:
                assert process.stderr is not None
                self.assertTrue(any(b"event=ready" in line for line in process.stderr))
                process.terminate()
                try:
                    self.assertEqual(process.wait(60), 0)
                finally:
                    process.kill()


if __name__ == "__main__":
    main()
