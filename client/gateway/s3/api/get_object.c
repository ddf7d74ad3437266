/* GetObject and HeadObject. Blobs are read as fast as the client takes them. */
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/object.h"
#include "client/gateway/s3/store/conditions.h"
#include "client/gateway/s3/store/reader.h"

struct download {
    struct s3_object object;
    uint64_t part;          /* 0: none was asked for */
    uint64_t first, length; /* of the bytes that are sent */
    bool is_partial;
    struct s3_reader reader;
};

/* A failure closes the connection short of Content-Length, which tells the client. */
static ssize_t read_body(struct s3_request *r, uint64_t offset, char *out, size_t max)
{
    struct download *d = r->state;
    struct sherd_bytes next;

    if (offset >= d->length || s3_reader_peek(&d->reader, &next) != SHERD_OK) return -1;
    if (next.size == 0) s3_request_wait(r);
    return next.size == 0 ? 0 : (ssize_t)sherd_blob_reader_copy(d->reader.blobs, out, max);
}

static void add_validators(struct s3_request *r, const struct s3_head *head)
{
    char date[S3_DATE_SIZE];

    s3_date_format(head->modified_ms, date);
    s3_reply_header(r, MHD_HTTP_HEADER_ETAG, "\"%s\"", head->etag);
    s3_reply_header(r, MHD_HTTP_HEADER_LAST_MODIFIED, "%s", date);
}

static void add_headers(struct s3_request *r)
{
    const struct download *d = r->state;
    const struct s3_head *head = &d->object.head;
    const char *checksum_mode = s3_request_header(r, "x-amz-checksum-mode");

    add_validators(r, head);
    s3_object_reply_headers(r, head->headers, false);
    s3_reply_header(r, MHD_HTTP_HEADER_ACCEPT_RANGES, "bytes");
    if (d->is_partial)
        s3_reply_header(r, MHD_HTTP_HEADER_CONTENT_RANGE, "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64,
                        d->first, d->first + d->length - 1, head->size);
    if (d->part != 0 && head->is_multipart)
        s3_reply_header(r, "x-amz-mp-parts-count", "%zu", s3_head_blob_count(head));
    /* Clients compare the checksum with the bytes that they get, so a range has none. */
    if (!checksum_mode || strcasecmp(checksum_mode, "ENABLED") != 0 ||
        *head->checksum_name == '\0' || d->length != head->size)
        return;
    s3_reply_header(r, head->checksum_name, "%s", head->checksum);
    s3_reply_header(r, "x-amz-checksum-type",
                    strchr(head->checksum, '-') ? "COMPOSITE" : "FULL_OBJECT");
}

static unsigned status_of(const struct download *d)
{
    return d->is_partial ? MHD_HTTP_PARTIAL_CONTENT : MHD_HTTP_OK;
}

/* The reply begins only once the first bytes are here, so that most failures get their status. If
 * those are all, they are sent without a copy. */
static void on_ready(void *context)
{
    struct s3_request *r = context;
    struct download *d = r->state;
    struct sherd_bytes next;

    if (s3_request_has_reply(r)) {
        s3_request_resume(r);
        return;
    }

    enum sherd_outcome outcome = s3_reader_peek(&d->reader, &next);
    if (outcome != SHERD_OK) {
        s3_fail_outcome(r, outcome);
    } else if (next.size > 0) {
        const struct sherd_bytes *spans = NULL;
        size_t span_count = d->reader.blobs ? sherd_blob_reader_spans(d->reader.blobs, &spans) : 0;

        if (next.size == d->length)
            s3_reply_bytes(r, status_of(d), next);
        else if (span_count > 0)
            s3_reply_spans(r, status_of(d), spans, span_count);
        else
            s3_reply_stream(r, status_of(d), d->length, read_body);
        add_headers(r);
    }
}

