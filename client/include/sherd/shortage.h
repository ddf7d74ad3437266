/* shortage.h - which limit a write has met that ended with FULL. */
#ifndef SHERD_SHORTAGE_H
#define SHERD_SHORTAGE_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum sherd_shortage {
    SHERD_SHORTAGE_UNKNOWN, /* no node has said, as when etcd or the journal of an origin is full */
    SHERD_SHORTAGE_QUOTA,
    SHERD_SHORTAGE_DISK,
    SHERD_SHORTAGE_MEMORY,
};

/* The limit for which nodes have refused this client's latest writes to a namespace (0: the
 * client's). Ask right after the FULL. If the quota and a store were both full, it is the quota.
 * It never waits. */
SHERD_API enum sherd_shortage sherd_shortage_of(struct sherd_client *c, uint32_t ns);

/* A static sentence, in place of sherd_outcome_text(SHERD_FULL). */
SHERD_API const char *sherd_shortage_text(enum sherd_shortage shortage);

#ifdef __cplusplus
}
#endif

#endif
