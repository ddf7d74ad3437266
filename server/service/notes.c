/* notes.c - what the service keeps beside its records, and takes back: when it starts, and when a
 * sync failed and what had changed since the last one is undone. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "coord/membership/map_codec.h"
#include "server/common/map_new.h"
#include "server/node/node_state.h"
#include "server/node/state_dir.h"
#include "server/service/service_parts.h"

enum {
    SEEN_EVERY_MS = 10000,  /* an idle node says so often that it has missed nothing */
    WITNESS_EVERY_MS = 200, /* at most so often it is saved for the serials of other nodes */
};

/* One that had a `sync` of now and then, and was not closed: what it lacks nobody knows, and nobody
 * needs it. */
static int remove_unclean(const char *directory)
{
    log_warn("%s was not closed in order, and not all of it was sure to be on the disk: this node "
             "begins empty and will be rebuilt",
             directory);
    return sherd_store_lmdb_remove(directory);
}

/* As sherd_service_restore; *state: the note, if 0 is returned. */
static int restore(struct sherd_service *s, struct sherd_node_state *state)
{
    struct sherd_bytes note = s->store->ops->fetch(s->store, SHERD_NOTE_NODE);
    uint64_t live = s->partitions.live; /* what is live stays so, whatever is undone */
    uint8_t drop[SHERD_PARTITIONS / 8];
    int rc;

    if (note.size == 0) return 1;
    rc = sherd_node_state_decode(note, state);
    if (rc < 0) return rc;
    if (state->node != s->partitions.node) {
        log_error("the store is that of node %u, not of node %u: is this the right disk?",
                  state->node, s->partitions.node);
        return -EPROTO;
    }
    memset(s->states, 0, sizeof(s->states));
    for (uint16_t i = 0; i < state->count; i++) {
        s->states[i].forgotten = state->forgotten[i];
        s->states[i].retained = state->retained[i];
    }
    s->partitions.incarnation = s->map_incarnation = state->incarnation;
    s->partitions.cluster = s->partitions.version = s->partitions.hash = s->partitions.live = 0;
    s->partitions.count = state->count;
    s->unsaved = s->map_unsaved = false;
    s->undecided_lost = true; /* the walk finds what was to be swept */
    note = s->store->ops->fetch(s->store, SHERD_NOTE_MAP);
    if (note.size != 0) {
        if (sherd_map_is_of_newer_format(note)) return -EPROTONOSUPPORT;
        rc = sherd_service_take_map(s, note, drop); /* it was sealed by this very memory */
        sherd_partitions_live(&s->partitions, state->live);
    } else {
        free(s->map);
        s->map = NULL;
        s->map_size = 0;
    }
    sherd_partitions_live(&s->partitions, live);
    for (uint16_t i = 0; i < state->count; i++)
        s->states[i].floor = sherd_ballot_max(s->states[i].floor, state->floors[i]);
    sherd_tiers_reconcile(&s->tiers, &s->partitions);
    if (s->new_incarnation != 0) s->partitions.incarnation = s->new_incarnation;
    for (uint16_t i = 0; i < state->node_count; i++)
        sherd_witness_raise(&s->witness, i, state->witnessed[i]);
    s->seen_saved = state->seen;
    s->live_saved = state->live;
    s->serial.own = state->serial;
    sherd_serial_hear(&s->serial, state->serial_heard);
    return rc;
}

static void tell_rebuilt(struct sherd_service *s, const struct sherd_node_state *state)
{
    for (uint16_t i = 0; i < state->count; i++)
        if (state->rebuilt[i])
            sherd_signals_set_rebuilt(s->signals, i, s->states[i].epoch, s->states[i].incarnation);
}

