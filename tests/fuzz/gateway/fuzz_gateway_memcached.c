/* Any bytes as a client of memcached's text, meta or binary protocol. The requests stay within
 * their limits, and they and their replies do not depend on how the bytes are cut into pieces. */
#include <sys/param.h>

#include "client/gateway/memcached/parser.h"
#include "tests/fuzz/fuzz.h"

static void record(const struct memcached_request *r, struct gateway_buffer *out)
{
    struct memcached_result result = {.status = r->refusal, .reason = r->reason};

    SHERD_ASSERT(r->key.size <= MEMCACHED_KEY_MAX && r->value.size <= SHERD_VALUE_MAX);
    SHERD_ASSERT(memcached_is_plain_set(r) ||
                 (r->command == MEMCACHED_REFUSE) == (r->refusal > MEMCACHED_EXISTS));
    SHERD_ASSERT(r->command < MEMCACHED_GET || r->key.size != 0);
    if (r->command == MEMCACHED_IGNORE) return;
    gateway_buffer_add_number(out, r->command);
    gateway_buffer_add_number(out, r->exptime);
    gateway_buffer_add_number(out, r->flags);
    gateway_buffer_add(out, r->key.data, r->key.size);
    gateway_buffer_add(out, r->value.data, r->value.size);
    memcached_write_reply(r, &result, out);
    if (r->command < MEMCACHED_GET) return;
    result.status = MEMCACHED_NOT_FOUND;
    memcached_write_reply(r, &result, out);
}

/* The input arrives in pieces of `step` bytes, and moves to another address with each. */
static struct gateway_buffer transcribe(const uint8_t *data, size_t size, size_t step)
{
    struct memcached_parser parser = {0};
    struct memcached_request r = {0};
    struct gateway_buffer out = {0};

    for (size_t at = 0, end = 0; end < size && !r.closes;) {
        size_t start = at, taken = 1;

        end = MIN(size, end + step);

        uint8_t *copy = fuzz_copy((struct sherd_bytes){data + start, end - start});
        while (at < end && taken != 0 && !r.closes) {
            taken = memcached_parse(&parser, (struct sherd_bytes){copy + at - start, end - at}, &r);
            SHERD_ASSERT(taken <= end - at);
            if (taken != 0) record(&r, &out);
            r.closes &= taken != 0;
            at += taken;
        }
        free(copy);
    }
    return out;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct gateway_buffer whole = transcribe(data, size, size);
    struct gateway_buffer cut = transcribe(data, size, 1 + size / 256);

    fuzz_same((struct sherd_bytes){whole.data, whole.size},
              (struct sherd_bytes){cut.data, cut.size});
    gateway_buffer_fini(&whole);
    gateway_buffer_fini(&cut);
    return 0;
}
