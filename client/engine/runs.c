#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/engine/engine_parts.h"
#include "coord/base/assert.h"
#include "coord/base/prefetch.h"
#include "coord/map/decision.h"
#include "coord/operation/chunk.h"
#include "coord/operation/transaction.h"

enum {
    EXPIRE_US = 20000,
    WEIGHT_MAX = SHERD_PACE_BYTES / 4, /* of the largest values, too, several are under way */
    TURN_BYTES = SHERD_PACE_BYTES / 2, /* nodes work on one half while we do on the other */
};

/* ---- the pool ---- */

struct sherd_run *sherd_run_of(const struct sherd_engine *e, uint32_t index)
{
    uint32_t chunk = index / SHERD_RUNS_CHUNK;

    return chunk < e->chunk_count ? &e->chunks[chunk][index % SHERD_RUNS_CHUNK] : NULL;
}

struct sherd_run *sherd_run_of_id(const struct sherd_engine *e, uint64_t id)
{
    struct sherd_run *run = sherd_run_of(e, (uint32_t)(id >> 16) & UINT16_MAX);

    return run && run->active && sherd_run_tag(run) == (id & ~(uint64_t)UINT16_MAX) ? run : NULL;
}

static void grow(struct sherd_engine *e)
{
    size_t runs = (size_t)(e->chunk_count + 1) * SHERD_RUNS_CHUNK;
    struct sherd_run *chunk;

    if (e->chunk_count == SHERD_RUNS_CHUNKS_MAX) return;
    if (sherd_timers_reserve(&e->timers, runs + SHERD_CALLS_MAX) < 0) return;
    chunk = calloc(SHERD_RUNS_CHUNK, sizeof(*chunk));
    if (!chunk) return;
    for (uint32_t i = SHERD_RUNS_CHUNK; i-- > 0;) { /* the first comes off the list first */
        chunk[i].index = e->chunk_count * SHERD_RUNS_CHUNK + i;
        chunk[i].timer.kind = SHERD_TIMER_RUN;
        chunk[i].next_free = e->free_runs;
        e->free_runs = &chunk[i];
    }
    e->chunks[e->chunk_count++] = chunk;
}

static struct sherd_run *take_run(struct sherd_engine *e)
{
    struct sherd_run *run;

    if (!e->free_runs) grow(e);
    run = e->free_runs;
    if (!run) return NULL;
    e->free_runs = run->next_free;
    run->generation = (run->generation + 1) & SHERD_ID_GENERATION_MASK;
    if (run->generation == 0) run->generation = 1;
    run->active = true;
    run->asked_round = 0;
    run->lacked_memory = false;
    /* It may still be queued from its last life; then it has nothing to tell. */
    run->inbox = (struct sherd_inbox){.next = run->inbox.next, .queued = run->inbox.queued};
    e->active_runs++;
    sherd_operation_clear(&run->op);
    return run;
}

void sherd_run_drop_decoded(struct sherd_run *run)
{
    free(run->decoded.value);
    free(run->decoded.packed);
    run->decoded = (struct sherd_joined){0};
}

static void drop_bytes(struct sherd_run *run)
{
    sherd_pieces_reset(&run->pieces);
    sherd_shards_reset(&run->fresh);
    sherd_shards_reset(&run->old);
    sherd_run_drop_decoded(run);
    free(run->made);
    run->made = NULL;
    free(run->promised);
    run->promised = NULL;
}

void sherd_runs_end_answered(struct sherd_engine *e)
{
    for (uint32_t i = 0; i < e->chunk_count * SHERD_RUNS_CHUNK; i++) {
        struct sherd_run *run = sherd_run_of(e, i);

        if (!run->active || !run->op.answered) continue;
        run->op.deadline_us = e->now_us;
        sherd_run_timer(e, run);
    }
}

