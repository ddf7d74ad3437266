#include "server/service/key_requests.h"

#include <errno.h>

#include <sherd/ecc.h>

#include "coord/operation/feed.h"
#include "coord/replica/collect.h"

enum {
    REPAIR_ME_AFTER_MS = 200,      /* the PREPARE may still be on its way */
    REPAIR_OTHERS_AFTER_MS = 1000, /* ... or the slow node's ACK */
    PROMISE_BYTES = 128,           /* in memory, beside its key, about */
};

static void count_nack(struct sherd_key_requests *k, uint8_t reason)
{
    switch (reason) {
    case SHERD_REASON_BALLOT: k->counters->nack_ballot++; break;
    case SHERD_REASON_VERSION: k->counters->nack_version++; break;
    case SHERD_REASON_FULL:
    case SHERD_REASON_STORE_FULL: k->counters->full++; break;
    case SHERD_REASON_CLOCK: k->counters->clock++; break;
    case SHERD_REASON_UNDECIDED: k->counters->undecided_limit++; break;
    case SHERD_REASON_DIFFERENT: k->counters->different_value++; break;
    case SHERD_REASON_DAMAGED: k->counters->damaged++; break;
    case SHERD_REASON_NO_CREDIT:
    case SHERD_REASON_NONE: break;
    default: k->counters->bad_request++; break;
    }
}

/* Remembers what must be looked at later because of this step. */
static void note_follow_ups(struct sherd_key_requests *k, const struct sherd_request *r,
                            const struct sherd_store_key *key, const struct sherd_change *change)
{
    const struct sherd_partition_state *state = &k->partitions->states[key->partition];

    if (change->put && !change->put_committed)
        sherd_work_queues_resolve_later(k->queues, key, r->ballot);
    if (change->repair_me)
        sherd_work_queues_repair_later(k->queues, key, k->clock->now_ms + REPAIR_ME_AFTER_MS);
    /* One holder is enough: the lowest that is known to have it. */
    if (change->repair_others && sherd_slots_first(r->acked) == state->slot)
        sherd_work_queues_repair_later(k->queues, key, k->clock->now_ms + REPAIR_OTHERS_AFTER_MS);
}

/* In memory a delete of a value gives back more than it takes, whatever has used up the reserve.
 * But a promise before it stays for minutes, with a copy of the key. */
static bool frees_room(const struct sherd_key_requests *k, const struct sherd_request *r,
                       const struct sherd_record *record)
{
    const struct sherd_entry *oldest = &record->entries[0];
    bool is_in_memory = sherd_stores_of(k->stores, r->partition)->ops->limit != NULL;

    if (!is_in_memory || record->count == 0 || !oldest->has_shard) return false;
    if (r->kind == SHERD_PROMISE)
        return (r->flags & SHERD_FROM_RESERVE) && oldest->shard.size >= r->key.size + PROMISE_BYTES;
    return (r->kind == SHERD_PREPARE || r->kind == SHERD_INSERT) &&
           (r->meta.flags & SHERD_META_TOMBSTONE);
}

static bool is_for_lack_of_space(const struct sherd_answer *a)
{
    return a->kind == SHERD_NACK &&
           (a->reason == SHERD_REASON_FULL || a->reason == SHERD_REASON_STORE_FULL);
}

/* Not a marker that is proposed again, or handed on. */
static bool is_new_loss(const struct sherd_request *r)
{
    return r->kind == SHERD_PREPARE && (r->meta.flags & SHERD_META_LOST) &&
           sherd_ballot_equal(r->ballot, r->version);
}

/* A few large values a second are a load, too. */
static void note_shards(struct sherd_key_requests *k, const struct sherd_request *r,
                        const struct sherd_answer *a)
{
    size_t bytes = r->shard.size + sherd_entries_shard_bytes(a->entries, a->entry_count);

    if (sherd_load_counts(r))
        sherd_load_add(k->load, k->clock->now_ms, bytes / SHERD_LOAD_BYTES_A_MS);
}

