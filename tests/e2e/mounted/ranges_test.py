"""Holes and copy_file_range on a mount: the bytes that programs read, and the space that the chunkservers use."""

import errno
import os
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1]))
import mounts  # noqa: E402
from harness import ClusterTest, main, wait_for  # noqa: E402

KIB, MIB = 1 << 10, 1 << 20
CHUNK = 64 * MIB


def fallocate(option, path, offset, length):
    subprocess.run(["fallocate", *option.split(), "-o", str(offset), "-l", str(length), path], check=True)


class Ranges(ClusterTest):
    masters = 1

    def setUp(self):
        super().setUp()
        self.top = Path(self.enterContext(mounts.Mount(self.cluster)).path)

    def replicas(self):
        return Path(self.cluster.root).glob("*/chunks/*/*.data")

    def stored(self):
        """The space of the replicas on each of the three chunkservers."""
        return sum(path.stat().st_blocks * 512 for path in self.replicas()) // 3

    def write_sparse(self, name, offsets, size):
        with open(self.top / name, "wb", 0) as file:
            file.truncate(size)
            for offset in offsets:
                os.pwrite(file.fileno(), os.urandom(8 * KIB), offset)
        return self.top / name

    def test_a_punch_frees_space_and_is_an_overwrite(self):
        file, old = self.top / "d/f", os.urandom(8 * MIB)
        file.parent.mkdir()
        file.write_bytes(old)
        other = self.enterContext(mounts.Mount(self.cluster))
        self.assertTrue(Path(other.path, "d/f").read_bytes() == old)
        fallocate("--punch-hole", file, MIB + 1, 4 * MIB)
        fallocate("--zero-range", file, 7 * MIB, 2 * MIB)
        new = old[:MIB + 1] + bytes(4 * MIB) + old[5 * MIB + 1:7 * MIB] + bytes(2 * MIB)
        self.assertLess(self.stored(), 3.2 * MIB)
        with open(f"{other.path}/d/f", "rb") as reader:
            self.assertTrue(reader.read() == new)
            self.assertLess(os.fstat(reader.fileno()).st_blocks * 512, 3.2 * MIB)
            self.assertEqual(os.lseek(reader.fileno(), 0, os.SEEK_HOLE), MIB + 64 * KIB)
            self.assertEqual(os.lseek(reader.fileno(), 2 * MIB, os.SEEK_DATA), 5 * MIB)

        self.cluster.cli("snapshot", "create", "/d", "before")
        fallocate("--punch-hole", file, 0, MIB)
        self.assertLess(self.stored(), 5.5 * MIB)
        self.assertTrue(self.cluster.cli("cat", "/.snapshots/before/f").stdout == new)
        self.assertTrue(self.cluster.cli("cat", "/d/f").stdout == bytes(MIB) + new[MIB:])

    def test_small_files_and_logs_can_be_punched(self):
        (self.top / "small").write_bytes(b"0123456789")
        self.cluster.cli("append", "/log", "-", stdin=b"0123456789")
        for name in ("small", "log"):
            fallocate("--punch-hole", self.top / name, 2, 3)
            fallocate("--zero-range --keep-size", self.top / name, 9, 100)
            self.assertEqual(self.cluster.cli("cat", f"/{name}").stdout, b"01\0\0\0005678\0")

    def test_every_copy_keeps_holes_and_written_zeros(self):
        image = self.write_sparse("image", range(MIB // 2, 16 * MIB, MIB), 16 * MIB - MIB // 2 + 8 * KIB)
        with open(image, "r+b") as file:
            file.write(bytes(256 * KIB))
        self.assertLess(image.stat().st_blocks * 512, 2 * MIB)
        local = Path(self.top.parent, "local")
        subprocess.run(["cp", image, local], check=True)
        self.assertLess(local.stat().st_blocks * 512, 2 * MIB)
        content = image.read_bytes()
        self.assertTrue(local.read_bytes() == content)

        before = self.stored()
        self.assertGreaterEqual(before, (256 + 16 * 8) * KIB)
        with open(image, "rb") as source, open(self.top / "moved", "wb") as target:
            for done in iter(target.tell, len(content) - 1):
                os.copy_file_range(source.fileno(), target.fileno(), 1 << 30, done + 1)
        self.assertTrue((self.top / "moved").read_bytes() == content[1:])
        self.assertLess(self.stored() - before, 2 * MIB)

    def test_cp_shares_chunks_until_one_file_changes(self):
        source, copy = self.top / "source", self.top / "copy"
        content = os.urandom(MIB) * 66
        source.write_bytes(content)
        before = self.stored()
        subprocess.run(["cp", source, copy], check=True)
        self.assertEqual(self.stored(), before)
        for path, text in ((source, b"one"), (copy, b"two")):
            with open(path, "r+b") as file:
                file.seek(CHUNK)
                file.write(text)
        for name, text in (("source", b"one"), ("copy", b"two")):
            self.assertTrue(self.cluster.cli("cat", f"/{name}").stdout == content[:CHUNK] + text + content[CHUNK + 3:])

    def test_a_file_that_is_being_written_is_copied_by_bytes(self):
        other = self.enterContext(mounts.Mount(self.cluster))
        content = os.urandom(2 * MIB)
        self.cluster.cli("append", "/log", "-", stdin=content)
        with open(f"{other.path}/open", "wb", 0) as file:
            file.write(content)
            os.fsync(file)
            for name in ("log", "open"):
                before = self.stored()
                subprocess.run(["cp", self.top / name, self.top / f"{name}.copy"], check=True)
                self.assertGreaterEqual(self.stored() - before, len(content))
                self.assertTrue((self.top / f"{name}.copy").read_bytes() == content)

    def test_a_file_that_has_had_other_chunks_shares_none(self):
        """A restore would take a copy of the older chunks for the successor of those that the file had."""
        for name in ("older", "newer"):
            (self.top / name).write_bytes(os.urandom(3 * MIB))
        before = set(self.replicas())
        subprocess.run(["cp", self.top / "older", self.top / "newer"], check=True)
        self.assertEqual(len(set(self.replicas()) - before), 3)

    def test_a_copy_has_the_replicas_of_its_directory_at_once(self):
        (self.top / "scratch").mkdir()
        self.cluster.cli("setpolicy", "/scratch", "--replicas", "1", "--min", "1")
        self.cluster.cli("repair", "pause")
        (self.top / "scratch/f").write_bytes(os.urandom(3 * MIB))
        subprocess.run(["cp", self.top / "scratch/f", self.top / "copy"], check=True)
        self.assertGreaterEqual(self.stored(), 4 * MIB)

    def test_holes_are_found_without_the_primary(self):
        self.write_sparse("image", [0, 8 * MIB], 9 * MIB)
        for server in self.cluster.chunkservers[:2]:
            server.kill()
        with open(self.top / "image", "rb") as file:
            self.assertEqual(os.lseek(file.fileno(), MIB, os.SEEK_DATA), 8 * MIB)

    def test_a_shared_copy_counts_against_a_quota(self):
        (self.top / "source").write_bytes(os.urandom(3 * MIB))
        (self.top / "limited").mkdir()
        self.cluster.cli("setpolicy", "/limited", "--quota-bytes", "2MiB")
        with open(self.top / "source", "rb") as source, open(self.top / "limited/copy", "wb") as target:
            with self.assertRaises(OSError) as refusal:
                os.copy_file_range(source.fileno(), target.fileno(), 1 << 30)
        self.assertEqual((refusal.exception.errno, (self.top / "limited/copy").stat().st_size), (errno.EDQUOT, 0))

        probe = ["sh", "-c", 'rm -f "$0" && fallocate -l 3MiB "$0"', self.top / "limited/probe"]
        wait_for("a new master to know the free space", lambda: subprocess.run(probe).returncode != 0)
        (self.top / "limited/copy").write_bytes(b"kept")
        with self.assertRaises(subprocess.CalledProcessError):
            fallocate("--zero-range", self.top / "limited/copy", 0, 3 * MIB)
        self.assertEqual((self.top / "limited/copy").read_bytes(), b"kept")


if __name__ == "__main__":
    mounts.exit_if_impossible()
    main()
