/* shift.h - the time for chores that can wait. Those that need the disk stop after a
 * slice (slice.h), and then rest. */
#ifndef SHERD_SERVER_STORE_LMDB_SHIFT_H
#define SHERD_SERVER_STORE_LMDB_SHIFT_H

#include <sys/resource.h>

#include "server/store/slice.h"

enum { SHERD_LMDB_REST_US = 4 * SHERD_SLICE_US };

struct sherd_lmdb_shift {
    uint64_t end_us; /* 0: its first chore is yet to come */
    uint64_t blocks; /* that this thread had read by then */
    uint64_t rested_us;
};

/* Returns how many blocks of 512 bytes this thread has read from any disk. */
static inline uint64_t sherd_lmdb_blocks_read(void)
{
    struct rusage usage = {0};

    getrusage(RUSAGE_THREAD, &usage);
    return (uint64_t)usage.ru_inblock;
}

/* In each sync. Most have no chores, and read no clock for that. */
static inline void sherd_lmdb_shift_begin(struct sherd_lmdb_shift *shift) { shift->end_us = 0; }

/* Before each chore. False: no more in this sync. */
static inline bool sherd_lmdb_shift_take(struct sherd_lmdb_shift *shift)
{
    uint64_t now_us = sherd_clock_now_us();

    if (now_us < shift->rested_us) return false;
    if (shift->end_us == 0) {
        shift->end_us = now_us + SHERD_SLICE_US;
        shift->blocks = sherd_lmdb_blocks_read();
    }
    if (now_us < shift->end_us || sherd_lmdb_blocks_read() == shift->blocks) return true;
    shift->rested_us = now_us + SHERD_LMDB_REST_US;
    return false;
}

#endif
