/* members.h - changes the nodes of a local cluster as an operator does, and waits for the moves.
 * Sets of nodes are bits. Everything here fails the test when it does not succeed. */
#ifndef SHERD_TESTS_CLUSTER_MOVES_MEMBERS_H
#define SHERD_TESTS_CLUSTER_MOVES_MEMBERS_H

#include "tests/cluster/harness/cluster.h"

/* `sherd WORDS...`, which must exit with 0. */
#define MEMBERS_RUN(c, ...) members_run(c, (const char *const[]){__VA_ARGS__, NULL})
void members_run(const struct cluster *c, const char *const *words);

/* Runs `sherd FIRST SECOND NODE [OPTION]` for each node of the set. */
void members_run_for(const struct cluster *c, uint32_t set, const char *first, const char *second,
                     const char *option);

void members_add(struct cluster *c);

/* The nodes have no slots any more. Their servers must exit with 0. */
void members_remove(struct cluster *c, uint32_t set);

/* Waits until the nodes of `set` have equal shares within 10 %, the others have nothing, and all
 * partitions are clean. */
void members_await_shares(struct cluster *c, uint32_t set);

/* The sum of a number in STATS over the nodes that run. */
uint64_t members_sum(struct cluster *c, const char *path);

/* Waits until that sum is at least `least`. */
void members_await_sum(struct cluster *c, const char *path, uint64_t least);

#endif
