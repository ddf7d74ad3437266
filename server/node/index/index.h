/* index.h - the keys of ordered namespaces that have entries on this node, in the order of their
 * bytes.
 *
 * The index may hold keys that have no entries, but that of a namespace which is ready never lacks
 * one. Chunks and decision records are left out. records.h tells it of changes, and indexer.h
 * builds and sweeps it.
 *
 * The keys of records in memory are in memory, are charged to that store, and end with the process.
 * A store on disk keeps the keys of its records itself. */
#ifndef SHERD_SERVER_NODE_INDEX_INDEX_H
#define SHERD_SERVER_NODE_INDEX_INDEX_H

#include "server/node/index/key_tree.h"
#include "server/node/stores.h"

enum sherd_index_state {
    SHERD_INDEX_OFF,
    SHERD_INDEX_BUILDING, /* it follows changes, but lacks older keys */
    SHERD_INDEX_READY,
};

/* Set `stores`, and zero the rest. */
struct sherd_index {
    const struct sherd_stores *stores;

    struct sherd_index_namespace {
        uint16_t id;
        uint8_t state; /* enum sherd_index_state */
        bool is_in_memory;
    } namespaces[SHERD_NAMESPACES_MAX]; /* by their places in the map */
    uint16_t namespace_count;

    struct sherd_key_tree in_memory;
};

/* The stores may be closed already. */
void sherd_index_fini(struct sherd_index *index);

enum sherd_index_state sherd_index_state_of(const struct sherd_index *index, uint16_t ns_id);

/* What it takes in memory. */
uint64_t sherd_index_bytes(const struct sherd_index *index);

/* Whether the key belongs into the index while it has entries. */
bool sherd_index_covers(const struct sherd_index *index, struct sherd_bytes key);

/* Before a key that is covered gets its first entry. Returns 0, -ENOMEM, or a store's fault. */
int sherd_index_add(struct sherd_index *index, const struct sherd_store_key *key);

/* The key has no entries, or is not covered. It may stay in the index for a while. */
void sherd_index_remove(struct sherd_index *index, bool is_in_memory, struct sherd_bytes key);

/* Moves *at to the first key of one tier that is not below it. Returns 1, 0 if there is none, or a
 * negative errno as for load() of store.h. */
int sherd_index_seek(struct sherd_index *index, bool is_in_memory, struct sherd_key_position *at);

#endif
