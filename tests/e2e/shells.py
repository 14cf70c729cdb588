"""A gfs-cli that stays open and reads its commands from a pipe."""

import os
import subprocess
import tempfile

from harness import SLOW, program, wait_for


class Shell:

    def __init__(self, *arguments, cli=program("gfs-cli"), **options):
        self.log = tempfile.TemporaryFile("a+b")
        self.process = subprocess.Popen([cli, *arguments], stdin=subprocess.PIPE, stdout=self.log, stderr=self.log,
                                        bufsize=0, **options)

    def output(self):
        return os.pread(self.log.fileno(), 1 << 24, 0).decode()

    def send(self, line):
        self.process.stdin.write(line.encode() + b"\n")

    def run(self, line):
        """Waits for the commands to succeed, and returns their output."""
        start = len(self.output())
        self.send(f"{line}\n!echo '<done>'")
        wait_for(line, lambda: "<done>" in self.output()[start:] or self.process.poll() is not None, 60)
        assert self.process.poll() is None, self.output()
        return self.output()[start:].removesuffix("<done>\n")

    def quit(self):
        self.process.stdin.close()
        return self.process.wait(30 * SLOW)

    def kill(self):
        self.process.kill()
        self.quit()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()
        self.log.close()
