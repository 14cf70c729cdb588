#!/usr/bin/env python3
"""Shows that tidy.py finds what it is for, and leaves the rest alone: a small tree per row, and what is said of it."""

import pathlib
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parent))
import tidy  # noqa: E402

ROWS = [
    ("down", "master/a.cc", '#include "bus/bus.h"\n#include <vector>\n', None),
    ("up", "base/a.h", '\n#include "bus/bus.h"\n', "base/a.h:2: base includes bus/bus.h: includes go down"),
    ("sideways", "master/a.h", '#include "chunkserver/store.h"\n', "neighbours never include one another"),
    ("sideways to the client", "chunkserver/a.h", '#include "client_cli/client/io/file.h"\n', "neighbours"),
    ("part to its right", "master/state/a.h", '#include "master/log/events/event_log.h"\n', "in master the order is"),
    ("part to its left", "master/log/events/a.h", '#include "master/state/op.h"\n', None),
    ("part beside it", "master/cluster/packs/a.h", '#include "master/cluster/space/b.h"\n', "in master/cluster the"),
    ("log below cluster", "master/log/a.h", '#include "master/cluster/cluster_part.h"\n', "in master the order is"),
    ("cluster below files", "master/cluster/a.h", '#include "master/files/files_part.h"\n', "in master the order is"),
    ("files below health", "master/files/a.h", '#include "master/health/health_part.h"\n', "in master the order is"),
    ("health below migration", "master/health/a.h", '#include "master/migration/b.h"\n', "in master the order is"),
    ("part and root", "master/files/backup/continuous/a.h", '#include "master/replica.h"\n', "in master the order is"),
    ("cluster above log", "master/cluster/a.h", '#include "master/log/log_part.h"\n', None),
    ("files above cluster", "master/files/a.h", '#include "master/cluster/cluster_part.h"\n', None),
    ("health above files", "master/health/a.h", '#include "master/files/files_part.h"\n', None),
    ("settings for the parts", "master/log/a.h", '#include "master/settings.h"\n', None),
    ("no settings for the state", "master/state/a.h", '#include "master/settings.h"\n', "in master the order is"),
    ("files of the folder itself", "master/master.cc", '#include "master/files/shadow/shadow.h"\n', None),
    ("unknown part", "master/stuff/a.h", '#include "master/state/op.h"\n', "no part of master that tidy.py knows"),
    ("single file as a part", "client_cli/client/cluster/a.h", '#include "client_cli/client/settings.h"\n', None),
    ("pure folder", "chunkserver/format/a.h", '#include "base/disk/disk.h"\n', "this folder is pure"),
    ("not from the root", "master/a.cc", '#include "op.h"\n', "not written from the root"),
    ("tests see it all", "tests/x_test.cc", '#include "master/state/op.h"\n#include "client_cli/cli/cli.h"\n', None),
    ("clock", "master/a.cc", "auto t = std::chrono::steady_clock::now();\n", "steady_clock::now"),
    ("clock in base", "base/a.cc", "auto t = std::chrono::steady_clock::now();\n", None),
    ("clock in the bus", "bus/zmq/loop.cc", "auto t = std::chrono::steady_clock::now();\n", None),
    ("clock in a comment", "master/a.cc", "// steady_clock::now() is not for us\n", None),
    ("the executor's clock", "master/a.cc", "auto t = executor_.now(); auto s = random.rand();\n", None),
    ("rand", "chunkserver/a.cc", "int x = rand();\n", "rand()"),
    ("random_device", "chunkserver/a.cc", "std::random_device d;\n", "random_device"),
    ("sleep", "tests/a_test.cc", "std::this_thread::sleep_for(1s);\n", "sleep"),
    (
        "unordered walk",
        "master/a.cc",
        "std::unordered_map<A, std::vector<B>> table_;\nvoid f() {\n  for (auto& [a, b] : table_) g(a);\n}\n",
        "master/a.cc:3: walks the unordered table_",
    ),
    ("ordered walk", "master/a.cc", "std::map<A, B> table_;\nvoid f() { for (auto& [a, b] : table_) g(a); }\n", None),
    ("unordered look-up", "master/a.cc", "std::unordered_set<A> seen;\nbool f() { return seen.contains(1); }\n", None),
    ("state folder elsewhere", "master/files/queues/state/a.h", "", "belong in master/state"),
    ("op elsewhere", "master/files/a.h", "struct TagOp {\n};\n", "belong in master/state"),
    ("update elsewhere", "master/cluster/a.h", "void apply(StateUpdate& update);\n", "belong in master/state"),
    ("rule in a service", "master/files/a.cc", "if (state_.rules().has_tags) f();\n", "belong in master/state"),
    ("op in the state", "master/state/a.h", "struct TagOp {\n  void apply(StateUpdate& update);\n};\n", None),
    ("rule in the state", "master/state/a.cc", "if (update.rules.has_tags) f();\n", None),
    ("has_level", "master/files/a.cc", "\nif (state_.has_level(8)) f();\n", "a.cc:2: tests the log level"),
    ("named level", "chunkserver/a.cc", "f(kLevelOfTags);\n", "tests the log level"),
    ("level of the state", "master/files/a.cc", "const auto n = state_.level();\n", "tests the log level"),
    ("level compared", "master/health/a.cc", "if (state_.level() < kLevel) f();\n", "tests the log level"),
    ("level of a peer", "client_cli/client/a.cc", "if (hello->level >= 8) f();\n", "tests the log level"),
    ("level on the right", "master/cluster/a.cc", "if (8 <=\n    reply.level) f();\n", "tests the log level"),
    ("level in an op", "master/state/ops/a.cc", "if (update.tables.level > 6) f();\n", "tests the log level"),
    ("level in the rules", "master/state/replay_rules.h", "bool known = level <= kLevel;\n", None),
    ("level in a migration", "master/migration/a.cc", "if (state.level() < kLevel) f();\n", None),
    ("level of a checkpoint", "master/log/checkpoint/a.cc", "if (!is_known_level(tables.level)) f();\n", None),
    ("level as a value", "master/files/a.cc", "reply.level = kLevel; commit(SetLevelOp{kLevel});\n", None),
    ("level of logging", "bus/a.cc", "if (line.level >= log::Level::warn && log::level() < x) f();\n", None),
    ("level of a tree", "master/files/a.cc", "if (level.after < name) f();\n", None),
    ("level in a test", "tests/a_test.cc", "EXPECT_TRUE(state.level() == kLevel);\n", None),
    ("unknown_kind compared", "master/a.cc", "if (error.code == Code::unknown_kind) f();\n", "on unknown_kind"),
    ("unknown_kind in a list", "gossip/a.cc", "is_any(code, {Code::refused, Code::unknown_kind});\n", "unknown_kind"),
    ("unknown_kind in a switch", "chunkserver/a.cc", "case Code::unknown_kind:\n", "on unknown_kind"),
    ("unknown_kind beside a table", "base/result.cc", "if (code != Code::unknown_kind) f();\n", "on unknown_kind"),
    ("unknown_kind in a table", "base/result.cc", "case Code::unknown_kind:\n", None),
    ("unknown_kind produced", "bus/a.cc", 'return fail(Code::unknown_kind, "no such request");\n', None),
    ("unknown_kind in a test", "tests/a_test.cc", "EXPECT_TRUE(code == Code::unknown_kind);\n", None),
    ("message searched", "bus/a.cc", 'if (done.error().message.contains("full")) f();\n', "the text of an error"),
    ("reason's prefix", "master/a.cc", "if (one->reason.starts_with(kFull)) f();\n", "the text of an error"),
    ("whole text searched", "master/a.cc", 'if (error.text().ends_with("full")) f();\n', "the text of an error"),
    ("message compared", "chunkserver/a.cc", 'if (error.message == "full") f();\n', "the text of an error"),
    ("message on the right", "chunkserver/a.cc", 'if ("full" != error.message) f();\n', "the text of an error"),
    ("reason and a constant", "bus/a.cc", "if (one.reason == bus::kNoQuorum) f();\n", "the text of an error"),
    ("repeated message", "bus/a.cc", "if (error.message != last_message_) log(error.message);\n", None),
    ("reason of an event", "master/a.cc", 'if (event.reason == "expired") f();\n', None),
    ("message for display", "client_cli/cli/session/error_text.cc", "at = error.message.find(x);\n", None),
    ("message in a test", "tests/a_test.cc", 'EXPECT_TRUE(error.message.contains("full"));\n', None),
]


# Several files: what they are called and what is in them, and what is said.
TREES = [
    ("one name twice", {f"base/{n}.h": "namespace a {\nstruct B {};\n" for n in "xy"}, "a::B is a type of base/x.h"),
    ("one name in two files alone", {f"base/{n}.cc": "namespace {\nstruct B {};\n" for n in "xy"}, None),
]


def main():
    failed = 0
    for name, files, wanted in [(name, {path: text}, wanted) for name, path, text, wanted in ROWS] + TREES:
        with tempfile.TemporaryDirectory() as folder:
            for path, text in files.items():
                file = pathlib.Path(folder) / path
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(text, encoding="utf-8")
            problems = tidy.check_tree(pathlib.Path(folder))
        right = not problems if wanted is None else len(problems) == 1 and wanted in problems[0]
        if not right:
            failed += 1
            print(f"{name}: wanted {wanted!r}, got {problems}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
