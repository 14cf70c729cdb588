"""The HTTP interface of daemons: health, Prometheus metrics and JSON, and their authorization in a cluster with
keys."""

import http.client
import json
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
import unittest
import uuid
from pathlib import Path

from watching import add_master, address_of, get, harness, metric, start_cluster, url_of, value, view

SERIES_MAX = {"master": 3900, "chunkserver": 1600}


def series_of(daemon: harness.Daemon) -> set[str]:
    return set(re.findall(r"^([^#].*) \S+$", get(address_of(daemon), "/metrics")[1], re.M))


class Open(unittest.TestCase):
    cluster: harness.Cluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = harness.Cluster().format_and_start()
        cls.addClassCleanup(cls.cluster.close)
        cls.nodes = {daemon.name: address_of(daemon) for daemon in [cls.cluster.master, *cls.cluster.chunkservers]}

    def test_healthy(self) -> None:
        for name, address in self.nodes.items():
            with self.subTest(name):
                self.assertEqual(get(address, "/healthz"), (200, "ok\n"))
                self.assertEqual(get(address, "/readyz"), (200, "ok\n"))
                self.assertEqual(get(address, "/elsewhere")[0], 404)

    def test_metrics(self) -> None:
        self.cluster.cli("put", "-", "/file", stdin=b"content")
        for name, address in self.nodes.items():
            with self.subTest(name):
                status, text = get(address, "/metrics")
                self.assertEqual(status, 200)
                series = [line for line in text.splitlines() if line and not line.startswith("#")]
                self.assertLess(len(series), SERIES_MAX[name.split("-")[0]])
                listed = (Path(harness.SOURCE) / "docs/reference/metrics.md").read_text(encoding="utf-8")
                for family in re.findall(r"^# TYPE (\S+)", text, re.MULTILINE):
                    self.assertIn(f"`{family}`", listed)
                print(f"{name}: {len(series)} series")
        metrics = get(self.nodes["master"], "/metrics")[1]
        self.assertEqual(value(metrics, "gfs_master_is_leader"), 1)
        self.assertEqual(value(metrics, 'gfs_servers{state="up"}'), 3)
        self.assertEqual(value(metrics, 'gfs_chunks{replicas="3_or_more"}'), 1)
        heartbeats = 'gfs_rpc_server_duration_seconds_count{op="server.heartbeat",code="ok"}'
        harness.wait_for("a heartbeat to be counted", lambda: metric(self.cluster.master, heartbeats) > 0)

    def test_status(self) -> None:
        own = json.loads(get(self.nodes["master"], "/status")[1])
        told = self.cluster.status()
        self.assertEqual(own.keys(), told.keys())
        self.assertEqual(own["cluster"], told["cluster"])
        self.assertIn(f"page\t{url_of(self.nodes['master'])}/", self.cluster.cli("status").stdout.decode().splitlines())
        disks = json.loads(get(self.nodes["chunkserver-1"], "/status")[1])["disks"]
        self.assertEqual([one["state"] for one in disks], ["ok"])