void sherd_runs_fini(struct sherd_engine *e)
{
    for (uint32_t i = 0; i < e->chunk_count * SHERD_RUNS_CHUNK; i++) {
        struct sherd_run *run = sherd_run_of(e, i);
        drop_bytes(run);
        sherd_map_ref_release(run->bound);
        sherd_pieces_fini(&run->pieces);
        sherd_shards_fini(&run->fresh);
        sherd_shards_fini(&run->old);
    }
    for (uint32_t i = 0; i < e->chunk_count; i++)
        free(e->chunks[i]);
}

/* ---- one writer per key ---- */

static bool same_key(const struct sherd_run *a, const struct sherd_run *b)
{
    return a->op.key_hash == b->op.key_hash && a->op.key.size == b->op.key.size &&
           memcmp(a->op.key.data, b->op.key.data, a->op.key.size) == 0;
}

/* The lowest bits choose the partition, and a scan gives the keys of one after the other. */
static struct sherd_run **bucket_of(struct sherd_engine *e, const struct sherd_run *run)
{
    return &e->leaders[run->op.key_hash / SHERD_DEFAULT_PARTITIONS % SHERD_BUCKETS];
}

/* Whether the run may start now; else it waits behind the leader of its key. */
static bool lead(struct sherd_engine *e, struct sherd_run *run)
{
    struct sherd_run **bucket = bucket_of(e, run);

    for (struct sherd_run *leader = *bucket; leader; leader = leader->next_leader) {
        if (!same_key(leader, run)) continue;
        if (leader->last_follower)
            leader->last_follower->next_follower = run;
        else
            leader->first_follower = run;
        leader->last_follower = run;
        run->is_follower = true;
        run->is_overtaken = false;
        return false;
    }
    run->next_leader = *bucket;
    *bucket = run;
    return true;
}

/* A read is likely as large as the last ones. */
static uint64_t bytes_of(const struct sherd_engine *e, const struct sherd_op *op)
{
    return op->kind == SHERD_OP_GET ? MAX(e->read_bytes, e->feared_bytes) : op->value.size;
}

static void start(struct sherd_engine *e, struct sherd_run *run)
{
    run->flight = sherd_congestion_begin(&e->congestion, bytes_of(e, run->user));
    run->inbox.start = true;
    sherd_inbox_put(e, run);
}

static void leave_queue(struct sherd_engine *e, struct sherd_run *run)
{
    struct sherd_run *leader = *bucket_of(e, run), *before = NULL;

    while (!same_key(leader, run))
        leader = leader->next_leader;
    for (struct sherd_run *at = leader->first_follower; at != run; at = at->next_follower)
        before = at;
    if (before)
        before->next_follower = run->next_follower;
    else
        leader->first_follower = run->next_follower;
    if (leader->last_follower == run) leader->last_follower = before;
    run->next_follower = NULL;
    run->is_follower = false;
}

static bool may_overtake(const struct sherd_op *later, const struct sherd_op *earlier)
{
    return later->kind == SHERD_OP_SET && earlier->kind == SHERD_OP_SET && later->coalesce &&
           earlier->coalesce && later->ack_quorum == earlier->ack_quorum;
}

/* Takes the follower whose turn it is out of the queue; NULL: there is none. */
static struct sherd_run *take_successor(struct sherd_engine *e, const struct sherd_run *leader)
{
    struct sherd_run *next = leader->first_follower;

    if (!next) return NULL;
    while (next->next_follower && may_overtake(next->next_follower->user, next->user)) {
        next->is_overtaken = true;
        next = next->next_follower;
    }
    leave_queue(e, next);
    return next;
}

/* The next writer of the key takes the leader's place. */
static void hand_over(struct sherd_engine *e, struct sherd_run *leader)
{
    struct sherd_run *next = take_successor(e, leader);
    struct sherd_run **place = bucket_of(e, leader);

    while (*place != leader)
        place = &(*place)->next_leader;
    *place = leader->next_leader;
    if (next) {
        next->first_follower = leader->first_follower;
        next->last_follower = leader->last_follower;
        next->next_leader = leader->next_leader;
        *place = next;
        start(e, next);
    }
    leader->first_follower = leader->last_follower = leader->next_leader = NULL;
}

