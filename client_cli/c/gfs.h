/* gfs.h: the C library of gfs. Files, records that are appended exactly once, queues and events, for programs in any
 * language.
 *
 *   gfs_client *gfs = gfs_connect("tcp://10.0.0.1:7500", NULL);
 *   int64_t at = gfs_append(gfs, "/logs/today", "hello", 5);
 *   if (at < 0) fprintf(stderr, "%s\n", gfs_last_error()->text);
 *   gfs_disconnect(gfs);
 *
 * Every function may be called on any thread, and several at once. Every call ends (gfs_options: timeout_ms). One that
 * fails returns -code (a gfs_code) or NULL, and gfs_last_error() says more.
 *
 * Paths are absolute ("/a/b"). Symbolic links are followed where a file is opened, read, written or appended to,
 * and where a directory is listed.
 *
 * Signals stay with the threads of the application. After a fork() the child connects anew; clients, files and streams of
 * its parent answer GFS_REFUSED there. They may be closed in any order.
 *
 * The ABI is stable: structs grow only in their reserved parts, and functions never change. */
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

/* ---- Errors. There may be others in later versions. */
typedef enum gfs_code {
  GFS_OK = 0,
  GFS_INVALID_ARGUMENT = 1, /* the request makes no sense */
  GFS_NOT_FOUND = 2,
  GFS_ALREADY_EXISTS = 3,
  GFS_NOT_EMPTY = 4,
  GFS_NOT_A_DIRECTORY = 5,
  GFS_IS_A_DIRECTORY = 6,
  GFS_CONFLICT = 7,
  GFS_NOT_ALLOWED = 8, /* no key, or not for this */
  GFS_WRONG_CLUSTER = 9,
  GFS_UNREACHABLE = 11, /* nobody answers there */
  GFS_LOST_LINK = 12,
  GFS_DEADLINE = 13, /* no answer in time */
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
  GFS_DID_NOT_HAPPEN = 0, /* may be tried again as it is */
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
  const char* name; /* of the code: "not_found" */
  const char* text; /* a sentence for people */
  size_t reasons_count;
  const gfs_reason* reasons; /* the steps that failed, the oldest first */
} gfs_error;

/* Of the latest call of this thread that failed; good until its next one. Never NULL. */
GFS_API const gfs_error* gfs_last_error(void);

/* ---- Clients */
typedef struct gfs_options {
  size_t size;         /* sizeof(gfs_options) */
  const char* key;     /* the file of a key. NULL: $GFS_KEY, or ~/.config/gfs/key if it is of this cluster */
  const char* shadows; /* addresses with commas: they answer reads while no master does, with what they know */
  uint32_t timeout_ms; /* of a step, tries included; more while bytes move. 0: 30 s */
  uint32_t reserved;   /* 0 */
} gfs_options;

/* `masters`: addresses with commas; one of them is enough. NULL: $GFS_MASTER, or those of the key. `options` may be NULL.
 * Does not wait for the masters: the first call does. Takes 16 free file descriptors (GFS_OVERLOADED). */
GFS_API gfs_client* gfs_connect(const char* masters, const gfs_options* options);
/* No call may be running with the client itself. Its files and streams go on. */
GFS_API void gfs_disconnect(gfs_client* client);
/* The client's own metrics in Prometheus' text format. As snprintf(): writes at most `size` bytes with a NUL at their
 * end, and returns the length of the whole text. Asks no server. */
GFS_API int64_t gfs_metrics(gfs_client* client, char* into, size_t size);
/* "0.1.0" */
GFS_API const char* gfs_version(void);

/* ---- Names */
typedef enum gfs_type { GFS_FILE = 1, GFS_DIRECTORY = 2, GFS_LINK = 3 } gfs_type;

typedef struct gfs_info {
  uint64_t inode;
  uint64_t size;
  int64_t mtime_ns;       /* since 1970 */
  int64_t mode, uid, gid; /* -1: nobody has set it */
  uint32_t type;          /* gfs_type */
  uint32_t replicas;
  uint64_t reserved[8];
} gfs_info;

