/* pause.h - the bodies of PAUSE and of its RESULT, with which a backup follows the writes that a
 * node accepts, and holds new ones back (PROTOCOL 12).
 *
 * The request has the backup's id (`u64`), a step (`u8`) and the namespaces' numbers (`u16` each).
 * The answer has flags (`u8`), and then the keys that were written. */
#ifndef SHERD_COORD_WIRE_PAUSE_H
#define SHERD_COORD_WIRE_PAUSE_H

#include "coord/base/bytes.h"

enum sherd_pause_step { SHERD_PAUSE_BEGIN, SHERD_PAUSE_TAKE, SHERD_PAUSE_END };

enum sherd_pause_flags {
    SHERD_PAUSE_HAS_MORE = 1, /* further keys did not fit into the answer */
    SHERD_PAUSE_VOTES = 2,    /* the node votes in some partition of the namespaces */
};

enum {
    SHERD_PAUSE_HEAD_BYTES = 9,    /* of a request, before the namespaces */
    SHERD_WRITTEN_HEAD_BYTES = 6,  /* before each key of an answer */
    SHERD_PAUSE_LONGEST_MS = 2000, /* a node cuts a longer pause to this */
};

struct sherd_written {
    struct sherd_bytes key; /* as nodes know it */
    uint32_t size;          /* of the value that was proposed */
};

static inline uint8_t *sherd_written_put(uint8_t *at, struct sherd_written written)
{
    at = sherd_bytes_put_u32(at, written.size);
    at = sherd_bytes_put_u16(at, (uint16_t)written.key.size);
    return sherd_bytes_put(at, written.key);
}

static inline struct sherd_written sherd_written_take(struct sherd_bytes_reader *in)
{
    struct sherd_written written = {.size = sherd_bytes_take_u32(in)};

    written.key = sherd_bytes_take(in, sherd_bytes_take_u16(in));
    return written;
}

#endif