/* Whether the store is to load the shards, and so check them. A PROMISE vouches for its shards,
 * or a Finish could not tell a link's damage from a loss. A reader checks for itself, and asks for
 * a CHECK if it finds fault. A disk checks all that it sends; to read the rest for each repair
 * would slow a catch-up down, so there only a user's CHECK counts. But a shard that the disk did
 * not give is kept (records.c): its repair must see that it is missing, and replace it. */
static bool must_load_shards(const struct sherd_key_requests *k, const struct sherd_request *r)
{
    bool sends = (r->flags & SHERD_WITH_SHARD) != 0;
    bool may_be_unreadable = k->records->damage.unreadable.is_any;

    if (r->kind == SHERD_INSERT && may_be_unreadable) return true;
    if (r->kind != SHERD_READ) return sends;
    if (r->flags & SHERD_SLICED) return false;
    if (sherd_stores_of(k->stores, r->partition)->ops->has_shards_at_hand)
        return (r->flags & SHERD_CHECK) != 0;
    if (may_be_unreadable && (r->flags & SHERD_CHECK)) return true;
    return sends || (r->flags & (SHERD_CHECK | SHERD_UNNOTICED)) == SHERD_CHECK;
}

/* Also an empty shard: what is taken here must pass every later check. */
static bool brings_damage(const struct sherd_request *r)
{
    return (r->kind == SHERD_PREPARE || r->kind == SHERD_INSERT) && sherd_request_brings_shard(r) &&
           sherd_crc32c(r->shard.data, r->shard.size) != r->crc;
}

static int keep_change(struct sherd_key_requests *k, const struct sherd_store_key *key,
                       const struct sherd_record *record, const struct sherd_change *change,
                       zmq_msg_t *frame)
{
    struct sherd_store *store = sherd_stores_of(k->stores, key->partition);
    unsigned at;

    if (store == k->stores->main) sherd_metadata_note_write(k->metadata);
    if (change->stripped == 0) return sherd_records_apply(k->records, key, record, change, frame);
    at = (unsigned)__builtin_ctz(change->stripped);
    return sherd_records_strip(k->records, key, record->entries[at].handle);
}

/* For who watches: a step may have made something visible. */
static void tell_change(struct sherd_key_requests *k, const struct sherd_store_key *key,
                        const struct sherd_record *before, const struct sherd_record *after)
{
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    uint8_t count = sherd_feed_describe(before, after, entries);

    for (uint8_t i = 0; i < count; i++)
        entries[i].shard = (struct sherd_bytes){NULL, 0};
    if (count > 0) sherd_changes_add(k->changes, key->key, entries, count);
}

/* For near caches: the entry of this ballot may become visible without any further request. */
static void tell_attempt(struct sherd_key_requests *k, const struct sherd_request *r,
                         const struct sherd_record *record)
{
    for (uint8_t i = 0; i < record->count; i++) {
        struct sherd_entry entry = record->entries[i];

        if (entry.committed || !sherd_ballot_equal(entry.ballot, r->ballot)) continue;
        entry.shard = (struct sherd_bytes){NULL, 0};
        sherd_changes_add(k->changes, r->key, &entry, 1);
    }
}

/* This node's own repair is told that a suspect shard is missing, so that it makes one from the
 * others, verifies it, and inserts it. To everybody else the shard stays available. */
static void hide_shards(struct sherd_answer *a)
{
    for (uint8_t i = 0; i < a->entry_count; i++) {
        a->entries[i].has_shard = false;
        a->entries[i].shard = (struct sherd_bytes){NULL, 0};
    }
    a->flags |= SHERD_ANSWER_DAMAGED; /* no value is declared lost for the lack of it */
}

/* Tells the participant whether the request has space. */
static enum sherd_space find_space(struct sherd_key_requests *k, const struct sherd_request *r,
                                   const struct sherd_record *record,
                                   struct sherd_participant_env *env)
{
    enum sherd_space space = sherd_capacity_admit(&k->eviction->capacity, r, record);