void sherd_run_release(struct sherd_engine *e, struct sherd_run *run)
{
    sherd_timers_cancel(&e->timers, &run->timer);
    sherd_pace_give_back(&e->pace, run->share);
    sherd_congestion_end(&e->congestion, &run->flight,
                         run->op.answered && run->op.outcome == SHERD_OK);
    e->evicting_bytes -= run->evicting_bytes;
    run->evicting_bytes = 0;
    if (run->is_follower)
        leave_queue(e, run);
    else if (run->is_write)
        hand_over(e, run);
    e->active_writes -= run->is_write;
    drop_bytes(run);
    sherd_map_ref_release(run->bound);
    run->bound = NULL;
    run->user = NULL;
    run->active = false;
    run->next_free = e->free_runs;
    e->free_runs = run;
    e->active_runs--;
}

struct sherd_op *sherd_run_drop_follower(struct sherd_engine *e, struct sherd_run *run)
{
    struct sherd_op *user = run->user;

    SHERD_ASSERT(run->is_follower);
    sherd_run_release(e, run);
    return user;
}

/* ---- waiting for a start ---- */

/* The last one waiting points here, so that `internal` is not NULL while an operation is under way.
 * Until it starts, its deadline is kept in `size`, which is a result later. */
static char end_of_list;

static void put_deadline(struct sherd_op *op, uint64_t deadline_us) { op->size = deadline_us; }
static uint64_t deadline_of(const struct sherd_op *op) { return op->size; }

static uint64_t timeout_us_of(const struct sherd_engine *e, const struct sherd_op *op)
{
    return (op->timeout_ms ? op->timeout_ms : e->timeout_ms) * UINT64_C(1000);
}

static struct sherd_op *next_of(const struct sherd_op *op)
{
    return op->internal == &end_of_list ? NULL : op->internal;
}

/* What ends transactions: all others may be waiting for that. */
static bool is_urgent(const struct sherd_op *op)
{
    struct sherd_ballot id;

    return sherd_decision_parse(op->key, &id);
}

int sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op)
{
    if (!sherd_plan_of(op->kind).is_known || op->key.size == 0 || op->ns > UINT16_MAX ||
        op->key.size > SHERD_KEY_BYTES_MAX - (e->ns_name[0] != '\0' ? SHERD_KEY_PREFIX_BYTES : 0))
        return -EINVAL;
    if (op->value.size > SHERD_VALUE_MAX) return -EMSGSIZE;
    if (op->value.size != 0 && !op->value.data) return -EINVAL;
    put_deadline(op, sherd_clock_now_us() + timeout_us_of(e, op));
    op->internal = &end_of_list;
    if (!e->waiting_last) {
        e->waiting_first = e->waiting_last = op;
    } else if (is_urgent(op)) {
        op->internal = e->waiting_first;
        e->waiting_first = op;
    } else {
        e->waiting_last->internal = op;
        e->waiting_last = op;
    }
    e->waiting_count++;
    return 0;
}

static void remove_waiting(struct sherd_engine *e, struct sherd_op *op, struct sherd_op *before)
{
    struct sherd_op *next = next_of(op);

    if (before)
        before->internal = op->internal;
    else
        e->waiting_first = next;
    if (e->waiting_last == op) e->waiting_last = before;
    if (e->passed_last == op) e->passed_last = before;
    e->waiting_count--;
    e->has_woken = false;
}

