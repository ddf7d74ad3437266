#include "client/value/packed.h"

#include <errno.h>
#include <lz4.h>
#include <stdlib.h>

#include "client/value/coded.h"
#include "coord/base/bytes.h"

enum {
    HEAD_BYTES = 4,
    VALUE_BYTES_MIN = 64, /* below, an eighth is next to nothing */
};

int sherd_pack(struct sherd_bytes value, uint8_t **out, size_t *size)
{
    size_t room = value.size - value.size / 8;
    uint8_t *packed = value.size >= VALUE_BYTES_MIN ? malloc(room) : NULL;
    int block = 0;

    if (!packed) return 0;
    /* 0 when it does not fit. */
    block = LZ4_compress_default(value.data, (char *)packed + HEAD_BYTES, (int)value.size,
                                 (int)(room - HEAD_BYTES));
    if (block <= 0) {
        free(packed);
        return 0;
    }
    sherd_bytes_put_u32(packed, (uint32_t)block);
    *size = HEAD_BYTES + (size_t)block;
    void *shrunk = realloc(packed, *size); /* it is kept as long as the write takes */
    *out = shrunk ? shrunk : packed;
    return 1;
}

int sherd_unpack(const void *packed, size_t *size, const struct sherd_meta *meta, void *value)
{
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){packed, *size});
    struct sherd_bytes block = sherd_bytes_take(&in, sherd_bytes_take_u32(&in));
    int coded_size = (int)sherd_meta_coded_size(meta);

    if (in.broken || block.size == 0 ||
        LZ4_decompress_safe(block.data, value, (int)block.size, coded_size) != coded_size)
        return -EBADMSG;
    *size = HEAD_BYTES + block.size;
    return sherd_coded_is_intact(meta, value) ? 0 : -EBADMSG;
}
