#include "server/store/disk/upkeep/compact.h"

#include <fcntl.h>
#include <sherd/ecc.h>
#include <unistd.h>

#include "server/store/disk/upkeep/live.h"

enum {
    /* A segment is compacted if that gains one part in so many of it. */
    BUSY_PART = 3,
    IDLE_PART = 8,
    SHORT_PART = 32,
    LAST_GAIN_MIN = 256 << 10, /* for which the last segment is ended */
    CHOICE_US = 100000,
    REST_US = 60000000,
    STEP_ITEMS = 128,
    BACKLOG_BYTES = 2 << 20, /* of the open group, beyond which moves wait */
    TRIM_BYTES = 256 << 10,
    BLOCK_BYTES = 4096,
};

void sherd_disk_compactor_init(struct sherd_disk_compactor *c,
                               const struct sherd_disk_checkpoint *checkpoint,
                               const struct sherd_disk_space *space, struct sherd_disk_scrub *scrub)
{
    struct sherd_disk_state *state = checkpoint->state;

    *c = (struct sherd_disk_compactor){
        .state = state,
        .checkpoint = checkpoint,
        .space = space,
        .scrub = scrub,
        .walk = {.folder = &state->folder, .workers = &state->workers},
    };
}

void sherd_disk_compactor_fini(struct sherd_disk_compactor *c)
{
    sherd_disk_walk_fini(&c->walk);
    sherd_disk_buffer_fini(&c->before);
    sherd_disk_buffer_fini(&c->after);
}

void sherd_disk_compactor_undo(struct sherd_disk_compactor *c)
{
    c->is_walking = false;
    if (!c->trim.is_busy) c->trim_to = 0;
}

/* ---- choosing ---- */

static uint64_t gain_of(const struct sherd_disk_segment *s)
{
    return s->end - s->first - MIN(s->live_bytes, s->end - s->first);
}

static double share_of(const struct sherd_disk_segment *s)
{
    return (double)gain_of(s) / (double)MAX(s->end - s->first, 1);
}

static void choose(struct sherd_disk_compactor *c, uint64_t now_us, bool is_idle)
{
    const struct sherd_disk_segments *segments = &c->state->totals.segments;
    const struct sherd_disk_segment *last = sherd_disk_segments_last(segments), *best = nullptr;
    bool is_short = sherd_disk_space_is_short(c->space);
    double least = 1.0 / (is_short ? SHORT_PART : is_idle ? IDLE_PART : BUSY_PART);

    if ((is_short || is_idle) && gain_of(last) >= LAST_GAIN_MIN && share_of(last) >= least)
        c->state->log.must_end_segment = true;
    for (const struct sherd_disk_segment *s = segments->list; s < last; s++) {
        if (sherd_disk_segment_is_dead(s) || now_us < s->rest_us || share_of(s) < least ||
            s->end > c->state->log.durable_end)
            continue;
        best = s;
        least = share_of(s);
    }
    if (!best) {
        c->chosen_us = now_us;
        sherd_disk_compactor_fini(c);
        return;
    }
    sherd_disk_walk_begin(&c->walk, best->start, best->first, best->end);
    c->is_walking = true;
}

/* ---- trimming ---- */

static void trim(struct sherd_disk_job *job)
{
    struct sherd_disk_compactor *c = (struct sherd_disk_compactor *)job;
    int fd = sherd_disk_folder_open_segment(&c->state->folder, c->trim_segment, O_WRONLY);
    uint64_t size = (c->trim_to - c->trim_segment) / BLOCK_BYTES * BLOCK_BYTES;

    c->has_trimmed =
        fd >= 0 && fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, (off_t)size) == 0;
    if (fd >= 0) close(fd);
}

static void on_trimmed(struct sherd_disk_job *job)
{
    struct sherd_disk_compactor *c = (struct sherd_disk_compactor *)job;
    struct sherd_disk_segment *s =
        sherd_disk_segments_find(&c->state->totals.segments, c->trim_segment);

    if (s && c->has_trimmed) s->first = c->trim_to;
    c->trim_to = 0;
}