void sherd_runs_expire_waiting(struct sherd_engine *e)
{
    struct sherd_op *before = NULL, *op;

    if (e->now_us - e->waiting_checked_us < EXPIRE_US) return;
    e->waiting_checked_us = e->now_us;
    while ((op = before ? next_of(before) : e->waiting_first) != NULL) {
        uint64_t forgotten = e->forgotten_count;

        if (deadline_of(op) > e->now_us) {
            before = op;
            continue;
        }
        remove_waiting(e, op, before);
        sherd_op_end(e, op, e->map ? SHERD_TIMEOUT : SHERD_NO_CLUSTER);
        if (e->forgotten_count != forgotten) before = NULL; /* `done` may have taken that away */
    }
}

void sherd_engine_forget(struct sherd_engine *e, struct sherd_op *op)
{
    struct sherd_op *before = NULL;

    for (struct sherd_op *at = e->waiting_first; at; before = at, at = next_of(at)) {
        if (at != op) continue;
        remove_waiting(e, op, before);
        e->forgotten_count++;
        break;
    }
    for (uint32_t i = 0; i < e->chunk_count * SHERD_RUNS_CHUNK; i++) {
        struct sherd_run *run = sherd_run_of(e, i);
        if (run->user != op) continue;
        sherd_run_release(e, run); /* it may still want to look at the value */
        break;
    }
    op->internal = NULL;
}

static struct sherd_meta meta_of(const struct sherd_engine *e, const struct sherd_run *run)
{
    const struct sherd_op *user = run->user;
    struct sherd_current nothing = {.ttl_ms = run->rules.ttl_ms};
    struct sherd_new_value value;

