#include "client/engine/routing.h"

#include <errno.h>

#include "client/net/call_ids.h"
#include "coord/membership/map_codec.h"

/* ---- answers to operations ---- */

/* Takes a broken shard out of an answer. Damage is flagged in the answer, and reported to its node.
 * From memory a node answers a READ unchecked; asked to check, it drops what is damaged there, and
 * repairs it. */
static void reject_shard(struct sherd_routing *rt, const struct sherd_run *run,
                         struct sherd_answer *a, struct sherd_entry *entry)
{
    rt->peers->stats->corrupt_shards += entry->has_shard;
    /* One that is only of a wrong size would come so again. */
    if (sherd_crc32c(entry->shard.data, entry->shard.size) != entry->crc) {
        a->flags |= SHERD_ANSWER_DAMAGED;
        sherd_stepper_report_shard(rt->stepper, run, a->slot, SHERD_CHECK);
    }
    entry->has_shard = false;
    entry->shard.data = NULL;
}

/* Keeps the shards that came with an answer; one that is broken or finds no memory is removed. */
static void keep_shards(struct sherd_routing *rt, struct sherd_run *run, struct sherd_answer *a,
                        struct sherd_incoming *in)
{
    /* The value's checksum covers the shards of a piece. Their own tell which one is damaged. */
    bool checks_shards = !run->op.verifies_whole || run->op.round > 1;

    for (uint8_t i = 0; i < a->entry_count; i++) {
        struct sherd_entry *entry = &a->entries[i];
        zmq_msg_t frame;
        bool framed;

        if (!entry->shard.data) continue;
        if (checks_shards
                ? !sherd_piece_is_intact(entry, run->op.partition->k)
                : !sherd_shard_fits(&entry->meta, run->op.partition->k, entry->shard.size)) {
            reject_shard(rt, run, a, entry);
            continue;
        }
        framed = sherd_incoming_take(in, entry->shard, &frame);
        if (sherd_pieces_add(&run->pieces, a->slot, entry, framed ? &frame : NULL) < 0) {
            entry->shard.data = NULL;
            run->lacked_memory = true;
        }
        if (framed) zmq_msg_close(&frame);
    }
}

static void note_shortage(struct sherd_routing *rt, const struct sherd_run *run,
                          const struct sherd_answer *a)
{
    const struct sherd_namespaces *all = &rt->current->map->namespaces;
    const struct sherd_namespace *ns = sherd_namespaces_of_key(all, run->op.key);

    if (!ns) return;

    struct sherd_refused_writes *refused = &rt->shortages.namespaces[ns - all->list];

    *(a->flags & SHERD_ANSWER_QUOTA ? &refused->by_quota_us : &refused->by_store_us) =
        rt->peers->now_us;
}

static void on_run_answer(struct sherd_routing *rt, struct sherd_peer *p, struct sherd_answer *a,
                          struct sherd_incoming *in)
{
    struct sherd_run *run = sherd_pool_find(rt->pool, a->id);
    struct sherd_event event = {.kind = SHERD_EVENT_ANSWER, .slot = a->slot, .answer = a};
    uint16_t round = a->id & UINT16_MAX;
    bool is_current;

    if (!run || (run->op.round != round && run->op.prepare_round != round)) {
        rt->peers->stats->late_answers++;
        return;
    }
    if (!run->op.partition || run->op.partition->k == 0 ||
        run->op.partition->node[a->slot] != p->node) {
        rt->peers->stats->bad_messages++; /* it answers for somebody else */
        return;
    }
    is_current = run->op.round == round; /* else to a PREPARE that an ABORT has followed */
    if (is_current && run->asked_round == round && run->asked[a->slot] > 0) run->asked[a->slot]--;
    if (a->kind != SHERD_STALE && a->kind != SHERD_NACK &&
        sherd_identity_ignores(rt->identity, p)) {
        if (is_current) sherd_inbox_put_slots(rt->inbox, run, 0, sherd_slot(a->slot));
        return;
    }
    if (is_current && a->kind == SHERD_STATE) sherd_stepper_note_answer(rt->stepper, run, a->slot);
    if (is_current && (a->kind == SHERD_STATE || a->kind == SHERD_PROMISED))
        keep_shards(rt, run, a, in);
    if (sherd_answer_lacks_space(a, run->op.prepare_round == round)) note_shortage(rt, run, a);
    sherd_stepper_step(rt->stepper, run, &event);
    /* The caller gets the value while it is in the cache, and the next one gets its memory. */
    if (run->op.phase == SHERD_PHASE_DECODING && run->op.found.size >= SHERD_BULKY_BYTES)
        sherd_stepper_tell(rt->stepper, run);
}

/* ---- maps ---- */

static void tell_all(struct sherd_routing *rt)
{
    for (uint32_t i = 0; i < sherd_pool_size(rt->pool); i++) {
        struct sherd_run *run = sherd_pool_at(rt->pool, i);
        if (run->active && !run->is_follower) sherd_inbox_put_map(rt->inbox, run);
    }
}

