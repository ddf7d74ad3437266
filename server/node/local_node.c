#include "server/node/local_node.h"

#include <errno.h>
#include <string.h>

#include "client/base/log.h"
#include "coord/membership/map_codec.h"
#include "server/node/image/image.h"
#include "server/node/rollback.h"
#include "server/node/state_dir.h"

void sherd_local_node_init(struct sherd_local_node *node, const struct sherd_conf *conf,
                           uint64_t incarnation, struct sherd_signals *signals)
{
    node->clock.signals = signals;
    node->partitions = (struct sherd_partitions){.node = (uint16_t)conf->self,
                                                 .incarnation = incarnation,
                                                 .count = (uint16_t)conf->partitions,
                                                 .states = node->states};
    node->queues = (struct sherd_work_queues){
        .clock = &node->clock,
        .partitions = &node->partitions,
        .stores = &node->stores,
        .signals = signals,
    };
    node->metadata = (struct sherd_metadata){
        .clock = &node->clock,
        .partitions = &node->partitions,
        .stores = &node->stores,
        .queues = &node->queues,
        .signals = signals,
    };
    node->parity = (struct sherd_parity){
        .clock = &node->clock,
        .partitions = &node->partitions,
        .stores = &node->stores,
        .queues = &node->queues,
    };
    node->records = (struct sherd_records){
        .clock = &node->clock,
        .partitions = &node->partitions,
        .stores = &node->stores,
        .parity = &node->parity,
        .metadata = &node->metadata,
        .queues = &node->queues,
        .counters = &node->counters,
        .index.stores = &node->stores,
    };
    node->indexer.records = &node->records;
}

void sherd_local_node_fini(struct sherd_local_node *node)
{
    sherd_index_fini(&node->records.index);
    sherd_work_queues_fini(&node->queues);
    sherd_stores_close(&node->stores);
    sherd_metadata_fini(&node->metadata);
}

/* One that had a `sync` of now and then, and was not closed: what it lacks nobody knows, and nobody
 * needs it. */
static int remove_unclean(const char *directory)
{
    log_warn("%s was not closed in order, and not all of it was sure to be on the disk: this node "
             "begins empty and will be rebuilt",
             directory);
    return sherd_store_disk_remove(directory);
}

struct opening {
    const struct sherd_conf *conf;
    const struct sherd_credential *credential;
};

/* Refuses the store of another node or cluster. What is damaged is left to the metadata. */
static int admit(void *context, const struct sherd_bytes notes[SHERD_NOTES])
{
    const struct opening *o = context;
    struct sherd_node_state state;

    if (notes[SHERD_NOTE_NODE].size != 0 &&
        sherd_node_state_decode(notes[SHERD_NOTE_NODE], &state) == 0 &&
        state.node != o->conf->self) {
        log_error("the store is that of node %u, not of node %d: is this the right disk?",
                  state.node, o->conf->self);
        return -EPROTO;
    }

    const struct sherd_bytes map = notes[SHERD_NOTE_MAP];

    if (map.size != 0 && sherd_map_is_of_newer_format(map)) return -EPROTONOSUPPORT;

    uint64_t cluster = map.size != 0 ? sherd_map_peek_cluster(map) : 0;

    return cluster == 0 ? 0 : sherd_state_dir_check_cluster(o->conf, o->credential, cluster);
}

/* Opens the store on disk and takes back what it knows. -EUCLEAN: that is damaged. */
static int open_and_restore(struct sherd_local_node *node,
                            const struct sherd_store_disk_config *config)
{
    int rc = sherd_store_disk_open(config, &node->stores.main);

    if (rc == 0) rc = sherd_metadata_load(&node->metadata);
    if (rc != -EBADMSG || !node->stores.main) return rc;
    node->stores.main->ops->close(node->stores.main);
    node->stores.main = NULL;
    return -EUCLEAN;
}

