// A library for LD_PRELOAD. Each sync first waits for as many milliseconds as the file $SLOW_SYNC has bytes.
// A sync that is waiting sees when the file shrinks. See SlowSyncs.java.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { POLL_MS = 50 };

static long now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static void stall(void) {
  const char *control = getenv("SLOW_SYNC");
  struct stat file;
  for (long begin = now_ms(); control && stat(control, &file) == 0;) {
    long left = begin + file.st_size - now_ms();
    if (left <= 0) return;
    usleep(1000 * (left < POLL_MS ? left : POLL_MS));
  }
}

int fsync(int fd) {
  stall();
  return syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  stall();
  return syscall(SYS_fdatasync, fd);
}
