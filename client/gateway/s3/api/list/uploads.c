/* ListMultipartUploads. */
#include <string.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/list/listing.h"
#include "client/gateway/s3/api/upload.h"

struct uploads {
    struct s3_listing listing;
    struct sherd_bytes key_marker, id_marker;
};

/* Writes the object's key and the upload's id, which the key of the record holds. */
static bool add_names(struct gateway_buffer *out, struct sherd_bytes key, bool is_encoded,
                      const char *key_element, const char *id_element)
{
    char id[S3_UPLOAD_ID_SIZE];
    struct sherd_bytes name;
    struct s3_group group;
    uint64_t bucket;

    if (!s3_upload_parse_key(key, &bucket, &name, &group)) return false;
    s3_upload_id_format(group, id);
    s3_xml_key(out, key_element, name, is_encoded);
    s3_xml_text(out, id_element, id);
    return true;
}

static enum sherd_outcome add_upload(struct s3_request *r, const struct s3_record *record)
{
    struct s3_listing *l = r->state;
    struct gateway_buffer *out = &l->entries;
    struct s3_upload upload = {0};

    if (!record->is_lost && !s3_upload_decode(record->value, &upload)) return SHERD_BAD_VALUE;
    s3_xml_open(out, "Upload");
    if (!add_names(out, record->key, l->is_encoded, "Key", "UploadId")) return SHERD_BAD_VALUE;
    s3_xml_upload(out, &upload);
    s3_xml_time(out, "Initiated", upload.created_ms);
    s3_xml_close(out, "Upload");
    return SHERD_OK;
}

static void add_markers(struct s3_request *r, struct gateway_buffer *out)
{
    const struct uploads *u = r->state;
    const struct s3_listing *l = &u->listing;
    struct sherd_bytes last = s3_key_view(&l->last);

    s3_xml_key(out, "KeyMarker", u->key_marker, l->is_encoded);
    s3_xml_bytes(out, "UploadIdMarker", u->id_marker);
    if (l->is_last_a_prefix)
        s3_xml_key(out, "NextKeyMarker", s3_listing_name(last), l->is_encoded);
    else if (l->count > 0)
        add_names(out, last, l->is_encoded, "NextKeyMarker", "NextUploadIdMarker");
}

static const struct s3_listing_form form = {
    .root = "ListMultipartUploadsResult",
    .bucket_element = "Bucket",
    .limit_parameter = "max-uploads",
    .limit_element = "MaxUploads",
    .make_key = s3_key_uploads,
    .add_entry = add_upload,
    .add_markers = add_markers,
};

static void run(struct s3_request *r)
{
    struct uploads *u = r->state;
    struct s3_group group;
    struct s3_key after;

    if (!s3_listing_init(r, &form) || !s3_listing_read_key(r, "key-marker", &u->key_marker)) return;
    if (u->key_marker.size > 0) u->id_marker = s3_request_parameter(r, "upload-id-marker");
    memset(&group, UINT8_MAX, sizeof group); /* after all uploads of that key */
    if (u->id_marker.size > 0 && !s3_upload_id_parse(u->id_marker, &group))
        s3_fail_with(r, S3_INVALID_ARGUMENT, "The upload-id-marker is not valid.");
    else
        s3_listing_run(r,
                       s3_key_upload(&after, r->bucket.id, s3_listing_cut(u->key_marker), group));
}

const struct s3_handler s3_list_multipart_uploads = {
    .state_size = sizeof(struct uploads),
    .run = run,
    .fini = s3_listing_fini,
};
