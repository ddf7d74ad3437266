#include "client/api/snapshot/restore/one_bucket.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <sherd/async.h>

#include "client/s3/claim.h"
#include "client/s3/head.h"

enum { TAG_BYTES = 10 }; /* of a new group: they come from the copy's id, and the rest count */

/* ---- groups ---- */

static int compare_groups(const void *a, const void *b) { return memcmp(a, b, S3_GROUP_BYTES); }

/* An upload's group must have such bytes, and the uploads of a key must keep their order. */
static struct s3_group new_group(uint64_t id, uint64_t index)
{
    struct s3_group group;

    for (size_t i = 0; i < S3_GROUP_BYTES; i++) {
        size_t later = i < TAG_BYTES ? TAG_BYTES - 1 - i : S3_GROUP_BYTES - 1 - i;

        group.bytes[i] =
            s3_upload_group_byte((i < TAG_BYTES ? id : index) >> (S3_UPLOAD_GROUP_BITS * later));
    }
    return group;
}

/* False: the group is none of the source. */
static bool rename_group(const struct sherd_one_bucket *b, void *bytes)
{
    const struct s3_group *found = b->group_count > 0 ? bsearch(bytes, b->groups, b->group_count,
                                                                sizeof(*found), compare_groups)
                                                      : nullptr;

    if (found)
        memcpy(bytes, new_group(b->copy.id, (uint64_t)(found - b->groups)).bytes, S3_GROUP_BYTES);
    return found;
}

static int add_group(struct sherd_one_bucket *b, struct s3_group group)
{
    if (b->group_count == b->group_capacity) {
        size_t capacity = 2 * b->group_capacity + 64;
        struct s3_group *groups = reallocarray(b->groups, capacity, sizeof(group));

        if (!groups) return -ENOMEM;
        b->groups = groups;
        b->group_capacity = capacity;
    }
    b->groups[b->group_count++] = group;
    return 0;
}

/* The group of a head that a later record replaces is copied too, with the claim that frees it. */
int sherd_one_bucket_learn(struct sherd_one_bucket *b, const struct sherd_archive_record *record)
{
    struct sherd_bytes name = sherd_key_of_caller(record->key), object;
    struct s3_head head;
    uint64_t id = 0;

    if (record->ns != b->place || !sherd_key_is_reserved(record->key)) return 0;
    if (s3_upload_parse_key(name, &id, &object, &head.group))
        return id == b->source.id ? add_group(b, head.group) : 0;
    if (!s3_key_parse_head(name, &id, &object) || id != b->source.id) return 0;
    if (!s3_head_decode(record->data, &head))
        return sherd_ledger_fail(b->site->ledger, SHERD_UNSUPPORTED,
                                 "the bucket has an object of an unknown format");
    return head.manifest.size > 0 ? add_group(b, head.group) : 0;
}

int sherd_one_bucket_end_learning(struct sherd_one_bucket *b)
{
    if (b->group_count > 0) qsort(b->groups, b->group_count, sizeof(*b->groups), compare_groups);
    b->value = malloc(SHERD_VALUE_MAX);
    return b->value ? 0 : -ENOMEM;
}

/* ---- records ---- */

/* False: the key is none of a head of the source. */
static bool rename_head(const struct sherd_one_bucket *b, uint8_t *key, size_t size)
{
    struct sherd_bytes object;
    uint64_t id = 0;

    if (!s3_key_parse_head((struct sherd_bytes){key, size}, &id, &object) || id != b->source.id)
        return false;
    s3_field_store(key + 1, b->copy.id, sizeof(b->copy.id));
    return true;
}

static bool translate_key(const struct sherd_one_bucket *b, uint8_t *key, size_t size)
{
    const struct sherd_bytes name = {key, size};
    struct sherd_bytes object;
    struct s3_group group;
    uint64_t id = 0;

    if (s3_key_is(name, S3_RECORD_PIECE) || s3_key_is(name, S3_RECORD_CLAIM) ||
        s3_key_is(name, S3_RECORD_PART))
        return size > S3_GROUP_BYTES && rename_group(b, key + 1);
    if (s3_key_is(name, S3_RECORD_REFERENCE))
        return size > 1 + S3_GROUP_BYTES &&
               rename_head(b, key + 1 + S3_GROUP_BYTES, s3_key_referrer(name).size) &&
               rename_group(b, key + 1);
    if (s3_key_is(name, S3_RECORD_HEAD)) return rename_head(b, key, size);
    if (!s3_upload_parse_key(name, &id, &object, &group) || id != b->source.id) return false;
    s3_field_store(key + 1, b->copy.id, sizeof(b->copy.id));
    return rename_group(b, key + size - S3_GROUP_BYTES);
}

static bool translate_value(const struct sherd_one_bucket *b, struct sherd_bytes name,
                            struct sherd_bytes *value)
{
    struct s3_claim claim;
    struct s3_head head;

    if (s3_key_is(name, S3_RECORD_CLAIM)) {
        if (!s3_claim_decode(*value, &claim)) return false;
        claim.bucket = b->copy.id;
        *value = s3_claim_store(&claim, b->value);
    } else if (s3_key_is(name, S3_RECORD_HEAD) && s3_head_decode(*value, &head) &&
               head.manifest.size > 0) {
        memcpy(b->value, value->data, value->size);
        /* An original in another bucket does not have the new group, and so keeps nothing. */
        if (head.original.size > 0)
            (void)rename_head(
                b, b->value + ((const char *)head.original.data - (const char *)value->data),
                head.original.size);
        value->data = b->value;
        return rename_group(b, b->value + s3_head_group_offset(&head, *value));
    }
    return true;
}

