/* A backlog on a RabbitMQ quorum queue; see backlog.h. ADDRESS is a node's port.
 * A publisher waits for the confirms of each batch. A consumer prefetches a batch, and acknowledges it in one frame. */
#include "backlog.h"
#include "quorum-queue.h"
static int port;

static void post(amqp_connection_state_t c) {
    char job[B_JOB_BYTES];
    long first;
    uint64_t sent = 0;
    for (int count; (count = take_batch(&first)); sent += (uint64_t)count) {
        char confirmed[BATCH] = { 0 };
        for (int i = 0; i < count; i++) if (publish_persistent(c, job, backlog_job(job, first + i))) give_up("can't publish");
        while (memchr(confirmed, 0, (size_t)count)) {
            amqp_frame_t frame;
            amqp_maybe_release_buffers(c);
            if (amqp_simple_wait_frame(c, &frame)) give_up("the node closed a connection");
            if (frame.frame_type != AMQP_FRAME_METHOD) continue;
            if (frame.payload.method.id != AMQP_BASIC_ACK_METHOD) give_up("got %s", amqp_method_name(frame.payload.method.id));
            amqp_basic_ack_t *ack = frame.payload.method.decoded;
            uint64_t last = ack->delivery_tag - sent - 1;
            if (last >= (uint64_t)count) give_up("a confirm is for no job");
            for (uint64_t i = ack->multiple ? 0 : last; i <= last; i++) confirmed[i] = 1;
        }
        acknowledged(count);
    }
}
static void drain(amqp_connection_state_t c) {
    if (!amqp_basic_qos(c, 1, 0, BATCH, 0) || !amqp_basic_consume(c, 1, QUEUE, amqp_empty_bytes, 0, 0, 0, amqp_empty_table))
        give_up("can't consume");
    uint64_t tag = 0;
    for (int count = 0; finished < jobs;) {
        amqp_envelope_t delivery;
        amqp_maybe_release_buffers(c);
        /* The last batches are not full. */
        amqp_rpc_reply_t reply = amqp_consume_message(c, &delivery, &(struct timeval){ 0, 20000 }, 0);
        int idle = reply.reply_type != AMQP_RESPONSE_NORMAL;
        if (idle && reply.library_error != AMQP_STATUS_TIMEOUT) give_up("the deliveries ended");
        if (!idle) {
            claim_acknowledged();
            received(delivery.message.body.bytes, delivery.message.body.len);
            tag = delivery.delivery_tag;
            count++;
            amqp_destroy_envelope(&delivery);
        }
        if (count < (idle ? 1 : BATCH)) continue;
        if (amqp_basic_ack(c, 1, tag, 1)) give_up("can't acknowledge");
        acknowledged(count);
        count = 0;
    }
}
static void *work(void *unused) {
    amqp_connection_state_t c = dial(port);
    if (!c) give_up("can't connect");
    (posting ? post : drain)(c);
    amqp_channel_close(c, 1, AMQP_REPLY_SUCCESS);
    amqp_connection_close(c, AMQP_REPLY_SUCCESS);
    return unused;
}
int main(int ac, char **av) {
    backlog_begin(ac, av);
    port = atoi(av[1]);
    /* After a restart, a node listens before the queue has a leader. */
    while (declare(port) < !posting) usleep(50000);
    in_threads(work);
    /* An acknowledgement has no answer, but without it a job is ready again once its consumer has gone. */
    if (!posting && declare(port)) give_up("the queue is not empty");
    return backlog_end();
}
