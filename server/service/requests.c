/* requests.c - one request of a client or peer: checked, stepped, applied, answered. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <sherd/ecc.h>

#include "client/base/log.h"
#include "coord/base/bytes.h"
#include "coord/base/cluster_time.h"
#include "coord/membership/map_codec.h"
#include "coord/operation/feed.h"
#include "server/service/service_parts.h"

enum {
    REPAIR_ME_AFTER_MS = 200,      /* the PREPARE may still be on its way */
    REPAIR_OTHERS_AFTER_MS = 1000, /* ... or the slow node's ACK */
    GIVE_WAY_MS = 10,              /* passes are told to, for each read or write */
    GIVE_WAY_BYTES = 4096,         /* ... and a millisecond more for so many of its shards' */
    GIVE_WAY_MS_MAX = 1000,
    PROMISE_BYTES = 128, /* in memory, beside its key, about */
};

void sherd_service_answer(struct sherd_service *s, const struct sherd_request *r,
                          struct sherd_answer *a, zmq_msg_t *const *framed,
                          struct sherd_router_reply *reply)
{
    if (r->id == 0) return; /* COMMIT, FORGET: nobody waits */
    a->id = r->id;
    a->slot = r->slot;
    a->map_version = s->partitions.version;
    if (reply->buffer.size > SHERD_ANSWERS_BYTES_MAX ||
        sherd_router_add_answer(reply, a, framed) < 0)
        s->counters.answers_dropped++;
}

static void count_stale(struct sherd_service *s, enum sherd_reason reason)
{
    switch (reason) {
    case SHERD_REASON_EPOCH: s->counters.stale_epoch++; break;
    case SHERD_REASON_SEALING: s->counters.stale_sealing++; break;
    case SHERD_REASON_LOST:
    case SHERD_REASON_HOME_LOST: s->counters.lost_partition++; break;
    default: s->counters.stranger++; break;
    }
}

static void count_nack(struct sherd_service *s, uint8_t reason)
{
    switch (reason) {
    case SHERD_REASON_BALLOT: s->counters.nack_ballot++; break;
    case SHERD_REASON_VERSION: s->counters.nack_version++; break;
    case SHERD_REASON_FULL:
    case SHERD_REASON_STORE_FULL: s->counters.full++; break;
    case SHERD_REASON_CLOCK: s->counters.clock++; break;
    case SHERD_REASON_UNDECIDED: s->counters.undecided_limit++; break;
    case SHERD_REASON_DIFFERENT: s->counters.different_value++; break;
    case SHERD_REASON_DAMAGED: s->counters.damaged++; break;
    case SHERD_REASON_NONE: break;
    default: s->counters.bad_request++; break;
    }
}

static void answer_small(struct sherd_service *s, const struct sherd_request *r,
                         enum sherd_message_kind kind, enum sherd_reason reason,
                         struct sherd_router_reply *reply)
{
    struct sherd_answer a;

    memset(&a, 0, offsetof(struct sherd_answer, entries));
    a.body = (struct sherd_bytes){NULL, 0};
    a.kind = (uint8_t)kind;
    a.reason = (uint8_t)reason;
    a.max = SHERD_BALLOT_ZERO;
    a.epoch = r->partition < s->partitions.count ? s->states[r->partition].epoch : 0;
    sherd_service_answer(s, r, &a, NULL, reply);
}

void sherd_service_sweep_later(struct sherd_service *s, const struct sherd_store_key *key,
                               struct sherd_ballot ballot)
{
    unsigned slot = s->states[key->partition].slot;
    struct sherd_queue_item item = {.due_ms = s->now_ms + SHERD_SWEEP_AFTER_MS +
                                              slot * SHERD_SWEEP_PER_SLOT_MS,
                                    .hash = key->hash,
                                    .ballot = ballot,
                                    .partition = key->partition};

    if (!sherd_queue_push(&s->undecided, item)) s->undecided_lost = true;
}

void sherd_service_repair_later(struct sherd_service *s, const struct sherd_store_key *key,
                                uint64_t due_ms)
{
    struct sherd_queue_item item = {
        .due_ms = due_ms, .hash = key->hash, .partition = key->partition};

    /* What does not fit is found by a pass over the whole partition. */
    if (!sherd_queue_push(&s->repair, item))
        atomic_fetch_or(&s->signals->rescan_asked[key->partition / 64],
                        UINT64_C(1) << (key->partition % 64));
}

