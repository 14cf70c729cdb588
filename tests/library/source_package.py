"""Makes the Python package of this source tree importable with the library of the build, also in child processes."""

import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import BIN, SOURCE, Cluster, ClusterTest, main, wait_for  # noqa: E402

os.environ.update(PYTHONPATH=f"{SOURCE}/client_cli/python", GFS_LIBRARY=f"{BIN}/../lib/libgfs.so.1")
sys.path.insert(0, os.environ["PYTHONPATH"])
import gfs  # noqa: E402

__all__ = ["SOURCE", "Cluster", "ClusterTest", "gfs", "main", "wait_for"]
