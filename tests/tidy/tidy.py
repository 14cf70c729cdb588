#!/usr/bin/env python3
"""Reads the source lines and fails on what breaks the structure of the source tree.

* An include that goes up or sideways between layers or between the folders of one, or is not written from the root.
* A pure folder that knows of sockets, disks or coroutines.
* Two types of one name in one namespace: the linker would silently use the code of one for both.
* A clock, machine randomness or sleeping in node code, which gets them from its constructor.
* A walk over an unordered container where decisions are made: the order would differ from run to run.
* Replicated state outside master/state, or a test of the log level outside its replay rules.
* A branch on `unknown_kind`, which only an older peer would answer, or on the text of an error.

Best effort, by regular expressions. Usage: tidy.py ROOT
"""

import functools
import pathlib
import re
import sys
from collections.abc import Iterator

Problems = Iterator[tuple[int, str]]  # line and reason

# Layers from the bottom up. A folder includes itself and what stands in the rows above it here, never its neighbours.
LAYERS = [
    ["base"],
    ["bus"],
    ["gossip"],
    ["master", "chunkserver", "client_cli/client"],
    ["client_cli/transfer"],
    ["client_cli/mirror", "client_cli/splits"],
    ["client_cli/trash"],
    ["client_cli/embedded", "client_cli/c"],
    ["client_cli/cli", "client_cli/mount", "client_cli/s3"],
]
EVERYTHING = ("tests", "examples")  # may include all of it, and one another

# The same inside a folder: a part includes only parts to its left. "." are the files that stand in the folder itself.
# Folders that are joined by "|" form one part.
PARTS = {
    "master": "state < settings.h < log < cluster < files < health < migration < .",
    "master/state": "containers < namespace chunks < .|ops|keys|queues|mounts|consensus|deletion|expiry|packs|objects"
    "|backup|versions|work|holes|migration",
    "master/log": "monitoring consensus/raft < journal < events < checkpoint < recovery < consensus < .",
    "master/cluster": "servers < keys versions < layout < overload repair < space packs masters < .",
    "master/files": "events versions < backup < expiry < objects queues < services < mounts shadow < .",
    "master/health": "work < report < alerts < web < .",
    "chunkserver": "format monitoring < journal < store < disks < heartbeat < replica < repair < primary < .",
    "client_cli/client": "settings.h file.h appends.h record_format.h < cluster < io < append < events"
    " < .|whole < objects operations",
    "client_cli/mount": "kernel.h < requests.h < status.h connection.h < node_table.h session.h < files < leases < ."
    " < fuse",
    "client_cli/s3": "protocol < gateway.h data/buffers.h < call.h < data < forms handlers|multipart < page < ."
                     " < server",
    "client_cli/cli": "output < demo < session < transfer commands/commands.h < commands < .",
}

# Decisions and formats without I/O: fed with values and asked for values.
PURE = ("master/state", "master/log/consensus/raft", "chunkserver/format")
IMPURE = ("bus/endpoint.h", "base/disk/", "base/runtime/")

# tests/sim/main.cc says how much faster than real time a run was.
CLOCK_FOLDERS = ("base/", "bus/zmq/", "client_cli/cli/", "tests/bench/", "tests/sim/main.cc")
CLOCKS = re.compile(
    r"\b(?:system_clock|steady_clock|high_resolution_clock|utc_clock)\s*::\s*now\s*\("
    r"|(?<![\w.>:])(?:std::)?s?rand\s*\(\s*\)"
    r"|\bsrand\s*\(|\brandom_device\b|\bthis_thread\s*::\s*sleep"
)
ORDER_FOLDERS = ("master/", "chunkserver/")
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^">]+)[">]', re.M)
SCOPE_OR_TYPE = re.compile(r"^namespace ([\w:]*) ?\{|^(\})  // namespace|^(?:struct|class|enum class) (\w+) [^;(]*?\{",
                           re.M)
UNORDERED = re.compile(r"\bunordered_(?:multi)?(?:map|set)\s*<")
WALK = re.compile(r"\bfor\s*\((?:[^;()]|\([^()]*\))*?[^:]:\s*(?!:)\*?([A-Za-z_][\w.\->]*)\s*\)")

# Only the replay rules compare log levels. A migration raises the level, and a reader refuses an unknown one.
LEVEL_DECIDERS = ("master/state/replay_rules.", "master/migration/")
LEVEL_READERS = ("master/state/", "master/log/checkpoint/")
LEVEL = r"(?:\bkLevel\b|\blevel_of\([^;]*?\)|(?:\.|->)level\b(?:\(\))?(?![.\w]))"
COMPARES = r"\s(?:[=!]=|[<>]=?|<=>)\s"
LEVEL_TEST = re.compile(rf"\b(?:has_level|needed_level|kLevelOf\w*)\b|{LEVEL}{COMPARES}(?!log::|Level::)"
                        rf"|{COMPARES}+(?:[\w:]|\.|->|\(\))*?{LEVEL}")
