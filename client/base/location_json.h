/* location_json.h - the JSON of a location, which the command line and the HTTP API share. It is
 * all here because the library itself does not link Jansson. */
#ifndef SHERD_CLIENT_BASE_LOCATION_JSON_H
#define SHERD_CLIENT_BASE_LOCATION_JSON_H

#include <jansson.h>
#include <sherd/where.h>

static inline const char *sherd_location_kind(const struct sherd_location *l, unsigned slot)
{
    return slot < l->k ? "data" : "parity";
}

/* A node that would take a shard does not hold it yet. */
static inline const char *sherd_location_state(const struct sherd_slot_info *slot, bool is_write)
{
    return is_write && slot->state == SHERD_SLOT_HELD ? "ready"
                                                      : sherd_slot_state_name(slot->state);
}

static inline json_t *sherd_location_slot_json(const struct sherd_location *l,
                                               const struct sherd_slot_info *slot, bool is_write)
{
    return json_pack("{s:i, s:s, s:s, s:b, s:o*, s:s?}", "slot", slot->slot, "kind",
                     sherd_location_kind(l, slot->slot), "state",
                     sherd_location_state(slot, is_write), "learner", slot->learner, "node",
                     slot->state != SHERD_SLOT_VACANT ? json_integer(slot->node) : NULL, "level",
                     slot->level != SHERD_LEVEL_NONE ? sherd_level_name(slot->level) : NULL);
}

/* `is_write`: it is from sherd_alloc(). Returns NULL if there is no memory. */
static inline json_t *sherd_location_json(const struct sherd_location *l, bool is_write)
{
    json_t *slots = json_array();
    int rc = 0;

    for (unsigned i = 0; i < l->slot_count; i++)
        rc |= json_array_append_new(slots, sherd_location_slot_json(l, &l->slots[i], is_write));
    if (rc != 0) {
        json_decref(slots);
        return NULL;
    }
    return json_pack("{s:i, s:i, s:i, s:i, s:o, s:o}", "partition", l->partition, "k", l->k, "m",
                     l->slot_count - l->k, is_write ? "shards_ready" : "shards_held", l->shards,
                     "survives", l->survives < 0 ? json_null() : json_integer(l->survives), "slots",
                     slots);
}

#endif
