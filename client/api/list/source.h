/* source.h - the records of one node in the order of their keys, fetched page by page.
 *
 * A source follows the position of its merge (merge.h). When it is at a head or at its end, its
 * page tells all that the node holds from that position up to there, in the partitions that the
 * page speaks for. */
#ifndef SHERD_CLIENT_API_LIST_SOURCE_H
#define SHERD_CLIENT_API_LIST_SOURCE_H

#include "client/api/list/position.h"
#include "client/engine/engine.h"

enum sherd_source_state {
    SHERD_SOURCE_NEW,
    SHERD_SOURCE_WAITING, /* a page is on the way */
    SHERD_SOURCE_ARRIVED, /* ... and has not been looked at */
    SHERD_SOURCE_HEAD,    /* `item` is its first record behind the position */
    SHERD_SOURCE_END,
    SHERD_SOURCE_FAILED, /* it counts for nothing any more */
};

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_source {
    struct sherd_engine *engine;
    uint16_t node;
    uint32_t timeout_ms;
    struct sherd_ordered_query query; /* without a start; the owner may change its count */

    enum sherd_source_state state;
    bool is_denied, is_building, has_other_map; /* why it has failed */
    bool has_new_page;                          /* the owner clears it */
    struct sherd_position asked;                /* where the page begins */
    struct sherd_ordered_page page;
    struct sherd_ordered_item item;
    size_t at;
    uint8_t *body;
    size_t capacity;
};

void sherd_source_fini(struct sherd_source *s);

/* Drops the records before the position, and asks for a page if that is needed. The position never
 * moves back. */
void sherd_source_follow(struct sherd_source *s, const struct sherd_position *position);

void sherd_source_give_up(struct sherd_source *s);

#endif
