#include "client/gateway/s3/auth/text.h"

#include <string.h>
#include <strings.h>

enum { NO_DIGIT = 16 };

static unsigned digit_of(char c)
{
    if (c >= '0' && c <= '9') return (unsigned)(c - '0');
    if (c >= 'a' && c <= 'f') return (unsigned)(c - 'a') + 10;
    return c >= 'A' && c <= 'F' ? (unsigned)(c - 'A') + 10 : NO_DIGIT;
}

static struct sherd_bytes after(struct sherd_bytes span, size_t count)
{
    return (struct sherd_bytes){(const char *)span.data + count, span.size - count};
}

struct sherd_bytes s3_span_of(const char *text) { return (struct sherd_bytes){text, strlen(text)}; }

bool s3_span_is(struct sherd_bytes span, const char *text)
{
    return span.size == strlen(text) && memcmp(span.data, text, span.size) == 0;
}

bool s3_span_is_in_any_case(struct sherd_bytes span, const char *text)
{
    return span.size == strlen(text) && strncasecmp(span.data, text, span.size) == 0;
}

struct sherd_bytes s3_span_trim(struct sherd_bytes span)
{
    const char *start = span.data, *end = start + span.size;

    while (start < end && (*start == ' ' || *start == '\t'))
        start++;
    while (start < end && (end[-1] == ' ' || end[-1] == '\t'))
        end--;
    return (struct sherd_bytes){start, (size_t)(end - start)};
}

struct sherd_bytes s3_span_cut(struct sherd_bytes *rest, char separator)
{
    const char *start = rest->data, *end = memchr(start, separator, rest->size);
    size_t size = end ? (size_t)(end - start) : rest->size;

    *rest = after(*rest, end ? size + 1 : size);
    return (struct sherd_bytes){start, size};
}

bool s3_span_skip(struct sherd_bytes *span, const char *prefix)
{
    size_t size = strlen(prefix);

    if (span->size < size || memcmp(span->data, prefix, size) != 0) return false;
    *span = after(*span, size);
    return true;
}

bool s3_span_to_number(struct sherd_bytes span, unsigned base, uint64_t *out)
{
    const char *text = span.data;

    *out = 0;
    for (size_t i = 0; i < span.size; i++) {
        unsigned digit = digit_of(text[i]);

        if (digit >= base || *out > ((uint64_t)INT64_MAX - digit) / base) return false;
        *out = *out * base + digit;
    }
    return span.size != 0;
}

bool s3_span_to_binary(struct sherd_bytes span, uint8_t *out, size_t size)
{
    const char *text = span.data;

    if (span.size != 2 * size) return false;
    for (size_t i = 0; i < size; i++) {
        unsigned high = digit_of(text[2 * i]), low = digit_of(text[2 * i + 1]);

        if (high == NO_DIGIT || low == NO_DIGIT) return false;
        out[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

uint8_t s3_span_unescape_next(struct sherd_bytes *span, bool is_query)
{
    const uint8_t *text = span->data;
    uint8_t byte = is_query && text[0] == '+' ? ' ' : text[0];
    bool is_escaped = byte == '%' && span->size >= 3 &&
                      s3_span_to_binary((struct sherd_bytes){text + 1, 2}, &byte, 1);

    *span = after(*span, is_escaped ? 3 : 1);
    return byte;
}
