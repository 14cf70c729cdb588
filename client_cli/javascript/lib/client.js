// Client: provides all operations on a cluster.
import { pipeline } from "node:stream/promises";

import { addressesOf, bytesOf, flagOf, millisecondsOf, optionsOf, pathOf, sizeOf } from "./arguments.js";
import { File, PIECE, howOf } from "./file.js";
import { Running, call, gfs, lastError } from "./library.js";
import { decodeName } from "./names.js";
import { FileReadStream, FileWriteStream } from "./node_streams.js";
import { attributesOf, flagsOf, itemOf, policyOf, recordOf, splitOptionsOf, streamOptionsOf } from "./options.js";
import * as structs from "./structs.js";
import { Subscription } from "./subscription.js";

const TIMEOUT_MAX = 2 ** 32 - 1;
const OF_STREAMS = ["reportOutages", "signal"];
const OF_RETRIES = ["deadLetter", "maxTries", "delayMs", "maxDelayMs"];
const OF_DIRECTORIES = ["match", "exclude", "ignoreCase", "settleMs", "remove", "content", "start"];

// Clients that are still open. They are closed before the process exits normally, so that their jobs are redelivered
// immediately.
const open = new Set();
const forgotten = new FinalizationRegistry(({ handle, reference }) => {
  open.delete(reference);
  gfs().disconnect(handle);
});
let watching = false;

function closeBeforeExit() {
  for (const reference of open) reference.deref()?.close();
}

export class Client {
  #handle;
  #name;
  #reference = new WeakRef(this);
  #subscriptions = new Set();
  #running = new Running();
  #closing;

