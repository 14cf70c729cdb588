"""The primary is stopped (SIGSTOP) under load: appends continue with the other members, and after SIGCONT it
acknowledges nothing of its old version."""

import json
import signal
import subprocess
import threading
import time

from harness import ClusterTest, SLOW, main, wait_for

FILE = "/log"


class StoppedPrimary(ClusterTest):

    def chunk(self):
        return self.cluster.json("chunk", "ls", FILE)[0]

    def test_appends_continue_without_a_stopped_primary(self):
        self.cluster.cli("rappend", FILE, stdin=b"begin\n")
        before = self.chunk()
        primary = next(m for m in before["members"] if m["server"] == before["primary"])
        victim = next(d for d in self.cluster.chunkservers if primary["address"] in d.arguments)
        command = self.cluster.command("--json", "rappend", FILE)
        load = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        answers = []  # (time, answer) of each acknowledgement

        def collect():
            for line in load.stdout:
                answers.append((time.monotonic(), json.loads(line)))

        reader = threading.Thread(target=collect)
        reader.start()
        stopping = threading.Event()

        def feed():
            try:
                number = 0
                while not stopping.is_set():
                    load.stdin.write(b"record %d\n" % number)
                    load.stdin.flush()
                    number += 1
                    time.sleep(0.005)  # sets the rate of the load
                load.stdin.close()
            except OSError:
                pass

        feeder = threading.Thread(target=feed)
        feeder.start()
        wait_for("the load to run", lambda: len(answers) > 100)
        victim.process.send_signal(signal.SIGSTOP)
        stopped = time.monotonic()
        changed = wait_for("another version",
                           lambda: next((c for c in [self.chunk()] if c["version"] > before["version"]), None))
        noticed = time.monotonic()
        wait_for("appends to resume", lambda: answers and answers[-1][0] > noticed)
        resumed = next(at for at, _ in answers if at > noticed)
        victim.process.send_signal(signal.SIGCONT)
        wait_for("the server to be back", lambda: self.cluster.status()["servers"]["up"] == 3)
        stopping.set()
        feeder.join()
        reader.join(60 * SLOW)
        self.assertEqual(load.wait(60 * SLOW), 0, load.stderr.read().decode())
        load.stderr.close()
        load.stdout.close()
        self.assertNotEqual(changed["primary"], before["primary"])
        # The file has each acknowledged record once, and no other.
        lines = self.cluster.cli("records", FILE).stdout.splitlines()
        self.assertEqual(lines, [b"begin"] + [b"record %d" % i for i in range(len(answers))])
        wait_for("equal replicas", lambda: self.cluster.cli("chunk", "verify", FILE, check=False).returncode == 0, 60)
        print(f"stopped -> another version seen {noticed - stopped:.2f} s, resumed {resumed - noticed:.3f} s later; "
              f"{len(answers)} records")


if __name__ == "__main__":
    main()
