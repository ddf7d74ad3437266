/* space.h - how much each namespace takes, summed from the counters in the nodes' statistics.
 *
 * The sums are exact if a voter answers for every slot of the namespace. Otherwise `keys` and
 * `stored_bytes` are extrapolated from the voters that answer. Keys are spread evenly over the
 * partitions and every slot of a partition has a shard of each, so that estimate is close. */
#ifndef SHERD_CLIENT_REPORT_SPACE_H
#define SHERD_CLIENT_REPORT_SPACE_H

#include "client/report/health.h"

struct report_space {
    struct sherd_ns ns;
    uint64_t keys;
    uint64_t stored_bytes; /* of the values, after compression: what a quota limits */
    uint64_t held_bytes;   /* of all shards on the nodes that answer */
    bool is_exact;
    bool is_known; /* false if no voter answers; keys and stored_bytes are 0 then */
};

/* Fills in the namespaces that the nodes show to this user. Returns how many there are. */
size_t report_space_sum(const struct report_health *h, struct report_space out[SHERD_NS_MAX]);

/* About how many bytes so many slots of the namespace hold; 0 if `spaces` does not have it. */
uint64_t report_space_of_slots(const struct report_space *spaces, size_t count, const char *name,
                               uint64_t slots);

/* How much of its quota the namespace uses; 0 if it has none. */
uint64_t report_space_quota_percent(const struct report_space *space);

/* Whether it is a store that refuses writes because of its quota, or soon will. */
bool report_space_is_at_quota(const struct report_space *space);

#endif
