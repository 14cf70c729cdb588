"""libgfs as its users have it: installed, found by pkg-config and by CMake, with the compilers of Debian 12."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from manual_programs import PRINTS, source_of

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import BIN, SOURCE, Cluster, main  # noqa: E402

BUILD = Path(BIN).parent
HERE = Path(__file__).parent


def run(*command: str | Path, **more: str) -> str:
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=600,
                          env=dict(os.environ, **more))
    if done.returncode != 0:
        raise AssertionError(f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


class Library(unittest.TestCase):
    prefix: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.prefix = Path(tempfile.mkdtemp(prefix="gfs-library-"))
        cls.addClassCleanup(shutil.rmtree, cls.prefix)
        for component in ("library", "development"):
            run("cmake", "--install", BUILD, "--prefix", cls.prefix, "--component", component)
        cls.library = next(cls.prefix.glob("lib*/**/libgfs.so.1"))
        cls.path = {"LD_LIBRARY_PATH": str(cls.library.parent)}
        cls.cluster = Cluster().format_and_start()
        cls.addClassCleanup(cls.cluster.close)

    def flags(self) -> list[str]:
        found = run("pkg-config", "--cflags", "--libs", "gfs",
                    PKG_CONFIG_PATH=str(self.library.parent / "pkgconfig"))
        return found.split()

    def test_every_call(self) -> None:
        program = self.prefix / "calls"
        run("gcc", "-std=gnu99", "-Wall", "-Wextra", "-Werror", HERE / "calls.c", "-o", program, *self.flags(),
            "-lpthread")
        self.assertEqual(run(program, self.cluster.address, **self.path), "all calls are right\n")

    def test_links_copies_queues_and_policies(self) -> None:
        program, local = self.prefix / "capabilities", self.prefix / "local"
        local.mkdir()
        run("g++", "-std=c++17", "-Wall", "-Wextra", "-Wpedantic", "-Werror", HERE / "capabilities.cc", "-o", program,
            *self.flags())
        run(program, self.cluster.address, local, **self.path)

    def test_programs_of_the_manual(self) -> None:
        for language, compiler in (("c", ["gcc", "-std=c99"]), ("cpp", ["g++", "-std=c++17"])):
            with self.subTest(language):
                source, program = self.prefix / f"manual.{language}", self.prefix / "manual"
                source.write_text(source_of(language))
                run(*compiler, "-Wall", "-Wextra", "-Wpedantic", "-Werror", source, "-o", program, *self.flags())
                self.assertEqual(run(program, GFS_MASTER=self.cluster.address, **self.path).splitlines(),
                                 PRINTS[language])
                self.cluster.cli("rm", "-r", "/cameras")

    def test_cplusplus_of_any_compiler(self) -> None:
        for compiler in ("g++", "clang++", "clang++-19"):
            with self.subTest(compiler=compiler):
                program = self.prefix / compiler
                run(compiler, "-std=c++17", "-Wall", "-Wextra", "-Wpedantic", "-Werror", HERE / "thirty_lines.cc",
                    "-o", program, *self.flags())
                lines = run(program, self.cluster.address, **self.path).split("\n")
                self.assertEqual(lines[:2], ["brightness = 3", "picture 0"])
                self.cluster.cli("rm", "-r", "/cameras")

    def test_cmake_finds_it(self) -> None:
        source = self.prefix / "application"
        source.mkdir()
        shutil.copy(HERE / "thirty_lines.cc", source)
        (source / "CMakeLists.txt").write_text("cmake_minimum_required(VERSION 3.16)\nproject(application CXX)\n"
                                               "find_package(gfs 0.1 REQUIRED)\nadd_executable(app thirty_lines.cc)\n"
                                               "target_link_libraries(app PRIVATE gfs::gfs)\n")
        run("cmake", "-S", source, "-B", source / "build", f"-DCMAKE_PREFIX_PATH={self.prefix}",
            "-DCMAKE_CXX_COMPILER=g++", "-DCMAKE_CXX_STANDARD=17")
        run("cmake", "--build", source / "build")
        self.assertIn("picture 2", run(source / "build/app", self.cluster.address))
        self.cluster.cli("rm", "-r", "/cameras")

    def test_only_its_own_functions_are_seen(self) -> None:
        seen = {line.split()[-1].split("@")[0] for line in run("nm", "-D", "--defined-only", self.library).splitlines()}
        seen = {one for one in seen if not one.startswith("GFS_")}
        declared = set(re.findall(r"^GFS_API .*?\b(gfs_\w+)\(", (Path(SOURCE) / "client_cli/c/gfs.h").read_text(),
                                  re.M))
        self.assertEqual(seen, declared)


if __name__ == "__main__":
    main()
