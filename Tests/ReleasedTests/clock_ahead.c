// Preloaded by record_stored.py, to put the wall clock AHEAD seconds forward. Under libfaketime, Swift's timers don't fire.
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = (int)syscall(SYS_clock_gettime, clock, time);
    if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += AHEAD;
    return result;
}
