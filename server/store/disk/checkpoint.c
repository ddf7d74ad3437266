#include "server/store/disk/checkpoint.h"

#include "client/base/clock.h"
#include "client/base/log.h"
#include "coord/base/assert.h"

enum {
    REPLAY_BYTES_MAX = 512 << 20,
    DEAD_BYTES_MIN = 4 << 20, /* of segments, or one part in DEAD_PART, are worth a checkpoint */
    DEAD_PART = 64,
    SOON_US = 1000000, /* each one costs the index a merge, so the next one waits for more */
    SOON_DEAD_PART = 4,
    SHRUNK_BYTES_MIN = 1 << 20,
    PERIOD_US = 60000000, /* damage to the log matters only until its changes are in the index */
    RETRY_US = 1000000,
    HEADROOM_STEP_BYTES = 256 << 10,
    SALVAGED_FILE_BYTES = 64 << 20,
};

static const struct sherd_bytes STATE_KEY = {(const uint8_t[]){SHERD_DISK_STATE}, 1};

static struct sherd_bytes generation_key(enum sherd_disk_kind kind, uint16_t partition,
                                         uint32_t generation, uint8_t out[SHERD_DISK_NAME_BYTES])
{
    return sherd_disk_key(kind, (struct sherd_disk_name){partition, generation, 0}, out);
}

/* ---- salvage, in a worker ---- */

/* Returns -EUCLEAN if only the beginning of the range could be copied. */
static int copy_range(struct sherd_disk_reader *from, struct sherd_bytes first,
                      struct sherd_disk_index *to, size_t *bytes)
{
    struct sherd_bytes key, value;
    int rc = sherd_disk_reader_seek(from, first, &key, &value);

    for (; rc == 1; rc = sherd_disk_reader_next(from, &key, &value)) {
        sherd_disk_index_put(to, key, value);
        *bytes += key.size + value.size;
        if (*bytes < SALVAGED_FILE_BYTES) continue;
        *bytes = 0;
        rc = sherd_disk_index_finish(to);
        if (rc < 0) return rc == -EUCLEAN ? -EIO : rc;
    }
    return rc;
}

static int copy_kind(struct sherd_disk_reader *from, enum sherd_disk_kind kind,
                     struct sherd_disk_index *to, size_t *bytes)
{
    return copy_range(from, (struct sherd_bytes){&kind, 1}, to, bytes);
}

/* The older generations are copied for the cleaner, which has yet to count them. */
static int copy_partition(struct sherd_disk_checkpoint *c, uint16_t p,
                          struct sherd_disk_reader *from, struct sherd_disk_index *to,
                          size_t *bytes)
{
    uint8_t key[SHERD_DISK_NAME_BYTES];
    int rc = 0;

    for (uint32_t g = c->removed[p]; g <= c->parts[p].generation && (rc == 0 || rc == -EUCLEAN);
         g++)
        rc = copy_range(from, generation_key(SHERD_DISK_RECORDS, p, g, key), to, bytes);
    c->parts[p].is_lost = rc == -EUCLEAN;
    return rc == -EUCLEAN ? 0 : rc;
}

/* The marks become visible with the rest, when the new index takes the place of the old one. */
static int mark_losses(struct sherd_disk_checkpoint *c, struct sherd_disk_index *to)
{
    static const uint8_t order[] = {SHERD_DISK_NOTE, SHERD_NOTE_ORDER};
    uint8_t key[SHERD_DISK_NAME_BYTES];

    for (uint16_t p = 0; p < c->part_count; p++)
        if (c->parts[p].is_lost)
            sherd_disk_index_put(to,
                                 generation_key(SHERD_DISK_DAMAGE, p, c->parts[p].generation, key),
                                 (struct sherd_bytes){"", 1});
    if (c->is_order_lost)
        sherd_disk_index_put(to, (struct sherd_bytes){order, sizeof(order)},
                             (struct sherd_bytes){});
    return sherd_disk_index_finish(to);
}

