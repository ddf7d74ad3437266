/* rights.h - clients with limited rights (PROTOCOL 5.4), in schedules with --rights.
 *
 * Each client has a role that changes at random moments of a storm, and each node hears of a change
 * at a time of its own. Nodes refuse what server/access/rights.c refuses. A call that ends as
 * DENIED is left out of the history, so the judges notice if it has changed anything.
 *
 * In the calm the first client is a writer, but a reader while it reads. */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_RIGHTS_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_RIGHTS_H

#include "tests/simulation/cluster.h"

enum sim_role {
    SIM_ROLE_WRITER,         /* of all keys, but of no other client's decision record */
    SIM_ROLE_PARTIAL_WRITER, /* the same, but key 1 is as if in another user's namespace */
    SIM_ROLE_FULL_WRITER,    /* of everything */
    SIM_ROLE_READER,
    SIM_ROLE_REVOKED,
    SIM_ROLE_COUNT,
};

/* Draws the roles for a storm, and changes them until it is over. */
void sim_rights_start(struct sim_cluster *c);

/* Gives the first client this role in the calm, on all nodes at once. */
void sim_rights_give_first(struct sim_cluster *c, enum sim_role role);

/* True if the node serves this request for a key. */
bool sim_rights_allow(const struct sim_node *n, uint8_t from, const struct sherd_request *r,
                      uint8_t key);

#endif
