"""Reads a directory through gfs-cli, the library, a mount or S3. A file of records has one line per record."""

import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import gfs
import site_gateways
from deployment import MOUNTED_AREAS, Site
from site_writers import S3_WRITERS, WRITERS, directory_of
from timeline import TIMEOUT


@dataclass
class Reading:
    files: dict[str, bytes] = field(default_factory=dict)  # after an error, the bytes that came before it
    errors: list[str] = field(default_factory=list)
    refused: set[str] = field(default_factory=set)  # half-written files, which this interface has no way to read

    def output_of(self, command: list[str]) -> bytes:
        done = subprocess.run(command, capture_output=True, timeout=TIMEOUT)
        if done.returncode != 0:
            self.errors.append(" ".join(done.stderr.decode(errors="replace").split()))
        return done.stdout


def read_with_cli(site: Site, writer: str, synced_part: bool = False) -> Reading:
    """A database stays half-written if its writer was killed, or if a mirror has copied it while it was open."""
    reading, directory = Reading(), directory_of(writer)
    state = ["--incomplete"] if synced_part or WRITERS[writer].kind == "database" else []
    cli = site.cluster.command("--timeout", "3s")  # the checks repeat a reading that has failed
    read = "records" if WRITERS[writer].kind == "records" else "cat"
    for name in reading.output_of([*cli, "ls", directory]).decode().splitlines():
        reading.files[name] = reading.output_of([*cli, read, *state, f"{directory}/{name}"])
    return reading


def read_with_library(site: Site, writer: str) -> Reading:
    return read_with_client(lambda: connect(site), writer)


def read_with_client(new_client: Callable[[], gfs.Client], writer: str) -> Reading:
    reading, directory, kind = Reading(), directory_of(writer), WRITERS[writer].kind
    try:
        with new_client() as client:
            for name in client.listdir(directory):
                path = f"{directory}/{name}"
                if kind == "records":
                    reading.files[name] = b"".join(record.data + b"\n" for record in records_in(client, path))
                else:
                    reading.files[name] = client.read(path, incomplete=kind == "database")
    except gfs.Error as error:
        reading.errors.append(str(error))
    return reading


def read_with_mount(directory: Path) -> Reading:
    """A mount waits without a limit, so child processes do the reading."""
    reading = Reading()
    for name in reading.output_of(["ls", "-A", str(directory)]).decode().splitlines():
        reading.files[name] = reading.output_of(["cat", str(directory / name)])
    return reading


def read_with_s3(writer: str) -> Reading:
    """A fetch keeps a restored database under another name. If it was open then, it stays unclosed."""
    reading, bucket = Reading(), WRITERS[writer].area
    try:
        with site_gateways.clients("viewer") as (first, second):
            pages = first.get_paginator("list_objects_v2").paginate(Bucket=bucket, Prefix=f"{writer}/")
            for row in (row for page in pages for row in page.get("Contents", [])):
                name = row["Key"].removeprefix(f"{writer}/")
                try:
                    data = second.get_object(Bucket=bucket, Key=row["Key"])["Body"].read()
                except Exception as error:
                    is_kept = WRITERS[writer].kind == "database" and ".restored-" in name
                    if not is_kept or "is being rewritten" not in str(error):
                        raise
                    reading.refused.add(name)
                    continue
                reading.files[name] = data
                if writer in S3_WRITERS and row["ETag"] not in site_gateways.etags_of(data):
                    reading.errors.append(f"{row['Key']} does not match its ETag {row['ETag']}")
    except OSError as error:
        reading.errors.append(str(error))
    return reading


def read_with_all(site: Site, writer: str) -> dict[str, Reading]:
    area, kind, _ = WRITERS[writer]
    readings = {"gfs-cli": read_with_cli(site, writer), "the library": read_with_library(site, writer)}
    if kind != "records":
        readings["another mount"] = read_with_mount(site.mountpoint("viewer") / area / writer)
        readings["S3"] = read_with_s3(writer)
    if area in MOUNTED_AREAS:
        readings["its own mount"] = read_with_mount(site.mountpoint(area) / writer)
    return readings


def connect(site: Site) -> gfs.Client:
    return gfs.Client(site.cluster.address, key=site.cluster.key)


def records_in(client: gfs.Client, path: str) -> list[gfs.Record]:
    with client.follow(path, to_end=True, report_outages=True) as stream:
        return list(stream)
