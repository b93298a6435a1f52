/*
 * Loaded into a member with LD_PRELOAD. It sees what Node.js and LevelDB do with the files below QUORATE_DISK_ROOT.
 *
 * - It notes in QUORATE_DISK_JOURNAL what a power failure could undo: bytes that were written over others, and names that
 *   were created, changed or removed. power-loss.ts reads the notes after the member was killed, and undoes some of it.
 *   Appended bytes need no note: they lie after the size that the last sync has seen.
 * - The first byte of QUORATE_DISK_CONTROL says what fails with EIO: writes ('w'), syncs ('s'), both ('b') or nothing. With 'l',
 *   syncs are late. While its second byte is '1', no sync returns.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

/* `payload` bytes follow each note. power-loss.ts knows the kinds. */
struct note {
  uint32_t kind, payload;
  uint64_t inode, first, second;
};

enum {
  FILES = 1 << 16,
  /* The last removed files are kept as hard links, to undo their removal. Large ones are not: a full disk needs the space. */
  KEPT_FILES = 16,
  KEPT_BYTES = 1 << 20,
  LATE_MICROSECONDS = 1200000,
  STALL_POLL_MICROSECONDS = 10000,
};

static atomic_uchar tracked[FILES];
static atomic_uint removals;
static int journal = -1;
static const char *root;
static const volatile char *control;

/* Declares `real`, the function that this library hides. */
#define REAL(name) __typeof__(&name) real = (__typeof__(&name))dlsym(RTLD_NEXT, #name)

