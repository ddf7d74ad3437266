#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/test_hooks.h"
#include "client/engine/engine_parts.h"
#include "client/value/packed.h"

/* ---- what is still to be told ---- */

void sherd_inbox_put(struct sherd_engine *e, struct sherd_run *run)
{
    if (run->inbox.queued) return;
    run->inbox.queued = true;
    run->inbox.next = NULL;
    if (e->inbox_last)
        e->inbox_last->inbox.next = run;
    else
        e->inbox_first = run;
    e->inbox_last = run;
}

void sherd_inbox_slots(struct sherd_engine *e, struct sherd_run *run, uint32_t unsent,
                       uint32_t gone)
{
    struct sherd_inbox *inbox = &run->inbox;

    if (inbox->round != run->op.round) inbox->unsent = inbox->gone = 0;
    inbox->round = run->op.round;
    inbox->unsent |= unsent;
    inbox->gone |= gone;
    sherd_inbox_put(e, run);
}

static void follow(struct sherd_engine *e, struct sherd_run *run, enum sherd_event_kind kind,
                   enum sherd_outcome outcome)
{
    run->inbox.follows = true;
    run->inbox.follow = kind;
    run->inbox.outcome = outcome;
    sherd_inbox_put(e, run);
}

/* Takes the next event out of an inbox; false: it is empty. */
static bool take_event(struct sherd_run *run, struct sherd_event *event)
{
    struct sherd_inbox *inbox = &run->inbox;
    bool is_current = inbox->round == run->op.round;

    *event = (struct sherd_event){.kind = SHERD_EVENT_START};
    if (inbox->start) {
        inbox->start = false;
        return true;
    }
    if (inbox->follows) {
        inbox->follows = false;
        event->kind = (uint8_t)inbox->follow;
        event->outcome = inbox->outcome;
        return true;
    }
    if (inbox->unsent && is_current) {
        event->kind = SHERD_EVENT_UNSENT;
        event->slots = inbox->unsent;
        inbox->unsent = 0;
        return true;
    }
    if (inbox->gone && is_current) {
        event->kind = SHERD_EVENT_GONE;
        event->slots = inbox->gone;
        inbox->gone = 0;
        return true;
    }
    if (!inbox->map) return false;
    inbox->map = false;
    event->kind = SHERD_EVENT_MAP;
    return true;
}

void sherd_run_tell(struct sherd_engine *e, struct sherd_run *run)
{
    uint32_t generation = run->generation;
    struct sherd_event event;

    while (run->active && run->generation == generation && take_event(run, &event))
        sherd_run_step(e, run, &event);
}

bool sherd_inbox_drain(struct sherd_engine *e)
{
    bool any = e->inbox_first != NULL;

    while (e->inbox_first) {
        struct sherd_run *run = e->inbox_first;
        e->inbox_first = run->inbox.next;
        if (!e->inbox_first) e->inbox_last = NULL;
        run->inbox.queued = false;
        sherd_run_tell(e, run);
    }
    return any;
}

/* ---- effects ---- */

/* Queues one request of a SEND. False: it did not get as far as a batch. */
static bool send_to(struct sherd_engine *e, struct sherd_run *run, struct sherd_request *r)
{
    const struct sherd_operation *op = &run->op;
    struct sherd_peer *peer = sherd_peers_of(&e->peers, op->partition->node[r->slot]);
    bool framed = false;
    zmq_msg_t frame;
    int rc;

    if (!sherd_engine_may_send(e, peer)) return false;
    if (sherd_operation_has_shard(op, r->kind)) {
        framed =
            sherd_shards_fill(op->shards_are_old ? &run->old : &run->fresh, r->slot, r, &frame);
        if (sherd_hook_damages(r->slot)) r->crc++;
    }
    rc = sherd_peer_add(&e->peers, peer, r, framed ? &frame : NULL);
    if (rc < 0) {
        if (rc == -ENOMEM) run->lacked_memory = true;
        if (framed) zmq_msg_close(&frame);
        return false;
    }
    if (r->id != 0) run->asked[r->slot]++;
    return true;
}

