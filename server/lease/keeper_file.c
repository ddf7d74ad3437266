#include "server/lease/keeper_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "coord/base/bytes.h"
#include "coord/membership/map_codec.h"
#include "server/common/whole_file.h"

enum {
    FILE_MAGIC = 0x706b6873, /* "shkp" */
    FILE_FORMAT = 1,
    HEAD_BYTES = 16,
    HASH_BYTES = 8,
};

int sherd_keeper_file_load(const char *directory, uint8_t **bytes, size_t *size, uint64_t *live)
{
    uint8_t *data = NULL;
    size_t whole = 0;

    int rc = sherd_whole_file_read(directory, "map", HEAD_BYTES + HASH_BYTES, &data, &whole);
    if (rc < 0) return rc;

    struct sherd_bytes_reader head = sherd_bytes_read((struct sherd_bytes){data, HEAD_BYTES});
    struct sherd_bytes_reader tail =
        sherd_bytes_read((struct sherd_bytes){data + whole - HASH_BYTES, HASH_BYTES});
    uint32_t magic = sherd_bytes_take_u32(&head), format = sherd_bytes_take_u32(&head);

    if (magic != FILE_MAGIC || sherd_bytes_take_u64(&tail) !=
                                   sherd_map_hash((struct sherd_bytes){data, whole - HASH_BYTES}))
        rc = -EBADMSG;
    else if (format != FILE_FORMAT)
        rc = -EPROTONOSUPPORT;
    if (rc < 0) {
        free(data);
        return rc;
    }
    *live = sherd_bytes_take_u64(&head);
    *size = whole - HEAD_BYTES - HASH_BYTES;
    memmove(data, data + HEAD_BYTES, *size);
    *bytes = data;
    return 0;
}

uint8_t *sherd_keeper_file_encode(struct sherd_bytes encoded, uint64_t live, size_t *size)
{
    *size = HEAD_BYTES + encoded.size + HASH_BYTES;

    uint8_t *data = malloc(*size), *at = data;
    if (!data) return NULL;
    at = sherd_bytes_put_u32(at, FILE_MAGIC);
    at = sherd_bytes_put_u32(at, FILE_FORMAT);
    at = sherd_bytes_put_u64(at, live);
    at = sherd_bytes_put(at, encoded);
    sherd_bytes_put_u64(at, sherd_map_hash((struct sherd_bytes){data, *size - HASH_BYTES}));
    return data;
}
