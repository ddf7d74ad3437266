/* exchange.h - one RAFT or ORIGIN request on its way, through as many nodes as it takes (relay.h).
 */
#ifndef SHERD_CLIENT_ENGINE_RAFT_EXCHANGE_H
#define SHERD_CLIENT_ENGINE_RAFT_EXCHANGE_H

#include "client/engine/alarms.h"
#include "coord/wire/origin.h"
#include "coord/wire/raft.h"

typedef void sherd_origin_done(void *context, const struct sherd_origin_result *result);

/* The caller zeroes it once, sets the first group of members, and keeps them and the bytes that
 * they borrow until `done`. */
struct sherd_exchange {
    struct sherd_bytes key;            /* as the nodes know it */
    struct sherd_raft_request request; /* without its timeout */
    uint64_t deadline_us;
    /* Called once, from a later turn. The result lives until it returns. Beside the outcomes of a
     * node, there are TIMEOUT, DENIED, INCOMPATIBLE and NO_MEMORY, after which nothing changed. */
    void (*done)(void *context, const struct sherd_raft_result *result);
    /* If not NULL, these take the places of `request` and `done`. */
    struct sherd_origin_request *origin;
    sherd_origin_done *origin_done;
    void *context;

    struct sherd_relay *relay; /* NULL unless it is under way */
    struct sherd_alarm pause;
    enum sherd_outcome failure; /* what it ends with if its time runs out */
    uint16_t node, attempts;
    uint16_t agents_left; /* how many of its key's voters have failed an ORIGIN request */
};

#endif
