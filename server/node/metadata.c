#include "server/node/metadata.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "coord/base/sparse.h"
#include "coord/membership/map_codec.h"
#include "server/common/bits.h"
#include "server/common/map_new.h"

enum {
    SEEN_EVERY_MS = 10000,  /* an idle node says so often that it has missed nothing */
    WITNESS_EVERY_MS = 200, /* at most so often it is saved for the serials of other nodes */
};

void sherd_metadata_fini(struct sherd_metadata *m) { free(m->map); }

/* Sets bit p of `drop` for each partition whose data must go. On an error nothing has changed. */
static int take_map(struct sherd_metadata *m, struct sherd_bytes bytes,
                    uint8_t drop[SHERD_PARTITIONS / 8])
{
    struct sherd_map *map = NULL;
    uint64_t version_before = m->partitions->version;
    int rc = sherd_map_new(bytes, &map);
    uint8_t *copy = rc == 0 ? malloc(bytes.size) : NULL;

    if (rc == 0 && !copy) rc = -ENOMEM;
    if (rc == 0) rc = sherd_partitions_seal(m->partitions, map, sherd_map_hash(bytes), drop);
    if (rc == 0) {
        if (map->version != version_before) m->map_incarnation = m->partitions->incarnation;
        sherd_witness_follow(&m->witness, map);
        m->stores->main->hash_seed = m->partitions->cluster;
        sherd_tiers_assign(&m->stores->tiers, m->partitions);
        memcpy(copy, bytes.data, bytes.size);
        free(m->map);
        m->map = copy;
        m->map_size = bytes.size;
        copy = NULL;
    }
    free(copy);
    free(map);
    return rc;
}

/* Where metadata is taken back from. All zero: the main store, beside the memory tier as it is. */
struct source {
    const struct sherd_bytes *notes; /* of an image, by enum sherd_store_note */
    bool has_tier; /* the memory tier is the one that the metadata was saved with */
};

static struct sherd_bytes fetch(const struct sherd_metadata *m, struct source from,
                                enum sherd_store_note note)
{
    return from.notes ? from.notes[note] : m->stores->main->ops->fetch(m->stores->main, note);
}

/* As sherd_metadata_load; *state: the note, if 0 is returned. */
static int restore(struct sherd_metadata *m, struct source from, struct sherd_node_state *state)
{
    struct sherd_bytes note = fetch(m, from, SHERD_NOTE_NODE);
    uint64_t live = m->partitions->live; /* what is live stays so, whatever is undone */
    uint8_t drop[SHERD_PARTITIONS / 8];
    int rc;

    if (note.size == 0) return 1;
    rc = sherd_node_state_decode(note, state);
    if (rc < 0) return rc;
    if (state->node != m->partitions->node) {
        log_error("the store is that of node %u, not of node %u: is this the right disk?",
                  state->node, m->partitions->node);
        return -EPROTO;
    }
    sherd_sparse_zero(m->partitions->states, SHERD_PARTITIONS * sizeof(m->partitions->states[0]));
    for (uint16_t i = 0; i < state->count; i++) {
        m->partitions->states[i].forgotten = state->forgotten[i];
        m->partitions->states[i].retained = state->retained[i];
    }
    m->partitions->incarnation = m->map_incarnation = state->incarnation;
    m->partitions->cluster = m->partitions->version = m->partitions->hash = m->partitions->live = 0;
    m->partitions->count = state->count;
    m->unsaved = m->map_unsaved = false;
    m->queues->undecided_lost = true; /* the background scan finds them again */
    note = fetch(m, from, SHERD_NOTE_MAP);
    if (note.size != 0) {
        if (sherd_map_is_of_newer_format(note)) return -EPROTONOSUPPORT;
        rc = take_map(m, note, drop); /* it was sealed by this very memory */
        sherd_partitions_live(m->partitions, state->live);
    } else {
        free(m->map);
        m->map = NULL;
        m->map_size = 0;
    }
    sherd_partitions_live(m->partitions, live);
    for (uint16_t i = 0; i < state->count; i++)
        sherd_partition_restore_floor(&m->partitions->states[i], state->floors[i],
                                      &state->collections[i]);
    if (from.has_tier && rc == 0) sherd_tiers_adopt(&m->stores->tiers, m->partitions);
    sherd_tiers_reconcile(&m->stores->tiers, m->partitions);
    if (m->new_incarnation != 0) m->partitions->incarnation = m->new_incarnation;
    for (uint16_t i = 0; i < state->node_count; i++)
        sherd_witness_raise(&m->witness, i, state->witnessed[i]);
    m->seen_saved = state->seen;
    m->live_saved = m->durable.live = state->live;
    m->serial.own = state->serial;
    sherd_serial_hear(&m->serial, state->serial_heard);
    return rc;
}

