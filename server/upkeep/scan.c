#include "server/upkeep/scan.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "coord/map/decision.h"
#include "coord/operation/large/chunk.h"
#include "server/common/upload_stamp.h"
#include "server/store/slice.h"

enum {
    SCAN_RECORDS = 500,    /* each tick: 5 000 a second */
    SCAN_MORE = 9500,      /* up to so many more, as large a part as was gone of the last ones */
    SCAN_PAUSE_MS = 5000,  /* after each round: what it found is being worked on */
    BRIEF_PAUSE_MS = 1000, /* ... or so long, if it met GARBAGE_MANY records that are overdue */
    GARBAGE_MANY = 1000,
    OVERDUE_MS = 1000,     /* after the pause of its round, a tombstone has missed that round */
    LEFTOVERS_MS = 30000,  /* so often the other holders lead rounds for what is that overdue */
    TIDIES_MAX = 8192,     /* each tick */
    FIND_PAUSE_MS = 10000, /* what was found is listed before it is found again */
    DECISION_MS =
        SHERD_DECIDE_WITHIN_MS + 1000, /* mostly, clients remove decision records before */
    CHUNKS_ALL_MS = 300000,            /* so often all chunks are looked after ... */
    CHUNKS_NEW_MS = 120000, /* ... and in each round those whose upload must have ended lately */
};

/* Whether there was a shard to free: then the record's views are gone. */
static bool strip_expired(struct sherd_scan *scan, const struct sherd_store_key *key,
                          const struct sherd_record *record)
{
    bool stripped = false;

    for (uint8_t i = 0; i < record->count; i++) {
        const struct sherd_entry *e = &record->entries[i];
        if (e->has_shard && sherd_entry_is_gone(e, scan->clock->wall_ms)) {
            sherd_records_strip(scan->records, key, e->handle);
            stripped = true;
        }
    }
    return stripped;
}

/* Whether it can be collected, and has been in no round for `late_ms`, or its round has failed. */
static bool is_overdue(const struct sherd_scan *scan, const struct sherd_store_key *key,
                       const struct sherd_record *record, uint32_t late_ms)
{
    uint64_t time_ms = sherd_local_clock_cluster_ms(scan->clock);
    struct sherd_entry tombstone;

    if (!sherd_collect_is_due(key->key, record, time_ms, &tombstone)) return false;
    if (!(record->entries[0].meta.flags & SHERD_META_TOMBSTONE) && late_ms == OVERDUE_MS)
        return true; /* a round would have made it a tombstone */

    uint64_t gone_ms = MAX(sherd_clock_wall_ms(tombstone.ballot.clock), tombstone.meta.expires_ms);
    return gone_ms + sherd_work_queues_pause_ms(scan->queues, key->partition) + late_ms <= time_ms;
}

/* Raises the floor above `ballot` if it may, and drops the bounds that the floor has passed. The
 * record's views may be gone afterwards. */
static void tidy(struct sherd_scan *scan, const struct sherd_store_key *key,
                 struct sherd_record *record, struct sherd_ballot ballot)
{
    struct sherd_store *store = sherd_stores_of(scan->stores, key->partition);
    struct sherd_partition_state *state = &scan->metadata->partitions->states[key->partition];
    struct sherd_participant_env env;

    if (store->ops->fault(store) < 0 || sherd_partition_state_is_frozen(state)) return;
    if (sherd_collect_raise_floor(state, key->key, ballot, scan->clock->wall_ms))
        sherd_metadata_keep_floor(scan->metadata, key->partition);
    sherd_collect_fill_env(state, key->key, &env);
    if (sherd_record_tidy(record, env.floor))
        sherd_records_apply(scan->records, key, record, &(struct sherd_change){.bounds = true},
                            NULL);
}

/* Bounds beside an entry take little space, and so they wait until no operation can be hurt. */
static void look_at_bounds(struct sherd_scan *scan, const struct sherd_store_key *key,
                           struct sherd_record *record)
{
    struct sherd_ballot bounds = sherd_ballot_max(record->promised, record->refused);
    bool is_old = sherd_clock_wall_ms(bounds.clock) + SHERD_FLOOR_BEHIND_MS < scan->clock->wall_ms;

    tidy(scan, key, record, is_old ? bounds : SHERD_BALLOT_ZERO);
    if (record->count == 0 && sherd_record_has_bounds(record))
        sherd_work_queues_tidy_later(scan->queues, key->partition, key->hash, record);
}

