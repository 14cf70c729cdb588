// Node.js readable and writable streams for files.
import { Readable, Writable } from "node:stream";

import { flagOf, optionsOf, sizeOf } from "./arguments.js";
import { appends, replaces, unclosed } from "./file.js";

const PIECE = 1 << 20;
const AHEAD = 4; // pieces to read ahead

export class FileReadStream extends Readable {
  #client;
  #file;
  #next;
  #end;
  #incomplete;
  #ended = false;
  #depth = 1; // pieces to read at a time
  #ahead = []; // promises, in order

  constructor(client, path, given) {
    const known = ["start", "end", "incomplete", "encoding", "highWaterMark", "signal"];
    const { start, end, incomplete, ...options } = optionsOf(given, known);
    super({ highWaterMark: PIECE, ...options });
    this.#client = client;
    this.path = path;
    this.#next = start === undefined ? undefined : sizeOf(start, "start");
    this.#end = end === undefined || end === Infinity ? Infinity : sizeOf(end, "end") + 1;
    this.#incomplete = flagOf(incomplete, "incomplete");
  }

  _construct(done) {
    const opened = (file) => {
      this.#file = file;
      this.#next ??= file.begin;
      done();
    };
    this.#client.open(this.path, "r", { incomplete: this.#incomplete }).then(opened, done);
  }
  _read() {
    while (this.#ahead.length < this.#depth && this.#next < this.#end && !this.#ended) {
      const size = Math.min(PIECE, this.#end - this.#next);
      const piece = this.#file.read(this.#next, size);
      piece.catch(() => {}); // the error is reported when the piece is consumed
      this.#ahead.push(piece);
      this.#next += size;
    }
    const first = (!this.#ended && this.#ahead.shift()) || Promise.resolve([]);
    const read = (piece) => {
      this.#ended = piece.length < PIECE; // the file may have grown since, and the next piece would leave a hole
      this.#depth = AHEAD;
      this.push(piece.length > 0 ? piece : null);
    };
    first.then(read, (error) => this.destroy(error));
  }
  _destroy(error, done) {
    if (!this.#file) return done(error);
    const over = () => done(error);
    this.#file.drop().then(over, over);
  }
}

export class FileWriteStream extends Writable {
  bytesWritten = 0;
  #client;
  #file;
  #flags;
  #next;
  #piece; // collects the small writes of a replacement, which no reader can see before its end
  #used = 0; // bytes in #piece

  constructor(client, path, given) {
    const { flags = "w", start, ...options } = optionsOf(given, ["flags", "start", "highWaterMark", "signal"]);
    if (appends(flags) && start !== undefined) throw new TypeError("a stream that appends cannot have a start");
    super({ highWaterMark: PIECE, ...options, decodeStrings: true });
    this.#client = client;
    this.path = path;
    this.#flags = flags;
    this.#next = start === undefined ? undefined : sizeOf(start, "start");
  }

  _construct(done) {
    const opened = (file) => {
      this.#file = file;
      if (unclosed.has(file)) unclosed.set(file, () => this.#rest());
      done();
    };
    this.#client.open(this.path, this.#flags).then(opened, done);
  }
  // pipe() and pipeline() wait for "finish", so their source has not delivered everything.
  #rest() {
    if (this.writableLength > 0 || this.listenerCount("finish") > 0) return null;
    return { offset: this.#next ?? this.bytesWritten, data: this.#piece?.subarray(0, this.#used) ?? Buffer.alloc(0) };
  }
  _write(chunk, _, done) {
    this.#add(chunk).then(() => done(), done);
  }
  // Writes that have waited for an earlier one are sent together, in appends that are small enough to be atomic.
  _writev(chunks, done) {
    const batches = [[]];
    let size = 0;
    for (const { chunk } of chunks) {
      if (size > 0 && size + chunk.length > PIECE) {
        batches.push([]);
        size = 0;
      }
      batches.at(-1).push(chunk);
      size += chunk.length;
    }
    const addAll = async () => {
      for (const batch of batches) await this.#add(Buffer.concat(batch));
    };
    addAll().then(() => done(), done);
  }
  async #add(chunk) {
    if (!replaces(this.#flags)) return this.#send(chunk);
    if (this.#used + chunk.length > PIECE) await this.#flush();
    if (chunk.length >= PIECE) return this.#send(chunk);
    this.#piece ??= Buffer.allocUnsafeSlow(PIECE);
    chunk.copy(this.#piece, this.#used);
    this.#used += chunk.length;
  }
  async #flush() {
    const full = this.#piece?.subarray(0, this.#used) ?? [];
    this.#used = 0;
    if (full.length > 0) await this.#send(full);
  }
  async #send(bytes) {
    const at = this.#next;
    if (at !== undefined) this.#next += bytes.length;
    await this.#file.write(bytes, at);
    this.bytesWritten += bytes.length;
  }
  _final(done) {
    const close = () => this.#file.close();
    this.#flush()
      .then(close)
      .then(() => done(), done);
  }
  // If a replacement is destroyed before it has finished, the existing file is kept.
  _destroy(error, done) {
    if (!this.#file) return done(error);
    const over = () => done(error);
    this.#file.drop().then(over, over);
  }
}
