/* request.c - the requests that an operation sends. */
#include <string.h>

#include "coord/operation/operation.h"

bool sherd_operation_has_shard(const struct sherd_operation *op, enum sherd_message_kind message)
{
    const struct sherd_meta *meta = message == SHERD_INSERT ? &op->found : &op->writer.meta;

    return (message == SHERD_PREPARE || message == SHERD_INSERT) && !sherd_meta_is_bare(meta);
}

static void fill_prepare(const struct sherd_operation *op, struct sherd_request *out)
{
    const struct sherd_writer *w = &op->writer;

    out->ballot = w->ballot;
    out->version = w->version;
    out->meta = w->meta;
    out->expect = w->expect;
    out->home = op->home;
    bool has_expect = w->conditional || w->finishes;
    out->flags =
        (uint16_t)((has_expect ? SHERD_WITH_EXPECT : 0) |
                   (w->from_reserve ? SHERD_FROM_RESERVE : 0) | (w->finishes ? SHERD_ONE_SHOT : 0) |
                   (w->conditional && op->unread ? SHERD_UNREAD : 0) |
                   (w->conditional && !op->exists ? SHERD_READ_ABSENT : 0) |
                   (op->is_unsized ? SHERD_UNSIZED : 0) | (op->is_recoding ? SHERD_RECODES : 0));
}

static void fill_insert(const struct sherd_operation *op, struct sherd_request *out)
{
    out->ballot = op->chosen;
    out->version = op->version;
    out->meta = op->found;
    out->since = op->reader.answers.confirmed_least;
    out->flags = SHERD_COMMITTED | SHERD_FROM_RESERVE;
}

/* Explain, a repair and shedding take it that shards are whole which they do not fetch. */
static bool relies_on_unseen_shards(const struct sherd_operation *op)
{
    return op->ask_all || op->goal == SHERD_GOAL_REPAIR || op->goal == SHERD_GOAL_SHED;
}

/* The reserve is for a Finish or a delete (PROTOCOL 8). */
static void fill_promise(const struct sherd_operation *op, struct sherd_request *out)
{
    out->ballot = op->finisher.ballot;
    if (!op->promise_write || (op->meta.flags & SHERD_META_TOMBSTONE) || op->frees_room)
        out->flags |= SHERD_FROM_RESERVE;
    if (op->promise_write && !op->exists) out->flags |= SHERD_READ_ABSENT;
}

void sherd_operation_request(const struct sherd_operation *op, const struct sherd_effect *effect,
                             struct sherd_request *out)
{
    memset(out, 0, sizeof(*out));
    out->id = effect->quiet ? 0 : op->tag | op->round;
    out->kind = effect->message;
    out->epoch = op->partition->epoch;
    out->key = op->key;
    out->key_hash = op->key_hash;
    out->shard_frame = -1;
    switch (effect->message) {
    case SHERD_PREPARE: fill_prepare(op, out); break;
    case SHERD_INSERT: fill_insert(op, out); break;
    case SHERD_PROMISE: fill_promise(op, out); break;
    case SHERD_READ:
        if (op->is_unnoticed || sherd_goal_is_upkeep(op->goal)) out->flags |= SHERD_UNNOTICED;
        if (op->verifies_whole && op->round == 1) out->flags |= SHERD_UNCHECKED;
        if (relies_on_unseen_shards(op)) out->flags |= SHERD_CHECK;
        if ((effect->slots & op->reader.paying) == 0) out->flags |= SHERD_FURTHER;
        break;
    case SHERD_RECALL: out->ballot = op->attempt; break;
    case SHERD_QUEUE:
        out->ballot = (struct sherd_ballot){.clock = op->tag, .client = op->place.client};
        out->since = effect->quiet ? 0 : op->place.wait_ms;
        if (op->place.shares) out->flags |= SHERD_SHARES_TURN;
        break;
    case SHERD_SHED: out->ballot = op->chosen; break;
    case SHERD_ABORT:
        out->ballot = op->writer.ballot;
        if (op->writer.outvoted) out->flags |= SHERD_OUTVOTED;
        if (op->writer.from_reserve) out->flags |= SHERD_FROM_RESERVE;
        break;
    case SHERD_COMMIT:
        out->ballot = op->commit_ballot;
        out->acked = op->commit_mask;
        break;
    default: break;
    }
}
