#include "client/gateway/s3/buckets.h"

#include <bsd/string.h>
#include <errno.h>
#include <sherd/async.h>
#include <stdlib.h>

#include "client/gateway/core/loop.h"
#include "client/gateway/s3/store/keys.h"

enum { CACHE_MS = 1000, CHAINS = 1024, ENTRIES_MAX = 4096 };

STAILQ_HEAD(lookups, s3_lookup);

struct entry {
    struct s3_buckets *all;
    struct s3_bucket bucket;
    uint64_t expires_ms; /* 0: `bucket` has only its name */
    uint64_t generation; /* when its last read began */
    uint64_t began_ms;   /* likewise */
    uint64_t leased_ms;  /* until when */
    bool is_reading;
    struct lookups served, waiting; /* by the read that is under way, and by the next */
    struct sherd_op op;
    char key[S3_BUCKET_NAME_SIZE];
    LIST_ENTRY(entry) link;
};

struct s3_buckets {
    struct sherd_client *client;
    uint32_t number; /* of S3_BUCKETS_NAMESPACE; 0 until it is known */
    size_t count;
    LIST_HEAD(chain, entry) chains[CHAINS];
};

static _Atomic uint64_t generation;

void s3_buckets_invalidate(void) { generation++; }

uint32_t s3_buckets_ns(const struct s3_buckets *all) { return all->number | SHERD_NS_RESERVED; }

static struct sherd_bytes key_of(const char *name, char out[S3_BUCKET_NAME_SIZE])
{
    struct s3_key key;

    s3_key_bucket(&key, name);
    return (struct sherd_bytes){memcpy(out, key.data, key.size), key.size};
}

/* The table */

static struct chain *chain_of(struct s3_buckets *all, const char *name)
{
    size_t hash = 0;

    while (*name != '\0')
        hash = hash * 31 + (unsigned char)*name++;
    return &all->chains[hash % CHAINS];
}

static struct entry *find(struct s3_buckets *all, const char *name)
{
    struct entry *e = LIST_FIRST(chain_of(all, name));

    while (e && strcmp(e->bucket.name, name) != 0)
        e = LIST_NEXT(e, link);
    return e;
}

static void drop(struct entry *e)
{
    LIST_REMOVE(e, link);
    e->all->count--;
    free(e);
}

static void drop_idle(struct s3_buckets *all)
{
    struct entry *e, *next;

    for (size_t i = 0; i < CHAINS; i++) {
        LIST_FOREACH_SAFE(e, &all->chains[i], link, next)
        if (!e->is_reading) drop(e);
    }
}

static struct entry *add(struct s3_buckets *all, const char *name)
{
    struct entry *e = calloc(1, sizeof(*e));

    if (!e) return NULL;
    if (all->count >= ENTRIES_MAX) drop_idle(all);
    e->all = all;
    strlcpy(e->bucket.name, name, sizeof(e->bucket.name));
    STAILQ_INIT(&e->served);
    STAILQ_INIT(&e->waiting);
    LIST_INSERT_HEAD(chain_of(all, name), e, link);
    all->count++;
    return e;
}

struct s3_buckets *s3_buckets_new(struct sherd_client *client)
{
    struct s3_buckets *all = calloc(1, sizeof(*all));

    if (all) all->client = client;
    return all;
}

void s3_buckets_free(struct s3_buckets *all)
{
    if (all) drop_idle(all);
    free(all);
}

const struct s3_bucket *s3_buckets_cached(struct s3_buckets *all, const char *name)
{
    const struct entry *e = find(all, name);

    return e && e->generation == generation && gateway_now_ms() < e->expires_ms ? &e->bucket : NULL;
}

bool s3_buckets_has_lease(struct s3_buckets *all, const struct s3_bucket *bucket)
{
    const struct entry *e = find(all, bucket->name);

    return e && e->bucket.id == bucket->id && gateway_now_ms() < e->leased_ms;
}

/* Reading */

static int begin_read(struct entry *e);

static void serve(struct entry *e, enum sherd_outcome outcome)
{
    struct s3_lookup *lookup;

    while ((lookup = STAILQ_FIRST(&e->served)) != NULL) {
        STAILQ_REMOVE_HEAD(&e->served, link);
        lookup->bucket = e->bucket;
        lookup->version =
            e->op.outcome == SHERD_OK ? e->op.result.version : (struct sherd_version){0};
        lookup->done(lookup, outcome);
    }
}