/* Remembers what must be looked at later because of this step. */
static void note_follow_ups(struct sherd_service *s, const struct sherd_request *r,
                            const struct sherd_store_key *key, const struct sherd_change *change)
{
    const struct sherd_partition_state *state = &s->states[key->partition];

    if (change->put && !change->put_committed) sherd_service_sweep_later(s, key, r->ballot);
    if (change->repair_me) sherd_service_repair_later(s, key, s->now_ms + REPAIR_ME_AFTER_MS);
    /* One holder is enough: the lowest that is known to have it. */
    if (change->repair_others && sherd_slots_first(r->acked) == state->slot)
        sherd_service_repair_later(s, key, s->now_ms + REPAIR_OTHERS_AFTER_MS);
}

static bool has_room(struct sherd_service *s, const struct sherd_request *r,
                     const struct sherd_record *record)
{
    const struct sherd_store *store = sherd_service_store_of(s, r->partition);
    bool may_add = r->kind == SHERD_PREPARE || r->kind == SHERD_INSERT || r->kind == SHERD_ABORT ||
                   r->kind == SHERD_PROMISE;

    return !may_add || store->ops->has_room(store, r->key.size, r->shard.size,
                                            sherd_request_may_use_reserve(r, record));
}

/* In memory a delete of a value gives back more than it takes, whatever has used up the reserve.
 * But a promise before it stays for minutes, with a copy of the key. */
static bool frees_room(const struct sherd_service *s, const struct sherd_request *r,
                       const struct sherd_record *record)
{
    const struct sherd_entry *oldest = &record->entries[0];
    bool is_in_memory = sherd_service_store_of(s, r->partition)->ops->limit != NULL;

    if (!is_in_memory || record->count == 0 || !oldest->has_shard) return false;
    if (r->kind == SHERD_PROMISE)
        return (r->flags & SHERD_FROM_RESERVE) && oldest->shard.size >= r->key.size + PROMISE_BYTES;
    return r->kind == SHERD_PREPARE && (r->meta.flags & SHERD_META_TOMBSTONE);
}

/* For a cache to make some, and for the keeper to find another node. */
static void note_no_room(struct sherd_service *s, const struct sherd_request *r)
{
    bool is_in_memory = sherd_service_store_of(s, r->partition)->ops->limit != NULL;

    if (is_in_memory && r->shard.size > s->pressure.refused) s->pressure.refused = r->shard.size;
    if (r->kind == SHERD_INSERT) sherd_signals_note_full(s->signals, s->now_ms);
}

/* Not a marker that is proposed again, or handed on. Nor on a node whose clock is behind: it
 * takes values for lost that the others have freed as expired. */
static bool is_new_loss(const struct sherd_service *s, const struct sherd_request *r)
{
    return r->kind == SHERD_PREPARE && (r->meta.flags & SHERD_META_LOST) &&
           sherd_ballot_equal(r->ballot, r->version) && !s->skew.is_behind;
}

static bool is_read_or_write(const struct sherd_request *r)
{
    return r->kind == SHERD_READ || r->kind == SHERD_PREPARE;
}

/* A leaky bucket. Under load it is full, and passes give way also while clients stall; a monitor's
 * probe holds them up for a moment, and does not keep a cluster without protection. */
static void stay_busy(struct sherd_service *s, uint64_t ms)
{
    s->busy_until_ms = MIN(MAX(s->busy_until_ms, s->now_ms) + ms, s->now_ms + GIVE_WAY_MS_MAX);
}

/* A few large values a second are a load, too. */
static void note_shards(struct sherd_service *s, const struct sherd_request *r,
                        const struct sherd_answer *a)
{
    size_t bytes = r->shard.size + sherd_entries_shard_bytes(a->entries, a->entry_count);

    if (is_read_or_write(r)) stay_busy(s, bytes / GIVE_WAY_BYTES);
}

/* Whether the store is to load the shards, and so check them. A PROMISE vouches for its shards,
 * or a Finish could not tell a link's damage from a loss. A reader checks for itself, and asks for
 * a CHECK if it finds fault. A disk checks all that it sends; to read the rest for each repair
 * would slow a catch-up down, so there only a user's CHECK counts. But a shard that the disk did
 * not give is kept (records.c): its repair must see that it is missing, and replace it. */
