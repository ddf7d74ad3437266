/* range_digest.h - sums up a range of a partition's keys in a few bytes, which anti-entropy
 * compares with those of the other voters, or the whole partition for a catch-up. */
#ifndef SHERD_SERVER_SERVICE_RANGE_DIGEST_H
#define SHERD_SERVER_SERVICE_RANGE_DIGEST_H

#include "server/common/digest.h"
#include "server/node/records.h"
#include "server/store/slice.h"

/* Answers a LIST DIGEST within `slice`, and returns the size of the body in `out`. That is 0 if the
 * records cannot be read: an empty body says nothing. */
size_t sherd_range_digest(struct sherd_records *records, const struct sherd_request *r,
                          uint64_t wall_ms, struct sherd_slice slice,
                          uint8_t out[SHERD_DIGEST_BYTES]);

#endif