  constructor(masters, options) {
    const { key, shadows, timeoutMs = 30_000 } = optionsOf(options, ["key", "shadows", "timeoutMs"]);
    if (!Number.isInteger(timeoutMs) || timeoutMs < 1 || timeoutMs > TIMEOUT_MAX)
      throw new RangeError(`timeoutMs is a number of milliseconds, not ${timeoutMs}`);
    const addresses = addressesOf(masters, "masters") ?? (process.env.GFS_MASTER || null);
    const settings = {
      size: gfs().optionsSize,
      key: key === undefined ? process.env.GFS_KEY || null : pathOf(key, "key file"),
      shadows: addressesOf(shadows, "shadows"),
      timeout_ms: timeoutMs,
      reserved: 0,
    };
    this.#name = addresses ?? "the masters of the key";
    this.#handle = gfs().connect(addresses, settings);
    if (this.#handle === null) throw lastError();
    open.add(this.#reference);
    forgotten.register(this, { handle: this.#handle, reference: this.#reference }, this);
    if (!watching) process.on("beforeExit", closeBeforeExit);
    watching = true;
  }

  get closed() {
    return this.#closing !== undefined;
  }

  // Returns the client's metrics in the Prometheus text format.
  metrics() {
    if (this.closed) throw new Error("this client is closed");
    for (let text = Buffer.alloc(1); ; ) {
      const size = Number(gfs().metrics(this.#handle, text, text.length));
      if (size < 0) throw lastError();
      if (size < text.length) return text.toString("utf8", 0, size);
      text = Buffer.alloc(2 * size);
    }
  }

  // Ends the loops over the client's streams, and waits for running calls. Open files remain usable.
  close() {
    return (this.#closing ??= this.#close());
  }
  async #close() {
    open.delete(this.#reference);
    forgotten.unregister(this);
    await Promise.allSettled([...this.#subscriptions].map((one) => one.close()));
    await this.#running.over();
    gfs().disconnect(this.#handle);
  }
  [Symbol.asyncDispose ?? Symbol.for("nodejs.asyncDispose")]() {
    return this.close();
  }
  [Symbol.for("nodejs.util.inspect.custom")]() {
    return `Client { ${this.#name}${this.closed ? ", closed" : ""} }`;
  }

  #call(what, given) {
    if (this.closed) throw new Error("this client is closed");
    return call(what, this.#handle, given, this.#running);
  }

  // ---- Names

  async stat(path, options) {
    const { followLinks } = optionsOf(options, ["followLinks"]);
    const what = flagOf(followLinks, "followLinks") ? "statFollow" : "stat";
    const { entries } = await this.#call(what, { path: pathOf(path) });
    return { ...entries[0], name: path.slice(path.lastIndexOf("/") + 1) };
  }
  async list(path = "/") {
    return (await this.#call("list", { path: pathOf(path) })).entries;
  }
  async mkdir(path, options) {
    const { recursive = true } = optionsOf(options, ["recursive"]);
    await this.#call(flagOf(recursive, "recursive") ? "mkdir" : "mkdirNew", { path: pathOf(path) });
  }
  async rmdir(path) {
    await this.#call("rmdir", { path: pathOf(path) });
  }
  async remove(path) {
    await this.#call("remove", { path: pathOf(path) });
  }
  async removeTree(path) {
    await this.#call("removeTree", { path: pathOf(path) });
  }
  async rename(source, target, options) {
    const { replace = true } = optionsOf(options, ["replace"]);
    const what = flagOf(replace, "replace") ? "rename" : "renameNew";
    await this.#call(what, { path: pathOf(source, "source"), other: pathOf(target, "target") });
  }
  async truncate(path, size = 0) {
    await this.#call("truncate", { path: pathOf(path), offset: sizeOf(size, "size") });
  }
  async symlink(target, path) {
    await this.#call("symlink", { path: pathOf(path), other: pathOf(target, "target") });
  }
  async readlink(path) {
    return decodeName((await this.#call("readlink", { path: pathOf(path) })).data);
  }
  async chmod(path, mode) {
    await this.#setAttributes(path, { mode: sizeOf(mode, "mode") });
  }
  async chown(path, uid, gid) {
    const id = (value, what) => (value === -1 ? value : sizeOf(value, what));
    await this.#setAttributes(path, { uid: id(uid, "uid"), gid: id(gid, "gid") });
  }
  async utime(path, mtime) {
    await this.#setAttributes(path, { mtimeMs: millisecondsOf(mtime, "mtime") });
  }
  #setAttributes(path, attributes) {
    return this.#call("setAttributes", { path: pathOf(path), from: attributesOf(attributes) });
  }

  // ---- Bytes

  async read(path, offset = undefined, size = undefined, options = undefined) {
    if (offset !== undefined) sizeOf(offset, "offset");
    if (size !== undefined) sizeOf(size, "size");
    const file = await this.open(path, "r", options);
    try {
      return await file.read(offset, size);
    } finally {
      await file.drop();
    }
  }
  async get(path, given = undefined) {
    const all = typeof given === "string" ? { encoding: given } : given;
    const { encoding, ...options } = optionsOf(all, ["encoding", "incomplete"]);
    const bytes = await this.read(path, undefined, undefined, options);
    return encoding ? bytes.toString(encoding) : bytes;
  }
  async write(path, data, offset = undefined) {
    if (offset === undefined) return this.put(path, data);
    const from = bytesOf(data);
    await this.#call("write", { path: pathOf(path), offset: sizeOf(offset, "offset"), from, size: from.length });
    return from.length;
  }
  async put(path, data) {
    pathOf(path);
    const pieces = typeof data === "object" && (data?.[Symbol.asyncIterator] || data?.stream);
    if (pieces) return this.#putStream(path, data.stream ? data.stream() : data);
    const from = bytesOf(data);
    if (from.length > PIECE) return this.#putLarge(path, from);
    await this.#call("put", { path, from, size: from.length });
    return from.length;
  }
  async #putStream(path, pieces) {
    const target = this.createWriteStream(path);
    const source = async function* () {
      for await (const piece of pieces) yield bytesOf(piece);
    };
    await pipeline(source, target);
    return target.bytesWritten;
  }
  async #putLarge(path, from) {
    const file = await this.open(path, "w");
    try {
      await file.write(from);
    } catch (error) {
      await file.drop().catch(() => {});
      throw error;
    }
    await file.close();
    return from.length;
  }

  async putMany(items, options) {
    const { replace = true, parents, signal } = optionsOf(options, ["replace", "parents", "signal"]);
    const all = [...items];
    const how = flagsOf({ noReplace: !flagOf(replace, "replace"), parents });
    const decode = (codes) => ({ failed: structs.failedAt(codes, all).map(({ path }) => path) });
    await this.#cancellable("putMany", { from: all.map(itemOf), size: all.length, how, decode }, signal);
  }

  upload(local, target, options) {
    return this.#copy("upload", local, target, options);
  }
  download(source, local, options) {
    return this.#copy("download", source, local, options);
  }
  copy(source, target, options) {
    return this.#copy("copy", source, target, options);
  }
  async #copy(what, source, target, options) {
    const known = ["replace", "update", "delete", "signal", ...(what === "upload" ? [] : ["incomplete"])];
    const { replace = true, signal, ...flags } = optionsOf(options, known);
    const how = flagsOf({ noReplace: !flagOf(replace, "replace"), ...flags });
    const decode = (totals) => ({ totals: structs.totalsAt(totals) });
    const given = { path: pathOf(source, "source"), other: pathOf(target, "target"), how, decode };
    return (await this.#cancellable(what, given, signal)).totals;
  }
  async #cancellable(what, given, signal) {
    signal?.throwIfAborted();
    try {
      return await this.#call(what, { ...given, cancel: signal });
    } catch (error) {
      if (error.code === "cancelled") signal?.throwIfAborted();
      throw error;
    }
  }

  async open(path, flags = "r", options = undefined) {
    const given = typeof options === "number" ? null : options; // node:fs has a mode here
    const how = howOf(flags, flagOf(optionsOf(given, ["incomplete"]).incomplete, "incomplete"));
    const { opened } = await this.#call("fileOpen", { path: pathOf(path), how });
    return new File(opened, path, flags);
  }
  createReadStream(path, options) {
    return new FileReadStream(this, pathOf(path), options);
  }
  createWriteStream(path, options) {
    return new FileWriteStream(this, pathOf(path), options);
  }

  // ---- Records and events

  async append(path, record, options) {
    const from = bytesOf(record);
    const identified = recordOf(from, options);
    const given = identified ? { from: identified } : { from, size: from.length };
    return (await this.#call(identified ? "appendAs" : "append", { path: pathOf(path), ...given })).value;
  }
  async syncAppends(path) {
    await this.#call("appendSync", { path: pathOf(path) });
  }
  follow(path, options) {
    const { offset = 0, signal, ...rest } = optionsOf(options, ["offset", "toEnd", "waitForFile", ...OF_STREAMS]);
    const from = streamOptionsOf({ ...rest, reportUnframed: true });
    const given = { path: pathOf(path), offset: sizeOf(offset, "offset"), from };
    return this.#subscribe("follow", given, signal);
  }
  consume(path, group, options) {
    const known = [...OF_RETRIES, "leaseMs", "waitForFile", ...OF_DIRECTORIES, ...OF_STREAMS];
    const { signal, ...rest } = optionsOf(options, known);
    if (OF_RETRIES.every((name) => rest[name] === undefined)) rest.maxDelayMs = 1000;
    const from = streamOptionsOf({ ...rest, reportUnframed: true });
    const given = { path: pathOf(path), other: pathOf(group, "group"), from };
    return this.#subscribe("consume", given, signal);
  }
  watch(path = "/", options = undefined) {
    const { cursor, signal, ...rest } = optionsOf(options, ["cursor", "start", "kinds", "toEnd", "live", ...OF_STREAMS]);
    const other = cursor === undefined ? null : pathOf(cursor, "cursor");
    return this.#subscribe("watch", { path: pathOf(path), other, from: streamOptionsOf(rest) }, signal);
  }
  #subscribe(what, given, signal) {
    const opening = this.#call(`${what}With`, { ...given, signal }).then(({ opened }) => opened);
    return this.#keep(`${what} ${given.path}`, opening, { signal, leaseMs: given.from.leaseMs });
  }
  #keep(name, opening, settings) {
    const made = new Subscription(name, opening, settings, () => this.#subscriptions.delete(made));
    this.#subscriptions.add(made);
    return made;
  }

  async cursors() {
    return await this.#call("cursors", { decode: structs.cursorsAt });
  }
  async setCursor(name, position) {
    await this.#call("cursorSet", { path: pathOf(name, "cursor"), other: pathOf(position, "position") });
  }
  async removeCursor(name) {
    await this.#call("cursorRemove", { path: pathOf(name, "cursor") });
  }
  async groups() {
    return await this.#call("groups", { decode: structs.groupsAt });
  }
  async removeGroup(path, group) {
    await this.#call("groupRemove", { path: pathOf(path), other: pathOf(group, "group") });
  }

  // ---- Parallel jobs

  async splits(path, unit, options) {
    const given = { path: pathOf(path), from: splitOptionsOf(unit, options), decode: structs.splitsAt };
    return await this.#call("splits", given);
  }
  readSplit(split, options) {
    const { signal } = optionsOf(options, ["signal"]);
    const token = pathOf(split?.token ?? split, "split's token");
    const opening = this.#call("readSplit", { path: token, signal }).then(({ opened }) => opened);
    const name = split.path === undefined ? "split" : `split of ${split.path}`;
    return this.#keep(name, opening, { signal, whySkipped: "are not a whole line or record" });
  }

  // ---- Snapshots, policies and the cluster

  async snapshot(source, target) {
    await this.#call("snapshotCreate", { path: pathOf(source, "source"), other: pathOf(target, "target") });
  }
  async snapshots() {
    return await this.#call("snapshots", { decode: structs.snapshotsAt });
  }
  async removeSnapshot(name) {
    await this.#call("snapshotRemove", { path: pathOf(name, "name") });
  }
  async getPolicy(path) {
    return await this.#call("getPolicy", { path: pathOf(path), decode: structs.policyInfoAt });
  }
  async setPolicy(path, change) {
    await this.#call("setPolicy", { path: pathOf(path), from: policyOf(change) });
  }
  async chunks(path) {
    return await this.#call("chunks", { path: pathOf(path), decode: structs.chunksAt });
  }
  async status() {
    return await this.#call("status", { decode: structs.statusAt });
  }
}
