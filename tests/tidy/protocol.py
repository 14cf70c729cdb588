#!/usr/bin/env python3
"""Checks that docs/reference/protocol.md lists every message that a client may send, with exactly the fields of its
request and reply.

The page writes `kind {field, field: default}`, then `← {field}`, or `← Name` for an answer of a named type. Other
fields may stand in the text of the same section, as `field` or `field: value`. Usage: protocol.py ROOT
"""

import pathlib
import re
import sys
from collections.abc import Iterator

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).parents[1] / "compat"))
from sources import Sources, Struct  # noqa: E402
from surface import clients_kinds  # noqa: E402

PAGE = "docs/reference/protocol.md"
QUESTION = re.compile(r"(?<![\w.])((?:[a-z_]+\.)?[a-z_]+) \{")
UNUSED = {"reserved", "detail"}  # no node reads them


def names_in(text: str, at: int) -> set[str]:
    """The names of the map that begins at `at`, without those of maps in it."""
    names: set[str] = set()
    depth, word = 0, ""
    for letter in text[at:]:
        depth += letter in "{[("
        depth -= letter in "}])"
        if depth == 0 or (depth == 1 and letter == ","):
            names.add(word.split(":")[0].strip(" {\n"))
            word = ""
        elif depth == 1:
            word += letter
        if depth == 0:
            break
    return {name for name in names if re.fullmatch(r"\w+", name)}


def answer_of(sources: Sources, message: Struct) -> Struct | None:
    """Returns None if the reply is empty, or is a type that the page names."""
    return None if "Reply" in message.aliases else sources.find("Reply", (*message.scope, message.name))


def check_protocol(root: pathlib.Path) -> Iterator[str]:
    sources = Sources(root)
    page = (root / PAGE).read_text(encoding="utf-8")
    questions: dict[str, list[re.Match[str]]] = {}
    for match in QUESTION.finditer(page):
        questions.setdefault(match[1], []).append(match)
    messages = {one.kind: one for one in sources.structs if one.kind}
    for kind in sorted(clients_kinds(sources)):
        if kind not in questions:
            yield f"{PAGE} has no `{kind} {{...}}`, which clients may send"
            continue
        asked: set[str] = set()
        answered: set[str] = set()
        said: set[str] = set()
        answer = answer_of(sources, messages[kind])
        for match in questions[kind]:
            asked |= names_in(page, match.end() - 1)
            section = page[page.rfind("\n## ", 0, match.start()):].split("\n## ")[1]
            said |= set(re.findall(r"`(\w+)(?:: \w+)?`", section))
            arrow = page.find("←", match.end())
            following = page.find("→", match.end()) % len(page)
            if answer and 0 <= arrow < following and page[arrow + 1:].lstrip(" `\n").startswith("{"):
                answered |= names_in(page, page.index("{", arrow))
        for what, shown, real in (("question", asked, messages[kind].fields),
                                  ("answer", answered, answer.fields if answer else [])):
            for name in sorted(shown - set(real)):
                yield f"{PAGE}: the {what} of {kind} has no field {name}"
            for name in real:
                if name not in shown | said | UNUSED:
                    yield f"{PAGE}: the {what} of {kind} has the field {name}, too"


def main() -> int:
    problems = list(check_protocol(pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".")))
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
