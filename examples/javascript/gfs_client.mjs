// A small client of gfs in JavaScript, written from docs/reference/protocol.md.
//
//   const client = new Client("tcp://127.0.0.1:7500");
//   const log = await client.appender("/log");
//   await log.append(Buffer.from("a record"));                        // exactly once, also after retries
//   await log.sync();
//   for await (const { offset, bytes } of client.records("/log")) console.log(offset, bytes.toString());
//   for await (const event of await client.subscribe({ path: "/log" })) console.log(event.kind);   // none is missed
//
// Errors are GfsError: `code` is a name from base/result.h; `mayHaveHappened` says whether the work may have been done.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Subscriber } from "zeromq";

import { BLOCK, digest, pieces } from "./checksum.mjs";
import { Keys } from "./keys.mjs";
import { EVENT, FRAME_MAX, GfsError, Link, NOBODY, neighbour, unpack } from "./link.mjs";
import { RECORD_MAX, framed, nextRecord } from "./records.mjs";

export { GfsError };

const READ_MAX = 1 << 20;

// A subscription is sent with so many bytes at most: libzmq 4.3.4 writes those of 246 to 255 bytes wrongly, and then
// hears nothing at all. Subscriptions match by prefix, so that a shorter one brings more, never less.
const PREFIX_MAX = 245;

const names = (text) => new Set(text.split(" "));
// The master is away, starting or overloaded: the same request may succeed later.
const LATER = names(
  "unreachable lost_link deadline expired overloaded cancelled not_enough_servers unavailable shutting_down suspect",
);
// Of an append: the chunk's configuration is outdated or has failed. Ask the master for the present one.
const ANOTHER_LAYOUT = names(
  "not_found unreachable lost_link deadline not_primary stale_version out_of_order lease_lost no_space read_only " +
    "io_error cancelled not_enough_servers unavailable shutting_down replica_failed suspect",
);
const SAME_AGAIN = names("expired overloaded");
const LAYOUT_AGE_MS = 30_000;
// Of a read: another replica or a later try would repeat these.
const FINAL = names("invalid_argument not_allowed wrong_cluster too_large unknown_kind wrong_version");

// Random pauses between tries: 20 ms, 40 ms, ... up to a second. sleep() resolves to false once all tries together
// would take longer than `ms`.
class Pauses {
  constructor(ms) {
    this.until = Date.now() + ms;
    this.next = 20;
  }
  async sleep() {
    const pause = this.next * (0.5 + Math.random() / 2);
    this.next = Math.min(2 * this.next, 1000);
    if (Date.now() + pause >= this.until) return false;
    await sleep(pause);
    return true;
  }
}

// Callers get offsets, and the wire has addresses. This converts a FileInfo, or an event, whose `begin` is its `length`.
function withOffsets({ gaps, expired_gaps: expired, ...item }, begin = "begin") {
  if (gaps) item.size = Number(item.size) - Number(gaps);
  if (expired) item[begin] = Number(item[begin]) - Number(expired);
  return item;
}

export class Client {
  // `timeout`: ms that an operation may take, with all its tries. `key`: in a cluster with keys, the file of one; it says
  // where the master is, too.
  constructor(master, { timeout = 30_000, key } = {}) {
    this.keys = key && new Keys(key);
    this.master = master || this.keys.master;
    this.timeout = timeout;
    this.links = new Map(); // by address
    this.cluster = NOBODY;
    this.chunkSize = 0;
    this.id = randomBytes(16);
    this.lastRequest = 0;
  }

  close() {
    for (const link of this.links.values()) link.close();
    this.links.clear();
  }

  // ---- names

  async stat(path) {
    return withOffsets(await this.ask("master.stat", { path }));
  }

  // The entries of a directory by name, each as stat() returns it.
  async *ls(path = "/") {
    for (let after = ""; ; ) {
      const page = await this.ask("master.list", { path, after });
      yield* page.entries.map((entry) => withOffsets(entry));
      if (!page.more) return;
      after = page.entries.at(-1).path.split("/").at(-1);
    }
  }

  create(path, replicas = 0) {
    return this.change("master.create", { path, replicas });
  }

  // Makes missing parents, too. It is no error if the directory exists.
  makeDirectory(path) {
    return this.change("master.make_directory", { path, parents: true });
  }

  // ---- bytes

