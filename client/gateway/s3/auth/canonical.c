#include "client/gateway/s3/auth/canonical.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/gateway/s3/auth/text.h"

/* Both are escaped in the canonical way, and end with a zero. */
struct parameter {
    const char *name, *value;
};

void s3_canonical_fini(struct s3_canonical *canonical)
{
    gateway_buffer_fini(&canonical->text);
    gateway_buffer_fini(&canonical->parts);
}

static void add_char(struct gateway_buffer *out, char c) { gateway_buffer_add(out, &c, 1); }

static bool is_unreserved(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '.' || c == '_' || c == '~';
}

/* Writes at most three bytes for each one of `text`, and returns their end. */
static char *escape_anew(char *at, struct sherd_bytes text, bool is_query)
{
    while (text.size != 0) {
        uint8_t c = s3_span_unescape_next(&text, is_query);

        if (is_unreserved(c) || (c == '/' && !is_query)) {
            *at++ = (char)c;
        } else {
            *at++ = '%';
            *at++ = "0123456789ABCDEF"[c >> 4];
            *at++ = "0123456789ABCDEF"[c & 15];
        }
    }
    return at;
}

static void add_path(struct gateway_buffer *out, struct sherd_bytes path, enum s3_path_form form)
{
    if (form == S3_PATH_AS_SENT) {
        gateway_buffer_add(out, path.data, path.size);
        return;
    }

    char *start = gateway_buffer_reserve(out, 3 * path.size + 1);
    if (start) out->size += (size_t)(escape_anew(start, path, false) - start);
}

static int compare_parameters(const void *first, const void *second)
{
    const struct parameter *a = first, *b = second;
    int order = strcmp(a->name, b->name);

    return order != 0 ? order : strcmp(a->value, b->value);
}

/* Returns false if there are too many parameters. */
static bool add_query(struct s3_canonical *c, struct sherd_bytes query, bool is_presigned)
{
    struct parameter parameters[S3_CANONICAL_PARAMETERS_MAX];
    char *at = gateway_buffer_reserve(&c->parts, 3 * query.size + 2);
    size_t count = 0;

    while (at && query.size != 0) {
        struct sherd_bytes value = s3_span_cut(&query, '&');

        if (value.size == 0) continue;

        struct sherd_bytes name = s3_span_cut(&value, '=');
        if (is_presigned && s3_span_is(name, "X-Amz-Signature")) continue;
        if (count == S3_CANONICAL_PARAMETERS_MAX) return false;
        parameters[count].name = at;
        at = escape_anew(at, name, true);
        *at++ = '\0';
        parameters[count++].value = at;
        at = escape_anew(at, value, true);
        *at++ = '\0';
    }
    c->text.has_failed |= c->parts.has_failed;
    qsort(parameters, count, sizeof(*parameters), compare_parameters);
    for (size_t i = 0; i < count; i++) {
        if (i != 0) add_char(&c->text, '&');
        gateway_buffer_add_text(&c->text, parameters[i].name);
        add_char(&c->text, '=');
        gateway_buffer_add_text(&c->text, parameters[i].value);
    }
    return true;
}

/* Each run of blanks becomes one space. */
static void add_value(struct gateway_buffer *out, const char *value)
{
    for (value += strspn(value, " \t"); *value != '\0';) {
        size_t size = strcspn(value, " \t");

        gateway_buffer_add(out, value, size);
        value += size + strspn(value + size, " \t");
        if (*value != '\0') add_char(out, ' ');
    }
}

/* Returns how many headers of that name the message has. */
static size_t add_header(struct gateway_buffer *out, const struct s3_message *message,
                         struct sherd_bytes name)
{
    size_t count = 0;

    gateway_buffer_add(out, name.data, name.size);
    add_char(out, ':');
    for (size_t i = 0; i < message->field_count; i++) {
        if (!s3_span_is_in_any_case(name, message->fields[i].name)) continue;
        if (count++ != 0) add_char(out, ',');
        add_value(out, message->fields[i].value);
    }
    add_char(out, '\n');
    return count;
}

static bool is_listed(struct sherd_bytes names, const char *name)
{
    while (names.size != 0)
        if (s3_span_is_in_any_case(s3_span_cut(&names, ';'), name)) return true;
    return false;
}

static const struct s3_refusal *
add_headers(struct gateway_buffer *out, const struct s3_message *message, struct sherd_bytes names)
{
    size_t count = 0;

    for (struct sherd_bytes rest = names; rest.size != 0;) {
        count += 1 + add_header(out, message, s3_span_cut(&rest, ';'));
        if (count > 2 * (size_t)S3_CANONICAL_HEADERS_MAX)
            S3_REFUSE(400, "InvalidRequest", "A request may sign at most 512 headers.");
    }
    if (!is_listed(names, "host")) S3_REFUSE(403, "AccessDenied", "The Host header is not signed.");
    for (size_t i = 0; i < message->field_count; i++) {
        const char *name = message->fields[i].name;

        if (strncasecmp(name, "x-amz-", strlen("x-amz-")) == 0 && !is_listed(names, name))
            S3_REFUSE(403, "AccessDenied", "The request has an x-amz-* header that is not signed.");
    }
    add_char(out, '\n');
    gateway_buffer_add(out, names.data, names.size);
    return NULL;
}

/* The result is valid until `parts` changes. */
static struct sherd_bytes names_of(struct s3_canonical *c, const struct s3_signature *signature)
{
    struct sherd_bytes names = signature->signed_headers;

    if (!signature->is_presigned) return names;
    while (names.size != 0)
        add_char(&c->parts, (char)s3_span_unescape_next(&names, true));
    c->text.has_failed |= c->parts.has_failed;
    return (struct sherd_bytes){c->parts.data, c->parts.size};
}

const struct s3_refusal *s3_canonical_hash(struct s3_canonical *canonical,
                                           const struct s3_message *message,
                                           const struct s3_signature *signature,
                                           enum s3_path_form form, struct s3_checksum *out)
{
    struct gateway_buffer *text = &canonical->text;
    struct sherd_bytes query = s3_span_of(message->target), path = s3_span_cut(&query, '?');
    const char *payload = s3_message_find(message, "x-amz-content-sha256");

    text->size = canonical->parts.size = 0;
    gateway_buffer_add_text(text, message->method);
    add_char(text, '\n');
    add_path(text, path, form);
    add_char(text, '\n');
    if (!add_query(canonical, query, signature->is_presigned))
        S3_REFUSE(400, "InvalidRequest", "A request may have at most 128 query parameters.");
    add_char(text, '\n');

    const struct s3_refusal *refusal = add_headers(text, message, names_of(canonical, signature));
    add_char(text, '\n');
    add_value(text, payload ? payload : "UNSIGNED-PAYLOAD");
    if (text->has_failed) {
        s3_canonical_fini(canonical);
        S3_REFUSE(503, "SlowDown", "The gateway is out of memory.");
    }
    *out = s3_checksum_of(S3_SHA256, text->data, text->size);
    return refusal;
}
