#include "client/gateway/s3/api/copy_source.h"

#include <sys/param.h>

#include "client/gateway/s3/store/conditions.h"

/* ---- Opening ---- */

static void on_found(struct s3_request *r)
{
    struct s3_source *s = r->state;
    struct s3_conditions conditions = {
        .if_match = s3_request_header(r, "x-amz-copy-source-if-match"),
        .if_none_match = s3_request_header(r, "x-amz-copy-source-if-none-match"),
        .if_modified_since = s3_request_header(r, "x-amz-copy-source-if-modified-since"),
        .if_unmodified_since = s3_request_header(r, "x-amz-copy-source-if-unmodified-since")};

    s->length = s->object.head.size;
    if (s3_conditions_judge(&conditions, &s->object.head) == S3_VERDICT_GO_ON)
        s->next(r);
    else
        s3_fail(r, S3_PRECONDITION_FAILED);
}

static void on_bucket(struct s3_request *r)
{
    struct s3_source *s = r->state;

    if (!s3_request_may(r, &s->bucket, SHERD_ROLE_READER, s->object.place.key)) {
        s3_fail(r, S3_ACCESS_DENIED);
        return;
    }
    s->object.place = s3_object_place_in(r, &s->bucket, s->object.place.key);
    s3_object_read(r, &s->object, on_found, s3_object_fail_missing);
}

/* The header is "[/]BUCKET/KEY[?versionId=null]", and percent-encoded. */
static bool parse(struct s3_request *r, struct sherd_bytes *bucket, struct sherd_bytes *key)
{
    struct s3_source *s = r->state;
    const char *header = s3_request_header(r, "x-amz-copy-source");
    struct sherd_bytes query = http_text(header ? header : "");
    bool is_encoded = http_percent_decode(http_split(&query, '?'), false, &s->path);

    if (s->path.has_failed) return s3_fail_outcome(r, SHERD_NO_MEMORY);
    *key = http_view(&s->path);
    *bucket = http_split(key, '/');
    if (bucket->size == 0) *bucket = http_split(key, '/');
    if (!is_encoded || bucket->size == 0 || key->size == 0 ||
        !http_query_has_only(query, "versionId"))
        return s3_fail_with(r, S3_INVALID_ARGUMENT,
                            "x-amz-copy-source must be BUCKET/KEY, percent-encoded.");
    if (query.size > 0 && !http_text_is(query, "versionId=null"))
        return s3_fail(r, S3_NO_SUCH_VERSION);
    return key->size <= S3_OBJECT_KEY_MAX || s3_fail(r, S3_KEY_TOO_LONG);
}

void s3_source_open(struct s3_request *r, s3_step_fn *next)
{
    struct s3_source *s = r->state;
    struct sherd_bytes bucket = {0};

    s->next = next;
    if (parse(r, &bucket, &s->object.place.key))
        s3_request_find_bucket(r, bucket, &s->bucket, on_bucket);
}

/* ---- Copying ---- */

static void pump(void *context);

static void on_capacity(void *context, enum sherd_outcome outcome)
{
    if (outcome == SHERD_OK)
        pump(context);
    else
        s3_fail_writer(context, outcome);
}

static enum sherd_outcome add(struct s3_source *s, struct sherd_bytes bytes)
{
    if (s->writer) return s3_writer_add(s->writer, bytes);
    gateway_buffer_add(&s->bytes, bytes.data, bytes.size);
    return s->bytes.has_failed ? SHERD_NO_MEMORY : SHERD_OK;
}

static void on_hashed(void *context, enum sherd_outcome outcome)
{
    struct s3_request *r = context;
    struct s3_source *s = r->state;

    if (outcome != SHERD_OK) {
        s3_fail_writer(r, outcome);
        return;
    }
    if (s->writer) {
        s->md5 = s3_hash_end(&s3_writer_hashes(s->writer)->of[S3_HASH_ETAG]);
        s->checksum = s3_hash_end(&s3_writer_hashes(s->writer)->of[S3_HASH_CHECKSUM]);
    } else {
        s->md5 = s3_checksum_of(S3_MD5, s->bytes.data, s->bytes.size);
        s->checksum = s3_checksum_of(s->algorithm, s->bytes.data, s->bytes.size);
    }
    s3_request_keep_alive(r, false);
    s->next(r);
}

/* It waits for the reader or for the writer, never for both. */
static void pump(void *context)
{
    struct s3_request *r = context;
    struct s3_source *s = r->state;

    if (!s3_request_check_client(r)) return;
    while (s->copied < s->length) {
        struct sherd_bytes next;

        if (s->writer && s3_writer_must_wait(s->writer, S3_WRITER_SPACE, on_capacity, r)) return;

        enum sherd_outcome outcome = s3_reader_peek(&s->reader, &next);
        if (outcome == SHERD_OK && next.size == 0) return;
        if (outcome == SHERD_OK) outcome = add(s, next);
        if (outcome != SHERD_OK) {
            s3_fail_writer(r, outcome);
            return;
        }
        s3_reader_skip(&s->reader, next.size);
        s->copied += next.size;
    }
    if (!s->writer)
        on_hashed(r, SHERD_OK);
    else if (!s3_writer_must_wait(s->writer, S3_WRITER_HASHED, on_hashed, r))
        on_hashed(r, s3_writer_outcome(s->writer));
}

void s3_source_copy(struct s3_request *r, struct s3_writer *writer, s3_step_fn *next)
{
    struct s3_source *s = r->state;

    if (!s3_request_hold(r, MIN(s->object.head.size, S3_READER_BYTES))) return;
    s->reader = (struct s3_reader){.on_ready = pump, .context = r};
    if (!s3_reader_open(&s->reader, &s->object.place, &s->object.head, s->first, s->length)) {
        s3_fail_outcome(r, SHERD_NO_MEMORY);
        return;
    }
    s->writer = writer;
    s->next = next;
    if (writer) {
        s3_hash_init(&s3_writer_hashes(writer)->of[S3_HASH_ETAG], S3_MD5);
        s3_hash_init(&s3_writer_hashes(writer)->of[S3_HASH_CHECKSUM], s->algorithm);
    }
    s3_request_keep_alive(r, true);
    pump(r);
}

void s3_source_fini(struct s3_source *source)
{
    s3_reader_close(&source->reader);
    s3_object_fini(&source->object);
    gateway_buffer_fini(&source->path);
    gateway_buffer_fini(&source->bytes);
}