/* Most evictions read nothing, and many run at once. A PROMISE brings the value, of `number` bytes:
 * beyond a window of those it is not sent, and so tried again later. */
static bool admit_promise(struct sherd_engine *e, struct sherd_run *run)
{
    if (!run->user || run->user->kind != SHERD_OP_EVICT || run->evicting_bytes != 0) return true;
    if (e->evicting_bytes >= e->peers.window_bytes) return false;
    run->evicting_bytes = (uint64_t)run->user->number;
    e->evicting_bytes += run->evicting_bytes;
    return true;
}

static bool has_room_for_promises(struct sherd_run *run)
{
    size_t bytes = sherd_finisher_room_bytes(run->op.partition);

    if (run->promised) return true;
    run->promised = malloc(bytes);
    if (run->promised)
        sherd_finisher_lend(&run->op.finisher, run->promised, bytes);
    else
        run->lacked_memory = true;
    return run->promised != NULL;
}

static void send(struct sherd_engine *e, struct sherd_run *run, const struct sherd_effect *effect)
{
    uint32_t slots = sherd_hook_send(effect->message, effect->slots), unsent = 0;
    bool is_admitted;
    struct sherd_request r;

    if (run->asked_round != run->op.round) {
        memset(run->asked, 0, sizeof(run->asked));
        run->asked_round = run->op.round;
        run->asked_polled_us = e->peers.polled_us;
        run->first_silent = slots;
        run->lacked_memory = false;
        /* The machine counts what this round brings, so what an earlier one brought is not used. */
        if (effect->message == SHERD_READ || effect->message == SHERD_PROMISE) {
            sherd_pieces_reset(&run->pieces);
            sherd_shards_reset(&run->old);
        }
    }
    is_admitted =
        effect->message != SHERD_PROMISE || (admit_promise(e, run) && has_room_for_promises(run));
    sherd_operation_request(&run->op, effect, &r);
    for (uint32_t rest = slots; rest != 0; rest &= rest - 1) {
        sherd_operation_address(effect, sherd_slots_first(rest), &r);
        if (!is_admitted || !send_to(e, run, &r)) unsent |= sherd_slot(r.slot);
    }
    run->ping_before = e->peers.last_ping_id;
    if (unsent != 0 && !effect->quiet) sherd_inbox_slots(e, run, unsent, 0);
}

static enum sherd_outcome no_memory(const struct sherd_run *run)
{
    return run->op.alive ? SHERD_UNCERTAIN : SHERD_NO_MEMORY;
}

static struct sherd_ecc *ecc_of(const struct sherd_engine *e, const struct sherd_run *run)
{
    return sherd_codes_of(&e->codes, run->op.partition);
}

/* The value of op.version into run->decoded. 0, or an error as of sherd_pieces_join. */
static int decode(struct sherd_engine *e, struct sherd_run *run)
{
    const struct sherd_operation *op = &run->op;
    int rc;

    free(run->decoded.value);
    run->decoded.value = malloc(op->found.size ? op->found.size : 1);
    if (!run->decoded.value) return -ENOMEM;
    rc = sherd_pieces_join(&run->pieces, ecc_of(e, run), op->version, &op->found, &run->decoded);
    if (run->decoded.left_out != 0)
        sherd_run_report_shard(e, run, sherd_slots_first(run->decoded.left_out), SHERD_SUSPECT);
    /* A shard that found no memory may be the one that would do. */
    return rc == -EBADMSG && run->lacked_memory ? -ENOMEM : rc;
}

static void on_decode(struct sherd_engine *e, struct sherd_run *run)
{
    int rc = decode(e, run);

    if (rc == 0)
        follow(e, run, SHERD_EVENT_DECODED, SHERD_OK);
    else if (rc == -ENOMEM)
        follow(e, run, SHERD_EVENT_REFUSED, no_memory(run));
    else
        follow(e, run, SHERD_EVENT_CORRUPT, SHERD_OK);
}

