"""Calls functions of libgfs, and converts their errors to exceptions.

Python runs signal handlers only on the main thread and between bytecodes, so a blocking call would delay Ctrl+C. Calls
from the main thread therefore run on a helper thread, and the main thread waits interruptibly. An interrupted call
continues in the background, and its result is discarded.
"""

import asyncio
import contextlib
import os
import queue
import sys
import threading
from typing import Any, Callable

from .arguments import text_of
from .errors import Error, Reason, error_of
from .library import functions

Answer = tuple[Any, Exception | None]


def last_error() -> Error:
    """Return the error of this thread's last failed call."""
    error = functions()["last_error"]().contents
    reasons = tuple(Reason(text_of(one.server), text_of(one.reason)) for one in error.reasons[:error.reasons_count])
    outcome = "may_have_happened" if error.outcome else "did_not_happen"
    return error_of(text_of(error.text), text_of(error.name), outcome, reasons)


def answer_of(function: Callable[..., Any], arguments: tuple[Any, ...]) -> Answer:
    try:
        result = function(*arguments)
        return result, last_error() if result is None or result < 0 else None
    except Exception as error:  # an argument has the wrong type
        return None, error


class Helper(threading.Thread):

    def __init__(self) -> None:
        super().__init__(name="gfs calls", daemon=True)
        self.asked: queue.SimpleQueue[tuple[Callable[..., Any], tuple[Any, ...]] | None] = queue.SimpleQueue()
        self.answers: queue.SimpleQueue[Answer] = queue.SimpleQueue()
        self.process = os.getpid()
        self.start()

    def run(self) -> None:
        while ask := self.asked.get():
            answer = answer_of(*ask)
            del ask  # drop the references before the caller resumes and releases its own
            self.answers.put(answer)
            del answer


idle: list[Helper] = []  # more than one only if a signal handler calls, too


def interruptible(function: Callable[..., Any], arguments: tuple[Any, ...]) -> Answer:
    helper = idle.pop() if idle else Helper()
    if helper.process != os.getpid():  # the thread did not survive fork()
        return interruptible(function, arguments)
    helper.asked.put((function, arguments))
    try:
        answer = helper.answers.get()
    except BaseException:
        helper.asked.put(None)
        for handle in arguments:
            if isinstance(handle, Handle):
                handle.left.append(helper)
        raise
    idle.append(helper)
    return answer


def run(function: Callable[..., Any], *arguments: Any, waits: bool = True, on_helper: bool = False) -> Any:
    main = threading.get_ident() == threading.main_thread().ident
    helped = (on_helper or waits and main) and not sys.is_finalizing()
    result, error = (interruptible if helped else answer_of)(function, arguments)
    if error:
        raise error
    return result


def call(name: str, *arguments: Any, waits: bool = True) -> Any:
    """Call a function by name. `waits` means that it may block on the cluster."""
    return run(functions()[name], *arguments, waits=waits)


def on_event_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True


class Handle:
    """A client, file or stream of libgfs. It is closed when its last reference is dropped, so a call on another thread
    can continue after close()."""

    def __init__(self, close: str, pointer: int | None = None, asynchronous: bool = False) -> None:
        self.closing = functions()[close]
        self.process = os.getpid()
        self.asynchronous = asynchronous  # its finalizer must not block an event loop
        self.left: list[Helper] = []  # with calls that Ctrl+C has left running
        self._as_parameter_ = pointer  # what ctypes passes on

    def open(self, function: str, *arguments: Any, waits: bool = True) -> "Handle":
        run(self._open, functions()[function], arguments, waits=waits)
        return self

    def _open(self, function: Callable[..., Any], arguments: tuple[Any, ...]) -> int | None:
        self._as_parameter_ = function(*arguments)  # stored here, so that it is closed even after Ctrl+C
        return self._as_parameter_

    def __del__(self) -> None:
        pointer = self.release()
        if pointer and self.asynchronous and on_event_loop():
            with contextlib.suppress(RuntimeError):  # no thread can be started
                threading.Thread(target=self.closing, args=[pointer], name="gfs close").start()
                return
        if pointer:
            self.closing(pointer)

    def release(self) -> int | None:
        """Return the pointer, which the caller must close."""
        pointer = getattr(self, "_as_parameter_", None)
        self._as_parameter_ = None
        return pointer

    def settle(self) -> None:
        """Waits for the calls that Ctrl+C has left running."""
        while self.left and self.process == os.getpid() and not sys.is_finalizing():  # else the threads are gone
            self.left[-1].join()
            self.left.pop()

    def close(self, function: str) -> int:
        """Close the handle, and return the function's result or raise its error. If calls are still running, that is
        deferred. The caller must drop its reference."""
        self.closing = functions()[function]
        return int(call(function, self.release())) if not self.left and self.process == os.getpid() else 0

    def here(self) -> "Handle":
        if self._as_parameter_ is None:
            raise ValueError("this file or stream is closed")
        if self.process != os.getpid():
            raise error_of("this was opened before fork(): open it again in this process", "refused")
        return self
