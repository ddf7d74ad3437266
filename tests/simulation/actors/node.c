#include "tests/simulation/actors/node.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "coord/map/retained.h"
#include "tests/simulation/actors/collector.h"
#include "tests/simulation/actors/daemon.h"
#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/mirror.h"
#include "tests/simulation/faults/clocks.h"
#include "tests/simulation/faults/losses.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/expiry.h"
#include "tests/simulation/scenarios/feed.h"
#include "tests/simulation/scenarios/markers.h"
#include "tests/simulation/scenarios/rights.h"
#include "tests/simulation/scenarios/uploads.h"
#include "tests/simulation/story.h"

enum { TICK_US = 100 * SIM_MS, PAGE_BYTES = SIM_MESSAGE_BYTES_MAX - 1024 };

static bool bit_of(const uint8_t *bits, uint16_t i) { return bits[i / 8] >> i % 8 & 1; }

static void clear_bit(uint8_t *bits, uint16_t i) { bits[i / 8] &= (uint8_t) ~(1u << i % 8); }

/* ---- the store ---- */

static void drop_partition(struct sim_node *n, uint16_t partition)
{
    sim_trace(&n->cluster->world, "node %u: drops partition %u", n->id, partition);
    for (uint8_t key = 0; key < n->cluster->names; key++)
        if (sim_partition_of(n->cluster, key) == partition)
            memset(&n->cells[key], 0, sizeof(n->cells[key]));
}

/* Does to `record` what a store does with a change: nothing else is kept. */
static void carry_out(const struct sherd_change *change, const struct sherd_request *r,
                      const struct sherd_record *after, struct sherd_record *record)
{
    uint8_t kept = 0;

    for (uint8_t i = 0; i < record->count; i++) {
        struct sherd_entry e = record->entries[i];
        e.committed = e.committed || (change->committed >> i & 1);
        e.shown = e.shown || (change->shown >> i & 1);
        if (change->stripped >> i & 1) e.has_shard = false;
        if (!e.has_shard) e.shard = (struct sherd_bytes){NULL, 0};
        if (!(change->dropped >> i & 1)) record->entries[kept++] = e;
    }
    record->count = kept;
    if (change->put) {
        uint8_t at = record->count++;
        for (; at > 0 && sherd_ballot_compare(record->entries[at - 1].ballot, r->ballot) > 0; at--)
            record->entries[at] = record->entries[at - 1];
        record->entries[at] = (struct sherd_entry){.ballot = r->ballot,
                                                   .version = r->version,
                                                   .meta = r->meta,
                                                   .committed = change->put_committed,
                                                   .has_shard = sherd_request_brings_shard(r),
                                                   .crc = r->crc,
                                                   .shard = r->shard};
    }
    if (change->bounds || change->forget) {
        record->promised = after->promised;
        record->refused = after->refused;
    }
}

bool sim_record_is_same(const struct sherd_record *a, const struct sherd_record *b)
{
    if (a->count != b->count || !sherd_ballot_equal(a->promised, b->promised) ||
        !sherd_ballot_equal(a->refused, b->refused))
        return false;
    for (uint8_t i = 0; i < a->count; i++) {
        const struct sherd_entry *x = &a->entries[i], *y = &b->entries[i];
        if (!sherd_ballot_equal(x->ballot, y->ballot) ||
            !sherd_ballot_equal(x->version, y->version) || x->committed != y->committed ||
            x->shown != y->shown || x->has_shard != y->has_shard || x->crc != y->crc ||
            x->shard.size != y->shard.size)
            return false;
    }
    return true;
}

/* Only what it holds: records are mostly short, and this is done for every message. */
static void copy_record(struct sherd_record *to, const struct sherd_record *from)
{
    memcpy(to, from,
           offsetof(struct sherd_record, entries) + from->count * sizeof(from->entries[0]));
}

