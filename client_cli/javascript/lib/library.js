// The binding to libgfs (gfs.h). Calls never block: their results are signalled through a descriptor that the event
// loop watches, so a pending call occupies no thread.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { isMainThread } from "node:worker_threads";

import { GfsError } from "./errors.js";
import { decodeName, encodeName } from "./names.js";
import { layoutOf, pack } from "./packing.js";
import { WorkerPoll } from "./worker_poll.js";

const NAME = "libgfs.so.1";

// gfs_function
export const CALLS = {
  stat: 1,
  list: 2,
  mkdir: 3,
  remove: 4,
  removeTree: 5,
  rename: 6,
  truncate: 7,
  put: 8,
  append: 9,
  read: 20,
  write: 21,
  fileOpen: 22,
  fileRead: 23,
  fileWrite: 24,
  fileSync: 25,
  fileSize: 26,
  fileClose: 27,
  fileDrop: 28,
  done: 43,
  again: 44,
  flush: 45,
  close: 46,
  followWith: 47,
  consumeWith: 48,
  watchWith: 49,
  againAfter: 50,
  fileStat: 60,
  fileTruncate: 61,
  fileAppend: 62,
  statFollow: 70,
  mkdirNew: 71,
  rmdir: 72,
  renameNew: 73,
  symlink: 74,
  readlink: 75,
  setAttributes: 76,
  putMany: 80,
  upload: 81,
  download: 82,
  copy: 83,
  appendAs: 90,
  appendSync: 91,
  cursors: 100,
  cursorSet: 101,
  cursorRemove: 102,
  groups: 103,
  groupRemove: 104,
  snapshotCreate: 105,
  snapshotRemove: 106,
  snapshots: 107,
  getPolicy: 108,
  setPolicy: 109,
  chunks: 110,
  status: 111,
  splits: 112,
  readSplit: 113,
};

// gfs_flag
export const FLAGS = {
  ...{ noFollow: 1, noReplace: 2, parents: 4, update: 8, delete: 16 },
  ...{ toEnd: 32, waitForFile: 64, reportOutages: 128, reportUnframed: 256 },
  ...{ ignoreCase: 512, remove: 1024, content: 2048, live: 4096, incomplete: 1 << 16 },
};

// The structs that calls take in `from`.
const typed = (type, ...names) => Object.fromEntries(names.map((name) => [name, type]));
const RESERVED = ["reserved0", "reserved1", "reserved2", "reserved3"];
export const UNUSED = typed(0, ...RESERVED);
const STREAM_OPTIONS = {
  size: "size_t",
  ...typed("const char *", "start", "kinds", "deadLetter"),
  ...typed("uint32_t", "maxTries", "delayMs", "maxDelayMs", "leaseMs", "flags", "reserved"),
  match: "const char *",
  ...typed("const char **", "matches", "exclude"),
  settleMs: "uint64_t",
};
export const POLICY = ["replicas", "minReplicas", "ack", "trashMs", "quotaFiles", "quotaBytes", "keepMs", "keepBytes"];
const TAKES = {
  ...typed(STREAM_OPTIONS, "followWith", "consumeWith", "watchWith"),
  setAttributes: typed("int64_t", "mode", "uid", "gid", "mtimeNs", ...RESERVED),
  setPolicy: typed("int64_t", ...POLICY, ...RESERVED),
  splits: typed("uint64_t", "unit", "maxLength", "offset", ...RESERVED),
  putMany: {
    ...{ path: "const char *", local: "const char *", from: "const void *" },
    ...typed("uint64_t", "size", ...RESERVED),
  },
  appendAs: {
    ...{ data: "const void *", size: "size_t", writer: "const char *" },
    ...typed("int64_t", "sequence", "sinceMs", ...RESERVED),
  },
};
const FROM = new Map(Object.entries(TAKES).map(([what, types]) => [CALLS[what], layoutOf(types)]));

const CALL = layoutOf({
  ...{ id: "uint64_t", on: "void *", path: "const char *", other: "const char *", offset: "uint64_t" },
  ...{ from: "const void *", size: "size_t", what: "int", how: "int", ...typed("uint64_t", ...RESERVED) },
});
const OPTIONS = layoutOf({
  size: "size_t",
  ...typed("const char *", "key", "shadows"),
  ...typed("uint32_t", "timeout_ms", "reserved"),
});

