#include "server/node/index/index.h"

void sherd_index_fini(struct sherd_index *index) { sherd_key_tree_clear(&index->in_memory); }

enum sherd_index_state sherd_index_state_of(const struct sherd_index *index, uint16_t ns_id)
{
    for (size_t i = 0; i < index->namespace_count; i++)
        if (index->namespaces[i].id == ns_id && index->namespaces[i].state != SHERD_INDEX_OFF)
            return index->namespaces[i].state;
    return SHERD_INDEX_OFF;
}

uint64_t sherd_index_bytes(const struct sherd_index *index) { return index->in_memory.bytes; }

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
    struct sherd_store *store = sherd_stores_of(index->stores, key->partition);

    if (store->ops->order) return store->ops->order(store, key->key, true);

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
    } else {
        index->stores->main->ops->order(index->stores->main, key, false); /* or else it stays */
    }
}

int sherd_index_seek(struct sherd_index *index, bool is_in_memory, struct sherd_key_position *at)
{
    struct sherd_store *disk = index->stores->main;
    struct sherd_bytes from = sherd_key_position_view(at), key;
    int rc = 0;

    if (is_in_memory)
        rc = sherd_key_tree_seek(&index->in_memory, from, &key);
    else if (disk->ops->seek_ordered)
        rc = disk->ops->seek_ordered(disk, from, &key);
    if (rc == 1) sherd_key_position_set(at, key);
    return rc;
}