/* Moves the shards of the entries into the cell's own room. */
static void keep(struct sim_cell *cell, const struct sherd_record *record)
{
    uint8_t room[SHERD_ENTRIES_MAX + 1][SIM_VALUE_BYTES_MAX];

    for (uint8_t i = 0; i < record->count; i++) {
        const struct sherd_bytes *shard = &record->entries[i].shard;
        SHERD_ASSERT(shard->size <= SIM_VALUE_BYTES_MAX);
        if (shard->data) memcpy(room[i], shard->data, shard->size);
    }
    copy_record(&cell->record, record);
    for (uint8_t i = 0; i < record->count; i++) {
        struct sherd_bytes *shard = &cell->record.entries[i].shard;
        cell->record.entries[i].shed = false; /* no store says that of itself */
        if (!shard->data) continue;
        memcpy(cell->room[i], room[i], shard->size);
        shard->data = cell->room[i];
    }
}

void sim_cell_copy(struct sim_cell *to, const struct sim_cell *from) { keep(to, &from->record); }

/* ---- requests to one key ---- */

/* With a chance of so many per million, the shard becomes a copy with a flipped bit. */
static bool flip(struct sim_cluster *c, struct sherd_bytes *shard, uint32_t chance)
{
    if (!shard->data || shard->size == 0 || !sim_bad_luck(c, chance)) return false;
    uint8_t *copy = sim_alloc(&c->world, shard->size);
    memcpy(copy, shard->data, shard->size);
    copy[sim_below(&c->world, shard->size)] ^= (uint8_t)(1u << sim_below(&c->world, 8));
    shard->data = copy;
    return true;
}

/* A shard may rot in this node's memory, or be garbled on its way. */
static void spoil(struct sim_node *n, struct sherd_answer *a)
{
    struct sim_cluster *c = n->cluster;

    for (uint8_t i = 0; i < a->entry_count; i++) {
        struct sherd_bytes *shard = &a->entries[i].shard;
        if (n->id == c->weather.rotten && flip(c, shard, c->weather.rot))
            c->counts->rotten++;
        else
            c->counts->garbled += flip(c, shard, c->weather.garble);
    }
}

static void answer(struct sim_node *n, uint8_t from, const struct sherd_envelope *to,
                   const struct sherd_request *r, struct sherd_answer *a)
{
    struct sherd_envelope e = {.type = SHERD_ANSWERS,
                               .count = 1,
                               .session = to->session,
                               .incarnation = n->incarnation,
                               .map_version = n->all.version,
                               .clock = n->clock.last};

    a->id = r->id;
    a->slot = r->slot;
    a->map_version = n->all.version;
    spoil(n, a);
    if (r->id != 0) sim_send_answer(n->cluster, n->id, from, &e, a);
}

static void refuse(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                   const struct sherd_request *r, enum sherd_reason reason)
{
    struct sherd_answer a = {.kind = SHERD_STALE, .reason = (uint8_t)reason};

    if (r->partition < n->all.count) a.epoch = n->states[r->partition].epoch;
    if (r->kind < SHERD_PING)
        sim_trace(&n->cluster->world, "node %u: %s from %s: STALE%s", n->id,
                  sim_message_name(r->kind), sim_who(from).text, sim_reason_name(a.reason));
    answer(n, from, e, r, &a);
}

bool sim_node_refuses_changes(const struct sim_node *n)
{
    return n->cannot_write && n->full_until_us > n->cluster->world.now_us;
}

/* Some lives always say so: a learner is rarely full for long enough to be replaced. */
bool sim_node_says_full(const struct sim_node *n)
{
    return n->full_until_us > n->cluster->world.now_us ||
           n->incarnation % (n->cluster->plan.moves ? 15 : 3) == 0;
}

