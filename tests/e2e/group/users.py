"""A user of a cluster with keys: a key file, and a home in which gfs-cli remembers the masters."""

import os
import subprocess
import tempfile
from pathlib import Path

from harness import SLOW, program


class User:
    """Has a read-only copy of a key file, and has never contacted the cluster."""

    def __init__(self, test, key):
        self.test = test
        self.home = tempfile.mkdtemp(dir=test.work)
        self.state = Path(self.home, "state")
        self.key = Path(self.home, "key")
        self.write_key(Path(key).read_text())
        self.environment = dict(os.environ, HOME=self.home, XDG_STATE_HOME=str(self.state), GFS_KEY=str(self.key))
        for name in ("GFS_MASTER", "XDG_CONFIG_HOME"):
            self.environment.pop(name, None)

    def write_key(self, text):
        self.key.unlink(missing_ok=True)
        self.key.write_text(text)
        self.key.chmod(0o400)

    def remembered(self):
        """Returns the text of the files in which gfs-cli remembers the masters."""
        return "".join(path.read_text() for path in self.state.glob("gfs/*.masters"))

    def command(self, arguments, masters, seconds):
        addresses = ["--master", ",".join(master.address for master in masters)] if masters else []
        return [program("gfs-cli"), "--timeout", f"{seconds * SLOW}s", *addresses, *arguments]

    def attempt(self, *arguments, masters=(), seconds=20, stdin=b""):
        """Runs gfs-cli, and returns the CompletedProcess. Without `masters` it has to know the addresses itself."""
        return subprocess.run(self.command(arguments, masters, seconds), input=stdin, capture_output=True,
                              env=self.environment, timeout=(seconds + 60) * SLOW)

    def run(self, *arguments, **options):
        """Runs gfs-cli, which must succeed, and returns its output."""
        done = self.attempt(*arguments, **options)
        if done.returncode != 0:
            self.test.fail(f"{' '.join(arguments)} exited with status {done.returncode}:\n{done.stderr.decode()}\n"
                           f"{self.test.cluster.logs()}")
        return done.stdout

    def watch(self):
        """Starts a subscriber of all events, and returns a function that gives its output so far."""
        output = Path(self.home, "events")
        with open(output, "wb") as file:
            process = subprocess.Popen(self.command(["watch", "/", "--from", "beginning"], (), 300),
                                       stdin=subprocess.DEVNULL, stdout=file, stderr=file, env=self.environment)
        self.test.enterContext(process)
        self.test.addCleanup(process.kill)

        def events():
            self.test.assertIsNone(process.poll(), f"the subscriber has exited:\n{output.read_text()[-2000:]}")
            return output.read_text()

        return events