/* Opens the store on disk and takes back what it knows. -EUCLEAN: that is damaged. */
static int open_and_restore(struct sherd_service *s, const char *directory)
{
    struct sherd_store_lmdb_config config = {.directory = directory, .sync_ms = s->conf->sync_ms};
    struct sherd_node_state state;
    int rc = sherd_store_lmdb_open(&config, &s->store);

    if (rc == 0 && s->store->was_mended)
        log_warn("%s was damaged, and is made anew of what was whole: look at the disk", directory);
    if (rc == 0) rc = restore(s, &state);
    if (rc == 0) tell_rebuilt(s, &state);
    if (rc != -EBADMSG || !s->store) return rc;
    s->store->ops->close(s->store);
    s->store = NULL;
    return -EUCLEAN;
}

/* What was restored from a store that turned out to be damaged counts for nothing: the node goes on
 * empty, as another incarnation. */
static void begin_anew(struct sherd_service *s, const struct sherd_partitions *fresh)
{
    s->partitions = *fresh;
    s->map_incarnation = fresh->incarnation;
    memset(s->states, 0, sizeof(s->states));
    s->seen_saved = 0;
    s->serial.own = s->serial.heard = 0;
}

/* 0; 1: the store is a new one; or negative errno, logged. */
static int open_lmdb(struct sherd_service *s)
{
    const struct sherd_partitions fresh = s->partitions;
    char directory[SHERD_STORE_PATH_BYTES_MAX];
    int rc;

    sherd_state_dir_store_path(s->conf, s->conf->self, directory);
    rc = open_and_restore(s, directory);
    if (rc == -EUCLEAN || rc == -EOWNERDEAD) {
        begin_anew(s, &fresh);
        rc = rc == -EUCLEAN ? sherd_state_dir_set_aside(s->conf) : remove_unclean(directory);
        if (rc == 0) rc = open_and_restore(s, directory);
    }
    if (rc == -EBUSY)
        log_error("%s: another process has it open", directory);
    else if (rc == -EPROTONOSUPPORT)
        log_error(
            "%s is left untouched: it has a file format that this version of sherd-server, or "
            "its LMDB library, does not read. Start the version that wrote it",
            directory);
    else if (rc == -EIDRM)
        log_error("%s: its file `identity` is missing, or cut short: put it back; or, only if the "
                  "other nodes have their stores, move the folder away to have this node rebuilt",
                  directory);
    else if (rc == -ENOSPC)
        log_error("%s: no space left; to mend a damaged store takes as much room again as it has",
                  directory);
    else if (rc == -ENOMEM)
        log_error("%s: no memory left, or no addresses (`ulimit -v`): all of it is mapped, and 1 "
                  "GiB at least",
                  directory);
    else if (rc == -EPROTO)
        log_error("%s is left untouched", directory);
    else if (rc < 0)
        log_error("%s: %s", directory, strerror(-rc));
    return rc;
}

/* To read them has the shards that are gone named and repaired: until then this node would say that
 * it has them, and the scrub may be far away, or off. */
static void find_lost_shards(struct sherd_service *s, uint16_t partition)
{
    struct sherd_store_key cursor = {.partition = partition}, key;
    struct sherd_record record;

    while (sherd_service_next(s, &cursor, true, &key, &record) == 1)
        cursor = key;
}

/* After a sync: what has been forgotten is so for good, and the background may say it. */
static void tell_forgotten(struct sherd_service *s)
{
    for (uint16_t i = 0; i < s->partitions.count; i++) {
        atomic_store(&s->signals->retained[i], s->states[i].retained);
        if (atomic_load(&s->signals->forgotten_slots[i]) != s->states[i].forgotten)
            atomic_store(&s->signals->forgotten_slots[i], s->states[i].forgotten);
    }
}

/* From when on it has to catch up. A time that is yet to come was that of a wrong clock, and would
 * let it pass over all that it missed. */
static uint64_t seen_before(const struct sherd_service *s)
{
    return sherd_clock_wall_ms(s->seen_saved) > sherd_clock_wall_ms_now() ? 0 : s->seen_saved;
}

