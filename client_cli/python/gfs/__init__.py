"""A client for the files, records, queues and events of a gfs cluster.

    import gfs

    client = gfs.Client("tcp://10.0.0.1:7500")        # or $GFS_MASTER
    client.put("/settings", b"brightness = 3")        # replaces the file atomically
    with client.open("/settings") as file:            # an ordinary file object
        print(file.read())

    client.append("/log", b"a record")                # exactly once, even with many writers
    for record in client.follow("/log"):              # existing records, then new records
        print(record.data)

See Client for all operations, and AsyncClient for asyncio. A failure raises gfs.Error, which is also an OSError, such
as FileNotFoundError or TimeoutError.
"""

from .async_client import AsyncClient
from .async_files import AsyncFile
from .client import Client
from .errors import (AlreadyExists, Deadline, Error, InvalidArgument, IsADirectory, NotADirectory, NotAllowed, NotFound,
                     Reason, Unreachable)
from .info import Info
from .messages import Event, Record
from .results import Chunk, Cursor, Group, Machine, Policy, PolicyInfo, Replica, Snapshot, Split, Status, Totals
from .streams import AsyncStream, Stream

__all__ = ["AlreadyExists", "AsyncClient", "AsyncFile", "AsyncStream", "Chunk", "Client", "Cursor", "Deadline", "Error",
           "Event", "Group", "Info", "InvalidArgument", "IsADirectory", "Machine", "NotADirectory", "NotAllowed",
           "NotFound", "Policy", "PolicyInfo", "Reason", "Record", "Replica", "Snapshot", "Split", "Status", "Stream",
           "Totals", "Unreachable"]
