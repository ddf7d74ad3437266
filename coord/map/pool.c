#include "coord/map/pool.h"

#include <string.h>

uint8_t sherd_pool_named(const struct sherd_pools *all, const char *name)
{
    size_t size = strlen(name);

    for (uint8_t pool = 0; pool <= all->last; pool++) {
        const char *its = sherd_pool_name(all, pool);

        if (size != 0 && strlen(its) == size && memcmp(its, name, size) == 0) return pool;
    }
    return SHERD_NO_POOL;
}
