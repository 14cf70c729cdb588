#!/bin/sh
# check_comments.sh FILE: warns of each comment after a value in the settings of a service. systemd makes such a comment
# a part of the value. The units run this script before they start; it changes nothing, and always succeeds.
#
# A # within quotes or within a word is no comment. The warning does not show the value, which may contain a password.
[ -r "$1" ] || exit 0
awk '
  !continued {
    if (!match($0, /^[ \t]*[A-Za-z_][A-Za-z_0-9]*[ \t]*=/)) next
    name = substr($0, 1, RLENGTH - 1)
    gsub(/[ \t]/, "", name)
    $0 = substr($0, RLENGTH + 1)
    quote = before = ""
    has_quoted_value = $0 ~ /^[ \t]*["\047]/
  }
  {
    for (at = 1; at <= length($0); at++) {
      letter = substr($0, at, 1)
      if (letter == "\\" && quote != "\047") {
        at++
      } else if (quote != "") {
        if (letter == quote) quote = ""
      } else if (letter == "\"" || letter == "\047") {
        quote = letter
      } else if (letter == "#" && before ~ /[ \t]/) {
        printf "warning: %s:%d: the comment is a part of the value of %s; move it to a line of its own\n", FILENAME, FNR, name
        break
      }
      before = letter
    }
    # The value continues after a backslash at the end of the line, and within its quotes.
    continued = at > length($0) + 1 || (quote != "" && has_quoted_value)
  }
' "$1" >&2
exit 0