static bool is_full(struct sim_node *n, const struct sherd_request *r,
                    const struct sherd_record *record)
{
    struct sim_cluster *c = n->cluster;

    if (sim_node_refuses_changes(n)) return true;
    if (r->kind != SHERD_PREPARE && r->kind != SHERD_ABORT && r->kind != SHERD_PROMISE &&
        r->kind != SHERD_INSERT)
        return false;
    if (n->has_no_reserve && n->full_until_us > c->world.now_us && r->shard.size != 0) return true;
    if (r->kind == SHERD_INSERT || sherd_request_may_use_reserve(r, record)) return false;
    if (n->full_until_us <= c->world.now_us && !sim_bad_luck(c, c->weather.full)) return false;
    c->counts->refused++;
    return true;
}

/* As of a cache on a node that is full. */
static bool sheds(const struct sim_node *n, uint16_t partition)
{
    const struct sim_cluster *c = n->cluster;

    return !c->calm && c->weather.shed != 0 &&
           n->states[partition].slot >= n->map->map->partitions[partition].k;
}

/* Whoever asked for it saw that all hold the value; one may have lost it since. */
static void note_shed(struct sim_cluster *c)
{
    c->counts->shed++;
    c->shed = true;
    sim_losses_judge_map(c, c->keeper.file->map);
}

static void note_code(struct sim_cluster *c, const struct sherd_meta *meta)
{
    c->counts->dense += meta->k != 0;
    if (c->was_lenient || !(meta->flags & SHERD_META_LENIENT)) return;
    c->was_lenient = true;
    sim_losses_judge_map(c, c->keeper.file->map);
}

static void note_stand_in(struct sim_node *n, const struct sherd_request *r, int key)
{
    if (r->slot < sherd_partition_slots(&n->map->map->partitions[r->partition])) return;
    n->cluster->counts->stood_in++;
    if (r->kind == SHERD_INSERT && n->cells[key].record.count == 0)
        sim_fail(&n->cluster->world, "key %d is copied to the stand-in", key);
}

/* For half of the epochs, nodes and keys, a value is refused for lack of credit instead of space.
 * So an attempt meets either refusal, or both. */
static bool is_refused_for_credit(const struct sim_node *n, const struct sherd_request *r)
{
    return r->kind == SHERD_PREPARE && r->shard.size != 0 &&
           (r->epoch + n->id + r->key_hash) % 2 == 0;
}

static struct sherd_participant_env env_of(struct sim_node *n, const struct sherd_request *r,
                                           const struct sherd_record *record)
{
    struct sim_cluster *c = n->cluster;
    struct sherd_partition_state *p = &n->states[r->partition];
    bool full = is_full(n, r, record);

    struct sherd_participant_env env = {
        .wall_ms = sim_wall_ms(c, n->skew_ms),
        .voter = p->voter,
        .clean = p->clean,
        .room = !full,
        .is_failing = sim_node_refuses_changes(n),
        .lacks_credit =
            full && !c->cache && !sim_node_refuses_changes(n) && is_refused_for_credit(n, r),
        .damaged = r->shard.size != 0 && sherd_crc32c(r->shard.data, r->shard.size) != r->crc,
        .holders = p->holders,
        .sheds = sheds(n, r->partition),
    };

    sherd_collect_fill_env(p, r->key, &env);
    return env;
}

/* As a store that cannot take a change: nothing is kept, and nothing answered. */
static bool has_no_memory(struct sim_node *n, const struct sherd_change *change)
{
    if (!sherd_change_is_any(change)) return false;
    if (sim_node_refuses_changes(n)) return true;
    if (!sim_bad_luck(n->cluster, n->cluster->weather.no_memory)) return false;
    n->cluster->counts->no_memory++;
    return true;
}

/* A write that expects no version takes a deletion for collected, but only one that is old enough.
 */
static bool passes_over_old_deletion(const struct sherd_request *r,
                                     const struct sherd_record *record)
{
    const struct sherd_entry *e = record->count ? &record->entries[record->count - 1] : NULL;

    return r->kind == SHERD_PREPARE && (r->meta.flags & SHERD_META_CONDITIONAL) &&
           sherd_ballot_is_zero(r->expect) && e && e->committed &&
           sherd_clock_wall_ms(e->ballot.clock) + SHERD_COLLECT_PAUSE_MS <
               sherd_clock_wall_ms(r->ballot.clock);
}

