"""Parses the mode argument of open()."""

from typing import Literal, NamedTuple

READ, WRITE, CREATE, CREATE_NEW, REPLACE = range(5)  # gfs_how
APPEND, READ_CLOSED, READ_INCOMPLETE = range(7, 10)

Text = Literal["r", "rt", "tr", "w", "wt", "tw", "x", "xt", "tx", "a", "at", "ta", "r+", "+r", "rt+", "r+t", "w+", "+w",
               "wt+", "w+t", "x+", "+x", "xt+", "x+t", "a+", "+a", "at+", "a+t"]
Reading = Literal["rb", "br"]
Writing = Literal["wb", "bw", "xb", "bx", "ab", "ba", "r+b", "rb+", "+rb", "w+b", "wb+", "+wb", "x+b", "xb+", "+xb",
                  "a+b", "ab+", "+ab"]


class Mode(NamedTuple):
    how: int  # gfs_how
    reads: bool
    writes: bool
    binary: bool


def mode_of(text: str, incomplete: bool = False) -> Mode:
    if not isinstance(text, str):
        raise TypeError(f"a mode is text, as 'rb', not {text!r}")
    letters = set(text)
    ways = letters & set("rwxa")
    if len(ways) != 1 or len(letters) != len(text) or letters - set("rwxabt+") or {"b", "t"} <= letters:
        raise ValueError(f"{text!r} is no mode: one of r, w, x and a, with b for bytes and + for reading and writing")
    way, both = ways.pop(), "+" in letters
    how = {"r": WRITE if both else READ, "w": REPLACE, "x": CREATE_NEW, "a": APPEND}[way]
    if incomplete and how != READ:
        raise ValueError(f"incomplete=True is only for reading, so the mode cannot be {text!r}")
    return Mode(READ_INCOMPLETE if incomplete else how, way == "r" or both, way != "r" or both, "b" in letters)


def mode_of_copy(incomplete: bool) -> Mode:
    """Return the mode for the source of a copy, which must not replace a good file with an unfinished one."""
    return Mode(READ_INCOMPLETE if incomplete else READ_CLOSED, reads=True, writes=False, binary=True)
