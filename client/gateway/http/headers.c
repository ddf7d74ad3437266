#include "client/gateway/http/headers.h"

#include <ctype.h>
#include <sherd/attributes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define META_PREFIX "Sherd-Meta-"

enum {
    META_PREFIX_SIZE = sizeof(META_PREFIX) - 1,
    META_COUNT_MAX = 64, /* so that the head of a reply fits its connection's memory */
    NAME_SIZE = 256,
};

/* The other protocols trust their own attributes, so those are no user metadata. */
static bool is_metadata(struct sherd_bytes name)
{
    return http_is_header_name(name) && !http_text_is(name, SHERD_ATTRIBUTE_CONTENT_TYPE) &&
           !http_text_is(name, SHERD_ATTRIBUTE_MEMCACHED_FLAGS) &&
           !http_text_is(name, SHERD_ATTRIBUTE_REDIS_TYPE);
}

struct collector {
    struct http_request *request;
    struct gateway_buffer *out;
    unsigned count;
};

static bool add_attribute(struct collector *c, const char *name, const char *value)
{
    if (!value || !http_is_header_value(http_text(value)))
        return http_fail(c->request, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "the value of '%s' is empty or has control characters", name);
    if (!gateway_buffer_reserve(c->out, strlen(name) + strlen(value) + 3))
        return http_fail_outcome(c->request, SHERD_NO_MEMORY);
    if (sherd_attributes_add(c->out->data, c->out->capacity, &c->out->size, name,
                             http_text(value)) == 0)
        return true;
    return http_fail(c->request, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                     "'%s' is repeated, or exceeds the limit of %d bytes for all metadata", name,
                     SHERD_ATTRIBUTES_MAX);
}

static bool add_metadata(struct collector *c, const char *given, const char *value)
{
    char name[NAME_SIZE] = "";

    for (size_t i = 0; given[i] != '\0' && i < sizeof(name) - 1; i++)
        name[i] = (char)(isupper((unsigned char)given[i]) ? given[i] - 'A' + 'a' : given[i]);
    if (strlen(given) >= sizeof(name) || !is_metadata(http_text(name)))
        return http_fail(c->request, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "the name of a " META_PREFIX " header is invalid or reserved");
    if (++c->count > META_COUNT_MAX)
        return http_fail(c->request, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "the limit for " META_PREFIX " headers is %d", META_COUNT_MAX);
    return add_attribute(c, name, value);
}

static enum MHD_Result collect(void *context, enum MHD_ValueKind kind, const char *name,
                               const char *value)
{
    bool goes_on = true;

    (void)kind;
    if (strncasecmp(name, META_PREFIX, META_PREFIX_SIZE) == 0)
        goes_on = add_metadata(context, name + META_PREFIX_SIZE, value);
    else if (strcasecmp(name, MHD_HTTP_HEADER_CONTENT_TYPE) == 0 && value && *value != '\0')
        goes_on = add_attribute(context, SHERD_ATTRIBUTE_CONTENT_TYPE, value);
    return goes_on ? MHD_YES : MHD_NO;
}

bool http_headers_get_attributes(struct http_request *r, struct gateway_buffer *out)
{
    struct collector c = {.request = r, .out = out};

    MHD_get_connection_values(r->web.connection, MHD_HEADER_KIND, collect, &c);
    return r->web.status == 0;
}

void http_headers_put_attributes(struct http_request *r, struct sherd_bytes attributes)
{
    struct sherd_bytes name, value;
    char header[META_PREFIX_SIZE + NAME_SIZE];

    if (!sherd_attributes_find(attributes, SHERD_ATTRIBUTE_CONTENT_TYPE, &value) ||
        !http_is_header_value(value))
        value = http_text("application/octet-stream");
    http_reply_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, "%.*s", (int)value.size,
                      (const char *)value.data);
    for (int count = 0;
         count < META_COUNT_MAX && sherd_attributes_next(&attributes, &name, &value);) {
        if (!is_metadata(name) || !http_is_header_value(value)) continue;
        (void)snprintf(header, sizeof(header), META_PREFIX "%.*s", (int)name.size,
                       (const char *)name.data);
        http_reply_header(r, header, "%.*s", (int)value.size, (const char *)value.data);
        count++;
    }
}

void http_headers_put_etag(struct http_request *r, struct sherd_version version)
{
    char tag[SHERD_VERSION_TEXT_SIZE];

    sherd_version_format(version, tag);
    http_reply_header(r, MHD_HTTP_HEADER_ETAG, "\"%s\"", tag);
}

/* A list may be spread over several headers of one name. */
struct tag_search {
    const char *header, *tag;
    bool allows_weak, is_present, is_malformed, is_found;
};

static enum MHD_Result search(void *context, enum MHD_ValueKind kind, const char *name,
                              const char *value)
{
    struct tag_search *s = context;

    (void)kind;
    if (strcasecmp(name, s->header) != 0) return MHD_YES;

    enum http_match match = http_match_tags(value ? value : "", s->tag, s->allows_weak);
    s->is_present = true;
    s->is_malformed |= match == HTTP_MATCH_MALFORMED;
    s->is_found |= match == HTTP_MATCH_YES;
    return MHD_YES;
}

static struct tag_search find_tag(const struct http_request *r, const char *header,
                                  const struct sherd_version *version, bool allows_weak)
{
    char tag[SHERD_VERSION_TEXT_SIZE];
    struct tag_search s = {.header = header, .allows_weak = allows_weak};

    if (version) {
        sherd_version_format(*version, tag);
        s.tag = tag;
    }
    MHD_get_connection_values(r->web.connection, MHD_HEADER_KIND, search, &s);
    s.tag = NULL;
    return s;
}

bool http_fail_precondition(struct http_request *r)
{
    return http_fail(r, MHD_HTTP_PRECONDITION_FAILED, "CONDITION_FAILED",
                     "the key does not meet If-Match or If-None-Match; nothing changed");
}

enum http_verdict http_headers_judge(struct http_request *r, const struct sherd_version *version,
                                     bool is_write)
{
    struct tag_search match = find_tag(r, MHD_HTTP_HEADER_IF_MATCH, version, false);
    struct tag_search none = find_tag(r, MHD_HTTP_HEADER_IF_NONE_MATCH, version, true);

    if (match.is_malformed || none.is_malformed)
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                  "If-Match and If-None-Match take * or a list of ETags in double quotes");
    else if ((match.is_present && !match.is_found) || (none.is_found && is_write))
        http_fail_precondition(r);
    else
        return none.is_found ? HTTP_VERDICT_NOT_MODIFIED : HTTP_VERDICT_GO_ON;
    return HTTP_VERDICT_FAILED;
}

bool http_headers_allow_range(const struct http_request *r, struct sherd_version version)
{
    struct tag_search s = find_tag(r, MHD_HTTP_HEADER_IF_RANGE, &version, false);

    return !s.is_present || s.is_found;
}
