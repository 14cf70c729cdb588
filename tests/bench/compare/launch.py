"""Starts a benchmark: checks its arguments, and isolates it from the machine's network and the user's settings."""

import argparse
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Collection
from pathlib import Path

NAMESPACES = ["setpriv", "--pdeathsig", "KILL",
              "unshare", "--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"]


def some_of(choices: Collection[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        if unknown := set(text.split(",")) - set(choices):
            raise argparse.ArgumentTypeError(f"unknown: {', '.join(sorted(unknown))}; choose from {', '.join(choices)}")
        return text.split(",")

    return parse


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("it must be at least 1")
    return int(text)


def exit_cleanly(number: int, _: object) -> None:
    """Unwinds the stack, which ends the namespaces and removes the data. A second signal would interrupt that."""
    signal.signal(number, signal.SIG_IGN)
    sys.exit(128 + number)


def restart_inside(parser: argparse.ArgumentParser) -> int:
    """Runs this program again in new namespaces, with a temporary directory as `--inside`, and returns its status."""
    if os.geteuid() != 0:
        parser.error("creating the namespaces needs root")
    signal.signal(signal.SIGTERM, exit_cleanly)
    with tempfile.TemporaryDirectory(prefix="gfs-bench-") as root:
        return subprocess.run([*NAMESPACES, sys.executable, "-u", *sys.argv, "--inside", root]).returncode


def use_home(root: Path) -> None:
    os.environ |= {"HOME": str(root), "XDG_STATE_HOME": str(root), "XDG_CONFIG_HOME": str(root)}
    for name in [name for name in os.environ if name.startswith("GFS_")]:
        del os.environ[name]
