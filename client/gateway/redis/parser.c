#include "client/gateway/redis/parser.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/core/limits.h"
#include "client/gateway/redis/text.h"

enum {
    HEADER_BYTES_MAX = 32, /* more than any valid line with a length */
    KEPT_BYTES_MAX = 256 << 10,
};

static enum redis_parse_result fail(struct redis_parsed *out, const char *why)
{
    (void)snprintf(out->error, sizeof(out->error), "Protocol error: %s", why);
    return REDIS_PARSE_ERROR;
}

static void clear(struct redis_parsed *out)
{
    if (out->list.capacity > KEPT_BYTES_MAX || out->list.has_failed || out->words.has_failed)
        redis_parsed_fini(out);
    out->list.size = out->words.size = 0;
}

static void add_argument(struct redis_parsed *out, const char *data, size_t size)
{
    struct sherd_bytes argument = {data, size};

    gateway_buffer_add(&out->list, &argument, sizeof(argument));
}

static enum redis_parse_result finish(struct redis_parser *parser, size_t size,
                                      struct redis_parsed *out)
{
    if (out->list.has_failed || out->words.has_failed) return fail(out, "out of memory");
    *parser = (struct redis_parser){0};
    out->size = size;
    out->args = (void *)out->list.data;
    out->count = out->list.size / sizeof(*out->args);
    return REDIS_PARSE_DONE;
}

/* Arrays of bulk strings */

/* Reads a line such as "$5\r\n", whose first byte is there, and moves *at behind it. */
static enum redis_parse_result read_length(struct sherd_bytes input, size_t *at, int64_t *length)
{
    const char *digits = (const char *)input.data + *at + 1;
    size_t left = MIN(input.size - *at - 1, HEADER_BYTES_MAX), size = 0;

    while (size + 1 < left && digits[size] != '\r')
        size++;
    if (size + 1 >= left) return left == HEADER_BYTES_MAX ? REDIS_PARSE_ERROR : REDIS_PARSE_MORE;
    if (digits[size + 1] != '\n' ||
        !redis_parse_integer((struct sherd_bytes){digits, size}, length))
        return REDIS_PARSE_ERROR;
    *at += size + 3;
    return REDIS_PARSE_DONE;
}

/* Moves *at only if the whole string is there, and then adds it to the arguments if `collects`. */
static enum redis_parse_result read_bulk(struct sherd_bytes input, size_t *at, bool collects,
                                         struct redis_parsed *out)
{
    const char *bytes = input.data;
    size_t start = *at;
    int64_t length = 0;

    if (start == input.size) return REDIS_PARSE_MORE;
    if (bytes[start] != '$') {
        char why[] = "expected '$', got '?'";

        why[sizeof(why) - 3] = bytes[start];
        return fail(out, why);
    }

    enum redis_parse_result result = read_length(input, &start, &length);
    if (result == REDIS_PARSE_MORE) return result;
    if (result == REDIS_PARSE_ERROR || length < 0) return fail(out, "invalid bulk length");
    if (length > GATEWAY_REQUEST_BYTES_MAX - 2 - (int64_t)start)
        return fail(out, "invalid bulk length: the limit of a request is 64 MiB");

    size_t end = start + (size_t)length;
    if (end + 2 > input.size) return REDIS_PARSE_MORE;
    if (bytes[end] != '\r' || bytes[end + 1] != '\n')
        return fail(out, "a bulk string does not end where its length says");
    if (collects) add_argument(out, bytes + start, (size_t)length);
    *at = end + 2;
    return REDIS_PARSE_DONE;
}

/* Checks the request from where the parser has stopped. */
static enum redis_parse_result read_array(struct redis_parser *parser, struct sherd_bytes input,
                                          bool collects, struct redis_parsed *out)
{
    enum redis_parse_result result = REDIS_PARSE_DONE;

    if (parser->at == 0) {
        int64_t count = 0;

        result = read_length(input, &parser->at, &count);
        if (result == REDIS_PARSE_ERROR) return fail(out, "invalid multibulk length");
        if (count > REDIS_ARGUMENTS_MAX)
            return fail(out, "invalid multibulk length: the limit is 1048576 arguments");
        parser->left = count > 0 ? (uint32_t)count : 0;
    }
    while (result == REDIS_PARSE_DONE && parser->left != 0) {
        result = read_bulk(input, &parser->at, collects, out);
        parser->left -= result == REDIS_PARSE_DONE;
    }
    return result;
}

