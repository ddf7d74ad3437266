/* sightings.h - whether a server that claims to be a node answers at that node's endpoint (PROTOCOL
 * 7.11). The keeper asks; the background of its node looks, as it is connected to all anyway.
 * Atomics between these two threads; zeroed at first. */
#ifndef SHERD_SERVER_COMMON_SIGHTINGS_H
#define SHERD_SERVER_COMMON_SIGHTINGS_H

#include <stdatomic.h>
#include <stdint.h>

#include "coord/base/limits.h"

/* Incarnations, by node; 0: none. */
struct sherd_sightings {
    _Atomic uint64_t sought[SHERD_NODES_MAX]; /* set by the keeper, for one look */
    _Atomic uint64_t seen[SHERD_NODES_MAX];   /* who answered there at the last one */
};

#endif
