/* gfs.h: the C client library of gfs. It provides files, exactly-once record appends, work queues and events, and can
 * be called from any language.
 *
 *   gfs_client *gfs = gfs_connect("tcp://10.0.0.1:7500", NULL);
 *   int64_t at = gfs_append(gfs, "/logs/today", "hello", 5);
 *   if (at < 0) fprintf(stderr, "%s\n", gfs_last_error()->text);
 *   gfs_disconnect(gfs);
 *
 * All functions are thread-safe and may be called concurrently. Calls to the cluster time out (see timeout_ms in
 * gfs_options). On failure, a function returns NULL or a negated gfs_code, and gfs_last_error() returns the details.
 *
 * Paths are absolute ("/a/b"). Symbolic links are followed, except that gfs_stat(), gfs_readlink() and the functions
 * that remove or rename an entry act on a link at the end of the path.
 *
 * Some functions return a pointer to memory of the library. Unless stated otherwise, it is valid until the calling
 * thread's next call to such a function.
 *
 * Signals are delivered only to the application's threads. After fork(), the child must create its own client. Clients,
 * files, streams and completion queues inherited from the parent fail with GFS_REFUSED in the child, and using or closing
 * them there does not affect the parent. Handles may be closed in any order.
 *
 * The ABI is stable: new struct fields use the reserved space, and existing functions never change. */
#ifndef GFS_H
#define GFS_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__)
#define GFS_API __attribute__((visibility("default")))
#else
#define GFS_API
#endif

typedef struct gfs_client gfs_client;
typedef struct gfs_file gfs_file;
typedef struct gfs_stream gfs_stream;

/* ---- Errors. Later versions may add codes. */
typedef enum gfs_code {
  GFS_OK = 0,
  GFS_INVALID_ARGUMENT = 1, /* the request is invalid */
  GFS_NOT_FOUND = 2,
  GFS_ALREADY_EXISTS = 3,
  GFS_NOT_EMPTY = 4,
  GFS_NOT_A_DIRECTORY = 5,
  GFS_IS_A_DIRECTORY = 6,
  GFS_CONFLICT = 7,
  GFS_NOT_ALLOWED = 8, /* the client has no key, or its key does not permit this */
  GFS_WRONG_CLUSTER = 9,
  GFS_UNREACHABLE = 11, /* no server responds at the address */
  GFS_LOST_LINK = 12,
  GFS_DEADLINE = 13, /* the request timed out */
  GFS_OVERLOADED = 15,
  GFS_TOO_LARGE = 16,
  GFS_WRONG_VERSION = 19,
  GFS_NO_SPACE = 25,
  GFS_READ_ONLY = 26,
  GFS_IO_ERROR = 27,
  GFS_CORRUPT = 28,
  GFS_CANCELLED = 30,
  GFS_NOT_ENOUGH_SERVERS = 31,
  GFS_UNAVAILABLE = 32, /* try again later */
  GFS_REFUSED = 34,
  GFS_INTERNAL = 35,
  GFS_REPLICA_FAILED = 36, /* a server did not confirm the change */
  GFS_RECORD_EXPIRED = 40,
  GFS_QUOTA_EXCEEDED = 41,
  GFS_EVENTS_LAPSED = 42,
  GFS_NOT_KEPT = 43
} gfs_code;

typedef enum gfs_outcome {
  GFS_DID_NOT_HAPPEN = 0, /* nothing changed, so the call is safe to retry */
  GFS_MAY_HAVE_HAPPENED = 1
} gfs_outcome;

typedef struct gfs_reason {
  const char* server;
  const char* reason;
  const void* reserved[2];
} gfs_reason;

typedef struct gfs_error {
  int code;         /* gfs_code */
  int outcome;      /* gfs_outcome */
  const char* name; /* the name of the code, such as "not_found" */
  const char* text; /* a human-readable message */
  size_t reasons_count;
  const gfs_reason* reasons; /* the steps that failed, oldest first */
} gfs_error;

/* Returns the error of this thread's last failed call. The result is never NULL, and is valid until the thread's next
 * call. */
GFS_API const gfs_error* gfs_last_error(void);

/* ---- Clients */
typedef struct gfs_options {
  size_t size;         /* sizeof(gfs_options) */
  const char* key;     /* path of the key file. NULL: $GFS_KEY, or ~/.config/gfs/key if it is for this cluster */
  const char* shadows; /* comma-separated shadows, which serve possibly stale reads while no master responds */
  uint32_t timeout_ms; /* per step, including retries; extended while data is transferred. 0: 30 s */
  uint32_t reserved;   /* must be 0 */
} gfs_options;

/* Creates a client. `masters` is a comma-separated list of addresses, of which one must be reachable. If it is NULL,
 * the client uses $GFS_MASTER or the masters in the key file. `options` may be NULL. This function does not wait for a
 * connection; the first call does. It fails with GFS_OVERLOADED unless 16 file descriptors are free. */
GFS_API gfs_client* gfs_connect(const char* masters, const gfs_options* options);
/* Closes the client. No call on the client itself may be in progress. Its open files and streams remain usable. */
GFS_API void gfs_disconnect(gfs_client* client);
/* Writes the client's metrics in the Prometheus text format, without contacting a server. Like snprintf(), it writes at
 * most `size` bytes including the terminating NUL, and returns the length of the full text. */
GFS_API int64_t gfs_metrics(gfs_client* client, char* into, size_t size);
/* Returns the version of the library, such as "0.4.0". */
GFS_API const char* gfs_version(void);