class Figures(unittest.TestCase):
    def test_counts_are_those_of_the_work_and_no_series_is_new(self) -> None:
        cluster = start_cluster(self)
        servers, size = cluster.chunkservers, 3 << 20
        before = series_of(cluster.master) | series_of(servers[0])
        cluster.cli("put", "-", "/file", stdin=bytes(size))
        cluster.cli("rappend", "/log", stdin=b"one\ntwo\n")
        size += cluster.json("stat", "/log")[0]["size"]
        request = f"{uuid.uuid4()}:1"
        cluster.cli("mkdir", "--req", request, "/twice")
        self.assertEqual(cluster.cli("mkdir", "/twice", check=False).returncode, 4)
        cluster.cli("mkdir", "--req", request, "/twice")
        for series, expected in {'gfs_chunk_write_bytes_total{path="client"}': size,
                                 'gfs_chunk_write_bytes_total{path="forward"}': 2 * size,
                                 'gfs_append_records_total{result="ok"}': 2}.items():
            self.assertEqual(sum(metric(one, series) for one in servers), expected, series)
        for series, expected in {'gfs_namespace_ops_total{op="mkdir",code="refused"}': 1,
                                 'gfs_rpc_duplicates_total{op="change",outcome="replayed"}': 1,
                                 'gfs_durability_margin_failures{domain="rack"}': 2, "gfs_leases_active": 2}.items():
            self.assertEqual(metric(cluster.master, series), expected, series)
        disk = f"{cluster.root}/{servers[0].name}"
        self.assertGreater(metric(servers[0], f'gfs_disk_io_duration_seconds_count{{disk="{disk}",op="fsync"}}'), 0)
        new = (series_of(cluster.master) | series_of(servers[0])) - before
        self.assertEqual([one for one in new if not one.startswith("gfs_swim_member_dead")], [])

    def test_followers_and_shadows_answer_too(self) -> None:
        cluster = start_cluster(self, chunkservers=1)
        shadow, follower = add_master(self, cluster, "--follow"), add_master(self, cluster)
        self.assertEqual(json.loads(get(address_of(shadow), "/status")[1])["role"], "shadow")
        harness.wait_for("the shadow's log", lambda: metric(shadow, "gfs_shadow_index"))
        self.assertIn("<title>gfs</title>", get(address_of(follower), "/")[1])
        overview = json.loads(view(address_of(follower), "/overview")[1])
        self.assertEqual((len(overview["masters"]), len(overview["servers"])), (2, 1))
        self.assertIn("GFS_FEW_SERVERS", [one["code"] for one in overview["health"]])

    def test_each_health_code_has_an_alert_and_an_entry(self) -> None:
        cluster = start_cluster(self, chunkservers=0)
        codes = set(re.findall(r"GFS_\w+", get(cluster.address, "/metrics")[1]))
        for name in ("examples/monitoring/gfs-alerts.yml", "docs/operations/health_codes.md"):
            text = Path(harness.SOURCE, name).read_text(encoding="utf-8")
            self.assertEqual(set(re.findall(r"GFS_(?!SHADOW)\w+", text)), codes)


class Neighbours(unittest.TestCase):
    """Daemons whose control ports are four apart, so that one's default HTTP port is the next one's control port."""

    def setUp(self) -> None:
        self.root = tempfile.mkdtemp(prefix="gfs-http-")
        self.addCleanup(shutil.rmtree, self.root)
        self.base = harness.free_ports(20)
        self.master = f"tcp://127.0.0.1:{self.base}"

    def daemon(self, program: str, offset: int, *arguments: str, host: str = "127.0.0.1") -> harness.Daemon:
        name = f"{program}-{offset}"
        daemon = harness.Daemon(name, [harness.program(program), "--data", f"{self.root}/{name}", "--listen",
                                       f"tcp://{host}:{self.base + offset}", *arguments], self.root)
        self.addCleanup(daemon.kill)
        return daemon.start()

    def serving(self, daemon: harness.Daemon) -> harness.Daemon:
        harness.wait_for("HTTP", lambda: "event=http" in daemon.wait_ready().log())
        return daemon

    def test_the_http_port_is_kept(self) -> None:
        self.serving(self.daemon("gfs-master", 0, "--format"))
        server = self.daemon("gfs-chunkserver", 4, "--master", self.master)
        self.assertNotEqual(server.process.wait(timeout=60), 0)
        self.assertIn("in use", server.log())
        self.assertEqual(get(self.master, "/healthz")[0], 200)

    def test_the_same_port_on_another_address_is_no_conflict(self) -> None:
        self.serving(self.daemon("gfs-master", 0, "--format"))
        self.serving(self.daemon("gfs-chunkserver", 4, "--master", self.master, host="127.0.0.2"))
        self.assertEqual(get(self.master, "/healthz")[0], 200)


