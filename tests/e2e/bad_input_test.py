"""Wrong paths, directories and ports, and damaged logs: the error names the cause, and no data is lost."""

import glob
import os
import shutil
import socket
import subprocess
import tempfile
import unittest

from harness import Cluster, ClusterTest, Daemon, free_ports, main, program


def run(*arguments, timeout=120):
    return subprocess.run(arguments, capture_output=True, text=True, timeout=timeout, stdin=subprocess.DEVNULL)


class Paths(ClusterTest):

    def test_the_error_names_the_bad_path(self):
        self.cluster.cli("put", "-", "/file", stdin=b"x")
        self.cluster.cli("mkdir", "-p", "/dir/sub")
        cases = [
            # arguments, exit code, what the message must contain
            (("cat", "/none"), 3, "/none"),
            (("ls", "/none"), 3, "/none"),
            (("stat", "/file/below"), 3, "/file"),
            (("mkdir", "/none/sub"), 3, "/none"),
            (("mkdir", "/dir"), 4, "/dir"),
            (("put", "/etc/hostname", "/file"), 4, "/file"),
            (("rm", "/dir"), 4, "/dir"),
            (("mkdir", "relative"), 2, "relative"),
            (("mkdir", "/a/../b"), 2, ".."),
            (("mkdir", "/" + "n" * 256), 2, "255"),
            (("mkdir", "/" + "/".join(["n" * 200] * 21)), 2, "4096"),
            (("cat", "/dir"), 1, "/dir"),
            (("nonsense",), 2, "nonsense"),
        ]
        for arguments, code, text in cases:
            done = self.cluster.cli(*arguments, check=False)
            message = done.stderr.decode()
            with self.subTest(arguments=arguments[0:1] + tuple(a[:30] for a in arguments[1:])):
                self.assertEqual(done.returncode, code, message)
                self.assertIn(text, message)
                self.assertEqual(done.stdout, b"")
        self.assertEqual(self.cluster.cli("cat", "/file").stdout, b"x")

    def test_the_state_that_a_program_inherits_does_no_harm(self):
        def shell(line):
            return run("bash", "-c", f"cd {self.work}; " + line.replace("CLI", f"{program('gfs-cli')} --local data"))

        unblocked = "python3 -c 'import os; os.set_blocking(0, False); os.set_blocking(1, False)';"
        shell(f"(sleep 2; head -c 300000 /dev/zero) | ({unblocked} CLI put - /file)")
        self.assertEqual(shell(f"({unblocked} CLI cat /file) | (sleep 2; wc -c)").stdout, "300000\n")
        self.assertNotEqual(shell("CLI cat /file <&- >&-").returncode, 0)
        self.assertEqual(shell("timeout 30 env --ignore-signal=CHLD CLI consume / -n 1 --exec echo").stdout, "\n")

    def test_the_size_of_a_kernel_file_is_not_believed(self):
        for path in ("/proc/version", "/sys/devices/system/cpu/online"):
            self.cluster.cli("put", "-f", path, "/kernel")
            with open(path, "rb") as file:
                self.assertEqual(self.cluster.cli("cat", "/kernel").stdout, file.read())

    def test_daemons_survive_garbage_on_every_port(self):
        daemons = (self.cluster.leader(), self.cluster.chunkservers[0])
        for port in (daemon.port + distance for daemon in daemons for distance in range(4)):
            for junk in (b"GET / HTTP/1.0\r\n\r\n", bytes(range(256)) * 64, b"\xff" * 4096):
                with socket.create_connection(("127.0.0.1", port), timeout=5) as peer:
                    try:
                        peer.sendall(junk)
                    except OSError:
                        pass
        self.cluster.cli("put", "-", "/after", stdin=b"alive")
        self.assertEqual(self.cluster.cli("cat", "/after").stdout, b"alive")
        self.assertTrue(all(daemon.running() for daemon in daemons))


