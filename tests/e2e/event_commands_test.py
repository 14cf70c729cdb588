"""The example of `watch --exec` in docs/guide/events.md delivers every event at least once and in order, while the
receiver and `watch` fail."""

import http.server
import json
import subprocess
import threading
from pathlib import Path

import manual
from harness import ClusterTest, main, wait_for


class Webhook(ClusterTest):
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
            self.cluster.cli("rm", path)
        command = self.example("curl", "8080", server.server_port)

        # A signal during the pause before the retry must leave the cursor before the failed event.
        watch = self.start_watch(command)
        wait_for("the failure", lambda: "retrying" in Path(self.work, "watch.log").read_text())
        watch.terminate()
        self.assertEqual(watch.wait(timeout=60), 130)
        self.start_watch(command)
        wait_for("the last event", lambda: paths[2] in received)
        self.assertEqual([path for path in received if path != paths[2]], [paths[0], paths[1], paths[1]])


if __name__ == "__main__":
    main()
