#include "server/store/disk/engine.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include "client/base/clock.h"
#include "server/store/disk/replay.h"
#include "server/store/disk/upgrade/upgrade.h"

enum {
    LAZY_US = 20000, /* changes that nobody waits for stay in the open group for so long */
    LAZY_BYTES = 1 << 20,
    IDLE_US = 1000000,
    LOOK_US = 100000,
    FIRST_ADDRESS = 1, /* 0 says that a shard is inline */
    DEFAULT_MEMORY_BYTES = 1 << 30,
};

static uint64_t part_of(uint64_t bytes, unsigned parts, unsigned least_mib, unsigned most_mib)
{
    return MIN(MAX(bytes / parts, (uint64_t)least_mib << 20), (uint64_t)most_mib << 20);
}

void sherd_disk_engine_limit_memory(struct sherd_disk_engine *e, uint64_t process_bytes,
                                    bool is_shared)
{
    e->table_bytes_max = part_of(process_bytes, 32, 1, 32);
    e->backlog_bytes_max = part_of(process_bytes, 64, 2, 16);
    e->state.fetcher.bytes_max = part_of(process_bytes, 64, 2, 64);
    sherd_disk_index_limit(e->state.reader.index, part_of(process_bytes, 32, 2, 1024));
    sherd_disk_recent_limit(&e->state.recent, part_of(process_bytes, is_shared ? 32 : 5, 1, 2048));
}

/* ---- opening ---- */

static int create(struct sherd_disk_engine *e)
{
    struct sherd_disk_state *s = &e->state;
    int rc = sherd_disk_folder_remove_segments(&s->folder);

    if (rc == 0) rc = sherd_disk_folder_make_identity(&s->folder);
    if (rc == 0) rc = sherd_disk_index_open(&s->folder, true, &s->reader.index);
    if (rc == 0) rc = sherd_disk_segments_add(&s->totals.segments, FIRST_ADDRESS, FIRST_ADDRESS);
    if (rc < 0) return rc;
    sherd_disk_log_init(&s->log, &s->folder, &s->workers, &s->totals, 0);
    rc = sherd_disk_checkpoint_complete(&e->checkpoint);
    return rc < 0 ? rc : sherd_disk_folder_mark_current(&s->folder);
}

static int reopen(struct sherd_disk_engine *e)
{
    struct sherd_disk_state *s = &e->state;
    int rc = sherd_disk_index_open(&s->folder, false, &s->reader.index);

    if (rc == 0) rc = sherd_disk_checkpoint_load(&e->checkpoint);
    if (rc == 0) rc = sherd_disk_replay(s, &e->scrub, &e->checkpoint.has_lost_order);
    return rc < 0 ? rc : sherd_disk_checkpoint_load_damage(&e->checkpoint);
}

static int admit(const struct sherd_disk_state *s, const struct sherd_store_disk_config *config)
{
    struct sherd_bytes notes[SHERD_NOTES];

    for (unsigned i = 0; i < SHERD_NOTES; i++)
        notes[i] = sherd_disk_buffer_view(&s->notes[i]);
    return config->admit ? config->admit(config->context, notes) : 0;
}

int sherd_disk_engine_open(struct sherd_disk_engine *e,
                           const struct sherd_store_disk_config *config)
{
    struct sherd_disk_state *s = &e->state;
    enum sherd_disk_content content = SHERD_DISK_EMPTY;
    struct statfs system;
    int rc = sherd_disk_state_open(s, config->directory);

    e->broken = -EBADF; /* so that closing writes nothing */
    e->checkpoint.state = e->space.state = s;
    e->cleaner.checkpoint = &e->checkpoint;
    e->space.limit_bytes = config->max_bytes;
    if (rc == 0) rc = sherd_disk_folder_inspect(&s->folder, &content);
    if (rc < 0) return rc;
    switch (content) {
    case SHERD_DISK_EMPTY: rc = create(e); break;
    case SHERD_DISK_UNKNOWN: rc = sherd_disk_upgrade(&e->checkpoint, &e->scrub, config); break;
    case SHERD_DISK_CURRENT:
        rc = reopen(e);
        if (rc == 0) rc = admit(s, config);
    }
    if (rc == 0) rc = sherd_disk_remove_strays(s);
    if (rc < 0) return rc;
    sherd_disk_log_fini(&s->log);
    sherd_disk_log_init(&s->log, &s->folder, &s->workers, &s->totals, config->sync_ms);
    s->seen = s->changed_in = s->dropped_in = 0;
    s->fetcher.is_in_memory = fstatfs(s->folder.fd, &system) == 0 && system.f_type == TMPFS_MAGIC;
    sherd_disk_scrub_init(&e->scrub, s);
    sherd_disk_compactor_init(&e->compactor, &e->checkpoint, &e->space, &e->scrub);
    sherd_disk_engine_limit_memory(
        e, config->memory_bytes ? config->memory_bytes : DEFAULT_MEMORY_BYTES, false);
    e->written_us = sherd_clock_now_us();
    sherd_disk_space_step(&e->space, e->written_us);
    e->broken = 0;
    return 0;
}

/* ---- commits ---- */

static void await(struct sherd_disk_state *s, const struct sherd_disk_job *job)
{
    sherd_disk_reader_release(&s->reader);
    sherd_disk_workers_await(&s->workers, job);
}

