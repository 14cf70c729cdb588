"""Network faults between processes on loopback, by TCP proxies in user space.

A node listens on its own ports and advertises those of its proxy, so that all connections to it go through the proxy.
The proxy finds the dialling process in /proc, so it knows both ends. Each direction between two nodes (a Link) can have

    cut        bytes stop, and nothing is closed, as if all packets were lost. They arrive after the cut, as TCP would
               send them again
    delay      in seconds
    rate       in bytes per second, for all connections of the link together
    loss       the probability that a piece (up to 64 KiB) is lost. As with TCP, the stream then stops for 0.2 s, and
               twice as long for each further loss in a row

New connections hang, too, while one of their directions is cut. reset() closes the connections between two nodes.
"""

import asyncio
import os
import random
import socket
import struct
import threading
import time

PIECE = 65536
PACKETS = 4096
KINDS = {0: "control", 1: "data", 3: "gossip"}  # by distance from the control port


class Link:
    """One direction from one node to another, for all connections of one kind."""

    def __init__(self):
        self.cut = False
        self.delay = 0.0
        self.rate = None
        self.loss = 0.0
        self.free_at = 0.0  # when everything so far has been sent, at this rate
        self.bytes = 0
        self.dropped = 0  # number of lost pieces


class Node:

    def __init__(self, name, advertised, listen):
        self.name, self.advertised, self.listen = name, advertised, listen
        self.pid = lambda: None


class Network:
    """Runs in its own thread. Faults may be set from any thread."""

    def __init__(self, seed=1):
        self.nodes = {}
        self.links = {}
        self.servers = []
        self.pipes = {}  # (dialler, acceptor) -> writers of both ends
        self.random = random.Random(seed)
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    def add(self, name, advertised, listen):
        """Starts a node's proxies for control, data and gossip. `advertised` and `listen` are its control ports."""
        node = self.nodes[name] = Node(name, advertised, listen)
        for distance, kind in KINDS.items():
            opening = asyncio.start_server(lambda r, w, k=kind, d=distance: self._accept(node, k, d, r, w), "127.0.0.1",
                                           advertised + distance, limit=PIECE)
            self.servers.append(asyncio.run_coroutine_threadsafe(opening, self.loop).result(10))
        return node

    def link(self, source, target, kind):
        return self.links.setdefault((source, target, kind), Link())

    def set(self, source, target, kinds=("control", "data", "gossip"), **faults):
        """Sets faults (see Link) from `source` to `target`: names, or None for all other nodes."""
        names = list(self.nodes) + ["client"]
        for one in [source] if source else [name for name in names if name != target]:
            for other in [target] if target else [name for name in names if name != source]:
                for kind in kinds:
                    for fault, value in faults.items():
                        setattr(self.link(one, other, kind), fault, value)

    def both(self, one, other, kinds=("control", "data", "gossip"), **faults):
        self.set(one, other, kinds, **faults)
        self.set(other, one, kinds, **faults)

    def share_rate(self, one, kinds, rate):
        """Limits all traffic into a node, and all traffic out of it, as a slow network card does."""
        for outwards in (False, True):
            shared = Link()
            shared.rate = rate
            for name in [name for name in list(self.nodes) + ["client"] if name != one]:
                for kind in kinds:
                    self.links[(one, name, kind) if outwards else (name, one, kind)] = shared

    def end_faults(self):
        for link in list(self.links.values()):
            link.cut, link.delay, link.rate, link.loss = False, 0.0, None, 0.0

    def reset(self, one, other):
        def work():
            for pair in ((one, other), (other, one)):
                for writer in self.pipes.get(pair, ()):
                    writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                                                               struct.pack("ii", 1, 0))
                    writer.transport.abort()
        self.loop.call_soon_threadsafe(work)

    def close(self):
        async def end():
            for server in self.servers:
                server.close()
            tasks = [task for task in asyncio.all_tasks() if task is not asyncio.current_task()]
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        asyncio.run_coroutine_threadsafe(end(), self.loop).result(10)
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join(10)
        self.loop.close()

    def _dialler(self, ends):
        """The name of the node that dials, by (its port, ours). Connections to several places may share its port."""
        port = f":{ends[0]:04X} "
        try:
            with open("/proc/net/tcp") as table:
                inode = next((f[9] for f in (line.split() for line in table if port in line)
                              if tuple(end[-5:] for end in f[1:3]) == tuple(f":{end:04X}" for end in ends)), None)
        except OSError:
            return "client"
        for node in list(self.nodes.values()):
            folder = f"/proc/{node.pid()}/fd"
            try:
                ends = os.listdir(folder)
            except OSError:
                continue
            for end in ends:
                try:
                    if os.readlink(f"{folder}/{end}") == f"socket:[{inode}]":
                        return node.name
                except OSError:  # closed meanwhile
                    continue
        return "client"

    async def _accept(self, node, kind, distance, reader, writer):
        try:
            await self._carry(node, kind, distance, reader, writer)
        except (OSError, asyncio.CancelledError):
            pass

    async def _carry(self, node, kind, distance, reader, writer):
        ports = [writer.get_extra_info(end)[1] for end in ("peername", "sockname")]
        # Reading /proc is slow on a busy machine, and must not stall the other connections.
        source = await asyncio.to_thread(self._dialler, ports)
        try:
            reader_in, writer_in = await asyncio.open_connection("127.0.0.1", node.listen + distance, limit=PIECE)
        except OSError:  # no process listens: the closest thing to a refused connection
            writer.transport.abort()
            return
        ends = {writer, writer_in}
        self.pipes.setdefault((source, node.name), set()).update(ends)
        pumps = self._pump(reader, writer_in,
                           (source, node.name, kind)) + self._pump(reader_in, writer, (node.name, source, kind))
        tasks = [asyncio.ensure_future(pump) for pump in pumps]
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)  # one side has ended, or was reset
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            self.pipes[(source, node.name)] -= ends
            writer.transport.abort()
            writer_in.transport.abort()

    def _pump(self, reader, writer, key):
        queue = asyncio.Queue(64)  # (not before, bytes)

        async def write():
            while True:
                due, piece = await queue.get()
                while self.link(*key).cut:
                    await asyncio.sleep(0.02)
                link = self.link(*key)
                lost = 0
                while link.loss and self.random.random() < link.loss and lost < 4:
                    link.dropped += 1
                    await asyncio.sleep(0.2 * 2**lost)
                    lost += 1
                if link.rate:
                    link.free_at = max(link.free_at, time.monotonic()) + len(piece) / link.rate
                    due = max(due, link.free_at)
                wait = due - time.monotonic()
                if wait > 0:
                    await asyncio.sleep(wait)
                if not piece:
                    return
                link.bytes += len(piece)
                writer.write(piece)
                await writer.drain()

        async def read():
            while True:
                # A slow link takes small packets of all connections in turn, and does not buffer for their senders.
                while self.link(*key).rate and not queue.empty():
                    await asyncio.sleep(0.01)
                piece = await reader.read(PACKETS if self.link(*key).rate else PIECE)
                await queue.put((time.monotonic() + self.link(*key).delay, piece))
                if not piece:
                    await asyncio.sleep(3600)  # write() passes the end of the stream on, after the earlier bytes

        return [read(), write()]