  // The records from `offset` to the present end of the file, in order: {offset, after, bytes}. A record lies in one
  // chunk. What follows the last record of a sealed chunk is a gap.
  async *records(path, offset = 0) {
    const { inode } = await this.stat(path);
    const address = await this.#addressOf(inode, offset);
    let index = Math.floor(address / this.chunkSize);
    let begin = address % this.chunkSize;
    for (let more = true; more; ++index, begin = 0) {
      let data = Buffer.alloc(0); // bytes of the chunk from `begin` on
      for (let length = Infinity; begin + data.length < length; ) {
        const at = begin + data.length;
        const piece = await this.#readChunk(inode, index, at, READ_MAX - (at % BLOCK));
        ({ more, length } = piece);
        if (piece.bytes.length === 0) break;
        data = Buffer.concat([data, piece.bytes]);
        let found = { after: 0 };
        while ((found = nextRecord(data, found.after)).bytes) {
          const base = index * this.chunkSize - piece.gaps + begin;
          yield { offset: base + found.begin, after: base + found.after, bytes: found.bytes };
        }
        data = data.subarray(found.after);
        begin += found.after;
      }
    }
  }

  async #addressOf(inode, offset) {
    let page = await this.ask("master.list_gaps", { inode });
    for (let address = offset + Number(page.expired_gaps); ; ) {
      for (const gap of page.gaps.map(Number)) {
        if (address < gap) return address;
        address += this.chunkSize - (gap % this.chunkSize);
      }
      if (!page.more) return address;
      page = await this.ask("master.list_gaps", { inode, from: Number(page.gaps.at(-1)) + 1 });
    }
  }

  // Reads at most READ_MAX committed bytes of one chunk: {bytes, length of the chunk, gaps before it, more: whether chunks
  // follow}.
  async #readChunk(inode, index, offset, size) {
    const pauses = new Pauses(this.timeout);
    for (;;) {
      const there = await this.ask("master.locate_for_read", { inode, first: index, count: 1 });
      const more = there.chunks > index + 1;
      const [layout] = there.layout;
      if (!layout) return { bytes: Buffer.alloc(0), length: 0, more }; // never written
      const { handle, version, settled, ticket } = layout;
      let last = new GfsError("unavailable", `chunk ${handle} has no replica at the moment`);
      let unsure = false;
      for (const member of [...layout.members].sort((a, b) => b.up - a.up)) {
        try {
          const ask = { handle, version: settled || version, offset, size };
          const { body, payload } = await this.call(member.control, "chunk.read", ask, { ticket });
          if (String(body.crcs) !== String(pieces(offset, payload)))
            throw new GfsError("corrupt", `chunk ${handle}: bytes from ${member.control} do not match their checksums`);
          if (body.version > version) // it may belong to another file by now
            throw new GfsError("stale_version", `chunk ${handle} has version ${body.version} by now`);
          return { bytes: payload, length: body.length, gaps: Number(layout.gaps ?? 0), more };
        } catch (error) {
          if (!(error instanceof GfsError) || FINAL.has(error.code)) throw error;
          last = error;
          unsure ||= error.code === "unavailable";
        }
      }
      if (!(await pauses.sleep())) throw last;
      // After a restart of all members none knows what is committed until the chunk has a primary again.
      if (unsure) await this.ask("master.make_readable", { inode, index });
    }
  }

  // An Appender to the file, which is created if it does not exist.
  async appender(path) {
    const info = await this.create(path).catch((error) => {
      if (error.code !== "already_exists") throw error;
      return this.stat(path);
    });
    return new Appender(this, info.inode);
  }

  // ---- events

  // Events in order, none missed, also over lost connections and restarts of the master.
  //   path, kinds, handle, inode, server   which events (EventFilter)
  //   start    "now", "beginning", or a position {epoch, index, sub}: that of the last event that was handled
  //   cursor   a name under which the master stores the position. If the cursor exists, the subscription goes on there
  //            and ignores `start`. Asking for the next event acknowledges the ones before
  //   silence  ends after this many ms without an event; default: never
  // The position is fixed when the promise resolves: every event after that moment is delivered.
  async subscribe({ start = "now", cursor, silence = Infinity, ...filter } = {}) {
    const log = await this.ask("cursor.list", {});
    const path = filter.path || "/"; // the master refuses the cursor of another path
    const kept = log.cursors.find((one) => one.name === cursor);
    if (kept?.path && kept.path !== path) await this.change("cursor.set", { name: cursor, path, from: 3 });
    let at = kept?.at;
    if (!at) {
      at = { now: log.last, beginning: log.oldest }[start] ?? start;
      if (cursor) await this.change("cursor.set", { name: cursor, path, at });
    }
    return this.#follow(at, filter, silence, cursor);
  }

  async *#follow(after, filter, silence, cursor) {
    const path = filter.path || "/";
    let moved = Date.now(); // when the cursor did
    let news = false; // an event was delivered since then
    for (let heard = Date.now(); Date.now() - heard < silence; ) {
      // Each move is an entry in the master's log. The cursor moves in a long silence, too: otherwise the events
      // after it would be dropped some day.
      if (cursor && Date.now() - moved >= (news ? 1000 : 600_000)) {
        await this.change("cursor.set", { name: cursor, path, at: after, advance: true });
        [moved, news] = [Date.now(), false];
      }
      const wait = Math.max(Math.floor(Math.min(heard + silence - Date.now(), 5000)), 0);
      const ask = { from: 0, after, filter, wait_ms: wait };
      let reply;
      try {
        reply = await this.askWithPayload("events.read", ask, { ms: wait + 5000 });
      } catch (error) {
        if (!LATER.has(error.code)) throw error; // events_lapsed: the events after `after` are not kept any more
        continue;
      }
      if (reply.body.count > 0) {
        yield* unpack(reply.payload).events.map((event) => withOffsets(event, "length"));
        heard = Date.now();
        news = true;
      }
      after = reply.body.next;
    }
    if (cursor && news) await this.change("cursor.set", { name: cursor, path, at: after, advance: true });
  }

  // {topic, event} of what the master publishes from now on. May be lost. ("@head" comes every second.)
  async *notices(...prefixes) {
    const socket = new Subscriber({
      linger: 0,
      maxMessageSize: FRAME_MAX,
      heartbeatInterval: 2000, // detects a dead publisher, and connects again
      heartbeatTimeout: 6000,
      receiveHighWaterMark: 0, // libzmq aborts the process if a heartbeat times out while the receive queue is full
      ...this.keys?.options(this.master),
    });
    try {
      const wanted = prefixes.map((prefix) => Buffer.from(prefix));
      socket.subscribe(...wanted.map((prefix) => prefix.subarray(0, PREFIX_MAX)));
      socket.connect(neighbour(this.master, 2, ".events"));
      for await (const [topic, envelope, body] of socket) {
        const picked = wanted.some((prefix) => topic.subarray(0, prefix.length).equals(prefix));
        if (wanted.length > 0 && !picked) continue;
        if (unpack(envelope).type !== EVENT) continue;
        yield { topic: topic.toString(), event: withOffsets(unpack(body), "length") };
      }
    } finally {
      socket.close();
    }
  }

  // ---- requests

  // Sends one request once. `ticket`: of the layout, for a chunk.
  async call(address, kind, body, { payload, request = [NOBODY, 0], ms = 5000, ticket } = {}) {
    let link = this.links.get(address);
    if (!link?.open) {
      if (this.keys && !this.keys.at.has(address)) {
        const known = await this.call(this.master, "key.watch", {});
        this.keys.learn(known.body.keys);
      }
      this.links.set(address, (link = new Link(address, this.keys?.options(address))));
    }
    return link.ask({ cluster: this.cluster, kind, body, payload, request, ms, ticket });
  }

  // Asks the master, repeatedly if necessary, until the timeout.
  async askWithPayload(kind, body, { request, ms } = {}) {
    const pauses = new Pauses(this.timeout);
    for (let unknown; ; ) {
      try {
        if (this.cluster === NOBODY) {
          const hello = await this.call(this.master, "hello", { program: "gfs_client.mjs" });
          this.chunkSize = hello.body.chunk_size;
          this.cluster = hello.body.cluster;
        }
        return await this.call(this.master, kind, body, { request, ms });
      } catch (error) {
        if (request && error.mayHaveHappened) unknown ??= error;
        if (!LATER.has(error.code) || !(await pauses.sleep())) throw unknown ?? error;
      }
    }
  }

  async ask(kind, body, options) {
    return (await this.askWithPayload(kind, body, options)).body;
  }

  // Asks the master for a change. All tries have the same request id, so it is made once.
  change(kind, body) {
    return this.ask(kind, body, { request: [this.id, ++this.lastRequest] });
  }
}