    /* Caches evict for the sizes that are noted, so one that cannot fit is left out. */
    if (r->shard.size > SHERD_SHARD_SMALL_MAX &&
        (space != SHERD_SPACE_NONE || r->kind != SHERD_PREPARE))
        sherd_budget_note_size(k->budget, r);
    env->room = space == SHERD_SPACE_FREE;
    env->frees_room = !env->room && frees_room(k, r, record);
    if (!env->room && r->kind == SHERD_INSERT)
        sherd_signals_note_full(k->signals, k->clock->now_ms);
    return space;
}

static void note_answer(struct sherd_key_requests *k, const struct sherd_request *r,
                        const struct sherd_answer *a)
{
    if (a->kind == SHERD_NACK) {
        count_nack(k, a->reason);
        sherd_local_clock_note_ballot(k->clock, k->partitions, r->partition, a->max);
    }
    if (a->kind == SHERD_ACK && is_new_loss(r)) k->counters->lost_values++;
}

/* Only a user's plain READ may be served from a hot copy. Checks and repairs read the disk. */
static struct sherd_hot *hot_for(const struct sherd_key_requests *k, const struct sherd_request *r)
{
    if (r->kind != SHERD_READ ||
        (r->flags & (SHERD_CHECK | SHERD_SUSPECT | SHERD_UNNOTICED | SHERD_SLICED)))
        return NULL;
    return sherd_stores_hot(k->stores, r->partition);
}

/* Where a record came from. */
struct source {
    bool is_hot;
    zmq_msg_t *hot_frame;
    uint8_t flags; /* for an answer with entries */
    bool may_locate, has_slice;
    zmq_msg_t slice;
};

static void close_source(struct source *source)
{
    if (source->has_slice) zmq_msg_close(&source->slice);
}

/* The reader checks the bytes. If it gets none, it reads the whole shard, which finds the fault. */
static int load_slice(struct sherd_key_requests *k, const struct sherd_request *r,
                      const struct sherd_record *record, struct source *source)
{
    struct sherd_store *store = sherd_stores_of(k->stores, r->partition);
    const struct sherd_slice_range range = sherd_slice_range_decode(r->since);
    const struct sherd_entry *e = record->entries;
    int rc;

    if (!(r->flags & SHERD_WITH_SHARD) || record->count != 1 || !e->committed || !e->has_shard ||
        range.size == 0 || (uint64_t)range.first + range.size > e->shard.size)
        return 0;
    if ((r->flags & SHERD_LOCATED) && (!source->may_locate || !store->ops->locate))
        rc = zmq_msg_init_data(&source->slice, (void *)"", 1, NULL, NULL);
    else if (r->flags & SHERD_LOCATED)
        rc = store->ops->locate(store, e->handle, range.first, &source->slice);
    else if (!e->shard.data)
        rc = store->ops->load_slice(store, e->handle, range, &source->slice);
    else if ((rc = zmq_msg_init_size(&source->slice, range.size)) == 0)
        memcpy(zmq_msg_data(&source->slice), (const uint8_t *)e->shard.data + range.first,
               range.size);
    source->has_slice = rc == 0;
    if (rc != -EINPROGRESS) return 0;
    k->records->is_waiting = true;
    return rc;
}

static void put_slice(struct source *source, struct sherd_answer *answer)
{
    for (uint8_t i = 0; i < answer->entry_count; i++)
        answer->entries[i].shard = (struct sherd_bytes){};
    if (source->has_slice && answer->entry_count == 1)
        answer->entries[0].shard =
            (struct sherd_bytes){zmq_msg_data(&source->slice), zmq_msg_size(&source->slice)};
}

static zmq_msg_t *frame_of(struct sherd_store *store, struct source *source,
                           const struct sherd_entry *e)
{
    if (source->has_slice) return &source->slice;
    if (source->is_hot) return source->hot_frame;
    return e->shard.data && e->handle ? store->ops->frame(store, e->handle) : NULL;
}

static int load_record(struct sherd_key_requests *k, const struct sherd_request *r,
                       const struct sherd_store_key *key, struct sherd_record *record,
                       struct source *source)
{
    struct sherd_store *store = sherd_stores_of(k->stores, r->partition);
    struct sherd_hot *hot = hot_for(k, r);
    bool sends = (r->flags & SHERD_WITH_SHARD) != 0;

