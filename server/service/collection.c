#include "server/service/collection.h"

#include "coord/base/bytes.h"
#include "coord/replica/collect.h"

enum { FULL_DISK_KEYS_MAX = 16 };

/* On a disk a change takes space before it frees any, and a turn that does not fit is undone. The
 * background scan finds the rest of the batch again. */
static bool must_stop(const struct sherd_store *store, size_t count)
{
    bool is_in_memory = store->ops->limit != NULL;

    if (count == SHERD_BATCH_KEYS_MAX) return true;
    return count >= FULL_DISK_KEYS_MAX && !is_in_memory && !store->ops->has_room(store, 0, 0, true);
}

/* Returns the number of keys that it has served. */
static size_t serve_keys(struct sherd_key_requests *k, const struct sherd_request *batch,
                         uint8_t *verdicts, struct sherd_router_reply *reply)
{
    const struct sherd_store *store = sherd_stores_of(k->stores, batch->partition);
    struct sherd_partition_state *state = &k->partitions->states[batch->partition];
    struct sherd_request r;
    size_t count = 0, at = 0;

    /* A damaged record makes the node give up the partition. */
    while (state->incarnation != 0 && !must_stop(store, count) &&
           sherd_collect_next(batch, &at, &r)) {
        sherd_key_requests_place(k, &r);
        if (r.partition != batch->partition) break;
        if (r.kind == SHERD_FORGET) sherd_collect_prepare_forget(state, &r, k->clock->wall_ms);
        verdicts[count++] = sherd_key_requests_serve_quietly(k, &r, reply);
    }
    return count;
}

static void ask_for_keys(struct sherd_key_requests *k, const struct sherd_request *batch)
{
    struct sherd_request r;

    for (size_t at = 0, i = 0; i < SHERD_BATCH_KEYS_MAX && sherd_collect_next(batch, &at, &r);
         i++) {
        sherd_key_requests_place(k, &r);
        if (r.partition == batch->partition)
            sherd_records_ask_for(k->records, r.partition, r.key_hash);
    }
}

void sherd_collection_serve(struct sherd_key_requests *k, const struct sherd_request *batch,
                            struct sherd_router_reply *reply)
{
    const struct sherd_store *store = sherd_stores_of(k->stores, batch->partition);
    uint8_t body[SHERD_VERDICTS_AT + SHERD_BATCH_KEYS_MAX];
    struct sherd_answer a = {.kind = SHERD_PAGE, .epoch = batch->epoch};
    bool was_impatient;

    if (store->is_impatient) ask_for_keys(k, batch);
    if (!sherd_records_begin_batch(k->records, &was_impatient)) return;

    bool has_begun = store->ops->fault(store) == 0 &&
                     sherd_collect_begin(&k->partitions->states[batch->partition], batch);
    size_t count = has_begun ? serve_keys(k, batch, body + SHERD_VERDICTS_AT, reply) : 0;

    sherd_records_end_batch(k->records, was_impatient);
    if (!has_begun) {
        sherd_replies_add_small(k->replies, batch, SHERD_NACK, SHERD_REASON_NONE, reply);
        return;
    }
    sherd_metadata_keep_floor(k->metadata, batch->partition);
    if (batch->kind == SHERD_FORGET) {
        sherd_replies_add_small(k->replies, batch, SHERD_ACK, SHERD_REASON_NONE, reply);
        return;
    }
    sherd_bytes_put_u32(body, sherd_work_queues_pause_ms(k->queues, batch->partition));
    a.body = (struct sherd_bytes){body, SHERD_VERDICTS_AT + count};
    sherd_replies_add(k->replies, batch, &a, NULL, reply);
}
