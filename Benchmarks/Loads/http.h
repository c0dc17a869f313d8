/* As much HTTP and JSON as the load on jobboard needs. Anything unexpected ends the program with an error. */
#ifndef HTTP_H
#define HTTP_H
#include "net.h"

typedef struct { const char *at, *end; } text;

static void fail(const char *why, text shown) {
    long n = shown.end - shown.at;
    fprintf(stderr, "jobboard over HTTP: %s%.*s\n", why, (int)(n < 300 ? n : 300), n ? shown.at : "");
    exit(1);
}
static const char *find(const char *word, text t) { return memmem(t.at, (size_t)(t.end - t.at), word, strlen(word)); }
/* what follows the word, which must be there */
static const char *after(const char *word, text t) {
    const char *found = find(word, t);
    if (!found) fail("unexpected answer: ", t);
    return found + strlen(word);
}
/* The quote that ends the string, or `end`. A loop over the bytes would cost as much as a node's work for large details. */
static const char *closing_quote(const char *quote, const char *end) {
    while ((quote = memchr(quote + 1, '"', (size_t)(end - quote - 1)))) {
        long backslashes = 0;
        while (quote[-1 - backslashes] == '\\') backslashes++;
        if (backslashes % 2 == 0) return quote;
    }
    return end;
}
/* Takes the next object off `list`, which begins inside an array of objects. */
static text next_object(text *list) {
    const char *p = list->at + (list->at < list->end && *list->at == ','), *begin = p;
    if (p >= list->end || *p != '{') fail("an answer has too few items: ", *list);
    for (int depth = 0; p < list->end; p++) {
        if (*p == '"') p = closing_quote(p, list->end);
        else if (*p == '{') depth++;
        else if (*p == '}' && !--depth) return (text){ begin, list->at = p + 1 };
    }
    fail("an answer is cut off: ", *list);
    return *list;
}
static void end_list(text list) { if (list.at >= list.end || *list.at != ']') fail("an answer has too many items: ", list); }

/* The body of the next request. It has room for 1,024 jobs. */
static char H_body[1024 * (B_JOB_BYTES + 256)], *H_end = H_body;
#define add(...) (H_end += sprintf(H_end, __VA_ARGS__))
static int H_port;
/* Whether the node closes the connection after the latest answer. */
static int H_closing;

/* Sends what was added. `headers` are whole lines. */
static void request(conn *c, const char *method, const char *path, const char *headers) {
    net_putf(c, "%s %s HTTP/1.1\r\nHost: 127.0.0.1:%d\r\n%s", method, path, H_port, headers);
    if (H_end > H_body) net_putf(c, "Content-Type: application/json\r\nContent-Length: %ld\r\n", H_end - H_body);
    net_put(c, "\r\n", 2);
    net_put(c, H_body, (size_t)(H_end - H_body));
    H_end = H_body;
}

static void (*on_answer)(conn *c, int status, text body);
static void expect(int wanted, int status, text body) {
    char why[40];
    if (status == wanted) return;
    snprintf(why, sizeof why, "status %d: ", status);
    fail(why, body);
}
static size_t http_data(conn *c, char *b, size_t n) {
    char *end = memmem(b, n, "\r\n\r\n", 4);
    if (!end) return 0;
    *end = 0;
    char *field = strcasestr(b, "\r\nContent-Length:"), *body = end + 4;
    size_t length = field ? strtoul(field + 17, 0, 10) : 0, all = (size_t)(body - b) + length;
    int status = atoi(b + 9);
    H_closing = strcasestr(b, "\r\nConnection: close") != 0;
    *end = '\r';
    if (n < all) return 0;
    if ((!field && status != 204) || n > all) fail("an answer has the wrong length: ", (text){ b, b + n });
    on_answer(c, status, (text){ body, body + length });
    return all;
}
static void http_closed(conn *c) { (void)c; fail("the node closed a connection", (text){ 0 }); }
static conn *http_open(void) {
    conn *c = net_open(H_port);
    if (!c) { perror("connect"); exit(1); }
    on_data = http_data; on_close = http_closed;
    return c;
}
#endif
