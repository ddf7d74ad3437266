/* ordered.h - answers LIST_ORDERED (coord/wire/ordered.h) from the ordered index and the records.
 *
 * Its pages share the buffer, and the time of a turn, with those of listing.h. */
#ifndef SHERD_SERVER_SERVICE_ORDERED_ORDERED_H
#define SHERD_SERVER_SERVICE_ORDERED_ORDERED_H

#include "server/service/listing.h"

/* Returns SHERD_REASON_NONE and the body of the RESULT, which lies in `l`; STRANGER, for a STALE;
 * or BAD, DENIED or FULL, for a NACK. */
enum sherd_reason sherd_ordered_answer(struct sherd_listing *l, const struct sherd_request *r,
                                       const struct sherd_rights *rights, struct sherd_bytes *out);

#endif
