/* sampler.h - makes a sample of two readings.
 *
 * A node is as busy as the highest of three shares:
 *   - of the time, that its service spent in turns, which includes waiting for the disk;
 *   - of the time, that the service's thread ran or waited for a processor;
 *   - of the demand of that thread and of ZeroMQ's, which a message wakes first, that they spent
 *     waiting, times the use of their processors.
 * The third does not fall when clients turn away, so a node that other programs starve stays busy
 * for as long as they run. */
#ifndef SHERD_SERVER_CONTEXT_SAMPLER_H
#define SHERD_SERVER_CONTEXT_SAMPLER_H

#include "server/context/host.h"
#include "server/context/sample.h"

/* What the service says of itself. */
struct sherd_service_reading {
    uint64_t now_us, wall_ms;
    uint64_t turns_us, requests; /* so far */
    uint8_t full_percent;
};

struct sherd_reading {
    struct sherd_service_reading service;
    struct sherd_host_reading host;
};

/* A counter that went back, as when a network interface is removed, gives a rate of 0. */
struct sherd_sample sherd_sampler_compare(const struct sherd_reading *before,
                                          const struct sherd_reading *after);

#endif
