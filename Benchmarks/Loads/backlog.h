/* What the load programs for a backlog share. They are run twice, and the servers are killed and started in between.
 *   post: posts JOBS jobs in batches, each acknowledged, with BATCHES batches in flight
 *   drain: claims and consumes batches, and fails unless each job comes back once, with the details that it had
 * usage: PROGRAM ADDRESS post|drain JOBS
 * Prints when the first job came back and when the work ended, in seconds of CLOCK_MONOTONIC. All of this is thread-safe. */
#ifndef BACKLOG_H
#define BACKLOG_H
#include "bench.h"
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>

#define BATCHES 4
#define BATCH (B_TEXT_BYTES <= 10000 ? 100 : 1000000 / B_TEXT_BYTES)
#define STALL_SECONDS 180
/* A job's text begins with its number, and all else in the job follows from that. */
#define TEXT_OFFSET 9
#define DIGITS 10

static int posting;
static long jobs;
static atomic_long taken, finished, retries;
static atomic_char *came_back;
static _Atomic uint64_t first_job;

__attribute__((noreturn, format(printf, 1, 2))) static void give_up(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    vdprintf(2, format, arguments);
    dprintf(2, " (%ld of %ld jobs %s)\n", finished, jobs, posting ? "were posted" : "came back");
    _exit(1);
}
static void stalled(int number) { (void)number; give_up("nothing was acknowledged for %d s", STALL_SECONDS); }

static void backlog_begin(int ac, char **av) {
    if (ac != 4 || (!(posting = !strcmp(av[2], "post")) && strcmp(av[2], "drain")) || (jobs = atol(av[3])) < 1) {
        fprintf(stderr, "usage: %s ADDRESS post|drain JOBS\n", av[0]);
        exit(2);
    }
    came_back = calloc((size_t)jobs, 1);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGALRM, stalled);
    alarm(STALL_SECONDS);
}
/* The size of the next batch to post, and its first number; 0 after the last. */
static int take_batch(long *first) {
    long left = jobs - (*first = atomic_fetch_add(&taken, BATCH));
    return left < 0 ? 0 : left < BATCH ? (int)left : BATCH;
}
static void backlog_details(char out[B_TEXT_BYTES + 1], long number) {
    b_write_details(out, (uint64_t)number);
    for (int i = DIGITS; i--; number /= 10) out[TEXT_OFFSET + i] = (char)('0' + number % 10);
}
static void backlog_uuid(char out[37], long number) { b_write_uuid(out, ~(uint64_t)number); }
static inline int backlog_job(char out[B_JOB_BYTES], long number) {
    char uuid[37], details[B_TEXT_BYTES + 1];
    backlog_uuid(uuid, number);
    backlog_details(details, number);
    return snprintf(out, B_JOB_BYTES, B_JOB, uuid, details);
}
/* Checks a claimed job: any JSON that has its details, with or without a space after the colon. */
static void received(const char *json, size_t size) {
    const size_t length = B_TEXT_BYTES - TEXT_OFFSET - 1;
    const char *end = json + size, *at = memmem(json, size, "\"text\":", 7);
    if (at) at = memchr(at + 7, '"', (size_t)(end - at - 7));
    if (!at || (size_t)(end - ++at) < length) give_up("a job came back with details that are cut off");
    char digits[DIGITS + 1] = "", details[B_TEXT_BYTES + 1];
    long number = atol(memcpy(digits, at, DIGITS));
    if (number < 0 || number >= jobs) give_up("a job came back that was not posted");
    backlog_details(details, number);
    if (memcmp(at, details + TEXT_OFFSET, length)) give_up("job %ld came back with other details", number);
    if (atomic_exchange(&came_back[number], 1)) give_up("job %ld came back twice", number);
}
static void claim_acknowledged(void) {
    if (!first_job) atomic_compare_exchange_strong(&first_job, &(uint64_t){ 0 }, now_ns());
}
/* This many posts or consumes are acknowledged. */
static void acknowledged(long count) {
    finished += count;
    alarm(STALL_SECONDS);
}
static inline void in_threads(void *(*work)(void *)) {
    pthread_t threads[BATCHES];
    for (int i = 0; i < BATCHES; i++) if (pthread_create(&threads[i], 0, work, 0)) give_up("can't start a thread");
    for (int i = 0; i < BATCHES; i++) pthread_join(threads[i], 0);
}
static int backlog_end(void) {
    if (finished != jobs) give_up("jobs are missing");
    printf("first_job=%.6f end=%.6f retries=%ld\n", (double)first_job / 1e9, (double)now_ns() / 1e9, retries);
    return 0;
}
#endif
