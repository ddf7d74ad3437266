#include "server/recovery/large/claims.h"

#include "client/engine/maps.h"
#include "client/s3/claim.h"

enum {
    PAUSE_MS = 2000,
    PAGE = 256,
    OWN_TIMEOUT_MS = 2000,
};

static bool may_have_buckets(const struct sherd_namespace *ns)
{
    return ns->k != 0 && ns->ordered && ns->kind != SHERD_CACHE &&
           ns->strategy != SHERD_STRATEGY_RAFT;
}

/* Returns false at the end of a round. */
static bool list_next_namespace(struct sherd_claims *c, const struct sherd_turn *t)
{
    static const char kind = S3_RECORD_CLAIM;
    const struct sherd_namespaces *all = &sherd_engine_map(t->engine)->namespaces;

    while (c->place < all->count && !may_have_buckets(&all->list[c->place]))
        c->place++;
    if (c->place >= all->count) return false;

    const struct sherd_bytes prefix = {c->prefix, sherd_key_in_space(all->list[c->place++].id, true,
                                                                     (struct sherd_bytes){&kind, 1},
                                                                     c->prefix)};

    c->source = (struct sherd_source){
        .engine = t->engine,
        .node = t->self,
        .timeout_ms = OWN_TIMEOUT_MS,
        .query = {.prefix = prefix, .count = PAGE}
    };
    sherd_position_set(&c->position, SHERD_ORDERED_AT, prefix);
    return true;
}

static bool leads(const struct sherd_turn *t, struct sherd_bytes key)
{
    const struct sherd_map *map = sherd_engine_map(t->engine);
    const struct sherd_partition *p = sherd_map_find(map, key, sherd_maps_hash_key(map, key));

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];

        if (sherd_engine_is_reachable(t->engine, node))
            return node == t->self && sherd_engine_can_write(t->engine, p);
    }
    return false;
}

/* A claim that was written a moment ago is not even read. Its writer renews it sooner than that,
 * and the readers of a replaced object have so long to take their lease. */
static bool may_be_due(const struct sherd_ordered_item *item, const struct sherd_turn *t)
{
    const struct sherd_entry *last = &item->entries[item->count - 1];
    uint64_t written_ms = sherd_clock_wall_ms(last->version.clock);

    return !sherd_meta_is_bare(&last->meta) &&
           (written_ms + S3_CLAIM_GRACE_MS <= t->wall_ms ||
            sherd_clock_is_ahead(last->version.clock, t->wall_ms));
}

/* Returns a free place, or null. */
static struct sherd_settlement **reap(struct sherd_claims *c)
{
    struct sherd_settlement **free_place = nullptr;

    for (struct sherd_settlement **s = c->settlements; s < c->settlements + SHERD_SETTLEMENTS_MAX;
         s++) {
        if (*s && !sherd_settlement_has_ended(*s)) continue;
        sherd_settlement_free(*s);
        *s = nullptr;
        free_place = s;
    }
    return free_place;
}

static bool is_idle(const struct sherd_claims *c)
{
    for (size_t i = 0; i < SHERD_SETTLEMENTS_MAX; i++)
        if (c->settlements[i]) return false;
    return true;
}

/* Returns false if it has to wait. */
static bool take_claim(struct sherd_claims *c, const struct sherd_turn *t)
{
    const struct sherd_ordered_item *item = &c->source.item;

    sherd_source_follow(&c->source, &c->position);
    if (c->source.state == SHERD_SOURCE_WAITING) return false;
    if (c->source.state != SHERD_SOURCE_HEAD) {
        sherd_source_fini(&c->source);
        c->is_listing = false;
        return true;
    }
    if (may_be_due(item, t) && leads(t, item->key)) {
        struct sherd_settlement **place = reap(c);

        if (!place) return false;
        *place = sherd_settlement_new(c->client, item->key);
    }
    sherd_position_set(&c->position, SHERD_ORDERED_AFTER, item->key);
    return true;
}

void sherd_claims_turn(struct sherd_claims *c, const struct sherd_turn *t)
{
    (void)reap(c);
    if (!sherd_engine_map(t->engine) || t->now_ms < c->round_due_ms) return;
    while (c->is_listing || (c->is_listing = list_next_namespace(c, t)))
        if (!take_claim(c, t)) return;
    if (!is_idle(c)) return; /* or the next round would begin the same claims again */
    c->place = 0;
    c->round_due_ms = t->now_ms + PAUSE_MS;
}

void sherd_claims_fini(struct sherd_claims *c)
{
    if (c->is_listing) sherd_source_fini(&c->source);
    for (size_t i = 0; i < SHERD_SETTLEMENTS_MAX; i++)
        sherd_settlement_free(c->settlements[i]);
}