/* Takes back all that is not durable. Returns why, unless that was nothing. */
static int undo(struct sherd_disk_engine *e)
{
    struct sherd_disk_state *s = &e->state;

    await(s, &s->log.job); /* which is busy only if there was no memory for a change */

    int why = s->log.failure < 0 ? s->log.failure : e->refused;
    bool is_any = e->refused < 0 || s->log.open.has_changes || s->log.written.has_changes;
    int rc = sherd_disk_state_undo(s, &s->log.open);

    sherd_disk_checkpoint_thaw(&e->checkpoint);
    if (rc == 0) rc = sherd_disk_state_undo(s, &s->log.written);
    sherd_disk_log_discard(&s->log);
    sherd_disk_compactor_undo(&e->compactor);
    e->refused = 0;
    e->undos += is_any;
    if (rc < 0 || why == -ENOTRECOVERABLE) return e->broken = -ENOTRECOVERABLE;
    return is_any ? why : 0;
}

static bool is_worth_writing(const struct sherd_disk_engine *e, uint64_t awaited, uint64_t now_us)
{
    const struct sherd_disk_log *log = &e->state.log;

    return log->open.began_us == 0 || MAX(awaited, e->compactor.group) >= log->number ||
           e->wants_checkpoint || now_us - log->open.began_us >= LAZY_US ||
           sherd_disk_log_backlog(log) >= LAZY_BYTES;
}

static void do_upkeep(struct sherd_disk_engine *e, uint64_t now_us)
{
    struct sherd_disk_state *s = &e->state;
    bool is_idle = now_us - e->written_us >= IDLE_US, was_impatient = s->reader.is_impatient;
    bool is_short = sherd_disk_space_is_short(&e->space);
    bool is_look_due = now_us - e->looked_us >= LOOK_US;
    /* While clients only read, dead space does not grow. So compaction can take its time. */
    bool yields = !is_short && now_us - e->read_us < LOOK_US && now_us - e->written_us >= LOOK_US;

    s->reader.is_impatient = true;
    e->has_work =
        (!yields || is_look_due) && sherd_disk_compactor_step(&e->compactor, now_us, is_idle);
    s->reader.is_impatient = was_impatient;
    sherd_disk_space_step(&e->space, now_us);
    if (!s->frozen && sherd_disk_table_bytes(s->active) >= e->table_bytes_max)
        e->wants_checkpoint = true;
    if (!is_look_due) return;
    e->looked_us = now_us;
    sherd_disk_fetcher_tidy(&s->fetcher, now_us);
    if (sherd_disk_cleaner_step(&e->cleaner, now_us)) e->wants_checkpoint = true;
    if (!s->frozen && sherd_disk_checkpoint_is_due(&e->checkpoint, is_idle || is_short))
        e->wants_checkpoint = true;
}

int sherd_disk_engine_step(struct sherd_disk_engine *e, uint64_t awaited)
{
    struct sherd_disk_state *s = &e->state;
    uint64_t position = e->checkpoint.position;

    sherd_disk_workers_collect(&s->workers);

    uint64_t now_us = sherd_clock_now_us();

    if (!e->checkpoint.job.is_busy && e->checkpoint.result == -ENOTRECOVERABLE)
        e->broken = -ENOTRECOVERABLE;
    if (e->broken < 0) return e->broken;
    if (s->log.failure < 0 || e->refused < 0) return undo(e);
    if (e->was_written) e->written_us = now_us;
    if (e->was_read) e->read_us = now_us;
    e->was_written = e->was_read = false;
    if (position != e->checkpoint.position) e->space.began_us = 1; /* it has freed space */
    do_upkeep(e, now_us);
    if (is_worth_writing(e, awaited, now_us)) sherd_disk_log_submit(&s->log);
    if (e->wants_checkpoint && s->log.open.began_us == 0) {
        e->wants_checkpoint = false;
        if (!s->frozen) sherd_disk_checkpoint_freeze(&e->checkpoint);
    }
    sherd_disk_state_repeat_notes(s);
    sherd_disk_checkpoint_step(&e->checkpoint);
    sherd_disk_reader_release(&s->reader);
    return 0;
}

int sherd_disk_engine_sync(struct sherd_disk_engine *e)
{
    struct sherd_disk_state *s = &e->state;
    uint64_t awaited = s->changed_in;
    int rc = sherd_disk_engine_step(e, awaited);

    while (rc == 0 && s->log.durable < awaited) {
        await(s, &s->log.job);
        if (s->log.failure < 0) return undo(e);
        if (s->log.durable < awaited) rc = sherd_disk_engine_step(e, awaited);
    }
    if (rc == 0 && sherd_disk_engine_is_behind(e, 1)) await(s, &e->checkpoint.job);
    return rc;
}

bool sherd_disk_engine_is_behind(const struct sherd_disk_engine *e, unsigned times)
{
    const struct sherd_disk_state *s = &e->state;

    return sherd_disk_log_backlog(&s->log) >= times * e->backlog_bytes_max ||
           (s->frozen && sherd_disk_table_bytes(s->active) >= times * e->table_bytes_max);
}

/* A checkpoint spares the next start the replay. */
void sherd_disk_engine_close(struct sherd_disk_engine *e)
{
    struct sherd_disk_state *s = &e->state;

    await(s, nullptr);
    if (e->broken == 0) undo(e);
    if (e->broken == 0 && s->log.fault == 0 &&
        sherd_disk_log_end(&s->log) != e->checkpoint.position)
        sherd_disk_checkpoint_complete(&e->checkpoint);
    sherd_disk_compactor_fini(&e->compactor);
    sherd_disk_scrub_fini(&e->scrub);
    sherd_disk_checkpoint_fini(&e->checkpoint);
    sherd_disk_state_close(s);
}
