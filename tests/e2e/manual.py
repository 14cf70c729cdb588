"""Reads the shell commands of a manual page, so that a test runs them as they are printed."""

import os
import re
from pathlib import Path

from harness import BIN, SOURCE


def blocks(page, heading):
    """Returns the `sh` blocks between the heading and the next heading."""
    text = Path(SOURCE, "docs", page).read_text()
    section = re.search(rf"^#+ {re.escape(heading)}\n(.*?)(?=^##+ |\Z)", text, re.S | re.M)
    assert section, f"{page} has no section {heading}"
    return re.findall(r"^```sh\n(.*?)^```", section[1], re.S | re.M)


def environment(cluster):
    """Returns the variables with which a plain `gfs-cli` uses this cluster."""
    access = {"GFS_KEY": cluster.key} if cluster.key else {"GFS_MASTER": cluster.address}
    return dict(os.environ, PATH=f"{os.path.abspath(BIN)}:{os.environ['PATH']}", **access)