/* Most of the uploads that came to nothing are found soon after they could have ended. */
static bool is_chunk_due(const struct sherd_scan *scan, const struct sherd_scan_cursor *cursor,
                         const struct sherd_store_key *key, const struct sherd_record *record)
{
    struct sherd_chunk chunk;

    if (record->count == 0 || !sherd_chunk_parse(sherd_key_within(key->key), &chunk)) return false;
    if (sherd_meta_is_absent(&record->entries[record->count - 1].meta, scan->clock->wall_ms))
        return false;

    if (sherd_upload_stamp_is_of_future(chunk.stamp, scan->clock->wall_ms))
        return cursor->all_chunks;

    /* By then no node accepts the entry any more, whose clock is within the bound. */
    uint64_t ended_ms =
        sherd_clock_wall_ms(sherd_stamp_clock(chunk.stamp)) + SHERD_CLOCK_AHEAD_MAX_MS;
    if (scan->clock->wall_ms < ended_ms) return false;
    return cursor->all_chunks || scan->clock->wall_ms - ended_ms < CHUNKS_NEW_MS ||
           ended_ms >= cursor->previous_ms;
}

static bool is_decision_due(const struct sherd_scan *scan, const struct sherd_store_key *key,
                            const struct sherd_record *record)
{
    struct sherd_ballot id;

    return record->count != 0 && sherd_decision_parse(key->key, &id) &&
           !sherd_meta_is_bare(&record->entries[record->count - 1].meta) &&
           (sherd_clock_wall_ms(id.clock) + DECISION_MS <= scan->clock->wall_ms ||
            sherd_ballot_is_ahead(id, scan->clock->wall_ms));
}

static void find_undecided(struct sherd_scan *scan, const struct sherd_store_key *key,
                           const struct sherd_record *record)
{
    for (uint8_t i = 0; i < record->count; i++)
        if (!record->entries[i].committed)
            sherd_work_queues_resolve_later(scan->queues, key, record->entries[i].ballot);
}

static bool is_dense(const struct sherd_scan *scan, const struct sherd_record *record)
{
    const struct sherd_entry *e = sherd_record_newest_committed(record);

    return e && e->meta.k != 0 && !sherd_meta_is_empty(&e->meta, scan->clock->wall_ms);
}

static void visit(struct sherd_scan *scan, const struct sherd_scan_cursor *cursor,
                  struct sherd_record *record)
{
    const struct sherd_store_key *key = &cursor->at;
    const struct sherd_partition_state *state = &scan->partitions->states[key->partition];
    static const struct sherd_request found = {.kind = SHERD_INSERT}; /* as if it came now */
    struct sherd_ballot bounds = sherd_ballot_max(record->promised, record->refused);

    if (state->incarnation == 0) return; /* it is only retained (coord/map/retained.h) */
    if (sherd_record_has_bounds(record)) look_at_bounds(scan, key, record);
    if (scan->queues->is_searching && cursor == &scan->main) find_undecided(scan, key, record);
    sherd_local_clock_note_ballot(scan->clock, scan->partitions, key->partition,
                                  sherd_ballot_max(bounds, state->floor));
    if (record->count != 0)
        sherd_local_clock_note_ballot(scan->clock, scan->partitions, key->partition,
                                      record->entries[record->count - 1].ballot);
    /* Of a cache that this node has come to decide about, or what could not be queued before. Also
     * what was chosen to go: its delete may have failed, so it counts as going no more. */
    struct sherd_cached cached = sherd_caches_find(scan->caches, key, record);
    if (cached.heat == SHERD_HEAT_NONE)
        sherd_caches_warm(scan->caches, key, record, cached, &found);
    sherd_parity_regain(scan->parity, key, record);
    /* The holder of the lowest slot leads. Another does only for what the leader may lack. */
    bool leads = state->holders != 0 && sherd_slots_first(state->holders) == state->slot;
    if (state->clean && (leads || cursor->takes_leftovers) &&
        is_overdue(scan, key, record, leads ? OVERDUE_MS : LEFTOVERS_MS))
        sherd_work_queues_collect_later(scan->queues, key->partition, key->hash);
    if (!leads) return;
    if (state->has_all_voters && is_dense(scan, record))
        sherd_work_queues_repair_later(scan->queues, key, scan->clock->now_ms);

    struct sherd_queue_item item = {
        .due_ms = scan->clock->now_ms, .hash = key->hash, .partition = key->partition};
    if (is_chunk_due(scan, cursor, key, record) || is_decision_due(scan, key, record))
        sherd_queue_push(&scan->queues->chunks, item);
}

