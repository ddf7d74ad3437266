/* target.h - the target's side of a planned move: says what it has, and stores the holder's pages.
 *
 * The records answer nobody until the slot is handed over, so nothing is queued for them before
 * (adoption.h). Storing a page twice does no harm. */
#ifndef SHERD_SERVER_SERVICE_MIRROR_TARGET_H
#define SHERD_SERVER_SERVICE_MIRROR_TARGET_H

#include "coord/wire/mirror.h"
#include "server/cache/capacity.h"
#include "server/node/records.h"

/* Lists the hashes from `from` on, as many as fit. 0, or negative errno. */
int sherd_mirror_target_summarize(struct sherd_records *records, uint16_t partition, uint64_t from,
                                  struct sherd_mirror_summary *out);

/* Makes the store equal to a page. 0; -EBADMSG: it is malformed, or a shard does not fit its CRC;
 * -EAGAIN: space is being made; -ENOSPC: there is none; or another negative errno. After an error,
 * the records of each hash are either those of the page or as they were. */
int sherd_mirror_target_store(struct sherd_records *records, struct sherd_capacity *capacity,
                              uint16_t partition, struct sherd_bytes body);

#endif
