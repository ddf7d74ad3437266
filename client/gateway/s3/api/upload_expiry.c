#include "client/gateway/s3/api/upload_expiry.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/api/list/records.h"
#include "client/gateway/s3/api/upload.h"

enum { BATCH = 64 };

struct candidate {
    struct s3_key key;
    struct sherd_version version;
};

struct expiry {
    struct sherd_client *client;
    uint32_t ns;
    uint64_t idle_ms;

    bool is_listing, has_more;
    enum sherd_outcome outcome;

    struct s3_key last;
    struct candidate candidates[BATCH]; /* the old uploads of one page */
    size_t count;
    bool has_recent_part;
};

static bool is_old(const struct expiry *e, uint64_t time_ms)
{
    uint64_t now_ms = sherd_now_ms(e->client);

    return now_ms >= time_ms && now_ms - time_ms >= e->idle_ms;
}

static void on_listed(void *context, enum sherd_outcome outcome, bool has_more)
{
    struct expiry *e = context;

    e->is_listing = false;
    e->outcome = outcome;
    e->has_more = has_more;
}

static enum sherd_outcome list(struct expiry *e, struct s3_records_query query)
{
    query.range.ns = e->ns;
    query.done = on_listed;
    query.context = e;
    if (s3_records_list(e->client, &query) != 0) return SHERD_NO_MEMORY;
    e->is_listing = true;
    while (e->is_listing)
        (void)sherd_poll(e->client, -1);
    return e->outcome;
}

/* A record of an unknown format is left to the gateways that know it. */
static enum sherd_outcome visit_upload(void *context, const struct s3_record *record)
{
    struct expiry *e = context;
    struct s3_upload upload;

    e->last.size = record->key.size;
    memcpy(e->last.data, record->key.data, record->key.size);
    if (s3_upload_decode(record->value, &upload) && is_old(e, upload.created_ms))
        e->candidates[e->count++] = (struct candidate){e->last, record->version};
    return SHERD_OK;
}

static enum sherd_outcome visit_part(void *context, const struct s3_record *record)
{
    struct expiry *e = context;
    struct s3_part part;

    e->has_recent_part |= s3_part_decode(record->value, &part) && !is_old(e, part.modified_ms);
    return SHERD_OK;
}

static enum sherd_outcome expire(struct expiry *e, const struct candidate *c)
{
    struct s3_records_query parts = {.limit = S3_BLOBS_MAX, .visit = visit_part};
    struct s3_place place = {.client = e->client, .ns = e->ns};
    enum sherd_outcome outcome;
    struct sherd_txn *txn;
    struct s3_group group;
    struct s3_key prefix;

    if (!s3_upload_parse_key(s3_key_view(&c->key), &place.bucket, &place.key, &group))
        return SHERD_BAD_VALUE;
    parts.range.prefix = s3_key_parts(&prefix, group);
    e->has_recent_part = false;
    outcome = list(e, parts);
    if (outcome != SHERD_OK || e->has_recent_part) return outcome;

    if (sherd_txn_begin(e->client, 0, &txn) != 0) return SHERD_NO_MEMORY;
    if (s3_txn_abort_upload(txn, &place, group, c->version) != 0 ||
        sherd_txn_commit(txn, &outcome, NULL) != 0)
        outcome = SHERD_NO_MEMORY;
    sherd_txn_end(txn);
    return outcome == SHERD_CONFLICT ? SHERD_OK : outcome; /* another has ended it, or uses it */
}

enum sherd_outcome s3_uploads_expire(struct sherd_client *client, uint32_t ns, uint64_t idle_ms,
                                     const atomic_bool *stop)
{
    static const char kind = S3_RECORD_UPLOAD;
    struct s3_records_query uploads = {
        .range.prefix = {&kind, 1},
          .limit = BATCH, .visit = visit_upload
    };
    struct expiry *e = calloc(1, sizeof *e);
    enum sherd_outcome failure = SHERD_OK;
    bool has_more = true;

    if (!e) return SHERD_NO_MEMORY;
    e->client = client;
    e->ns = ns;
    e->idle_ms = idle_ms;
    while (has_more && !atomic_load(stop)) {
        enum sherd_outcome outcome;

        e->count = 0;
        uploads.range.after = s3_key_view(&e->last);
        outcome = list(e, uploads);
        has_more = outcome == SHERD_OK && e->has_more;
        if (outcome != SHERD_OK) failure = outcome;
        for (size_t i = 0; i < e->count && !atomic_load(stop); i++) {
            outcome = expire(e, &e->candidates[i]);
            if (outcome != SHERD_OK) failure = outcome;
        }
    }
    free(e);
    return failure;
}