/* Flags. Each function lists the flags that it accepts, and fails with GFS_INVALID_ARGUMENT for any other. */
typedef enum gfs_flag {
  GFS_NO_FOLLOW = 1,  /* act on a symbolic link itself */
  GFS_NO_REPLACE = 2, /* fail with GFS_ALREADY_EXISTS instead of replacing a file */
  GFS_PARENTS = 4,    /* create missing parent directories */
  GFS_UPDATE = 8,     /* copy only the entries whose type, size, modification time or last write differs */
  GFS_DELETE = 16,    /* with GFS_UPDATE: finally remove the entries that the source lacks, unless it has no files */
  GFS_TO_END = 32,    /* end the stream after the existing records or events, instead of waiting for more */
  GFS_WAIT_FOR_FILE = 64,    /* if the file does not exist yet, let gfs_next() wait for it */
  GFS_REPORT_OUTAGES = 128,  /* let gfs_next() fail while the cluster is unavailable, instead of waiting */
  GFS_REPORT_UNFRAMED = 256, /* deliver GFS_UNFRAMED when the stream skips bytes that are not records */
  GFS_IGNORE_CASE = 512,     /* the patterns of a group ignore the case of ASCII letters */
  GFS_REMOVE_DONE = 1024,    /* remove a job's file once all matching groups have acknowledged that version */
  GFS_WITH_CONTENT = 2048,   /* a job's `data` is that version of its file. Above 256 MiB, the attempt fails */
  GFS_LIVE = 4096,           /* also deliver events that are not in the log, such as "file.grown" after each append */
  GFS_INCOMPLETE = 65536     /* also copy files that their writers have not closed, as they are */
} gfs_flag;

/* ---- Namespace */
typedef enum gfs_type { GFS_FILE = 1, GFS_DIRECTORY = 2, GFS_LINK = 3 } gfs_type;

typedef struct gfs_info {
  uint64_t inode;
  uint64_t size;
  int64_t mtime_ns;       /* since the Unix epoch */
  int64_t mode, uid, gid; /* -1 if not set */
  uint32_t type;          /* gfs_type */
  uint32_t replicas;
  uint64_t begin; /* retention has deleted the bytes before this offset; `size` still counts them */
  uint64_t reserved[7];
} gfs_info;

/* Describes the entry at `path`. Like lstat(), it describes a symbolic link itself. */
GFS_API int gfs_stat(gfs_client* client, const char* path, gfs_info* info);
/* Like stat(), describes the file or directory that a symbolic link leads to. */
GFS_API int gfs_stat_follow(gfs_client* client, const char* path, gfs_info* info);
/* gfs_list() calls this for each entry, in order of name, on the caller's thread. Return a nonzero value to stop. */
typedef int (*gfs_each_entry)(void* context, const char* name, const gfs_info* info);
GFS_API int gfs_list(gfs_client* client, const char* path, gfs_each_entry each, void* context);
/* Creates a directory and any missing parents. It succeeds if the directory already exists. */
GFS_API int gfs_mkdir(gfs_client* client, const char* path);
/* Creates one directory. It fails if `path` exists or its parent is missing. */
GFS_API int gfs_mkdir_new(gfs_client* client, const char* path);
/* Moves an empty directory to the trash. It fails with GFS_NOT_A_DIRECTORY for a file or link. */
GFS_API int gfs_rmdir(gfs_client* client, const char* path);
/* Moves a file, link or empty directory to the trash. */
GFS_API int gfs_remove(gfs_client* client, const char* path);
/* Moves a directory and its contents to the trash. */
GFS_API int gfs_remove_tree(gfs_client* client, const char* path);
/* Renames `source` to `target`. An existing file at `target` is replaced atomically. */
GFS_API int gfs_rename(gfs_client* client, const char* source, const char* target);
/* Renames `source` to `target`, and fails with GFS_ALREADY_EXISTS if `target` exists. */
GFS_API int gfs_rename_new(gfs_client* client, const char* source, const char* target);
/* Creates a symbolic link at `path`. `target` is stored as given, and need not exist. */
GFS_API int gfs_symlink(gfs_client* client, const char* target, const char* path);
/* Writes the target of a link in the manner of snprintf(), and returns its length, which is below 4096. It fails with
 * GFS_INVALID_ARGUMENT if `path` is not a link. */
GFS_API int64_t gfs_readlink(gfs_client* client, const char* path, char* into, size_t size);

/* The cluster stores these attributes, but does not enforce them. */
typedef struct gfs_attributes {
  int64_t mode, uid, gid; /* -1: unchanged */
  int64_t mtime_ns;       /* since the Unix epoch. INT64_MIN: unchanged */
  uint64_t reserved[4];   /* must be 0 */
} gfs_attributes;
/* Changes several attributes atomically. Flags: GFS_NO_FOLLOW. */
GFS_API int gfs_set_attributes(gfs_client* client, const char* path, const gfs_attributes* attributes, int flags);
/* Shorthands for gfs_set_attributes() without flags. */
GFS_API int gfs_chmod(gfs_client* client, const char* path, int64_t mode);
GFS_API int gfs_chown(gfs_client* client, const char* path, int64_t uid, int64_t gid);
GFS_API int gfs_utime(gfs_client* client, const char* path, int64_t mtime_ns);