/* Expiries may be lost, since the background scan finds expired values too. */
static int copy_readable(void *context, struct sherd_disk_reader *from, struct sherd_disk_index *to)
{
    struct sherd_disk_checkpoint *c = context;
    size_t bytes = 0;
    int rc = copy_kind(from, SHERD_DISK_DAMAGE, to, &bytes);

    if (rc == 0 && (rc = copy_kind(from, SHERD_DISK_EXPIRY, to, &bytes)) == -EUCLEAN) rc = 0;
    if (rc == 0) rc = copy_kind(from, SHERD_DISK_NOTE, to, &bytes);
    if (rc == 0 && (rc = copy_kind(from, SHERD_DISK_ORDERED, to, &bytes)) == -EUCLEAN) {
        c->is_order_lost = true;
        rc = 0;
    }
    for (uint16_t p = 0; rc == 0 && p < c->part_count; p++)
        rc = copy_partition(c, p, from, to, &bytes);
    if (rc == 0) rc = copy_kind(from, SHERD_DISK_STATE, to, &bytes);
    if (rc == 0) rc = sherd_disk_index_finish(to);
    if (rc == 0) rc = mark_losses(c, to);
    return rc == -EUCLEAN ? -ENOTRECOVERABLE : rc;
}

/* ---- writing, in a worker ---- */

static void put_row(void *index, const struct sherd_disk_row *row)
{
    sherd_disk_index_put(index, sherd_disk_row_key(row), sherd_disk_row_value(row));
}

static int write_file(const struct sherd_disk_checkpoint *c, struct sherd_disk_index *index)
{
    sherd_disk_table_each(c->state->frozen, put_row, index);
    sherd_disk_index_put(index, STATE_KEY, sherd_disk_buffer_view(&c->totals));
    for (uint16_t p = 0; p < c->part_count; p++) {
        uint8_t from[SHERD_DISK_NAME_BYTES], to[SHERD_DISK_NAME_BYTES];

        if (c->parts[p].cleaned == c->removed[p]) continue;
        sherd_disk_index_remove(index, generation_key(SHERD_DISK_RECORDS, p, 0, from),
                                generation_key(SHERD_DISK_RECORDS, p, c->parts[p].cleaned, to));
    }
    return sherd_disk_index_finish(index);
}

static void run(struct sherd_disk_job *job)
{
    struct sherd_disk_checkpoint *c = (struct sherd_disk_checkpoint *)job;
    struct sherd_disk_index *index = c->state->reader.index;
    const struct sherd_disk_folder *folder = &c->state->folder;
    const uint64_t *doomed = (const uint64_t *)c->doomed.data;
    uint64_t step =
        HEADROOM_STEP_BYTES + c->totals.size + sherd_disk_table_bytes(c->state->frozen) / 4;

    if (sherd_disk_index_is_damaged(index)) {
        c->result = sherd_disk_index_salvage(index, copy_readable, c);
        c->has_salvaged = c->result == 0;
        return;
    }
    c->result = write_file(c, index);
    for (int tries = 0; tries < 2 && c->result == -ENOSPC; tries++)
        if (sherd_disk_folder_use_headroom(folder, step)) c->result = write_file(c, index);
    if (c->result < 0) return;
    /* The next start removes those that are left. */
    for (size_t i = 0; i < c->doomed.size / sizeof(*doomed); i++)
        sherd_disk_folder_remove_segment(folder, doomed[i]);
    if (c->must_compact) sherd_disk_index_compact(index);
}

/* ---- the owner ---- */

static void take_losses(struct sherd_disk_checkpoint *c)
{
    struct sherd_disk_part *parts = c->state->totals.parts;
    unsigned count = 0;

    for (uint16_t p = 0; p < c->part_count; p++) {
        if (!c->parts[p].is_lost || parts[p].generation != c->parts[p].generation) continue;
        parts[p].is_damaged = true;
        count++;
    }
    log_warn("the index in %s is salvaged, and has lost %u partitions: look at the disk",
             c->state->folder.path, count);
    c->has_lost_order |= c->is_order_lost;
    c->has_salvaged = c->is_order_lost = false;
}