int sherd_service_open_store(struct sherd_service *s)
{
    const struct sherd_conf *conf = s->conf;
    bool in_memory = strcmp(conf->store, "lmdb") != 0;
    int rc;

    sherd_service_set_budget(s, conf->max_memory_bytes);
    rc = sherd_store_memory_open(s->budget.bytes, in_memory ? &s->store : &s->tiers.memory);
    if (rc < 0) log_error("store: %s", strerror(-rc));
    if (rc < 0 || in_memory) return rc;
    s->budget.is_beside_disk = true;
    s->serial = (struct sherd_serial){.is_on_disk = true, .accepts_older = conf->accepts_old_store};
    s->map_incarnation = s->partitions.incarnation;
    if (s->signals->takes_new_incarnation) s->new_incarnation = s->partitions.incarnation;
    rc = open_lmdb(s);
    if (rc < 0) return rc;
    if (s->map && sherd_state_dir_check_cluster(conf, s->partitions.cluster) < 0) return -EXDEV;
    if (sherd_service_heed_keeper(s) < 0) return -EPERM;
    s->kept = s->serial.is_unconfirmed = rc == 0;
    s->serial.opened = s->serial.own;
    s->serial.has_changes = s->kept; /* and who copies a store mostly stops its server first */
    s->unsaved = rc == 1;            /* a memory that begins now */
    atomic_store(&s->signals->seen, seen_before(s));
    for (uint16_t i = 0; i < s->partitions.count; i++) {
        if (s->store->forgotten[i / 8] >> i % 8 & 1) sherd_service_forget(s, i);
        if (s->store->lacking[i / 8] >> i % 8 & 1) find_lost_shards(s, i);
    }
    /* Nobody may hear of it before it is sure to be remembered. */
    rc = sherd_service_sync(s);
    if (rc == 0) tell_forgotten(s); /* also what was so before this process */
    if (rc < 0) log_error("%s: cannot write: %s", conf->state_dir, strerror(-rc));
    return rc;
}

/* Whether this node knows of keys that lack a shard: it would not know again. */
static bool has_repairs(const struct sherd_service *s)
{
    uint64_t rescans = 0;

    for (unsigned i = 0; i < SHERD_PARTITIONS / 64; i++)
        rescans |= atomic_load(&s->signals->rescan_asked[i]);
    return rescans != 0 || s->repair.count != 0 || s->repair_page.size != 0 ||
           atomic_load(&s->signals->backlog) != 0;
}

static uint64_t seen_now(const struct sherd_service *s)
{
    return has_repairs(s) ? 0 : atomic_load(&s->signals->seen);
}

static void grow_serial(struct sherd_service *s)
{
    if (s->serial.accepts_older && sherd_serial_is_behind(&s->serial))
        log_warn(
            "the store is an old copy, which the operator accepts: older values may come back");
    sherd_serial_grow(&s->serial, s->now_ms);
}

static int save_node(struct sherd_service *s)
{
    uint8_t bytes[SHERD_NODE_STATE_BYTES_MAX];
    struct sherd_node_state state = {.node = s->partitions.node,
                                     .count = s->partitions.count,
                                     .incarnation = s->map_incarnation,
                                     .live = s->partitions.live,
                                     .seen = seen_now(s),
                                     .serial = s->serial.own,
                                     .serial_heard = s->serial.heard};

    /* Before they are read, lest one that ends meanwhile be missed. */
    atomic_store(&s->signals->has_unsaved_rebuild, false);
    for (uint16_t i = 0; i < state.count; i++) {
        state.rebuilt[i] =
            sherd_signals_was_rebuilt(s->signals, i, s->states[i].epoch, s->states[i].incarnation);
        state.floors[i] = s->states[i].floor;
        state.retained[i] = s->states[i].retained;
        state.forgotten[i] = s->states[i].forgotten;
    }
    state.node_count = s->witness.node_count;
    for (uint16_t i = 0; i < state.node_count; i++)
        state.witnessed[i] = s->witness.of[i].serial;
    s->witness.is_unsaved = false;
    s->seen_ms = s->now_ms;
    s->seen_saved = state.seen;
    s->live_saved = state.live;
    return s->store->ops->save(s->store, SHERD_NOTE_NODE,
                               (struct sherd_bytes){bytes, sherd_node_state_encode(&state, bytes)});
}

