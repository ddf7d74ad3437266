/* ListParts. */
#include <sys/param.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/list/listing.h"
#include "client/gateway/s3/api/object.h"
#include "client/gateway/s3/api/upload.h"

struct parts {
    struct s3_upload_state upload;
    uint64_t limit, marker, last;
    struct gateway_buffer entries;
};

static enum sherd_outcome add_part(void *context, const struct s3_record *record)
{
    struct parts *p = ((struct s3_request *)context)->state;
    char etag[S3_ETAG_SIZE];
    struct s3_part part;

    if (record->is_lost) return SHERD_LOST;
    if (!s3_part_decode(record->value, &part)) return SHERD_BAD_VALUE;
    p->last = part.number;
    s3_object_format_etag(part.md5, etag);
    s3_xml_open(&p->entries, "Part");
    s3_xml_number(&p->entries, "PartNumber", part.number);
    s3_xml_time(&p->entries, "LastModified", part.modified_ms);
    s3_xml_etag(&p->entries, etag);
    s3_xml_number(&p->entries, "Size", part.blob.size);
    s3_xml_checksum(&p->entries, &part.checksum);
    s3_xml_close(&p->entries, "Part");
    return SHERD_OK;
}

static void on_listed(void *context, enum sherd_outcome outcome, bool has_more)
{
    struct s3_request *r = context;
    const struct parts *p = r->state;
    struct gateway_buffer out = {.has_failed = p->entries.has_failed};

    if (outcome != SHERD_OK) {
        s3_fail_outcome(r, outcome);
        return;
    }
    s3_xml_begin(&out, "ListPartsResult");
    s3_xml_text(&out, "Bucket", r->bucket.name);
    s3_xml_bytes(&out, "Key", r->key);
    s3_xml_bytes(&out, "UploadId", s3_request_parameter(r, "uploadId"));
    s3_xml_upload(&out, &p->upload.record);
    s3_xml_number(&out, "PartNumberMarker", p->marker);
    s3_xml_number(&out, "NextPartNumberMarker", p->last);
    s3_xml_number(&out, "MaxParts", p->limit);
    s3_xml_bool(&out, "IsTruncated", has_more);
    gateway_buffer_add(&out, p->entries.data, p->entries.size);
    s3_xml_close(&out, "ListPartsResult");
    s3_reply_xml(r, &out);
}

static void on_found(struct s3_request *r)
{
    const struct parts *p = r->state;
    struct s3_key prefix, after;
    const struct s3_records_query query = {
        .range.ns = r->bucket.ns,
        .range.prefix = s3_key_parts(&prefix, p->upload.group),
        .range.after = s3_key_part(&after, p->upload.group, (uint16_t)MIN(p->marker, UINT16_MAX)),
        .limit = MIN(p->limit, S3_PAGE_MAX),
        .visit = add_part,
        .done = on_listed,
        .context = r,
    };

    if (query.limit == 0)
        on_listed(r, SHERD_OK, false);
    else
        s3_request_await(r, s3_records_list(r->client, &query));
}

static void run(struct s3_request *r)
{
    struct parts *p = r->state;

    p->limit = S3_PAGE_MAX;
    if (s3_request_number(r, "max-parts", 0, INT32_MAX, &p->limit) &&
        s3_request_number(r, "part-number-marker", 0, INT32_MAX, &p->marker))
        s3_upload_find(r, &p->upload, on_found, s3_upload_fail_missing);
}

static void fini(struct s3_request *r)
{
    struct parts *p = r->state;

    gateway_buffer_fini(&p->entries);
    s3_upload_fini(&p->upload);
}

const struct s3_handler s3_list_parts = {
    .state_size = sizeof(struct parts),
    .run = run,
    .fini = fini,
};
