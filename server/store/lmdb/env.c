#include "server/store/lmdb/env.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "server/store/lmdb/format/check.h"
#include "server/store/lmdb/format/pages.h"

#define MAP_BYTES_MIN (UINT64_C(1) << 30)
#define MAP_BYTES_MAX (UINT64_C(1) << 46)

enum {
    UNFLUSHED_BYTES_MAX = 16 << 20,
    MAP_STEP_BYTES = 64 << 20,
};

int sherd_lmdb_errno(int rc)
{
    if (rc <= 0 && rc > MDB_LAST_ERRCODE) return rc; /* errno already, or 0 */
    if (rc > 0) return -rc;
    switch (rc) {
    case MDB_MAP_FULL:
    case MDB_TXN_FULL: return -ENOSPC;
    case MDB_VERSION_MISMATCH: return -EPROTONOSUPPORT;
    case MDB_NOTFOUND: /* what a record names */
    case MDB_KEYEXIST:
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_PAGE_FULL:
    case MDB_CURSOR_FULL:
    case MDB_INVALID:
    case MDB_INCOMPATIBLE:
    case MDB_BAD_VALSIZE: return -EUCLEAN;
    default: return -EIO;
    }
}

void sherd_lmdb_env_init(struct sherd_lmdb_env *env, const struct sherd_lmdb_folder *folder,
                         uint32_t sync_ms)
{
    *env = (struct sherd_lmdb_env){.folder = folder, .sync_ms = sync_ms};
}

void sherd_lmdb_env_fini(struct sherd_lmdb_env *env)
{
    sherd_lmdb_env_close(env);
    free(env->value);
}

int sherd_lmdb_env_reserve(struct sherd_lmdb_env *env, size_t size)
{
    uint8_t *value = NULL;

    if (size <= env->value_capacity) return 0;
    value = realloc(env->value, size);
    if (!value) return -ENOMEM;
    env->value = value;
    env->value_capacity = size;
    return 0;
}

/* The file and its mapping */

static bool has_addresses(uint64_t bytes)
{
    void *at = mmap(NULL, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    return at != MAP_FAILED && munmap(at, bytes) == 0;
}

static bool is_nearly_full(uint64_t map_bytes, uint64_t file_bytes)
{
    return file_bytes > map_bytes / 8 * 7;
}

/* If some addresses are then left for the heap. `mapped`: what the map has of them now. */
static bool can_double(uint64_t map_bytes, uint64_t mapped)
{
    return has_addresses(2 * map_bytes + map_bytes / 4 - mapped);
}

static uint64_t data_bytes(const struct sherd_lmdb_env *env)
{
    struct stat file;

    return fstatat(env->folder->fd, SHERD_LMDB_DATA, &file, 0) == 0 ? (uint64_t)file.st_size : 0;
}

/* Room for all that the file system can hold. But half of the addresses that are left at most: a
 * pool of disks may have more, and `ulimit -v` leaves few. Then as much more as growth gave. */
static uint64_t map_bytes(const struct sherd_lmdb_env *env)
{
    struct statvfs system;
    uint64_t bytes = 0, file_bytes = data_bytes(env);

    if (fstatvfs(env->folder->fd, &system) == 0)
        bytes = (uint64_t)system.f_blocks * system.f_frsize;
    bytes = MIN(bytes, MAP_BYTES_MAX);
    while (bytes > MAP_BYTES_MIN && !has_addresses(2 * bytes))
        bytes /= 2;
    bytes = MAX(bytes, MAP_BYTES_MIN);
    while (is_nearly_full(bytes, file_bytes) && can_double(bytes, 0))
        bytes *= 2;
    return bytes;
}

static int open_databases(struct sherd_lmdb_env *env, bool create)
{
    MDB_txn *txn = NULL;
    unsigned flags = create ? MDB_CREATE : 0;
    int rc = mdb_txn_begin(env->mdb, NULL, create ? 0 : MDB_RDONLY, &txn);

    if (rc != 0) return rc;
    rc = mdb_dbi_open(txn, NULL, 0, &env->main);
    if (rc == 0) rc = mdb_dbi_open(txn, SHERD_LMDB_DB_RECORDS, flags, &env->records);
    if (rc == 0) rc = mdb_dbi_open(txn, SHERD_LMDB_DB_SHARDS, flags, &env->shards);
    if (rc == 0) rc = mdb_dbi_open(txn, SHERD_LMDB_DB_NOTES, flags, &env->notes);
    if (rc == 0) rc = mdb_dbi_open(txn, SHERD_LMDB_DB_JOURNAL, flags, &env->journal);
    if (rc == 0) return mdb_txn_commit(txn);
    mdb_txn_abort(txn);
    return rc;
}

static int create_file(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), rc;

    if (fd < 0) return -errno;
    rc = sherd_lmdb_pages_begin(fd);
    close(fd);
    return rc;
}

/* Of a file that is larger than its map, as when the limit was set later, LMDB maps no page more
 * than it has. No fixed margin: that would be filled, and given again at each start. */
static int round_map_up(struct sherd_lmdb_env *env, uint64_t bytes)
{
    env->map_bytes = roundup(bytes, (uint64_t)MAP_STEP_BYTES);
    return mdb_env_set_mapsize(env->mdb, env->map_bytes);
}

