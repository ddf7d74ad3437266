/* CreateMultipartUpload. */
#include <strings.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/object.h"
#include "client/gateway/s3/api/upload.h"

struct creation {
    struct s3_upload record;
    struct s3_group group;
    struct s3_key key;
    struct gateway_buffer headers, value;
    struct sherd_op write;
};

static bool choose_checksum(struct s3_request *r, struct s3_upload *upload)
{
    const char *algorithm = s3_request_header(r, "x-amz-checksum-algorithm");
    const char *type = s3_request_header(r, "x-amz-checksum-type");

    if (!algorithm && !type) return true;
    if (algorithm) upload->algorithm = s3_algorithm_parse(algorithm);
    if (upload->algorithm == S3_ALGORITHM_NONE)
        return s3_fail_with(r, S3_INVALID_REQUEST,
                            "x-amz-checksum-algorithm names no known algorithm.");
    upload->is_full_object = upload->algorithm == S3_CRC64NVME;
    if (!type || strcasecmp(type, s3_checksum_type_name(upload->is_full_object)) == 0) return true;

    upload->is_full_object = true;
    if (strcasecmp(type, "FULL_OBJECT") == 0 && s3_algorithm_is_crc(upload->algorithm)) return true;
    return s3_fail_with(r, S3_INVALID_REQUEST, "%s does not allow this x-amz-checksum-type.",
                        s3_algorithm_name(upload->algorithm));
}

static void reply(struct s3_request *r)
{
    const struct creation *c = r->state;
    struct gateway_buffer out = {0};
    char id[S3_UPLOAD_ID_SIZE];

    s3_upload_id_format(c->group, id);
    s3_xml_begin(&out, "InitiateMultipartUploadResult");
    s3_xml_text(&out, "Bucket", r->bucket.name);
    s3_xml_bytes(&out, "Key", r->key);
    s3_xml_text(&out, "UploadId", id);
    s3_xml_close(&out, "InitiateMultipartUploadResult");
    s3_reply_xml(r, &out);
    if (c->record.algorithm == S3_ALGORITHM_NONE) return;
    s3_reply_header(r, "x-amz-checksum-algorithm", "%s", s3_algorithm_name(c->record.algorithm));
    s3_reply_header(r, "x-amz-checksum-type", "%s",
                    s3_checksum_type_name(c->record.is_full_object));
}

static void on_written(struct sherd_op *op)
{
    if (op->outcome == SHERD_OK)
        s3_request_confirm_bucket(op->context, reply);
    else
        s3_fail_outcome(op->context, op->outcome);
}

static void run(struct s3_request *r)
{
    struct creation *c = r->state;

    if (!choose_checksum(r, &c->record) || !s3_object_take_headers(r, &c->headers)) return;
    c->record.created_ms = sherd_now_ms(r->client);
    c->record.headers = http_view(&c->headers);
    c->group = s3_upload_new_group(c->record.created_ms);
    s3_upload_encode(&c->record, &c->value);
    if (c->value.has_failed) {
        s3_fail_outcome(r, SHERD_NO_MEMORY);
        return;
    }
    c->write = (struct sherd_op){
        .kind = SHERD_OP_SET,
        .ns = r->bucket.ns,
        .key = s3_key_upload(&c->key, r->bucket.id, r->key, c->group),
        .value = http_view(&c->value),
        .done = on_written,
        .context = r,
    };
    s3_request_await(r, sherd_submit(r->client, &c->write));
}

static void fini(struct s3_request *r)
{
    struct creation *c = r->state;

    gateway_buffer_fini(&c->headers);
    gateway_buffer_fini(&c->value);
    sherd_value_fini(&c->write.result);
}

const struct s3_handler s3_create_multipart_upload = {
    .state_size = sizeof(struct creation),
    .run = run,
    .fini = fini,
};
