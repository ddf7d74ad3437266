#include "client/gateway/s3/routes.h"

#include <string.h>
#include <strings.h>

#include "client/gateway/s3/api/handlers.h"

#define READER SHERD_ROLE_READER
#define WRITER SHERD_ROLE_WRITER

/* The first route that fits counts. */
/* clang-format off */
static const struct s3_route routes[] = {
    {"GET", S3_OBJECT, "uploadId", "", READER, 0, &s3_list_parts, "list_parts"},
    {"GET", S3_OBJECT, "tagging", "versionId", READER, 0,
     &s3_get_object_tagging, "get_object_tagging"},
    {"GET", S3_OBJECT, NULL, "partNumber versionId", READER, 0, &s3_get_object, "get_object"},
    {"HEAD", S3_OBJECT, NULL, "partNumber versionId", READER, 0, &s3_get_object, "head_object"},
    {"PUT", S3_OBJECT, "uploadId", "partNumber", WRITER, S3_ROUTE_COPIES,
     &s3_upload_part_copy, "upload_part_copy"},
    {"PUT", S3_OBJECT, "uploadId", "partNumber", WRITER, 0, &s3_upload_part, "upload_part"},
    {"PUT", S3_OBJECT, NULL, "", WRITER, S3_ROUTE_COPIES | S3_ROUTE_STORES,
     &s3_copy_object, "copy_object"},
    {"PUT", S3_OBJECT, NULL, "", WRITER, S3_ROUTE_STORES, &s3_put_object, "put_object"},
    {"POST", S3_OBJECT, "uploads", "", WRITER, S3_ROUTE_STORES,
     &s3_create_multipart_upload, "create_multipart_upload"},
    {"POST", S3_OBJECT, "uploadId", "", WRITER, S3_ROUTE_STORES,
     &s3_complete_multipart_upload, "complete_multipart_upload"},
    {"DELETE", S3_OBJECT, "uploadId", "", WRITER, 0,
     &s3_abort_multipart_upload, "abort_multipart_upload"},
    {"DELETE", S3_OBJECT, NULL, "versionId", WRITER, 0, &s3_delete_object, "delete_object"},

    {"GET", S3_BUCKET, "location", "", READER, 0, &s3_get_bucket_location, "get_bucket_location"},
    {"GET", S3_BUCKET, "versioning", "", READER, 0,
     &s3_get_bucket_versioning, "get_bucket_versioning"},
    {"GET", S3_BUCKET, "uploads", "", READER, 0,
     &s3_list_multipart_uploads, "list_multipart_uploads"},
    {"GET", S3_BUCKET, "versions", "", READER, 0,
     &s3_list_object_versions, "list_object_versions"},
    {"GET", S3_BUCKET, "list-type", "", READER, 0, &s3_list_objects_v2, "list_objects_v2"},
    {"GET", S3_BUCKET, NULL, "", READER, 0, &s3_list_objects, "list_objects"},
    {"HEAD", S3_BUCKET, NULL, "", READER, 0, &s3_head_bucket, "head_bucket"},
    {"PUT", S3_BUCKET, NULL, "", WRITER, S3_ROUTE_READS_BUCKET, &s3_create_bucket, "create_bucket"},
    {"POST", S3_BUCKET, "delete", "", WRITER, 0, &s3_delete_objects, "delete_objects"},
    {"DELETE", S3_BUCKET, NULL, "", WRITER, S3_ROUTE_READS_BUCKET,
     &s3_delete_bucket, "delete_bucket"},

    {"GET", S3_SERVICE, NULL, "", READER, S3_ROUTE_READS_BUCKET,
     &s3_list_buckets, "list_buckets"},
};
/* clang-format on */

/* The parameters that make a request another operation, at Amazon or at MinIO. To ignore one would
 * turn DELETE /bucket?policy into DeleteBucket. */
static const char subresources[] =
    "abac accelerate acl analytics attributes cors delete encryption events intelligent-tiering "
    "inventory lambdaArn legal-hold lifecycle list-type location logging metadataConfiguration "
    "metadataInventoryTable metadataJournalTable metadataTable metrics notification object-lock "
    "ownershipControls partNumber policy policyStatus publicAccessBlock renameObject replication "
    "replication-metrics requestPayment restore retention select session tagging torrent uploadId "
    "uploads versionId versioning versions website";

/* Headers that ask for what sherd does not do. A name stands for all that begin with it, and the
 * first row that fits counts. */
