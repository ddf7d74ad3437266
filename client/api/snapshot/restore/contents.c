#include "client/api/snapshot/restore/contents.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

int sherd_archive_place_of(const struct sherd_archive_reader *reader, const char *ns)
{
    for (uint16_t place = 0; place < reader->ns_count; place++)
        if (strcmp(reader->namespaces[place].name, ns) == 0 && !reader->has_only_rules[place])
            return place;
    return -1;
}

void sherd_stand_in_name(uint64_t id, char out[S3_BUCKET_NAME_SIZE])
{
    (void)snprintf(out, S3_BUCKET_NAME_SIZE, "restored-%016" PRIx64, id);
}

/* `value` is empty if the record is gone. */
static int take_bucket(struct sherd_contents *contents, struct s3_bucket bucket,
                       struct sherd_bytes value)
{
    if (value.size == 0) {
        sherd_catalog_remove(&contents->buckets, bucket.name);
        return 0;
    }
    if (!s3_bucket_decode(value, &bucket) || bucket.id == 0 ||
        !sherd_namespace_is_name(bucket.ns_name))
        return -EBADMSG;
    bucket.is_closing = false;
    return sherd_catalog_put(&contents->buckets, &bucket);
}

static int take_bucket_record(struct sherd_contents *contents,
                              const struct sherd_archive_record *record)
{
    struct s3_bucket bucket = {};

    contents->may_lack_names |= record->data.size == 0;
    if (record->data.size == 0) return 0;
    if (!s3_bucket_is_name(record->key)) return -EBADMSG;
    memcpy(bucket.name, record->key.data, record->key.size);
    return take_bucket(contents, bucket, record->data);
}

static int note_head(struct sherd_contents *contents, const char *ns, uint64_t id)
{
    struct s3_bucket stand_in = {.id = id};

    sherd_stand_in_name(id, stand_in.name);
    strlcpy(stand_in.ns_name, ns, sizeof(stand_in.ns_name));
    return sherd_catalog_put(&contents->seen, &stand_in);
}

static int take_key(struct sherd_contents *contents, const char *ns,
                    const struct sherd_archive_record *record)
{
    struct sherd_bytes name = sherd_key_of_caller(record->key), object;
    bool has_records = strcmp(ns, S3_BUCKETS_NAMESPACE) == 0;
    bool is_value = record->kind == SHERD_ARCHIVE_VALUE;
    struct s3_bucket bucket = {};

    if (has_records && record->key.size == 0) contents->may_lack_names = true;
    if (!sherd_key_is_reserved(record->key)) return 0;
    if (is_value && s3_key_parse_head(name, &bucket.id, &object))
        return bucket.id != 0 ? note_head(contents, ns, bucket.id) : 0;
    if (!has_records || !s3_key_parse_bucket(name, bucket.name)) return 0;
    contents->may_lack_names |= record->kind == SHERD_ARCHIVE_LOST;
    return take_bucket(contents, bucket, is_value ? record->data : (struct sherd_bytes){});
}

static int add_stand_ins(struct sherd_contents *contents, uint64_t instant_ms)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && contents->may_lack_names && i < contents->seen.count; i++) {
        struct s3_bucket stand_in = contents->seen.buckets[i];

        stand_in.created_ms = instant_ms;
        if (!sherd_catalog_find_id(&contents->buckets, stand_in.ns_name, stand_in.id))
            rc = sherd_catalog_put(&contents->buckets, &stand_in);
    }
    return rc;
}

int sherd_contents_take(struct sherd_contents *contents, const struct sherd_archive_reader *reader,
                        const struct sherd_archive_record *record)
{
    switch (record->kind) {
    case SHERD_ARCHIVE_BEGIN:
        contents->buckets.count = contents->seen.count = 0;
        contents->may_lack_names =
            reader->format == 1 && sherd_archive_place_of(reader, S3_BUCKETS_NAMESPACE) < 0;
        return 0;
    case SHERD_ARCHIVE_VALUE:
    case SHERD_ARCHIVE_DELETE:
    case SHERD_ARCHIVE_LOST: return take_key(contents, reader->namespaces[record->ns].name, record);
    case SHERD_ARCHIVE_END: return add_stand_ins(contents, record->ms);
    case SHERD_ARCHIVE_BUCKET: return take_bucket_record(contents, record);
    case SHERD_ARCHIVE_CLUSTER:
    case SHERD_ARCHIVE_SETTING:
    case SHERD_ARCHIVE_POOL:
    case SHERD_ARCHIVE_USER:
    case SHERD_ARCHIVE_NUMBERS: return sherd_state_take(&contents->state, record);
    default: return 0;
    }
}

void sherd_contents_fini(struct sherd_contents *contents)
{
    sherd_state_fini(&contents->state);
    sherd_catalog_fini(&contents->buckets);
    sherd_catalog_fini(&contents->seen);
}
