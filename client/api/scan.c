/* scan.c - goes through the keys of a namespace, partition by partition, and tells the values that
 * can be read from those that are lost. Scans and the acceptance of lost values both build on that,
 * so they agree on what is lost. */
#include <errno.h>
#include <string.h>

#include "client/api/walk.h"
#include "client/base/clock.h"
#include "client/engine/maps.h"
#include "client/value/compute.h"
#include "coord/operation/chunk.h"

enum {
    FIRST_RECORDS = 128, /* many callers stop after a few keys */
    BATCH_OPS = 16,      /* a batch is on the stack */
};

/* Operations that run together, each with a copy of its key. */
struct batch {
    size_t count;
    struct sherd_op ops[BATCH_OPS];
    uint8_t keys[BATCH_OPS][SHERD_KEY_BYTES_MAX];
};

/* A key that has a value, or had one that is lost. */
struct found {
    struct sherd_scanned scanned;
    struct sherd_version version; /* of the value, or of the marker of its loss */
    uint64_t stamp;               /* of the upload, if the value is in chunks; else 0 */
};

struct scan {
    struct sherd_walk walk; /* first */
    /* Returns 0, or a negative errno that ends the scan. */
    int (*take)(struct scan *s, const struct found *f);
    bool wants_chunks; /* `take` gets the keys of chunks too */
    bool is_cache;
    uint32_t ns; /* its number, as in struct sherd_op */
};

/* ---- batches ---- */

static void add_op(struct batch *b, struct sherd_op op)
{
    memcpy(b->keys[b->count], op.key.data, op.key.size);
    op.key.data = b->keys[b->count];
    b->ops[b->count++] = op;
}

/* Unlike sherd_run_all(), this takes the keys of chunks. 0, or a negative errno. */
static int run_batch(struct sherd_client *c, struct batch *b)
{
    size_t submitted = 0;
    int first = 0;

    while (submitted < b->count &&
           (first = sherd_engine_submit(sherd_client_engine(c), &b->ops[submitted])) == 0)
        submitted++;
    for (size_t i = 0; i < submitted; i++) {
        int rc = sherd_client_wait(c, &b->ops[i]);

        if (first == 0) first = rc;
    }
    return first;
}

/* ---- what a key has ---- */

/* The functions that return 1 have filled *f. They return 0 if the key has no value or the scan is
 * over, or a negative errno. */

static int look(struct scan *s, struct found *f)
{
    struct sherd_op op = {
        .kind = SHERD_OP_LOOK, .ns = s->ns, .key = f->scanned.key, .tell_deletion = true};
    int rc = sherd_run(s->walk.client, &op);

    if (rc < 0) return rc;
    if (op.outcome != SHERD_OK && op.outcome != SHERD_LOST) {
        if (op.outcome != SHERD_NOT_FOUND) sherd_walk_end(&s->walk, op.outcome);
        return 0;
    }
    f->scanned.size = op.size;
    f->scanned.is_lost = op.outcome == SHERD_LOST;
    f->version = op.result.version;
    f->stamp = op.large;
    return 1;
}

static int choose(struct scan *s, const struct sherd_partition *p,
                  const struct sherd_listed *listed, struct found *f)
{
    uint64_t wall_ms = sherd_now_ms(s->walk.client);
    const struct sherd_meta *meta;
    struct sherd_choice choice;

    sherd_choose(p, &listed->answers, wall_ms, &choice);
    /* The pages leave it open whether there is a value, so a read has to decide. */
    if (choice.verdict != SHERD_CHOICE_COMPLETE)
        return sherd_client_is_key(f->scanned.key) ? look(s, f) : 0;
    if (!choice.seen || sherd_meta_is_absent(&choice.seen->meta, wall_ms)) return 0;
    meta = &choice.seen->meta;
    f->scanned.size = meta->size;
    f->scanned.is_lost = (meta->flags & SHERD_META_LOST) != 0;
    f->version = sherd_version_of(choice.seen->version);
    f->stamp = (meta->flags & SHERD_META_LARGE) ? meta->checksum : 0;
    return 1;
}

