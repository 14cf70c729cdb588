"""Real vsftpd, OpenSSH and Samba servers receive files on a mount, and two consumer groups process each of them.

Uploads stall, break, resume and repeat, and the leader's machine loses power. One group has --remove. The test checks:

* The last result of each group for a path is the file's final content.
* Each result is a content with which the file was closed. A broken upload is one, but a stalled upload is not.
* Every file is removed, and only after both groups have processed it. The trash shows the removed contents.
"""

import argparse
import contextlib
import sys
import time
from collections import defaultdict, deque
from pathlib import Path
from random import Random

import site_test  # noqa: F401; first, because it sets the search paths
from bare_site import Tally, run_isolated
from differential_model import describe, difference
from harness import wait_for
from interfaces import connect
from timeline import TIMEOUT, note, require_none, some_of
from upload_servers import Interruption, start_servers

INBOX = "/inbox"
SETTLE = 2  # seconds
CLIENTS = 18
SCENARIOS = ("plain", "stalled", "resumed", "repeated", "restarted", "empty_first", "stalled_repeat", "plain")


class Group:
    """Two workers that keep a copy of each input. Their jobs take some time, so that uploads overlap them."""

    def __init__(self, site, name, job_seconds, *options):
        self.name = name
        self.results = defaultdict(list)  # the files with the copies, by path and in order
        copies, journal = site.work / name, site.logs / f"{name}.results"
        copies.mkdir()
        journal.touch()
        self.journal = journal.open()
        job = f'copy=$(mktemp -p {copies}) && cat >$copy && sleep {job_seconds} && echo "$GFS_PATH $copy" >>{journal}'
        for number in (1, 2):
            site.add_service(f"worker-{name}-{number}", [
                "gfs-cli", "consume", INBOX, "--group", name, "--settle", f"{SETTLE}s", "--stdin", "--jobs", "4",
                *options, "--exec", job], site.key)
        self.unfinished_line = ""

    def refresh(self):
        *lines, self.unfinished_line = (self.unfinished_line + self.journal.read()).split("\n")
        for path, copy in map(str.split, lines):
            self.results[path].append(Path(copy))

    def processed(self, path):
        return [copy.read_bytes() for copy in self.results.get(path, [])]


class Upload:
    """The history of one file. Each of SCENARIOS is a method."""

    def __init__(self, server, scenario, number, seed):
        if scenario == "resumed" and not server.can_resume:
            scenario = "restarted"
        self.server, self.scenario, self.name = server, scenario, f"{number}-{scenario}.jpg"
        self.path = f"{INBOX}/{server.name}/{self.name}"
        self.random = Random(f"{seed} {number}")
        smallest = 1 if scenario in ("plain", "repeated", "empty_first") else 200_000
        spread, = self.random.choices([30_000, 400_000, 4_000_000], [60, 37, 3])
        self.final = self.random.randbytes(smallest + self.random.randrange(spread))
        self.closed = [self.final]  # the contents that may be jobs
        self.broken_at = None  # the most bytes that a broken upload has delivered

    def plain(self):
        self.server.upload(self.name, self.final)

    def stalled(self):
        self.send_interrupted(self.random.uniform(SETTLE + 1, SETTLE + 3), breaks=False)

    def resumed(self):
        self.send_broken()
        self.server.upload(self.name, self.final, resume=True)

    def restarted(self):
        self.send_broken()
        self.plain()

    def repeated(self):
        self.send_earlier(self.random.randbytes(len(self.final) + self.random.choice([0, 0, -1, 5000])))
        self.plain()

    def empty_first(self):
        self.send_earlier(b"")
        self.plain()

    def stalled_repeat(self):
        self.send_earlier(self.random.randbytes(len(self.final)))
        self.stalled()

    def send_earlier(self, data):
        self.closed.append(data)
        self.server.upload(self.name, data)
        self.pause()

    def send_broken(self):
        self.broken_at = self.send_interrupted(0.2, breaks=True)
        wait_for(f"the server to close {self.path}", lambda: not self.server.has_open(self.name), TIMEOUT)
        self.pause()

    def send_interrupted(self, seconds, breaks):
        def stall():
            wait_for(f"the server to open {self.path}", lambda: self.server.has_open(self.name), TIMEOUT)
            time.sleep(seconds)

        # After 10,000 bytes, SSH and SMB have opened the file but have written nothing.
        position = 10_000 if self.random.random() < 0.2 else self.random.randrange(80_000, len(self.final))
        self.server.upload(self.name, self.final, interruption=Interruption(position, stall, breaks))
        return position

    def pause(self):
        """The next upload begins before the file has settled, during its jobs, or after its removal."""
        time.sleep(self.random.uniform(0, SETTLE) if self.random.random() < 0.3 else
                   self.random.uniform(SETTLE, SETTLE + 2))

    def is_broken_upload(self, data):
        return self.broken_at is not None and len(data) <= self.broken_at and self.final.startswith(data)

    def resumed_into_new_file(self, results):
        """FTP and SFTP query the size and open the file in two requests. If the broken upload is processed and removed
        between them, the server stores only the rest. No file system can prevent that."""
        if self.scenario != "resumed" or len(results) < 2 or not self.is_broken_upload(results[0]):
            return False
        rest = self.final[len(results[0]):]
        return rest != self.final and results[-1] in (rest, rest.rjust(len(self.final), b"\0"))

    def violations(self, group):
        """Checks a file that has been removed after its last upload."""
        results = group.processed(self.path)
        if results[-1:] != [self.final]:
            yield (f"{self.path} was removed, but {group.name} has processed {list(map(describe, results))}, "
                   f"and the final content has {describe(self.final)}")
        for data in results:
            if data not in self.closed and not self.is_broken_upload(data):
                yield f"{group.name} got an unfinished or mixed {self.path}: {difference(data, self.final)}"


