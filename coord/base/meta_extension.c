#include "coord/base/meta_extension.h"

static uint8_t *put_head(uint8_t *at, enum sherd_meta_field tag, uint8_t size)
{
    return sherd_bytes_put_u8(sherd_bytes_put_u8(at, (uint8_t)tag), size);
}

uint8_t *sherd_meta_put_fields(uint8_t *at, const struct sherd_meta *m)
{
    uint8_t flags = (uint8_t)(m->flags >> 8);

    at = sherd_bytes_put_u8(at, (uint8_t)(sherd_meta_fields_size(m) - 1));
    if (flags != 0) at = sherd_bytes_put_u8(put_head(at, SHERD_FIELD_FLAGS, 1), flags);
    if (m->k != 0) at = sherd_bytes_put_u8(put_head(at, SHERD_FIELD_K, 1), m->k);
    if (m->left_out != 0)
        at = sherd_bytes_put_u32(put_head(at, SHERD_FIELD_LEFT_OUT, 4), m->left_out);
    if (m->gibs != 0) at = sherd_bytes_put_u16(put_head(at, SHERD_FIELD_GIBS, 2), m->gibs);
    return at;
}

/* Returns the field's value, which is 0 only if it is malformed. */
static uint32_t take_known(struct sherd_bytes_reader *in, uint8_t tag, struct sherd_meta *m)
{
    if (tag == SHERD_FIELD_LEFT_OUT) return m->left_out = sherd_bytes_take_u32(in);
    if (tag == SHERD_FIELD_GIBS) return m->gibs = sherd_bytes_take_u16(in);

    uint8_t value = sherd_bytes_take_u8(in);

    if (tag == SHERD_FIELD_FLAGS) m->flags |= (uint16_t)(value << 8);
    if (tag == SHERD_FIELD_K && value < SHERD_SLOTS_MAX) m->k = value;
    return tag == SHERD_FIELD_K ? m->k : value;
}

bool sherd_meta_take_fields(struct sherd_bytes_reader *in, struct sherd_meta *m)
{
    struct sherd_bytes all = sherd_bytes_take(in, sherd_bytes_take_u8(in));
    uint8_t last = 0;

    sherd_bytes_require(in, all.size != 0);
    if (in->broken) return true;
    for (struct sherd_bytes_reader fields = sherd_bytes_read(all);
         !in->broken && sherd_bytes_left(&fields) != 0;) {
        uint8_t tag = sherd_bytes_take_u8(&fields), size = sherd_bytes_take_u8(&fields);
        size_t left = sherd_bytes_left(&fields);

        if (tag > SHERD_FIELD_GIBS)
            sherd_bytes_take(&fields, size);
        else
            sherd_bytes_require(in, take_known(&fields, tag, m) != 0);
        sherd_bytes_require(in, !fields.broken && tag > last &&
                                    left - sherd_bytes_left(&fields) == size);
        last = tag;
    }
    return last <= SHERD_FIELD_GIBS;
}
