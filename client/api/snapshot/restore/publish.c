#include "client/api/snapshot/restore/publish.h"

#include <sherd/async.h>

enum { ATTEMPTS = 8 };

struct publication {
    struct sherd_site *site;
    const struct sherd_archive_reader *archive; /* nullptr: no namespace is restored as a whole */
    bool only_checks;
};

/* What the cluster has under a name. */
struct holder {
    enum sherd_outcome outcome; /* OK, NOT_FOUND or LOST */
    struct sherd_version version;
    struct s3_bucket bucket;
    uint32_t ns; /* of its objects; 0: there is no such namespace */
};

static bool is_restored(const struct publication *p, const char *ns)
{
    return p->archive && sherd_archive_place_of(p->archive, ns) >= 0 &&
           sherd_ledger_is_chosen(p->site->ledger, ns);
}

/* ---- records ---- */

static uint32_t number_of(const struct publication *p, const char name[SHERD_NS_NAME_SIZE])
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(p->site->client));
    const struct sherd_namespace *ns = sherd_namespaces_named(&map->namespaces, name);

    return ns ? (ns->id + 1U) | SHERD_NS_RESERVED : 0;
}

static int read_holder(const struct publication *p, const char *name, struct holder *out)
{
    struct s3_key key;
    struct sherd_op op = {.kind = SHERD_OP_GET,
                          .ns = SHERD_CATALOG_NS,
                          .key = s3_key_bucket(&key, name),
                          .near_use = SHERD_NEAR_BYPASS};
    int rc = sherd_run_patiently(p->site->client, &op);

    *out = (struct holder){.outcome = op.outcome};
    strlcpy(out->bucket.name, name, sizeof(out->bucket.name));
    if (rc == 0 && op.outcome == SHERD_OK) {
        out->version = op.result.version;
        if (s3_bucket_decode((struct sherd_bytes){op.result.data, op.result.size}, &out->bucket))
            out->ns = number_of(p, out->bucket.ns_name);
        else
            op.outcome = SHERD_BAD_VALUE;
    }
    sherd_value_fini(&op.result);
    if (op.outcome == SHERD_NOT_FOUND || op.outcome == SHERD_LOST) return rc;
    return sherd_ledger_check(p->site->ledger, rc, op.outcome, S3_BUCKETS_NAMESPACE);
}

/* Replaces the holder's record. Returns 1 if it did, 0 if the record must be read again, or a
 * negative errno. */
static int replace(const struct publication *p, struct holder *holder,
                   const struct s3_bucket *bucket)
{
    uint8_t value[S3_BUCKET_BYTES_MAX];
    struct s3_key key;
    struct sherd_op op = {.kind = holder->outcome == SHERD_LOST ? SHERD_OP_SET : SHERD_OP_CAS,
                          .ns = SHERD_CATALOG_NS,
                          .key = s3_key_bucket(&key, bucket->name),
                          .value = s3_bucket_store(bucket, value),
                          .expect = holder->version};
    int rc = sherd_run(p->site->client, &op);

    holder->version = op.result.version;
    if (op.outcome == SHERD_CONFLICT || op.outcome == SHERD_NOT_FOUND ||
        sherd_outcome_may_pass(op.outcome))
        return rc;
    rc = sherd_ledger_check_write(p->site->ledger, rc, p->site->client, &op);
    return rc < 0 ? rc : 1;
}

/* ---- one name ---- */

static int refuse(const struct publication *p, const struct holder *holder)
{
    return sherd_ledger_fail(p->site->ledger, SHERD_CONFLICT,
                             "%sthe bucket %s exists in namespace %s; delete it, or use --bucket "
                             "with --as",
                             p->only_checks ? "nothing changed: " : "", holder->bucket.name,
                             holder->bucket.ns_name);
}

static bool note_object(void *context, const struct sherd_scanned *)
{
    *(bool *)context = true;
    return false;
}

static int check_emptiness(const struct publication *p, const struct holder *holder)
{
    struct s3_key prefix;
    const struct sherd_scan_options options = {
        .ns = holder->ns,
        .prefix = s3_key_head(&prefix, holder->bucket.id, (struct sherd_bytes){})};
    enum sherd_outcome outcome = SHERD_OK;
    bool has_object = false;
    int rc = sherd_scan_keys(p->site->client, &options, note_object, &has_object, &outcome);

    if (rc == 0 && has_object) return refuse(p, holder);
    return sherd_ledger_check(p->site->ledger, rc, outcome, holder->bucket.ns_name);
}

/* As DeleteBucket does: a writer that stores an object after the check clears the mark, which makes
 * the replacement fail. Returns as replace(). */
static int close_holder(const struct publication *p, struct holder *holder, const char *ns)
{
    bool is_emptied = is_restored(p, holder->bucket.ns_name);
    int rc = 1;

    if (!is_emptied && strcmp(holder->bucket.ns_name, ns) != 0) return refuse(p, holder);
    if (p->only_checks && is_emptied) return 1;
    holder->bucket.is_closing = true;
    if (!p->only_checks) rc = replace(p, holder, &holder->bucket);
    if (rc <= 0) return rc;
    rc = check_emptiness(p, holder);
    return rc < 0 ? rc : 1;
}

