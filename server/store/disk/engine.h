/* engine.h - a store on disk, apart from the meaning of its records: opens it, drives its commits
 * and its upkeep, and closes it. docs/storage.md has the design.
 *
 * A module calls only those that follow it in this list:
 *
 *   disk.c        the operations of store.h
 *   engine.h      this one
 *   upgrade/      reads the formats of earlier releases
 *   replay.h      repeats the end of the log at a start
 *   upkeep/       compaction, the scrub, free space, and the cleaning after drops
 *   checkpoint.h  writes the changed keys to the index, and salvages that
 *   state.h       the present keys and values
 *   fetch.h       reads that do not wait; walk.h does that for whole segments
 *   log.h         group commit
 *   totals.h      the counts of partitions and segments
 *   recent.h, table.h, index.h, segments.h, item.h, record.h, workers.h, folder.h
 *
 * The server uses only store.h. */
#ifndef SHERD_SERVER_STORE_DISK_ENGINE_H
#define SHERD_SERVER_STORE_DISK_ENGINE_H

#include "server/store/disk/upkeep/clean.h"
#include "server/store/disk/upkeep/compact.h"

struct sherd_disk_engine {
    struct sherd_disk_state state;
    struct sherd_disk_checkpoint checkpoint;
    struct sherd_disk_space space;
    struct sherd_disk_scrub scrub;
    struct sherd_disk_cleaner cleaner;
    struct sherd_disk_compactor compactor;

    uint64_t table_bytes_max, backlog_bytes_max;
    uint64_t written_us; /* when the owner last changed a record; it sets `was_written` */
    uint64_t read_us;    /* ... and last read a shard; it sets `was_read` */
    uint64_t looked_us;  /* when the slower kinds of upkeep were last considered */
    bool was_written, was_read, wants_checkpoint, has_work;
    uint32_t undos;
    int refused; /* a change was refused that the owner could not be told of */
    int broken;
};

/* `e` must be all zero. Close it even if this fails. Errors are those of sherd_store_disk_open().
 */
int sherd_disk_engine_open(struct sherd_disk_engine *e,
                           const struct sherd_store_disk_config *config);

/* What is not in a group that was submitted is lost. */
void sherd_disk_engine_close(struct sherd_disk_engine *e);

/* Shares out the engine's part of the process's memory. */
void sherd_disk_engine_limit_memory(struct sherd_disk_engine *e, uint64_t process_bytes,
                                    bool is_shared);

/* As step() and sync() of store.h. */
int sherd_disk_engine_step(struct sherd_disk_engine *e, uint64_t awaited);
int sherd_disk_engine_sync(struct sherd_disk_engine *e);

/* Whether so much waits for the disk, `times` its limit, that no more should be added. */
bool sherd_disk_engine_is_behind(const struct sherd_disk_engine *e, unsigned times);

/* The engine of a store on disk, for tests and benchmarks. */
struct sherd_disk_engine *sherd_disk_engine_of(struct sherd_store *s);

#endif
