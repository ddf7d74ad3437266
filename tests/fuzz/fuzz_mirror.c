/* fuzz_mirror - the bodies of MIRROR from anywhere: each is refused, or it encodes to the same
 * bytes again. The payload of a request is tried as a summary and as a page. */
#include "coord/wire/mirror.h"
#include "tests/fuzz/fuzz.h"

static void check_summary(struct sherd_bytes in, uint64_t from, uint8_t *again)
{
    static struct sherd_mirror_summary summary;

    if (!sherd_mirror_take_summary(in, from, &summary)) return;
    SHERD_ASSERT(summary.count <= SHERD_MIRROR_DIGESTS_MAX);
    fuzz_same((struct sherd_bytes){again, sherd_mirror_put_summary(again, &summary)}, in);
}

static void check_page(struct sherd_bytes in, uint8_t *again)
{
    struct sherd_writer_buffer out = {again, SHERD_MIRROR_PAGE_BYTES, in.size};
    struct sherd_mirror_page page;
    struct sherd_mirror_item item;
    size_t at = 0;

    if (!sherd_mirror_take_page(in, &page)) return;
    sherd_mirror_put_page(again, &page);
    while (sherd_mirror_next_item(page.items, &at, &item) == 0) {
        sherd_mirror_put_item(&out, &item);
        if (item.kind != SHERD_MIRROR_GONE) sherd_mirror_record_digest(item.key, &item.record);
    }
    fuzz_same_or_shorter((struct sherd_bytes){again, out.size},
                         (struct sherd_bytes){in.data, SHERD_MIRROR_PAGE_BYTES + at});
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *copy = fuzz_copy((struct sherd_bytes){data, size}), *again = malloc(size + 1);
    struct sherd_mirror_request r;

    SHERD_ASSERT(again != NULL);
    if (sherd_mirror_take_request((struct sherd_bytes){copy, size}, &r)) {
        sherd_mirror_put_request(again, &r);
        fuzz_same((struct sherd_bytes){again, SHERD_MIRROR_REQUEST_BYTES},
                  (struct sherd_bytes){copy, size - r.payload.size});
        check_summary(r.payload, r.from, again);
        check_page(r.payload, again);
    }
    free(again);
    free(copy);
    return 0;
}
