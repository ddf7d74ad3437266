#include "tests/simulation/scenarios/expiry.h"

#include <sys/param.h>

enum {
    VALUES_MAX = 1024,
    /* After so long a value may count as none, though a node may have it. */
    GONE_MS = 40 * 1000,
};

struct written {
    struct sim_cluster *cluster;
    uint8_t key;
    int64_t value;
    uint64_t checksum, expires_ms;
    bool may_be_gone; /* the history allows it to become none */
};

struct sim_expiry {
    uint32_t count;
    struct written values[VALUES_MAX];
};

void sim_expiry_open(struct sim_cluster *c)
{
    if (!c->config.expiry) return;
    c->expiry = sim_alloc_raw(&c->world, sizeof(*c->expiry));
    c->expiry->count = 0;
}

static bool is_of(const struct written *w, const struct sherd_meta *meta)
{
    return w->checksum == meta->checksum && w->expires_ms == meta->expires_ms;
}

static bool is_held(const struct written *w)
{
    for (uint8_t i = 0; i < w->cluster->nodes; i++) {
        const struct sherd_record *r = &w->cluster->node[i].cells[w->key].record;
        for (const struct sherd_entry *e = r->entries; e < r->entries + r->count; e++)
            if (is_of(w, &e->meta)) return true;
    }
    return false;
}

static void let_go(void *context, uint64_t argument)
{
    struct written *w = context;
    struct sim_cluster *c = w->cluster;
    struct history_call *call = NULL;

    (void)argument;
    if (!w->may_be_gone && is_held(w))
        call = history_add(&c->history[w->key], HISTORY_CAS, c->world.order);
    if (!call) return;
    call->expect = w->value;
    w->may_be_gone = true;
}

static uint64_t draw_expiry(const struct sim_op *o)
{
    static const uint64_t longest_ms[] = {0, 3, 30, 300, 3000, 30000};
    struct sim_cluster *c = o->client->cluster;
    uint64_t most_ms = longest_ms[sim_below(&c->world, sizeof(longest_ms) / sizeof(longest_ms[0]))];

    if (o->kind == HISTORY_INCREMENT && o->op.exists) return o->op.found.expires_ms;
    if (most_ms == 0) return 0;
    return sim_wall_ms(c, o->client->skew_ms) + 1 + sim_below(&c->world, most_ms);
}

static void note(struct sim_cluster *c, uint8_t key, int64_t value, const struct sherd_meta *meta)
{
    uint64_t now_ms = sim_wall_ms(c, 0);
    struct written *w = NULL;

    SHERD_ASSERT(c->expiry->count < VALUES_MAX);
    w = &c->expiry->values[c->expiry->count++];
    *w = (struct written){c, key, value, meta->checksum, meta->expires_ms, false};
    if (w->expires_ms == 0) return;
    sim_trace(&c->world, "value %lld expires in %lld ms", (long long)value,
              (long long)(w->expires_ms - now_ms));
    sim_after(&c->world, (MAX(w->expires_ms, now_ms) - now_ms + GONE_MS) * SIM_MS, let_go, w, 0);
}

void sim_expiry_give(struct sim_op *o)
{
    if (!o->client->cluster->expiry || o->value == 0) return;
    o->op.meta.expires_ms = draw_expiry(o);
    note(o->client->cluster, o->key, o->value, &o->op.meta);
}

void sim_expiry_note_marker(struct sim_cluster *c, uint8_t key, const struct sherd_meta *meta)
{
    if (meta->expires_ms != 0) note(c, key, HISTORY_LOST, meta);
}

bool sim_expiry_is_due(const struct sim_cluster *c, const struct sherd_meta *meta)
{
    return sherd_meta_is_expired(meta, sim_wall_ms(c, c->ahead_ms));
}

static const struct written *find(const struct sim_expiry *x, uint8_t key,
                                  const struct sherd_meta *meta)
{
    for (const struct written *w = x->values; w < x->values + x->count; w++)
        if (w->key == key && is_of(w, meta)) return w;
    return NULL;
}

void sim_expiry_note_collected(struct sim_cluster *c, uint8_t key, const struct sherd_meta *meta)
{
    struct sim_expiry *x = c->expiry;

    for (uint32_t i = 0; x && meta->expires_ms != 0 && i < x->count; i++)
        if (x->values[i].key == key && is_of(&x->values[i], meta)) let_go(&x->values[i], 0);
}

int64_t sim_expiry_value_of(const struct sim_cluster *c, uint8_t key, const struct sherd_meta *meta)
{
    const struct written *w = find(c->expiry, key, meta);

    SHERD_ASSERT(w != NULL);
    return w->value;
}

int64_t sim_expiry_look(const struct sim_op *o)
{
    struct sim_cluster *c = o->client->cluster;
    const struct written *w = NULL;

    if (!c->expiry || (o->op.found.size == 0 && o->op.found.expires_ms == 0)) return HISTORY_NONE;
    w = find(c->expiry, o->key, &o->op.found);
    if (!w) {
        sim_fail(&c->world, "key %u: a value has another expiry than it was written with", o->key);
        return HISTORY_NONE;
    }
    if (o->op.exists) {
        if (o->began_order > c->clock_set_order && sherd_meta_is_expired(&o->op.found, o->began_ms))
            sim_fail(&c->world, "key %u: value %lld is there, and has expired", o->key,
                     (long long)w->value);
        return HISTORY_NONE;
    }
    if (!sim_expiry_is_due(c, &o->op.found))
        sim_fail(&c->world, "key %u: value %lld is gone, and has expired by no clock", o->key,
                 (long long)w->value);
    c->counts->expired++;
    return w->value;
}

void sim_expiry_strip(struct sim_node *n, uint8_t key)
{
    struct sim_cluster *c = n->cluster;
    struct sherd_record *r = &n->cells[key].record;
    uint64_t wall_ms = sim_wall_ms(c, n->skew_ms);

    for (struct sherd_entry *e = r->entries; e < r->entries + r->count; e++) {
        if (!e->has_shard) continue;
        if (sherd_entry_is_gone(e, wall_ms))
            c->counts->stripped++;
        else if (c->config.full_cache && sherd_entry_is_gone_from_cache(e, wall_ms) &&
                 sim_bad_luck(c, c->weather.pressed))
            c->counts->freed_early++;
        else
            continue;
        e->has_shard = false;
        e->shard = (struct sherd_bytes){NULL, 0};
    }
}
