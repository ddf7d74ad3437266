#include "server/keeper/election/lookout.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/base/sparse.h"
#include "server/keeper/stored_map.h"
#include "server/lease/move.h"

enum { RETRY_MS = 3000 };

static uint64_t now_ms(void) { return sherd_clock_now_us() / 1000; }

void sherd_lookout_fini(struct sherd_lookout *l)
{
    sherd_lease_close(l->folder);
    sherd_lease_close(l->etcd);
}

static int open_lease(const struct sherd_lookout *l, enum sherd_lease_kind kind, bool may_create,
                      struct sherd_lease **out)
{
    int rc = sherd_lease_open(kind, l->conf, may_create, out);

    if (rc == 0) sherd_lease_name_users(*out, l->users_name);
    return rc;
}

int sherd_lookout_open_etcd(struct sherd_lookout *l)
{
    sherd_lease_close(l->etcd);
    if (l->lease == l->etcd) l->lease = NULL;
    l->etcd = NULL;
    return l->conf->etcd.urls[0] ? open_lease(l, SHERD_LEASE_ETCD, false, &l->etcd) : 0;
}

/* Judging */

static void find_empty(struct sherd_lookout *l, const char *place)
{
    l->prospect = SHERD_PROSPECT_EMPTY;
    l->was_empty = true;
    l->problem[0] = '\0';
    /* Whoever holds the lease without a map is about to make one. */
    if (l->origin == SHERD_KEEPER_STORED && l->view.term == 0)
        snprintf(l->problem, sizeof(l->problem),
                 "no map in %.250s; for a new cluster start one server once with --init; one that "
                 "exists needs the state that it had, or if that is gone for good, --keeper-lost",
                 place);
}

static bool is_foreign(const struct sherd_lookout *l, const struct sherd_map *map)
{
    if (l->lease != l->etcd) return false;
    if (l->cluster != 0) return map->cluster != l->cluster;
    return l->conf->self >= map->node_count ||
           strcmp(map->nodes[l->conf->self].endpoint, l->node_endpoint) != 0;
}

static void judge_map(struct sherd_lookout *l, const struct sherd_map *map)
{
    const char *place = sherd_lease_place(l->lease);

    if (is_foreign(l, map)) {
        l->prospect = SHERD_PROSPECT_FOREIGN;
        snprintf(l->problem, sizeof(l->problem),
                 "the map in %.250s is of cluster %016" PRIx64 ", %s; clusters that share an etcd "
                 "need different names (`cluster`)",
                 place, map->cluster,
                 l->cluster ? "not of this node's" : "and does not list this node");
        return;
    }
    if (l->origin == SHERD_KEEPER_INIT && !l->was_empty)
        log_warn("keeper: has a map already, so take --init away: left on, it makes a new, "
                 "empty cluster whenever the disks are not mounted");
    l->origin = SHERD_KEEPER_STORED;
    if (l->cluster == 0) l->cluster = map->cluster;
    l->problem[0] = '\0';
    l->prospect = sherd_stored_map_check_fit(l->conf, map, place, l->problem) < 0
                      ? SHERD_PROSPECT_UNUSABLE
                      : SHERD_PROSPECT_OURS;
}

void sherd_lookout_judge(struct sherd_lookout *l)
{
    struct sherd_map *map = sherd_sparse_alloc(sherd_map_size(SHERD_PARTITIONS));
    struct sherd_lease_value record = {0};
    uint8_t *bytes = NULL;
    int rc = -ENOMEM;

    if (map)
        rc = sherd_lease_read(l->lease, SHERD_RECORD_MAP, &bytes, &record.bytes.size, &record.live);
    record.bytes.data = bytes;
    if (rc == 0) rc = sherd_stored_map_decode(record, map);
    if (rc == 0) {
        judge_map(l, map);
    } else if (rc == -ENOENT) {
        find_empty(l, sherd_lease_place(l->lease));
    } else {
        l->prospect = rc == -EBADMSG || rc == -EPROTONOSUPPORT ? SHERD_PROSPECT_UNUSABLE
                                                               : SHERD_PROSPECT_UNKNOWN;
        sherd_stored_map_explain(l->lease, rc, l->problem);
    }
    l->rejudge_ms = now_ms() + RETRY_MS;
    free(bytes);
    free(map);
}

