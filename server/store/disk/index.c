#include "server/store/disk/index.h"

#include <fcntl.h>
#include <pthread.h>
#include <rocksdb/c.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#include "client/base/log.h"
#include "server/store/store.h"

#define INDEX    "index"
#define SALVAGED "index.new"
#define DAMAGED  "index.old"

enum { BLOCK_CACHE_TIER = 1, CACHE_BYTES = 4 << 20, CACHE_SHARD_BITS = 2, FILTER_BITS = 10 };

/* Filters and indexes are cut into blocks and kept in the cache, so memory does not grow with the
 * keys. A finite number of open files also keeps RocksDB from reading all of them when it opens. */
static const char OPTIONS[] =
    "max_open_files=256;table_cache_numshardbits=2;"
    "max_file_opening_threads=1;skip_stats_update_on_db_open=true;"
    "compression=kLZ4Compression;level_compaction_dynamic_level_bytes=true;"
    "max_bytes_for_level_base=64M;target_file_size_base=32M;"
    "write_buffer_size=1M;max_background_jobs=2;bytes_per_sync=1M;"
    "allow_fallocate=false;max_manifest_file_size=1M;"
    "avoid_unnecessary_blocking_io=true;max_bgerror_resume_count=0;"
    "info_log_level=FATAL_LEVEL;keep_log_file_num=1;"
    "stats_dump_period_sec=0;stats_persist_period_sec=0";

struct sherd_disk_index {
    const struct sherd_disk_folder *folder;
    const char *name;
    rocksdb_cache_t *cache;
    rocksdb_options_t *options;
    rocksdb_readoptions_t *reads[2]; /* by `is_impatient` */
    atomic_bool is_damaged;

    pthread_rwlock_t lock; /* over `db` */
    rocksdb_t *db;         /* null if it could not be opened again */
    bool is_writable;

    rocksdb_sstfilewriter_t *file;
    int error; /* of that file */
};

/* An iterator, which has passed no key between `from` and its own. */
struct sherd_disk_cursor {
    rocksdb_iterator_t *iterator;
    rocksdb_readoptions_t *options;
    bool is_impatient, is_placed;
    uint8_t end[SHERD_DISK_GENERATION_PREFIX]; /* of its range */
    size_t end_size, from_size;
    uint8_t from[SHERD_DISK_KEY_BYTES_MAX];
};

static bool says(const char *message, const char *start)
{
    return strncmp(message, start, strlen(start)) == 0;
}

/* The C API tells its errors only as text. */
static int error_of(struct sherd_disk_index *x, char *message)
{
    int rc = -EIO;

    if (!message) return 0;
    if (says(message, "Result incomplete"))
        rc = -EINPROGRESS;
    else if (strstr(message, "No space left") || strstr(message, strerror(EDQUOT)))
        rc = -ENOSPC;
    else if (strstr(message, strerror(EMFILE)) || strstr(message, strerror(ENFILE)))
        rc = -EMFILE;
    else if (!says(message, "IO error") || strstr(message, "No such file"))
        rc = -EUCLEAN;
    if (rc == -EUCLEAN && !atomic_exchange(&x->is_damaged, true))
        log_warn("the index in %s is damaged: %s", x->folder->path, message);
    rocksdb_free(message);
    return rc;
}

/* ---- opening ---- */

static int make_options(struct sherd_disk_index *x)
{
    rocksdb_lru_cache_options_t *lru = rocksdb_lru_cache_options_create();
    rocksdb_block_based_table_options_t *table = rocksdb_block_based_options_create();
    rocksdb_options_t *base = rocksdb_options_create();
    char *message = nullptr;

    rocksdb_lru_cache_options_set_capacity(lru, CACHE_BYTES);
    rocksdb_lru_cache_options_set_num_shard_bits(lru, CACHE_SHARD_BITS);
    x->cache = rocksdb_cache_create_lru_opts(lru);
    rocksdb_block_based_options_set_block_cache(table, x->cache);
    rocksdb_block_based_options_set_filter_policy(
        table, rocksdb_filterpolicy_create_bloom_full(FILTER_BITS));
    rocksdb_block_based_options_set_index_type(
        table, rocksdb_block_based_table_index_type_two_level_index_search);
    rocksdb_block_based_options_set_partition_filters(table, true);
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, true);
    rocksdb_block_based_options_set_pin_top_level_index_and_filter(table, true);
    rocksdb_block_based_options_set_block_restart_interval(table, 8);
    x->options = rocksdb_options_create();
    rocksdb_get_options_from_string(base, OPTIONS, x->options, &message);
    rocksdb_options_set_block_based_table_factory(x->options, table);
    rocksdb_options_destroy(base);
    rocksdb_block_based_options_destroy(table);
    rocksdb_lru_cache_options_destroy(lru);
    x->reads[false] = rocksdb_readoptions_create();
    x->reads[true] = rocksdb_readoptions_create();
    rocksdb_readoptions_set_read_tier(x->reads[true], BLOCK_CACHE_TIER);
    if (!message) return 0;
    log_error("this RocksDB does not take sherd's options: %s", message);
    rocksdb_free(message);
    return -ENOTSUP;
}

