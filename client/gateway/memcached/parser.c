#include "client/gateway/memcached/parser.h"

#include <string.h>
#include <sys/param.h>

#include "client/gateway/memcached/binary.h"
#include "client/gateway/memcached/meta.h"
#include "client/gateway/memcached/words.h"

static struct sherd_bytes without_line_end(struct sherd_bytes input, size_t size)
{
    const char *text = input.data;

    return (struct sherd_bytes){text, size - (size > 1 && text[size - 2] == '\r' ? 2 : 1)};
}

static size_t take_key(struct memcached_parser *p, struct sherd_bytes input,
                       struct memcached_request *r)
{
    struct sherd_bytes keys = without_line_end(input, p->line_left);
    size_t size = memcached_text_next_key(&p->retrieval, keys, r);

    if (r->text.is_last) size = p->line_left;
    p->line_left -= size;
    return size;
}

static void refuse_value(struct memcached_request *r, enum memcached_status status,
                         const char *reason)
{
    if (memcached_is_plain_set(r)) {
        r->refusal = status;
        r->reason = reason;
    } else {
        memcached_refuse(r, status, reason);
    }
}

/* Takes the value that follows a request of `size` bytes, and returns the size of both. */
static size_t take_value(struct memcached_parser *p, struct sherd_bytes input, size_t size,
                         struct memcached_request *r)
{
    size_t trailer = p->is_binary ? 0 : 2;

    if (r->value.size > SHERD_VALUE_MAX) refuse_value(r, MEMCACHED_TOO_LARGE, NULL);
    if (!memcached_takes_value(r->command) || r->refusal != MEMCACHED_OK) {
        p->to_skip = r->value.size + trailer;
        r->value.size = 0;
        return size;
    }
    p->needed = size + r->value.size + trailer;
    if (input.size < p->needed) return 0;
    r->value.data = (const char *)input.data + size;
    if (memcmp((const char *)r->value.data + r->value.size, "\r\n", trailer) != 0)
        refuse_value(r, MEMCACHED_CLIENT_ERROR, "bad data chunk");
    return p->needed;
}

static size_t take_line(struct memcached_parser *p, struct sherd_bytes input,
                        struct memcached_request *r)
{
    const char *text = input.data;
    size_t limit = MIN(input.size, MEMCACHED_LINE_MAX);
    const char *end = memchr(text + p->searched, '\n', limit - p->searched);

    if (!end) {
        p->searched = limit;
        if (limit < MEMCACHED_LINE_MAX) return 0;
        memcached_refuse(r, MEMCACHED_CLIENT_ERROR, "line too long: the limit is 4 MiB");
        r->closes = true;
        return limit;
    }

    size_t size = (size_t)(end - text) + 1;
    struct sherd_bytes rest = without_line_end(input, size);

    if (!memcached_meta_parse(rest, r)) memcached_text_parse(&rest, &p->retrieval, r);
    if (!r->text.is_retrieval) return size;

    size_t head = (size_t)((const char *)rest.data - text);
    p->line_left = size - head;
    return head + take_key(p, memcached_skip(input, head), r);
}

size_t memcached_parse(struct memcached_parser *p, struct sherd_bytes input,
                       struct memcached_request *r)
{
    size_t size;

    if (input.size < p->needed) return 0;
    *r = (struct memcached_request){0};
    if (!p->has_begun) p->is_binary = *(const uint8_t *)input.data == MEMCACHED_BINARY_MAGIC;
    p->has_begun = true;
    if (p->line_left != 0) return take_key(p, input, r);
    if (p->to_skip != 0) {
        size = MIN(p->to_skip, input.size);
        p->to_skip -= size;
        return size;
    }
    size = p->is_binary ? memcached_binary_parse(input, r) : take_line(p, input, r);
    if (size != 0 && r->has_value) size = take_value(p, input, size, r);
    if (size != 0) p->searched = p->needed = 0;
    return size;
}

void memcached_write_reply(const struct memcached_request *r, const struct memcached_result *result,
                           struct gateway_buffer *out)
{
    if (r->is_silent) return;
    switch (r->dialect) {
    case MEMCACHED_TEXT: memcached_text_write(r, result, out); break;
    case MEMCACHED_META: memcached_meta_write(r, result, out); break;
    case MEMCACHED_BINARY: memcached_binary_write(r, result, out); break;
    }
}
