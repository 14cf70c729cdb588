"""Runs clang-tidy on the sources and headers that differ from a commit. scripts/lint runs this in the top directory.

Most of clang-tidy's time goes into the headers that all files share, so files are checked in batches. A batch that was
clean is not checked again until one of its files or headers, the checks or clang-tidy change.
"""

import argparse
import functools
import hashlib
import os
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).parents[2] / "cmake"))
from batches import Source, first_fit  # noqa: E402

TIDY = "clang-tidy-22"
PATTERNS = ["*.c", "*.cc", "*.h", "*.hpp"]
INCLUDE_PATH = [Path("."), Path("client_cli/c")]
FLAGS = ["-DGFS_MUTANTS", '-DGFS_VERSION="0"', '-DGFS_SOURCE_DIR="."', "-DMSGPACK_NO_BOOST", "-DFMT_SHARED",
         "-DSPDLOG_COMPILED_LIB", "-DSPDLOG_FMT_EXTERNAL"]
BATCH_FILES = 150
CACHE_DAYS = 30


def git_files(*arguments: str) -> set[Path]:
    listed = subprocess.check_output(["git", *arguments, "-z", "--", *PATTERNS], text=True)
    return {Path(name) for name in listed.split("\0") if os.path.isfile(name)}


def differing_from(commit: str, *options: str) -> set[Path]:
    """Includes the changes and the files that are not committed yet."""
    if subprocess.run(["git", "cat-file", "-e", commit], capture_output=True).returncode != 0:
        sys.exit(f"this clone does not have the commit {commit}; run `git fetch --unshallow`")
    return git_files("diff", "--name-only", *options, commit) | git_files("ls-files", "--others", "--exclude-standard")


@functools.cache
def content(file: Path) -> bytes:
    return file.read_bytes()


@functools.cache
def included_by(file: Path) -> set[Path]:
    names = re.findall(r'^\s*#\s*include\s*["<](.+?)[">]', content(file).decode(), re.M)
    places = (directory / name for name in names for directory in [file.parent, *INCLUDE_PATH])
    return {Path(os.path.normpath(place)) for place in places if place.is_file()}


def with_headers(files: list[Path]) -> set[Path]:
    found, pending = set(files), list(files)
    while pending:
        more = included_by(pending.pop()) - found
        found |= more
        pending += more
    return found


class CleanFiles:
    """The cache. Each clean file has an empty entry, whose name is the hash of everything that decides the result."""

    def __init__(self) -> None:
        self.directory = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "gfs/clang-tidy")
        self.directory.mkdir(parents=True, exist_ok=True)
        self.tool = subprocess.check_output([TIDY, "--version"]) + content(Path(".clang-tidy"))
        self.tool += content(Path(__file__))
        for entry in self.directory.iterdir():
            if entry.stat().st_mtime < time.time() - CACHE_DAYS * 86400:
                entry.unlink(missing_ok=True)

    def entry(self, file: Path) -> Path:
        digest = hashlib.sha256(self.tool)
        for one in sorted(with_headers([file])):
            digest.update(bytes(one) + b"\0" + content(one) + b"\0")
        return self.directory / digest.hexdigest()


def make_batches(files: list[Path]) -> list[list[Path]]:
    """The build renames clashing names with macros. Several checks ignore macros, so such files stay apart here."""
    groups: dict[bool, list[Source]] = {}
    for file in files:
        source = Source(Path("."), file)
        source.fixed = source.private
        is_program = re.search(rb"\bint (main|LLVMFuzzerTestOneInput)\(", content(file)) is not None
        # The public header gfs.hpp reuses the names of internal classes.
        source.alone = file.suffix in (".c", ".hpp") or (file.suffix == ".cc" and (source.alone or is_program))
        groups.setdefault(file.parts[0] == "tests", []).append(source)
    made = [batch for sources in groups.values() for batch in first_fit(sources, BATCH_FILES)]
    return sorted(([source.path for source in batch] for batch in made), key=len, reverse=True)


def run_tidy(batch: list[Path], reported: set[Path]) -> subprocess.CompletedProcess[str]:
    """Also reports on the headers of the batch, because some mistakes in a template show only where it is used."""
    is_c = batch[0].suffix == ".c"
    names = "|".join(re.escape(str(file)) for file in sorted(with_headers(batch) & reported))
    with tempfile.NamedTemporaryFile("w", suffix=".c" if is_c else ".cc") as unit:
        unit.writelines(f'#include "{file}"\n' for file in batch)
        unit.flush()
        return subprocess.run([TIDY, "--quiet", "--config-file=.clang-tidy", f"--header-filter=(^|/)({names})$",
                               unit.name, "--", "-std=gnu23" if is_c else "-std=c++23", *FLAGS,
                               *(f"-I{directory}" for directory in INCLUDE_PATH)],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def check(batch: list[Path], reported: set[Path], cache: CleanFiles) -> bool:
    done = run_tidy(batch, reported)
    if len(batch) > 1 and "[clang-diagnostic-error]" in done.stdout:  # the files may not compile together
        print(f"splitting the batch of {batch[0]}, because it does not compile", flush=True)
        middle = len(batch) // 2
        return check(batch[:middle], reported, cache) and check(batch[middle:], reported, cache)
    if done.returncode != 0:
        print(done.stdout or f"{TIDY} exited with status {done.returncode} on the batch of {batch[0]}", flush=True)
        return False
    for file in batch:
        cache.entry(file).touch()
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--since", required=True, help="check the files that differ from this commit")
    parser.add_argument("--exempt", required=True, help="ignore the files of this commit, also if they have moved")
    parser.add_argument("--jobs", type=int, default=1)
    options = parser.parse_args()
    if subprocess.run([TIDY, "--verify-config"], stdout=subprocess.DEVNULL).returncode != 0:
        return 1
    new = differing_from(options.exempt, "--find-renames", "-l0", "--diff-filter=A")
    files = sorted(differing_from(options.since) & new)
    cache = CleanFiles()
    # A file's result can depend on the rest of its batch, so the batches must not depend on the cache.
    batches = [batch for batch in make_batches(files) if not all(cache.entry(file).exists() for file in batch)]
    checked = sum(map(len, batches))
    with ThreadPoolExecutor(options.jobs) as pool:
        results = list(pool.map(lambda batch: check(batch, new, cache), batches))
    print(f"{len(files)} files: {checked} checked in {len(batches)} batches, {len(files) - checked} cached")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