static int open_db(struct sherd_disk_index *x, bool is_writable)
{
    char path[SHERD_DISK_PATH_BYTES_MAX], *message = nullptr;

    if (x->db) rocksdb_close(x->db);
    sherd_disk_folder_path(x->folder, x->name, path);
    x->db = is_writable ? rocksdb_open(x->options, path, &message)
                        : rocksdb_open_for_read_only(x->options, path, false, &message);
    x->is_writable = is_writable && x->db;
    return error_of(x, message);
}

/* Opening it again is also the one way to end RocksDB's refusal of writes after an error. */
static int make_writable(struct sherd_disk_index *x)
{
    if (x->is_writable) return 0;
    pthread_rwlock_wrlock(&x->lock);

    int rc = open_db(x, true);

    if (rc < 0) open_db(x, false);
    pthread_rwlock_unlock(&x->lock);
    return rc;
}

static int rename_durably(const struct sherd_disk_folder *f, const char *from, const char *to)
{
    return renameat(f->fd, from, f->fd, to) < 0 || fsync(f->fd) < 0 ? -errno : 0;
}

static int open_named(const struct sherd_disk_folder *folder, const char *name, bool is_new,
                      struct sherd_disk_index **out)
{
    struct sherd_disk_index *x = *out = calloc(1, sizeof(*x));
    pthread_rwlockattr_t kind;

    if (!x) return -ENOMEM;
    x->folder = folder;
    x->name = name;
    pthread_rwlockattr_init(&kind);
    pthread_rwlockattr_setkind_np(&kind, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
    pthread_rwlock_init(&x->lock, &kind);

    int rc = make_options(x);

    if (rc == 0 && is_new) rc = sherd_disk_folder_remove_tree(folder, name);
    if (rc < 0) return rc;
    rocksdb_options_set_create_if_missing(x->options, is_new);
    rc = open_db(x, is_new);
    rocksdb_options_set_create_if_missing(x->options, false);
    return rc;
}

int sherd_disk_index_open(const struct sherd_disk_folder *folder, bool is_new,
                          struct sherd_disk_index **out)
{
    /* A salvage has ended between its two renames. */
    if (faccessat(folder->fd, INDEX, F_OK, 0) < 0 && faccessat(folder->fd, DAMAGED, F_OK, 0) == 0)
        rename_durably(folder, SALVAGED, INDEX);
    sherd_disk_folder_remove_tree(folder, SALVAGED);
    if (faccessat(folder->fd, INDEX, F_OK, 0) == 0) sherd_disk_folder_remove_tree(folder, DAMAGED);

    int rc = open_named(folder, INDEX, is_new, out);

    /* It may have been copied here a moment ago, and is now built upon. */
    return rc < 0 || is_new ? rc : sherd_disk_folder_sync_tree(folder, INDEX);
}

void sherd_disk_index_close(struct sherd_disk_index *x)
{
    if (!x) return;
    if (x->file) rocksdb_sstfilewriter_destroy(x->file);
    if (x->db) rocksdb_close(x->db);
    rocksdb_readoptions_destroy(x->reads[false]);
    rocksdb_readoptions_destroy(x->reads[true]);
    rocksdb_options_destroy(x->options);
    rocksdb_cache_destroy(x->cache);
    pthread_rwlock_destroy(&x->lock);
    free(x);
}

void sherd_disk_index_limit(struct sherd_disk_index *x, uint64_t bytes)
{
    rocksdb_cache_set_capacity(x->cache, bytes);
}

uint64_t sherd_disk_index_bytes(struct sherd_disk_index *x)
{
    uint64_t bytes = 0;

    pthread_rwlock_rdlock(&x->lock);
    if (x->db) rocksdb_property_int(x->db, "rocksdb.total-sst-files-size", &bytes);
    pthread_rwlock_unlock(&x->lock);
    return bytes;
}

bool sherd_disk_index_is_damaged(const struct sherd_disk_index *x)
{
    return atomic_load(&x->is_damaged);
}

/* ---- reading ---- */

static int hold(struct sherd_disk_reader *r)
{
    pthread_rwlock_t *lock = &r->index->lock;

    if (r->value) rocksdb_pinnableslice_destroy(r->value);
    r->value = nullptr;
    if (!r->is_holding)
        r->is_holding =
            (r->is_impatient ? pthread_rwlock_tryrdlock(lock) : pthread_rwlock_rdlock(lock)) == 0;
    if (!r->is_holding) return -EINPROGRESS;
    return r->index->db ? 0 : -EIO;
}

static void close_cursor(struct sherd_disk_reader *r)
{
    if (!r->cursor) return;
    rocksdb_iter_destroy(r->cursor->iterator);
    rocksdb_readoptions_destroy(r->cursor->options);
    free(r->cursor);
    r->cursor = nullptr;
}

void sherd_disk_reader_release(struct sherd_disk_reader *r)
{
    if (!r->is_holding) return;
    hold(r);
    close_cursor(r);
    pthread_rwlock_unlock(&r->index->lock);
    r->is_holding = false;
}

int sherd_disk_reader_get(struct sherd_disk_reader *r, struct sherd_bytes key,
                          struct sherd_bytes *value)
{
    char *message = nullptr;
    int rc = hold(r);

