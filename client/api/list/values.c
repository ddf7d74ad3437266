#include "client/api/list/values.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/value/pieces.h"

enum { FIRST_BYTES = 16 << 10 };

void sherd_page_values_fini(struct sherd_page_values *v) { free(v->bytes); }

void sherd_page_values_begin(struct sherd_page_values *v, size_t count)
{
    size_t share = count == 0 ? 0 : SHERD_LIST_VALUES_BYTES / count;

    v->size = 0;
    v->value_max = (uint16_t)MIN(share, SHERD_LIST_VALUE_MAX);
}

static bool reserve(struct sherd_page_values *v, size_t more)
{
    if (v->bytes && v->size + more <= v->capacity) return true;

    size_t capacity = MIN(2 * v->size + more + FIRST_BYTES, SHERD_LIST_VALUES_BYTES);
    uint8_t *bytes = v->size + more <= capacity ? realloc(v->bytes, capacity) : NULL;

    if (!bytes) return false;
    v->bytes = bytes;
    v->capacity = capacity;
    return true;
}

static const struct sherd_seen *find_version(const struct sherd_answers *a, struct sherd_version v)
{
    const struct sherd_ballot version = {.clock = v.clock, .client = v.client, .epoch = v.epoch};

    for (const struct sherd_seen *seen = a->seen; seen < a->seen + a->count; seen++)
        if (sherd_ballot_equal(seen->version, version)) return seen;
    return NULL;
}

/* Returns false unless all data shards of the version have come, and are intact. */
static bool gather(const struct sherd_listed *listed, const struct sherd_seen *seen, uint8_t k,
                   const void *shards[])
{
    for (uint8_t slot = 0; slot < k; slot++) {
        if (!sherd_slots_has(seen->pieces, slot)) return false;

        const struct sherd_entry piece = {.meta = seen->meta,
                                          .has_shard = true,
                                          .shard = listed->shards[slot],
                                          .crc = listed->crc[slot]};

        if (!sherd_listed_shard_is_of(listed, slot, seen) ||
            piece.shard.size != listed->shards[0].size || !sherd_piece_is_intact(&piece, k))
            return false;
        shards[slot] = piece.shard.data;
    }
    return true;
}

void sherd_page_values_add(struct sherd_page_values *v, const struct sherd_engine *e,
                           const struct sherd_listed *listed, struct sherd_list_item *item)
{
    const struct sherd_seen *seen =
        v->value_max != 0 ? find_version(&listed->answers, item->version) : NULL;

    if (!seen || sherd_meta_is_bare(&seen->meta) || (seen->meta.flags & SHERD_META_LARGE)) return;

    const struct sherd_partition *p =
        sherd_map_find(sherd_engine_map(e), listed->key, listed->key_hash);
    size_t size = (size_t)seen->meta.size + seen->meta.attributes_size;
    uint8_t k = sherd_meta_k(&seen->meta, p->k);
    const void *shards[SHERD_SLOTS_MAX] = {NULL};

    if (size > v->value_max || !gather(listed, seen, k, shards) || !reserve(v, size)) return;

    struct sherd_joined joined = {.value = v->bytes + v->size};
    int rc = sherd_shards_join(sherd_engine_code(e, p, k), shards, listed->shards[0].size,
                               &seen->meta, &joined);

    free(joined.packed);
    if (rc < 0) return;
    v->size += size;
    item->has_value = true;
    item->value.size = seen->meta.size;
    item->attributes.size = seen->meta.attributes_size;
}

void sherd_page_values_seal(const struct sherd_page_values *v, struct sherd_list_item *items,
                            size_t count)
{
    const uint8_t *at = v->bytes;

    for (size_t i = 0; i < count; i++) {
        if (!items[i].has_value) continue;
        items[i].value.data = at;
        at += items[i].value.size;
        items[i].attributes.data = at;
        at += items[i].attributes.size;
    }
}