static void note_collection(struct sim_node *n, const struct sherd_request *r, int key,
                            const struct sherd_change *change)
{
    struct sim_cluster *c = n->cluster;
    const struct sherd_record *before = &n->cells[key].record;
    bool is_dropped = r->kind == SHERD_FORGET && change->dropped != 0;
    bool is_passed_over = change->put && passes_over_old_deletion(r, before);

    c->counts->fenced += change->is_fenced;
    if (change->is_fenced) sherd_pause_note_refusal(&n->pause, c->world.now_us / SIM_MS);
    if (!is_dropped && !is_passed_over) return;
    c->counts->forgotten += is_dropped;
    c->key[key].was_collected = true;
    sim_expiry_note_collected(c, (uint8_t)key, &before->entries[before->count - 1].meta);
}

/* Returns whether it was acknowledged. */
static bool serve_key(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                      const struct sherd_request *r, int key)
{
    struct sim_cluster *c = n->cluster;
    struct sherd_participant_env env;
    struct sherd_record record, copy;
    struct sherd_change change;
    struct sherd_answer a = {0};

    copy_record(&record, &n->cells[key].record);
    if (sheds(n, r->partition)) sherd_record_mark_shed(&record);
    copy_record(&copy, &record);
    env = env_of(n, r, &record);
    a.epoch = n->states[r->partition].epoch;
    sherd_participant_step(&env, r, &record, &change, &a);
    if (c->cache && a.kind == SHERD_NACK &&
        (a.reason == SHERD_REASON_FULL || a.reason == SHERD_REASON_STORE_FULL))
        a.flags |= SHERD_ANSWER_BUSY; /* it is evicting */
    if (a.reason == SHERD_REASON_FULL && sim_node_refuses_changes(n))
        a.flags |= SHERD_ANSWER_FAILING;
    carry_out(&change, r, &record, &copy);
    if (!sim_record_is_same(&record, &copy))
        sim_fail(&c->world, "the change of message %u does not say what became of the record",
                 r->kind);
    if (has_no_memory(n, &change)) return false;
    sim_contention_note(n, r, &change, &a);
    if (a.kind == SHERD_NACK && a.reason == SHERD_REASON_DIFFERENT)
        sim_fail(&c->world, "two values under one ballot of key %d", key);
    if (change.put) sim_markers_note(n, r, key);
    if (change.put) note_stand_in(n, r, key);
    if (change.put) note_code(c, &r->meta);
    if (change.committed || change.put_committed) sim_markers_note_decided(c, &record, key);
    if (change.stripped) note_shed(c);
    note_collection(n, r, key, &change);
    c->counts->discards += r->kind == SHERD_DISCARD && change.dropped != 0;
    sherd_hlc_merge(&n->clock, r->ballot.clock, env.wall_ms);
    sim_trace(&c->world, "node %u: %s of key %d from %s, ballot %s: %s%s%s", n->id,
              sim_message_name(r->kind), key, sim_who(from).text, sim_ballot_name(r->ballot).text,
              sim_message_name(a.kind), sim_reason_name(a.reason),
              a.flags & SHERD_ANSWER_EXPOSED ? " exposed" : "");
    answer(n, from, e, r, &a);
    sim_feed_hear(n, (uint8_t)key, &n->cells[key].record, &record);
    sim_uploads_hear(n, (uint8_t)key, &n->cells[key].record, &record);
    keep(&n->cells[key], &record);
    if (change.repair_me || change.repair_others) n->cells[key].repair = true;
    if (r->kind == SHERD_SETTLE) n->cells[key].is_asked = true;
    if (change.committed && n->map) sim_collector_look(n, (uint8_t)key);
    return a.kind == SHERD_ACK;
}

