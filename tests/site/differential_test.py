"""Every interface agrees with a model, while all of them change the same files and machines go off and on.

Each lane is a thread with its own directory. It changes one file at a time through gfs-cli, Python, fsspec, one of two
mounts or S3, and compares these interfaces, snapshots and both mirrors with the model. A GET that overlaps changes must
return a version from that interval or a prefix of a file that only grows, or fail in a way that clients retry.

An operation is a change or a comparison. The seed determines the operations of each lane, but not their timing.
After a failure, lane-N.log lists the changes.
"""

import argparse
import contextlib
import datetime
import os
import stat
import sys
import time
from concurrent.futures import ThreadPoolExecutor, wait
from random import Random

import site_test  # noqa: F401; first, because it sets the search paths
import gfs
from bare_site import Tally, run_isolated
from differential_clients import (KEEP_SIZE, PUNCH_HOLE, S3, ZERO_RANGE, Cli, Directory, Fsspec, Library, SnapshotS3,
                                  retry)
from differential_model import ModelFile, Version, describe, difference
from gateways import add_access_key, connect, secret_of
from mirror_copies import connect_to_centre
from site_gateways import ADDRESSES
from timeline import TIMEOUT, note

MIB = 1 << 20
CHUNK = 64 * MIB
PACKED_MAX = 256 << 10
SLOW_GET_BYTES = 24 * MIB  # more than the gateway and the sockets buffer
FILES_PER_LANE = 5
OPERATIONS_PER_ROUND = 1000  # of a lane; each round has one snapshot, and ends when the mirrors have caught up

changes, comparisons = Tally("changes"), Tally("comparisons")


def content_or_none(read, path):
    with contextlib.suppress(FileNotFoundError):
        return read(path)
    return None


