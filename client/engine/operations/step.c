#include "client/engine/operations/step.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/test_hooks.h"
#include "client/value/coded.h"

/* ---- effects ---- */

static void follow(struct sherd_stepper *s, struct sherd_run *run, enum sherd_event_kind kind,
                   enum sherd_outcome outcome)
{
    sherd_inbox_put_result(s->inbox, run, kind, outcome);
}

void sherd_stepper_report_shard(struct sherd_stepper *s, const struct sherd_run *run, uint8_t slot,
                                uint8_t flag)
{
    const struct sherd_partition *partition = run->op.partition;
    struct sherd_peer *p = sherd_peers_of(s->peers, partition->node[slot]);
    const struct sherd_request r = {.kind = SHERD_READ,
                                    .flags = flag | SHERD_UNNOTICED,
                                    .slot = slot,
                                    .epoch = partition->epoch,
                                    .key = run->op.key,
                                    .shard_frame = -1};

    if (sherd_identity_may_send(s->identity, p)) (void)sherd_peer_add(s->peers, p, &r, NULL);
}

/* Queues one request of a SEND. False: it did not get as far as a batch. */
static bool send_to(struct sherd_stepper *s, struct sherd_run *run, struct sherd_request *r)
{
    const struct sherd_operation *op = &run->op;
    struct sherd_peer *peer = sherd_peers_of(s->peers, op->partition->node[r->slot]);
    bool framed = false;
    zmq_msg_t frame;
    int rc;

    if (!sherd_identity_may_send(s->identity, peer)) return false;
    if (sherd_operation_has_shard(op, r->kind)) {
        framed =
            sherd_shards_fill(op->shards_are_old ? &run->old : &run->fresh, r->slot, r, &frame);
        if (sherd_hook_damages(op->partition->node[r->slot])) r->crc++;
    }
    rc = sherd_peer_add(s->peers, peer, r, framed ? &frame : NULL);
    if (rc < 0) {
        if (rc == -ENOMEM) run->lacked_memory = true;
        if (framed) zmq_msg_close(&frame);
        return false;
    }
    if (r->id != 0) run->asked[r->slot]++;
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

static void send(struct sherd_stepper *s, struct sherd_run *run, const struct sherd_effect *effect)
{
    uint32_t slots = sherd_hook_send(effect->message, effect->slots), unsent = 0;
    bool is_admitted;
    struct sherd_request r;

    if (run->asked_round != run->op.round) {
        memset(run->asked, 0, sizeof(run->asked));
        run->asked_round = run->op.round;
        run->asked_polled_us = s->peers->polled_us;
        run->first_silent = slots;
        run->lacked_memory = false;
        /* The machine counts what this round brings, so what an earlier one brought is not used. */
        if (effect->message == SHERD_READ || effect->message == SHERD_PROMISE) {
            sherd_pieces_reset(&run->pieces);
            sherd_shards_reset(&run->old);
        }
    }
    is_admitted = effect->message != SHERD_PROMISE ||
                  (sherd_flow_admit_promise(s->flow, run) && has_room_for_promises(run));
    sherd_operation_request(&run->op, effect, &r);
    for (uint32_t rest = slots; rest != 0; rest &= rest - 1) {
        sherd_operation_address(effect, sherd_slots_first(rest), &r);
        if (!is_admitted || !send_to(s, run, &r)) unsent |= sherd_slot(r.slot);
    }
    run->ping_before = s->peers->last_ping_id;
    if (unsent != 0 && !effect->quiet) sherd_inbox_put_slots(s->inbox, run, unsent, 0);
}

static enum sherd_outcome no_memory(const struct sherd_run *run)
{
    return run->op.alive ? SHERD_UNCERTAIN : SHERD_NO_MEMORY;
}

static struct sherd_ecc *ecc_of(const struct sherd_stepper *s, const struct sherd_run *run,
                                uint8_t k)
{
    return sherd_codes_of(&s->current->codes, run->op.partition, k);
}

/* The value of op.version into run->decoded. 0, or an error as of sherd_pieces_join. */
static int decode(struct sherd_stepper *s, struct sherd_run *run)
{
    const struct sherd_operation *op = &run->op;
    size_t size = sherd_meta_coded_size(&op->found);
    int rc;

    free(run->decoded.value);
    run->decoded.value = malloc(size ? size : 1);
    if (!run->decoded.value) return -ENOMEM;
    rc = sherd_pieces_join(&run->pieces, ecc_of(s, run, sherd_meta_k(&op->found, op->k)),
                           op->version, &op->found, &run->decoded);
    if (run->decoded.left_out != 0)
        sherd_stepper_report_shard(s, run, sherd_slots_first(run->decoded.left_out), SHERD_SUSPECT);
    /* A shard that found no memory may be the one that would do. */
    return rc == -EBADMSG && run->lacked_memory ? -ENOMEM : rc;
}

/* Gives the caller the data shards in place of the value, if it takes them and is the only one. */
static bool hand_over_shards(struct sherd_run *run)
{
    const struct sherd_operation *op = &run->op;

    if (!run->user || !run->user->internal_shards || sherd_sharing_first_rider(run) ||
        !sherd_pieces_take_data(&run->pieces, sherd_meta_k(&op->found, op->k), op->version,
                                &op->found, run->user->internal_shards))
        return false;
    run->found.size = op->found.size;
    return true;
}

static int decode_found(struct sherd_stepper *s, struct sherd_run *run)
{
    int rc = decode(s, run);

    return rc < 0 ? rc : sherd_run_keep_found(run);
}

static void on_decode(struct sherd_stepper *s, struct sherd_run *run)
{
    int rc = hand_over_shards(run) ? 0 : decode_found(s, run);

    if (rc == 0)
        follow(s, run, SHERD_EVENT_DECODED, SHERD_OK);
    else if (rc == -ENOMEM)
        follow(s, run, SHERD_EVENT_REFUSED, no_memory(run));
    else
        follow(s, run, SHERD_EVENT_CORRUPT, SHERD_OK);
}

static void on_encode_old(struct sherd_stepper *s, struct sherd_run *run)
{
    struct sherd_bytes value = {NULL, sherd_meta_coded_size(&run->op.found)};
    int rc = decode(s, run);

    value.data = run->decoded.value;
    if (run->op.found.flags & SHERD_META_PACKED) /* the same bytes again */
        value = (struct sherd_bytes){run->decoded.packed, run->decoded.packed_size};
    /* Servers do this, beside a full store: each form of the value goes as soon as it can. */
    if (rc == 0 && sherd_goal_is_upkeep(run->op.goal)) sherd_pieces_reset(&run->pieces);
    if (rc == 0) rc = sherd_shards_encode(&run->old, ecc_of(s, run, run->op.cut_k), value);
    if (run->old.frames) sherd_run_drop_decoded(run); /* they are copies */
    if (rc == 0)
        follow(s, run, SHERD_EVENT_ENCODED, SHERD_OK);
    else if (rc == -ENOMEM)
        follow(s, run, SHERD_EVENT_REFUSED, no_memory(run));
    else
        follow(s, run, SHERD_EVENT_CORRUPT, SHERD_OK);
}

/* False: what follows in the list must not be carried out. */
static bool on_encode_new(struct sherd_stepper *s, struct sherd_run *run)
{
    bool has_bytes = run->value.data || run->value.size == 0;

    if (has_bytes &&
        sherd_shards_encode(&run->fresh, ecc_of(s, run, run->op.cut_k), run->value) == 0)
        return true;
    follow(s, run, SHERD_EVENT_REFUSED, SHERD_NO_MEMORY); /* nothing of it was sent */
    return false;
}

/* What the operation has found. With want_value its bytes are in run->decoded. */
static struct sherd_current current_of(const struct sherd_run *run)
{
    const struct sherd_operation *op = &run->op;
    struct sherd_current current = {
        .exists = op->exists,
        .version = sherd_version_of(op->version),
        .expires_ms = op->found.expires_ms,
        .ttl_ms = run->rules.ttl_ms,
    };

    if (!op->want_value || !op->exists) return current;
    current.bytes = sherd_coded_value(&op->found, run->decoded.value);
    current.attributes = sherd_coded_attributes(&op->found, run->decoded.value);
    if (op->found.flags & SHERD_META_LARGE)
        current.chunks = (struct sherd_chunks_name){op->found.checksum,
                                                    sherd_meta_uploader(&op->found, op->version),
                                                    sherd_meta_value_size(&op->found)};
    return current;
}

/* Makes the value to be written, or says why there is none. */
static enum sherd_outcome compute(const struct sherd_stepper *s, struct sherd_run *run)
{
    struct sherd_current current = current_of(run);
    struct sherd_new_value value;
    enum sherd_outcome outcome;

    if (!run->user) return SHERD_TIMEOUT;
    if (!current.exists && run->awaits_fetch) return SHERD_NOT_FOUND;
    outcome = sherd_compute(run->user, &current, s->peers->wall_ms, &value);
    if (outcome != SHERD_OK) return outcome;
    if (run->user->kind != SHERD_OP_TOUCH &&
        sherd_rules_forbid(&run->rules, sherd_new_value_size(&value)))
        return SHERD_TOO_BIG;
    sherd_sharing_add_increments(run, s->peers->wall_ms, &value);
    if (sherd_run_set_value(run, &value) < 0) return no_memory(run);
    if (run->user->kind == SHERD_OP_TAKE && sherd_run_keep_found(run) < 0) return no_memory(run);
    sherd_run_drop_decoded(run);
    return SHERD_OK;
}

static void on_compute(struct sherd_stepper *s, struct sherd_run *run)
{
    const struct sherd_operation *op = &run->op;
    int rc = op->want_value && op->exists && !sherd_meta_is_bare(&op->found) ? decode(s, run) : 0;
    enum sherd_outcome outcome;

    if (rc < 0 && rc != -ENOMEM) {
        follow(s, run, SHERD_EVENT_CORRUPT, SHERD_OK);
        return;
    }
    outcome = rc == 0 ? compute(s, run) : no_memory(run);
    follow(s, run, outcome == SHERD_OK ? SHERD_EVENT_COMPUTED : SHERD_EVENT_REFUSED, outcome);
}

static void on_resolved(void *context, uint64_t tag, enum sherd_outcome outcome)
{
    struct sherd_stepper *s = context;
    struct sherd_run *run = sherd_pool_find(s->pool, tag);

    if (run) follow(s, run, SHERD_EVENT_RESOLVED, outcome);
}

static void on_resolve(struct sherd_stepper *s, struct sherd_run *run)
{
    if (sherd_resolvers_ask(s->resolvers, run->op.blocker, run->op.asking, on_resolved, s,
                            sherd_run_tag(run)) < 0)
        follow(s, run, SHERD_EVENT_RESOLVED, SHERD_NO_MEMORY); /* tried again */
}

/* False: the run is over, or the rest of the list is void. */
static bool carry_out(struct sherd_stepper *s, struct sherd_run *run,
                      const struct sherd_effect *effect)
{
    switch ((enum sherd_effect_kind)effect->kind) {
    case SHERD_EFFECT_SEND: send(s, run, effect); break;
    case SHERD_EFFECT_ENCODE_NEW: return on_encode_new(s, run);
    case SHERD_EFFECT_ENCODE_OLD: on_encode_old(s, run); break;
    case SHERD_EFFECT_DECODE: on_decode(s, run); break;
    case SHERD_EFFECT_COMPUTE: on_compute(s, run); break;
    case SHERD_EFFECT_REFRESH:
        sherd_current_map_ask(s->current, run->op.partition, effect->slots);
        break;
    case SHERD_EFFECT_RESOLVE: on_resolve(s, run); break;
    case SHERD_EFFECT_ANSWER: sherd_results_answer(s->results, run); break;
    case SHERD_EFFECT_DONE: sherd_pool_release(s->pool, run); return false;
    }
    return true;
}

/* ---- the step ---- */

/* Only answers to a round's first question count: what hedging brings takes the delay itself
 * longer, and a delay that learns from that grows until it is the slowest node's. */
void sherd_stepper_note_answer(struct sherd_stepper *s, struct sherd_run *run, uint8_t slot)
{
    uint64_t now_us = s->peers->polled_us, took_us = now_us - run->asked_polled_us;

    if ((run->first_silent & sherd_slot(slot)) == 0) return;
    run->first_silent &= ~sherd_slot(slot);
    sherd_hedge_note(s->hedge, took_us, now_us);
    if (run->op.phase == SHERD_PHASE_READING) sherd_hedge_raise(s->hedge, took_us);
}

/* Who has not answered when a round ends has taken at least so long: without them the delay would
 * be learnt from those answers alone that a hedge did not overtake. */
static void note_silent(struct sherd_stepper *s, struct sherd_run *run, uint32_t slow)
{
    if (run->first_silent != 0) run->flight.met_silence = true;
    for (uint32_t rest = run->first_silent & ~slow; rest != 0; rest &= rest - 1)
        sherd_stepper_note_answer(s, run, sherd_slots_first(rest));
}

/* What a step has brought an own attempt, though it may have ended the phase, too. */
static void note_acks(const struct sherd_writer *before, const struct sherd_writer *after)
{
    bool first = (before->acked & before->voters) == 0 && (after->acked & after->voters) != 0;
    bool complete = !sherd_writer_is_complete(before) && sherd_writer_is_complete(after);

    sherd_hook_acks(first, complete);
}

static void bind(struct sherd_stepper *s, struct sherd_run *run)
{
    if (!run->op.map || (run->bound && run->bound->map == run->op.map)) return;
    sherd_map_ref_release(run->bound);
    run->bound = sherd_map_ref_hold(s->current->ref);
}

void sherd_stepper_step(struct sherd_stepper *s, struct sherd_run *run,
                        const struct sherd_event *event)
{
    bool was_reading = run->op.phase == SHERD_PHASE_READING;
    bool is_watched = SHERD_HAS_HOOKS && run->op.phase == SHERD_PHASE_WRITING;
    struct sherd_writer writer;
    struct sherd_env env;
    struct sherd_effects effects;

    sherd_env_builder_build(s->builder, run, event, &env);
    run->reachable = env.reachable;
    if (is_watched) writer = run->op.writer;
    sherd_operation_step(&run->op, &env, event, &effects);
    if (is_watched) note_acks(&writer, &run->op.writer);
    bind(s, run);
    if (was_reading && run->op.phase != SHERD_PHASE_READING) note_silent(s, run, env.slow);
    sherd_flow_note_step(s->flow, run);
    for (uint8_t i = 0; i < effects.count; i++)
        if (!carry_out(s, run, &effects.list[i])) break;
    if (run->active) sherd_timers_set(s->timers, &run->timer, run->op.due_us);
}

/* Who is waited for in vain is not waited for again, until it answers a PING in time. */
static void mark_stragglers(struct sherd_stepper *s, const struct sherd_run *run)
{
    const struct sherd_operation *op = &run->op;
    const struct sherd_writer *w = &op->writer;

    if ((op->phase != SHERD_PHASE_WRITING && op->phase != SHERD_PHASE_PROPOSING) ||
        !sherd_writer_awaits_stragglers(w) || s->peers->now_us < w->due_us)
        return;
    for (uint32_t rest = w->holders & ~w->acked & ~w->refusing; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        struct sherd_peer *peer = sherd_peers_of(s->peers, op->partition->node[slot]);
        if (!peer || peer->straggling || peer->state != SHERD_PEER_READY) continue;
        peer->straggling = true;
        sherd_peer_ping(s->peers, peer);
    }
}

/* Whether who keeps a read waiting is slow is known as soon as it answers a PING, or does not.
 * Until then new reads ask others, if those are enough: each would wait for its own hedge. */
static void ping_silent(struct sherd_stepper *s, const struct sherd_run *run)
{
    struct sherd_quorum quorum = sherd_partition_quorum(run->op.partition);
    bool are_few = sherd_slots_count(run->first_silent) <= quorum.n - quorum.r;

    for (uint32_t rest = run->first_silent; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        struct sherd_peer *peer = sherd_peers_of(s->peers, run->op.partition->node[slot]);
        if (!peer || peer->state != SHERD_PEER_READY) continue;
        if (are_few) peer->overdue = true;
        if (peer->ping_count == 0) sherd_peer_ping(s->peers, peer);
    }
}

void sherd_stepper_timer(struct sherd_stepper *s, struct sherd_run *run)
{
    const struct sherd_event event = {.kind = SHERD_EVENT_TIMER};
    uint32_t asked = run->op.reader.asked;
    bool was_reading = run->op.phase == SHERD_PHASE_READING;

    if (run->is_follower) {
        /* Nothing of it was sent. */
        sherd_results_end(s->results, sherd_pool_drop_follower(s->pool, run), SHERD_TIMEOUT);
        return;
    }
    mark_stragglers(s, run);
    sherd_stepper_step(s, run, &event);
    if (was_reading && run->active && run->op.phase == SHERD_PHASE_READING &&
        run->op.reader.asked != asked) {
        s->peers->stats->hedges++;
        s->peers->wave_us = 0; /* it must not wait for the node that it is to pass by */
        ping_silent(s, run);
    }
}

void sherd_stepper_tell(struct sherd_stepper *s, struct sherd_run *run)
{
    uint32_t generation = run->generation;
    struct sherd_event event;

    while (run->active && run->generation == generation && sherd_inbox_take_event(run, &event))
        sherd_stepper_step(s, run, &event);
}

bool sherd_stepper_drain(struct sherd_stepper *s)
{
    bool any = !sherd_inbox_is_empty(s->inbox);
    struct sherd_run *run;

    while ((run = sherd_inbox_take_run(s->inbox)) != NULL)
        sherd_stepper_tell(s, run);
    return any;
}

void sherd_stepper_end_answered(struct sherd_stepper *s)
{
    for (uint32_t i = 0; i < sherd_pool_size(s->pool); i++) {
        struct sherd_run *run = sherd_pool_at(s->pool, i);

        if (!run->active || !run->op.answered) continue;
        run->op.deadline_us = s->peers->now_us;
        sherd_stepper_timer(s, run);
    }
}
