/* codes.h - the codecs of the namespaces, one for each code k+m and for each denser one of as many
 * shards, made when a map first names it. */
#ifndef SHERD_CLIENT_VALUE_CODES_H
#define SHERD_CLIENT_VALUE_CODES_H

#include <sherd/ecc.h>

#include "coord/map/map.h"

/* Zero it before first use. */
struct sherd_codes {
    struct sherd_ecc *list[SHERD_SLOTS_MAX + 1][SHERD_SLOTS_MAX + 1]; /* by k and m */
};

/* Makes those that the map needs and are not there yet. 0 or -ENOMEM. */
int sherd_codes_prepare(struct sherd_codes *c, const struct sherd_map *map);
void sherd_codes_fini(struct sherd_codes *c);

/* That with `k` data shards, for a partition of a map that was prepared for. */
static inline struct sherd_ecc *sherd_codes_of(const struct sherd_codes *c,
                                               const struct sherd_partition *p, uint8_t k)
{
    return c->list[k][sherd_code_width(p->k, p->m) - k];
}

#endif