static bool is_same(const struct holder *holder, const struct s3_bucket *bucket)
{
    return holder->outcome == SHERD_OK && holder->bucket.id == bucket->id &&
           strcmp(holder->bucket.ns_name, bucket->ns_name) == 0;
}

static int publish(const struct publication *p, const struct s3_bucket *bucket)
{
    for (unsigned attempt = 0; attempt < ATTEMPTS; attempt++) {
        struct holder holder;
        int rc = read_holder(p, bucket->name, &holder);

        if (rc < 0 || is_same(&holder, bucket)) return rc;
        rc = holder.ns != 0 ? close_holder(p, &holder, bucket->ns_name) : 1;
        if (rc > 0 && !p->only_checks) rc = replace(p, &holder, bucket);
        if (rc != 0) return rc < 0 ? rc : 0;
    }
    return sherd_ledger_fail(p->site->ledger, SHERD_TIMEOUT,
                             "the record of the bucket %s cannot be written", bucket->name);
}

static int check_default(const struct publication *p)
{
    struct sherd_ns_rules rules;
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_ns_find(p->site->client, S3_BUCKETS_NAMESPACE, &rules.number, &outcome);

    if (rc < 0 || outcome != SHERD_OK)
        return sherd_ledger_check(p->site->ledger, rc, outcome, nullptr);
    if (sherd_ns_rules(p->site->client, rules.number, &rules) && rules.engine == SHERD_NS_EC &&
        rules.kind == SHERD_NS_STORE && (rules.is_ordered || is_restored(p, S3_BUCKETS_NAMESPACE)))
        return 0;
    return sherd_ledger_fail(p->site->ledger, SHERD_CONFLICT,
                             "buckets need 'default' to be an ordered, erasure-coded store");
}

int sherd_publish_one(struct sherd_site *site, const struct s3_bucket *bucket, bool only_checks)
{
    const struct publication p = {.site = site, .only_checks = only_checks};
    int rc = check_default(&p);

    return rc < 0 ? rc : publish(&p, bucket);
}

/* ---- all of an archive ---- */

static bool is_stand_in(const struct s3_bucket *bucket)
{
    char name[S3_BUCKET_NAME_SIZE];

    sherd_stand_in_name(bucket->id, name);
    return strcmp(name, bucket->name) == 0;
}

/* An earlier restore may have given these objects a stand-in, and one name must be enough. */
static int publish_for_stand_in(const struct publication *p, const struct s3_bucket *bucket,
                                const struct sherd_catalog *present)
{
    char name[S3_BUCKET_NAME_SIZE];
    struct s3_key key;
    int rc = publish(p, bucket);

    sherd_stand_in_name(bucket->id, name);

    const struct s3_bucket *stand_in = sherd_catalog_find(present, name);
    struct sherd_op op = {
        .kind = SHERD_OP_DELETE, .ns = SHERD_CATALOG_NS, .key = s3_key_bucket(&key, name)};

    if (rc < 0 || p->only_checks || !stand_in || stand_in->id != bucket->id) return rc;
    rc = sherd_run_patiently(p->site->client, &op);
    return sherd_ledger_check(p->site->ledger, rc, op.outcome, S3_BUCKETS_NAMESPACE);
}

static int publish_restored(const struct publication *p, const struct s3_bucket *bucket,
                            const struct sherd_catalog *present)
{
    int rc = check_default(p);

    if (rc < 0) return rc;
    p->site->ledger->report->buckets += !p->only_checks;
    if (!is_stand_in(bucket)) return publish_for_stand_in(p, bucket, present);
    if (sherd_catalog_find_id(present, bucket->ns_name, bucket->id)) return 0;
    if (!p->only_checks)
        sherd_ledger_notice(p->site->ledger, bucket->ns_name,
                            "the objects of a bucket whose name is not known are in %s",
                            bucket->name);
    return publish(p, bucket);
}

/* An archive of format 1 has the names of buckets only with `default`, so it gives those of the
 * namespaces that it lacks too, where they are free. */
int sherd_publish_all(struct sherd_site *site, const struct sherd_archive_reader *archive,
                      const struct sherd_catalog *buckets, bool only_checks)
{
    const struct publication p = {.site = site, .archive = archive, .only_checks = only_checks};
    bool has_other_names = archive->format == 1 && is_restored(&p, S3_BUCKETS_NAMESPACE);
    struct sherd_catalog present = {};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = buckets->count > 0 ? sherd_catalog_read(&present, site->client, &outcome) : 0;

    rc = sherd_ledger_check(site->ledger, rc, outcome, S3_BUCKETS_NAMESPACE);
    for (size_t i = 0; rc == 0 && i < buckets->count; i++) {
        const struct s3_bucket *bucket = &buckets->buckets[i];

        if (is_restored(&p, bucket->ns_name))
            rc = publish_restored(&p, bucket, &present);
        else if (has_other_names && sherd_archive_place_of(archive, bucket->ns_name) < 0 &&
                 !sherd_catalog_find(&present, bucket->name))
            rc = publish_for_stand_in(&p, bucket, &present);
    }
    sherd_catalog_fini(&present);
    return rc;
}
