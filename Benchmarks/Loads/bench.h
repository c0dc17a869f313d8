/* Shared by the C load generators: clock, log-linear histogram, phases, output.
 * Single-threaded use only unless the caller locks. */
#ifndef BENCH_H
#define BENCH_H
#define _GNU_SOURCE
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static inline uint64_t now_ns(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000ull + (uint64_t)t.tv_nsec;
}

/* log-linear histogram of nanoseconds: 64 sub-buckets per power of two (<1.6% error) */
#define H_SUB 64
#define H_SUBBITS 6
#define H_N (64 * H_SUB)
typedef struct { uint64_t n, b[H_N]; } hist;

static inline int h_idx(uint64_t v) {
    if (v < H_SUB) return (int)v;
    int e = 63 - __builtin_clzll(v);              /* e >= 6 */
    int sub = (int)((v >> (e - H_SUBBITS)) & (H_SUB - 1));
    return (e - H_SUBBITS + 1) * H_SUB + sub;
}
static inline uint64_t h_val(int i) {
    if (i < H_SUB) return (uint64_t)i;
    int e = i / H_SUB + H_SUBBITS - 1, sub = i % H_SUB;
    return ((uint64_t)(H_SUB + sub)) << (e - H_SUBBITS);
}
static inline void h_add(hist *h, uint64_t v) { h->b[h_idx(v)]++; h->n++; }
static inline double h_pct_us(const hist *h, double p) {
    if (!h->n) return 0;
    uint64_t want = (uint64_t)(p * (double)h->n), c = 0;
    if (want >= h->n) want = h->n - 1;
    for (int i = 0; i < H_N; i++) { c += h->b[i]; if (c > want) return (double)h_val(i) / 1000.0; }
    return 0;
}

enum { OP_POST = 0, OP_CLAIM = 1, OP_CONSUME = 2 };
static hist B_h[3];
static uint64_t B_start, B_meas, B_end;      /* run start, start of measuring, end */
static uint64_t B_life, B_life_total;        /* jobs while measuring / in the whole run */
static uint64_t B_errors;
static uint64_t B_last_ack, B_maxgap;

static inline void b_init(double warm_s, double secs) {
    B_start = now_ns();
    B_meas = B_start + (uint64_t)(warm_s * 1e9);
    B_end = B_meas + (uint64_t)(secs * 1e9);
}
/* an acknowledged op: kind, when it was sent, when the ack was seen */
static inline void b_ack(int op, uint64_t t0, uint64_t t1) {
    if (t1 >= B_meas && t1 < B_end) {
        h_add(&B_h[op], t1 - t0);
        if (op == OP_CONSUME) B_life++;
        if (B_last_ack && t1 > B_last_ack && t1 - B_last_ack > B_maxgap) B_maxgap = t1 - B_last_ack;
        if (t1 > B_last_ack) B_last_ack = t1;
    }
    if (op == OP_CONSUME) B_life_total++;
}
static inline void b_print(void) {
    double s = (double)(B_end - B_meas) / 1e9;
    /* a system that never came back: count the gap up to the end of the run */
    uint64_t last = B_last_ack ? B_last_ack : B_meas;
    if (B_end > last && B_end - last > B_maxgap) B_maxgap = B_end - last;
    printf("lifecycles_per_s=%.0f post_p50_us=%.0f post_p99_us=%.0f claim_p50_us=%.0f claim_p99_us=%.0f "
           "consume_p50_us=%.0f consume_p99_us=%.0f total=%llu errors=%llu maxgap_ms=%.0f\n",
           (double)B_life / s, h_pct_us(&B_h[0], .5), h_pct_us(&B_h[0], .99), h_pct_us(&B_h[1], .5),
           h_pct_us(&B_h[1], .99), h_pct_us(&B_h[2], .5), h_pct_us(&B_h[2], .99),
           (unsigned long long)B_life_total, (unsigned long long)B_errors, (double)B_maxgap / 1e6);
    fflush(stdout);
}

