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
/// <reference types="node" />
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
  /** After a failed copy: what was copied anyway. */
  readonly totals?: Totals;
  /** After a failed putMany(): the paths that may not have been stored. */
  readonly failed?: readonly string[];
}

export interface Info {
  name: string;
  type: "file" | "dir" | "link";
  size: number;
  /** The offset of the first byte that retention has not deleted. */
  begin: number;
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
 * A connection to a cluster. Paths are absolute. Symbolic links are followed, except that stat(), readlink() and the
 * methods that remove or rename an entry act on a link at the end of the path. Sizes and offsets are Numbers up
 * to 2 ** 53 - 1. In a name, a byte that is not valid UTF-8 is a lone surrogate from U+DC80 to U+DCFF.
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

  /** Returns the metadata of a path. It describes a symbolic link itself, unless `followLinks` is set. */
  stat(path: string, options?: { followLinks?: boolean }): Promise<Info>;
  /** Returns the entries of a directory, sorted by name. */
  list(path?: string): Promise<Info[]>;
  /**
   * Creates a directory and any missing parents. It succeeds if the directory already exists. With `recursive: false`,
   * the parent must exist and the path must not.
   */
  mkdir(path: string, options?: { recursive?: boolean }): Promise<void>;
  /** Moves an empty directory to the trash. It fails for a file or link. */
  rmdir(path: string): Promise<void>;
  /** Moves a file, link or empty directory to the trash. */
  remove(path: string): Promise<void>;
  /** Moves a directory and its contents to the trash. */
  removeTree(path: string): Promise<void>;
  /** Renames `source` to `target`. An existing file at `target` is replaced atomically, unless `replace` is false. */
  rename(source: string, target: string, options?: { replace?: boolean }): Promise<void>;
  /** Shrinks a file, or extends it with zeros. `size` defaults to 0. A file whose start has expired can only shrink to 0. */
  truncate(path: string, size?: number): Promise<void>;
  /** Creates a symbolic link at `path`. `target` is stored as given, and need not exist. */
  symlink(target: string, path: string): Promise<void>;
  readlink(path: string): Promise<string>;
  /** The cluster stores modes and owners, but does not enforce them. */
  chmod(path: string, mode: number): Promise<void>;
  /** -1 leaves the owner or the group unchanged. */
  chown(path: string, uid: number, gid: number): Promise<void>;
  /** Sets the modification time. A number is in milliseconds since the Unix epoch, like `mtimeMs`. */
  utime(path: string, mtime: Date | number): Promise<void>;

  /** Reads a whole file, or the part that retention has kept. */
  get(path: string, options?: ReadOptions & { encoding?: undefined }): Promise<Buffer>;
  get(path: string, encoding: BufferEncoding | (ReadOptions & { encoding: BufferEncoding })): Promise<string>;
  /**
   * Reads up to `size` bytes, or by default to the end of the file. Without `offset`, it starts at the first byte that
   * retention has kept.
   */
  read(path: string, offset?: number, size?: number, options?: ReadOptions): Promise<Buffer>;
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
  /**
   * Stores many files, each as put() does. Small files share chunks, which is many times faster than separate calls. A
   * failure does not stop the other files. `parents` creates missing directories.
   */
  putMany(
    items: Iterable<Item>,
    options?: { replace?: boolean; parents?: boolean; signal?: AbortSignal },
  ): Promise<void>;
  /**
   * Copies a local file or tree to the cluster, as `gfs-cli put -r` does. `target` is the path of the copy itself, and
   * an existing directory is merged. Links in a tree are copied as links. A failure does not stop the other entries.
   */
  upload(local: string, target: string, options?: CopyOptions): Promise<Totals>;
  /**
   * The same from the cluster to this machine. A file that its writer has not closed fails with "conflict", unless
   * `incomplete` is set.
   */
  download(source: string, local: string, options?: CopyOptions & ReadOptions): Promise<Totals>;
  /** The same within the cluster. The data passes through this process; snapshot() clones without copying. */
  copy(source: string, target: string, options?: CopyOptions & ReadOptions): Promise<Totals>;
  /** Opens a file for repeated reads or writes. `flags` defaults to "r". */
  open(path: string, flags?: Flags, options?: ReadOptions): Promise<File>;
  createReadStream(path: string, options?: ReadStreamOptions): Readable & { readonly path: string };
  /**
   * With flag "w", the file appears when the stream has finished, and the existing file is kept if the stream fails.
   * A stream that is never ended is stored if the process exits with status 0, unless something waits for it to finish.
   * With the other flags, all replicas have the data when the callback of a write is called.
   */
  createWriteStream(
    path: string,
    options?: WriteStreamOptions,
  ): Writable & { readonly path: string; readonly bytesWritten: number };

