#define _GNU_SOURCE
#include "crash.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

static const int signals[] = {SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV};
static struct sigaction earlier[64];

/* Makes only system calls. When it returns, the instruction that trapped runs again, now under the earlier signal action. */
static void handle(int number, siginfo_t *info, void *context) {
    (void)context;
    static const char text[] = "jobboard: fatal: this process crashed; the lines around this one say more\n";
    /* Don't close the sockets: other threads still run, and would report errors or write to a new file with the same number. */
    struct rlimit limit;
    int most = getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < 1 << 20 ? (int)limit.rlim_cur : 1 << 20;
    for (int file = 3; file < most; file++) {
        /* The program that prints the backtrace must not inherit a port: it can outlive this process. */
        if (fcntl(file, F_SETFD, FD_CLOEXEC) == 0) shutdown(file, SHUT_RDWR);
    }
    ssize_t written = write(2, text, sizeof text - 1);
    (void)written;
    sigaction(number, &earlier[number], NULL);
    /* If another process or abort() sent the signal, no instruction traps again. */
    if (info->si_code <= 0) raise(number);
}

void jobboard_close_sockets_on_crash(void) {
    struct sigaction action;
    memset(&action, 0, sizeof action);
    action.sa_sigaction = handle;
    action.sa_flags = SA_NODEFER | SA_ONSTACK | SA_SIGINFO;
    for (size_t place = 0; place < sizeof signals / sizeof *signals; place++)
        sigaction(signals[place], &action, &earlier[signals[place]]);
}
