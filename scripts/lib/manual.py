#!/usr/bin/env python3
"""manual.py BIN FOLDER: writes the manual pages of the programs in BIN to FOLDER.

Each page contains the program's help text verbatim. Exit statuses and variables come from docs/reference.
"""

import re
import subprocess
import sys
from pathlib import Path

REFERENCE = Path(__file__).parents[2] / "docs/reference"
DAEMON = """The program is ready when it logs "event=ready". SIGTERM stops it cleanly. SIGHUP reopens its log.

The Debian package runs it as {name}.service. Its settings are in {file}. The file of the same name in
/usr/share/gfs documents each setting."""
CLI = "Data is written to standard output, and all other messages to standard error."

MOUNT = """A change of names is committed when its call returns. Data is durable after fsync or close, and an open on
any machine then sees it. Locks of fcntl and flock apply in the whole cluster.

While the cluster is unreachable, calls wait, and their processes can be killed. In the background, the program logs
to syslog. SIGTERM and SIGINT unmount the file system. A mount whose process has died is detached by the next start.

mount(8) calls the program as mount.fuse.gfs for the type fuse.gfs. The usual options of /etc/fstab are accepted."""

GATEWAY = """A bucket is a directory below the root, and an object is a file. "gfs-cli s3 key add" creates access keys.
The gateway is stateless, so several can serve one root if they have the same secret file. It prints its URL when it is
ready.

The Debian package runs it as gfs-s3.service. Copy /usr/share/gfs/s3.conf to /etc/gfs/s3.conf first."""


def said(program: Path, *arguments: str) -> str:
    return subprocess.run([program, *arguments], check=True, capture_output=True, text=True).stdout.strip("\n")


def escaped(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return re.sub(r"^([.'])", r"\\&\1", text, flags=re.M)


def section(name: str, text: str) -> str:
    return f".SH {name}\n{text}\n"


def entry(term: str, text: str) -> str:
    return f".TP\n.B {escaped(term)}\n{escaped(text)}"


def as_it_is(text: str) -> str:
    return f".nf\n{escaped(text)}\n.fi"


def paragraphs(text: str) -> str:
    return escaped(text).replace("\n\n", "\n.PP\n")


def table(page: str, first: str) -> list[list[str]]:
    """The rows of the table whose head begins with `first`, without markdown."""
    text = (REFERENCE / page).read_text(encoding="utf-8")
    text = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", text.replace("`", ""))
    rows = text[text.index(f"| {first} |"):].split("\n\n")[0].splitlines()[2:]
    return [[cell.strip() for cell in row.strip("|").split("|")] for row in rows]


def exit_status(column: int) -> str:
    rows = table("exit_codes.md", "code")
    return section("EXIT STATUS", "\n".join(entry(row[0], row[column]) for row in rows if row[column]))


def page(name: str, number: int, summary: str, version: str, sections: str) -> str:
    return (f'.TH {name.upper()} {number} "" "gfs {version}" "gfs"\n' +
            section("NAME", f"{name} \\- {escaped(summary)}") + sections)


def daemon(program: Path, settings: str, relative: str, description: str = DAEMON) -> str:
    file = f"/etc/gfs/{settings}"
    text = said(program, "--help")
    summary, rest = text.split("\nUsage: ")
    usage, rest = rest.split("\n\nOptions:\n")
    options, _, examples = rest.partition("\n\n")
    entries = [re.split(r"\s{2,}", one.strip(), maxsplit=1) for one in re.split(r"\n(?=  -)", options)]
    sections = section("SYNOPSIS", f".B {escaped(usage)}")
    sections += section("DESCRIPTION", paragraphs(f"{summary}\n\n{description.format(name=program.name, file=file)}"))
    sections += section("OPTIONS", "\n".join(entry(one[0], one[-1]) for one in entries))
    if examples:
        sections += section("EXAMPLES", as_it_is(examples))
    sections += section("FILES", entry(file, "The settings file.")) + exit_status(2)
    sections += section("SEE ALSO", f"{relative},\n.BR gfs\\-cli (1)")
    short = summary[0].lower() + summary[1:].rstrip(".")
    return page(program.name, 8, short, said(program, "--version").split()[-1], sections)


def mount(program: Path) -> str:
    summary, rest = said(program, "--help").split("\nUsage: ")
    usage, text, options, examples = rest.split("\n\n")
    entries = [re.split(r" {2,}", line.strip(), maxsplit=1) for line in options.splitlines()[1:]]
    sections = section("SYNOPSIS", f".B {escaped(usage)}")
    sections += section("DESCRIPTION", paragraphs(f"{summary}\n\n{text}\n\n{MOUNT}"))
    sections += section("OPTIONS", "\n".join(entry(*one) for one in entries))
    sections += section("EXAMPLES", as_it_is(examples.partition("\n")[2]))
    sections += section("SEE ALSO", ".BR gfs\\-cli (1),\n.BR fusermount3 (1),\n.BR fstab (5)")
    short = summary[0].lower() + summary[1:].rstrip(".")
    return page(program.name, 8, short, said(program, "--version").split()[-1], sections)


def help_of(program: Path, words: list[str]) -> str:
    """Returns the help of a command, whose name has up to three words."""
    try:
        return said(program, "help", *words)
    except subprocess.CalledProcessError:
        return said(program, "help", words[0])


def cli(program: Path) -> str:
    head, _options, *groups = said(program, "help", "all").split("\n\n")
    usage, text = re.split(r"\n(?=\S)", head, maxsplit=1)
    sections = section("SYNOPSIS", as_it_is(usage)) + section("DESCRIPTION", paragraphs(f"{text}\n\n{CLI}"))
    rows = table("settings.md", "option | variable")
    sections += section("OPTIONS", "\n".join(entry(row[0], row[3] or f"Default: {row[2]}") for row in rows))
    for group in groups:
        title, *lines = group.splitlines()
        if not lines:
            continue  # the last sentence
        sections += f".SH COMMANDS: {title.upper()}\n"
        for line in lines:
            if re.match(r"  \w", line):
                head, _, body = help_of(program, line.split()[:3]).partition("\n")
                sections += f".SS {escaped(head)}\n{as_it_is(body)}\n"
    variables = [(row[1].split("=")[0], f"The default for {row[0].split()[0]}.") for row in rows if row[1]]
    sections += section("ENVIRONMENT", "\n".join(entry(*one) for one in variables)) + exit_status(1)
    relatives = "master", "chunkserver", "mount", "s3"
    sections += section("SEE ALSO", ",\n".join(f".BR gfs\\-{name} (8)" for name in relatives))
    summary = "access the files of a gfs cluster and administer it"
    return page(program.name, 1, summary, said(program, "--version").split()[-1], sections)


def main() -> None:
    programs, folder = Path(sys.argv[1]), Path(sys.argv[2])
    folder.mkdir(parents=True, exist_ok=True)
    pages = {
        "gfs-master.8": daemon(programs / "gfs-master", "master.toml", ".BR gfs\\-chunkserver (8)"),
        "gfs-chunkserver.8": daemon(programs / "gfs-chunkserver", "chunkserver.toml", ".BR gfs\\-master (8)"),
        "gfs-mount.8": mount(programs / "gfs-mount"),
        "gfs-s3.8": daemon(programs / "gfs-s3", "s3.conf", ".BR gfs\\-mount (8)", GATEWAY),
        "gfs-cli.1": cli(programs / "gfs-cli"),
    }
    for name, text in pages.items():
        (folder / name).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()