static void send_object(struct s3_request *r)
{
    struct download *d = r->state;
    const struct s3_head *head = &d->object.head;

    if (r->is_head || d->length == 0) {
        if (d->length == 0)
            s3_reply_empty(r, status_of(d));
        else
            s3_reply_stream(r, status_of(d), d->length, NULL);
        add_headers(r);
        return;
    }

    uint64_t held_bytes = MIN(MIN(head->size, d->length + SHERD_PIECE_BYTES), S3_READER_BYTES);

    if (head->manifest.size > 0 && !s3_request_hold(r, held_bytes)) return;
    d->reader = (struct s3_reader){.on_ready = on_ready, .context = r};
    if (s3_reader_open(&d->reader, &d->object.place, head, d->first, d->length))
        on_ready(r);
    else
        s3_fail_outcome(r, SHERD_NO_MEMORY);
}

/* An object that was not uploaded in parts is its own first part. */
static bool choose_part(struct s3_request *r)
{
    struct download *d = r->state;
    const struct s3_head *head = &d->object.head;

    if (d->part > MAX(s3_head_blob_count(head), 1)) return s3_fail(r, S3_INVALID_PART_NUMBER);
    for (size_t i = 0; i + 1 < d->part; i++)
        d->first += s3_head_blob(head, i).size;
    if (head->manifest.size > 0) d->length = s3_head_blob(head, d->part - 1).size;
    d->is_partial = d->length > 0;
    return true;
}

static bool choose_range(struct s3_request *r)
{
    struct download *d = r->state;
    const struct s3_head *head = &d->object.head;
    const char *header = s3_request_header(r, MHD_HTTP_HEADER_RANGE);

    if (!header || !s3_conditions_allow_range(s3_request_header(r, MHD_HTTP_HEADER_IF_RANGE), head))
        return true;

    enum http_range range = http_parse_range(header, head->size, &d->first, &d->length);
    d->is_partial = range == HTTP_RANGE_PART;
    if (range != HTTP_RANGE_OUTSIDE) return true;
    return s3_fail_range(r, head->size);
}

static void on_found(struct s3_request *r)
{
    struct download *d = r->state;
    const struct s3_head *head = &d->object.head;
    struct s3_conditions conditions = {
        .if_match = s3_request_header(r, MHD_HTTP_HEADER_IF_MATCH),
        .if_none_match = s3_request_header(r, MHD_HTTP_HEADER_IF_NONE_MATCH),
        .if_modified_since = s3_request_header(r, MHD_HTTP_HEADER_IF_MODIFIED_SINCE),
        .if_unmodified_since = s3_request_header(r, MHD_HTTP_HEADER_IF_UNMODIFIED_SINCE)};
    enum s3_verdict verdict = s3_conditions_judge(&conditions, head);

    d->length = head->size;
    if (verdict == S3_VERDICT_FAILED) {
        s3_fail(r, S3_PRECONDITION_FAILED);
    } else if (verdict == S3_VERDICT_NOT_MODIFIED) {
        s3_reply_stream(r, MHD_HTTP_NOT_MODIFIED, head->size, NULL);
        add_validators(r, head);
        s3_object_reply_headers(r, head->headers, true);
    } else if (d->part != 0 ? choose_part(r) : choose_range(r)) {
        send_object(r);
    }
}

static void run(struct s3_request *r)
{
    struct download *d = r->state;

    if (!s3_request_number(r, "partNumber", 1, S3_BLOBS_MAX, &d->part) ||
        !s3_object_check_overrides(r))
        return;
    if (d->part != 0 && s3_request_header(r, MHD_HTTP_HEADER_RANGE)) {
        s3_fail_with(r, S3_INVALID_REQUEST, "A request cannot have both Range and partNumber.");
        return;
    }
    d->object.place = s3_object_place(r);
    s3_object_read(r, &d->object, on_found, s3_object_fail_missing);
}

/* A reader keeps a replaced object for as long as it is used. */
static void keep_reading(struct s3_request *r)
{
    struct download *d = r->state;

    if (d->reader.blobs) sherd_blob_reader_renew(d->reader.blobs);
}

static void fini(struct s3_request *r)
{
    struct download *d = r->state;

    s3_reader_close(&d->reader);
    s3_object_fini(&d->object);
}

const struct s3_handler s3_get_object = {
    .state_size = sizeof(struct download), .run = run, .on_progress = keep_reading, .fini = fini};
