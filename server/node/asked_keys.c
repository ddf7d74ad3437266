#include "server/node/asked_keys.h"

#include <string.h>

#include "coord/wire/wire.h"

static bool is_listed(const struct sherd_asked_keys *asked, struct sherd_bytes key)
{
    for (size_t i = 0; i < asked->count; i++)
        if (asked->keys[i].size == key.size && memcmp(asked->keys[i].data, key.data, key.size) == 0)
            return true;
    return false;
}

/* Returns the number of entries in *out, which is 0 for an empty record and otherwise 1. */
static uint8_t copy_largest(const struct sherd_record *record, struct sherd_entry *out)
{
    if (record->count == 0) return 0;
    *out = record->entries[0];
    for (const struct sherd_entry *e = record->entries; e < record->entries + record->count; e++)
        if (sherd_meta_coded_size(&e->meta) > sherd_meta_coded_size(&out->meta)) *out = *e;
    out->shard = (struct sherd_bytes){NULL, 0};
    return 1;
}

void sherd_asked_keys_add(struct sherd_asked_keys *asked, struct sherd_bytes key,
                          const struct sherd_record *record)
{
    struct sherd_writer_buffer page = {
        .data = asked->page, .size = asked->size, .capacity = sizeof(asked->page)};
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    uint8_t count = copy_largest(record, entries);

    if (asked->count == SHERD_ASKED_KEYS_MAX || is_listed(asked, key)) return;
    if (sherd_wire_put_item(&page, key, entries, count) < 0) return;
    /* Reading the item back finds the copy of the key, and moves `size` past the item. */
    if (sherd_wire_next_item((struct sherd_bytes){page.data, page.size}, &asked->size,
                             &asked->keys[asked->count], entries, &count) == 0)
        asked->count++;
}

struct sherd_bytes sherd_asked_keys_take(struct sherd_asked_keys *asked)
{
    struct sherd_bytes body = {asked->page, asked->size};

    asked->count = asked->size = 0;
    return body;
}
