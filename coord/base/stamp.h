/* stamp.h - the stamp of an upload (PROTOCOL 8): a clock value, and the form of its chunks. */
#ifndef SHERD_COORD_BASE_STAMP_H
#define SHERD_COORD_BASE_STAMP_H

#include <stdint.h>

/* The chunks have checked blocks (sherd/blob.h). Only earlier releases wrote others, which are
 * plain and have SHERD_VALUE_BYTES_MAX. */
#define SHERD_STAMP_CHECKED (UINT64_C(1) << 63)

static inline bool sherd_stamp_is_plain(uint64_t stamp)
{
    return (stamp & SHERD_STAMP_CHECKED) == 0;
}

static inline uint64_t sherd_stamp_clock(uint64_t stamp) { return stamp & ~SHERD_STAMP_CHECKED; }

#endif
