#include "server/recovery/sealed.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/engine/maps.h"
#include "coord/map/retained.h"
#include "coord/membership/map_codec.h"
#include "coord/replica/partition.h"
#include "server/common/map_new.h"

enum { OWN_TIMEOUT_MS = 2000, DOUBLINGS_MAX = 3, RETRY_MS = 20, FULL_RETRY_MS = 200 };

void sherd_sealed_init(struct sherd_sealed *s, uint16_t self, uint64_t incarnation)
{
    *s = (struct sherd_sealed){
        .report = {.node = self, .incarnation = incarnation}
    };
    s->urgent = true;
}

static void drop_next(struct sherd_sealed *s)
{
    free(s->next);
    free(s->next_bytes);
    s->next = NULL;
    s->next_bytes = NULL;
    s->next_size = 0;
}

void sherd_sealed_fini(struct sherd_sealed *s)
{
    drop_next(s);
    free(s->map);
    free(s->bytes);
    s->map = NULL;
    s->bytes = NULL;
}

uint64_t sherd_sealed_newest(const struct sherd_sealed *s)
{
    if (s->next) return s->next->version;
    return s->map ? s->map->version : 0;
}

bool sherd_sealed_needs(const struct sherd_sealed *s, const struct sherd_map *map)
{
    const struct sherd_map *newest = s->next ? s->next : s->map;

    return sherd_map_is_needed(map, newest ? newest->term : 0, sherd_sealed_newest(s));
}

int sherd_sealed_offer(struct sherd_sealed *s, struct sherd_bytes encoded)
{
    struct sherd_map *map = NULL;
    uint8_t *bytes = NULL;
    int rc = sherd_map_new(encoded, &map);

    if (rc < 0) return rc;
    bytes = malloc(encoded.size);
    if (!bytes) rc = -ENOMEM;
    if (rc == 0 && s->report.cluster != 0 && map->cluster != s->report.cluster) rc = -EPROTO;
    /* The service may have sealed `next` already: then that is what must be reported. */
    if (rc == 0 && s->next && s->seals_in_doubt > 0 && map->version > s->next->version &&
        !sherd_map_descends(map, s->next->term, s->next->version))
        rc = -EPROTO;
    if (rc == 0 && map->version > sherd_sealed_newest(s)) {
        memcpy(bytes, encoded.data, encoded.size);
        drop_next(s);
        s->next = map;
        s->next_bytes = bytes;
        s->next_size = encoded.size;
        return 0;
    }
    if (rc == 0) sherd_sealed_offer_live(s, map->live);
    free(bytes);
    free(map);
    return rc;
}

int sherd_sealed_resume(struct sherd_sealed *s, struct sherd_bytes encoded, uint64_t live)
{
    int rc = encoded.size != 0 ? sherd_sealed_offer(s, encoded) : 0;

    if (rc < 0) return rc;
    s->told_version = sherd_sealed_newest(s);
    s->report.live = live;
    return 0;
}

void sherd_sealed_offer_live(struct sherd_sealed *s, uint64_t version)
{
    if (version > s->live_offered) s->live_offered = version;
}

/* A commit may take any time, so this grows. One that has failed is never answered. */
static uint32_t patience_ms(const struct sherd_sealed *s)
{
    return (uint32_t)OWN_TIMEOUT_MS << s->doublings;
}

static void fit_patience(struct sherd_sealed *s, const struct sherd_answer *answer)
{
    if (answer)
        s->doublings = 0;
    else if (s->doublings < DOUBLINGS_MAX)
        s->doublings++;
}

/* SEAL */

static void on_sealed(void *context, const struct sherd_answer *answer)
{
    struct sherd_sealed *s = context;

    s->seal_asked = false;
    fit_patience(s, answer);
    if (!answer) return; /* asked again */
    if (answer->kind != SHERD_SEALED && s->seals_in_doubt > 0) s->seals_in_doubt--;
    if (answer->kind == SHERD_SEALED)
        s->told_version = answer->map_version;
    else if (answer->reason == SHERD_REASON_FULL)
        s->seal_retry_ms = s->now_ms + FULL_RETRY_MS; /* when there may be memory, or space */
    else
        drop_next(s); /* refused for good; counted by the service */
}

static void ask_to_seal(struct sherd_sealed *s, const struct sherd_turn *t)
{
    struct sherd_request r = {.kind = SHERD_SEAL, .shard_frame = -1};

    r.body = (struct sherd_bytes){s->next_bytes, s->next_size};
    if (sherd_engine_call(t->engine, t->self, &r, patience_ms(s), on_sealed, s) == 0) {
        s->seal_asked = true;
        s->seals_in_doubt++;
    } else {
        s->seal_retry_ms = t->now_ms + RETRY_MS;
    }
}