    *value = (struct sherd_bytes){"", 0};
    if (rc < 0) return rc;
    r->value = rocksdb_get_pinned(r->index->db, r->index->reads[r->is_impatient], key.data,
                                  key.size, &message);
    if (!r->value) return error_of(r->index, message);
    value->data = rocksdb_pinnableslice_value(r->value, &value->size);
    /* No stored value is empty. RocksDB gives one if it would have to open the key's file. */
    return value->size == 0 ? -EINPROGRESS : 0;
}

/* Gives the reader a cursor that ends with the range of this key. Without that bound, a seek would
 * pass over the deleted keys of later ranges, and meet their damage. */
static int open_cursor(struct sherd_disk_reader *r, struct sherd_bytes key)
{
    uint8_t end[SHERD_DISK_GENERATION_PREFIX];
    size_t size = sherd_disk_range_prefix(key);
    struct sherd_disk_cursor *c = r->cursor;

    memcpy(end, key.data, size);
    for (size_t i = size - 1; ++end[i] == 0;)
        i--;
    if (c && c->is_impatient == r->is_impatient && c->end_size == size &&
        memcmp(c->end, end, size) == 0)
        return 0;
    close_cursor(r);
    c = r->cursor = malloc(sizeof(*c));
    if (!c) return -ENOMEM;
    c->options = rocksdb_readoptions_create();
    c->is_impatient = r->is_impatient;
    c->is_placed = false;
    c->end_size = size;
    rocksdb_readoptions_set_iterate_upper_bound(c->options, memcpy(c->end, end, size), size);
    /* Nobody reads a removed range. While it heeds them, RocksDB 7.8 takes a file whose first block
     * it cannot get for the end of its level, and reports no error. */
    rocksdb_readoptions_set_ignore_range_deletions(c->options, true);
    if (r->is_impatient) rocksdb_readoptions_set_read_tier(c->options, BLOCK_CACHE_TIER);
    c->iterator = rocksdb_create_iterator(r->index->db, c->options);
    return 0;
}

static int show(struct sherd_disk_reader *r, struct sherd_bytes *key, struct sherd_bytes *value)
{
    const rocksdb_iterator_t *iterator = r->cursor->iterator;
    char *message = nullptr;

    if (rocksdb_iter_valid(iterator)) {
        key->data = rocksdb_iter_key(iterator, &key->size);
        value->data = rocksdb_iter_value(iterator, &value->size);
        return key->size < SHERD_DISK_KEY_BYTES_MAX ? 1 : -EUCLEAN;
    }
    rocksdb_iter_get_error(iterator, &message);

    int rc = error_of(r->index, message);

    if (rc < 0) close_cursor(r);
    return rc;
}

int sherd_disk_reader_seek(struct sherd_disk_reader *r, struct sherd_bytes from,
                           struct sherd_bytes *key, struct sherd_bytes *value)
{
    int rc = hold(r);

    if (rc == 0) rc = open_cursor(r, from);
    if (rc < 0) return rc;

    struct sherd_disk_cursor *c = r->cursor;
    bool is_ahead = c->is_placed && sherd_store_compare_keys(
                                        from, (struct sherd_bytes){c->from, c->from_size}) >= 0;

