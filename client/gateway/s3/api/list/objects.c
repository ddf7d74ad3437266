/* ListObjects, ListObjectsV2 and ListObjectVersions. */
#include <sodium.h>

#include "client/gateway/s3/api/handlers.h"
#include "client/gateway/s3/api/list/listing.h"
#include "client/gateway/s3/store/head.h"

/* A continuation token is the last key or common prefix of its page, in this encoding. */
#define TOKEN_VARIANT sodium_base64_VARIANT_URLSAFE_NO_PADDING

struct objects {
    struct s3_listing listing;
    struct sherd_bytes marker;
    bool has_owners, has_versions;
};

static enum sherd_outcome add_object(struct s3_request *r, const struct s3_record *record)
{
    struct objects *o = r->state;
    struct gateway_buffer *out = &o->listing.entries;
    const char *element = o->has_versions ? "Version" : "Contents";
    struct s3_head head = {.etag = ""};

    /* A lost object stays listed, or else a sync would delete its last good copy elsewhere. */
    if (!record->is_lost && !s3_head_decode(record->value, &head)) return SHERD_BAD_VALUE;
    s3_xml_open(out, element);
    s3_xml_key(out, "Key", s3_listing_name(record->key), o->listing.is_encoded);
    if (o->has_versions)
        gateway_buffer_add_text(out, "<VersionId>null</VersionId><IsLatest>true</IsLatest>");
    s3_xml_time(out, "LastModified", head.modified_ms);
    s3_xml_etag(out, head.etag);
    s3_xml_number(out, "Size", head.size);
    if (o->has_owners) s3_xml_owner(out, "Owner");
    gateway_buffer_add_text(out, "<StorageClass>STANDARD</StorageClass>");
    s3_xml_close(out, element);
    return SHERD_OK;
}

static struct sherd_bytes last_name(const struct s3_listing *l)
{
    return s3_listing_name(s3_key_view(&l->last));
}

static void add_markers_v1(struct s3_request *r, struct gateway_buffer *out)
{
    const struct objects *o = r->state;
    const struct s3_listing *l = &o->listing;

    s3_xml_key(out, "Marker", o->marker, l->is_encoded);
    if (l->is_truncated && l->delimiter.size > 0)
        s3_xml_key(out, "NextMarker", last_name(l), l->is_encoded);
}

static void add_markers_v2(struct s3_request *r, struct gateway_buffer *out)
{
    const struct objects *o = r->state;
    const struct s3_listing *l = &o->listing;
    struct sherd_bytes token = s3_request_parameter(r, "continuation-token");

    if (o->marker.size > 0) s3_xml_key(out, "StartAfter", o->marker, l->is_encoded);
    if (token.data) s3_xml_bytes(out, "ContinuationToken", token);
    if (l->is_truncated) {
        char next[sodium_base64_ENCODED_LEN(SHERD_RESERVED_KEY_MAX, TOKEN_VARIANT)];
        struct sherd_bytes last = last_name(l);

        sodium_bin2base64(next, sizeof next, last.data, last.size, TOKEN_VARIANT);
        s3_xml_text(out, "NextContinuationToken", next);
    }
    s3_xml_number(out, "KeyCount", l->count);
}

static void add_markers_of_versions(struct s3_request *r, struct gateway_buffer *out)
{
    const struct objects *o = r->state;
    const struct s3_listing *l = &o->listing;

    s3_xml_key(out, "KeyMarker", o->marker, l->is_encoded);
    s3_xml_bytes(out, "VersionIdMarker", s3_request_parameter(r, "version-id-marker"));
    if (!l->is_truncated) return;
    s3_xml_key(out, "NextKeyMarker", last_name(l), l->is_encoded);
    if (!l->is_last_a_prefix) s3_xml_text(out, "NextVersionIdMarker", "null");
}

#define FORM(root, add_markers) \
    {root, "Name", "max-keys", "MaxKeys", s3_key_head, add_object, add_markers}

static const struct s3_listing_form form_v1 = FORM("ListBucketResult", add_markers_v1);
static const struct s3_listing_form form_v2 = FORM("ListBucketResult", add_markers_v2);
static const struct s3_listing_form form_of_versions =
    FORM("ListVersionsResult", add_markers_of_versions);

static void list_after(struct s3_request *r, struct sherd_bytes marker)
{
    struct s3_key after;

    s3_listing_run(r, s3_key_head(&after, r->bucket.id, s3_listing_cut(marker)));
}

static void run_v1(struct s3_request *r)
{
    struct objects *o = r->state;

    o->has_owners = true;
    if (s3_listing_init(r, &form_v1) && s3_listing_read_key(r, "marker", &o->marker))
        list_after(r, o->marker);
}

static void run_v2(struct s3_request *r)
{
    struct objects *o = r->state;
    struct sherd_bytes token = s3_request_parameter(r, "continuation-token");
    uint8_t last[S3_KEY_MAX];
    size_t size;

    o->has_owners = http_text_is(s3_request_parameter(r, "fetch-owner"), "true");
    if (!s3_listing_init(r, &form_v2) || !s3_listing_read_key(r, "start-after", &o->marker)) return;
    if (token.size == 0)
        list_after(r, o->marker);
    else if (sodium_base642bin(last, sizeof last, token.data, token.size, NULL, &size, NULL,
                               TOKEN_VARIANT) == 0)
        list_after(r, (struct sherd_bytes){last, size});
    else
        s3_fail_with(r, S3_INVALID_ARGUMENT, "The continuation token is not valid.");
}

static void run_versions(struct s3_request *r)
{
    struct objects *o = r->state;
    struct sherd_bytes version = s3_request_parameter(r, "version-id-marker");

    o->has_owners = o->has_versions = true;
    if (!s3_listing_init(r, &form_of_versions) || !s3_listing_read_key(r, "key-marker", &o->marker))
        return;
    if (version.size > 0 && (o->marker.size == 0 || !http_text_is(version, "null")))
        s3_fail_with(r, S3_INVALID_ARGUMENT,
                     "A version-id-marker must be null, and needs a key-marker.");
    else
        list_after(r, o->marker);
}

const struct s3_handler s3_list_objects = {
    .state_size = sizeof(struct objects),
    .run = run_v1,
    .fini = s3_listing_fini,
};

const struct s3_handler s3_list_objects_v2 = {
    .state_size = sizeof(struct objects),
    .run = run_v2,
    .fini = s3_listing_fini,
};

const struct s3_handler s3_list_object_versions = {
    .state_size = sizeof(struct objects),
    .run = run_versions,
    .fini = s3_listing_fini,
};
