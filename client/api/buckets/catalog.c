#include "client/api/buckets/catalog.h"

#include <errno.h>
#include <sherd/buckets.h>
#include <stdlib.h>

#include "client/api/client.h"

static_assert((int)SHERD_BUCKET_NAME_SIZE == (int)S3_BUCKET_NAME_SIZE, "one limit has two names");

enum { BATCH = 32 }; /* records that are read at once */

/* ---- the set ---- */

void sherd_catalog_fini(struct sherd_catalog *catalog)
{
    free(catalog->buckets);
    *catalog = (struct sherd_catalog){};
}

/* Where the name is, or would be. */
static size_t place_of(const struct sherd_catalog *catalog, const char *name)
{
    size_t low = 0, high = catalog->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (strcmp(catalog->buckets[middle].name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct s3_bucket *sherd_catalog_find(const struct sherd_catalog *catalog, const char *name)
{
    size_t at = place_of(catalog, name);

    return at < catalog->count && strcmp(catalog->buckets[at].name, name) == 0
               ? &catalog->buckets[at]
               : nullptr;
}

const struct s3_bucket *sherd_catalog_find_id(const struct sherd_catalog *catalog, const char *ns,
                                              uint64_t id)
{
    for (size_t i = 0; i < catalog->count; i++)
        if (catalog->buckets[i].id == id && strcmp(catalog->buckets[i].ns_name, ns) == 0)
            return &catalog->buckets[i];
    return nullptr;
}

void sherd_catalog_remove(struct sherd_catalog *catalog, const char *name)
{
    size_t at = place_of(catalog, name);

    if (!sherd_catalog_find(catalog, name)) return;
    catalog->count--;
    memmove(&catalog->buckets[at], &catalog->buckets[at + 1],
            (catalog->count - at) * sizeof(*catalog->buckets));
}

int sherd_catalog_put(struct sherd_catalog *catalog, const struct s3_bucket *bucket)
{
    if (catalog->count == catalog->capacity) {
        size_t capacity = 2 * catalog->capacity + BATCH;
        struct s3_bucket *buckets = reallocarray(catalog->buckets, capacity, sizeof(*buckets));

        if (!buckets) return -ENOMEM;
        catalog->buckets = buckets;
        catalog->capacity = capacity;
    }

    size_t at = place_of(catalog, bucket->name);

    if (!sherd_catalog_find(catalog, bucket->name)) {
        memmove(&catalog->buckets[at + 1], &catalog->buckets[at],
                (catalog->count - at) * sizeof(*bucket));
        catalog->count++;
    }
    catalog->buckets[at] = *bucket;
    return 0;
}

/* ---- reading the cluster's ---- */

struct names {
    struct sherd_catalog found;
    int rc;
};

static bool add_name(void *context, const struct sherd_scanned *key)
{
    struct names *names = context;
    struct s3_bucket bucket = {};

    if (s3_key_parse_bucket(key->key, bucket.name))
        names->rc = sherd_catalog_put(&names->found, &bucket);
    return names->rc == 0;
}

/* A record of an unknown format is left to the gateways that know it. */
static int read_records(struct sherd_catalog *catalog, struct sherd_client *c,
                        const struct s3_bucket *named, size_t count, enum sherd_outcome *outcome)
{
    struct sherd_op reads[BATCH] = {};
    struct s3_key keys[BATCH];

    for (size_t i = 0; i < count; i++)
        reads[i] = (struct sherd_op){.kind = SHERD_OP_GET,
                                     .ns = SHERD_CATALOG_NS,
                                     .near_use = SHERD_NEAR_BYPASS,
                                     .key = s3_key_bucket(&keys[i], named[i].name)};

    int rc = sherd_run_all(c, reads, count);

    for (size_t i = 0; i < count; i++) {
        struct sherd_bytes value = {reads[i].result.data, reads[i].result.size};
        struct s3_bucket bucket = named[i];
        enum sherd_outcome read = reads[i].outcome;

        if (read != SHERD_OK && read != SHERD_LOST && read != SHERD_NOT_FOUND) *outcome = read;
        if (rc == 0 && (read == SHERD_OK ? s3_bucket_decode(value, &bucket) : read == SHERD_LOST))
            rc = sherd_catalog_put(catalog, &bucket);
        sherd_value_fini(&reads[i].result);
    }
    return rc;
}

int sherd_catalog_read(struct sherd_catalog *catalog, struct sherd_client *c,
                       enum sherd_outcome *outcome)
{
    struct s3_key prefix;
    const struct sherd_scan_options options = {.ns = SHERD_CATALOG_NS,
                                               .prefix = s3_key_bucket(&prefix, "")};
    struct names names = {};
    int rc = sherd_scan_keys(c, &options, add_name, &names, outcome);

    catalog->count = 0;
    if (rc == 0) rc = names.rc;
    /* A Raft namespace has no reserved key space, and so no buckets. */
    if (rc == 0 && *outcome == SHERD_UNSUPPORTED) *outcome = SHERD_OK;
    for (size_t at = 0; at < names.found.count; at += BATCH) {
        size_t left = names.found.count - at;

        if (rc < 0 || (*outcome != SHERD_OK && *outcome != SHERD_LOST)) break;
        rc = read_records(catalog, c, &names.found.buckets[at], left < BATCH ? left : BATCH,
                          outcome);
    }
    sherd_catalog_fini(&names.found);
    return rc;
}

/* ---- the buckets that can be used ---- */

static int copy_live(const struct sherd_catalog *catalog, const struct sherd_namespaces *all,
                     const char *ns, struct sherd_buckets *out, enum sherd_outcome *outcome)
{
    out->list = calloc(catalog->count, sizeof(*out->list));
    if (!out->list) return -ENOMEM;
    for (size_t i = 0; i < catalog->count; i++) {
        struct sherd_bucket bucket = {};

        strlcpy(bucket.name, catalog->buckets[i].name, sizeof(bucket.name));
        strlcpy(bucket.ns, catalog->buckets[i].ns_name, sizeof(bucket.ns));
        if (catalog->buckets[i].id == 0)
            *outcome = SHERD_LOST;
        else if ((!ns || strcmp(ns, bucket.ns) == 0) && sherd_namespaces_named(all, bucket.ns))
            out->list[out->count++] = bucket;
    }
    return 0;
}

int sherd_bucket_list(struct sherd_client *c, const char *ns, struct sherd_buckets *out,
                      enum sherd_outcome *outcome)
{
    struct sherd_catalog catalog = {};
    int rc = sherd_catalog_read(&catalog, c, outcome);

    *out = (struct sherd_buckets){};
    if (rc == 0 && catalog.count > 0 && (*outcome == SHERD_OK || *outcome == SHERD_LOST))
        rc = copy_live(&catalog, &sherd_engine_map(sherd_client_engine(c))->namespaces, ns, out,
                       outcome);
    sherd_catalog_fini(&catalog);
    return rc;
}

/* The list of all buckets is in `default`, so each of them needs that one too. */
int sherd_catalog_check_unordering(struct sherd_client *c, const char *ns,
                                   enum sherd_outcome *outcome)
{
    struct sherd_buckets buckets;
    int rc = sherd_bucket_list(c, strcmp(ns, S3_BUCKETS_NAMESPACE) == 0 ? nullptr : ns, &buckets,
                               outcome);

    if (buckets.count > 0) *outcome = SHERD_CONFLICT;
    free(buckets.list);
    return rc;
}
