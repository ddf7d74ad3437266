/* lookout.h - chooses the back end, looks at its lease, and judges the map that it holds.
 *
 * With both settings, the folder counts as long as it has a map that has not moved to etcd, and a
 * move that was begun is finished here. Two clusters of one name may meet in one etcd, so a map
 * there counts only if it is of this node's cluster or, while that is not known, if it names this
 * node's endpoint. */
#ifndef SHERD_SERVER_KEEPER_ELECTION_LOOKOUT_H
#define SHERD_SERVER_KEEPER_ELECTION_LOOKOUT_H

#include "server/common/keeper_post.h"
#include "server/keeper/authority.h"
#include "server/lease/lease.h"

enum sherd_prospect {
    SHERD_PROSPECT_UNKNOWN,  /* there is no back end, or it cannot be reached */
    SHERD_PROSPECT_FOREIGN,  /* its map is another cluster's */
    SHERD_PROSPECT_UNUSABLE, /* its map is damaged, or does not fit the configuration */
    SHERD_PROSPECT_EMPTY,    /* it has no map */
    SHERD_PROSPECT_OURS,
};

/* Ready for use once the first four members are set and the rest is zero. */
struct sherd_lookout {
    const struct sherd_conf *conf;
    const char *node_endpoint;
    const char *users_name;          /* of that record */
    enum sherd_keeper_origin origin; /* becomes STORED when this cluster's map is first seen */
    uint64_t cluster;                /* this node's; 0: not known */

    struct sherd_lease *folder, *etcd; /* NULL: not open */
    int folder_error;                  /* of the last attempt to open it, or 0 */
    bool was_empty;
    uint64_t reopen_ms, rejudge_ms; /* monotonic: when a failure is tried again */

    /* The result of the last look. */
    struct sherd_lease *lease; /* the one of the two that counts, or NULL */
    struct sherd_lease_view view;
    enum sherd_prospect prospect;
    char problem[SHERD_KEEPER_PROBLEM_SIZE]; /* why this server cannot be the keeper, or "" */
};

void sherd_lookout_fini(struct sherd_lookout *l);

/* Opens etcd anew, with the present settings. Returns 0, or a negative errno, logged. */
int sherd_lookout_open_etcd(struct sherd_lookout *l);

void sherd_lookout_look(struct sherd_lookout *l);

/* Reads the map of the present back end and judges it again. */
void sherd_lookout_judge(struct sherd_lookout *l);

/* Whether a keeper could start from what was seen last. */
bool sherd_lookout_may_campaign(const struct sherd_lookout *l);

#endif
