#include "server/store/lmdb/prefetch.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "server/store/lmdb/format/pages.h"
#include "server/store/lmdb/shift.h"

enum {
    SAMPLE_KEYS = 64,          /* between two looks at how much the disk has read */
    BATCH_SHARDS_MAX = 32,     /* that are asked for together */
    BATCH_BYTES_MAX = 1 << 20, /* no shard is added beyond this */
    AHEAD_HASHES_MAX = 32,
};

/* Shards that lie outside of their records. */
struct shards {
    struct sherd_lmdb_shard list[BATCH_SHARDS_MAX];
    size_t count, bytes;
};

/* Of keys that are about to be read. Cold is at least a block of 512 bytes from the disk for each:
 * a page for one key in eight. */
static void count_keys(struct sherd_lmdb_prefetch *p, size_t keys)
{
    if (p->keys >= SAMPLE_KEYS) {
        uint64_t blocks = sherd_lmdb_blocks_read();

        p->is_cold = blocks - p->blocks >= p->keys;
        p->blocks = blocks;
        p->keys = 0;
    }
    p->keys += keys;
}

/* What is missing, or a damaged record, is for the reader to find. */
static int unless_harmless(int rc) { return rc == MDB_NOTFOUND || rc == -EUCLEAN ? 0 : rc; }

/* LMDB cannot name a leaf without waiting for it, so the branches are read from the file. Those are
 * of the last commit, as is the tree that LMDB's main database describes. */
static int prefetch_leaf(struct sherd_lmdb_prefetch *p, struct sherd_bytes key)
{
    MDB_val name = sherd_lmdb_val(SHERD_LMDB_DB_RECORDS, strlen(SHERD_LMDB_DB_RECORDS)), value;
    struct sherd_lmdb_tree tree;
    MDB_stat stat;
    uint64_t leaf = 0;
    int fd = -1, rc = mdb_env_get_fd(p->env->mdb, &fd);

    if (rc == 0) rc = mdb_env_stat(p->env->mdb, &stat);
    if (rc == 0) rc = mdb_get(p->env->txn, p->env->main, &name, &value);
    if (rc == 0 && sherd_lmdb_pages_tree(sherd_lmdb_bytes(value), &tree) == 0 &&
        sherd_lmdb_pages_find_leaf(fd, stat.ms_psize, &tree, key, &leaf) == 0)
        posix_fadvise(fd, (off_t)(leaf * stat.ms_psize), stat.ms_psize, POSIX_FADV_WILLNEED);
    return unless_harmless(rc);
}

/* What is in the journal was written a moment ago. */
static int prefetch_record(struct sherd_lmdb_prefetch *p, const struct sherd_store_key *key)
{
    uint8_t db_key[SHERD_STORED_DB_KEY_BYTES];

    if (sherd_lmdb_index_find(&p->journal->index[key->partition], key->hash) != 0) return 0;
    sherd_stored_db_key(sherd_lmdb_name(p->journal->totals, key->partition, key->hash), db_key);
    return prefetch_leaf(p, (struct sherd_bytes){db_key, sizeof(db_key)});
}

static bool is_full(const struct shards *shards)
{
    return shards->count == BATCH_SHARDS_MAX || shards->bytes >= BATCH_BYTES_MAX;
}

/* Those that the records of one hash name. */
static void add_shards(struct shards *shards, struct sherd_stored_name name,
                       struct sherd_bytes records)
{
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    struct sherd_stored_record stored;

    while (sherd_stored_next(&in, &stored) == 1) {
        for (uint8_t i = 0; i < stored.record.count && !is_full(shards); i++) {
            struct sherd_lmdb_shard shard = sherd_lmdb_shard_of(name, &stored, i);
            if (shard.address == 0) continue;
            shards->list[shards->count++] = shard;
            shards->bytes += shard.size;
        }
    }
}

static void prefetch_shards(struct sherd_lmdb_prefetch *p, const struct shards *shards)
{
    for (size_t i = 0; i < shards->count; i++)
        sherd_lmdb_shard_prefetch(p->shards, &shards->list[i]);
}

int sherd_lmdb_prefetch_keys(struct sherd_lmdb_prefetch *p, const struct sherd_store_key *keys,
                             const bool *with_shards, size_t count)
{
    struct shards shards = {0};
    int rc = 0;

    count_keys(p, count);
    /* One key is waited for no less if it is asked for in advance. */
    if (!p->is_cold || count < 2) return 0;
    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = prefetch_record(p, &keys[i]);
    for (size_t i = 0; rc == 0 && i < count && !is_full(&shards); i++) {
        struct sherd_stored_name name =
            sherd_lmdb_name(p->journal->totals, keys[i].partition, keys[i].hash);
        struct sherd_bytes records;
        if (!with_shards[i]) continue;
        rc = sherd_lmdb_journal_get(p->journal, name.partition, name.hash, &records);
        if (rc == 0) add_shards(&shards, name, records);
        rc = unless_harmless(rc);
    }
    if (rc == 0) prefetch_shards(p, &shards);
    return rc;
}

/* The shards of the first records from *hash on; then it is the last hash that was looked at. */
static int find_ahead(struct sherd_lmdb_prefetch *p, uint16_t partition, uint64_t *hash,
                      struct shards *out)
{
    for (unsigned count = 1;; count++, ++*hash) {
        struct sherd_bytes records;
        int rc = sherd_lmdb_journal_seek(p->journal, partition, hash, &records);
        if (rc == MDB_NOTFOUND) *hash = UINT64_MAX;
        if (rc != 0) return unless_harmless(rc);
        add_shards(out, sherd_lmdb_name(p->journal->totals, partition, *hash), records);
        if (count == AHEAD_HASHES_MAX || is_full(out) || *hash == UINT64_MAX) return 0;
    }
}

int sherd_lmdb_prefetch_after(struct sherd_lmdb_prefetch *p, uint16_t partition,
                              const struct sherd_store_key *cursor)
{
    uint64_t hash = cursor->hash + (cursor->key.size != 0); /* its own record was read already */
    struct shards shards = {0};
    int rc = 0;

    count_keys(p, 1);
    if (!p->is_cold || (partition == p->partition && p->first <= hash && hash <= p->last)) return 0;
    p->partition = partition;
    p->first = p->last = hash;
    rc = find_ahead(p, partition, &p->last, &shards);
    /* The walk goes on behind LMDB's cursor, which would trust the keys of the leaf where it is. */
    sherd_lmdb_journal_end_seeking(p->journal);
    if (rc == 0) prefetch_shards(p, &shards);
    return rc;
}
