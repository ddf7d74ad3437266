/* fuzz_raft - the body of a RAFT or of its RESULT from anywhere: it is refused, or it is within the
 * limits and encodes to the same bytes again. */
#include "coord/wire/raft.h"
#include "tests/fuzz/fuzz.h"

static void check_request(struct sherd_bytes in, uint8_t *again)
{
    struct sherd_raft_request r;

    if (sherd_raft_request_decode(in, &r) < 0) return;
    SHERD_ASSERT(r.value.size <= SHERD_RAFT_VALUE_BYTES_MAX && r.revision <= INT64_MAX);
    /* The rights are checked before the body is decoded. */
    SHERD_ASSERT(sherd_raft_body_is_write(in) == sherd_raft_is_write(r.operation));
    SHERD_ASSERT(sherd_raft_request_bytes(&r) == in.size);
    sherd_raft_request_encode(&r, again);
    fuzz_same((struct sherd_bytes){again, in.size}, in);
}

static void check_result(struct sherd_bytes in, uint8_t *again)
{
    struct sherd_writer_buffer items = {again, 0, in.size};
    struct sherd_raft_result r;
    struct sherd_bytes key;
    uint32_t size = 0;

    if (sherd_raft_result_decode(in, &r) < 0) return;
    SHERD_ASSERT(r.outcome < SHERD_OUTCOME_COUNT && sherd_raft_result_bytes(&r) == in.size);
    sherd_raft_result_encode(&r, again);
    fuzz_same((struct sherd_bytes){again, in.size}, in);
    for (struct sherd_bytes rest = r.items; sherd_raft_next_item(&rest, &key, &size);)
        SHERD_ASSERT(sherd_raft_put_item(&items, key, size) == 0);
    fuzz_same((struct sherd_bytes){again, items.size}, r.items);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *copy = fuzz_copy((struct sherd_bytes){data, size}), *again = malloc(size + 1);

    SHERD_ASSERT(again != NULL);
    check_request((struct sherd_bytes){copy, size}, again);
    check_result((struct sherd_bytes){copy, size}, again);
    free(again);
    free(copy);
    return 0;
}