/* clang-format off */
static const struct {
    const char *name;
    const char *methods;  /* in whose requests it has a meaning, separated by spaces */
    const char *harmless; /* values that change nothing, likewise */
} unsupported[] = {
    {"x-amz-acl", "PUT POST", "private bucket-owner-full-control bucket-owner-read"},
    {"x-amz-bucket-object-lock-enabled", "PUT", "false False"},
    {"x-amz-copy-source-server-side-encryption", "PUT", ""},
    {"x-amz-grant-", "PUT POST", ""},
    {"x-amz-if-match-", "DELETE", ""},
    {"x-amz-object-lock-", "PUT POST", "OFF"},
    {"x-amz-object-ownership", "PUT", "BucketOwnerEnforced"},
    {"x-amz-rename-source", "PUT", ""},
    {"x-amz-server-side-encryption-customer-", "GET HEAD PUT POST", ""},
    {"x-amz-server-side-encryption", "PUT POST", ""},
    {"x-amz-storage-class", "PUT POST", "STANDARD"},
    {"x-amz-tagging-directive", "", ""}, /* there are no tags to copy or to replace */
    {"x-amz-tagging", "PUT POST", ""},
    {"x-amz-website-redirect-location", "PUT POST", ""},
    {"x-amz-write-offset-bytes", "PUT", ""},
};
/* clang-format on */

static bool has_word(const char *words, const char *word)
{
    for (struct sherd_bytes rest = http_text(words); rest.size != 0;)
        if (http_text_is(http_split(&rest, ' '), word)) return true;
    return false;
}

static bool begins_with(const char *name, const char *prefix)
{
    return strncasecmp(name, prefix, strlen(prefix)) == 0;
}

static bool check_header(void *context, const char *name, const char *value)
{
    struct s3_request *r = context;

    if (!begins_with(name, "x-amz-") || *value == '\0') return true;
    for (size_t i = 0; i < sizeof(unsupported) / sizeof(unsupported[0]); i++) {
        if (!begins_with(name, unsupported[i].name)) continue;
        return !has_word(unsupported[i].methods, r->web.method) ||
               has_word(unsupported[i].harmless, value) ||
               s3_fail_with(r, S3_NOT_IMPLEMENTED,
                            "The header %.64s asks for a function that is not implemented.", name);
    }
    return true;
}

/* Amazon keeps adding subresources, and they have no value. A write that took one for a hint would
 * replace or delete the object itself. Those that begin with "x-" name none. */
static bool names_subresource(const struct s3_route *route, const struct s3_parameter *parameter)
{
    return has_word(subresources, parameter->name) ||
           (route->role == WRITER && parameter->value.size == 0 &&
            !begins_with(parameter->name, "x-"));
}

static bool check_parameters(struct s3_request *r, const struct s3_route *route,
                             const struct s3_target *target)
{
    struct sherd_bytes version = s3_target_parameter(target, "versionId");

    for (size_t i = 0; i < target->parameter_count; i++) {
        const char *name = target->parameters[i].name;

        if (names_subresource(route, &target->parameters[i]) &&
            !has_word(route->subresources, name) &&
            (!route->selector || strcmp(name, route->selector) != 0))
            return s3_fail_with(r, S3_NOT_IMPLEMENTED,
                                "The parameter '%.64s' is not implemented for this request.", name);
    }
    return !version.data || http_text_is(version, "null") ||
           s3_fail_with(r, S3_INVALID_ARGUMENT, "The only version of an object is null.");
}

const struct s3_route *s3_route_find(struct s3_request *r, const struct s3_target *target)
{
    enum s3_level level = *target->bucket != '\0' ? S3_BUCKET : S3_SERVICE;

    if (target->key.size != 0) level = S3_OBJECT;
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        const struct s3_route *route = &routes[i];

        if (route->level != level || strcmp(route->method, r->web.method) != 0 ||
            (route->selector && !s3_target_parameter(target, route->selector).data) ||
            ((route->flags & S3_ROUTE_COPIES) && !s3_request_header(r, "x-amz-copy-source")))
            continue;
        if (!check_parameters(r, route, target)) return NULL;
        r->kind = route->kind;
        web_request_visit_headers(&r->web, check_header, r);
        return s3_request_has_reply(r) ? NULL : route;
    }
    s3_fail(r, strcmp(r->web.method, "POST") == 0 ? S3_NOT_IMPLEMENTED : S3_METHOD_NOT_ALLOWED);
    return NULL;
}
