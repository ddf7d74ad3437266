/* The Redis parser finds the same requests and the same error in a stream, whether the bytes arrive
 * all at once or in small pieces at changing addresses. */
#include "client/gateway/redis/parser.h"
#include "tests/fuzz/fuzz.h"

static void describe(const struct redis_parsed *parsed, struct gateway_buffer *out)
{
    gateway_buffer_printf(out, "\n%zu bytes:", parsed->size);
    for (size_t i = 0; i < parsed->count; i++) {
        gateway_buffer_printf(out, " %zu=", parsed->args[i].size);
        gateway_buffer_add(out, parsed->args[i].data, parsed->args[i].size);
    }
}

/* Parses `stream` in pieces of `step` bytes, and describes all that it finds in `out`. */
static void transcribe(struct sherd_bytes stream, size_t step, struct gateway_buffer *out)
{
    struct redis_parser parser = {0};
    struct redis_parsed parsed = {0};
    enum redis_parse_result result = REDIS_PARSE_MORE;
    size_t begin = 0, end = 0;

    while (result != REDIS_PARSE_ERROR && begin < stream.size) {
        if (result == REDIS_PARSE_MORE && end == stream.size) break;
        if (result == REDIS_PARSE_MORE || begin == end)
            end = step < stream.size - end ? end + step : stream.size;

        struct sherd_bytes input = {(const char *)stream.data + begin, end - begin};
        uint8_t *copy = fuzz_copy(input);
        result = redis_parse(&parser, (struct sherd_bytes){copy, input.size}, &parsed);
        if (result == REDIS_PARSE_DONE) {
            SHERD_ASSERT(parsed.size != 0 && parsed.size <= input.size);
            begin += parsed.size;
            describe(&parsed, out);
        }
        free(copy);
    }
    if (result == REDIS_PARSE_ERROR) {
        SHERD_ASSERT(parsed.error[0] != '\0');
        gateway_buffer_add_text(out, parsed.error);
    }
    redis_parsed_fini(&parsed);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct sherd_bytes stream = {data, size};
    struct gateway_buffer whole = {0}, pieces = {0};

    transcribe(stream, size, &whole);
    transcribe(stream, 1 + size / 128, &pieces);
    fuzz_same((struct sherd_bytes){whole.data, whole.size},
              (struct sherd_bytes){pieces.data, pieces.size});
    gateway_buffer_fini(&whole);
    gateway_buffer_fini(&pieces);
    return 0;
}