    c->from_size = (size_t)(sherd_bytes_put(c->from, from) - c->from);
    c->is_placed = true;
    for (unsigned steps = 0; is_ahead && steps < 2; steps++) {
        if (steps > 0) rocksdb_iter_next(c->iterator);
        rc = show(r, key, value);
        if (rc != 1 || sherd_store_compare_keys(*key, from) >= 0) return rc;
    }
    rocksdb_iter_seek(c->iterator, from.data, from.size);
    return show(r, key, value);
}

int sherd_disk_reader_next(struct sherd_disk_reader *r, struct sherd_bytes *key,
                           struct sherd_bytes *value)
{
    r->cursor->is_placed = false;
    rocksdb_iter_next(r->cursor->iterator);
    return show(r, key, value);
}

/* ---- writing ---- */

static const char *file_path(const struct sherd_disk_index *x, char out[SHERD_DISK_PATH_BYTES_MAX])
{
    char name[32];

    (void)snprintf(name, sizeof(name), "%s/incoming", x->name);
    return sherd_disk_folder_path(x->folder, name, out);
}

static bool has_file(struct sherd_disk_index *x)
{
    char path[SHERD_DISK_PATH_BYTES_MAX], *message = nullptr;

    if (x->file || x->error < 0) return x->error == 0;
    x->error = make_writable(x);
    if (x->error < 0) return false;

    rocksdb_envoptions_t *env = rocksdb_envoptions_create();

    unlink(file_path(x, path)); /* after a kill, it may be a second name of a file in the index */
    x->file = rocksdb_sstfilewriter_create(env, x->options);
    rocksdb_envoptions_destroy(env);
    rocksdb_sstfilewriter_open(x->file, path, &message);
    x->error = error_of(x, message);
    return x->error == 0;
}

void sherd_disk_index_put(struct sherd_disk_index *x, struct sherd_bytes key,
                          struct sherd_bytes value)
{
    char *message = nullptr;

    if (!has_file(x)) return;
    if (value.size == 0)
        rocksdb_sstfilewriter_delete(x->file, key.data, key.size, &message);
    else
        rocksdb_sstfilewriter_put(x->file, key.data, key.size, value.data, value.size, &message);
    x->error = error_of(x, message);
}

void sherd_disk_index_remove(struct sherd_disk_index *x, struct sherd_bytes from,
                             struct sherd_bytes to)
{
    char *message = nullptr;

    if (!has_file(x)) return;
    rocksdb_sstfilewriter_delete_range(x->file, from.data, from.size, to.data, to.size, &message);
    x->error = error_of(x, message);
}

static int ingest(struct sherd_disk_index *x, const char *path)
{
    rocksdb_ingestexternalfileoptions_t *options = rocksdb_ingestexternalfileoptions_create();
    char *message = nullptr;

    rocksdb_ingestexternalfileoptions_set_move_files(options, true);
    rocksdb_sstfilewriter_finish(x->file, &message);
    if (!message) rocksdb_ingest_external_file(x->db, &path, 1, options, &message);
    rocksdb_ingestexternalfileoptions_destroy(options);
    return error_of(x, message);
}

int sherd_disk_index_finish(struct sherd_disk_index *x)
{
    char path[SHERD_DISK_PATH_BYTES_MAX];
    uint64_t failed_compactions = 0;
    int rc = x->error;

    file_path(x, path);
    if (x->file) {
        if (rc == 0) rc = ingest(x, path);
        rocksdb_sstfilewriter_destroy(x->file);
        unlink(path);
        rocksdb_property_int(x->db, "rocksdb.background-errors", &failed_compactions);
    }
    if (rc < 0 || failed_compactions > 0) x->is_writable = false;
    x->file = nullptr;
    x->error = 0;
    return rc;
}

void sherd_disk_index_compact(struct sherd_disk_index *x)
{
    if (x->is_writable) rocksdb_suggest_compact_range(x->db, nullptr, 0, nullptr, 0, &(char *){});
}

int sherd_disk_index_salvage(struct sherd_disk_index *x,
                             int (*copy)(void *context, struct sherd_disk_reader *from,
                                         struct sherd_disk_index *to),
                             void *context)
{
    struct sherd_disk_reader from = {.index = x};
    struct sherd_disk_index *to = nullptr;
    int rc = open_named(x->folder, SALVAGED, true, &to);

    if (rc == 0) rc = copy(context, &from, to);
    sherd_disk_reader_release(&from);
    sherd_disk_index_close(to);
    if (rc < 0) {
        sherd_disk_folder_remove_tree(x->folder, SALVAGED);
        return rc;
    }
    pthread_rwlock_wrlock(&x->lock);
    if (x->db) rocksdb_close(x->db);
    x->db = nullptr;
    rc = rename_durably(x->folder, INDEX, DAMAGED);
    if (rc == 0) rc = rename_durably(x->folder, SALVAGED, INDEX);
    if (rc == 0) sherd_disk_folder_remove_tree(x->folder, DAMAGED);
    if (rc == 0) atomic_store(&x->is_damaged, false);
    open_db(x, false);
    pthread_rwlock_unlock(&x->lock);
    return rc;
}
