/* refusals.h - tells the operator why the reports of a node are refused.
 *
 * It words the reason, logs it at most every ten seconds, and keeps it for the statistics. It
 * decides nothing. */
#ifndef SHERD_SERVER_KEEPER_REFUSALS_H
#define SHERD_SERVER_KEEPER_REFUSALS_H

#include "coord/membership/newcomer.h"
#include "server/keeper/authority.h"

enum { SHERD_KEEPER_REFUSAL_SIZE = 224 + SHERD_ENDPOINT_BYTES_MAX }; /* a text may name one */

struct sherd_keeper_refusal {
    bool has_old_store;  /* a report told of a rollback, and none has been admitted since */
    bool was_elsewhere;  /* a report came from another endpoint, and that was logged */
    uint64_t warned_ms;  /* the time of the last log line, or 0 */
    uint64_t refused_ms; /* the time of the last refusal that needs the operator, or 0 */
    char text[SHERD_KEEPER_REFUSAL_SIZE]; /* its reason, worded to follow "node N" */
};

/* Ready for use once `authority` is set and the rest is zero. */
struct sherd_keeper_refusals {
    const struct sherd_keeper_authority *authority;
    struct sherd_keeper_refusal of[SHERD_NODES_MAX];
};

/* Records that a report was refused with this verdict. */
void sherd_keeper_refusals_add(struct sherd_keeper_refusals *f, const struct sherd_report *r,
                               enum sherd_newcomer verdict);

/* Records whether the node's last report came from a store that was rolled back. */
void sherd_keeper_refusals_set_rollback(struct sherd_keeper_refusals *f, uint16_t node,
                                        bool is_rollback);

/* Warns once that the store generation in a report was ignored, because its sender is not at the
 * node's endpoint. */
void sherd_keeper_refusals_warn_elsewhere(struct sherd_keeper_refusals *f,
                                          const struct sherd_report *r);

/* Returns why a server that reports as this node is being refused, or NULL if none is. */
const char *sherd_keeper_refusals_reason(const struct sherd_keeper_refusals *f, uint16_t id);

#endif
