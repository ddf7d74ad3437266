/* watch_origin.h - which store a page of changes comes from (server/service/changes.h), and whether
 * that store has gone back in time. Pure.
 *
 * A store on disk has a generation that grows soon after each start, and while it is written to
 * (server/node/serial.h). A server that restarts therefore opens its store at no lower a generation
 * than the server before it had made durable, unless the store was restored from an earlier copy.
 */
#ifndef SHERD_COORD_OPERATION_WATCH_ORIGIN_H
#define SHERD_COORD_OPERATION_WATCH_ORIGIN_H

#include "coord/base/bytes.h"
#include "coord/map/map.h"

struct sherd_watch_origin {
    uint64_t incarnation;
    uint64_t process;           /* differs from one start of the server to the next */
    uint64_t map_version;       /* of the node */
    uint64_t opened_generation; /* when the server opened the store; 0: it began empty */
    uint64_t generation;        /* that is durable now */
};

enum { SHERD_WATCH_ORIGIN_BYTES = 5 * 8 };

static inline void sherd_watch_origin_put(uint8_t *at, const struct sherd_watch_origin *origin)
{
    at = sherd_bytes_put_u64(at, origin->incarnation);
    at = sherd_bytes_put_u64(at, origin->process);
    at = sherd_bytes_put_u64(at, origin->map_version);
    at = sherd_bytes_put_u64(at, origin->opened_generation);
    sherd_bytes_put_u64(at, origin->generation);
}

static inline struct sherd_watch_origin sherd_watch_origin_take(struct sherd_bytes_reader *in)
{
    struct sherd_watch_origin origin;

    origin.incarnation = sherd_bytes_take_u64(in);
    origin.process = sherd_bytes_take_u64(in);
    origin.map_version = sherd_bytes_take_u64(in);
    origin.opened_generation = sherd_bytes_take_u64(in);
    origin.generation = sherd_bytes_take_u64(in);
    return origin;
}

/* `now` is from the first page of a server that has started as `node`, `before` from the last page
 * of its predecessor, and `map` is the watcher's. */
static inline bool sherd_watch_origin_is_rolled_back(const struct sherd_watch_origin *before,
                                                     const struct sherd_watch_origin *now,
                                                     const struct sherd_map *map, uint16_t node)
{
    if (now->opened_generation == 0) return false;
    if (now->incarnation == before->incarnation) return now->opened_generation < before->generation;
    /* The copy may be from before the node was rebuilt. */
    return now->incarnation != map->nodes[node].incarnation && now->map_version < map->version;
}

#endif
