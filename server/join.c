#include "server/join.h"

#include <errno.h>
#include <inttypes.h>
#include <sherd/nodes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "client/base/conf_values.h"
#include "client/base/log.h"
#include "client/daemon/notify.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"
#include "coord/membership/nodes.h"
#include "server/common/directory.h"
#include "server/common/map_new.h"
#include "server/common/whole_file.h"
#include "server/node/state_dir.h"

#define SEPARATORS ", \t\r\n"

enum { ASK_MS = 2000, PAUSE_US = 100000, WARN_EVERY_US = 30000000 };

struct seeds {
    char endpoints[SHERD_NODES_MAX][SHERD_ENDPOINT_BYTES_MAX];
    size_t count;
};

struct joiner {
    const struct sherd_join *join;
    struct sherd_conf *conf;
    struct sherd_conf_node own;
    char file[32];                /* in state_dir */
    struct sherd_map *remembered; /* or NULL */
    struct sherd_client *client;
    uint64_t warn_us;
};

static bool parse_seeds(const char *text, struct seeds *out)
{
    out->count = 0;
    while (*(text += strspn(text, SEPARATORS)) != '\0') {
        size_t size = strcspn(text, SEPARATORS);
        const char *scheme = memmem(text, size, "://", 3) ? "" : "tcp://";

        if (out->count == SHERD_NODES_MAX || strlen(scheme) + size >= SHERD_ENDPOINT_BYTES_MAX)
            return false;

        char *endpoint = out->endpoints[out->count++];
        snprintf(endpoint, SHERD_ENDPOINT_BYTES_MAX, "%s%.*s", scheme, (int)size, text);
        if (!sherd_conf_is_endpoint(endpoint)) return false;
        text += size;
    }
    return out->count > 0;
}

bool sherd_join_are_seeds(const char *text)
{
    struct seeds seeds;

    return parse_seeds(text, &seeds);
}

static int open_client(struct joiner *j, const struct sherd_credential *credential)
{
    const char *list[SHERD_NODES_MAX];
    struct seeds seeds;
    struct sherd_engine_config config = {.seeds = list,
                                         .keeper = j->conf->keeper[0] ? j->conf->keeper : NULL,
                                         .ns = "default",
                                         .self_node = -1,
                                         .timeout_ms = ASK_MS,
                                         .keys = credential ? &credential->keys : NULL};

    parse_seeds(j->join->seeds, &seeds);
    for (; config.seed_count < seeds.count; config.seed_count++)
        list[config.seed_count] = seeds.endpoints[config.seed_count];

    int rc = sherd_client_open(&config, &j->client);
    if (rc < 0) log_error("join: %s", strerror(-rc));
    return rc;
}

/* The map in state_dir */

static bool is_on_disk(const struct sherd_conf *conf) { return strcmp(conf->store, "lmdb") == 0; }

static void recall(struct joiner *j)
{
    uint8_t *bytes = NULL;
    size_t size = 0;

    snprintf(j->file, sizeof(j->file), "joined-%016" PRIx64, sherd_newcomer_hash(j->own.endpoint));

    int rc = sherd_whole_file_read(j->conf->state_dir, j->file, 1, &bytes, &size);
    if (rc == 0) rc = sherd_map_new((struct sherd_bytes){bytes, size}, &j->remembered);
    if (rc < 0 && rc != -ENOENT)
        log_warn("join: %s/%s is ignored: %s", j->conf->state_dir, j->file, strerror(-rc));
    free(bytes);
}

/* A missing folder is made only for a node that has never run. For another it may be a disk that is
 * not mounted, which state_dir.h is to notice. */
static void remember(const struct joiner *j, const struct sherd_map *map, uint16_t self)
{
    const char *folder = j->conf->state_dir;
    size_t size = sherd_map_encoded_max(map);
    uint8_t *bytes = malloc(size);
    int rc = bytes ? 0 : -ENOMEM;

    if (rc == 0 && is_on_disk(j->conf) && map->nodes[self].incarnation == 0)
        rc = sherd_directory_make(folder);
    if (rc == 0)
        rc = sherd_whole_file_write(
            folder, j->file, (struct sherd_bytes){bytes, sherd_map_encode(map, bytes, size)});
    if (rc < 0)
        log_warn("join: the next start needs the seeds again, as nothing can be kept in %s: %s",
                 folder, strerror(-rc));
    free(bytes);
}

/* Becoming a node */