static void on_encode_old(struct sherd_engine *e, struct sherd_run *run)
{
    struct sherd_bytes value = {NULL, run->op.found.size};
    int rc = decode(e, run);

    value.data = run->decoded.value;
    if (run->op.found.flags & SHERD_META_PACKED) /* the same shards again */
        value = (struct sherd_bytes){run->decoded.packed, run->decoded.packed_size};
    /* Servers do this, beside a full store: each form of the value goes as soon as it can. */
    if (rc == 0 && sherd_goal_is_upkeep(run->op.goal)) sherd_pieces_reset(&run->pieces);
    if (rc == 0) rc = sherd_shards_encode(&run->old, ecc_of(e, run), value);
    if (run->old.frames) sherd_run_drop_decoded(run); /* they are copies */
    if (rc == 0)
        follow(e, run, SHERD_EVENT_ENCODED, SHERD_OK);
    else if (rc == -ENOMEM)
        follow(e, run, SHERD_EVENT_REFUSED, no_memory(run));
    else
        follow(e, run, SHERD_EVENT_CORRUPT, SHERD_OK);
}

/* False: what follows in the list must not be carried out. */
static bool on_encode_new(struct sherd_engine *e, struct sherd_run *run)
{
    if (sherd_shards_encode(&run->fresh, ecc_of(e, run), run->value) == 0) return true;
    follow(e, run, SHERD_EVENT_REFUSED, SHERD_NO_MEMORY); /* nothing of it was sent */
    return false;
}

/* The new value as one piece: the caller's own bytes, or made here. */
static bool keep_value(struct sherd_run *run, const struct sherd_new_value *v)
{
    size_t size = v->head.size + v->tail.size;
    struct sherd_bytes given = run->user->value;
    uint8_t *made;

    run->number = v->number;
    run->value = v->head;
    /* By its size too: an empty one that is appended may point anywhere. */
    if (v->tombstone || (v->head.data == given.data && size == given.size)) return true;
    made = malloc(size ? size : 1);
    if (!made) return false;
    if (v->head.size) memcpy(made, v->head.data, v->head.size);
    if (v->tail.size) memcpy(made + v->head.size, v->tail.data, v->tail.size);
    free(run->made);
    run->made = made;
    run->value = (struct sherd_bytes){made, size};
    return true;
}

void sherd_run_pack(struct sherd_run *run)
{
    uint8_t *packed = NULL;
    size_t size = 0;

    if (!run->rules.compress || sherd_meta_is_bare(&run->op.meta)) return;
    if (sherd_pack(run->value, &packed, &size) == 0) return;
    free(run->made);
    run->made = packed;
    run->value = (struct sherd_bytes){packed, size};
    run->op.meta.flags |= SHERD_META_PACKED;
}

static void set_meta(struct sherd_run *run, const struct sherd_new_value *v)
{
    if (v->tombstone) {
        run->op.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
        if (run->user->kind == SHERD_OP_EVICT) run->op.meta.flags |= SHERD_META_EVICTED;
        return;
    }
    run->op.meta = (struct sherd_meta){
        .checksum = sherd_checksum(run->value.data, run->value.size),
        .expires_ms = v->expires_ms,
        .size = (uint32_t)run->value.size,
    };
    sherd_run_pack(run);
}

static void on_compute(struct sherd_engine *e, struct sherd_run *run)
{
    struct sherd_operation *op = &run->op;
    struct sherd_current current = {
        .exists = op->exists,
        .version = sherd_version_of(op->version),
        .expires_ms = op->found.expires_ms,
        .ttl_ms = run->rules.ttl_ms,
    };
    struct sherd_new_value value;
    enum sherd_outcome outcome;

    if (op->want_value && op->exists) {
        int rc = decode(e, run);
        if (rc == -ENOMEM) {
            follow(e, run, SHERD_EVENT_REFUSED, no_memory(run));
            return;
        }
        if (rc < 0) {
            follow(e, run, SHERD_EVENT_CORRUPT, SHERD_OK);
            return;
        }
        current.bytes = (struct sherd_bytes){run->decoded.value, op->found.size};
    }
    outcome = run->user ? sherd_compute(run->user, &current, e->wall_ms, &value) : SHERD_TIMEOUT;
    if (outcome == SHERD_OK && sherd_rules_forbid(&run->rules, value.head.size + value.tail.size))
        outcome = SHERD_TOO_BIG;
    if (outcome == SHERD_OK && !keep_value(run, &value)) outcome = no_memory(run);
    if (outcome == SHERD_OK) {
        sherd_run_drop_decoded(run);
        set_meta(run, &value);
        follow(e, run, SHERD_EVENT_COMPUTED, SHERD_OK);
    } else {
        follow(e, run, SHERD_EVENT_REFUSED, outcome);
    }
}

