"""A shell with the prompt "$ " on a pseudo-terminal."""

import os
import re
import select
import subprocess
import termios

from harness import wait_for


class Terminal:

    def __init__(self, directory, variables):
        self.screen, device = os.openpty()
        termios.tcsetwinsize(device, (50, 200))
        self.process = subprocess.Popen(["setsid", "--ctty", "bash", "--norc", "--noediting"], cwd=directory,
                                        env=dict(variables, PS1="$ ", NO_COLOR="1", TERM="dumb", HISTFILE=""),
                                        stdin=device, stdout=device, stderr=device)
        os.close(device)
        self.raw, self.text, self.seen = b"", "", 0
        self.expect(r"\$ ")

    def type(self, keys):
        os.write(self.screen, keys.encode())

    def expect(self, pattern, seconds=60):
        """Waits until the pattern appears after the previous match."""
        def search():
            while select.select([self.screen], [], [], 0)[0]:
                self.raw += os.read(self.screen, 65536)
            self.text = re.sub(r"\r\n?|\x1b\[\d*K", "\n", self.raw.decode(errors="replace"))
            return re.compile(pattern, re.M).search(self.text, self.seen)

        try:
            self.seen = wait_for(pattern, search, seconds).end()
        except AssertionError as error:
            error.add_note(self.text)
            raise

    def close(self):
        os.close(self.screen)  # hangs up
        self.process.wait(30)