/* A replay needs the commits behind the checkpoint, and a gap may hide a live shard. */
static void trim_if_due(struct sherd_disk_compactor *c, const struct sherd_disk_segment *segment)
{
    uint64_t to = MIN(c->walk.at, c->checkpoint->position);

    if (c->trim_to == 0 && !c->walk.has_gap && to == c->walk.at &&
        to >= segment->first + TRIM_BYTES && sherd_disk_space_is_short(c->space)) {
        c->trim_segment = segment->start;
        c->trim_to = to;
        c->trim_group = c->group;
    }
    if (c->trim_to == 0 || c->trim.is_busy || c->trim_group > c->state->log.durable) return;
    c->trim = (struct sherd_disk_job){.run = trim, .done = on_trimmed};
    sherd_disk_workers_submit(&c->state->workers, SHERD_DISK_UPKEEP, &c->trim);
}

/* ---- moving ---- */

struct move {
    uint64_t from, to;
};

static int readdress(void *context, size_t, uint64_t *address)
{
    const struct move *m = context;

    if (*address == m->from) *address = m->to;
    return 0;
}

/* A shard moves as it is, even if it is damaged: its CRC stays in the record. It leaves the scrub's
 * present round that way, so it is checked here. */
static int move_if_live(struct sherd_disk_compactor *c, const struct sherd_disk_item *item)
{
    struct sherd_disk_state *s = c->state;
    struct move move = {item->address, sherd_disk_log_end(&s->log)};
    struct sherd_disk_live live;
    struct sherd_bytes body;
    int rc = sherd_disk_find_live(s, item, &live);

    if (rc != 1) return rc;
    if (sherd_disk_space_for_upkeep(c->space) < item->size + 2 * live.records.size) return -ENOSPC;
    rc = sherd_disk_walk_body(&c->walk, item, &body);
    if (rc < 0) return rc == -EIO ? 0 : rc;
    if (sherd_disk_buffer_set(&c->before, live.records) < 0 ||
        sherd_disk_buffer_set(&c->after, live.records) < 0)
        return -ENOMEM;
    if (sherd_crc32c(body.data, body.size) != live.crc)
        sherd_disk_scrub_suspect(c->scrub, move.to, move.to + 1);
    sherd_stored_relocate(live.records, c->after.data, readdress, &move);
    return sherd_disk_state_replace(s, sherd_disk_state_name(s, item->partition, item->hash),
                                    sherd_disk_buffer_view(&c->before),
                                    sherd_disk_buffer_view(&c->after), body);
}

/* Its count may stay above zero for records that a salvage has lost. */
static void finish(struct sherd_disk_compactor *c, struct sherd_disk_segment *segment,
                   uint64_t now_us)
{
    if (c->group > c->state->log.durable) return;
    c->is_walking = false;
    segment->is_emptied = !c->walk.has_gap;
    segment->rest_us = now_us + REST_US;
    if (!sherd_disk_segment_is_dead(segment))
        sherd_disk_scrub_suspect(c->scrub, segment->first, segment->end);
}

bool sherd_disk_compactor_step(struct sherd_disk_compactor *c, uint64_t now_us, bool is_idle)
{
    struct sherd_disk_state *s = c->state;

    if (s->log.fault < 0 || c->walk.job.is_busy) return false;
    if (!c->is_walking && now_us - c->chosen_us >= CHOICE_US) choose(c, now_us, is_idle);

    struct sherd_disk_segment *segment =
        sherd_disk_segments_find(&s->totals.segments, c->walk.segment);

    if (!segment || sherd_disk_segment_is_dead(segment)) c->is_walking = false;
    if (!c->is_walking) return false;
    trim_if_due(c, segment);
    for (unsigned i = 0; i < STEP_ITEMS; i++) {
        struct sherd_disk_item item;

        if (sherd_disk_log_backlog(&s->log) >= BACKLOG_BYTES) return false;

        int rc = sherd_disk_walk_peek(&c->walk, &item);

        if (rc == 0) finish(c, segment, now_us);
        if (rc != 1 || move_if_live(c, &item) < 0) return false;
        c->walk.at = sherd_disk_item_end(&item);
        c->group = s->changed_in;
    }
    return true;
}
