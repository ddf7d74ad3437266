/* meta_extension.h - the encoding of the members of struct sherd_meta that most values lack.
 *
 * The wire format and both stores mark an entry that has an extension with one spare bit, so a
 * value without one costs no byte for it. The extension is the size of the attributes (`u16`) and,
 * for a LARGE value, the uploader (`u64`). */
#ifndef SHERD_COORD_BASE_META_EXTENSION_H
#define SHERD_COORD_BASE_META_EXTENSION_H

#include "coord/base/bytes.h"
#include "coord/base/record.h"

enum { SHERD_META_EXTENSION_BYTES_MAX = sizeof(uint16_t) + sizeof(uint64_t) };

static inline bool sherd_meta_is_extended(const struct sherd_meta *m)
{
    return m->attributes_size != 0 || m->uploader != 0;
}

/* The size of the extension of a value with these flags, if it has one. */
static inline size_t sherd_meta_extension_size_for(uint8_t flags)
{
    return (flags & SHERD_META_LARGE) ? SHERD_META_EXTENSION_BYTES_MAX : sizeof(uint16_t);
}

static inline size_t sherd_meta_extension_size(const struct sherd_meta *m)
{
    return sherd_meta_is_extended(m) ? sherd_meta_extension_size_for(m->flags) : 0;
}

/* Writes the extension, if there is one, and returns its end. */
static inline uint8_t *sherd_meta_put_extension(uint8_t *at, const struct sherd_meta *m)
{
    if (!sherd_meta_is_extended(m)) return at;
    at = sherd_bytes_put_u16(at, m->attributes_size);
    return (m->flags & SHERD_META_LARGE) ? sherd_bytes_put_u64(at, m->uploader) : at;
}

/* Sets both members, to zero unless `is_extended`. The flags must be set already. */
static inline void sherd_meta_take_extension(struct sherd_bytes_reader *in, bool is_extended,
                                             struct sherd_meta *m)
{
    m->attributes_size = 0;
    m->uploader = 0;
    if (!is_extended) return;
    m->attributes_size = sherd_bytes_take_u16(in);
    if (m->flags & SHERD_META_LARGE) m->uploader = sherd_bytes_take_u64(in);
    sherd_bytes_require(in, sherd_meta_is_extended(m) &&
                                m->attributes_size <= SHERD_ATTRIBUTES_BYTES_MAX);
}

#endif