function primaryOf(layout) {
  const primary = layout.members.find((member) => Buffer.compare(member.server, layout.primary) === 0);
  if (!primary) throw new GfsError("unavailable", `chunk ${layout.handle} has no primary at the moment`);
  return primary;
}

const BATCH_BYTES = 1 << 20;
const BATCH_RECORDS = 4096;

// Records at the end of a file to which others append, too. Those that are given while others are under way travel
// together in the next request, in their order.
export class Appender {
  constructor(client, inode) {
    this.client = client;
    this.inode = inode;
    this.writer = randomBytes(16); // with a sequence, an append's request id
    this.sequence = 0;
    this.layout = null; // of the chunk that takes appends now; null: ask the master
    this.nowMs = 0; // the master's time when it was asked for the layout
    this.located = 0; // our time then
    this.size = 0; // the address at which our last record ends
    this.waiting = []; // {frame, resolve, reject}
    this.sending = null; // a promise, while records are under way
  }

  // Appends a record exactly once. Resolves to where its frame begins in the file. After an error that may have happened
  // the record is there once or not at all.
  async append(record) {
    if (record.length > RECORD_MAX)
      throw new GfsError("too_large", `a record of ${record.length} bytes; this client appends ${RECORD_MAX} at most`);
    const frame = framed(record);
    const appended = new Promise((resolve, reject) => this.waiting.push({ frame, resolve, reject }));
    this.sending ??= this.#sendAll();
    return appended;
  }

