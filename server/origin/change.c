#include "server/origin/change.h"

#include <sherd/attributes.h>

#include "coord/base/bytes.h"
#include "coord/operation/large/chunk.h"

/* A record has one of these attributes, with an empty value, unless it holds a plain value. */
static constexpr char DELETED[] = "\007\000\000deleted";
static constexpr char CHUNKS[] = "\006\000\000chunks";

enum sherd_outcome sherd_origin_change_store(struct sherd_worker *w, const char *prefix,
                                             const struct sherd_origin_change *change,
                                             uint64_t expires_ms)
{
    struct sherd_op set = {.kind = SHERD_OP_SET, .value = change->value, .expires_ms = expires_ms};
    uint8_t name[3 * sizeof(uint64_t)];

    if (change->is_deletion) set.attributes = (struct sherd_bytes){DELETED, sizeof(DELETED) - 1};
    if (change->chunks.stamp != 0) {
        uint8_t *at = sherd_bytes_put_u64(name, change->chunks.stamp);

        sherd_bytes_put_u64(sherd_bytes_put_u64(at, change->chunks.uploader), change->chunks.size);
        set.value = (struct sherd_bytes){name, sizeof(name)};
        set.attributes = (struct sherd_bytes){CHUNKS, sizeof(CHUNKS) - 1};
    }
    return sherd_worker_run_on(w, prefix, &set);
}

enum sherd_outcome sherd_origin_change_load(struct sherd_worker *w, const char *prefix,
                                            struct sherd_stored_change *out)
{
    struct sherd_op get = {.kind = SHERD_OP_GET, .tell_deletion = true};
    struct sherd_origin_change *change = &out->change;
    struct sherd_bytes empty;

    sherd_worker_run_on(w, prefix, &get);
    *out = (struct sherd_stored_change){.stored = get.result};
    if (get.outcome != SHERD_OK) return get.outcome;
    change->is_deletion = sherd_attributes_find(get.result.attributes, "deleted", &empty);
    change->value = (struct sherd_bytes){get.result.data, get.result.size};
    if (!sherd_attributes_find(get.result.attributes, "chunks", &empty)) return SHERD_OK;

    struct sherd_bytes_reader in = sherd_bytes_read(change->value);

    change->chunks.stamp = sherd_bytes_take_u64(&in);
    change->chunks.uploader = sherd_bytes_take_u64(&in);
    change->chunks.size = sherd_bytes_take_u32(&in);
    if (!sherd_stamp_is_plain(change->chunks.stamp))
        change->chunks.size |= (uint64_t)sherd_bytes_take_u32(&in) << 32;
    change->value = (struct sherd_bytes){};
    return in.broken ? SHERD_DAMAGED : SHERD_OK;
}
