/* authority.h - the keeper's map: where it comes from, and how a decision becomes durable.
 *
 * The state machine of coord/membership decides, and this module stores each decision before
 * anybody can be told of it. It is the only part of the keeper that reads or writes the stored map.
 * It sends no messages. */
#ifndef SHERD_SERVER_KEEPER_AUTHORITY_H
#define SHERD_SERVER_KEEPER_AUTHORITY_H

#include "client/base/conf.h"
#include "coord/base/limits.h"
#include "coord/membership/membership.h"
#include "server/common/keeper_post.h"
#include "server/keeper/counters.h"
#include "server/keeper/office.h"

enum { SHERD_KEEPER_RETRY_MS = 1000 }; /* the pause after a map could not be written */

/* What a keeper does if no map is stored. */
enum sherd_keeper_origin {
    SHERD_KEEPER_STORED,   /* it does not start */
    SHERD_KEEPER_INIT,     /* it makes the first one as soon as all configured nodes are heard */
    SHERD_KEEPER_TAKEOVER, /* it takes one over from the nodes (coord/membership/takeover.h) */
};

/* Ready to be opened once the three pointers are set and the rest is zero. */
struct sherd_keeper_authority {
    struct sherd_office *office;
    const struct sherd_conf *conf;
    struct sherd_keeper_counters *counters;
    uint64_t now_ms; /* the monotonic time of this turn, which the keeper's thread sets */

    struct sherd_membership membership;
    uint8_t *bytes; /* the current map as it was published, or NULL */
    size_t size;
    uint64_t live;       /* as stored; membership.map->live may be ahead for a moment */
    uint64_t sealing_ms; /* when the current map was published */
    uint64_t hold_ms;    /* nothing is decided before this, after a write error or a node's map */
    int write_error;     /* the negative errno of the last write, or 0 */

    /* For a takeover. */
    uint64_t unfit_ms; /* no map is asked for before this, because the last did not fit */
    uint64_t clusters[SHERD_NODES_MAX]; /* as each node last reported, even if it was refused */
};

/* Begins with the stored map or without one. The errors are those of sherd_keeper_start(). Close it
 * even if this fails. */
int sherd_keeper_authority_open(struct sherd_keeper_authority *a, enum sherd_keeper_origin origin,
                                char problem[SHERD_KEEPER_PROBLEM_SIZE]);
void sherd_keeper_authority_close(struct sherd_keeper_authority *a);

/* Begins anew with the nodes of `conf`, if they differ from the map's. Returns whether it has. */
bool sherd_keeper_authority_apply_nodes(struct sherd_keeper_authority *a);

/* Takes the next decision, if one is due, and stores it. Returns true if it did: the nodes are then
 * to be told, and another decision may follow. */
bool sherd_keeper_authority_step(struct sherd_keeper_authority *a);

/* Returns whether a takeover should continue from such a map of a node, because it is newer or
 * because more nodes belong to its cluster. */
bool sherd_keeper_authority_wants(const struct sherd_keeper_authority *a, uint64_t cluster,
                                  uint64_t version);

/* Makes a node's map the provisional one, if it is wanted. Returns 0 also if it is not, -EBADMSG,
 * -ENOMEM, or -EINVAL if it does not fit the configuration, which is logged. */
int sherd_keeper_authority_adopt(struct sherd_keeper_authority *a, struct sherd_bytes encoded);

#endif