/* NOLINTNEXTLINE(readability-function-size): the nesting is within the macro. */
static void take_waiting(struct entry *e) { STAILQ_CONCAT(&e->served, &e->waiting); }

static void end_read(void *context, enum sherd_outcome outcome)
{
    struct entry *e = context;

    e->bucket.ns |= SHERD_NS_RESERVED;
    e->expires_ms = outcome == SHERD_OK ? gateway_now_ms() + CACHE_MS : 0;
    serve(e, outcome);
    while (!STAILQ_EMPTY(&e->waiting)) {
        take_waiting(e);
        if (begin_read(e) == 0) return;
        serve(e, SHERD_NO_MEMORY);
    }
    e->is_reading = false;
}

static void on_record(struct sherd_op *op)
{
    struct entry *e = op->context;
    struct sherd_version version = op->result.version;
    struct sherd_bytes value = {op->result.data, op->result.size};
    enum sherd_outcome outcome = op->outcome;
    uint64_t id = e->bucket.id;

    if (outcome == SHERD_OK && !s3_bucket_decode(value, &e->bucket)) outcome = SHERD_BAD_VALUE;
    e->leased_ms =
        outcome == SHERD_OK && !e->bucket.is_closing ? e->began_ms + S3_BUCKET_LEASE_MS : 0;
    sherd_value_fini(&op->result);
    op->result.version = version;
    /* A Raft namespace has no reserved key space, and so no buckets. */
    if (outcome == SHERD_UNSUPPORTED) outcome = SHERD_NOT_FOUND;

    struct sherd_ns_rules rules;
    bool has_ns = e->expires_ms != 0 && e->bucket.id == id &&
                  sherd_ns_rules(e->all->client, e->bucket.ns, &rules);
    if (outcome != SHERD_OK || has_ns) {
        end_read(e, outcome);
        return;
    }
    e->expires_ms = 0;
    if (sherd_ns_find_submit(e->all->client, e->bucket.ns_name, &e->bucket.ns, end_read, e) < 0)
        end_read(e, SHERD_NO_MEMORY);
}

static void on_namespace(void *context, enum sherd_outcome outcome)
{
    struct entry *e = context;

    if (outcome == SHERD_OK) e->all->number = e->op.ns;
    if (outcome == SHERD_OK && begin_read(e) < 0) outcome = SHERD_NO_MEMORY;
    if (outcome != SHERD_OK) end_read(e, outcome);
}

static int begin_read(struct entry *e)
{
    struct s3_buckets *all = e->all;

    if (all->number == 0)
        return sherd_ns_find_submit(all->client, S3_BUCKETS_NAMESPACE, &e->op.ns, on_namespace, e);
    if (e->generation != generation) e->expires_ms = 0;
    e->generation = generation;
    e->began_ms = gateway_now_ms();
    e->op = (struct sherd_op){.kind = SHERD_OP_GET,
                              .ns = s3_buckets_ns(all),
                              .key = key_of(e->bucket.name, e->key),
                              .done = on_record,
                              .context = e};
    return sherd_submit(all->client, &e->op);
}

int s3_buckets_read(struct s3_buckets *all, const char *name, struct s3_lookup *lookup)
{
    struct entry *e = find(all, name);

    if (!e) e = add(all, name);
    if (!e) return -ENOMEM;
    if (e->is_reading) {
        STAILQ_INSERT_TAIL(&e->waiting, lookup, link);
        return 0;
    }

    int rc = begin_read(e);
    if (rc < 0) return rc;
    e->is_reading = true;
    STAILQ_INSERT_TAIL(&e->served, lookup, link);
    return 0;
}

int s3_buckets_write(struct s3_buckets *all, const struct s3_lookup *lookup,
                     struct s3_bucket_write *write)
{
    struct sherd_op *op = &write->op;

    write->value.size = 0;
    if (op->kind == SHERD_OP_CAS) s3_bucket_encode(&lookup->bucket, &write->value);
    if (write->value.has_failed) return -ENOMEM;
    *op = (struct sherd_op){
        .kind = op->kind,
        .ns = s3_buckets_ns(all),
        .key = key_of(lookup->bucket.name, write->key),
        .value = {write->value.data, write->value.size},
        .expect = lookup->version,
        .use_expect = op->kind == SHERD_OP_REMOVE,
        .done = op->done,
        .context = op->context
    };
    return sherd_submit(all->client, op);
}
