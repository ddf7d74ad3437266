/* The headers that are stored with an object, and their overrides in a GET. */
#include <string.h>
#include <strings.h>

#include "client/gateway/s3/api/object.h"
#include "client/gateway/s3/store/fields.h"

#define META_PREFIX "x-amz-meta-"

enum { METADATA_MAX = 2048, HEADERS_MAX = 8192 }; /* Amazon's limits, in bytes */

static const struct content_header {
    const char *name, *parameter, *fallback;
    bool is_for_caches;
} content_headers[] = {
    {"Cache-Control",       "response-cache-control",       NULL,                  true },
    {"Content-Disposition", "response-content-disposition", NULL,                  false},
    {"Content-Encoding",    "response-content-encoding",    NULL,                  false},
    {"Content-Language",    "response-content-language",    NULL,                  false},
    {"Content-Type",        "response-content-type",        "binary/octet-stream", false},
    {"Expires",             "response-expires",             NULL,                  true },
};

enum { CONTENT_HEADERS = sizeof content_headers / sizeof *content_headers };

static const struct content_header *find_content_header(const char *name)
{
    for (size_t i = 0; i < CONTENT_HEADERS; i++)
        if (strcasecmp(name, content_headers[i].name) == 0) return &content_headers[i];
    return NULL;
}

/* ---- From a request ---- */

struct taking {
    struct gateway_buffer *out;
    size_t metadata_bytes;
    bool is_malformed;
};

/* aws-chunked describes the request, not the object. */
static const char *skip_aws_chunked(const char *codings, size_t *size)
{
    static const char coding[] = "aws-chunked";
    size_t length = strlen(coding);

    if (strncasecmp(codings, coding, length) == 0 && strchr(", ", codings[length])) {
        length += strspn(codings + length, ", ");
        *size -= length;
        return codings + length;
    }
    if (*size > length && strcasecmp(codings + *size - length, coding) == 0 &&
        strchr(", ", codings[*size - length - 1])) {
        *size -= length;
        while (*size > 0 && strchr(", ", codings[*size - 1]))
            --*size;
    }
    return codings;
}

/* Tabs become spaces, because libmicrohttpd sends no header that has one. */
static void normalize(char *name, char *value)
{
    for (; *name; name++)
        if (*name >= 'A' && *name <= 'Z') *name = (char)(*name - 'A' + 'a');
    while ((value = strchr(value, '\t')))
        *value = ' ';
}

static void add_header(struct taking *t, const char *name, struct sherd_bytes value)
{
    size_t start = t->out->size, name_size = strlen(name);

    s3_field_add_text(t->out, name);
    gateway_buffer_add(t->out, value.data, value.size);
    s3_field_add_text(t->out, NULL);
    if (t->out->has_failed) return;

    char *stored_name = t->out->data + start, *stored_value = stored_name + name_size + 1;
    normalize(stored_name, stored_value);
    if (!http_is_header_name(http_text(name)) ||
        (value.size > 0 && !http_is_header_value(http_text(stored_value))))
        t->is_malformed = true;
}

static bool take_header(void *context, const char *name, const char *value)
{
    struct taking *t = context;
    size_t size = strlen(value);

    if (strncasecmp(name, META_PREFIX, strlen(META_PREFIX)) == 0) {
        t->metadata_bytes += strlen(name) - strlen(META_PREFIX) + size;
        add_header(t, name, (struct sherd_bytes){value, size});
    } else if (find_content_header(name)) {
        if (strcasecmp(name, "Content-Encoding") == 0) value = skip_aws_chunked(value, &size);
        if (size > 0) add_header(t, name, (struct sherd_bytes){value, size});
    }
    return true;
}

bool s3_object_take_headers(struct s3_request *r, struct gateway_buffer *out)
{
    struct taking t = {.out = out};
    size_t start = out->size;

    web_request_visit_headers(&r->web, take_header, &t);
    if (out->has_failed) return s3_fail_outcome(r, SHERD_NO_MEMORY);
    if (t.is_malformed)
        return s3_fail_with(r, S3_INVALID_ARGUMENT, "A header has a character that HTTP forbids.");
    if (t.metadata_bytes > METADATA_MAX || out->size - start > HEADERS_MAX)
        return s3_fail_with(r, S3_METADATA_TOO_LARGE,
                            "The limit is %d bytes of metadata, and %d with the content headers.",
                            METADATA_MAX, HEADERS_MAX);
    return true;
}

/* ---- Into a reply ---- */

bool s3_object_check_overrides(struct s3_request *r)
{
    for (size_t i = 0; i < CONTENT_HEADERS && r->query.size > 0; i++) {
        struct sherd_bytes value = s3_request_parameter(r, content_headers[i].parameter);

        if (value.size > 0 && (!http_is_header_value(value) || value.size > HEADERS_MAX))
            return s3_fail_with(r, S3_INVALID_ARGUMENT, "No header can hold the value of %s.",
                                content_headers[i].parameter);
    }
    return true;
}

void s3_object_reply_headers(struct s3_request *r, struct sherd_bytes headers, bool is_brief)
{
    bool is_given[CONTENT_HEADERS] = {0}, is_overridden[CONTENT_HEADERS] = {0};

    for (size_t i = 0; i < CONTENT_HEADERS; i++) {
        const struct content_header *known = &content_headers[i];
        struct sherd_bytes value = s3_request_parameter(r, known->parameter);

        is_given[i] = is_overridden[i] = value.size > 0 || (is_brief && !known->is_for_caches);
        if (value.size > 0 && (!is_brief || known->is_for_caches))
            s3_reply_header(r, known->name, "%s", (const char *)value.data);
    }
    for (struct s3_fields in = {.rest = headers}; in.rest.size > 0 && !in.has_failed;) {
        const char *name = s3_field_take_text(&in), *value = s3_field_take_text(&in);
        const struct content_header *known = find_content_header(name);

        if (known ? is_overridden[known - content_headers] : is_brief) continue;
        if (known) is_given[known - content_headers] = true;
        /* libmicrohttpd sends no empty value, and clients drop the space. */
        s3_reply_header(r, known ? known->name : name, "%s", *value ? value : " ");
    }
    for (size_t i = 0; i < CONTENT_HEADERS; i++)
        if (!is_given[i] && content_headers[i].fallback)
            s3_reply_header(r, content_headers[i].name, "%s", content_headers[i].fallback);
}