int sherd_lmdb_env_open(struct sherd_lmdb_env *env, const char *name, bool create)
{
    /* The directory is locked, and everything happens in one thread. */
    const unsigned flags = MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOTLS | MDB_NORDAHEAD;
    char path[SHERD_LMDB_PATH_BYTES_MAX];
    MDB_envinfo info;
    int rc = sherd_lmdb_folder_path(env->folder, name, path);

    if (rc == 0 && create) rc = create_file(path);
    if (rc < 0) return rc;
    rc = mdb_env_create(&env->mdb);
    if (rc != 0) {
        env->mdb = NULL;
        return sherd_lmdb_errno(rc);
    }
    if (env->map_bytes == 0) env->map_bytes = map_bytes(env);
    rc = mdb_env_set_mapsize(env->mdb, env->map_bytes);
    if (rc == 0) rc = mdb_env_set_maxdbs(env->mdb, SHERD_LMDB_DATABASES);
    if (rc == 0) rc = mdb_env_open(env->mdb, path, flags | (env->sync_ms ? MDB_NOSYNC : 0), 0600);
    /* The file was just made or checked. If the library finds no sense in it, its format differs.
     */
    if (rc == MDB_INVALID && env->transaction == 0) rc = MDB_VERSION_MISMATCH;
    if (rc == 0) rc = open_databases(env, create);
    if (rc == 0) rc = mdb_env_info(env->mdb, &info);
    if (rc == 0 && info.me_mapsize > env->map_bytes) rc = round_map_up(env, info.me_mapsize);
    if (rc == 0) {
        env->transaction = info.me_last_txnid;
        /* A commit is there although it failed: what is read would not be what is promised. */
        if (env->fault && env->transaction != env->expected) env->broken = env->fault;
        return 0;
    }
    sherd_lmdb_env_close(env);
    return sherd_lmdb_errno(rc);
}

void sherd_lmdb_env_close(struct sherd_lmdb_env *env)
{
    sherd_lmdb_env_abort(env);
    if (env->mdb) mdb_env_close(env->mdb);
    env->mdb = NULL;
}

uint64_t sherd_lmdb_env_end_of_pages(const struct sherd_lmdb_env *env)
{
    MDB_envinfo info;
    MDB_stat stat;

    if (mdb_env_info(env->mdb, &info) != 0 || mdb_env_stat(env->mdb, &stat) != 0) return 0;
    return ((uint64_t)info.me_last_pgno + 1) * stat.ms_psize;
}

void sherd_lmdb_env_grow(struct sherd_lmdb_env *env)
{
    if (!is_nearly_full(env->map_bytes, sherd_lmdb_env_end_of_pages(env))) return;
    if (!sherd_lmdb_env_can_grow(env)) return;
    if (mdb_env_set_mapsize(env->mdb, env->map_bytes * 2) == 0)
        env->map_bytes *= 2;
    else
        sherd_lmdb_env_close(env); /* it may have no map now; it is opened again with the old one */
}

bool sherd_lmdb_env_can_grow(const struct sherd_lmdb_env *env)
{
    return can_double(env->map_bytes, env->map_bytes);
}

/* Transactions */

int sherd_lmdb_env_begin(struct sherd_lmdb_env *env, unsigned flags)
{
    int rc = env->mdb ? 0 : sherd_lmdb_env_open(env, SHERD_LMDB_DATA, false);

    if (rc < 0) return rc;
    rc = mdb_txn_begin(env->mdb, NULL, flags, &env->txn);
    if (rc != 0) env->txn = NULL;
    return sherd_lmdb_errno(rc);
}

void sherd_lmdb_env_abort(struct sherd_lmdb_env *env)
{
    if (env->txn) mdb_txn_abort(env->txn);
    env->txn = NULL;
    env->changed = false;
}

int sherd_lmdb_env_commit(struct sherd_lmdb_env *env)
{
    uint64_t transaction = mdb_txn_id(env->txn);
    int rc = mdb_txn_commit(env->txn);

    env->txn = NULL; /* in any case */
    if (rc != 0) return rc;
    env->changed = false;
    env->unflushed = env->sync_ms != 0;
    env->transaction = transaction;
    return 0;
}

/* Delayed syncs */

int sherd_lmdb_env_mark_unclean(struct sherd_lmdb_env *env)
{
    int rc = 0;

    if (env->sync_ms != 0 && !env->unclean) {
        rc = sherd_lmdb_folder_mark_unclean(env->folder);
        env->unclean = rc == 0;
    }
    return rc;
}

void sherd_lmdb_env_mark_clean(struct sherd_lmdb_env *env)
{
    if (env->unclean && !env->lost && env->mdb && mdb_env_sync(env->mdb, 1) == 0)
        sherd_lmdb_folder_mark_clean(env->folder);
}

/* Where syncs are not durable by themselves. When one fails the kernel may take what it could not
 * write for written, and read what was there before when it needs the memory: an older value. So
 * nothing can be read any more, and whoever opens the store next must know. */
int sherd_lmdb_env_flush(struct sherd_lmdb_env *env, int segments_rc)
{
    int rc = segments_rc != 0 ? segments_rc : mdb_env_sync(env->mdb, 1);

    if (rc != 0) {
        env->lost = true;
        env->broken = env->fault = -EIO;
    }
    env->unflushed = false;
    env->unflushed_bytes = 0;
    env->flushed_us = sherd_clock_now_us();
    return rc;
}

/* Not by the time alone: the node takes shards as fast as memory does, and stands still until the
 * disk has them all. After half a minute of that it would be vacated. */
bool sherd_lmdb_env_is_flush_due(const struct sherd_lmdb_env *env)
{
    if (!env->unflushed || !env->mdb) return false;
    return env->unflushed_bytes >= UNFLUSHED_BYTES_MAX ||
           sherd_clock_now_us() - env->flushed_us >= (uint64_t)env->sync_ms * 1000;
}
