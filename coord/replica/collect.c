#include "coord/replica/collect.h"

#include "coord/map/decision.h"
#include "coord/wire/wire.h"

enum {
    PAUSE_GROWTH = 4,
    PAUSE_LASTS = 3, /* times its length: the retry must fit, and the wait before it */
    /* Clients whose time differs a little must still be able to pass the floor. */
    FLOOR_AHEAD_MAX_MS = SHERD_CLOCK_AHEAD_MAX_MS / 2,
};

/* A decision is written under the ballot with which its transaction began, which may be long ago
 * and in a new partition for each try. So decision records have a floor of their own. */
static bool is_decision(struct sherd_bytes key)
{
    struct sherd_ballot id;

    return sherd_decision_parse(key, &id);
}

static struct sherd_ballot floor_of(const struct sherd_partition_state *state,
                                    struct sherd_bytes key)
{
    if (!is_decision(key)) return state->floor;
    return (struct sherd_ballot){.epoch = state->epoch, .clock = state->collection.decision_clock};
}

static bool may_floor_pass(struct sherd_bytes key, struct sherd_ballot ballot, uint64_t wall_ms)
{
    uint64_t ballot_ms = sherd_clock_wall_ms(ballot.clock);

    if (is_decision(key)) return ballot_ms + SHERD_FLOOR_BEHIND_MS < wall_ms;
    return ballot_ms <= wall_ms + FLOOR_AHEAD_MAX_MS;
}

void sherd_collect_fill_env(const struct sherd_partition_state *state, struct sherd_bytes key,
                            struct sherd_participant_env *env)
{
    struct sherd_ballot highest = state->collection.highest;

    env->floor = floor_of(state, key);
    env->fence = state->collection.fence;
    /* In a clean epoch a client knows by the map that attempts of older epochs may be gone. */
    env->forgotten = state->clean && highest.epoch < state->epoch ? SHERD_BALLOT_ZERO : highest;
    if (is_decision(key) && state->clean) env->forgotten = env->floor;
}

/* A touch of a large value may still be on its way, and its chunks must not be freed for that. */
static bool is_over(const struct sherd_meta *meta, uint64_t time_ms)
{
    uint64_t grace_ms =
        meta->flags & SHERD_META_LARGE ? SHERD_EXPIRED_GRACE_MS : SHERD_EXPIRED_CACHE_GRACE_MS;

    if (meta->expires_ms == 0) return sherd_meta_is_absent(meta, time_ms);
    return time_ms >= grace_ms && sherd_meta_is_expired(meta, time_ms - grace_ms);
}

bool sherd_collect_is_due(struct sherd_bytes key, const struct sherd_record *record,
                          uint64_t time_ms, struct sherd_entry *tombstone)
{
    if (record->count == 0) return false;

    const struct sherd_entry *e = &record->entries[record->count - 1];

    if (!e->committed || !is_over(&e->meta, time_ms) || !may_floor_pass(key, e->ballot, time_ms))
        return false;
    *tombstone = (struct sherd_entry){
        .ballot = e->ballot, .version = e->version, .meta = e->meta, .committed = true};
    sherd_meta_make_tombstone(&tombstone->meta);
    return true;
}

bool sherd_collect_begin(struct sherd_partition_state *state, const struct sherd_request *batch)
{
    struct sherd_fence *fence = &state->collection.fence;

    if (!state->clean || !state->voter || batch->since > UINT32_MAX) return false;
    if (batch->kind == SHERD_CONFIRM) {
        /* Answers that carry this number may have been given before the tombstones were here. */
        if (batch->since <= fence->confirmed) return false;
        fence->confirmed = (uint32_t)batch->since;
        return true;
    }
    if (batch->since > fence->confirmed) return false;
    if (batch->since > fence->collected) fence->collected = (uint32_t)batch->since;
    return true;
}

bool sherd_collect_next(const struct sherd_request *batch, size_t *at, struct sherd_request *out)
{
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes key;
    uint8_t count = 0;

    if (sherd_wire_next_item(batch->body, at, &key, entries, &count) < 0 || count != 1 ||
        !(entries[0].meta.flags & SHERD_META_TOMBSTONE))
        return false;
    *out = (struct sherd_request){
        .kind = batch->kind == SHERD_CONFIRM ? SHERD_INSERT : SHERD_FORGET,
        .flags = SHERD_COMMITTED | SHERD_FROM_RESERVE,
        .slot = batch->slot,
        .epoch = batch->epoch,
        .since = batch->since,
        .key = key,
        .ballot = entries[0].ballot,
        .version = entries[0].version,
        .meta = entries[0].meta,
        .shard_frame = -1,
    };
    return true;
}

/* Just above: a floor exactly at the ballot would tell a late ABORT that nothing had happened. */
bool sherd_collect_raise_floor(struct sherd_partition_state *state, struct sherd_bytes key,
                               struct sherd_ballot ballot, uint64_t wall_ms)
{
    struct sherd_ballot above = {.epoch = ballot.epoch, .clock = ballot.clock + 1};

    if (ballot.epoch != state->epoch || !may_floor_pass(key, ballot, wall_ms) ||
        sherd_ballot_compare(above, floor_of(state, key)) <= 0)
        return false;
    if (is_decision(key))
        state->collection.decision_clock = above.clock;
    else
        state->floor = above;
    return true;
}

void sherd_collect_prepare_forget(struct sherd_partition_state *state,
                                  const struct sherd_request *r, uint64_t wall_ms)
{
    struct sherd_ballot tombstone = {.epoch = r->ballot.epoch, .clock = r->ballot.clock};

    sherd_collect_raise_floor(state, r->key, r->ballot, wall_ms);
    if (sherd_ballot_compare(r->ballot, floor_of(state, r->key)) < 0)
        state->collection.highest = sherd_ballot_max(state->collection.highest, tombstone);
}

uint32_t sherd_pause_ms(const struct sherd_pause *pause, uint64_t now_ms)
{
    bool lasts = now_ms - pause->since_ms < (uint64_t)pause->length_ms * PAUSE_LASTS;

    return lasts ? pause->length_ms : SHERD_COLLECT_PAUSE_MS;
}

void sherd_pause_note_refusal(struct sherd_pause *pause, uint64_t now_ms)
{
    uint32_t length_ms = sherd_pause_ms(pause, now_ms);

    /* This operation began before the pause was made longer, so it does not call for more. */
    if (length_ms > SHERD_COLLECT_PAUSE_MS && now_ms - pause->since_ms < length_ms) return;
    length_ms *= PAUSE_GROWTH;
    pause->length_ms =
        length_ms < SHERD_CLOCK_BEHIND_MAX_MS ? length_ms : SHERD_CLOCK_BEHIND_MAX_MS;
    pause->since_ms = now_ms;
}