/* ---- File data. Reads and writes return the number of bytes, which is less than `size` only at the end of the
 * file. An offset is the number of bytes before it. A read or write before gfs_info.begin fails with
 * GFS_NOT_KEPT, so start there to read all that a log still has.
 *
 * A read gives bytes of one version of the file. It fails with GFS_CONFLICT if the file is being rewritten, or is
 * overwritten or truncated meanwhile. After a power cut, it fails with GFS_UNAVAILABLE instead of ending early. */
GFS_API int64_t gfs_read(gfs_client* client, const char* path, uint64_t offset, void* to, size_t size);
/* Writes at `offset`, and creates the file if it is missing. Returns when the data is synced to disk on all
 * replicas. */
GFS_API int64_t gfs_write(gfs_client* client, const char* path, uint64_t offset, const void* from, size_t size);
/* Creates or atomically replaces a whole file, so readers never see partial contents. A replaced file keeps its mode
 * and owner. Concurrent puts of small files are batched. */
GFS_API int gfs_put(gfs_client* client, const char* path, const void* from, size_t size);
/* Shortens a file, or extends it with zeros. `size` counts the bytes before gfs_info.begin too, so the length of a read is
 * no size of a file whose start has expired. Shortening such a file to anything but 0 fails with GFS_REFUSED. */
GFS_API int gfs_truncate(gfs_client* client, const char* path, uint64_t size);

/* One file for gfs_put_many(). */
typedef struct gfs_item {
  const char* path;
  const char* local; /* the local file to store, with its mode and modification time. NULL: store `from` */
  const void* from;
  size_t size;
  uint64_t reserved[4]; /* must be 0 */
} gfs_item;
/* Stores any number of files, each as gfs_put() does. Small files share chunks (packs), which is many times faster than
 * separate calls. A failure does not stop the other files, and the call returns the error of the first failed item.
 * If several items name one file, the last is stored; with GFS_NO_REPLACE, the first.
 * Unless `codes` is NULL, it receives 0 or a negated gfs_code for each item. Flags: GFS_NO_REPLACE, GFS_PARENTS. */
GFS_API int gfs_put_many(gfs_client* client, const gfs_item* items, size_t count, int flags, int* codes);

/* ---- Copies of files and whole trees, as `gfs-cli put -r`, `get -r` and `cp -r` make them. `target` is the path of the
 * copy itself. If it is an existing directory, the contents of a source directory are merged into it. Each file appears
 * atomically, with its mode, its modification time and, for root, its owner. A source that is a link is followed, links
 * inside a tree are copied as links, and special files are skipped. A failure does not stop the other entries, and the
 * call returns the first error. `totals` may be NULL. Flags: GFS_NO_REPLACE, GFS_UPDATE, GFS_DELETE and, for a source in
 * the cluster, GFS_INCOMPLETE. Without it, a file that is not closed, or that changes during the copy other than by
 * appends, fails with GFS_CONFLICT and replaces nothing. */
typedef struct gfs_totals {
  uint64_t files; /* the files and links that were copied */
  uint64_t bytes;
  uint64_t unchanged, deleted; /* with GFS_UPDATE and GFS_DELETE */
  uint64_t skipped;            /* special files */
  uint64_t failed;
  uint64_t reserved[4];
} gfs_totals;
GFS_API int gfs_upload(gfs_client* client, const char* local, const char* target, int flags, gfs_totals* totals);
GFS_API int gfs_download(gfs_client* client, const char* source, const char* local, int flags, gfs_totals* totals);
/* Copies within the cluster. The data passes through this process; gfs_snapshot_create() clones without copying. */
GFS_API int gfs_copy(gfs_client* client, const char* source, const char* target, int flags, gfs_totals* totals);

/* ---- Open files. Use a handle for repeated reads or writes. It refers to the file itself, even after a rename. It
 * notices when the file grows. With GFS_READ and GFS_READ_CLOSED, its calls fail with GFS_CONFLICT once the file has been
 * overwritten or truncated; open it again. */
typedef enum gfs_how {
  GFS_READ = 0,
  GFS_WRITE = 1,          /* read and write an existing file */
  GFS_CREATE = 2,         /* read and write; create the file if it is missing */
  GFS_CREATE_NEW = 3,     /* create the file; fail with GFS_ALREADY_EXISTS if it exists */
  GFS_REPLACE = 4,        /* start an empty file, which gfs_file_close() publishes atomically, like gfs_put() */
  GFS_APPEND = 7,         /* read, and write with gfs_file_append(); create the file if it is missing */
  GFS_READ_CLOSED = 8,    /* GFS_READ, which also refuses a new or extended file that its writer has not closed */
  GFS_READ_INCOMPLETE = 9 /* read the file in any state, like a local file; the reads may mix versions */
} gfs_how;
GFS_API gfs_file* gfs_file_open(gfs_client* client, const char* path, int how);
/* If a server that may have more of the file is down, a read gives the synced bytes, and a read that starts behind them
 * fails with GFS_UNAVAILABLE. So only a result of 0 proves that the file has ended. */
GFS_API int64_t gfs_file_read(gfs_file* file, uint64_t offset, void* to, size_t size);
/* Returns when all replicas have the data; call gfs_file_sync() to make it durable. With GFS_REPLACE, a large write may
 * still be in progress on return, and a later call reports its failure. */
GFS_API int64_t gfs_file_write(gfs_file* file, uint64_t offset, const void* from, size_t size);
/* Appends raw bytes to a file that was opened with GFS_APPEND, beside any number of other writers, and returns the offset
 * of the first byte. Up to 16 MiB stay in one piece. After a failure, a next call with the same bytes is a retry, and the
 * file gets them once. It fails with GFS_INVALID_ARGUMENT if the file holds records. */
