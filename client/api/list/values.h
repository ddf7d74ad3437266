/* values.h - the values that come with one page of a lister.
 *
 * A value is put together from the shards in the nodes' pages, and is checked as in a GET. If
 * anything is missing or wrong, its item has no value. The caller's GET then decodes it from other
 * shards, and reports the damage. */
#ifndef SHERD_CLIENT_API_LIST_VALUES_H
#define SHERD_CLIENT_API_LIST_VALUES_H

#include <sherd/list.h>

#include "client/engine/listing.h"

/* Zero it before first use. */
struct sherd_page_values {
    uint16_t value_max; /* coded bytes of one value; 0: the page has no values */
    uint8_t *bytes;     /* each value and its attributes, in the order of the items */
    size_t size, capacity;
};

void sherd_page_values_fini(struct sherd_page_values *v);

/* Begins a page of `count` items, or with 0 one without values. */
void sherd_page_values_begin(struct sherd_page_values *v, size_t count);

/* Gives the item the value of its version, if `listed`, which is of its key, has the shards. */
void sherd_page_values_add(struct sherd_page_values *v, const struct sherd_engine *e,
                           const struct sherd_listed *listed, struct sherd_list_item *item);

/* Points the items to their values, which may have moved until now. */
void sherd_page_values_seal(const struct sherd_page_values *v, struct sherd_list_item *items,
                            size_t count);

#endif
