// Node.js readable and writable streams for files.
import { Readable, Writable } from "node:stream";

import { flagOf, optionsOf, sizeOf } from "./arguments.js";
import { howOf, replaces } from "./file.js";

const PIECE = 1 << 20;
const AHEAD = 4; // pieces to read ahead

export class FileReadStream extends Readable {
  #client;
  #file;
  #next;
  #end;
  #gapless;
  #ahead = []; // promises, in order

  constructor(client, path, given) {
    const known = ["start", "end", "gapless", "encoding", "highWaterMark", "signal"];
    const { start, end, gapless, ...options } = optionsOf(given, known);
    super({ highWaterMark: PIECE, ...options });
    this.#client = client;
    this.path = path;
    this.#next = start === undefined ? 0 : sizeOf(start, "start");
    this.#end = end === undefined || end === Infinity ? Infinity : sizeOf(end, "end") + 1;
    this.#gapless = flagOf(gapless ?? (start === undefined && this.#end === Infinity), "gapless");
  }

  _construct(done) {
    const opened = (file) => {
      this.#file = file;
      done();
    };
    this.#client.open(this.path, "r", { gapless: this.#gapless }).then(opened, done);
  }
  _read() {
    while (this.#ahead.length < AHEAD && this.#next < this.#end) {
      const size = Math.min(PIECE, this.#end - this.#next);
      const piece = this.#file.read(this.#next, size);
      piece.catch(() => {}); // the error is reported when the piece is consumed
      this.#ahead.push(piece);
      this.#next += size;
    }
    const first = this.#ahead.shift() ?? Promise.resolve([]);
    const read = (piece) => this.push(piece.length > 0 ? piece : null);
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
    howOf(flags);
    super({ highWaterMark: PIECE, ...options, decodeStrings: true });
    this.#client = client;
    this.path = path;
    this.#flags = flags;
    this.#next = start === undefined ? undefined : sizeOf(start, "start");
  }

  _construct(done) {
    const opened = (file) => {
      this.#file = file;
      done();
    };
    this.#client.open(this.path, this.#flags).then(opened, done);
  }
  _write(chunk, _, done) {
    this.#add(chunk).then(() => done(), done);
  }
  // Writes that have waited for an earlier one are sent together.
  _writev(chunks, done) {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), null, done);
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
