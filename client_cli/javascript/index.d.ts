/**
 * A client for the files, records, queues and events of a gfs cluster.
 *
 *     import { Client } from "gfs";
 *
 *     const gfs = new Client("tcp://10.0.0.1:7500");          // or $GFS_MASTER
 *     await gfs.put("/settings", "brightness = 3");           // replaces the file atomically
 *     await gfs.append("/log", "a record");                   // exactly once, even with many writers
 *     for await (const record of gfs.follow("/log")) console.log(`${record}`);
 *
 * No call blocks the event loop or Node's thread pool. An idle client does not keep the process alive.
 */
import type { Readable, Writable } from "node:stream";

/** A string is written as UTF-8. */
export type Bytes = string | ArrayBufferView | ArrayBuffer;
/** An array or a comma-separated list of addresses. One reachable address is enough. */
export type Addresses = string | readonly string[];

export interface ClientOptions {
  /** The path of the key file. Default: `$GFS_KEY`, or ~/.config/gfs/key if it is for this cluster. */
  key?: string;
  /** Shadows that serve possibly stale reads while no master responds. */
  shadows?: Addresses;
  /**
   * The timeout for each step of a call, including retries. It is extended while data is transferred. Default: 30000.
   */
  timeoutMs?: number;
}

/** The error of a failed cluster operation. */
export class GfsError extends Error {
  /** The error code, such as "not_found" or "deadline". `gfs-cli --json` uses the same codes. */
  readonly code: string;
  /** If the outcome is "did_not_happen", the call is safe to retry. */
  readonly outcome: "did_not_happen" | "may_have_happened";
  readonly mayHaveHappened: boolean;
  /** The steps that failed, oldest first. */
  readonly reasons: readonly { readonly server: string; readonly reason: string }[];
}

export interface Info {
  name: string;
  type: "file" | "dir" | "link";
  size: number;
  /** The modification time in milliseconds since the Unix epoch. */
  mtimeMs: number;
  mtime: Date;
  /** `mode`, `uid` and `gid` are null if they are not set. */
  mode: number | null;
  uid: number | null;
  gid: number | null;
  replicas: number;
  /** The inode number, as 16 hexadecimal digits. */
  inode: string;
}

/**
 * A connection to a cluster. Paths are absolute. Symbolic links are followed when a file is opened, read, written or
 * appended to. Sizes and offsets are Numbers up to 2 ** 53 - 1.
 */
export class Client implements AsyncDisposable {
  /**
   * Creates a client without waiting for a connection; the first call waits. `masters` defaults to `$GFS_MASTER`, or to
   * the masters in the key file.
   */
  constructor(masters?: Addresses | null, options?: ClientOptions);
  readonly closed: boolean;
  /** Returns the client's metrics in the Prometheus text format. */
  metrics(): string;
  /** Ends the client's subscriptions, and resolves when calls in progress have finished. Open files remain usable. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;

  /** Returns the metadata of a path, without following a symbolic link. */
  stat(path: string): Promise<Info>;
  /** Returns the entries of a directory, sorted by name. */
  list(path?: string): Promise<Info[]>;
  /** Creates a directory and any missing parents. It succeeds if the directory already exists. */
  mkdir(path: string): Promise<void>;
  /** Moves a file, link or empty directory to the trash. */
  remove(path: string): Promise<void>;
  /** Moves a directory and its contents to the trash. */
  removeTree(path: string): Promise<void>;
  /** Renames `source` to `target`. An existing file at `target` is replaced atomically. */
  rename(source: string, target: string): Promise<void>;
  /** Shrinks a file, or extends it with zeros. `size` defaults to 0. */
  truncate(path: string, size?: number): Promise<void>;

  /** Reads a whole file. */
  get(path: string): Promise<Buffer>;
  get(path: string, encoding: BufferEncoding): Promise<string>;
  /** Reads up to `size` bytes at `offset`. Without `size`, it reads to the end of the file. */
  read(path: string, offset?: number, size?: number): Promise<Buffer>;
  /**
   * Creates or atomically replaces a whole file, so readers never see partial contents. `data` may be a stream.
   * Resolves to the number of bytes written.
   */
  put(path: string, data: Bytes | Blob | AsyncIterable<Bytes>): Promise<number>;
  /**
   * Writes at `offset`, and creates the file if it is missing. Without an offset, it behaves like put(). Resolves to
   * the number of bytes once they are synced to disk on all replicas.
   */
  write(path: string, data: Bytes, offset?: number): Promise<number>;
  /** Opens a file for repeated reads or writes. `flags` defaults to "r". */
  open(path: string, flags?: Flags): Promise<File>;
  createReadStream(path: string, options?: ReadStreamOptions): Readable & { readonly path: string };
  /** The file appears when the stream has finished. If the stream fails, the existing file is kept. */
  createWriteStream(
    path: string,
    options?: WriteStreamOptions,
  ): Writable & { readonly path: string; readonly bytesWritten: number };

