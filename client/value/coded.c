#include "client/value/coded.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <stdlib.h>

#include "coord/base/bytes.h"

static_assert(SHERD_ATTRIBUTES_MAX == SHERD_ATTRIBUTES_BYTES_MAX, "nodes take what clients do");

static bool is_large(const struct sherd_meta *meta)
{
    return (meta->flags & SHERD_META_LARGE) != 0;
}

static struct sherd_meta meta_of(const struct sherd_new_value *value)
{
    struct sherd_meta meta = {
        .expires_ms = value->expires_ms,
        .attributes_size = (uint16_t)value->attributes.size,
    };

    if (value->tombstone)
        return (struct sherd_meta){.expires_ms = value->kept_until_ms,
                                   .flags = SHERD_META_TOMBSTONE};
    sherd_meta_set_value_size(&meta, sherd_new_value_size(value));
    if (value->chunks.stamp != 0) {
        meta.flags = SHERD_META_LARGE;
        meta.checksum = value->chunks.stamp;
        meta.uploader = value->chunks.uploader;
    }
    return meta;
}

int sherd_coded_make(const struct sherd_new_value *value, bool may_borrow, struct sherd_meta *meta,
                     struct sherd_bytes *coded, uint8_t **made)
{
    *meta = meta_of(value);
    *coded = (struct sherd_bytes){value->head.data, sherd_meta_coded_size(meta)};
    *made = NULL;
    if (sherd_meta_is_bare(meta)) return 0;
    if (!may_borrow || coded->size != value->head.size) {
        coded->data = *made = malloc(coded->size ? coded->size : 1);
        if (!*made) return -ENOMEM;

        uint8_t *at = sherd_bytes_put(*made, value->head);
        at = sherd_bytes_put(at, value->tail);
        at = sherd_bytes_put(at, value->attributes);
        if (is_large(meta)) sherd_bytes_put_u64(at, sherd_checksum(*made, meta->attributes_size));
    }
    if (!is_large(meta)) meta->checksum = sherd_checksum(coded->data, coded->size);
    return 0;
}

bool sherd_coded_is_intact(const struct sherd_meta *meta, const void *coded)
{
    size_t size = sherd_meta_coded_size(meta);

    if (!is_large(meta)) return sherd_checksum(coded, size) == meta->checksum;

    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){coded, size});
    struct sherd_bytes attributes = sherd_bytes_take(&in, meta->attributes_size);
    return sherd_checksum(attributes.data, attributes.size) == sherd_bytes_take_u64(&in);
}

struct sherd_bytes sherd_coded_value(const struct sherd_meta *meta, const void *coded)
{
    return (struct sherd_bytes){coded, is_large(meta) ? 0 : meta->size};
}

struct sherd_bytes sherd_coded_attributes(const struct sherd_meta *meta, const void *coded)
{
    if (meta->attributes_size == 0) return (struct sherd_bytes){NULL, 0};
    return (struct sherd_bytes){(const uint8_t *)coded + sherd_coded_value(meta, coded).size,
                                meta->attributes_size};
}
