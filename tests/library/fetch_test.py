"""gfs in the build of an application, by FetchContent from a git URL.

  fetch_test.py Configured    what the application gets, and what it is told if something is missing
  fetch_test.py Built         clang 19 builds libgfs for programs of other compilers, which are installed with it and
                              run. This takes minutes, unless ccache has it.
"""

import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "e2e"))
from harness import BIN, SOURCE, Cluster, main  # noqa: E402

# The same paths each time, for ccache.
WORK = Path(BIN).parent / "tests/library/fetched"
HERE = Path(__file__).parent

APPLICATION = """cmake_minimum_required(VERSION 3.16)
project(application {languages})
include(FetchContent)
FetchContent_Declare(gfs GIT_REPOSITORY file://{repository} GIT_TAG main)
FetchContent_MakeAvailable(gfs)
"""
PROGRAM = """add_executable(app thirty_lines.cc)
target_link_libraries(app PRIVATE gfs::gfs)
install(TARGETS app)
install(IMPORTED_RUNTIME_ARTIFACTS gfs::gfs)
"""


def run(*command, **more):
    return subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **more)


def succeed(*command, **more):
    done = run(*command, **more)
    if done.returncode != 0:
        raise AssertionError(f"{command} ended with {done.returncode}:\n{done.stdout}")
    return done.stdout


class Fetched(unittest.TestCase):

    def setUp(self):
        self.work = WORK / self.id().rsplit(".", 1)[1]
        shutil.rmtree(self.work, ignore_errors=True)
        self.addCleanup(shutil.rmtree, self.work, ignore_errors=True)
        self.repository = self.work / "repository"
        self.repository.mkdir(parents=True)
        # The sources as they are, committed or not.
        files = succeed("git", "ls-files", "--cached", "--others", "--exclude-standard", cwd=SOURCE).splitlines()
        for name in {one for one in files if not one.startswith(("docs/", "tests/"))}:
            source, target = Path(SOURCE) / name, self.repository / name
            if source.exists():
                target.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(source, target)
        self.git("init", "--quiet", "--initial-branch=main")
        self.commit()

    def git(self, *arguments):
        succeed("git", "-c", "user.name=test", "-c", "user.email=test@example.org", *arguments, cwd=self.repository)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--quiet", "--message=test")

    def configure(self, compiler, text=PROGRAM, *options, languages="CXX"):
        shutil.copy(HERE / "thirty_lines.cc", self.work)
        lists = APPLICATION.format(repository=self.repository, languages=languages) + text
        (self.work / "CMakeLists.txt").write_text(lists)
        return run("cmake", "-S", self.work, "-B", self.work / "build", "-DCMAKE_BUILD_TYPE=Debug",
                   "-DCMAKE_CXX_STANDARD=17", f"-DCMAKE_CXX_COMPILER={compiler}", *options)


class Configured(Fetched):

    def test_another_compiler_gets_the_c_library_alone(self):
        done = self.configure("g++", PROGRAM + "foreach(name gfs_client gfs_flags gfs-cli unit_tests)\n"
                              "  if(TARGET ${name})\n    message(FATAL_ERROR ${name})\n  endif()\nendforeach()\n")
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_clang_19_gets_all_targets(self):
        done = self.configure("clang++-19", "add_executable(app thirty_lines.cc)\n"
                              "target_link_libraries(app PRIVATE gfs_client)\n"
                              "if(TARGET unit_tests OR NOT TARGET gfs::gfs)\n  message(FATAL_ERROR wrong)\nendif()\n")
        self.assertEqual(done.returncode, 0, done.stdout)
        done = self.configure("clang++-19", PROGRAM + "if(TARGET gfs_client)\n  message(FATAL_ERROR wrong)\nendif()\n",
                              "-DGFS_LIBRARY_ONLY=ON")
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_says_what_is_missing(self):
        libraries = self.repository / "cmake/libraries.cmake"
        libraries.write_text(libraries.read_text().replace("zmq.hpp", "none.hpp").replace("sodium.h", "none.h"))
        self.commit()
        for options, sentence in (
                ((), "libraries that are missing here. On Debian 12: apt-get install cppzmq-dev libsodium-dev "),
                (("-DGFS_CXX_COMPILER=g++", ), "gfs needs clang 19 or newer, not GNU")):
            with self.subTest(sentence):
                done = self.configure("g++", PROGRAM, *options)
                self.assertNotEqual(done.returncode, 0)
                self.assertEqual(done.stdout.count("CMake Error"), 1, done.stdout)
                self.assertIn(sentence, " ".join(done.stdout.split()))


class Built(Fetched):

    def test_a_program_of_another_compiler(self):
        cluster = Cluster().format_and_start()
        self.addCleanup(cluster.close)
        for compiler in ("g++", "clang++"):
            with self.subTest(compiler):
                flags = "-DCMAKE_CXX_FLAGS=-Wall -Wextra -Wpedantic -Wconversion -Werror"
                done = self.configure(compiler, PROGRAM, flags, "-DCMAKE_INSTALL_RPATH=$ORIGIN/../lib")
                self.assertEqual(done.returncode, 0, done.stdout)
                succeed("cmake", "--build", self.work / "build")
                succeed("cmake", "--install", self.work / "build", "--prefix", self.work / "installed")
                shutil.rmtree(self.work / "build")
                installed = [str(one.relative_to(self.work / "installed"))
                             for one in (self.work / "installed").rglob("*") if one.is_file()]
                self.assertEqual(sorted(installed), ["bin/app", "lib/libgfs.so.1"])
                self.assertIn("picture 2", succeed(self.work / "installed/bin/app", cluster.address))
                cluster.cli("rm", "-r", "/cameras")


if __name__ == "__main__":
    main()