    /* Only the store knows which commit an answer must wait for. */
    source->is_hot = hot && store->ops->is_durable(store, key) &&
                     sherd_hot_read(hot, key, sends, record, &source->hot_frame);
    if (source->is_hot) return 0;

    store->skips_crc = !hot && r->kind == SHERD_READ &&
                       (r->flags & (SHERD_UNCHECKED | SHERD_CHECK)) == SHERD_UNCHECKED;

    int rc = sherd_records_load(k->records, key, must_load_shards(k, r), record);

    store->skips_crc = false;
    if (rc < 0) return rc;
    if (sherd_request_is_sliced(r)) return load_slice(k, r, record, source);
    if (hot && sends)
        sherd_hot_offer(hot, key, record,
                        record->count == 0 ? NULL : frame_of(store, source, record->entries));
    if (record->count == 0) return 0;
    if (store->unreadable != 0) source->flags |= SHERD_ANSWER_DAMAGED;
    if (r->kind != SHERD_READ || (r->flags & SHERD_CHECK) == 0) return 0;
    hot = sherd_stores_hot(k->stores, r->partition);
    if (hot && sherd_hot_check(hot, key)) source->flags |= SHERD_ANSWER_HOT;
    return 0;
}

static void add_answer(struct sherd_key_requests *k, const struct sherd_request *r,
                       struct sherd_answer *answer, struct source *source,
                       struct sherd_router_reply *reply)
{
    struct sherd_store *store = sherd_stores_of(k->stores, r->partition);
    zmq_msg_t *framed[SHERD_ENTRIES_MAX];

    if (answer->entry_count > 0 && reply->buffer.size + SHERD_SHARD_INLINE_MAX > k->budget->copied)
        answer->flags |= SHERD_ANSWER_FRAMED;
    for (uint8_t i = 0; i < answer->entry_count; i++)
        framed[i] = frame_of(store, source, &answer->entries[i]);
    sherd_replies_add(k->replies, r, answer, framed, reply);
}

/* Tells the participant whether the request has credit. False: it must wait for a budget. */
static bool find_credit(struct sherd_key_requests *k, struct sherd_metering *metering,
                        const struct sherd_record *record, struct sherd_participant_env *env)
{
    metering->ns = sherd_meter_find(k->meter, metering->request->partition);
    if (!metering->ns) return true;

    enum sherd_credit_verdict verdict = sherd_meter_begin(k->meter, metering, record);

    env->lacks_credit = verdict == SHERD_CREDIT_LACKS;
    return verdict != SHERD_CREDIT_WAIT;
}

static bool is_failing(const struct sherd_key_requests *k, uint16_t partition)
{
    const struct sherd_store *store = sherd_stores_of(k->stores, partition);

    return store->ops->fault(store) < 0;
}

/* The flags of an answer. */
static uint8_t why_no_space(const struct sherd_key_requests *k, uint16_t partition,
                            enum sherd_space space)
{
    return (uint8_t)((space == SHERD_SPACE_COMING ? SHERD_ANSWER_BUSY : 0) |
                     (k->eviction->capacity.has_met_quota ? SHERD_ANSWER_QUOTA : 0) |
                     (is_failing(k, partition) ? SHERD_ANSWER_FAILING : 0));
}

static void count_store_failure(struct sherd_key_requests *k, int rc)
{
    if (rc == -ENOMEM)
        k->counters->no_memory++;
    else
        k->counters->store_fault++;
}

