/* dirty.h - the key hashes whose records have changed since a move's target was sent them.
 *
 * A log belongs to one run of the copy (coord/wire/mirror.h), and lives only in memory. It is
 * bounded. If it overflows, its run ends, and the target has to compare all records again. */
#ifndef SHERD_SERVER_NODE_MOVE_DIRTY_H
#define SHERD_SERVER_NODE_MOVE_DIRTY_H

#include <stdint.h>

enum { SHERD_DIRTY_MAX = 1 << 16 };

/* All zero: no run. */
struct sherd_dirty {
    uint64_t run;
    uint32_t incarnation; /* of the move */
    uint64_t reached;     /* higher hashes are not logged, since the run has yet to compare them */
    uint64_t *hashes;
    uint32_t count, capacity;
};

/* Ends the run. */
void sherd_dirty_fini(struct sherd_dirty *dirty);

/* Does nothing without a run. */
void sherd_dirty_add(struct sherd_dirty *dirty, uint64_t hash);

/* Leaves each hash once. */
void sherd_dirty_compact(struct sherd_dirty *dirty);

/* Takes some hash off the log. False: it is empty. */
bool sherd_dirty_pop(struct sherd_dirty *dirty, uint64_t *hash);

#endif
