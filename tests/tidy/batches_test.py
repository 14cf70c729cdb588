"""cmake/batches.py puts sources together whose private names clash, and keeps apart what cannot be."""

import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "cmake"))
sys.dont_write_bytecode = True
from batches import batches, text_of  # noqa: E402

ONE = """
namespace gfs {
namespace {

constexpr std::size_t kPiece = 4;
using Reply = bus::Stat::Reply;
using namespace transfer;
using enum Code;
struct Row {
  int inner;
};

// A comment names other().
template <class T>
Result<std::map<int, T>> look(const Row& row) {
  return {};
}

bool small(int size) { return size < 3; }

}  // namespace
}  // namespace gfs
"""


class Batches(unittest.TestCase):

    def batched(self, other, one=ONE, files=12):
        """The text of the batch that has both files; None if they are apart."""
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            paths = [root / "one.cc", root / "two.cc"]
            paths[0].write_text(one)
            paths[1].write_text(other)
            (root / "two.h").write_text("inline constexpr int kPiece = 1;\n\nstruct Other {\n  int small;\n};\n")
            there = batches(root, paths, files)
            self.assertEqual(len(there), len(batches(root, paths[::-1], files)), "the order does not matter")
            return text_of(root, there[0]) if len(there) == 1 else None

    def test_a_using_directive_declares_no_name(self):
        self.assertNotIn("#define", self.batched("namespace gfs {\nenum class Code {};\n}\n"))

    def test_private_name_that_another_source_uses_gets_a_number(self):
        for name in ("kPiece", "Row", "look", "small"):
            self.assertIn(f"#define {name} {name}_0\n", self.batched(f"int a = f({name});"), name)
            private = f"namespace {{\n\nint {name} = 1;\n\n}}  // namespace\n"
            self.assertIn(f"#undef {name}\n", self.batched(private), name)

    def test_private_name_that_another_header_declares_gets_a_number(self):
        text = self.batched('#include "two.h"\n')
        self.assertIn("#define kPiece kPiece_0\n", text)
        self.assertLess(text.index('#include "two.h"'), text.index("#define"), "headers keep their names")

    def test_source_whose_name_must_stay_comes_last(self):
        cases = [("int a = small;", f"int b = {use};\n") for use in ("x.small()", "x->small()", "X::small()")]
        for other, use in cases + [("int a = f(Reply);", ""), ("int a = Row;", "TEST_F(Row, Works) {}\n")]:
            self.assertEqual(self.batched(other, ONE + use), '#include "two.cc"\n#include "one.cc"\n', use)

    def test_name_that_must_stay_is_kept_apart_from_its_like(self):
        self.assertIsNone(self.batched(ONE))
        self.assertIsNone(self.batched('#include "two.h"\n', ONE + "int a = x.kPiece;\n"))

    def test_the_definition_of_a_member_declares_no_name(self):
        self.assertNotIn("#define", self.batched("int run;", "namespace {\nTask<> Row::run() {}\n}  // namespace\n"))

    def test_source_with_a_macro_stays_alone(self):
        self.assertIsNone(self.batched("#define LIBRARY_OPTION 0\n#include <library>\n"))

    def test_source_that_sometimes_includes_a_header_stays_alone(self):
        self.assertIsNone(self.batched("#ifdef __x86_64__\n#include <x86>\n#endif\n"))
        self.assertIsNotNone(self.batched("#ifdef __x86_64__\nint a;\n#endif\n"))

    def test_other_names_are_left_alone(self):
        for text in ("other", "inner", "size", "row", "x.look()", "x->look()", "bus::Reply", '"look"', "// look"):
            self.assertNotIn("#define", self.batched(f"int a = {text};"), text)

    def test_batch_has_at_most_the_files_asked_for(self):
        self.assertIsNone(self.batched("int a;", files=1))


if __name__ == "__main__":
    unittest.main()