GFS_API int64_t gfs_file_append(gfs_file* file, const void* from, size_t size);
/* Returns gfs_info.begin as of the open, where a read of the whole file starts. It never waits. */
GFS_API int64_t gfs_file_begin(const gfs_file* file);
GFS_API int gfs_file_sync(gfs_file* file);
/* Asks the cluster for the current size. */
GFS_API int64_t gfs_file_size(gfs_file* file);
/* Like fstat(), describes the open file. The size is that of gfs_file_size(). */
GFS_API int gfs_file_stat(gfs_file* file, gfs_info* info);
/* Like ftruncate(), shortens the open file, or extends it with zeros. It fails with GFS_NOT_FOUND if the file was removed.
 * It refuses what gfs_truncate() refuses. With GFS_REPLACE, shortening the file copies the part that remains. */
GFS_API int gfs_file_truncate(gfs_file* file, uint64_t size);
/* Syncs and closes the file. The handle is released even if this fails. With GFS_REPLACE, the existing file is kept if
 * the close fails, or if a write failed and its range was not written again successfully. Passing NULL does nothing. */
GFS_API int gfs_file_close(gfs_file* file);
/* Closes the file without syncing. With GFS_REPLACE, the new contents are discarded and the existing file is kept. */
GFS_API int gfs_file_drop(gfs_file* file);

/* Files that are still open when the process exits with status 0 are closed then, before the exit handlers run that were
 * registered before the first open for writing. If a file cannot be stored, its last write has failed, or a write in such
 * a handler fails, the status becomes 1. A replacement is discarded after any other status, or if its path was replaced or
 * removed since the open. If the existing file was written to since then, it is kept, and the status becomes 1.
 * The library names each file that it has not stored on standard error.
 *
 * With `stores` 0, only gfs_file_close() publishes this replacement. With 2, it is also published without a close,
 * but only if it replaces no file. The default is 1. The function never waits, and returns 0. */
GFS_API int gfs_file_store_at_exit(gfs_file* file, int stores);
/* Releases a handle that the program has lost without closing it. It is for destructors and finalizers, which cannot tell
 * whether the program has failed. It closes the file and returns 0, but never replaces an existing file: in that case it
 * returns 1, and the replacement stays open until the process exits. An empty replacement of a file is discarded. */
GFS_API int gfs_file_leave(gfs_file* file);
/* Call this at the end of a worker process that leaves by _exit(), or whose status does not show that a task has failed.
 * It closes the open files as the exit does, but never replaces an existing file. It fails if data was lost. */
GFS_API int gfs_leave_files(void);

/* ---- Records */
/* Appends a record atomically and exactly once, and returns its offset. A missing file is created. Records are framed
 * so that gfs_follow() and gfs_consume() can read them back, so the file is not plain text. Concurrent appends to one
 * file are batched. If the call fails with GFS_MAY_HAVE_HAPPENED, calling it again may create a duplicate.
 *
 * A file takes either records or raw appends, whichever came first. The other kind fails with GFS_INVALID_ARGUMENT. */
GFS_API int64_t gfs_append(gfs_client* client, const char* path, const void* record, size_t size);

/* A record with an id, which lets the cluster recognize a retry, even by another process. */
typedef struct gfs_record {
  const void* data;
  size_t size;
  const char* writer; /* a UUID, as for `gfs-cli rappend --client`, or any other name. One process uses it at a time */
  uint64_t sequence;  /* at least 1, and higher for each new record of this writer in this file; gaps are allowed */
  int64_t since_ms;   /* a time before the record's first attempt, such as that of the event that caused it */
  uint64_t reserved[4]; /* must be 0 */
} gfs_record;
/* Like gfs_append(), but a call with the same id and data returns the first offset and appends nothing. It is
 * therefore safe to retry after any error or a restart. The same id with other data fails with GFS_CONFLICT.
 *
 * The cluster remembers the last 64 records of a writer for about an hour. A retry that it cannot recognize fails with
 * GFS_RECORD_EXPIRED, provided that it has the same `since_ms`. That time may be 0 only if `writer` is the id of a job
 * that this client has received and not yet settled, or $GFS_JOB. */
GFS_API int64_t gfs_append_as(gfs_client* client, const char* path, const gfs_record* record);
/* An append returns when all replicas have the record. This function waits until the records that the client has
 * appended to the file are also synced to disk. */
GFS_API int gfs_append_sync(gfs_client* client, const char* path);

/* ---- Streams */
/* Opens a stream of a file's existing and future records, starting at `offset` (0, or the `after` of a message). */
GFS_API gfs_stream* gfs_follow(gfs_client* client, const char* path, uint64_t offset);
/* Opens a file as a work queue. Each record is delivered to one consumer of `group`, and can be redelivered to any of
 * them until it is acknowledged with gfs_done(). If `path` is a directory, each complete file that arrives below it
 * is a job, whose message has the path of the file in `path` and in `data`. */
GFS_API gfs_stream* gfs_consume(gfs_client* client, const char* path, const char* group);
/* Opens a stream of the events at or below `path`, or of all events if `path` is NULL. `cursor` is a name under which
 * the cluster stores the position acknowledged with gfs_done(), so that a later watch resumes there. If `cursor` is
 * NULL, the stream has only new events. A cursor belongs to one path; for another, this fails with GFS_ALREADY_EXISTS. */
