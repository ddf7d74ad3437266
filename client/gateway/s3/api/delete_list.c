#include "client/gateway/s3/api/delete_list.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/gateway/s3/bucket.h"

static bool parse_object(const struct s3_xml *object, struct s3_deletion *out)
{
    for (const struct s3_xml *e = object->child; e; e = e->next) {
        if (strcmp(e->name, "Key") == 0) {
            if (out->key.data) return false;
            out->key = e->text;
        } else if (strcmp(e->name, "VersionId") == 0) {
            out->version = e->text.size > 0 ? e->text.data : NULL;
            if (out->version && strcmp(out->version, "null") != 0) out->error = S3_NO_SUCH_VERSION;
        } else if (strcmp(e->name, "ETag") == 0) {
            out->etag = e->text.data;
        } else {
            out->error = S3_NOT_IMPLEMENTED; /* it may be a condition, such as Size */
        }
    }
    if (out->key.size > S3_KEY_MAX) out->error = S3_KEY_TOO_LONG;
    return out->key.size > 0;
}

enum s3_error s3_delete_list_parse(const struct s3_xml *root, struct s3_delete_list *out)
{
    const struct s3_xml *first = root ? root->child : NULL;
    size_t count = 0;

    *out = (struct s3_delete_list){0};
    for (const struct s3_xml *e = first; e; e = e->next)
        count += strcmp(e->name, "Object") == 0;
    if (count == 0 || count > S3_DELETIONS_MAX) return S3_MALFORMED_XML;
    out->items = calloc(count, sizeof *out->items);
    if (!out->items) return S3_SLOW_DOWN;

    for (const struct s3_xml *e = first; e; e = e->next) {
        if (strcmp(e->name, "Quiet") == 0)
            out->is_quiet = strcasecmp(e->text.data, "true") == 0;
        else if (strcmp(e->name, "Object") != 0 || !parse_object(e, &out->items[out->count++]))
            return S3_MALFORMED_XML;
    }
    return S3_OK;
}
