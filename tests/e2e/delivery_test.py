"""`watch --to` and `consume --to` deliver to a webhook and to Mosquitto, and advance only after an acknowledgement.
`watch` selects events by kinds, patterns and time.

In the class Faults, GFS_E2E_EVENTS, GFS_E2E_FILES and GFS_E2E_ROUNDS set the size (scripts/campaign --only delivery).
"""

import base64
import contextlib
import itertools
import json
import os
import socket
import subprocess
import threading
import time
import urllib.parse
from pathlib import Path

import manual
from harness import ClusterTest, Daemon, free_ports, main, wait_for
from receivers import Broker, Webhook, make_certificate

EVENTS = int(os.environ.get("GFS_E2E_EVENTS", 300))
FILES = int(os.environ.get("GFS_E2E_FILES", 30))
ROUNDS = int(os.environ.get("GFS_E2E_ROUNDS", 1))
SECRET = "s3cr3t/with:sign@s"
ODD_NAME = "a+b #c %41 \"ü\"\r\nX-Injected: 1"

os.environ["no_proxy"] = "127.0.0.1"


def position(event):
    return (event["epoch"], event["index"], event["sub"])


class DeliveryTest(ClusterTest):
    masters = 1
    chunkservers = 1

    def setUp(self):
        super().setUp()
        self.cli = self.cluster.cli
        self.cli("mkdir", "/in")
        self.numbers = itertools.count()

    def webhook(self, certificate=None):
        return self.enterContext(contextlib.closing(Webhook(certificate)))

    def broker(self, settings=""):
        return self.enterContext(contextlib.closing(Broker(self.work, settings)))

    def file(self, name, text):
        Path(self.work, name).write_text(text)
        return f"{self.work}/{name}"

    def put(self, *names):
        for name in names:
            self.cli("put", "-", f"/in/{name}", stdin=b"content")

    def sender(self, *arguments):
        sender = Daemon(f"sender-{next(self.numbers)}", self.cluster.command(*arguments), self.work).start()
        self.addCleanup(sender.kill)
        return sender

    def watch(self, *options):
        """Returns the arguments that deliver the first stored file."""
        return ("watch", "/in", "--kind", "file.complete", "--from", "beginning", "-n", "1", *options)

    def paths(self, *options):
        """Returns the selected events so far, as their last paths. /in/end.jpg marks the end."""
        watch = self.cluster.cli_start("--json", "watch", "/in", *options, stdout=subprocess.PIPE)
        with watch, contextlib.ExitStack() as stack:
            stack.callback(watch.kill)
            paths = (event.get("target", event["path"]).removeprefix("/in/") for event in map(json.loads, watch.stdout))
            return list(itertools.takewhile(lambda path: path != "end.jpg", paths))

    def failure(self, *options):
        """Returns the warnings of a watcher whose first attempt fails."""
        sender = self.sender(*self.watch(*options))
        sender.wait_logged("retrying")
        sender.kill()
        self.assertNotIn("s3cr3t", sender.log())
        return sender.log()


