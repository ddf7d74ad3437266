/* indexer.h - makes the ordered index follow the map.
 *
 * It builds the index of a namespace that has become ordered by walking its records, and sweeps out
 * the keys of dropped partitions and of namespaces that are not ordered any more. A store on disk
 * keeps a note of the namespaces that are ready, and of a sweep that is due, so a start builds
 * nothing there. */
#ifndef SHERD_SERVER_NODE_INDEX_INDEXER_H
#define SHERD_SERVER_NODE_INDEX_INDEXER_H

#include "server/node/records.h"

/* A walk through the keys of one tier. */
struct sherd_index_sweep {
    bool is_due, is_running;
    uint8_t due[SHERD_PARTITIONS / 8];      /* bits: partitions for the next walk to check */
    uint8_t doubtful[SHERD_PARTITIONS / 8]; /* ... and for this one */
    struct sherd_key_position at;
};

/* Set `records`, and zero the rest. */
struct sherd_indexer {
    struct sherd_records *records;

    uint64_t map_hash;  /* of the map that it has followed */
    uint64_t worked_us; /* when its last slice ended */
    bool is_unsaved;    /* the note may differ from what is so */

    bool has_build;  /* some namespace may be BUILDING */
    bool is_walking; /* the cursor is set, in the namespace at `place` */
    uint16_t place;
    uint16_t partition;
    uint64_t hash;
    struct sherd_key_position key;

    struct sherd_index_sweep sweeps[2]; /* on disk, in memory */
};

/* For stores that were just opened and synced. Beside a disk it works for at most a second. */
void sherd_indexer_open(struct sherd_indexer *x);

/* After each step of the stores, also one that has undone changes. It takes a bounded share of the
 * time. */
void sherd_indexer_step(struct sherd_indexer *x, bool is_undone);

#endif