/* *outcome is OK if all chunks of the value are there; else that of a stat of one that is not. */
static int stat_chunks(struct scan *s, const struct found *f, enum sherd_outcome *outcome)
{
    struct sherd_chunk chunk = {
        .stamp = f->stamp, .client = f->version.client, .owner = f->scanned.key};
    uint64_t count = (f->scanned.size + SHERD_VALUE_MAX - 1) / SHERD_VALUE_MAX;
    struct batch b;
    uint8_t bytes[SHERD_KEY_BYTES_MAX];
    int rc = 0;

    *outcome = SHERD_OK;
    while (rc == 0 && *outcome == SHERD_OK && chunk.index < count) {
        for (b.count = 0; b.count < BATCH_OPS && chunk.index < count; chunk.index++) {
            struct sherd_bytes key = {bytes, sherd_chunk_key(&chunk, bytes)};

            add_op(&b, (struct sherd_op){.kind = SHERD_OP_LOOK, .ns = s->ns, .key = key});
        }
        rc = run_batch(s->walk.client, &b);
        for (size_t i = 0; i < b.count && *outcome == SHERD_OK; i++)
            *outcome = b.ops[i].outcome;
    }
    return rc;
}

/* The entry of a large value outlives the loss of its chunks, which are in other partitions. */
static int check_chunks(struct scan *s, struct found *f)
{
    struct sherd_ballot checked = sherd_ballot_of(f->version);
    enum sherd_outcome outcome;
    int rc = stat_chunks(s, f, &outcome);

    if (rc < 0) return rc;
    if (outcome == SHERD_OK) return 1;
    if (outcome != SHERD_LOST && outcome != SHERD_NOT_FOUND) {
        sherd_walk_end(&s->walk, outcome);
        return 0;
    }
    /* The chunks of a value that has been replaced are missing for a good reason. */
    rc = look(s, f);
    if (rc == 1 && sherd_ballot_equal(sherd_ballot_of(f->version), checked))
        f->scanned.is_lost = true;
    return rc;
}

static int take_listed(struct sherd_walk *w, const struct sherd_partition *p,
                       const struct sherd_listed *listed)
{
    struct scan *s = (struct scan *)w;
    struct found f = {.scanned.key = sherd_key_within(listed->key)};
    struct sherd_chunk chunk;
    int rc;

    if (!sherd_client_is_key(f.scanned.key) &&
        !(s->wants_chunks && sherd_chunk_parse(f.scanned.key, &chunk)))
        return 0;
    rc = choose(s, p, listed, &f);
    if (rc == 1 && f.stamp != 0 && !s->is_cache) rc = check_chunks(s, &f);
    if (rc != 1) return rc;
    if (f.scanned.is_lost) f.scanned.size = 0;
    return s->take(s, &f);
}

/* ---- a namespace ---- */

/* Which of the namespace's partitions to begin with: that of the key `after`, behind it. */
static uint16_t begin_behind(struct sherd_walk *w, const struct sherd_namespace *ns,
                             struct sherd_bytes after)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(w->client));
    struct sherd_bytes last = {w->last, sherd_key_in(ns->id, after, w->last)};

    if (after.size == 0) return 0;
    w->last_size = last.size;
    return (uint16_t)(sherd_maps_partition_of(map, last) - ns->first);
}

static const struct sherd_namespace *namespace_of(const struct scan *s)
{
    const struct sherd_engine *e = sherd_client_engine(s->walk.client);

    if (s->ns == 0) return sherd_engine_namespace(e);
    return sherd_namespaces_numbered(&sherd_engine_map(e)->namespaces, (uint16_t)(s->ns - 1));
}

/* Partition by partition, as long as there is the namespace. */
static int scan_partitions(struct scan *s, const struct sherd_scan_options *options)
{
    const struct sherd_namespace *ns = namespace_of(s);
    uint8_t prefix[SHERD_KEY_BYTES_MAX];
    uint16_t part;
    int rc = 0;

    if (!ns) {
        sherd_walk_end(&s->walk, SHERD_NO_NAMESPACE);
        return 0;
    }
    part = begin_behind(&s->walk, ns, options->after);
    s->ns = ns->id + 1U;
    s->is_cache = ns->kind == SHERD_CACHE;
    s->walk.prefix = (struct sherd_bytes){prefix, sherd_key_in(ns->id, options->prefix, prefix)};
    for (; !s->walk.is_over && rc == 0; part++) {
        ns = namespace_of(s);
        if (!ns) sherd_walk_end(&s->walk, SHERD_NO_NAMESPACE);
        if (!ns || part >= ns->partitions) break;
        rc = sherd_walk_partition(&s->walk, (uint16_t)(ns->first + part));
    }
    return rc;
}

