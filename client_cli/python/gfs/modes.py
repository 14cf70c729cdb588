"""Parses the mode argument of open()."""

from typing import Literal, NamedTuple

READ, WRITE, CREATE, CREATE_NEW, REPLACE, READ_GAPLESS, READ_AS_MOUNT = range(7)  # gfs_how

Text = Literal["r", "rt", "tr", "w", "wt", "tw", "x", "xt", "tx", "a", "at", "ta", "r+", "+r", "rt+", "r+t", "w+", "+w",
               "wt+", "w+t", "x+", "+x", "xt+", "x+t", "a+", "+a", "at+", "a+t"]
Reading = Literal["rb", "br"]
Writing = Literal["wb", "bw", "xb", "bx", "ab", "ba", "r+b", "rb+", "+rb", "w+b", "wb+", "+wb", "x+b", "xb+", "+xb",
                  "a+b", "ab+", "+ab"]


class Mode(NamedTuple):
    how: int  # gfs_how
    reads: bool
    writes: bool
    appends: bool
    binary: bool
    warns_of_gaps: bool = False  # the program has not said whether it wants them


def mode_of(text: str, gapless: bool | None = False) -> Mode:
    if not isinstance(text, str):
        raise TypeError(f"a mode is text, as 'rb', not {text!r}")
    letters = set(text)
    ways = letters & set("rwxa")
    if len(ways) != 1 or len(letters) != len(text) or letters - set("rwxabt+") or {"b", "t"} <= letters:
        raise ValueError(f"{text!r} is no mode: one of r, w, x and a, with b for bytes and + for reading and writing")
    way, both = ways.pop(), "+" in letters
    how = {"r": WRITE if both else READ, "w": REPLACE, "x": CREATE_NEW, "a": CREATE}[way]
    if gapless and how != READ:
        raise ValueError(f"a gapless file is read-only, so its mode cannot be {text!r}")
    return Mode(READ_GAPLESS if gapless else how, way == "r" or both, way != "r" or both, way == "a", "b" in letters,
                gapless is None and how == READ)
