#include "server/store/lmdb/space.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "client/base/clock.h"

enum {
    CHORES_MAX = 512,
    BLOCK_BYTES = 512,      /* of stat() */
    CHORE_BYTES = 32 << 10, /* more than the pages that the change of one key copies */
    FULL_BYTES = 64 << 10,
    MAP_ROOM_TIMES = 8, /* a map is kept twice, in pages that may be half empty, and may double */
    HEADROOM_BYTES_MIN = 2 << 20, /* besides the room for a map: for deletes and merges */
    ROOM_AGE_US = 100000,         /* of what is known of the file system */
};

void sherd_lmdb_space_init(struct sherd_lmdb_space *space, const struct sherd_lmdb_env *env,
                           const struct sherd_lmdb_note *map, bool *is_deleted)
{
    *space = (struct sherd_lmdb_space){
        .env = env, .map = map, .is_deleted = is_deleted, .chores_max = CHORES_MAX};
}

/* What the file has of the file system, and none of its trees uses: after a transaction that failed
 * that may be behind the last page, too. */
static void measure_file(struct sherd_lmdb_space *space)
{
    struct stat file;
    MDB_stat tree;
    uint64_t pages = 2, bytes = 0;
    int fd = -1;

    space->file_free_bytes = 0;
    for (MDB_dbi i = 0; i < SHERD_LMDB_DATABASES + 2; i++) { /* the first two are LMDB's own */
        if (mdb_stat(space->env->txn, i, &tree) != 0) return;
        pages += tree.ms_branch_pages + tree.ms_leaf_pages + tree.ms_overflow_pages;
    }
    if (mdb_env_get_fd(space->env->mdb, &fd) != 0 || fstat(fd, &file) < 0) return;
    *space->is_deleted = file.st_nlink == 0;
    bytes = (uint64_t)file.st_blocks * BLOCK_BYTES;
    space->file_used_bytes = pages * tree.ms_psize;
    space->freed_bytes = MAX(sherd_lmdb_env_end_of_pages(space->env), space->file_used_bytes) -
                         space->file_used_bytes;
    if (space->file_used_bytes < bytes) space->file_free_bytes = bytes - space->file_used_bytes;
}

/* As much of what the file system has free as can be mapped. */
static uint64_t within_map(const struct sherd_lmdb_space *space, uint64_t free_bytes)
{
    uint64_t taken = MAX(sherd_lmdb_env_end_of_pages(space->env), space->allocated_to);
    uint64_t left = space->env->map_bytes > taken ? space->env->map_bytes - taken : 0;

    return free_bytes <= left || sherd_lmdb_env_can_grow(space->env) ? free_bytes : left;
}

/* Not all the time, unless much of what there was is gone. */
static bool is_recent(const struct sherd_lmdb_space *space, uint64_t now_us)
{
    return space->asked_us != 0 && now_us - space->asked_us < ROOM_AGE_US &&
           space->put_bytes < (space->system_free_bytes + space->file_free_bytes) / 4;
}

void sherd_lmdb_space_measure(struct sherd_lmdb_space *space)
{
    uint64_t now_us = sherd_clock_now_us();
    struct statvfs system;

    if (is_recent(space, now_us)) return;
    if (space->env->changed)
        return; /* the file system would not count what is yet to be committed */
    if (fstatvfs(space->env->folder->fd, &system) < 0) return;
    space->asked_us = now_us;
    space->system_bytes = (uint64_t)system.f_blocks * system.f_frsize;
    space->system_free_bytes = within_map(space, (uint64_t)system.f_bavail * system.f_frsize);
    space->put_bytes = 0;
    measure_file(space);
    if (space->file_used_bytes < space->failed_at_bytes / 2)
        space->useless_bytes = 0; /* pieces have joined */
    if (space->useless_bytes > space->file_free_bytes)
        space->useless_bytes = space->file_free_bytes;
}

static bool has_less_free(const struct sherd_lmdb_space *space, uint64_t bytes)
{
    struct statvfs system;

    return fstatvfs(space->env->folder->fd, &system) == 0 &&
           (uint64_t)system.f_bavail * system.f_frsize < bytes;
}

/* Allocates blocks behind the last page, which nobody else who fills the disk can take. With them a
 * node can still seal a map, delete, and start: one that cannot seal holds up its partitions, for
 * reads too, or loses its slots. Where the file system cannot do this, it goes without. */
static void keep_headroom(struct sherd_lmdb_space *space)
{
    uint64_t end = sherd_lmdb_env_end_of_pages(space->env),
             for_map = sherd_lmdb_space_for_map(space);
    uint64_t bytes = for_map + SHERD_LMDB_HEADROOM_BYTES;
    uint64_t held = space->allocated_to > end ? space->allocated_to - end : 0;
    int fd = -1;

    if (held >= for_map + HEADROOM_BYTES_MIN) return;
    if (mdb_env_get_fd(space->env->mdb, &fd) != 0) return;
    /* Never the last blocks, which ext4 takes even if they are too few: a keeper may need them. */
    if (!has_less_free(space, bytes - held + SHERD_LMDB_HEADROOM_BYTES) &&
        fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)end, (off_t)bytes) == 0)
        space->allocated_to = end + bytes;
    else
        space->asked_us = 0; /* before shards take what is left of it */
}

uint64_t sherd_lmdb_space_left(const struct sherd_lmdb_space *space, bool single)
{
    uint64_t useless = single ? 0 : space->useless_bytes;
    uint64_t bytes = space->system_free_bytes +
                     (useless < space->file_free_bytes ? space->file_free_bytes - useless : 0);

    return bytes > space->put_bytes ? bytes - space->put_bytes : 0;
}

uint64_t sherd_lmdb_space_for_map(const struct sherd_lmdb_space *space)
{
    return (uint64_t)MAP_ROOM_TIMES * space->map->size;
}

unsigned sherd_lmdb_space_chores(const struct sherd_lmdb_space *space)
{
    uint64_t fitting = sherd_lmdb_space_left(space, true) / CHORE_BYTES;

    return fitting < space->chores_max ? (unsigned)fitting : space->chores_max;
}

bool sherd_lmdb_space_is_exhausted(const struct sherd_lmdb_space *space)
{
    return has_less_free(space, FULL_BYTES);
}

void sherd_lmdb_space_committed(struct sherd_lmdb_space *space)
{
    if (space->chores_max < CHORES_MAX) space->chores_max++;
    keep_headroom(space);
}

void sherd_lmdb_space_failed(struct sherd_lmdb_space *space, int rc)
{
    /* What is free in the file lies in pieces too small: only what becomes so later counts. */
    if (rc == -ENOSPC) {
        space->useless_bytes = UINT64_MAX;
        space->failed_at_bytes = space->file_used_bytes;
    }
    space->asked_us = 0;
    space->chores_max = space->chores_max / 4 + 1;
}