static void tell_rebuilt(struct sherd_metadata *m, const struct sherd_node_state *state)
{
    for (uint16_t i = 0; i < state->count; i++)
        if (state->rebuilt[i])
            sherd_signals_set_rebuilt(m->signals, i, m->partitions->states[i].epoch,
                                      m->partitions->states[i].incarnation);
}

void sherd_metadata_expect_disk(struct sherd_metadata *m, bool accepts_older)
{
    m->serial = (struct sherd_serial){.is_on_disk = true, .accepts_older = accepts_older};
    m->map_incarnation = m->partitions->incarnation;
    if (m->signals->takes_new_incarnation) m->new_incarnation = m->partitions->incarnation;
}

static int load(struct sherd_metadata *m, struct source from)
{
    struct sherd_node_state state;
    int rc = restore(m, from, &state);

    if (rc != 0) return rc;
    tell_rebuilt(m, &state);
    m->awaited_image = state.image;
    return 0;
}

int sherd_metadata_load(struct sherd_metadata *m) { return load(m, (struct source){0}); }

int sherd_metadata_resume_tier(struct sherd_metadata *m)
{
    int rc = load(m, (struct source){.has_tier = true});

    if (rc == 0) return 0;
    /* Only memory can be lacking. The map is gone then, and the node must not start without it. */
    log_error("the node metadata cannot be read again: %s", strerror(abs(rc)));
    atomic_store(&m->signals->failure, -abs(rc));
    return -abs(rc);
}

int sherd_metadata_resume(struct sherd_metadata *m, struct sherd_bytes state,
                          struct sherd_bytes map)
{
    const struct sherd_bytes notes[SHERD_NOTES] = {
        [SHERD_NOTE_NODE] = state, [SHERD_NOTE_MAP] = map};
    const struct sherd_partitions fresh = *m->partitions;
    int rc = load(m, (struct source){.notes = notes});

    if (rc < 0) {
        sherd_metadata_discard(m, &fresh);
        return rc;
    }
    /* From now on there may be copies of this memory, so it counts generations like a disk. */
    m->is_resumed = m->serial.is_on_disk = true;
    if (m->serial.own == 0) m->serial.own = 1;
    return 0;
}

void sherd_metadata_discard(struct sherd_metadata *m, const struct sherd_partitions *fresh)
{
    *m->partitions = *fresh;
    m->map_incarnation = fresh->incarnation;
    sherd_sparse_zero(m->partitions->states, SHERD_PARTITIONS * sizeof(m->partitions->states[0]));
    m->seen_saved = m->awaited_image = 0;
    m->serial.own = m->serial.heard = 0;
}

/* From when on it has to catch up. A time that is yet to come was that of a wrong clock, and would
 * let it pass over all that it missed. */
static uint64_t seen_before(const struct sherd_metadata *m)
{
    return sherd_clock_wall_ms(m->seen_saved) > sherd_clock_wall_ms_now() ? 0 : m->seen_saved;
}

void sherd_metadata_begin(struct sherd_metadata *m, bool is_kept)
{
    m->kept = m->serial.is_unconfirmed = is_kept;
    m->serial.opened = m->serial.own;
    m->serial.has_changes = is_kept; /* who copies a store mostly stops its server first */
    m->unsaved = !is_kept;           /* an incarnation that begins now */
    atomic_store(&m->signals->seen, seen_before(m));
}

void sherd_metadata_publish(struct sherd_metadata *m)
{
    for (uint16_t i = 0; i < m->partitions->count; i++) {
        atomic_store(&m->signals->retained[i], m->partitions->states[i].retained);
        if (atomic_load(&m->signals->forgotten_slots[i]) != m->partitions->states[i].forgotten)
            atomic_store(&m->signals->forgotten_slots[i], m->partitions->states[i].forgotten);
    }
}

static void drop_records(struct sherd_metadata *m, uint16_t partition)
{
    m->stores->main->ops->drop_partition(m->stores->main, partition);
    sherd_tiers_drop(&m->stores->tiers, partition);
    sherd_put_bit(m->dropped, partition, true);
    m->has_dropped = true;
}

/* The records that a planned move leaves behind are expected to go, so they need no warning. */
static void drop_moved(struct sherd_metadata *m, const uint8_t drop[SHERD_PARTITIONS / 8])
{
    for (uint16_t p = 0; p < m->partitions->count; p++) {
        const struct sherd_partition_state *state = &m->partitions->states[p];

        if (sherd_bit(drop, p) && sherd_bit(m->is_moving, p))
            m->stores->main->ops->drop_partition(m->stores->main, p);
        if (sherd_bit(drop, p) || sherd_partition_state_stored(state) != 0)
            sherd_put_bit(m->is_moving, p, state->outgoing != 0 || state->incoming != 0);
    }
}

