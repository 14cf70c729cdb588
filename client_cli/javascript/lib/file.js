// File: an open file, for many reads or writes.
import { constants } from "node:buffer";
import { totalmem } from "node:os";

import { bytesOf, sizeOf } from "./arguments.js";
import { Running, call, forgotten, gfs } from "./library.js";

export const PIECE = 4 << 20; // the maximum number of bytes per call
const AT_ONCE = 4; // pieces that are read concurrently
const BUFFER_MAX = Math.min(constants.MAX_LENGTH, totalmem()); // Node's own limit is 8 PiB

// gfs_how
const FLAGS = { r: 0, "r+": 1, a: 2, "a+": 2, wx: 3, "wx+": 3, w: 4, "w+": 4 };
const READ_GAPLESS = 5;

export function howOf(flags, gapless = false) {
  if (gapless && flags !== "r") throw new TypeError(`a gapless file is read-only, so its flags cannot be ${flags}`);
  if (gapless) return READ_GAPLESS;
  if (Object.hasOwn(FLAGS, flags)) return FLAGS[flags];
  throw new TypeError(`${flags} is no way to open a file; there are ${Object.keys(FLAGS).join(", ")}`);
}

export const replaces = (flags) => howOf(flags) === FLAGS.w;

// A replacement that is never closed is discarded, which differs from node:fs and must not go unnoticed.
const unclosed = new Set();
function warnOfUnclosed() {
  for (const { path } of unclosed) process.emitWarning(`${path} was not written: its file or stream was never closed`);
  unclosed.clear();
}

export class File {
  #handle;
  #running = new Running();
  #closing;
  #replacement;
  #warnsOfGaps; // the program has not said whether it wants them
  #next; // the position for write() after all earlier writes; undefined: the end of the file
  #truncating; // the latest truncate(), which later writes wait for

  constructor(handle, path, flags, warnsOfGaps = false) {
    this.#warnsOfGaps = warnsOfGaps;
    this.#handle = handle;
    this.path = path;
    this.flags = flags;
    this.#next = flags.startsWith("a") ? undefined : 0;
    forgotten.register(this, { what: "fileDrop", handle, running: this.#running }, this);
    if (!replaces(flags)) return;
    if (!process.listeners("beforeExit").includes(warnOfUnclosed)) process.on("beforeExit", warnOfUnclosed);
    unclosed.add((this.#replacement = { path }));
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

  async read(offset = 0, size = undefined) {
    const data = await this.#read(offset, size);
    if (this.#warnsOfGaps && !this.closed && gfs().hasReadGap(this.#handle)) {
      this.#warnsOfGaps = false;
      process.emitWarning(`${this.path} was appended to, and a read has returned zeros for a gap between its chunks. ` +
        "Open it with { gapless: true } to leave the gaps out, or with { gapless: false } to keep them.");
    }
    return data;
  }
  async #read(offset, size) {
    sizeOf(offset, "offset");
    if (size !== undefined) sizeOf(size, "size");
    const wanted = size ?? PIECE;
    if (wanted <= PIECE) {
      const { data, value } = await this.#call("fileRead", { offset, size: wanted });
      if (size !== undefined || value < wanted) return data ?? Buffer.alloc(0);
    }
    const left = Math.max((await this.size()) - offset, 0);
    const all = Math.min(size ?? left, left);
    if (all > BUFFER_MAX)
      throw new RangeError(`${this.path} has ${all} bytes, more than a Buffer holds: read it in parts or as a stream`);
    return this.#readAll(offset, Buffer.allocUnsafeSlow(all));
  }
  async #readAll(offset, to) {
    let begun = 0;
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
      at ??= (await before) ?? (await call("fileSize", this.#handle)).value;
      for (let begun = 0; begun < from.length; begun += PIECE) {
        const part = from.subarray(begun, begun + PIECE);
        await call("fileWrite", this.#handle, { offset: at + begun, from: part, size: part.length });
      }
      goOn(at + from.length);
      return from.length;
    } catch (error) {
      goOn(at);
      throw error;
    } finally {
      this.#running.end();
    }
  }

  async sync() {
    await this.#afterWrites("fileSync");
  }
  async stat() {
    const { entries } = await this.#afterWrites("fileStat");
    return { ...entries[0], name: this.path.slice(this.path.lastIndexOf("/") + 1) };
  }
  // As in node:fs, the position of write() stays where it is, except that flag "a" continues at the new end.
  async truncate(size = 0) {
    const truncated = this.#afterWrites("fileTruncate", { offset: sizeOf(size, "size") });
    const before = this.flags.startsWith("a") ? undefined : this.#next;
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
    unclosed.delete(this.#replacement);
    await this.#running.over();
    await call(what, this.#handle);
  }
  // An exception may have left the file incomplete, so with flag "w" only an explicit close() publishes it.
  [Symbol.asyncDispose ?? Symbol.for("nodejs.asyncDispose")]() {
    return replaces(this.flags) ? this.drop() : this.close();
  }
}