  /**
   * Appends a record atomically and exactly once, and resolves to its offset. A missing file is created. Concurrent
   * appends are batched and keep the order of the calls. Records are framed for follow() and consume(), so the file is
   * not plain text. After an error with `mayHaveHappened`, calling it again may create a duplicate, unless the
   * record has an id. A file that has received raw appends, as with flag "a", fails with "invalid_argument".
   */
  append(path: string, record: Bytes, id?: RecordId): Promise<number>;
  /** Resolves when the records that have been appended to the file are synced to disk. */
  syncAppends(path: string): Promise<void>;
  /** Subscribes to a file's existing and future records. */
  follow(path: string, options?: FollowOptions): Subscription<Record>;
  /**
   * Consumes a file as a work queue. Each record is delivered to one consumer of `group`. If `path` is a directory,
   * each complete file that arrives below it is a job.
   */
  consume(path: string, group: string, options?: ConsumeOptions): Subscription<Job>;
  /** Subscribes to the events at or below `path`. */
  watch(path?: string, options?: WatchOptions): Subscription<Event>;

  /**
   * Divides a file, or the files below a directory, for a parallel job. Together the splits give each byte, line or
   * record that the files have now exactly once, also while the files grow. In a directory, symbolic links, special
   * files, and names that begin with "." or "_" are left out.
   */
  splits(path: string, unit: "bytes" | "lines" | "records", options?: SplitOptions): Promise<Split[]>;
  /**
   * Reads a split in any process. The `data` of each message is a record, a block of whole lines, or a block of bytes.
   * If the file was replaced, removed, overwritten or truncated, it fails with "conflict" before it delivers a changed
   * byte. The unfinished last line of a file that may still grow is left out, with a warning.
   */
  readSplit(split: Split | string, options?: { signal?: AbortSignal }): Subscription<Record>;

  /** A cursor has lapsed if the events after it are no longer retained. */
  cursors(): Promise<{ name: string; position: string; moved: Date; lapsed: boolean }[]>;
  /** Creates or moves a cursor. `position` is "now", "beginning", or the position of the last processed event. */
  setCursor(name: string, position: string): Promise<void>;
  removeCursor(name: string): Promise<void>;
  /** `delivered` is an offset, and `pending` is the number of ranges of records that are not yet acknowledged. */
  groups(): Promise<{ path: string; name: string; delivered: number; pending: number }[]>;
  /** Removes a consumer group. The next consumer with this name starts at the first record. */
  removeGroup(path: string, group: string): Promise<void>;

  /**
   * If `target` is a name, creates a read-only snapshot at /.snapshots/NAME. If it is an unused absolute path, creates
   * a writable copy-on-write clone there, which is also how a snapshot is restored.
   */
  snapshot(source: string, target: string): Promise<void>;
  snapshots(): Promise<Snapshot[]>;
  /** Permanently deletes a snapshot. */
  removeSnapshot(name: string): Promise<void>;
  getPolicy(path: string): Promise<PolicyInfo>;
  /** Changes the given settings; null removes one. A file accepts only `replicas`, `ack` and the retention. */
  setPolicy(path: string, change: Partial<Policy>): Promise<void>;
  /** Returns the chunks of a file and their locations, in order of offset. */
  chunks(path: string): Promise<Chunk[]>;
  /** Reports the health and the free space of the cluster. */
  status(): Promise<Status>;
}

/** A file for putMany(), from memory or from a local file, whose mode and modification time it gets. */
export type Item = { path: string; data: Bytes } | { path: string; local: string };

export interface CopyOptions {
  /** Whether existing files are replaced. Default: true. */
  replace?: boolean;
  /** Copies only the entries whose type, size or modification time differs. */
  update?: boolean;
  /** With `update`, finally removes the entries that the source lacks, unless it has no files at all. */
  delete?: boolean;
  signal?: AbortSignal;
}

export interface Totals {
  /** The number of files and links that were copied. */
  files: number;
  bytes: number;
  unchanged: number;
  deleted: number;
  /** The number of special files, such as FIFOs. */
  skipped: number;
  failed: number;
}

/**
 * With an id, a repeated append() resolves to the first offset and appends nothing, even in another process. The
 * cluster remembers the last 64 records of a writer for about an hour. An older sequence fails with
 * "record_expired".
 */
export interface RecordId {
  /** A UUID or any other name. One process uses it at a time. */
  writer: string;
  /** At least 1, and higher for each new record of this writer in this file. Gaps are allowed. */
  sequence: number;
  /**
   * A time before the record's first attempt, which a retry must repeat. A retry fails with "record_expired" if the
   * writer may be forgotten. It is required, unless `writer` is the id of a job that this client has not yet settled.
   */
  since?: Date | number;
}

