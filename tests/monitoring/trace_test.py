"""Traces across a client, a master and three chunkservers: spans are valid Zipkin v2, and their times are
consistent."""

import json
import os
import signal
import socket
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import jsonschema

from watching import Receiver, address_of, harness, metric, start_cluster

Span = dict[str, Any]


def only(required: list[str], **properties: object) -> dict[str, object]:
    return {"type": "object", "required": required, "properties": properties, "additionalProperties": False}


TEXT, POSITIVE = {"type": "string"}, {"type": "integer", "minimum": 1}
ID = {**TEXT, "pattern": "^[0-9a-f]{16}$"}
ENDPOINT = only([], serviceName=TEXT, ipv4={"format": "ipv4"}, ipv6={"format": "ipv6"}, port=POSITIVE)
SPAN = only(["traceId", "id", "name", "timestamp", "duration", "localEndpoint"],
            traceId={**TEXT, "pattern": "^([0-9a-f]{16}){1,2}$"}, id=ID, parentId=ID, timestamp=POSITIVE,
            duration=POSITIVE, name={**TEXT, "pattern": "^[a-z._ ]+$"}, debug={"type": "boolean"},
            kind={"enum": ["CLIENT", "SERVER", "PRODUCER", "CONSUMER"]}, localEndpoint=ENDPOINT,
            remoteEndpoint=ENDPOINT, tags={"type": "object", "additionalProperties": TEXT})
SLACK = 5  # microseconds, for rounding


def end(span: Span) -> int:
    return span["timestamp"] + span["duration"]


def nodes_with(spans: list[Span], name: str, kind: str | None = None) -> set[str]:
    return {one["tags"].get("gfs.node", "client") for one in spans if (one["name"], one.get("kind")) == (name, kind)}


def is_overtaken(order: Span, answered: int, spans: list[Span]) -> bool:
    """Whether the replica had confirmed a later order by then, which confirms this one without its own reply."""
    return (order["name"], order.get("kind")) == ("replica.apply", "CLIENT") and any(
        (other["name"], other["tags"].get("gfs.peer")) == (order["name"], order["tags"]["gfs.peer"])
        and order["timestamp"] <= other["timestamp"] and end(other) <= answered for other in spans)


def collected(collector: Receiver) -> list[Span]:
    return [span for batch in collector.bodies for span in batch]


class Traces(unittest.TestCase):
    def check_tree(self, spans: list[Span]) -> None:
        jsonschema.validate(spans, {"items": SPAN}, format_checker=jsonschema.FormatChecker())
        by_id = {one["id"]: one for one in spans}
        self.assertEqual((len(by_id), len({one["traceId"] for one in spans})), (len(spans), 1))
        (root,) = [one for one in spans if "parentId" not in one]
        for one in spans:
            children = [other for other in spans if other.get("parentId") == one["id"]]
            if one.get("kind") in ("CLIENT", "PRODUCER") and "gfs.code" not in one["tags"]:
                self.assertEqual([other["name"] for other in children], [one["name"]])
            parent = by_id[one.get("parentId", root["id"])]
            self.assertGreaterEqual(one["timestamp"] + SLACK, parent["timestamp"], one)
            is_push = one.get("kind") == "CONSUMER"  # the sender does not wait for it
            if not is_push and not is_overtaken(one, end(parent) + SLACK, spans):
                self.assertLessEqual(end(one), end(parent) + SLACK, (one, parent))
        covered = reached = 0
        for one in sorted((one for one in spans if one.get("parentId") == root["id"]), key=lambda s: s["timestamp"]):
            covered += max(0, end(one) - max(reached, one["timestamp"]))
            reached = max(reached, end(one))
        print(f"{root['name']}: {len(spans)} spans; its steps cover {covered} of {root['duration']} us")

    def test_a_put_and_an_append_cross_five_processes(self) -> None:
        collector = Receiver(self)
        settings = f'trace = "{collector.address}api/v2/spans"\n'
        cluster = start_cluster(self, master_settings=settings, chunkserver_settings=settings)
        servers = set(map(address_of, cluster.chunkservers))
        self.enterContext(mock.patch.dict(os.environ, GFS_TRACE=collector.address))
        for words, order in ((("put", "-", "/file"), "chunk.write"), (("append", "/log"), "chunk.append")):
            told = json.loads(cluster.cli("--json", "--trace", *words, stdin=b"x" * 900_000).stderr)
            spans = told["spans"]
            self.check_tree(spans)
            primary = nodes_with(spans, order, "SERVER")
            self.assertEqual(len(primary), 1)
            self.assertEqual(nodes_with(spans, "replica.apply", "SERVER"), servers - primary)
            self.assertEqual(nodes_with(spans, "chunk.push", "CONSUMER"), servers)
            self.assertEqual(nodes_with(spans, "disk.write"), servers)
            self.assertEqual(nodes_with(spans, "disk.sync"), servers | {cluster.address})
            ids = {one["id"] for one in spans}
            harness.wait_for("the same at the collector", lambda: ids <= {one["id"] for one in collected(collector)})

    def test_the_tree_needs_no_setting_and_logs_have_the_id(self) -> None:
        cluster = start_cluster(self)
        cluster.cli("put", "-", "/file", stdin=b"content")
        done = cluster.cli("--trace", "cat", "/file")
        self.assertEqual(done.stdout, b"content")
        self.assertRegex(done.stderr.decode(), r"chunk\.read > 127.*\n.* disk\.")
        trace = json.loads(cluster.cli("--json", "--trace", "repair", "pause").stderr)["trace"]
        self.assertRegex(cluster.master.log(), f"event=repair_limited .* trace={trace}\n")

    def test_a_slow_write_is_kept_though_none_is_sampled(self) -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "spans")
        file.touch()
        cluster = start_cluster(self, chunkserver_settings=f'trace = "{file}"\ntrace_one_in = 0\n')
        cluster.cli("append", "/log", stdin=b"quick")
        chunk = cluster.json("chunk", "ls", "/log")[0]
        secondary = next(one["address"] for one in chunk["members"] if one["server"] != chunk["primary"])
        stopped = next(one for one in cluster.chunkservers if address_of(one) == secondary)
        stopped.process.send_signal(signal.SIGSTOP)
        cluster.cli("append", "/log", stdin=b"slow")
        stopped.process.send_signal(signal.SIGCONT)
        harness.wait_for("the slow secondary's span", lambda: any(
            one["tags"].get("gfs.peer") == secondary and one["duration"] >= 500_000
            for line in file.read_text().split("\n")[:-1] for one in json.loads(line)))
        harness.wait_for("its own word", lambda: "event=loop_stalled" in stopped.log())
        self.assertGreater(metric(stopped, "gfs_event_loop_longest_stall_seconds"), 0.05)

    def test_a_silent_collector_costs_only_spans(self) -> None:
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        settings = f'trace = "http://127.0.0.1:{silent.getsockname()[1]}/"\ntrace_one_in = 1\n'
        cluster = start_cluster(self, chunkservers=1, master_settings=settings)
        cluster.cli("bench", "meta", "--count", "5000", "--in-flight", "64")
        self.assertGreater(metric(cluster.master, 'gfs_trace_spans_total{result="dropped"}'), 0)
        self.assertEqual(cluster.master.kill(signal.SIGTERM), 0)


if __name__ == "__main__":
    harness.main()
