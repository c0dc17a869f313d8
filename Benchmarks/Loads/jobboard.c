/* Closed-loop load on jobboard's HTTP port by CONC workers. Any other answer than the expected one ends it with an error.
 *   cycle: post, claim that job, consume it with its fence; a connection for each worker
 *   shared N: the same steps, but those that are ready share a request to /v1/exchange, on one of N connections
 *   batch N: post N jobs, claim N, consume those; one request each
 *   post, read: only posts, or only stale reads of the job UUID; each request counts as a job
 * usage: PROGRAM PORT CONC WARM SECS cycle | shared N | batch N | post | read UUID */
#include "http.h"
#define BOARD "/v1/boards/bench"
#define MOST 1024 /* operations of an exchange, or jobs of a batch */
#define MINIMAL "Prefer: return=minimal\r\n"
typedef struct { conn *c; int op; uint64_t t0; unsigned long long fence; char uuid[37]; } worker;
static worker *W;
static int conc, running;

static void add_job(char uuid[37]) {
    b_uuid(uuid);
    H_end += b_job(H_end, B_JOB_BYTES, uuid);
}
static unsigned long long fence_of(text job) { return strtoull(after("\"fence\":", job), 0, 10); }
/* Counts the worker's step for so many jobs, and begins its next one. Returns 0 if the worker has finished. */
static int advance(worker *w, int jobs) {
    uint64_t t = now_ns();
    while (jobs--) b_ack(w->op, w->t0, t);
    w->op = (w->op + 1) % 3; w->t0 = t;
    if (w->op != OP_POST || t < B_end) return 1;
    running--;
    return 0;
}

/* post and read */
static const char *target;

static void send_lone(worker *w) {
    char path[200];
    if (target) snprintf(path, sizeof path, BOARD "/jobs/%s?fresh=false", target);
    else add("{\"name\":\"bench\",\"details\":%s}", b_details());
    request(w->c, target ? "GET" : "POST", target ? path : BOARD "/jobs", "");
}
static void lone_answered(conn *c, int status, text body) {
    worker *w = &W[c->idx];
    expect(target ? 200 : 201, status, body);
    w->op = OP_CONSUME;
    if (advance(w, 1)) send_lone(w);
}

/* cycle */
static void send_step(worker *w) {
    char path[200] = BOARD "/jobs";
    if (w->op == OP_POST) add_job(w->uuid);
    else sprintf(path, BOARD "/jobs/%s/%s", w->uuid, w->op == OP_CLAIM ? "claim" : "consume");
    if (w->op == OP_CLAIM) add("{\"who\":\"w%d\"}", w->c->idx);
    if (w->op == OP_CONSUME) add("{\"who\":\"w%d\",\"fence\":%llu}", w->c->idx, w->fence);
    request(w->c, "POST", path, "");
}
static void step_answered(conn *c, int status, text body) {
    worker *w = &W[c->idx];
    expect(w->op == OP_POST ? 201 : 200, status, body);
    if (w->op == OP_CLAIM) w->fence = fence_of(body);
    if (advance(w, 1)) send_step(w);
}

/* batch. Every worker posts before it claims, so there are always enough jobs. */
static int batch;

static void send_batch(worker *w) {
    for (int i = 0; i < batch; i++) { add("%c", i ? ',' : '['); add_job(w->uuid); }
    add("]");
    request(w->c, "POST", BOARD "/jobs", MINIMAL);
}
static void batch_answered(conn *c, int status, text body) {
    worker *w = &W[c->idx];
    expect(w->op == OP_POST ? 201 : 200, status, body);
    text list = { after(w->op == OP_CONSUME ? "\"outcomes\":[" : "[", body), body.end };
    if (w->op == OP_CLAIM) add("{\"who\":\"w%d\",\"jobs\":[", c->idx);
    for (int i = 0; i < batch; i++) {
        text item = next_object(&list);
        const char *value = after(w->op == OP_CONSUME ? "\"state\":\"COMPLETE\"" : "\"uuid\":\"", item);
        if (w->op != OP_CLAIM) continue;
        add("%s{\"action\":\"consume\",\"board\":\"bench\",\"uuid\":\"%.36s\",\"fence\":%llu}",
            i ? "," : "", value, fence_of(item));
    }
    end_list(list);
    if (!advance(w, batch)) return;
    if (w->op == OP_POST) send_batch(w);
    else if (w->op == OP_CLAIM) {
        add("{\"who\":\"w%d\",\"count\":%d}", c->idx, batch);
        request(c, "POST", BOARD "/claim", "");
    } else {
        add("]}");
        request(c, "POST", "/v1/finish", MINIMAL);
    }
}

/* shared */
typedef struct { conn *c; unsigned long long number; int count; worker *callers[MOST]; } exchange;
static exchange *X;
static int under_way;
static char session[200];
static unsigned long long last_number;
/* a ring of the workers whose next step is not sent yet */
static worker *ready[4096];
static unsigned first_ready, end_ready;

