/* mover.h - a thread that changes the weights of nodes every few seconds, so that planned moves
 * meet all the faults. Only a namespace with fewer slots than there are nodes can follow them. */
#ifndef SHERD_TESTS_CHAOS_MOVER_H
#define SHERD_TESTS_CHAOS_MOVER_H

#include "tests/chaos/cluster.h"

/* Set `chaos`, and zero the rest. */
struct mover {
    struct chaos *chaos;

    pthread_t thread;
    atomic_bool stop;
    struct sherd_client *client;
    unsigned changes;                  /* that the keeper has confirmed */
    uint64_t last_keys[NET_HOSTS_MAX]; /* recovery.moved_keys, which a restart sets back */
    uint64_t moved_keys;               /* at least */
};

void mover_start(struct mover *mover);

/* Fails the test if nothing has moved. */
void mover_stop(struct mover *mover);

#endif