static bool must_load_shards(const struct sherd_service *s, const struct sherd_request *r)
{
    bool sends = (r->flags & SHERD_WITH_SHARD) != 0;
    bool may_be_unreadable = s->damage.unreadable.is_any;

    if (r->kind == SHERD_INSERT && may_be_unreadable) return true;
    if (r->kind != SHERD_READ) return sends;
    if (sherd_service_store_of(s, r->partition)->ops->has_shards_at_hand)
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

static int keep_change(struct sherd_service *s, const struct sherd_store_key *key,
                       const struct sherd_record *record, const struct sherd_change *change,
                       zmq_msg_t *frame)
{
    struct sherd_store *store = sherd_service_store_of(s, key->partition);
    unsigned at;

    if (store == s->store) s->serial.has_changes = true;
    if (change->stripped == 0) return store->ops->apply(store, key, record, change, frame);
    at = (unsigned)__builtin_ctz(change->stripped);
    return store->ops->strip(store, key, record->entries[at].handle);
}

/* For who watches: a step may have made something visible. */
static void tell_change(struct sherd_service *s, const struct sherd_store_key *key,
                        const struct sherd_record *before, const struct sherd_record *after)
{
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    uint8_t count = sherd_feed_describe(before, after, entries);

    for (uint8_t i = 0; i < count; i++)
        entries[i].shard = (struct sherd_bytes){NULL, 0};
    if (count > 0) sherd_changes_add(&s->changes, key->key, entries, count);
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

static void on_key(struct sherd_service *s, struct sherd_request *r, bool is_local,
                   zmq_msg_t *frame, struct sherd_router_reply *reply)
{
    struct sherd_partition_state *state = &s->states[r->partition];
    struct sherd_store *store = sherd_service_store_of(s, r->partition);
    struct sherd_store_key key = {r->partition, r->key_hash, r->key};
    struct sherd_participant_env env = {
        .wall_ms = s->wall_ms,
        .floor = state->floor,
        .voter = state->voter,
        .clean = state->clean,
        .holders = state->holders,
        .damaged = brings_damage(r),
        .is_suspect = is_local && sherd_suspects_has(&s->suspicion.suspects, r->key_hash),
        .sheds = r->kind == SHERD_SHED && sherd_service_sheds(s, r->partition),
    };
    bool is_watched = sherd_changes_are_wanted(&s->changes) &&
                      (r->kind == SHERD_COMMIT || r->kind == SHERD_INSERT);
    struct sherd_record record, before;
    struct sherd_change change;
    struct sherd_answer answer;
    zmq_msg_t *framed[SHERD_ENTRIES_MAX];
    struct sherd_cached cached;
    int rc;

    if (sherd_service_load(s, &key, must_load_shards(s, r), &record) < 0) return;
    if (must_load_shards(s, r))
        reply->checked_bytes += sherd_entries_shard_bytes(record.entries, record.count);
    if (r->kind == SHERD_READ && (r->flags & SHERD_SUSPECT) && record.count > 0)
        sherd_service_note_suspect(s, &key);
    if (r->shard.size > SHERD_SHARD_SMALL_MAX) sherd_service_note_size(s, r);
    env.room = has_room(s, r, &record);
    env.frees_room = !env.room && frees_room(s, r, &record);
    if (!env.room && !env.frees_room) note_no_room(s, r);
    if (r->kind == SHERD_FORGET)
        env.floor = sherd_service_raise_floor(s, r->partition, sherd_record_above(&record));
    cached = sherd_service_cached(s, &key, &record);
    if (is_watched) before = record;
    sherd_participant_step(&env, r, &record, &change, &answer);
    if (answer.entry_count > 0 && store->unreadable != 0) answer.flags |= SHERD_ANSWER_DAMAGED;
    if (sherd_change_is_any(&change) && (rc = keep_change(s, &key, &record, &change, frame)) < 0) {
        /* not stored, so not answered: the sender's deadline decides */
        if (rc == -ENOMEM)
            s->counters.no_memory++;
        else
            s->counters.store_fault++;
        return;
    }
    if (env.is_suspect && r->kind == SHERD_READ) hide_shards(&answer);
    if (env.is_suspect && change.put_committed) sherd_service_clear_suspect(s, &key);
    if (is_watched) tell_change(s, &key, &before, &record);
    sherd_service_warm(s, &key, &record, cached, r);
    note_follow_ups(s, r, &key, &change);
    note_shards(s, r, &answer);
    if (answer.kind == SHERD_NACK) count_nack(s, answer.reason);
    if (answer.kind == SHERD_NACK) sherd_service_note_ballot(s, r->partition, answer.max);
    if (answer.kind == SHERD_ACK && is_new_loss(s, r)) s->counters.lost_values++;
    answer.epoch = state->epoch;
    if (answer.entry_count > 0 && reply->buffer.size + SHERD_SHARD_INLINE_MAX > s->budget.copied)
        answer.flags |= SHERD_ANSWER_FRAMED;
    for (uint8_t i = 0; i < answer.entry_count; i++)
        framed[i] = answer.entries[i].shard.data && answer.entries[i].handle
                        ? store->ops->frame(store, answer.entries[i].handle)
                        : NULL;
    sherd_service_answer(s, r, &answer, framed, reply);
}

/* A map that met no memory, or no space, is not a bad one: it is to be offered again. */
static void answer_seal(struct sherd_service *s, const struct sherd_request *r, int rc,
                        struct sherd_router_reply *reply)
{
    if (rc == 0 || rc == -ESTALE) {
        answer_small(s, r, SHERD_SEALED, SHERD_REASON_NONE, reply);
    } else if (rc == -ENOMEM || rc == -ENOSPC) {
        if (rc == -ENOMEM)
            s->counters.no_memory++;
        else
            s->counters.store_fault++;
        answer_small(s, r, SHERD_NACK, SHERD_REASON_FULL, reply);
    } else {
        s->counters.map_refused++;
        answer_small(s, r, SHERD_NACK, SHERD_REASON_BAD, reply);
    }
}

/* Logged, as it may be all of a store that an operator has just put back. */
static void drop_partitions(struct sherd_service *s, const uint8_t drop[SHERD_PARTITIONS / 8])
{
    struct sherd_store_stats before, after;

    s->store->ops->stats(s->store, &before);
    for (uint16_t p = 0; p < s->partitions.count; p++) {
        if (!(drop[p / 8] >> (p % 8) & 1)) continue;
        s->store->ops->drop_partition(s->store, p);
        sherd_tiers_drop(&s->tiers, p);
    }
    sherd_tiers_adopt(&s->tiers, &s->partitions);
    s->store->ops->stats(s->store, &after);
    if (after.keys < before.keys)
        log_warn("map %" PRIu64 " erases %" PRIu64 " of this store's %" PRIu64
                 " keys: their slots were given anew, or their namespace is gone",
                 s->partitions.version, before.keys - after.keys, before.keys);
}

static void on_seal(struct sherd_service *s, const struct sherd_request *r,
                    struct sherd_router_reply *reply)
{
    uint8_t drop[SHERD_PARTITIONS / 8] = {0};
    uint64_t version_before = s->partitions.version;
    int rc = s->store->ops->fault(s->store) < 0 ? -ENOSPC : 0; /* it could not be kept */

    if (rc == 0) rc = sherd_service_take_map(s, r->body, drop);
    /* A SEAL is repeated if the disk is slow: it is not written again, unless that has failed. */
    if (rc == 0 && (s->partitions.version != version_before || s->map_error < 0)) {
        drop_partitions(s, drop);
        s->map_unsaved = true;
    }
    answer_seal(s, r, rc, reply);
}

static void on_ping(struct sherd_service *s, const struct sherd_request *r,
                    struct sherd_router_reply *reply)
{
    uint8_t body[SHERD_PONG_BODY_BYTES];
    struct sherd_answer a = {.kind = SHERD_PONG, .body = sherd_pong_body(s->wall_ms, body)};

    sherd_service_answer(s, r, &a, NULL, reply);
}

static void on_get_map(struct sherd_service *s, const struct sherd_request *r,
                       struct sherd_router_reply *reply)
{
    struct sherd_answer a = {
        .kind = SHERD_MAP, .body = {s->map, s->map_size}
    };

    sherd_service_answer(s, r, &a, NULL, reply);
}

/* Another node tells the generation of its store. */
static void on_heartbeat(struct sherd_service *s, const struct sherd_request *r,
                         const struct sherd_report *report, struct sherd_router_reply *reply)
{
    uint8_t body[sizeof(uint64_t)];
    struct sherd_answer a = {
        .kind = SHERD_HEARD, .body = {body, sizeof(body)}
    };
    uint64_t highest = 0;

    if (!sherd_witness_hear(&s->witness, report, &highest)) {
        answer_small(s, r, SHERD_NACK, SHERD_REASON_STRANGER, reply);
        return;
    }
    sherd_bytes_put_u64(body, highest);
    sherd_service_answer(s, r, &a, NULL, reply);
}

static void on_stats(struct sherd_service *s, const struct sherd_request *r,
                     struct sherd_router_reply *reply)
{
    char *text = sherd_service_stats(s);
    struct sherd_answer a = {
        .kind = SHERD_STATS_ARE, .body = {text, text ? strlen(text) : 0}
    };

    sherd_service_answer(s, r, &a, NULL, reply);
    free(text);
}

static void on_list(struct sherd_service *s, const struct sherd_request *r,
                    struct sherd_router_reply *reply)
{
    struct sherd_answer a;

    /* A page that nobody gets is not made: one message could ask for gigabytes of them. */
    if (r->id == 0 || reply->buffer.size > SHERD_ANSWERS_BYTES_MAX) {
        s->counters.answers_dropped++;
        return;
    }
    memset(&a, 0, offsetof(struct sherd_answer, entries));
    a.kind = SHERD_PAGE;
    a.max = SHERD_BALLOT_ZERO;
    sherd_service_list(s, r, &reply->buffer, &a);
    sherd_service_answer(s, r, &a, NULL, reply);
}

/* If the sync of this turn fails, the seal is undone, but not what the memory tier has stored. */
static bool awaits_durable_seal(const struct sherd_service *s, uint16_t partition)
{
    return s->map_unsaved && s->tiers.is_in_memory[partition] &&
           s->states[partition].epoch > s->live_saved;
}

/* Requests that name a partition are served only in the epoch that both know and that is live. */
static bool is_current(struct sherd_service *s, const struct sherd_request *r,
                       struct sherd_router_reply *reply)
{
    enum sherd_reason reason = s->serial.is_unconfirmed
                                   ? SHERD_REASON_STRANGER
                                   : sherd_partitions_check_request(&s->partitions, r);

    if (reason == SHERD_REASON_NONE && awaits_durable_seal(s, r->partition))
        reason = SHERD_REASON_SEALING;
    if (reason == SHERD_REASON_NONE) return true;
    count_stale(s, reason);
    answer_small(s, r, SHERD_STALE, reason, reply);
    return false;
}

/* A few bytes of requests may ask for gigabytes to be loaded, or copied. */
static bool fits_reply(const struct sherd_service *s, const struct sherd_request *r,
                       const struct sherd_router_reply *reply)
{
    if (reply->checked_bytes > SHERD_REPLY_FULL_BYTES && must_load_shards(s, r)) return false;
    if (r->kind == SHERD_INSERT) return true; /* its answer has no shard, whatever its flags */
    return !(r->flags & SHERD_WITH_SHARD) || reply->buffer.size <= SHERD_REPLY_FULL_BYTES;
}

static void on_key_request(struct sherd_service *s, struct sherd_request *r, bool is_local,
                           zmq_msg_t *frame, struct sherd_router_reply *reply)
{
    if (!is_current(s, r, reply)) return;
    if (fits_reply(s, r, reply)) {
        on_key(s, r, is_local, frame, reply);
    } else {
        s->counters.reply_full++;
        /* The NACK of an INSERT would mean that the store is full: its deadline decides. */
        if (r->kind != SHERD_INSERT) answer_small(s, r, SHERD_NACK, SHERD_REASON_FULL, reply);
    }
}

static void on_node_request(struct sherd_service *s, const struct sherd_request *r, bool is_local,
                            struct sherd_router_reply *reply)
{
    struct sherd_report report;

    switch (r->kind) {
    case SHERD_PING: on_ping(s, r, reply); return;
    case SHERD_GET_MAP: on_get_map(s, r, reply); return;
    case SHERD_STATS: on_stats(s, r, reply); return;
    case SHERD_HEARTBEAT:
        if (sherd_report_decode(r->body, &report) < 0) break;
        on_heartbeat(s, r, &report, reply);
        return;
    case SHERD_RECOVER:
        atomic_fetch_add(&s->signals->recover_asked, 1);
        answer_small(s, r, SHERD_ACK, SHERD_REASON_NONE, reply);
        return;
    case SHERD_SEAL:
        if (!is_local) break;
        on_seal(s, r, reply);
        return;
    case SHERD_LIVE:
        if (!is_local) break;
        sherd_partitions_hear_live(&s->partitions, r->since);
        answer_small(s, r, SHERD_SEALED, SHERD_REASON_NONE, reply);
        return;
    default: break;
    }
    s->counters.bad_request++;
    answer_small(s, r, SHERD_NACK, SHERD_REASON_BAD, reply);
}

/* A LIST of one partition; of the others, all but LIST CHANGES are for the background alone. */
static bool names_partition(const struct sherd_request *r)
{
    return r->what == SHERD_LIST_KEYS || r->what == SHERD_LIST_LOCKED ||
           r->what == SHERD_LIST_DIGEST;
}

/* For a request that will be refused the disk is not to read megabytes. */
static bool will_load_shards(const struct sherd_service *s, const struct sherd_request *r,
                             const struct sherd_router_reply *reply)
{
    return must_load_shards(s, r) && fits_reply(s, r, reply) &&
           sherd_partitions_check_request(&s->partitions, r) == SHERD_REASON_NONE;
}

/* 0: there is no map yet, which has the seed. */
static uint64_t hash_of(const struct sherd_service *s, struct sherd_bytes key)
{
    uint64_t cluster = s->partitions.cluster;

    return cluster != 0 ? sherd_hash_key(cluster, key.data, key.size) : 0;
}

void sherd_service_locate(const struct sherd_service *s, struct sherd_request *group, size_t count,
                          const struct sherd_router_reply *reply)
{
    const struct sherd_request *requests[SHERD_SERVICE_GROUP];
    struct sherd_store_key keys[SHERD_SERVICE_GROUP], memory_keys[SHERD_SERVICE_GROUP];
    static const bool unchecked[SHERD_SERVICE_GROUP];
    bool with_shards[SHERD_SERVICE_GROUP];
    size_t found = 0, in_memory = 0;

    for (struct sherd_request *r = group; r < group + count; r++) {
        if (r->key.size == 0 || r->kind == SHERD_LIST) continue;
        r->key_hash = hash_of(s, r->key);
        r->partition =
            sherd_namespaces_partition_of(&s->partitions.namespaces, r->key, r->key_hash);
        if (r->partition >= s->partitions.count) continue;
        __builtin_prefetch(&s->states[r->partition].floor);
        __builtin_prefetch(&s->states[r->partition].holders);
        if (s->tiers.is_in_memory[r->partition]) {
            memory_keys[in_memory++] = (struct sherd_store_key){r->partition, r->key_hash, r->key};
            continue;
        }
        requests[found] = r;
        keys[found++] = (struct sherd_store_key){r->partition, r->key_hash, r->key};
    }
    for (size_t i = 0; i < found; i++) /* only now: the states are on their way */
        with_shards[i] = will_load_shards(s, requests[i], reply);
    if (found > 0) s->store->ops->expect(s->store, keys, with_shards, found);
    if (in_memory > 0)
        s->tiers.memory->ops->expect(s->tiers.memory, memory_keys, unchecked, in_memory);
}

void sherd_service_request(struct sherd_service *s, struct sherd_request *r, bool is_local,
                           zmq_msg_t *frame, struct sherd_router_reply *reply)
{
    s->requests++;
    if (!is_local && is_read_or_write(r)) stay_busy(s, GIVE_WAY_MS);
    switch (r->kind) {
    case SHERD_PREPARE:
    case SHERD_PROMISE:
    case SHERD_READ:
    case SHERD_COMMIT:
    case SHERD_ABORT:
    case SHERD_FORGET:
    case SHERD_INSERT:
    case SHERD_SHED:
    case SHERD_DISCARD:
        /* Again: a SEAL before it in the group may have brought other namespaces, or the seed. */
        if (r->key_hash == 0) r->key_hash = hash_of(s, r->key);
        r->partition =
            sherd_namespaces_partition_of(&s->partitions.namespaces, r->key, r->key_hash);
        on_key_request(s, r, is_local, frame, reply);
        break;
    case SHERD_LIST:
        if (names_partition(r)) {
            if (is_current(s, r, reply)) on_list(s, r, reply);
        } else if (is_local || r->what == SHERD_LIST_CHANGES) {
            on_list(s, r, reply);
        } else {
            on_node_request(s, r, is_local, reply); /* refused there */
        }
        break;
    default: on_node_request(s, r, is_local, reply); break;
    }
}
