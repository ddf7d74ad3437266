#include "client/gateway/s3/store/keys.h"

#include <sodium.h>

struct s3_group s3_group_random(void)
{
    struct s3_group group;

    randombytes_buf(group.bytes, sizeof group.bytes);
    return group;
}

uint64_t s3_blob_random_id(void)
{
    uint64_t id;

    randombytes_buf(&id, sizeof id);
    return id << 2 | 2; /* even, and not 0 */
}

void s3_piece_name(struct s3_group group, uint64_t blob, uint32_t index,
                   struct sherd_piece_key *out)
{
    struct s3_key key;

    out->size = s3_key_piece(&key, group, blob, index).size;
    memcpy(out->data, key.data, key.size);
}
