#include "server/accounts/audit/stock.h"

#include <bsd/stdlib.h>
#include <sherd/ecc.h>

enum { PAGE_BYTES = 64 << 10 };

void sherd_stock_cancel(struct sherd_stock *v)
{
    sherd_listing_close(v->listing);
    v->listing = NULL;
}

static void list_from(struct sherd_stock *v, uint64_t hash)
{
    const struct sherd_listing_options options = {.partition = v->partition,
                                                  .what = SHERD_LIST_KEYS,
                                                  .from_hash = hash,
                                                  .page_bytes = PAGE_BYTES};

    sherd_stock_cancel(v);
    if (sherd_listing_open(v->engine, &options, &v->listing) < 0) v->slots = 0;
}

void sherd_stock_begin(struct sherd_stock *v, struct sherd_engine *engine, uint16_t partition,
                       uint32_t slots)
{
    const struct sherd_partition *p = sherd_map_partition(sherd_engine_map(engine), partition);

    v->engine = engine;
    v->partition = partition;
    v->k = p->k;
    v->slots = slots;
    v->keys = 0;
    v->scale = 1;
    v->has_wrapped = false;
    for (unsigned slot = 0; slot < SHERD_SLOTS_MAX; slot++) {
        v->nodes[slot] = p->node[slot];
        v->samples[slot].bytes = 0;
    }
    arc4random_buf(&v->first_hash, sizeof(v->first_hash));
    list_from(v, v->first_hash);
}

/* A compressed value counts with its full size, because a listing does not tell the other. */
static void count_key(struct sherd_stock *v, const struct sherd_listed *listed)
{
    for (uint16_t i = 0; i < listed->answers.count; i++) {
        const struct sherd_seen *seen = &listed->seen[i];

        if (sherd_slots_count(seen->holds) < 2 || sherd_meta_is_bare(&seen->meta)) continue;

        size_t bytes = sherd_ecc_shard_size(sherd_meta_k(&seen->meta, v->k),
                                            sherd_meta_coded_size(&seen->meta));

        for (uint32_t rest = seen->shards & v->slots; rest != 0; rest &= rest - 1)
            sherd_key_sample_add(&v->samples[sherd_slots_first(rest)], listed->key, bytes);
    }
}

/* Keys come in the order of their hashes, which are spread evenly. */
static void take_key(struct sherd_stock *v, const struct sherd_listed *listed)
{
    if (v->has_wrapped && listed->key_hash >= v->first_hash) {
        sherd_stock_cancel(v);
    } else if (v->keys == SHERD_STOCK_KEYS_MAX) {
        v->scale = 0x1p64 / ((double)(listed->key_hash - v->first_hash) + 1);
        sherd_stock_cancel(v);
    } else {
        v->keys++;
        count_key(v, listed);
    }
}

bool sherd_stock_step(struct sherd_stock *v)
{
    struct sherd_listed listed;

    while (v->listing) {
        enum sherd_listing_state state = sherd_listing_next(v->listing, &listed);

        if (state == SHERD_LISTING_WAIT) return false;
        if (state == SHERD_LISTING_KEY) {
            take_key(v, &listed);
        } else if (state == SHERD_LISTING_END && !v->has_wrapped) {
            v->has_wrapped = true;
            list_from(v, 0);
        } else {
            if (state != SHERD_LISTING_END) v->slots = 0;
            sherd_stock_cancel(v);
        }
    }
    return true;
}
