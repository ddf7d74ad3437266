#include "server/lease/move.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/membership/map_codec.h"
#include "server/lease/backend.h"

struct move {
    struct sherd_lease *from, *to;
};

struct map_name {
    uint64_t cluster, version;
};

/* For the result of a call on `to`. */
static int relay(struct move move, int rc)
{
    if (rc < 0) memcpy(move.from->error, move.to->error, sizeof(move.from->error));
    return rc;
}

static int refuse(struct move move, const char *what)
{
    snprintf(move.from->error, sizeof(move.from->error), "%.*s already holds %s",
             SHERD_CONF_PATH_BYTES_MAX, move.to->place, what);
    return -EEXIST;
}

static int read_map_name(struct sherd_lease *lease, struct map_name *out)
{
    uint8_t *bytes = NULL;
    size_t size = 0;

    int rc = sherd_lease_read(lease, SHERD_RECORD_MAP, &bytes, &size, NULL);
    if (rc < 0) return rc;
    out->cluster = sherd_map_peek_cluster((struct sherd_bytes){bytes, size});
    out->version = sherd_map_peek_version((struct sherd_bytes){bytes, size});
    free(bytes);
    return 0;
}

int sherd_lease_move_begin(struct sherd_lease *from, struct sherd_lease *to, uint16_t node)
{
    struct move move = {from, to};
    struct sherd_lease_view view;
    struct map_name name;
    uint64_t term = 0;

    /* A folder that is marked and cannot be read would leave the cluster without a keeper. */
    int rc = read_map_name(from, &name);
    if (rc == 0) rc = relay(move, sherd_lease_look(to, &view));
    if (rc == 0 && view.has_map) rc = refuse(move, "the map of a cluster with this name");
    if (rc == 0) rc = relay(move, sherd_lease_acquire(to, node, &term));
    if (rc < 0) return rc;
    sherd_lease_release(to);
    return sherd_folder_lease_mark_moved(from);
}

static int copy_record(struct move move, enum sherd_lease_record record)
{
    uint8_t *bytes = NULL;
    size_t size = 0;
    uint64_t live = 0;

    int rc = sherd_lease_read(move.from, record, &bytes, &size, &live);
    if (rc < 0) return rc == -ENOENT && record != SHERD_RECORD_MAP ? 0 : rc;
    rc = sherd_lease_swap(move.to, record,
                          (struct sherd_lease_value){
                              {bytes, size},
                              live
    });
    free(bytes);
    return relay(move, rc);
}

/* An attempt that crashed may have left the record in `to`, and only what was read is replaced. */
static int copy_over_record(struct move move, enum sherd_lease_record record)
{
    uint8_t *bytes = NULL;
    size_t size = 0;

    int rc = sherd_lease_read(move.to, record, &bytes, &size, NULL);
    if (rc == 0) free(bytes);
    return rc == 0 || rc == -ENOENT ? copy_record(move, record) : relay(move, rc);
}

/* Returns 0 if `to` has this map or a successor of it, and -ENOENT if it has none. */
static int find_map(struct move move, struct map_name ours)
{
    struct map_name theirs;

    int rc = read_map_name(move.to, &theirs);
    if (rc < 0) return relay(move, rc);
    if (theirs.cluster != ours.cluster) return refuse(move, "the map of another cluster");
    return theirs.version < ours.version ? refuse(move, "an older map of this cluster") : 0;
}

static int copy_state(struct move move, struct map_name ours, uint16_t node)
{
    uint64_t term = 0;

    int rc = relay(move, sherd_lease_acquire(move.to, node, &term));
    if (rc < 0) return rc;
    rc = find_map(move, ours); /* another server may have finished before this one had the lease */
    if (rc == -ENOENT) {
        rc = copy_over_record(move, SHERD_RECORD_USERS);
        if (rc == 0) rc = copy_over_record(move, SHERD_RECORD_SERIALS);
        if (rc == 0) rc = copy_record(move, SHERD_RECORD_MAP);
    }
    sherd_lease_release(move.to);
    return rc;
}

int sherd_lease_move_finish(struct sherd_lease *from, struct sherd_lease *to, uint16_t node)
{
    struct move move = {from, to};
    struct sherd_lease_view view;
    struct map_name ours;

    int rc = sherd_lease_look(from, &view);
    if (rc < 0) return rc;
    if (!view.has_moved) {
        snprintf(from->error, sizeof(from->error), "no migration has begun");
        return -EINVAL;
    }
    sherd_lease_release(from);
    rc = read_map_name(from, &ours);
    if (rc < 0) return rc == -ENOENT ? 0 : rc; /* it is set aside already */
    rc = find_map(move, ours);
    if (rc == -ENOENT) rc = copy_state(move, ours, node);
    return rc == 0 ? sherd_folder_lease_set_aside(from) : rc;
}
