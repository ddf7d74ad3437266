/* A stored Redis hash is refused, or encodes to the same bytes again; and its fields can be found,
 * deleted and added. */
#include <errno.h>

#include "client/gateway/redis/hash_value.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *copy = fuzz_copy((struct sherd_bytes){data, size});
    const struct sherd_bytes stored = {copy, size};
    struct gateway_buffer encoded = {0};
    struct redis_hash hash;
    int rc = redis_hash_init(&hash, &stored, size / 8); /* a field takes at least 8 bytes */

    SHERD_ASSERT(rc == 0 || rc == -EBADMSG);
    if (rc == 0) {
        size_t length = hash.length;

        /* Moving each field to the end, in turn, restores their order. */
        for (size_t i = 0; i < length; i++) {
            const struct redis_field field = hash.fields[i];

            SHERD_ASSERT(redis_hash_find(&hash, field.name) == &hash.fields[i]);
            SHERD_ASSERT(redis_hash_delete(&hash, field.name));
            SHERD_ASSERT(!redis_hash_find(&hash, field.name));
            SHERD_ASSERT(redis_hash_set(&hash, field.name, field.value));
        }
        SHERD_ASSERT(length != 0 && hash.length == length);
        redis_hash_encode(&hash, &encoded);
        fuzz_same(stored, (struct sherd_bytes){encoded.data, encoded.size});
        gateway_buffer_fini(&encoded);
        redis_hash_fini(&hash);
    }
    free(copy);
    return 0;
}
