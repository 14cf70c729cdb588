"""The requests of the page for files, on three masters with keys. page_browser_test.py uses the page itself."""

import contextlib
import os
import sqlite3
import subprocess
import unittest
from urllib.parse import unquote

from bucket_case import MIB, BucketCase
from gateways import Gateway, add_access_key
from harness import SOURCE, Cluster, program, wait_for
from mounts import Mount
from visitor import Visitor, fetch, sign_in

PAGE = ("--page", "127.0.0.1:0")


class Page(BucketCase):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.page, cls.second = (cls.enterClassContext(Gateway(cls.cluster, *PAGE)).page for _ in range(2))
        cls.owner_key = add_access_key(cls.cluster, "owner", "--root", "/")
        cls.owner = Visitor(cls.page, cls.owner_key)

    def visitor(self, name, *options):
        return Visitor(self.page, add_access_key(self.cluster, name, *options))

    def etag(self, path):
        return unquote(self.owner.do("GET", "target", path=path)["etag"])

    def test_pages_have_every_name_once_in_both_directions(self):
        names = [f"{number:03}.jpg" for number in range(230)]
        for name in names:
            (self.work / name).touch()
        self.cli("put", "-r", self.work, f"{self.top}/many")
        for order, expected in (({}, names), ({"descending": 1}, names[::-1])):
            found, start = [], ""
            for _ in range(3):
                page = self.owner.do("GET", "list", path=f"{self.top}/many", from_=start, **order)
                found, start = found + [entry["name"] for entry in page["entries"]], unquote(page["next"])
            self.assertEqual((found, start), (expected, ""))

    def test_changes_need_their_confirmations(self):
        path, data = f"{self.top}/new/a.bin", os.urandom(3 * MIB)
        self.owner.do("POST", "folder", path=f"{self.top}/new")
        self.owner.do("PUT", "file", data, path=path)
        self.assertEqual(self.owner.ask("PUT", "file", b"other", path=path).error, (409, "Exists"))
        self.owner.do("PUT", "file", b"other", path=f"{self.top}/b")
        self.assertEqual(self.owner.ask("POST", "rename", path=f"{self.top}/b", to=path).error, (409, "Exists"))
        self.assertTrue(self.owner.read(path) == self.get("new/a.bin") == data)
        part = self.owner.follow(self.owner.do("GET", "entry", path=path)["link"], {"Range": "bytes=5-9"})
        self.assertEqual((part.status, part.body), (206, data[5:10]))
        outdated = self.etag(f"{self.top}/b")
        self.assertEqual(self.owner.ask("PUT", "file", b"other", path=path, replace=outdated).error, (409, "Changed"))
        self.assertEqual(self.owner.ask("POST", "rename", path=f"{self.top}/b", to=path, replace=outdated).error,
                         (409, "Changed"))
        self.owner.do("POST", "rename", path=f"{self.top}/b", to=path, replace=self.etag(path))
        self.assertEqual(self.owner.read(path), b"other")
        [replaced] = self.owner.do("GET", "trash", path=self.top)["items"]
        self.assertEqual((replaced["path"], replaced["size"]), (path, len(data)))
        self.cli("setpolicy", self.top, "--trash", "off")
        self.assertEqual(self.owner.ask("POST", "delete", path=path).error, (409, "NeedsConfirmation"))
        self.assertNotEqual(self.owner.ask("POST", "delete", path=f"{self.top}/new", permanently=1).status, 200)
        self.assertEqual(self.owner.do("POST", "delete", path=f"{self.top}/new", permanently=1, recursive=1), {})
        self.assertEqual(self.owner.names(self.top), [])

    def test_the_trash_and_snapshots_bring_contents_back(self):
        path = f"{self.top}/notes.txt"
        self.put("notes.txt", b"first")
        self.cli("snapshot", "create", self.top, "monday")
        self.owner.do("PUT", "file", b"second", path=path, replace=self.etag(path))
        [version] = self.owner.do("GET", "versions", path=path)["versions"]
        self.assertEqual((version["snapshot"], self.owner.follow(version["link"]).body), ("monday", b"first"))
        item = self.owner.do("POST", "delete", path=path)
        self.put("notes.txt", b"third")
        self.assertEqual(self.owner.ask("POST", "restore", path=path, **item).error, (409, "Exists"))
        self.owner.do("POST", "restore", path=f"{path}.old", **item)
        self.assertEqual((self.get("notes.txt"), self.get("notes.txt.old")), (b"third", b"second"))
        self.assertEqual(self.owner.ask("POST", "restore", path=f"{path}.2", **item).error, (404, "Missing"))

    def test_hard_links_and_snapshots_are_described_truly(self):
        self.put("a")
        with Mount(self.cluster) as mount:
            os.link(f"{mount.path}{self.top}/a", f"{mount.path}{self.top}/b")
        self.assertEqual(self.owner.ask("POST", "delete", path=f"{self.top}/a").error, (409, "NeedsConfirmation"))
        self.assertFalse(self.owner.do("GET", "target", path=f"{self.top}/a")["has_trash"])
        self.cli("snapshot", "create", self.top, "linked")
        with Gateway(self.cluster, *PAGE, "--root", "/") as whole:
            listed = Visitor(whole.page, self.owner_key).do("GET", "list", path="/.snapshots/linked")
        self.assertEqual((len(listed["entries"]), listed["is_writable"]), (2, False))

    def test_a_restore_brings_back_the_policy_of_its_folder(self):
        path = f"{self.top}/folder/a.txt"
        self.cli("mkdir", f"{self.top}/folder")
        self.cli("setpolicy", f"{self.top}/folder", "--quota-files", "77")
        self.put("folder/a.txt")
        item = self.owner.do("POST", "delete", path=path)
        self.cli("rm", "-r", f"{self.top}/folder")
        self.owner.do("POST", "restore", path=path, **item)
        self.assertIn(b"77", self.cli("getpolicy", f"{self.top}/folder"))

    def test_a_gateway_for_the_whole_cluster_leads_a_key_to_its_bucket(self):
        key = add_access_key(self.cluster, "member", "--bucket", self.bucket)
        with Gateway(self.cluster, *PAGE, "--root", "/") as whole:
            self.assertEqual(Visitor(whole.page, key).do("GET", "session")["home"], self.top)
            self.cli("put", "-", "/outside", stdin=b"secret")
            item = Visitor(whole.page, self.owner_key).do("POST", "delete", path="/outside")
        self.assertEqual(self.owner.ask("POST", "restore", path=f"{self.top}/inside", **item).error, (404, "Missing"))

    def test_a_database_is_restored_with_its_log(self):
        with contextlib.closing(sqlite3.connect(self.work / "a.db", isolation_level=None)) as database:
            database.executescript("pragma journal_mode = wal; create table t (x)")
            for name in ("a.db", "a.db-wal"):
                self.cli("put", self.work / name, f"{self.top}/{name}")
        self.owner.do("POST", "delete", path=f"{self.top}/a.db-wal")
        item = self.owner.do("POST", "delete", path=f"{self.top}/a.db")
        self.owner.do("POST", "restore", path=f"{self.top}/a.db", **item)
        self.assertEqual(self.owner.names(self.top), ["a.db", "a.db-wal"])

    def test_the_end_of_a_log_grows(self):
        path = f"{self.top}/a.log"
        self.cli("rappend", "--raw", path, stdin=b"one\n")
        first = self.owner.ask("GET", "text", path=path)
        self.cli("rappend", "--raw", path, stdin=b"two\n")
        more = self.owner.ask("GET", "text", path=path, offset=len(first.body))
        self.assertEqual((first.body, more.body), (b"one\n", b"two\n"))
        self.assertEqual(first.headers["x-gfs-version"], more.headers["x-gfs-version"])
        self.put("a.log", b"a new log\n" * 20_000)
        last = self.owner.ask("GET", "text", path=path)
        self.assertNotEqual(first.headers["x-gfs-version"], last.headers["x-gfs-version"])
        self.assertEqual((len(last.body), last.headers["x-gfs-offset"]), (65536, str(200_000 - 65536)))

    def test_a_download_has_the_unsynced_records_that_the_viewer_shows(self):
        path, etags = f"{self.top}/a.log", set()
        writer = self.enterContext(subprocess.Popen(self.cluster.command("rappend", "--raw", path),
                                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        for content in (b"record\n", b"record\nrecord\n"):
            os.write(writer.stdin.fileno(), b"record\n")
            wait_for("the record", lambda: self.owner.ask("GET", "text", path=path).body == content)
            download = self.owner.follow(self.owner.do("GET", "entry", path=path)["link"])
            self.assertEqual(download.body, content)
            etags.add(download.headers["etag"])
        self.assertEqual(len(etags), 2)
        writer.communicate()

    def test_the_cluster_enforces_the_key(self):
        self.put("a.txt")
        path = f"{self.top}/a.txt"
        reader = self.visitor("reader", "--bucket", self.bucket, "--read-only")
        self.assertEqual(reader.do("GET", "session")["home"], self.top)
        self.assertEqual((reader.names("/s3"), reader.read(path)), ([self.bucket], b"data"))
        self.assertFalse(reader.do("GET", "list", path=self.top)["is_writable"])
        stranger = self.visitor("stranger", "--bucket", "elsewhere")
        changes = [("PUT", "file", {"replace": self.etag(path)}), ("POST", "delete", {}),
                   ("POST", "rename", {"to": f"{path}2"}),
                   ("POST", "folder", {"path": f"{path}2"})]
        reads = [("GET", "list", {"path": self.top}),
                 *(("GET", name, {"seconds": 9}) for name in ("entry", "text", "link"))]
        for visitor, requests in ((reader, changes), (stranger, changes + reads)):
            for method, name, values in requests:
                self.assertEqual(visitor.ask(method, name, **{"path": path} | values).status, 403, name)
            for method, name in (("GET", "trash"), ("GET", "versions"), ("POST", "restore")):
                self.assertEqual(visitor.ask(method, name, path=path).error, (403, "RestrictedKey"))
        self.assertEqual((self.owner.names(self.top), self.get("a.txt")), (["a.txt"], b"data"))

    def test_links_and_sessions_end(self):
        self.put("a.txt")
        self.put("b.txt")
        leaver = self.visitor("leaver", "--bucket", self.bucket)
        short, long = (leaver.do("GET", "link", path=f"{self.top}/a.txt", seconds=one)["link"] for one in (1, 3600))
        self.assertEqual(leaver.ask("GET", "link", path=f"{self.top}/a.txt", seconds=8 * 86400).status, 400)
        leaver.page = self.second
        self.assertEqual((leaver.follow(long).body, leaver.names(self.top)), (b"data", ["a.txt", "b.txt"]))
        self.assertEqual(leaver.follow(long.replace("a.txt", "b.txt")).status, 403)
        wait_for("the link to expire", lambda: b"expired" in leaver.follow(short).body)
        self.cli("key", "revoke", "leaver")
        wait_for("the link to end", lambda: b"revoked" in leaver.follow(long).body)
        self.assertEqual(leaver.ask("GET", "list", path=self.top).error, (401, "NotSignedIn"))

    def test_no_path_leaves_the_root(self):
        self.cli("mkdir", "/private")
        self.cli("put", "-", "/private/a", stdin=b"secret")
        self.cli("ln", "-s", "/private", f"{self.top}/link")
        self.put("b")
        for path in ("/private/a", f"{self.top}/../../private/a", f"{self.top}/link/a", "/s3x", "",
                     f"{self.top}/.gfs-x"):
            for method, name, values in (("GET", "text", {}), ("GET", "link", {"seconds": 9}), ("POST", "delete", {}),
                                         ("PUT", "file", {}), ("POST", "folder", {"path": f"{path}2"}),
                                         ("POST", "rename", {"path": f"{self.top}/b", "to": f"{path}2"})):
                self.assertIn(self.owner.ask(method, name, **{"path": path} | values).status, (400, 403, 404),
                              (name, path))
        item = self.owner.do("POST", "delete", path=f"{self.top}/b")
        self.assertNotEqual(self.owner.ask("POST", "restore", path=f"{self.top}/link/b", **item).status, 200)
        self.assertEqual((self.cli("ls", "/private"), self.cli("cat", "/private/a")), (b"a\n", b"secret"))
        self.cli("rm", "/private/a")
        self.assertNotIn(b"/private", self.owner.ask("GET", "trash", path="/s3").body)

    def test_no_file_is_served_as_a_page_or_script(self):
        for name in ("a.html", "a.svg", "a.js", "a.css", "a.txt", 'a"\r\nSet-Cookie: x.png'):
            self.put(name, b"<script>alert(1)</script>", ContentType="text/html", ContentDisposition="inline")
            answer = self.owner.follow(self.owner.do("GET", "entry", path=f"{self.top}/{name}")["link"])
            self.assertRegex(answer.headers["content-type"], "^(application/octet-stream|text/plain|image/png)")
            self.assertRegex(answer.headers["content-security-policy"], "^sandbox (?!.*allow-scripts)")
            self.assertEqual((answer.headers["x-content-type-options"], answer.headers["set-cookie"]),
                             ("nosniff", None))

    def test_a_name_that_is_not_utf8_can_be_renamed(self):
        path = os.fsencode(self.top) + b"/caf\xe9"
        self.cli("put", "-", os.fsdecode(path), stdin=b"data")
        [entry] = self.owner.do("GET", "list", path=self.top)["entries"]
        self.assertIn(b"rename the file", self.owner.follow(entry["link"]).body)
        self.owner.do("POST", "rename", path=path, to=f"{self.top}/café")
        self.assertEqual(self.get("café"), b"data")

    def test_other_origins_get_nothing(self):
        self.assertEqual(fetch("GET", f"{self.page}api/list?path=/s3").error, (401, "NotSignedIn"))
        self.assertEqual(self.owner.ask("GET", "list", headers={"Sec-Fetch-Site": "same-site"}, path="/s3").status, 403)
        preflight = fetch("OPTIONS", f"{self.page}api/list", headers={"Origin": self.gateways[0].url})
        self.assertEqual([name for name in preflight.headers if name.lower().startswith("access-control")], [])
        form = fetch("POST", f"{self.page}api/session", " ".join(self.owner_key).encode(),
                     {"Content-Type": "text/plain"})
        self.assertEqual(form.status, 400)
        self.assertIsNone(sign_in(self.page, self.owner_key).headers["set-cookie"])

    def test_attempts_to_sign_in_are_bounded(self):
        key, secret = add_access_key(self.cluster, "guessed")
        self.assertEqual([sign_in(self.page, (key, "x")).status for _ in range(11)], [401] * 10 + [429])
        self.assertEqual([sign_in(self.page, one).status for one in ((key, secret), self.owner_key)], [429, 200])
        self.assertIn(b"too long", sign_in(self.page, (key, "x" * MIB)).body)

    def test_a_full_quota_says_what_to_do(self):
        self.cli("setpolicy", self.top, "--quota-files", "1")
        self.put("a")
        answer = self.owner.ask("PUT", "file", b"data", path=f"{self.top}/b")
        self.assertEqual(answer.error, (403, "QuotaExceeded"))
        self.assertRegex(answer.json["message"] + answer.json["advice"], f"{self.top}.*raise its quota")

    def test_all_files_of_the_page_are_served(self):
        for name in [*os.listdir(os.path.join(SOURCE, "client_cli/s3/page/web")), "theme.css", ""]:
            answer = fetch("GET", self.page + name)
            self.assertEqual(answer.status, 200, name)
            self.assertNotRegex(answer.body.decode(), r"https?://\w|innerHTML|cookie *=", name)

    def test_the_whole_cluster_is_linked_from_the_masters_page(self):
        with Gateway(self.cluster, "--root", "/", *PAGE) as gateway:
            owner = Visitor(gateway.page, self.owner_key)
            for name, data in (("/small", b"data"), ("/large", os.urandom(2 * MIB))):
                owner.do("PUT", "file", data, path=name)
                self.assertTrue(owner.read(name) == self.cli("cat", name) == data)
            self.assertLessEqual({"small", "large", "s3"}, set(owner.names("/")))
            token = {"Authorization": f"Bearer {self.cluster.invite('reader', 'viewer')}"}
            url = f"http://127.0.0.1:{self.cluster.master.port + 4}/browse?path="

            def links(path):
                return set(fetch("GET", url + path, headers=token).json["file_pages"])

            wait_for("the links", lambda: {gateway.page, self.page} <= links(self.top))
            self.assertEqual({gateway.page, self.page} & links("/small"), {gateway.page})


class Start(unittest.TestCase):

    def test_without_keys_the_page_stays_on_this_machine(self):
        cluster = Cluster(1)
        self.addCleanup(cluster.close)
        cluster.format_and_start()
        for page, reason in (("0.0.0.0:0", "only on loopback"), ("7591", "HOST:PORT"),
                             ("127.0.0.1:7590", "another port")):
            done = subprocess.run([program("gfs-s3"), "--master", cluster.address, "--page", page], text=True,
                                  capture_output=True, timeout=30, env={"HOME": cluster.root})
            self.assertIn(reason, done.stderr)
        with Gateway(None, "--master", cluster.address, *PAGE) as gateway:
            wait_for("the root", lambda: Visitor(gateway.page, ("", "")).ask("GET", "list", path="/s3").status == 200)
            self.assertEqual(fetch("GET", gateway.page, headers={"Host": "rebound.example"}).status, 403)
            for url in (gateway.page, f"{gateway.url}/"):
                self.assertEqual(fetch("GET", f"{url}.gfs-health").body, b"ok\n")
            cluster.master.kill()
            wait_for("status 503", lambda: fetch("GET", f"{gateway.url}/.gfs-health").status == 503)
            cluster.master.start()
            wait_for("status 200", lambda: fetch("GET", f"{gateway.url}/.gfs-health").status == 200)


if __name__ == "__main__":
    unittest.main(verbosity=2)
