/* upload_stamp.h - the rule by which the background scan and the collector of leftover chunks both
 * recognise an upload that began while the clocks were ahead. */
#ifndef SHERD_SERVER_COMMON_UPLOAD_STAMP_H
#define SHERD_SERVER_COMMON_UPLOAD_STAMP_H

#include <sherd/sherd.h>

#include "coord/base/ballot.h"
#include "coord/operation/large/chunk.h"

/* True if no upload that began by now can have this stamp: the clocks were set back since. */
static inline bool sherd_upload_stamp_is_of_future(uint64_t stamp, uint64_t wall_ms)
{
    return sherd_clock_is_ahead(sherd_stamp_clock(stamp),
                                wall_ms + SHERD_WITHIN_MS_MAX + SHERD_CLOCK_AHEAD_MAX_MS);
}

#endif
