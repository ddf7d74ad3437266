/* UploadPart and UploadPartCopy. Each stores a new blob, and then names it in the part's record. A
 * blob that is replaced stays until the upload ends, because a completion may be naming it. */
#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/s3/api/copy_source.h"
#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/list/listing.h"
#include "client/gateway/s3/api/upload.h"
#include "client/gateway/s3/auth/body.h"
#include "client/gateway/s3/store/claim.h"

struct transfer {
    struct s3_source source; /* of a copy */
    struct s3_upload_state upload;
    struct s3_part part;
    struct s3_writer *writer;
    s3_step_fn *reply;
};

/* ---- What both share ---- */

static void find_upload(struct s3_request *r, s3_step_fn *next, s3_step_fn *reply)
{
    struct transfer *t = r->state;
    uint64_t number = 0;

    if (!s3_request_number(r, "partNumber", 1, S3_BLOBS_MAX, &number)) return;
    if (number == 0) {
        s3_fail_with(r, S3_INVALID_ARGUMENT, "A part needs a partNumber.");
        return;
    }
    t->part.number = (uint16_t)number;
    t->reply = reply;
    s3_upload_find(r, &t->upload, next, s3_upload_fail_missing);
}

static bool open_writer(struct s3_request *r, uint64_t size)
{
    struct transfer *t = r->state;

    if (size > S3_PART_MAX)
        return s3_fail_with(r, S3_ENTITY_TOO_LARGE, "The limit for a part is 5 GiB.");
    if (!s3_request_hold(r, MIN(size, S3_WRITER_BYTES))) return false;
    t->part.blob = (struct s3_blob){.id = s3_blob_random_id(), .size = size};
    t->writer = s3_writer_new(&t->upload.place, t->upload.group, t->part.blob, false);
    return t->writer || s3_fail_outcome(r, SHERD_NO_MEMORY);
}

static int add_record(struct s3_request *r, struct sherd_txn *txn)
{
    const struct transfer *t = r->state;
    struct sherd_op write = {.kind = SHERD_OP_SET, .ns = r->bucket.ns};
    struct gateway_buffer value = {0};
    struct s3_key key;
    int rc;

    s3_part_encode(&t->part, &value);
    write.key = s3_key_part(&key, t->upload.group, t->part.number);
    write.value = http_view(&value);
    rc = value.has_failed ? -ENOMEM : sherd_txn_write(txn, &write);
    gateway_buffer_fini(&value);
    if (rc != 0) return rc;
    return s3_txn_consume(txn, r->bucket.ns, s3_writer_claim_key(t->writer),
                          s3_writer_claim_version(t->writer));
}

static void on_published(struct s3_request *r)
{
    struct transfer *t = r->state;

    s3_writer_set_published(t->writer);
    s3_request_confirm_bucket(r, t->reply);
}

static void on_stored(void *context, enum sherd_outcome outcome)
{
    struct s3_request *r = context;
    struct transfer *t = r->state;

    t->part.modified_ms = sherd_now_ms(r->client);
    if (outcome == SHERD_OK)
        s3_upload_change(&t->upload, add_record, on_published);
    else
        s3_fail_writer(r, outcome);
}

static void publish(struct s3_request *r, const uint8_t md5[S3_MD5_SIZE],
                    const struct s3_checksum *checksum)
{
    struct transfer *t = r->state;

    memcpy(t->part.md5, md5, S3_MD5_SIZE);
    t->part.checksum = *checksum;
    if (s3_writer_must_wait(t->writer, S3_WRITER_STORED, on_stored, r))
        s3_request_wait(r);
    else
        on_stored(r, s3_writer_outcome(t->writer));
}

static void fini(struct s3_request *r)
{
    struct transfer *t = r->state;

    s3_writer_free(t->writer);
    s3_source_fini(&t->source);
    s3_upload_fini(&t->upload);
}

/* ---- UploadPart ---- */

