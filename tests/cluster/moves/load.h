/* load.h - a thread that overwrites and reads keys of one namespace. Each read must give exactly
 * what was acknowledged last, and no operation may fail. Only the main thread calls these. */
#ifndef SHERD_TESTS_CLUSTER_MOVES_LOAD_H
#define SHERD_TESTS_CLUSTER_MOVES_LOAD_H

#include <pthread.h>
#include <stdatomic.h>

#include "tests/cluster/harness/cluster.h"
#include "tests/cluster/harness/keys.h"

/* Set the first group, and zero the rest. */
struct load {
    const char *ns;
    const uint32_t *sizes;
    size_t size_count;
    uint32_t count;
    unsigned pause_ms; /* between two batches */

    struct sherd_client *client;
    struct keys keys;
    struct tally tally;
    pthread_t thread;
    atomic_bool stop;
};

/* Writes each key once. */
void load_open(struct load *load, const struct cluster *c);
void load_close(struct load *load);

void load_start(struct load *load);

/* Fails the test if an operation has failed, or if any key has another value than it should. */
void load_stop(struct load *load, const char *when);

#endif
