/**
 * Files, records, queues and events of a gfs cluster.
 *
 *     import { Client } from "gfs";
 *
 *     const gfs = new Client("tcp://10.0.0.1:7500");          // or $GFS_MASTER
 *     await gfs.put("/settings", "brightness = 3");           // a whole file, in one step
 *     await gfs.append("/log", "a record");                   // whole and once, from any number of writers
 *     for await (const record of gfs.follow("/log")) console.log(`${record}`);
 *
 * Nothing blocks the event loop or Node's threads. A process ends by itself when nothing is going on.
 */
import type { Readable, Writable } from "node:stream";

/** A string is written as UTF-8. */
export type Bytes = string | ArrayBufferView | ArrayBuffer;
/** Addresses, as a list or with commas; one that answers is enough. */
export type Addresses = string | readonly string[];

export interface ClientOptions {
  /** The file of a key. Default: `$GFS_KEY`, or ~/.config/gfs/key if it is of this cluster. */
  key?: string;
  /** They answer reads while no master does, with what they know. */
  shadows?: Addresses;
  /** For each step of a call, with all its tries; it has longer while bytes move. Default: 30000. */
  timeoutMs?: number;
}

/** A cluster that did not do what it was asked to. */
export class GfsError extends Error {
  /** "not_found", "deadline", ... as `gfs-cli --json` has them. */
  readonly code: string;
  /** After "did_not_happen" it may be tried again as it is. */
  readonly outcome: "did_not_happen" | "may_have_happened";
  readonly mayHaveHappened: boolean;
  /** The steps that failed, the oldest first. */
  readonly reasons: readonly { readonly server: string; readonly reason: string }[];
}

export interface Info {
  name: string;
  type: "file" | "dir" | "link";
  size: number;
  /** Since 1970. */
  mtimeMs: number;
  mtime: Date;
  /** null: nobody has set it. So are `uid` and `gid`. */
  mode: number | null;
  uid: number | null;
  gid: number | null;
  replicas: number;
  /** 16 hex digits. */
  inode: string;
}

/**
 * Paths are absolute. Symbolic links are followed where a file is opened, read, written or appended to. Sizes and offsets
 * are Numbers up to 2 ** 53 - 1.
 */
export class Client implements AsyncDisposable {
  /** Does not wait for the masters: the first call does. Default: `$GFS_MASTER`, or the masters of the key. */
  constructor(masters?: Addresses | null, options?: ClientOptions);
  readonly closed: boolean;
  /** This client's own metrics, in Prometheus' text format. */
  metrics(): string;
  /** Ends the loops over its streams, and resolves when what is under way is over. Open files go on. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;

  /** A symbolic link is not followed. */
  stat(path: string): Promise<Info>;
  /** The entries of a directory, by name. */
  list(path?: string): Promise<Info[]>;
  /** With the directories above it. It is no error if it exists. */
  mkdir(path: string): Promise<void>;
  /** A file, link or empty directory. It goes to the trash. */
  remove(path: string): Promise<void>;
  /** With everything in it. It goes to the trash. */
  removeTree(path: string): Promise<void>;
  /** Takes the place of a file that is there, in one step. */
  rename(source: string, target: string): Promise<void>;
  /** Makes a file shorter, or longer with zeros. Default: empty. */
  truncate(path: string, size?: number): Promise<void>;

  /** The whole file. */
  get(path: string): Promise<Buffer>;
  get(path: string, encoding: BufferEncoding): Promise<string>;
  /** From `offset` on: all, or `size` bytes if there are as many. */
  read(path: string, offset?: number, size?: number): Promise<Buffer>;
  /**
   * A whole file, which takes the place of the one there in one step: nobody ever sees a part of it. From a stream, too.
   * Resolves to the number of bytes.
   */
  put(path: string, data: Bytes | Blob | AsyncIterable<Bytes>): Promise<number>;
  /**
   * Into the file as it is, which is made if it is missing. Without an offset the same as put(). Resolves to the number of
   * bytes, when they are on the disks of all servers of the file.
   */
  write(path: string, data: Bytes, offset?: number): Promise<number>;
  /** For many reads or writes of one file. Default: "r". */
  open(path: string, flags?: Flags): Promise<File>;
  createReadStream(path: string, options?: ReadStreamOptions): Readable & { readonly path: string };
  /** The file appears when the stream has finished. If it fails, the file that was there stays. */
  createWriteStream(
    path: string,
    options?: WriteStreamOptions,
  ): Writable & { readonly path: string; readonly bytesWritten: number };

