/* CompleteMultipartUpload. One transaction writes a head that names the parts' blobs, removes the
 * upload, and claims its group so that the other blobs are freed. No data is copied. */
#include <string.h>
#include <strings.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/list/listing.h"
#include "client/gateway/s3/api/multipart_assembly.h"
#include "client/gateway/s3/api/upload.h"

struct completion {
    struct s3_upload_state upload;
    struct s3_assembly assembly;
    enum s3_error list_error; /* of the named parts; it counts only if the upload exists */
    enum s3_algorithm algorithm;
    const char *expected_checksum; /* NULL if the client has sent none */

    struct s3_head head;
    struct gateway_buffer encoded;
    struct s3_commit commit;

    struct s3_object present;
    s3_step_fn *refuse; /* unless the present object is the result of this upload */
};

static void add_checksum(struct gateway_buffer *out, const struct s3_head *head)
{
    for (enum s3_algorithm algorithm = S3_CRC32; algorithm < S3_MD5; algorithm++) {
        if (strcmp(head->checksum_name, s3_algorithm_header(algorithm)) != 0) continue;
        s3_xml_text(out, s3_algorithm_element(algorithm), head->checksum);
        s3_xml_text(out, "ChecksumType", s3_checksum_type_name(!strchr(head->checksum, '-')));
    }
}

static void add_location(const struct s3_request *r, struct gateway_buffer *out)
{
    const char *host = s3_request_header(r, MHD_HTTP_HEADER_HOST);
    struct gateway_buffer url = {0};

    if (!host) return;
    gateway_buffer_printf(&url, "%s://%s", r->gateway->tls ? "https" : "http", host);
    gateway_buffer_add(&url, r->web.target, strcspn(r->web.target, "?"));
    s3_xml_bytes(out, "Location", http_view(&url));
    out->has_failed |= url.has_failed;
    gateway_buffer_fini(&url);
}

static void reply(struct s3_request *r)
{
    const struct completion *c = r->state;
    struct gateway_buffer out = {0};

    s3_xml_begin(&out, "CompleteMultipartUploadResult");
    add_location(r, &out);
    s3_xml_text(&out, "Bucket", r->bucket.name);
    s3_xml_bytes(&out, "Key", r->key);
    s3_xml_etag(&out, c->head.etag);
    add_checksum(&out, &c->head);
    s3_xml_close(&out, "CompleteMultipartUploadResult");
    s3_reply_xml(r, &out);
}

/* ---- A request that is repeated, after the first or during it ---- */

static void on_present(struct s3_request *r)
{
    struct completion *c = r->state;

    c->head = c->present.head;
    if (s3_head_has_group(&c->head, c->upload.group) && strcmp(c->head.etag, c->assembly.etag) == 0)
        s3_request_confirm_bucket(r, reply);
    else
        c->refuse(r);
}

static void refuse_unless_completed(struct s3_request *r, s3_step_fn *refuse)
{
    struct completion *c = r->state;

    c->refuse = refuse;
    c->present.place = c->upload.place;
    s3_object_read(r, &c->present, on_present, refuse);
}

static void on_upload_missing(struct s3_request *r)
{
    const struct completion *c = r->state;

    if (c->list_error != S3_OK)
        s3_upload_fail_missing(r);
    else
        refuse_unless_completed(r, s3_upload_fail_missing);
}

static void refuse_part(struct s3_request *r) { s3_fail(r, S3_INVALID_PART); }

static void refuse_commit(struct s3_request *r)
{
    const struct completion *c = r->state;

    if (c->commit.refusal == S3_COMMIT_CONSUMED_GONE)
        s3_upload_fail_missing(r);
    else
        s3_object_fail_commit(r, &c->commit, SHERD_CONFLICT);
}

/* ---- The completion ---- */

static void on_committed(struct s3_commit *commit, enum sherd_outcome outcome)
{
    struct s3_request *r = commit->context;

    if (outcome == SHERD_OK)
        s3_request_confirm_bucket(r, reply);
    else if (outcome == SHERD_CONFLICT)
        refuse_unless_completed(r, refuse_commit);
    else
        s3_object_fail_commit(r, commit, outcome);
}

static void commit_head(struct s3_request *r)
{
    struct completion *c = r->state;

    c->head = (struct s3_head){
        .size = c->assembly.size,
        .modified_ms = sherd_now_ms(r->client),
        .is_multipart = true,
        .etag = c->assembly.etag,
        .checksum_name = c->algorithm != S3_ALGORITHM_NONE ? s3_algorithm_header(c->algorithm) : "",
        .checksum = c->assembly.checksum,
        .headers = c->upload.record.headers,
        .manifest = http_view(&c->assembly.manifest),
        .group = c->upload.group,
    };
    s3_head_encode(&c->head, &c->encoded);
    if (c->encoded.has_failed) {
        s3_fail_outcome(r, SHERD_NO_MEMORY);
        return;
    }
    c->commit.head = http_view(&c->encoded);
    c->commit.consumed = s3_key_view(&c->upload.key);
    c->commit.consumed_version = c->upload.read.result.version;
    c->commit.tidied = &c->upload.group;
    c->commit.done = on_committed;
    c->commit.context = r;
    s3_request_await(r, s3_commit_submit(&c->commit));
}