static uint32_t own_incarnation(const struct sherd_map *map, uint16_t self, uint16_t index)
{
    int slot = sherd_partition_slot_of(&map->partitions[index], self);

    return slot < 0 ? 0 : map->partitions[index].incarnation[slot];
}

/* Whether what was finished in a partition of `old` is still worth something in `map`. */
static bool is_same_work(const struct sherd_map *old, const struct sherd_map *map, uint16_t self,
                         uint16_t index)
{
    if (!old || index >= old->partition_count) return false;

    const struct sherd_partition *before = &old->partitions[index], *p = &map->partitions[index];
    bool is_target = p->move.incarnation != 0 && p->move.target == self;

    return before->epoch == p->epoch &&
           sherd_partition_incarnation_of(before, self) ==
               sherd_partition_incarnation_of(p, self) &&
           (!is_target || before->move.frozen_in == p->move.frozen_in);
}

/* Partitions never get fewer. */
static void renew_bits(struct sherd_sealed *s, const struct sherd_map *map,
                       const struct sherd_signals *signals)
{
    uint16_t self = s->report.node;

    for (uint16_t i = 0; i < map->partition_count; i++) {
        sherd_put_bit(s->report.was_rebuilt, i,
                      sherd_signals_was_rebuilt(signals, i, map->partitions[i].epoch,
                                                own_incarnation(map, self, i)));
        s->report.retained[i] =
            atomic_load(&signals->retained[i]) | (s->report.retained[i] & SHERD_RETAINED_OFFERED);
        if (is_same_work(s->map, map, self, i)) continue;
        s->report.retained[i] &= (uint8_t)~SHERD_RETAINED_OFFERED;
        sherd_put_bit(s->report.rebuilt, i, false);
        sherd_put_bit(s->report.scanned, i, false);
    }
}

/* The service holds the map that was offered: from now on it is ours. */
static void take_next(struct sherd_sealed *s, const struct sherd_turn *t)
{
    sherd_engine_take_map(t->engine, (struct sherd_bytes){s->next_bytes, s->next_size});
    renew_bits(s, s->next, t->signals);
    free(s->map);
    free(s->bytes);
    s->map = s->next;
    s->bytes = s->next_bytes;
    s->size = s->next_size;
    s->next = NULL;
    s->next_bytes = NULL;
    drop_next(s);
    s->seals_in_doubt = 0;
    s->report.cluster = s->map->cluster;
    s->report.map_version = s->map->version;
    s->report.term = s->map->term;
    s->report.partitions = s->map->partition_count;
    s->urgent = true;
    sherd_sealed_offer_live(s, s->map->live);
    if (s->map->live > s->report.live) s->report.live = s->map->live;
}

/* LIVE */

static void on_live(void *context, const struct sherd_answer *answer)
{
    struct sherd_sealed *s = context;

    s->live_asked = false;
    fit_patience(s, answer);
    if (!answer || answer->kind != SHERD_SEALED) s->live_told = 0; /* asked again */
}

static uint64_t live_to_tell(const struct sherd_sealed *s)
{
    uint64_t live = s->live_offered;

    if (!s->map || live < s->map->term) return 0; /* the service would not hear of it */
    return live <= s->map->version ? live : 0;    /* of a map that is still to come */
}

static void tell_live(struct sherd_sealed *s, const struct sherd_turn *t, uint64_t live)
{
    struct sherd_request r = {.kind = SHERD_LIVE, .since = live, .shard_frame = -1};

    if (sherd_engine_call(t->engine, t->self, &r, patience_ms(s), on_live, s) == 0) {
        s->live_asked = true;
        s->live_told = live;
    } else {
        s->live_retry_ms = t->now_ms + RETRY_MS;
    }
}

bool sherd_sealed_turn(struct sherd_sealed *s, const struct sherd_turn *t)
{
    bool changed = false;

    s->now_ms = t->now_ms;
    if (atomic_load(&t->signals->refuses)) s->doublings = 0; /* it was not slow, it failed */
    if (s->next && s->told_version >= s->next->version) {
        take_next(s, t);
        changed = true;
    }
    if (!s->live_asked && s->live_told > s->report.live) { /* told, and answered */
        s->report.live = s->live_told;
        s->urgent = changed = true;
    }
    if (s->next && !s->seal_asked && t->now_ms >= s->seal_retry_ms) ask_to_seal(s, t);
    if (!s->live_asked && t->now_ms >= s->live_retry_ms && live_to_tell(s) > s->report.live)
        tell_live(s, t, live_to_tell(s));
    return changed;
}

