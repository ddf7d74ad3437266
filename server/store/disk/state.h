/* state.h - the keys and values of a store on disk as they are now, and the one way to change them.
 *
 * The present value of a key is that in the active table, or else in the frozen table that a
 * checkpoint is writing, or else in the index. A change goes into the log, the active table and the
 * totals together, so that a replay or an undo can do the same with the log's copy. */
#ifndef SHERD_SERVER_STORE_DISK_STATE_H
#define SHERD_SERVER_STORE_DISK_STATE_H

#include "server/store/disk/fetch.h"
#include "server/store/disk/recent.h"
#include "server/store/disk/table.h"
#include "server/store/store.h"

struct sherd_disk_state {
    struct sherd_disk_folder folder;
    struct sherd_disk_workers workers;
    struct sherd_disk_reader reader;
    struct sherd_disk_log log;
    struct sherd_disk_fetcher fetcher;
    struct sherd_disk_table *active, *frozen;
    struct sherd_disk_buffer notes[SHERD_NOTES];
    uint64_t saved_in[SHERD_NOTES]; /* the group with a note that is yet to be repeated, or 0 */

    uint64_t seen;       /* raised to the last group that has changed what is read or written */
    uint64_t changed_in; /* the last group with any change */
    uint64_t dropped_in; /* ... and with a drop */
    uint64_t changes;    /* of records, ever made or undone */
    struct sherd_disk_totals totals;
    struct sherd_disk_recent recent;
};

/* Locks the directory. `s` must be all zero. Close it even if this fails. */
int sherd_disk_state_open(struct sherd_disk_state *s, const char *directory);

/* No job may be busy. */
void sherd_disk_state_close(struct sherd_disk_state *s);

static inline struct sherd_disk_name sherd_disk_state_name(const struct sherd_disk_state *s,
                                                           uint16_t partition, uint64_t hash)
{
    return (struct sherd_disk_name){partition, s->totals.parts[partition].generation, hash};
}

/* As that of a fetcher. Views last until the next call here. */
int sherd_disk_state_seek(struct sherd_disk_state *s, struct sherd_bytes from,
                          struct sherd_bytes *key, struct sherd_bytes *value);

/* The records of a hash. Returns as a fetcher does, and -EUCLEAN if the partition is damaged. With
 * `keeps`, they are among the recent ones afterwards. */
int sherd_disk_state_records(struct sherd_disk_state *s, uint16_t partition, uint64_t hash,
                             bool keeps, struct sherd_bytes *records);

/* The first records of a partition whose hash is not below *hash, which is moved to theirs. */
int sherd_disk_state_seek_records(struct sherd_disk_state *s, uint16_t partition, uint64_t *hash,
                                  struct sherd_bytes *records);

/* Whether all changes of the hash are durable. */
bool sherd_disk_state_is_durable(const struct sherd_disk_state *s, uint16_t partition,
                                 uint64_t hash);

/* These return 0, -ENOMEM or the log's fault. Nothing has changed if they fail. No view of this
 * state may be passed to them. */
[[nodiscard]] int sherd_disk_state_change(struct sherd_disk_state *s,
                                          const struct sherd_disk_change *change);

[[nodiscard]] int sherd_disk_state_save(struct sherd_disk_state *s, enum sherd_store_note note,
                                        struct sherd_bytes bytes);

/* Call it after each submit. The group behind one that has saved a note has that note again, so
 * that it outlasts the loss of either. */
void sherd_disk_state_repeat_notes(struct sherd_disk_state *s);

/* Replaces the records of a hash, and their key among the expiries. A shard that is not empty is
 * appended first, so `after` names it by sherd_disk_log_end(). */
[[nodiscard]] int sherd_disk_state_replace(struct sherd_disk_state *s, struct sherd_disk_name name,
                                           struct sherd_bytes before, struct sherd_bytes after,
                                           struct sherd_bytes shard);

/* Makes a change that is in the log already, or that a checkpoint will keep. */
[[nodiscard]] int sherd_disk_state_apply(struct sherd_disk_state *s,
                                         const struct sherd_disk_change *change);

/* Takes back the changes of a group. */
[[nodiscard]] int sherd_disk_state_undo(struct sherd_disk_state *s,
                                        const struct sherd_disk_group *group);

#endif
