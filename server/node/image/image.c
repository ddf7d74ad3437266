#include "server/node/image/image.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "server/common/directory.h"
#include "server/common/map_new.h"
#include "server/node/image/format.h"
#include "server/node/node_state.h"
#include "server/node/state_dir.h"

enum {
    SPARE_BYTES = 16 << 20, /* of the disk stay free, for whatever else writes to it */
    DELETES_SHARE = 8,      /* deletes may take a store beyond its capacity by this part */
};

struct paths {
    char whole[SHERD_STORE_PATH_BYTES_MAX], partial[SHERD_STORE_PATH_BYTES_MAX];
};

static void find_paths(const struct sherd_conf *conf, struct paths *out)
{
    snprintf(out->whole, sizeof(out->whole), "%s/image-%d", conf->state_dir, conf->self);
    snprintf(out->partial, sizeof(out->partial), "%s/image-%d.new", conf->state_dir, conf->self);
}

static bool has_disk(const struct sherd_metadata *m) { return m->stores->tiers.memory != NULL; }

static struct sherd_store *memory_of(const struct sherd_metadata *m)
{
    return has_disk(m) ? m->stores->tiers.memory : m->stores->main;
}

static struct sherd_store_stats stats_of(const struct sherd_metadata *m)
{
    struct sherd_store_stats stats;

    memory_of(m)->ops->stats(memory_of(m), &stats);
    return stats;
}

static void log_done(const struct sherd_metadata *m, const char *what, const char *path,
                     uint64_t began_us)
{
    struct sherd_store_stats stats = stats_of(m);

    log_info("%s %s: %" PRIu64 " keys, %" PRIu64 " MiB of memory, in %" PRIu64 " ms", what, path,
             stats.keys, stats.bytes >> 20, (sherd_clock_now_us() - began_us) / 1000);
}

/* Saving */

bool sherd_image_is_wanted(const struct sherd_metadata *m, const struct sherd_conf *conf)
{
    return conf->saves_memory && m->map && sherd_stores_memory(m->stores) &&
           !m->stores->main->is_deleted;
}

/* A file is about as large as its records are in memory. */
static int check_space(const char *directory, uint64_t bytes)
{
    struct statvfs disk;

    if (statvfs(directory, &disk) < 0) return -errno;
    return (uint64_t)disk.f_bavail * disk.f_frsize >= bytes + SPARE_BYTES ? 0 : -ENOSPC;
}

static int write_file(const char *path, const struct sherd_image_header *header,
                      struct sherd_store *store)
{
    struct sherd_stream stream;
    int rc, fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd < 0) return -errno;
    sherd_stream_init(&stream, fd);
    sherd_image_write_header(&stream, header);
    sherd_image_write_records(&stream, store);
    rc = sherd_stream_end_writing(&stream);
    sherd_stream_fini(&stream);
    return close(fd) < 0 && rc == 0 ? -errno : rc;
}

/* Has the store on disk remember which image goes with it, and closes it. */
static int bind_to_disk(struct sherd_metadata *m, uint64_t *id)
{
    arc4random_buf(id, sizeof(*id));
    *id |= 1;

    int rc = sherd_metadata_await_image(m, *id);
    m->stores->main->ops->close(m->stores->main);
    m->stores->main = NULL;
    return rc;
}

void sherd_image_save(struct sherd_metadata *m, const struct sherd_conf *conf)
{
    uint64_t began_us = sherd_clock_now_us();
    uint8_t state[SHERD_NODE_STATE_BYTES_MAX];
    struct sherd_image_header header = {
        .bytes = stats_of(m).bytes,
        .state = {state, sherd_metadata_encode(m, state)},
        .map = {m->map, m->map_size},
    };
    struct paths paths;
    int rc = check_space(conf->state_dir, header.bytes);

    find_paths(conf, &paths);
    if (rc == 0 && has_disk(m)) rc = bind_to_disk(m, &header.id);
    if (rc == 0) rc = write_file(paths.partial, &header, memory_of(m));
    if (rc == 0 && rename(paths.partial, paths.whole) < 0) rc = -errno;
    if (rc == 0) rc = sherd_directory_sync(conf->state_dir);
    if (rc == 0) {
        log_done(m, "saved", paths.whole, began_us);
        return;
    }
    unlink(paths.partial);
    log_warn("%s cannot be saved: %s; what this node has in memory will be rebuilt", paths.whole,
             strerror(-rc));
}

/* Loading. Where a function returns text, that says why the image is of no use; NULL: it is. */

