#include "client/engine/near/near.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/engine/near/follower.h"
#include "client/value/compute.h"
#include "client/value/key_space.h"
#include "client/value/value.h"

enum {
    INTERVAL_US_MAX = 20000,
    ASKS_PER_BOUND = 4,
    IDLE_US = 60 * 1000000, /* a namespace that is not read for so long is no longer followed */
    VALUE_SHARE = 8,        /* no value takes more than this part of the cache */
    DELIVERIES_MAX = 1024,  /* between two looks at the sockets */
};

struct sherd_near {
    struct sherd_near_parts parts;
    struct sherd_near_listener listener;
    struct sherd_near_table table;
    uint64_t staleness_us, value_bytes_max;
    bool is_on_request;
    struct sherd_op *first_hit, *last_hit; /* linked by `internal`; the last points to itself */
    unsigned follower_count;
    struct sherd_near_follower *followers[SHERD_NAMESPACES_MAX];
};

/* ---- changes ---- */

static struct sherd_ballot ballot_of(struct sherd_version v)
{
    return (struct sherd_ballot){.clock = v.clock, .client = v.client, .epoch = v.epoch};
}

static bool holds_at_least(const struct sherd_near_entry *e, struct sherd_ballot version)
{
    return e->has_value && sherd_ballot_compare(ballot_of(e->value.version), version) >= 0;
}

static void hear(struct sherd_near *n, struct sherd_near_entry *e, struct sherd_ballot version)
{
    if (holds_at_least(e, version)) return;
    sherd_near_table_drop_value(&n->table, e);
    if (sherd_ballot_compare(version, e->heard) > 0) e->heard = version;
    e->heard_us = sherd_clock_now_us();
}

static void on_change(void *context, struct sherd_near_key key, struct sherd_ballot version)
{
    struct sherd_near *n = context;
    struct sherd_near_entry *e = sherd_near_table_find(&n->table, key);

    if (e) hear(n, e, version);
}

static void on_gap(void *context, uint16_t ns)
{
    sherd_near_table_remove_namespace(&((struct sherd_near *)context)->table, ns);
}

/* ---- following ---- */

/* Begins to follow the namespace if need be. Returns NULL if it cannot. */
static struct sherd_near_follower *follower_of(struct sherd_near *n, uint16_t ns)
{
    for (unsigned i = 0; i < n->follower_count; i++)
        if (n->followers[i]->ns == ns) return n->followers[i];
    if (n->follower_count == SHERD_NAMESPACES_MAX) return NULL;

    struct sherd_near_follower *f = sherd_near_follower_new(&n->listener, ns);

    if (f) n->followers[n->follower_count++] = f;
    return f;
}

void sherd_near_follow(struct sherd_near *n, uint64_t now_us)
{
    for (unsigned i = n->follower_count; i-- > 0;) {
        struct sherd_near_follower *f = n->followers[i];

        if (f->due_us > now_us) continue;
        if (f->read_us + IDLE_US > now_us &&
            sherd_namespaces_numbered(&n->parts.current->map->namespaces, f->ns)) {
            sherd_near_follower_ask(f, now_us);
            continue;
        }
        sherd_near_table_remove_namespace(&n->table, f->ns);
        sherd_near_follower_free(f);
        n->followers[i] = n->followers[--n->follower_count];
    }
}

uint64_t sherd_near_due_us(const struct sherd_near *n)
{
    uint64_t due_us = UINT64_MAX;

    for (unsigned i = 0; i < n->follower_count; i++)
        due_us = MIN(due_us, n->followers[i]->due_us);
    return due_us;
}

/* ---- operations that go to the cluster ---- */

/* The namespace of the operation's key, or NULL if no change stream tells of that key. */
static const struct sherd_namespace *namespace_of(const struct sherd_near *n,
                                                  const struct sherd_op *op)
{
    const struct sherd_current_map *current = n->parts.current;
    const struct sherd_namespace *ns = current->ns;

    if (!current->map || sherd_ns_key_is_own(op->ns, op->key) || op->ns > UINT16_MAX) return NULL;
    if (op->ns != 0)
        ns = sherd_namespaces_numbered(&current->map->namespaces, (uint16_t)(op->ns - 1));
    return ns && ns->strategy != SHERD_STRATEGY_RAFT ? ns : NULL;
}

static struct sherd_near_entry *entry_of(const struct sherd_near *n, const struct sherd_op *op)
{
    const struct sherd_namespace *ns = namespace_of(n, op);