export interface SubscriptionOptions {
  /** Fails while the cluster is unavailable. By default an open subscription waits through any outage. */
  reportOutages?: boolean;
  /**
   * An abort stops the subscription as stop() does, so the running job can still be acknowledged. The loop then ends
   * with the signal's reason. The subscription closes when the loop has ended and its jobs are settled, or at the
   * latest one lease after the end of the loop.
   */
  signal?: AbortSignal;
}

export interface FollowOptions extends SubscriptionOptions {
  /** 0, or the `after` of a record. */
  offset?: number;
  /** Ends after the existing records. It implies `reportOutages`. */
  toEnd?: boolean;
  /** Waits for a file that does not exist yet. */
  waitForFile?: boolean;
}

/** Without any of the first four options, a record that has failed is always redelivered after one second. */
export interface ConsumeOptions extends SubscriptionOptions {
  /** The file that receives a record whose last attempt has failed. */
  deadLetter?: string;
  /** With `deadLetter`, the number of attempts. Default: 10. */
  maxTries?: number;
  /** The delay after the first failure, which doubles each time. Default: 1000. */
  delayMs?: number;
  /** The longest delay. Default: 5 minutes. */
  maxDelayMs?: number;
  /** The records of a dead consumer are redelivered after this time. Default: 30000. */
  leaseMs?: number;
  /** Waits for a file that does not exist yet, so that a consumer can start before the first producer. */
  waitForFile?: boolean;
  /** For a directory, shell patterns for the names of the files that are jobs, such as "*.jpg". */
  match?: string | readonly string[];
  /** Patterns for the names of files and directories that are left out. */
  exclude?: string | readonly string[];
  /** The patterns ignore the case of ASCII letters. */
  ignoreCase?: boolean;
  /** From a second to a day. Any change is a job, once the file is closed and has been quiet for this long. */
  settleMs?: number;
  /** Removes a job's file once all matching groups have acknowledged that version. */
  remove?: boolean;
  /** A job's `data` is that version of its file, instead of the path. Above 256 MiB, the attempt fails. */
  content?: boolean;
  /** For a directory, "now" makes a new group leave out the existing files. */
  start?: "beginning" | "now";
}

export interface WatchOptions extends SubscriptionOptions {
  /**
   * A name under which the cluster stores the position acknowledged with done(). A later watch resumes there. A cursor
   * belongs to one path, and using it for another fails with `already_exists`.
   */
  cursor?: string;
  /** "now" (the default), "beginning", or the position after which to start. It is ignored if the cursor exists. */
  start?: string;
  /** Kinds such as "file.created", or families such as "chunk.". Default: all. */
  kinds?: string | readonly string[];
  /** Ends after the existing events. It implies `reportOutages`. */
  toEnd?: boolean;
  /**
   * Also delivers the events that are not in the log, such as "file.grown" right after an append. done() does nothing for
   * them. It cannot be combined with `toEnd`.
   */
  live?: boolean;
}

export interface Snapshot {
  name: string;
  source: string;
  time: Date;
  files: number;
  directories: number;
  bytes: number;
}

/** The settings of `gfs-cli setpolicy`. null means no setting, or no quota. */
export interface Policy {
  replicas: number | null;
  minReplicas: number | null;
  ack: "all" | "primary" | null;
  /** How long removed files are kept. 0: there is no trash. */
  trashMs: number | null;
  quotaFiles: number | null;
  quotaBytes: number | null;
  /** The retention of appended files. 0: no limit. Both settings are inherited together. */
  keepMs: number | null;
  keepBytes: number | null;
}

export interface PolicyInfo {
  /** Includes the inherited settings. */
  effective: Policy;
  own: Policy;
  /** The usage below a directory, as quotas count it. */
  files: number;
  directories: number;
  bytes: number;
  /** The offset of the first byte of a file that retention has not deleted. */
  begin: number;
}

export interface Chunk {
  offset: number;
  length: number;
  /** 16 hexadecimal digits. */
  handle: string;
  version: number;
  replicas: { server: string; address: string; state: string; primary: boolean }[];
}

export interface SplitOptions {
  /** The longest split. The default is a chunk, which no split exceeds. */
  maxLength?: number;
  /** For a file, divides only what follows an earlier split, whose `offset + length` this is. */
  offset?: number;
}

/** A plain object, which survives JSON and postMessage(). */
export interface Split {
  /** The split as ASCII text, which readSplit() also accepts in other languages. */
  token: string;
  path: string;
  /** The split has the bytes, lines or records whose last byte is in this range. */
  offset: number;
  length: number;
  /** The machines that store the range and are up. A hole has none. */
  machines: { name: string; host: string; rack: string }[];
}

