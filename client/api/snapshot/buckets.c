#include "client/api/snapshot/buckets.h"

#include <sherd/buckets.h>

#include "coord/wire/account.h"

static bool may_have_buckets(const struct sherd_dumper *d, uint16_t place)
{
    const struct sherd_ns *ns = &d->namespaces[place];

    return ns->engine == SHERD_NS_EC && ns->kind == SHERD_NS_STORE &&
           strcmp(ns->name, SHERD_LEDGER_NAMESPACE) != 0;
}

static bool needs_records(const struct sherd_dumper *d)
{
    return !sherd_dumper_has(d, S3_BUCKETS_NAMESPACE);
}

/* Records in lost partitions have no names, so one record without a name stands for them. */
static int read_all(struct sherd_dumper *d, struct sherd_catalog *out)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint16_t place = 0;

    while (place < d->ns_count && !may_have_buckets(d, place))
        place++;
    if (place == d->ns_count) return 0;

    int rc = sherd_catalog_read(out, d->client, &outcome);

    if (rc == 0 && outcome == SHERD_LOST) return sherd_catalog_put(out, &(struct s3_bucket){});
    return sherd_ledger_check(d->ledger, rc, outcome, S3_BUCKETS_NAMESPACE);
}

int sherd_buckets_refresh(struct sherd_dumper *d, struct sherd_catalog *buckets, bool *has_lost_one)
{
    struct sherd_catalog before = *buckets;

    *buckets = (struct sherd_catalog){};
    *has_lost_one = false;

    int rc = read_all(d, buckets);

    for (size_t i = 0; needs_records(d) && i < before.count; i++) {
        const struct s3_bucket *was = &before.buckets[i];
        const struct s3_bucket *now = sherd_catalog_find(buckets, was->name);

        if (sherd_dumper_has(d, was->ns_name) && (!now || now->id != was->id)) *has_lost_one = true;
    }
    sherd_catalog_fini(&before);
    return rc;
}

/* Nobody knows the namespace of a record that is lost, so it may be one of the archive's. */
static int write_bucket(struct sherd_dumper *d, const struct s3_bucket *bucket)
{
    uint8_t value[S3_BUCKET_BYTES_MAX];
    struct sherd_archive_record record = {
        .kind = SHERD_ARCHIVE_BUCKET, .key = {bucket->name, strlen(bucket->name)}
    };

    if (bucket->id != 0 && !sherd_dumper_has(d, bucket->ns_name)) return 0;
    d->ledger->report->buckets += bucket->id != 0;
    if (!needs_records(d)) return 0;
    if (bucket->id != 0)
        record.data = s3_bucket_store(bucket, value);
    else
        sherd_ledger_notice(
            d->ledger, S3_BUCKETS_NAMESPACE,
            "the record of a bucket%s%s is lost, so objects may lack their bucket's "
            "name",
            record.key.size > 0 ? " named " : "", bucket->name);
    return sherd_dumper_write(d, record);
}

struct naming {
    struct sherd_dumper *dumper;
    uint16_t place;
    int rc;
};

static bool write_lost_object(void *context, const struct sherd_lost_object *object)
{
    struct naming *n = context;

    n->rc = sherd_dumper_write(n->dumper, (struct sherd_archive_record){
                                              .kind = SHERD_ARCHIVE_LOST_OBJECT,
                                              .ns = n->place,
                                              .key = object->key,
                                              .data = {object->bucket, strlen(object->bucket)},
    });
    return n->rc == 0;
}

/* The archive is of use without these names, so an outage does not end the backup here. */
static int name_lost_objects(struct sherd_dumper *d, uint16_t place)
{
    const char *ns = d->namespaces[place].name;
    struct naming n = {.dumper = d, .place = place};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_object_scan_lost(d->client, ns, write_lost_object, &n, &outcome);

    if (rc == 0 && outcome != SHERD_OK && outcome != SHERD_LOST)
        sherd_ledger_notice(d->ledger, ns, "not all lost objects could be named: %s",
                            sherd_outcome_text(outcome));
    return rc < 0 ? rc : n.rc;
}

int sherd_buckets_write(struct sherd_dumper *d, const struct sherd_catalog *buckets)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < buckets->count; i++)
        rc = write_bucket(d, &buckets->buckets[i]);
    for (uint16_t place = 0; rc == 0 && place < d->ns_count; place++)
        if (d->has_losses[place] && may_have_buckets(d, place)) rc = name_lost_objects(d, place);
    return rc;
}
