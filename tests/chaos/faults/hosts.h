/* hosts.h - the faults of `--faults hosts`: again and again a whole host is lost while it writes.
 *
 * A host is m nodes and one or two clients. It dies when one of those clients has come to a step of
 * a write, and every other time its disks are gone. Nothing is excused: where the other nodes can
 * go on, each key must be listed and read, and new ones written, within ten seconds. */
#ifndef SHERD_TESTS_CHAOS_FAULTS_HOSTS_H
#define SHERD_TESTS_CHAOS_FAULTS_HOSTS_H

#include "tests/chaos/cluster.h"

/* Loses at least two. The cluster is healthy before each, and when this returns. */
void hosts_lose_until(struct chaos *c, uint64_t until_us);

#endif