LEVEL_READ = re.compile(r"\bis_known_level\b|(?:\.|->)level\(\)")
# What apply() works with.
STATE_CHANGE = re.compile(r"\b(?:StateUpdate|StateTables|ReplayRules)\b|\bstate_?(?:\(\))?(?:\.|->)rules\(\)"
                          r"|^struct \w+Op \{", re.M)

# These classify every error code, in a table or a switch.
CODE_TABLES = ("base/result.cc", "client_cli/client/cluster/retry_policy.cc", "client_cli/cli/session/advice.cc",
               "client_cli/cli/session/exit_code.cc")
UNKNOWN_KIND = re.compile(r"(\bfail\(\s*|\bError\s*[{(]\s*)?(?:gfs::)?\bCode::unknown_kind\b")
UNKNOWN_KIND_TEST = re.compile(r"[=!]=\s*(?:gfs::)?Code::unknown_kind\b|\bCode::unknown_kind\s*[=!]=")

TEXT_FORMATTERS = ("client_cli/cli/session/error_text.cc",)  # shortens messages for display
# The `reason` of an event is a documented value, not the text of an error.
ERROR_TEXT = r"(?<!event)(?:\.|->)(?:message|reason)\b|\berror(?:\(\))?(?:\.|->)text\(\)"
FIXED_TEXT = r'(?:"|(?:\w+::)*k[A-Z])'
TEXT_TEST = re.compile(rf"(?:{ERROR_TEXT})(?:\s*\.(?:contains|starts_with|ends_with|r?find|compare)\("
                       rf'|\s+[=!]=\s+{FIXED_TEXT})|"\s+[=!]=\s+(?:\w|\.|->|\(\))*?(?:{ERROR_TEXT})')


def below(path: str, folder: str) -> bool:
    return path == folder or path.startswith(folder + "/")


def layer_of(path: str) -> tuple[str, int] | None:
    """Its folder in LAYERS and that one's row; the last row for tests and examples; None for anything else."""
    for row, folders in enumerate(LAYERS):
        for folder in folders:
            if below(path, folder):
                return folder, row
    top = path.split("/")[0]
    return (top, len(LAYERS)) if top in EVERYTHING else None


@functools.cache
def parts_of(folder: str) -> dict[str, tuple[str, int]]:
    """Each subfolder's part and column, the longest names first."""
    columns = [column.split() for column in PARTS.get(folder, "").split(" < ")]
    found = {name: (part, number) for number, column in enumerate(columns) for part in column
             for name in part.split("|")}
    return dict(sorted(found.items(), key=lambda item: -len(item[0])))


def part_of(path: str, folder: str) -> tuple[str, int | None]:
    inside = path.removeprefix(folder + "/")
    for name, found in parts_of(folder).items():
        if below(inside, name):
            return found
    return parts_of(folder).get(".", (".", 0)) if "/" not in inside else (".", None)


def without_comments_and_strings(text: str) -> str:
    """Blanks them, except for line breaks and the quotes around an ordinary string."""

    def blank(match: re.Match[str]) -> str:
        spaces = re.sub(r"[^\n]", " ", match.group(0))
        return f'"{spaces[1:-1]}"' if match.group(0).startswith('"') else spaces

    return re.sub(r'//[^\n]*|/\*.*?\*/|R"\(.*?\)"|"(?:\\.|[^"\\\n])*"', blank, text, flags=re.S)


def check_include(path: str, target: str, quoted: bool) -> str | None:
    theirs = layer_of(target)
    if theirs is None:
        return f'"{target}" is not written from the root, or is no folder of ours' if quoted else None
    mine = layer_of(path)
    if mine is None or mine[1] == len(LAYERS):
        return None
    if theirs[1] > mine[1]:
        return f"{mine[0]} includes {target}: includes go down"
    if theirs[1] == mine[1] and theirs[0] != mine[0]:
        return f"{mine[0]} includes {target}: neighbours never include one another"
    if any(below(path, folder) for folder in PURE) and target.startswith(IMPURE):
        return f"includes {target}: this folder is pure"
    shared = (folder for folder in PARTS if below(path, folder) and below(target, folder))
    return next(filter(None, (check_parts(path, target, folder) for folder in shared)), None)


def check_parts(path: str, target: str, folder: str) -> str | None:
    here, there = part_of(path, folder), part_of(target, folder)
    for name, (_, column) in ((path, here), (target, there)):
        if column is None:
            return f"{name} stands in no part of {folder} that tidy.py knows"
    if here[0] != there[0] and (there[1] or 0) >= (here[1] or 0):
        return f"{here[0]} includes {target}: in {folder} the order is {PARTS[folder]}"
    return None