GFS_API gfs_stream* gfs_watch(gfs_client* client, const char* path, const char* cursor);

/* Zero is the default of every field but `size`. A field that does not apply to the kind of stream must be zero. */
typedef struct gfs_stream_options {
  size_t size;       /* sizeof(gfs_stream_options) */
  const char* start; /* watch: "now" (default), "beginning", or start after this position. An existing cursor wins.
                      * consume on a directory: "beginning" (default) or "now". An existing group wins */
  const char* kinds; /* watch: comma-separated kinds ("file.created") or families ("chunk."). Default: all */
  const char* dead_letter; /* consume: the file that receives a record whose last attempt has failed */
  uint32_t max_tries;      /* consume, with `dead_letter`: the number of attempts. Default: 10 */
  uint32_t delay_ms;       /* consume: the delay after the first failure, which doubles each time. Default: 1 s */
  uint32_t max_delay_ms;   /* consume: the longest delay. Default: 5 minutes */
  uint32_t lease_ms;       /* consume: the records of a dead consumer are redelivered after this time. Default: 30 s */
  uint32_t flags;          /* GFS_REPORT_OUTAGES; follow, watch: GFS_TO_END; follow, consume: GFS_WAIT_FOR_FILE and
                            * GFS_REPORT_UNFRAMED; consume on a directory: GFS_IGNORE_CASE, GFS_REMOVE_DONE and
                            * GFS_WITH_CONTENT; watch without GFS_TO_END: GFS_LIVE */
  uint32_t reserved;       /* must be 0 */
  const char* match;       /* consume on a directory: a shell pattern for the names of the files that are jobs */
  /* The remaining fields are also for consume on a directory. Each list ends with NULL, and has at most 32 patterns.
   * All consumers of a group must agree on the patterns, GFS_IGNORE_CASE and `settle_ms`. */
  const char* const* matches; /* further patterns like `match`, of which a name must match any one */
  const char* const* exclude; /* patterns for the names of files and directories that are left out */
  uint64_t settle_ms;         /* from 1 s to a day: any change is a job, once the file is closed and quiet this long */
} gfs_stream_options;
/* These functions open the same streams with options, which may be NULL. Opening needs a reachable cluster. After that,
 * the streams wait through an outage of any length and miss nothing. A stream with GFS_TO_END reports outages. */
GFS_API gfs_stream* gfs_follow_with(gfs_client* client, const char* path, uint64_t offset,
                                    const gfs_stream_options* options);
GFS_API gfs_stream* gfs_consume_with(gfs_client* client, const char* path, const char* group,
                                     const gfs_stream_options* options);
GFS_API gfs_stream* gfs_watch_with(gfs_client* client, const char* path, const char* cursor,
                                   const gfs_stream_options* options);

typedef enum gfs_what {
  GFS_RECORD = 1,
  GFS_CUT = 2,     /* the file was truncated to `offset`, and the stream continues from there */
  GFS_REMOVED = 3, /* the file was removed, and the stream ends */
  GFS_EVENT = 4,
  GFS_END = 5,     /* the stream ends, because of gfs_stop() or because GFS_TO_END has delivered everything */
  GFS_UNFRAMED = 6 /* with GFS_REPORT_UNFRAMED: the bytes from `offset` to `after` were skipped; needs no gfs_done() */
} gfs_what;

typedef struct gfs_message {
  uint64_t id;      /* for gfs_done() and gfs_again() */
  int what;         /* gfs_what */
  uint32_t tries;   /* consumed record: the number of this attempt, starting at 1 */
  const void* data; /* the record, or all fields of the event as JSON */
  size_t size;
  uint64_t offset;      /* record: its offset in the file */
  uint64_t after;       /* record: the offset from which to read the next record */
  uint64_t missed;      /* record: the number of preceding bytes that are no longer retained */
  int64_t time_ms;      /* event: its time, since the Unix epoch. Consumed record: a gfs_record.since_ms for its id */
  const char* kind;     /* event: its kind, such as "file.created" */
  const char* path;     /* event: its path, or "" if it has none. Job of a directory: the path of its file */
  const char* position; /* event: its position in the cluster's log, such as "1:905:0". Live event: its unique id.
                         * Consumed record: a UUID that is the same in every attempt, which can serve as
                         * gfs_record.writer */
  uint64_t reserved[8];
} gfs_message;

/* Waits up to `wait_ms` for the next message, or indefinitely if `wait_ms` is negative. Returns 1 and fills in
 * `message`, which is valid until this thread's next gfs_next(). Returns 0 on timeout or after gfs_wake(). Returns a
 * negative code on error; if the error is temporary, you can call it again. */
GFS_API int gfs_next(gfs_stream* stream, gfs_message* message, int wait_ms);
/* Interrupts the gfs_next() calls that are currently waiting on this stream. */
GFS_API void gfs_wake(gfs_stream* stream);
/* Stops the stream gracefully. Waiting and later gfs_next() calls return GFS_END, and records that were fetched ahead go
 * to other consumers. Delivered messages keep their leases, so finish and acknowledge them before gfs_close(). This
 * function is async-signal-safe, and does nothing if `stream` is NULL. */
GFS_API void gfs_stop(gfs_stream* stream);
/* Acknowledges a consumed record or, on a watch with a cursor, this event and all earlier events. Acknowledgements of
 * records reach the cluster a few milliseconds later. A stream that waits through outages delivers acknowledgements when
 * the cluster is available again. For a live event, this function does nothing. */
