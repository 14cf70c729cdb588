"""What the test can ask of an interface. Each one overrides the methods that it offers, with its default options."""

from model import Record


class Refused(Exception):
    """A call failed. The code is that of gfs, the name of an errno, or an HTTP status."""

    def __init__(self, code: str, text: str) -> None:
        super().__init__(f"{code}: {text}")
        self.code = code


class Interface:
    name = ""
    missing = "not_found"  # the code for a file that does not exist

    def counts_from_begin(self, path: str) -> bool:
        """Returns whether sizes and offsets leave out the bytes that retention has deleted."""
        return False

    def starts_at_begin(self, path: str) -> bool:
        """Returns whether a read of the whole file gives the retained part. Otherwise it fails."""
        return True

    def offers(self, method: str) -> bool:
        return getattr(type(self), method) is not getattr(Interface, method)

    # ---- Reading

    def size(self, path: str) -> int:
        raise NotImplementedError

    def listed_size(self, path: str) -> int:
        """Returns the size that a listing of the directory shows."""
        raise NotImplementedError

    def read(self, path: str) -> bytes:
        raise NotImplementedError

    def download(self, path: str) -> bytes:
        """Reads the file through a copy on the local disk."""
        raise NotImplementedError

    def read_at(self, path: str, offset: int, size: int) -> bytes:
        raise NotImplementedError

    def records(self, path: str, offset: int) -> list[Record]:
        raise NotImplementedError

    # ---- Changing

    def put(self, path: str, data: bytes) -> None:
        raise NotImplementedError

    def write_at(self, path: str, offset: int, data: bytes) -> None:
        raise NotImplementedError

    def append(self, path: str, data: bytes) -> int | None:
        """Appends raw bytes, and returns their offset if the interface reports it."""
        raise NotImplementedError

    def append_record(self, path: str, record: bytes) -> int:
        raise NotImplementedError

    def truncate(self, path: str, size: int) -> None:
        raise NotImplementedError

    def punch(self, path: str, offset: int, size: int) -> None:
        raise NotImplementedError

    def copy(self, source: str, target: str) -> None:
        raise NotImplementedError

    def rename(self, source: str, target: str) -> None:
        raise NotImplementedError

    def remove(self, path: str) -> None:
        raise NotImplementedError