class Lane:
    def __init__(self, site, gateways, number, options):
        self.number, self.name = number, f"lane-{number}"
        self.directory = f"/site/{self.name}"
        self.random = Random(f"{options.seed} {number}")
        self.done, self.operations = 0, -(-options.operations // options.lanes)
        self.log = (site.logs / f"{self.name}.log").open("w", buffering=1)
        self.files = [ModelFile(f"{self.directory}/file-{index}") for index in range(FILES_PER_LANE)]
        self.unmirrored = []  # all contents since the mirrors were last equal

        local = site.work / self.name
        self.cli = Cli(site.cluster.command(key=site.key), local)
        self.python = Library("Python", gfs.Client(site.cluster.address, key=site.key), local)
        self.mounts = [Directory(f"mount {name}", site.mountpoint(name)) for name in "ab"]
        self.s3, self.snapshot_s3 = S3(gateways["/site"]), SnapshotS3(gateways["/.snapshots"])
        self.with_handles = [self.python, *self.mounts]
        self.native = [self.cli, *self.with_handles]
        self.fsspec = Fsspec(site.cluster.address, site.key)
        self.interfaces = [*self.native, self.fsspec, self.s3]
        self.usb, self.centre = Directory("usb", site.usb.path), Library("centre", connect_to_centre(site), local)
        self.readers, self.running_gets = ThreadPoolExecutor(3), []

        self.python.client.mkdir(self.directory)
        if number % 4 != 3:
            site.administer("setpolicy", self.directory, "--trash", "off")

    def run(self):
        rounds = -(-self.operations // OPERATIONS_PER_ROUND)
        for number in range(rounds):
            self.work_until(self.operations * (number + 0.5) / rounds)
            snapshot = self.create_snapshot(f"{self.name}-{number}")
            frozen = self.contents()
            self.work_until(self.operations * (number + 1) / rounds)
            if (self.number + number) % 8 < 2:
                self.change_during_slow_get(in_place=(self.number + number) % 2 == 0)
            if (self.number + number) % 8 == 2 and self.operations >= OPERATIONS_PER_ROUND // 2:
                self.change_large_log()
            self.compare_tree("snapshot", [*self.native, self.fsspec, self.snapshot_s3], snapshot, frozen)
            self.python.client.remove_snapshot(os.path.basename(snapshot))
            self.count(changes, "remove snapshot", self.python)
            self.compare_tree("read", self.interfaces, self.directory, self.contents())
            self.compare_mirrors()

    def work_until(self, operations):
        while self.done < operations:
            file = self.random.choice(self.files)
            kinds = [self.replace, self.create, self.append] if file.data is None else [
                self.replace, self.replace, self.rewrite, self.patch, self.patch_keeping_mtime, self.write_at,
                self.extend, self.append, self.truncate, self.punch, self.copy, self.copy_range, self.rename,
                self.remove]
            self.random.choice(kinds)(file)
            # Sometimes the next change follows without a read that would refresh a cache.
            for interface in self.random.sample(self.interfaces, self.random.choice([0, 3, 5, 5])):
                self.compare(file if self.random.random() < 0.8 else self.random.choice(self.files), interface)
            if self.random.random() < 0.1:
                self.check_copy_on_disk(file)

    def count(self, tally, kind, interface):
        tally.add(kind, interface.name)
        self.done += 1

    def contents(self):
        return {file.name: file.data for file in self.files if file.data is not None}

    def new_data(self):
        limits, = self.random.choices([(0, 0), (1, 300), (1, 20_000), (PACKED_MAX - 2, PACKED_MAX + 2),
                                       (60_000, 600_000), (MIB, 6 * MIB)], [2, 30, 63, 1.5, 2.5, 1])
        return self.random.randbytes(self.random.randint(*limits))

    # ---- Changes

    @contextlib.contextmanager
    def change(self, kind, interfaces, file, version):
        """Yields the interface for a change. Another thread sends a GET during half of the changes."""
        interface = self.random.choice(interfaces)
        text = f"{kind} {file.path} through {interface.name}, to {describe(version.data)}"
        print(f"{datetime.datetime.now(datetime.UTC):%H:%M:%S.%f} {text}", file=self.log)
        self.unmirrored.append(version.data or b"")
        if self.random.random() < 0.5:
            self.start_get(file, delay=self.random.expovariate(100))
        try:
            with file.changing_to(version):
                yield interface
            while self.running_gets:
                self.count(comparisons, self.running_gets.pop().result(), self.s3)
        except Exception as error:
            error.add_note(f"during: {text}")
            raise
        self.count(changes, kind, interface)

    def write(self, interface, file, mode, data, offset=0):
        """Writes in up to three pieces, and sometimes sends a GET while the file is half written."""
        ends = sorted(self.random.randint(0, len(data)) for _ in range(self.random.randrange(3)))
        print(f"  mode {mode}, {len(data)} bytes at {offset}, divided at {ends}", file=self.log)
        with interface.open(file.path, mode) as handle:
            if offset:
                handle.seek(offset)
            for start, end in zip([0, *ends], [*ends, len(data)]):
                assert handle.write(data[start:end]) == end - start
                if end < len(data) and self.random.random() < 0.5:
                    if self.random.random() < 0.6:
                        interface.sync(handle)
                        print(f"  synced at {end}", file=self.log)
                    # The gateway waits 2 s for the close. Only a few writers keep the file open that long.
                    wait([self.start_get(file)], None if self.random.random() < 0.15 else 0.05)

    def replace(self, file, data=None):
        data = data or self.new_data()
        with self.change("replace", self.interfaces, file, Version(data)) as interface:
            interface.replace(file.path, data)

    def create(self, file):
        data = self.new_data()
        with self.change("create", self.with_handles, file, Version(data, grows_from=0)) as interface:
            self.write(interface, file, "xb", data)

    def rewrite(self, file):
        data = self.random.randbytes(len(file.data)) if self.random.random() < 0.3 else self.new_data()
        with self.change("rewrite", self.with_handles, file, Version(data, None if file.data else 0)) as interface:
            self.write(interface, file, "wb", data)

    def plan_patch(self, file, keep_size=False):
        offset = self.random.randrange(len(file.data) or 1)
        data = self.new_data()[:len(file.data) - offset if keep_size else None]
        result = file.data[:offset] + data + file.data[offset + len(data):]
        return data, offset, Version(result, None if file.data else 0)

    def patch(self, file):
        data, offset, version = self.plan_patch(file)
        with self.change("patch", self.with_handles, file, version) as interface:
            self.write(interface, file, "r+b", data, offset)

    def patch_keeping_mtime(self, file):
        data, offset, version = self.plan_patch(file, keep_size=True)
        with self.change("patch, same size and mtime", self.with_handles, file, version) as interface:
            mtime = interface.mtime(file.path)
            self.write(interface, file, "r+b", data, offset)
            interface.set_mtime(file.path, mtime)

    def write_at(self, file):
        data, offset, version = self.plan_patch(file)
        with self.change("patch by path", [self.python], file, version):
            self.python.client.write(file.path, data, offset)

    def extend(self, file):
        data, size = self.new_data(), len(file.data)
        with self.change("extend", self.with_handles, file, Version(file.data + data, size)) as interface:
            self.write(interface, file, "r+b", data, size)

    def append(self, file):
        old, data = file.data or b"", self.new_data() or b"\n"
        with self.change("append", self.native, file, Version(old + data, len(old), appended=True)) as interface:
            if interface is self.cli:
                interface.append(file.path, data)
            else:
                self.write(interface, file, "ab", data)

    def truncate(self, file):
        size = self.random.choice([0, self.random.randint(0, len(file.data)), len(file.data) + len(self.new_data())])
        with self.change("truncate", self.native, file, Version(file.data[:size].ljust(size, b"\0"))) as interface:
            interface.truncate(file.path, size)

    def punch(self, file, place=None):
        offset, size = place or (self.random.randint(0, len(file.data)),
                                 self.random.choice([1 + len(self.new_data()), self.random.randint(1, MIB)]))
        mode = self.random.choice([PUNCH_HOLE | KEEP_SIZE, ZERO_RANGE | KEEP_SIZE, ZERO_RANGE])
        zeros = bytes(min(size, len(file.data) - offset) if mode & KEEP_SIZE else size)
        version = Version(file.data[:offset] + zeros + file.data[offset + size:])
        with self.change("punch", self.mounts, file, version) as mount:
            print(f"  mode {mode}, {size} bytes at {offset}", file=self.log)
            mount.fallocate(file.path, mode, offset, size)

    def copy_range(self, source, whole=False):
        target = self.choose_target(source)
        old, start, offset = b"", 0, 0
        if target.data is not None and (whole or self.random.random() < 0.3):
            self.remove(target)  # only a new file can share chunks
        if target.data and not whole and self.random.random() < 0.4:
            old = target.data
            start, offset = self.random.randint(0, len(source.data)), self.random.randint(0, len(old))
        data = source.data[start:]
        version = Version(old[:offset] + data + old[offset + len(data):], None if target.data else 0)
        with self.change("copy_file_range", self.mounts, target, version) as mount:
            print(f"  from {start} of {source.path} to {offset}", file=self.log)
            mount.copy_range(source.path, target.path, "r+b" if old else "wb", start, offset)
        return target

    def change_large_log(self):
        """The log gets a gap at the end of its first chunk. Its copy has none, and can share both chunks."""
        def compare_everywhere(file):
            for interface in self.interfaces:
                self.compare(file, interface)

        log = self.random.choice(self.files)
        self.replace(log, b"start")
        for _ in range(5):
            before_gap, data = len(log.data), self.random.randbytes(CHUNK // 5 + MIB)
            with self.change("append", [self.cli], log, Version(log.data + data, len(log.data), appended=True)):
                self.cli.append(log.path, data)
        assert self.python.client.chunks(log.path)[1].offset < CHUNK, f"{log.path} has no gap"
        compare_everywhere(log)
        self.punch(log, (before_gap - 100, MIB))
        compare_everywhere(log)
        copy = self.copy_range(log, whole=True)
        second = self.copy_range(copy, whole=True)
        self.punch(copy, (CHUNK - 100, MIB))
        compare_everywhere(copy)
        compare_everywhere(second)
        for file in (log, copy, second):
            self.replace(file)

    def choose_target(self, source):
        return self.random.choice([file for file in self.files if file is not source])

    def copy(self, source):
        target = self.choose_target(source)
        with self.change("copy", [self.cli, self.python, self.s3], target, Version(source.data)) as interface:
            print(f"  from {source.path}", file=self.log)
            interface.copy(source.path, target.path)

    def rename(self, source):
        target = self.choose_target(source)
        with self.change("rename", self.native, target, Version(source.data)) as interface:
            print(f"  from {source.path}", file=self.log)
            with source.changing_to(Version(None)):
                interface.rename(source.path, target.path)

    def remove(self, file):
        with self.change("remove", self.interfaces, file, Version(None)) as interface:
            interface.remove(file.path)

    def create_snapshot(self, name):
        def attempt():
            try:
                self.python.client.create_snapshot(self.directory, name)
            except gfs.Error as error:
                if error.code != "unavailable":  # the documented result if a primary is off
                    raise
                return None
            return f"/.snapshots/{name}"

        print(f"snapshot {name}", file=self.log)
        self.count(changes, "create snapshot", self.python)
        return retry(f"the snapshot {name}", attempt, TIMEOUT)

    # ---- Comparisons

    def start_get(self, file, delay=0):
        def get():
            time.sleep(delay)
            with file.observed() as versions:
                reply = self.s3.get(file.path)
            return f"racing: {file.judge(reply, versions)}"

        self.running_gets.append(self.readers.submit(get))
        return self.running_gets[-1]

    def change_during_slow_get(self, in_place):
        """A rewrite may cut a running GET, but a replacement or a removal may not."""
        file, old = self.random.choice(self.files), self.random.randbytes(SLOW_GET_BYTES)

        def interfere():
            if not in_place:
                return self.random.choice([self.replace, self.remove])(file)
            with self.change("patch", self.with_handles, file, Version(old[::-1])) as interface:
                self.write(interface, file, "r+b", old[::-1])

        self.replace(file, old)
        self.compare(file, self.s3)
        reply = self.s3.get(file.path, interfere)
        assert file.data != old, f"GET did not serve the closed file {file.path}"
        assert reply or in_place, f"replacing or removing {file.path} broke a running GET"
        self.count(comparisons, f"slow: {file.judge(reply, [Version(old)])}", self.s3)
        self.replace(file)

    def compare(self, file, interface):
        kind = self.random.choice(["read", "download"]) if interface in (self.cli, self.python) else "read"
        if interface is self.s3:
            file.judge(self.s3.get_closed(file.path), [Version(file.data)])
        else:
            found = content_or_none(getattr(interface, kind), file.path)
            assert found == file.data, f"{kind} {file.path} through {interface.name}: {difference(found, file.data)}"
        self.count(comparisons, kind, interface)

    @staticmethod
    def first_difference(interface, directory, contents):
        if (names := sorted(content_or_none(interface.names, directory) or [])) != sorted(contents):
            return f"{interface.name} lists {names} in {directory} instead of {sorted(contents)}"
        for name, data in contents.items():
            if (found := content_or_none(interface.read, f"{directory}/{name}")) != data:
                return f"{directory}/{name} through {interface.name}: {difference(found, data)}"
        return None

    def compare_tree(self, kind, interfaces, directory, contents, seconds=0):
        for interface in interfaces:
            deadline = time.monotonic() + seconds
            while text := self.first_difference(interface, directory, contents):
                assert time.monotonic() < deadline, text
                time.sleep(0.2)
            self.count(comparisons, "list", interface)
            for _ in contents:
                self.count(comparisons, kind, interface)

    def compare_mirrors(self):
        self.compare_tree("mirror", [self.usb, self.centre], self.directory, self.contents(), TIMEOUT)
        self.unmirrored = list(self.contents().values())

    def check_copy_on_disk(self, file):
        """A mirror that is behind may have an old version or the start of a log, but no mix of versions."""
        with contextlib.suppress(FileNotFoundError), self.usb.open(file.path, "rb") as copy:
            marked_incomplete = os.fstat(copy.fileno()).st_mode & stat.S_ISVTX
            found = copy.read()
            assert marked_incomplete or any(data.startswith(found) for data in self.unmirrored), \
                f"the mirror's copy of {file.path} has {describe(found)}, which the source never had"
            comparisons.add("mirror, while behind", self.usb.name)  # not in `done`, because it depends on timing


def add_gateway(site, root, address):
    name = f"gateway-{root.strip('/.')}"
    credentials = add_access_key(site.cluster, name, "--root", root, *([] if root == "/site" else ["--read-only"]))
    command = ["gfs-s3", "--root", root, "--secret", secret_of(site.cluster), "--listen", address]
    site.gateways.append(site.add_service(name, command, site.key))
    return connect(f"http://{address}", credentials, signature_version="s3v4")


def switch_machines(site, random, operations):
    """Turns one machine at a time off and on until the lanes have finished, and returns how often."""
    def wait_for_progress():
        goal = changes.total + min(50, operations // 40)
        site.wait_for("more changes", lambda: changes.total >= goal or site.threads_have_finished(), 2 * TIMEOUT)

    outages = 0
    wait_for_progress()
    while not site.threads_have_finished():
        machine = random.choice(site.machines) if outages % 2 else site.leading_machine()
        turn_off = random.choice([machine.shut_down, machine.lose_power]) if outages else machine.lose_power
        note(f"{machine.name}: {turn_off.__name__} after {changes.total + comparisons.total} operations")
        turn_off()
        wait_for_progress()
        if outages % 3 == 2:
            site.eventually(site.threads_have_finished, 15)  # it is declared lost after 10 s
        machine.start()
        outages += 1
        if not site.eventually(site.threads_have_finished, random.uniform(15, 25)):
            site.wait_for_redundancy()
    return outages


def run(site, options):
    site.administer("mkdir", "/site")
    site.administer("snapshot", "create", "/site", "empty")  # creates the root of the second gateway
    for name in "ab":
        site.add_mount(name, "/")
    gateways = {root: add_gateway(site, root, address) for root, address in zip(("/site", "/.snapshots"), ADDRESSES)}
    site.add_mirrors("--max-delete", "1000000")
    site.start_clients()
    lanes = [Lane(site, gateways, number, options) for number in range(options.lanes)]
    start = time.monotonic()
    for lane in lanes:
        site.start_thread(lane.run)
    outages = switch_machines(site, Random(options.seed), options.operations)
    assert outages, "the lanes finished before a machine went off; use more operations"
    print(changes, comparisons, sep="\n")
    print(f"passed: seed {options.seed}, {changes.total + comparisons.total} operations and {outages} outages "
          f"in {time.monotonic() - start:.0f} s")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=Random().randrange(10**6), help="chooses operations and faults")
    parser.add_argument("--operations", type=int, default=1000, help="the minimum number of changes and comparisons")
    parser.add_argument("--lanes", type=int, default=12, help="the number of concurrent directories")
    options = parser.parse_args()
    return run_isolated(run, options, 500 + options.operations / 30)


if __name__ == "__main__":
    sys.exit(main())
