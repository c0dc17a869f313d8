/* A backlog on PostgreSQL; see backlog.h. ADDRESS is libpq's connection string.
 * Each step of a batch is one statement and one transaction: an insert that skips known ids, an update, and a delete. */
#include "backlog.h"
#include <libpq-fe.h>
static const char *address;

static PGresult *execute(PGconn *c, const char *sql, int count, const char *const *values) {
    PGresult *result = PQexecParams(c, sql, count, 0, values, 0, 0, 0);
    ExecStatusType status = PQresultStatus(result);
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) give_up("%s", PQerrorMessage(c));
    return result;
}
static void change(PGconn *c, int rows, const char *sql, int count, const char *const *values) {
    PGresult *result = execute(c, sql, count, values);
    if (atoi(PQcmdTuples(result)) != rows) give_up("a statement missed jobs");
    PQclear(result);
    acknowledged(rows);
}
static void post(PGconn *c) {
    struct { char uuid[37], details[B_TEXT_BYTES + 1]; } *batch = malloc(BATCH * sizeof *batch);
    const char *values[2 * BATCH];
    char sql[BATCH * 40 + 100];
    long first;
    for (int count; (count = take_batch(&first));) {
        char *end = stpcpy(sql, "insert into jobs(id, name, details) values ");
        for (int i = 0; i < count; i++) {
            backlog_uuid(batch[i].uuid, first + i);
            backlog_details(batch[i].details, first + i);
            values[2 * i] = batch[i].uuid; values[2 * i + 1] = batch[i].details;
            end += sprintf(end, "%s($%d, 'job-resize', $%d)", i ? "," : "", 2 * i + 1, 2 * i + 2);
        }
        strcpy(end, " on conflict do nothing");
        change(c, count, sql, 2 * count, values);
    }
}
static void drain(PGconn *c) {
    char claim[300], ids[BATCH * 37 + 2];
    sprintf(claim, "update jobs set owner = 'worker' where id = any(array(select id from jobs where owner is null order by seq "
        "for update skip locked limit %d)) returning id, details", BATCH);
    for (;;) {
        PGresult *result = execute(c, claim, 0, 0);
        int count = PQntuples(result);
        if (!count) return;
        claim_acknowledged();
        char *end = ids;
        for (int i = 0; i < count; i++) {
            end += sprintf(end, "%c%.36s", i ? ',' : '{', PQgetvalue(result, i, 0));
            received(PQgetvalue(result, i, 1), (size_t)PQgetlength(result, i, 1));
        }
        strcpy(end, "}");
        PQclear(result);
        change(c, count, "delete from jobs where id = any($1::uuid[]) and owner = 'worker'", 1, (const char *[]){ ids });
    }
}
static void *work(void *unused) {
    PGconn *c = PQconnectdb(address);
    if (PQstatus(c) != CONNECTION_OK) give_up("%s", PQerrorMessage(c));
    (posting ? post : drain)(c);
    PQfinish(c);
    return unused;
}
int main(int ac, char **av) {
    backlog_begin(ac, av);
    address = av[1];
    in_threads(work);
    return backlog_end();
}