/* Returns whether it was acknowledged. */
static bool on_key(struct sherd_key_requests *k, struct sherd_request *r,
                   struct sherd_requester from, zmq_msg_t *frame, struct sherd_router_reply *reply)
{
    const struct sherd_partition_state *state = &k->partitions->states[r->partition];
    struct sherd_store_key key = {r->partition, r->key_hash, r->key};
    struct sherd_participant_env env = {
        .wall_ms = sherd_local_clock_for(k->clock, r->ballot),
        .voter = state->voter,
        .clean = state->clean,
        .holders = state->holders,
        .is_failing = r->kind == SHERD_PREPARE && is_failing(k, r->partition),
        .damaged = brings_damage(r),
        .is_suspect =
            from.is_local && sherd_suspects_has(&k->records->suspicion.suspects, r->key_hash),
        .sheds = r->kind == SHERD_SHED && sherd_parity_is_shed(k->parity, r->partition),
    };
    bool may_commit = r->kind == SHERD_COMMIT || r->kind == SHERD_INSERT;
    bool is_watched = may_commit && sherd_changes_are_wanted(k->changes);
    struct sherd_last_commit stood;
    struct sherd_record record, before;
    struct sherd_change change;
    struct sherd_answer answer;
    struct sherd_cached cached;
    [[gnu::cleanup(close_source)]] struct source source = {.may_locate = from.is_operator};
    struct sherd_metering metering;
    enum sherd_space space;
    int rc;

    if (load_record(k, r, &key, &record, &source) < 0) return false;
    metering.request = r;
    metering.is_operator = from.is_operator;
    if (!find_credit(k, &metering, &record, &env)) {
        sherd_replies_add_small(k->replies, r, SHERD_STALE, SHERD_REASON_SEALING, reply);
        return false;
    }
    sherd_collect_fill_env(state, r->key, &env);
    if (must_load_shards(k, r))
        reply->checked_bytes += sherd_entries_shard_bytes(record.entries, record.count);
    if (r->kind == SHERD_READ && (r->flags & SHERD_SUSPECT) && record.count > 0)
        sherd_records_note_suspect(k->records, &key);
    if (r->kind == SHERD_SETTLE) sherd_asked_keys_add(&k->queues->asked, r->key, &record);
    /* A cache evicts nothing for a write that will be refused. */
    space = env.lacks_credit ? SHERD_SPACE_NONE : find_space(k, r, &record, &env);
    cached = sherd_caches_find(k->caches, &key, &record);
    if (is_watched) before = record;
    if (may_commit) stood = sherd_last_commit_of(&record);
    sherd_participant_step(&env, r, &record, &change, &answer);
    if (answer.entry_count > 0) answer.flags |= source.flags;
    if (sherd_request_is_sliced(r)) put_slice(&source, &answer);
    if (sherd_change_is_any(&change) && (rc = keep_change(k, &key, &record, &change, frame)) < 0) {
        count_store_failure(k, rc); /* not stored, so not answered: the sender's deadline decides */
        return false;
    }
    if (metering.ns) sherd_meter_end(k->meter, &metering, &record, &change, &answer);
    sherd_history_note(&k->contention->history, r, &change);
    if (r->kind == SHERD_PREPARE)
        answer.flags |= sherd_key_queue_flags(&k->contention->queue, r->key_hash, r->ballot.client);
    if (env.is_suspect && r->kind == SHERD_READ) hide_shards(&answer);
    if (env.is_suspect && change.put_committed) sherd_records_clear_suspect(k->records, &key);
    if (is_watched) tell_change(k, &key, &before, &record);
    if (k->changes->has_attempts && change.put) tell_attempt(k, r, &record);
    if (may_commit) sherd_large_values_note_step(k->large, state, r->key, &stood, &record);
    sherd_caches_warm(k->caches, &key, &record, cached, r);
    note_follow_ups(k, r, &key, &change);
    sherd_work_queues_note_garbage(k->queues, r, &record, &change);
    note_shards(k, r, &answer);
    if (is_for_lack_of_space(&answer)) answer.flags |= why_no_space(k, r->partition, space);
    note_answer(k, r, &answer);
    answer.epoch = state->epoch;
    add_answer(k, r, &answer, &source, reply);
    return answer.kind == SHERD_ACK;
}

bool sherd_key_requests_serve_quietly(struct sherd_key_requests *k, struct sherd_request *r,
                                      struct sherd_router_reply *reply)
{
    return on_key(k, r, (struct sherd_requester){.is_operator = true}, NULL, reply);
}

static void on_recall(struct sherd_key_requests *k, const struct sherd_request *r,
                      struct sherd_router_reply *reply)
{
    const struct sherd_partition_state *state = &k->partitions->states[r->partition];
    struct sherd_store_key key = {r->partition, r->key_hash, r->key};
    struct sherd_record record;
    struct sherd_answer answer;

