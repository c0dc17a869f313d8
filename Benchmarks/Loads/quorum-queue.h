/* Connects to RabbitMQ's quorum queue "jobs", with librabbitmq. */
#ifndef QUORUM_QUEUE_H
#define QUORUM_QUEUE_H
#include "bench.h"
#include <amqp.h>
#include <amqp_tcp_socket.h>
#define QUEUE amqp_cstring_bytes("jobs")

static int succeeded(amqp_connection_state_t c) { return amqp_get_rpc_reply(c).reply_type == AMQP_RESPONSE_NORMAL; }
/* A connection whose channel 1 has publisher confirms; 0 if that fails. */
static amqp_connection_state_t dial(int port) {
    amqp_connection_state_t c = amqp_new_connection();
    amqp_socket_t *s = amqp_tcp_socket_new(c);
    struct timeval tv = { 20, 0 };
    amqp_set_rpc_timeout(c, &tv);
    if (!amqp_socket_open_noblock(s, "127.0.0.1", port, &tv)
        && amqp_login(c, "/", 0, 131072, 0, AMQP_SASL_METHOD_PLAIN, "guest", "guest").reply_type == AMQP_RESPONSE_NORMAL
        && amqp_channel_open(c, 1) && amqp_confirm_select(c, 1)) return c;
    amqp_destroy_connection(c);
    return 0;
}
/* Creates the queue unless it exists. Returns the number of jobs that are ready, or -1. */
static long declare(int port) {
    amqp_connection_state_t c = dial(port);
    if (!c) return -1;
    amqp_table_entry_t type = {
        amqp_cstring_bytes("x-queue-type"), { .kind = AMQP_FIELD_KIND_UTF8, .value.bytes = amqp_cstring_bytes("quorum") } };
    amqp_queue_declare_ok_t *queue = amqp_queue_declare(c, 1, QUEUE, 0, 1, 0, 0, (amqp_table_t){ 1, &type });
    long ready = succeeded(c) ? (long)queue->message_count : -1;
    amqp_connection_close(c, AMQP_REPLY_SUCCESS);
    amqp_destroy_connection(c);
    return ready;
}
static int publish_persistent(amqp_connection_state_t c, char *job, int size) {
    amqp_basic_properties_t p = { ._flags = AMQP_BASIC_DELIVERY_MODE_FLAG, .delivery_mode = 2 };
    return amqp_basic_publish(c, 1, amqp_empty_bytes, QUEUE, 0, 0, &p, (amqp_bytes_t){ (size_t)size, job });
}
#endif
