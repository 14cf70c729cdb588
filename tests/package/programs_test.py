"""The programs of the manual in four languages, on a fresh Debian 12 that has the packages, Debian's own compilers
and Python, and Node.js. It has no build of gfs: only a clone for pip, and the folder of the JavaScript package.

scripts/package makes the packages first.
"""

import shutil
import subprocess
import sys
import unittest

from machine import ROOT, Machine, Switch
from package_test import packages

sys.path.append(str(ROOT / "tests/library"))
from manual_programs import PRINTS, source_of  # noqa: E402

TOOLS = ("g++", "pkgconf", "git", "python3-pip", "python3-venv")
FLAGS = "$(pkg-config --cflags --libs gfs)"
# By language: the program's file, and what builds and runs it.
WAYS = {
    "c": ("app.c", f"gcc app.c -o app {FLAGS} && ./app"),
    "cpp": ("app.cc", f"g++ -std=c++17 app.cc -o app {FLAGS} && ./app"),
    "python": ("app.py", "python3 -m venv --system-site-packages env && env/bin/pip install --no-build-isolation "
               "'git+file:///root/gfs#subdirectory=client_cli/python' >&2 && env/bin/python app.py"),
    "js": ("app.mjs", "node app.mjs"),
}


class Programs(unittest.TestCase):
    def test_each_runs_with_the_installed_library(self) -> None:
        with Switch() as switch, Machine() as machine:
            machine.install(packages(), *TOOLS)
            shutil.copy(shutil.which("node"), machine.root / "usr/bin")  # Debian's is too old
            home = machine.root / "root"
            subprocess.run(["git", "clone", "--quiet", ROOT.as_uri(), home / "gfs"], check=True)
            (tarball,) = (ROOT / "build/packages").glob("gfs-*.tgz")
            (home / "app").mkdir()
            # From outside: the machine does not reach the npm registry.
            subprocess.run(["npm", "install", "--silent", "--prefix=.", tarball], cwd=home / "app", check=True)
            machine.boot()
            machine.connect("10.77.0.1/24", switch)
            machine.run("gfs-cli", "setup", "master", "--chunkserver")
            for language, (file, command) in WAYS.items():
                with self.subTest(language):
                    (home / "app" / file).write_text(source_of(language), encoding="utf-8")
                    printed = machine.run("sh", "-c", f"cd /root/app && {command}")
                    machine.run("gfs-cli", "rm", "-r", "/cameras")
                    self.assertEqual(printed.splitlines(), PRINTS[language])


if __name__ == "__main__":
    packages()  # nothing to do without them
    unittest.main()