static enum redis_parse_result parse_array(struct redis_parser *parser, struct sherd_bytes input,
                                           struct redis_parsed *out)
{
    enum redis_parse_result result = REDIS_PARSE_DONE;

    /* The input may move between pieces, so a request in pieces is read again once it is whole. */
    if (parser->at != 0) result = read_array(parser, input, false, out);
    if (result != REDIS_PARSE_DONE) return result;
    parser->at = 0;
    result = read_array(parser, input, true, out);
    return result == REDIS_PARSE_DONE ? finish(parser, parser->at, out) : result;
}

/* Inline commands */

struct line {
    const char *at, *end;
};

static bool is_space(char c) { return isspace((unsigned char)c) != 0; }

static int hex_value(char c)
{
    if (c >= '0' && c <= '9') return c - '0';
    if (c >= 'a' && c <= 'f') return c - 'a' + 10;
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

/* Takes what follows a backslash between double quotes. */
static char take_escape(struct line *line)
{
    char c = *line->at++;

    if (c == 'x' && line->end - line->at >= 2 && hex_value(line->at[0]) >= 0 &&
        hex_value(line->at[1]) >= 0) {
        line->at += 2;
        return (char)(hex_value(line->at[-2]) * 16 + hex_value(line->at[-1]));
    }
    switch (c) {
    case 'a': return '\a';
    case 'b': return '\b';
    case 'n': return '\n';
    case 'r': return '\r';
    case 't': return '\t';
    default: return c;
    }
}

/* Appends one word to `words`, which has the capacity. Returns false if its quotes are wrong. */
static bool take_word(struct line *line, struct gateway_buffer *words)
{
    char quote = 0;

    while (line->at < line->end) {
        char c = *line->at++;
        bool is_escape = c == '\\' && line->at < line->end;

        if (quote == 0 && (c == ' ' || c == '\t' || c == '\r')) break;
        if (quote == 0 && (c == '"' || c == '\'')) {
            quote = c;
            continue;
        }
        if (quote != 0 && c == quote) return line->at == line->end || is_space(*line->at);
        if (is_escape && (quote == '"' || (quote == '\'' && *line->at == '\'')))
            c = take_escape(line);
        words->data[words->size++] = c;
    }
    return quote == 0;
}

static enum redis_parse_result parse_inline(struct redis_parser *parser, struct sherd_bytes input,
                                            struct redis_parsed *out)
{
    const char *bytes = input.data;
    size_t size = MIN(input.size, REDIS_INLINE_BYTES_MAX);
    struct line line = {bytes, memchr(bytes + parser->at, '\n', size - parser->at)};

    parser->at = size;
    if (!line.end && size < REDIS_INLINE_BYTES_MAX) return REDIS_PARSE_MORE;
    if (!line.end) return fail(out, "too big inline request: the limit is 64 KiB");
    size = (size_t)(line.end - bytes) + 1;
    if (!gateway_buffer_reserve(&out->words, size)) return finish(parser, size, out);
    while (line.at < line.end) {
        size_t start = out->words.size;

        if (is_space(*line.at)) {
            line.at++;
            continue;
        }
        if (!take_word(&line, &out->words)) return fail(out, "unbalanced quotes in request");
        add_argument(out, out->words.data + start, out->words.size - start);
    }
    return finish(parser, size, out);
}

enum redis_parse_result redis_parse(struct redis_parser *parser, struct sherd_bytes input,
                                    struct redis_parsed *out)
{
    if (input.size == 0) return REDIS_PARSE_MORE;
    clear(out);
    return *(const char *)input.data == '*' ? parse_array(parser, input, out)
                                            : parse_inline(parser, input, out);
}

void redis_parsed_fini(struct redis_parsed *parsed)
{
    gateway_buffer_fini(&parsed->list);
    gateway_buffer_fini(&parsed->words);
}
