"""Promise S7: both mirrors catch up by themselves, with versions of the source's files and intact databases."""

import os
from collections.abc import Iterator
from pathlib import Path

import gfs
import stored_data
from deployment import Site
from interfaces import Reading, connect, read_with_client
from site_writers import WRITERS, directory_of
from timeline import TIMEOUT, some_of

MIRRORS = ("usb", "centre")


def connect_to_centre(site: Site) -> gfs.Client:
    return gfs.Client(site.centre.address, key=site.centre.key)


def read_copy(site: Site, mirror: str, writer: str) -> Reading:
    """The records on the disk are returned as they are stored."""
    if mirror == "centre":
        return read_with_client(lambda: connect_to_centre(site), writer)
    reading = Reading()
    try:
        for path in Path(f"{site.usb.path}{directory_of(writer)}").iterdir():
            reading.files[path.name] = path.read_bytes()
    except OSError as error:
        reading.errors.append(str(error))
    return reading


def examine(site: Site, mirror: str, writer: str) -> Iterator[stored_data.Finding]:
    directory, kind = directory_of(writer), WRITERS[writer].kind
    with connect(site) as client, connect_to_centre(site) as centre:
        names = {name for name in client.listdir(directory) if not name.endswith("-shm")}
        copied = set(os.listdir(f"{site.usb.path}{directory}") if mirror == "usb" else centre.listdir(directory))
        if different := names ^ copied:
            yield stored_data.Finding("S7", f"only one side has {some_of(sorted(different))}")
        elif kind == "records" and mirror == "usb":
            if any(data != client.read(f"{directory}/{name}")
                   for name, data in read_copy(site, mirror, writer).files.items()):
                yield stored_data.Finding("S7", "the records differ")
        elif kind in stored_data.JUDGES:
            yield from stored_data.judge(site.ledgers[writer], read_copy(site, mirror, writer))


def check(site: Site) -> list[str]:
    """Missing data may still arrive. Bytes that no program wrote fail immediately."""
    pending = {(mirror, writer): "" for mirror in MIRRORS for writer in WRITERS}
    wrong = False

    def decided() -> bool:
        nonlocal wrong
        for mirror, writer in list(pending):
            try:
                findings = list(examine(site, mirror, writer))
            except OSError as error:
                findings = [stored_data.Finding("S7", str(error))]
            wrong = wrong or any(one.promise == "S2" and one.final for one in findings)
            pending[mirror, writer] = "; ".join(one.text for one in findings)
            if not findings:
                del pending[mirror, writer]
        return wrong or not pending

    site.eventually(decided, 2 * TIMEOUT)
    states = site.administer("mirror", "ls") if pending else ""
    return [f"S7 is broken in {directory_of(writer)} of the mirror {mirror}: {text}\n{states}"
            for (mirror, writer), text in pending.items()]
