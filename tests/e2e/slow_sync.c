/* A library for LD_PRELOAD that delays fsync() and fdatasync(). slow_sync.py builds and controls it.
 *
 * The file $GFS_E2E_SYNC_DELAY holds the delay in milliseconds. A waiting sync reads it again and again, so that a test
 * can release a disk that hangs. A negative delay makes the next sync of a file of that size fail, and lose a byte. */
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { kStepMs = 50 };

static long delay_ms(void) {
  const char* path = getenv("GFS_E2E_SYNC_DELAY");
  FILE* file = path ? fopen(path, "re") : NULL;
  long delay = 0;
  if (!file) return 0;
  if (fscanf(file, "%ld", &delay) != 1) delay = 0;
  fclose(file);
  return delay;
}

static int delayed(long call, int file) {
  static int has_failed;
  struct stat found;
  if (delay_ms() < 0 && fstat(file, &found) == 0 && found.st_size == -delay_ms() && !has_failed) {
    has_failed = pwrite(file, "", 1, found.st_size / 2) == 1;
    errno = EIO;
    return -1;
  }
  for (long waited = 0, left = 0; (left = delay_ms() - waited) > 0; waited += kStepMs)
    usleep((useconds_t)(left < kStepMs ? left : kStepMs) * 1000);
  return (int)syscall(call, file);
}

int fsync(int file) { return delayed(SYS_fsync, file); }
int fdatasync(int file) { return delayed(SYS_fdatasync, file); }