class Daemons(unittest.TestCase):

    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="gfs-e2e-")

    def tearDown(self):
        shutil.rmtree(self.root, ignore_errors=True)

    def test_an_unreachable_master_is_named_with_the_reason(self):
        done = run(program("gfs-cli"), "--master", "tcp://127.0.0.1:1", "--timeout", "2s", "ls", "/")
        self.assertEqual(done.returncode, 6, done.stderr)
        self.assertIn("tcp://127.0.0.1:1", done.stderr)
        self.assertIn("refused", done.stderr)

    @unittest.skipUnless(run("unshare", "-n", "true").returncode == 0, "needs a network namespace")
    def test_an_unknown_host_and_a_missing_route_are_no_refusals(self):
        for host, why in (("nosuchhost", "unknown host nosuchhost"), ("192.0.2.1", "192.0.2.1:7500: no route")):
            done = run("unshare", "-n", program("gfs-cli"), "--master", f"tcp://{host}:7500", "--timeout", "1s", "ls")
            self.assertEqual(done.returncode, 6, done.stderr)
            self.assertIn(why, done.stderr)
            self.assertNotIn("refused", done.stderr)

    def test_a_master_without_data_asks_for_format(self):
        done = run(program("gfs-master"), "--data", f"{self.root}/m", "--listen", "tcp://127.0.0.1:0")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("--format", done.stderr)

    def test_a_chunkserver_without_its_key_suggests_a_missing_mount(self):
        os.makedirs(f"{self.root}/mount")
        done = run(program("gfs-chunkserver"), "--data", f"{self.root}/mount", "--listen", "tcp://127.0.0.1:0")
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("--master: no address was given, and --join has no token", done.stderr)
        self.assertIn(f"{self.root}/mount has no key", done.stderr)
        self.assertIn("may not be mounted", done.stderr)

    def test_format_refuses_a_directory_with_files(self):
        os.makedirs(f"{self.root}/m")
        with open(f"{self.root}/m/precious", "w") as file:
            file.write("data")
        done = run(program("gfs-master"), "--data", f"{self.root}/m", "--listen", "tcp://127.0.0.1:0", "--format")
        self.assertEqual(done.returncode, 9, done.stderr)
        self.assertIn("not empty", done.stderr)
        self.assertEqual(os.listdir(f"{self.root}/m"), ["precious"])

    def test_an_address_beyond_loopback_needs_insecure(self):
        done = run(program("gfs-master"), "--data", f"{self.root}/m", "--listen", "tcp://0.0.0.0:0")
        self.assertEqual(done.returncode, 9, done.stderr)
        self.assertIn("--insecure", done.stderr)

    def test_a_port_in_use_is_named(self):
        with socket.socket() as taken:
            port = free_ports(10)
            taken.bind(("127.0.0.1", port))
            taken.listen()
            done = run(program("gfs-master"), "--data", f"{self.root}/m", "--listen", f"tcp://127.0.0.1:{port}",
                       "--format")
        self.assertEqual(done.returncode, 6, done.stderr)
        self.assertIn(str(port), done.stderr)
        self.assertEqual(os.listdir(f"{self.root}/m"), [], "it was formatted all the same")

    def check_config(self, daemon, *arguments):
        return run(program(daemon), "--data", f"{self.root}/d", "--listen", "127.0.0.1", "--check-config", *arguments)

    def test_check_config_finds_what_would_stop_a_daemon(self):
        cut = "gfs1." + "A" * 70
        for daemon, start in (("gfs-master", ["--format"]), ("gfs-chunkserver", ["--master", "localhost"])):
            self.assertEqual(self.check_config(daemon, *start).returncode, 0)
            for arguments, text in ((["--join", " " + cut], "cut off"), ([*start, "--http", "7504"], "HOST:PORT"),
                                    ([*start, "--insecure", cut], "gfs1.(hidden)"),
                                    (["--join", "gfs1.", cut[5:]], "put it in quotes")):
                done = self.check_config(daemon, *arguments)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(text, done.stderr)
                self.assertNotIn(cut[5:], done.stderr)
        self.assertEqual(os.listdir(self.root), [])
        os.makedirs(f"{self.root}/d/lost+found")
        self.assertEqual(self.check_config("gfs-master", "--format").returncode, 0)
        open(f"{self.root}/d/key", "w").close()
        os.chmod(f"{self.root}/d/key", 0o644)
        self.assertIn("chmod 600", self.check_config("gfs-chunkserver").stderr)
        os.rename(f"{self.root}/d/key", f"{self.root}/d/precious")
        self.assertIn("not the data directory", self.check_config("gfs-master").stderr)
        self.assertIn("not empty", self.check_config("gfs-master", "--format").stderr)

    def test_a_switch_is_refused_as_a_path(self):
        done = self.check_config("gfs-master", "--format", "--backup-to", "off")
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("backup_to", done.stderr)

    def test_a_tilde_in_the_settings_is_the_home_directory(self):
        with open(f"{self.root}/config.toml", "w") as file:
            file.write('data = "~/config.toml"\rlisten = "127.0.0.1:7500"\r')
        for daemon, start in (("gfs-master", "--format"), ("gfs-chunkserver", "--master=localhost")):
            done = run("env", f"HOME={self.root}", program(daemon), "--config=~/config.toml", start, "--check-config")
            self.assertIn(f"--data {self.root}/config.toml: Not a directory", done.stderr)

    def test_an_unknown_setting_is_named_with_its_line(self):
        path = f"{self.root}/config.toml"
        with open(path, "w") as file:
            file.write('replicas = 3\n\nreplicsa = 2\n')
        done = run(program("gfs-master"), "--data", f"{self.root}/m", "--listen", "tcp://127.0.0.1:0", "--config", path)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("replicsa", done.stderr)
        self.assertIn("3", done.stderr)

    def test_a_second_master_on_one_directory_is_refused(self):
        cluster = Cluster(0)
        try:
            cluster.format_and_start()
            done = run(program("gfs-master"), "--data", f"{cluster.root}/master", "--listen", "tcp://127.0.0.1:0")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("in use", done.stderr.replace("in_use", "in use"))
        finally:
            cluster.close()

    def test_a_damaged_log_is_refused_and_not_changed(self):
        cluster = Cluster(0)
        try:
            cluster.format_and_start()
            for i in range(20):
                cluster.cli("mkdir", f"/d{i}")
            cluster.kill_all()
            segment = sorted(glob.glob(f"{cluster.root}/master/log/*"))[0]
            with open(segment, "r+b") as file:
                size = len(file.read().rstrip(b"\0"))
                file.seek(size // 2)
                byte = file.read(1)
                file.seek(size // 2)
                file.write(bytes([byte[0] ^ 0x40]))
                file.seek(0)
                before = file.read()
            cluster.master.start()
            code = cluster.master.process.wait(timeout=60)
            log = cluster.master.log()
            self.assertEqual(code, 8, log)
            self.assertIn(os.path.basename(segment), log)
            self.assertRegex(log, r"offset \d+")
            self.assertRegex(log, r"index \d+")
            with open(segment, "rb") as file:
                self.assertEqual(file.read(), before)
        finally:
            cluster.close()

    def test_a_chunkserver_of_another_cluster_is_refused(self):
        one, other = Cluster(1), Cluster(0)
        try:
            one.format_and_start()
            other.format_and_start()
            one.chunkservers[0].kill()
            other_server = Daemon("other-server", [
                program("gfs-chunkserver"), "--data", f"{one.root}/chunkserver-1", "--master", other.address,
                "--listen", one.chunkservers[0].address
            ], one.root).start()
            code = other_server.process.wait(timeout=60)
            self.assertNotEqual(code, 0)
            self.assertIn("cluster", other_server.log())
        finally:
            one.close()
            other.close()


if __name__ == "__main__":
    main()