    return ns ? sherd_near_table_find(&n->table, (struct sherd_near_key){ns->id, op->key}) : NULL;
}

static bool is_allowed(const struct sherd_near *n, const struct sherd_op *op)
{
    return op->near_use == SHERD_NEAR_ALLOW ||
           (op->near_use == SHERD_NEAR_DEFAULT && !n->is_on_request);
}

/* Some writes, such as those of a transaction, are reported to their caller before they end. A SET
 * keeps the entry, so that its value can take the place of the old one. */
void sherd_near_note_submitted(struct sherd_near *n, const struct sherd_op *op)
{
    if (op->kind == SHERD_OP_SET || !sherd_plan_of(op->kind).is_write) return;

    struct sherd_near_entry *e = entry_of(n, op);

    if (e) sherd_near_table_remove(&n->table, e);
}

/* Keeps what a GET has found or a SET has written, unless it may be out of date. An attempt that
 * was heard of before the operation began does no harm: if it takes effect later, it is heard of
 * again. */
static void fill(struct sherd_near *n, struct sherd_near_entry *e, const struct sherd_op *op,
                 uint64_t begun_us)
{
    struct sherd_ballot version = ballot_of(op->result.version);
    bool is_set = op->kind == SHERD_OP_SET;
    struct sherd_bytes found = {op->result.data, op->result.size};
    struct sherd_bytes bytes = is_set ? op->value : found;
    struct sherd_bytes attributes = is_set ? op->attributes : op->result.attributes;
    bool is_current = begun_us >= e->made_us &&
                      (begun_us > e->heard_us || sherd_ballot_compare(version, e->heard) >= 0);

    if (holds_at_least(e, version)) return;
    /* A read below a failed attempt is no news, and must not spoil the reads that overlap it. */
    if (is_set || sherd_ballot_compare(version, e->heard) > 0) hear(n, e, version);
    sherd_near_table_drop_value(&n->table, e);
    if (!is_current || (!is_set && op->kind != SHERD_OP_GET) || bytes.size > n->value_bytes_max ||
        !sherd_near_table_set_value(&n->table, e, bytes, attributes))
        return;
    e->value.version = op->result.version;
    e->value.expires_ms = op->result.expires_ms;
}

/* A SET with an expiry of its own may have been a delete, and one without shards was made by
 * another process. */
static bool tells_version(const struct sherd_op *op)
{
    bool is_set = op->kind == SHERD_OP_SET && op->expires_ms == 0 && op->shards_total != 0;

    return op->outcome == SHERD_OK && op->result.version.epoch != 0 &&
           (is_set || op->kind == SHERD_OP_GET || op->kind == SHERD_OP_LOOK);
}

/* Reads that bypass the cache correct it too, so a retry after a conflict sees the new value. */
static void observe(void *context, struct sherd_op *op, uint64_t begun_us)
{
    struct sherd_near *n = context;
    const struct sherd_namespace *ns = namespace_of(n, op);
    struct sherd_near_entry *e = entry_of(n, op);

    if (e && tells_version(op))
        fill(n, e, op, begun_us);
    else if (e)
        sherd_near_table_remove(&n->table, e);
    if (op->kind == SHERD_OP_GET &&
        (!is_allowed(n, op) || op->result.size > n->value_bytes_max ||
         (!ns && (op->outcome == SHERD_OK || op->outcome == SHERD_NOT_FOUND))))
        op->source = SHERD_READ_SKIP;
}

/* ---- hits ---- */

static void add_entry(struct sherd_near *n, struct sherd_near_key key, uint64_t now_us)
{
    const struct sherd_map *map = n->parts.current->map;
    uint8_t name[SHERD_KEY_BYTES_MAX];
    struct sherd_bytes full = {name, sherd_key_in(key.ns, key.bytes, name)};
    uint16_t partition = sherd_maps_partition_of(map, full);
    struct sherd_near_entry *e =
        partition == SHERD_NO_PARTITION ? NULL : sherd_near_table_add(&n->table, key);

    if (!e) return;
    e->partition = partition;
    e->epoch = sherd_map_partition(map, partition)->epoch;
    e->made_us = now_us;
}

static bool has_expired(const struct sherd_near *n, const struct sherd_near_entry *e,
                        uint64_t now_us)
{
    if (e->value.expires_ms == 0) return false;

    uint64_t time_ms = sherd_cluster_time_ms(&n->parts.timekeeper->time, now_us);

    return time_ms == 0 || time_ms >= e->value.expires_ms;
}

