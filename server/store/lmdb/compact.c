#include "server/store/lmdb/compact.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    /* A segment is worth compacting if one in so many of its bytes is dead. */
    ALWAYS_PART = 2,
    IDLE_PART = 8,
    PRESSED_PART = 32, /* while the store has too many dead bytes, or little room */
    DEAD_BYTES_MIN = 64 << 10,

    /* Index and dead bytes together may take a quarter of the live bytes. The dead ones may always
     * take a tenth, since with fewer each write would have too many others moved. */
    OVERHEAD_PART = 4,
    DEAD_PART_MIN = 10,
    DEAD_BYTES_ALLOWED = 1 << 20,

    STEP_BYTES = 256 << 10, /* of a segment, that a turn with writes passes ... */
    STEP_TIMES = 10,        /* ... and so many for each byte that it wrote */
    IDLE_STEP_BYTES = 16 << 20,
    SURVEY_US = 100000,
    SURVEY_BYTES = 1 << 20, /* when so many more are dead, the next survey is due at once */
    REST_US = 2000000,      /* before a segment that kept live bytes is tried again */
};

static struct sherd_segments *segments_of(const struct sherd_lmdb_compactor *c)
{
    return &c->shards->segments;
}

/* Choosing a segment */

static uint64_t surplus(uint64_t a, uint64_t b) { return a > b ? a - b : 0; }

/* Returns how many more dead bytes there are than are allowed. */
static uint64_t excess_bytes(const struct sherd_lmdb_compactor *c)
{
    const struct sherd_segments *all = segments_of(c);
    uint64_t allowed =
        surplus(all->live_bytes / OVERHEAD_PART, c->space->file_bytes + c->space->headroom_bytes);

    allowed = MAX(allowed, MAX(all->live_bytes / DEAD_PART_MIN, DEAD_BYTES_ALLOWED));
    return surplus(surplus(all->disk_bytes, all->live_bytes), allowed);
}

/* Returns the segment with the largest share of dead bytes, if one in `part` is, or else NULL. */
static struct sherd_segment *survey(struct sherd_lmdb_compactor *c, unsigned part, bool is_idle)
{
    const struct sherd_segments *all = segments_of(c);
    struct sherd_segment *best = NULL, *last = sherd_segments_last(all);
    double best_share = 1.0 / part;

    for (struct sherd_segment *s = all->list; s <= last; s++) {
        uint64_t disk_bytes = s == last ? s->size : s->disk_bytes;
        uint64_t dead = surplus(disk_bytes, s->live_bytes);
        if (s != last && s->live_bytes == 0) {
            c->has_empty = true;
            continue;
        }
        /* Under writes the open segment soon ends by itself. */
        if (dead < DEAD_BYTES_MIN || (s == last && !is_idle)) continue;
        if (s->compacted_us != 0 && c->surveyed_us - s->compacted_us < REST_US) continue;
        if ((double)dead < best_share * (double)disk_bytes) continue;
        best = s;
        best_share = (double)dead / (double)disk_bytes;
    }
    return best;
}

static bool has_room_to_move(const struct sherd_lmdb_compactor *c, uint64_t bytes)
{
    const struct sherd_lmdb_totals *totals = &c->metadata->now;

    return sherd_lmdb_space_can_move(c->space, totals->next_id - totals->tail_id + bytes);
}

static void choose(struct sherd_lmdb_compactor *c, bool is_idle)
{
    const struct sherd_segments *all = segments_of(c);
    const uint64_t now_us = sherd_clock_now_us();
    bool is_short = sherd_lmdb_space_is_short(c->space);
    unsigned part = is_idle ? IDLE_PART : ALWAYS_PART;
    const struct sherd_segment *segment = NULL;

    if (now_us - c->surveyed_us < SURVEY_US && c->surveyed_us != 0 &&
        all->died_bytes - c->surveyed_died_bytes < SURVEY_BYTES)
        return;
    c->surveyed_us = now_us;
    c->surveyed_died_bytes = all->died_bytes;
    if (is_short || c->excess_bytes > 0) part = PRESSED_PART;
    segment = survey(c, part, is_idle || is_short);
    if (!segment || (is_short && c->has_empty)) return; /* removing those makes room to move */
    if (segment == sherd_segments_last(all)) {
        /* On a full disk the tail cannot be written, and stays in the database. */
        if (!has_room_to_move(c, 0) && c->metadata->now.tail_id != c->metadata->now.next_id) return;
        c->shards->must_end_segment = c->shards->env->changed = true;
        return;
    }
    c->next = segment->start;
    c->end = segment->start + segment->size;
    c->is_punching = segment->compacted_us != 0 ||
                     sherd_lmdb_space_for_values(c->space, true, true) < segment->live_bytes;
}