/* As server/service/collection.c, for a batch of one key. */
static void serve_batch(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                        const struct sherd_request *batch)
{
    struct sim_cluster *c = n->cluster;
    struct sherd_partition_state *state = &n->states[batch->partition];
    uint8_t body[SHERD_VERDICTS_AT + 1];
    struct sherd_answer a = {
        .kind = SHERD_PAGE, .epoch = batch->epoch, .body = {body, sizeof(body)}
    };
    struct sherd_request r;
    size_t at = 0;

    if (sim_node_refuses_changes(n) || !sherd_collect_begin(state, batch) ||
        !sherd_collect_next(batch, &at, &r))
        return;

    int key = sim_key_of(c, r.key);

    SHERD_ASSERT(key >= 0);
    r.partition = batch->partition;
    if (r.kind == SHERD_FORGET) sherd_collect_prepare_forget(state, &r, sim_wall_ms(c, n->skew_ms));
    sherd_bytes_put_u32(body, sherd_pause_ms(&n->pause, c->world.now_us / SIM_MS));
    body[SHERD_VERDICTS_AT] = serve_key(n, from, e, &r, key);
    answer(n, from, e, batch, &a);
}

/* ---- requests to the node ---- */

static void clear_work(struct sim_node *n, uint16_t partition)
{
    clear_bit(n->rebuilt, partition);
    clear_bit(n->scanned, partition);
    clear_bit(n->was_rebuilt, partition);
}

static void seal(struct sim_node *n, struct sherd_bytes body)
{
    struct sim_cluster *c = n->cluster;
    const struct sim_map *map = sim_map_of(c, body);
    struct sherd_partition_state before[SIM_PARTITIONS_MAX];
    uint8_t drop[SHERD_PARTITIONS / 8];
    uint64_t version = n->all.version;
    int rc = 0;

    if (!map || sim_node_refuses_changes(n) || sim_bad_luck(c, c->weather.no_memory)) return;
    memcpy(before, n->states, sizeof(before));
    rc = sherd_partitions_seal(&n->all, map->map, map->hash, drop);
    if (rc == -EPROTO && map->map->term == n->all.term)
        sim_fail(&c->world, "node %u refuses a map for good", n->id);
    if (rc < 0 || n->all.version == version) return;
    n->map = map;
    sim_trace(&c->world, "node %u: sealed map %u", n->id, (unsigned)n->all.version);
    for (uint16_t i = 0; i < c->partitions; i++) {
        if (bit_of(drop, i)) drop_partition(n, i);
        if (!sherd_partition_state_keeps_work(&before[i], &n->states[i])) clear_work(n, i);
    }
    sim_mirror_look(n);
    sim_client_take_map(&n->daemon, map);
    sim_node_report(n);
}

/* Without shards. False: what it shows cannot be marked as shown. */
static bool list_key(struct sim_node *n, uint8_t key, struct sherd_writer_buffer *page)
{
    struct sherd_record record;
    int rc = 0;

    copy_record(&record, &n->cells[key].record);
    if (sherd_record_show(&record) != 0 && sim_node_refuses_changes(n)) return false;
    sherd_record_show(&n->cells[key].record);
    for (uint8_t i = 0; i < record.count; i++)
        record.entries[i].shard = (struct sherd_bytes){NULL, 0};
    rc = sherd_wire_put_item(page, sim_key_bytes(n->cluster, key), record.entries, record.count);
    SHERD_ASSERT(rc == 0);
    return true;
}

static void list(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                 const struct sherd_request *r)
{
    uint8_t room[PAGE_BYTES];
    struct sherd_writer_buffer page = {room, 0, sizeof(room)};
    struct sherd_answer a = {.kind = SHERD_PAGE, .flags = SHERD_ANSWER_END};
    struct sim_cluster *c = n->cluster;

    for (uint8_t key = 0; key < c->names; key++) {
        if (sim_partition_of(c, key) != r->partition || n->cells[key].record.count == 0) continue;
        if (!list_key(n, key, &page)) return;
    }
    a.epoch = n->states[r->partition].epoch;
    a.fence = n->states[r->partition].collection.fence;
    a.body = (struct sherd_bytes){page.data, page.size};
    answer(n, from, e, r, &a);
}