GFS_API int gfs_done(gfs_stream* stream, const gfs_message* message);
/* Reports that a consumed record has failed. It is redelivered after one second, or for gfs_consume_with() after the
 * growing delay. After its last attempt, the record is appended to the dead-letter file instead, exactly once. If
 * `message` is NULL, this reports that the worker itself has failed, and gfs_close() must follow. */
GFS_API int gfs_again(gfs_stream* stream, const gfs_message* message);
/* Like gfs_again(), with a delay of at most a day that the caller chooses. */
GFS_API int gfs_again_after(gfs_stream* stream, const gfs_message* message, uint32_t delay_ms);
/* Waits until the cluster has recorded all earlier gfs_done() and gfs_again() calls, and returns 0 on success. */
GFS_API int gfs_flush(gfs_stream* stream);
/* Returns a descriptor for poll() and event loops that is readable when a message is available. Call gfs_next() until
 * it returns 0 before you poll. Never read from the descriptor. */
GFS_API int gfs_fd(gfs_stream* stream);
/* Closes the stream. Records that were delivered but not acknowledged with gfs_done() are redelivered to the group. No
 * other thread may be using the stream; call gfs_wake() first if one is blocked in gfs_next(). Unless gfs_stop() was
 * called, health counts a worker as dead if it closes with such records, directly after an error of gfs_next(), or
 * after gfs_again() with NULL. */
GFS_API void gfs_close(gfs_stream* stream);

/* ---- Cursors and consumer groups. Functions that return a list return its length, and set their last argument. */
typedef struct gfs_cursor {
  const char* name;
  const char* position;
  int64_t moved_ms; /* when it was last set, since the Unix epoch */
  uint64_t lapsed;  /* 1 if the events after it are no longer retained */
  uint64_t reserved[4];
} gfs_cursor;
GFS_API int64_t gfs_cursors(gfs_client* client, const gfs_cursor** cursors);
/* Creates or moves a cursor. `position` is "now", "beginning", or the position of the last processed event. */
GFS_API int gfs_cursor_set(gfs_client* client, const char* name, const char* position);
GFS_API int gfs_cursor_remove(gfs_client* client, const char* name);

typedef struct gfs_group {
  const char* path; /* "" if the file was removed */
  const char* name;
  uint64_t delivered; /* the offset up to which records have been delivered */
  uint64_t pending;   /* the number of ranges of records that are delivered but not acknowledged */
  uint64_t reserved[4];
} gfs_group;
GFS_API int64_t gfs_groups(gfs_client* client, const gfs_group** groups);
/* Removes a group. The next consumer with this name starts at the first record. */
GFS_API int gfs_group_remove(gfs_client* client, const char* path, const char* group);

/* ---- Snapshots */
typedef struct gfs_snapshot {
  const char* name;
  const char* source;
  int64_t time_ms; /* since the Unix epoch */
  uint64_t files, directories, bytes;
  uint64_t reserved[4];
} gfs_snapshot;
/* If `target` is a name, creates a read-only snapshot at /.snapshots/NAME. If it is an unused absolute path, creates a
 * writable copy-on-write clone there, which is also how a snapshot is restored. */
GFS_API int gfs_snapshot_create(gfs_client* client, const char* source, const char* target);
/* Permanently deletes a snapshot. */
GFS_API int gfs_snapshot_remove(gfs_client* client, const char* name);
GFS_API int64_t gfs_snapshots(gfs_client* client, const gfs_snapshot** snapshots);

/* ---- Policies, as in `gfs-cli setpolicy` and `setrep` */
enum { GFS_INHERIT = -1, GFS_UNCHANGED = -2 };
typedef enum gfs_ack { GFS_ACK_ALL = 1, GFS_ACK_PRIMARY = 2 } gfs_ack;

/* Each field has a value, or GFS_INHERIT for no setting or no quota, or in a change GFS_UNCHANGED. */
typedef struct gfs_policy {
  int64_t replicas;     /* of a file, or of the new files below a directory */
  int64_t min_replicas; /* the number of replicas that a chunk needs for writes */
  int64_t ack;          /* gfs_ack */
  int64_t trash_ms;     /* how long removed files are kept. 0: there is no trash */
  int64_t quota_files, quota_bytes;
  int64_t keep_ms, keep_bytes; /* the retention of appended files. 0: no limit. Both inherit together */
  uint64_t reserved[4];        /* must be 0 */
} gfs_policy;
#define GFS_POLICY_UNCHANGED {-2, -2, -2, -2, -2, -2, -2, -2, {0, 0, 0, 0}}

typedef struct gfs_policy_info {
  gfs_policy effective;               /* includes the inherited settings */
  gfs_policy own;                     /* the settings of this path itself */
  uint64_t files, directories, bytes; /* the usage below a directory, as quotas count it */
  uint64_t begin;                     /* of a file: the offset of the first byte that retention has not deleted */
  uint64_t reserved[4];
} gfs_policy_info;
GFS_API int gfs_get_policy(gfs_client* client, const char* path, gfs_policy_info* info);
/* Changes a policy. A file accepts only `replicas`, `ack` and the retention. */
GFS_API int gfs_set_policy(gfs_client* client, const char* path, const gfs_policy* change);

/* ---- Chunk locations, free space and health */
typedef struct gfs_replica {
  const char* server;  /* its UUID */
  const char* address; /* such as "tcp://10.0.0.2:7600" */
  const char* state;   /* "ok", "stale", "suspect", "away" or "corrupt" */
  uint64_t primary;    /* 1 if this replica orders the writes */
  uint64_t reserved[4];
} gfs_replica;

