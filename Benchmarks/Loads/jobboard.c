/* Closed-loop load on jobboard's HTTP port, one connection per worker. Any answer with another status ends it with an error.
 *   cycle: post, claim that job, consume it with its fence
 *   post, read: only posts, or only stale reads of the job UUID; each request counts as a job
 * usage: PROGRAM PORT CONC WARM SECS cycle | post | read UUID */
#include "net.h"
#define JOBS "/v1/boards/bench/jobs"
typedef struct { conn *c; int op; uint64_t t0; char uuid[37]; } worker;
static worker *W;
static int port, is_cycle, running;
static const char *target;

static void fail(const char *why, const char *answer, size_t n) {
    fprintf(stderr, "jobboard over HTTP: %s%.*s\n", why, (int)(n < 200 ? n : 200), answer);
    exit(1);
}
static void closed(conn *c) { (void)c; fail("the node closed a connection", "", 0); }
/* what follows the key, which must be there */
static const char *after(const char *key, const char *body, size_t n) {
    const char *found = memmem(body, n, key, strlen(key));
    if (!found) fail("a field is missing in ", body, n);
    return found + strlen(key);
}
static void send_json(worker *w, int op, const char *action, const char *body, int n) {
    w->op = op; w->t0 = now_ns();
    net_putf(w->c, "POST " JOBS "%s%s%s HTTP/1.1\r\nHost: 127.0.0.1:%d\r\nContent-Type: application/json\r\n"
             "Content-Length: %d\r\n\r\n%s", *action ? "/" : "", *action ? w->uuid : "", action, port, n, body);
}
static void begin(worker *w) {
    char job[600];
    if (target) {
        w->t0 = now_ns();
        net_putf(w->c, "GET " JOBS "/%s?fresh=false HTTP/1.1\r\nHost: 127.0.0.1:%d\r\n\r\n", target, port);
    } else if (is_cycle) {
        b_uuid(w->uuid);
        send_json(w, OP_POST, "", job, b_job(job, sizeof job, w->uuid));
    } else {
        send_json(w, OP_POST, "", job, sprintf(job, "{\"name\":\"bench\",\"details\":%s}", b_details()));
    }
}
static void answered(worker *w, const char *body, size_t n) {
    char next[100];
    uint64_t t = now_ns();
    b_ack(is_cycle ? w->op : OP_CONSUME, w->t0, t);
    if (is_cycle && w->op == OP_POST) {
        send_json(w, OP_CLAIM, "/claim", next, sprintf(next, "{\"who\":\"w%d\"}", w->c->idx));
    } else if (is_cycle && w->op == OP_CLAIM) {
        unsigned long long fence = strtoull(after("\"fence\":", body, n), 0, 10);
        send_json(w, OP_CONSUME, "/consume", next, sprintf(next, "{\"who\":\"w%d\",\"fence\":%llu}", w->c->idx, fence));
    } else if (t < B_end) begin(w);
    else running--;
}
static size_t data(conn *c, char *b, size_t n) {
    worker *w = &W[c->idx];
    char *end = memmem(b, n, "\r\n\r\n", 4);
    if (!end) return 0;
    *end = 0;
    char *field = strcasestr(b, "\r\nContent-Length:"), *body = end + 4;
    size_t length = field ? strtoul(field + 17, 0, 10) : 0, all = (size_t)(body - b) + length;
    *end = '\r';
    if (n < all) return 0;
    if (strncmp(b, !target && w->op == OP_POST ? "HTTP/1.1 201" : "HTTP/1.1 200", 12)) {
        char why[40];
        snprintf(why, sizeof why, "status %.3s: ", b + 9);
        fail(why, body, length);
    }
    if (!field || n > all) fail("an answer has the wrong length: ", b, n);
    answered(w, body, length);
    return all;
}
int main(int ac, char **av) {
    if (ac < 6) return 2;
    is_cycle = !strcmp(av[5], "cycle");
    if (!strcmp(av[5], "read")) target = av[6];
    if (!is_cycle && !target && strcmp(av[5], "post")) return 2;
    int conc = running = atoi(av[2]);
    if (conc < 1 || conc > 4096) fail("the number of connections must be from 1 to 4096", "", 0);
    port = atoi(av[1]);
    W = calloc((size_t)conc, sizeof *W);
    on_data = data; on_close = closed;
    for (int i = 0; i < conc; i++) if (!(W[i].c = net_open(port))) { perror("connect"); return 1; }
    b_details();
    clock_t before = clock();
    b_init(atof(av[3]), atof(av[4]));
    for (int i = 0; i < conc; i++) begin(&W[i]);
    while (running) {
        if (now_ns() > B_end + 30000000000ull) fail("a request got no answer within 30 s", "", 0);
        net_turn(50);
    }
    printf("client_cpu_s=%.6f ", (double)(clock() - before) / CLOCKS_PER_SEC);
    b_print();
    return 0;
}
