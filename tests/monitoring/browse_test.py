"""The web page's data, from every master: directories come in pages, and a token sees only what its role allows."""

import json
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path
from urllib.parse import quote, unquote

from watching import get, harness, kill_leading_machine, start_cluster, start_machines, view

os.environ["GFS_LIBRARY"] = f"{harness.BIN}/../lib/libgfs.so.1"
sys.path.append(f"{harness.SOURCE}/client_cli/python")
import gateways  # noqa: E402
import gfs  # noqa: E402
import mounts  # noqa: E402


def browse(path: str, start: str = "") -> str:
    return f"/browse?path={quote(path, errors='surrogateescape')}&from={start}"


class Browse(unittest.TestCase):
    def read(self, master: harness.Daemon, url: str, token: str = "") -> dict:
        status, body = view(master.address, url, token)
        self.assertEqual(status, 200, body)
        return json.loads(body)

    def test_every_master_pages_also_after_a_failover(self) -> None:
        cluster = start_machines(self)
        token = cluster.invite("reader", "phone")
        names = [f"{number:03} <b>&+%#\udcff" for number in range(101)]
        cluster.cli("mkdir", "-p", *(f"/yard/{name}" for name in names))
        cluster.cli("setpolicy", "/yard", "--expire", "7d")
        file = f"/yard/{names[70]}/video"
        cluster.cli("put", "-", file, stdin=bytes(2 << 20))

        cluster.cli("snapshot", "schedule", "/yard", "--every", "1h", "--keep", "1")
        harness.wait_for("a snapshot", lambda: self.read(cluster.master, "/browse", token)["has_snapshots"])
        root = self.read(cluster.master, "/browse", token)
        self.assertEqual((root["bytes"], root["largest"]), (2 << 20, [{"name": "yard", "bytes": 2 << 20}]))

        def check(master: harness.Daemon) -> None:
            pages = [self.read(master, browse("/yard"), token)]
            while pages[-1]["next"] and len(pages) < 4:
                pages.append(self.read(master, browse("/yard", pages[-1]["next"]), token))
            self.assertEqual([[unquote(one["name"], errors="surrogateescape") for one in page["entries"]]
                              for page in pages], [names[:50], names[50:100], names[100:]])
            self.assertEqual(pages[0]["largest"], [{"name": pages[1]["entries"][20]["name"], "bytes": 2 << 20}])
            shown = self.read(master, browse(file), token)
            self.assertEqual(shown["policy"]["expiry"], {"ms": 7 * 86400_000, "bytes": 0, "from": "/yard"})
            self.assertCountEqual([one["machine"] for one in shown["chunks"][0]["replicas"]], ["pi1", "pi2", "pi3"])
            self.assertEqual([one["machine"] for one in self.read(master, "/overview", token)["masters"]],
                             ["pi1", "pi2", "pi3"], "the first master belongs to its machine")

        for master in cluster.masters:
            check(master)
        kill_leading_machine(cluster)
        for master in filter(harness.Daemon.running, cluster.masters):
            check(master)

    def test_a_token_sees_only_what_its_key_may(self) -> None:
        cluster = start_machines(self)
        cluster.cli("mkdir", "-p", "/yard/gate", "/yard-secret/plans")
        cluster.cli("ln", "-s", "/yard-secret", "/yard/link")
        cluster.cli("snapshot", "schedule", "/yard-secret", "--every", "1h", "--keep", "1")
        cluster.cli("mirror", "/yard-secret", f"{cluster.root}/secret-copy", "--to", "local", "--name", "usb", "--once")
        cluster.cli(stdin="".join(f"cursor set reader-{number:02} now\n" for number in range(55)).encode())
        reader, metrics, server = (cluster.invite(role, role) for role in ("reader", "metrics", "chunkserver"))
        limited = cluster.invite("client", "limited", "--path", "/yard")
        harness.wait_for("a snapshot", lambda: self.read(cluster.master, "/browse", reader)["has_snapshots"])
        for master in cluster.masters:
            for token, url, status in (
                    ("", "/browse", 401), ("", "/activity", 401), (reader[:-9], "/browse", 403),
                    (server, "/browse", 403), (server, "/overview", 403), (metrics, "/browse", 403),
                    (reader, "/metrics", 403), (reader, "/history", 200), (reader, browse("/.snapshots"), 200),
                    (limited, browse("/"), 403), (limited, browse("/yard-secret"), 403),
                    (limited, browse("/missing"), 403), (limited, browse("/.snapshots"), 403),
                    (limited, browse("/yard/../yard-secret"), 400), (limited, browse("/yard/link/plans"), 404),
                    (limited, browse("/yard/link"), 200), (limited, "/history", 403)):
                self.assertEqual(view(master.address, url, token)[0], status, url)
            self.assertEqual([one["name"] for one in self.read(master, "/browse", limited)["entries"]],
                             ["gate", "link"])
            for url in ("/overview", "/activity"):
                self.assertNotRegex(str(self.read(master, url, limited)), "secret|usb|reader-")
            self.assertNotIn("keys", self.read(master, "/activity", limited))
            full, reduced = (self.read(master, "/activity", token) for token in (reader, metrics))
            self.assertEqual(full["schedules"]["rows"][0]["path"], "/yard-secret")
            self.assertEqual(full["mirrors"]["rows"][0]["source"], "/yard-secret")
            self.assertEqual((full["cursors"]["total"], len(full["cursors"]["rows"])), (55, 50))
            self.assertGreater(full["cursors"]["rows"][0]["lag"], 50)
            self.assertNotIn("secret", str(reduced))
            harness.wait_for("the token to count", lambda: get(master.address, "/metrics", metrics)[0] == 200)
            exported = get(master.address, "/metrics", metrics)[1]
            self.assertEqual([one for one in reduced["cursors"]["rows"] if one["name"] not in exported], [])

        brief = cluster.invite("reader", "brief", "--for", "1s")
        cluster.cli("join", limited, key=f"{cluster.root}/limited.key")
        harness.wait_for("the token to expire", lambda: get(cluster.master.address, "/browse", brief)[0] == 403)
        cluster.cli("key", "revoke", "reader")
        self.assertEqual({view(master.address, url, token)[0] for master in cluster.masters
                          for token in (reader, limited) for url in ("/browse", "/activity", "/overview")}, {403})

    def test_mounts_and_the_backlog_of_groups_are_listed(self) -> None:
        if reason := mounts.why_not():
            self.skipTest(reason)
        cluster = start_cluster(self, chunkservers=1, keys=True)
        reader, metrics = (cluster.invite(role, role) for role in ("reader", "metrics"))
        cluster.cli("mkdir", "/inbox", "/secret")
        os.mkdir(mountpoint := f"{cluster.root}/secret")
        mount = subprocess.Popen([harness.program("gfs-mount"), "-f", "-o", f"key={cluster.key}", "/secret",
                                  mountpoint], stderr=subprocess.DEVNULL)
        self.addCleanup(mount.wait, 30)
        self.addCleanup(mount.terminate)

        def rows(kind: str, *fields: str) -> list[list]:
            return [[one[field] for field in fields]
                    for one in self.read(cluster.master, "/activity", reader)[kind]["rows"]]

        with cluster.cli_start("consume", "/inbox", "--group", "thumbs") as worker:
            try:
                harness.wait_for("the worker", lambda: rows("groups", "name", "consumers") == [["thumbs", 1]])
            finally:
                worker.terminate()
        for name in "abc":
            cluster.cli("put", "-", f"/inbox/{name}", stdin=b"x")
        harness.wait_for("three jobs", lambda: sum(rows("groups", "backlog", "under_way")[0]) == 3)
        harness.wait_for("the mount", lambda: rows("mounts", "path", "mountpoint") == [["/secret", mountpoint]])
        self.assertNotIn("secret", str(self.read(cluster.master, "/activity", metrics)))

    def test_a_gateway_is_listed_and_has_metrics(self) -> None:
        cluster = start_cluster(self, chunkservers=1, keys=True)
        reader, metrics = (cluster.invite(role, role) for role in ("reader", "metrics"))
        gateways.add_access_key(cluster, "one", "--root", "/secret")
        with gateways.Gateway(cluster, "--root", "/secret"):
            harness.wait_for("the gateway", lambda: self.read(cluster.master, "/activity", reader)["gateways"]["rows"])
        self.assertEqual(self.read(cluster.master, "/activity", reader)["gateways"]["rows"][0]["root"], "/secret")
        self.assertNotIn("secret", str(self.read(cluster.master, "/activity", metrics)))
        harness.wait_for("its metrics", lambda: "gfs_s3_" in get(cluster.master.address, "/metrics", metrics)[1])
        exported = get(cluster.master.address, "/metrics", metrics)[1]
        listed = Path(harness.SOURCE, "docs/reference/metrics.md").read_text(encoding="utf-8")
        self.assertCountEqual(re.findall(r"# TYPE (gfs_s3_\w+)", exported), re.findall(r"gfs_s3_\w+", listed))

    def test_chunks_come_in_pages_and_bad_input_is_refused(self) -> None:
        cluster = start_cluster(self, chunkservers=1)
        with gfs.Client(cluster.address) as client, client.open("/sparse", "wb") as file:
            for index in range(0, 208, 4):
                file.seek(index << 26)
                file.write(b"x")
        first = self.read(cluster.master, browse("/sparse"))
        rest = self.read(cluster.master, browse("/sparse", first["next"]))
        self.assertEqual((len(first["chunks"]), rest["next"]), (50, ""))
        self.assertEqual([one["handle"] for one in first["chunks"] + rest["chunks"]],
                         [one["handle"] for one in cluster.json("chunk", "ls", "/sparse")])
        for url in (browse("sparse"), browse("/a\0b"), browse("/a" * 3000), browse("/", "x" * 256),
                    browse("/sparse", "-1"), browse("/sparse", "4294967296"), browse("/sparse", "1x")):
            self.assertEqual(get(cluster.address, url)[0], 400, url)
        self.assertEqual(get(cluster.address, browse("/missing"))[0], 404)
        for url in ("/browse?path", browse("/", "%00/%"), browse("/sparse", "4294967295")):
            self.read(cluster.master, url)


if __name__ == "__main__":
    harness.main()