__attribute__((constructor)) static void begin(void) {
  const char *control_path = getenv("QUORATE_DISK_CONTROL");
  const char *journal_path = getenv("QUORATE_DISK_JOURNAL");
  root = getenv("QUORATE_DISK_ROOT");
  if (root == NULL || control_path == NULL || journal_path == NULL) return;
  control = mmap(NULL, 2, PROT_READ, MAP_SHARED, open(control_path, O_RDONLY | O_CLOEXEC), 0);
  int fd = open(journal_path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
  if (control == MAP_FAILED || fd < 0) abort();
  journal = fd;
}

static int is_inside(const char *path) {
  size_t length = journal < 0 ? 0 : strlen(root);
  return length > 0 && strncmp(path, root, length) == 0 && (path[length] == '/' || path[length] == 0);
}

static int is_tracked(int fd) {
  return fd >= 0 && fd < FILES && tracked[fd];
}

static void track(int fd, int inside) {
  if (fd >= 0 && fd < FILES) tracked[fd] = inside;
}

static int fails(int fd, char what) {
  if (!is_tracked(fd) || (*control != what && *control != 'b')) return 0;
  errno = EIO;
  return 1;
}

static void note(struct note head, const void *payload) {
  REAL(writev);
  int before = errno;
  struct iovec parts[] = {{&head, sizeof head}, {(void *)payload, head.payload}};
  if (real(journal, parts, 2) != (ssize_t)(sizeof head + head.payload)) abort();
  errno = before;
}

/* ---- Bytes ---- */

static void note_overwrite(int fd, off_t at, size_t length) {
  struct stat file;
  if (!is_tracked(fd) || fstat(fd, &file) != 0 || at < 0 || at >= file.st_size) return;
  if (length > (size_t)(file.st_size - at)) length = file.st_size - at;
  char *old = malloc(length);
  ssize_t got = pread(fd, old, length, at);
  if (got < 0) abort();
  /* Most of the Raft log is written over zeros, which need no copy. */
  int zeros = got == 0 || (old[0] == 0 && memcmp(old, old + 1, got - 1) == 0);
  note((struct note){'W', zeros ? 0 : got, file.st_ino, at, got}, old);
  free(old);
}

static size_t sum(const struct iovec *parts, int count) {
  size_t length = 0;
  for (int at = 0; at < count; at++) length += parts[at].iov_len;
  return length;
}

static off_t position(int fd) {
  return is_tracked(fd) && !(fcntl(fd, F_GETFL) & O_APPEND) ? lseek(fd, 0, SEEK_CUR) : -1;
}

ssize_t write(int fd, const void *bytes, size_t length) {
  REAL(write);
  if (fails(fd, 'w')) return -1;
  note_overwrite(fd, position(fd), length);
  return real(fd, bytes, length);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  REAL(writev);
  if (fails(fd, 'w')) return -1;
  note_overwrite(fd, position(fd), sum(parts, count));
  return real(fd, parts, count);
}

static void delay_sync(void) {
  if (*control == 'l') usleep(LATE_MICROSECONDS);
  while (control[1] == '1') usleep(STALL_POLL_MICROSECONDS);
}

/* With O_DSYNC, a write is also a sync, but only of its own bytes. */
static ssize_t end_write(int fd, off_t at, ssize_t written) {
  struct stat file;
  if (written <= 0 || !is_tracked(fd) || !(fcntl(fd, F_GETFL) & O_DSYNC)) return written;
  if (fails(fd, 's')) return -1;
  if (fstat(fd, &file) != 0) abort();
  delay_sync();
  note((struct note){'D', 0, file.st_ino, at, written}, NULL);
  return written;
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t at) {
  REAL(pwrite64);
  if (fails(fd, 'w')) return -1;
  note_overwrite(fd, at, length);
  return end_write(fd, at, real(fd, bytes, length, at));
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t at) {
  REAL(pwritev64);
  if (fails(fd, 'w')) return -1;
  note_overwrite(fd, at, sum(parts, count));
  return end_write(fd, at, real(fd, parts, count, at));
}

/* LevelDB only appends with these. */
#undef fwrite_unlocked
size_t fwrite_unlocked(const void *bytes, size_t size, size_t count, FILE *file) {
  REAL(fwrite_unlocked);
  return fails(fileno(file), 'w') ? 0 : real(bytes, size, count, file);
}

int fflush_unlocked(FILE *file) {
  REAL(fflush_unlocked);
  return file != NULL && fails(fileno(file), 'w') ? EOF : real(file);
}

/* A file that becomes shorter counts as durable at once. */
int ftruncate64(int fd, off64_t size) {
  REAL(ftruncate64);
  struct stat file;
  if (fails(fd, 'w')) return -1;
  int result = real(fd, size);
  if (result == 0 && is_tracked(fd) && fstat(fd, &file) == 0) note((struct note){'T', 0, file.st_ino, size, 0}, NULL);
  return result;
}

static int sync_with(int (*real)(int), int fd) {
  struct stat file, notes;
  if (!is_tracked(fd)) return real(fd);
  if (fails(fd, 's')) return -1;
  if (fstat(fd, &file) != 0 || fstat(journal, &notes) != 0) abort();
  delay_sync();
  int result = real(fd);
  /* What was noted while the sync went on may not be part of it. */
  if (result == 0) note((struct note){'S', 0, file.st_ino, file.st_size, notes.st_size}, NULL);
  return result;
}

int fsync(int fd) {
  REAL(fsync);
  return sync_with(real, fd);
}

int fdatasync(int fd) {
  REAL(fdatasync);
  return sync_with(real, fd);
}

/* ---- Names ---- */

static const char *name_of(const char *path) {
  return strrchr(path, '/') + 1;
}

static uint64_t parent_of(const char *path) {
  char above[PATH_MAX];
  struct stat found;
  snprintf(above, sizeof above, "%.*s", (int)(name_of(path) - path), path);
  return stat(above, &found) == 0 ? found.st_ino : 0;
}

static void note_created(const char *path) {
  struct stat found;
  if (stat(path, &found) != 0) return;
  note((struct note){'C', strlen(name_of(path)), found.st_ino, parent_of(path), 0}, name_of(path));
}

/* Keeps a file that loses its name. Returns the number of its hard link, or 0 if there is none. */
static unsigned keep(const char *path, struct stat *found) {
  REAL(unlink);
  char kept[PATH_MAX];
  int before = errno;
  if (!S_ISREG(found->st_mode) || found->st_size > KEPT_BYTES) return 0;
  unsigned number = removals++ % KEPT_FILES + 1;
  snprintf(kept, sizeof kept, "%s/.removed", root);
  ((__typeof__(&mkdir))dlsym(RTLD_NEXT, "mkdir"))(kept, 0700);
  snprintf(kept, sizeof kept, "%s/.removed/%u", root, number);
  real(kept);
  if (link(path, kept) != 0) number = 0;
  errno = before;
  return number;
}

int rename(const char *from, const char *to) {
  REAL(rename);
  struct stat replaced = {0};
  char names[2 * NAME_MAX + 2];
  if (!is_inside(to)) return real(from, to);
  int replaces = stat(to, &replaced) == 0;
  unsigned number = replaces ? keep(to, &replaced) : 0;
  int result = real(from, to);
  if (result != 0) return result;
  int length = snprintf(names, sizeof names, "%s/%s", name_of(from), name_of(to));
  uint64_t parent = parent_of(to);
  /* 'B': all changes of names in this directory up to here are durable, because this one cannot be undone. */
  if (parent != parent_of(from) || (replaces && number == 0)) note((struct note){'B', 0, 0, parent, 0}, NULL);
  else note((struct note){'R', length, replaced.st_ino, parent, number}, names);
  return 0;
}

int unlink(const char *path) {
  REAL(unlink);
  struct stat found;
  if (!is_inside(path) || stat(path, &found) != 0) return real(path);
  unsigned number = keep(path, &found);
  int result = real(path);
  if (result != 0) return result;
  if (number == 0) note((struct note){'B', 0, 0, parent_of(path), 0}, NULL);
  else note((struct note){'U', strlen(name_of(path)), found.st_ino, parent_of(path), number}, name_of(path));
  return 0;
}

int rmdir(const char *path) {
  REAL(rmdir);
  int result = real(path);
  if (result == 0 && is_inside(path)) note((struct note){'B', 0, 0, parent_of(path), 0}, NULL);
  return result;
}

/* rmSync of Node.js 24 calls these two. In the C library, they would pass by the functions above. */
int remove(const char *path) {
  return unlink(path) == 0 ? 0 : errno == EISDIR ? rmdir(path) : -1;
}

int unlinkat(int directory, const char *name, int flags) {
  REAL(unlinkat);
  struct stat parent;
  if (directory == AT_FDCWD) return flags & AT_REMOVEDIR ? rmdir(name) : unlink(name);
  int result = real(directory, name, flags);
  if (result == 0 && journal >= 0 && fstat(directory, &parent) == 0) note((struct note){'B', 0, 0, parent.st_ino, 0}, NULL);
  return result;
}

int mkdir(const char *path, mode_t mode) {
  REAL(mkdir);
  int result = real(path, mode);
  if (result == 0 && is_inside(path)) note_created(path);
  return result;
}

/* ---- Open files ---- */

static void note_opened(const char *path, int fd, int existed, int emptied) {
  struct stat found;
  track(fd, 1);
  if (!existed) note_created(path);
  else if (emptied && fstat(fd, &found) == 0) note((struct note){'T', 0, found.st_ino, 0, 0}, NULL);
}

int open64(const char *path, int flags, ...) {
  REAL(open64);
  va_list more;
  va_start(more, flags);
  mode_t mode = flags & O_CREAT ? va_arg(more, mode_t) : 0;
  va_end(more);
  if (!is_inside(path)) {
    int fd = real(path, flags, mode);
    track(fd, 0);
    return fd;
  }
  /* note_overwrite has to read. */
  if ((flags & O_ACCMODE) == O_WRONLY) flags = (flags & ~O_ACCMODE) | O_RDWR;
  int existed = access(path, F_OK) == 0;
  int fd = real(path, flags, mode);
  if (fd >= 0) note_opened(path, fd, existed, flags & O_TRUNC);
  return fd;
}

FILE *fopen64(const char *path, const char *mode) {
  REAL(fopen64);
  int existed = access(path, F_OK) == 0;
  FILE *file = real(path, mode);
  if (file != NULL && is_inside(path)) note_opened(path, fileno(file), existed, mode[0] == 'w');
  return file;
}

int close(int fd) {
  REAL(close);
  track(fd, 0);
  return real(fd);
}

int fclose(FILE *file) {
  REAL(fclose);
  track(fileno(file), 0);
  return real(file);
}
