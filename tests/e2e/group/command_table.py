"""The commands that commands_test.py runs, with their expected results, and the commands that it does not run.

The rows run in order, so a row may use the results of earlier rows. These names are replaced in each row:

  {data}    a directory with the test data, which no row changes (see fill() in commands_test.py)
  {work}    an empty directory in the cluster
  {local}   an empty local directory
  {tree}    the local copy of {data}/tree: packed files, a larger file and a symbolic link
  {handle}  the chunk of {data}/large
  {up}      the address of a chunkserver that is up, and {other} that of another chunkserver
  {master}  the address of a follower that is up
  {n}       a name that is unique to this pass through the table
"""

from typing import NamedTuple

NO, NOT_FOUND, CONFLICT, NOT_ALLOWED, UNAVAILABLE, PARTLY = 1, 3, 4, 5, 6, 7


class Row(NamedTuple):
    line: str
    output: str = ""  # a regular expression that standard output must contain
    stdin: bytes = b""
    statuses: tuple = (0,)
    timeout: int = 10  # seconds


# A key that is limited to a directory above {data} and {work} may run these commands.
UNRESTRICTED = [
    Row("help all", "Snapshots"),
    Row("version", r"\d+\.\d+"),
    Row("completion bash", "gfs-cli"),
    Row("status", "servers"),
    Row("health detail", "OK|WARN"),
    Row("df", r"\d"),
    Row("ls -lR {data}", "small-7"),
    Row("tree {data}", "small-7"),
    Row("stat {data}/tree/small-7 {data}/tree/link {data}/log", "small-7"),
    Row("cat {data}/tree/small-7", r"\Apacked file 7\n\Z"),
    Row("cat {data}/tree/link", r"\Apacked file 3\n\Z"),
    Row("head -n 1 {data}/large", r"\Aline 0\n\Z"),
    Row("tail -n 1 {data}/large", r"\Aline 199999\n\Z"),
    Row("get -r {data}/tree {local}/tree"),
    Row("du -s {data}", r"\d"),
    Row("find {data} -name small-1*", "small-19"),
    Row("test -f {data}/large"),
    Row("test -e {data}/missing", statuses=(NO,)),
    Row("checksum {data}/large {data}/tree/small-7", "small-7"),
    Row("records {data}/log", r"\Aone\ntwo\n\Z"),
    Row("getpolicy {data}/log", r"keep-time\t604800000"),
    Row("chunk ls {data}/large", "{handle}"),
    Row("put - {work}/file", stdin=b"first\n"),
    Row("put -f - {work}/file", stdin=b"second\n"),
    Row("put -r {tree} {work}/tree"),
    Row("put -r --update --delete {tree} {work}/tree"),
    Row("append {work}/tree/small-5", stdin=b"more\n"),
    Row("cat {work}/tree/small-5", r"\Apacked file 5\nmore\n\Z"),
    Row("truncate {work}/tree/small-6 6"),
    Row("cat {work}/tree/small-6", r"\Apacked\Z"),
    Row("mkdir -p {work}/a/b"),
    Row("rmdir {work}/a/b"),
    Row("cp -r {data}/tree {work}/copy"),
    Row("mv {work}/copy {work}/a/moved"),
    Row("cat {work}/a/moved/link", r"\Apacked file 3\n\Z"),
    Row("ln -s file {work}/link"),
    Row("cat {work}/link", r"\Asecond\n\Z"),
    Row("chmod -R 700 {work}/a"),
    Row("chown 1:2 {work}/file"),
    Row("touch {work}/empty"),
    Row("setrep 2 {work}/file"),
    Row("rappend {work}/log", r"\A0\n\d+\n\Z", stdin=b"three\nfour\n"),
    Row("setpolicy {work}/log --keep 1d,1GiB"),
    Row("setpolicy {work} --expire 30d,1GiB"),
    Row("setpolicy {work} --expect 30d"),
    Row("setpolicy {work}/a --ack primary"),
    Row("consume {work}/log --group {n} --count 2", r"\Athree\nfour\n\Z"),
    Row("group rm {work}/log {n}"),
    Row("consume {work} --group {n} --count 1", "{work}/"),
    Row("group retry {work} {n} --dead {work}/log", "0 files"),
    Row("group rm {work} {n}"),
    Row("watch {work} --from beginning --kind file.created --count 1", "{work}/"),
    Row("cursor set {n} beginning"),
    Row("cursor ls", "{n}"),
    Row("watch {work} --name {n} --count 1", "{work}"),
    Row("watch {work} --name {n} --count 1 --exec cat", '"kind":'),
    Row("cursor rm {n}"),
    Row("snapshot create {work} mirror:{n}"),
    Row("snapshot ls", "mirror:{n}"),
    Row("cat /.snapshots/mirror:{n}/tree/small-7", r"\Apacked file 7\n\Z"),
    Row("snapshot rm mirror:{n}"),
    Row("mirror {data}/tree {local}/mirror --to local --name {n} --once"),
    Row("mirror ls", "{n}"),
    Row("mirror allow {n}"),
    Row("cursor rm mirror:{n}"),
    Row("rm -r {work}/a"),
    Row("rm --now {work}/empty"),
    Row("key renew"),
    Row("ls {work}", r"\Afile\nlink\nlog\ntree\n\Z"),
]

