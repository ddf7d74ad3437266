#include "client/engine/maps.h"

#include <errno.h>
#include <stdlib.h>

#include "coord/membership/map_codec.h"

static void free_ref(struct sherd_map_ref *ref)
{
    free(ref->map);
    free(ref);
}

static bool has_earlier_lives(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1) {
            uint8_t slot = sherd_slots_first(rest);
            uint16_t node = p->node[slot];
            uint64_t life = map->nodes[node].incarnation;

            if (!sherd_map_is_same_life(map, node, p->incarnation[slot], life)) return true;
        }
    }
    return false;
}

int sherd_map_ref_decode(struct sherd_bytes encoded, struct sherd_map_ref **out)
{
    uint16_t partitions = encoded.size ? sherd_map_peek_partitions(encoded) : 0;
    struct sherd_map_ref *ref;
    int rc = -ENOMEM;

    if (partitions == 0) return -EBADMSG;
    ref = calloc(1, sizeof(*ref));
    if (!ref) return -ENOMEM;
    ref->holders = 1;
    ref->map = malloc(sherd_map_size(partitions));
    if (ref->map) rc = sherd_map_decode(encoded, ref->map);
    if (rc < 0) {
        free_ref(ref);
        return rc;
    }
    ref->hash = sherd_map_hash(encoded);
    ref->has_earlier_lives = has_earlier_lives(ref->map);
    *out = ref;
    return 0;
}

struct sherd_map_ref *sherd_map_ref_hold(struct sherd_map_ref *ref)
{
    ref->holders++;
    return ref;
}

void sherd_map_ref_release(struct sherd_map_ref *ref)
{
    if (ref && --ref->holders == 0) free_ref(ref);
}
