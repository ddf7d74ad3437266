/* rig.h - the modules of a service, connected as in a server, but without a thread or a socket.
 * Tests set the time themselves, and call the modules one by one. */
#ifndef SHERD_TESTS_UNIT_SERVER_SERVICE_RIG_H
#define SHERD_TESTS_UNIT_SERVER_SERVICE_RIG_H

#include "server/node/local_node.h"
#include "server/service/requests.h"
#include "server/upkeep/scan.h"

struct rig {
    struct sherd_local_node node;
    struct sherd_budget budget;
    struct sherd_activity activity;
    struct sherd_caches caches;
    struct sherd_eviction eviction;
    struct sherd_load load;
    struct sherd_scan scan;
    struct sherd_scrub scrub;
    struct sherd_changes changes;
    struct sherd_backups backups;
    struct sherd_large_values large;
    struct sherd_meter meter;
    struct sherd_replies replies;
    struct sherd_listing listing;
    struct sherd_node_stats stats;
    struct sherd_contention contention;
    struct sherd_key_requests keys;
    struct sherd_requests requests;
};

/* It has no store yet, and its queues take nothing. NULL: no memory. */
struct rig *rig_new(const struct sherd_conf *conf, uint64_t incarnation,
                    struct sherd_signals *signals);
void rig_free(struct rig *s);

#endif
