#include "server/monitor/health.h"

enum { DEAD_MS = 120000 };

static struct sherd_health pass(const char *reason) { return (struct sherd_health){true, reason}; }
static struct sherd_health fail(const char *reason) { return (struct sherd_health){false, reason}; }

static struct sherd_health check_live(const struct sherd_vitals *v)
{
    if (v->progress && v->progress->stuck_ms >= DEAD_MS)
        return fail("The service thread has been stuck for two minutes.");
    return pass("The server is running.");
}

static struct sherd_health check_started(const struct sherd_vitals *v)
{
    if (v->has_started) return pass("The store is open, and the node listens.");
    return fail("The node is opening its store, or waiting for the cluster's list of users.");
}

static struct sherd_health check_ready(const struct sherd_vitals *v)
{
    static const char *const reasons[] = {
        [SHERD_STANDING_NO_MAP] = "The node has no cluster map yet.",
        [SHERD_STANDING_NOT_ADMITTED] = "The keeper has not given the node its partitions yet.",
        [SHERD_STANDING_UNCONFIRMED] = "The cluster has not confirmed the node's store yet.",
        [SHERD_STANDING_REBUILDING] = "The node is being rebuilt.",
        [SHERD_STANDING_NO_QUORUM] = "The node reaches too few other nodes for a write quorum.",
        [SHERD_STANDING_SETTLING] = "The node's partitions are still catching up.",
        [SHERD_STANDING_SERVING] = "The node serves all of its partitions.",
    };
    uint32_t standing;

    if (!v->has_started) return check_started(v);
    if (!v->progress) return fail("The node is stopping, or opening its store again.");
    if (v->progress->stuck_ms >= SHERD_STUCK_MS)
        return fail("The node has served no request for seconds; its disk may hang.");
    if (v->signals->refuses) return fail("The node's store refuses changes; its log says why.");
    standing = v->progress->standing;
    return (struct sherd_health){standing == SHERD_STANDING_SERVING, reasons[standing]};
}

struct sherd_health sherd_health_check(const struct sherd_vitals *v, enum sherd_probe probe)
{
    if (probe == SHERD_PROBE_LIVE) return check_live(v);
    return probe == SHERD_PROBE_READY ? check_ready(v) : check_started(v);
}
