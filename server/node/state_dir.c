#include "server/node/state_dir.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"
#include "server/common/directory.h"
#include "server/common/map_new.h"
#include "server/common/map_query.h"
#include "server/common/mount.h"
#include "server/lease/lease.h"

enum {
    QUERY_MS = 1000,
    WAIT_US = 5000000,
    PAUSE_US = 50000,
    PATH_BYTES_MAX = SHERD_STORE_PATH_BYTES_MAX + 32,
};

void sherd_state_dir_store_path(const struct sherd_conf *conf, int node,
                                char out[SHERD_STORE_PATH_BYTES_MAX])
{
    snprintf(out, SHERD_STORE_PATH_BYTES_MAX, "%s/store-%d", conf->state_dir, node);
}

static bool is_missing(const char *path)
{
    struct stat status;

    return lstat(path, &status) < 0 && errno == ENOENT;
}

static bool lacks_file(const char *directory, const char *name)
{
    char path[PATH_BYTES_MAX];

    snprintf(path, sizeof(path), "%s/%s", directory, name);
    return is_missing(path);
}

/* The maps of the others */

struct stored {
    int rc; /* of reading the map; -ENOENT: there is none */
    uint8_t *bytes;
    size_t size;
    struct sherd_lease_view view;
};

static void read_stored(enum sherd_lease_kind kind, const struct sherd_conf *conf, struct stored *s)
{
    struct sherd_lease *lease = NULL;

    s->rc = sherd_lease_open(kind, conf, false, &lease);
    if (s->rc == 0) s->rc = sherd_lease_look(lease, &s->view);
    if (s->rc == 0) s->rc = sherd_lease_read(lease, SHERD_RECORD_MAP, &s->bytes, &s->size, NULL);
    sherd_lease_close(lease);
}

/* A map in etcd may be that of another cluster of the same name. */
static bool has_node_elsewhere(const struct sherd_conf *conf, struct sherd_bytes bytes)
{
    struct sherd_map *map = NULL;
    bool is_elsewhere =
        sherd_map_new(bytes, &map) == 0 && conf->self < map->node_count &&
        strcmp(map->nodes[conf->self].endpoint, conf->nodes[conf->self].endpoint) != 0;

    free(map);
    return is_elsewhere;
}

/* The keeper's back end answers for it, if this server has one. With `init` and no map there, the
 * cluster is a new one, which is told as an empty map. Returns false if etcd was asked in vain. */
static bool query(const struct sherd_conf *conf, const struct sherd_credential *credential,
                  bool init, sherd_map_query_fn *on_map, void *context)
{
    struct stored s = {.rc = conf->keeper_dir[0] || conf->etcd.urls[0] ? -ENOENT : -ENODEV};

    if (conf->keeper_dir[0] && !is_missing(conf->keeper_dir))
        read_stored(SHERD_LEASE_FOLDER, conf, &s);
    if (s.rc == -ENOENT && conf->etcd.urls[0]) {
        read_stored(SHERD_LEASE_ETCD, conf, &s);
        if (s.rc == 0 && has_node_elsewhere(conf, (struct sherd_bytes){s.bytes, s.size})) {
            s.rc = -EXDEV;
            s.view.endpoint[0] = '\0';
        }
    }

    bool is_answer = s.rc == 0 || (s.rc == -ENOENT && init);
    if (!is_answer || !on_map(context, true, (struct sherd_bytes){s.bytes, s.size}))
        sherd_map_query(conf, credential, s.view.endpoint[0] ? s.view.endpoint : conf->keeper,
                        QUERY_MS, on_map, context);
    free(s.bytes);
    return s.rc != -ENOTCONN && s.rc != -ETIMEDOUT;
}

/* Whether this node had a store */

struct past {
    int node;
    enum { PAST_UNKNOWN, PAST_NO_STORE, PAST_STORE } verdict;
    bool has_map;
    uint64_t mount;
};

/* Any map can prove that the node had a store. Only the keeper's, the newest, proves the opposite.
 */
