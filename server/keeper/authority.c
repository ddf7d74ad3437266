#include "server/keeper/authority.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/log.h"
#include "client/base/sparse.h"
#include "coord/base/assert.h"
#include "coord/map/stand_in.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/takeover.h"
#include "server/keeper/node_list.h"
#include "server/keeper/stored_map.h"

enum {
    ADOPTED_MS = 2000, /* the time that other nodes have to show a newer map than one node did */
    UNFIT_MS = 10000,  /* no map is asked for during this time after one that did not fit */
};

/* The first map: the stored one, that of a node, or none */

/* Starts the state machine anew, with membership.next as its map. Of `config`, only `init` and
 * `provisional` are used, and `republish` has even an earlier list of nodes applied. */
static void begin(struct sherd_keeper_authority *a, struct sherd_membership_config config)
{
    struct sherd_map *map = a->membership.map, *next = a->membership.next;

    sherd_map_copy(map, next);
    map->live = a->live; /* newer than when it was encoded */
    config.vacate_after_ms = a->conf->vacate_after_ms;
    config.move_after_ms = a->conf->move_after_ms;
    config.needed_after_ms = SHERD_NEEDED_AFTER_MS;
    config.rebalances = true;
    config.republish = sherd_node_list_apply(map, a->conf, config.republish) && map->version != 0;
    while (config.cluster == 0)
        arc4random_buf(&config.cluster, sizeof(config.cluster));
    sherd_membership_init(&a->membership, &config, map, next);
    sherd_membership_recall_endpoints(&a->membership, next);
}

static bool fits(const struct sherd_conf *conf, const struct sherd_map *map)
{
    char problem[SHERD_KEEPER_PROBLEM_SIZE];

    if (sherd_stored_map_check_fit(conf, map, "a node", problem) == 0) return true;
    log_error("keeper: %s", problem);
    return false;
}

static unsigned nodes_of(const struct sherd_keeper_authority *a, uint64_t cluster)
{
    unsigned count = 0;

    for (size_t i = 0; i < SHERD_NODES_MAX; i++)
        count += a->clusters[i] == cluster;
    return count;
}

bool sherd_keeper_authority_wants(const struct sherd_keeper_authority *a, uint64_t cluster,
                                  uint64_t version)
{
    const struct sherd_map *map = a->membership.map;

    if (!a->membership.config.provisional || a->now_ms < a->unfit_ms || cluster == 0) return false;
    if (map->version == 0 || cluster == map->cluster) return version > map->version;
    return nodes_of(a, cluster) > nodes_of(a, map->cluster);
}

int sherd_keeper_authority_adopt(struct sherd_keeper_authority *a, struct sherd_bytes encoded)
{
    struct sherd_map *map = a->membership.next;
    uint8_t *bytes = NULL;

    if (sherd_map_decode(encoded, map) < 0 || !sherd_takeover_is_sound(map)) return -EBADMSG;
    if (!sherd_keeper_authority_wants(a, map->cluster, map->version)) return 0;
    if (!fits(a->conf, map)) {
        a->unfit_ms = a->now_ms + UNFIT_MS;
        /* To go on from an older one would give up whoever holds this. */
        a->hold_ms = a->unfit_ms + ADOPTED_MS;
        return -EINVAL;
    }
    bytes = malloc(encoded.size);
    if (!bytes) return -ENOMEM;
    free(a->bytes);
    a->bytes = memcpy(bytes, encoded.data, encoded.size);
    a->size = encoded.size;
    a->live = map->live;
    a->hold_ms = a->now_ms + ADOPTED_MS;
    log_info("keeper: a node holds map %llu of cluster %016llx; "
             "it is taken over when enough others have it: 'sherd status' says who is missing",
             (unsigned long long)map->version, (unsigned long long)map->cluster);
    begin(a, (struct sherd_membership_config){.provisional = true});
    return 0;
}

static void begin_without(struct sherd_keeper_authority *a, bool init)
{
    const struct sherd_conf *conf = a->conf;

    if (init)
        log_info("keeper: the first map is made when all %zu nodes are heard", conf->node_count);
    else
        log_info("keeper: no map in %s: it is taken over from the nodes",
                 sherd_lease_place(a->office->lease));
    sherd_map_begin(a->membership.next, (uint8_t)conf->k, (uint8_t)conf->m,
                    (uint16_t)conf->partitions);
    begin(a, (struct sherd_membership_config){.init = init, .provisional = !init});
}

