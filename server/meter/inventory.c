#include "server/meter/inventory.h"

#include <string.h>

#include "client/base/clock.h"

enum {
    /* A shard that the disk gives only at times can leave a small error, which a count ends. */
    RECOUNT_MS = 3600 * 1000,
    RECORDS_A_CLOCK_READING = 8,
};

void sherd_inventory_fini(struct sherd_inventory *inventory)
{
    sherd_holdings_fini(&inventory->holdings);
    sherd_holdings_fini(&inventory->counted);
    *inventory = (struct sherd_inventory){0};
}

void sherd_inventory_advance(struct sherd_inventory *inventory,
                             const struct sherd_local_clock *clock)
{
    uint64_t time_ms = sherd_local_clock_cluster_ms(clock);

    if (clock->now_ms == inventory->advanced_ms) return;
    inventory->held += (sherd_meter_byte_ms)inventory->holdings.lasting_bytes *
                       (clock->now_ms - inventory->advanced_ms);
    inventory->held_ttl += sherd_holdings_advance(&inventory->holdings, time_ms);
    inventory->advanced_ms = clock->now_ms;
    if (inventory->is_counting) sherd_holdings_advance(&inventory->counted, time_ms);
}

static bool has_passed(const struct sherd_store_key *at, const struct sherd_store_key *key)
{
    if (key->partition != at->partition) return key->partition < at->partition;
    if (key->hash != at->hash) return key->hash < at->hash;
    return sherd_store_compare_keys(key->key, at->key) <= 0;
}

void sherd_inventory_note(struct sherd_inventory *inventory, const struct sherd_store_key *key,
                          const struct sherd_record_holdings *before,
                          const struct sherd_record_holdings *after)
{
    if (inventory->is_known && !sherd_holdings_replace(&inventory->holdings, before, after))
        inventory->due_ms = 0;
    if (inventory->is_counting && has_passed(&inventory->at, key) &&
        !sherd_holdings_replace(&inventory->counted, before, after))
        inventory->due_ms = 0;
}

static uint64_t mix(uint64_t signature, uint64_t number)
{
    const uint64_t prime = UINT64_C(0x100000001b3); /* of FNV */

    return (signature ^ number) * prime;
}

/* Changes whenever the records that count may have changed other than by a request. */
static uint64_t signature_of(const struct sherd_records *records, const struct sherd_namespace *ns)
{
    uint64_t signature = mix(1, records->damage.shards);

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        const struct sherd_partition_state *state = &records->partitions->states[p];
        const struct sherd_store *store = sherd_stores_of(records->stores, p);

        signature = mix(signature, state->voter ? state->incarnation : 0);
        if (store->ops->generation) signature = mix(signature, store->ops->generation(store, p));
    }
    return signature;
}

static void begin_if_due(struct sherd_inventory *inventory, const struct sherd_records *records,
                         const struct sherd_namespace *ns)
{
    uint64_t signature = signature_of(records, ns);
    uint64_t time_ms = sherd_local_clock_cluster_ms(records->clock);
    bool was_clock_ahead = inventory->holdings.at_ms > time_ms + SHERD_CLOCK_AHEAD_MAX_MS;

    if (signature == inventory->signature && records->clock->now_ms < inventory->due_ms &&
        !was_clock_ahead)
        return;
    inventory->signature = signature;
    inventory->due_ms = records->clock->now_ms + RECOUNT_MS;
    inventory->is_counting = true;
    inventory->counted.at_ms = time_ms;
    inventory->at = (struct sherd_store_key){.partition = ns->first};
}

static void leave_partition(struct sherd_inventory *inventory, const struct sherd_namespace *ns)
{
    inventory->at = (struct sherd_store_key){.partition = (uint16_t)(inventory->at.partition + 1)};
    if (inventory->at.partition < ns->first + ns->partitions) return;
    sherd_holdings_fini(&inventory->holdings);
    inventory->holdings = inventory->counted;
    inventory->counted = (struct sherd_holdings){0};
    inventory->is_counting = false;
    inventory->is_known = true;
}

/* Counts one record, or leaves a partition. Returns false if the store cannot be read now. */
static bool count_next(struct sherd_inventory *inventory, struct sherd_records *records,
                       const struct sherd_namespace *ns)
{
    static const struct sherd_record_holdings none;
    struct sherd_record_holdings found;
    struct sherd_store_key key;
    struct sherd_record record;
    int rc = records->partitions->states[inventory->at.partition].voter
                 ? sherd_records_next(records, &inventory->at, false, &key, &record)
                 : 0;

    if (rc == 0) leave_partition(inventory, ns);
    if (rc <= 0) return rc == 0;
    memcpy(inventory->key, key.key.data, key.key.size);
    inventory->at.hash = key.hash;
    inventory->at.key = (struct sherd_bytes){inventory->key, key.key.size};
    sherd_record_holdings_of(&record, ns->k, &found);
    if (!sherd_holdings_replace(&inventory->counted, &none, &found)) inventory->due_ms = 0;
    return true;
}

void sherd_inventory_step(struct sherd_inventory *inventory, struct sherd_records *records,
                          const struct sherd_namespace *ns, uint64_t until_us)
{
    sherd_inventory_advance(inventory, records->clock);
    if (!inventory->is_counting) begin_if_due(inventory, records, ns);
    for (unsigned i = 1; inventory->is_counting && count_next(inventory, records, ns); i++)
        if (i % RECORDS_A_CLOCK_READING == 0 && sherd_clock_now_us() >= until_us) return;
}
