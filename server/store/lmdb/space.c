#include "server/store/lmdb/space.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "client/base/clock.h"

enum {
    CHORES_MAX = 512,
    RESERVE_PART = 8,
    RESERVE_BYTES_MIN = 16 << 20, /* of a file system: some turns of deletes, each with its pages */
    RESERVE_BYTES_MAX = 64 << 20,
    KEPT_PART = 4,   /* of the reserve, that no shard may take: for deletes, and others' files */
    OTHERS_PART = 8, /* of what the store could fill beyond OTHERS_FROM_BYTES */
    OTHERS_FROM_BYTES = 512 << 20,
    SHORT_PART = 16, /* of the capacity: with less left for values, space is short */
    SHORT_BYTES_MAX = 256 << 20,
    BLOCK_BYTES = 512,      /* of stat() */
    CHORE_BYTES = 32 << 10, /* more than the pages that the change of one key copies */
    FULL_BYTES = 64 << 10,
    MAP_ROOM_TIMES = 8, /* a map is kept twice, in pages that may be half empty, and may double */
    HEADROOM_BYTES_MIN = 2 << 20, /* besides the room for a map: for deletes and merges */
    ROOM_AGE_US = 100000,         /* of what is known of the file system */
};

static constexpr uint64_t OTHERS_BYTES_MAX = UINT64_C(4) << 30; /* twice the quota of an etcd */

void sherd_lmdb_space_init(struct sherd_lmdb_space *space, const struct sherd_lmdb_env *env,
                           const struct sherd_lmdb_note *map, const struct sherd_segments *segments,
                           bool *is_deleted)
{
    *space = (struct sherd_lmdb_space){.env = env,
                                       .map = map,
                                       .segments = segments,
                                       .is_deleted = is_deleted,
                                       .chores_max = CHORES_MAX};
}

static uint64_t less(uint64_t a, uint64_t b) { return a > b ? a - b : 0; }

/* What the file has of the file system, and none of its trees uses: after a transaction that failed
 * that may be behind the last page, too. */
