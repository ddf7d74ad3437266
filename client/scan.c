/* scan.c - sherd_scan: partition by partition, key by key. */
#include <errno.h>
#include <string.h>

#include "client/clock.h"
#include "client/maps.h"
#include "client/walk.h"

enum { FIRST_RECORDS = 128 }; /* many callers stop after a few keys */

struct scan {
    struct sherd_walk walk; /* first */
    bool (*each)(void *context, struct sherd_bytes key, uint64_t size);
    void *context;
    uint32_t ns; /* its number, as in struct sherd_op */
};

static void hand_out(struct scan *s, struct sherd_bytes key, uint64_t size)
{
    /* LOST stays: the next scan goes on behind what was lost. */
    if (!s->each(s->context, key, size)) sherd_walk_end(&s->walk, s->walk.outcome);
}

/* The answers leave it open whether there is a value: look, which decides. */
static int look(struct scan *s, struct sherd_bytes key)
{
    struct sherd_op op = {.kind = SHERD_OP_LOOK, .ns = s->ns, .key = key};
    int rc = sherd_run(s->walk.client, &op);

    if (rc < 0) return rc;
    if (op.outcome == SHERD_OK)
        hand_out(s, key, op.size);
    else if (op.outcome != SHERD_NOT_FOUND && op.outcome != SHERD_LOST)
        sherd_walk_end(&s->walk, op.outcome);
    return 0;
}

static int take(struct sherd_walk *w, const struct sherd_partition *p,
                const struct sherd_listed *key)
{
    struct scan *s = (struct scan *)w;
    struct sherd_bytes within = sherd_key_within(key->key);
    uint64_t wall_ms = sherd_clock_wall_ms_now();
    struct sherd_choice choice;

    if (!sherd_client_is_key(within)) return 0; /* a chunk: its value has a key of its own */
    sherd_choose(p, &key->answers, wall_ms, &choice);
    if (choice.verdict != SHERD_CHOICE_COMPLETE) return look(s, within);
    if (choice.seen && !sherd_meta_is_absent(&choice.seen->meta, wall_ms) &&
        !(choice.seen->meta.flags & SHERD_META_LOST))
        hand_out(s, within, choice.seen->meta.size);
    return 0;
}

/* Which of the namespace's partitions to begin with: that of the key `after`, behind it. */
static uint16_t begin_behind(struct sherd_walk *w, const struct sherd_namespace *ns,
                             struct sherd_bytes after)
{
    const struct sherd_map *map = sherd_engine_map(w->client->engine);
    struct sherd_bytes last = {w->last, sherd_key_in(ns->id, after, w->last)};

    if (after.size == 0) return 0;
    w->last_size = last.size;
    return (uint16_t)(sherd_maps_partition_of(map, last) - ns->first);
}

/* Partition by partition, as long as there is the namespace. */
static int scan_all(struct scan *s, struct sherd_bytes within, struct sherd_bytes after)
{
    const struct sherd_namespace *ns = sherd_engine_namespace(s->walk.client->engine);
    uint16_t id = ns ? ns->id : 0, part = ns ? begin_behind(&s->walk, ns, after) : 0;
    uint8_t prefix[SHERD_KEY_BYTES_MAX];
    int rc = 0;

    s->ns = id + 1U;
    s->walk.prefix = (struct sherd_bytes){prefix, sherd_key_in(id, within, prefix)};
    for (; !s->walk.is_over && rc == 0; part++) {
        ns = sherd_engine_namespace(s->walk.client->engine);
        if (!ns || ns->id != id) sherd_walk_end(&s->walk, SHERD_NO_NAMESPACE);
        if (s->walk.is_over || part >= ns->partitions) break;
        rc = sherd_walk_partition(&s->walk, (uint16_t)(ns->first + part));
    }
    return rc;
}

int sherd_scan(struct sherd_client *c, struct sherd_bytes prefix, struct sherd_bytes after,
               bool (*each)(void *context, struct sherd_bytes key, uint64_t size), void *context,
               enum sherd_outcome *outcome)
{
    struct scan s = {
        .walk = {.client = c, .first_records = FIRST_RECORDS, .take = take},
        .each = each,
        .context = context
    };
    const struct sherd_map *map;
    int rc;

    if (prefix.size > SHERD_KEY_MAX || (after.size != 0 && !sherd_client_is_key(after)))
        return -EINVAL;
    rc = sherd_client_wait_for_map(c, c->timeout_ms, &map);
    if (rc < 0) return rc;
    if (map)
        rc = scan_all(&s, prefix, after);
    else
        sherd_walk_end(&s.walk, SHERD_NO_CLUSTER);
    *outcome = s.walk.outcome;
    return rc;
}
