#include "server/node/index/index.h"

#include <errno.h>

#include "client/base/log.h"

enum {
    BATCH_KEYS = 256,             /* of one transaction, which holds a page for each in memory */
    BACKLOG_BYTES_MAX = 64 << 20, /* beyond the buffer, while the file takes nothing */
    RETRY_MS = 1000,
};

int sherd_index_use_disk(struct sherd_index *index, const char *directory)
{
    index->file = sherd_key_file_new(directory);
    return index->file ? 0 : -ENOMEM;
}

void sherd_index_fini(struct sherd_index *index)
{
    sherd_key_tree_clear(&index->in_memory);
    sherd_key_tree_clear(&index->added);
    sherd_key_tree_clear(&index->removed);
    sherd_key_file_free(index->file);
    index->file = NULL;
}

enum sherd_index_state sherd_index_state_of(const struct sherd_index *index, uint16_t ns_id)
{
    for (size_t i = 0; i < index->namespace_count; i++)
        if (index->namespaces[i].id == ns_id && index->namespaces[i].state != SHERD_INDEX_OFF)
            return index->namespaces[i].state;
    return SHERD_INDEX_OFF;
}

uint64_t sherd_index_bytes(const struct sherd_index *index)
{
    return index->in_memory.bytes + index->added.bytes + index->removed.bytes +
           (index->file ? sherd_key_file_bytes(index->file) : 0);
}

bool sherd_index_covers(const struct sherd_index *index, struct sherd_bytes key)
{
    struct sherd_bytes within = sherd_key_within(key);

    if (within.size == 0) return false;
    if (*(const uint8_t *)within.data == SHERD_OWN_KEY && !sherd_key_is_reserved(key)) return false;
    return sherd_index_state_of(index, sherd_key_namespace(key)) != SHERD_INDEX_OFF;
}

static void charge(const struct sherd_index *index, uint64_t bytes_before)
{
    const struct sherd_stores *stores = index->stores;
    struct sherd_store *memory = stores->tiers.memory ? stores->tiers.memory : stores->main;

    if (index->in_memory.bytes != bytes_before)
        memory->ops->charge(memory, (int64_t)index->in_memory.bytes - (int64_t)bytes_before);
}

int sherd_index_add(struct sherd_index *index, const struct sherd_store_key *key)
{
    if (!sherd_stores_is_in_memory(index->stores, key->partition)) {
        sherd_key_tree_remove(&index->removed, key->key);
        return sherd_key_tree_add(&index->added, key->key);
    }

    uint64_t before = index->in_memory.bytes;
    int rc = sherd_key_tree_add(&index->in_memory, key->key);

    charge(index, before);
    return rc;
}

void sherd_index_remove(struct sherd_index *index, bool is_in_memory, struct sherd_bytes key)
{
    uint64_t before = index->in_memory.bytes;

    if (is_in_memory) {
        sherd_key_tree_remove(&index->in_memory, key);
        charge(index, before);
    } else if (index->removed.bytes < BACKLOG_BYTES_MAX) {
        (void)sherd_key_tree_add(&index->removed, key); /* without memory, the key stays */
    }
}

static void lose_file(struct sherd_index *index, int rc)
{
    log_warn("the ordered index on disk is given up, and will be built again: %s", strerror(-rc));
    sherd_key_file_clear(index->file);
    sherd_key_tree_clear(&index->added);
    sherd_key_tree_clear(&index->removed);
    for (size_t i = 0; i < index->namespace_count; i++)
        if (!index->namespaces[i].is_in_memory) index->namespaces[i].state = SHERD_INDEX_OFF;
    index->has_lost_file = true;
}

int sherd_index_seek(struct sherd_index *index, bool is_in_memory, struct sherd_key_position *at)
{
    struct sherd_bytes from = sherd_key_position_view(at), key;
    struct sherd_key_position filed;
    int rc = is_in_memory || !index->file ? 0 : sherd_key_file_seek(index->file, from, &filed);

    if (rc < 0) {
        lose_file(index, rc);
        return rc;
    }
    if (!sherd_key_tree_seek(is_in_memory ? &index->in_memory : &index->added, from, &key) ||
        (rc == 1 && sherd_store_compare_keys(sherd_key_position_view(&filed), key) < 0)) {
        if (rc == 0) return 0;
        key = sherd_key_position_view(&filed);
    }
    sherd_key_position_set(at, key);
    return 1;
}

static int flush_removed(struct sherd_index *index)
{
    struct sherd_key_position at;
    struct sherd_bytes key;
    int rc = 0;

    at.size = 0;
    while (sherd_key_tree_seek(&index->removed, sherd_key_position_view(&at), &key)) {
        sherd_key_tree_remove(&index->added, key);
        sherd_key_position_set(&at, key);
        sherd_key_position_pass(&at);
    }
    if (sherd_key_file_bytes(index->file) == 0) sherd_key_tree_clear(&index->removed);
    at.size = 0;
    while (rc == 0 && index->removed.count != 0)
        rc = sherd_key_file_apply(index->file, SHERD_KEY_FILE_REMOVE, &index->removed, &at,
                                  BATCH_KEYS);
    return rc;
}

void sherd_index_flush(struct sherd_index *index, uint64_t now_ms)
{
    int rc = 0;

    if (now_ms < index->retry_ms) return;
    if (index->removed.count >= BATCH_KEYS) rc = flush_removed(index);
    while (rc == 0 && index->added.bytes > index->buffer_bytes)
        rc = sherd_key_file_apply(index->file, SHERD_KEY_FILE_ADD, &index->added, &index->flush_at,
                                  BATCH_KEYS);
    if (rc == 0) return;
    /* A full disk takes few new keys, and its owner needs listings to make room. */
    index->retry_ms = now_ms + RETRY_MS;
    if (rc == -ENOTRECOVERABLE || index->added.bytes > index->buffer_bytes + BACKLOG_BYTES_MAX)
        lose_file(index, rc);
}

void sherd_index_undo(struct sherd_index *index) { sherd_key_tree_clear(&index->removed); }
