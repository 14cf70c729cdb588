/* Every function of gfs.h against a cluster: calls MASTERS. Reports the line number of a failed check. */
#include <gfs.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHECK(what)                                                                                \
  do {                                                                                             \
    if (!(what)) {                                                                                 \
      fprintf(stderr, "line %d: %s (last error: %s)\n", __LINE__, #what, gfs_last_error()->text); \
      exit(1);                                                                                     \
    }                                                                                              \
  } while (0)

static int count(void *sum, const char *name, const gfs_info *info) {
  CHECK(name[0] != '\0' && info->type == GFS_FILE);
  ++*(int *)sum;
  return 0;
}

static void names(gfs_client *gfs) {
  gfs_info info;
  int files = 0;
  CHECK(gfs_mkdir(gfs, "/c/names") == 0);
  CHECK(gfs_mkdir(gfs, "/c/names") == 0);
  CHECK(gfs_put(gfs, "/c/names/a", "first", 5) == 0);
  CHECK(gfs_put(gfs, "/c/names/a", "second", 6) == 0);
  CHECK(gfs_stat(gfs, "/c/names/a", &info) == 0 && info.size == 6 && info.type == GFS_FILE);
  CHECK(gfs_put(gfs, "/c/names/b", "", 0) == 0);
  CHECK(gfs_list(gfs, "/c/names", count, &files) == 0 && files == 2);
  CHECK(gfs_rename(gfs, "/c/names/a", "/c/names/b") == 0);
  CHECK(gfs_stat(gfs, "/c/names/a", &info) == -GFS_NOT_FOUND);
  CHECK(gfs_last_error()->code == GFS_NOT_FOUND && gfs_last_error()->outcome == GFS_DID_NOT_HAPPEN);
  CHECK(strcmp(gfs_last_error()->name, "not_found") == 0 && strstr(gfs_last_error()->text, "/c/names/a"));
  CHECK(gfs_remove(gfs, "/c/names") == -GFS_NOT_EMPTY);
  CHECK(gfs_remove(gfs, "/c/names/b") == 0);
  CHECK(gfs_remove_tree(gfs, "/c/names") == 0);
  CHECK(gfs_stat(gfs, NULL, &info) == -GFS_INVALID_ARGUMENT);
}

static void bytes(gfs_client *gfs) {
  const size_t size = 5 << 20;
  char *big = malloc(size), *back = malloc(size + 10);
  for (size_t i = 0; i < size; ++i) big[i] = (char)(i * 31 >> 3);
  CHECK(gfs_put(gfs, "/c/big", big, size) == 0);
  CHECK(gfs_read(gfs, "/c/big", 0, back, size + 10) == (int64_t)size && memcmp(big, back, size) == 0);
  CHECK(gfs_read(gfs, "/c/big", size, back, 1) == 0);
  CHECK(gfs_write(gfs, "/c/big", 3, "xyz", 3) == 3);
  CHECK(gfs_read(gfs, "/c/big", 2, back, 5) == 5 && memcmp(back + 1, "xyz", 3) == 0 && back[0] == big[2]);
  CHECK(gfs_truncate(gfs, "/c/big", 4) == 0 && gfs_read(gfs, "/c/big", 0, back, 10) == 4);
  CHECK(gfs_write(gfs, "/c/new", 2, "z", 1) == 1 && gfs_read(gfs, "/c/new", 0, back, 9) == 3 && back[0] == 0);
  CHECK(gfs_file_open(gfs, "/c/none", GFS_READ) == NULL && gfs_last_error()->code == GFS_NOT_FOUND);
  gfs_file *file = gfs_file_open(gfs, "/c/handle", GFS_CREATE_NEW);
  CHECK(file && gfs_file_write(file, 0, big, size) == (int64_t)size && gfs_file_size(file) == (int64_t)size);
  CHECK(gfs_file_sync(file) == 0 && gfs_file_read(file, 1, back, 100) == 100 && memcmp(big + 1, back, 100) == 0);
  CHECK(gfs_file_close(file) == 0);
  file = gfs_file_open(gfs, "/c/handle", GFS_REPLACE); /* nobody sees it before it is closed */
  CHECK(file && gfs_file_write(file, 0, big, size) == (int64_t)size && gfs_file_write(file, 1, "xyz", 3) == 3);
  CHECK(gfs_file_read(file, 0, back, 5) == 5 && back[0] == big[0] && memcmp(back + 1, "xyz", 3) == 0);
  CHECK(gfs_read(gfs, "/c/handle", 0, back, 5) == 5 && memcmp(big, back, 5) == 0);
  CHECK(gfs_file_close(file) == 0 && gfs_read(gfs, "/c/handle", 1, back, 3) == 3 && memcmp(back, "xyz", 3) == 0);
  file = gfs_file_open(gfs, "/c/handle", GFS_REPLACE);
  CHECK(file && gfs_file_write(file, 0, "new", 3) == 3 && gfs_file_drop(file) == 0);
  CHECK(gfs_read(gfs, "/c/handle", 0, back, size + 1) == (int64_t)size && memcmp(back + 1, "xyz", 3) == 0);
  file = gfs_file_open(gfs, "/c/handle", GFS_REPLACE); /* the same if a write has failed */
  CHECK(file && gfs_file_write(file, 0, "new", 3) == 3 && gfs_file_write(file, (uint64_t)1 << 62, "x", 1) < 0);
  CHECK(gfs_file_size(file) == 3 && gfs_file_close(file) < 0);
  CHECK(gfs_read(gfs, "/c/handle", 0, back, size + 1) == (int64_t)size && memcmp(back + 1, "xyz", 3) == 0);
  CHECK(gfs_file_open(gfs, "/c", GFS_REPLACE) == NULL && gfs_last_error()->code == GFS_IS_A_DIRECTORY);
  free(big);
  free(back);
}

/* A path refers to the current file, even if another client renamed the previous file. */
static void moved(gfs_client *gfs, gfs_client *other) {
  gfs_info info;
  CHECK(gfs_append(gfs, "/c/moved", "first", 5) == 0 && gfs_append(gfs, "/c/moved", "second", 6) > 0);
  CHECK(gfs_rename(other, "/c/moved", "/c/moved.1") == 0 && gfs_append(gfs, "/c/moved", "third", 5) == 0);
  CHECK(gfs_append(gfs, "/c/moved.1", "fourth", 6) > 0 && gfs_remove(other, "/c/moved") == 0);
  CHECK(gfs_append(gfs, "/c/moved", "fifth", 5) == 0 && gfs_put(other, "/c/moved", "text", 4) == 0);
  CHECK(gfs_append(gfs, "/c/moved", "sixth", 5) == 4);
  CHECK(gfs_remove(other, "/c/moved") == 0 && gfs_mkdir(other, "/c/moved") == 0);
  CHECK(gfs_append(gfs, "/c/moved", "x", 1) == -GFS_IS_A_DIRECTORY);
  CHECK(gfs_stat(gfs, "/c/moved", &info) == 0 && info.type == GFS_DIRECTORY);
}

static void *appends(void *gfs) {
  for (int i = 0; i < 100; ++i) CHECK(gfs_append(gfs, "/c/log", "from a thread", 13) >= 0);
  return NULL;
}

/* While another client renames the file again and again, each record is in one of the files, once. */
static void rotated(gfs_client *gfs, gfs_client *other) {
  char path[40] = "/c/log";
  pthread_t threads[4];
  int64_t size = 0;
  gfs_info info;
  for (int i = 0; i < 4; ++i) pthread_create(&threads[i], NULL, appends, gfs);
  for (int i = 0; i < 20; ++i) {
    usleep(10000);
    sprintf(path, "/c/log.%d", i);
    const int moved = gfs_rename(other, "/c/log", path);
    CHECK(moved == 0 || moved == -GFS_NOT_FOUND);
  }
  for (int i = 0; i < 4; ++i) pthread_join(threads[i], NULL);
  for (int i = -1; i < 20; ++i) {
    if (i >= 0) sprintf(path, "/c/log.%d", i);
    if (gfs_stat(gfs, i < 0 ? "/c/log" : path, &info) == 0) size += (int64_t)info.size;
  }
  CHECK(gfs_append(gfs, "/c/one", "from a thread", 13) == 0);
  CHECK(size == 400 * gfs_append(gfs, "/c/one", "from a thread", 13));
  (void)gfs_remove(other, "/c/log");
}

static void *wait_long(void *stream) {
  gfs_message message;
  CHECK(gfs_next(stream, &message, -1) == 0);
  return NULL;
}

/* Jobs that a worker has prefetched but not started go to other workers. */
static void workers(gfs_client *gfs) {
  gfs_message one, other, got;
  for (int i = 0; i < 3; ++i) CHECK(gfs_append(gfs, "/c/jobs", "job", 3) >= 0);
  gfs_stream *first = gfs_consume(gfs, "/c/jobs", "g"), *second = gfs_consume(gfs, "/c/jobs", "g");
  CHECK(gfs_next(first, &one, 10000) == 1 && one.tries == 1 && gfs_next(second, &other, 10000) == 1);
  CHECK(other.tries == 1 && other.offset != one.offset);
  CHECK(gfs_done(second, &one) == -GFS_NOT_FOUND && gfs_done(second, &other) == 0);
  CHECK(gfs_next(second, &got, 10000) == 1 && got.tries == 1 && gfs_done(second, &got) == 0);
  gfs_close(first); /* somebody had begun this one */
  CHECK(gfs_next(second, &got, 10000) == 1 && got.offset == one.offset && got.tries == 2 && gfs_done(second, &got) == 0);

  /* A polling consumer still gets the record if it reads late. */
  struct pollfd ready = {gfs_fd(second), POLLIN, 0};
  CHECK(gfs_next(second, &got, 0) == 0 && gfs_append(gfs, "/c/jobs", "job", 3) > 0 && poll(&ready, 1, 10000) == 1);
  sleep(3);
  int found = 0;
  while (found == 0 && poll(&ready, 1, 10000) == 1) found = gfs_next(second, &got, 0);
  CHECK(found == 1 && gfs_done(second, &got) == 0);

  pthread_t thread;
  pthread_create(&thread, NULL, wait_long, second);
  usleep(100000);
  gfs_wake(second);
  pthread_join(thread, NULL);
  gfs_close(second);
}

static gfs_stream *stopped_by_signal;
static void on_signal(int number) {
  (void)number;
  gfs_stop(stopped_by_signal); /* NOLINT(bugprone-signal-handler): gfs.h promises that it is async-signal-safe */
}

/* A stopped worker gets no more jobs, but can finish the job that it has. */
static void stopping(gfs_client *gfs) {
  gfs_message job, got;
  CHECK(gfs_append(gfs, "/c/stop", "running", 7) == 0);
  gfs_stream *first = stopped_by_signal = gfs_consume(gfs, "/c/stop", "g"), *second = gfs_consume(gfs, "/c/stop", "g");
  CHECK(gfs_next(first, &job, 10000) == 1);
  signal(SIGALRM, on_signal);
  ualarm(50000, 0);
  CHECK(gfs_next(first, &got, 10000) == 1 && got.what == GFS_END);
  CHECK(gfs_append(gfs, "/c/stop", "later", 5) > 0 && gfs_next(first, &got, -1) == 1 && got.what == GFS_END);
  CHECK(gfs_next(second, &got, 10000) == 1 && got.size == 5 && got.tries == 1 && gfs_done(second, &got) == 0);
  CHECK(gfs_done(first, &job) == 0);
  gfs_close(first);
  CHECK(gfs_next(second, &got, 100) == 0);
  gfs_close(second);
}

/* A child that uses and closes the inherited handles does not affect its parent. */
static void forked(gfs_client *gfs, const char *masters) {
  gfs_message message;
  gfs_result result;
  gfs_stream *events = gfs_watch(gfs, "/c/forked", NULL);
  gfs_calls *calls = gfs_calls_open();
  gfs_call call = {.on = gfs, .what = GFS_CALL_STAT, .path = "/c"};
  struct pollfd ready = {gfs_calls_fd(calls), POLLIN, 0};
  CHECK(events && gfs_calls_start(calls, &call) == 0 && poll(&ready, 1, 10000) == 1);
  const pid_t child = fork();
  if (child == 0) {
    gfs_info info;
    CHECK(gfs_stat(gfs, "/c", &info) == -GFS_REFUSED && gfs_next(events, &message, 0) == -GFS_REFUSED);
    gfs_client *own = call.on = gfs_connect(masters, NULL);
    CHECK(own && gfs_stat(own, "/c", &info) == 0);
    CHECK(gfs_calls_next(calls, &result) == -GFS_REFUSED && gfs_calls_start(calls, &call) == -GFS_REFUSED);
    gfs_wake(events);
    gfs_stop(events);
    gfs_close(events);
    gfs_calls_close(calls);
    gfs_disconnect(gfs);
    gfs_disconnect(own);
    _exit(0);
  }
  int status = 0;
  CHECK(waitpid(child, &status, 0) == child && status == 0);
  CHECK(poll(&ready, 1, 0) == 1 && gfs_calls_next(calls, &result) == 1);
  CHECK(gfs_mkdir(gfs, "/c/forked") == 0 && gfs_next(events, &message, 10000) == 1 && message.what == GFS_EVENT);
  gfs_calls_close(calls);
  gfs_close(events);
}

static void streams(gfs_client *gfs) {
  gfs_message message;
  gfs_stream *events = gfs_watch(gfs, "/c", NULL);
  CHECK(events && gfs_next(events, &message, 0) == 0);
  pthread_t threads[4];
  for (int i = 0; i < 4; ++i) pthread_create(&threads[i], NULL, appends, gfs);
  for (int i = 0; i < 4; ++i) pthread_join(threads[i], NULL);
  CHECK(gfs_next(events, &message, 10000) == 1 && message.what == GFS_EVENT && strcmp(message.kind, "file.created") == 0);
  CHECK(strcmp(message.path, "/c/log") == 0 && memchr(message.data, '{', message.size) == message.data);

  gfs_stream *log = gfs_follow(gfs, "/c/log", 0);
  struct pollfd ready = {gfs_fd(log), POLLIN, 0};
  CHECK(poll(&ready, 1, 10000) == 1);
  for (int i = 0; i < 400; ++i)
    CHECK(gfs_next(log, &message, 10000) == 1 && message.size == 13 && memcmp(message.data, "from a thread", 13) == 0);
  CHECK(gfs_next(log, &message, 50) == 0 && poll(&ready, 1, 0) == 0);
  CHECK(gfs_append(gfs, "/c/log", "one more", 8) > 0 && gfs_next(log, &message, -1) == 1 && message.size == 8);

  gfs_stream *queue = gfs_consume(gfs, "/c/log", "workers");
  CHECK(gfs_next(queue, &message, 10000) == 1 && message.tries == 1 && message.offset == 0);
  CHECK(gfs_again(queue, &message) == 0 && gfs_done(queue, &message) == -GFS_NOT_FOUND);
  int done = 0;
  for (uint32_t most = 1; done < 401; ++done) {
    CHECK(gfs_next(queue, &message, 10000) == 1 && gfs_done(queue, &message) == 0);
    if (message.tries > most) most = message.tries;
  }
  CHECK(gfs_next(queue, &message, 100) == 0);
  CHECK(gfs_flush(queue) == 0);
  gfs_close(queue);
  CHECK(gfs_consume(gfs, "/c/none", "workers") == NULL && gfs_last_error()->code == GFS_NOT_FOUND);

  CHECK(gfs_remove(gfs, "/c/log") == 0 && gfs_next(log, &message, 10000) == 1 && message.what == GFS_REMOVED);
  for (int i = 0; i < 3; ++i) CHECK(gfs_next(log, &message, -1) == -GFS_NOT_FOUND);
  gfs_disconnect(gfs); /* before its streams */
  gfs_close(log);
  gfs_close(events);
}

/* Starts the call, and waits for its result. */
static gfs_result result_of(gfs_calls *calls, gfs_call call) {
  gfs_result result;
  struct pollfd ready = {gfs_calls_fd(calls), POLLIN, 0};
  CHECK(gfs_calls_start(calls, &call) == 0 && poll(&ready, 1, 20000) == 1 && gfs_calls_next(calls, &result) == 1);
  CHECK(result.id == call.id && poll(&ready, 1, 0) == 0);
  return result;
}

static void *next_result(void *calls) {
  gfs_result got;
  struct pollfd ready = {gfs_calls_fd(calls), POLLIN, 0};
  CHECK(poll(&ready, 1, 20000) == 1 && gfs_calls_next(calls, &got) == 1 && got.entries_count == 1);
  return NULL;
}

static void without_waiting(gfs_client *gfs) {
  gfs_calls *calls = gfs_calls_open();
  gfs_result got;
  CHECK(calls && gfs_calls_next(calls, &got) == 0);
  got = result_of(calls, (gfs_call){.id = 7, .on = gfs, .what = GFS_CALL_STAT, .path = "/c/none"});
  CHECK(got.value == -GFS_NOT_FOUND && gfs_last_error()->code == GFS_NOT_FOUND && gfs_last_error()->reasons_count == 1);
  got = result_of(calls, (gfs_call){.on = gfs, .what = GFS_CALL_PUT, .path = "/c/later/a", .from = "abc", .size = 3});
  CHECK(got.value == -GFS_NOT_FOUND);
  CHECK(result_of(calls, (gfs_call){.on = gfs, .what = GFS_CALL_MKDIR, .path = "/c/later"}).value == 0);
  got = result_of(calls, (gfs_call){.on = gfs, .what = GFS_CALL_PUT, .path = "/c/later/a", .from = "abc", .size = 3});
  CHECK(got.value == 0);
  got = result_of(calls, (gfs_call){.on = gfs, .what = GFS_CALL_LIST, .path = "/c/later"});
  gfs_call other = {.on = gfs, .what = GFS_CALL_STAT, .path = "/c"};
  pthread_t thread; /* its result is its own */
  CHECK(gfs_calls_start(calls, &other) == 0 && pthread_create(&thread, NULL, next_result, calls) == 0);
  pthread_join(thread, NULL);
  CHECK(got.entries_count == 1 && strcmp(got.entries[0].name, "a") == 0 && got.entries[0].info.size == 3);
  got = result_of(calls, (gfs_call){.on = gfs, .what = GFS_CALL_READ, .path = "/c/later/a", .offset = 1, .size = 9});
  CHECK(got.value == 2 && memcmp(got.data, "bc", 2) == 0);

  got = result_of(calls, (gfs_call){.on = gfs, .what = GFS_CALL_FILE_OPEN, .path = "/c/later/b", .how = GFS_REPLACE});
  gfs_file *file = got.opened;
  CHECK(file && result_of(calls, (gfs_call){.on = file, .what = GFS_CALL_FILE_WRITE, .from = "xy", .size = 2}).value == 2);
  CHECK(result_of(calls, (gfs_call){.on = file, .what = GFS_CALL_FILE_SIZE}).value == 2);
  CHECK(result_of(calls, (gfs_call){.on = file, .what = GFS_CALL_FILE_CLOSE}).value == 0);

  /* Writes that run at the same time. */
  enum { COUNT = 8, SIZE = 2 << 20 };
  char *bytes = malloc(SIZE);
  got = result_of(calls, (gfs_call){.on = gfs, .what = GFS_CALL_FILE_OPEN, .path = "/c/later/b", .how = GFS_REPLACE});
  file = got.opened;
  for (int i = 0; i < COUNT; ++i) {
    gfs_call one = {.on = file, .what = GFS_CALL_FILE_WRITE, .offset = (uint64_t)i * SIZE, .from = bytes, .size = SIZE};
    memset(bytes, 'a' + i, SIZE);
    CHECK(gfs_calls_start(calls, &one) == 0);
  }
  struct pollfd ready = {gfs_calls_fd(calls), POLLIN, 0};
  for (int i = 0; i < COUNT; ++i) {
    while (gfs_calls_next(calls, &got) == 0) CHECK(poll(&ready, 1, 20000) == 1);
    CHECK(got.value == SIZE);
  }
  CHECK(gfs_file_close(file) == 0);
  for (int i = 0; i < COUNT; ++i) {
    CHECK(gfs_read(gfs, "/c/later/b", (uint64_t)i * SIZE, bytes, SIZE) == SIZE);
    for (int at = 0; at < SIZE; ++at) CHECK(bytes[at] == 'a' + i);
  }
  free(bytes);

  /* In the order in which they were started. */
  const char text[] = "0123456789";
  int64_t before = -1;
  for (int i = 0; i < 500; ++i) {
    gfs_call one = {.id = i, .on = gfs, .what = GFS_CALL_APPEND, .path = "/c/later/log", .from = &text[i % 10], .size = 1};
    CHECK(gfs_calls_start(calls, &one) == 0);
  }
  for (int i = 0; i < 500; ++i) {
    while (gfs_calls_next(calls, &got) == 0) CHECK(poll(&ready, 1, 20000) == 1);
    CHECK(got.id == (uint64_t)i && got.value > before);
    before = got.value;
  }

  got = result_of(calls, (gfs_call){.on = gfs, .what = GFS_CALL_CONSUME, .path = "/c/later/log", .other = "g"});
  gfs_stream *queue = got.opened;
  gfs_message message;
  CHECK(queue && gfs_next(queue, &message, 10000) == 1 && message.size == 1 && *(const char *)message.data == '0');
  CHECK(result_of(calls, (gfs_call){.on = queue, .what = GFS_CALL_DONE, .offset = message.id}).value == 0);
  CHECK(result_of(calls, (gfs_call){.on = queue, .what = GFS_CALL_FLUSH}).value == 0);
  CHECK(result_of(calls, (gfs_call){.on = queue, .what = GFS_CALL_CLOSE}).value == 0);

  gfs_call wrong = {.on = gfs, .what = 999};
  CHECK(gfs_calls_start(calls, &wrong) == -GFS_INVALID_ARGUMENT);
  CHECK(result_of(calls, (gfs_call){.on = gfs, .what = GFS_CALL_REMOVE_TREE, .path = "/c/later"}).value == 0);
  gfs_call last = {.on = gfs, .what = GFS_CALL_STAT, .path = "/c"};
  CHECK(gfs_calls_start(calls, &last) == 0);
  gfs_calls_close(calls);
}

/* Running out of file descriptors at any point gives an error, and never aborts the process. */
static void few_descriptors(const char *masters) {
  for (int free = 0; free < 24; ++free) {
    const pid_t child = fork();
    if (child == 0) {
      const int first = dup(0);
      close(first);
      const struct rlimit few = {first + free, first + free};
      const gfs_options options = {.size = sizeof options, .timeout_ms = 500};
      CHECK(setrlimit(RLIMIT_NOFILE, &few) == 0);
      gfs_client *gfs = gfs_connect(masters, &options);
      CHECK(gfs || (gfs_last_error()->code == GFS_OVERLOADED && strstr(gfs_last_error()->text, "file descriptors")));
      CHECK(gfs ? free >= 10 : free < 20);
      if (gfs) gfs_stat(gfs, "/", NULL);
      gfs_disconnect(gfs);
      _exit(0);
    }
    int status = 0;
    CHECK(waitpid(child, &status, 0) == child && status == 0);
  }
}

int main(int argc, char **argv) {
  CHECK(argc == 2 && strlen(gfs_version()) > 0 && gfs_last_error()->code == GFS_OK);
  unsetenv("GFS_MASTER");
  CHECK(gfs_connect(NULL, NULL) == NULL && gfs_last_error()->code == GFS_INVALID_ARGUMENT);
  few_descriptors(argv[1]);
  gfs_options options = {0};
  CHECK(gfs_connect("tcp://127.0.0.1:1", &options) == NULL);
  options.size = sizeof options;
  options.timeout_ms = 20000;
  gfs_client *gfs = gfs_connect(argv[1], &options);
  CHECK(gfs);
  names(gfs);
  bytes(gfs);
  char cut[7];
  CHECK(gfs_metrics(gfs, NULL, 0) > 1000 && gfs_metrics(gfs, cut, sizeof cut) > 1000 && strcmp(cut, "# HELP") == 0);

  forked(gfs, argv[1]);

  gfs_client *other = gfs_connect(argv[1], NULL);
  moved(gfs, other);
  rotated(gfs, other);
  gfs_disconnect(other);
  workers(gfs);
  stopping(gfs);
  without_waiting(gfs);
  streams(gfs);

  options.timeout_ms = 500;
  gfs_client *nobody = gfs_connect("tcp://127.0.0.1:1", &options);
  CHECK(gfs_append(nobody, "/x", "x", 1) == -GFS_UNREACHABLE && gfs_last_error()->reasons_count > 0);
  gfs_disconnect(nobody);
  puts("all calls are right");
  return 0;
}