bool sherd_sealed_note_forgotten(struct sherd_sealed *s, const struct sherd_signals *signals)
{
    uint8_t forgotten[SHERD_PARTITIONS / 8] = {0};

    for (uint16_t i = 0; s->map && i < s->map->partition_count; i++)
        if (atomic_load(&signals->retained[i]) == 0) s->report.retained[i] = 0;
    for (uint16_t i = 0; s->map && i < s->map->partition_count; i++)
        if (sherd_partitions_is_forgotten(&s->map->partitions[i], s->report.node,
                                          atomic_load(&signals->forgotten_slots[i])))
            sherd_put_bit(forgotten, i, true);
    if (memcmp(forgotten, s->report.forgotten, sizeof(forgotten)) == 0) return false;
    memcpy(s->report.forgotten, forgotten, sizeof(forgotten));
    s->urgent = true;
    return true;
}

/* Questions about the sealed map */

int sherd_sealed_own_slot(const struct sherd_sealed *s, uint16_t index)
{
    const struct sherd_map *map = s->map;
    uint16_t self = s->report.node;

    if (!map || index >= map->partition_count || self >= map->node_count) return -1;
    if (sherd_bit(s->report.forgotten, index)) return -1;

    const struct sherd_partition *p = &map->partitions[index];
    int slot = sherd_partition_slot_of(p, self);

    if (slot < 0 || !sherd_map_is_same_life(map, self, p->incarnation[slot], s->report.incarnation))
        return -1;
    return slot;
}

const struct sherd_move *sherd_sealed_incoming(const struct sherd_sealed *s, uint16_t index)
{
    if (!s->map || index >= s->map->partition_count) return NULL;

    const struct sherd_move *move = &s->map->partitions[index].move;

    if (move->incarnation == 0 || move->target != s->report.node ||
        sherd_bit(s->report.forgotten, index) ||
        !sherd_map_is_same_life(s->map, move->target, move->incarnation, s->report.incarnation))
        return NULL;
    return move;
}

bool sherd_sealed_is_open(const struct sherd_sealed *s, uint16_t index)
{
    return s->map && index < s->map->partition_count && !s->map->partitions[index].lost &&
           s->map->partitions[index].epoch <= s->report.live;
}

static bool is_in_epoch(const struct sherd_sealed *s, uint16_t index, uint32_t epoch)
{
    return s->map && index < s->map->partition_count && s->map->partitions[index].epoch == epoch;
}

void sherd_sealed_set_rebuilt(struct sherd_sealed *s, uint16_t index, uint32_t epoch,
                              struct sherd_signals *signals)
{
    if (!is_in_epoch(s, index, epoch)) return;
    sherd_put_bit(s->report.rebuilt, index, true);
    sherd_signals_set_rebuilt(signals, index, epoch,
                              own_incarnation(s->map, s->report.node, index));
}

void sherd_sealed_set_scanned(struct sherd_sealed *s, uint16_t index, uint32_t epoch)
{
    if (is_in_epoch(s, index, epoch)) sherd_put_bit(s->report.scanned, index, true);
}

void sherd_sealed_set_copied(struct sherd_sealed *s, uint16_t index, bool is_caught_up,
                             bool is_complete)
{
    bool is_target = sherd_sealed_incoming(s, index) != NULL;

    is_caught_up = is_caught_up && is_target;
    is_complete = is_complete && is_target;
    if (sherd_bit(s->report.rebuilt, index) != is_caught_up ||
        sherd_bit(s->report.scanned, index) != is_complete)
        s->urgent = true;
    sherd_put_bit(s->report.rebuilt, index, is_caught_up);
    sherd_put_bit(s->report.scanned, index, is_complete);
}

bool sherd_sealed_hears_holders(const struct sherd_sealed *s, const struct sherd_turn *t,
                                struct sherd_bytes key)
{
    const struct sherd_map *map = s->map;
    uint16_t index = sherd_maps_partition_of(map, key);

    if (index == SHERD_NO_PARTITION) return false;
    return sherd_sealed_is_open(s, index) &&
           sherd_turn_hears(t, &map->partitions[index],
                            sherd_partition_holders(&map->partitions[index]));
}
