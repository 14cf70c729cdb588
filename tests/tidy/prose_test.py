"""prose.py finds lines that are too wide or break early, and wraps them without changing the document."""

import unittest

from prose import fixed, problems_of

LONG = " ".join(["word"] * 40)


class Prose(unittest.TestCase):
    def test_finds_wide_lines_and_early_breaks(self):
        self.assertEqual(problems_of(f"# Title\n\n{LONG}\n"), [(3, "the line has 199 columns, and the limit is 120")])
        self.assertEqual(problems_of("* One\n  word.\n"), [(1, "the line breaks early")])

    def test_leaves_code_tables_and_short_items_alone(self):
        for text in [f"```\n{LONG}\na\nb\n```\n", f"| {LONG} |\n|---|\n", f"Text:\n\n    {LONG}\n",
                     "* a\n* b\n  1. c\n", f"[{LONG}](page.md)\n", f"* a\n\n  ```sh\n  {LONG}\n  ```\n"]:
            self.assertEqual(problems_of(text), [], text)

    def test_wrapping_keeps_the_words_and_the_indentation(self):
        text = fixed(f"1. {LONG}\n   end\n")
        self.assertEqual(problems_of(text), [])
        self.assertEqual(text.split(), f"1. {LONG} end".split())
        self.assertRegex(text, r"\A1\. word.*\n   word.* end\n\Z")

    def test_wrapping_splits_no_link_and_starts_no_list(self):
        full = "x" * 115
        self.assertEqual(fixed(f"{full} [a b](c.md), `d e`\n"), f"{full}\n[a b](c.md), `d e`\n")
        self.assertEqual(fixed(f"{full} is 10. Next\n"), f"{full}\nis 10. Next\n")


if __name__ == "__main__":
    unittest.main()