# A key that is limited to a directory must be refused these commands.
RESTRICTED = [
    Row("trash ls {work}", "{work}/a"),
    Row("trash restore {work}/a {work}/restored"),
    Row("trash purge --all"),
    Row("snapshot create {work} {n} --lock"),
    Row("snapshot unlock {n}"),
    Row("snapshot diff old {data}", r"\A\Z"),
    Row("cat /.snapshots/old/tree/link", r"\Apacked file 3\n\Z"),
    Row("snapshot restore old/tree {work}/old"),
    Row("snapshot rm {n}"),
    Row("snapshot schedule {data} --every 1d --keep 1"),
    Row("snapshot schedule", "{data}"),
    Row("snapshot schedule {data} --off"),
    Row("events tail -n 5", r"\d"),
    Row("group ls"),
    Row("mounts", r"\A\Z"),
    Row("mounts evict 1", statuses=(NOT_FOUND,)),  # mounted/commands_test.py evicts a real mount
    Row("server ls", "{up}"),
    Row("server info {up}", "{up}"),
    Row("server ok-to-stop {up}", statuses=(NO,)),  # one machine is off already
    Row("server drain {up}"),
    Row("server undrain {up}"),
    Row("server replace {up} {other}"),
    Row("server undrain {up}"),
    Row("server maint {up} --for 1min"),
    Row("server maint {up} --end"),
    Row("server forget {up}", statuses=(CONFLICT,)),  # it is up
    Row("master ls", "leader"),
    Row("machine ls", r"\taway\t"),
    Row("machine invite {n} --master", r"\S{{40}}"),
    Row("machine replace {n}", r"\S{{40}}"),  # a new token; machines_test.py replaces machines that have joined
    Row("machine remove {n}"),
    Row("master add {master}"),  # it has joined already
    Row("key invite --name {n}", r"\S{{40}}"),
    Row("key ls", "{n}"),
    Row("key revoke {n}"),
    Row("s3 key add s3-{n} --bucket {n} --secret {local}/s3.secret", r"AWS_SECRET_ACCESS_KEY=\S+"),
    Row("s3 public {n} on --secret {local}/s3.secret"),
    Row("s3 public {n} off"),
    Row("upgrade finalize", statuses=(CONFLICT,), timeout=20),  # it needs a reply from every node
    Row("repair status"),
    Row("repair ls"),
    Row("repair pause"),
    Row("repair resume"),
    Row("repair limit --server 32MiB"),
    Row("rebalance status"),
    Row("rebalance stop"),
    Row("rebalance start"),
    Row("why chunk {handle}", "{handle}"),
    Row("why not-replicating"),
    Row("scrub start {up}"),
    Row("scrub pause {up}"),
    Row("scrub resume {up}"),
    Row("scrub status {up}"),
    Row("gossip", "alive"),
    Row("gossip {up}", "alive"),
    Row("chunk info {handle}", "{handle}"),
    Row("chunk verify {work}/file", "ok"),
    Row("lease ls"),
    Row("lease revoke {handle}"),
    Row("backup {local}/backup"),
    Row("orphan ls", r"\A\Z", statuses=(PARTLY,), timeout=3),  # the server that is off may have orphans
    Row("orphan get {handle} {local}/orphan", statuses=(NOT_FOUND,), timeout=3),  # only a restore leaves orphans
    Row("orphan rm --all", statuses=(PARTLY,), timeout=3),
    Row("checkpoint now"),
    Row("log stat", "checkpoint"),
    Row("log dump --count 5"),
    Row("gc status"),
    Row("gc ls {up}"),
    Row("gc allow {up} --up-to 1"),
    Row("gc restore {handle} {up}", statuses=(NOT_FOUND,)),  # the replica is not in quarantine
    Row("gc purge {up} --older-than 1h"),
    Row("bench write --size 64KiB --count 1"),
    Row("bench read --size 64KiB --count 1"),
    Row("bench append --count 8 --writers 2"),
    Row("bench meta --count 8"),
    Row("top -n 1 --every 100ms"),
    Row("health mute GFS_SERVERS_LOST 1h"),
    Row("health unmute GFS_SERVERS_LOST"),
    Row("health ack GFS_DEAD_LETTERS"),
    Row("health test"),
    Row("log level info {up}"),
    Row("support {local}/report.tar", statuses=(PARTLY,)),  # it lacks the machine that is off
    Row("master transfer {master}"),
]

# These commands need values that the rows cannot hold. commands_test.py runs them in each pass, too.
SCRIPTED = {"join"}

EXCLUDED = {
    "master remove": "It changes the group permanently. readiness_test.py runs it while a master is off.",
    "master promote": "It is for a cluster without any master. See lost_master/.",
    "restore": "It is for a cluster without any master, and starts a system service. See tests/package.",
    **dict.fromkeys(("demo", "demo stop", "demo start"), "It runs its own cluster. See tests/e2e/demo_test.py."),
    "setup": "It writes to /etc and starts a system service. See tests/package.",
    "key init": "It is for a cluster without keys. See keys_test.py.",
    "key require": "It is for a cluster that is being given keys. See keys_test.py.",
    "log repair": "It works on the directory of a stopped master, without a cluster. See old_directory_test.py.",
}
