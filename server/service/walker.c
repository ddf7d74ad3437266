/* walker.c - a slow walk over the whole store: frees what has expired, drops bounds that the floor
 * has passed, and finds tombstones that are old enough to be forgotten everywhere, chunks whose
 * value may be no more, decision records that should be gone, and undecided entries that the queue
 * of the sweep lost. */
#include <string.h>

#include "coord/map/decision.h"
#include "coord/operation/chunk.h"
#include "server/common/upload_stamp.h"
#include "server/service/service_parts.h"
#include "server/store/undecided.h"

enum {
    WALK_RECORDS = 500,    /* each tick: 5 000 a second */
    WALK_MORE = 3500,      /* up to so many more, as large a part as was gone of the last ones */
    WALK_PAUSE_MS = 5000,  /* after each whole walk: what it found is being worked on */
    FIND_PAUSE_MS = 10000, /* what was found is listed before it is found again */
    DECISION_MS =
        SHERD_DECIDE_WITHIN_MS + 1000, /* mostly, clients remove decision records before */
    CHUNKS_ALL_MS = 300000,            /* so often all chunks are looked after ... */
    CHUNKS_NEW_MS = 120000, /* ... and in each walk those whose upload must have ended lately */
};

struct sherd_ballot sherd_service_raise_floor(struct sherd_service *s, uint16_t partition,
                                              struct sherd_ballot to)
{
    struct sherd_partition_state *state = &s->states[partition];
    uint64_t behind_ms =
        s->wall_ms > SHERD_FLOOR_BEHIND_MS ? s->wall_ms - SHERD_FLOOR_BEHIND_MS : 0;
    struct sherd_ballot most = {.clock = behind_ms << 16, .client = 0, .epoch = state->epoch};

    if (sherd_ballot_compare(to, most) > 0 || sherd_ballot_compare(to, state->floor) <= 0)
        return state->floor;
    if (s->tiers.is_in_memory[partition]) {
        state->floor = s->tiers.partitions[partition].floor = to;
    } else if (s->store->ops->fault(s->store) == 0) { /* else it would be undone */
        state->floor = to;
        s->unsaved = true;
    }
    return state->floor;
}

/* Whether there was a shard to free: then the record's views are gone. */
static bool strip_expired(struct sherd_service *s, const struct sherd_store_key *key,
                          const struct sherd_record *record)
{
    struct sherd_store *store = sherd_service_store_of(s, key->partition);
    bool stripped = false;

    for (uint8_t i = 0; i < record->count; i++) {
        const struct sherd_entry *e = &record->entries[i];
        if (e->has_shard && sherd_entry_is_gone(e, s->wall_ms)) {
            store->ops->strip(store, key, e->handle);
            stripped = true;
        }
    }
    return stripped;
}

/* A lone committed tombstone, or expired value without its shard, from before the floor's reach. */
static bool is_forgettable(const struct sherd_service *s, const struct sherd_record *record)
{
    const struct sherd_entry *e = &record->entries[0];

    return record->count == 1 && !e->has_shard && sherd_entry_is_gone(e, s->wall_ms) &&
           sherd_clock_wall_ms(e->ballot.clock) + SHERD_FLOOR_BEHIND_MS < s->wall_ms;
}

/* Most of the uploads that came to nothing are found soon after they could have ended. */
static bool is_chunk_due(const struct sherd_service *s, const struct sherd_walk *w,
                         const struct sherd_store_key *key, const struct sherd_record *record)
{
    struct sherd_chunk chunk;

    if (record->count == 0 || !sherd_chunk_parse(sherd_key_within(key->key), &chunk)) return false;
    if (sherd_meta_is_absent(&record->entries[record->count - 1].meta, s->wall_ms)) return false;

    if (sherd_upload_stamp_is_of_future(chunk.stamp, s->wall_ms)) return w->all_chunks;

    /* By then no node accepts the entry any more, whose clock is within the bound. */
    uint64_t ended_ms = sherd_clock_wall_ms(chunk.stamp) + SHERD_CLOCK_AHEAD_MAX_MS;
    if (s->wall_ms < ended_ms) return false;
    return w->all_chunks || s->wall_ms - ended_ms < CHUNKS_NEW_MS || ended_ms >= w->walked_ms;
}

static bool is_decision_due(const struct sherd_service *s, const struct sherd_store_key *key,
                            const struct sherd_record *record)
{
    struct sherd_ballot id;

    return record->count != 0 && sherd_decision_parse(key->key, &id) &&
           !sherd_meta_is_bare(&record->entries[record->count - 1].meta) &&
           (sherd_clock_wall_ms(id.clock) + DECISION_MS <= s->wall_ms ||
            sherd_ballot_is_ahead(id, s->wall_ms));
}

static void find_undecided(struct sherd_service *s, const struct sherd_store_key *key,
                           const struct sherd_record *record)
{
    for (uint8_t i = 0; i < record->count; i++)
        if (!record->entries[i].committed)
            sherd_service_sweep_later(s, key, record->entries[i].ballot);
}