GFS_API int gfs_stat(gfs_client* client, const char* path, gfs_info* info);
/* Called for each entry, by name, on the thread of the caller. Another value than 0 ends the list. */
typedef int (*gfs_each_entry)(void* context, const char* name, const gfs_info* info);
GFS_API int gfs_list(gfs_client* client, const char* path, gfs_each_entry each, void* context);
/* With the directories above it. It is no error if it exists. */
GFS_API int gfs_mkdir(gfs_client* client, const char* path);
/* A file, link or empty directory. It goes to the trash. */
GFS_API int gfs_remove(gfs_client* client, const char* path);
/* With everything in it. */
GFS_API int gfs_remove_tree(gfs_client* client, const char* path);
/* Takes the place of a file that is there, in one step. */
GFS_API int gfs_rename(gfs_client* client, const char* source, const char* target);

/* ---- Bytes. These return the number of bytes, which is less than `size` only at the end of the file. */
GFS_API int64_t gfs_read(gfs_client* client, const char* path, uint64_t offset, void* to, size_t size);
/* Into the file, which is made if it is missing. Done when the bytes are on the disks of all its servers. */
GFS_API int64_t gfs_write(gfs_client* client, const char* path, uint64_t offset, const void* from, size_t size);
/* A whole file, which takes the place of the one there in one step: nobody ever sees a part of it. The new one keeps the
 * mode and the owner. Small files that are put at the same time travel together. */
GFS_API int gfs_put(gfs_client* client, const char* path, const void* from, size_t size);
GFS_API int gfs_truncate(gfs_client* client, const char* path, uint64_t size);

/* For many reads or writes of one file. It shows the file as it was when it was opened, and what was written here. */
typedef enum gfs_how {
  GFS_READ = 0,
  GFS_WRITE = 1,      /* and read; the file exists */
  GFS_CREATE = 2,     /* the same; it is made if it is missing */
  GFS_CREATE_NEW = 3, /* GFS_ALREADY_EXISTS if it is there */
  GFS_REPLACE = 4     /* a new file, empty; gfs_file_close() does with it what gfs_put() does */
} gfs_how;
GFS_API gfs_file* gfs_file_open(gfs_client* client, const char* path, int how);
GFS_API int64_t gfs_file_read(gfs_file* file, uint64_t offset, void* to, size_t size);
/* Done when all servers of the file have the bytes; gfs_file_sync() brings them to the disks. With GFS_REPLACE long writes
 * may still be under way: a later call says if one has failed. */
GFS_API int64_t gfs_file_write(gfs_file* file, uint64_t offset, const void* from, size_t size);
GFS_API int gfs_file_sync(gfs_file* file);
GFS_API int64_t gfs_file_size(gfs_file* file);
/* Syncs what was written. The file is closed in any case. With GFS_REPLACE the file that is there stays if this fails, as it
 * does after a write that failed, unless later ones have written the same bytes. NULL does nothing. */
GFS_API int gfs_file_close(gfs_file* file);
/* Closes it without a sync. With GFS_REPLACE the file that is there stays. */
GFS_API int gfs_file_drop(gfs_file* file);

/* ---- Records */
/* Appends a record, whole and once; the file is made if it is missing. Returns its offset. Records are framed, so that
 * gfs_follow() and gfs_consume() find them again: a file of records is no text file. Threads that append to one file at the
 * same time share requests. After GFS_MAY_HAVE_HAPPENED a second call may append it a second time. */
GFS_API int64_t gfs_append(gfs_client* client, const char* path, const void* record, size_t size);

/* ---- Streams */
/* The records of a file from `offset` on (0, or the `after` of a message), then new ones as they come. */
GFS_API gfs_stream* gfs_follow(gfs_client* client, const char* path, uint64_t offset);
/* The records of a file, shared with all who use the same group: each goes to one of them, and again to any of them until
 * gfs_done(). */
GFS_API gfs_stream* gfs_consume(gfs_client* client, const char* path, const char* group);
/* What happens at a path and below; NULL: everywhere. `cursor`: a name under which the cluster keeps how far gfs_done()
 * has come, for the next start; NULL: new events only. */
GFS_API gfs_stream* gfs_watch(gfs_client* client, const char* path, const char* cursor);

typedef enum gfs_what {
  GFS_RECORD = 1,
  GFS_CUT = 2,     /* the file was cut to `offset`, and goes on from there */
  GFS_REMOVED = 3, /* the file is gone: the stream ends */
  GFS_EVENT = 4
} gfs_what;

