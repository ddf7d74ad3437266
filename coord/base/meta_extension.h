/* meta_extension.h - the encoding of the members of struct sherd_meta that most values lack.
 *
 * The wire format and both stores mark an entry that has an extension with one spare bit, so a
 * value without one costs no byte for it. The extension is the size of the attributes (`u16`) and,
 * for a LARGE value, the uploader (`u64`). If the highest bit of that size is set, fields follow.
 *
 * The fields are their size in bytes (`u8`), and then for each a tag (`u8`), a size (`u8`) and that
 * many bytes. Tags ascend, and a reader skips those that it does not know. */
#ifndef SHERD_COORD_BASE_META_EXTENSION_H
#define SHERD_COORD_BASE_META_EXTENSION_H

#include "coord/base/bytes.h"
#include "coord/base/record.h"

/* The numbers are stored: append only. A field is left out if it is zero. */
enum sherd_meta_field {
    SHERD_FIELD_FLAGS = 1, /* `u8`: the flags from 256 on */
    SHERD_FIELD_K,         /* `u8` */
    SHERD_FIELD_LEFT_OUT,  /* `u32` */
    SHERD_FIELD_GIBS,      /* `u16` */
};

enum {
    SHERD_META_HAS_FIELDS = 0x8000,
    SHERD_META_FIELDS_BYTES_MAX = 1 + 3 + 3 + 6 + 4, /* of those that this release writes */
    SHERD_META_EXTENSION_BYTES_MAX =
        sizeof(uint16_t) + sizeof(uint64_t) + SHERD_META_FIELDS_BYTES_MAX,
};

static inline bool sherd_meta_has_fields(const struct sherd_meta *m)
{
    return (m->flags >> 8 | m->k | m->left_out | m->gibs) != 0;
}

static inline size_t sherd_meta_fields_size(const struct sherd_meta *m)
{
    if (!sherd_meta_has_fields(m)) return 0;
    return 1U + (m->flags >> 8 != 0 ? 3U : 0) + (m->k != 0 ? 3U : 0) + (m->left_out != 0 ? 6U : 0) +
           (m->gibs != 0 ? 4U : 0);
}

/* Writes the fields, of which there must be some, and returns their end. */
uint8_t *sherd_meta_put_fields(uint8_t *at, const struct sherd_meta *m);

/* Adds them to a meta that has none. Returns false if it has skipped one. */
bool sherd_meta_take_fields(struct sherd_bytes_reader *in, struct sherd_meta *m);

static inline bool sherd_meta_is_extended(const struct sherd_meta *m)
{
    return m->attributes_size != 0 || m->uploader != 0 || sherd_meta_has_fields(m);
}

/* The size of an extension without its fields, for a value with these flags. */
static inline size_t sherd_meta_extension_head(unsigned flags)
{
    return sizeof(uint16_t) + (flags & SHERD_META_LARGE ? sizeof(uint64_t) : 0);
}

static inline size_t sherd_meta_extension_size(const struct sherd_meta *m)
{
    if (!sherd_meta_is_extended(m)) return 0;
    return sherd_meta_extension_head(m->flags) + sherd_meta_fields_size(m);
}

/* The size of an extension that this process has written at `at`. */
static inline size_t sherd_meta_extension_size_at(const uint8_t *at, unsigned flags)
{
    size_t head = sherd_meta_extension_head(flags);

    return at[1] & SHERD_META_HAS_FIELDS >> 8 ? head + 1 + at[head] : head;
}

/* Writes the extension, if there is one, and returns its end. */
static inline uint8_t *sherd_meta_put_extension(uint8_t *at, const struct sherd_meta *m)
{
    bool has_fields = sherd_meta_has_fields(m);

    if (!sherd_meta_is_extended(m)) return at;
    at = sherd_bytes_put_u16(at, m->attributes_size | (has_fields ? SHERD_META_HAS_FIELDS : 0));
    if (m->flags & SHERD_META_LARGE) at = sherd_bytes_put_u64(at, m->uploader);
    return has_fields ? sherd_meta_put_fields(at, m) : at;
}

/* Sets the members of the extension, to zero unless `is_extended`. The lowest eight flags must be
 * set already. Returns false if it has skipped a field. */
static inline bool sherd_meta_take_extension(struct sherd_bytes_reader *in, bool is_extended,
                                             struct sherd_meta *m)
{
    m->attributes_size = m->gibs = 0;
    m->uploader = m->left_out = m->k = 0;
    if (!is_extended) return true;

    uint16_t size = sherd_bytes_take_u16(in);

    m->attributes_size = size & (SHERD_META_HAS_FIELDS - 1);
    if (m->flags & SHERD_META_LARGE) m->uploader = sherd_bytes_take_u64(in);
    sherd_bytes_require(in, (size != 0 || m->uploader != 0) &&
                                m->attributes_size <= SHERD_ATTRIBUTES_BYTES_MAX);
    return (size & SHERD_META_HAS_FIELDS) == 0 || sherd_meta_take_fields(in, m);
}

#endif