/* It may say that nothing was missed, and now there is something to repair. */
static bool is_seen_too_much(const struct sherd_service *s)
{
    return s->seen_saved != 0 && has_repairs(s);
}

static int save_notes(struct sherd_service *s)
{
    const struct sherd_store_ops *ops = s->store->ops;
    bool is_serial_due = sherd_serial_is_due(&s->serial, s->now_ms);
    /* `live` is saved with the first write after it, at the latest (PROTOCOL 7.12). */
    bool is_wanted = s->now_ms - s->seen_ms >= SEEN_EVERY_MS || is_seen_too_much(s) ||
                     s->partitions.live != s->live_saved ||
                     atomic_load(&s->signals->has_unsaved_rebuild) || is_serial_due ||
                     (s->witness.is_unsaved && s->now_ms - s->seen_ms >= WITNESS_EVERY_MS);
    int rc = 0;

    if (!s->unsaved && !s->map_unsaved && (!is_wanted || ops->fault(s->store) < 0)) return 0;
    /* Not with every save: the other nodes save each new serial, and would grow theirs in turn. */
    if (s->unsaved || s->map_unsaved || is_serial_due) grow_serial(s);
    if (s->map_unsaved)
        rc = ops->save(s->store, SHERD_NOTE_MAP, (struct sherd_bytes){s->map, s->map_size});
    if (rc == 0) rc = save_node(s);
    if (rc == 0) s->unsaved = s->map_unsaved = false;
    return rc;
}

int sherd_service_sync(struct sherd_service *s)
{
    bool has_new_map = s->map_unsaved, may_have_forgotten = s->unsaved || s->map_unsaved;
    int saved = save_notes(s), rc = s->store->ops->sync(s->store); /* in either case */

    if (s->tiers.memory) s->tiers.memory->ops->sync(s->tiers.memory); /* which cannot fail */
    if (rc == 0) rc = saved;
    if (has_new_map) s->map_error = rc;
    if (rc == 0 && may_have_forgotten) tell_forgotten(s);
    if (rc == 0 && atomic_load(&s->signals->serial) != s->serial.own)
        atomic_store(&s->signals->serial, s->serial.own);
    return rc;
}

int sherd_service_refusal(const struct sherd_service *s)
{
    int fault = s->store->ops->fault(s->store);

    return fault < 0 ? fault : s->map_error;
}

int sherd_service_take_map(struct sherd_service *s, struct sherd_bytes bytes,
                           uint8_t drop[SHERD_PARTITIONS / 8])
{
    struct sherd_map *map = NULL;
    uint64_t version_before = s->partitions.version;
    int rc = sherd_map_new(bytes, &map);
    uint8_t *copy = rc == 0 ? malloc(bytes.size) : NULL;

    if (rc == 0 && !copy) rc = -ENOMEM;
    if (rc == 0) rc = sherd_partitions_seal(&s->partitions, map, sherd_map_hash(bytes), drop);
    if (rc == 0) {
        if (map->version != version_before) s->map_incarnation = s->partitions.incarnation;
        sherd_witness_follow(&s->witness, map);
        s->store->hash_seed = s->partitions.cluster;
        sherd_tiers_assign(&s->tiers, &s->partitions);
        sherd_service_fit_caches(s);
        memcpy(copy, bytes.data, bytes.size);
        free(s->map);
        s->map = copy;
        s->map_size = bytes.size;
        copy = NULL;
    }
    free(copy);
    free(map);
    return rc;
}

int sherd_service_restore(struct sherd_service *s)
{
    struct sherd_node_state state;
    int rc = restore(s, &state);

    if (rc == 0) tell_forgotten(s); /* memory partitions, which a restart would forget too */
    return rc;
}