  /**
   * Appends a record atomically and exactly once, and resolves to its offset. A missing file is created. Concurrent
   * appends are batched and keep the order of the calls. Records are framed for follow() and consume(), so the file is
   * not plain text. After an error with `mayHaveHappened`, calling it again may create a duplicate.
   */
  append(path: string, record: Bytes): Promise<number>;
  /** Subscribes to a file's existing and future records, starting at `offset` (0, or the `after` of a record). */
  follow(path: string, options?: { offset?: number; signal?: AbortSignal }): Subscription<Record>;
  /** Consumes a file as a work queue. Each record is delivered to one consumer of `group`. */
  consume(path: string, group: string, options?: { signal?: AbortSignal }): Subscription<Job>;
  /**
   * Subscribes to the events at or below `path`. `cursor` is a name under which the cluster stores the position
   * acknowledged with done(), so that a later watch resumes there. Without a cursor, only new events are delivered.
   */
  watch(path?: string, options?: { cursor?: string; signal?: AbortSignal }): Subscription<Event>;
}

/**
 * - `r` reads the file as it was when it was opened.
 * - `r+` reads and writes an existing file.
 * - `w` writes a new file, which atomically replaces any existing file when it is closed.
 * - `wx` creates a file, and fails with "already_exists" if it exists.
 * - `a` reads and writes, and creates a missing file. write() continues at the end. This mode is for a single writer;
 *   use append() for concurrent writers.
 */
export type Flags = "r" | "r+" | "w" | "w+" | "wx" | "wx+" | "a" | "a+";

export class File implements AsyncDisposable {
  private constructor();
  readonly path: string;
  readonly flags: Flags;
  readonly closed: boolean;
  size(): Promise<number>;
  /** Reads up to `size` bytes at `offset`. Without `size`, it reads to the end of the file. */
  read(offset?: number, size?: number): Promise<Buffer>;
  /**
   * Writes at `offset`. Without an offset, it waits for the previous write and continues after it, or at the same
   * position if that write failed. Resolves when all replicas have the data. Do not modify `data` until then.
   */
  write(data: Bytes, offset?: number): Promise<number>;
  /** Resolves when all written data is synced to disk. */
  sync(): Promise<void>;
  /** Syncs and closes the file. */
  close(): Promise<void>;
  /** Closes the file without syncing. With flag "w", the existing file is kept. */
  drop(): Promise<void>;
  /**
   * Calls close(). With flag "w" it calls drop() instead, because an exception may have left the file incomplete, so
   * you must call close() explicitly to keep the new contents.
   */
  [Symbol.asyncDispose](): Promise<void>;
}

export interface ReadStreamOptions {
  start?: number;
  /** The offset of the last byte to read (inclusive), as in node:fs. */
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
 * A stream of records or events for `for await`. `break` closes it. After an error it stays open, and you can iterate
 * again. Iteration ends when the subscription is closed or its file is removed. If `signal` is aborted, it ends with
 * the signal's reason. A subscription keeps the process alive only while a loop is waiting on it.
 */
export class Subscription<Message> implements AsyncIterableIterator<Message>, AsyncDisposable {
  private constructor();
  /** Resolves when the subscription is established. No later change is missed. */
  ready(): Promise<void>;
  next(): Promise<IteratorResult<Message, undefined>>;
  return(): Promise<IteratorResult<Message, undefined>>;
  /** Resolves when the cluster has recorded all earlier done() and again() calls. */
  flush(): Promise<void>;
  /** Closes the subscription. Unacknowledged records are redelivered to the group. */
  close(): Promise<void>;
  [Symbol.asyncIterator](): this;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface Record {
  data: Buffer;
  /** The offset of the record in the file. */
  offset: number;
  /** The offset to pass to follow() to resume after this record. */
  after: number;
  /** The number of preceding bytes that are no longer retained. */
  missed: number;
  /** True if the file was truncated before this record. */
  cut: boolean;
  /** Decodes the data as text. */
  toString(encoding?: BufferEncoding): string;
}

export interface Job extends Record {
  /** The number of this attempt, starting at 1. */
  tries: number;
  /** Acknowledges the record. An unacknowledged record is redelivered. */
  done(): Promise<void>;
  /** Returns the record to its group, which redelivers it after one second. */
  again(): Promise<void>;
}

export interface Event {
  /** The kind of event, such as "file.created". */
  kind: string;
  /** The affected path, or "" if the event has none. */
  path: string;
  time: Date;
  /** The position of the event in the cluster's log. */
  position: string;
  /** All fields, as `gfs-cli --json watch` prints them. */
  fields: { [name: string]: unknown };
  /** With a cursor, acknowledges this event and all earlier events. */
  done(): Promise<void>;
}