    sherd_compute(user, &nothing, e->wall_ms, &value); /* SET and DELETE look at nothing */
    if (value.tombstone) return (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
    if (user->kind == SHERD_OP_JOIN)
        return (struct sherd_meta){.checksum = user->large,
                                   .expires_ms = value.expires_ms,
                                   .size = (uint32_t)user->number,
                                   .flags = SHERD_META_LARGE};
    return (struct sherd_meta){
        .checksum = sherd_checksum(user->value.data, user->value.size),
        .expires_ms = value.expires_ms,
        .size = (uint32_t)user->value.size,
    };
}

/* That of the operation's key; decision records of all are in `default`, which stays. NULL: it is
 * in no map, or keys are as nodes know them. */
static const struct sherd_namespace *namespace_of(const struct sherd_engine *e,
                                                  const struct sherd_op *op)
{
    if (e->ns_name[0] != '\0' && is_urgent(op)) return &e->map->map->namespaces.list[0];
    if (op->ns == 0) return e->ns;
    return sherd_namespaces_numbered(&e->map->map->namespaces, (uint16_t)(op->ns - 1));
}

/* What is read is here twice: in shards, and whole. */
static uint64_t weight_of(const struct sherd_engine *e, const struct sherd_op *op)
{
    uint64_t bytes = bytes_of(e, op) * (op->kind == SHERD_OP_GET ? 2 : 1);

    return bytes < WEIGHT_MAX ? bytes : WEIGHT_MAX;
}

static void fill_run(struct sherd_engine *e, struct sherd_run *run, struct sherd_op *user)
{
    const struct sherd_namespace *ns = namespace_of(e, user);
    struct sherd_plan plan = sherd_plan_of(user->kind);
    struct sherd_operation *op = &run->op;
    uint16_t ns_id = ns ? ns->id : 0;

    run->user = user;
    run->is_write = plan.is_write;
    e->active_writes += run->is_write;
    run->value = user->value;
    run->share = sherd_pace_take(&e->pace, weight_of(e, user));
    /* What is sherd's own (a chunk of a value) has no rules: its value has. */
    run->rules = (struct sherd_namespace){0};
    if (ns && *(const uint8_t *)user->key.data != SHERD_OWN_KEY) run->rules = *ns;
    if (ns) run->rules.compress = ns->compress;
    op->key = (struct sherd_bytes){run->key, sherd_key_in(ns_id, user->key, run->key)};
    op->goal = (uint8_t)plan.goal;
    if (plan.is_task) sherd_transaction_fill_operation(user->context, op);
    op->want_value = plan.want_value;
    op->ask_all = plan.ask_all;
    op->is_unnoticed = e->self_node >= 0;
    op->ack_quorum = user->ack_quorum;
    op->tag = sherd_run_tag(run);
    op->key_hash = sherd_maps_hash_key(e->map->map, op->key);
    sherd_prefetch(sherd_map_find(e->map->map, op->key, op->key_hash),
                   offsetof(struct sherd_partition, open));
    op->deadline_us = deadline_of(user);
    op->due_us = op->deadline_us;
    if (op->goal == SHERD_GOAL_SET) op->meta = meta_of(e, run);
    if (op->goal == SHERD_GOAL_SET) sherd_run_pack(run);
    if (user->kind == SHERD_OP_JOIN) op->before_clock = sherd_chunk_before(user->large);
    op->only_voters = user->kind == SHERD_OP_REPAIR_VOTERS;
    op->gives_way = user->kind == SHERD_OP_TXN_END;
    if (user->kind == SHERD_OP_SHUT || user->kind == SHERD_OP_TXN_END)
        op->shut_clock = sherd_chunk_before(user->large);
    if (user->kind == SHERD_OP_CAS || user->kind == SHERD_OP_SHED || user->kind == SHERD_OP_EVICT ||
        (user->kind == SHERD_OP_REMOVE && user->use_expect))
        op->expected = sherd_ballot_of(user->expect);
}

/* The places of the last chunk are for what is urgent. */
static bool has_place(const struct sherd_engine *e, const struct sherd_op *op)
{
    uint32_t chunks = SHERD_RUNS_CHUNKS_MAX - !is_urgent(op);

    return e->active_runs < chunks * SHERD_RUNS_CHUNK;
}

static bool is_write_too_many(const struct sherd_engine *e, const struct sherd_op *op)
{
    return e->active_writes >= SHERD_WRITES_MAX && sherd_plan_of(op->kind).is_write &&
           !is_urgent(op);
}

/* NULL: the first is next. Somebody must be waiting. */
static struct sherd_op *before_next(const struct sherd_engine *e)
{
    return is_write_too_many(e, e->waiting_first) ? e->passed_last : NULL;
}

/* Writes may wait for a quorum that reads do not need: once they have taken all their places, reads
 * pass those that are left waiting. */
static struct sherd_op *next_to_start(const struct sherd_engine *e)
{
    if (!e->waiting_first) return NULL;
    return before_next(e) ? next_of(before_next(e)) : e->waiting_first;
}

static bool is_subject_to_window(const struct sherd_engine *e, const struct sherd_op *op)
{
    return bytes_of(e, op) > SHERD_CONGESTION_SMALL_BYTES && !is_urgent(op);
}

static bool must_wait_for_link(const struct sherd_engine *e, const struct sherd_op *op)
{
    return sherd_congestion_is_full(&e->congestion) && is_subject_to_window(e, op) &&
           sherd_peers_are_loaded(&e->peers);
}

static bool is_too_late(const struct sherd_engine *e, const struct sherd_op *op)
{
    uint64_t left_us = deadline_of(op) > e->now_us ? deadline_of(op) - e->now_us : 0;

    return sherd_congestion_is_too_late(&e->congestion, op->kind != SHERD_OP_GET, left_us,
                                        timeout_us_of(e, op)) &&
           is_subject_to_window(e, op);
}

/* The operation must still have time for its own round trip. */
static bool is_waking_up(const struct sherd_engine *e, const struct sherd_op *op)
{
    return e->now_us < e->wake_until_us &&
           (sherd_engine_was_idle(e) || sherd_engine_is_behind(e)) &&
           e->now_us + 2 * e->peers.round_trip_us < deadline_of(op);
}

static bool has_half_left(const struct sherd_engine *e, const struct sherd_op *op)
{
    return e->now_us + timeout_us_of(e, op) / 2 < deadline_of(op);
}

bool sherd_runs_can_wait(const struct sherd_engine *e)
{
    return !e->waiting_first || has_half_left(e, e->waiting_first);
}

/* A client that was just opened, or finds connections changed after a pause, waits a moment for all
 * nodes: its first write is to reach them all. One that was idle waits for the newest map. But it
 * has half of its time to do without. */
static bool must_wait_for_greeting(const struct sherd_engine *e, const struct sherd_op *op)
{
    bool greets = e->now_us < e->greet_until_us && sherd_peers_are_greeting(&e->peers);

    return (greets || is_waking_up(e, op) || sherd_engine_doubts_time(e)) && has_half_left(e, op);
}

bool sherd_runs_can_start(const struct sherd_engine *e)
{
    const struct sherd_op *op = next_to_start(e);

    if (!op || !e->map || e->must_connect || !e->time.is_known) return false;
    if (is_write_too_many(e, op)) return true; /* to be passed, which takes nothing */
    if (!has_place(e, op) || sherd_engine_is_looking(e)) return false;
    if (e->lacks_run && !e->free_runs) return false;
    if (sherd_pace_is_full(&e->pace) && !is_urgent(op)) return false;
    if (sherd_engine_must_renew(e) && !is_urgent(op)) return false;
    if (must_wait_for_link(e, op)) return false;
    if (must_wait_for_greeting(e, op)) return false;
    return !sherd_peers_are_full(&e->peers);
}

/* Why the operation is not to be started at all; SHERD_OK: it is. */
static enum sherd_outcome refuse(const struct sherd_engine *e, const struct sherd_op *op)
{
    bool is_own = *(const uint8_t *)op->key.data == SHERD_OWN_KEY;
    uint64_t size = op->kind == SHERD_OP_JOIN ? (uint64_t)op->number : op->value.size;
    const struct sherd_namespace *ns = namespace_of(e, op);

