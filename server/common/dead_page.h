/* dead_page.h - the page of LIST DEAD, in which the service hands tombstones to its background
 * thread. It is a series of batches, at most one for each partition. Each is ready to be the body
 * of a CONFIRM (coord/replica/collect.h). */
#ifndef SHERD_SERVER_COMMON_DEAD_PAGE_H
#define SHERD_SERVER_COMMON_DEAD_PAGE_H

#include "coord/base/bytes.h"

struct sherd_dead_batch {
    uint16_t partition;
    uint32_t epoch;
    uint32_t number;          /* for its round: one above the last that this node has confirmed */
    struct sherd_bytes items; /* they follow the head */
};

enum { SHERD_DEAD_HEAD_BYTES = 14 };

static inline void sherd_dead_put_head(uint8_t *at, const struct sherd_dead_batch *batch)
{
    at = sherd_bytes_put_u16(at, batch->partition);
    at = sherd_bytes_put_u32(at, batch->epoch);
    at = sherd_bytes_put_u32(at, batch->number);
    sherd_bytes_put_u32(at, (uint32_t)batch->items.size);
}

/* Returns false at the end of the page. */
static inline bool sherd_dead_take(struct sherd_bytes_reader *page, struct sherd_dead_batch *out)
{
    out->partition = sherd_bytes_take_u16(page);
    out->epoch = sherd_bytes_take_u32(page);
    out->number = sherd_bytes_take_u32(page);
    out->items = sherd_bytes_take(page, sherd_bytes_take_u32(page));
    return !page->broken;
}

#endif