typedef struct gfs_chunk {
  uint64_t offset; /* in the file */
  uint64_t length; /* of the part of the file that the chunk holds */
  uint64_t handle, version;
  const gfs_replica* replicas;
  size_t replicas_count;
  uint64_t reserved[4];
} gfs_chunk;
/* Lists the chunks of a file in order of offset. Holes have no chunks. */
GFS_API int64_t gfs_chunks(gfs_client* client, const char* path, const gfs_chunk** chunks);

typedef struct gfs_cluster {
  const char* id;                /* the UUID of the cluster */
  const char* health;            /* "OK", "WARN" or "ERROR" */
  const char* codes;             /* the comma-separated health codes, such as "GFS_FEW_SERVERS" */
  uint64_t capacity, used, free; /* bytes on the disks of the chunkservers, where every replica counts */
  uint64_t files, directories;
  uint64_t chunk_size;
  uint64_t servers_up, servers_suspect, servers_lost;
  uint64_t chunks, chunks_under_replicated, chunks_lost;
  uint64_t reserved[8];
} gfs_cluster;
/* Reports the health and the free space of the cluster. The strings are memory of the library. */
GFS_API int gfs_status(gfs_client* client, gfs_cluster* cluster);

/* ---- Splits, for parallel jobs. One process divides files into splits, and any processes read them. Together the
 * splits give each byte, line or record that the files had at that time exactly once, also while the files grow. */
typedef enum gfs_unit { GFS_SPLIT_BYTES = 0, GFS_SPLIT_LINES = 1, GFS_SPLIT_RECORDS = 2 } gfs_unit;

typedef struct gfs_split_options {
  uint64_t unit;        /* gfs_unit */
  uint64_t max_length;  /* of a split. 0: a chunk, which no split exceeds */
  uint64_t offset;      /* of a file: divide only what follows an earlier split, whose offset + length this is */
  uint64_t reserved[4]; /* must be 0 */
} gfs_split_options;

typedef struct gfs_machine {
  const char* name; /* of its chunkserver, such as "pi1". It is "" if the client's key may not list the servers */
  const char* host; /* of the chunkserver's address, such as "10.0.0.2". In a local cluster, it is "localhost" */
  const char* rack;
  uint64_t reserved[4];
} gfs_machine;

typedef struct gfs_split {
  const char* token; /* for gfs_read_split(). It is ASCII text that can be stored or sent, and grants no access */
  const char* path;
  /* The split has the bytes, lines or records whose last byte is in this range. */
  uint64_t offset, length;
  const gfs_machine* machines; /* those that store the range and are up. A hole has none */
  size_t machines_count;
  uint64_t reserved[4];
} gfs_split;
/* Divides a file, or all files below a directory. There it leaves out symbolic links, special files, and names that
 * begin with "." or "_". An empty file has no splits. `options` may be NULL. It fails with GFS_UNAVAILABLE if a file is
 * being rewritten, and with GFS_TOO_LARGE above a million splits. */
GFS_API int64_t gfs_splits(gfs_client* client, const char* path, const gfs_split_options* options,
                           const gfs_split** splits);
/* Opens a stream of one split, which ends with GFS_END and reports outages. Each GFS_RECORD is a record, a block of whole
 * lines, or a block of bytes. GFS_UNFRAMED reports bytes that are no records, or the unfinished last line of a file that
 * may still grow. A replica on this machine is preferred.
 *
 * The file may grow or be renamed. If it was replaced, removed, overwritten or truncated, this function or gfs_next()
 * fails with GFS_CONFLICT before it delivers a changed byte. If retention has deleted the split, the error is
 * GFS_NOT_KEPT. A line of more than 16 MiB can fail with GFS_TOO_LARGE. */
GFS_API gfs_stream* gfs_read_split(gfs_client* client, const char* token);

/* ---- Asynchronous calls. Use them in event loops, and in languages that share threads between calls, where
 * gfs_last_error() could return another call's error. Any number of calls may be in progress. Each GFS_CALL_ value
 * behaves like the function of the same name. */
