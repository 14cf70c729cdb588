"""The examples of `watch --exec` in docs/guide/events.md deliver every event at least once and in order, while the
receiver and `watch` fail.

The MQTT test needs Debian's mosquitto and mosquitto-clients. GFS_E2E_KILLS is the number of times that it kills
`watch` and stops the broker (the campaign uses 50)."""

import contextlib
import http.server
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import threading
import time
import unittest
from pathlib import Path

import manual
from harness import ClusterTest, Daemon, free_ports, main, wait_for

KILLS = int(os.environ.get("GFS_E2E_KILLS", 3))
MOSQUITTO = shutil.which("mosquitto", path=f"{os.environ['PATH']}:/usr/sbin")


def position(event):
    return (event["epoch"], event["index"], event["sub"])


def first_deliveries(events):
    return list({position(event): event for event in events}.values())


class ExampleTest(ClusterTest):
    masters = 1
    chunkservers = 1

    def example(self, program, printed_port, port):
        examples = manual.blocks("guide/events.md", "Running a command for each event")
        command, = (one for one in examples if program in one)
        self.assertIn(printed_port, command)
        return command.replace(printed_port, str(port))

    def start_watch(self, command):
        environment = dict(manual.environment(self.cluster), no_proxy="127.0.0.1")
        with open(f"{self.work}/watch.log", "ab") as log:
            watch = subprocess.Popen(["sh", "-c", f"exec {command}"], env=environment, stdin=subprocess.DEVNULL,
                                     stdout=log, stderr=log)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        return watch


class Webhook(ExampleTest):

    def test_a_webhook_that_fails_gets_the_event_again(self):
        received = []

        class Hook(http.server.BaseHTTPRequestHandler):

            def do_POST(self):
                received.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["path"])
                self.send_response(503 if len(received) == 2 else 204)
                self.end_headers()

            def log_message(self, *arguments):
                pass

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Hook))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.cluster.cli("mkdir", "/cameras")
        self.cluster.cli("cursor", "set", "webhook", "now")
        paths = ["/cameras/a", "/cameras/b '$(false)'", "/cameras/c"]
        for path in paths:
            self.cluster.cli("put", "-", path, stdin=b"picture")
        command = self.example("curl", "8080", server.server_port)

        # A signal during the pause before the retry must leave the cursor before the failed event.
        watch = self.start_watch(command)
        wait_for("the failure", lambda: "retrying" in Path(self.work, "watch.log").read_text())
        watch.terminate()
        self.assertEqual(watch.wait(timeout=60), 130)
        self.start_watch(command)
        wait_for("the last event", lambda: paths[2] in received)
        self.assertEqual([path for path in received if path != paths[2]], [paths[0], paths[1], paths[1]])


@unittest.skipUnless(MOSQUITTO and shutil.which("mosquitto_sub"), "needs mosquitto and mosquitto-clients")
class Mqtt(ExampleTest):

    def start_broker(self):
        def listens():
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)):
                return True

        self.broker.start()
        self.broker.wait_until("to listen", listens, 30)

    def received(self):
        return [json.loads(line) for line in Path(self.work, "received").read_text().split("\n")[:-1] if line]

    def setUp(self):
        super().setUp()
        self.port = free_ports(1)
        Path(self.work, "mosquitto.conf").write_text(
            f"listener {self.port} 127.0.0.1\nallow_anonymous true\nuser root\nmax_queued_messages 0\n"
            f"persistence true\npersistence_location {self.work}/\n")
        self.broker = Daemon("mosquitto", [MOSQUITTO, "-c", f"{self.work}/mosquitto.conf"], self.work)
        self.addCleanup(self.broker.kill)
        self.start_broker()
        subscribe = f"mosquitto_sub -h 127.0.0.1 -p {self.port} -q 1 -t gfs/# -c -i test".split()
        subprocess.run([*subscribe, "-E"], check=True, timeout=30)  # creates the persistent session
        with open(f"{self.work}/received", "wb") as output:
            subscriber = subprocess.Popen(subscribe, stdout=output)
        self.addCleanup(subscriber.wait)
        self.addCleanup(subscriber.kill)

    def test_every_event_reaches_a_subscriber_in_order(self):
        cli = self.cluster.cli
        start = self.cluster.json("cursor", "set", "mqtt", "now")[0]["at"]
        cli("mkdir", "/cameras")
        command = self.example("mosquitto_pub", "1883", self.port)
        watch = self.start_watch(command)
        made = 1

        def kill_watch():
            nonlocal watch
            watch.kill()
            watch.wait()
            watch = self.start_watch(command)

        def restart_broker():
            self.broker.kill(signal.SIGTERM)  # SIGKILL would lose the messages that the broker has confirmed
            time.sleep(random.uniform(0, 0.3))
            self.start_broker()

        for fault in [kill_watch, restart_broker] * KILLS:
            cli("mkdir", *(f"/cameras/{number}" for number in range(made, made + 20)))
            wanted = made + random.randrange(1, 10)
            made += 20
            wait_for("new events", lambda: len(first_deliveries(self.received())) >= wanted, 120)
            fault()
        wait_for("all events", lambda: len(first_deliveries(self.received())) >= made, 120)
        expected = self.cluster.json("watch", "/cameras", "--from", start, "--count", str(made))
        self.assertEqual(first_deliveries(self.received()), expected)
        failures = Path(self.work, "watch.log").read_text().count("retrying")
        print(f"{KILLS} kills of watch and {KILLS} restarts of the broker: {made} events arrived in order, with "
              f"{len(self.received()) - made} duplicates and {failures} failed commands")


if __name__ == "__main__":
    main()
