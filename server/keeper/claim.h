/* claim.h - checks a new incarnation before the keeper admits it as a node.
 *
 * A report only claims to come from a node. The background thread is asked to find out who answers
 * at that node's endpoint (server/common/sightings.h), and the verdict rests on what it sees. */
#ifndef SHERD_SERVER_KEEPER_CLAIM_H
#define SHERD_SERVER_KEEPER_CLAIM_H

#include "coord/membership/newcomer.h"
#include "server/common/sightings.h"
#include "server/keeper/authority.h"
#include "server/keeper/peers.h"

/* The claim of a new incarnation to be this node, for as long as it is not admitted. */
struct sherd_keeper_claim {
    uint64_t last_ms; /* when one reported last; 0: none since one was taken up */
    uint64_t unseen;  /* the last that reported, and is not seen at the endpoint; 0: none */
    uint64_t first_unseen_ms, last_unseen_ms; /* of such reports */
    struct sherd_sighting seen;
};

/* Ready for use once the three pointers are set and the rest is zero. */
struct sherd_keeper_claims {
    const struct sherd_keeper_authority *authority;
    struct sherd_keeper_peers *peers;
    struct sherd_sightings *sightings;
    struct sherd_keeper_claim of[SHERD_NODES_MAX];
};

/* Returns the verdict of sherd_newcomer_judge(), and gathers what that needs to know. UNSEEN is
 * returned only after some seconds; until then the verdict is EARLY. */
enum sherd_newcomer sherd_keeper_claims_judge(struct sherd_keeper_claims *c,
                                              const struct sherd_report *r);

#endif