class Reception:
    def __init__(self, site, options):
        self.site, self.client = site, connect(site)
        site.administer("mkdir", INBOX)
        site.administer("setpolicy", INBOX, "--trash", "1d")
        mount = site.add_mount("inbox", INBOX)
        # The group that removes is faster, so the removal has to wait for the other group.
        self.groups = [Group(site, "remover", 0.1, "--remove"), Group(site, "indexer", 0.5)]
        site.start_clients()
        site.wait_for("both groups", lambda: len(self.client.groups()) == 2)
        servers = start_servers(site, mount)
        self.uploads = [Upload(servers[number % 3], SCENARIOS[number // 3 % len(SCENARIOS)], number, options.seed)
                        for number in range(options.files)]
        self.unsent, self.unremoved = deque(self.uploads), []
        self.sent = Tally("files")

    def send_files(self):
        while upload := self.next_upload():
            try:
                getattr(upload, upload.scenario)()
            except Exception as error:
                error.add_note(f"during the upload of {upload.path}")
                raise
            self.unremoved.append(upload)
            self.sent.add(upload.scenario, upload.server.name)

    def next_upload(self):
        with contextlib.suppress(IndexError):
            return self.unsent.popleft()
        return None

    def check_removed_files(self):
        """Returns whether every uploaded file is gone. The results must exist as soon as a file is missing."""
        removed = [upload for upload in list(self.unremoved) if not self.client.exists(upload.path)]
        for group in self.groups:
            group.refresh()
        for upload in removed:
            if all(upload.resumed_into_new_file(group.processed(upload.path)) for group in self.groups):
                note(f"{upload.path} was removed between the client's size query and its open, and is sent again")
                upload.closed.append(self.groups[0].processed(upload.path)[-1])
                upload.scenario = "restarted"
                upload.plain()
                continue
            require_none(text for group in self.groups for text in upload.violations(group))
            self.unremoved.remove(upload)
        return not self.unremoved

    def wait_until_sent(self, share):
        def progressed():
            self.check_removed_files()
            return self.sent.total > before

        while (before := self.sent.total) < share * len(self.uploads):
            self.site.wait_for("another upload", progressed, 2 * TIMEOUT)

    def check_trash(self):
        """Returns the number of removals, which include those of broken and earlier uploads."""
        items = self.site.cluster.json("trash", "ls", INBOX)
        different = {item["path"] for item in items} ^ {upload.path for upload in self.uploads}
        assert not different, f"the trash and the uploads differ in {some_of(different)}"
        self.client.mkdir("/removed")
        script = "".join(f"trash restore {item['item']} /removed/{number}\n" for number, item in enumerate(items))
        self.site.cluster.cli(stdin=script.encode())
        for number, item in enumerate(items):
            data = self.client.read(f"/removed/{number}")
            require_none(f"{item['path']} was removed with {describe(data)}, which {group.name} has not processed"
                         for group in self.groups if data not in group.processed(item["path"]))
        return len(items)


def run(site, options):
    reception, start = Reception(site, options), time.monotonic()
    for _ in range(CLIENTS):
        site.start_thread(reception.send_files)
    reception.wait_until_sent(1 / 3)
    machine = site.leading_machine()
    note(f"the leader's machine {machine.name} loses power after {reception.sent.total} files")
    machine.lose_power()
    reception.wait_until_sent(2 / 3)
    note(f"{machine.name} starts after {reception.sent.total} files")
    machine.start()
    reception.wait_until_sent(1)
    assert site.eventually(reception.check_removed_files), \
        f"files remain: {some_of(one.path for one in reception.unremoved)}\n{site.administer('--json', 'group', 'ls')}"
    removals = reception.check_trash()
    print(reception.sent)
    for group in reception.groups:
        group.refresh()
        require_none(text for upload in reception.uploads for text in upload.violations(group))
        print(f"{group.name}: {sum(map(len, group.results.values()))} results")
    print(f"passed: seed {options.seed}, {options.files} files and {removals} removals "
          f"in {time.monotonic() - start:.0f} s")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=Random().randrange(10**6), help="chooses contents and pauses")
    parser.add_argument("--files", type=int, default=1000, help="24 files are enough for all scenarios")
    options = parser.parse_args()
    return run_isolated(run, options, 600 + options.files)


if __name__ == "__main__":
    sys.exit(main())
