// Preloaded into jobboard. Counts the calls that change files below FAULT_FOLDER; at call number FAULT_STEP, FAULT_KIND=kill kills
// the process, and FAULT_KIND=full makes this call and all later ones that need space fail.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static atomic_int steps;

static int fails(int file, int needs_space) {
    char link[32], path[4096] = {0};
    const char *folder = getenv("FAULT_FOLDER");
    if (file >= 0) {
        snprintf(link, sizeof link, "/proc/self/fd/%d", file);
        if (readlink(link, path, sizeof path - 1) < 0 || strncmp(path, folder, strlen(folder)) != 0) return 0;
    }
    if (++steps < atoi(getenv("FAULT_STEP"))) return 0;
    if (strcmp(getenv("FAULT_KIND"), "kill") == 0) raise(SIGKILL);
    errno = ENOSPC;
    return needs_space;
}

#define WRAP(type, name, parameters, arguments, file, needs_space)                                  \
    type name parameters {                                                                          \
        return fails(file, needs_space) ? -1 : ((type(*) parameters)dlsym(RTLD_NEXT, #name))arguments; \
    }

WRAP(ssize_t, write, (int f, const void *b, size_t n), (f, b, n), f, 1)
WRAP(ssize_t, pwrite, (int f, const void *b, size_t n, off_t o), (f, b, n, o), f, 1)
WRAP(int, fsync, (int f), (f), f, 1)
WRAP(int, fdatasync, (int f), (f), f, 1)
WRAP(int, rename, (const char *a, const char *b), (a, b), -1, 1)
WRAP(int, renameat, (int f, const char *a, int g, const char *b), (f, a, g, b), f, 1)
WRAP(int, linkat, (int f, const char *a, int g, const char *b, int flags), (f, a, g, b, flags), -1, 1)
WRAP(int, unlinkat, (int f, const char *a, int flags), (f, a, flags), f, 0)