static void on_written(struct sherd_disk_job *job)
{
    struct sherd_disk_checkpoint *c = (struct sherd_disk_checkpoint *)job;
    struct sherd_disk_state *s = c->state;

    sherd_disk_reader_release(&s->reader); /* its cursor lacks the new file */
    c->ended_us = sherd_clock_now_us();
    if (c->has_salvaged) {
        take_losses(c);
        return;
    }
    if (c->result < 0) return;
    for (uint16_t p = 0; p < c->part_count; p++)
        c->removed[p] = c->parts[p].cleaned;
    c->position = c->end;
    sherd_disk_segments_remove_doomed(&s->totals.segments);
    sherd_disk_table_free(s->frozen);
    s->frozen = nullptr;
}

void sherd_disk_checkpoint_fini(struct sherd_disk_checkpoint *c)
{
    sherd_disk_buffer_fini(&c->totals);
    sherd_disk_buffer_fini(&c->doomed);
    free(c->parts);
}

int sherd_disk_checkpoint_load(struct sherd_disk_checkpoint *c)
{
    struct sherd_disk_state *s = c->state;
    struct sherd_bytes value;
    int rc = sherd_disk_reader_get(&s->reader, STATE_KEY, &value);

    if (rc == 0) rc = sherd_disk_totals_decode(&s->totals, s->folder.identity, value);
    for (uint8_t note = 0; rc == 0 && note < SHERD_NOTES; note++) {
        const uint8_t key[] = {SHERD_DISK_NOTE, note};

        rc = sherd_disk_reader_get(&s->reader, (struct sherd_bytes){key, sizeof(key)}, &value);
        if (rc == 0) rc = sherd_disk_buffer_set(&s->notes[note], value);
    }
    if (rc < 0) return rc;
    memcpy(c->removed, s->totals.cleaned, s->totals.part_count * sizeof(*c->removed));
    c->position = sherd_disk_segments_last(&s->totals.segments)->end;
    c->compacted_bytes = s->totals.counts[SHERD_DISK_INDEX_BYTES];
    c->frozen_us = sherd_clock_now_us();
    return 0;
}

int sherd_disk_checkpoint_load_damage(struct sherd_disk_checkpoint *c)
{
    static const enum sherd_disk_kind kind = SHERD_DISK_DAMAGE;
    struct sherd_disk_state *s = c->state;
    struct sherd_bytes key, value;
    int rc = sherd_disk_reader_seek(&s->reader, (struct sherd_bytes){&kind, 1}, &key, &value);

    for (; rc == 1; rc = sherd_disk_reader_next(&s->reader, &key, &value)) {
        struct sherd_disk_name name = sherd_disk_name_of(key);

        if (name.partition >= SHERD_PARTITIONS) return -EUCLEAN;
        if (s->totals.parts[name.partition].generation == name.generation)
            s->totals.parts[name.partition].is_damaged = true;
    }
    return rc;
}

/* The files of the index keep deleted keys until they are merged. */
static bool has_shrunk(const struct sherd_disk_checkpoint *c)
{
    const struct sherd_disk_totals *t = &c->state->totals;

    for (uint16_t p = 0; p < t->part_count; p++)
        if (t->cleaned[p] != t->parts[p].generation) return false;
    return c->compacted_bytes >= t->counts[SHERD_DISK_INDEX_BYTES] * 3 / 2 + SHRUNK_BYTES_MIN;
}

bool sherd_disk_checkpoint_is_due(const struct sherd_disk_checkpoint *c, bool is_eager)
{
    const struct sherd_disk_state *s = c->state;
    const struct sherd_disk_segments *segments = &s->totals.segments;
    uint64_t dead_bytes = 0, age_us = sherd_clock_now_us() - c->frozen_us;

    if (sherd_disk_log_end(&s->log) - c->position >= REPLAY_BYTES_MAX ||
        sherd_disk_index_is_damaged(s->reader.index))
        return true;
    for (size_t i = 0; i + 1 < segments->count; i++)
        if (sherd_disk_segment_is_dead(&segments->list[i]))
            dead_bytes += segments->list[i].end - segments->list[i].first + 1;
    if (s->changes != c->changes && age_us >= PERIOD_US) return true;
    if (is_eager) return dead_bytes > 0 || has_shrunk(c);
    return dead_bytes >= MAX(DEAD_BYTES_MIN, s->totals.counts[SHERD_DISK_LOG_BYTES] /
                                                 (age_us < SOON_US ? SOON_DEAD_PART : DEAD_PART));
}