static void on_resolved(void *context, uint64_t tag, enum sherd_outcome outcome)
{
    struct sherd_engine *e = context;
    struct sherd_run *run = sherd_run_of_id(e, tag);

    if (run) follow(e, run, SHERD_EVENT_RESOLVED, outcome);
}

static void on_resolve(struct sherd_engine *e, struct sherd_run *run)
{
    if (sherd_resolve(e, run->op.blocker, run->op.asking, on_resolved, e, sherd_run_tag(run)) < 0)
        follow(e, run, SHERD_EVENT_RESOLVED, SHERD_NO_MEMORY); /* tried again */
}

/* False: the run is over, or the rest of the list is void. */
static bool carry_out(struct sherd_engine *e, struct sherd_run *run,
                      const struct sherd_effect *effect)
{
    switch ((enum sherd_effect_kind)effect->kind) {
    case SHERD_EFFECT_SEND: send(e, run, effect); break;
    case SHERD_EFFECT_ENCODE_NEW: return on_encode_new(e, run);
    case SHERD_EFFECT_ENCODE_OLD: on_encode_old(e, run); break;
    case SHERD_EFFECT_DECODE: on_decode(e, run); break;
    case SHERD_EFFECT_COMPUTE: on_compute(e, run); break;
    case SHERD_EFFECT_REFRESH: sherd_engine_ask_map(e, run->op.partition, effect->slots); break;
    case SHERD_EFFECT_RESOLVE: on_resolve(e, run); break;
    case SHERD_EFFECT_ANSWER: sherd_run_answer(e, run); break;
    case SHERD_EFFECT_DONE: sherd_run_release(e, run); return false;
    }
    return true;
}

/* ---- the step ---- */

/* Only answers to a round's first question count: what hedging brings takes the delay itself
 * longer, and a delay that learns from that grows until it is the slowest node's. */
void sherd_run_note_answer(struct sherd_engine *e, struct sherd_run *run, uint8_t slot)
{
    uint64_t now_us = e->peers.polled_us, took_us = now_us - run->asked_polled_us;

    if ((run->first_silent & sherd_slot(slot)) == 0) return;
    run->first_silent &= ~sherd_slot(slot);
    sherd_hedge_note(&e->hedge, took_us, now_us);
    if (run->op.phase == SHERD_PHASE_READING) sherd_hedge_raise(&e->hedge, took_us);
}

/* Who has not answered when a round ends has taken at least so long: without them the delay would
 * be learnt from those answers alone that a hedge did not overtake. */
static void note_silent(struct sherd_engine *e, struct sherd_run *run, uint32_t slow)
{
    if (run->first_silent != 0) run->flight.met_silence = true;
    for (uint32_t rest = run->first_silent & ~slow; rest != 0; rest &= rest - 1)
        sherd_run_note_answer(e, run, sherd_slots_first(rest));
}

/* What a step has brought an own attempt, though it may have ended the phase, too. */
static void note_acks(const struct sherd_writer *before, const struct sherd_writer *after)
{
    bool first = (before->acked & before->voters) == 0 && (after->acked & after->voters) != 0;
    bool complete = !sherd_writer_is_complete(before) && sherd_writer_is_complete(after);

    sherd_hook_acks(first, complete);
}