static bool is_group_claim(struct sherd_bytes name)
{
    return s3_key_is(name, S3_RECORD_CLAIM) && name.size == 1 + S3_GROUP_BYTES;
}

bool sherd_one_bucket_translate(struct sherd_one_bucket *b, struct sherd_archive_record *record)
{
    if (record->ns != b->place) return false;
    if (!sherd_key_is_reserved(record->key)) return record->key.size == 0; /* lost partitions */
    /* A copy in another bucket may have kept the group, so its claim has to be settled again. */
    if (record->kind == SHERD_ARCHIVE_DELETE && is_group_claim(sherd_key_of_caller(record->key)))
        return false;
    record->key.data = memcpy(b->key, record->key.data, record->key.size);
    return translate_key(b, b->key + SHERD_RESERVED_MARK_BYTES,
                         record->key.size - SHERD_RESERVED_MARK_BYTES) &&
           (record->kind != SHERD_ARCHIVE_VALUE ||
            translate_value(b, sherd_key_of_caller(record->key), &record->data));
}

/* ---- leftovers ---- */

/* An attempt that was stopped after it had published its copy has left nothing but its marker. */
static int delete_copy(struct sherd_one_bucket *b, uint64_t id)
{
    static const enum s3_record_kind kinds[] = {S3_RECORD_UPLOAD,    S3_RECORD_CLAIM,
                                                S3_RECORD_HEAD,      S3_RECORD_PART,
                                                S3_RECORD_REFERENCE, S3_RECORD_PIECE};
    struct sherd_catalog present = {};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = id != 0 ? sherd_catalog_read(&present, b->site->client, &outcome) : 0;
    bool stays = id == 0 || sherd_catalog_find_id(&present, b->copy.ns_name, id);

    sherd_catalog_fini(&present);
    rc = sherd_ledger_check(b->site->ledger, rc, outcome, S3_BUCKETS_NAMESPACE);
    for (size_t i = 0; rc == 0 && !stays && i < sizeof(kinds) / sizeof(*kinds); i++) {
        struct s3_key prefix;

        s3_key_begin(&prefix, kinds[i]);
        if (kinds[i] == S3_RECORD_HEAD || kinds[i] == S3_RECORD_UPLOAD)
            s3_key_add_number(&prefix, id, sizeof(id));
        else
            s3_key_add(&prefix, new_group(id, 0).bytes, TAG_BYTES);
        rc = sherd_leftovers_delete(b->site, b->marker.ns, s3_key_view(&prefix));
    }
    return rc;
}

/* The marker's subject is the id of the copy, and `previous` that of the attempt before. */
static int take_marker(struct sherd_one_bucket *b)
{
    b->marker =
        (struct sherd_marker){.ns = b->target.number | SHERD_NS_RESERVED, .name = b->copy.name};

    int rc = sherd_marker_read(b->site, &b->marker);

    if (rc == 0) rc = delete_copy(b, b->marker.previous);
    b->marker.previous = b->marker.subject;
    b->marker.subject = b->copy.id;
    if (rc == 0) rc = sherd_marker_write(b->site, &b->marker);
    return rc < 0 ? rc : delete_copy(b, b->marker.previous);
}

/* ---- the whole ---- */

int sherd_one_bucket_check(struct sherd_one_bucket *b, const char *name)
{
    b->copy = b->source;
    strlcpy(b->copy.name, name, sizeof(b->copy.name));
    arc4random_buf(&b->copy.id, sizeof(b->copy.id));
    b->copy.id |= 1;
    return sherd_publish_one(b->site, &b->copy, true);
}

int sherd_one_bucket_begin(struct sherd_one_bucket *b, struct sherd_targets *targets,
                           const struct sherd_ns *rules)
{
    struct sherd_ns_rules found;

    b->target.name = b->copy.ns_name;

    int rc = sherd_targets_provide(targets, rules, &b->target.number);

    if (rc < 0) return rc;
    if (!sherd_ns_rules(b->site->client, b->target.number, &found) || !found.is_ordered ||
        found.engine != SHERD_NS_EC || found.kind != SHERD_NS_STORE)
        return sherd_ledger_fail(b->site->ledger, SHERD_CONFLICT,
                                 "buckets need the namespace %s to be an ordered, erasure-coded "
                                 "store",
                                 b->target.name);
    return take_marker(b);
}

int sherd_one_bucket_finish(struct sherd_one_bucket *b)
{
    int rc = sherd_marker_confirm(b->site, &b->marker);

    if (rc == 0) rc = sherd_publish_one(b->site, &b->copy, false);
    if (rc == 0) sherd_marker_remove(b->site, &b->marker);
    return rc;
}

/* No command of S3 reaches a copy without a name. After an outage, its record may yet appear. */
void sherd_one_bucket_abandon(struct sherd_one_bucket *b)
{
    struct sherd_archive_report *report = b->site->ledger->report;
    const struct sherd_archive_report failure = *report;

    if (!sherd_outcome_may_pass(report->outcome) && delete_copy(b, b->copy.id) == 0 &&
        sherd_marker_confirm(b->site, &b->marker) == 0 && delete_copy(b, b->marker.previous) == 0) {
        sherd_marker_remove(b->site, &b->marker);
        b->site->has_begun = false;
    }
    *report = failure;
}

void sherd_one_bucket_fini(struct sherd_one_bucket *b)
{
    free(b->groups);
    free(b->value);
}