struct load {
    struct sherd_metadata *m;
    const struct sherd_conf *conf;
    const struct sherd_credential *credential;
    uint64_t budget_bytes;
    struct sherd_stream stream;
    struct sherd_image_header header;
};

static const char *fault_of(int rc)
{
    if (rc == -EBADMSG) return "it is damaged or incomplete";
    if (rc == -EPROTONOSUPPORT) return "it has a format that this version does not read";
    return rc < 0 ? strerror(-rc) : NULL;
}

static bool fits(const struct load *l, const struct sherd_map *map)
{
    const struct sherd_settings *own =
        l->conf->self < map->node_count ? &map->nodes[l->conf->self].settings : NULL;
    uint64_t set = sherd_settings_choose(SHERD_SETTING_MAX_MEMORY, own, &map->settings, NULL).value;
    uint64_t budget = set != 0 ? set : l->budget_bytes;
    uint64_t capacity = sherd_stores_capacity(budget);

    return l->header.bytes <= capacity + MIN(capacity / DELETES_SHARE, budget - capacity);
}

static const char *judge_owner(const struct load *l, uint64_t cluster)
{
    struct sherd_node_state state;
    int rc = sherd_node_state_decode(l->header.state, &state);

    if (rc < 0) return fault_of(rc);
    if (state.node != l->conf->self) return "it is of another node";
    if (has_disk(l->m) != (l->header.id != 0)) return "it is of another kind of store";
    if (has_disk(l->m))
        return l->header.id == l->m->awaited_image ? NULL
                                                   : "it is an old copy, or of another store";
    return sherd_state_dir_is_cluster_current(l->conf, l->credential, cluster)
               ? NULL
               : "it is of another cluster";
}

static const char *read_header(struct load *l)
{
    struct sherd_map *map = NULL;

    sherd_image_read_header(&l->stream, &l->header);

    const char *fault = fault_of(l->stream.error);
    if (!fault) fault = fault_of(sherd_map_new(l->header.map, &map));
    if (!fault) fault = judge_owner(l, map->cluster);
    if (!fault && !fits(l, map)) fault = "it is larger than max_memory allows";
    if (!fault) memory_of(l->m)->hash_seed = map->cluster;
    free(map);
    return fault;
}

static const char *read_image(struct load *l)
{
    struct sherd_store *store = memory_of(l->m);
    const char *fault = read_header(l);

    if (fault) return fault;
    sherd_image_read_records(&l->stream, store);

    int rc = sherd_stream_end_reading(&l->stream);
    if (rc == 0)
        rc = has_disk(l->m) ? sherd_metadata_resume_tier(l->m)
                            : sherd_metadata_resume(l->m, l->header.state, l->header.map);
    for (unsigned p = 0; rc < 0 && p < SHERD_PARTITIONS; p++)
        store->ops->drop_partition(store, (uint16_t)p);
    return fault_of(rc);
}

/* Removes the open file for good, so that a server that dies from here on finds none. */
static const char *consume(const struct load *l, const char *path)
{
    const struct sherd_store *main = l->m->stores->main;
    int rc = unlink(path) < 0 ? -errno : sherd_directory_sync(l->conf->state_dir);

    if (rc < 0) return "it cannot be removed, and so might be loaded twice";
    if (!l->conf->saves_memory) return "save_memory is off";
    if (l->conf->accepts_old_store) return "--accept-old-store is given";
    if (l->m->signals->takes_new_incarnation) return "this node was replaced";
    return fault_of(main->ops->fault(main));
}

bool sherd_image_load(struct sherd_metadata *m, const struct sherd_conf *conf,
                      const struct sherd_credential *credential, uint64_t budget_bytes)
{
    struct load l = {.m = m, .conf = conf, .credential = credential, .budget_bytes = budget_bytes};
    uint64_t began_us = sherd_clock_now_us();
    struct paths paths;

    if (!conf->has_state_dir) return false;
    find_paths(conf, &paths);
    if (unlink(paths.partial) == 0)
        log_warn("%s is removed: the server was killed while it saved its memory", paths.partial);

    int fd = open(paths.whole, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT) return false;

    const char *fault = fd < 0 ? strerror(errno) : consume(&l, paths.whole);
    sherd_stream_init(&l.stream, fd);
    if (!fault) fault = read_image(&l);
    free(l.header.memory);
    sherd_stream_fini(&l.stream);
    if (fd >= 0) close(fd);
    if (atomic_load(&m->signals->failure) < 0) return false;
    if (fault)
        log_warn("%s is not loaded: %s; this node begins with an empty memory", paths.whole, fault);
    else
        log_done(m, "loaded", paths.whole, began_us);
    return !fault;
}
