"""Consumers of events and of records while processes stop and die: they get everything, in order, and only records
that a dead consumer held are delivered twice.

GFS_E2E_EVENTS is the number of events (the campaign uses 200000), GFS_E2E_STILL the least time in seconds for which
the subscriber is stopped."""

import json
import os
import signal
import time

from harness import SLOW, ClusterTest, main, wait_for

EVENTS = int(os.environ.get("GFS_E2E_EVENTS", 8000 // SLOW))


def position(event):
    return (event["epoch"], event["index"], event["sub"])


def lines(path):
    """The complete lines of a file that another process writes."""
    with open(path, "rb") as file:
        return file.read().split(b"\n")[:-1]


class Events(ClusterTest):
    def start(self, name, *arguments):
        path = os.path.join(self.work, name)
        with open(path, "ab") as output:
            return self.cluster.cli_start(*arguments, stdout=output), path

    def test_a_stopped_subscriber_misses_no_event(self):
        watcher, received = self.start("events", "--json", "watch", "--from", "beginning", "--name", "still")
        wait_for("the first events", lambda: lines(received))
        watcher.send_signal(signal.SIGSTOP)
        begun = time.monotonic()
        memory = 0
        for _ in range(2):
            self.cluster.cli("--timeout", "120s", "bench", "meta", "--count", str(EVENTS // 4), "--in-flight", "64")
            memory = max(memory, self.cluster.leader().resident_kib())
            self.cluster.restart_leader()
        still = float(os.environ.get("GFS_E2E_STILL", 0))
        wait_for("the end of the subscriber's pause", lambda: time.monotonic() - begun >= still, still + 10)
        self.cluster.cli("mkdir", "/last")
        watcher.send_signal(signal.SIGCONT)
        wait_for("the last event", lambda: any(b'"path":"/last"' in line for line in lines(received)), 120)
        watcher.send_signal(signal.SIGINT)
        self.assertEqual(watcher.wait(timeout=60), 130)

        events = [json.loads(line) for line in lines(received)]
        positions = [position(event) for event in events]
        self.assertEqual(positions, sorted(set(positions)), "in order, each once")
        names = {event["path"] for event in events if event["kind"] == "file.created"}
        gone = {event["path"] for event in events if event["kind"] == "file.removed"}
        self.assertEqual(len(names), EVENTS // 4 * 2)
        self.assertEqual(names, gone)
        again = self.cluster.json("watch", "--from", "beginning", "--count", str(len(events)))
        self.assertEqual(again, events, "another subscriber gets the same events")
        print(f"{len(events)} events, complete and in order; the master had at most {memory // 1024} MiB")

        # The next process with that name continues after the last event.
        self.cluster.cli("mkdir", "/more")
        more = self.cluster.json("watch", "--name", "still", "--kind", "dir.created", "--count", "1")
        self.assertEqual(more[0]["path"], "/more")

    def test_every_record_is_consumed_though_a_consumer_dies(self):
        count = 2000 // SLOW
        consumers = []
        self.cluster.cli("rappend", "/queue", stdin=b"first\n")
        for number in range(4):
            consumers.append(
                self.start(f"consumer{number}", "--json", "consume", "/queue", "--group", "workers", "--lease", "3s",
                           "--batch", "16"))
        for begin in range(0, count, 500):
            records = b"".join(b"record %d\n" % i for i in range(begin, min(begin + 500, count)))
            self.cluster.cli("rappend", "/queue", stdin=records)
            if begin == 0:
                wait_for("a consumer to have something", lambda: any(lines(path) for _, path in consumers))
                victim = next(number for number, (_, path) in enumerate(consumers) if lines(path))
                consumers[victim][0].kill()
                consumers[victim][0].wait()
        expected = {"first"} | {f"record {i}" for i in range(count)}

        def handed_out():
            return [{json.loads(line)["record"] for line in lines(path)} for _, path in consumers]

        wait_for("every record to be handed out", lambda: set().union(*handed_out()) == expected, 60)
        for number, (process, _) in enumerate(consumers):
            if number != victim:
                process.send_signal(signal.SIGINT)
                self.assertEqual(process.wait(timeout=60), 130)
        seen = [
            json.loads(line)["record"] for number, (_, path) in enumerate(consumers) if number != victim
            for line in lines(path)
        ]
        self.assertEqual(len(seen), len(set(seen)), "the other consumers got each record once")
        twice = set(seen) & handed_out()[victim]
        self.assertLessEqual(len(twice), 16, "only records that the dead consumer held")
        print(f"{len(expected)} records; by consumer {[len(one) for one in handed_out()]}; {len(twice)} twice")

    def test_every_job_is_done_though_workers_are_killed(self):
        jobs = [b"job %d" % i for i in range(300 // SLOW)]
        self.cluster.cli("rappend", "/jobs", stdin=b"".join(job + b"\n" for job in jobs))
        done = os.path.join(self.work, "jobs")

        def work():
            return self.cluster.cli_start("consume", "/jobs", "--lease", "1s", "--exec", f"cat >> {done}", "--dead",
                                          "/dead")

        workers = [work(), work()]
        for number in range(4):
            before = len(lines(done)) if os.path.exists(done) else 0
            wait_for("some jobs to be done", lambda: os.path.exists(done) and len(lines(done)) > before + 10)
            workers[number % 2].kill()
            workers[number % 2].wait()
            workers[number % 2] = work()
        wait_for("all jobs to be done", lambda: set(lines(done)) == set(jobs), 60)
        for worker in workers:
            worker.send_signal(signal.SIGTERM)
            self.assertEqual(worker.wait(timeout=20), 130)
        self.assertNotIn(b"dead", self.cluster.cli("ls", "/").stdout)


if __name__ == "__main__":
    main()
