"""Reads the C++ sources for what others rely on: structs, enums, constants. By content, wherever it stands.

A reader of declarations, not a compiler: it knows as much C++ as this project's headers have.
"""

import os
import pathlib
import re
from dataclasses import dataclass, field
from typing import Iterator

TOKEN = re.compile(r'"(?:[^"\\\n]|\\.)*"|\'(?:[^\'\\\n]|\\.)+\'|[A-Za-z_]\w*|\.?\d(?:\'?[\w.])*|::|->|<<|[^\s\w]')
COMMENT = re.compile(r'("(?:[^"\\\n]|\\.)*"|\'(?:[^\'\\\n]|\\.)\')|//[^\n]*|/\*.*?\*/', re.S)
OPEN, CLOSE = "([{", ")]}"


@dataclass
class Member:
    """One data member: its type, and what it is initialised with (empty: nothing)."""
    type: list[str]
    value: list[str]


@dataclass
class Struct:
    """`scope` names the namespaces and structs around it, outermost first."""
    name: str
    scope: tuple[str, ...]
    members: dict[str, Member] = field(default_factory=dict)
    aliases: dict[str, list[str]] = field(default_factory=dict)
    fields: list[str] = field(default_factory=list)  # as GFS_FIELDS or named_fields have them
    nested: dict[str, tuple[str, str]] = field(default_factory=dict)  # fields that are a member of a member
    passes_on: str = ""                              # a member that is packed in place of this struct
    kind: str = ""                                   # of a message


@dataclass
class Source:
    path: pathlib.Path
    text: str  # without comments


def without_comments(text: str) -> str:
    return COMMENT.sub(lambda match: match.group(1) or " ", text)


def texts(tokens: list[str]) -> str:
    """Neighbouring string literals as the compiler joins them."""
    return "".join(token[1:-1] for token in tokens if token.startswith('"'))


def closing(tokens: list[str], at: int) -> int:
    """The index of the bracket that closes the one at `at`."""
    depth = 0
    for i in range(at, len(tokens)):
        if tokens[i] in OPEN:
            depth += 1
        elif tokens[i] in CLOSE:
            depth -= 1
            if depth == 0:
                return i
    return len(tokens) - 1


def after_template(tokens: list[str]) -> int:
    """The index of what follows `template <...>`."""
    depth = 0
    for i, token in enumerate(tokens):
        depth += (token == "<") - (token == ">")
        if token == ">" and depth == 0:
            return i + 1
    return len(tokens)


def split(tokens: list[str], separator: str = ",") -> list[list[str]]:
    """Splits where no bracket is open; `<` opens one if a type stands before it."""
    parts: list[list[str]] = [[]]
    depth = 0
    for token in tokens:
        if token in OPEN or token == "<":
            depth += 1
        elif token in CLOSE or token == ">":
            depth -= 1
        if token == separator and depth == 0:
            parts.append([])
        else:
            parts[-1].append(token)
    return [part for part in parts if part]


def source_paths(root: pathlib.Path) -> list[pathlib.Path]:
    """It does not enter what it leaves out: other tests make and remove folders there at the same time."""
    def fail(error: OSError) -> None:
        raise error

    paths = []
    for folder, folders, names in os.walk(root, onerror=fail):
        left_out = ("tests", "examples", "build", "gfs-data") if pathlib.Path(folder) == root else ("node_modules",)
        folders[:] = [one for one in folders if one not in left_out and not one.startswith((".", "__"))]
        paths += [pathlib.Path(folder, name) for name in names if name.endswith((".h", ".cc"))]
    return sorted(paths)


