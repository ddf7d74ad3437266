#include "client/api/control/judged_change.h"

#include <bsd/string.h>
#include <stdlib.h>

#include "client/api/client.h"
#include "client/api/nodes.h"
#include "client/base/clock.h"
#include "coord/wire/message.h"

enum {
    ASK_AGAIN_US = 1500000, /* a keeper that ends forgets a change that it has not published */
    PAUSE_US = 100000,      /* after it has said "not now" */
};

static enum sherd_outcome outcome_of(const struct sherd_question *q)
{
    if (q->outcome == SHERD_DENIED && q->reason != SHERD_REASON_DENIED) return SHERD_UNSUPPORTED;
    if (q->outcome != SHERD_OK) return q->outcome;
    switch (q->reason) {
    case SHERD_REASON_NONE: return SHERD_OK;
    case SHERD_REASON_BAD: return SHERD_BAD_ARGUMENT;
    case SHERD_REASON_MISSING: return SHERD_NOT_FOUND;
    default: return SHERD_CONFLICT;
    }
}

/* Makes *outcome UNCERTAIN if no map after `version` shows the change soon. */
static int await_change(struct sherd_client *c, const struct sherd_map_change *change,
                        uint64_t version, enum sherd_outcome *outcome)
{
    uint64_t end_us = sherd_clock_now_us() + ASK_AGAIN_US;
    int rc = 0;

    while (rc >= 0 && *outcome == SHERD_OK) {
        const struct sherd_map *map = sherd_engine_map(sherd_client_engine(c));

        if (map && map->version > version && change->is_in(map, change->context)) break;
        if (sherd_clock_now_us() >= end_us) *outcome = SHERD_UNCERTAIN;
        sherd_engine_refresh(sherd_client_engine(c));
        rc = sherd_engine_poll(sherd_client_engine(c), SHERD_POLL_MS);
    }
    return rc;
}

/* Returns 1 if it is worth another try, or else 0 or a negative errno. */
static int try_change(struct sherd_client *c, const struct sherd_map_change *change,
                      uint64_t pause_us, struct sherd_member_result *out)
{
    struct sherd_question q = {.node = SHERD_KEEPER, .kind = change->kind, .want = SHERD_RESULT};

    q.body = change->body;
    q.again_us = sherd_clock_now_us() + pause_us;

    int rc = sherd_nodes_ask(c, &q, 1);
    out->outcome = outcome_of(&q);
    strlcpy(out->why, q.text ? q.text : "", sizeof(out->why));
    free(q.text);
    if (rc >= 0) rc = await_change(c, change, q.map_version, &out->outcome);
    if (rc < 0) return rc;
    return out->outcome == SHERD_UNCERTAIN || q.reason == SHERD_REASON_SEALING;
}

int sherd_judged_change_make(struct sherd_client *c, const struct sherd_map_change *change,
                             struct sherd_member_result *out)
{
    uint64_t end_us = sherd_clock_now_us() + sherd_client_timeout_ms(c) * UINT64_C(1000);
    bool may_be_made = false;
    int rc = 1;

    for (uint64_t pause_us = 0; rc == 1; pause_us = PAUSE_US) {
        rc = try_change(c, change, pause_us, out);
        if (may_be_made && out->outcome == SHERD_NO_QUORUM) out->outcome = SHERD_UNCERTAIN;
        /* An earlier try to remove it has succeeded. */
        if (may_be_made && out->outcome == SHERD_NOT_FOUND && rc == 0) {
            const struct sherd_map *map = sherd_engine_map(sherd_client_engine(c));

            if (map && change->is_in(map, change->context)) out->outcome = SHERD_OK;
        }
        may_be_made |= out->outcome == SHERD_UNCERTAIN;
        if (rc == 1 && sherd_clock_now_us() >= end_us) rc = 0;
    }
    if (rc < 0 || out->outcome != SHERD_OK) return rc;
    rc = sherd_nodes_await_map(c, end_us);
    return rc < 0 ? rc : 0;
}
