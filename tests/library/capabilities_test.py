"""Everything that docs/reference/capabilities.md names exists, and the page names every function of gfs.h."""

import inspect
import re
import sys
import unittest
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "client_cli/python"))
import gfs  # noqa: E402
import gfs.files  # noqa: E402

# These functions manage handles, and have no counterpart in the other languages.
PLUMBING = {"gfs_connect", "gfs_disconnect", "gfs_last_error", "gfs_version", "gfs_wake", "gfs_fd", "gfs_close",
            "gfs_calls_open", "gfs_calls_start", "gfs_calls_cancel", "gfs_calls_next", "gfs_calls_fd",
            "gfs_calls_close", "gfs_file_begin", "gfs_file_leave", "gfs_file_store_at_exit", "gfs_leave_files"}


def code_of(path: str) -> str:
    return re.sub(r"/\*.*?\*/|//[^\n]*", "", (ROOT / path).read_text(encoding="utf-8"), flags=re.S)


SURFACE = set((ROOT / "tests/compat/surface.txt").read_text(encoding="utf-8").splitlines())
C, CPP = code_of("client_cli/c/gfs.h"), code_of("client_cli/c/gfs.hpp")
TYPES = code_of("client_cli/javascript/index.d.ts")
JAVASCRIPT = "".join(code_of(f"client_cli/javascript/lib/{name}.js") for name in ("client", "file", "subscription"))


def split(entry: str) -> tuple[str, str, list[str]]:
    """Splits "File.open(a, b)" into the class, the name and the options."""
    found = re.fullmatch(r"(?:(\w+)\.)?(\w+)(?:\((.*)\))?", entry)
    assert found, entry
    return found[1] or "Client", found[2], re.findall(r"\w+", found[3] or "")


def definition(source: str, name: str) -> str:
    """Returns the body of a class, struct or interface, followed by that of the interface that it extends."""
    found = re.search(rf"\b(?:class|struct|interface) {name}\b([^;{{]*)\{{(.*?)\n\}}", source, re.S)
    base = re.search(r"extends (\w+)", found[1]) if found else None
    return (found[2] if found else "") + (definition(source, base[1]) if base else "")


def declares(source: str, scope: str, start: str, options: list[str]) -> bool:
    """Whether one function that begins with `start` has all options, as parameters or as fields of their types."""
    for parameters in re.findall(rf"{start}\((.*?)\)", scope, re.S):
        words = re.findall(r"\w+", parameters)
        fields = re.findall(r"\w+", " ".join(definition(source, word) for word in words))
        if set(options) <= {*words, *fields}:
            return True
    return False


def in_cli(entry: str) -> bool:
    command, *flags = entry.split(" -")
    return f"verb {command}" in SURFACE and all({f"verb {command} -{one}", f"verb {command} -{one}="} & SURFACE
                                                for one in flags)


def in_c(entry: str) -> bool:
    _, name, options = split(entry)
    flags = definition(C.replace("enum", "struct"), "gfs_flag")
    needed = ["flags" if f"  {one} = " in flags else one for one in options]
    return declares(C, C, rf"GFS_API [^(]*\b{name}", needed)


def in_cpp(entry: str) -> bool:
    owner, name, options = split(entry)
    return declares(CPP, definition(CPP, owner), rf"\n  \S+ {name}", options)


def in_python(entry: str) -> bool:
    owner, name, options = split(entry)
    classes = {"Client": (gfs.Client, gfs.AsyncClient), "Stream": (gfs.Stream, gfs.AsyncStream),
               "RawFile": (gfs.files.RawFile, gfs.AsyncFile)}[owner]
    return all(hasattr(one, name) and set(options) <= set(inspect.signature(getattr(one, name)).parameters)
               for one in classes)


def in_javascript(entry: str) -> bool:
    owner, name, options = split(entry)
    implemented = re.search(rf"\n  (async )?{name}\(", JAVASCRIPT) is not None
    return implemented and declares(TYPES, definition(TYPES, owner), rf"\n  {name}", options)


COLUMNS: dict[str, Callable[[str], bool]] = {"gfs-cli": in_cli, "C": in_c, "C++": in_cpp, "Python": in_python,
                                             "JavaScript": in_javascript}


def rows() -> list[tuple[str, dict[str, list[str]]]]:
    found = []
    for line in (ROOT / "docs/reference/capabilities.md").read_text(encoding="utf-8").splitlines():
        if line.startswith("| ") and line != f"| Capability | {' | '.join(COLUMNS)} |":
            capability, *cells = line.strip("| ").split(" | ")
            found.append((capability, {language: re.findall(r"`(.*?)`", cell)
                                       for language, cell in zip(COLUMNS, cells, strict=True)}))
    return found


class Capabilities(unittest.TestCase):
    def test_every_library_has_every_capability(self) -> None:
        for capability, cells in rows():
            for language, entries in cells.items():
                with self.subTest(capability, language=language):
                    self.assertTrue(entries or language == "gfs-cli")
                    self.assertEqual([one for one in entries if not COLUMNS[language](one)], [])

    def test_every_function_is_in_the_table(self) -> None:
        named = {split(one)[1] for _, cells in rows() for one in cells["C"]}
        self.assertEqual(named | PLUMBING, set(re.findall(r"^GFS_API .*?\b(gfs_\w+)\(", C, re.M)))

    def test_wrong_entries_are_found(self) -> None:
        for language, exists in COLUMNS.items():
            prefix = "gfs_" if language == "C" else ""
            option = " --kinds" if language == "gfs-cli" else "(kinds)"
            with self.subTest(language):
                self.assertTrue(exists(f"{prefix}rmdir"))
                self.assertFalse(exists(f"{prefix}link"))
                self.assertFalse(exists(f"{prefix}rmdir{option}"))


if __name__ == "__main__":
    unittest.main()
