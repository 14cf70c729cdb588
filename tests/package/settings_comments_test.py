"""The units warn of a comment after a value in their settings, because systemd makes it a part of the value."""

import re
import subprocess
import tempfile
import unittest
from pathlib import Path

DEBIAN = Path(__file__).parents[2] / "debian"


def warnings_for(text: str) -> list[str]:
    """Returns the line and the name of each warning, as in "2 SOURCE"."""
    with tempfile.NamedTemporaryFile("w") as file:
        file.write(text + "\n")
        file.flush()
        done = subprocess.run(["sh", DEBIAN / "settings/check_comments.sh", file.name], check=True, capture_output=True,
                              text=True)
    return [re.sub(r"warning: .*:(\d+): .* value of (\w+);.*", r"\1 \2", line) for line in done.stderr.splitlines()]


class SettingsComments(unittest.TestCase):

    def test_a_comment_after_a_value_is_reported(self) -> None:
        for text, expected in (("# it's mine\nSOURCE=/inbox # the camera's", ["2 SOURCE"]),
                               ("COMMAND='thumbnail \"$GFS_PATH\"' # small\nDUE=1h\t#late", ["1 COMMAND", "2 DUE"]),
                               ("OPTIONS= # none", ["1 OPTIONS"]),
                               ("COMMAND='a\n# b\nc' # d", ["3 COMMAND"]),
                               ("OPTIONS=--rate 2MiB \\\n  --delete # careful", ["2 OPTIONS"]),
                               ("SOURCE=/jo's\nTARGET=/b # c", ["2 TARGET"])):
            self.assertEqual(warnings_for(text), expected, text)

    def test_a_hash_in_a_value_is_not_reported(self) -> None:
        for text in ("COMMAND='echo ${#GFS_PATH} # for sh'", 'COMMAND="echo \\" # a"', 'COMMAND=notify "job #1"',
                     "SOURCE=/a#b", "SOURCE=/a \\#b", "COLOR=#fff", "#SOURCE=/a # b", "COMMAND='a\nB=c # d\n'",
                     *(path.read_text() for path in DEBIAN.glob("settings/*.conf"))):
            self.assertEqual(warnings_for(text), [], text)

    def test_every_unit_checks_its_settings(self) -> None:
        for unit in DEBIAN.glob("units/*"):
            text = unit.read_text()
            self.assertEqual(re.findall(r"^ExecStartPre=-/bin/sh /usr/share/gfs/check_comments.sh (.*)", text, re.M),
                             re.findall(r"^EnvironmentFile=(.*)", text, re.M), unit.name)


if __name__ == "__main__":
    unittest.main()