def check_includes(path: str, text: str) -> Problems:
    for found in INCLUDE.finditer(text):
        problem = check_include(path, found[2], found[1] == '"')
        if problem:
            yield text.count("\n", 0, found.start(2)) + 1, problem


def check_clocks(path: str, code: str) -> Problems:
    if path.startswith(CLOCK_FOLDERS):
        return
    for number, line in enumerate(code.splitlines(), 1):
        found = CLOCKS.search(line)
        if found:
            yield number, f"{found.group(0).strip()}: time and randomness come from the constructor"


def matches(pattern: re.Pattern[str], code: str, why: str) -> Problems:
    return ((code.count("\n", 0, found.end()) + 1, why) for found in pattern.finditer(code))


def check_state(path: str, code: str) -> Problems:
    if not path.startswith("master/") or path.startswith("master/state/"):
        return
    why = "replicated state, its ops and their rules belong in master/state"
    if "/state/" in path:
        yield 1, why
    if not path.startswith(LEVEL_READERS):
        yield from matches(STATE_CHANGE, code, why)


def check_levels(path: str, code: str) -> Problems:
    if path.startswith(LEVEL_DECIDERS) or "evel" not in code:
        return
    why = "tests the log level: services assume the newest, and apply() has master/state/replay_rules.h"
    found = set(matches(LEVEL_TEST, code, why))
    if not path.startswith(LEVEL_READERS):
        found.update(matches(LEVEL_READ, code, why))
    yield from sorted(found)


def check_errors(path: str, code: str) -> Problems:
    why = "branches on unknown_kind: every peer has our protocol, and so knows the request"
    if path in CODE_TABLES:
        yield from matches(UNKNOWN_KIND_TEST, code, why)
    elif "unknown_kind" in code:
        yield from ((code.count("\n", 0, found.end()) + 1, why) for found in UNKNOWN_KIND.finditer(code)
                    if not found[1])
    if path not in TEXT_FORMATTERS and re.search(r"message|reason|text\(", code):
        yield from matches(TEXT_TEST, code, "decides on the text of an error: use its code, cause or another field")


def unordered_names(code: str) -> set[str]:
    """Names declared as unordered containers: the word after the closing '>' of the type."""
    names: set[str] = set()
    for start in UNORDERED.finditer(code):
        depth = 1
        at = start.end()
        while at < len(code) and depth > 0:
            depth += {"<": 1, ">": -1}.get(code[at], 0)
            at += 1
        name = re.match(r"[\s&*]*([A-Za-z_]\w*)", code[at:])
        if name:
            names.add(name.group(1))
    return names


def check_order(path: str, code: str, header_code: str) -> Problems:
    if not path.startswith(ORDER_FOLDERS):
        return
    names = unordered_names(code) | unordered_names(header_code)
    for walk in WALK.finditer(code):
        name = re.split(r"\.|->", walk.group(1))[-1]
        if name in names:
            number = code.count("\n", 0, walk.start()) + 1
            yield number, f"walks the unordered {name}: its order differs from run to run"


def types_of(text: str) -> Iterator[str]:
    """The full names of those that it defines for the whole program."""
    scopes: list[str] = []
    for scope, end, name in SCOPE_OR_TYPE.findall(text):
        if end:
            del scopes[-1:]
        elif not name:
            scopes.append(scope)
        elif scopes and all(scopes):
            yield "::".join([*scopes, name])


def check_file(root: pathlib.Path, path: str, text: str) -> Iterator[str]:
    code = without_comments_and_strings(text)
    header = (root / path).with_suffix(".h")
    header_code = ""
    if path.endswith(".cc") and header.is_file():
        header_code = without_comments_and_strings(header.read_text(encoding="utf-8"))
    checks = [check_includes(path, text), check_clocks(path, code), check_order(path, code, header_code)]
    if path.split("/")[0] not in EVERYTHING:
        checks += [check_state(path, code), check_levels(path, code), check_errors(path, code)]
    for check in checks:
        yield from (f"{path}:{number}: {why}" for number, why in check)


def check_tree(root: pathlib.Path) -> list[str]:
    tops = sorted({folder.split("/")[0] for row in LAYERS for folder in row} | set(EVERYTHING))
    files = [file for top in tops for file in sorted((root / top).rglob("*")) if file.suffix in (".h", ".cc")]
    texts = {file.relative_to(root).as_posix(): file.read_text(encoding="utf-8") for file in files}
    problems: list[str] = []
    homes: dict[str, str] = {}
    for path, text in texts.items():
        if layer_of(path) is None:
            continue
        problems += check_file(root, path, text)
        problems += [f"{path}: {name} is a type of {homes[name]}, too"
                     for name in types_of(text) if homes.setdefault(name, path) != path]
    return problems


def main() -> int:
    root = pathlib.Path(sys.argv[1])
    if not (root / "base" / "result.h").is_file():
        print(f"{root} is not the project's root")
        return 2
    problems = check_tree(root)
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
