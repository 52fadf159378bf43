/*
 * A preloaded library that delays fsync and fdatasync, or skips them and reports success.
 * Each call reads the file named by SYNCS_FILE, which holds a delay in milliseconds, or "never".
 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int sync_as_told(long call, int file) {
  char told[16] = "";
  const char *path = getenv("SYNCS_FILE");
  int teller = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  if (teller >= 0) {
    ssize_t length = read(teller, told, sizeof told - 1);
    told[length < 0 ? 0 : length] = 0;
    close(teller);
  }
  if (strncmp(told, "never", 5) == 0) {
    return 0;
  }
  long millis = atol(told);
  if (millis > 0) {
    struct timespec left = {millis / 1000, millis % 1000 * 1000000};
    while (nanosleep(&left, &left) != 0) {
    }
  }
  return (int) syscall(call, file);
}

int fsync(int file) {
  return sync_as_told(SYS_fsync, file);
}

int fdatasync(int file) {
  return sync_as_told(SYS_fdatasync, file);
}