static bool judge_past(void *context, bool is_of_keeper, struct sherd_bytes bytes)
{
    struct past *past = context;
    struct sherd_map *map = NULL;
    bool is_read = sherd_map_new(bytes, &map) == 0;
    uint64_t incarnation =
        is_read && past->node < map->node_count ? map->nodes[past->node].incarnation : 0;

    past->has_map |= is_read;
    if (incarnation != 0) past->mount = map->nodes[past->node].mount;
    free(map);
    if (sherd_newcomer_incarnation(incarnation, true) == incarnation)
        past->verdict = PAST_STORE;
    else if (is_of_keeper && (is_read || bytes.size == 0))
        past->verdict = PAST_NO_STORE;
    return past->verdict != PAST_UNKNOWN;
}

int sherd_state_dir_find_idle_store(const struct sherd_conf *conf)
{
    char path[SHERD_STORE_PATH_BYTES_MAX];
    int found = -1;

    for (int node = SHERD_NODES_MAX - 1; node >= 0; node--) {
        sherd_state_dir_store_path(conf, node, path);
        if (lacks_file(path, "data")) continue;
        if (sherd_directory_is_locked(path)) return -1;
        found = node;
    }
    return found;
}

static int refuse(const struct sherd_conf *conf, int foreign, const struct past *past)
{
    const char *reason = past->verdict == PAST_STORE
                             ? "had a store"
                             : "may have had a store (no keeper has said otherwise)";

    if (foreign < 0) {
        log_error("state_dir %s does not exist, and node %d %s: is its disk mounted? For a new or "
                  "replaced disk, make the empty folder and start again",
                  conf->state_dir, conf->self, reason);
        return -ENOENT;
    }
    log_error("state_dir %s holds the store of node %d, but none of node %d, which %s: is this the "
              "right disk? If the nodes share the folder and this one is to be rebuilt, make the "
              "empty folder store-%d in it and start again",
              conf->state_dir, foreign, conf->self, reason, conf->self);
    return -EPROTO;
}

static int check_mount(const struct sherd_conf *conf, const struct past *past)
{
    char point[PATH_MAX];

    if (!sherd_mount_is_gone(conf->state_dir, past->mount, point)) return 0;
    log_error("node %d had its store on a file system at %s, and nothing is mounted there: mount "
              "its disk, or a new one. To rebuild the node on the file system below, make the "
              "empty folder %s/store-%d and start again",
              conf->self, point, conf->state_dir, conf->self);
    return -ENOENT;
}

/* Only a map tells an empty folder from a bare mount point. An operator who has declared a loss may
 * have no map left. */
static int check_empty(const struct sherd_conf *conf, const struct sherd_credential *credential,
                       bool init, const atomic_bool *stop, struct past *past)
{
    uint64_t warning_us = sherd_clock_now_us() + WAIT_US;

    if (sherd_mount_depth(conf->state_dir) == 0) return 0;
    while (past->verdict == PAST_UNKNOWN && !past->has_map) {
        if (*stop) return -ECANCELED;
        if (sherd_clock_now_us() >= warning_us) {
            log_warn("state_dir %s has no store of node %d: waiting for the keeper or another "
                     "node, to learn whether it had one on a disk that is not mounted",
                     conf->state_dir, conf->self);
            warning_us = UINT64_MAX;
        }
        query(conf, credential, init, judge_past, past);
        if (conf->is_keeper_lost || conf->is_store_lost) break;
        if (past->verdict == PAST_UNKNOWN) usleep(PAUSE_US);
    }
    return check_mount(conf, past);
}