/* SplitMix64 (Steele, Lea and Flood 2014): neighbouring seeds give unrelated numbers */
static inline uint64_t b_next(uint64_t *seed) {
    uint64_t z = *seed += 0x9E3779B97F4A7C15ull;
    z = (z ^ z >> 30) * 0xBF58476D1CE4E5B9ull;
    z = (z ^ z >> 27) * 0x94D049BB133111EBull;
    return z ^ z >> 31;
}
static inline uint64_t b_rand(void) {
    static uint64_t seed;
    if (!seed) seed = now_ns() ^ (uint64_t)getpid() << 32;
    return b_next(&seed);
}
static inline void b_hex(char out[16], uint64_t bits) {
    for (int i = 0; i < 16; i++, bits >>= 4) out[i] = "0123456789abcdef"[bits & 15];
}
/* text in the shape of a UUID of version 4 */
static inline void b_write_uuid(char out[37], uint64_t seed) {
    char x[32];
    b_hex(x, b_next(&seed));
    b_hex(x + 16, b_next(&seed));
    x[12] = '4';
    for (int i = 0; i < 32; i++) {
        if (i == 8 || i == 12 || i == 16 || i == 20) *out++ = '-';
        *out++ = x[i];
    }
    *out = 0;
}
static inline void b_uuid(char out[37]) { b_write_uuid(out, b_rand()); }
/* Details are JSON texts of B_TEXT_BYTES, which the compiler's command line can set. A small one is one of the 4,096 that
 * `jobboard bench` makes. In a large one the second half is random hex, so that it compresses about as badly as real data. */
#ifndef B_TEXT_BYTES
#define B_TEXT_BYTES 184
#endif
#define B_HEX_BYTES (B_TEXT_BYTES < 1024 ? 0 : B_TEXT_BYTES / 32 * 16)
#define B_TEXTS (B_TEXT_BYTES <= 4096 ? 4096 : (16 << 20) / B_TEXT_BYTES)
#define B_JOB_BYTES (B_TEXT_BYTES + 128)
static char B_texts[B_TEXTS][B_TEXT_BYTES + 16];

__attribute__((constructor)) static void b_make_texts(void) {
    static const char *words[16] = {"width ", "height ", "resize ", "customer ", "invoice ", "4711 ", "1920 ", "bucket/",
        "upload-", "retry ", "eu-west ", "png ", "thumbnail ", "urgent ", "0815 ", "batch "};
    uint32_t x = 2463534242u;
    for (int i = 0; i < B_TEXTS; i++) {
        char *end = stpcpy(B_texts[i], "{\"text\":\"");
        while (end - B_texts[i] < B_TEXT_BYTES - B_HEX_BYTES - 2) {
            x ^= x << 13; x ^= x >> 17; x ^= x << 5;
            end = stpcpy(end, words[x % 16]);
        }
        strcpy(B_texts[i] + B_TEXT_BYTES - 2, "\"}");
    }
}
/* Writes the details that `seed` stands for, and a zero after them. */
static inline void b_write_details(char *out, uint64_t seed) {
    memcpy(out, B_texts[b_next(&seed) % B_TEXTS], B_TEXT_BYTES + 1);
    for (char *end = out + B_TEXT_BYTES - 2, *p = end - B_HEX_BYTES; p < end; p += 16) b_hex(p, b_next(&seed));
}
/* valid until the next call */
static inline const char *b_details(void) {
    static char details[B_TEXT_BYTES + 1];
    b_write_details(details, b_rand());
    return details;
}
/* the job: id, name and details */
#define B_JOB "{\"uuid\":\"%s\",\"name\":\"job-resize\",\"details\":%s}"
static inline int b_job(char *out, size_t cap, const char *uuid) { return snprintf(out, cap, B_JOB, uuid, b_details()); }
#endif