/* Reads the stored map into membership.next. */
static int load(struct sherd_keeper_authority *a)
{
    /* With room for all namespaces that may come. */
    a->membership.map = sherd_sparse_alloc(sherd_map_size(SHERD_PARTITIONS));
    a->membership.next = sherd_sparse_alloc(sherd_map_size(SHERD_PARTITIONS));
    if (!a->membership.map || !a->membership.next) return -ENOMEM;

    int rc = sherd_office_read(a->office, SHERD_RECORD_MAP, &a->bytes, &a->size, &a->live);
    if (rc < 0) return rc;

    struct sherd_lease_value record = {
        .bytes.data = a->bytes, .bytes.size = a->size, .live = a->live};
    return sherd_stored_map_decode(record, a->membership.next);
}

int sherd_keeper_authority_open(struct sherd_keeper_authority *a, enum sherd_keeper_origin origin,
                                char problem[SHERD_KEEPER_PROBLEM_SIZE])
{
    int rc = load(a);
    const struct sherd_map *map = a->membership.next;

    if (rc == -ENOENT && origin != SHERD_KEEPER_STORED) {
        begin_without(a, origin == SHERD_KEEPER_INIT);
        return 0;
    }
    if (rc < 0) {
        sherd_stored_map_explain(a->office->lease, rc, problem);
        return rc;
    }
    rc = sherd_stored_map_check_fit(a->conf, map, sherd_lease_place(a->office->lease), problem);
    if (rc < 0) return rc;
    log_info("keeper: map %llu of cluster %016llx, %s", (unsigned long long)map->version,
             (unsigned long long)map->cluster, a->live == map->version ? "live" : "sealing");
    begin(a, (struct sherd_membership_config){0});
    return 0;
}

bool sherd_keeper_authority_apply_nodes(struct sherd_keeper_authority *a)
{
    struct sherd_membership *m = &a->membership;
    struct sherd_membership_config config = {
        .init = m->config.init, .provisional = m->config.provisional, .republish = true};

    if (!sherd_node_list_is_applicable(m->map, a->conf)) return false;
    if (!a->bytes) {
        begin_without(a, config.init);
        return true;
    }

    int rc = sherd_map_decode((struct sherd_bytes){a->bytes, a->size}, m->next);
    SHERD_ASSERT(rc == 0); /* as it did before */
    begin(a, config);
    return true;
}

void sherd_keeper_authority_close(struct sherd_keeper_authority *a)
{
    free(a->bytes);
    free(a->membership.map);
    free(a->membership.next);
}

/* Decisions made durable */

static void log_map(const struct sherd_map *map)
{
    unsigned changed = 0, learning = 0, vacant = 0, open = 0, lost = 0;

    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        if (p->k == 0) continue; /* its namespace was dropped */
        if (p->epoch == map->version) changed++;
        if (sherd_partition_rebuilders(p) != 0) learning++;
        if ((sherd_partition_code_slots(p) & ~sherd_partition_holders(p)) != 0) vacant++;
        if (p->open_count > 1) open++;
        if (p->lost) lost++;
    }
    log_info("keeper: map %llu: of %u partitions %u begin an epoch, %u have learners, %u vacant "
             "slots, %u await a scan, %u are lost",
             (unsigned long long)map->version, map->partition_count, changed, learning, vacant,
             open, lost);
}

/* For the log only: coord/membership/succession.c decides. */
static const char *why_vacated(const struct sherd_membership *m, uint16_t node)
{
    const struct sherd_member *member = &m->members[node];
    uint64_t limit_ms = m->config.vacate_after_ms;

    if (member->silent_ms >= limit_ms) return "it is silent";
    if (member->refuses_ms >= limit_ms) return "its store takes no changes";
    if (member->behind_ms >= limit_ms)
        return "it reports, but seals no map (does its disk hang, are large packets lost?)";
    if (member->full_ms >= limit_ms) return "it has no room for its rebuild";
    if (member->down_ms >= m->config.needed_after_ms)
        return "it is unreachable, and writes cannot wait for it";
    return "the new epoch does without it";
}

