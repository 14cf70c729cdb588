"""scripts/run in a fresh clone on a fresh Debian 13 with CMake 4.4: it installs what else it needs, builds gfs, and
stores a file. CMake comes from conda-forge.
"""

import os
import shutil
import subprocess
import sys
import unittest

from machine import ROOT, Machine


class Source(unittest.TestCase):
    def test_the_quick_start_works_on_debian_13(self) -> None:
        with Machine(release=13) as machine:
            subprocess.run(["git", "clone", "--quiet", ROOT.as_uri(), machine.root / "root/gfs"], check=True)
            subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", machine.root / "opt/cmake",
                            "--override-channels", "--channel", "conda-forge", "cmake=4.4"], check=True)
            (machine.root / "usr/local/bin/cmake").symlink_to("/opt/cmake/bin/cmake")
            printed = machine.run_before_boot("cd /root/gfs && scripts/run put /etc/os-release /first && "
                                              "scripts/run cat /first")
            self.assertIn("trixie", printed)


if __name__ == "__main__":
    if os.getuid() != 0 or not shutil.which("micromamba"):
        print("skipped: needs root and micromamba")
        sys.exit(77)
    unittest.main()