int sherd_state_dir_check(const struct sherd_conf *conf, const struct sherd_credential *credential,
                          bool init, const atomic_bool *stop)
{
    uint64_t end_us = sherd_clock_now_us() + WAIT_US;
    struct past past = {.node = conf->self};
    char own[SHERD_STORE_PATH_BYTES_MAX];
    bool has_warned = false;

    sherd_state_dir_store_path(conf, conf->self, own);
    if (!is_missing(own)) return 0;
    while (!*stop) {
        bool is_there = access(conf->state_dir, F_OK) == 0;
        int foreign = is_there ? sherd_state_dir_find_idle_store(conf) : -1;

        if (past.verdict == PAST_NO_STORE) return 0;
        if (is_there && foreign < 0) return check_empty(conf, credential, init, stop, &past);
        if ((!is_there && past.verdict == PAST_STORE) || sherd_clock_now_us() >= end_us)
            return refuse(conf, foreign, &past);

        /* The hosts of a new cluster start one by one, and etcd answers only once most run. */
        if (past.verdict == PAST_UNKNOWN && !query(conf, credential, init, judge_past, &past) &&
            past.verdict == PAST_UNKNOWN) {
            if (!has_warned)
                log_warn("there is no store %s: waiting for etcd at %s, to learn whether this node "
                         "is new",
                         own, conf->etcd.urls);
            has_warned = true;
            end_us = sherd_clock_now_us() + WAIT_US;
        }
        usleep(PAUSE_US);
    }
    return -ECANCELED;
}

/* Whether the store is of this cluster */

struct census {
    uint64_t own, other; /* cluster ids */
    size_t nodes_of_other;
    bool is_own_found, is_keeper_of_other;
};

static bool count_cluster(void *context, bool is_of_keeper, struct sherd_bytes map)
{
    struct census *c = context;
    uint64_t cluster = map.size != 0 ? sherd_map_peek_cluster(map) : 0;

    if (cluster == c->own) {
        c->is_own_found = true;
    } else if (cluster != 0) {
        c->other = cluster;
        if (is_of_keeper)
            c->is_keeper_of_other = true;
        else
            c->nodes_of_other++;
    }
    return c->is_own_found;
}

int sherd_state_dir_check_cluster(const struct sherd_conf *conf,
                                  const struct sherd_credential *credential, uint64_t cluster)
{
    struct census c = {.own = cluster};

    query(conf, credential, false, count_cluster, &c);
    if (c.is_own_found || (!c.is_keeper_of_other && 2 * c.nodes_of_other <= conf->node_count))
        return 0;
    log_error("state_dir %s holds a store of another cluster, %016" PRIx64 ", while %s of cluster "
              "%016" PRIx64 ": is this the right disk, and the right configuration?",
              conf->state_dir, cluster, c.is_keeper_of_other ? "the keeper is" : "most nodes are",
              c.other);
    return -EXDEV;
}

static bool count_current(void *context, bool is_of_keeper, struct sherd_bytes map)
{
    struct census *c = context;

    if (is_of_keeper && map.size == 0) c->is_keeper_of_other = true;
    return count_cluster(c, is_of_keeper, map);
}

bool sherd_state_dir_is_cluster_current(const struct sherd_conf *conf,
                                        const struct sherd_credential *credential, uint64_t cluster)
{
    struct census c = {.own = cluster};

    query(conf, credential, !conf->is_keeper_lost, count_current, &c);
    return c.is_own_found || (!c.is_keeper_of_other && 2 * c.nodes_of_other <= conf->node_count);
}

int sherd_state_dir_set_aside(const struct sherd_conf *conf)
{
    char own[SHERD_STORE_PATH_BYTES_MAX], aside[PATH_BYTES_MAX];
    int rc;

    sherd_state_dir_store_path(conf, conf->self, own);
    snprintf(aside, sizeof(aside), "%s.damaged", own);
    for (unsigned number = 2; access(aside, F_OK) == 0; number++)
        snprintf(aside, sizeof(aside), "%s.damaged.%u", own, number);
    rc = rename(own, aside) < 0 ? -errno : sherd_directory_sync(conf->state_dir);
    log_warn("%s is damaged: set aside as %s; this node begins empty and will be rebuilt: %s", own,
             aside, rc == 0 ? "done" : strerror(-rc));
    return rc;
}
