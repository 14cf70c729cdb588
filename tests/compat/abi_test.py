"""libgfs.abi lists the released functions, structs and constants of libgfs.so.1. None may be removed or changed.

  python3 tests/compat/abi_test.py          compares them with gfs.h, by abidiff
  python3 tests/compat/abi_test.py --add    adds what is new; refuses if anything else is changed

Both are compiled into libraries without content, so the answer is the same for every build. library_test.py shows that
the real library has the functions of gfs.h and no others.
"""

import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
RELEASED = Path(__file__).with_name("libgfs.abi")
HEAD = "/* The released ABI of libgfs.so.1. abi_test.py compares it with gfs.h and gfs.map, and adds to it. */\n"
MAP = "/* The versions of its functions:\n%s*/\n"


def present():
    """What gfs.h declares, without comments, and gfs.map."""
    header = re.sub(r"[ \t]*/\*.*?\*/", "", (ROOT / "client_cli/c/gfs.h").read_text(), flags=re.S)
    only_here = r'#(?!include).*|extern "C" \{|\}|'  # for compilers, not for the ABI
    lines = [line for line in header.splitlines() if not re.fullmatch(only_here, line)]
    return HEAD + MAP % (ROOT / "client_cli/c/gfs.map").read_text() + "\n".join(lines) + "\n"


def library(folder, name, text):
    """A library with the functions that the text declares, and the types of their parameters."""
    (folder / f"{name}.map").write_text(re.search(r"^GFS_.*?(?=\*/)", text, re.S | re.M)[0])
    (folder / f"{name}.c").write_text(re.sub(r"^(GFS_API [^;]*);", r"\1 { __builtin_trap(); }", text, flags=re.M))
    made = folder / f"{name}.so"
    subprocess.run(["gcc", "-std=c99", "-DGFS_API=", "-g", "-fno-eliminate-unused-debug-types", "-shared", "-fPIC",
                    f"-Wl,--version-script={folder}/{name}.map", folder / f"{name}.c", "-o", made], check=True)
    return made


def without_appended_options(released, now):
    """A struct that begins with its size may grow at its end: the library reads only what a program knows of it."""
    for fields in re.findall(r"typedef struct \w+ \{\n  size_t size;\n[^}]*", released):
        now = re.sub(re.escape(fields) + "[^}]*", lambda _: fields, now)
    return now


def without_used_reserve(released, now):
    """New fields may take the first words of a struct's reserve, which has always been zero."""
    for fields, words in re.findall(r"(typedef struct \w+ \{[^}]*?)  uint64_t reserved\[(\d+)\];", released):
        used = re.search(re.escape(fields) + r"((?:  uint64_t \w+;\n)+)  uint64_t reserved\[(\d+)\];", now)
        if used and used[1].count("\n") + int(used[2]) == int(words):
            now = now.replace(used[0], f"{fields}  uint64_t reserved[{words}];")
    return now


def differences(released, now, *options):
    now = without_used_reserve(released, without_appended_options(released, now))
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        done = subprocess.run(["abidiff", "--non-reachable-types", "--no-show-locs", *options,
                               library(folder, "released", released), library(folder, "now", now)],
                              capture_output=True, text=True)
    # New types are counted, too, and change nothing for programs that do not know them.
    counts = re.findall(r"(\d+) [Rr]emoved, (\d+) [Cc]hanged", done.stdout)
    only_new = len(counts) == 3 and all(one == ("0", "0") for one in counts)
    return "" if done.returncode == 0 or only_new else done.stdout + done.stderr


class Abi(unittest.TestCase):
    maxDiff = None

    def test_nothing_is_removed_or_changed(self):
        found = differences(RELEASED.read_text(), present(), "--no-added-syms")
        self.assertEqual(found, "", "programs that were built with the released library would break")

    def test_what_is_new_is_listed(self):
        self.assertEqual(RELEASED.read_text(), present(),
                         "python3 tests/compat/abi_test.py --add lists what is new, and from its release on for good")

    def test_finds_what_breaks_programs(self):
        text = present()
        for what, before, after in (
                ("a function is gone", "GFS_API const char* gfs_version(void);", ""),
                ("a parameter has another type", "path, uint64_t size);", "path, uint32_t size);"),
                ("a field has moved", "  uint64_t inode;", "  uint64_t first;\n  uint64_t inode;"),
                ("an option has moved", "  const char* start;", "  const char* first;\n  const char* start;"),
                ("an option has another type", "  uint32_t lease_ms;", "  float lease_ms;"),
                ("a field is not taken from the reserve", "  uint64_t begin;", "  uint64_t begin;\n  uint64_t more;"),
                ("a struct without a size has grown", "} gfs_group;", "  uint64_t more;\n} gfs_group;"),
                ("a constant has another value", "GFS_CUT = 2", "GFS_CUT = 5"),
                ("a function has another version", "GFS_1.0", "GFS_1.1")):
            with self.subTest(what):
                self.assertIn(before, text)
                self.assertNotEqual(differences(text, text.replace(before, after), "--no-added-syms"), "")
        added = text.replace("GFS_API const char* gfs_version(void);", "GFS_API const char* gfs_version(void);\n"
                             "GFS_API int gfs_more(int more);")
        self.assertEqual(differences(text, added, "--no-added-syms"), "")


if __name__ == "__main__":
    if sys.argv[1:] == ["--add"]:
        broken = differences(RELEASED.read_text(), present(), "--no-added-syms") if RELEASED.exists() else ""
        if broken:
            sys.exit(f"not added, because this breaks released programs:\n{broken}")
        RELEASED.write_text(present())
    else:
        unittest.main()
