"""Requests of every kind that changes something, which name the paths, inodes, chunks and packs of a snapshot."""

import itertools
import os
import re
import sys
from collections import Counter, defaultdict
from pathlib import Path

import zmq
from zmq.utils import z85

from harness import SLOW, SOURCE, wait_for

sys.path += [f"{SOURCE}/examples/python", f"{SOURCE}/tests/compat"]
from gfs_client import Client, GfsError, wire  # noqa: E402
from gfs_client.checksum import digest, pieces  # noqa: E402
from sources import Sources  # noqa: E402

SOURCES = Sources(Path(SOURCE, "bus/messages"))
FIELDS = {one.kind: set(one.fields) for one in SOURCES.structs if one.kind}
FILE, DIRECTORY = 1, 2
DATA_MESSAGE = 4
NOT_LEADER = wire.name_of(44)
JUNK = b"damaged!"
CRCS = pieces(0, JUNK)
ATTRIBUTES = {"mode": 0o777, "uid": 66, "gid": 66, "mtime_ms": 1000, "written_ms": 1000}
SCRATCH = "/scratch"


def kinds_by_sender():
    """Divides the kinds of messages into those for readers, those for writers, and those for other roles."""
    readers, writers, others = set(), set(), set()
    for source in SOURCES.files:
        for kind, body in re.findall(r'string_view kind = "(.*?)";(.*?)^};', source.text, re.S | re.M):
            senders = re.search(r"senders = (.*?);", body, re.S)[1]
            if "for_admins" in body or not re.search("Client|kWriters|kEverybody", senders):
                others.add(kind)
            else:
                (readers if re.search("kAnyClient|kReader|kEverybody", senders) else writers).add(kind)
    assert readers | writers | others == set(FIELDS)
    return readers, writers, others


class RawClient(Client):
    """The client of the examples, which also follows the leader and counts the results of its attempts."""

    def __init__(self, cluster, key):
        super().__init__(cluster.leader().address, 30 * SLOW, key)
        self.daemons = cluster
        self.results = defaultdict(Counter)  # by kind and code
        self.stat("/")

    def ask(self, kind, body, request=None, seconds=20 * SLOW):
        def reply():
            try:
                return [Client.ask(self, kind, body, request, seconds)]
            except GfsError as error:
                if error.code != NOT_LEADER:
                    raise
                self.master = self.daemons.leader().address

        return wait_for("a reply of the leader", reply)[0]

    def new_request(self):
        return [self.id, next(self.sequences)]

    def attempt(self, kind, body, address=None, payload=b"", request=None):
        """Sends a request to the leader or to `address`. Returns the reply, or None if the request was refused."""
        assert set(body) <= FIELDS[kind], f"{kind} has no fields {set(body) - FIELDS[kind]}"
        request = request or self.new_request()
        try:
            if address:
                reply = self.call(address, kind, body, payload, request, 20 * SLOW)[0]
            else:
                reply = self.ask(kind, body, request)
        except GfsError as error:
            self.results[kind][error.code] += 1
            return None
        self.results[kind]["ok"] += 1
        return reply

    def tree(self, top):
        """Returns the FileInfo of everything at and below `top`, by relative path."""
        page = self.ask("master.list_tree", {"path": top})
        assert not page["next"]
        return {"": self.stat(top)} | {one["info"]["path"]: one["info"] for one in page["entries"]}

    def layouts(self, inode):
        return self.ask("master.locate_for_read", {"inode": inode, "packs": True})["layout"]


