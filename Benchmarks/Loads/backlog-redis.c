/* A backlog on Valkey or Redis, in a stream with a consumer group; see backlog.h. ADDRESS is the primary's port.
 * A batch is posted by pipelined XADDs, claimed by XREADGROUP, and consumed by XACK and XDEL. Each step ends with a wait for
 * one replica; see resp.h. */
#include "backlog.h"
#include "resp.h"
typedef struct { conn *c; int op, count, replies; long first; char ids[BATCH][48]; } worker;
static worker W[BATCHES];
static int running = BATCHES;

static void send_step(worker *w, int op) {
    const char *words[3 + BATCH] = { "XACK", "jobs", "workers" };
    char job[B_JOB_BYTES];
    w->op = op;
    w->replies = WAITS + (op == OP_POST ? w->count : op == OP_CLAIM ? 1 : 2);
    if (op == OP_POST) for (int i = 0; i < w->count; i++) {
        backlog_job(job, w->first + i);
        command(w->c, 5, (const char *[]){ "XADD", "jobs", "*", "job", job });
    } else if (op == OP_CLAIM) {
        char who[16], count[16];
        sprintf(who, "w%d", w->c->idx); sprintf(count, "%d", BATCH);
        command(w->c, 9, (const char *[]){ "XREADGROUP", "GROUP", "workers", who, "COUNT", count, "STREAMS", "jobs", ">" });
    } else {
        for (int i = 0; i < w->count; i++) words[3 + i] = w->ids[i];
        command(w->c, 3 + w->count, words);
        words[1] = "XDEL"; words[2] = "jobs";
        command(w->c, 2 + w->count, words + 1);
    }
    await_replica(w->c);
}
static void next_batch(worker *w) {
    if (!posting) send_step(w, OP_CLAIM);
    else if ((w->count = take_batch(&w->first))) send_step(w, OP_POST);
    else running--;
}
/* [["jobs", [[ID, ["job", JOB]], ...]]], or nil if there are none */
static void claimed(worker *w, char *p, char *end) {
    w->count = 0;
    if (atoi(p + 1) < 1) return;
    p = reply_end(inside(inside(p, end), end), end);
    if ((w->count = atoi(p + 1)) > BATCH) give_up("a claim got too many jobs");
    p = inside(p, end);
    for (int i = 0; i < w->count; i++) {
        char *id = inside(p, end), *next = reply_end(p, end);
        snprintf(w->ids[i], sizeof *w->ids, "%.*s", atoi(id + 1), inside(id, end));
        received(id, (size_t)(next - id));
        p = next;
    }
}
static void answered(worker *w, char *reply, char *end) {
    if (*reply == '-') give_up("%.*s", (int)(end - reply - 2), reply);
    if (*reply == '+') return;
    if (--w->replies >= WAITS) {
        if (w->op == OP_CLAIM) claimed(w, reply, end);
        else if (w->op == OP_CONSUME && atoi(reply + 1) != w->count) give_up("a consume missed jobs");
    } else if (!is_positive(reply, end)) give_up("no replica has a write");
    else if (w->replies) return;
    else if (w->op != OP_CLAIM) { acknowledged(w->count); next_batch(w); }
    else if (w->count) { claim_acknowledged(); send_step(w, OP_CONSUME); }
    else running--;
}
static size_t data(conn *c, char *b, size_t n) {
    char *p = b;
    for (char *end; (end = reply_end(p, b + n)); p = end) answered(&W[c->idx], p, end);
    return (size_t)(p - b);
}
static void closed(conn *c) { (void)c; give_up("the server closed a connection"); }
int main(int ac, char **av) {
    backlog_begin(ac, av);
    on_data = data; on_close = closed;
    for (int i = 0; i < BATCHES; i++) if (!(W[i].c = net_open(atoi(av[1])))) give_up("can't connect");
    if (posting) command(W->c, 6, (const char *[]){ "XGROUP", "CREATE", "jobs", "workers", "0", "MKSTREAM" });
    for (int i = 0; i < BATCHES; i++) next_batch(&W[i]);
    while (running) net_turn(1000);
    return backlog_end();
}