    if (!ns && (op->ns != 0 || e->ns_name[0] != '\0')) return SHERD_NO_NAMESPACE;
    if (ns && !is_own && sherd_rules_forbid(ns, size)) return SHERD_TOO_BIG;
    return is_too_late(e, op) ? SHERD_TIMEOUT : SHERD_OK;
}

/* Starts the next operation, or ends it, and adds its weight to *bytes. False: it has to wait. */
static bool start_next(struct sherd_engine *e, struct sherd_op *user, uint64_t *bytes)
{
    enum sherd_outcome refused = refuse(e, user);
    struct sherd_run *run = refused == SHERD_OK ? take_run(e) : NULL;

    if (refused == SHERD_OK && !run) {
        e->lacks_run = e->active_runs > 0; /* one of them will end */
        if (e->lacks_run) return false;
        refused = SHERD_NO_MEMORY;
    }
    remove_waiting(e, user, before_next(e));
    if (!run) {
        sherd_op_end(e, user, refused);
        return true;
    }
    fill_run(e, run, user);
    *bytes += run->share.bytes;
    sherd_timers_set(&e->timers, &run->timer, run->op.deadline_us);
    if (!run->is_write || lead(e, run)) start(e, run);
    /* Its checksum has just brought it into the cache: it is encoded now, and so passes smaller
     * operations before it. Only the writes of one key have an order. */
    if (run->value.size >= SHERD_BULKY_BYTES) sherd_run_tell(e, run);
    return true;
}

void sherd_runs_start_waiting(struct sherd_engine *e)
{
    size_t left = e->waiting_count; /* who is refused may come again, and be refused again */
    uint64_t bytes = 0;

    e->lacks_run = false;
    for (; left > 0 && bytes < TURN_BYTES && sherd_runs_can_start(e); left--) {
        struct sherd_op *user = next_to_start(e);

        if (is_write_too_many(e, user))
            e->passed_last = user;
        else if (!start_next(e, user, &bytes))
            return;
    }
}
