/* metadata.h - the node metadata: what a server keeps beside its records. That is its incarnation,
 * the map that it has sealed, its floors, and the store generations of itself and the other nodes.
 *
 * The metadata is saved in the turn that changes it, in the same transaction as the records. It is
 * read back when the server starts, and when a sync has failed. The background thread hears of a
 * change only once that is durable. */
#ifndef SHERD_SERVER_NODE_METADATA_H
#define SHERD_SERVER_NODE_METADATA_H

#include "coord/replica/partition.h"
#include "server/common/signals.h"
#include "server/node/local_clock.h"
#include "server/node/node_state.h"
#include "server/node/serial.h"
#include "server/node/stores.h"
#include "server/node/witness.h"
#include "server/node/work_queues.h"

/* Set the pointers, and zero the rest. */
struct sherd_metadata {
    const struct sherd_local_clock *clock;
    struct sherd_partitions *partitions;
    struct sherd_stores *stores;
    struct sherd_work_queues *queues;
    struct sherd_signals *signals;

    uint8_t *map; /* encoded, as sealed last; NULL: none */
    size_t map_size;
    int map_error;            /* negative errno: why the map that came last was not kept */
    uint64_t map_incarnation; /* under which the map was sealed: the one that is saved */
    uint64_t new_incarnation; /* that a replaced store has taken; 0: it keeps its own */
    struct sherd_serial serial;
    struct sherd_witness witness;
    uint8_t
        is_moving[SHERD_PARTITIONS / 8]; /* bits: its records take part in a move, or have moved */
    uint8_t dropped[SHERD_PARTITIONS / 8]; /* bits: emptied; the indexer clears them */
    bool has_dropped;
    bool kept;                 /* the store remembers this node from before this process */
    bool is_resumed;           /* ... and it is a memory store, loaded from an image */
    uint64_t awaited_image;    /* id of the only image that may be loaded; 0: none */
    uint64_t image;            /* ... at the next start */
    bool unsaved, map_unsaved; /* changed since the last save */
    uint64_t seen_ms;          /* when it was saved last ... */
    uint64_t seen_saved;       /* ... with this `seen` (node_state.h) */
    uint64_t live_saved;       /* ... and `live` */

    /* The store's groups (store.h) that have these changes. */
    uint64_t map_group, slots_group,
        node_group; /* `slots_group`: a seal, or a forgotten partition */
    uint64_t floor_groups[SHERD_PARTITIONS];
    bool is_map_pending, is_unpublished;
    struct sherd_saved_state {
        uint64_t group, live, serial;
    } awaited, durable; /* the oldest save that may not be durable yet, and the last that is */
};

void sherd_metadata_fini(struct sherd_metadata *m);

/* Before a store on disk is opened. `accepts_older`: even if it was rolled back. */
void sherd_metadata_expect_disk(struct sherd_metadata *m, bool accepts_older);

/* Reads the metadata from a store that was just opened. 0; 1: the store knows nothing of this node;
 * -EPROTO: it is another node's; -EBADMSG: the metadata is damaged; other negative errno. */
int sherd_metadata_load(struct sherd_metadata *m);

/* Discards what was loaded from a store that turned out to be damaged. `fresh` is the state of the
 * partitions before that: the node goes on empty, as another incarnation. */
void sherd_metadata_discard(struct sherd_metadata *m, const struct sherd_partitions *fresh);

/* Memory images (image/image.h). All return 0, or negative errno: nothing has changed. */

/* The memory tier beside a disk has its records back, and keeps the slots that the store names.
 * If this one fails, it sets the signal `failure`, and the node must not start. */
int sherd_metadata_resume_tier(struct sherd_metadata *m);

/* A server without a disk has its records back, and goes on as the node that saved these. */
int sherd_metadata_resume(struct sherd_metadata *m, struct sherd_bytes state,
                          struct sherd_bytes map);

/* Saves the metadata on disk for the last time, with the id of the image that goes with it. */
int sherd_metadata_await_image(struct sherd_metadata *m, uint64_t id);

/* The node state for an image. Returns its size. */
size_t sherd_metadata_encode(const struct sherd_metadata *m,
                             uint8_t out[SHERD_NODE_STATE_BYTES_MAX]);

/* The store was accepted. `is_kept`: it had metadata of this node. */
void sherd_metadata_begin(struct sherd_metadata *m, bool is_kept);

/* Tells the background thread which slots are forgotten or retained. That must be durable. */
void sherd_metadata_publish(struct sherd_metadata *m);

/* Seals a map, keeps its bytes, and drops the partitions whose data must go. 0, or the negative
 * errno of sherd_map_decode() or sherd_partitions_seal(), -ENOMEM, -ENOSPC: nothing has changed. */
int sherd_metadata_seal(struct sherd_metadata *m, struct sherd_bytes map);

/* True if the partition must not be served before its seal is durable. If that fails, the seal is
 * undone, but not what the memory tier has stored. */
bool sherd_metadata_awaits_durable_seal(const struct sherd_metadata *m, uint16_t partition);

/* Drops a partition whose records are damaged, or surplus. The node holds no slot of it from then
 * on. */
void sherd_metadata_forget(struct sherd_metadata *m, uint16_t partition);

/* The floor or the fence of a partition has risen, and must be kept with this turn's changes. Its
 * store must have no fault, or that would be undone. */
void sherd_metadata_keep_floor(struct sherd_metadata *m, uint16_t partition);

/* Records may have changed in the main store, so its generation is to grow. */
static inline void sherd_metadata_note_write(struct sherd_metadata *m)
{
    m->serial.has_changes = true;
}

/* The last group with metadata that an answer about this partition on disk depends on. The
 * partition may be SHERD_NO_PARTITION. */
uint64_t sherd_metadata_group_of(const struct sherd_metadata *m, uint16_t partition);

/* These save what has changed, and call sync() or step() of the stores. 0, or negative errno: what
 * was not durable is undone. */
int sherd_metadata_sync(struct sherd_metadata *m);
int sherd_metadata_step(struct sherd_metadata *m, uint64_t awaited);

/* Returns to the partitions and the map that are durable. Results as for sherd_metadata_load(). */
int sherd_metadata_restore(struct sherd_metadata *m);

/* 0, or the negative errno for which the keeper must not count on this node to seal the next map.
 * The store's fault alone will not do: it ends with a small write, which fits even a full disk. */
int sherd_metadata_refusal(const struct sherd_metadata *m);

#endif
