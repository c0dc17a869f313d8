// Process creation that Swift can't express: between `vfork` and `execve` no code may allocate, lock or handle signals, and
// `posix_spawn` can't set `PR_SET_PDEATHSIG`.

#define _GNU_SOURCE
#include "CProcess.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#ifndef SYS_close_range
#define SYS_close_range 436
#endif
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif

extern char **environ;

/// Runs before `main`: opens /dev/null for each of the descriptors 0, 1 and 2 that is closed, in a mode in which using it fails.
/// Otherwise the first socket or file would get such a number, and log lines would be written into it.
__attribute__((constructor)) static void open_standard_streams(void) {
    for (int file = STDIN_FILENO; file <= STDERR_FILENO; file++) {
        if (fcntl(file, F_GETFD) >= 0 || errno != EBADF) continue;
        (void)open("/dev/null", file == STDIN_FILENO ? O_WRONLY : O_RDONLY);
    }
}

static void close_others(void) {
    if (syscall(SYS_close_range, 3u, ~0u, 0u) == 0) return;
    struct rlimit limit;
    int last = getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < 65536 ? (int)limit.rlim_cur : 65536;
    for (int file = 3; file < last; file++) close(file);
}

/// Runs in the new process. Returns only if a step fails, with the error number.
static int become(const struct jobboard_process *process, pid_t parent) {
    struct sigaction action = {0};
    for (int number = 1; number < NSIG; number++) {
        action.sa_handler = number == SIGHUP && process->ignores_hangup ? SIG_IGN : SIG_DFL;
        (void)sigaction(number, &action, NULL);
    }
    if (!process->stays_in_group && setpgid(0, 0) != 0) return errno;
    if (process->dies_with_thread) {
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) return errno;
        // The parent may have ended before prctl took effect.
        if (getppid() != parent) return ESRCH;
    }
    for (int number = 0; number < 3; number++) {
        int file = process->streams[number];
        if (file >= 0 && file != number && dup2(file, number) < 0) return errno;
    }
    close_others();
    sigset_t none;
    sigemptyset(&none);
    (void)pthread_sigmask(SIG_SETMASK, &none, NULL);
    execve(process->path, process->arguments, process->environment);
    return errno;
}

int jobboard_process_start(const struct jobboard_process *process, pid_t *pid) {
    // The new process shares the caller's memory until `execve`, so no signal handler may run in it.
    sigset_t all, before;
    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    const pid_t parent = getpid();
    volatile int failure = 0;
    const pid_t child = vfork();
    if (child == 0) {
        failure = become(process, parent);
        _exit(127);
    }
    const int code = child < 0 ? errno : failure;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (child > 0 && code != 0) {
        while (waitpid(child, NULL, 0) < 0 && errno == EINTR) {}
    }
    if (code == 0) *pid = child;
    return code;
}

int jobboard_process_descriptor(pid_t pid) {
    return (int)syscall(SYS_pidfd_open, pid, 0);
}

void jobboard_adopt_orphans(void) { (void)prctl(PR_SET_CHILD_SUBREAPER, 1); }

int jobboard_pipe(int ends[2]) {
    return pipe2(ends, O_CLOEXEC) == 0 ? 0 : errno;
}

int jobboard_memory_file(void) {
    return memfd_create("jobboard", MFD_CLOEXEC);
}

char **jobboard_environment(void) {
    return environ;
}

bool jobboard_is_privileged(void) { return getauxval(AT_SECURE) != 0; }
