/* counters.h - what a node has done as an agent, since it was started. Any thread. */
#ifndef SHERD_SERVER_ORIGIN_COUNTERS_H
#define SHERD_SERVER_ORIGIN_COUNTERS_H

#include <stdatomic.h>
#include <stdint.h>

#define SHERD_ORIGIN_COUNTER_MAP(X)                                            \
    X(fetches)  /* reads of an origin */                                       \
    X(absent)   /* ... that found nothing */                                   \
    X(joined)   /* misses that have shared the fetch of another */             \
    X(writes)   /* puts and deletes that an origin has taken */                \
    X(flushed)  /* ... from the journal */                                     \
    X(failures) /* calls of an origin that have failed */                      \
    /* The rest are no totals, but count the keys whose agent this node is. */ \
    X(unwritten) /* about to be flushed */                                     \
    X(failing)   /* ... and the last attempt has failed */                     \
    X(refused)   /* the origin does not take the write */                      \
    X(lost)      /* the journal entry is lost */

struct sherd_origin_counters {
#define X(name) _Atomic uint64_t name;
    SHERD_ORIGIN_COUNTER_MAP(X)
#undef X
};

#endif
