"""A tree of small files and a large file are stored and read back, before and after a kill -9 of every daemon.

GFS_E2E_TREE names a real tree to use (default: one made here); GFS_E2E_LARGE_MB the size of the large file (default
70: two chunks).
"""

import hashlib
import os
import random
import signal
import subprocess

from harness import ClusterTest, main, wait_for


def make_tree(root, files, seed):
    """Files of many sizes, some empty, in nested directories, and an empty directory. Returns the number of bytes."""
    rng = random.Random(seed)
    total = 0
    for i in range(files):
        directory = os.path.join(root, *(f"d{rng.randrange(4)}" for _ in range(rng.randrange(4))))
        os.makedirs(directory, exist_ok=True)
        size = rng.choice([0, 1, 100, 4096, 65535, 65536, 65537, rng.randrange(300000)])
        with open(os.path.join(directory, f"file {i} ä.bin"), "wb") as file:
            file.write(rng.randbytes(size))
        total += size
    os.makedirs(os.path.join(root, "empty"), exist_ok=True)
    os.symlink("/nowhere", os.path.join(root, "link"))
    return total


def digest(path):
    hasher = hashlib.sha256()
    with open(path, "rb") as file:
        while piece := file.read(1 << 20):
            hasher.update(piece)
    return hasher.hexdigest()


class TreeAndLargeFile(ClusterTest):

    def assert_same_tree(self, one, other):
        done = subprocess.run(["diff", "-r", "--no-dereference", one, other], capture_output=True, text=True)
        self.assertEqual(done.stdout + done.stderr, "")

    def test_all_files_survive_a_kill_of_every_daemon(self):
        tree = os.environ.get("GFS_E2E_TREE")
        if not tree:
            tree = os.path.join(self.work, "tree")
            os.makedirs(tree)
            make_tree(tree, 120, seed=7)
        large = os.path.join(self.work, "large.bin")
        rng = random.Random(8)
        with open(large, "wb") as file:
            for _ in range(int(os.environ.get("GFS_E2E_LARGE_MB", "70"))):
                file.write(rng.randbytes(1 << 20))
            file.write(b"odd end")

        self.cluster.cli("put", "-r", tree, "/tree", timeout=900)
        self.cluster.cli("put", large, "/large.bin", timeout=900)

        for round in ("before", "after"):
            if round == "after":
                self.cluster.kill_all()
                self.cluster.restart()
            back = os.path.join(self.work, "back-" + round)
            self.cluster.cli("get", "-r", "/tree", back, timeout=900)
            self.assert_same_tree(tree, back)
            copy = os.path.join(self.work, "large-" + round)
            self.cluster.cli("get", "/large.bin", copy, timeout=900)
            self.assertEqual(digest(large), digest(copy))

        chunks = self.cluster.json("chunk", "ls", "/large.bin")
        self.assertEqual([len(chunk["members"]) for chunk in chunks], [3] * len(chunks))
        status = self.cluster.status()
        self.assertEqual(status["chunks"]["full"], status["chunks"]["total"])

    def test_files_can_be_written_after_a_restart(self):
        self.cluster.cli("put", "-", "/a", stdin=b"first")
        self.cluster.kill_all()
        self.cluster.restart()
        self.cluster.cli("put", "-f", "-", "/a", stdin=b"second")
        self.cluster.cli("put", "-", "/b", stdin=b"third")
        self.assertEqual(self.cluster.cli("cat", "/a").stdout, b"second")
        self.assertEqual(self.cluster.cli("cat", "/b").stdout, b"third")

    def test_sighup_reopens_the_log_and_ends_no_daemon(self):
        server = self.cluster.chunkservers[0]
        for daemon in (self.cluster.master, server):
            os.rename(daemon.log_path, daemon.log_path + ".1")
            daemon.process.send_signal(signal.SIGHUP)
            daemon.log_start = 0
            wait_for("a new log", lambda path=daemon.log_path: os.path.exists(path))
            wait_for("a line in it", lambda one=daemon: "event=log_reopened" in one.log())

        def hang_up_until(condition):
            def hang_up():
                server.process.send_signal(signal.SIGHUP)
                return condition()
            wait_for("it to go on", hang_up)

        def blocked():
            with open(f"/proc/{server.process.pid}/status", encoding="ascii") as status:
                masks = dict(line.rstrip().split(":\t", 1) for line in status if line.startswith("Sig"))
            return int(masks["SigBlk"], 16) & 1
        self.assertEqual(server.kill(signal.SIGTERM), 0)
        server.start()
        wait_for("its main() to begin", blocked)
        hang_up_until(lambda: "event=ready" in server.log())
        server.process.send_signal(signal.SIGTERM)
        hang_up_until(lambda: server.process.poll() is not None)
        self.assertEqual(server.process.returncode, 0, server.log()[-2000:])

    def test_sigterm_is_a_clean_stop(self):
        self.cluster.cli("put", "-", "/a", stdin=b"bytes")
        for daemon in self.cluster.chunkservers + self.cluster.masters:
            self.assertEqual(daemon.kill(signal.SIGTERM), 0, daemon.log()[-2000:])
        self.cluster.restart()
        self.assertEqual(self.cluster.cli("cat", "/a").stdout, b"bytes")


if __name__ == "__main__":
    main()