/* Begins a round that finds all undecided entries. */
static void begin_search(struct sherd_scan *scan)
{
    sherd_work_queues_begin_search(scan->queues);
    scan->main.at = (struct sherd_store_key){0};
    scan->main.again_ms = 0;
}

static void end_round(struct sherd_scan *scan, struct sherd_scan_cursor *cursor)
{
    cursor->again_ms =
        scan->clock->now_ms + (cursor->garbage >= GARBAGE_MANY ? BRIEF_PAUSE_MS : SCAN_PAUSE_MS);
    cursor->garbage = 0;
    cursor->takes_leftovers = scan->clock->now_ms >= cursor->leftovers_ms;
    if (cursor->takes_leftovers) cursor->leftovers_ms = scan->clock->now_ms + LEFTOVERS_MS;
    if (scan->queues->is_searching && cursor == &scan->main) {
        scan->search_again_ms = scan->clock->now_ms + FIND_PAUSE_MS;
        sherd_work_queues_end_search(scan->queues);
    }
    cursor->previous_ms = cursor->began_ms;
    cursor->began_ms = scan->clock->wall_ms;
    cursor->all_chunks = scan->clock->now_ms >= cursor->all_chunks_ms;
    if (cursor->all_chunks) cursor->all_chunks_ms = scan->clock->now_ms + CHUNKS_ALL_MS;
}

/* What was deleted or has expired takes room until it is found: the more there is, the faster the
 * scan. */
static unsigned records_a_tick(const struct sherd_scan_cursor *cursor)
{
    return SCAN_RECORDS + (cursor->visited > 0 ? SCAN_MORE * cursor->gone / cursor->visited : 0);
}

/* On a disk a change takes room before it frees any, and a turn that does not fit is undone. */
static bool has_room_to_change(const struct sherd_store *store)
{
    bool is_in_memory = store->ops->limit != NULL;

    return is_in_memory || store->ops->has_room(store, 0, 0, true);
}

/* The main cursor enters the memory tier only while it looks for undecided entries. */
static bool covers(const struct sherd_scan *scan, const struct sherd_scan_cursor *cursor,
                   uint16_t partition)
{
    if (cursor == &scan->memory) return scan->stores->tiers.is_in_memory[partition];
    return !scan->stores->tiers.is_in_memory[partition] || scan->queues->is_searching;
}

static void advance(struct sherd_scan *scan, struct sherd_scan_cursor *cursor,
                    const struct sherd_store *store)
{
    struct sherd_store_key key;
    struct sherd_record record;
    struct sherd_slice slice = sherd_slice_of(store, SHERD_SLICE_US);
    unsigned left;

    if (scan->clock->now_ms < cursor->again_ms) return;
    left = records_a_tick(cursor);
    cursor->visited = cursor->gone = 0;
    while (left > 0 && scan->records->broken == 0) {
        int rc = covers(scan, cursor, cursor->at.partition)
                     ? sherd_records_next(scan->records, &cursor->at, false, &key, &record)
                     : 0;
        if (rc < 0) return; /* here again, in the next step */
        if (rc == 0) {
            cursor->at.partition = (uint16_t)((cursor->at.partition + 1) % scan->partitions->count);
            cursor->at.key.size = 0;
            cursor->at.hash = 0;
            if (cursor->at.partition != 0) continue;
            end_round(scan, cursor);
            return;
        }
        memcpy(cursor->key, key.key.data, key.key.size);
        cursor->at.hash = key.hash;
        cursor->at.key = (struct sherd_bytes){cursor->key, key.key.size};
        cursor->visited++;
        bool is_garbage = is_overdue(scan, &cursor->at, &record, OVERDUE_MS);
        cursor->garbage += is_garbage;
        cursor->gone +=
            is_garbage || (record.count == 0 && sherd_record_has_bounds(&record)) ||
            (record.count == 1 && sherd_entry_is_gone(record.entries, scan->clock->wall_ms));
        bool stripped = strip_expired(scan, &cursor->at, &record);
        if (!stripped || sherd_records_load(scan->records, &cursor->at, false, &record) == 0)
            visit(scan, cursor, &record);
        if ((stripped && !has_room_to_change(store)) || sherd_slice_is_over(slice)) return;
        left--;
    }
}

/* Of keys with one hash only the first is looked at. Returns false if its store has no space for
 * further changes. */