// The byte offsets of the struct fields.
const INFO = { inode: 0, size: 8, mtime: 16, mode: 24, uid: 32, gid: 40, type: 48, replicas: 52, begin: 56, bytes: 120 };
const ENTRY = { name: 0, info: 8, bytes: 128 };
const RESULT = { id: 0, value: 8, opened: 16, data: 24, entries: 32, count: 40, bytes: 112 };
const MESSAGE = {
  ...{ id: 0, what: 8, tries: 12, data: 16, size: 24, offset: 32, after: 40, missed: 48 },
  ...{ time: 56, kind: 64, path: 72, position: 80, bytes: 152 },
};
const ERROR = { outcome: 4, name: 8, text: 16, count: 24, reasons: 32, bytes: 40 };
const REASON = { server: 0, reason: 8, bytes: 32 };

// Pins koffi in memory. It would be unloaded with the last Worker that used it, although that Worker's event loop still
// calls it while closing the watched descriptors.
function keepLoaded(koffi) {
  const path = /\/.*koffi\.node$/m.exec(readFileSync("/proc/self/maps", "utf8"))?.[0];
  const [RTLD_NOW, RTLD_NODELETE] = [2, 0x1000];
  if (path) koffi.load(null).func("void *dlopen(const char *, int)")(path, RTLD_NOW | RTLD_NODELETE);
}

let library;

function load() {
  let koffi;
  try {
    koffi = createRequire(import.meta.url)("koffi");
  } catch (cause) {
    const folder = fileURLToPath(import.meta.resolve(".."));
    throw new Error(`the package koffi is missing, which gfs needs: npm install --prefix ${folder}`, { cause });
  }
  if (!isMainThread) keepLoaded(koffi);
  const name = process.env.GFS_LIBRARY || NAME;
  try {
    const gfs = koffi.load(name);
    const pointer = koffi.pointer("void");
    const connect = gfs.func("gfs_connect", pointer, ["const char *", pointer]);
    return {
      koffi,
      copy: koffi.load(null).func("memcpy", pointer, [pointer, pointer, "size_t"]),
      strlen: koffi.load(null).func("strlen", "size_t", [pointer]),
      socket: koffi.load(null).func("socket", "int", ["int", "int", "int"]),
      dup3: koffi.load(null).func("dup3", "int", ["int", "int", "int"]),
      optionsSize: OPTIONS.size,
      streamOptionsSize: layoutOf(STREAM_OPTIONS).size,
      lastError: gfs.func("gfs_last_error", pointer, []),
      connect: (masters, options) => connect(masters, pack(koffi, OPTIONS, [options])),
      disconnect: gfs.func("gfs_disconnect", "void", [pointer]),
      metrics: gfs.func("gfs_metrics", "int64_t", [pointer, pointer, "size_t"]),
      callsOpen: gfs.func("gfs_calls_open", pointer, []),
      callsStart: gfs.func("gfs_calls_start", "int", [pointer, pointer]),
      callsCancel: gfs.func("gfs_calls_cancel", "void", [pointer, "uint64_t"]),
      callsNext: gfs.func("gfs_calls_next", "int", [pointer, pointer]),
      callsFd: gfs.func("gfs_calls_fd", "int", [pointer]),
      fileBegin: gfs.func("gfs_file_begin", "int64_t", [pointer]),
      fileWrite: gfs.func("gfs_file_write", "int64_t", [pointer, "uint64_t", pointer, "size_t"]),
      storeAtExit: gfs.func("gfs_file_store_at_exit", "int", [pointer, "int"]),
      next: gfs.func("gfs_next", "int", [pointer, pointer, "int"]),
      stop: gfs.func("gfs_stop", "void", [pointer]),
      fd: gfs.func("gfs_fd", "int", [pointer]),
    };
  } catch (cause) {
    throw new Error(
      `the library of gfs, ${name}, cannot be used: ${cause.message}. Install the Debian package gfs of the same version, ` +
        `or name the file in GFS_LIBRARY (${NAME} in build/*/lib of a source tree)`,
      { cause },
    );
  }
}

export function gfs() {
  return (library ??= load());
}

// Calls `ready` while a descriptor of libgfs is readable. Returns a handle with ref(), unref() and close().
function poll(descriptor, ready) {
  if (!isMainThread) return new WorkerPoll(gfs(), descriptor, ready);
  return gfs().koffi.node.poll(descriptor, { readable: true }, () => {
    // After koffi's callbacks, Node 26 runs no promise reactions until one of its own callbacks has run.
    setImmediate(() => {});
    ready();
  });
}

// ---- Reading C memory

export function copied(pointer, size) {
  const bytes = Buffer.allocUnsafe(size);
  if (size > 0) gfs().copy(bytes, pointer, size);
  return bytes;
}

export const textAt = (struct, offset) => {
  const pointer = struct.readBigUInt64LE(offset);
  const text = pointer === 0n ? "" : gfs().koffi.decode.string(pointer);
  return text.includes("\ufffd") ? decodeName(copied(pointer, Number(gfs().strlen(pointer)))) : text;
};