/* The outcome is left in s->walk. */
static int scan_namespace(struct scan *s, struct sherd_client *c,
                          const struct sherd_scan_options *options)
{
    const struct sherd_map *map;
    int rc;

    if (options->prefix.size > SHERD_KEY_MAX || options->ns > UINT16_MAX ||
        (options->after.size != 0 && !sherd_client_is_key(options->after)))
        return -EINVAL;
    s->walk = (struct sherd_walk){.client = c, .first_records = FIRST_RECORDS, .take = take_listed};
    s->ns = options->ns;
    rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);
    if (rc < 0) return rc;
    if (map) return scan_partitions(s, options);
    sherd_walk_end(&s->walk, SHERD_NO_CLUSTER);
    return 0;
}

/* ---- handing keys out ---- */

struct key_scan {
    struct scan scan; /* first */
    bool (*each)(void *context, const struct sherd_scanned *key);
    void *context;
};

static int hand_out(struct scan *s, const struct found *f)
{
    struct key_scan *k = (struct key_scan *)s;

    /* LOST stays: the next scan goes on behind what was lost. */
    if (!k->each(k->context, &f->scanned)) sherd_walk_end(&s->walk, s->walk.outcome);
    return 0;
}

int sherd_scan_keys(struct sherd_client *c, const struct sherd_scan_options *options,
                    bool (*each)(void *context, const struct sherd_scanned *key), void *context,
                    enum sherd_outcome *outcome)
{
    struct key_scan k = {.scan.take = hand_out, .each = each, .context = context};
    int rc = scan_namespace(&k.scan, c, options);

    if (rc == 0) *outcome = k.scan.walk.outcome;
    return rc;
}

struct value_scan {
    bool (*each)(void *context, struct sherd_bytes key, uint64_t size);
    void *context;
    bool has_left_out;
};

static bool hand_out_value(void *context, const struct sherd_scanned *key)
{
    struct value_scan *v = context;

    if (!key->is_lost) return v->each(v->context, key->key, key->size);
    v->has_left_out = true;
    return true;
}

int sherd_scan(struct sherd_client *c, struct sherd_bytes prefix, struct sherd_bytes after,
               bool (*each)(void *context, struct sherd_bytes key, uint64_t size), void *context,
               enum sherd_outcome *outcome)
{
    const struct sherd_scan_options options = {.prefix = prefix, .after = after};
    struct value_scan v = {.each = each, .context = context};
    int rc = sherd_scan_keys(c, &options, hand_out_value, &v, outcome);

    if (rc == 0 && *outcome == SHERD_OK && v.has_left_out) *outcome = SHERD_LOST;
    return rc;
}

/* ---- deleting what is lost ---- */

struct deletion {
    struct scan scan; /* first */
    struct batch batch;
    uint64_t deleted;
};

static int flush_deletes(struct deletion *d)
{
    int rc = run_batch(d->scan.walk.client, &d->batch);

    for (size_t i = 0; rc == 0 && i < d->batch.count; i++) {
        const struct sherd_op *op = &d->batch.ops[i];

        /* With CONFLICT and NOT_FOUND, somebody else has written or deleted the key meanwhile. */
        if (op->outcome == SHERD_OK)
            d->deleted += sherd_client_is_key(op->key);
        else if (op->outcome == SHERD_LOST) /* again: the marker is not the one that was listed */
            sherd_walk_end(&d->scan.walk, SHERD_CONFLICT);
        else if (op->outcome != SHERD_CONFLICT && op->outcome != SHERD_NOT_FOUND)
            sherd_walk_end(&d->scan.walk, op->outcome);
    }
    d->batch.count = 0;
    return rc;
}

/* The marker of a lost chunk goes too, or the nodes would count it until they collect the chunks of
 * its value. A chunk that is absent makes its value as lost as the marker did. */
static int delete_if_lost(struct scan *s, const struct found *f)
{
    struct deletion *d = (struct deletion *)s;

    if (!f->scanned.is_lost) return 0;
    add_op(&d->batch, (struct sherd_op){.kind = SHERD_OP_REMOVE,
                                        .ns = s->ns,
                                        .key = f->scanned.key,
                                        .expect = f->version,
                                        .use_expect = true});
    return d->batch.count == BATCH_OPS ? flush_deletes(d) : 0;
}

int sherd_delete_lost(struct sherd_client *c, uint32_t ns, uint64_t *deleted,
                      enum sherd_outcome *outcome)
{
    const struct sherd_scan_options options = {.ns = ns};
    struct deletion d = {.scan.take = delete_if_lost, .scan.wants_chunks = true};
    int rc = scan_namespace(&d.scan, c, &options);

    if (rc == 0) rc = flush_deletes(&d);
    if (rc == 0) *outcome = d.scan.walk.outcome;
    *deleted = d.deleted;
    return rc;
}