static bool tidy_queued(struct sherd_scan *scan, const struct sherd_queue_item *item)
{
    struct sherd_store_key cursor = {.partition = item->partition, .hash = item->hash}, key;
    uint8_t name[SHERD_KEY_BYTES_MAX];
    struct sherd_record record;

    if (scan->partitions->states[item->partition].incarnation == 0 ||
        sherd_records_next_of_hash(scan->records, &cursor, &key, &record) != 1 || record.count != 0) {
        if (scan->records->is_waiting) sherd_queue_push(&scan->queues->bounds, *item);
        scan->records->is_waiting = false;
        return true;
    }
    key.key.data = memcpy(name, key.key.data, key.key.size);
    tidy(scan, &key, &record, item->ballot);
    return has_room_to_change(sherd_stores_of(scan->stores, item->partition));
}

/* Drops the records that have held only a promise or a refusal for as long as the pause. */
static void tidy_due(struct sherd_scan *scan)
{
    struct sherd_queue *q = &scan->queues->bounds;
    struct sherd_slice slice = sherd_slice_of(scan->stores->main, SHERD_SLICE_US);
    uint64_t now_ms = scan->clock->now_ms;
    struct sherd_queue_item item;

    for (size_t left = MIN(q->count, TIDIES_MAX); left > 0 && sherd_queue_pop_due(q, now_ms, &item);
         left--) {
        uint64_t queued_ms = item.due_ms - SHERD_COLLECT_PAUSE_MS;

        if (now_ms - queued_ms < sherd_work_queues_pause_ms(scan->queues, item.partition))
            sherd_queue_push(q, item);
        else if (!tidy_queued(scan, &item) || sherd_slice_is_over(slice))
            return;
    }
}

/* Returns false if the disk has yet to give the records. */
static bool visit_expired(struct sherd_scan *scan, const struct sherd_store_expiry *expiry)
{
    struct sherd_scan_cursor *cursor = &scan->expired;
    struct sherd_store_key key;
    struct sherd_record record;
    int rc;

    cursor->at = (struct sherd_store_key){.partition = expiry->partition, .hash = expiry->hash};
    if (expiry->partition >= scan->partitions->count ||
        sherd_stores_is_in_memory(scan->stores, expiry->partition))
        return true;
    while ((rc = sherd_records_next_of_hash(scan->records, &cursor->at, &key, &record)) == 1) {
        cursor->at.key = (struct sherd_bytes){memcpy(cursor->key, key.key.data, key.key.size), key.key.size};
        if (!strip_expired(scan, &cursor->at, &record)) visit(scan, cursor, &record);
    }
    return rc != -EINPROGRESS;
}

/* Visits the values on disk that have expired `age_ms` ago, each once. */
static void follow_expiries(struct sherd_scan *scan, struct sherd_store_expiry *at, uint32_t age_ms)
{
    struct sherd_store *store = scan->stores->main;
    struct sherd_slice slice = sherd_slice_of(store, SHERD_SLICE_US / 2);
    uint64_t time_ms = MIN(scan->clock->wall_ms, sherd_local_clock_cluster_ms(scan->clock));
    const struct sherd_queue *dead = &scan->queues->dead;

    if (at->expires_ms > time_ms) *at = (struct sherd_store_expiry){}; /* the clock was set back */
    while (dead->count < dead->count_max / 2 && has_room_to_change(store) && !sherd_slice_is_over(slice)) {
        struct sherd_store_expiry next = *at;
        int rc = store->ops->next_expiry(store, time_ms - MIN(age_ms, time_ms), &next);

        if (rc == -EINPROGRESS) scan->records->is_waiting = true;
        if (rc != 1 || !visit_expired(scan, &next)) return;
        *at = next;
    }
}

void sherd_scan_step(struct sherd_scan *scan)
{
    scan->records->is_waiting = false;
    tidy_due(scan);
    if (scan->clock->skew.is_unknown) return;
    if (scan->stores->tiers.is_used) advance(scan, &scan->memory, scan->stores->tiers.memory);
    if (scan->stores->main->ops->fault(scan->stores->main) < 0) return;
    if (scan->queues->undecided_lost && !scan->queues->is_searching &&
        scan->clock->now_ms >= scan->search_again_ms)
        begin_search(scan);
    if (scan->queues->is_searching) sherd_work_queues_continue_search(scan->queues);
    if (scan->stores->main->ops->next_expiry) {
        follow_expiries(scan, &scan->to_collect, SHERD_COLLECT_PAUSE_MS + OVERDUE_MS);
        follow_expiries(scan, &scan->to_strip, SHERD_EXPIRED_GRACE_MS);
    }
    advance(scan, &scan->main, scan->stores->main);
}
