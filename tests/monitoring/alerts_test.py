"""Prometheus and Alertmanager watch a real cluster with the files of examples/monitoring: three machines with keys,
at the sample's addresses in a network namespace. The leader's machine is killed, the dashboards keep their data, and a
webhook gets the alerts and their end. Most rules wait a second here, not minutes.

Needs Debian's prometheus and prometheus-alertmanager. scripts/campaign --only monitoring installs them.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.parse
import urllib.request
from pathlib import Path

from watching import Receiver, address_of, get, harness, kill_leading_machine, start_cluster, start_machines

EXAMPLES = Path(harness.SOURCE) / "examples/monitoring"


class Metrics(unittest.TestCase):
    def test_promtool_accepts_them(self) -> None:
        cluster = harness.Cluster().format_and_start()
        self.addCleanup(cluster.close)
        cluster.cli("put", "-", "/file", stdin=b"content")
        for daemon in cluster.daemons:
            checked = subprocess.run(["promtool", "check", "metrics"], input=get(address_of(daemon), "/metrics")[1],
                                     capture_output=True, text=True)
            self.assertEqual((checked.returncode, checked.stdout + checked.stderr), (0, ""))


class Rules(unittest.TestCase):
    def test_each_health_code_fires_alone_ends_and_can_be_muted(self) -> None:
        codes = set(re.findall(r"GFS_\w+", get(start_cluster(self, chunkservers=0).address, "/metrics")[1]))
        self.assertIn("GFS_SERVERS_LOST", codes)
        firing = 'count by (code) (ALERTS{alertstate="firing", code!=""})'

        def case(code: str) -> dict[str, object]:
            """All codes are active for three minutes, and all others are muted."""
            series = {f'gfs_health_check{{code="{one}"}}': "1x3 0" for one in codes}
            series |= {f'gfs_health_muted{{code="{one}"}}': f"{int(one != code)}x4" for one in codes}
            expected = {"3m": [{"labels": f'{{code="{code}"}}', "value": 1}], "4m": []}
            return {"name": code, "interval": "1m",
                    "input_series": [{"series": name, "values": values} for name, values in series.items()],
                    "promql_expr_test": [{"expr": firing, "eval_time": at, "exp_samples": samples}
                                         for at, samples in expected.items()]}

        rules = re.sub(r"for: \d+[smhd]\b", "for: 1m", (EXAMPLES / "gfs-alerts.yml").read_text(encoding="utf-8"))
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "rules.yml").write_text(rules, encoding="utf-8")
            cases = {"rule_files": ["rules.yml"], "tests": [case(code) for code in codes]}
            Path(folder, "cases.yml").write_text(json.dumps(cases), encoding="utf-8")
            done = subprocess.run(["promtool", "test", "rules", "cases.yml"], capture_output=True, text=True,
                                  cwd=folder)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class Alerts(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(tempfile.mkdtemp(prefix="gfs-alerts-"))
        self.addCleanup(shutil.rmtree, self.root)
        self.cluster = start_machines(self, "10.0.0")
        self.webhook = Receiver(self)

    def heard(self) -> list[tuple[str, str]]:
        return [(one["labels"]["alertname"], one["status"]) for body in self.webhook.bodies for one in body["alerts"]]

    def query(self, query: str) -> list[dict]:
        query = urllib.parse.quote(query.replace("$__rate_interval", "1m").replace("$instance", ".*")
                                   .replace("[6h:1m]", "[6h:1s]"))
        with urllib.request.urlopen(f"http://127.0.0.1:9090/api/v1/query?query={query}", timeout=20) as found:
            return json.load(found)["data"]["result"]

    def check_queries(self) -> None:
        """Each panel of the dashboards has data, and so has each metric in the rules."""
        queries = [target["expr"] for board in EXAMPLES.glob("grafana/*.json")
                   for panel in json.loads(board.read_text())["panels"] for target in panel["targets"]]
        print(f"{len(queries)} queries of the boards")
        queries += re.findall(r"\bgfs_\w+", (EXAMPLES / "gfs-alerts.yml").read_text())
        self.assertEqual([one for one in queries if not self.query(one) and "gfs_client_" not in one], [])

    def start(self, *command: str) -> None:
        with open(self.root / f"{Path(command[0]).name}.log", "wb") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.root)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def example(self, name: str, changes: dict[str, str]) -> None:
        text = (EXAMPLES / name).read_text(encoding="utf-8")
        for old, new in changes.items():
            text, count = re.subn(old, new, text)
            self.assertGreater(count, 0, f"{name} has no {old}")
        (self.root / name).write_text(text, encoding="utf-8")

    def test_the_samples_work_across_a_failover(self) -> None:
        self.start(harness.program("gfs-master"), "--follow", self.cluster.address, "--listen", "tcp://10.0.0.3:7700",
                   "--key", self.cluster.new_key("shadow", "shadow"))
        (self.root / "token").write_text(self.cluster.invite("metrics", "prometheus") + "\n")
        self.cluster.cli("cursor", "set", "indexer", "beginning")
        self.cluster.cli("rappend", "/queue", stdin=b"job\n")
        self.cluster.cli("put", "-", "/job", stdin=b"job")
        for queue in ("/queue", "/"):
            self.cluster.cli("consume", queue, "-n", "1")
        self.cluster.cli("put", "-", "/file", stdin=bytes(1 << 20))
        self.example("gfs-alerts.yml", {r"for: \d+[sm]\b": "for: 1s"})
        self.example("alertmanager.yml", {r"http://127\.0\.0\.1:8080/": self.webhook.address, "group_wait: 10s":
                                          "group_wait: 1s\n  group_interval: 1s"})
        self.example("prometheus.yml", {"interval: 10s": "interval: 1s", "/etc/prometheus/gfs-token": "token",
                                        '"10.0.0.3:7514"': '"10.0.0.3:7514", "10.0.0.3:7704"'})
        self.start("prometheus-alertmanager", "--config.file=alertmanager.yml", "--cluster.listen-address=",
                   "--web.listen-address=127.0.0.1:9093", "--storage.path=alertmanager")
        self.start("prometheus", "--config.file=prometheus.yml", "--web.listen-address=127.0.0.1:9090",
                   "--storage.tsdb.path=prometheus")
        harness.wait_for("Prometheus", lambda: "Server is ready" in (self.root / "prometheus.log").read_text())
        harness.wait_for("five scrapes of each daemon", lambda: len(self.query("sum_over_time(up[1m]) >= 5")) == 7)
        self.assertEqual(self.heard(), [], "nothing is wrong yet")
        began = time.monotonic()
        daemons = kill_leading_machine(self.cluster)
        for name in ("GfsNodeAway", "GfsServersLost", "GfsMastersAway"):
            harness.wait_for(f"{name} to fire", lambda name=name: (name, "firing") in self.heard(), 60)
            print(f"{name} after {time.monotonic() - began:.0f} s", flush=True)
        self.check_queries()
        leader, = self.query("gfs_master_is_leader == 1")
        self.assertEqual(f"tcp://{leader['metric']['instance']}", self.cluster.leader().address.replace("7500", "7504"))
        for daemon in daemons:
            daemon.start().wait_ready()
        for name in ("GfsNodeAway", "GfsServersLost", "GfsMastersAway"):
            harness.wait_for(f"{name} to end", lambda name=name: (name, "resolved") in self.heard(), 60)


if __name__ == "__main__":
    if shutil.which("prometheus") is None or shutil.which("prometheus-alertmanager") is None:
        print("skipped: Debian's prometheus and prometheus-alertmanager are not here")
        sys.exit(77)
    if "GFS_OWN_NETWORK" not in os.environ:
        os.environ["GFS_OWN_NETWORK"] = "1"
        setup = 'PATH=$PATH:/usr/sbin; ip link set lo up && ip address add 10.0.0.1/24 dev lo && exec "$@"'
        os.execvp("unshare", ["unshare", "-n" if os.geteuid() == 0 else "-rn", "sh", "-c", setup, "sh", sys.executable,
                              "-u", *sys.argv])
    harness.main()
