/* stock.h - the shards that the voters of one partition hold, as far as their peers confirm it.
 *
 * A shard counts if its node lists it and another voter lists the same write, so a node cannot add
 * keys or sizes of its own. Only metadata are read. Of a large partition, a run of keys from a
 * random position stands for the whole, so the work for one partition is bounded. */
#ifndef SHERD_SERVER_ACCOUNTS_AUDIT_STOCK_H
#define SHERD_SERVER_ACCOUNTS_AUDIT_STOCK_H

#include "client/engine/listing.h"
#include "server/accounts/audit/sample.h"

enum { SHERD_STOCK_KEYS_MAX = 2048 };

struct sherd_stock {
    /* The results. */
    unsigned keys;  /* that were looked at */
    uint32_t slots; /* that have a sample; none if the partition could not be listed */
    double scale;   /* so many bytes of the partition stand behind each byte of a sample */
    uint16_t nodes[SHERD_SLOTS_MAX];
    struct sherd_key_sample samples[SHERD_SLOTS_MAX];

    struct sherd_engine *engine;
    struct sherd_listing *listing;
    uint16_t partition;
    uint8_t k;
    uint64_t first_hash;
    bool has_wrapped;
};

/* Begins with these voters of a partition of the engine's map. */
void sherd_stock_begin(struct sherd_stock *v, struct sherd_engine *engine, uint16_t partition,
                       uint32_t slots);

/* Returns true when it has ended. Until then, call it again after a poll of the engine. */
bool sherd_stock_step(struct sherd_stock *v);

/* Abandons one that is under way, and does nothing with one that has ended or is all zero. */
void sherd_stock_cancel(struct sherd_stock *v);

#endif