/* Logged, as it may be all of a store that an operator has just put back. */
static void drop_partitions(struct sherd_metadata *m, const uint8_t drop[SHERD_PARTITIONS / 8])
{
    struct sherd_store_stats before, after;

    drop_moved(m, drop);
    m->stores->main->ops->stats(m->stores->main, &before);
    for (uint16_t p = 0; p < m->partitions->count; p++)
        if (sherd_bit(drop, p)) drop_records(m, p);
    sherd_tiers_adopt(&m->stores->tiers, m->partitions);
    m->stores->main->ops->stats(m->stores->main, &after);
    if (after.keys < before.keys)
        log_warn("map %" PRIu64 " erases %" PRIu64 " of this store's %" PRIu64
                 " keys: their slots were given anew, or their namespace is gone",
                 m->partitions->version, before.keys - after.keys, before.keys);
}

int sherd_metadata_seal(struct sherd_metadata *m, struct sherd_bytes map)
{
    uint8_t drop[SHERD_PARTITIONS / 8] = {0};
    uint64_t version_before = m->partitions->version;
    int rc =
        m->stores->main->ops->fault(m->stores->main) < 0 ? -ENOSPC : 0; /* it could not be kept */

    if (rc == 0) rc = take_map(m, map, drop);
    /* A SEAL is repeated if the disk is slow: it is not written again, unless that has failed. */
    if (rc == 0 && (m->partitions->version != version_before || m->map_error < 0)) {
        drop_partitions(m, drop);
        m->map_unsaved = m->is_map_pending = true;
        m->map_group = m->slots_group = m->stores->main->open;
    }
    return rc;
}

bool sherd_metadata_awaits_durable_seal(const struct sherd_metadata *m, uint16_t partition)
{
    return m->is_map_pending && m->stores->tiers.is_in_memory[partition] &&
           m->partitions->states[partition].epoch > m->durable.live;
}

void sherd_metadata_forget(struct sherd_metadata *m, uint16_t partition)
{
    sherd_partitions_forget(m->partitions, partition);
    drop_records(m, partition);
    m->unsaved = true;
    m->slots_group = m->stores->main->open;
}

void sherd_metadata_keep_floor(struct sherd_metadata *m, uint16_t partition)
{
    const struct sherd_partition_state *state = &m->partitions->states[partition];
    struct sherd_tiers *tiers = &m->stores->tiers;

    if (tiers->is_in_memory[partition]) {
        tiers->partitions[partition].floor = state->floor;
        tiers->partitions[partition].collection = state->collection;
    } else {
        m->unsaved = true;
        m->floor_groups[partition] = m->stores->main->open;
    }
}

uint64_t sherd_metadata_group_of(const struct sherd_metadata *m, uint16_t partition)
{
    return MAX(m->slots_group, partition < SHERD_PARTITIONS ? m->floor_groups[partition] : 0);
}

static uint64_t seen_now(const struct sherd_metadata *m)
{
    return sherd_work_queues_has_repairs(m->queues) ? 0 : atomic_load(&m->signals->seen);
}

static void grow_serial(struct sherd_metadata *m)
{
    if (m->serial.accepts_older && sherd_serial_is_behind(&m->serial))
        log_warn(
            "the store is an old copy, which the operator accepts: older values may come back");
    sherd_serial_grow(&m->serial, m->clock->now_ms);
}

static size_t encode(const struct sherd_metadata *m, uint64_t seen, uint8_t *out)
{
    struct sherd_node_state state; /* not zeroed, as little of its arrays is used */

    state.node = m->partitions->node;
    state.count = m->partitions->count;
    state.incarnation = m->map_incarnation;
    state.live = m->partitions->live;
    state.seen = seen;
    state.image = m->image;
    state.serial = m->serial.own;
    state.serial_heard = m->serial.heard;
    for (uint16_t i = 0; i < state.count; i++) {
        state.rebuilt[i] = sherd_signals_was_rebuilt(m->signals, i, m->partitions->states[i].epoch,
                                                     m->partitions->states[i].incarnation);
        state.floors[i] = m->partitions->states[i].floor;
        state.collections[i] = m->partitions->states[i].collection;
        state.retained[i] = m->partitions->states[i].retained;
        state.forgotten[i] = m->partitions->states[i].forgotten;
    }
    state.node_count = m->witness.node_count;
    for (uint16_t i = 0; i < state.node_count; i++)
        state.witnessed[i] = m->witness.of[i].serial;
    return sherd_node_state_encode(&state, out);
}

size_t sherd_metadata_encode(const struct sherd_metadata *m,
                             uint8_t out[SHERD_NODE_STATE_BYTES_MAX])
{
    return encode(m, seen_now(m), out);
}

