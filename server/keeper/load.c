/* load.c - the map that a keeper begins with: that of its file, of a node, or none. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/log.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/takeover.h"
#include "server/keeper/keeper_parts.h"

/* Takes the nodes as they are configured now; what happened to them stays. Returns whether that
 * changes the map. */
static bool configure_nodes(struct sherd_map *map, const struct sherd_conf *conf)
{
    bool changed = false;

    for (uint16_t i = 0; i < conf->node_count; i++) {
        struct sherd_node *node = &map->nodes[i];

        if (i >= map->node_count) *node = (struct sherd_node){.id = i};
        if (node->weight != conf->nodes[i].weight ||
            strcmp(node->endpoint, conf->nodes[i].endpoint) != 0 ||
            strcmp(node->zone, conf->nodes[i].zone) != 0)
            changed = true;
        node->weight = conf->nodes[i].weight;
        memcpy(node->endpoint, conf->nodes[i].endpoint, sizeof(node->endpoint));
        memcpy(node->zone, conf->nodes[i].zone, sizeof(node->zone));
    }
    map->node_count = (uint16_t)conf->node_count;
    return changed;
}

void sherd_keeper_begin(struct sherd_keeper *k, struct sherd_membership_config config)
{
    struct sherd_map *map = k->membership.map, *next = k->membership.next;

    sherd_map_copy(map, next);
    map->live = k->live; /* newer than when it was encoded */
    config.vacate_after_ms = k->conf->vacate_after_ms;
    config.move_after_ms = k->conf->move_after_ms;
    config.republish = configure_nodes(map, k->conf) && map->version != 0;
    while (config.cluster == 0)
        arc4random_buf(&config.cluster, sizeof(config.cluster));
    sherd_membership_init(&k->membership, &config, map, next);
    sherd_membership_recall_endpoints(&k->membership, next);
}

static bool fits(const struct sherd_conf *conf, const struct sherd_map *map, const char *whose)
{
    const struct sherd_namespace *ns = &map->namespaces.list[0];

    if (ns->k != conf->k || ns->m != conf->m)
        log_error("keeper: the map of %s is of a cluster with code %u+%u, configured is %u+%u",
                  whose, ns->k, ns->m, conf->k, conf->m);
    else if (ns->partitions != conf->partitions)
        log_error("keeper: the map of %s has %u partitions, configured are %u", whose,
                  ns->partitions, conf->partitions);
    else if (map->node_count > conf->node_count)
        log_error(
            "keeper: the map of %s has %u nodes, configured are %zu: nodes cannot be taken out yet",
            whose, map->node_count, conf->node_count);
    else
        return true;
    return false;
}

static unsigned nodes_of(const struct sherd_keeper *k, uint64_t cluster)
{
    unsigned count = 0;

    for (size_t i = 0; i < k->conf->node_count; i++)
        count += k->peers[i].cluster == cluster;
    return count;
}

bool sherd_keeper_wants(const struct sherd_keeper *k, uint64_t cluster, uint64_t version)
{
    const struct sherd_map *map = k->membership.map;

    if (!k->membership.config.provisional || k->now_ms < k->unfit_ms || cluster == 0) return false;
    if (map->version == 0 || cluster == map->cluster) return version > map->version;
    return nodes_of(k, cluster) > nodes_of(k, map->cluster);
}

int sherd_keeper_adopt(struct sherd_keeper *k, struct sherd_bytes encoded)
{
    struct sherd_map *map = k->membership.next;
    uint8_t *bytes = NULL;

    if (sherd_map_decode(encoded, map) < 0 || !sherd_takeover_is_sound(map)) return -EBADMSG;
    if (!sherd_keeper_wants(k, map->cluster, map->version)) return 0;
    if (!fits(k->conf, map, "a node")) {
        k->unfit_ms = k->now_ms + SHERD_KEEPER_UNFIT_MS;
        /* To go on from an older one would give up whoever holds this. */
        k->hold_ms = k->unfit_ms + SHERD_KEEPER_ADOPTED_MS;
        return -EINVAL;
    }
    bytes = malloc(encoded.size);
    if (!bytes) return -ENOMEM;
    free(k->bytes);
    k->bytes = memcpy(bytes, encoded.data, encoded.size);
    k->size = encoded.size;
    k->live = map->live;
    k->hold_ms = k->now_ms + SHERD_KEEPER_ADOPTED_MS;
    log_info("keeper: a node holds map %llu of cluster %016llx; "
             "it is taken over when enough others have it: 'sherd status' says who is missing",
             (unsigned long long)map->version, (unsigned long long)map->cluster);
    sherd_keeper_begin(k, (struct sherd_membership_config){.provisional = true});
    return 0;
}