/* 0; 1: the store is a new one; or negative errno, logged. */
static int open_disk(struct sherd_local_node *node, struct opening opening, uint64_t budget_bytes)
{
    const struct sherd_conf *conf = opening.conf;
    const struct sherd_partitions fresh = node->partitions;
    char directory[SHERD_STORE_PATH_BYTES_MAX];
    const struct sherd_store_disk_config config = {.directory = directory,
                                                   .sync_ms = conf->sync_ms,
                                                   .max_bytes = conf->max_disk_bytes,
                                                   .memory_bytes = budget_bytes,
                                                   .admit = admit,
                                                   .context = &opening};

    sherd_state_dir_store_path(conf, conf->self, directory);

    int rc = open_and_restore(node, &config);

    if (rc == -EUCLEAN || rc == -EOWNERDEAD) {
        sherd_metadata_discard(&node->metadata, &fresh);
        rc = rc == -EUCLEAN ? sherd_state_dir_set_aside(conf) : remove_unclean(directory);
        if (rc == 0) rc = open_and_restore(node, &config);
    }
    if (rc == -EBUSY)
        log_error("%s: another process has it open", directory);
    else if (rc == -EPROTONOSUPPORT)
        log_error("%s is left untouched: it has a file format that this version of sherd-server "
                  "does not read. Start the version that wrote it",
                  directory);
    else if (rc == -EIDRM)
        log_error("%s: its file `identity` is missing, or cut short: put it back; or, only if the "
                  "other nodes have their stores, move the folder away to have this node rebuilt",
                  directory);
    else if (rc == -ENOSPC)
        log_error("%s: no space left, and the store is unchanged. To upgrade a store takes as much "
                  "free space as its file `data`",
                  directory);
    else if (rc == -EPROTO || rc == -EXDEV)
        log_error("%s is left untouched", directory);
    else if (rc < 0)
        log_error("%s: %s", directory, strerror(-rc));
    return rc;
}

static int open_memory(struct sherd_local_node *node, const struct sherd_conf *conf,
                       const struct sherd_credential *credential, uint64_t budget_bytes)
{
    if (!sherd_image_load(&node->metadata, conf, credential, budget_bytes)) return 0;
    sherd_metadata_begin(&node->metadata, true);
    sherd_metadata_publish(&node->metadata);
    return sherd_metadata_sync(&node->metadata); /* which tells the generation */
}

static bool open_hot(struct sherd_local_node *node)
{
    struct sherd_hot *hot = node->stores.tiers.hot = sherd_hot_new(node->stores.main);

    if (hot)
        sherd_hot_follow(hot, &node->partitions.namespaces);
    else
        log_error("no memory left");
    return hot != NULL;
}

static int open_stores(struct sherd_local_node *node, const struct sherd_conf *conf,
                       const struct sherd_credential *credential, uint64_t budget_bytes)
{
    bool in_memory = strcmp(conf->store, "lmdb") != 0;
    int rc;

    sherd_work_queues_bound(&node->queues, budget_bytes);
    rc = sherd_store_memory_open(budget_bytes,
                                 in_memory ? &node->stores.main : &node->stores.tiers.memory);
    if (rc < 0) log_error("store: %s", strerror(-rc));
    if (rc < 0) return rc;
    if (in_memory) return open_memory(node, conf, credential, budget_bytes);
    sherd_metadata_expect_disk(&node->metadata, conf->accepts_old_store);
    rc = open_disk(node, (struct opening){conf, credential}, budget_bytes);
    if (rc < 0) return rc;
    if (!open_hot(node)) return -ENOMEM;
    if (sherd_rollback_check(&node->metadata, conf->state_dir) < 0) return -EPERM;

    bool has_image = sherd_image_load(&node->metadata, conf, credential, budget_bytes);
    int failure = atomic_load(&node->metadata.signals->failure);

    if (failure < 0) return failure;
    sherd_metadata_begin(&node->metadata, rc == 0);
    if (has_image) node->metadata.unsaved = true; /* without the image's id */
    for (uint16_t i = 0; i < node->partitions.count; i++)
        if (node->stores.main->forgotten[i / 8] >> i % 8 & 1)
            sherd_records_forget(&node->records, i);
    /* Nobody may hear of it before it is sure to be remembered. */
    rc = sherd_metadata_sync(&node->metadata);
    if (rc == 0) sherd_metadata_publish(&node->metadata); /* also what was so before this process */
    if (rc < 0) log_error("%s: cannot write: %s", conf->state_dir, strerror(-rc));
    return rc;
}

int sherd_local_node_open(struct sherd_local_node *node, const struct sherd_conf *conf,
                          const struct sherd_credential *credential, uint64_t budget_bytes)
{
    int rc = open_stores(node, conf, credential, budget_bytes);

    if (rc == 0) sherd_indexer_open(&node->indexer);
    return rc;
}
