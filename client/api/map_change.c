#include "client/api/map_change.h"

#include "client/api/client.h"
#include "client/api/nodes.h"
#include "client/base/clock.h"

enum { ASK_AGAIN_US = 1000000 }; /* a keeper that ends forgets a change that it has not published */

static enum sherd_outcome outcome_of(const struct sherd_question *q)
{
    if (q->outcome != SHERD_DENIED) return q->outcome;
    switch (q->reason) {
    case SHERD_REASON_DENIED: return SHERD_DENIED;
    case SHERD_REASON_MISSING: return SHERD_NOT_FOUND;
    case SHERD_REASON_STRANGER: return SHERD_NO_QUORUM;
    case SHERD_REASON_SEALING: return SHERD_TIMEOUT; /* it is busy with another change */
    default: return SHERD_BAD_ARGUMENT;
    }
}

/* Offers the change to the keeper, and waits a while for a map that has it. TIMEOUT: the keeper did
 * not take it. UNCERTAIN: it did, or may have. */
static int try_change(struct sherd_client *c, const struct sherd_map_change *change,
                      enum sherd_outcome *outcome)
{
    struct sherd_engine *e = sherd_client_engine(c);
    struct sherd_question q = {
        .node = SHERD_KEEPER, .kind = change->kind, .want = SHERD_SEALED, .body = change->body};
    int rc = sherd_nodes_ask(c, &q, 1);
    uint64_t end_us = sherd_clock_now_us() + ASK_AGAIN_US;

    *outcome = outcome_of(&q);
    if (rc == 0 && *outcome == SHERD_TIMEOUT) return sherd_engine_poll(e, SHERD_POLL_MS);
    while (rc >= 0 && *outcome == SHERD_OK) {
        const struct sherd_map *map = sherd_engine_map(e);

        if (map && map->version > q.map_version && change->is_in(map, change->context)) break;
        if (sherd_clock_now_us() >= end_us) *outcome = SHERD_UNCERTAIN;
        sherd_engine_refresh(e);
        rc = sherd_engine_poll(e, SHERD_POLL_MS);
    }
    return rc;
}

int sherd_map_change_make(struct sherd_client *c, const struct sherd_map_change *change,
                          enum sherd_outcome *outcome)
{
    uint64_t end_us = sherd_clock_now_us() + sherd_client_timeout_ms(c) * UINT64_C(1000);
    bool may_be_taken = false;
    int rc;

    do {
        rc = try_change(c, change, outcome);
        if (may_be_taken && *outcome != SHERD_OK) *outcome = SHERD_UNCERTAIN;
        may_be_taken = *outcome == SHERD_UNCERTAIN;
    } while (rc >= 0 && (may_be_taken || *outcome == SHERD_TIMEOUT) &&
             sherd_clock_now_us() < end_us);
    if (rc >= 0 && *outcome == SHERD_OK) rc = sherd_nodes_await_map(c, end_us);
    return rc < 0 ? rc : 0;
}