static void log_failure(const char *directory, int rc)
{
    if (rc == -EBUSY)
        log_error("keeper: another process uses %s", directory);
    else if (rc == -ENOENT)
        log_error("keeper: no map in %s; for a new cluster start once with --init; one that exists "
                  "needs the folder that it had, or if that is gone for good, --keeper-lost",
                  directory);
    else if (rc == -EPROTONOSUPPORT)
        log_error("keeper: %s/map is left untouched: it has a format that this version does not "
                  "read; start the version that wrote it",
                  directory);
    else if (rc == -EBADMSG)
        log_error("keeper: %s/map is damaged, and nothing is made anew over it: move it away, and "
                  "start once with --keeper-lost",
                  directory);
    else
        log_error("keeper: %s/map: %s", directory, strerror(-rc));
}

/* With k->bytes, which were read from the file. */
static int begin_with_file(struct sherd_keeper *k)
{
    struct sherd_map *map = k->membership.next;

    if (sherd_map_is_of_newer_format((struct sherd_bytes){k->bytes, k->size})) {
        log_failure(k->file.directory, -EPROTONOSUPPORT);
        return -EPROTONOSUPPORT;
    }
    if (sherd_map_decode((struct sherd_bytes){k->bytes, k->size}, map) < 0 ||
        k->live > map->version) {
        log_error(
            "keeper: %s/map does not hold a map: move it away, and start once with --keeper-lost",
            k->file.directory);
        return -EBADMSG;
    }
    if (!fits(k->conf, map, k->file.directory)) return -EINVAL;
    log_info("keeper: map %llu of cluster %016llx, %s", (unsigned long long)map->version,
             (unsigned long long)map->cluster, k->live == map->version ? "live" : "sealing");
    sherd_keeper_begin(k, (struct sherd_membership_config){0});
    return 0;
}

static void begin_without(struct sherd_keeper *k, bool init)
{
    const struct sherd_conf *conf = k->conf;

    if (init)
        log_info("keeper: the first map is made when all %zu nodes are heard", conf->node_count);
    else
        log_info("keeper: no map in %s: it is taken over from the nodes", conf->keeper_dir);
    sherd_map_begin(k->membership.next, (uint8_t)conf->k, (uint8_t)conf->m,
                    (uint16_t)conf->partitions);
    sherd_keeper_begin(k, (struct sherd_membership_config){.init = init, .provisional = !init});
}

int sherd_keeper_load(struct sherd_keeper *k, bool init)
{
    bool may_lack = init || k->conf->is_keeper_lost;
    int rc;

    /* With room for all namespaces that may come. */
    k->membership.map = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    k->membership.next = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    if (!k->membership.map || !k->membership.next) {
        log_error("keeper: no memory left");
        return -ENOMEM;
    }
    rc = sherd_keeper_file_open(&k->file, k->conf->keeper_dir, may_lack);
    if (rc == 0) {
        rc = sherd_keeper_file_read(&k->file, &k->bytes, &k->size, &k->live);
        if (rc == 0 && init)
            log_warn("keeper: has a map already, so take --init away: left on, it makes a new, "
                     "empty cluster whenever the disks are not mounted");
        if (rc == 0) return begin_with_file(k);
        if (rc == -ENOENT && may_lack) {
            begin_without(k, init);
            return 0;
        }
    }
    log_failure(k->conf->keeper_dir, rc);
    return rc;
}