export interface Status {
  id: string;
  health: "OK" | "WARN" | "ERROR";
  codes: string[];
  /** Bytes on the disks of the chunkservers, where every replica counts. */
  capacity: number;
  used: number;
  free: number;
  files: number;
  directories: number;
  chunkSize: number;
  serversUp: number;
  serversSuspect: number;
  serversLost: number;
  chunks: number;
  chunksUnderReplicated: number;
  chunksLost: number;
}

/**
 * - `r` reads one version of the file, and notices when it grows. After an overwrite, reads fail with "conflict".
 * - `r+` reads and writes an existing file.
 * - `w` writes a new file, which atomically replaces any existing file when it is closed. A file that is never closed
 *   appears if the process exits with status 0.
 * - `wx` creates a file, and fails with "already_exists" if it exists.
 * - `a` reads and appends, beside any number of other writers, and creates a missing file. Each write() of up to 16 MiB
 *   stays in one piece. A file that holds the records of append() fails with "invalid_argument".
 */
export type Flags = "r" | "r+" | "w" | "w+" | "wx" | "wx+" | "a" | "a+";

export class File implements AsyncDisposable {
  private constructor();
  readonly path: string;
  readonly flags: Flags;
  /** The offset of the first byte that retention had kept when the file was opened. */
  readonly begin: number;
  readonly closed: boolean;
  size(): Promise<number>;
  /** Describes the open file, even after a rename. `name` is the name under which it was opened. */
  stat(): Promise<Info>;
  /** Shrinks the open file or extends it with zeros, even after a rename. `size` defaults to 0. */
  truncate(size?: number): Promise<void>;
  /** Reads up to `size` bytes at `offset`, which defaults to `begin`. Without `size`, it reads to the end of the file. */
  read(offset?: number, size?: number): Promise<Buffer>;
  /**
   * Writes at `offset`. Without an offset, it waits for the previous write and continues after it, or at the same
   * position if that write failed. Resolves when all replicas have the data. Do not modify `data` until then.
   * With flag "a" there is no offset, and repeating a failed write stores it once.
   */
  write(data: Bytes, offset?: number): Promise<number>;
  /** Resolves when all written data is synced to disk. */
  sync(): Promise<void>;
  /** Syncs and closes the file. */
  close(): Promise<void>;
  /** Closes the file without syncing. With flag "w", the existing file is kept. */
  drop(): Promise<void>;
  /**
   * Calls close(). With flag "w" it warns and calls drop() instead, because an exception may have left the file
   * incomplete. You must call close() explicitly to keep the new contents.
   */
  [Symbol.asyncDispose](): Promise<void>;
}

export interface ReadOptions {
  /** Returns whatever the file has, also while it is being rewritten, instead of failing with "conflict". */
  incomplete?: boolean;
}

export interface ReadStreamOptions extends ReadOptions {
  /** Default: the first byte that retention has kept. */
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
 * again. Iteration ends when the subscription is stopped or closed, or its file is removed. If `signal` is aborted, it
 * ends with the signal's reason. A subscription keeps the process alive only while a loop is waiting on it.
 */
export class Subscription<Message> implements AsyncIterableIterator<Message>, AsyncDisposable {
  private constructor();
  /** Resolves when the subscription is established. No later change is missed. */
  ready(): Promise<void>;
  next(): Promise<IteratorResult<Message, undefined>>;
  return(): Promise<IteratorResult<Message, undefined>>;
  /** Resolves when the cluster has recorded all earlier done() and again() calls. */
  flush(): Promise<void>;
  /**
   * Stops the subscription gracefully. Iteration ends, and records that were fetched ahead go to other consumers.
   * Delivered messages can still be acknowledged until close().
   */
  stop(): void;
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
  /** In a group on a directory, the file that has arrived. `data` has the same text, unless `content` is set. */
  path?: string;
  /** The number of this attempt, starting at 1. */
  tries: number;
  /** Acknowledges the record. An unacknowledged record is redelivered. */
  done(): Promise<void>;
  /** Reports a failure. The record is redelivered after a delay or, after its last attempt, moved to `deadLetter`. */
  again(delayMs?: number): Promise<void>;
  /** A UUID that is the same in every attempt. It can serve as the `writer` of a result. */
  id: string;
  /** The `since` for a result that another client appends under `id`. */
  since: Date;
}

export interface Event {
  /** The kind of event, such as "file.created". */
  kind: string;
  /** The affected path, or "" if the event has none. */
  path: string;
  time: Date;
  /** The position of the event in the cluster's log, or the unique id of a live event. */
  position: string;
  /** All fields, as `gfs-cli --json watch` prints them. */
  fields: { [name: string]: unknown };
  /** With a cursor, acknowledges this event and all earlier events. */
  done(): Promise<void>;
}