class ChangingRequests:
    """`cases` has the bodies of the requests for each kind, or a function that sends them."""

    def __init__(self, client, name):
        self.client, self.name, self.top = client, name, f"/.snapshots/{name}"
        self.numbers = itertools.count(1)
        self.mount = next(client.sequences)
        self.scratch = client.make_directory(f"{SCRATCH}/{self.mount}")
        tree = client.tree(self.top)
        self.entries = {f"{self.top}/{path}".rstrip("/"): info for path, info in tree.items()}
        self.entries["/.snapshots"] = client.stat("/.snapshots")
        self.files = [info["inode"] for info in tree.values() if info["type"] == FILE]
        self.first_layouts = self.layouts()
        self.packs = {client.ask("master.find_chunk", {"handle": one["handle"]})["inode"]
                      for one in self.first_layouts if one["packed"]} - {0}
        self.packs.add(client.ask("master.open_pack", {"path": self.unused_path()})["pack"])
        self.inodes = [info["inode"] for info in self.entries.values()] + sorted(self.packs)
        self.paths = [*self.entries, f"{self.top}/new"]
        self.cases = self.chunk_cases() | self.file_cases() | self.policy_cases() | self.session_cases()

    def send(self, kind):
        if callable(self.cases[kind]):
            return self.cases[kind](kind)
        for body in self.cases[kind]:
            self.client.attempt(kind, body)

    def send_as_other_role(self, kind):
        """Sends a message for admins or servers to all daemons."""
        chunk = self.first_layouts[0]
        known = {"name": self.name, "inode": self.files[0], "handle": chunk["handle"], "version": chunk["version"]}
        for daemon in self.client.daemons.daemons:
            self.client.attempt(kind, {field: known[field] for field in FIELDS[kind] & set(known)}, daemon.address)

    def chunk_cases(self):
        kinds = ("chunk.reserve", "chunk.write", "chunk.write_batch", "chunk.push", "chunk.append", "chunk.add_to_pack",
                 "chunk.sync")
        return {"master.make_readable": self.by_inode(), **dict.fromkeys(kinds, self.send_to_chunks)}

    def file_cases(self):
        replacing = {"replace": True, "attributes": ATTRIBUTES}
        objects = [{"top": top, "key": path[len(top):].lstrip("/")}
                   for path in self.paths for top in ("/", str(Path(path).parent))]
        contents = ({"content": 1}, {"content": 4, "source": f"{self.top}/film"}, {"content": 5})
        return {
            "master.store_file": itertools.chain(
                ({"path": path, **self.packed_junk(), **replacing} for path in self.paths),
                ({**body, **self.packed_junk()} for body in self.with_new_name("inode", **replacing)),
                self.with_new_name("pack", size=1)),
            "master.locate_for_write": self.locate_and_write,
            "master.locate_for_append": self.locate_and_write,
            "master.create": self.by_path(),
            "master.make_directory": self.by_path(parents=True),
            "master.make_link": self.by_path(target="elsewhere", **replacing),
            "master.begin_file": self.by_path(keep_ms=1000),
            "master.finish_file": itertools.chain(
                ({"inode": self.begun_file(), "path": path, **replacing} for path in self.paths),
                self.with_new_name("inode", size=1, **replacing)),
            "master.finish_pack": [
                {"inode": inode, "files": [{"path": path, "size": 1, **replacing}]}
                for inode in self.inodes for path in (f"{self.top}/film", self.unused_path())],
            "master.open_pack": self.by_path() + [{"file": inode, "failed": inode} for inode in self.inodes],
            "master.commit_file": [{**body, "description": "object"} for body in (
                *({**one, **content} for one in objects for content in contents),
                *({"top": path, "content": 6} for path in self.paths),
                *({"top": "/", "key": self.unused_path()[1:], "content": content, "inode": inode, "size": 1}
                  for inode in self.inodes for content in (2, 3)))],
            "master.set_attributes": self.by_path(attributes=ATTRIBUTES),
            "master.set_size": self.by_inode(size=1 << 24, has_from=True, complete=True),
            "master.truncate": self.by_path(size=1),
            "master.truncate_inode": self.by_inode(size=1) + self.by_inode(size=1, nameless=True),
            "master.share_chunks": [{"source": source, "target": target, "size": 64 << 20}
                                    for source, target in itertools.permutations(self.files[:8], 2)],
            "master.claim_file": self.by_inode(writer=1, **{"from": 0}),
            "master.drop_file": self.by_inode(),
            "master.rename": itertools.chain(
                ({"source": path, "target": self.unused_path()} for path in self.paths),
                ({"source": self.new_file(), "target": path, "replace": True} for path in self.paths)),
            "master.remove": self.by_path(recursive=True) + self.by_path(recursive=True, now=True),
            "master.remove_file": [{**one, "target": target} for one in objects for target in (1, 2, 3, 4)],
            "master.restore_trash": itertools.chain(
                self.with_new_name("item"),
                ({"item": self.client.remove(self.new_file())["item"], "path": path} for path in self.paths)),
            "master.purge_trash": [{"items": self.inodes}],
        }

    def policy_cases(self):
        schedules = self.client.ask("master.list_snapshot_schedules", {})["schedules"]
        return {
            "master.set_policy": self.by_path(ack=2),
            "master.set_replicas": self.by_path(replicas=1),
            "master.set_directory_policy": self.by_path(policy={"replicas": 1, "trash_ms": 0, "quota_files": 1}),
            "master.set_retention": self.by_path(age_ms=1000, bytes=1),
            "master.set_expiry": self.by_path(age_ms=1000, bytes=1),
            "master.set_expected": self.by_path(every_ms=60_000),
            "master.check_fit": self.by_path(bytes=1 << 30),
            "master.create_snapshot": [{"source": SCRATCH, "target": target} for target in (self.name, *self.paths)],
            "master.remove_snapshot": self.remove_snapshots,
            "master.set_snapshot_schedule": [
                {"path": path, "every_ms": every, "keep": keep} for one in schedules
                for path in (one["path"], one["path"] + "/")
                for every, keep in ((one["every_ms"], 1), (one["every_ms"], 0), (0, 0))],
        }

    def session_cases(self):
        member = {"group": "other", "member": self.client.id}
        session = {"mount": self.mount, "term": 1}
        return {
            "group.take": self.by_inode(**member),
            "group.take_files": self.by_inode(count=1, **member),
            "group.retry": self.by_inode(group="other"),
            "group.wait": self.by_inode(**member),
            "group.report": self.by_inode(**member),
            "group.remove": self.by_inode(group="other"),
            "cursor.set": [{"name": self.name, "from": 1, "path": self.top}],
            "cursor.report": [{"name": self.name, "path": self.top}],
            "cursor.remove": [{"name": self.name}],
            "mount.open": [{"mount": self.mount, "path": self.top}],
            "mount.apply": ({**session, "number": next(self.numbers), "steps": steps} for steps in self.mount_steps()),
            "mount.await_lock": self.by_inode(mount=self.mount, lock={"exclusive": True}),
            "mount.wait": [session],
            "mount.close": [{"mount": self.mount}],
            "master.report_gateway": [{"address": "gateway", "root": self.top}],
            "master.close_client": self.close_client,
            "key.renew": [{"key": z85.decode(zmq.curve_keypair()[0])}],
        }

    def mount_steps(self):
        """Yields a batch with each kind of step for each inode."""
        declared = re.search(r"struct MountStep \{(.*?)\};", "".join(one.text for one in SOURCES.files), re.S)[1]
        kinds = {name: int(number) for name, number in re.findall(r"(\w+) = (\d+)", declared)}
        paths = {info["inode"]: path for path, info in self.entries.items()}
        exchange, written = 8, 128
        for inode in self.inodes:
            path = paths.get(inode, self.top)
            entry, own, unused = map(self.entry_of, (path, self.new_file(), self.unused_path()))
            inside = {"directory": inode, "name": "new"}
            record = self.client.ask("mount.look", {"path": path})["record"]
            base = {f"base_{field}": record[field] for field in ("pack", "offset", "size")}
            steps = {
                "create": [{"entry": inside, "attributes": ATTRIBUTES}],
                "link": [{"entry": unused}, {"entry": inside, "inode": self.client.stat(self.new_file())["inode"]}],
                "set": [{"attributes": ATTRIBUTES}, {"flags": written, "size": 1 << 24}],
                "store": [self.packed_junk() | base],
                "keep": [{}],
                "claim": [{}],
                "lock": [{"locks": [{"exclusive": True}]}],
                "xattr": [{"entry": {"name": "user.note"}, "target": "damaged"}],
                "rename": [{"entry": entry, "to": unused}, {"entry": own, "to": entry, "flags": exchange},
                           {"entry": own, "to": entry}, {"entry": own, "to": inside}],
                "remove": [{"entry": entry, "type": FILE}, {"entry": entry, "type": DIRECTORY}],
            }
            assert set(steps) == set(kinds), "each kind of MountStep needs a case"
            yield [{"kind": kinds[name], "inode": inode, "time_ns": 1, **one} for name in steps for one in steps[name]]

    def close_client(self, kind):
        self.client.attempt(kind, {"client": self.client.id})
        self.client.id = os.urandom(16)

    def remove_snapshots(self, kind):
        for snapshot in self.client.ask("master.list_snapshots", {})["snapshots"]:
            self.client.attempt(kind, {"name": snapshot["name"]})

    def locate_and_write(self, kind):
        for body in self.by_inode():
            if reply := self.client.attempt(kind, body):
                for change in ("chunk.write", "chunk.append"):
                    self.send_to_members(change, reply.get("layout", reply))

    def send_to_chunks(self, kind):
        for layout in self.first_layouts + [one for one in self.layouts() if one not in self.first_layouts]:
            self.send_to_members(kind, layout)

    def send_to_members(self, kind, layout):
        offset = layout["offset"] + {"chunk.push": 1, "chunk.write_batch": 2}.get(kind, 0)  # each has its own effect
        crcs = pieces(offset, JUNK)
        write = {"offset": offset, "size": len(JUNK), "digest": digest(crcs), "sync": True}
        now_ms = self.client.ask("master.list_trash", {"limit": 1})["now_ms"]
        fields = {"chunk.reserve": {"size": len(JUNK)},
                  "chunk.write": {**write, "crcs": crcs},
                  "chunk.write_batch": {"sync": True},
                  "chunk.push": write,
                  "chunk.append": {"sizes": [len(JUNK)], "digest": digest(CRCS), "crcs": CRCS, "asked_ms": now_ms},
                  "chunk.add_to_pack": {"crcs": CRCS},
                  "chunk.sync": {}}[kind]
        body = {"handle": layout["handle"], "version": layout["version"], **fields}
        request = self.client.new_request()
        if kind == "chunk.write_batch":
            body["writes"] = [{"sequence": request[1], "offset": offset, "size": len(JUNK), "crcs": crcs}]
        if kind == "chunk.push":
            self.push(layout, {"id": request, "handle": layout["handle"], "offset": offset, "crcs": crcs})
            kind = "chunk.write"
        for member in layout["members"]:
            self.client.attempt(kind, body, member["control"], JUNK if {"crcs", "writes"} & set(body) else b"", request)
            if kind == "chunk.write":
                self.client.attempt(kind, {**body, "punch": True}, member["control"])

    def push(self, layout, body):
        first, *others = layout["members"]
        envelope = {"v": wire.VERSION, "cluster": self.client.cluster, "type": DATA_MESSAGE, "role": wire.CLIENT,
                    "kind": "chunk.push"}
        with zmq.Context() as context, context.socket(zmq.PUSH) as socket:
            socket.linger = 10_000 * SLOW
            self.client.keys.prepare(socket, first["control"])
            socket.connect(first["data"])
            chain = [member["data"] for member in others]
            socket.send_multipart([wire.pack(envelope), wire.pack({**body, "chain": chain}), JUNK])
        self.client.results["chunk.push"]["ok"] += 1

    def packed_junk(self):
        """Adds bytes to an open pack, and returns the fields that name them."""
        ask = {"path": self.unused_path()}

        def added():
            pack = self.client.ask("master.open_pack", ask)
            layout, ask["failed"] = pack["layout"], pack["pack"]
            primary = next(one for one in layout["members"] if one["server"] == layout["primary"])
            body = {"handle": layout["handle"], "version": layout["version"], "crcs": CRCS}
            reply = self.client.attempt("chunk.add_to_pack", body, primary["control"], JUNK)
            return reply and {"pack": pack["pack"], "offset": reply["offset"], "size": len(JUNK)}

        return wait_for("a pack that takes bytes", added)

    def layouts(self):
        return [layout for inode in self.files for layout in self.client.layouts(inode)]

    def by_path(self, **fields):
        return [{"path": path, **fields} for path in self.paths]

    def by_inode(self, **fields):
        return [{"inode": inode, **fields} for inode in self.inodes]

    def with_new_name(self, field, **fields):
        return [{field: inode, "path": self.unused_path(), **fields} for inode in self.inodes]

    def entry_of(self, path):
        return {"directory": self.client.stat(str(Path(path).parent))["inode"], "name": Path(path).name}

    def unused_path(self):
        return f"{self.scratch['path']}/{next(self.numbers)}"

    def new_file(self):
        return self.client.create(self.unused_path())["path"]

    def begun_file(self):
        return self.client.change("master.begin_file", {"path": self.unused_path()})["inode"]