static void spare_segments(struct sherd_disk_segments *segments)
{
    for (size_t i = 0; i < segments->count; i++)
        segments->list[i].is_doomed = false;
}

static int doom_segments(struct sherd_disk_checkpoint *c, struct sherd_disk_segments *segments)
{
    c->doomed.size = 0;
    for (struct sherd_disk_segment *s = segments->list; s < sherd_disk_segments_last(segments);
         s++) {
        if (c->keeps_segments || !sherd_disk_segment_is_dead(s)) continue;
        if (sherd_disk_buffer_reserve(&c->doomed, sizeof(s->start)) < 0) return -ENOMEM;
        memcpy(c->doomed.data + c->doomed.size, &s->start, sizeof(s->start));
        c->doomed.size += sizeof(s->start);
        s->is_doomed = true;
        sherd_disk_segment_close(s); /* the last close of a removed file would wait for the disk */
    }
    return 0;
}

int sherd_disk_checkpoint_freeze(struct sherd_disk_checkpoint *c)
{
    struct sherd_disk_state *s = c->state;
    struct sherd_disk_totals *t = &s->totals;
    struct sherd_disk_table *fresh = sherd_disk_table_new();

    SHERD_ASSERT(!s->frozen && s->log.open.began_us == 0);
    free(c->parts);
    c->part_count = 0;
    c->parts = calloc(t->part_count + 1U, sizeof(*c->parts));
    if (!fresh || !c->parts || doom_segments(c, &t->segments) < 0 ||
        sherd_disk_totals_encode(t, s->folder.identity, &c->totals) < 0) {
        spare_segments(&t->segments);
        sherd_disk_table_free(fresh);
        return -ENOMEM;
    }
    c->job = (struct sherd_disk_job){.run = run, .done = on_written};
    c->part_count = t->part_count;
    for (uint16_t p = 0; p < t->part_count; p++)
        c->parts[p] = (struct sherd_disk_frozen_part){t->parts[p].generation, t->cleaned[p], false};
    c->must_compact = has_shrunk(c);
    if (c->must_compact) c->compacted_bytes = 0;
    c->compacted_bytes = MAX(c->compacted_bytes, t->counts[SHERD_DISK_INDEX_BYTES]);
    c->changes = s->changes;
    c->frozen_us = sherd_clock_now_us();
    c->group = s->log.number - 1;
    c->end = sherd_disk_log_end(&s->log);
    s->frozen = s->active;
    s->active = fresh;
    return 0;
}

void sherd_disk_checkpoint_step(struct sherd_disk_checkpoint *c)
{
    struct sherd_disk_state *s = c->state;

    if (!s->frozen || c->job.is_busy || c->group > s->log.durable) return;
    if (c->result < 0 && sherd_clock_now_us() - c->ended_us < RETRY_US) return;
    sherd_disk_reader_release(&s->reader); /* the index may have to be opened again */
    sherd_disk_workers_submit(&s->workers, SHERD_DISK_UPKEEP, &c->job);
}

void sherd_disk_checkpoint_thaw(struct sherd_disk_checkpoint *c)
{
    struct sherd_disk_state *s = c->state;

    if (!s->frozen || c->group <= s->log.durable) return;
    sherd_disk_table_free(s->active);
    s->active = s->frozen;
    s->frozen = nullptr;
    c->part_count = 0;
    spare_segments(&s->totals.segments);
}

static int write_frozen(struct sherd_disk_checkpoint *c)
{
    c->result = 0;
    while (c->state->frozen && c->result == 0) {
        sherd_disk_checkpoint_step(c);
        sherd_disk_reader_release(&c->state->reader);
        sherd_disk_workers_await(&c->state->workers, &c->job);
    }
    return c->result;
}

int sherd_disk_checkpoint_complete(struct sherd_disk_checkpoint *c)
{
    SHERD_ASSERT(c->state->log.durable == c->state->log.number - 1);
    sherd_disk_reader_release(&c->state->reader);
    sherd_disk_workers_await(&c->state->workers, &c->job);

    int rc = write_frozen(c);

    if (rc == 0) rc = sherd_disk_checkpoint_freeze(c);
    return rc < 0 ? rc : write_frozen(c);
}
