/* Closed-loop job-board load on a RabbitMQ quorum queue; one connection (one thread) per worker, librabbitmq.
 *   post    = basic.publish (persistent, mandatory) + publisher confirm
 *   claim   = basic.get without auto-ack (whichever job is next); asked again while the queue says empty
 *   consume = basic.ack -- AMQP gives no answer to it: its "latency" is only the time to write it to the socket
 * usage: rabbitmq PORT CONC WARM SECS */
#include "quorum-queue.h"
#include <pthread.h>
#include <signal.h>
static pthread_mutex_t mu = PTHREAD_MUTEX_INITIALIZER;
static int port, conc;
static volatile int ready; static volatile int go;
static void note(int op, uint64_t t0) { uint64_t t = now_ns(); pthread_mutex_lock(&mu); b_ack(op, t0, t); pthread_mutex_unlock(&mu); }
static void err(const char *what) { pthread_mutex_lock(&mu); B_errors++; if (B_errors < 5) fprintf(stderr, "rabbitmq: %s\n", what); pthread_mutex_unlock(&mu); }

static int publish(amqp_connection_state_t c) {
    char u[37], job[B_JOB_BYTES];
    pthread_mutex_lock(&mu); b_uuid(u); int n = b_job(job, sizeof job, u); pthread_mutex_unlock(&mu);
    if (publish_persistent(c, job, n)) return -1;
    amqp_frame_t f;
    struct timeval tv = { 20, 0 };
    for (;;) {
        amqp_maybe_release_buffers(c);
        if (amqp_simple_wait_frame_noblock(c, &f, &tv)) return -1;
        if (f.frame_type != AMQP_FRAME_METHOD) continue;
        if (f.payload.method.id == AMQP_BASIC_ACK_METHOD) return 0;
        return -1;                                    /* nack, channel close, connection close */
    }
}
static int get(amqp_connection_state_t c, uint64_t *tag) {
    for (int k = 0; k < 100000; k++) {
        amqp_maybe_release_buffers(c);
        amqp_rpc_reply_t r = amqp_basic_get(c, 1, QUEUE, 0);
        if (r.reply_type != AMQP_RESPONSE_NORMAL) return -1;
        if (r.reply.id == AMQP_BASIC_GET_EMPTY_METHOD) { pthread_mutex_lock(&mu); B_errors++; pthread_mutex_unlock(&mu); if (now_ns() > B_end) return -1; usleep(500); continue; }
        *tag = ((amqp_basic_get_ok_t *)r.reply.decoded)->delivery_tag;
        amqp_message_t m;
        if (amqp_read_message(c, 1, &m, 0).reply_type != AMQP_RESPONSE_NORMAL) return -1;
        amqp_destroy_message(&m);
        return 0;
    }
    return -1;
}
static void *run(void *x) {
    (void)x;
    amqp_connection_state_t c = dial(port);
    if (!c) err("connect");
    __sync_fetch_and_add(&ready, 1);
    while (!go) usleep(1000);
    while (now_ns() < B_end) {
        if (!c) {
            usleep(100000);
            c = dial(port);
            if (!c) continue;
        }
        uint64_t t, tag;
        t = now_ns();
        if (publish(c)) goto lost;
        note(OP_POST, t); t = now_ns();
        if (get(c, &tag)) goto lost;
        note(OP_CLAIM, t); t = now_ns();
        if (amqp_basic_ack(c, 1, tag, 0)) goto lost;
        note(OP_CONSUME, t);
        continue;
    lost:
        if (now_ns() >= B_end) break;
        err("operation failed"); amqp_destroy_connection(c); c = 0;
    }
    return 0;
}
int main(int ac, char **av) {
    if (ac < 5) return 2;
    signal(SIGPIPE, SIG_IGN);
    port = atoi(av[1]);
    conc = atoi(av[2]);
    for (int i = 0; declare(port) < 0; i++, usleep(500000)) if (i == 20) { err("declare"); return 1; }
    B_end = ~0ull;
    pthread_attr_t a; pthread_attr_init(&a); pthread_attr_setstacksize(&a, 256 << 10);
    pthread_t *t = calloc((size_t)conc, sizeof *t);
    for (int i = 0; i < conc; i++) pthread_create(&t[i], &a, run, 0);
    while (ready < conc) usleep(1000);
    b_init(atof(av[3]), atof(av[4])); go = 1;
    while (now_ns() < B_end + 500000000ull) usleep(20000);
    pthread_mutex_lock(&mu); b_print();
    _exit(0);
}