static void measure_file(struct sherd_lmdb_space *space)
{
    struct stat file;
    MDB_stat tree;
    uint64_t used = 0, bytes = 0;
    int fd = -1;

    space->file_free_bytes = space->headroom_bytes = space->other_bytes = 0;
    for (MDB_dbi i = 0; i < SHERD_LMDB_DATABASES + 2; i++) { /* the first two are LMDB's own */
        if (mdb_stat(space->env->txn, i, &tree) != 0) return;
        bytes =
            (tree.ms_branch_pages + tree.ms_leaf_pages + tree.ms_overflow_pages) * tree.ms_psize;
        used += bytes;
        if (i == space->env->records) space->record_bytes = bytes;
        if (i == space->env->notes || i == space->env->shards) space->other_bytes += bytes;
    }
    if (mdb_env_get_fd(space->env->mdb, &fd) != 0 || fstat(fd, &file) < 0) return;
    *space->is_deleted = file.st_nlink == 0;
    bytes = (uint64_t)file.st_blocks * BLOCK_BYTES;
    space->file_bytes = MIN(bytes, sherd_lmdb_env_end_of_pages(space->env));
    space->headroom_bytes = bytes - space->file_bytes;
    space->file_free_bytes = less(bytes, used + UINT64_C(2) * tree.ms_psize);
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
    uint64_t free_bytes = space->system_free_bytes + space->file_free_bytes;

    if (space->limit_bytes != 0)
        free_bytes =
            MIN(free_bytes, less(space->limit_bytes, space->segment_bytes + space->file_bytes));
    return space->asked_us != 0 && now_us - space->asked_us < ROOM_AGE_US &&
           space->put_bytes < free_bytes / 4;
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
    space->put_bytes = space->copy_bytes = 0;
    measure_file(space);
    space->segment_bytes = space->segments->disk_bytes;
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

uint64_t sherd_lmdb_space_left(const struct sherd_lmdb_space *space)
{
    return less(space->system_free_bytes + space->file_free_bytes, space->put_bytes);
}

static uint64_t whole_of_system(const struct sherd_lmdb_space *space)
{
    return space->system_free_bytes + space->segment_bytes + space->file_bytes +
           space->headroom_bytes;
}

/* Returns what is left to other programs, unless the operator has shared the file system out. */
static uint64_t share_of_others(const struct sherd_lmdb_space *space)
{
    if (space->limit_bytes != 0) return 0;
    return MIN(less(whole_of_system(space), OTHERS_FROM_BYTES) / OTHERS_PART, OTHERS_BYTES_MAX);
}

/* Returns what shards must leave of the file system, including the headroom. */
static uint64_t system_reserve(const struct sherd_lmdb_space *space, bool use_reserve)
{
    uint64_t bytes =
        MIN(MAX(space->system_bytes / RESERVE_PART, RESERVE_BYTES_MIN), RESERVE_BYTES_MAX);

    if (use_reserve) bytes = bytes / KEPT_PART + SHERD_LMDB_HEADROOM_BYTES;
    return bytes + sherd_lmdb_space_for_map(space) + share_of_others(space) / (use_reserve ? 2 : 1);
}

/* Returns what the files may take of their limit, without the headroom. */
static uint64_t within_limit(const struct sherd_lmdb_space *space, bool use_reserve)
{
    uint64_t reserve = MIN(space->limit_bytes / RESERVE_PART, RESERVE_BYTES_MAX);

    if (space->limit_bytes == 0) return UINT64_MAX / 2;
    if (use_reserve) reserve /= KEPT_PART;
    return less(space->limit_bytes,
                reserve + SHERD_LMDB_HEADROOM_BYTES + sherd_lmdb_space_for_map(space));
}

uint64_t sherd_lmdb_space_for_values(const struct sherd_lmdb_space *space, bool in_segments,
                                     bool use_reserve)
{
    /* The free pages of the data file are of no use to a segment. */
    uint64_t pages = in_segments ? 0 : less(space->file_free_bytes, space->headroom_bytes);
    uint64_t headroom =
        MIN(space->headroom_bytes, SHERD_LMDB_HEADROOM_BYTES + sherd_lmdb_space_for_map(space));
    uint64_t of_system =
        less(space->system_free_bytes + headroom + pages, system_reserve(space, use_reserve));
    uint64_t of_limit =
        less(within_limit(space, use_reserve) + pages, space->segment_bytes + space->file_bytes);

    /* To overrun a file system is a fault, so there the worst case counts. */
    return MIN(less(of_system, space->put_bytes),
               less(of_limit, space->put_bytes - space->copy_bytes));
}

static uint64_t soft_capacity(const struct sherd_lmdb_space *space)
{
    return MIN(less(whole_of_system(space), system_reserve(space, false)),
               within_limit(space, false));
}

bool sherd_lmdb_space_is_short(const struct sherd_lmdb_space *space)
{
    return sherd_lmdb_space_for_values(space, true, false) <=
           MIN(soft_capacity(space) / SHORT_PART, SHORT_BYTES_MAX);
}

bool sherd_lmdb_space_can_move(const struct sherd_lmdb_space *space, uint64_t bytes)
{
    return bytes + space->put_bytes + FULL_BYTES <= space->system_free_bytes;
}

void sherd_lmdb_space_capacity(const struct sherd_lmdb_space *space, struct sherd_store_stats *out)
{
    out->bytes_max = whole_of_system(space) - share_of_others(space);
    if (space->limit_bytes != 0) out->bytes_max = MIN(out->bytes_max, space->limit_bytes);
    out->bytes_max = MAX(out->bytes_max, out->bytes);
    out->bytes_soft_max = soft_capacity(space);
}

uint64_t sherd_lmdb_space_for_map(const struct sherd_lmdb_space *space)
{
    return (uint64_t)MAP_ROOM_TIMES * space->map->size;
}

unsigned sherd_lmdb_space_chores(const struct sherd_lmdb_space *space)
{
    uint64_t fitting = sherd_lmdb_space_left(space) / CHORE_BYTES;

    return fitting < space->chores_max ? (unsigned)fitting : space->chores_max;
}

bool sherd_lmdb_space_is_exhausted(const struct sherd_lmdb_space *space, uint64_t more_bytes)
{
    return has_less_free(space, FULL_BYTES + more_bytes);
}

void sherd_lmdb_space_committed(struct sherd_lmdb_space *space)
{
    if (space->chores_max < CHORES_MAX) space->chores_max++;
    keep_headroom(space);
}

void sherd_lmdb_space_failed(struct sherd_lmdb_space *space)
{
    space->asked_us = 0;
    space->chores_max = space->chores_max / 4 + 1;
}