  async #sendAll() {
    while (this.waiting.length > 0) {
      let bytes = 0;
      const fits = ({ frame }, i) => (bytes += frame.length) <= BATCH_BYTES && i < BATCH_RECORDS;
      const end = this.waiting.findIndex((one, i) => !fits(one, i));
      const batch = this.waiting.splice(0, end < 0 ? Infinity : end);
      try {
        let offset = await this.#send(batch.map(({ frame }) => frame));
        for (const { frame, resolve } of batch) {
          resolve(offset);
          offset += frame.length;
        }
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    this.sending = null;
  }

  // All tries have the same request id, so the records are appended once. Resolves to the offset of the first.
  async #send(frames) {
    const payload = Buffer.concat(frames);
    const crcs = pieces(0, payload);
    const request = [this.writer, this.sequence + 1];
    this.sequence += frames.length;
    const pauses = new Pauses(this.client.timeout);
    if (performance.now() - this.located > LAYOUT_AGE_MS) this.layout = null;
    for (let failed = 0, unreachable = NOBODY, askedMs, unknown; ; ) {
      // The file's last chunk, or a new one. A new one has the append records of the chunk before it, so it
      // recognises a repeated append, too.
      if (!this.layout)
        await this.#locate(failed, unreachable).catch((error) => {
          throw unknown ?? error;
        });
      askedMs ??= this.nowMs;
      const { index, gaps = 0, handle, version, primary, ticket } = this.layout;
      const sizes = frames.map((frame) => frame.length);
      const ask = { handle, version, sizes, digest: digest(crcs), previous: 0, asked_ms: askedMs, crcs };
      try {
        const to = primaryOf(this.layout).control;
        const { body } = await this.client.call(to, "chunk.append", ask, { payload, request, ticket });
        const address = Number(body.index) * this.client.chunkSize + body.offset;
        this.size = Math.max(this.size, address + payload.length);
        if (body.index === index) return address - Number(gaps);
        // A repeat has found the records in an earlier chunk.
        unknown ??= new GfsError("deadline", "the records were appended, but their offset is not known");
        const page = await this.client.ask("master.list_gaps", { inode: this.inode, from: address });
        return address - Number(page.before);
      } catch (error) {
        if (error.code === "sealed") {
          // The chunk is full and does not have the record.
          [this.layout, failed, unreachable, unknown] = [null, 0, NOBODY, undefined];
          continue;
        }
        if (error.mayHaveHappened) unknown ??= error;
        const again = ANOTHER_LAYOUT.has(error.code) || SAME_AGAIN.has(error.code);
        if (!again || !(await pauses.sleep())) throw unknown ?? error;
        if (ANOTHER_LAYOUT.has(error.code)) {
          [this.layout, failed] = [null, version];
          unreachable = error.code === "unreachable" ? primary : NOBODY;
        }
      }
    }
  }

  // Resolves when all records appended so far are on the disks of all members, and in the file's size.
  async sync() {
    await this.sending;
    if (this.size === 0) return;
    const { client, inode } = this;
    // The chunks before this one are sealed, and so on the disks.
    const index = Math.floor((this.size - 1) / client.chunkSize);
    const pauses = new Pauses(client.timeout);
    for (let failed = 0; ; ) {
      const there = await client.ask("master.locate_for_read", { inode, first: index, count: 1 });
      if (there.layout.length === 0 || there.layout[0].sealed) break; // it was cut off, or is on the disks
      try {
        const layout = await client.ask("master.locate_for_write", { inode, index, failed, unreachable: NOBODY });
        failed = layout.version;
        const ask = { handle: layout.handle, version: layout.version };
        await client.call(primaryOf(layout).control, "chunk.sync", ask, { ms: 10_000, ticket: layout.ticket });
        break;
      } catch (error) {
        const again = ANOTHER_LAYOUT.has(error.code) || SAME_AGAIN.has(error.code) || error.code === "sealed";
        if (!again || !(await pauses.sleep())) throw error;
      }
    }
    const nowhere = 2n ** 64n - 1n; // no byte that was there has changed
    await client.change("master.set_size", { inode, size: this.size, has_from: true, from: nowhere });
  }

  async #locate(failed, unreachable) {
    this.located = performance.now();
    const there = await this.client.ask("master.locate_for_append", { inode: this.inode, failed, unreachable });
    this.layout = there.layout;
    this.nowMs = there.now_ms;
  }
}
