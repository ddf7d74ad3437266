#include "client/gateway/s3/routes.h"

#include <string.h>
#include <strings.h>

#include "client/gateway/s3/api/handlers.h"

#define READER  SHERD_ROLE_READER
#define WRITER  SHERD_ROLE_WRITER
#define LISTING "prefix delimiter encoding-type "
#define READING                                                                  \
    "partNumber versionId response-cache-control response-content-disposition "  \
    "response-content-encoding response-content-language response-content-type " \
    "response-expires"

/* The first route that fits counts. */
/* clang-format off */
static const struct s3_route routes[] = {
    {"GET", S3_OBJECT, "uploadId", "max-parts part-number-marker encoding-type", READER, 0,
     &s3_list_parts, "list_parts"},
    {"GET", S3_OBJECT, "tagging", "versionId", READER, 0,
     &s3_get_object_tagging, "get_object_tagging"},
    {"GET", S3_OBJECT, NULL, READING, READER, 0, &s3_get_object, "get_object"},
    {"HEAD", S3_OBJECT, NULL, READING, READER, 0, &s3_get_object, "head_object"},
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
    {"GET", S3_BUCKET, "uploads", LISTING "max-uploads key-marker upload-id-marker", READER, 0,
     &s3_list_multipart_uploads, "list_multipart_uploads"},
    {"GET", S3_BUCKET, "versions", LISTING "max-keys key-marker version-id-marker", READER, 0,
     &s3_list_object_versions, "list_object_versions"},
    {"GET", S3_BUCKET, "list-type", LISTING "max-keys continuation-token start-after fetch-owner",
     READER, 0, &s3_list_objects_v2, "list_objects_v2"},
    {"GET", S3_BUCKET, NULL, LISTING "max-keys marker", READER, 0,
     &s3_list_objects, "list_objects"},
    {"HEAD", S3_BUCKET, NULL, "", READER, 0, &s3_head_bucket, "head_bucket"},
    {"PUT", S3_BUCKET, NULL, "", WRITER, S3_ROUTE_READS_BUCKET, &s3_create_bucket, "create_bucket"},
    {"POST", S3_BUCKET, "delete", "", WRITER, 0, &s3_delete_objects, "delete_objects"},
    {"DELETE", S3_BUCKET, NULL, "", WRITER, S3_ROUTE_READS_BUCKET,
     &s3_delete_bucket, "delete_bucket"},

    {"GET", S3_SERVICE, NULL, "prefix max-buckets continuation-token", READER,
     S3_ROUTE_READS_BUCKET, &s3_list_buckets, "list_buckets"},
};
/* clang-format on */

/* Headers that ask for what sherd does not do. A name stands for all that begin with it. */
static const struct {
    const char *name;
    const char *harmless; /* values that change nothing, separated by spaces */
} unsupported[] = {
    {"x-amz-acl",                                "private bucket-owner-full-control bucket-owner-read"},
    {"x-amz-bucket-object-lock-enabled",         "false False"                                        },
    {"x-amz-copy-source-server-side-encryption", ""                                                   },
    {"x-amz-grant-",                             ""                                                   },
    {"x-amz-if-match-",                          ""                                                   },
    {"x-amz-object-lock-",                       "OFF"                                                },
    {"x-amz-object-ownership",                   "BucketOwnerEnforced"                                },
    {"x-amz-rename-source",                      ""                                                   },
    {"x-amz-server-side-encryption",             ""                                                   },
    {"x-amz-storage-class",                      "STANDARD"                                           },
    {"x-amz-tagging",                            "COPY REPLACE"                                       }, /* those are values of x-amz-tagging-directive */
    {"x-amz-website-redirect-location",          ""                                                   },
    {"x-amz-write-offset-bytes",                 ""                                                   },
};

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
    if (!begins_with(name, "x-amz-") || *value == '\0') return true;
    for (size_t i = 0; i < sizeof(unsupported) / sizeof(unsupported[0]); i++)
        if (begins_with(name, unsupported[i].name) && !has_word(unsupported[i].harmless, value))
            return s3_fail_with(context, S3_NOT_IMPLEMENTED,
                                "The header %.64s asks for a function that is not implemented.",
                                name);
    return true;
}

/* An unknown parameter may name a subresource. To ignore it would turn DELETE /bucket?policy into
 * DeleteBucket. As at Amazon, those that begin with "x-" name none. */
static bool check_parameters(struct s3_request *r, const struct s3_route *route,
                             const struct s3_target *target)
{
    struct sherd_bytes version = s3_target_parameter(target, "versionId");

    for (size_t i = 0; i < target->parameter_count; i++) {
        const char *name = target->parameters[i].name;

        if (!begins_with(name, "x-") && !has_word(route->parameters, name) &&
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
