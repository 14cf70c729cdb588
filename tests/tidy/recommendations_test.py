"""The programs accept every command and option that the web page, messages, help texts and the manual recommend.

No recommendation is executed. The parser of gfs-cli judges each option behind `--help`, and the other programs are
compared with their `--help`. Operands and option values are checked only where they are keywords.
"""

import functools
import os
import re
import subprocess
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path

ROOT = Path(os.environ.get("GFS_SOURCE", Path(__file__).parents[2]))
BIN = Path(os.environ.get("GFS_BIN", ROOT / "build/release/bin"))
LAYERS = ("base", "bus", "chunkserver", "client_cli", "gossip", "master")
PROGRAMS = ("gfs-cli", "gfs-master", "gfs-chunkserver", "gfs-mount", "gfs-s3", "gfs-sim")

# Commands and options of other software that the texts mention. An entry is the beginning of the quoted text.
FOREIGN = ("cp -a", "dpkg-reconfigure", "fusermount3", "journalctl", "namei", "sudo", "systemctl", "ulimit",
           "umount", "systemd-run", "--one-file-system", "--pid=host")

OPTION = re.compile(r"(?<![\w-])--?[a-zA-Z][\w-]*")
KEYWORD = re.compile(r"[a-z][a-z0-9-]*")
WORD = re.compile(r"""(?:"[^"]*"|'[^']*'|\$\([^)]*\)|[^\s;)`])+|[;)`]""")
END_OF_COMMAND = re.compile(r"[;)`|&<>#]|\d>|--$|or$")
PROGRAM = re.compile(rf"(?:(?<![\w/.-])|(?<=bin/))({'|'.join(PROGRAMS)}) +")
CPP_STRING = r'"((?:[^"\\\n]|\\.)*)"'
CPP_TOKEN = re.compile(rf"""//[^\n]*|/\*.*?\*/|'(?:\\.|[^'])'|R"(\w*)\((?P<raw>.*?)\)\1"|(?:{CPP_STRING}\s*)+""", re.S)

Problems = Iterator[str]
Findings = Iterator[tuple[int, str]]  # the offset in a text, and the problem there


# ---- What the programs accept