static void serve_node(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                       const struct sherd_request *r)
{
    uint8_t body[SHERD_PONG_BODY_BYTES];
    struct sherd_answer a = {.kind = SHERD_PONG};

    switch (r->kind) {
    case SHERD_SEAL:
        seal(n, r->body);
        a.kind = SHERD_SEALED;
        break;
    case SHERD_LIVE:
        sherd_partitions_hear_live(&n->all, r->since);
        a.kind = SHERD_SEALED;
        break;
    case SHERD_GET_MAP:
        if (n->map) a.kind = SHERD_MAP;
        if (n->map) a.body = n->map->bytes;
        break;
    default: a.body = sherd_pong_body(sim_wall_ms(n->cluster, n->skew_ms), body); /* PING */
    }
    answer(n, from, e, r, &a);
}

/* As server/service/requests.c, where a reply is full of the shards that others asked for. */
static bool has_no_room_in_reply(struct sim_cluster *c, const struct sherd_request *r)
{
    return (r->flags & SHERD_WITH_SHARD) && sim_bad_luck(c, c->weather.crowded);
}

static void put_off(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                    const struct sherd_request *r)
{
    struct sherd_answer a = {.kind = SHERD_NACK, .reason = SHERD_REASON_FULL};

    a.epoch = n->states[r->partition].epoch;
    n->cluster->counts->crowded++;
    sim_trace(&n->cluster->world, "node %u: %s from %s: no room in the reply", n->id,
              sim_message_name(r->kind), sim_who(from).text);
    answer(n, from, e, r, &a);
}

static void deny(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                 const struct sherd_request *r)
{
    struct sherd_answer a = {.kind = SHERD_NACK, .reason = SHERD_REASON_DENIED};

    n->cluster->counts->denials++;
    sim_trace(&n->cluster->world, "node %u: %s from %s: denied", n->id, sim_message_name(r->kind),
              sim_who(from).text);
    answer(n, from, e, r, &a);
}

static void serve(struct sim_node *n, uint8_t from, const struct sherd_envelope *e,
                  struct sherd_request *r)
{
    struct sim_cluster *c = n->cluster;
    enum sherd_reason reason = SHERD_REASON_NONE;
    bool is_batch = r->kind == SHERD_CONFIRM || r->kind == SHERD_FORGET;
    int key = 0;

    if (r->kind >= SHERD_PING && r->kind != SHERD_QUEUE) {
        serve_node(n, from, e, r);
        return;
    }
    if (r->kind != SHERD_LIST && !is_batch) {
        key = sim_key_of(c, r->key);
        SHERD_ASSERT(key >= 0);
        r->key_hash = c->key[key].hash;
        r->partition = sherd_namespaces_partition_of(&n->all.namespaces, r->key, r->key_hash);
    }
    c->counts->garbled += flip(c, &r->shard, c->weather.garble);
    n->all.is_isolated = c->world.now_us / SIM_MS >= n->read_lease_until_ms;
    reason = sherd_partitions_check_request(&n->all, r);
    if (!sim_rights_allow(n, from, r, (uint8_t)key))
        deny(n, from, e, r);
    else if (reason != SHERD_REASON_NONE)
        refuse(n, from, e, r, reason);
    else if (r->kind == SHERD_QUEUE || r->kind == SHERD_RECALL)
        sim_contention_serve(n, from, e, r, (uint8_t)key);
    else if (r->kind == SHERD_LIST)
        list(n, from, e, r);
    else if (is_batch)
        serve_batch(n, from, e, r);
    else if (has_no_room_in_reply(c, r))
        put_off(n, from, e, r);
    else
        serve_key(n, from, e, r, key);
}