static void note_flight(struct sherd_engine *e, struct sherd_run *run)
{
    const struct sherd_operation *op = &run->op;

    if (op->phase == SHERD_PHASE_WRITING && sherd_writer_is_complete(&op->writer))
        sherd_congestion_note_quorum(&e->congestion, &run->flight);
    /* Who waits for a lock or a quorum keeps no link busy, and must not keep others waiting. */
    if (op->phase == SHERD_PHASE_WAITING || op->phase == SHERD_PHASE_RESOLVING)
        sherd_congestion_end(&e->congestion, &run->flight, false);
}

static void bind(struct sherd_engine *e, struct sherd_run *run)
{
    if (!run->op.map || (run->bound && run->bound->map == run->op.map)) return;
    sherd_map_ref_release(run->bound);
    run->bound = sherd_map_ref_hold(e->map);
}

void sherd_run_step(struct sherd_engine *e, struct sherd_run *run, const struct sherd_event *event)
{
    bool was_reading = run->op.phase == SHERD_PHASE_READING;
    bool is_watched = SHERD_HAS_HOOKS && run->op.phase == SHERD_PHASE_WRITING;
    struct sherd_writer writer;
    struct sherd_env env;
    struct sherd_effects effects;

    sherd_run_env(e, run, event, &env);
    run->reachable = env.reachable;
    if (is_watched) writer = run->op.writer;
    sherd_operation_step(&run->op, &env, event, &effects);
    if (is_watched) note_acks(&writer, &run->op.writer);
    bind(e, run);
    if (was_reading && run->op.phase != SHERD_PHASE_READING) note_silent(e, run, env.slow);
    note_flight(e, run);
    for (uint8_t i = 0; i < effects.count; i++)
        if (!carry_out(e, run, &effects.list[i])) break;
    if (run->active) sherd_timers_set(&e->timers, &run->timer, run->op.due_us);
}

/* Who is waited for in vain is not waited for again, until it answers a PING in time. */
static void mark_stragglers(struct sherd_engine *e, const struct sherd_run *run)
{
    const struct sherd_operation *op = &run->op;
    const struct sherd_writer *w = &op->writer;

    if ((op->phase != SHERD_PHASE_WRITING && op->phase != SHERD_PHASE_PROPOSING) ||
        w->state != SHERD_WRITER_SETTLING || e->now_us < w->due_us)
        return;
    for (uint32_t rest = w->holders & ~w->acked & ~w->refusing; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        struct sherd_peer *peer = sherd_peers_of(&e->peers, op->partition->node[slot]);
        if (!peer || peer->straggling || peer->state != SHERD_PEER_READY) continue;
        peer->straggling = true;
        sherd_peer_ping(&e->peers, peer);
    }
}

/* Whether who keeps a read waiting is slow is known as soon as it answers a PING, or does not.
 * Until then new reads ask others, if those are enough: each would wait for its own hedge. */
static void ping_silent(struct sherd_engine *e, const struct sherd_run *run)
{
    struct sherd_quorum quorum = sherd_partition_quorum(run->op.partition);
    bool are_few = sherd_slots_count(run->first_silent) <= quorum.n - quorum.r;

    for (uint32_t rest = run->first_silent; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        struct sherd_peer *peer = sherd_peers_of(&e->peers, run->op.partition->node[slot]);
        if (!peer || peer->state != SHERD_PEER_READY) continue;
        if (are_few) peer->overdue = true;
        if (peer->ping_count == 0) sherd_peer_ping(&e->peers, peer);
    }
}

void sherd_run_timer(struct sherd_engine *e, struct sherd_run *run)
{
    const struct sherd_event event = {.kind = SHERD_EVENT_TIMER};
    uint32_t asked = run->op.reader.asked;
    bool was_reading = run->op.phase == SHERD_PHASE_READING;

    if (run->is_follower) {
        sherd_op_end(e, sherd_run_drop_follower(e, run), SHERD_TIMEOUT); /* nothing was sent */
        return;
    }
    mark_stragglers(e, run);
    sherd_run_step(e, run, &event);
    if (was_reading && run->active && run->op.phase == SHERD_PHASE_READING &&
        run->op.reader.asked != asked) {
        e->stats.hedges++;
        e->peers.wave_us = 0; /* it must not wait for the node that it is to pass by */
        ping_silent(e, run);
    }
}