/* Moving */

/* Notes that a shard is dead with this turn. */
static void add_hole(struct sherd_lmdb_compactor *c, const struct sherd_lmdb_shard *s)
{
    unsigned count = c->hole_count;

    if (!c->is_punching) return;
    if (count == 0 || c->holes[count - 1].address + c->holes[count - 1].size != s->address) {
        c->holes[count].address = s->address;
        c->holes[count].size = 0;
        c->hole_count++;
    }
    c->holes[c->hole_count - 1].size += sherd_lmdb_shard_bytes(s);
}

/* Appends a copy of the shard, and sets *address. That stays 0 if the shard must stay for now. */
static int copy_shard(struct sherd_lmdb_compactor *c, const struct sherd_lmdb_shard *s,
                      uint64_t *address)
{
    const uint64_t offset = s->address + SHERD_STORED_HEADER_BYTES - c->window_address;
    struct sherd_lmdb_shard copy = {s->name, c->metadata->now.next_id, s->size};
    uint8_t *own = NULL;
    int rc = 0;

    if (!has_room_to_move(c, sherd_lmdb_shard_bytes(s)) ||
        sherd_segments_reserve(segments_of(c), s->name.partition) < 0 ||
        sherd_lmdb_index_reserve(&c->journal->index[s->name.partition]) < 0)
        return 0;
    if (offset + s->size > c->window_size) {
        own = malloc(s->size);
        if (!own || sherd_lmdb_shard_copy(c->shards, s, own) < 0) {
            free(own);
            return 0;
        }
    }
    rc = sherd_lmdb_shard_put(c->shards, &copy, own ? own : c->window + offset);
    free(own);
    sherd_lmdb_shard_release(c->shards, s);
    c->space->put_bytes += sherd_lmdb_shard_bytes(s);
    *address = copy.address;
    return rc;
}

struct move {
    struct sherd_lmdb_compactor *compactor;
    const struct sherd_lmdb_shard *shard;
    bool is_live;
    uint64_t address; /* of the copy, or 0 */
};

static int move_if_named(void *context, size_t size, uint64_t *address)
{
    struct move *move = context;
    int rc = 0;

    if (*address != move->shard->address || size != move->shard->size) return 0;
    move->is_live = true;
    rc = copy_shard(move->compactor, move->shard, &move->address);
    if (move->address != 0) *address = move->address;
    return rc;
}

/* Moves a shard if its record still names it. A damaged record keeps its shards until the drop of
 * its partition. */
static int pass_shard(struct sherd_lmdb_compactor *c, const struct sherd_lmdb_shard *s)
{
    struct sherd_lmdb_env *env = c->shards->env;
    struct move move = {.compactor = c, .shard = s};
    struct sherd_bytes before;
    int rc = sherd_lmdb_journal_get(c->journal, s->name.partition, s->name.hash, &before);

    if (rc != 0) return rc == -EUCLEAN ? 0 : rc;
    if (sherd_lmdb_env_reserve(env, before.size + SHERD_STORED_CRC_BYTES) < 0) return 0;
    rc = sherd_stored_relocate(before, env->value, move_if_named, &move);
    if (rc != 0) return rc;
    if (!move.is_live || move.address != 0) add_hole(c, s);
    if (move.address == 0) return 0;
    return sherd_lmdb_journal_replace(c->journal, s->name.partition, s->name.hash, before,
                                      before.size);
}

/* Passes one shard. Where there is no header, as in a hole or after damage, it passes one byte. */
static int pass_next(struct sherd_lmdb_compactor *c)
{
    struct sherd_lmdb_shard shard;

    if (c->end - c->next < SHERD_STORED_HEADER_BYTES) {
        c->next = c->end;
        return 0;
    }
    if (c->next + SHERD_STORED_HEADER_BYTES > c->window_address + c->window_size) {
        struct iovec part = {c->window, MIN(sizeof(c->window), c->end - c->next)};
        c->window_address = c->next;
        c->window_size = part.iov_len;
        if (sherd_segments_read(segments_of(c), c->next, &part, 1) < 0) {
            c->window_size = 0;
            c->next += part.iov_len;
            return 0;
        }
    }
    if (!sherd_lmdb_shard_parse(c->shards, c->next, c->window + (c->next - c->window_address),
                                &shard) ||
        sherd_lmdb_shard_bytes(&shard) > c->end - c->next) {
        c->next++;
        return 0;
    }
    c->next += sherd_lmdb_shard_bytes(&shard);
    return pass_shard(c, &shard);
}