    if (sherd_records_load(k->records, &key, false, &record) < 0) return;
    sherd_history_recall(&k->contention->history, r, &record, state->floor, &answer);
    answer.epoch = state->epoch;
    sherd_replies_add(k->replies, r, &answer, NULL, reply);
}

/* A few bytes of requests may ask for gigabytes to be loaded, or copied. */
static bool fits_reply(const struct sherd_key_requests *k, const struct sherd_request *r,
                       const struct sherd_router_reply *reply)
{
    if (reply->checked_bytes > SHERD_REPLY_FULL_BYTES && must_load_shards(k, r)) return false;
    if (r->kind == SHERD_INSERT) return true; /* its answer has no shard, whatever its flags */
    if (!(r->flags & SHERD_WITH_SHARD)) return true;
    return reply->buffer.size <= SHERD_REPLY_FULL_BYTES && sherd_router_reply_allows(reply, 0);
}

void sherd_key_requests_serve(struct sherd_key_requests *k, struct sherd_request *r,
                              struct sherd_requester from, zmq_msg_t *frame,
                              struct sherd_router_reply *reply)
{
    if (r->kind == SHERD_RECALL) {
        on_recall(k, r, reply);
    } else if (sherd_partitions_forbids(k->partitions, r)) {
        sherd_replies_add_small(k->replies, r, SHERD_NACK, SHERD_REASON_DISABLED, reply);
    } else if (r->kind == SHERD_PREPARE &&
               sherd_backups_hold_back(k->backups, r, k->clock->now_ms)) {
        sherd_replies_add_small(k->replies, r, SHERD_STALE, SHERD_REASON_SEALING, reply);
    } else if (fits_reply(k, r, reply)) {
        if (on_key(k, r, from, frame, reply) && r->kind == SHERD_PREPARE)
            sherd_backups_note_write(k->backups, r);
    } else {
        k->counters->reply_full++;
        /* The NACK of an INSERT would mean that the store is full: its deadline decides. */
        if (r->kind != SHERD_INSERT)
            sherd_replies_add_small(k->replies, r, SHERD_NACK, SHERD_REASON_FULL, reply);
    }
}

/* 0: there is no map yet, which has the seed. */
static uint64_t hash_of(const struct sherd_key_requests *k, struct sherd_bytes key)
{
    uint64_t cluster = k->partitions->cluster;

    return cluster != 0 ? sherd_hash_key(cluster, key.data, key.size) : 0;
}

void sherd_key_requests_locate(const struct sherd_key_requests *k, struct sherd_request *group,
                               size_t count)
{
    struct sherd_store *stores[] = {k->stores->main, k->stores->tiers.memory};
    struct sherd_store_key keys[2][SHERD_SERVICE_GROUP];
    size_t counts[2] = {};

    for (struct sherd_request *r = group; r < group + count; r++) {
        if (r->key.size == 0 || r->kind == SHERD_LIST || r->kind == SHERD_LIST_ORDERED) continue;
        r->key_hash = hash_of(k, r->key);
        r->partition =
            sherd_namespaces_partition_of(&k->partitions->namespaces, r->key, r->key_hash);
        if (r->partition >= k->partitions->count) continue;
        __builtin_prefetch(&k->partitions->states[r->partition].floor);
        __builtin_prefetch(&k->partitions->states[r->partition].holders);

        bool tier = k->stores->tiers.is_in_memory[r->partition];

        keys[tier][counts[tier]++] = (struct sherd_store_key){r->partition, r->key_hash, r->key};
    }
    for (size_t tier = 0; tier < 2; tier++)
        if (counts[tier] > 0) stores[tier]->ops->expect(stores[tier], keys[tier], counts[tier]);
}

void sherd_key_requests_place(const struct sherd_key_requests *k, struct sherd_request *r)
{
    if (r->key_hash == 0) r->key_hash = hash_of(k, r->key);
    r->partition = sherd_namespaces_partition_of(&k->partitions->namespaces, r->key, r->key_hash);
}