// Sizes and offsets are Numbers, always.
export function numberOf(value, what) {
  const number = Number(value);
  if (Number.isSafeInteger(number)) return number;
  throw new RangeError(`${what} is ${value}: more than a Number holds exactly`);
}
const numberAt = (struct, offset, what) => numberOf(struct.readBigUInt64LE(offset), what);

// Returns the error of this thread's last failed call.
export function lastError() {
  const error = copied(gfs().lastError(), ERROR.bytes);
  const reasons = copied(error.readBigUInt64LE(ERROR.reasons), Number(error.readBigUInt64LE(ERROR.count)) * REASON.bytes);
  return new GfsError(textAt(error, ERROR.text), {
    code: textAt(error, ERROR.name),
    outcome: error.readInt32LE(ERROR.outcome) === 0 ? "did_not_happen" : "may_have_happened",
    reasons: Array.from({ length: reasons.length / REASON.bytes }, (_, i) => ({
      server: textAt(reasons, i * REASON.bytes + REASON.server),
      reason: textAt(reasons, i * REASON.bytes + REASON.reason),
    })),
  });
}

const TYPES = { 1: "file", 2: "dir", 3: "link" };

function infoAt(struct, at) {
  const info = struct.subarray(at, at + INFO.bytes);
  const given = (offset) => {
    const value = Number(info.readBigInt64LE(offset));
    return value < 0 ? null : value; // not set
  };
  const mtimeMs = Number(info.readBigInt64LE(INFO.mtime) / 1000n) / 1000;
  return {
    type: TYPES[info.readUInt32LE(INFO.type)] ?? "unknown",
    size: numberAt(info, INFO.size, "the size of a file"),
    begin: numberAt(info, INFO.begin, "the first offset of a file"),
    mtimeMs,
    mtime: new Date(mtimeMs),
    mode: given(INFO.mode),
    uid: given(INFO.uid),
    gid: given(INFO.gid),
    replicas: info.readUInt32LE(INFO.replicas),
    inode: info.readBigUInt64LE(INFO.inode).toString(16).padStart(16, "0"),
  };
}

function entriesAt(pointer, count) {
  const entries = copied(pointer, count * ENTRY.bytes);
  return Array.from({ length: count }, (_, i) => ({
    name: textAt(entries, i * ENTRY.bytes + ENTRY.name),
    ...infoAt(entries, i * ENTRY.bytes + ENTRY.info),
  }));
}

// Data is read into the Buffer `to`, or into a new Buffer. If `decode` is given, it parses structs instead.
function resultOf(struct, to, decode) {
  const count = Number(struct.readBigUInt64LE(RESULT.count));
  const value = numberOf(struct.readBigInt64LE(RESULT.value), "the result");
  const data = struct.readBigUInt64LE(RESULT.data);
  if (decode) return decode(data, value);
  if (to && value > 0) gfs().copy(to, data, value);
  return {
    value,
    data: data === 0n || to ? to : copied(data, value),
    opened: struct.readBigUInt64LE(RESULT.opened),
    entries: count > 0 ? entriesAt(struct.readBigUInt64LE(RESULT.entries), count) : [],
  };
}

// ---- Calls

const AT_ONCE = 512; // results for one turn of the event loop

// The pending calls of this JavaScript thread. They keep the process alive while one of them is awaited.
class Calls {
  constructor() {
    const { callsOpen, callsFd } = gfs();
    this.running = new Map(); // by id
    this.awaited = 0; // the number of running calls that are awaited
    this.lastId = 0;
    this.result = Buffer.alloc(RESULT.bytes);
    this.handle = callsOpen();
    if (this.handle === null) throw lastError();
    this.poll = poll(callsFd(this.handle), () => this.finish());
    this.poll.unref();
  }

  // Aborting `signal` only stops the wait. Aborting `cancel` stops the call itself, whose result still follows.
  start({ to, decode, signal, cancel, ...call }) {
    const id = ++this.lastId;
    const { koffi, callsStart } = gfs();
    const from = FROM.has(call.what) ? pack(koffi, FROM.get(call.what), [call.from].flat()) : call.from;
    const given = { ...call, id, from, path: encodeName(call.path), other: encodeName(call.other) };
    if (callsStart(this.handle, pack(koffi, CALL, [given])) < 0) return Promise.reject(lastError());
    const stop = () => gfs().callsCancel(this.handle, id);
    cancel?.addEventListener("abort", stop);
    if (++this.awaited === 1) this.poll.ref();
    let waits = true;
    const left = () => {
      signal?.removeEventListener("abort", left);
      cancel?.removeEventListener("abort", stop);
      if (waits && --this.awaited === 0) this.poll.unref();
      waits = false;
    };
    if (signal?.aborted) left();
    else signal?.addEventListener("abort", left);
    return new Promise((resolve, reject) => this.running.set(id, { resolve, reject, to, decode, left }));
  }

