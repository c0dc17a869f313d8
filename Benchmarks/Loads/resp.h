/* As much of Redis's protocol (RESP 2) as the loads on Redis and Valkey need. */
#ifndef RESP_H
#define RESP_H
#include "net.h"

static void command(conn *c, int n, const char **a) {
    net_putf(c, "*%d\r\n", n);
    for (int i = 0; i < n; i++) { net_putf(c, "$%zu\r\n", strlen(a[i])); net_put(c, a[i], strlen(a[i])); net_put(c, "\r\n", 2); }
}
/* The last of its WAITS replies comes when one replica has this connection's writes: in memory, or with WAITAOF on disk.
 * WAITAOF alone would take up to a second: the replica answers it before it syncs, and then reports only once a second. */
#ifdef WAITAOF
#define WAITS 2
#else
#define WAITS 1
#endif
static void await_replica(conn *c) {
    command(c, 3, (const char *[]){ "WAIT", "1", "0" });
    if (WAITS == 2) command(c, 4, (const char *[]){ "WAITAOF", "1", "1", "0" });
}
/* What follows the first line of a reply: the text of a string, or the first element of an array; 0 if it has not arrived. */
static char *inside(char *reply, char *end) {
    char *line_end = find_crlf(reply, (size_t)(end - reply));
    return line_end ? line_end + 2 : 0;
}
/* 0 if the reply has not arrived completely */
static char *reply_end(char *reply, char *end) {
    char *p = inside(reply, end);
    long n = p ? atol(reply + 1) : -1;
    if (n >= 0 && *reply == '$') return end - p >= n + 2 ? p + n + 2 : 0;
    while (p && *reply == '*' && n-- > 0) p = reply_end(p, end);
    return p;
}
/* Whether a reply is a number above 0, or an array of such numbers. */
static int is_positive(char *reply, char *end) {
    for (char *p = *reply == '*' ? inside(reply, end) : reply; p < end; p = inside(p, end))
        if (*p != ':' || atol(p + 1) < 1) return 0;
    return 1;
}
#endif
