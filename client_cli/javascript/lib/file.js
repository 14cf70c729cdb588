// File: an open file, for many reads or writes.
import { constants } from "node:buffer";
import { totalmem } from "node:os";

import { bytesOf, sizeOf } from "./arguments.js";
import { Running, call, forgotten, gfs } from "./library.js";

export const PIECE = 4 << 20; // the maximum number of bytes per call
const AT_ONCE = 4; // pieces that are read concurrently
const BUFFER_MAX = Math.min(constants.MAX_LENGTH, totalmem()); // Node's own limit is 8 PiB

// gfs_how
const FLAGS = { r: 0, "r+": 1, wx: 3, "wx+": 3, w: 4, "w+": 4, a: 7, "a+": 7 };
const READ_INCOMPLETE = 9;

export function howOf(flags, incomplete = false) {
  if (incomplete && flags !== "r") throw new TypeError(`incomplete is only for reading, so the flags cannot be ${flags}`);
  if (incomplete) return READ_INCOMPLETE;
  if (Object.hasOwn(FLAGS, flags)) return FLAGS[flags];
  throw new TypeError(`${flags} is no way to open a file; there are ${Object.keys(FLAGS).join(", ")}`);
}

export const replaces = (flags) => howOf(flags) === FLAGS.w;
export const appends = (flags) => howOf(flags) === FLAGS.a;

// The open replacements. Each has a function that returns the write that it still lacks, or null if it is incomplete.
export const unclosed = new Map();

export class File {
  #handle;
  #running = new Running();
  #closing;
  #next = 0; // the position for write() after all earlier writes
  #truncating; // the latest truncate(), which later writes wait for

  constructor(handle, path, flags) {
    this.#handle = handle;
    this.path = path;
    this.flags = flags;
    this.begin = Number(gfs().fileBegin(handle));
    if (!replaces(flags)) {
      forgotten.register(this, { what: "fileClose", handle, running: this.#running }, this);
      return;
    }
    // The process may exit with status 0 after this Worker has failed, or in the middle of a write.
    gfs().storeAtExit(handle, 0);
    if (!process.listeners("exit").includes(File.#storeUnclosed)) process.on("exit", File.#storeUnclosed);
    unclosed.set(this, () => ({ offset: 0, data: Buffer.alloc(0) }));
  }

  // libgfs publishes these files if the status stays 0, and names the others on standard error.
  static #storeUnclosed(status) {
    if (status !== 0) return;
    for (const [file, rest] of unclosed) {
      const last = file.#running.idle ? rest() : null;
      if (!last) continue;
      if (last.data.length > 0) gfs().fileWrite(file.#handle, last.offset, last.data, last.data.length);
      gfs().storeAtExit(file.#handle, 1); // after a failed write, libgfs fails the process instead
    }
  }

  get closed() {
    return this.#closing !== undefined;
  }

  #checkOpen() {
    if (this.closed) throw new Error(`${this.path} is closed`);
  }
  #call(what, given) {
    this.#checkOpen();
    return call(what, this.#handle, given, this.#running);
  }

  async size() {
    return (await this.#call("fileSize")).value;
  }

  async read(offset = this.begin, size = undefined) {
    sizeOf(offset, "offset");
    if (size !== undefined && sizeOf(size, "size") <= PIECE) return this.#readPiece(offset, size);
    // Only a large file is worth a request for its size.
    const first = await this.#readPiece(offset, PIECE);
    if (first.length < PIECE) return first;
    const left = Math.max((await this.size()) - offset, 0);
    const all = Math.min(size ?? left, left);
    if (all > BUFFER_MAX)
      throw new RangeError(`${this.path} has ${all} bytes, more than a Buffer holds: read it in parts or as a stream`);
    const to = Buffer.allocUnsafeSlow(all);
    return this.#readAll(offset, to, first.copy(to));
  }
  async #readPiece(offset, size) {
    const { data, value } = await this.#call("fileRead", { offset, size });
    // An empty read fails if the end is in doubt.
    if (value > 0 && value < size && !this.closed) await this.#call("fileRead", { offset: offset + value, size: 0 });
    return data ?? Buffer.alloc(0);
  }
  async #readAll(offset, to, begun) {
    let end = to.length;
    const next = async () => {
      while (begun < end) {
        const part = to.subarray(begun, begun + PIECE);
        const at = begun;
        begun += part.length;
        const { value } = await this.#call("fileRead", { offset: offset + at, to: part, size: part.length });
        if (value < part.length) end = Math.min(end, at + value);
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, next));
    return to.subarray(0, end);
  }

  async write(data, offset = undefined) {
    const from = bytesOf(data);
    if (offset !== undefined) sizeOf(offset, "offset");
    if (offset !== undefined && appends(this.flags))
      throw new TypeError(`${this.path} is open for appending, so a write cannot have an offset`);
    this.#checkOpen();
    const before = this.#next;
    let resolve;
    this.#next = new Promise((given) => (resolve = given));
    const goOn = async (next) => {
      await before;
      resolve(next);
    };
    let at = offset;
    this.#running.begin(); // close() waits for all parts
    try {
      if (at !== undefined && this.#truncating) await this.#truncating;
      at ??= await before;
      if (appends(this.flags)) await call("fileAppend", this.#handle, { from, size: from.length });
      else await this.#writeAt(at, from);
      goOn(at + from.length);
      return from.length;
    } catch (error) {
      goOn(at);
      throw error;
    } finally {
      this.#running.end();
    }
  }
  async #writeAt(offset, from) {
    for (let begun = 0; begun < from.length; begun += PIECE) {
      const part = from.subarray(begun, begun + PIECE);
      await call("fileWrite", this.#handle, { offset: offset + begun, from: part, size: part.length });
    }
  }

  async sync() {
    await this.#afterWrites("fileSync");
  }
  async stat() {
    const { entries } = await this.#afterWrites("fileStat");
    return { ...entries[0], name: this.path.slice(this.path.lastIndexOf("/") + 1) };
  }
  // As in node:fs, the position of write() stays where it is.
  async truncate(size = 0) {
    const truncated = this.#afterWrites("fileTruncate", { offset: sizeOf(size, "size") });
    const before = this.#next;
    const next = () => before;
    this.#next = this.#truncating = truncated.then(next, next);
    await truncated;
  }
  async #afterWrites(what, given) {
    this.#checkOpen();
    this.#running.begin();
    try {
      await this.#next;
      return await call(what, this.#handle, given);
    } finally {
      this.#running.end();
    }
  }

  close() {
    return (this.#closing ??= this.#end("fileClose"));
  }
  // Closes the file without syncing. With flag "w", discards the new contents and keeps the existing file.
  drop() {
    return (this.#closing ??= this.#end("fileDrop"));
  }
  async #end(what) {
    forgotten.unregister(this);
    unclosed.delete(this);
    await this.#running.over();
    await call(what, this.#handle);
  }
  // An exception may have left the file incomplete, so with flag "w" only an explicit close() publishes it.
  [Symbol.asyncDispose ?? Symbol.for("nodejs.asyncDispose")]() {
    if (!replaces(this.flags) || this.closed) return this.close();
    process.emitWarning(`${this.path} was not stored, because its block has ended without close()`);
    return this.drop();
  }
}