static void reply_to_upload(struct s3_request *r)
{
    const struct s3_part *part = &((struct transfer *)r->state)->part;
    char etag[S3_ETAG_SIZE], checksum[S3_CHECKSUM_TEXT_SIZE];

    s3_object_format_etag(part->md5, etag);
    s3_reply_empty(r, MHD_HTTP_OK);
    s3_reply_header(r, MHD_HTTP_HEADER_ETAG, "\"%s\"", etag);
    if (part->checksum.algorithm == S3_ALGORITHM_NONE) return;
    s3_checksum_format(&part->checksum, checksum);
    s3_reply_header(r, s3_algorithm_header(part->checksum.algorithm), "%s", checksum);
}

static void accept_body(struct s3_request *r)
{
    struct transfer *t = r->state;
    enum s3_algorithm algorithm = t->upload.record.algorithm;

    if (algorithm != S3_ALGORITHM_NONE && !s3_body_want_checksum(r->body, algorithm)) {
        s3_fail_with(r, S3_INVALID_REQUEST, "The parts of this upload must use the checksum %s.",
                     s3_algorithm_name(algorithm));
    } else if (open_writer(r, r->length)) {
        s3_request_stream(r, t->writer);
        s3_request_resume(r);
    }
}

static void begin_upload(struct s3_request *r)
{
    if (r->length == WEB_LENGTH_UNKNOWN)
        s3_fail(r, S3_MISSING_CONTENT_LENGTH);
    else
        find_upload(r, accept_body, reply_to_upload);
}

static void end_upload(struct s3_request *r) { publish(r, r->body->md5, &r->body->checksum); }

const struct s3_handler s3_upload_part = {
    .state_size = sizeof(struct transfer),
    .takes_object = true,
    .begin = begin_upload,
    .run = end_upload,
    .fini = fini,
};

/* ---- UploadPartCopy ---- */

static void reply_to_copy(struct s3_request *r)
{
    const struct s3_part *part = &((struct transfer *)r->state)->part;
    struct gateway_buffer out = {0};
    char etag[S3_ETAG_SIZE];

    s3_object_format_etag(part->md5, etag);
    s3_xml_begin(&out, "CopyPartResult");
    s3_xml_time(&out, "LastModified", part->modified_ms);
    s3_xml_etag(&out, etag);
    s3_xml_checksum(&out, &part->checksum);
    s3_xml_close(&out, "CopyPartResult");
    s3_reply_xml(r, &out);
}

/* Unlike Range, this header must name both ends, and lie within the object. */
static bool choose_range(struct s3_request *r, struct s3_source *source)
{
    const char *header = s3_request_header(r, "x-amz-copy-source-range");
    struct sherd_bytes rest = http_text(header ? header : "");
    uint64_t first, last;

    if (!header) return true;
    if (!http_text_is(http_split(&rest, '='), "bytes") ||
        !http_parse_number(http_split(&rest, '-'), &first) || !http_parse_number(rest, &last) ||
        first > last || last >= source->length)
        return s3_fail_with(r, S3_INVALID_ARGUMENT,
                            "x-amz-copy-source-range must be bytes=FIRST-LAST, within the source.");
    source->first = first;
    source->length = last - first + 1;
    return true;
}

static void on_copied(struct s3_request *r)
{
    const struct s3_source *source = r->state;

    publish(r, source->md5.digest, &source->checksum);
}

static void on_source(struct s3_request *r)
{
    struct transfer *t = r->state;

    t->source.algorithm = t->upload.record.algorithm;
    if (choose_range(r, &t->source) && open_writer(r, t->source.length))
        s3_source_copy(r, t->writer, on_copied);
}

static void open_source(struct s3_request *r) { s3_source_open(r, on_source); }

static void run_copy(struct s3_request *r) { find_upload(r, open_source, reply_to_copy); }

const struct s3_handler s3_upload_part_copy = {
    .state_size = sizeof(struct transfer),
    .run = run_copy,
    .fini = fini,
};
