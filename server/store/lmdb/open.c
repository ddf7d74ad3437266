#include "server/store/lmdb/open.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "server/store/lmdb/create.h"
#include "server/store/lmdb/rewrite.h"

enum { VALUE_BYTES_MIN = SHERD_STORED_RECORD_BYTES_MAX + SHERD_STORED_CRC_BYTES };

static int make_new(struct sherd_lmdb_folder *folder, struct sherd_lmdb_turn *t)
{
    int rc = sherd_lmdb_folder_make_identity(folder);

    return rc < 0 ? rc : sherd_lmdb_create_empty(t);
}

/* The look at the tree would wait for each page: it finds them in memory, if that has room. */
static void read_ahead(int fd)
{
    enum { PART = 1 << 20, MOST_US = 5000000 };
    uint64_t end_us = sherd_clock_now_us() + MOST_US;
    struct stat status = {0};
    uint64_t memory = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    void *part =
        fstat(fd, &status) == 0 && (uint64_t)status.st_size <= memory / 2 ? malloc(PART) : NULL;

    for (off_t at = 0; part && pread(fd, part, PART, at) > 0; at += PART)
        if (sherd_clock_now_us() > end_us) break;
    free(part);
}

static int check_data(struct sherd_lmdb_turn *t)
{
    int fd = sherd_lmdb_folder_open_data(t->env->folder), rc;

    if (fd >= 0) read_ahead(fd);
    rc = fd < 0 ? fd : sherd_lmdb_check(fd, t->env->folder->identity, &t->metadata->now);

    if (fd >= 0) close(fd);
    return rc;
}

static int check_or_salvage(struct sherd_lmdb_turn *t, bool *was_salvaged)
{
    int rc = check_data(t), fd;

    if (rc == -EUCLEAN) {
        fd = sherd_lmdb_folder_open_data(t->env->folder);
        rc = fd < 0 ? fd : sherd_lmdb_create_salvaged(t, fd);
        if (fd >= 0) close(fd);
        *was_salvaged = true;
    }
    return rc;
}

static int open_data(struct sherd_lmdb_turn *t, bool *was_salvaged)
{
    int rc = check_or_salvage(t, was_salvaged);

    if (rc == 0) rc = sherd_lmdb_env_open(t->env, SHERD_LMDB_DATA, false);
    if (rc == 0) rc = sherd_lmdb_turn_begin(t);
    sherd_lmdb_turn_end(t);
    return rc;
}

struct counting {
    struct sherd_lmdb_shards *shards;
    uint8_t *lacking;
};

static int count_shards(void *context, struct sherd_stored_name name, struct sherd_bytes records)
{
    const struct counting *counting = context;
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    struct sherd_stored_record stored;

    while (sherd_stored_next(&in, &stored) == 1) {
        for (uint8_t i = 0; i < stored.record.count; i++) {
            struct sherd_lmdb_shard shard = sherd_lmdb_shard_of(name, &stored, i);
            int rc = shard.address == 0 ? 0 : sherd_lmdb_shard_count(counting->shards, &shard);
            if (rc == -ENOMEM) return rc;
            if (rc < 0)
                counting->lacking[name.partition / 8] |= (uint8_t)(1u << name.partition % 8);
        }
    }
    return 0;
}

static bool names_segments(const struct sherd_lmdb_totals *totals)
{
    for (unsigned i = 0; i < totals->part_count; i++)
        if (totals->parts[i].segment_bytes != 0) return true;
    return false;
}

/* Finds the segments and what is live in them, and tells which partitions are not whole. */
static int open_segments(struct sherd_lmdb_turn *t, struct sherd_store *store)
{
    struct counting counting = {t->shards, store->lacking};
    int rc = sherd_lmdb_shards_open(t->shards);

    t->space->asked_us = 0;
    if (rc == 0) rc = sherd_lmdb_turn_begin(t);
    if (rc == 0 && names_segments(&t->metadata->now))
        rc = sherd_lmdb_errno(sherd_lmdb_journal_each(t->journal, count_shards, &counting));
    for (unsigned i = 0; i < t->metadata->now.part_count; i++)
        if (t->metadata->now.parts[i].damaged) store->forgotten[i / 8] |= (uint8_t)(1u << i % 8);
    return rc;
}

int sherd_lmdb_open(struct sherd_lmdb_folder *folder, struct sherd_lmdb_turn *t,
                    struct sherd_store *store)
{
    int rc = sherd_lmdb_folder_check_clean(folder), there = 0;

    /* What a sync() writes fits, unless keys have the same hash: it needs no memory for that. */
    if (rc == 0) rc = sherd_lmdb_env_reserve(t->env, VALUE_BYTES_MIN);
    if (rc == 0) there = sherd_lmdb_folder_has_data(folder);
    if (there < 0) rc = there;
    if (rc == 0) rc = there ? sherd_lmdb_folder_read_identity(folder) : make_new(folder, t);
    /* In another format a missing file, or the mark, may mean something else. */
    if ((rc == -EIDRM || rc == -EOWNERDEAD) && check_data(t) == -EPROTONOSUPPORT)
        rc = -EPROTONOSUPPORT;
    if (rc == 0) rc = open_data(t, &store->was_mended);
    if (rc == 0 && t->metadata->now.has_older_format) {
        rc = sherd_lmdb_upgrade(t);
        if (rc == 0) rc = open_data(t, &store->was_mended);
    }
    if (rc == 0) rc = sherd_lmdb_folder_remove_new(folder); /* of a copy that was killed */
    if (rc == 0) rc = open_segments(t, store);
    if (rc == 0) rc = sherd_lmdb_metadata_load(t->metadata);
    sherd_lmdb_turn_end(t);
    sherd_lmdb_copy_totals(&t->metadata->synced, &t->metadata->now);
    t->committed_us = t->written_us = sherd_clock_now_us();
    sherd_lmdb_cleaner_restart(t->cleaner);
    if (rc == 0) sherd_lmdb_shrink_if_due(t, true);
    return rc < 0 ? rc : t->env->broken;
}
