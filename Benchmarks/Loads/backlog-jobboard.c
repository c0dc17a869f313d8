/* A backlog on jobboard, over HTTP; see backlog.h. ADDRESS is a node's port.
 * A batch is posted with an idempotency key, and drained by a claim and a finish. */
#include "backlog.h"
#include "http.h"
#define BOARD "/v1/boards/bench"
#define MINIMAL "Prefer: return=minimal\r\n"
typedef struct { conn *c; int op, count, awaited; long first; char finish[BATCH * 128 + 64]; } worker;
static worker W[BATCHES];
static int running = BATCHES;
/* A claim without an answer may have taken jobs, which return when their lease ends. */
static int claim_in_doubt;

/* A node that finds itself sick closes the connection after its answer, and the load may be the reason. */
static void reopen(conn *c) {
    close(c->fd);
    if ((c->fd = net_dial(H_port)) < 0) give_up("the node is gone");
    net_watch(c);
    H_closing = 0;
}
static void send_step(worker *w) {
    w->awaited = 1;
    if (H_closing) reopen(w->c);
    if (w->op == OP_POST) {
        char headers[100];
        for (int i = 0; i < w->count; i++) { add("%c", i ? ',' : '['); H_end += backlog_job(H_end, w->first + i); }
        add("]");
        sprintf(headers, MINIMAL "Idempotency-Key: backlog-%ld\r\n", w->first);
        request(w->c, "POST", BOARD "/jobs", headers);
    } else if (w->op == OP_CLAIM) {
        add("{\"who\":\"w%d\",\"count\":%d,\"lease_ms\":120000,\"wait_ms\":%d}", w->c->idx, BATCH, claim_in_doubt ? 500 : 0);
        request(w->c, "POST", BOARD "/claim", "");
    } else {
        add("%s", w->finish);
        request(w->c, "POST", "/v1/finish", MINIMAL);
    }
}
static void next_batch(worker *w) {
    w->op = posting ? OP_POST : OP_CLAIM;
    if (posting ? (w->count = take_batch(&w->first)) : finished < jobs) send_step(w);
    else running--;
}
static void claimed(worker *w, int status, text body) {
    text list = status == 204 ? (text){ 0 } : (text){ after("\"jobs\":[", body), body.end };
    char *end = w->finish + sprintf(w->finish, "{\"who\":\"w%d\",\"jobs\":[", w->c->idx);
    for (w->count = 0; list.at < list.end && *list.at != ']'; w->count++) {
        if (w->count == BATCH) end_list(list);
        text job = next_object(&list);
        received(job.at, (size_t)(job.end - job.at));
        end += sprintf(end, "%s{\"action\":\"consume\",\"board\":\"bench\",\"uuid\":\"%.36s\",\"fence\":%llu}",
            w->count ? "," : "", after("\"uuid\":\"", job), strtoull(after("\"fence\":", job), 0, 10));
    }
    strcpy(end, "]}");
    if (w->count) { claim_acknowledged(); w->op = OP_CONSUME; send_step(w); }
    else if (claim_in_doubt) next_batch(w);
    else running--;
}
static void answered(conn *c, int status, text body) {
    worker *w = &W[c->idx];
    w->awaited = 0;
    /* An election or an overload; a quota, which is 429 too, would never pass. */
    if (status == 503 || status == 504 || (status == 429 && find("overloaded", body))) {
        claim_in_doubt |= status == 504 && w->op == OP_CLAIM;
        retries++;
        usleep(20000);
        send_step(w);
        return;
    }
    if (w->op != OP_CLAIM || status != 204) expect(w->op == OP_POST ? 201 : 200, status, body);
    if (w->op == OP_CLAIM) { claimed(w, status, body); return; }
    text list = { after(w->op == OP_POST ? "[" : "\"outcomes\":[", body), body.end };
    for (int i = 0; i < w->count; i++) after(w->op == OP_POST ? "\"uuid\":\"" : "\"state\":\"COMPLETE\"", next_object(&list));
    end_list(list);
    acknowledged(w->count);
    next_batch(w);
}
static void closed(conn *c) {
    if (W[c->idx].awaited) give_up("the node closed a connection");
}
int main(int ac, char **av) {
    backlog_begin(ac, av);
    H_port = atoi(av[1]);
    on_answer = answered;
    for (int i = 0; i < BATCHES; i++) W[i].c = http_open();
    on_close = closed;
    for (int i = 0; i < BATCHES; i++) next_batch(&W[i]);
    while (running) net_turn(1000);
    return backlog_end();
}
