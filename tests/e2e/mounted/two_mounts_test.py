"""Programs on two mounts take turns on files that stay open, so each kernel has a size that is out of date."""

import fcntl
import mmap
import os
import sys
from contextlib import contextmanager
from pathlib import Path
from random import Random

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main, wait_for  # noqa: E402


@contextmanager
def locked(descriptor):
    fcntl.flock(descriptor, fcntl.LOCK_EX)
    yield
    fcntl.flock(descriptor, fcntl.LOCK_UN)


class TwoMounts(ClusterTest):
    masters = 1

    def setUp(self):
        super().setUp()
        self.tops = [self.enterContext(mounts.Mount(self.cluster)).path for _ in range(2)]

    def open_on_both(self, name):
        return [self.enterContext(open(os.open(f"{top}/{name}", os.O_RDWR | os.O_CREAT))).fileno() for top in self.tops]

    def take_turns(self, files, locks):
        random, expected = Random(1), b""
        for turn in range(60):
            file = files[turn % 2]
            with locked(locks[turn % 2]):
                self.assertEqual(os.lseek(file, 0, os.SEEK_END), len(expected), turn)
                record = random.randbytes(random.choice((4, 5000)))
                os.write(file, record)
                expected += record
                if random.random() < 0.2:
                    expected = expected[:len(expected) // 3]
                    os.ftruncate(file, len(expected))
                self.assertEqual(os.pread(file, 1 << 20, 0), expected, turn)

    def test_each_holder_of_a_lock_finds_the_end(self):
        files = self.open_on_both("locked")
        self.take_turns(files, files)
        self.take_turns(self.open_on_both("protected"), self.open_on_both("lock"))

    def test_calls_that_do_not_ask_for_the_size_see_growth(self):
        content = b"a" * 100 + b"b" * 9000

        def write_at_the_end(file):
            os.pread(file, 10, 0)
            os.pwrite(file, b"c", len(content))
            return os.pread(file, len(content), 0)

        def send(file):
            with open(f"{self.work}/copy", "w+b") as copy:
                return os.pread(copy.fileno(), os.sendfile(copy.fileno(), file, 0, 1 << 20), 0)

        def map_it(file):
            with mmap.mmap(file, 0) as mapped:
                return mapped[:]

        for read in write_at_the_end, send, map_it:
            first, second = self.open_on_both(read.__name__)
            with locked(first):
                os.write(first, content[:100])
                os.pread(first, 100, 0)
            with locked(second):
                os.pwrite(second, content[100:], 100)
            with locked(first):
                self.assertEqual(read(first), content, read.__name__)
        os.pwrite(second, b"more", len(content))
        wait_for("the growth without a lock", lambda: send(first) == content + b"more")

    def test_a_rotated_log_is_not_being_rewritten(self):
        with open(f"{self.tops[0]}/log", "ab", 0) as log:
            log.write(b"old\n")
            open(log.name, "w").close()
            log.write(b"new\n")
            os.fsync(log.fileno())
            self.assertNotIn(b"being written", self.cluster.cli("get", "/log", f"{self.work}/log").stderr)


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