/* As server/service/service.c: another life of this node, and sessions of clients and daemons. */
static enum sherd_session_verdict verdict_of(struct sim_node *n, uint8_t from,
                                             const struct sherd_envelope *e)
{
    if (from < SIM_CLIENT) return SHERD_SESSION_TAKE;
    if (e->incarnation != 0 && e->incarnation != n->incarnation) return SHERD_SESSION_UNKNOWN;
    if (!n->sessions) return SHERD_SESSION_TAKE;
    uint64_t set = e->session % SHERD_SESSION_SETS;
    n->sessions->used[set / 64] |= UINT64_C(1) << set % 64;
    return sherd_sessions_check(&n->sessions->table, e->session, e->number);
}

void sim_node_receive(struct sim_node *n, uint8_t from, struct sherd_bytes frame)
{
    struct sherd_wire_reader in;
    struct sherd_envelope e;
    struct sherd_request r;

    if (!n->up) return;
    if (sherd_wire_open(&in, &frame, 1, &e) < 0 || e.type != SHERD_REQUESTS ||
        sherd_wire_next_request(&in, &r) < 0) {
        sim_fail(&n->cluster->world, "node %u cannot read a request", n->id);
        return;
    }
    switch (verdict_of(n, from, &e)) {
    case SHERD_SESSION_REPEAT: return;
    case SHERD_SESSION_UNKNOWN:
        n->cluster->counts->sessions++;
        refuse(n, from, &e, &r, SHERD_REASON_SESSION);
        return;
    default: serve(n, from, &e, &r);
    }
}

/* ---- life ---- */

void sim_node_report(struct sim_node *n)
{
    uint8_t room[SHERD_REPORT_BYTES_MAX];
    struct sherd_report report = {.node = n->id,
                                  .incarnation = n->incarnation,
                                  .cluster = n->all.cluster,
                                  .map_version = n->all.version,
                                  .live = n->all.live,
                                  .serial = n->cluster->config.seed % 5 != 0, /* it has a disk */
                                  .term = n->all.term,
                                  .partitions = n->cluster->partitions,
                                  .refuses = sim_node_refuses_changes(n),
                                  .is_full = sim_node_says_full(n)};
    struct sherd_envelope e = {.type = SHERD_REQUESTS, .count = 1};
    struct sherd_request r = {
        .kind = SHERD_HEARTBEAT, .shard_frame = -1, .body = {room, 0}
    };

    memcpy(report.rebuilt, n->rebuilt, sizeof(report.rebuilt));
    memcpy(report.scanned, n->scanned, sizeof(report.scanned));
    memcpy(report.was_rebuilt, n->was_rebuilt, sizeof(report.was_rebuilt));
    for (uint16_t i = 0; n->map && i < n->cluster->partitions; i++)
        if (sherd_partitions_is_forgotten(&n->map->map->partitions[i], n->id,
                                          n->states[i].forgotten))
            report.forgotten[i / 8] |= (uint8_t)(1u << i % 8);
    for (uint16_t i = 0; i < n->cluster->partitions; i++)
        report.retained[i] = n->states[i].retained |
                             (n->states[i].retained != 0 && n->offered_in[i] == n->states[i].epoch
                                  ? SHERD_RETAINED_OFFERED
                                  : 0);
    sim_clocks_report_frozen(n, report.frozen);
    r.body.size = sherd_report_encode(&report, room, sizeof(room));
    SHERD_ASSERT(r.body.size != 0);
    sim_send_request(n->cluster, n->id, SIM_KEEPER, &e, &r);
}

static bool is_cut(const struct sim_cluster *c, uint8_t a, uint8_t b)
{
    return c->network.cut_until_us[a][b] > c->world.now_us ||
           c->network.cut_until_us[b][a] > c->world.now_us;
}

/* As server/recovery/standing/vouchers.c. An answer that takes time would only shorten the lease.
 */