typedef enum gfs_function {
  GFS_CALL_STAT = 1,
  GFS_CALL_LIST = 2,
  GFS_CALL_MKDIR = 3,
  GFS_CALL_REMOVE = 4,
  GFS_CALL_REMOVE_TREE = 5,
  GFS_CALL_RENAME = 6,
  GFS_CALL_TRUNCATE = 7,
  GFS_CALL_PUT = 8,
  GFS_CALL_APPEND = 9,
  GFS_CALL_READ = 20,
  GFS_CALL_WRITE = 21,
  GFS_CALL_FILE_OPEN = 22,
  GFS_CALL_FILE_READ = 23,
  GFS_CALL_FILE_WRITE = 24,
  GFS_CALL_FILE_SYNC = 25,
  GFS_CALL_FILE_SIZE = 26,
  GFS_CALL_FILE_CLOSE = 27,
  GFS_CALL_FILE_DROP = 28,
  GFS_CALL_FOLLOW = 40,
  GFS_CALL_CONSUME = 41,
  GFS_CALL_WATCH = 42,
  GFS_CALL_DONE = 43,
  GFS_CALL_AGAIN = 44,
  GFS_CALL_FLUSH = 45,
  GFS_CALL_CLOSE = 46,
  /* For the following calls, the comments name the fields of gfs_call, and after "->" what gfs_result.data points to. */
  GFS_CALL_FOLLOW_WITH = 47,      /* path, offset, from */
  GFS_CALL_CONSUME_WITH = 48,     /* path, other, from */
  GFS_CALL_WATCH_WITH = 49,       /* path, other, from */
  GFS_CALL_AGAIN_AFTER = 50,      /* offset, size (the delay) */
  GFS_CALL_FILE_STAT = 60,        /* the result is in `entries` */
  GFS_CALL_FILE_TRUNCATE = 61,    /* offset */
  GFS_CALL_FILE_APPEND = 62,      /* from, size */
  GFS_CALL_STAT_FOLLOW = 70,      /* path; the result is in `entries` */
  GFS_CALL_MKDIR_NEW = 71,        /* path */
  GFS_CALL_RMDIR = 72,            /* path */
  GFS_CALL_RENAME_NEW = 73,       /* path, other */
  GFS_CALL_SYMLINK = 74,          /* path (the link), other (its target) */
  GFS_CALL_READLINK = 75,         /* path -> `value` bytes */
  GFS_CALL_SET_ATTRIBUTES = 76,   /* path, from, how */
  GFS_CALL_PUT_MANY = 80,         /* from (the items), size (their number), how -> an int for each item */
  GFS_CALL_UPLOAD = 81,           /* path (the source), other (the target), how -> gfs_totals */
  GFS_CALL_DOWNLOAD = 82,         /* the same */
  GFS_CALL_COPY = 83,             /* the same */
  GFS_CALL_APPEND_AS = 90,        /* path, from (a gfs_record) */
  GFS_CALL_APPEND_SYNC = 91,      /* path */
  GFS_CALL_CURSORS = 100,         /* -> `value` gfs_cursor */
  GFS_CALL_CURSOR_SET = 101,      /* path (the name), other (the position) */
  GFS_CALL_CURSOR_REMOVE = 102,   /* path (the name) */
  GFS_CALL_GROUPS = 103,          /* -> `value` gfs_group */
  GFS_CALL_GROUP_REMOVE = 104,    /* path, other */
  GFS_CALL_SNAPSHOT_CREATE = 105, /* path, other */
  GFS_CALL_SNAPSHOT_REMOVE = 106, /* path (the name) */
  GFS_CALL_SNAPSHOTS = 107,       /* -> `value` gfs_snapshot */
  GFS_CALL_GET_POLICY = 108,      /* path -> gfs_policy_info */
  GFS_CALL_SET_POLICY = 109,      /* path, from */
  GFS_CALL_CHUNKS = 110,          /* path -> `value` gfs_chunk */
  GFS_CALL_STATUS = 111,          /* -> gfs_cluster */
  GFS_CALL_SPLITS = 112,          /* path, from -> `value` gfs_split */
  GFS_CALL_READ_SPLIT = 113       /* path (the token) */
} gfs_function;

/* The arguments of a call. The library copies all strings and data. */
typedef struct gfs_call {
  uint64_t id; /* chosen by the caller, and returned in the result */
  void* on;    /* the gfs_client, gfs_file or gfs_stream */
  const char* path;
  const char* other; /* the target, group or cursor */
  uint64_t offset;   /* the offset; for gfs_truncate() the size; for gfs_done() and gfs_again() the message id */
  const void* from;  /* the bytes to write, or the struct that the function takes */
  size_t size;       /* the number of bytes to write or read */
  int what;          /* gfs_function */
  int how;           /* for gfs_file_open(), or the flags */
  uint64_t reserved[4];
} gfs_call;

typedef struct gfs_entry {
  const char* name; /* "" for gfs_stat() */
  gfs_info info;
} gfs_entry;

typedef struct gfs_result {
  uint64_t id;
  int64_t value;    /* the return value, or -code on failure, even for pointer results; see gfs_last_error() */
  void* opened;     /* the gfs_file or gfs_stream */
  const void* data; /* the `value` bytes that were read, or see gfs_function. May be set after a failure too */
  const gfs_entry* entries;
  size_t entries_count;
  uint64_t reserved[8];
} gfs_result;

typedef struct gfs_calls gfs_calls;
/* Creates a completion queue for asynchronous calls. Any number of clients can share it. */
GFS_API gfs_calls* gfs_calls_open(void);
/* Starts a call without blocking. Returns 0 if a result will follow, or a negative code if none will. Appends to one
 * file are applied in the order in which they were started. Closing a file or stream waits for its other calls to
 * finish. */
GFS_API int gfs_calls_start(gfs_calls* calls, const gfs_call* call);
/* Asks a running upload, download, copy or gfs_put_many() to stop soon. Its result still follows, with GFS_CANCELLED
 * unless it had finished. Other calls are not affected. */
GFS_API void gfs_calls_cancel(gfs_calls* calls, uint64_t id);
/* Returns 1 and fills in `result`, which is valid until this thread's next gfs_calls_next(). Returns 0 if no result is
 * ready. */
GFS_API int gfs_calls_next(gfs_calls* calls, gfs_result* result);
/* Returns a descriptor that is readable when a result is ready. Never read from the descriptor. */
GFS_API int gfs_calls_fd(gfs_calls* calls);
/* Closes the queue. Calls in progress continue, but their results are discarded, and any handles that they open stay
 * open. */
GFS_API void gfs_calls_close(gfs_calls* calls);

#ifdef __cplusplus
}
#endif

#endif
