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