class Sources:
    """All sources below `root` but tests and examples."""

    def __init__(self, root: pathlib.Path):
        self.files = [Source(path, without_comments(path.read_text(encoding="utf-8"))) for path in source_paths(root)]
        self.structs: list[Struct] = []
        self.aliases: dict[tuple[str, ...], list[str]] = {}  # by qualified name
        self.enums: set[str] = set()
        for source in self.files:
            code = re.sub(r"^[ \t]*#(?:[^\n]*\\\n)*[^\n]*", "", source.text, flags=re.M)
            self._scope(TOKEN.findall(code), (), None)

    def alias(self, name: str, scope: tuple[str, ...]) -> list[str] | None:
        """Of the aliases with this name, the one whose namespace is nearest to `scope`."""
        named = [qualified for qualified in self.aliases if qualified[-1] == name]
        nearest = max(named, key=lambda one: len(os.path.commonprefix([one, scope])), default=None)
        return self.aliases[nearest] if nearest else None

    def _scope(self, tokens: list[str], scope: tuple[str, ...], inside: Struct | None) -> None:
        """Walks over the declarations of a namespace or struct."""
        at = 0
        while at < len(tokens):
            end = at
            while end < len(tokens) and tokens[end] not in (";", "{"):
                end = closing(tokens, end) + 1 if tokens[end] in "([" else end + 1
            head = tokens[at:end]
            while len(head) > 1 and head[0] in ("public", "private", "protected") and head[1] == ":":
                head = head[2:]
            if head[:1] == ["template"]:
                head = head[after_template(head):]
            if end >= len(tokens) or tokens[end] == ";":
                self._statement(head, scope, inside)
                at = end + 1
                continue
            stop = closing(tokens, end)
            body = tokens[end + 1:stop]
            at = stop + 1
            if head[:1] == ["namespace"]:
                names = tuple(name for name in head[1:] if name != "::")
                self._scope(body, scope + names, None)
            elif head[:1] == ["enum"]:
                self.enums.add(head[2] if len(head) > 2 and head[1] == "class" else head[1] if len(head) > 1 else "")
            elif "(" not in head and "=" not in head and ("struct" in head or "class" in head):
                word = "struct" if "struct" in head else "class"
                name = next((token for token in head[head.index(word) + 1:] if token.isidentifier()), "")
                made = Struct(name, scope)
                self.structs.append(made)
                self._scope(body, scope + (name,), made)
            elif "=" in head or ("(" not in head and head and head[-1].isidentifier() and "operator" not in head):
                while at < len(tokens) and tokens[at] != ";":  # a value in braces
                    at = closing(tokens, at) + 1 if tokens[at] in OPEN else at + 1
                self._statement(head + tokens[end:at], scope, inside)
                at += 1
            elif inside is not None:
                self._function(body, inside)

    def _statement(self, tokens: list[str], scope: tuple[str, ...], inside: Struct | None) -> None:
        if not tokens or tokens[0] in ("template", "friend", "static_assert", "typedef"):
            return
        if tokens[0] == "using" and "=" in tokens:
            if inside is None:
                self.aliases[(*scope, tokens[1])] = tokens[3:]
            else:
                inside.aliases[tokens[1]] = tokens[3:]
            return
        if inside is None:
            return
        if tokens[0] == "GFS_FIELDS":
            inside.fields = [token for token in tokens[2:-1] if token != ","]
            return
        first, *others = split(tokens)
        equals = first.index("=") if "=" in first else first.index("{") if "{" in first else len(first)
        if "(" in first[:equals] or equals < 2:
            return  # a function
        if "static" in first[:equals]:
            if first[equals - 1] == "kind":
                inside.kind = texts(first)
            return
        kind = first[:equals - 1]
        for one in [first[equals - 1:], *others]:
            inside.members[one[0]] = Member(kind, one[2:] if one[1:2] == ["="] else one[2:-1])

    @staticmethod
    def _function(body: list[str], inside: Struct) -> None:
        """How a message is read that does not use GFS_FIELDS."""
        if "named_fields" in body:
            inside.fields = [token[1:-1] for token in body if token.startswith('"')]
            inside.nested = {name[1:-1]: (outer, inner) for name, outer, dot, inner
                             in zip(body, body[2:], body[3:], body[4:]) if name.startswith('"') and dot == "."}
        elif "unpack_fields" in body and body[0] == "return":
            inside.passes_on = body[1]

    def find(self, name: str, scope: tuple[str, ...]) -> Struct | None:
        """The struct that `name` means within `scope`: the innermost one."""
        parts = [part for part in name.split("::") if part]
        found = [one for one in self.structs if one.name == parts[-1]]
        for size in range(len(scope), -1, -1):
            wanted = scope[:size] + tuple(parts[:-1])
            for one in found:
                if one.scope == wanted:
                    return one
        return found[0] if len(found) == 1 else None

    def constants(self, name: str) -> Iterator[tuple[pathlib.Path, str]]:
        """Each constant whose name matches `name`, with the text of its value."""
        for source in self.files:
            for match in re.finditer(rf"\b({name})\s*(?:=|\{{)\s*([^;]*?)\}}?;", source.text):
                yield source.path, match.group(2)