int sherd_routing_take_map(struct sherd_routing *rt, struct sherd_bytes encoded)
{
    struct sherd_map_ref *ref;
    bool is_first = !rt->current->map;
    int rc = sherd_current_map_decode_newer(rt->current, encoded, &ref);

    if (!ref) return rc;
    if (!is_first) sherd_identity_note_replaced(rt->identity, ref->map);
    sherd_current_map_replace(rt->current, ref);
    sherd_connector_note_map(rt->connector, is_first);
    sherd_env_builder_invalidate(rt->builder);
    tell_all(rt);
    return 0;
}

static void on_map(struct sherd_routing *rt, struct sherd_peer *p, struct sherd_bytes map)
{
    bool can_wait = sherd_waiting_can_wait(rt->waiting, rt->peers->now_us);

    p->lacks_map = map.size == 0;
    sherd_seeds_note_cluster(rt->seeds, p, sherd_map_peek_cluster(map));
    if (p->lacks_map ||
        (!rt->current->map && p->cluster != 0 && !sherd_seeds_agree(rt->seeds, p, can_wait)))
        return;
    if (sherd_routing_take_map(rt, map) == -EBADMSG) rt->peers->stats->bad_messages++;
}

/* ---- what the peers report ---- */

static void on_answer(void *owner, struct sherd_peer *p, struct sherd_answer *a,
                      struct sherd_incoming *in)
{
    struct sherd_routing *rt = owner;

    if (p->node == SHERD_KEEPER) sherd_keeper_search_hear_keeper(&rt->connector->search, a);
    if (a->id & SHERD_ID_CALL) {
        sherd_calls_answer(rt->calls, p, a);
    } else if (a->id == SHERD_ID_FIND_KEEPER) {
        sherd_keeper_search_hear_node(&rt->connector->search, rt->peers, a);
    } else if (a->id & SHERD_ID_MAP) {
        if (a->kind == SHERD_MAP) on_map(rt, p, a->body);
    } else {
        on_run_answer(rt, p, a, in);
    }
}

static void on_push(void *owner, struct sherd_peer *p, const struct sherd_request *r)
{
    struct sherd_routing *rt = owner;

    rt->has_news = true;
    if (rt->push && p->node != SHERD_NO_PEER_NODE) rt->push(rt->push_context, (uint16_t)p->node, r);
}

static void on_unsent(void *owner, uint64_t id, uint8_t slot, int why)
{
    struct sherd_routing *rt = owner;
    struct sherd_run *run;

    if (id & SHERD_ID_CALL) sherd_calls_note_unsent(rt->calls, id);
    if (id & (SHERD_ID_PING | SHERD_ID_CALL | SHERD_ID_MAP)) return;
    run = sherd_pool_find(rt->pool, id);
    if (!run || run->op.round != (id & UINT16_MAX)) return;
    if (run->asked[slot] > 0) run->asked[slot]--;
    if (why == -ENOMEM) run->lacked_memory = true;
    sherd_inbox_put_slots(rt->inbox, run, sherd_slot(slot), 0);
}

/* Slots of the run's round that have a request on the way to this node. */
static uint32_t asked_of(const struct sherd_run *run, const struct sherd_peer *p)
{
    uint32_t slots = 0;

    if (!run->active || !run->op.partition || run->asked_round != run->op.round) return 0;
    for (unsigned i = 0; i < SHERD_SLOTS_MAX; i++)
        if (run->asked[i] > 0 && run->op.partition->node[i] == p->node)
            slots |= sherd_slot((uint8_t)i);
    return slots;
}

static void on_gone(void *owner, struct sherd_peer *p)
{
    struct sherd_routing *rt = owner;

    sherd_env_builder_invalidate(rt->builder);
    for (uint32_t i = 0; i < sherd_pool_size(rt->pool); i++) {
        struct sherd_run *run = sherd_pool_at(rt->pool, i);
        uint32_t slots = asked_of(run, p);
        if (slots == 0) continue;
        for (uint32_t rest = slots; rest != 0; rest &= rest - 1)
            run->asked[sherd_slots_first(rest)] = 0;
        sherd_inbox_put_slots(rt->inbox, run, 0, slots);
    }
    sherd_calls_note_gone(rt->calls, p);
}

static void on_ignored(void *owner, struct sherd_peer *p)
{
    struct sherd_routing *rt = owner;

    sherd_calls_note_ignored(rt->calls, p);
}

static void on_ready(void *owner, struct sherd_peer *p)
{
    struct sherd_routing *rt = owner;

    rt->has_news = true;
    p->lacks_map = false;
    if (!rt->current->map)
        sherd_current_map_ask_peer(rt->current, p);
    else
        sherd_identity_verify(rt->identity, p);
}

static void on_newer_map(void *owner, struct sherd_peer *p, uint64_t version)
{
    struct sherd_routing *rt = owner;

    /* Versions are epochs, of 32 bits. A larger one would look like a new term each time. */
    if (version > UINT32_MAX || sherd_identity_is_foreign(rt->identity, p)) return;
    sherd_freshness_note_version(rt->freshness, version);
    sherd_current_map_ask_newer(rt->current, p, version);
}

const struct sherd_peer_handlers sherd_routing_handlers = {
    .answer = on_answer,
    .push = on_push,
    .unsent = on_unsent,
    .gone = on_gone,
    .ignored = on_ignored,
    .ready = on_ready,
    .newer_map = on_newer_map,
};