/* Of what `next` takes from a node. */
static void log_vacated(const struct sherd_membership *m, uint16_t node)
{
    unsigned slots = 0;

    for (uint16_t i = 0; i < MIN(m->map->partition_count, m->next->partition_count); i++) {
        const struct sherd_partition *before = &m->map->partitions[i];
        const struct sherd_partition *after = &m->next->partitions[i];

        slots += after->k != 0 && sherd_partition_slot_of(before, node) >= 0 &&
                 sherd_partition_slot_of(after, node) < 0;
    }
    if (slots > 0)
        log_warn("keeper: node %u loses %u slots: %s", node, slots, why_vacated(m, node));
}

/* 0, or negative errno; nothing more is written before hold_ms then. */
static int make_durable(struct sherd_keeper_authority *a, struct sherd_bytes encoded, uint64_t live)
{
    int rc =
        sherd_office_swap(a->office, SHERD_RECORD_MAP, (struct sherd_lease_value){encoded, live});

    a->write_error = rc;
    if (rc == 0) return 0;
    a->counters->write_errors++;
    a->hold_ms = a->now_ms + SHERD_KEEPER_RETRY_MS;
    log_error("keeper: the map cannot be written, so nothing changes: %s", a->office->error);
    return rc;
}

/* Makes `next` the stored map, and the one that is sent. */
static bool write_next(struct sherd_keeper_authority *a)
{
    const struct sherd_map *next = a->membership.next;
    size_t size = sherd_map_encoded_max(next);
    uint8_t *bytes = malloc(size);

    if (!bytes) return false; /* the next turn tries again */
    size = sherd_map_encode(next, bytes, size);
    if (make_durable(a, (struct sherd_bytes){bytes, size}, next->live) < 0) {
        free(bytes);
        return false;
    }
    free(a->bytes);
    a->bytes = bytes;
    a->size = size;
    a->live = next->live;
    a->sealing_ms = a->now_ms;
    a->counters->maps_published++;
    return true;
}

static bool publish(struct sherd_keeper_authority *a)
{
    struct sherd_membership *m = &a->membership;

    m->next->predecessor = a->bytes ? sherd_map_hash((struct sherd_bytes){a->bytes, a->size}) : 0;
    if (!write_next(a)) return false;
    for (uint16_t node = 0; node < m->map->node_count; node++)
        log_vacated(m, node);
    sherd_membership_commit(m);
    log_map(m->map);
    return true;
}

/* Made of the published bytes, not of membership.map, whose nodes are as configured here: every
 * keeper must make the same fence. */
static bool fence(struct sherd_keeper_authority *a)
{
    struct sherd_bytes provisional = {a->bytes, a->size};
    struct sherd_map *next = a->membership.next;
    int rc = sherd_map_decode(provisional, next);

    SHERD_ASSERT(rc == 0); /* as it did when it was adopted */
    sherd_takeover_fence(next, sherd_map_hash(provisional));
    if (!write_next(a)) return false;
    begin(a, (struct sherd_membership_config){0});
    log_info(
        "keeper: has stored a map again, and goes on as soon as enough nodes have sealed map %llu",
        (unsigned long long)a->membership.map->version);
    return true;
}

static bool go_live(struct sherd_keeper_authority *a)
{
    const struct sherd_map *map = a->membership.map;

    if (make_durable(a, (struct sherd_bytes){a->bytes, a->size}, map->live) < 0) return false;
    a->live = map->live;
    log_info("keeper: map %llu is live after %llu ms", (unsigned long long)map->live,
             (unsigned long long)(a->now_ms - a->sealing_ms));
    return true;
}

bool sherd_keeper_authority_step(struct sherd_keeper_authority *a)
{
    if (a->now_ms < a->hold_ms) return false;
    if (a->live < a->membership.map->live) return go_live(a); /* decided, but not durable yet */
    switch (sherd_membership_step(&a->membership, a->now_ms)) {
    case SHERD_MEMBERSHIP_PUBLISH: return publish(a);
    case SHERD_MEMBERSHIP_LIVE: return go_live(a);
    case SHERD_MEMBERSHIP_FENCE: return fence(a);
    default: return false;
    }
}