@functools.cache
def output(program: str, *arguments: str) -> str:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("GFS_")}
    return subprocess.run([BIN / program, *arguments], env=environment, text=True, timeout=60,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout


@functools.cache
def commands() -> dict[str, str]:
    """Returns the help of each command of gfs-cli, including those of its shell."""
    names = re.findall(r"^  ([a-z][\w-]*(?: [a-z][\w-]*)*)", output("gfs-cli", "-c", "help all"), re.M)
    found = {}
    for name in names:
        text = output("gfs-cli", *name.split(), "--help")
        if output("gfs-cli", name.split()[0], "--help") == text:  # `chunk` in `why chunk` is an operand
            name = name.split()[0]
        found[name] = text
    return found


def subcommands(command: str) -> list[str]:
    return [name for name in commands() if name.startswith(f"{command} ")]


def value_of(command: str, option: str) -> str | None:
    """Returns the placeholder of an option's value, "" for a flag, or None if gfs-cli rejects the option."""
    if row := re.search(rf"^  (?:-\w,|   ) {option}(?: ([A-Z]+))?  ", commands().get(command, ""), re.M):
        return row[1] or ""  # these rows are generated from the parser's table
    answer = output("gfs-cli", *command.split(), "--help", option)
    return None if "unknown option" in answer else "".join(re.findall(r"needs a value: (.*)", answer))


def options_in(help_text: str) -> set[str]:
    return set(OPTION.findall(" ".join(re.findall(r"^ {2,6}(-[\w-]+(?:, ?-[\w-]+)*)", help_text, re.M))))


@functools.cache
def help_texts() -> dict[str, str]:
    return ({f"{name} --help": output(name, "--help") for name in PROGRAMS}
            | {"gfs-cli help all": output("gfs-cli", "help", "all")}
            | {f"gfs-cli help {name}": text for name, text in commands().items()})


@functools.cache
def all_options() -> set[str]:
    return options_in("\n".join(help_texts().values()))


@functools.cache
def script_options() -> set[str]:
    """Returns the options that scripts, benchmarks and examples define, which the manual also describes."""
    paths = [path for one in ("scripts/*", "tests/**/*.py", "examples/**/*.py") for path in ROOT.glob(one)]
    text = "".join(path.read_text(encoding="utf-8") for path in paths if path.is_file())
    return set(re.findall(r'(?<=add_argument\(")--[\w-]+|--[\w-]+(?=\)\s)', text))


# ---- One command line

def is_foreign(text: str) -> bool:
    return not PROGRAM.search(text) and any(f"{text} ".startswith(f"{one} ") for one in FOREIGN)


def words_of(line: str) -> list[str]:
    """Returns the words of the first command, without the brackets of a synopsis."""
    words = []
    for word in WORD.findall(line):
        if END_OF_COMMAND.match(word):
            break
        words += re.split(r"\\?[|/](?=--)", word.strip("[]"))
    return words


def check_option(command: str, words: list[str]) -> Problems:
    """Removes an option of gfs-cli and its value from the beginning of `words`."""
    word = words.pop(0)
    option = OPTION.findall(word)[0]
    needed = value_of(command, option)
    if needed is None:
        yield f"{command or 'gfs-cli'} has no option {option}"
    elif needed and word == option and words:
        value = words.pop(0)
        is_choice = re.search(r"[a-z]\||^(ROLE|MODE|STATE)$", needed) and KEYWORD.fullmatch(value)
        if command and is_choice and value not in KEYWORD.findall(commands()[command]):
            yield f"{command} {option} does not take {value}"


def check_cli(words: list[str]) -> Problems:
    while words and OPTION.match(words[0]):
        if words[0] == "-c" and len(words) > 1:
            yield from check_cli_script(words[1].strip("'\""))
        yield from check_option("", words)
    if not words or not KEYWORD.fullmatch(words[0]):
        return
    command = words.pop(0)
    while words and (f"{command} {words[0]}" in commands() or subcommands(f"{command} {words[0]}")):
        command += f" {words.pop(0)}"
    keyword = words[0] if words and KEYWORD.fullmatch(words[0]) else ""
    if command not in commands():
        if keyword or not subcommands(command):
            yield f"there is no command {command} {keyword}".strip()
        return
    if command == "help" and keyword not in ("", "all"):
        yield from check_cli(words)
        return
    usage = commands()[command].splitlines()[0].removeprefix(command)
    operands = re.sub(r"\[-[^]]*\]", "", usage).strip(" [")
    takes_names = operands[:1].isupper() and not subcommands(command) or operands.startswith(("]", "-", "DIR"))
    if keyword and not takes_names and keyword not in KEYWORD.findall(usage):
        yield f"there is no command {command} {keyword}"
    while words:
        if OPTION.match(words[0]):
            yield from check_option(command, words)
        else:
            words.pop(0)


def check_cli_script(script: str) -> Problems:
    for line in re.sub(r"'[^']*'|\s#.*", " TEXT", script).split(";"):
        yield from check_cli(words_of(line))


def check_program(program: str, words: list[str]) -> Problems:
    if program == "gfs-cli":
        yield from check_cli(words)
        return
    help_text = output(program, "--help")
    for before, word in zip(["", *words], words):
        if (option := OPTION.match(word)) and option[0] not in options_in(help_text):
            yield f"{program} has no option {option[0]}"
        if before == "-o":
            for name in set(re.findall(r"(?:^|,)([a-z_]+)", word)) - set(re.findall(r"\w+", help_text)):
                yield f"{program} has no option -o {name}"


def check_shell(line: str) -> Problems:
    """Checks each gfs program in a line of a shell script."""
    line = re.sub(r"(^|\s)#.*", "", line)
    for found in PROGRAM.finditer(line):
        if not re.search(r"\b(systemctl|journalctl)\b[^|;&]*$", line[:found.start()]):  # the name of a unit
            yield from check_program(found[1], words_of(line[found.end():]))


def check_quoted(text: str) -> Problems:
    """Checks a text in backticks, where the name gfs-cli is usually left out."""
    words = words_of(text)
    if PROGRAM.search(text):
        yield from check_shell(text)
    elif not words or is_foreign(text):
        return
    elif text.startswith("--"):
        yield from (f"no program has the option {one}" for one in OPTION.findall(text) if one not in all_options())
    elif len(words) > 1 and KEYWORD.fullmatch(words[0]):
        yield from check_cli(words)


def check_quoted_in_manual(text: str) -> Problems:
    """The manual also quotes output, code and other tools, so a text with an unknown first word is no command."""
    first = text.partition(" ")[0]
    is_option = first.startswith("--") and first not in script_options()
    if is_option or first in commands() or subcommands(first) or PROGRAM.search(text):
        yield from check_quoted(text)


# ---- Texts

def blanked(pattern: str, text: str) -> str:
    return re.sub(pattern, lambda found: " " * len(found[0]), text, flags=re.S)


def check_backticks(text: str, check: Callable[[str], Problems] = check_quoted) -> Findings:
    for found in re.finditer(r"`([^`]+)`", text):
        quoted = " ".join(found[1].split())
        yield from ((found.start(), f"`{quoted}`: {problem}") for problem in check(quoted))


def check_message(text: str) -> Findings:
    """Messages and help texts also have examples and options without backticks."""
    yield from check_backticks(text)
    plain = blanked(r"`[^`]+`|\\\n", text)
    for found in re.finditer(r"Examples?: +(.*)|(?:\A|^ +|: +|sudo |run |or )(gfs-.*)", plain, re.M):
        problems = check_quoted(found[1]) if found[1] else check_shell(found[2])
        yield from ((found.start(), f"{found[0].strip()}: {problem}") for problem in problems)
    for found in re.finditer(r"(?<!Example): ((\w+) (?:\w+ ){1,2}--.*)", plain):
        if found[2] in commands() or subcommands(found[2]):
            yield from ((found.start(), f"{found[1]}: {problem}") for problem in check_quoted(found[1]))
    for found in re.finditer(r"(?<![\w-])--[a-z][\w-]*", plain):
        yield from ((found.start(), problem) for problem in check_quoted(found[0]))


def cpp_strings(text: str) -> Iterator[tuple[int, str]]:
    """Returns the string literals with their offsets. Adjacent literals are joined."""
    for token in CPP_TOKEN.finditer(text):
        if token[0][0] in 'R"':
            joined = "".join(re.findall(CPP_STRING, token[0]))
            yield token.start(), token["raw"] or re.sub(r"\\(.)", lambda one: "\n" if one[1] == "n" else one[1], joined)


def check_cpp(text: str) -> Findings:
    for offset, message in cpp_strings(text):
        # A single word is an argument for another process, and --line is internal to the completion scripts.
        if " " in message and "--line" not in message.split() and not is_foreign(message):
            yield from ((offset, problem) for _, problem in check_message(message))


def check_markdown(text: str) -> Findings:
    yield from check_backticks(blanked(r"```.*?```", text), check_quoted_in_manual)
    for block in re.finditer(r"```(\w*)\n(.*?)```", text, re.S):
        for line in re.finditer(r".+", blanked(r"\\\n", block[2])):
            if prompt := re.match(r" *gfs(?: \S+)?> (.*)", line[0]):
                problems = check_cli_script(prompt[1])
            elif block[1] in ("sh", "bash", "ini", "yaml") or re.match(r" *(\S*\$ |sudo )", line[0]):
                problems = check_shell(line[0])
            else:
                continue
            yield from ((block.start(2) + line.start(), problem) for problem in problems)


def check_page(text: str) -> Findings:
    """The page has commands in <code>, and in backticks inside strings, where it adds the name gfs-cli."""
    for found in re.finditer(r'<code>([^<$]+)</code>|[(\[ ]"[\w .,;:]*`[a-z][^"\n]*"', text):
        lines = [one if one.startswith("gfs-") else f"gfs-cli {one}" for one in found[0].split("`")[1::2]]
        for line in lines or [found[1]]:
            yield from ((found.start(), problem) for problem in check_quoted(line))


CHECKS = {".cc": check_cpp, ".h": check_cpp, ".md": check_markdown, ".html": check_page}


class Recommendations(unittest.TestCase):
    def check_files(self, *patterns: str) -> None:
        paths = sorted(path for one in patterns for path in ROOT.glob(one) if "node_modules" not in path.parts)
        self.assertTrue(paths)
        problems = []
        for path in paths:
            text = path.read_text(encoding="utf-8")
            for offset, problem in CHECKS[path.suffix](text):
                line = text.count("\n", 0, offset) + 1
                problems.append(f"{path.relative_to(ROOT)}:{line}: {problem}")
        self.expect_none(problems)

    def expect_none(self, problems: list[str]) -> None:
        if problems:
            self.fail("\n".join(["correct these texts, or add commands of other software to FOREIGN:", *problems]))

    def test_page(self) -> None:
        self.check_files("master/health/web/page.html")

    def test_health_advice_on_the_page(self) -> None:
        """The page puts gfs-cli before each quoted text, unless its pattern exempts the text."""
        page = (ROOT / "master/health/web/page.html").read_text(encoding="utf-8")
        [exempt] = re.findall(r"<code>\$\{/(.*)/\.test", page)
        paths = [ROOT / "bus/monitoring/health_codes.h", *ROOT.glob("master/health/report/*.cc")]
        messages = [message for path in paths for _, message in cpp_strings(path.read_text(encoding="utf-8"))]
        starts = {one.split()[0] for message in messages for one in re.findall(r"`([^`{][^`]*)`", message)
                  if not re.match(exempt, one)}
        self.assertEqual([one for one in starts if one not in commands() and not subcommands(one)], [])

    def test_messages(self) -> None:
        self.check_files(*(f"{layer}/**/*.{suffix}" for layer in LAYERS for suffix in ("cc", "h")))

    def test_manual(self) -> None:
        self.check_files("README.md", *(f"{folder}/**/*.md" for folder in ("docs", "examples", *LAYERS)))

    def test_help_texts(self) -> None:
        problems = [f"{name}: {problem}" for name, text in help_texts().items() for _, problem in check_message(text)]
        # The usage lines and the list of global options are not generated from the parser's tables.
        usages = {name: re.split(r"\n  \w", text)[0] for name, text in commands().items()}
        usages[""] = " ".join(options_in(output("gfs-cli", "help", "all").split("\n\n")[1]))
        for command, usage in usages.items():
            problems += [problem for option in OPTION.findall(usage) for problem in check_option(command, [option])]
        self.expect_none(problems)

    def test_wrong_recommendations_are_found(self) -> None:
        for suffix, text, right, wrong in (
                (".html", '["`watch %s` creates one."', "--name", "--cursor"),
                (".html", '["`%s` starts a worker."', "consume", "work"),
                (".html", "<code>gfs-cli key invite --role %s</code>", "reader", "viewer"),
                (".cc", 'return "run `gc "\n  "%s` first";', "allow", "permit"),
                (".cc", '"see `%s {}`"', "getpolicy", "showpolicy"),
                (".cc", '"see `health %s`"', "detail", "details"),
                (".cc", '"to return: key invite %s reader"', "--role", "--kind"),
                (".cc", '"raise %s"', "--timeout", "--time-limit"),
                (".cc", 'R"(Example: rm %s /old)"', "-rf", "-rx"),
                (".md", "Run `trash purge\n%s`.", "--all", "--force"),
                (".md", "`gfs-cli %s`", "--timeout 5 ls", "ls --timeout 5"),
                (".md", "`gfs-cli -c 'ls; help %s'`", "put", "upload"),
                (".md", "`gfs-mount -o ro,%s / mnt`", "xattr", "acl"),
                (".md", "```sh\nsudo gfs-master --data d \\\n  %s\n```", "--format", "--rack"),
                (".md", "```sh\nt=$(gfs-cli machine %s pi2 | cut -c1)\n```", "invite", "add"),
                (".md", "```\ngfs demo:/> ls; server %s\n```", "ls", "list")):
            with self.subTest(text % wrong):
                self.assertEqual(list(CHECKS[suffix](text % right)), [])
                self.assertNotEqual(list(CHECKS[suffix](text % wrong)), [])


if __name__ == "__main__":
    unittest.main()
