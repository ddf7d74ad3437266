/* index.h - the keys of ordered namespaces that have entries on this node, in the order of their
 * bytes.
 *
 * The index is derived from the records, and ends with the process. It may hold keys that have no
 * entries, but that of a namespace which is ready never lacks one. Chunks and decision records are
 * left out. records.h tells it of changes, and indexer.h builds and sweeps it.
 *
 * The keys of records in memory are in memory, and are charged to that store. The keys of records
 * on disk are in a file, to which they go through a buffer of bounded size. */
#ifndef SHERD_SERVER_NODE_INDEX_INDEX_H
#define SHERD_SERVER_NODE_INDEX_INDEX_H

#include "server/node/index/key_file.h"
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

    struct sherd_key_file *file;        /* NULL: the node has no disk */
    struct sherd_key_tree added;        /* not yet in the file */
    struct sherd_key_tree removed;      /* a failed sync may bring their records back */
    struct sherd_key_position flush_at; /* goes round `added`, so that writes hit few pages */
    uint64_t buffer_bytes;              /* of `added`, beyond which keys go to the file */
    uint64_t retry_ms;                  /* after the file has refused a change */
    bool has_lost_file;                 /* the indexer must build its keys again */
};

/* For a node whose store on disk is in `directory`. Returns 0 or -ENOMEM. */
int sherd_index_use_disk(struct sherd_index *index, const char *directory);

/* The stores may be closed already. */
void sherd_index_fini(struct sherd_index *index);

enum sherd_index_state sherd_index_state_of(const struct sherd_index *index, uint16_t ns_id);

/* What it takes in memory and on disk together. */
uint64_t sherd_index_bytes(const struct sherd_index *index);

/* Whether the key belongs into the index while it has entries. */
bool sherd_index_covers(const struct sherd_index *index, struct sherd_bytes key);

/* Before a key that is covered gets its first entry. Returns 0 or -ENOMEM. */
int sherd_index_add(struct sherd_index *index, const struct sherd_store_key *key);

/* The key has no entries, or is not covered. It may stay in the index for a while. */
void sherd_index_remove(struct sherd_index *index, bool is_in_memory, struct sherd_bytes key);

/* Moves *at to the first key of one tier that is not below it. Returns 1, 0 if there is none, or a
 * negative errno, after which no namespace on disk is ready. */
int sherd_index_seek(struct sherd_index *index, bool is_in_memory, struct sherd_key_position *at);

/* Writes to the file what the buffers have too much. The store must have no unsynced changes. */
void sherd_index_flush(struct sherd_index *index, uint64_t now_ms);

/* A sync has failed, so records that were removed may be back. */
void sherd_index_undo(struct sherd_index *index);

#endif