static void renew_read_lease(struct sim_node *n)
{
    const struct sim_cluster *c = n->cluster;

    for (const struct sim_node *peer = c->node; peer < c->node + c->nodes; peer++)
        if (peer != n && peer->up && peer->frozen_until_us <= c->world.now_us &&
            !is_cut(c, n->id, peer->id))
            sherd_read_lease_note(&n->read_lease, n->map->map, n->all.version,
                                  (struct sherd_vouching){peer->id, peer->incarnation,
                                                          peer->all.version,
                                                          c->world.now_us / SIM_MS});
    n->read_lease_until_ms = sherd_read_lease_until_ms(&n->read_lease, n->map->map, n->id);
}

static void tick(void *context, uint64_t started)
{
    struct sim_node *n = context;

    if (!n->up || n->started != started) return;
    if (n->frozen_until_us <= n->cluster->world.now_us) {
        sherd_partitions_tick(&n->all, n->cluster->world.now_us / SIM_MS);
        if (n->map) renew_read_lease(n);
        sim_node_report(n);
        sim_mirror_look(n);
        sim_contention_hand_out_turns(n);
        sim_daemon_tick(n);
    }
    sim_after(&n->cluster->world,
              (n->cluster->idle ? 5 : 1) * (TICK_US + sim_below(&n->cluster->world, TICK_US / 4)),
              tick, n, started);
}

/* A server that starts knows none. */
static void forget_sessions(struct sim_node *n)
{
    struct sim_sessions **room = &n->cluster->sessions[n->id];

    if (!*room) *room = calloc(1, sizeof(**room));
    SHERD_ASSERT(*room != NULL);
    n->sessions = *room;
    for (size_t set = 0; set < SHERD_SESSION_SETS; set++)
        if (n->sessions->used[set / 64] >> set % 64 & 1)
            memset(n->sessions->table.sets[set], 0, sizeof(n->sessions->table.sets[set]));
    memset(n->sessions->used, 0, sizeof(n->sessions->used));
    n->sessions->table.clock = 0;
}

void sim_node_start(struct sim_node *n)
{
    sim_trace(&n->cluster->world, "node %u: starts", n->id);
    n->up = true;
    n->frozen_until_us = 0;
    n->all.states = n->states;
    if (n->sessions || n->cluster->weather.sessions) forget_sessions(n);
    sim_contention_start(n);
    sim_daemon_start(n);
    tick(n, ++n->started);
}

void sim_node_stop(struct sim_node *n)
{
    sim_trace(&n->cluster->world, "node %u: stops", n->id);
    n->up = false;
    memset(n->rebuilt, 0, sizeof(n->rebuilt));
    memset(n->offered_in, 0, sizeof(n->offered_in));
    memset(n->scanned, 0, sizeof(n->scanned));
    memset(n->mirrors, 0, sizeof(n->mirrors));
    n->read_lease = (struct sherd_read_lease){0};
    n->read_lease_until_ms = 0;
    n->all.resumed_in = 0;
    n->all.resume_ms = 0;
    sim_daemon_stop(n);
}

void sim_node_forget(struct sim_node *n, uint16_t partition)
{
    sim_trace(&n->cluster->world, "node %u: what it has of partition %u is damaged, or surplus",
              n->id, partition);
    sherd_partitions_forget(&n->all, partition);
    drop_partition(n, partition);
    clear_work(n, partition);
}

void sim_node_wipe(struct sim_node *n)
{
    struct sim_cluster *c = n->cluster;

    sim_node_stop(n);
    sim_trace(&c->world, "node %u: loses its state", n->id);
    memset(n->cells, 0, c->names * sizeof(n->cells[0]));
    memset(n->states, 0, sizeof(n->states));
    memset(n->was_rebuilt, 0, sizeof(n->was_rebuilt));
    n->incarnation = sim_random(&c->world) | 1;
    n->all = (struct sherd_partitions){
        .node = n->id, .incarnation = n->incarnation, .count = c->partitions, .states = n->states};
    n->map = NULL;
}
