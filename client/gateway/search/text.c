#include "client/gateway/search/text.h"

#include <jansson.h>
#include <string.h>

#include "client/base/utf8.h"

static bool is_blank(unsigned char c) { return c <= ' ' || c == 0x7f; }

/* `separator` goes before the first word, unless that is the first of the whole text. */
static void add(struct gateway_buffer *out, const char *separator, struct sherd_bytes text)
{
    const unsigned char *c = text.data;

    for (size_t start = 0, end = 0; start < text.size; start = end + 1) {
        for (end = start; end < text.size && !is_blank(c[end]);)
            end++;
        if (end == start) continue;
        if (out->size > 0) gateway_buffer_add_text(out, separator);
        gateway_buffer_add(out, c + start, end - start);
        separator = " ";
    }
}

static const char *end_of_string(const char *at)
{
    for (at++; *at != '"'; at++)
        if (*at == '\\') at++;
    return at + 1;
}

static bool is_name(const char *after, const char *end)
{
    while (after < end && is_blank((unsigned char)*after))
        after++;
    return after < end && *after == ':';
}

static void add_string(struct gateway_buffer *out, const char *separator, struct sherd_bytes quoted)
{
    json_t *string = json_loadb(quoted.data, quoted.size, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

    if (!string) out->has_failed = true;
    add(out, separator,
        (struct sherd_bytes){json_string_value(string), json_string_length(string)});
    json_decref(string);
}

/* It walks the source of valid JSON, and not the tree, so that numbers keep their spelling. */
static void add_json(struct gateway_buffer *out, const char *at, const char *end)
{
    static const char separator[] = " \u00b7 ";

    while (at < end) {
        const char *start = at++;

        if (*start == '"') {
            at = end_of_string(start);
            if (!is_name(at, end))
                add_string(out, separator, (struct sherd_bytes){start, (size_t)(at - start)});
        } else if (strchr("-0123456789", *start)) {
            while (at < end && strchr("0123456789.eE+-", *at))
                at++;
            add(out, separator, (struct sherd_bytes){start, (size_t)(at - start)});
        }
    }
}

void search_text_of(struct sherd_bytes value, struct gateway_buffer *out)
{
    if (value.size == 0 || value.size > SEARCH_VALUE_BYTES_MAX ||
        memchr(value.data, '\0', value.size) || !sherd_is_utf8(value))
        return;

    json_t *json = json_loadb(value.data, value.size,
                              JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
    if (json_is_object(json) || json_is_array(json) || json_is_string(json))
        add_json(out, value.data, (const char *)value.data + value.size);
    else
        add(out, "", value);
    json_decref(json);
}
