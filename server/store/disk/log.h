/* log.h - group commit: appends shards and changes to the last segment, with one write and one
 * sync.
 *
 * What the owner adds goes into the open group. One group at a time is being written by a worker.
 * Groups are numbered, and become durable in that order. If one fails, it and the open one wait for
 * the owner to undo them, and the log refuses everything until a small write succeeds again. */
#ifndef SHERD_SERVER_STORE_DISK_LOG_H
#define SHERD_SERVER_STORE_DISK_LOG_H

#include "server/store/disk/folder.h"
#include "server/store/disk/item.h"
#include "server/store/disk/totals.h"
#include "server/store/disk/workers.h"

struct sherd_disk_group {
    uint64_t segment, start; /* the addresses of its segment and of its first item */
    struct sherd_disk_buffer items, changes;
    uint8_t *pages;      /* of `items`, which begin as far into a page as they will in their file */
    size_t bulk_bytes;   /* of its large shards */
    uint64_t began_us;   /* of its first change; 0: it is empty */
    bool has_new_shards; /* then it must leave the headroom alone */
    bool has_changes;    /* besides those that the log adds or repeats */
    struct sherd_store_undecided undecided; /* before its first change */
};

struct sherd_disk_log {
    struct sherd_disk_job job;
    const struct sherd_disk_folder *folder;
    struct sherd_disk_workers *workers;
    struct sherd_disk_totals *totals;
    uint32_t sync_ms; /* as in store.h */

    struct sherd_disk_group open, written;
    uint64_t number;  /* of the open group */
    uint64_t durable; /* all groups up to this number are durable, or undone */
    uint64_t durable_end;
    _Atomic uint64_t written_end; /* of the last group that this process wrote; for any thread */
    uint64_t appended_bytes;      /* ever */
    uint64_t submitted_us, took_us;
    bool must_end_segment;
    int failure;                   /* groups wait to be undone */
    int fault;                     /* changes are refused */
    struct sherd_disk_trace trace; /* of the last durable group; the worker's while it runs */

    /* The worker's. */
    struct {
        uint64_t segment; /* that `fd` is of */
        int fd;
        size_t commit_at;
        bool is_named;     /* the name of the segment is durable */
        bool has_remains;  /* the file may have bytes behind its last group */
        bool is_unclean;   /* the file `unclean` exists */
        uint64_t dirty_us; /* since when a sync is delayed; 0: none is */
        int result;
    } file;
};

/* The log goes on at the end of the last segment in `totals`. It keeps its `trace`. */
void sherd_disk_log_init(struct sherd_disk_log *log, const struct sherd_disk_folder *folder,
                         struct sherd_disk_workers *workers, struct sherd_disk_totals *totals,
                         uint32_t sync_ms);

/* No group may be in flight. It syncs what was delayed. */
void sherd_disk_log_fini(struct sherd_disk_log *log);

/* Makes sure that a shard, if its size is not 0, and so many bytes of changes can be added. Returns
 * 0, -ENOMEM, or the fault. */
[[nodiscard]] int sherd_disk_log_reserve(struct sherd_disk_log *log, size_t shard_size,
                                         size_t change_bytes);

/* The address that the next shard gets. */
static inline uint64_t sherd_disk_log_end(const struct sherd_disk_log *log)
{
    return log->open.start + log->open.items.size;
}

void sherd_disk_log_add_shard(struct sherd_disk_log *log, struct sherd_disk_name name,
                              struct sherd_bytes shard);

/* Returns the copy of the change, which lasts until the next reserve. */
struct sherd_disk_change sherd_disk_log_add_change(struct sherd_disk_log *log,
                                                   const struct sherd_disk_change *change);

/* The bytes of an item that is not yet durable, with its header, or null. */
const uint8_t *sherd_disk_log_find(const struct sherd_disk_log *log,
                                   const struct sherd_disk_item *item);

static inline uint64_t sherd_disk_log_backlog(const struct sherd_disk_log *log)
{
    return log->open.items.size + log->open.changes.size;
}

/* Hands the open group to the worker, unless that is busy. An empty group is written only to try a
 * failing disk again, or for a delayed sync that is due. */
void sherd_disk_log_submit(struct sherd_disk_log *log);

/* Forgets the groups after a failure, once their changes are undone. */
void sherd_disk_log_discard(struct sherd_disk_log *log);

#endif
