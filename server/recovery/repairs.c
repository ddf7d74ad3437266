#include "server/recovery/repairs.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sherd/ecc.h>

#include "client/engine/maps.h"

enum {
    KEYS_MAX = 4096,
    RUNNING_MAX = 32,
    AGAIN_MS = 250, /* doubled with each try, up to */
    AGAIN_MS_MAX = 4000,
    PATIENCE_MS = 60000,    /* by then a silent holder has mostly been replaced */
    FAILING_KEYS_MAX = 256, /* in a longer queue a key is left to a pass after FAILURES_MAX */
    FAILURES_MAX = 2,
    OVERDUE_MS = 2500, /* by then a key has had four tries */
};

struct repair {
    struct sherd_repairs *queue;
    uint64_t hash, added_ms, since_ms, due_ms;
    uint32_t again_ms, value_size, failures;
    bool used, running;
    bool again; /* asked for once more while it runs: it may have passed by what is missing now */
    uint16_t key_size;
    uint8_t *key;
};

struct sherd_repairs {
    struct sherd_progress *progress;
    uint64_t now_ms;
    uint64_t outage_until_ms; /* patience has run out: keys of silent holders get no new one */
    uint32_t count, running;
    uint32_t next; /* to look at: keys that fail slowly must not take every place that comes free */
    struct repair keys[KEYS_MAX];
};

int sherd_repairs_new(struct sherd_repairs **out)
{
    *out = calloc(1, sizeof(**out));
    return *out ? 0 : -ENOMEM;
}

void sherd_repairs_free(struct sherd_repairs *q)
{
    if (!q) return;
    for (unsigned i = 0; i < KEYS_MAX; i++)
        free(q->keys[i].key);
    free(q);
}

bool sherd_repairs_has_room(const struct sherd_repairs *q) { return q->count < KEYS_MAX; }

uint32_t sherd_repairs_count(const struct sherd_repairs *q) { return q->count; }

bool sherd_repairs_has_overdue(const struct sherd_repairs *q)
{
    for (unsigned i = 0, left = q->count; left > 0; i++) {
        if (!q->keys[i].used) continue;
        if (q->keys[i].added_ms + OVERDUE_MS < q->now_ms) return true;
        left--;
    }
    return false;
}

static struct repair *find(struct sherd_repairs *q, struct sherd_bytes key, uint64_t hash)
{
    for (unsigned i = 0; i < KEYS_MAX; i++) {
        struct repair *r = &q->keys[i];
        if (r->used && r->hash == hash && r->key_size == key.size &&
            memcmp(r->key, key.data, key.size) == 0)
            return r;
    }
    return NULL;
}

static struct repair *take_free(struct sherd_repairs *q)
{
    for (unsigned i = 0; q->count < KEYS_MAX && i < KEYS_MAX; i++)
        if (!q->keys[i].used) return &q->keys[i];
    return NULL;
}

static void mark_partition(const struct sherd_turn *t, struct sherd_bytes key)
{
    uint16_t index = sherd_maps_partition_of(sherd_engine_map(t->engine), key);

    if (index == SHERD_NO_PARTITION) return;
    atomic_fetch_or(&t->signals->rescan_asked[index / 64], UINT64_C(1) << (index % 64));
}

void sherd_repairs_add(struct sherd_repairs *q, struct sherd_bytes key, uint32_t value_size,
                       const struct sherd_turn *t)
{
    uint64_t hash = sherd_checksum(key.data, key.size); /* only to compare quickly */

    if (key.size == 0) return;
    struct repair *r = find(q, key, hash);
    if (r) {
        r->again = r->running;
        r->value_size = value_size;
        return;
    }
    r = take_free(q);
    uint8_t *copy = r ? malloc(key.size) : NULL;
    if (!copy) {
        mark_partition(t, key);
        return;
    }
    memcpy(copy, key.data, key.size);
    *r = (struct repair){.queue = q,
                         .hash = hash,
                         .added_ms = t->now_ms,
                         .since_ms = t->now_ms,
                         .due_ms = t->now_ms,
                         .again_ms = AGAIN_MS,
                         .value_size = value_size,
                         .used = true,
                         .key_size = (uint16_t)key.size,
                         .key = copy};
    q->count++;
}

static void remove_key(struct sherd_repairs *q, struct repair *r)
{
    free(r->key);
    *r = (struct repair){0};
    q->count--;
}

/* Not all at one time: what is sent together may fail together, again and again. */
static void put_off(struct repair *r, uint64_t now_ms)
{
    r->due_ms = now_ms + r->again_ms - arc4random_uniform(r->again_ms / 2);
    r->again_ms = r->again_ms * 2 < AGAIN_MS_MAX ? r->again_ms * 2 : AGAIN_MS_MAX;
}

static void on_repaired(void *context, struct sherd_bytes key, enum sherd_outcome outcome)
{
    struct repair *r = context;
    struct sherd_repairs *q = r->queue;

    (void)key;
    r->running = false;
    q->running--;
    if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND) {
        r->failures++;
        put_off(r, q->now_ms);
        return;
    }
    atomic_fetch_add(&q->progress->repaired, 1);
    if (!r->again) {
        remove_key(q, r);
        return;
    }
    r->due_ms = q->now_ms;
    r->again_ms = AGAIN_MS;
    r->failures = 0;
}

/* Others wait for its place, which could be repaired. */
static void leave_to_pass(struct sherd_repairs *q, struct repair *r, const struct sherd_turn *t)
{
    mark_partition(t, (struct sherd_bytes){r->key, r->key_size});
    remove_key(q, r);
}

static void try_key(struct sherd_repairs *q, struct repair *r, const struct sherd_sealed *sealed,
                    const struct sherd_turn *t)
{
    struct sherd_bytes key = {r->key, r->key_size};
    bool is_heard = sherd_sealed_hears_holders(sealed, t, key);
    bool is_overdue = !sherd_repairs_has_room(q) && t->now_ms - r->since_ms >= PATIENCE_MS;

    if (is_heard &&
        sherd_jobs_start(t->jobs, SHERD_OP_REPAIR, key, r->value_size, on_repaired, r) == 0) {
        r->running = true;
        r->again = false;
        r->since_ms = t->now_ms;
        q->running++;
    } else if (is_overdue || (!is_heard && t->now_ms < q->outage_until_ms)) {
        /* By then each key has had its turn. It holds for all silent nodes: that only costs work.
         */
        if (!is_heard) q->outage_until_ms = t->now_ms + AGAIN_MS_MAX;
        leave_to_pass(q, r, t);
    } else {
        put_off(r, t->now_ms);
    }
}

void sherd_repairs_turn(struct sherd_repairs *q, const struct sherd_sealed *sealed,
                        const struct sherd_turn *t)
{
    uint32_t left = q->count;

    q->progress = t->progress;
    q->now_ms = t->now_ms;
    for (unsigned i = 0; i < KEYS_MAX && left > 0 && q->running < RUNNING_MAX; i++) {
        struct repair *r = &q->keys[q->next];

        q->next = (q->next + 1) % KEYS_MAX;
        if (!r->used) continue;
        left--;
        if (r->running || r->due_ms > t->now_ms) continue;
        if (sherd_sealed_is_dropped(sealed, (struct sherd_bytes){r->key, r->key_size}))
            remove_key(q, r);
        else if (r->failures >= FAILURES_MAX && q->count > FAILING_KEYS_MAX)
            leave_to_pass(q, r, t);
        else
            try_key(q, r, sealed, t);
    }
    if (left == 0) q->next = 0; /* all were seen; and most keys are near the beginning */
}
