"""The stored formats and the interfaces that the user docs name, one item per line, read from the sources.

  python3 tests/compat/surface.py [SOURCE]

Reads by content: files may move, and comments and texts may change. surface.txt lists these lines, and those of
output_test.py, which runs the programs.
"""

import ast
import operator
import pathlib
import re
import sys
from typing import Iterable, Iterator

from sources import TOKEN, Member, Sources, Struct, closing, texts

ROOT = pathlib.Path(__file__).parents[2]
LIST = pathlib.Path(__file__).with_name("surface.txt")
DURATIONS = {"ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9, "min": 60 * 10**9, "h": 3600 * 10**9, "d": 86400 * 10**9}
SIZES = {"KiB": 2**10, "MiB": 2**20, "GiB": 2**30, "TiB": 2**40}
SUFFIXES = {"KB": 10**3, "MB": 10**6, "GB": 10**9, "TB": 10**12, "K": 2**10, "M": 2**20, "G": 2**30, "T": 2**40, "B": 1}
USER_DOCS = ("docs/guide", "docs/operations", "docs/reference")
SENDERS = re.compile(r'string_view kind = "([\w.]+)";\s*static constexpr Roles senders = ([^;]+);')
CLIENTS = re.compile(r"\bk(AnyClient|Writers|Everybody|Client|Reader|Admin|Guest)\b")
EVENT = re.compile(r'"((?:file|dir|chunk|lease|server|policy|snapshot|quota|epoch)\.[a-z_]+)"')


def messages(sources: Sources) -> Iterator[str]:
    """Each message kind, and each field that it and its reply have, down to the last struct."""
    for one in sources.structs:
        if not one.kind:
            continue
        yield f"message {one.kind}"
        for field in fields(sources, one, ()):
            yield f"message {one.kind} {field}"
        inner = one.scope + (one.name,)
        reply = one.aliases.get("Reply", ["Reply"])
        answer = sources.find("".join(reply), inner)
        if answer is not None and (answer.scope == inner or "Reply" in one.aliases):
            for field in fields(sources, answer, ()):
                yield f"message {one.kind} reply {field}"


def fields(sources: Sources, struct: Struct, above: tuple[Struct, ...]) -> Iterator[str]:
    if struct.passes_on:
        inner = struct_of(sources, struct, struct.members[struct.passes_on])
        assert inner is not None, f"{struct.name} passes on {struct.passes_on}, whose type is unknown"
        yield from fields(sources, inner, above)
    for name in struct.fields:
        member = struct.members.get(name)
        if name in struct.nested:
            outer, part = struct.nested[name]
            holder = sources.find(struct.members[outer].type[-1], struct.scope)
            member = holder.members.get(part) if holder else None
        inner = struct_of(sources, struct, member) if member is not None else None
        if member is None or inner is None or inner in above or not (inner.fields or inner.passes_on):
            yield f"{name} {wire_type(sources, struct, member.type) if member else 'value'}"
            continue
        many = "[]" if "vector" in member.type else ""
        for below in fields(sources, inner, (*above, struct)):
            yield f"{name}{many}.{below}"


def struct_of(sources: Sources, owner: Struct, member: Member) -> Struct | None:
    """The struct that a member is, or has many of."""
    scope = owner.scope + (owner.name,)
    for name in re.findall(r"\w+(?:::\w+)*", "".join(member.type)):
        found = sources.find(name, scope)
        if found is not None and (found.fields or found.passes_on):
            return found
    return None


def wire_type(sources: Sources, owner: Struct, type_: list[str]) -> str:
    """As msgpack has it. Names of C++ types are nobody's business."""
    name = type_[-1]
    if "vector" in type_:
        inner = type_[type_.index("<") + 1:-1]
        return "list of " + wire_type(sources, owner, inner)
    if name in ("string", "Bytes", "bool"):
        return {"string": "text", "Bytes": "bytes", "bool": "truth"}[name]
    if re.fullmatch(r"u?int\d+_t|double", name) or name in sources.enums:
        return "number"
    alias = owner.aliases.get(name) or sources.alias(name, owner.scope)
    if alias is None:
        return "id" if name == "RequestId" else "value"
    return {"Uuid": "id", "Number": "number"}.get(alias[0]) or wire_type(sources, owner, alias)


def log_entries(sources: Sources) -> Iterator[str]:
    """What the master's log holds: the place in the variant is the number on the disk."""
    for alias in sources.aliases.values():
        if "variant" not in alias:
            continue
        named = [sources.find(name, ()) for name in alias[alias.index("<") + 1:-1] if name not in (",", "::")]
        if all(one is not None and one.fields for one in named):
            for number, one in enumerate(named):
                if one is not None:
                    yield from (f"log entry {number} {field}" for field in fields(sources, one, ()))


def errors(sources: Sources) -> Iterator[str]:
    """Numbers, names, and what the programs exit with."""
    numbers: dict[str, str] = {}
    for source in sources.files:
        for body in re.findall(r"enum class Code\b[^{]*\{(.*?)\}", source.text, re.S):
            numbers.update(re.findall(r"(\w+)\s*=\s*(\d+)", body))
    exits = exit_names(sources)
    for source in sources.files:
        for body in re.findall(r"switch \(\w+\) \{(.*?)\n  \}", source.text, re.S):
            for cases, value in re.findall(r"((?:case Code::\w+:\s*)+)return ([^;]+);", body):
                for code in re.findall(r"Code::(\w+)", cases):
                    if value == f'"{code}"':
                        yield f"error {numbers[code]} {code}"
                    elif value.isdigit():
                        yield f"exit code of the daemons for {code}: {value}"
                    elif value in exits:
                        yield f"exit code of gfs-cli for {code}: {exits[value]}"
                    elif value.endswith("may_have_happened"):
                        yield f"error {numbers[code]} may have happened"
    yield from (f"exit code {number}" for number in exits.values())


def exit_names(sources: Sources) -> dict[str, str]:
    """The enumerators of the exit codes: the enum that ends with an interrupt's."""
    for source in sources.files:
        for body in re.findall(r"enum \w+ : int \{(.*?)\}", source.text, re.S):
            found = dict(re.findall(r"(\w+)\s*=\s*(\d+)", body))
            if "130" in found.values():
                return found
    return {}


def events(sources: Sources) -> Iterator[str]:
    """Kinds of events: literals where no message is declared, and those put together of "dir." and a word."""
    kinds = {one.kind for one in sources.structs}
    for source in sources.files:
        for kind in EVENT.findall(source.text):
            if kind not in kinds:
                yield f"event {kind}"
        yield from (f"event {kind}" for kind in re.findall(r'\.kind = "([\w.]+)"', source.text))
        yield from (f"event {kind}" for kind in re.findall(r'add_for_audit\(\s*"([\w.]+)"', source.text))
        for word in re.findall(r'\bkind_of\([^"()]*"(\w+)"', source.text):
            yield f"event dir.{word}"
            yield f"event file.{word}"


def health_codes(sources: Sources) -> Iterator[str]:
    """Those that a master reports, and those that gfs-cli explains."""
    for source in sources.files:
        yield from (f"health code {code}" for code in re.findall(r'HealthCode\{\s*"(GFS_\w+)"', source.text))
        yield from (f"health code {code}" for code in re.findall(r'codes\.\w+\(\s*"(GFS_\w+)"', source.text))


def variables(sources: Sources) -> Iterator[str]:
    """Of the environment."""
    for source in sources.files:
        for name in re.findall(r'(?:getenv|environment)\(\s*"([A-Z_]+)"', source.text):
            yield f"environment variable {name}"


OPTION = re.compile(r"\{\s*(?:0|'(.)')\s*,\s*\"([\w-]+)\"\s*,\s*\"([^\"]*)\"")
OPTION_BY_NAME = re.compile(r'\{\s*\.name = "([\w-]+)", \.help')


def verbs(sources: Sources) -> Iterator[str]:
    """Of gfs-cli, with their options; "=" stands for a value."""
    shared: dict[str, str] = {}  # what makes or holds lists of options, by name
    commands = ""
    for source in sources.files:
        for match in re.finditer(r"(?:std::vector<Option>&?|constexpr Option) (\w+)(?:\([^;{]*\))? ?\{|Command \w+\{",
                                 source.text):
            block = block_at(source.text, match.end() - 1)
            if match.group(1) is None:
                commands += block
            else:
                shared[match.group(1)] = block
    for block in re.split(r"(?=\.name = \"[^\"]+\",\s*\.group)", commands)[1:]:
        name = re.findall(r'\.name = "([^"]+)"', block)[0]
        yield f"verb {name}"
        yield from (f"verb {name} {option}" for option in options(block))
        for word in re.findall(r"\w+", re.sub(r'"(?:[^"\\]|\\.)*"', "", block)):
            yield from (f"verb {name} {option}" for option in options(shared.get(word, "")))
    for name, block in shared.items():
        if not re.search(rf"\b{name}\b", commands):  # of all verbs, or before the verb
            yield from (f"gfs-cli {option}" for option in options(block))


def options(block: str) -> Iterator[str]:
    for letter, name, value in OPTION.findall(block):
        for shown in (f"-{letter}" if letter else "", f"--{name}"):
            if shown:
                yield shown + ("=" if value else "")
    yield from (f"--{name}" for name in OPTION_BY_NAME.findall(block))


def block_at(text: str, at: int) -> str:
    """From the brace at `at` to the one that closes it; braces in strings do not count."""
    depth = 0
    for match in re.finditer(r'"(?:[^"\\]|\\.)*"|\'(?:[^\'\\]|\\.)\'|[{}]', text[at:]):
        depth += (match.group() == "{") - (match.group() == "}")
        if depth == 0:
            return text[at:at + match.end()]
    return text[at:]


def json_names(sources: Sources) -> Iterator[str]:
    """All names that gfs-cli writes with --json, whatever the verb. Fields that are printed for people do not count."""
    for source in sources.files:
        if not re.search(r"\bJson\b|\bordered_json\b|\.object\(", source.text):
            continue
        tokens = TOKEN.findall(source.text)
        at = 0
        while at + 2 < len(tokens):
            before, token, after = tokens[at:at + 3]
            if before == "print_fields" and token == "(":
                at = closing(tokens, at + 1)
            elif (before, after) in (("{", ","), ("[", "]")) and re.fullmatch(r'"[a-z]\w*"', token):
                yield f"json name {token[1:-1]}"
            at += 1


def formats(sources: Sources) -> Iterator[str]:
    """Disk formats by their magic: the numbers that stand beside it in the sources."""
    beside: dict[pathlib.Path, tuple[set[str], set[str]]] = {}
    for path, value in sources.constants(r"k\w*Magic"):
        beside.setdefault(path.with_suffix(""), (set(), set()))[0].add(magic_text(value))
    for path, value in sources.constants(r"k\w*Format"):
        beside.setdefault(path.with_suffix(""), (set(), set()))[1].add(value)
    for magics, numbers in beside.values():
        for magic in magics:
            for number in sorted(numbers) or ["without a number"]:
                yield f"disk format {magic} {number}"
    for _, value in sources.constants("kPublicProtocol"):
        yield f"protocol version {value}"


def magic_text(value: str) -> str:
    if '"' in value:
        return texts(re.findall(r'"[^"]*"', value)).replace("\\n", "").replace("\\0", "")
    number = int(value, 16)
    shown = number.to_bytes(8, "little").rstrip(b"\0")
    return shown.decode() if shown.isascii() else value


def settings(sources: Sources) -> dict[str, dict[str, str]]:
    """Of each daemon: names of settings (in its file) and flags ("--data"), with their defaults."""
    found: dict[str, dict[str, str]] = {}
    for source in sources.files:
        program = re.search(r'"(gfs-(?:master|chunkserver))"', source.text)
        if program is None or "CLI::App" not in source.text:
            continue
        flags = found.setdefault(program.group(1), {})
        scope = namespace_of(source.text)
        for name, variable in re.findall(r'add_(?:option|flag)\(\s*"([^"]+)"\s*,\s*([\w.]+)', source.text):
            flags[name] = default_of(sources, source.text, scope, variable) if "." in variable else "none"
        for name in re.findall(r'set_version_flag\(\s*"([^"]+)"', source.text):
            flags[name] = "none"
        for other in sources.files:
            if namespace_of(other.text) == scope:
                for getter, name, variable in re.findall(r'[>.](get\w*)\(\s*"([\w.]+)"\s*,\s*([\w.]+)\)', other.text):
                    default = default_of(sources, other.text, scope, variable)
                    flags[name] = shown_value(default, getter.removeprefix("get_"))
    return found


def gateway_flags(sources: Sources) -> Iterator[str]:
    for source in sources.files:
        if "CLI::App" in source.text and namespace_of(source.text) == ("gfs", "s3"):
            yield from (f"gfs-s3 flag {name}" for name in re.findall(r'_(?:option|flag)\(\s*"([^"]+)"', source.text))


def namespace_of(text: str) -> tuple[str, ...]:
    match = re.search(r"^namespace ([\w:]+) \{", text, re.M)
    return tuple(match.group(1).split("::")) if match else ()


def default_of(sources: Sources, text: str, scope: tuple[str, ...], variable: str) -> str:
    """What `settings.trash` is initialised with, if the file says what `settings` is."""
    name, *path = variable.split(".")
    declared = re.search(rf"([\w:]+)&? {name}\b[;,){{]", text)
    assert declared is not None, f"{variable}: its type is not declared in that file"
    struct = sources.find(declared.group(1), scope)
    value: list[str] = []
    for part in path:
        assert struct is not None and part in struct.members, f"{variable}: its declaration was not found"
        member = struct.members[part]
        value = member.value
        struct = sources.find("".join(member.type), struct.scope + (struct.name,))
    meant = sources.find("Settings", scope)  # what was given goes there, if anything was
    if not value and meant is not None and path[-1] in meant.members:
        value = meant.members[path[-1]].value
    if not value:
        return "none"
    if value[0].startswith('"'):
        return texts(value) or "none"
    return value[0] if value[0] in ("true", "false") else str(number_of(sources, value))


OPERATORS = {ast.Mult: operator.mul, ast.LShift: operator.lshift, ast.Add: operator.add, ast.Sub: operator.sub}


def number_of(sources: Sources, tokens: list[str]) -> int:
    """A constant expression; durations as nanoseconds."""
    words = []
    for token in tokens:
        number = re.fullmatch(r"([\d']+|0x[0-9a-f]+)(ns|us|ms|s|min|h|u?l*)", token)
        if number is not None:
            words.append(str(int(number.group(1).replace("'", ""), 0) * DURATIONS.get(number.group(2), 1)))
        elif token in SIZES:
            words.append(str(SIZES[token]))
        elif re.fullmatch(r"k[A-Z]\w*", token):
            _, value = next(sources.constants(token))
            words.append(f"({number_of(sources, re.findall(r'[A-Za-z_0-9]+|<<|[^ ]', value))})")
        elif token in OPERATORS_TEXT:
            words.append(token)
    return evaluate(ast.parse(" ".join(words), mode="eval").body)


OPERATORS_TEXT = ("*", "<<", "+", "-", "(", ")")


def evaluate(node: ast.AST) -> int:
    if isinstance(node, ast.Constant) and isinstance(node.value, int):
        return node.value
    assert isinstance(node, ast.BinOp), f"not a constant expression: {ast.dump(node)}"
    return int(OPERATORS[type(node.op)](evaluate(node.left), evaluate(node.right)))


def shown_value(value: str, kind: str) -> str:
    """As people write it: "256MiB", "10min"."""
    if kind not in ("size", "duration") or not value.isdigit() or value == "0":
        return "0s" if kind == "duration" and value == "0" else value
    units = SIZES if kind == "size" else DURATIONS
    for unit, factor in sorted(units.items(), key=lambda one: -one[1]):
        if int(value) % factor == 0:
            return f"{int(value) // factor}{unit}"
    return value


def plain_value(text: str) -> str:
    """The same for "72h" and "3d", "64MiB" and "67108864"."""
    match = re.fullmatch(r"([\d.]+) ?([A-Za-z]+)", text)
    if match is None:
        return text
    factor = DURATIONS.get(match.group(2)) or SIZES.get(match.group(2)) or SUFFIXES.get(match.group(2))
    kind = "duration" if match.group(2) in DURATIONS else "size"
    return text if factor is None else f"{kind} {float(match.group(1)) * factor:.0f}"


def listed_lines() -> list[str]:
    return [line for line in LIST.read_text(encoding="utf-8").splitlines() if line and not line.startswith("#")]


def add_lines(found: set[str]) -> None:
    """Adds to surface.txt what is new, each at its place."""
    head = [line for line in LIST.read_text(encoding="utf-8").splitlines() if line.startswith("#")]
    listed = listed_lines()
    new = sorted(found - set(listed))

    def place(line: str) -> list[tuple[int, str]]:  # numbers in their order
        return [(int(word) if word.isdigit() else -1, word) for word in line.split()]

    LIST.write_text("\n".join(head + sorted(listed + new, key=place)) + "\n", encoding="utf-8")
    print("\n".join(f"+ {line}" for line in new) or "nothing is new")


def words_in(pages: Iterable[pathlib.Path]) -> set[str]:
    return {word for page in pages for word in re.findall(r"\w+", page.read_text(encoding="utf-8"))}


def promised(root: pathlib.Path, sources: Sources, lines: set[str]) -> set[str]:
    """Drops the messages between nodes, and the fields, JSON names and variables that the user docs do not name.

    Commands, options and settings always count, because `help` and settings.md show all of them.
    """
    protocol = words_in([root / "docs/reference/protocol.md"])
    manual = words_in(page for folder in USER_DOCS for page in (root / folder).glob("*.md"))
    kinds = clients_kinds(sources) | {"event"}  # subscribers receive that one

    def is_promised(line: str) -> bool:
        match line.split():
            case ["message", kind]:
                return kind in kinds
            case ["message", kind, "reply", field, *_] | ["message", kind, field, *_]:
                return kind in kinds and set(re.findall(r"\w+", field)) <= protocol
            case ["json", "name", name] | ["environment", "variable", name]:
                return name in manual
        return True

    return set(filter(is_promised, lines))


def clients_kinds(sources: Sources) -> set[str]:
    return {kind for source in sources.files for kind, senders in SENDERS.findall(source.text)
            if CLIENTS.search(senders)}


def surface(sources: Sources) -> set[str]:
    """Returns all that the sources have, whether it is promised or not."""
    lines = set(gateway_flags(sources))
    for part in (messages, log_entries, errors, events, health_codes, variables, verbs, json_names, formats):
        found = set(part(sources))
        assert found, f"no {part.__name__} were found in the sources: tests/compat/surface.py reads them in another way"
        lines |= found
    for program, defaults in settings(sources).items():
        for name, value in defaults.items():
            word = "flag" if name.startswith("-") else "setting"
            lines.add(f"{program} {word} {name}" + (f" default {value}" if word == "setting" else ""))
    return lines


if __name__ == "__main__":
    tree = pathlib.Path(sys.argv[1]) if len(sys.argv) > 1 else ROOT
    read = Sources(tree)
    print("\n".join(sorted(promised(tree, read, surface(read)))))