static void make_ready(worker *w) { ready[end_ready++ % 4096] = w; }
static void add_operation(worker *w) {
    if (w->op == OP_POST) {
        add("{\"action\":\"post\",\"job\":");
        add_job(w->uuid);
        add("}");
    } else if (w->op == OP_CLAIM) add("{\"action\":\"claim\",\"uuid\":\"%s\",\"who\":\"w%ld\"}", w->uuid, w - W);
    else add("{\"action\":\"consume\",\"uuid\":\"%s\",\"who\":\"w%ld\",\"fence\":%llu}", w->uuid, w - W, w->fence);
}
static void send_exchange(exchange *x) {
    unsigned long long lowest = x->number = ++last_number;
    for (int i = 0; i < under_way; i++) if (X[i].count && X[i].number < lowest) lowest = X[i].number;
    add("{\"board\":\"bench\",\"sequence\":{\"session\":\"%s\",\"number\":%llu,\"acknowledged\":%llu},\"operations\":[",
        session, x->number, lowest - 1);
    /* Each takes only its share, or all workers would travel in one exchange, and the nodes would wait for the client. */
    while (first_ready != end_ready && x->count < MOST && x->count * under_way < conc && H_end - H_body < 1 << 20) {
        if (x->count) add(",");
        add_operation(x->callers[x->count++] = ready[first_ready++ % 4096]);
    }
    add("]}");
    request(x->c, "POST", "/v1/exchange", "");
}
static void send_ready(void) {
    for (int i = 0; i < under_way && first_ready != end_ready; i++) if (!X[i].count) send_exchange(&X[i]);
}
static void exchange_answered(conn *c, int status, text body) {
    static const char *success[] = { "\"posted\":[{", "\"jobs\":[{", "\"state\":\"COMPLETE\"" };
    exchange *x = &X[c->idx];
    expect(200, status, body);
    text list = { after("\"outcomes\":[", body), body.end };
    for (int i = 0; i < x->count; i++) {
        worker *w = x->callers[i];
        text outcome = next_object(&list);
        /* The answer had no room for it, so it had no effect. */
        if (!find(success[w->op], outcome) && find("\"exchange_full\"", outcome)) { make_ready(w); continue; }
        after(success[w->op], outcome);
        if (w->op != OP_CONSUME) after(w->uuid, outcome);
        if (w->op == OP_CLAIM) w->fence = fence_of(outcome);
        if (advance(w, 1)) make_ready(w);
    }
    end_list(list);
    x->count = 0;
    send_ready();
}
static void session_opened(conn *c, int status, text body) {
    (void)c;
    expect(201, status, body);
    const char *token = after("\"session\":\"", body);
    snprintf(session, sizeof session, "%.*s", (int)(after("\"", (text){ token, body.end }) - 1 - token), token);
    running--;
}
static void session_closed(conn *c, int status, text body) {
    (void)c;
    if (status != 204) expect(200, status, body);
    running--;
}

static void run(void (*answered)(conn *, int, text), int count) {
    uint64_t t = now_ns(), limit = (t > B_end ? t : B_end) + 30000000000ull;
    on_answer = answered;
    for (running = count; running; net_turn(50)) if (now_ns() > limit) fail("a request got no answer within 30 s", (text){ 0 });
}
static int number(const char *word, int most, const char *what) {
    int n = word ? atoi(word) : 0;
    if (n >= 1 && n <= most) return n;
    fprintf(stderr, "jobboard over HTTP: %s must be from 1 to %d\n", what, most);
    exit(2);
}
int main(int ac, char **av) {
    void (*begin)(worker *) = send_lone;
    void (*answered)(conn *, int, text) = lone_answered;
    const char *mode = ac < 6 ? "" : av[5];
    if (!strcmp(mode, "cycle")) { begin = send_step; answered = step_answered; }
    else if (!strcmp(mode, "shared")) {
        begin = make_ready; answered = exchange_answered;
        under_way = number(av[6], 3, "the number of exchanges under way");
    } else if (!strcmp(mode, "batch")) {
        begin = send_batch; answered = batch_answered;
        batch = number(av[6], MOST, "the size of a batch");
    } else if (!strcmp(mode, "read") && av[6]) target = av[6];
    else if (strcmp(mode, "post")) {
        fprintf(stderr, "usage: %s PORT CONC WARM SECS cycle | shared N | batch N | post | read UUID\n", av[0]);
        return 2;
    }
    H_port = number(av[1], 65535, "the port");
    conc = number(av[2], 4096, "the number of workers");
    W = calloc((size_t)conc, sizeof *W);
    X = calloc((size_t)under_way, sizeof *X);
    for (int i = 0; i < under_way; i++) X[i].c = http_open();
    for (int i = 0; i < conc && !under_way; i++) W[i].c = http_open();
    if (under_way) {
        add("{}");
        request(X->c, "POST", "/v1/exchange/sessions", "");
        run(session_opened, 1);
    }
    clock_t before = clock();
    b_init(atof(av[3]), atof(av[4]));
    for (int i = 0; i < conc; i++) { W[i].t0 = now_ns(); begin(&W[i]); }
    send_ready();
    run(answered, conc);
    clock_t used = clock() - before;
    if (under_way) {
        char path[300];
        sprintf(path, "/v1/exchange/sessions/%s", session);
        request(X->c, "DELETE", path, "");
        run(session_closed, 1);
    }
    printf("client_cpu_s=%.6f ", (double)used / CLOCKS_PER_SEC);
    b_print();
    return 0;
}
