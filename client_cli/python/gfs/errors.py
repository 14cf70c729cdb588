"""Exceptions. Each is an OSError, and also a subclass of the matching built-in exception if one exists:

    try:
        client.read("/none")
    except FileNotFoundError as error:
        print(error)
"""

import errno
from typing import NamedTuple


class Reason(NamedTuple):
    """A step that failed."""
    server: str
    reason: str


class Error(OSError):
    """A call to the cluster that failed.

    code     The error code, such as "not_found" or "deadline". gfs-cli --json uses the same codes.
    outcome  "did_not_happen" if the call is safe to retry, or "may_have_happened" if you must check its effect first.
    reasons  The steps that failed, oldest first.
    """
    __module__ = "gfs"

    code: str
    outcome: str
    reasons: tuple[Reason, ...]

    def __init__(self, text: str, code: str = "internal", outcome: str = "did_not_happen",
                 reasons: tuple[Reason, ...] = ()) -> None:
        super().__init__(ERRNOS.get(code, errno.EIO), text)
        self.code = code
        self.outcome = outcome
        self.reasons = reasons

    @property
    def may_have_happened(self) -> bool:
        return self.outcome == "may_have_happened"

    def __str__(self) -> str:
        return str(self.strerror)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.strerror!r}, code={self.code!r}, outcome={self.outcome!r})"

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (self.strerror, self.code, self.outcome, self.reasons), self.__dict__


class NotFound(Error, FileNotFoundError):
    __module__ = "gfs"


class AlreadyExists(Error, FileExistsError):
    __module__ = "gfs"


class NotADirectory(Error, NotADirectoryError):
    __module__ = "gfs"


class IsADirectory(Error, IsADirectoryError):
    __module__ = "gfs"


class NotAllowed(Error, PermissionError):
    """The client has no key, or its key does not permit the operation."""
    __module__ = "gfs"


class Unreachable(Error, ConnectionError):
    """No server responds at the address, or the connection was lost."""
    __module__ = "gfs"


class Deadline(Error, TimeoutError):
    """The request timed out."""
    __module__ = "gfs"


class InvalidArgument(Error, ValueError):
    """The request is invalid."""
    __module__ = "gfs"


CLASSES: dict[str, type[Error]] = {
    "already_exists": AlreadyExists,
    "deadline": Deadline,
    "invalid_argument": InvalidArgument,
    "is_a_directory": IsADirectory,
    "lost_link": Unreachable,
    "not_a_directory": NotADirectory,
    "not_allowed": NotAllowed,
    "not_found": NotFound,
    "unreachable": Unreachable,
}

# Other codes map to EIO. Avoid EINTR and EAGAIN, which would make Python's buffered I/O retry.
ERRNOS = {
    "already_exists": errno.EEXIST,
    "cancelled": errno.ECANCELED,
    "conflict": errno.EBUSY,
    "deadline": errno.ETIMEDOUT,
    "invalid_argument": errno.EINVAL,
    "is_a_directory": errno.EISDIR,
    "lost_link": errno.ECONNRESET,
    "no_space": errno.ENOSPC,
    "not_a_directory": errno.ENOTDIR,
    "not_allowed": errno.EACCES,
    "not_empty": errno.ENOTEMPTY,
    "not_found": errno.ENOENT,
    "quota_exceeded": errno.EDQUOT,
    "read_only": errno.EROFS,
    "too_large": errno.EFBIG,
    "unreachable": errno.ECONNREFUSED,
}


def error_of(text: str, code: str, outcome: str = "did_not_happen", reasons: tuple[Reason, ...] = ()) -> Error:
    return CLASSES.get(code, Error)(text, code, outcome, reasons)