static bool queue_hit(struct sherd_near *n, struct sherd_near_entry *e, struct sherd_op *op)
{
    struct sherd_value copy = e->value;

    if (sherd_value_copy_bytes(&copy, (struct sherd_bytes){e->value.data, e->value.size},
                               e->value.attributes) < 0)
        return false;
    e->is_used = true;
    sherd_op_clear_results(op);
    op->result = copy;
    op->size = copy.size;
    op->internal = op;
    if (n->first_hit)
        n->last_hit->internal = op;
    else
        n->first_hit = op;
    n->last_hit = op;
    return true;
}

bool sherd_near_take(struct sherd_near *n, struct sherd_op *op)
{
    if (op->kind != SHERD_OP_GET || !is_allowed(n, op)) return false;

    const struct sherd_namespace *ns = namespace_of(n, op);
    struct sherd_near_follower *f = ns ? follower_of(n, ns->id) : NULL;

    if (!f) return false;

    const struct sherd_near_key key = {ns->id, op->key};
    struct sherd_near_entry *e = sherd_near_table_find(&n->table, key);
    uint64_t now_us = f->read_us = sherd_clock_now_us();

    if (e) {
        const struct sherd_partition *p = sherd_map_partition(n->parts.current->map, e->partition);

        if (p->epoch == e->epoch && !has_expired(n, e, now_us))
            return e->has_value &&
                   sherd_near_follower_covers(f, p, now_us - MIN(now_us, n->staleness_us)) &&
                   queue_hit(n, e, op);
        sherd_near_table_remove(&n->table, e);
    }
    add_entry(n, key, now_us);
    return false;
}

static struct sherd_op *hit_after(const struct sherd_op *op)
{
    return op->internal == op ? NULL : op->internal;
}

bool sherd_near_has_hits(const struct sherd_near *n) { return n->first_hit != NULL; }

void sherd_near_deliver(struct sherd_near *n)
{
    for (unsigned i = 0; i < DELIVERIES_MAX && n->first_hit; i++) {
        struct sherd_op *op = n->first_hit;

        n->first_hit = hit_after(op);
        sherd_results_end_local_hit(n->parts.results, op);
    }
}

void sherd_near_forget(struct sherd_near *n, struct sherd_op *op)
{
    struct sherd_op *before = NULL, *at = n->first_hit;

    for (; at && at != op; at = hit_after(at))
        before = at;
    if (!at) return;
    if (before)
        before->internal = hit_after(op) ? op->internal : before;
    else
        n->first_hit = hit_after(op);
    if (n->last_hit == op) n->last_hit = before;
    op->internal = NULL;
    sherd_value_fini(&op->result);
}

/* ---- life cycle ---- */

int sherd_near_new(const struct sherd_near_options *options, const struct sherd_near_parts *parts,
                   struct sherd_near **out)
{
    uint32_t staleness_ms = options->staleness_ms ? options->staleness_ms : SHERD_NEAR_STALENESS_MS;

    if (options->bytes < SHERD_NEAR_BYTES_MIN || staleness_ms < SHERD_NEAR_STALENESS_MS_MIN ||
        staleness_ms > SHERD_NEAR_STALENESS_MS_MAX)
        return -EINVAL;

    struct sherd_near *n = calloc(1, sizeof(*n));

    if (!n || sherd_near_table_init(&n->table, options->bytes) < 0) {
        free(n);
        return -ENOMEM;
    }
    n->parts = *parts;
    n->staleness_us = staleness_ms * UINT64_C(1000);
    n->value_bytes_max = options->bytes / VALUE_SHARE;
    n->is_on_request = options->on_request;
    n->listener = (struct sherd_near_listener){
        .calls = parts->calls,
        .current = parts->current,
        .interval_us = MIN(n->staleness_us / ASKS_PER_BOUND, INTERVAL_US_MAX),
        .on_change = on_change,
        .on_gap = on_gap,
        .context = n,
    };
    parts->results->observe = observe;
    parts->results->observer = n;
    *out = n;
    return 0;
}

void sherd_near_free(struct sherd_near *n)
{
    if (!n) return;
    while (n->first_hit)
        sherd_near_forget(n, n->first_hit);
    for (unsigned i = 0; i < n->follower_count; i++)
        sherd_near_follower_free(n->followers[i]);
    n->parts.results->observe = NULL;
    sherd_near_table_fini(&n->table);
    free(n);
}

void sherd_near_fill_stats(const struct sherd_near *n, struct sherd_near_stats *out)
{
    out->values = n->table.value_count;
    out->bytes = n->table.bytes;
}
