"""Prometheus and Alertmanager watch a real cluster with the files of examples/monitoring: three machines with keys,
at the sample's addresses in a network namespace. The dashboards are checked for a healthy site, without the leader's
machine, and without a quorum. A webhook gets the alerts and their end. Most rules wait a second here, not minutes.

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

from dashboards import EXAMPLES, PANELS, render
from watching import Receiver, address_of, get, harness, kill_leading_machine, start_cluster, start_machines, url_of

# These need no leader. The other plots of the overview and of the work must be empty without a leader.
WITHOUT_LEADER = {f"overview/{title}" for title in ("Requests", "Latency, p99", "Written", "Versions")}
# A rate ends only when its window has passed.
RATES_OF_LEADER = {"work/S3 requests", "work/S3 throughput"}


def target_of(daemon):
    return url_of(daemon.address).removeprefix("http://")


def run_promtool(test, cases, rules="groups: []"):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "rules.yml").write_text(rules, encoding="utf-8")
        Path(folder, "cases.yml").write_text(json.dumps({"rule_files": ["rules.yml"], "tests": cases}))
        done = subprocess.run(["promtool", "test", "rules", "cases.yml"], capture_output=True, text=True, cwd=folder)
    test.assertEqual(done.returncode, 0, done.stdout + done.stderr)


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
        run_promtool(self, [case(code) for code in codes], rules)


class Forecasts(unittest.TestCase):
    """Histories that take too long on a real cluster. Each series has one sample a minute."""

    def check(self, title, unit, cases):
        expr = f"round(({PANELS[f'overview/{title}']['targets'][0]['expr']}) / {unit})"
        run_promtool(self, [
            {"name": name, "interval": "1m",
             "input_series": [{"series": f"gfs_{one}", "values": values} for one, values in series.items()],
             "promql_expr_test": [{"expr": expr, "eval_time": at,
                                   "exp_samples": [] if shown is None else [{"labels": "{}", "value": shown}]}]}
            for name, series, at, shown in cases])

    def test_hours_until_full(self):
        free, size = "cluster_free_bytes", "cluster_capacity_bytes"
        steady = {free: "720-1x120", size: "900x120"}
        self.check("Until full", 3600, [
            ("steady growth", steady, "120m", 10),
            ("too little history", steady, "20m", None),
            ("no growth", {free: "720x120", size: "900x120"}, "120m", 365 * 24),
            ("shrinking", {free: "720+1x120", size: "900x120"}, "120m", 365 * 24),
            ("a machine was off", {free: "720-1x59 440-1x4 655-1x55", size: "900x59 600x4 900x55"}, "120m", 10),
            ("a disk was added", {free: "420-1x59 660-1x60", size: "600x59 900x60"}, "120m", 10),
            ("no leader", {free: "720-1x118 stale", size: "900x118 stale"}, "120m", None),
            ("an election", {free + '{instance="a"}': "720-1x59 stale", size + '{instance="a"}': "900x59 stale",
                             free + '{instance="b"}': "_x62 658-1x58", size + '{instance="b"}': "_x62 900x58"},
             "120m", 10),
            ("reserved space and lost servers do not count",
             steady | {'server_free_bytes{server="a"}': "480x120", 'server_up{server="a"}': "1x120",
                       'server_free_bytes{server="b"}': "480x120", 'server_up{server="b"}': "0x120"}, "120m", 8)])

    def test_seconds_until_repair_ends(self):
        def state(estimate, missing, up):
            return {"repair_eta_seconds": estimate, "chunks_goal_missing": missing, 'server_up{server="a"}': up}

        self.check("Until repair ends", 1, [
            ("nothing to repair", state("0", "0", "1"), "0m", 0),
            ("repair runs", state("90", "5", "0"), "0m", 90),
            ("repair is stuck", state("Inf", "5", "0"), "0m", None),
            ("chunks wait", state("0", "5", "1"), "0m", None),
            ("repair has ended without the lost server", state("0", "0", "0"), "0m", 0)])


class Alerts(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        self.root = Path(tempfile.mkdtemp(prefix="gfs-alerts-"))
        self.addCleanup(shutil.rmtree, self.root)
        self.cluster = start_machines(self, "10.0.0")
        self.webhook = Receiver(self)

    def heard(self) -> list[tuple[str, str]]:
        return [(one["labels"]["alertname"], one["status"]) for body in self.webhook.bodies for one in body["alerts"]]

    def query(self, query: str) -> list[dict]:
        for old, new in {"$__rate_interval": "1m", "[6h:1m]": "[1m:1s]", "offset 1m": "offset 1s",
                         ">= 30": ">= 2"}.items():  # the forecast needs seconds here, not minutes
            query = query.replace(old, new)
        url = f"http://127.0.0.1:9090/api/v1/query?query={urllib.parse.quote(query)}"
        with urllib.request.urlopen(url, timeout=20) as found:
            return json.load(found)["data"]["result"]

    def look(self, expected):
        """Waits until the given panels show what is expected. Returns what all panels show then."""
        def some():
            return {name: render(name, self.query) for name in expected}

        try:
            harness.wait_for("the panels", lambda: some() == expected, 45)
        except AssertionError:
            self.assertEqual(some(), expected)
        shown = {name: render(name, self.query) for name in PANELS}
        self.assertEqual({name: len(one) for name, one in shown.items() if len(one) > 12}, {}, "too many series")
        return shown

    def check_healthy(self):
        none = {"none": "green"}
        shown = self.look({
            "overview/Health": {"OK": "green"}, "overview/Health codes": none, "overview/Alerts": none,
            "overview/Leader": {target_of(self.cluster.leader()): "text"},
            "overview/Machines down": none, "overview/Unreachable daemons": none, "overview/Stopped work": none,
            "overview/Failures that lose nothing": {"server 2": "text", "rack 2": "text"},
            "overview/Until repair ends": {"Until repair ends": 0},
            "work/Metadata backups": {"no failure": "text"}, "work/Scheduled snapshots": {"no failure": "text"},
            "work/Quotas used": {"/camera": 0.25}, "work/Waiting events": {"indexer": 1},
            "work/Backlog of groups on directories": {"thumbnails on /inbox": 1}})
        self.assertEqual([name for name, one in shown.items() if not one or "unknown" in one], [])
        self.assertEqual(set(shown["overview/Free space"]), {"pi1", "pi2", "pi3"})
        self.assertEqual(set(shown["work/Mirrors behind"]), {"mirror:usb"})
        self.assertEqual(set(shown["work/Since the last write"]), {"/camera"})
        self.assertGreater(shown["master/Changes"]["all"], 0)

    def check_machine_off(self, master, server):
        shown = self.look({
            "overview/Health": {"WARN": "orange"}, "overview/Machines down": {server.name: "red"},
            "overview/Leader": {target_of(self.cluster.leader()): "text"},
            "overview/Unreachable daemons": {target_of(master): "red", target_of(server): "red"},
            "overview/Failures that lose nothing": {"server 1": "text", "rack 1": "text"},
            "overview/Stopped work": {"GFS_SOURCE_SILENT /camera": "orange"},
            "overview/Until repair ends": {}, "work/Quotas used": {"/camera": 0.25}})
        self.assertLessEqual({"GFS_SERVERS_LOST", "GFS_MASTERS_AWAY"}, set(shown["overview/Health codes"]))
        self.assertIn("GfsServersLost", shown["overview/Alerts"])
        self.assertEqual(set(shown["overview/Free space"]), {"pi1", "pi2", "pi3"} - {server.name})
        self.assertEqual(shown["overview/Chunks by replicas"]["3_or_more"], 0)

    def check_no_quorum(self, daemons):
        unknown = {"unknown": "text"}
        shown = self.look({
            "overview/Health": {"NO LEADER": "red"}, "overview/Leader": {"none": "red"},
            "overview/Unreachable daemons": {target_of(one): "red" for one in daemons},
            "overview/Health codes": unknown, "overview/Machines down": unknown, "overview/Stopped work": unknown,
            "overview/Until full": unknown, "overview/Failures that lose nothing": unknown,
            "work/Metadata backups": unknown, "work/Scheduled snapshots": unknown})
        self.assertEqual([name for name, one in shown.items() if "green" in one.values()], [])
        plots = {name for name, panel in PANELS.items() if name.startswith(("overview/", "work/"))
                 and panel["type"] == "timeseries"}
        self.assertEqual([name for name in plots - WITHOUT_LEADER - RATES_OF_LEADER if shown[name]], [])

    def start_work(self):
        """Gives each panel something to show."""
        cli = self.cluster.cli
        cli("mkdir", "/camera", "/inbox", "/s3")
        cli("setpolicy", "/camera", "--quota-bytes", "4MiB")
        cli("setpolicy", "/camera", "--expect", "1h")
        cli("put", "-", "/camera/clip", stdin=bytes(1 << 20))
        cli("rappend", "/queue", stdin=b"job\n")
        cli("consume", "/queue", "-n", "1")
        cli("put", "-", "/inbox/first", stdin=b"job")
        cli("consume", "/inbox", "--group", "thumbnails", "-n", "1")
        cli("watch", "/inbox", "--name", "indexer", "--kind", "file.created", "--from", "beginning", "-n", "1")
        cli("put", "-", "/inbox/second", stdin=b"job")
        cli("mirror", "/camera", str(self.root / "usb"), "--to", "local", "--name", "usb", "--once", "--due", "1h")
        secret = str(self.root / "s3.secret")
        cli("s3", "key", "add", "camera", "--secret", secret)
        self.start(harness.program("gfs-s3"), "--listen", "127.0.0.1:7590", "--master", self.cluster.address,
                   "--key", self.cluster.key, "--secret", secret)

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
        self.start_work()
        self.example("gfs-alerts.yml", {r"for: (\d+s|\dm)\b": "for: 1s", "offset 1m": "offset 10s",
                                        r"is_leader\[1m\]": "is_leader[10s]"})
        self.example("alertmanager.yml", {r"http://127\.0\.0\.1:8080/": self.webhook.address, "group_wait: 10s":
                                          "group_wait: 1s\n  group_interval: 1s"})
        self.example("prometheus.yml", {"interval: 10s": "interval: 1s", "/etc/prometheus/gfs-token": "token",
                                        '"10.0.0.3:7514"': '"10.0.0.3:7514", "10.0.0.3:7704"'})
        self.start("prometheus-alertmanager", "--config.file=alertmanager.yml", "--cluster.listen-address=",
                   "--web.listen-address=127.0.0.1:9093", "--storage.path=alertmanager")
        self.start("prometheus", "--config.file=prometheus.yml", "--web.listen-address=127.0.0.1:9090",
                   "--storage.tsdb.path=prometheus")
        harness.wait_for("Prometheus", lambda: "Server is ready" in (self.root / "prometheus.log").read_text())
        harness.wait_for("two scrapes of each daemon", lambda: len(self.query("sum_over_time(up[1m]) >= 2")) == 7)
        self.cluster.cli("put", "-", "/file", stdin=bytes(1 << 20))  # for the rates and latencies
        harness.wait_for("five scrapes of each daemon", lambda: len(self.query("sum_over_time(up[1m]) >= 5")) == 7)
        self.check_healthy()
        self.assertEqual(self.heard(), [], "nothing is wrong yet")

        self.cluster.cli("setpolicy", "/camera", "--expect", "5s")
        harness.wait_for("the silent camera", lambda: ("GfsSourceSilent", "firing") in self.heard(), 60)
        metrics = set(re.findall(r"\bgfs_\w+", (EXAMPLES / "gfs-alerts.yml").read_text()))
        self.assertEqual([one for one in metrics if not self.query(one)], [])

        began = time.monotonic()
        daemons = kill_leading_machine(self.cluster)
        for name in ("GfsNodeAway", "GfsServersLost", "GfsMastersAway"):
            harness.wait_for(f"{name} to fire", lambda name=name: (name, "firing") in self.heard(), 60)
            print(f"{name} after {time.monotonic() - began:.0f} s", flush=True)
        self.check_machine_off(*daemons)

        # The leader survives, and must not keep showing health without a majority.
        leader = self.cluster.leader()
        follower, = (one for one in self.cluster.masters if one.running() and one is not leader)
        follower.kill()
        self.check_no_quorum([*daemons, follower])
        harness.wait_for("GfsNoMaster to fire", lambda: ("GfsNoMaster", "firing") in self.heard(), 60)

        # Alertmanager sends no resolutions of warnings while GfsNoMaster inhibits them.
        follower.start().wait_ready()
        harness.wait_for("GfsNoMaster to end", lambda: ("GfsNoMaster", "resolved") in self.heard(), 60)
        for daemon in daemons:
            daemon.start().wait_ready()
        for name in ("GfsNodeAway", "GfsServersLost", "GfsMastersAway"):
            harness.wait_for(f"{name} to end", lambda name=name: (name, "resolved") in self.heard(), 60)
        self.look({"overview/Machines down": {"none": "green"}, "overview/Unreachable daemons": {"none": "green"}})
        silent = [(one["labels"].get("subject"), one["status"]) for body in self.webhook.bodies
                  for one in body["alerts"] if one["labels"]["alertname"] == "GfsSourceSilent"]
        self.assertEqual(silent, [("/camera", "firing")], "elections neither resolve nor repeat an alert")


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
