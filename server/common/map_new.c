#include "server/common/map_new.h"

#include <errno.h>
#include <stdlib.h>

#include "coord/membership/map_codec.h"

int sherd_map_new(struct sherd_bytes encoded, struct sherd_map **out)
{
    uint16_t partitions = sherd_map_peek_partitions(encoded);
    struct sherd_map *map = partitions != 0 ? malloc(sherd_map_size(partitions)) : NULL;
    int rc = partitions != 0 ? -ENOMEM : -EBADMSG;

    if (map) rc = sherd_map_decode(encoded, map);
    if (rc < 0) free(map);
    *out = rc < 0 ? NULL : map;
    return rc;
}
