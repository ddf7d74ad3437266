#include "server/service/replies.h"

#include <string.h>

bool sherd_replies_begin(struct sherd_replies *replies, struct sherd_router_reply *reply,
                         uint64_t session, uint64_t credit)
{
    const struct sherd_envelope e = {
        .type = SHERD_ANSWERS,
        .session = session,
        .number = credit,
        .incarnation = replies->partitions->incarnation,
        .map_version = replies->partitions->version,
        .clock = sherd_hlc_next(&replies->clock->hlc, replies->clock->wall_ms),
    };

    if (sherd_router_begin(reply, &e) == 0) return true;
    replies->counters->no_memory++;
    return false;
}

static size_t sent_bytes(const struct sherd_answer *a)
{
    size_t bytes = 0;

    for (uint8_t i = 0; i < a->entry_count; i++)
        if (a->entries[i].shard.data) bytes += a->entries[i].shard.size;
    return bytes;
}

static void make_small(const struct sherd_replies *replies, const struct sherd_request *r,
                       enum sherd_message_kind kind, enum sherd_reason reason,
                       struct sherd_answer *a)
{
    memset(a, 0, offsetof(struct sherd_answer, entries));
    a->body = (struct sherd_bytes){NULL, 0};
    a->kind = (uint8_t)kind;
    a->reason = (uint8_t)reason;
    a->max = SHERD_BALLOT_ZERO;
    a->epoch = r->partition < replies->partitions->count
                   ? replies->partitions->states[r->partition].epoch
                   : 0;
}

/* Only a READ can be put off once it has been carried out. */
static bool is_too_large(const struct sherd_request *r, const struct sherd_answer *a,
                         const struct sherd_router_reply *reply)
{
    return reply->allowance.is_strict && r->kind == SHERD_READ && (r->flags & SHERD_WITH_SHARD) &&
           a->kind == SHERD_STATE && !sherd_router_reply_allows(reply, sent_bytes(a));
}

void sherd_replies_add(struct sherd_replies *replies, const struct sherd_request *r,
                       struct sherd_answer *a, zmq_msg_t *const *framed,
                       struct sherd_router_reply *reply)
{
    if (r->id == 0) return; /* COMMIT, FORGET: nobody waits */
    if (replies->is_waiting && *replies->is_waiting) return;
    if (is_too_large(r, a, reply)) {
        replies->counters->reply_full++;
        make_small(replies, r, SHERD_NACK, SHERD_REASON_FULL, a);
    }
    a->id = r->id;
    a->slot = r->slot;
    a->map_version = replies->partitions->version;
    if (reply->buffer.size > SHERD_ANSWERS_BYTES_MAX ||
        sherd_router_add_answer(reply, a, framed) < 0)
        replies->counters->answers_dropped++;
}

void sherd_replies_add_small(struct sherd_replies *replies, const struct sherd_request *r,
                             enum sherd_message_kind kind, enum sherd_reason reason,
                             struct sherd_router_reply *reply)
{
    struct sherd_answer a;

    make_small(replies, r, kind, reason, &a);
    sherd_replies_add(replies, r, &a, NULL, reply);
}
