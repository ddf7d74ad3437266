#include "server/store/disk/upkeep/space.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

enum {
    RESERVE_PART = 8,
    RESERVE_BYTES_MIN = 16 << 20, /* of a file system */
    RESERVE_BYTES_MAX = 64 << 20,
    KEPT_PART = 4,   /* of the reserve, that no shard may take: for deletes, and others' files */
    OTHERS_PART = 8, /* of what the store could fill beyond OTHERS_FROM_BYTES */
    OTHERS_FROM_BYTES = 512 << 20,
    SHORT_PART = 16, /* of the capacity: with less left for values, space is short */
    SHORT_BYTES_MAX = 256 << 20,
    MAP_TIMES = 4, /* a map goes into the log and the index, and may double */
    HEADROOM_BYTES = 3 << 20,
    HEADROOM_STEP_BYTES = 1 << 20,
    CHECKPOINT_BYTES = 1 << 20, /* of the headroom, which deletes leave alone */
    PERIOD_US = 100000,
};

static constexpr uint64_t OTHERS_BYTES_MAX = UINT64_C(4) << 30; /* twice the quota of an etcd */

static uint64_t less(uint64_t a, uint64_t b) { return a > b ? a - b : 0; }

static uint64_t for_map(const struct sherd_disk_space *space)
{
    return MAP_TIMES * (uint64_t)space->state->notes[SHERD_NOTE_MAP].size;
}

/* About what the next checkpoints will write. */
static uint64_t for_tables(const struct sherd_disk_space *space)
{
    const struct sherd_disk_state *s = space->state;

    return (sherd_disk_table_bytes(s->active) + sherd_disk_table_bytes(s->frozen)) / 2;
}

static void measure(struct sherd_disk_job *job)
{
    struct sherd_disk_space *space = (struct sherd_disk_space *)job;
    const struct sherd_disk_folder *folder = &space->state->folder;
    struct sherd_disk_measurement *m = &space->next;
    struct statvfs system;
    struct stat lock;

    m->headroom_bytes = sherd_disk_folder_keep_headroom(folder, m->headroom_bytes);
    m->index_bytes = sherd_disk_index_bytes(space->state->reader.index);
    m->is_deleted = fstat(folder->lock, &lock) == 0 && lock.st_nlink == 0;

    /* What was written while this job waited must not count twice. */
    uint64_t meanwhile = less(space->state->log.written_end, space->began_at);

    m->appended_bytes += meanwhile;
    m->segment_bytes += meanwhile;
    if (fstatvfs(folder->fd, &system) < 0) return;
    m->system_bytes = (uint64_t)system.f_blocks * system.f_frsize;
    m->free_bytes = (uint64_t)system.f_bavail * system.f_frsize;
}

static void on_measured(struct sherd_disk_job *job)
{
    struct sherd_disk_space *space = (struct sherd_disk_space *)job;

    space->last = space->next;
}

static uint64_t appended(const struct sherd_disk_space *space)
{
    const struct sherd_disk_log *log = &space->state->log;

    return log->appended_bytes - space->last.appended_bytes + log->open.changes.size;
}

void sherd_disk_space_step(struct sherd_disk_space *space, uint64_t now_us)
{
    struct sherd_disk_state *s = space->state;
    uint64_t unwritten = sherd_disk_log_end(&s->log) - s->log.durable_end;
    bool is_first = space->began_us == 0;

    if (space->job.is_busy || (!is_first && now_us - space->began_us < PERIOD_US)) return;
    space->began_us = now_us;
    space->began_at = s->log.durable_end;
    space->next = space->last;
    space->next.appended_bytes = s->log.appended_bytes - unwritten;
    space->next.segment_bytes = less(sherd_disk_segments_bytes(&s->totals.segments), unwritten);
    space->next.headroom_bytes =
        roundup(HEADROOM_BYTES + for_map(space) + for_tables(space), (uint64_t)HEADROOM_STEP_BYTES);
    space->job = (struct sherd_disk_job){.run = measure, .done = on_measured};
    if (is_first) {
        sherd_disk_reader_release(&s->reader);
        measure(&space->job);
        on_measured(&space->job);
    } else {
        sherd_disk_workers_submit(&s->workers, SHERD_DISK_UPKEEP, &space->job);
    }
}

static uint64_t whole_of_system(const struct sherd_disk_measurement *m)
{
    return m->free_bytes + m->segment_bytes + m->index_bytes + m->headroom_bytes;
}

/* What is left to other programs, unless the operator has shared the file system out. */
static uint64_t share_of_others(const struct sherd_disk_space *space)
{
    if (space->limit_bytes != 0) return 0;
    return MIN(less(whole_of_system(&space->last), OTHERS_FROM_BYTES) / OTHERS_PART,
               OTHERS_BYTES_MAX);
}

/* What the segments and the index may take together. */
static uint64_t capacity(const struct sherd_disk_space *space, bool use_reserve)
{
    uint64_t of_system =
        MIN(MAX(space->last.system_bytes / RESERVE_PART, RESERVE_BYTES_MIN), RESERVE_BYTES_MAX);
    uint64_t of_limit = MIN(space->limit_bytes / RESERVE_PART, RESERVE_BYTES_MAX);
    uint64_t of_others = share_of_others(space);

    if (use_reserve) {
        of_system = of_system / KEPT_PART + HEADROOM_BYTES;
        of_limit /= KEPT_PART;
        of_others /= 2;
    }

    uint64_t bytes = less(whole_of_system(&space->last), of_system + of_others);

    if (space->limit_bytes != 0)
        bytes =
            MIN(bytes, less(space->limit_bytes, of_limit + HEADROOM_BYTES + HEADROOM_STEP_BYTES));
    return less(bytes, for_map(space));
}

uint64_t sherd_disk_space_for_values(const struct sherd_disk_space *space, bool use_reserve)
{
    return less(capacity(space, use_reserve), space->last.segment_bytes + space->last.index_bytes +
                                                  appended(space) + for_tables(space));
}

uint64_t sherd_disk_space_for_upkeep(const struct sherd_disk_space *space)
{
    return less(space->last.free_bytes + space->last.headroom_bytes,
                appended(space) + for_map(space) + CHECKPOINT_BYTES);
}

bool sherd_disk_space_is_short(const struct sherd_disk_space *space)
{
    return sherd_disk_space_for_values(space, false) <=
           MIN(capacity(space, false) / SHORT_PART, SHORT_BYTES_MAX);
}

void sherd_disk_space_capacity(const struct sherd_disk_space *space, struct sherd_store_stats *out)
{
    out->bytes_max = whole_of_system(&space->last) - share_of_others(space);
    if (space->limit_bytes != 0) out->bytes_max = MIN(out->bytes_max, space->limit_bytes);
    out->bytes_max = MAX(out->bytes_max, out->bytes);
    out->bytes_soft_max = capacity(space, false);
}
