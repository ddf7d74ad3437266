/* fuzz_ordered - any bytes as the query and as the page of a LIST_ORDERED: each is refused, or it
 * encodes to the same bytes again. A query is the key of its request, followed by the body. */
#include "coord/wire/ordered.h"
#include "tests/fuzz/fuzz.h"

static void check_query(const uint8_t *data, size_t size)
{
    static uint8_t buffer[SHERD_ORDERED_ROOM_BYTES];
    struct sherd_ordered_query q;

    if (size < SHERD_KEY_PREFIX_BYTES) return;

    const struct sherd_request r = {
        .key = {data,                          SHERD_KEY_PREFIX_BYTES       },
        .body = {data + SHERD_KEY_PREFIX_BYTES, size - SHERD_KEY_PREFIX_BYTES},
    };

    if (sherd_ordered_query_decode(&r, &q) < 0) return;

    const struct sherd_request again = sherd_ordered_request(&q, buffer);

    fuzz_same(again.key, r.key);
    fuzz_same(again.body, r.body);
    SHERD_ASSERT(sherd_ordered_common_prefix(&q, q.from) <= q.from.size);
}

static void check_page(struct sherd_bytes in, struct sherd_writer_buffer *out)
{
    struct sherd_ordered_page page;
    struct sherd_ordered_item item;
    struct sherd_ordered_holding holding = {0}, previous = {0};
    size_t at = 0;

    if (sherd_ordered_page_decode(in, &page) < 0) return;
    sherd_ordered_page_begin(out);
    for (size_t i = 0; sherd_ordered_page_next_holding(&page, &i, &holding); previous = holding)
        sherd_ordered_page_put_holding(out, &previous, &holding);
    while (sherd_ordered_page_next(&page, &at, &item) == 0)
        sherd_ordered_page_put_item(out, item.key, item.skips, item.entries, item.count);
    sherd_ordered_page_end(out, page.state, page.next);
    if (at == page.items.size) fuzz_same_or_shorter((struct sherd_bytes){out->data, out->size}, in);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct sherd_bytes in = {data, size};
    uint8_t *copy = fuzz_copy(in);
    struct sherd_writer_buffer again = {.data = fuzz_copy(in), .capacity = size};

    check_query(copy, size);
    check_page((struct sherd_bytes){copy, size}, &again);
    free(again.data);
    free(copy);
    return 0;
}
