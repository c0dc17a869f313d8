// Resets what the Swift tests inherit from whatever started them. Tests/Harness/inherited.py does the same for Python.

#define _GNU_SOURCE
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static bool starts(const char *text, const char *start) { return strncmp(text, start, strlen(start)) == 0; }

/// Whether a `NAME=value` configures jobboard or what it prints.
static bool is_foreign(const char *entry) {
    if (starts(entry, "JOBBOARD_")) return !starts(entry, "JOBBOARD_ALL_TESTS=");
    return starts(entry, "TRACEPARENT=") || starts(entry, "NOTIFY_SOCKET=") || starts(entry, "COLUMNS=");
}

/// Runs before `main`, since the environment can't be changed safely once there are threads.
__attribute__((constructor)) static void start_clean(void) {
    char **kept = environ;
    for (char **entry = environ; *entry != NULL; entry++) {
        if (!is_foreign(*entry)) *kept++ = *entry;
    }
    *kept = NULL;
    setenv("TZ", "UTC", 1);
    setenv("LC_ALL", "C.UTF-8", 1);

    umask(022);
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < 1024) {
        limit.rlim_cur = limit.rlim_max < 1024 ? limit.rlim_max : 1024;
        setrlimit(RLIMIT_NOFILE, &limit);
    }

    // While it is ignored, exit codes are lost. `Spawn` resets the other signals for each process that it starts.
    signal(SIGCHLD, SIG_DFL);
}