static int become(struct joiner *j, const struct sherd_map *map, uint16_t self)
{
    const struct sherd_node *node = &map->nodes[self];
    struct sherd_conf_node *nodes = calloc(map->node_count, sizeof(*nodes));
    struct sherd_conf *conf = j->conf;

    if (!nodes) {
        log_error("join: no memory left");
        return -ENOMEM;
    }
    for (uint16_t i = 0; i < map->node_count; i++) {
        nodes[i].id = i;
        nodes[i].weight = sherd_map_has_node(map, i) ? map->nodes[i].weight : 0;
        memcpy(nodes[i].endpoint, map->nodes[i].endpoint, sizeof(nodes[i].endpoint));
        memcpy(nodes[i].zone, map->nodes[i].zone, sizeof(nodes[i].zone));
    }
    free(conf->nodes);
    conf->nodes = nodes;
    conf->node_count = map->node_count;
    conf->self = self;
    conf->k = map->namespaces.list[0].k;
    conf->m = map->namespaces.list[0].m;
    conf->partitions = map->namespaces.list[0].partitions;
    conf->has_joined = true;
    log_info("join: this server is node %u of cluster %016" PRIx64, self, map->cluster);
    if ((j->join->has_zone && strcmp(node->zone, j->own.zone) != 0) ||
        (j->join->has_weight && node->weight != j->own.weight))
        log_warn("join: node %u keeps its zone '%s' and weight %u; 'sherd node set' changes them",
                 self, node->zone, node->weight);
    if (map != j->remembered) remember(j, map, self);
    return 0;
}

/* Returns -EAGAIN, or -EACCES if waiting is of no use. */
static int wait_for(struct joiner *j, const char *whom, enum sherd_outcome outcome, const char *why)
{
    if (outcome == SHERD_DENIED || outcome == SHERD_INCOMPATIBLE) {
        const char *text = sherd_refusal_text(j->client);

        log_error("join: the cluster refuses this server, which needs the credential of a node if "
                  "the cluster has keys: %s",
                  text && text[0] ? text : sherd_outcome_name(outcome));
        return -EACCES;
    }
    sherd_notify_starting("joining the cluster");
    if (sherd_clock_now_us() >= j->warn_us) {
        log_warn("join: waiting for %s: %s", whom, why[0] ? why : "no answer");
        j->warn_us = sherd_clock_now_us() + WARN_EVERY_US;
    }
    usleep(PAUSE_US);
    return -EAGAIN;
}

static int refuse_former_node(const struct joiner *j, const struct sherd_map *map, uint16_t node)
{
    const char *folder = j->conf->state_dir, *endpoint = j->own.endpoint;

    if (sherd_map_has_node(map, node))
        log_error("join: state_dir %s is that of node %u, which is at %s. If it has moved here, "
                  "run 'sherd node set %u --endpoint %s'; for a new node, use an empty folder",
                  folder, node, map->nodes[node].endpoint, node, endpoint);
    else
        log_error("join: state_dir %s is that of node %u, which was removed or is of another "
                  "cluster. To join as a new node, empty the folder or run 'sherd node add %s'",
                  folder, node, endpoint);
    return -EEXIST;
}

/* Returns -EAGAIN also after a success: the next look at the map finds the node. */
static int add_self(struct joiner *j, const struct sherd_map *map)
{
    struct sherd_member_spec spec = {
        .endpoint = j->own.endpoint, .zone = j->own.zone, .weight = j->own.weight};
    struct sherd_member_result result;
    int former = is_on_disk(j->conf) ? sherd_state_dir_find_idle_store(j->conf) : -1;

    if (j->remembered) former = sherd_map_node_at(j->remembered, j->own.endpoint);
    if (former >= 0) return refuse_former_node(j, map, (uint16_t)former);

    int rc = sherd_member_add(j->client, &spec, &result);
    if (rc < 0) log_error("join: %s", strerror(-rc));
    if (rc < 0) return rc;
    return result.outcome == SHERD_OK ? -EAGAIN
                                      : wait_for(j, "the keeper", result.outcome, result.why);
}

static int try_to_join(struct joiner *j)
{
    const struct sherd_map *map = NULL, *old = j->remembered;
    struct sherd_engine *engine = sherd_client_engine(j->client);
    int rc = sherd_client_wait_for_map(j->client, ASK_MS, &map);

    if (rc < 0) {
        log_error("join: %s", strerror(-rc));
        return rc;
    }
    if (map && old && map->cluster != old->cluster && !is_on_disk(j->conf)) {
        free(j->remembered); /* A cluster without disks is a new one after each full stop. */
        old = j->remembered = NULL;
    }
    if (map && old && map->cluster != old->cluster) {
        log_error("join: the seeds are of cluster %016" PRIx64 ", but state_dir %s is of cluster "
                  "%016" PRIx64 "; to join as a new node, empty the folder",
                  map->cluster, j->conf->state_dir, old->cluster);
        return -EXDEV;
    }
    if (old && (!map || map->version < old->version)) map = old;
    if (!map) return wait_for(j, j->join->seeds, sherd_engine_map_outcome(engine), "");

    uint16_t self = sherd_map_node_at(map, j->own.endpoint);
    return self == SHERD_NO_NODE ? add_self(j, map) : become(j, map, self);
}

int sherd_join(const struct sherd_join *join, struct sherd_conf *conf,
               const struct sherd_credential *credential, const atomic_bool *stop)
{
    struct joiner j = {.join = join, .conf = conf, .own = conf->nodes[0]};
    int rc = open_client(&j, credential);

    if (rc < 0) return rc;
    recall(&j);
    do
        rc = *stop ? -ECANCELED : try_to_join(&j);
    while (rc == -EAGAIN);
    sherd_close(j.client);
    free(j.remembered);
    return rc;
}