  /**
   * Appends a record, whole and once; the file is made if it is missing. Resolves to its offset. Any number may be under
   * way: they travel together, and keep the order of the calls. follow() and consume() give the records; such a file is
   * no text file. After an error with `mayHaveHappened` a second call may append the record a second time.
   */
  append(path: string, record: Bytes): Promise<number>;
  /** The records of a file from `offset` on (0, or the `after` of a record), then new ones as they come. */
  follow(path: string, options?: { offset?: number; signal?: AbortSignal }): Subscription<Record>;
  /** The records of a file, shared with all who use the same group: each goes to one of them. */
  consume(path: string, group: string, options?: { signal?: AbortSignal }): Subscription<Job>;
  /**
   * What happens at a path and below. `cursor`: a name under which the cluster keeps how far done() has come, for the next
   * start; without one there are new events only.
   */
  watch(path?: string, options?: { cursor?: string; signal?: AbortSignal }): Subscription<Event>;
}

/**
 * - `r`: shows the file as it was when it was opened
 * - `r+`: reads and writes the file that is there
 * - `w`: a new file, which takes the place of the one there when it is closed, in one step
 * - `wx`: a new file; "already_exists" if it is there
 * - `a`: reads and writes; made if it is missing. write() goes on at the end. For one writer: many use append()
 */
export type Flags = "r" | "r+" | "w" | "w+" | "wx" | "wx+" | "a" | "a+";

export class File implements AsyncDisposable {
  private constructor();
  readonly path: string;
  readonly flags: Flags;
  readonly closed: boolean;
  size(): Promise<number>;
  /** From `offset` on: all, or `size` bytes if there are as many. */
  read(offset?: number, size?: number): Promise<Buffer>;
  /**
   * Without an offset after the latest write, for which it waits; if that has failed, in its place. Resolves when all
   * servers of the file have the bytes, which must not change before.
   */
  write(data: Bytes, offset?: number): Promise<number>;
  /** Resolves when what was written is on the disks. */
  sync(): Promise<void>;
  /** Syncs. */
  close(): Promise<void>;
  /** Does not sync. With flag "w" the file that is there stays. */
  drop(): Promise<void>;
  /** close(); with flag "w" drop(), as an exception may have come: call close() when the file is complete. */
  [Symbol.asyncDispose](): Promise<void>;
}

export interface ReadStreamOptions {
  start?: number;
  /** The last byte, as in node:fs. */
  end?: number;
  encoding?: BufferEncoding;
  highWaterMark?: number;
  signal?: AbortSignal;
}

export interface WriteStreamOptions {
  /** Default: "w". */
  flags?: Flags;
  start?: number;
  highWaterMark?: number;
  signal?: AbortSignal;
}

/**
 * Records or events as they come, for `for await`. `break` closes it. An error leaves it open, and the loop may be begun
 * again. It ends when it is closed, or its file is removed; with the reason of `signal` if that is aborted. Only a loop
 * that waits keeps the process alive.
 */
export class Subscription<Message> implements AsyncIterableIterator<Message>, AsyncDisposable {
  private constructor();
  /** Resolves when it is open: what happens after that is not missed. */
  ready(): Promise<void>;
  next(): Promise<IteratorResult<Message, undefined>>;
  return(): Promise<IteratorResult<Message, undefined>>;
  /** Resolves when the cluster knows all that done() and again() said. */
  flush(): Promise<void>;
  /** Somebody else gets what was consumed and is not done. */
  close(): Promise<void>;
  [Symbol.asyncIterator](): this;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface Record {
  data: Buffer;
  /** Where it begins in the file. */
  offset: number;
  /** Where the next one may begin: follow() goes on there. */
  after: number;
  /** So many bytes before it are not kept any more. */
  missed: number;
  /** The file was cut short before it. */
  cut: boolean;
  /** The data as text. */
  toString(encoding?: BufferEncoding): string;
}

export interface Job extends Record {
  /** 1, if nobody has begun it before. */
  tries: number;
  /** It is processed. Without this somebody gets it again. */
  done(): Promise<void>;
  /** Somebody gets it again, after a pause of a second. */
  again(): Promise<void>;
}

export interface Event {
  /** "file.created" */
  kind: string;
  /** "": it has none. */
  path: string;
  time: Date;
  /** In the log of the cluster. */
  position: string;
  /** All fields, as `gfs-cli --json watch` prints them. */
  fields: { [name: string]: unknown };
  /** With a cursor: this event and all before it are processed. */
  done(): Promise<void>;
}
