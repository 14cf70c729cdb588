"""Checks the --json fields of each gfs-cli command against the `output` lines of surface.txt. The commands run on data
that the first release wrote.

  output_test.py          compares
  output_test.py --add    adds what is new
"""

import json
import subprocess
import sys
import unittest

from archive import ARCHIVES, close, open_archive, program, wait_for
from surface import add_lines, listed_lines

# Ordered so that each command has something to print. SERVER and OTHER are chunkservers, and HANDLE is a chunk.
COMMANDS = """
repair pause | status | health | df | version | server ls | server info SERVER | server ok-to-stop SERVER | gossip
ls / | tree / | find /tree | stat /tree | du /tree | checksum /big | getpolicy /tree/a | test -e /big
stat --old-offset 1 /big
chunk ls /big | chunk info HANDLE | chunk verify /big | lease ls | why chunk HANDLE | why server SERVER
upgrade finalize | health mute GFS_FEW_SERVERS 1h | health | health unmute GFS_FEW_SERVERS
health ack GFS_DEAD_LETTERS
top --every 2s | log level | support -f FILE
mkdir /made | put FILE /made/file | get -f /made/file FILE | cp /made/file /made/copy | mv /made/copy /made/moved
append /made/file | rappend /made/log | records /made/log | consume /made/log -n 1 | group ls
group rm /made/log default | consume /made -n 1 | group retry /made default --dead /made/log | group rm /made default
ln -s file /made/link | chmod 644 /made/file | chown 1:2 /made/file | touch /made/file | ls -R /made
truncate /made/file 3 | setrep 2 /made/file | setpolicy /made --ack primary | rm /made/moved
mkdir /made/empty | rmdir /made/empty
trash ls | trash restore /made/moved | trash purge --all
snapshot create /made one --lock | snapshot unlock one
snapshot ls | snapshot diff monday /tree | snapshot restore one /again | snapshot rm one
snapshot schedule /made --every 1d --keep 1 | snapshot schedule | snapshot schedule /made --off
cursor set me beginning | cursor ls | cursor rm me | events tail -n 100000 | watch / --from beginning -n 50
mirror /made COPY --to local --name usb --once --due 1h | mirror ls | mirror allow usb | mounts
repair status | repair ls | repair resume | repair limit --server 32MiB
rebalance status | rebalance stop | rebalance start
scrub status | scrub start | scrub pause | scrub resume
gc status | gc ls SERVER | gc allow SERVER --up-to 1 | gc purge SERVER --older-than 1h
bench meta --count 1 | bench write --count 1 --size 1KiB | bench read --count 1 --size 1KiB | bench append --count 1
checkpoint now | log stat | log dump | master ls | machine ls | backup -f FILE | s3 key add one --secret SECRET
mkdir -p /s3/open | s3 public open on --secret SECRET
lease revoke HANDLE | server maint SERVER | server replace SERVER OTHER | server undrain SERVER | server drain SERVER
"""
# They print bytes or text, or belong to the shell; gc restore, log repair and server forget need something broken, and
# others a second master, a restored one, a webhook, a mount, or a cluster with keys.
OTHERS = {"cat", "head", "tail", "help", "completion", "cd", "pwd", "lcd", "lpwd", "clear", "history", "quit", "exit",
          "gc restore", "log repair", "server forget", "master add", "master remove", "master transfer",
          "health test", "master promote", "orphan ls", "orphan get", "orphan rm",
          "machine invite", "machine remove", "machine replace", "mounts evict", "demo", "demo stop", "demo start",
          "key init", "key require", "key invite", "key ls", "key revoke", "key renew", "join", "setup", "restore"}
# Which records they print depends on the moment: only the fields that all of them have count.
VARIED = {"log dump", "events tail", "watch"}
FIRST = ARCHIVES / "5ea994c.tar.zst"
INPUT = b"some\nlines\n"
TYPES = {str: "text", bool: "truth", int: "number", float: "number"}


def paths(value, above=""):
    """Yields the nested fields of an object with their types. Null values are skipped."""
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from paths(inner, f"{above}.{name}" if above else name)
    elif isinstance(value, list):
        for inner in value:
            yield from paths(inner, f"{above}[]")
    elif value is not None:
        yield f"{above} {TYPES[type(value)]}"


def commands():
    """Yields the name and the words of each command."""
    verbs = {line.removeprefix("verb ") for line in listed_lines() if line.startswith("verb ") and " -" not in line}
    for command in filter(str.strip, COMMANDS.replace("\n", "|").split("|")):
        words = command.split()
        names = (" ".join(words[:count]) for count in (3, 2))
        yield next((name for name in names if name in verbs), words[0]), words


def fields(cluster):
    """Lines as "output ls path text"."""
    wait_for("the servers to agree after the kill", lambda: not cluster.json("status")[0]["codes"])
    file = f"{cluster.root}/file"
    with open(file, "wb") as out:
        out.write(INPUT)
    servers = [one["server"] for one in cluster.json("server", "ls")]
    names = {"SERVER": servers[0], "OTHER": servers[1], "FILE": file, "COPY": f"{cluster.root}/copy",
             "SECRET": f"{cluster.root}/s3.secret", "HANDLE": cluster.json("chunk", "ls", "/big")[0]["handle"]}
    lines = set()
    for verb, words in commands():
        words = [names.get(word, word) for word in words]
        done = subprocess.run([program("gfs-cli"), "--master", cluster.address, "--json", *words], input=INPUT,
                              capture_output=True, timeout=120)
        if done.returncode not in (0, 1):  # 1 is a negative result, not an error
            raise AssertionError(f"{' '.join(words)} ended with {done.returncode}: {done.stderr.decode()}")
        found = [{f"output {verb} {path}" for path in paths(json.loads(line))} for line in done.stdout.splitlines()]
        if found:
            lines |= set.intersection(*found) if verb in VARIED else set.union(*found)
    return lines


class Output(unittest.TestCase):
    maxDiff = None

    def test_each_verb_is_run(self):
        verbs = {line.removeprefix("verb ") for line in listed_lines() if line.startswith("verb ") and " -" not in line}
        self.assertEqual(verbs - {verb for verb, _ in commands()}, OTHERS)

    def test_no_field_disappears_or_changes(self):
        cluster = open_archive(FIRST)
        self.addCleanup(close, cluster)
        listed = {line for line in listed_lines() if line.startswith("output ")}
        self.assertTrue(listed)
        gone = sorted(listed - fields(cluster))
        self.assertFalse(gone, "programs read this, and gfs-cli does not write it any more:\n  " + "\n  ".join(gone))


if __name__ == "__main__":
    if sys.argv[1:] == ["--add"]:
        opened = open_archive(FIRST)
        try:
            add_lines(fields(opened))
        finally:
            close(opened)
    else:
        unittest.main()