/* Looking */

/* The folder may be made later, by the server that has --init. Returns whether it is missing. */
static bool open_folder(struct sherd_lookout *l)
{
    const struct sherd_conf *conf = l->conf;
    bool may_create = l->origin != SHERD_KEEPER_STORED && !l->etcd;

    if (!conf->keeper_dir[0] ||
        (!may_create && access(conf->keeper_dir, F_OK) < 0 && errno == ENOENT)) {
        sherd_lease_close(l->folder);
        if (l->lease == l->folder) l->lease = NULL;
        l->folder = NULL;
        return true;
    }
    if (l->folder || now_ms() < l->reopen_ms) return false;
    l->folder_error = open_lease(l, SHERD_LEASE_FOLDER, may_create, &l->folder);
    if (l->folder_error < 0) l->reopen_ms = now_ms() + RETRY_MS;
    return false;
}

/* Sets `lease` and `view`. Returns the error of the look. */
static int choose_backend(struct sherd_lookout *l)
{
    l->lease = l->folder;
    if (l->folder) {
        int rc = sherd_lease_look(l->folder, &l->view);

        if (rc < 0 || !l->etcd || (l->view.has_map && !l->view.has_moved)) return rc;
        if (l->view.has_map)
            rc = sherd_lease_move_finish(l->folder, l->etcd, (uint16_t)l->conf->self);
        if (rc < 0) return rc;
    }
    l->lease = l->etcd;
    return sherd_lease_look(l->etcd, &l->view);
}

static void find_nothing(struct sherd_lookout *l, const char *what, const char *why)
{
    l->view = (struct sherd_lease_view){0};
    l->prospect = SHERD_PROSPECT_UNKNOWN;
    snprintf(l->problem, sizeof(l->problem), "%s%.400s", what, why);
}

/* A map may be large, so one that is ours is read again only after the back end was out of sight.
 */
static bool is_judged(const struct sherd_lookout *l)
{
    if (l->prospect == SHERD_PROSPECT_UNKNOWN || l->prospect == SHERD_PROSPECT_EMPTY) return false;
    return l->prospect == SHERD_PROSPECT_OURS || now_ms() < l->rejudge_ms;
}

void sherd_lookout_look(struct sherd_lookout *l)
{
    bool is_folder_missing = open_folder(l);
    const struct sherd_lease *before = l->lease;

    if (!is_folder_missing && !l->folder) {
        find_nothing(l, "keeper_dir cannot be opened: ", l->conf->keeper_dir);
    } else if (!l->folder && !l->etcd) {
        find_nothing(l, l->conf->etcd.urls[0] ? "the settings of etcd cannot be used" : "", "");
        if (l->conf->keeper_dir[0] && !l->problem[0]) find_empty(l, l->conf->keeper_dir);
    } else if (choose_backend(l) < 0) {
        find_nothing(l, "the lease cannot be read: ", sherd_lease_error(l->lease));
    } else if (l->view.has_moved) {
        find_nothing(l, "`etcd` is not set, but the keeper's state has moved there from ",
                     l->conf->keeper_dir);
        l->view.has_moved = true;
    } else if (!l->view.has_map) {
        find_empty(l, sherd_lease_place(l->lease));
    } else if (l->lease != before || !is_judged(l)) {
        sherd_lookout_judge(l);
    }
}

bool sherd_lookout_may_campaign(const struct sherd_lookout *l)
{
    return l->lease && (l->prospect == SHERD_PROSPECT_OURS ||
                        (l->prospect == SHERD_PROSPECT_EMPTY && l->origin != SHERD_KEEPER_STORED));
}
