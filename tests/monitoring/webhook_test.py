"""Real masters call a webhook or run a command when a health code changes, without Prometheus."""

import json
import ssl
import subprocess
import tempfile
import unittest
from pathlib import Path

from watching import (Receiver, add_master, address_of, harness, kill_leading_machine, metric, start_cluster,
                      start_machines, view)

QUICK = 'heartbeat = "200ms"\nsuspect_after = "1s"\nlost_after = "2s"\nalert_after = "2s"\n'


def states(receiver: Receiver, code: str) -> list[str]:
    return [one["state"] for one in receiver.bodies if one["code"] == code]


class Webhook(unittest.TestCase):
    def test_each_change_arrives_once_whoever_leads(self) -> None:
        hook = Receiver(self)
        cluster = start_cluster(self, master_settings=f'{QUICK}alert = "{hook.address}s3cret"\n')
        others = [add_master(self, cluster) for _ in range(2)]
        cluster.cli("health", "mute", "few_servers", "4h")
        self.assertEqual([one["code"] for one in cluster.json("health")[0]["muted"]], ["GFS_FEW_SERVERS"])
        few = states(hook, "GFS_FEW_SERVERS")  # a slow start may have had that
        cluster.chunkservers[0].kill()
        harness.wait_for("the alert", lambda: b"GFS_SERVERS_LOST" in cluster.cli("log", "dump").stdout)
        self.assertIn(": lost", next(one["text"] for one in hook.bodies if one["code"] == "GFS_SERVERS_LOST"))
        lost = next(one["machines"] for one in hook.bodies if one["code"] == "GFS_SERVERS_LOST")
        self.assertIn(f"{lost[0]} has been unreachable for", cluster.cli("health").stdout.decode().splitlines()[-1])
        cluster.cli("health", "mute", "disks_bad", "1h", "--machine", lost[0])
        self.assertEqual([one["machine"] for one in cluster.json("health")[0]["muted_machines"]], lost)

        cluster.master.kill()
        cluster.address = ",".join(map(address_of, others))
        harness.wait_for("the next leader's alert", lambda: states(hook, "GFS_MASTERS_AWAY"))
        events = [one["kind"] for one in json.loads(view(address_of(others[0]), "/overview")[1])["events"]]
        self.assertLess(events.index("master.leads"), events.index("server.lost"), "the history outlasts the leader")
        cluster.chunkservers[0].start(["--master", cluster.address]).wait_ready()
        harness.wait_for("its end", lambda: "resolved" in states(hook, "GFS_SERVERS_LOST"))
        self.assertEqual(states(hook, "GFS_SERVERS_LOST"), ["firing", "resolved"])
        self.assertEqual(states(hook, "GFS_FEW_SERVERS"), few)

        hook.status = 503
        self.assertIn(b"503", cluster.cli("health", "test", check=False).stderr)
        others[0].kill()
        harness.wait_for("a failed try", lambda: metric(others[1], 'gfs_alerts_total{result="failed"}'))
        hook.status = 202
        harness.wait_for("the last master's call", lambda: states(hook, "GFS_NO_LEADER"))
        self.assertIn(address_of(others[0]).removeprefix("tcp://"),
                      next(one["text"] for one in reversed(hook.bodies) if one["code"] == "GFS_NO_LEADER"))
        self.assertNotIn("s3cret", others[1].log())

    def lose_a_machine(self, hook: Receiver, alert_format: str) -> tuple[harness.Daemon, harness.Daemon]:
        cluster = start_machines(self, settings=QUICK)
        cluster.cli("put", "-", "/file", stdin=bytes(2 << 20))
        # The alerts of a cluster that is being set up are of no interest here.
        with open(f"{cluster.root}/master.toml", "a") as file:
            file.write(f'alert = "{hook.address}"\nalert_format = "{alert_format}"\n')
        cluster.make_leader(cluster.master)
        for master in cluster.other_masters:
            master.kill()
            master.start().wait_ready()
            cluster.wait_voters(3)
        cluster.make_leader(cluster.master)
        return kill_leading_machine(cluster)

    def test_a_dead_machine_is_one_chat_message(self) -> None:
        hook = Receiver(self)
        daemons = self.lose_a_machine(hook, "slack")

        def texts() -> list[str]:  # an election may take longer than this test's `alert_after`
            return [one["text"] for one in hook.bodies if "GFS_NO_LEADER" not in one["text"]]

        harness.wait_for("the message", texts)
        for daemon in daemons:
            daemon.start()
        harness.wait_for("its end", lambda: "gfs resolved: GFS_SERVERS_LOST on pi1" in texts()[-1])
        self.assertEqual(len(texts()), 2, texts())
        self.assertRegex(texts()[0], "^gfs warning: pi1 has been unreachable .* one more failure stops the cluster")

    def test_json_gets_every_code_of_a_dead_machine(self) -> None:
        hook = Receiver(self)
        self.lose_a_machine(hook, "json")
        for code in ("SERVERS_LOST", "MASTERS_AWAY", "MASTERS_NO_SPARE", "FEW_SERVERS", "CHUNKS_UNDER_REPLICATED"):
            harness.wait_for(code, lambda: states(hook, f"GFS_{code}"))

    def test_a_command_gets_variables_and_json(self) -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "told")
        command = f"(echo $GFS_ALERT_CODE $GFS_ALERT_STATE; cat) >{file}"
        start_cluster(self, master_settings=f'alert = "{command}"\n').cli("health", "test")
        variables, body = file.read_text().splitlines()
        self.assertEqual((variables, json.loads(body)["code"]), ("GFS_TEST firing", "GFS_TEST"))

    def test_an_unknown_certificate_gets_nothing(self) -> None:
        file = self.enterContext(tempfile.TemporaryDirectory()) + "/hook.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=127.0.0.1", "-keyout",
                        file, "-out", file], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(file)
        hook = Receiver(self, tls)
        cluster = start_cluster(self, chunkservers=0, master_settings=f'alert = "{hook.address}"\n')
        self.assertIn(b"certificate", cluster.cli("health", "test", check=False).stderr)
        self.assertEqual(hook.bodies, [])

    def test_wrong_settings_are_named(self) -> None:
        for line in ('alert = "htps://a"', 'alert = "https://"', 'alert_format = "fax"', 'log_level = "loud"',
                     'trace = "udp://a"'):
            done = subprocess.run([harness.program("gfs-master"), "--check-config", "--config", "/dev/stdin", "--data",
                                   "none", "--listen", "tcp://127.0.0.1:1"], input=line, capture_output=True, text=True)
            self.assertEqual(done.returncode, 2, line)
            self.assertIn(line.split()[0] + ": ", done.stderr)


if __name__ == "__main__":
    harness.main()
