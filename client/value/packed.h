/* packed.h - values that are kept smaller than they are, by LZ4 (BSD licence).
 *
 * What is cut into shards is then the size of an LZ4 block (`u32`), and the block. The entry says
 * PACKED; its size and its checksum are those of the value all the same. */
#ifndef SHERD_CLIENT_VALUE_PACKED_H
#define SHERD_CLIENT_VALUE_PACKED_H

#include "coord/base/record.h"

/* 1: *out is malloc'ed, the caller's, and at least an eighth smaller; 0: it is not worth it, or
 * there is no memory. */
int sherd_pack(struct sherd_bytes value, uint8_t **out, size_t *size);

/* Makes the value of `meta` out of what was cut; more bytes may follow it, and are taken off
 * *size. `value` has room for sherd_meta_coded_size() bytes. 0, or -EBADMSG: that is not what it
 * is. */
int sherd_unpack(const void *packed, size_t *size, const struct sherd_meta *meta, void *value);

#endif
