#include "server/store_lmdb_prefetch.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "server/store_lmdb_pages.h"
#include "server/store_lmdb_parts.h"

enum {
    STEP_BYTES = 128 << 10, /* of one advice: Linux may ignore what is beyond */
    SAMPLE_KEYS = 64,
    SHARDS_MAX = 32,           /* that are asked for together */
    SHARD_BYTES_MAX = 1 << 20, /* ... the next is not, after so many */
};

/* Shards that lie outside of their records. */
struct shards {
    struct shard {
        uint8_t key[SHERD_STORED_NUMBERED_KEY_BYTES];
        size_t size;
    } list[SHARDS_MAX];
    size_t count, bytes;
};

void sherd_lmdb_prefetch_value(MDB_val value)
{
    size_t before = (uintptr_t)value.mv_data % (size_t)sysconf(_SC_PAGESIZE);
    size_t size = before + value.mv_size;
    uint8_t *first = (uint8_t *)value.mv_data - before;

    for (size_t at = 0; at < size; at += STEP_BYTES)
        madvise(first + at, MIN(size - at, STEP_BYTES), MADV_WILLNEED);
}

/* Counts keys that are about to be read. Cold is a block of 512 bytes from the disk for each: a
 * page for one key in eight. */
static bool is_cold(struct sherd_lmdb_prefetch *p, size_t keys)
{
    struct rusage usage;

    if (p->keys >= SAMPLE_KEYS && getrusage(RUSAGE_THREAD, &usage) == 0) {
        p->is_cold = (uint64_t)usage.ru_inblock - p->blocks >= p->keys;
        p->blocks = (uint64_t)usage.ru_inblock;
        p->keys = 0;
    }
    p->keys += keys;
    return p->is_cold;
}

/* LMDB cannot name a leaf without waiting for it, so the branches are read from the file. Those are
 * of the last commit, as is the tree that LMDB's main database describes. */
static void prefetch_leaf(struct sherd_lmdb *m, const char *database, struct sherd_bytes key)
{
    MDB_val name = sherd_lmdb_val(database, strlen(database)), value;
    struct sherd_lmdb_tree tree;
    MDB_stat stat;
    uint64_t leaf = 0;
    int fd = -1;

    if (mdb_env_get_fd(m->env, &fd) != 0 || mdb_env_stat(m->env, &stat) != 0) return;
    if (mdb_get(m->txn, m->main, &name, &value) != 0) return;
    if (sherd_lmdb_pages_tree(sherd_lmdb_bytes(value), &tree) < 0) return;
    if (sherd_lmdb_pages_find_leaf(fd, stat.ms_psize, &tree, key, &leaf) < 0) return;
    posix_fadvise(fd, (off_t)(leaf * stat.ms_psize), stat.ms_psize, POSIX_FADV_WILLNEED);
}

/* What is in the journal was written a moment ago. */
static void prefetch_record(struct sherd_lmdb *m, const struct sherd_store_key *key)
{
    uint8_t db_key[SHERD_STORED_DB_KEY_BYTES];

    if (sherd_lmdb_index_find(&m->pending.index[key->partition], key->hash) != 0) return;
    sherd_stored_db_key(sherd_lmdb_name(m, key->partition, key->hash), db_key);
    prefetch_leaf(m, SHERD_LMDB_DB_RECORDS, (struct sherd_bytes){db_key, sizeof(db_key)});
}

static bool is_full(const struct shards *shards)
{
    return shards->count == SHARDS_MAX || shards->bytes >= SHARD_BYTES_MAX;
}

/* Those that the records of one hash name. */
static void add_shards(struct shards *shards, struct sherd_stored_name name,
                       struct sherd_bytes records)
{
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    struct sherd_stored_record stored;

    while (sherd_stored_next(&in, &stored) == 1) {
        for (uint8_t i = 0; i < stored.record.count && !is_full(shards); i++) {
            struct shard *shard = &shards->list[shards->count];
            if (stored.shard_ids[i] == 0) continue;
            sherd_stored_numbered_key(stored.shard_ids[i], name, shard->key);
            shard->size = stored.record.entries[i].shard.size;
            shards->bytes += shard->size;
            shards->count++;
        }
    }
}

/* A small shard is in its leaf; of a large one the leaf says where it is. */
static void prefetch_shards(struct sherd_lmdb *m, const struct shards *shards)
{
    const struct shard *end = shards->list + shards->count;

    for (const struct shard *s = shards->list; s < end; s++)
        prefetch_leaf(m, SHERD_LMDB_DB_SHARDS, (struct sherd_bytes){s->key, sizeof(s->key)});
    for (const struct shard *s = shards->list; s < end; s++) {
        MDB_val key = sherd_lmdb_val(s->key, sizeof(s->key)), value;
        if (s->size <= SHERD_LMDB_LEAF_SHARD_BYTES_MAX) continue;
        if (mdb_get(m->txn, m->shards, &key, &value) == 0 && value.mv_size == s->size)
            sherd_lmdb_prefetch_value(value);
    }
}

void sherd_lmdb_prefetch_keys(struct sherd_lmdb *m, const struct sherd_store_key *keys,
                              const bool *with_shards, size_t count)
{
    struct shards shards = {0};

    /* One key is waited for no less if it is asked for in advance. */
    if (!is_cold(&m->prefetch, count) || count < 2 || sherd_lmdb_begin(m) < 0) return;
    for (size_t i = 0; i < count; i++)
        prefetch_record(m, &keys[i]);
    for (size_t i = 0; i < count && !is_full(&shards); i++) {
        struct sherd_stored_name name = sherd_lmdb_name(m, keys[i].partition, keys[i].hash);
        struct sherd_bytes records;
        if (with_shards[i] && sherd_lmdb_journal_get(m, name.partition, name.hash, &records) == 0)
            add_shards(&shards, name, records);
    }
    prefetch_shards(m, &shards);
}

void sherd_lmdb_prefetch_from(struct sherd_lmdb *m, uint16_t partition, uint64_t hash)
{
    struct sherd_lmdb_prefetch *p = &m->prefetch;
    struct shards shards = {0};

    if (!is_cold(p, 1) || (partition == p->partition && p->first <= hash && hash <= p->last))
        return;
    p->partition = partition;
    p->first = hash;
    for (unsigned i = 0; i < SHARDS_MAX && !is_full(&shards); i++, hash++) {
        struct sherd_bytes records;
        p->last = UINT64_MAX;
        if (sherd_lmdb_journal_seek(m, partition, &hash, &records) != 0) break;
        add_shards(&shards, sherd_lmdb_name(m, partition, hash), records);
        p->last = hash;
        if (hash == UINT64_MAX) break;
    }
    /* LMDB would look into the leaf where its cursor is now, and believe the keys there. */
    sherd_lmdb_journal_end_seeking(&m->pending);
    prefetch_shards(m, &shards);
}
