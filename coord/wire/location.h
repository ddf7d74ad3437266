/* location.h - what a node sends in place of a slice if the READ says LOCATED (docs/formats.md):
 * the offset of the slice's first byte (`u64`), and the path of its file with a closing zero. A
 * node that does not tell this sender sends one byte. */
#ifndef SHERD_COORD_WIRE_LOCATION_H
#define SHERD_COORD_WIRE_LOCATION_H

#include "coord/base/bytes.h"

#define SHERD_SEGMENT_PREFIX "segment-" /* of the names of such files */

/* *path points into `location`. It is absolute, and names a segment. */
static inline bool sherd_location_decode(struct sherd_bytes location, uint64_t *offset,
                                         const char **path)
{
    struct sherd_bytes_reader in = sherd_bytes_read(location);

    *offset = sherd_bytes_take_u64(&in);

    const struct sherd_bytes text = sherd_bytes_take(&in, sherd_bytes_left(&in));

    *path = text.data;
    return !in.broken && text.size > 0 && **path == '/' && (*path)[text.size - 1] == '\0' &&
           strncmp(strrchr(*path, '/') + 1, SHERD_SEGMENT_PREFIX,
                   sizeof(SHERD_SEGMENT_PREFIX) - 1) == 0;
}

#endif
