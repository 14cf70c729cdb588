"""Oversized settings and messages are refused, by daemons whose memory is capped."""

import re
import resource
import socket
import subprocess
from pathlib import Path

import zmq

from harness import SLOW, ClusterTest, main, program

MIB = 1 << 20
FRAMES = 200


def memory(daemon, field):
    return int(re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{daemon.process.pid}/status").read_text())[1]) * 1024


def cap_growth(daemon, size):
    resource.prlimit(daemon.process.pid, resource.RLIMIT_DATA, (memory(daemon, "VmData") + size,) * 2)


class WithKeys(ClusterTest):
    masters = chunkservers = 1

    def test_deep_keys_are_refused(self):
        key, file = "a." * 400000 + "a", Path(self.work, "deep.toml")
        nested = "a = " + ("[{" + "a." * 250 + "a = [\n") * 80 + "]}]" * 80
        many = "".join(f"k{number}{'.a' * 250} = 1\n" for number in range(2000))
        for text in (many, f"{key} = 1", f"[{key}]", f"a = {{{key} = 1}}", nested, "a" * 800000 + " = 1"):
            file.write_text(text)
            for daemon in ("gfs-master", "gfs-chunkserver"):
                done = subprocess.run(["prlimit", f"--data={64 * MIB}", "--cpu=2", program(daemon), "--config", file,
                                       "--check-config"], capture_output=True, text=True, timeout=60 * SLOW)
                self.assertEqual(done.returncode, 2, done.stderr[:500])
                self.assertRegex(done.stderr, r"deep.toml:\d+: ")
                self.assertLess(len(done.stderr), 1000)

    def test_frames_without_a_key_are_not_kept(self):
        """The peer ignores the failed handshake, as no ZeroMQ socket would."""
        greeting = b"\xff" + bytes(8) + b"\x7f\x03\x01" + b"CURVE".ljust(52, b"\0")
        frame = b"\x03" + MIB.to_bytes(8, "big") + bytes(MIB)  # more frames follow
        master, server = self.cluster.master, self.cluster.chunkservers[0]
        for daemon, port in ((master, master.port), (server, server.port), (server, server.port + 1)):
            cap_growth(daemon, 64 * MIB)
            before = memory(daemon, "VmHWM")
            with socket.create_connection(("127.0.0.1", port), timeout=30) as peer, self.assertRaises(ConnectionError):
                peer.sendall(greeting)
                for _ in range(FRAMES):
                    peer.sendall(frame)
            self.assertLess(memory(daemon, "VmHWM") - before, 16 * MIB)
            daemon.kill()
            daemon.start().wait_ready()


class WithoutKeys(ClusterTest):
    masters = chunkservers = 1
    keys = False

    def test_a_message_of_many_frames_is_dropped(self):
        """libzmq keeps all frames until the last has arrived, so the cap leaves room for them."""
        master = self.cluster.master
        cap_growth(master, 2 * FRAMES * MIB)
        with zmq.Context() as context, context.socket(zmq.DEALER) as peer:
            peer.linger = 0
            peer.connect(master.address)
            peer.send_multipart([bytes(MIB)] * FRAMES, copy=False)
            master.wait_logged("event=frames_refused")
        self.cluster.cli("mkdir", "/after")


if __name__ == "__main__":
    main()