class Keyed(unittest.TestCase):
    def test_only_for_a_token(self) -> None:
        root = tempfile.mkdtemp(prefix="gfs-http-")
        self.addCleanup(shutil.rmtree, root)
        address = f"tcp://127.0.0.1:{harness.free_ports(10)}"
        master = harness.Daemon("master", [harness.program("gfs-master"), "--data", f"{root}/m", "--listen", address,
                                           "--format", "--keys"], root)
        self.addCleanup(master.kill)
        master.start().wait_ready()

        def cli(*words: str) -> str:
            command = [harness.program("gfs-cli"), "--master", address, "--key", f"{root}/m/admin.key", *words]
            return subprocess.run(command, capture_output=True, text=True, check=True, timeout=60).stdout.strip()

        harness.wait_for("HTTP", lambda: "event=http" in master.log())
        self.assertEqual(get(address, "/healthz")[0], 200)
        for path in ("/metrics", "/status", "/", "/overview", "/history"):
            self.assertEqual(get(address, path)[0], 401, path)
        self.assertEqual(get(address, "/metrics", "gfs1.nonsense")[0], 403)
        self.assertEqual(get(address, "/status", cli("key", "invite", "--role", "admin"))[0], 403)
        token = cli("key", "invite", "--role", "metrics", "--name", "prometheus")
        for _ in range(2):
            harness.wait_for("the token to count", lambda: get(address, "/metrics", token)[0] == 200)
        cli("key", "revoke", "prometheus")
        harness.wait_for("its end", lambda: get(address, "/metrics", token)[0] == 403, 5)

    def test_beyond_loopback_it_is_encrypted(self) -> None:
        root = tempfile.mkdtemp(prefix="gfs-http-")
        self.addCleanup(shutil.rmtree, root)
        port = harness.free_ports(10)
        master = harness.Daemon("master", [harness.program("gfs-master"), "--data", f"{root}/m", "--listen",
                                           f"tcp://127.0.0.1:{port}", "--http", f"0.0.0.0:{port + 6}", "--format",
                                           "--keys"], root)
        self.addCleanup(master.kill)
        master.start().wait_ready()
        harness.wait_for("HTTP", lambda: "event=http" in master.log())
        pem = Path(root, "m/http.pem")

        def ask(path: str, headers: dict[str, str], tls: bool = True) -> http.client.HTTPResponse:
            trusted = ssl.create_default_context(cadata=trusted_text)
            trusted.check_hostname = False
            connection = (http.client.HTTPSConnection("127.0.0.1", port + 6, timeout=20, context=trusted) if tls
                          else http.client.HTTPConnection("127.0.0.1", port + 6, timeout=20))
            self.addCleanup(connection.close)
            connection.request("GET", path, headers=headers)
            return connection.getresponse()

        trusted_text = pem.read_text()
        self.assertEqual(ask("/healthz", {"Cookie": "a=" + "b" * 9000}).read(), b"ok\n")
        self.assertEqual(ask("/status", {"Authorization": "bearer  wrong"}).status, 403)
        self.assertEqual(ask("/status", {}, tls=False).headers["Location"], f"https://127.0.0.1:{port + 6}/status")
        self.assertEqual(ask("/status", {"Authorization": "Bearer secret"}, tls=False).status, 400)
        old = subprocess.run(["openssl", "s_client", "-connect", f"127.0.0.1:{port + 6}", "-tls1_1", "-cipher",
                              "DEFAULT@SECLEVEL=0"], input=b"", capture_output=True, timeout=20)
        self.assertIn(b"Cipher is (NONE)", old.stdout)

        # The operator's file is a link whose target comes later. Until then the old certificate stays in use.
        pem.unlink()
        pem.symlink_to(f"{root}/own.pem")
        master.process.send_signal(signal.SIGHUP)
        harness.wait_for("the complaint", lambda: "certificate_not_reloaded" in master.log())
        self.assertEqual((pem.is_symlink(), ask("/healthz", {}).status), (True, 200))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=own", "-keyout",
                        f"{root}/own.key", "-out", f"{root}/own.crt"], check=True, capture_output=True)
        trusted_text = Path(root, "own.crt").read_text()
        Path(root, "own.pem").write_text(trusted_text + Path(root, "own.key").read_text())
        master.process.send_signal(signal.SIGHUP)
        harness.wait_for("the reload", lambda: "certificate_reloaded" in master.log())
        self.assertEqual(ask("/healthz", {}).status, 200)


if __name__ == "__main__":
    harness.main()
