#!/usr/bin/env python3
"""batches.py ROOT FOLDER FILES SOURCE...: writes to FOLDER files that include the sources, at most FILES each.

Prints their names, one a line.

What a source keeps to itself, in its unnamed namespace, must mean nothing to the others of its batch, and nobody has to
know the names in other files. So all headers of a batch are included first, and a private name that another source of
the batch uses, too, gets a number for as long as its own source is read. Where that cannot be done (a member, a test
suite or something in its headers has the name, too), its source comes later or in another batch. A source with macros
of its own, which may be meant for the headers after them, stays alone; so does one that only sometimes includes a
header.
"""
import pathlib
import re
import sys

COMMENT_OR_STRING = re.compile(r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"', re.S)
UNNAMED_NAMESPACE = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.S | re.M)  # as clang-format writes it
TYPE = re.compile(r"(?:struct|class|enum class|enum|union|using) (\w+)")
OTHER = re.compile(r"(\w+) ?(?:[({=;\[]|$)")  # a function or a variable: the word before its brackets or its value
NO_NAME = re.compile(r"(?:template|static_assert|namespace)\b|using (?:\w+;|enum |namespace )|[A-Z_]+\(")
MEMBER = re.compile(r"(?:\.|->|::)\s*(~?\w+)")
MEMBER_DEFINITION = re.compile(r"^[^=({\n]*::~?\w+\(.*", re.M)
SUITE = re.compile(r"^(?:TYPED_)?TEST(?:_F|_P)?\((\w+)|^INSTANTIATE_TEST_SUITE_P\(\w+, (\w+)", re.M)
INCLUDE = re.compile(r'^#include ([<"].*[>"])', re.M)
ALONE = re.compile(r"^\s*#\s*define|^#if(?:(?!^#endif).)*^#include", re.M | re.S)


def without_comments(text: str) -> str:
    return COMMENT_OR_STRING.sub(lambda found: '""' if found[0].endswith('"') else "", text)


def declared(text: str) -> set[str]:
    """The names declared outside of classes and functions: they begin in the first column, as clang-format has it."""
    text = without_comments(text)
    while (shorter := re.sub(r"<[^<>;{}]*>|\[\[[^\]]*\]\]", "", text)) != text:
        text = shorter
    text = re.sub(r"\w+::", "", MEMBER_DEFINITION.sub("", text))
    lines = [line.rstrip() for line in re.findall(r"^[A-Za-z_].*", text, re.M) if not NO_NAME.match(line)]
    return {found[1] for line in lines if (found := TYPE.match(line) or OTHER.search(line))}


class Source:
    """What a file keeps to itself, what it mentions other than as members of something, what its headers declare."""

    headers: dict[str, set[str]] = {}  # path: (declared there, and in the headers that it includes)

    def __init__(self, root: pathlib.Path, path: pathlib.Path) -> None:
        text = path.read_text(encoding="utf-8")
        code = without_comments(text)
        self.path = path
        self.alone = ALONE.search(text) is not None
        self.includes = INCLUDE.findall(text)
        self.private = set().union(*map(declared, UNNAMED_NAMESPACE.findall(text)))
        self.mentioned = set(re.findall(r"(?:(?<![\w.:>])|(?<=[^-]>))\w+", code))
        suites = {name for pair in SUITE.findall(text) for name in pair}
        self.included = self.declared_by_headers(root, text)
        self.fixed = self.private & (set(MEMBER.findall(code)) | suites | self.included)  # must keep their names

    @classmethod
    def declared_by_headers(cls, root: pathlib.Path, text: str) -> set[str]:
        found: set[str] = set()
        for name in re.findall(r'^#include "(.*)"', text, re.M):
            if name not in cls.headers:
                cls.headers[name] = set()
                if (root / name).exists():
                    header = (root / name).read_text(encoding="utf-8")
                    cls.headers[name] = declared(header) | cls.declared_by_headers(root, header)
            found |= cls.headers[name]
        return found

    def clashes(self, other: "Source") -> set[str]:
        """Private names of this source that mean something in the other one."""
        return (self.private & other.mentioned) | ((self.private & other.included) - self.included)

    def can_follow(self, earlier: "Source") -> bool:
        """The earlier source does not see this one's names, but the headers of both come first."""
        if self.alone or earlier.alone:
            return False
        return not (earlier.clashes(self) & earlier.fixed or (self.fixed & earlier.included) - self.included)


def batches(root: pathlib.Path, paths: list[pathlib.Path], files: int) -> list[list[Source]]:
    sources = [Source(root, path) for path in paths]
    return first_fit(sorted(sources, key=lambda one: sum(bool(one.fixed & two.mentioned)
                                                         for two in sources if two is not one)), files)


def first_fit(sources: list[Source], files: int) -> list[list[Source]]:
    made: list[list[Source]] = []
    for source in sources:
        for batch in made:
            if len(batch) < files and all(map(source.can_follow, batch)):
                batch.append(source)
                break
        else:
            made.append([source])
    return made


def text_of(root: pathlib.Path, batch: list[Source]) -> str:
    if len(batch) == 1:
        return f'#include "{batch[0].path.relative_to(root)}"\n'
    lines = [f"#include {name}" for name in dict.fromkeys(name for source in batch for name in source.includes)]
    for number, source in enumerate(batch):
        clashes = sorted(set().union(*(source.clashes(other) for other in batch if other is not source)) - source.fixed)
        lines += [f"#define {name} {name}_{number}" for name in clashes]
        lines.append(f'#include "{source.path.relative_to(root)}"')
        lines += [f"#undef {name}" for name in clashes]
    return "\n".join(lines) + "\n"


def main() -> None:
    root, folder, files = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), int(sys.argv[3])
    folder.mkdir(parents=True, exist_ok=True)
    for number, batch in enumerate(batches(root, [pathlib.Path(name) for name in sys.argv[4:]], files)):
        file = folder / f"{number}.cc"
        text = text_of(root, batch)
        if not file.exists() or file.read_text(encoding="utf-8") != text:
            file.write_text(text, encoding="utf-8")
        print(file)


if __name__ == "__main__":
    main()
