"""Tells whether a file is being closed or dropped because of an exception.

Neither close() nor a finalizer is told of the exception, so these functions look at the instructions that are running.
"""

import inspect
import opcode
import sys
from collections.abc import Iterator
from types import FrameType

PADDING = {"CACHE", "EXTENDED_ARG", "LOAD_CONST", "LOAD_COMMON_CONSTANT"}
AWAITING = PADDING | {"GET_AWAITABLE", "PUSH_NULL", "SEND", "YIELD_VALUE", "RESUME"}
UNBINDING = PADDING | {"POP_TOP", "STORE_FAST", "STORE_NAME", "STORE_GLOBAL", "STORE_DEREF"}

Mark = tuple[int, int] | None


def exception_mark() -> Mark:
    """Identify the exception that is being handled. A reference to it would keep its frames alive, with their files."""
    error = sys.exception()
    return None if error is None else (id(error), error.__traceback__.tb_lasti if error.__traceback__ else -1)


def callers() -> Iterator[FrameType]:
    frame: FrameType | None = sys._getframe(1)
    while frame:
        yield frame
        frame = frame.f_back


def is_at(frame: FrameType, instruction: str, following: set[str]) -> bool:
    """Return whether the frame runs this instruction, or one of the `following` ones directly after it."""
    code, at = frame.f_code.co_code, frame.f_lasti
    while at > 0 and opcode.opname[code[at]] in following:
        at -= 2
    return opcode.opname[code[at]] == instruction


def is_leaving_failed_block(known: Mark) -> bool:
    """Return whether this call comes from the exit of a `with` block that has raised an exception other than `known`.

    fsspec.open(), io.TextIOWrapper, contextlib.closing() and pandas wrap the file in objects whose __exit__() only
    calls close(). An active exception alone is no evidence, because a program may close a complete file in an `except`
    clause. A generator, as in contextlib.contextmanager, has seen the exception and closes the file on purpose.
    """
    if exception_mark() in (None, known):
        return False
    for frame in callers():
        if is_at(frame, "WITH_EXCEPT_START", AWAITING):
            return True
        if frame.f_code.co_flags & (inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR):
            break
    return False


def is_dropped_after_failure(known: Mark) -> bool:
    """Return whether a finalizer runs during the handler of an exception other than `known`, or at the end of a
    handler, which releases the variables of the functions that have failed."""
    return exception_mark() not in (None, known) or any(is_at(frame, "POP_EXCEPT", UNBINDING) for frame in callers())
