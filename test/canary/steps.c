/*
 * A library for /etc/ld.so.preload on a test host. Before a program uses a path that contains "zookeeper", it sends the call
 * to the socket of steps.ts, and waits until the test closes the connection. Node and the tools of the scripts are treated
 * alike. A line has the fields UID VERB FOLLOWS BASE PATH, where BASE is the open directory of a relative PATH.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static void send_step(const char *verb, int follows, const char *base, const char *path) {
  struct sockaddr_un address = {AF_UNIX, "/run/canary.sock"};
  char line[2 * PATH_MAX + 64];
  snprintf(line, sizeof line, "%d\t%s\t%d\t%s\t%s\n", geteuid(), verb, follows, base, path);
  int test = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (connect(test, (struct sockaddr *)&address, sizeof address) == 0 && send(test, line, strlen(line), MSG_NOSIGNAL) > 0) {
    while (read(test, line, 1) < 0 && errno == EINTR) continue;
  }
  close(test);
}

static void step(const char *verb, int follows, int directory, const char *path) {
  if (getenv("CANARY_UNWATCHED") || strcmp(program_invocation_short_name, "java") == 0) return;
  int saved = errno, length = 0;
  char handle[64] = "", base[PATH_MAX] = "";
  if (path == NULL) path = "";
  sscanf(path, "/proc/%*[a-z0-9]/fd/%*d%n", &length);
  if (length > 0) {
    snprintf(handle, sizeof handle, "%.*s", length, path);
    path += length + (path[length] == '/');
  } else if (*path != '/') {
    snprintf(handle, sizeof handle, directory == AT_FDCWD ? "/proc/self/cwd" : "/proc/self/fd/%d", directory);
  }
  if (*handle && readlink(handle, base, sizeof base - 1) < 0) *base = 0;
  if (strstr(base, "zookeeper") || strstr(path, "zookeeper")) send_step(verb, follows, base, path);
  errno = saved;
}

static void open_step(int directory, const char *path, int flags) {
  int writes = flags & (O_WRONLY | O_RDWR | O_CREAT | O_TRUNC);
  if (writes || geteuid() == 0) step(writes ? "write" : "enter", !(flags & (O_NOFOLLOW | O_EXCL)), directory, path);
}

#define WRAP(type, name, parameters, arguments, before) \
  type name parameters { \
    before; \
    return ((type(*) parameters)dlsym(RTLD_NEXT, #name))arguments; \
  }
#define MODE va_list rest; va_start(rest, f); int m = va_arg(rest, int); va_end(rest)
#define OPENS(bits) \
  WRAP(int, open##bits, (Path p, int f, ...), (p, f, m), MODE; open_step(CWD, p, f)) \
  WRAP(int, openat##bits, (int d, Path p, int f, ...), (d, p, f, m), MODE; open_step(d, p, f)) \
  WRAP(int, __open##bits##_2, (Path p, int f), (p, f), open_step(CWD, p, f)) \
  WRAP(int, __openat##bits##_2, (int d, Path p, int f), (d, p, f), open_step(d, p, f)) \
  WRAP(int, creat##bits, (Path p, mode_t m), (p, m), open_step(CWD, p, O_CREAT)) \
  WRAP(int, mkstemp##bits, (char *p), (p), step("write", 0, CWD, p)) \
  WRAP(int, mkostemp##bits, (char *p, int f), (p, f), step("write", 0, CWD, p)) \
  WRAP(int, truncate##bits, (Path p, off_t n), (p, n), step("write", 1, CWD, p)) \
  WRAP(FILE *, fopen##bits, (Path p, Path m), (p, m), open_step(CWD, p, strpbrk(m, "wa+") ? O_RDWR : 0))
#define CWD AT_FDCWD
#define FOLLOWS(flags) !(flags & AT_SYMLINK_NOFOLLOW)
#define RENAME(d, p, e, q) step("rename", 0, d, p); step("rename", 0, e, q)
typedef const char *Path;

OPENS()
OPENS(64)
WRAP(int, chdir, (Path p), (p), open_step(CWD, p, 0))
WRAP(int, mkdir, (Path p, mode_t m), (p, m), step("mkdir", 0, CWD, p))
WRAP(int, mkdirat, (int d, Path p, mode_t m), (d, p, m), step("mkdir", 0, d, p))
WRAP(char *, mkdtemp, (char *p), (p), step("mkdir", 0, CWD, p))
WRAP(int, rename, (Path p, Path q), (p, q), RENAME(CWD, p, CWD, q))
WRAP(int, renameat, (int d, Path p, int e, Path q), (d, p, e, q), RENAME(d, p, e, q))
WRAP(int, renameat2, (int d, Path p, int e, Path q, unsigned f), (d, p, e, q, f), RENAME(d, p, e, q))
WRAP(int, link, (Path p, Path q), (p, q), step("link", 0, CWD, q))
WRAP(int, linkat, (int d, Path p, int e, Path q, int f), (d, p, e, q, f), step("link", 0, e, q))
WRAP(int, symlink, (Path p, Path q), (p, q), step("link", 0, CWD, q))
WRAP(int, symlinkat, (Path p, int e, Path q), (p, e, q), step("link", 0, e, q))
WRAP(int, unlink, (Path p), (p), step("remove", 0, CWD, p))
WRAP(int, unlinkat, (int d, Path p, int f), (d, p, f), step("remove", 0, d, p))
WRAP(int, rmdir, (Path p), (p), step("remove", 0, CWD, p))
WRAP(int, chown, (Path p, uid_t u, gid_t g), (p, u, g), step("chown", 1, CWD, p))
WRAP(int, lchown, (Path p, uid_t u, gid_t g), (p, u, g), step("chown", 0, CWD, p))
WRAP(int, fchown, (int d, uid_t u, gid_t g), (d, u, g), step("chown", 0, d, ""))
WRAP(int, fchownat, (int d, Path p, uid_t u, gid_t g, int f), (d, p, u, g, f), step("chown", FOLLOWS(f), d, p))
WRAP(int, chmod, (Path p, mode_t m), (p, m), step("chmod", 1, CWD, p))
WRAP(int, fchmod, (int d, mode_t m), (d, m), step("chmod", 0, d, ""))
WRAP(int, fchmodat, (int d, Path p, mode_t m, int f), (d, p, m, f), step("chmod", FOLLOWS(f), d, p))
WRAP(int, utimensat, (int d, Path p, const struct timespec t[2], int f), (d, p, t, f), step("touch", FOLLOWS(f), d, p))
