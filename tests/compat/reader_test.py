"""What surface.py reads from sources, whatever their words and places; and what tests/tidy/catalogue.py finds."""

import os
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

import surface
from sources import Sources

sys.path.append(str(surface.ROOT / "tests/tidy"))
from catalogue import check_catalogue  # noqa: E402

MESSAGE = """
namespace gfs::bus {
struct Where { std::string control, data; bool up = true; GFS_FIELDS(control, up); };
// A comment with "quotes" and a { brace.
struct Ask {
  static constexpr std::string_view kind = "master.ask";
  struct Reply {
    std::vector<Where> members;  // by name
    std::uint64_t size = 3 << 4;
    GFS_FIELDS(members, size);
  };
  enum class Way : std::uint8_t { up, down };
  Way way = Way::up;
  std::vector<std::string> names;
  Where at{"a", "b"};
  bool operator==(const Ask&) const = default;
  std::string text() const { return "GFS_FIELDS(nothing)"; }
  GFS_FIELDS(way, names, at);
};
}  // namespace gfs::bus
"""
DAEMON = """
namespace gfs::master {
constexpr std::uint64_t kPage = 4 * KiB;
struct Settings { Duration lease = 2 * 30s; std::uint64_t page = kPage; std::string rack = "r"; bool late = false; };
struct Options { std::string rack; };
void read(Config* config, Settings& settings) {
  Options file;
  config->get_duration("lease", settings.lease);
  config->get_size("page", settings.page);
  config->get("rack", file.rack);
  config->get("late", settings.late);
}
void parse(Options& options) {
  CLI::App app{"Does this.", "gfs-master"};
  app.add_option("--rack", options.rack, "where");
}
}  // namespace gfs::master
"""
VERBS = """
std::vector<Option> with_more(std::vector<Option> options) {
  options.push_back({0, "more", "N", "a { brace"});
  return options;
}
const Command kList{
    .name = "list all", .group = "Files", .summary = "lists",
    .options = with_more({{'l', "long", "", "more of it"}}),
};
"""


class Reader(unittest.TestCase):
    def read(self, text, path="a/b.h"):
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, path)
            file.parent.mkdir(parents=True)
            file.write_text(text)
            return Sources(pathlib.Path(folder))

    def test_folders_that_change_while_tests_run_are_not_entered(self):
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            for path in ("a/b.h", "a/tests/c.cc", "a/node_modules/d.h", "build/e/f.h", ".git/g.h", "tests/h.cc"):
                root.joinpath(path).parent.mkdir(parents=True, exist_ok=True)
                root.joinpath(path).touch()
            with mock.patch("os.scandir", wraps=os.scandir) as scandir:
                files = Sources(root).files
        self.assertEqual([one.path for one in files], [root / "a/b.h", root / "a/tests/c.cc"])
        entered = {pathlib.Path(call.args[0]) for call in scandir.call_args_list}
        self.assertEqual(entered, {root, root / "a", root / "a/tests"})

    def test_fields_of_messages_are_read_through_structs(self):
        wanted = {"message master.ask", "message master.ask way number", "message master.ask names list of text",
                  "message master.ask at.control text", "message master.ask at.up truth",
                  "message master.ask reply members[].control text", "message master.ask reply members[].up truth",
                  "message master.ask reply size number"}
        self.assertEqual(set(surface.messages(self.read(MESSAGE))), wanted)
        other = MESSAGE.replace("Where", "Place").replace("// A comment", "// Another one")
        self.assertEqual(set(surface.messages(self.read(other, "c/d/e.h"))), wanted)
        renamed = MESSAGE.replace("control", "address")
        self.assertNotEqual(set(surface.messages(self.read(renamed))), wanted)

    def test_only_documented_messages_of_clients_are_promised(self):
        def promised(senders):
            sources = self.read(MESSAGE.replace('ask";', f'ask";\n  static constexpr Roles senders = {senders};'))
            with tempfile.TemporaryDirectory() as folder:
                page = pathlib.Path(folder, "docs/reference/protocol.md")
                page.parent.mkdir(parents=True)
                page.write_text("master.ask {way} -> {members: [{up}]}")
                return surface.promised(pathlib.Path(folder), sources, set(surface.messages(sources)))

        self.assertEqual(promised("kAnyClient"), {"message master.ask", "message master.ask way number",
                                                  "message master.ask reply members[].up truth"})
        self.assertEqual(promised("kMaster"), set())

    def test_settings_have_their_defaults(self):
        self.assertEqual(surface.settings(self.read(DAEMON)), {
            "gfs-master": {"--rack": "r", "lease": "1min", "page": "4KiB", "rack": "r", "late": "false"}})

    def test_verbs_have_their_options(self):
        self.assertEqual(set(surface.verbs(self.read(VERBS))), {
            "verb list all", "verb list all -l", "verb list all --long", "verb list all --more="})


class Catalogue(unittest.TestCase):
    def test_codes_and_rows_are_held_together(self):
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            for path, text in {"tests/a/b_test.cc": 'TEST(A, I07I08_Holds) {}\n Row{"M11: one", 1}, TEST(A, PlainName)',
                               "tests/failure_catalogue.md": "| I07 | a |\n| I08 | b |\n| P13 | c |\n"}.items():
                root.joinpath(path).parent.mkdir(parents=True, exist_ok=True)
                root.joinpath(path).write_text(text)
            problems = check_catalogue(root)
        self.assertEqual(len(problems), 2, problems)
        self.assertIn("no row M11", problems[0])
        self.assertIn("begins with P13", problems[1])


if __name__ == "__main__":
    unittest.main()