typedef struct gfs_message {
  uint64_t id;      /* for gfs_done() and gfs_again() */
  int what;         /* gfs_what */
  uint32_t tries;   /* of a consumed record: 1, if nobody has begun it before */
  const void* data; /* of a record; of an event all its fields, as JSON */
  size_t size;
  uint64_t offset;      /* of a record in its file ... */
  uint64_t after;       /* ... and where the next one may begin */
  uint64_t missed;      /* so many bytes before it are not kept any more */
  int64_t time_ms;      /* of an event, since 1970 */
  const char* kind;     /* of an event: "file.created" */
  const char* path;     /* of an event; "": none */
  const char* position; /* of an event, in the log of the cluster: "1:905:0" */
  uint64_t reserved[8];
} gfs_message;

/* 1: a message; it is good until the next gfs_next() of this thread. 0: none came within `wait_ms` (below 0: it waits for
 * ever), or gfs_wake() was called. Below 0: an error; the call may be repeated if it passes. */
GFS_API int gfs_next(gfs_stream* stream, gfs_message* message, int wait_ms);
/* Ends the calls of gfs_next() that wait now. */
GFS_API void gfs_wake(gfs_stream* stream);
/* It is processed: a consumed record, or with a cursor this event and all before it. The cluster hears of records some
 * milliseconds later. */
GFS_API int gfs_done(gfs_stream* stream, const gfs_message* message);
/* Of gfs_consume(): somebody gets it again, after a pause of a second. */
GFS_API int gfs_again(gfs_stream* stream, const gfs_message* message);
/* 0: the cluster knows all that gfs_done() and gfs_again() said. */
GFS_API int gfs_flush(gfs_stream* stream);
/* For poll() and event loops: readable when there is something. Call gfs_next() until it returns 0, then poll. Never read
 * from it. */
GFS_API int gfs_fd(gfs_stream* stream);
/* Somebody gets again what was consumed and is not done. No other thread may use the stream any more: gfs_wake() first. */
GFS_API void gfs_close(gfs_stream* stream);

/* ---- Calls that do not wait: for event loops, and for languages whose calls share threads, where gfs_last_error() may be
 * that of another call. Any number may run at once. Each does what the function of its name does. */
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
  GFS_CALL_CLOSE = 46
} gfs_function;

/* The arguments. All that they point to is copied. */
typedef struct gfs_call {
  uint64_t id; /* yours: the result has it, too */
  void* on;    /* the gfs_client, gfs_file or gfs_stream */
  const char* path;
  const char* other; /* the target, group or cursor */
  uint64_t offset;   /* of gfs_truncate() the size; of gfs_done() and gfs_again() the id of the message */
  const void* from;  /* the bytes to write */
  size_t size;       /* as many bytes to write, or to read */
  int what;          /* gfs_function */
  int how;           /* of gfs_file_open() */
  uint64_t reserved[4];
} gfs_call;

typedef struct gfs_entry {
  const char* name; /* of gfs_stat(): "" */
  gfs_info info;
} gfs_entry;

typedef struct gfs_result {
  uint64_t id;
  int64_t value;    /* what the function returns; -code also where that is a pointer, and gfs_last_error() says more */
  void* opened;     /* the gfs_file or gfs_stream */
  const void* data; /* what was read: `value` bytes */
  const gfs_entry* entries;
  size_t entries_count;
  uint64_t reserved[8];
} gfs_result;

typedef struct gfs_calls gfs_calls;
/* Where the results of calls are kept, for any number of clients. */
GFS_API gfs_calls* gfs_calls_open(void);
/* Returns at once: 0, and there will be a result; or -code, and there will be none. Appends to one file are made in the
 * order in which they were started. A file or stream is closed when no other call runs with it. */
GFS_API int gfs_calls_start(gfs_calls* calls, const gfs_call* call);
/* 1: a result; it is good until the next gfs_calls_next() of this thread. 0: there is none now. */
GFS_API int gfs_calls_next(gfs_calls* calls, gfs_result* result);
/* Readable when there is a result. Never read from it. */
GFS_API int gfs_calls_fd(gfs_calls* calls);
/* Calls that still run go on; nobody hears of their results, and what they open stays open. */
GFS_API void gfs_calls_close(gfs_calls* calls);

#ifdef __cplusplus
}
#endif

#endif