static void visit(struct sherd_service *s, const struct sherd_walk *w, struct sherd_record *record)
{
    const struct sherd_store_key *key = &w->at;
    struct sherd_store *store = sherd_service_store_of(s, key->partition);
    const struct sherd_partition_state *state = &s->states[key->partition];
    static const struct sherd_request found = {.kind = SHERD_INSERT}; /* as if it came now */
    struct sherd_ballot bounds = sherd_ballot_max(record->promised, record->refused);
    struct sherd_change change = {0};

    if (state->incarnation == 0) return; /* it is only retained (coord/map/retained.h) */
    if (sherd_record_has_bounds(record) &&
        sherd_record_tidy(record, sherd_service_raise_floor(s, key->partition, bounds))) {
        change.bounds = true;
        store->ops->apply(store, key, record, &change, NULL);
    }
    if (s->find_undecided && w == &s->walk) find_undecided(s, key, record);
    sherd_service_note_ballot(s, key->partition, sherd_ballot_max(bounds, state->floor));
    if (record->count != 0)
        sherd_service_note_ballot(s, key->partition, record->entries[record->count - 1].ballot);
    /* Of a cache that this node has come to decide about, or what could not be queued before. Also
     * what was chosen to go: its delete may have failed, so it counts as going no more. */
    struct sherd_cached cached = sherd_service_cached(s, key, record);
    if (cached.heat == SHERD_HEAT_NONE) sherd_service_warm(s, key, record, cached, &found);
    sherd_service_regain(s, key, record);
    /* One holder leads the round: the lowest slot (the background checks that it votes). */
    if (state->holders == 0 || sherd_slots_first(state->holders) != state->slot) return;

    struct sherd_queue_item item = {
        .due_ms = s->now_ms, .hash = key->hash, .partition = key->partition};
    if (state->clean && is_forgettable(s, record)) sherd_queue_push(&s->dead, item);
    if (is_chunk_due(s, w, key, record) || is_decision_due(s, key, record))
        sherd_queue_push(&s->chunks, item);
}

/* A walk that finds all undecided entries begins. What is queued would be queued twice. */
static void begin_finding(struct sherd_service *s)
{
    s->find_undecided = true;
    s->undecided_lost = false;
    s->lost_spans = UINT64_MAX;
    s->undecided.count = 0;
    s->walk.at = (struct sherd_store_key){0};
    s->walk.again_ms = 0;
}

/* A walk may take half an hour, and mostly others have decided what it looks for long before. */
static void drop_decided_spans(struct sherd_service *s)
{
    _Static_assert(SHERD_UNDECIDED_SPANS == 64, "a bit for each");

    for (unsigned span = 0; span < SHERD_UNDECIDED_SPANS; span++)
        if (!sherd_service_has_undecided(s, sherd_store_undecided_clock(span)))
            s->lost_spans &= ~(UINT64_C(1) << span);
}

static void end_walk(struct sherd_service *s, struct sherd_walk *w)
{
    w->again_ms = s->now_ms + WALK_PAUSE_MS;
    if (s->find_undecided && w == &s->walk) {
        s->find_again_ms = s->now_ms + FIND_PAUSE_MS;
        s->find_undecided = false;
    }
    w->walked_ms = w->began_ms;
    w->began_ms = s->wall_ms;
    w->all_chunks = s->now_ms >= w->all_chunks_ms;
    if (w->all_chunks) w->all_chunks_ms = s->now_ms + CHUNKS_ALL_MS;
}

/* What was deleted or has expired takes room until it is found: the more there is, the faster the
 * walk. */
static unsigned records_a_tick(const struct sherd_walk *w)
{
    return WALK_RECORDS + (w->visited > 0 ? WALK_MORE * w->gone / w->visited : 0);
}

/* On a disk a change takes room before it frees any, and a turn that does not fit is undone. */
static bool has_room_to_change(const struct sherd_store *store)
{
    bool is_in_memory = store->ops->limit != NULL;

    return is_in_memory || store->ops->has_room(store, 0, 0, true);
}

/* The main walk enters the memory tier only while it looks for undecided entries. */
static bool covers(const struct sherd_service *s, const struct sherd_walk *w, uint16_t partition)
{
    if (w == &s->memory_walk) return s->tiers.is_in_memory[partition];
    return !s->tiers.is_in_memory[partition] || s->find_undecided;
}

static void walk(struct sherd_service *s, struct sherd_walk *w, const struct sherd_store *store)
{
    struct sherd_store_key key;
    struct sherd_record record;
    struct sherd_slice slice = sherd_slice_of(store, SHERD_SLICE_US);
    unsigned left;

    if (s->now_ms < w->again_ms) return;
    left = records_a_tick(w);
    w->visited = w->gone = 0;
    while (left > 0 && s->broken == 0) {
        int rc =
            covers(s, w, w->at.partition) ? sherd_service_next(s, &w->at, false, &key, &record) : 0;
        if (rc < 0) return; /* here again, in the next tick */
        if (rc == 0) {
            w->at.partition = (uint16_t)((w->at.partition + 1) % s->partitions.count);
            w->at.key.size = 0;
            w->at.hash = 0;
            if (w->at.partition != 0) continue;
            end_walk(s, w);
            return;
        }
        memcpy(w->key, key.key.data, key.key.size);
        w->at.hash = key.hash;
        w->at.key = (struct sherd_bytes){w->key, key.key.size};
        w->visited++;
        w->gone += record.count == 1 && sherd_entry_is_gone(&record.entries[0], s->wall_ms);
        bool stripped = strip_expired(s, &w->at, &record);
        if (!stripped || sherd_service_load(s, &w->at, false, &record) == 0) visit(s, w, &record);
        if ((stripped && !has_room_to_change(store)) || sherd_slice_is_over(slice)) return;
        left--;
    }
}

void sherd_service_walk(struct sherd_service *s)
{
    if (s->skew.is_unknown || s->skew.lead_ms != 0) return;
    if (s->tiers.is_used) walk(s, &s->memory_walk, s->tiers.memory);
    if (s->store->ops->fault(s->store) < 0) return;
    if (s->undecided_lost && !s->find_undecided && s->now_ms >= s->find_again_ms) begin_finding(s);
    if (s->find_undecided) drop_decided_spans(s);
    walk(s, &s->walk, s->store);
}
