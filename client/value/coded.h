/* coded.h - the bytes that are cut into shards: a value, followed by its attributes.
 *
 * They are coded, checksummed and compressed as one, so whatever keeps a value keeps its
 * attributes. sherd_meta_coded_size() describes the form for a large value. */
#ifndef SHERD_CLIENT_VALUE_CODED_H
#define SHERD_CLIENT_VALUE_CODED_H

#include "client/value/compute.h"

/* Describes a new value in *meta, and sets *coded to its bytes. They are the value's `head` where
 * that is all and `may_borrow`. Otherwise they are in *made, which the caller frees. Returns 0 or
 * -ENOMEM; *meta lacks only its checksum then. */
int sherd_coded_make(const struct sherd_new_value *value, bool may_borrow, struct sherd_meta *meta,
                     struct sherd_bytes *coded, uint8_t **made);

/* Whether the coded bytes have the checksum that they should. */
bool sherd_coded_is_intact(const struct sherd_meta *meta, const void *coded);

/* The part of the coded bytes that is the value. It is empty for a large one. */
struct sherd_bytes sherd_coded_value(const struct sherd_meta *meta, const void *coded);
struct sherd_bytes sherd_coded_attributes(const struct sherd_meta *meta, const void *coded);

#endif