/* Clients send a composite checksum with or without its count. */
static bool is_same_checksum(const char *expected, const char *actual)
{
    struct sherd_bytes digest = {actual, strcspn(actual, "-")};

    return strcmp(expected, actual) == 0 || http_text_is(digest, expected);
}

static bool check_expectations(struct s3_request *r)
{
    const struct completion *c = r->state;
    const char *header = s3_request_header(r, "x-amz-mp-object-size");
    uint64_t size;

    if (header && (!http_parse_number(http_text(header), &size) || size != c->assembly.size))
        return s3_fail_with(r, S3_INVALID_REQUEST,
                            "x-amz-mp-object-size is not the sum of the parts' sizes.");
    if (c->expected_checksum && !is_same_checksum(c->expected_checksum, c->assembly.checksum))
        return s3_fail_with(r, S3_BAD_DIGEST, "The object does not match its checksum.");
    return true;
}

static void on_parts_listed(void *context, enum sherd_outcome outcome, bool has_more)
{
    struct s3_request *r = context;
    enum s3_error error = s3_assembly_end(&((struct completion *)r->state)->assembly);

    (void)has_more;
    if (outcome != SHERD_OK)
        s3_fail_outcome(r, outcome);
    else if (error == S3_INVALID_PART)
        refuse_unless_completed(r, refuse_part);
    else if (error != S3_OK)
        s3_fail(r, error);
    else if (check_expectations(r))
        commit_head(r);
}

static enum sherd_outcome offer_part(void *context, const struct s3_record *record)
{
    struct completion *c = ((struct s3_request *)context)->state;
    struct s3_part part;

    if (record->is_lost) return SHERD_OK; /* the client can upload it again */
    if (!s3_part_decode(record->value, &part)) return SHERD_BAD_VALUE;
    s3_assembly_offer(&c->assembly, &part);
    return SHERD_OK;
}

/* If the upload has no algorithm, the request may still name a CRC that all parts have. */
static bool choose_checksum(struct s3_request *r)
{
    struct completion *c = r->state;
    const char *type = s3_request_header(r, "x-amz-checksum-type");
    bool is_full_object = c->upload.record.is_full_object;

    c->algorithm = c->upload.record.algorithm;
    for (enum s3_algorithm algorithm = S3_CRC32; algorithm < S3_MD5; algorithm++) {
        const char *value = s3_request_header(r, s3_algorithm_header(algorithm));

        if (!value) continue;
        if (c->algorithm == S3_ALGORITHM_NONE && s3_algorithm_is_crc(algorithm)) {
            c->algorithm = algorithm;
            is_full_object = true;
        }
        if (c->algorithm != algorithm)
            return s3_fail_with(r, S3_INVALID_REQUEST, "The upload does not use the checksum %s.",
                                s3_algorithm_name(algorithm));
        c->expected_checksum = value;
    }
    if (type && c->algorithm != S3_ALGORITHM_NONE &&
        strcasecmp(type, s3_checksum_type_name(is_full_object)) != 0)
        return s3_fail_with(r, S3_BAD_DIGEST, "The upload has another x-amz-checksum-type.");
    s3_assembly_begin(&c->assembly, c->algorithm, is_full_object);
    return true;
}

static void on_upload(struct s3_request *r)
{
    const struct completion *c = r->state;
    struct s3_key prefix;
    const struct s3_records_query query = {
        .range = {.ns = r->bucket.ns, .prefix = s3_key_parts(&prefix, c->upload.group)},
        .limit = S3_BLOBS_MAX,
        .visit = offer_part,
        .done = on_parts_listed,
        .context = r,
    };

    if (c->list_error != S3_OK)
        s3_fail(r, c->list_error);
    else if (choose_checksum(r))
        s3_request_await(r, s3_records_list(r->client, &query));
}

static void run(struct s3_request *r)
{
    struct completion *c = r->state;

    c->list_error = s3_assembly_parse(&c->assembly, r->xml);
    if (s3_object_prepare_commit(r, &c->commit))
        s3_upload_find(r, &c->upload, on_upload, on_upload_missing);
}

static void fini(struct s3_request *r)
{
    struct completion *c = r->state;

    s3_upload_fini(&c->upload);
    s3_assembly_fini(&c->assembly);
    gateway_buffer_fini(&c->encoded);
    s3_object_fini(&c->present);
}

const struct s3_handler s3_complete_multipart_upload = {
    .state_size = sizeof(struct completion),
    .xml_root = "CompleteMultipartUpload",
    .run = run,
    .fini = fini,
};