  // Called by the event loop, so it must not throw.
  finish() {
    for (let i = 0; i < AT_ONCE && gfs().callsNext(this.handle, this.result) === 1; ++i) {
      const id = Number(this.result.readBigUInt64LE(RESULT.id));
      const { resolve, reject, to, decode, left } = this.running.get(id);
      this.running.delete(id);
      left();
      try {
        if (this.result.readBigInt64LE(RESULT.value) >= 0n) {
          resolve(resultOf(this.result, to, decode));
          continue;
        }
        // A call that has failed in part still has a result.
        const data = this.result.readBigUInt64LE(RESULT.data);
        reject(Object.assign(lastError(), decode && data !== 0n ? decode(data) : {}));
      } catch (error) {
        reject(error);
      }
    }
  }
}

let calls;

const NONE = { path: null, other: null, offset: 0, from: null, size: 0, how: 0, ...UNUSED };

// Counts the running calls on a client, file or stream, so that closing it can wait for them.
export class Running {
  #count = 0;
  #idle = [];
  get idle() {
    return this.#count === 0;
  }
  begin() {
    ++this.#count;
  }
  end() {
    if (--this.#count > 0) return;
    for (const resolve of this.#idle) resolve();
    this.#idle = [];
  }
  async over() {
    if (this.#count > 0) await new Promise((resolve) => this.#idle.push(resolve));
  }
}

// Starts one of CALLS on a client, file or stream, and copies its arguments before returning. `to` is a Buffer that
// receives at most `size` bytes. Only the direct caller may await the promise, so that V8 can build the asynchronous
// stack trace of an error.
export async function call(what, on, given, running) {
  calls ??= new Calls();
  running?.begin();
  try {
    return await calls.start({ ...NONE, ...given, what: CALLS[what], on });
  } catch (error) {
    if (error instanceof GfsError) Error.captureStackTrace(error);
    throw error;
  } finally {
    running?.end();
  }
}

// Closes files and streams that are garbage-collected while open. The held value is {what, handle, running}.
export const forgotten = new FinalizationRegistry(async ({ what, handle, running }) => {
  await running.over();
  await call(what, handle).catch(() => {});
});

// ---- Messages

const WHAT = { 1: "record", 2: "cut", 3: "removed", 4: "event", 5: "end", 6: "unframed" };
const message = Buffer.alloc(MESSAGE.bytes);

function eventFieldsOf(json) {
  const fields = JSON.parse(json.toString());
  for (const name of Object.keys(fields)) {
    const exact = fields[`${name}_base64`]; // the text is not UTF-8
    if (exact) fields[name] = decodeName(Buffer.from(exact, "base64"));
  }
  return fields;
}

// Returns the next message of a stream as {what, id, fields}, or null if none is ready.
export function takeMessage(stream) {
  const taken = gfs().next(stream, message, 0);
  if (taken < 0) throw lastError();
  if (taken === 0) return null;
  const what = WHAT[message.readInt32LE(MESSAGE.what)];
  const id = numberAt(message, MESSAGE.id, "the id of a message");
  const data = copied(message.readBigUInt64LE(MESSAGE.data), Number(message.readBigUInt64LE(MESSAGE.size)));
  const time = new Date(Number(message.readBigInt64LE(MESSAGE.time)));
  const fields =
    what === "event"
      ? {
          kind: textAt(message, MESSAGE.kind),
          path: textAt(message, MESSAGE.path),
          time,
          position: textAt(message, MESSAGE.position),
          fields: eventFieldsOf(data),
        }
      : {
          data,
          offset: numberAt(message, MESSAGE.offset, "the offset of a record"),
          after: numberAt(message, MESSAGE.after, "the offset after a record"),
          missed: numberAt(message, MESSAGE.missed, "the number of missed bytes"),
          tries: message.readUInt32LE(MESSAGE.tries),
          ...(id === 0 ? {} : { id: textAt(message, MESSAGE.position), since: time }),
        };
  const path = what === "record" && id !== 0 ? textAt(message, MESSAGE.path) : "";
  if (path !== "") fields.path = path;
  return { what, id, fields };
}

// Calls `ready` whenever a stream may have a message, and keeps the process alive, until stop().
export class Readiness {
  #poll;
  #on = false;
  constructor(stream, ready) {
    this.ready = ready;
    this.descriptor = gfs().fd(stream);
  }
  start() {
    if (this.#on) return;
    this.#on = true;
    this.#poll = poll(this.descriptor, () => this.ready());
  }
  stop() {
    if (!this.#on) return;
    this.#on = false;
    this.#poll.close();
  }
}