/* Passes up to `bytes` of the segment in hand. With `is_timed`, it ends after a slice, and then
 * leaves requests at least as much time. */
static int pass_portion(struct sherd_lmdb_compactor *c, uint64_t bytes, bool is_timed)
{
    const uint64_t stop = MIN(c->end, c->next + bytes);
    const uint64_t began_us = sherd_clock_now_us(), end_us = began_us + SHERD_SLICE_US;
    uint64_t asked = c->next; /* the disk was asked for the bytes before this address */
    int rc = 0;

    c->window_address = c->window_size = 0;
    while (rc == 0 && c->next < stop && c->hole_count < SHERD_LMDB_HOLES_MAX) {
        if (c->next >= asked) {
            if (is_timed && (!sherd_lmdb_shift_take(&c->shift) || sherd_clock_now_us() > end_us))
                break;
            asked = MIN(c->end, c->next + STEP_BYTES);
            sherd_segments_prefetch(segments_of(c), c->next, asked - c->next);
        }
        rc = pass_next(c);
    }
    if (is_timed && c->shift.rested_us <= began_us)
        c->shift.rested_us = 2 * sherd_clock_now_us() - began_us;
    return rc;
}

/* Passes up to *bytes of the segment in hand, or of a new one. Leaves in *bytes what a further
 * segment may take in this turn. */
static int work(struct sherd_lmdb_compactor *c, uint64_t *bytes, bool is_idle, bool is_timed)
{
    struct sherd_segment *segment = NULL;
    uint64_t from = 0;
    int rc = 0;

    if (c->next == c->end) choose(c, is_idle);
    if (c->next != c->end) segment = sherd_segments_find(segments_of(c), c->next, 1);
    if (!segment || segment->live_bytes == 0) {
        c->next = c->end;
        *bytes = 0;
        return 0;
    }
    c->excess_bytes = surplus(c->excess_bytes, surplus(segment->disk_bytes, segment->live_bytes));
    from = c->next;
    rc = pass_portion(c, *bytes, is_timed);
    *bytes = c->next == c->end ? *bytes - MIN(*bytes, c->next - from) : 0;
    if (c->next != c->end) return rc;
    segment->compacted_us = sherd_clock_now_us();
    c->has_passed = true;
    c->surveyed_us = 0;
    return rc;
}

int sherd_lmdb_compactor_step(struct sherd_lmdb_compactor *c, bool is_idle)
{
    const uint64_t written = c->metadata->now.next_id - c->shards->committed_end;
    uint64_t bytes = STEP_BYTES + STEP_TIMES * written;
    int rc = 0;

    sherd_lmdb_shift_begin(&c->shift);
    c->excess_bytes = excess_bytes(c);
    if (written == 0) {
        if (is_idle || sherd_lmdb_space_is_short(c->space)) bytes = IDLE_STEP_BYTES;
        return work(c, &bytes, is_idle, true);
    }
    /* It has to keep up with the writes, however slow the disk is. */
    do
        rc = work(c, &bytes, is_idle, false);
    while (rc == 0 && bytes > 0 && c->excess_bytes > 0);
    return rc;
}

/* Freeing */

static void remove_empty(struct sherd_lmdb_compactor *c)
{
    struct sherd_segments *all = segments_of(c);
    const uint64_t end_us = sherd_clock_now_us() + SHERD_SLICE_US;

    for (size_t i = all->count - 1; i-- > 0;) {
        if (all->list[i].live_bytes != 0 || sherd_segments_remove(all, i) < 0) continue;
        if (sherd_clock_now_us() > end_us) return;
    }
    c->has_empty = false;
}

void sherd_lmdb_compactor_release(struct sherd_lmdb_compactor *c)
{
    struct sherd_segments *all = segments_of(c);
    const uint64_t before = all->disk_bytes;

    for (unsigned i = 0; i < c->hole_count; i++)
        sherd_segments_punch(all, c->holes[i].address, c->holes[i].size);
    c->hole_count = 0;
    c->has_empty = c->has_empty || c->has_passed;
    c->has_passed = false;
    if (c->has_empty) remove_empty(c);
    if (all->disk_bytes == before) return;
    c->surveyed_us = c->space->asked_us = 0;
    /* A file system with a journal gives freed blocks out again only after its next commit. */
    if (sherd_lmdb_space_is_short(c->space)) fsync(all->folder->fd);
}

void sherd_lmdb_compactor_undo(struct sherd_lmdb_compactor *c)
{
    c->next = c->end = c->surveyed_us = 0;
    c->hole_count = 0;
}
