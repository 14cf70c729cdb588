"""Checks that the paragraphs of all Markdown files are wrapped: no line is too wide, and none breaks early.

Usage: prose.py ROOT [--fix] [FILE...]. With --fix, it wraps the paragraphs that are wrong again. Code blocks, tables
and headings are left alone, and a link or a code span is never split.
"""

import argparse
import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

WIDTH = 120
# A line breaks early if the next word would have ended before this column. The slack lets a small edit stay small.
FULL = 100

ITEM = re.compile(r" *(?:(?:[*+-]|\d+\.|>) +)?")
NOT_PROSE = re.compile(r" *(?:$|#+ |\||<[a-z!/]|!\[|\[[^\]]+\]: |---+$)")
FENCE = re.compile(r" *(```|~~~)")
WORD = re.compile(r"(?:`[^`]*`|\[[^\]]*\]\([^)\s]*\)|\S)+")
STARTS_BLOCK = re.compile(r"(?:[*+-]|\d+[.)]|#+)$|[>|<]|!\[")


@dataclass
class Paragraph:
    """A paragraph, or one item of a list."""

    start: int  # the index of its first line
    lines: list[str]

    def wrapped(self) -> list[str]:
        marker = marker_of(self.lines[0])
        indent = marker if ">" in marker else " " * len(marker)
        first, *others = words_of(" ".join(text_of(line) for line in self.lines))
        lines = [marker + first]
        for word in others:
            if len(lines[-1]) + 1 + len(word) <= WIDTH:
                lines[-1] += " " + word
            else:
                lines.append(indent + word)
        return lines

    def problems(self) -> Iterator[tuple[int, str]]:
        for index, line in enumerate(self.lines):
            number = self.start + index + 1
            if len(line) > WIDTH and len(words_of(text_of(line))) > 1:
                yield number, f"the line has {len(line)} columns, and the limit is {WIDTH}"
            rest = words_of(" ".join(text_of(later) for later in self.lines[index + 1:]))
            if rest and len(line) + 1 + len(rest[0]) <= FULL:
                yield number, "the line breaks early"


def marker_of(line: str) -> str:
    """Returns the indentation of a line, with the bullet, number or quotation mark that follows it."""
    match = ITEM.match(line)
    return match[0] if match else ""


def text_of(line: str) -> str:
    return line[len(marker_of(line)):].rstrip()


def words_of(text: str) -> list[str]:
    """Splits text where a line may break. A word that would start a list or a table stays with the previous word."""
    words: list[str] = []
    for word in WORD.findall(text):
        if words and STARTS_BLOCK.match(word):
            words[-1] += " " + word
        else:
            words.append(word)
    return words


def paragraphs_of(lines: list[str]) -> list[Paragraph]:
    found: list[Paragraph] = []
    in_fence = in_list = continues = False
    for index, line in enumerate(lines):
        marker = marker_of(line).strip()
        is_indented_code = line.startswith("    ") and not in_list and not continues
        if FENCE.match(line):
            in_fence, continues = not in_fence, False
        elif in_fence or is_indented_code or NOT_PROSE.match(line) or line.strip() == ">":
            continues = False
        elif continues and marker in ("", ">"):
            found[-1].lines.append(line)
        else:
            found.append(Paragraph(index, [line]))
            in_list, continues = marker not in ("", ">") or (in_list and line.startswith(" ")), True
    return found


def problems_of(text: str) -> list[tuple[int, str]]:
    return [problem for paragraph in paragraphs_of(text.split("\n")) for problem in paragraph.problems()]


def fixed(text: str) -> str:
    lines = text.split("\n")
    for paragraph in reversed(paragraphs_of(lines)):
        if any(paragraph.problems()):
            lines[paragraph.start:paragraph.start + len(paragraph.lines)] = paragraph.wrapped()
    return "\n".join(lines)


def markdown_files(root: Path) -> list[Path]:
    """Returns the files that git knows or would add. Outside a clone, it returns the manual."""
    listing = subprocess.run(["git", "-C", root, "ls-files", "--cached", "--others", "--exclude-standard", "*.md"],
                             capture_output=True, text=True)
    files = [root / name for name in listing.stdout.splitlines()] or [*root.glob("*.md"), *root.glob("docs/**/*.md")]
    return sorted(file for file in files if file.exists())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("root", type=Path)
    parser.add_argument("files", type=Path, nargs="*")
    parser.add_argument("--fix", action="store_true")
    options = parser.parse_intermixed_args()
    count = 0
    for file in options.files or markdown_files(options.root):
        text = file.read_text(encoding="utf-8")
        if options.fix and problems_of(text):
            text = fixed(text)
            file.write_text(text, encoding="utf-8")
        for number, problem in problems_of(text):
            print(f"{file}:{number}: {problem}")
            count += 1
    if count:
        print("To wrap these paragraphs, run `python3 tests/tidy/prose.py . --fix`.")
    return 1 if count else 0


if __name__ == "__main__":
    sys.exit(main())