class Http(DeliveryTest):

    def test_events_are_cloud_events_on_one_connection(self):
        hook = self.webhook()
        self.put("plain", ODD_NAME, "\udcff")
        arguments = self.watch("-n", "3")
        self.cli(*arguments, "--to", f"{hook.url}/hook?a=b")
        self.assertEqual(hook.received("/hook?a=b"), self.cluster.json(*arguments))
        self.assertEqual(len({request.client_port for request in hook.requests}), 1)
        plain, odd, binary = (request.headers for request in hook.requests)
        self.assertEqual([plain[name] for name in ("ce-specversion", "ce-type", "ce-subject", "content-type")],
                         ["1.0", "file.complete", "/in/plain", "application/json"])
        self.assertRegex(plain["ce-source"], r"^urn:uuid:[0-9a-f-]{36}$")
        self.assertRegex(plain["ce-time"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")
        self.assertEqual(odd.keys(), plain.keys())
        self.assertEqual(urllib.parse.unquote(odd["ce-subject"]), f"/in/{ODD_NAME}")
        self.assertNotIn("ce-subject", binary)
        self.assertEqual(len({plain["ce-id"], odd["ce-id"], binary["ce-id"]}), 3)

    def test_only_2xx_moves_the_cursor(self):
        hook = self.webhook()
        self.put("first", "second")
        hook.answer = lambda request: 204 if request.target == "/moved" else 307
        options = ("--name", "hook", "--to", f"{hook.url}/s3cr3t")
        sender = self.sender(*self.watch(*options))
        sender.wait_logged("redirects are not followed")
        sender.process.terminate()
        self.assertEqual(sender.wait_exit(), 130)
        self.assertNotIn("s3cr3t", sender.log() + self.cli("--json", "cursor", "ls").stdout.decode())
        hook.answer = lambda request: 200
        self.cli(*self.watch(*options))
        self.assertEqual(len({(one.target, one.body["path"], one.headers["ce-id"]) for one in hook.requests}), 1)
        self.cli(*self.watch(*options))
        self.assertEqual(hook.requests[-1].body["path"], "/in/second")

    def test_jobs_are_retried_and_become_dead_letters(self):
        hook = self.webhook()
        self.put("flaky", "bad", ".hidden")
        hook.answer = lambda request: 204 if (request.body["path"], request.body["tries"]) == ("/in/flaky", 2) else 500
        self.cli("consume", "/in", "--to", hook.url, "--jobs", "2", "--tries", "2", "--dead", "/dead", "-n", "2")
        self.assertEqual(sorted((one.body["path"], one.body["tries"]) for one in hook.requests),
                         [("/in/bad", 1), ("/in/bad", 2), ("/in/flaky", 1), ("/in/flaky", 2)])
        self.assertEqual(len({one.headers["ce-id"] for one in hook.requests}), 2)
        self.assertTrue(all(one.headers["ce-id"] == one.body["job"] for one in hook.requests))
        self.assertEqual(self.cli("records", "/dead").stdout, b"/in/bad\n")

    def test_a_record_is_sent_as_json(self):
        hook = self.webhook()
        self.cli("rappend", "/queue", stdin=b"order\n")
        self.cli("consume", "/queue", "--exec", "", "--to", hook.url, "-n", "1")  # as the unit of a worker runs it
        self.assertEqual(hook.received("/"), self.cluster.json("consume", "/queue", "--group", "other", "-n", "1"))

    def test_a_silent_receiver_times_out_and_does_not_block_a_stop(self):
        hook, released = self.webhook(), threading.Event()
        self.addCleanup(released.set)
        hook.answer = lambda request: released.wait() and 204
        self.put("file")
        self.assertIn("Timeout", self.failure("--to", hook.url, "--job-timeout", "200ms"))
        sender = self.sender(*self.watch("--to", f"{hook.url}/patient", "--job-timeout", "1h"))
        wait_for("the request", lambda: hook.received("/patient"))
        sender.process.terminate()
        self.assertEqual(sender.wait_exit(), 130)

    def test_secrets_come_from_files(self):
        hook = self.webhook()
        self.put("file")
        secret, at = self.file("secret", SECRET + "\n"), f"@127.0.0.1:{hook.port}"
        self.cli(*self.watch("--to", hook.url, "--to-secret", secret))
        self.cli(*self.watch("--to", f"http://me{at}", "--to-secret", secret))
        url = f"http://me:{urllib.parse.quote(SECRET, safe='')}{at}"
        self.cli(*self.watch("--to", "@" + self.file("url", url)))
        basic = "Basic " + base64.b64encode(f"me:{SECRET}".encode()).decode()
        self.assertEqual([one.headers["authorization"] for one in hook.requests], [f"Bearer {SECRET}", basic, basic])
        hook.answer = lambda request: 401
        self.assertIn("401", self.failure("--to", url))

    def test_tls_verifies_the_authority_and_the_name(self):
        own, other = make_certificate(self.work, "own"), make_certificate(self.work, "other", "DNS:other.invalid")
        hook, misnamed = self.webhook(own), self.webhook(other)
        self.put("file")
        for options in ((hook.url,), (hook.url, "--to-ca", other[0]), (misnamed.url, "--to-ca", other[0])):
            self.assertIn("certificate", self.failure("--to", *options))
        self.assertEqual(hook.requests + misnamed.requests, [])
        self.cli(*self.watch("--to", hook.url, "--to-ca", own[0]))
        self.assertEqual(len(hook.requests), 1)

    def test_wrong_options_are_refused_without_showing_secrets(self):
        http, mqtt = f"http://127.0.0.1:{free_ports(1)}", f"mqtt://127.0.0.1:{free_ports(1)}"
        secret = self.file("secret", SECRET)
        for options in ((http, "--remove"), (http, "--stdin"), (http, "--exec", "true"), (http, "--length-prefixed"),
                        ("",), ("ftp://me:s3cr3t@127.0.0.1/",), ("http://me:s3cr3t/x@127.0.0.1/",), ("http:///s3cr3t",),
                        (f"{http}/s3cr3t x",), ("http://me:s3cr3t%@127.0.0.1",), ("@/missing",),
                        (mqtt,), (f"{mqtt}/a/+",), (f"{mqtt}/a/%23",), (f"{mqtt}/a", "--group", "a+b"),
                        (f"{mqtt}/a", "--to-secret", secret), (http, "--to-secret", "s3cr3t"),
                        (http, "--to-secret", self.file("lines", "s3cr3t\nX-Injected: 1\n")),
                        (http, "--to-ca", secret), (http.replace(":", "s:", 1), "--to-ca", secret)):
            with self.subTest(options):
                done = self.cli("consume", "/in", "--to", *options, check=False, timeout=30)
                self.assertEqual(done.returncode, 2)
                self.assertNotIn(b"s3cr3t", done.stderr)
        self.assertEqual(self.cluster.json("group", "ls"), [])


class Mqtt(DeliveryTest):

    def test_topics_have_the_kind_or_the_group_and_no_name(self):
        broker = self.broker()
        self.put("plain", ODD_NAME)
        arguments = self.watch("-n", "2")
        self.cli(*arguments, "--to", f"{broker.url}/site/a/")
        self.cli("consume", "/in", "--group", "new", "-n", "2", "--to", f"{broker.url}/site/a")
        wait_for("the jobs", lambda: len(broker.received("site/a/new")) == 2)
        self.assertEqual(broker.received("site/a/file.complete"), self.cluster.json(*arguments))
        self.assertEqual([job["path"] for job in broker.received("site/a/new")], ["/in/plain", f"/in/{ODD_NAME}"])
        self.assertEqual(broker.daemon.log().count(" as gfs"), 2, "one connection for each sender")

    def test_tls_passwords_and_permissions_are_checked(self):
        own, other = make_certificate(self.work, "own"), make_certificate(self.work, "other", "DNS:other.invalid")
        subprocess.run(["mosquitto_passwd", "-c", "-b", f"{self.work}/passwords", "me", SECRET], check=True)
        rules, misnamed = self.file("rules", "user me\ntopic write allowed/#\n"), free_ports(1)
        broker = self.broker(f"listener {{port}} 127.0.0.1\ncertfile {own[0]}\nkeyfile {own[1]}\n"
                             f"password_file {self.work}/passwords\nacl_file {rules}\n"
                             f"listener {misnamed} 127.0.0.1\ncertfile {other[0]}\nkeyfile {other[1]}\n"
                             "allow_anonymous true\n")
        self.put("file")
        url, trust = f"mqtts://me@127.0.0.1:{broker.other_port}", ("--to-ca", own[0])
        secret, wrong = (("--to-secret", self.file(name, text)) for name, text in (("a", SECRET), ("b", "s3cr3t")))
        self.assertIn("certificate verify failed", self.failure("--to", f"{url}/allowed", *secret))
        self.assertIn("host name", self.failure("--to", f"mqtts://127.0.0.1:{misnamed}/allowed", "--to-ca", other[0]))
        self.assertIn("refused the connection", self.failure("--to", f"{url}/allowed", *trust, *wrong))
        # With TLS, Mosquitto 2.0 often closes the connection instead of sending its refusal.
        wait_for("a refusal",
                 lambda: "refused the message" in self.failure("--to", f"{url}/forbidden", *trust, *secret))
        self.cli(*self.watch("--to", f"{url}/allowed", *trust, *secret))
        self.assertEqual(len(wait_for("the event", lambda: broker.received("allowed/file.complete"))), 1)

    def test_an_old_broker_is_used_and_must_acknowledge(self):
        """The broker speaks only MQTT 3.1.1, and leaves its first message unanswered."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(60)
        self.put("file")
        sender = self.sender(*self.watch("--to", f"mqtt://127.0.0.1:{listener.getsockname()[1]}/gfs",
                                         "--job-timeout", "2s"))

        def packet(stream):
            kind, length = stream.read(1)[0], 0
            for shift in itertools.count(0, 7):
                byte = stream.read(1)[0]
                length |= (byte & 127) << shift
                if byte < 128:
                    return kind, stream.read(length)

        payloads = []
        while len(payloads) < 2:
            connection = self.enterContext(listener.accept()[0])
            stream = self.enterContext(connection.makefile("rb"))
            is_old = packet(stream)[1][6] == 4
            connection.sendall(bytes([0x20, 2, 0, 0 if is_old else 1]))
            if is_old:
                kind, message = packet(stream)
                self.assertEqual(kind, 0x32, "QoS 1, not retained")
                topic_end = 2 + message[1]
                payloads.append(json.loads(message[topic_end + 2:]))
        connection.sendall(bytes([0x40, 2]) + message[topic_end:topic_end + 2])
        self.assertEqual(sender.wait_exit(), 0)
        self.assertIn("no reply within 2s", sender.log())
        self.assertEqual(payloads[0], payloads[1])


class Selection(DeliveryTest):

    def test_patterns_select_what_a_group_takes(self):
        self.cli("mkdir", "/in/in", "/in/tmp", "/in/.parts")
        self.put("a.jpg", "B.JPG", "c.txt", ".d.jpg", "in/e.jpg", "tmp/f.jpg", ".parts/g.jpg", "end.jpg")
        stored = ("--from", "beginning", "--kind", "file.complete")
        patterns = ("--match", "*.jpg", "--exclude", "tmp", "--ignore-case")
        jobs = [job["path"].removeprefix("/in/") for job in self.cluster.json("consume", "/in", *patterns, "-n", "4")]
        self.assertEqual(jobs, ["a.jpg", "B.JPG", "in/e.jpg", "end.jpg"])
        self.assertEqual(self.paths(*stored, *patterns), jobs[:-1])
        self.assertEqual(self.paths(*stored, "--exclude", "in", "--exclude", "[a-c].*", "--exclude", ".p*"),
                         ["B.JPG", ".d.jpg", "tmp/f.jpg"])
        self.assertEqual(self.cli("watch", "/in", "--match", "*.{a,b}", check=False, timeout=30).returncode, 2)

    def test_several_kinds_and_both_names_of_a_rename_count(self):
        self.put(".a", ".b", ".c", "d.jpg")
        for source, target in ((".a", "/in/a.jpg"), (".b", "/in/.bb"), (".c", "/c.jpg"), ("d.jpg", "/d")):
            self.cli("mv", f"/in/{source}", target)
        self.cli("mkdir", "/in/end.jpg")
        self.assertEqual(self.paths("--from", "beginning", "--kind", "file.renamed", "--kind", "dir.created",
                                    "--match", "*.jpg"), ["a.jpg", "/d"])

    def test_probable_mistakes_give_a_warning(self):
        self.put("a,b")
        for command in ("watch", "/in", "--from", "beginning"), ("consume", "/in"):
            self.assertIn(b"not a list", self.cli(*command, "--exclude", "keep,archive", "-n", "1").stderr)
        self.assertEqual(self.cli(*self.watch("--match", "a[,]b")).stderr, b"")
        self.sender("watch", "/inn").wait_logged("/inn does not exist")
        self.sender("watch", "/in/*.jpg").wait_logged("use --match")


class StartTime(DeliveryTest):
    masters = 2

    def test_a_watch_starts_at_a_time(self):
        names = []
        for step in range(4):
            if step == 2:  # the search must cross into another log epoch
                self.cluster.make_leader(self.cluster.master)
                for master in reversed(self.cluster.masters):
                    master.kill()
                self.cluster.master.start(["--recover-alone"]).wait_ready()
            time.sleep(1 - time.time() % 1)  # a time has whole seconds
            names += [f"{step}-{number}" for number in range(7)]
            self.cli("mkdir", *(f"/in/{name}" for name in names[-7:]), *(f"/other{step}-{n}" for n in range(20)))
        self.cli("mkdir", "/in/end.jpg")
        events = self.cluster.json("watch", "/in", "--from", "1h", "-n", str(len(names) + 2))
        events = [event for event in events if event["path"].startswith("/in/")]
        self.assertLess(events[0]["epoch"], events[-1]["epoch"])
        self.assertEqual([event["path"] for event in events], [f"/in/{name}" for name in names])
        for second in {event["time_ms"] // 1000 for event in events}:
            expected = [name for name, event in zip(names, events) if event["time_ms"] >= second * 1000]
            date = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(second))
            self.assertEqual([path for path in self.paths("--from", date) if path not in ("", "/in")], expected)
        self.assertEqual(self.paths("--from", str(events[-2]["index"])), names[-1:], "a number is a position")
        self.assertEqual(self.cli("watch", "--from", "2999-01-01", check=False, timeout=30).returncode, 2)


class Live(DeliveryTest):

    def test_live_events_have_their_own_id_and_are_not_retried(self):
        hook = self.webhook()
        self.cli("touch", "/in/a.log", "/in/b.txt")
        sender = self.sender("watch", "/in", "--live", "--name", "live", "--kind", "file.grown", "--match", "*.log",
                             "--to", hook.url, "--tries", "1", "--dead", "/dead")

        def live():
            return [request for request in hook.requests if request.body["index"] == 0]

        def append_until(count):
            for name in "b.txt", "a.log":
                self.cli("rappend", f"/in/{name}", stdin=b"record\n")
            return len(live()) >= count

        hook.answer = lambda request: 503 if request.body["index"] == 0 and len(live()) == 1 else 204
        wait_for("live events after a failed one", lambda: append_until(3), 120)
        sender.process.terminate()
        self.assertEqual(sender.wait_exit(), 130)
        self.assertIn("live events are dropped", sender.log())
        self.assertEqual({request.body["path"] for request in hook.requests}, {"/in/a.log"})
        ids = [request.headers["ce-id"] for request in live()]
        self.assertEqual(ids, list(dict.fromkeys(request.body["id"] for request in live())))
        self.assertEqual(self.cli("test", "-e", "/dead", check=False).returncode, 1)
        self.assertGreater(self.cluster.json("cursor", "ls")[0]["index"], 0)


class Manual(DeliveryTest):

    def test_the_examples_of_the_guide(self):
        hook, broker = self.webhook(), self.broker()
        self.cli("mkdir", "/cameras")
        self.cli("cursor", "set", "changes", "now")
        self.cli("put", "-", "/cameras/a.jpg", stdin=b"picture")
        script = "".join(manual.blocks("guide/events.md", "Webhooks and MQTT"))
        for line in script.replace("8080", str(hook.port)).replace("1883", str(broker.port)).splitlines():
            subprocess.run(f"{line} -n 1", shell=True, env=manual.environment(self.cluster), check=True, timeout=120)
        wait_for("the last message", lambda: broker.received("gfs/file.created"))
        for received in (hook.received("/new-file"), broker.received("gfs/pictures")):
            self.assertEqual([job["path"] for job in received], ["/cameras/a.jpg"])


class Faults(DeliveryTest):
    masters = 3

    def test_nothing_is_lost_or_reordered(self):
        hook, broker = self.webhook(), self.broker()
        self.cli("mkdir", "/events")
        start = self.cluster.json("cursor", "set", "hook", "now")[0]["at"]
        self.cli("cursor", "set", "broker", start)
        senders = [self.sender("watch", "/events", "--name", "hook", "--to", f"{hook.url}/events"),
                   self.sender("watch", "/events", "--name", "broker", "--to", f"{broker.url}/gfs"),
                   self.sender("consume", "/in", "--group", "hook", "--lease", "1s", "--to", f"{hook.url}/jobs"),
                   self.sender("consume", "/in", "--group", "jobs", "--lease", "1s", "--to", f"{broker.url}/gfs")]

        def kill_senders():
            for sender in senders:
                self.assertTrue(sender.running(), sender.log())
                sender.kill()
                sender.start()

        def restart_receivers():
            hook.stop()
            broker.stop()
            hook.start()
            broker.start()

        faults = [kill_senders, restart_receivers, self.cluster.restart_leader] * ROUNDS
        for step, fault in enumerate(faults):
            directories = [f"/events/{number}" for number in range(step, EVENTS, len(faults))]
            local = Path(self.work, f"step{step}")
            local.mkdir()
            for number in range(step, FILES, len(faults)):
                (local / str(number)).write_text("content")
            # Each fault comes when the deliveries of its step have begun.
            writers = [self.sender("mkdir", *directories), self.sender("put", "-r", str(local), f"/in/{step}")]
            wait_for("a delivery", lambda: directories[1] in {one["path"] for one in hook.received("/events")}, 120)
            fault()
            for writer in writers:
                self.assertEqual(writer.wait_exit(300), 0, writer.log())

        events = self.cluster.json("watch", "/events", "--from", start, "-n", str(EVENTS))
        for name, received in (("webhook", lambda: hook.received("/events")),
                               ("MQTT", lambda: broker.received("gfs/dir.created"))):
            wait_for(f"the last event by {name}", lambda: events[-1] in received(), 300)
            self.assertEqual(list({position(event): event for event in received()}.values()), events)
            print(f"{name}: {EVENTS} events in order, and {len(received()) - EVENTS} repeats")
        paths = sorted(f"/in/{number % len(faults)}/{number}" for number in range(FILES))
        for name, received in (("webhook", lambda: hook.received("/jobs")),
                               ("MQTT", lambda: broker.received("gfs/jobs"))):
            wait_for(f"all jobs by {name}", lambda: {job["path"] for job in received()} >= set(paths), 300)
            self.assertEqual(sorted({job["job"]: job["path"] for job in received()}.values()), paths)
            print(f"{name}: {FILES} jobs, and {len(received()) - FILES} repeats")
        ids = {(one.headers["ce-id"], one.body["path"]) for one in hook.requests}
        self.assertEqual((len(ids), len(dict(ids))), (EVENTS + FILES, EVENTS + FILES), "each has one id of its own")
        print(f"after {ROUNDS} kills of each sender, restarts of each receiver and kills of the leader")


if __name__ == "__main__":
    main()
