#include "client/gateway/core/item.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

void gateway_item_delete(struct gateway_item *item)
{
    bool was_set = item->was_set;

    gateway_item_set(item, (struct sherd_bytes){0}, (struct sherd_bytes){0}, 0, 0);
    item->exists = false;
    item->was_set = was_set;
}

void gateway_item_expire(struct gateway_item *item, uint64_t expires_ms, uint64_t now_ms)
{
    item->expires_ms = expires_ms;
    item->changes++;
    if (expires_ms == 0 || expires_ms > now_ms) return;
    item->exists = item->is_large = false;
    item->value = item->attributes = (struct sherd_bytes){0};
    item->size = item->expires_ms = 0;
}

void gateway_item_set(struct gateway_item *item, struct sherd_bytes value,
                      struct sherd_bytes attributes, uint64_t expires_ms, uint64_t now_ms)
{
    item->exists = item->has_new_value = item->was_set = true;
    item->is_large = item->is_lost = false;
    item->value = value;
    item->attributes = attributes;
    item->size = value.size;
    gateway_item_expire(item, expires_ms, now_ms);
}

bool gateway_item_set_copy(struct gateway_item *item, struct sherd_bytes value,
                           struct sherd_bytes attributes, uint64_t expires_ms, uint64_t now_ms)
{
    char *copy = malloc(value.size + attributes.size + 1);

    if (!copy) return false;
    if (value.size != 0) memcpy(copy, value.data, value.size);
    if (attributes.size != 0) memcpy(copy + value.size, attributes.data, attributes.size);
    free(item->owned);
    item->owned = copy;
    gateway_item_set(item, (struct sherd_bytes){copy, value.size},
                     (struct sherd_bytes){copy + value.size, attributes.size}, expires_ms, now_ms);
    return true;
}

void gateway_item_fini(struct gateway_item *item)
{
    free(item->owned);
    *item = (struct gateway_item){0};
}

uint64_t gateway_version_token(struct sherd_version version)
{
    const uint64_t words[] = {version.clock, version.client, version.epoch};
    uint64_t token = XXH3_64bits(words, sizeof(words)) >> 1; /* some clients keep it signed */

    return token != 0 ? token : 1;
}
