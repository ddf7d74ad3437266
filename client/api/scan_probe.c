#include "client/api/scan_probe.h"

#include <string.h>

#include "client/value/compute.h"
#include "coord/operation/large/chunk.h"

void sherd_probe_fini(struct sherd_probe *p)
{
    for (size_t i = 0; i < p->op_count; i++) {
        if (p->ops[i].internal) sherd_engine_forget(sherd_client_engine(p->client), &p->ops[i]);
        sherd_value_fini(&p->ops[i].result);
    }
    p->op_count = 0;
}

static void fail(struct sherd_probe *p, enum sherd_outcome outcome)
{
    p->outcome = outcome;
    p->state = SHERD_PROBE_FAILED;
}

/* The entry of a large value outlives the loss of its chunks, which are in other partitions. */
static void note_value(struct sherd_probe *p)
{
    bool has_chunks = p->stamp != 0 && !p->is_cache;

    p->next_chunk = 0;
    p->state = has_chunks ? SHERD_PROBE_STATS_CHUNKS : SHERD_PROBE_FOUND;
}

void sherd_probe_begin(struct sherd_probe *p, const struct sherd_partition *partition,
                       const struct sherd_listed *listed)
{
    struct sherd_bytes key = sherd_key_of_caller(listed->key);
    uint64_t wall_ms = sherd_now_ms(p->client);
    struct sherd_choice choice;

    p->found = (struct sherd_scanned){.key.data = p->key, .key.size = key.size};
    memcpy(p->key, key.data, key.size);
    p->state = SHERD_PROBE_IDLE;
    sherd_choose(partition, &listed->answers, wall_ms, &choice);
    /* The pages leave it open whether there is a value, so a read has to decide. */
    if (choice.verdict != SHERD_CHOICE_COMPLETE) {
        if (sherd_key_is_reserved(listed->key) || sherd_client_is_key(key))
            p->state = SHERD_PROBE_STATS_KEY;
        return;
    }
    if (!choice.seen || sherd_meta_is_absent(&choice.seen->meta, wall_ms)) return;

    const struct sherd_meta *meta = &choice.seen->meta;

    p->found.size = sherd_meta_value_size(meta);
    p->found.is_lost = (meta->flags & SHERD_META_LOST) != 0;
    p->version = sherd_version_of(choice.seen->version);
    p->stamp = (meta->flags & SHERD_META_LARGE) ? meta->checksum : 0;
    p->uploader = sherd_meta_uploader(meta, choice.seen->version);
    note_value(p);
}

static void stat_key(struct sherd_probe *p, struct sherd_bytes key)
{
    struct sherd_op *op = &p->ops[p->op_count++];

    *op = (struct sherd_op){
        .kind = SHERD_OP_LOOK, .ns = p->ns, .key = key, .tell_deletion = true, .skip_origin = true};
    if (sherd_engine_submit(sherd_client_engine(p->client), op) < 0) op->outcome = SHERD_NO_MEMORY;
}

static bool has_more_chunks(const struct sherd_probe *p)
{
    return p->next_chunk < sherd_chunk_count(p->stamp, p->found.size);
}

static void stat_chunks(struct sherd_probe *p)
{
    struct sherd_chunk chunk = {.stamp = p->stamp, .client = p->uploader, .owner = p->found.key};

    do {
        uint8_t *key = p->chunk_keys[p->op_count];

        chunk.index = p->next_chunk++;
        stat_key(p, (struct sherd_bytes){key, sherd_chunk_key(&chunk, key)});
    } while (p->op_count < SHERD_PROBE_OPS && has_more_chunks(p));
}

static void judge_key(struct sherd_probe *p)
{
    const struct sherd_op *op = &p->ops[0];
    bool is_same_upload = op->large == p->stamp && op->uploader == p->uploader;

    if (op->outcome == SHERD_NOT_FOUND) {
        p->state = SHERD_PROBE_IDLE;
        return;
    }
    if (op->outcome != SHERD_OK && op->outcome != SHERD_LOST) {
        fail(p, op->outcome);
        return;
    }
    p->found.size = op->size;
    p->found.is_lost = op->outcome == SHERD_LOST;
    p->version = op->result.version;
    p->stamp = op->large;
    p->uploader = op->uploader;
    if (p->state == SHERD_PROBE_STATS_KEY) {
        note_value(p);
        return;
    }
    /* The chunks of a value that has been replaced are missing for a good reason. */
    if (is_same_upload) p->found.is_lost = true;
    p->state = SHERD_PROBE_FOUND;
}

static void judge_chunks(struct sherd_probe *p)
{
    enum sherd_outcome outcome = SHERD_OK;

    for (size_t i = 0; i < p->op_count && outcome == SHERD_OK; i++)
        outcome = p->ops[i].outcome;
    if (outcome == SHERD_LOST || outcome == SHERD_NOT_FOUND)
        p->state = SHERD_PROBE_STATS_KEY_AGAIN;
    else if (outcome != SHERD_OK)
        fail(p, outcome);
    else if (!has_more_chunks(p))
        p->state = SHERD_PROBE_FOUND;
}

static bool is_waiting(const struct sherd_probe *p)
{
    for (size_t i = 0; i < p->op_count; i++)
        if (p->ops[i].internal) return true;
    return false;
}

bool sherd_probe_step(struct sherd_probe *p)
{
    while (p->state >= SHERD_PROBE_STATS_KEY) {
        bool is_at_chunks = p->state == SHERD_PROBE_STATS_CHUNKS;

        if (p->op_count == 0 && is_at_chunks) stat_chunks(p);
        if (p->op_count == 0) stat_key(p, p->found.key);
        if (is_waiting(p)) return false;
        if (is_at_chunks)
            judge_chunks(p);
        else
            judge_key(p);
        sherd_probe_fini(p);
    }
    if (p->found.is_lost) p->found.size = 0;
    return true;
}
