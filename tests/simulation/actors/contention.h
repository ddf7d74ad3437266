/* contention.h - a simulated node's history and queues, as in server/service/contention.h.
 *
 * Both are much smaller than a server's, so that schedules exhaust them. */
#ifndef SHERD_TESTS_SIMULATION_ACTORS_CONTENTION_H
#define SHERD_TESTS_SIMULATION_ACTORS_CONTENTION_H

#include "coord/replica/history.h"
#include "coord/replica/key_queue.h"
#include "coord/wire/wire.h"

enum { SIM_PROPOSALS_MAX = 16, SIM_PLACES_MAX = 6 };

struct sim_node;

struct sim_contention {
    uint64_t started_us; /* of the node's process */
    struct sherd_history history;
    struct sherd_key_queue queue;
    struct sherd_proposal proposals[SIM_PROPOSALS_MAX];
    struct sherd_place places[SIM_PLACES_MAX];
};

/* The node's process starts, and remembers nothing. */
void sim_contention_start(struct sim_node *n);

/* Serves a QUEUE or a RECALL that has passed the node's checks. */
void sim_contention_serve(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                          const struct sherd_request *r, uint8_t key);

/* Call it after a step of the participant that the node has kept, before it answers. */
void sim_contention_note(struct sim_node *n, const struct sherd_request *r,
                         const struct sherd_change *change, struct sherd_answer *a);

/* Tells the clients whose turn has come. */
void sim_contention_hand_out_turns(struct sim_node *n);

#endif