static int save_node(struct sherd_metadata *m)
{
    uint8_t bytes[SHERD_NODE_STATE_BYTES_MAX];

    /* Before they are read, lest one that ends meanwhile be missed. */
    atomic_store(&m->signals->has_unsaved_rebuild, false);
    m->witness.is_unsaved = false;
    m->seen_ms = m->clock->now_ms;
    m->seen_saved = seen_now(m);
    m->live_saved = m->partitions->live;
    m->node_group = m->stores->main->open;
    return m->stores->main->ops->save(m->stores->main, SHERD_NOTE_NODE,
                                      (struct sherd_bytes){bytes, encode(m, m->seen_saved, bytes)});
}

/* It may say that nothing was missed, and now there is something to repair. */
static bool is_seen_too_much(const struct sherd_metadata *m)
{
    return m->seen_saved != 0 && sherd_work_queues_has_repairs(m->queues);
}

static int save_notes(struct sherd_metadata *m)
{
    const struct sherd_store_ops *ops = m->stores->main->ops;
    bool is_serial_due = sherd_serial_is_due(&m->serial, m->clock->now_ms);
    /* `live` is saved with the first write after it, at the latest (PROTOCOL 7.12). */
    bool is_wanted = m->clock->now_ms - m->seen_ms >= SEEN_EVERY_MS || is_seen_too_much(m) ||
                     m->partitions->live != m->live_saved ||
                     atomic_load(&m->signals->has_unsaved_rebuild) || is_serial_due ||
                     (m->witness.is_unsaved && m->clock->now_ms - m->seen_ms >= WITNESS_EVERY_MS);
    int rc = 0;

    if (!m->unsaved && !m->map_unsaved && (!is_wanted || ops->fault(m->stores->main) < 0)) return 0;
    /* Not with every save: the other nodes save each new serial, and would grow theirs in turn. */
    if (m->unsaved || m->map_unsaved || is_serial_due) grow_serial(m);
    if (m->map_unsaved)
        rc = ops->save(m->stores->main, SHERD_NOTE_MAP, (struct sherd_bytes){m->map, m->map_size});
    if (rc == 0) rc = save_node(m);
    if (rc == 0) m->unsaved = m->map_unsaved = false;
    return rc;
}

/* Tells the other threads what has become durable. */
static void follow_durable(struct sherd_metadata *m)
{
    const struct sherd_saved_state last = {m->node_group, m->live_saved, m->serial.own};
    uint64_t durable = m->stores->main->durable;

    if (m->is_map_pending && m->map_group <= durable) m->map_error = m->is_map_pending = false;
    if (m->is_unpublished && m->slots_group <= durable) {
        m->is_unpublished = false;
        sherd_metadata_publish(m);
    }
    if (m->awaited.group > durable) return;
    m->durable = last.group <= durable ? last : m->awaited;
    m->awaited = last;
    if (m->durable.serial > atomic_load(&m->signals->serial))
        atomic_store(&m->signals->serial, m->durable.serial);
}

static int commit(struct sherd_metadata *m, bool waits, uint64_t awaited)
{
    struct sherd_store *store = m->stores->main;

    m->is_unpublished |= m->unsaved || m->map_unsaved;

    int saved = save_notes(m);
    int rc = waits || !store->ops->step ? store->ops->sync(store) /* in either case */
                                        : store->ops->step(store, MAX(awaited, m->slots_group));

    if (m->stores->tiers.memory)
        m->stores->tiers.memory->ops->sync(m->stores->tiers.memory); /* which cannot fail */
    if (rc == 0) rc = saved;
    if (rc == 0) {
        follow_durable(m);
        return 0;
    }
    if (m->is_map_pending) m->map_error = rc;
    m->is_map_pending = false;
    m->awaited = m->durable;
    return rc;
}

int sherd_metadata_sync(struct sherd_metadata *m) { return commit(m, true, 0); }

int sherd_metadata_step(struct sherd_metadata *m, uint64_t awaited)
{
    return commit(m, false, awaited);
}

int sherd_metadata_await_image(struct sherd_metadata *m, uint64_t id)
{
    m->image = id;
    m->unsaved = true;
    return sherd_metadata_sync(m);
}

int sherd_metadata_refusal(const struct sherd_metadata *m)
{
    int fault = m->stores->main->ops->fault(m->stores->main);

    return fault < 0 ? fault : m->map_error;
}

int sherd_metadata_restore(struct sherd_metadata *m)
{
    struct sherd_node_state state;
    int rc = restore(m, (struct source){0}, &state);

    if (rc == 0)
        sherd_metadata_publish(m); /* memory partitions, which a restart would forget too */
    return rc;
}
