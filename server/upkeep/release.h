/* release.h - decides when free pages of the heap go back to the kernel, however far the process is
 * from its limit.
 *
 * malloc gives back only the end of its heap. malloc_trim() finds the rest, but it visits every
 * free piece, and each page that is used again costs a fault. So it is due only if the store has
 * been smaller for a whole second, or if traffic has ended and left memory behind. Steady
 * overwrites do neither. This module only decides, and makes no system call. */
#ifndef SHERD_SERVER_UPKEEP_RELEASE_H
#define SHERD_SERVER_UPKEEP_RELEASE_H

#include <stdint.h>

/* Zero it before first use. */
struct sherd_release {
    uint64_t period_end_ms;
    uint64_t traffic;     /* when this period began */
    uint64_t period_peak; /* the most that the store held in this period */
    uint64_t peak;        /* ... and since the last release */
    uint64_t least_other; /* the least that was resident beside the store since then */
};

struct sherd_release_sample {
    uint64_t now_ms;
    uint64_t held;     /* bytes that the memory store has from malloc */
    uint64_t resident; /* bytes of the process */
    uint64_t traffic;  /* bytes in and out since the start */
};

/* Call it several times a second. If it returns true, trim the heap and call the next function. */
bool sherd_release_is_due(struct sherd_release *r, struct sherd_release_sample sample);

/* `after` is taken when the heap has been trimmed, which took `took_ms`. */
void sherd_release_note_done(struct sherd_release *r, struct sherd_release_sample after,
                             uint64_t took_ms);

#endif
