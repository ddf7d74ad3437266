/* env.c - the environment of LMDB: one transaction a turn, and what becomes of it. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "server/store/lmdb/lmdb_parts.h"
#include "server/store/lmdb/pages.h"

#define MAP_BYTES_MIN (UINT64_C(1) << 30)
#define MAP_BYTES_MAX (UINT64_C(1) << 46)

enum {
    PATH_BYTES_MAX = 1100,
    DATABASES = 4,
    BLOCK_BYTES = 512,      /* of stat() */
    CHORE_BYTES = 32 << 10, /* more than the pages that the change of one key copies */
    FULL_BYTES = 64 << 10,
    MAP_ROOM_TIMES = 8, /* a map is kept twice, in pages that may be half empty, and may double */
    HEADROOM_BYTES_MIN = 2 << 20, /* besides the room for a map: for deletes and merges */
    UNFLUSHED_BYTES_MAX = 16 << 20,
    MAP_STEP_BYTES = 64 << 20,
    RETRY_US = 1000000,   /* of a write, during a fault */
    ROOM_AGE_US = 100000, /* of what is known of the file system */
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

/* The environment */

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

static uint64_t data_bytes(const struct sherd_lmdb *m)
{
    struct stat file;

    return fstatat(m->folder, SHERD_LMDB_DATA, &file, 0) == 0 ? (uint64_t)file.st_size : 0;
}

/* Room for all that the file system can hold. But half of the addresses that are left at most: a
 * pool of disks may have more, and `ulimit -v` leaves few. Then as much more as grow_map() gave. */
static uint64_t map_bytes(const struct sherd_lmdb *m)
{
    struct statvfs system;
    uint64_t bytes = 0, file_bytes = data_bytes(m);

    if (fstatvfs(m->folder, &system) == 0) bytes = (uint64_t)system.f_blocks * system.f_frsize;
    bytes = MIN(bytes, MAP_BYTES_MAX);
    while (bytes > MAP_BYTES_MIN && !has_addresses(2 * bytes))
        bytes /= 2;
    bytes = MAX(bytes, MAP_BYTES_MIN);
    while (is_nearly_full(bytes, file_bytes) && can_double(bytes, 0))
        bytes *= 2;
    return bytes;
}

static int open_databases(struct sherd_lmdb *m, bool create)
{
    MDB_txn *txn = NULL;
    unsigned flags = create ? MDB_CREATE : 0;
    int rc = mdb_txn_begin(m->env, NULL, create ? 0 : MDB_RDONLY, &txn);

    if (rc != 0) return rc;
    rc = mdb_dbi_open(txn, NULL, 0, &m->main);
    if (rc == 0) rc = mdb_dbi_open(txn, SHERD_LMDB_DB_RECORDS, flags, &m->records);
    if (rc == 0) rc = mdb_dbi_open(txn, SHERD_LMDB_DB_SHARDS, flags, &m->shards);
    if (rc == 0) rc = mdb_dbi_open(txn, SHERD_LMDB_DB_NOTES, flags, &m->notes);
    if (rc == 0) rc = mdb_dbi_open(txn, SHERD_LMDB_DB_JOURNAL, flags, &m->journal);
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
static int round_map_up(struct sherd_lmdb *m, uint64_t bytes)
{
    m->map_bytes = roundup(bytes, (uint64_t)MAP_STEP_BYTES);
    return mdb_env_set_mapsize(m->env, m->map_bytes);
}

int sherd_lmdb_open_env(struct sherd_lmdb *m, const char *name, bool create)
{
    /* The directory is locked, and everything happens in one thread. */
    const unsigned flags = MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOTLS | MDB_NORDAHEAD;
    char path[PATH_BYTES_MAX];
    MDB_envinfo info;
    int rc;

    if (snprintf(path, sizeof(path), "%s/%s", m->directory, name) >= (int)sizeof(path))
        return -ENAMETOOLONG;
    rc = create ? create_file(path) : 0;
    if (rc < 0) return rc;
    rc = mdb_env_create(&m->env);
    if (rc != 0) {
        m->env = NULL;
        return sherd_lmdb_errno(rc);
    }
    if (m->map_bytes == 0) m->map_bytes = map_bytes(m);
    rc = mdb_env_set_mapsize(m->env, m->map_bytes);
    if (rc == 0) rc = mdb_env_set_maxdbs(m->env, DATABASES);
    if (rc == 0) rc = mdb_env_open(m->env, path, flags | (m->sync_ms ? MDB_NOSYNC : 0), 0600);
    /* The file was just made or checked. If the library finds no sense in it, its format differs.
     */
    if (rc == MDB_INVALID && m->transaction == 0) rc = MDB_VERSION_MISMATCH;
    if (rc == 0) rc = open_databases(m, create);
    if (rc == 0) rc = mdb_env_info(m->env, &info);
    if (rc == 0 && info.me_mapsize > m->map_bytes) rc = round_map_up(m, info.me_mapsize);
    if (rc == 0) {
        m->transaction = info.me_last_txnid;
        /* A commit is there although it failed: what is read would not be what is promised. */
        if (m->fault && m->transaction != m->expected) m->broken = m->fault;
        return 0;
    }
    sherd_lmdb_close_env(m);
    return sherd_lmdb_errno(rc);
}

void sherd_lmdb_close_env(struct sherd_lmdb *m)
{
    sherd_lmdb_end(m);
    if (m->env) mdb_env_close(m->env);
    m->env = NULL;
}

/* The offset in the file behind its last page; 0: not known. */
static uint64_t end_of_pages(const struct sherd_lmdb *m)
{
    MDB_envinfo info;
    MDB_stat stat;

    if (mdb_env_info(m->env, &info) != 0 || mdb_env_stat(m->env, &stat) != 0) return 0;
    return ((uint64_t)info.me_last_pgno + 1) * stat.ms_psize;
}

/* A larger map before the file fills it. */
static void grow_map(struct sherd_lmdb *m)
{
    if (!is_nearly_full(m->map_bytes, end_of_pages(m))) return;
    if (!can_double(m->map_bytes, m->map_bytes)) return;
    if (mdb_env_set_mapsize(m->env, m->map_bytes * 2) == 0)
        m->map_bytes *= 2;
    else
        sherd_lmdb_close_env(m); /* it may have no map now; it is opened again with the old one */
}

/* Room */

/* What the file has of the file system, and none of its trees uses: after a transaction that failed
 * that may be behind the last page, too. */
static void measure_file(struct sherd_lmdb *m)
{
    struct sherd_lmdb_room *r = &m->room;
    struct stat file;
    MDB_stat tree;
    uint64_t pages = 2, bytes = 0;
    int fd = -1;

    r->file_free_bytes = 0;
    for (MDB_dbi i = 0; i < DATABASES + 2; i++) { /* the first two are LMDB's own */
        if (mdb_stat(m->txn, i, &tree) != 0) return;
        pages += tree.ms_branch_pages + tree.ms_leaf_pages + tree.ms_overflow_pages;
    }
    if (mdb_env_get_fd(m->env, &fd) != 0 || fstat(fd, &file) < 0) return;
    m->store.is_deleted = file.st_nlink == 0;
    bytes = (uint64_t)file.st_blocks * BLOCK_BYTES;
    r->file_used_bytes = pages * tree.ms_psize;
    r->freed_bytes = MAX(end_of_pages(m), r->file_used_bytes) - r->file_used_bytes;
    if (r->file_used_bytes < bytes) r->file_free_bytes = bytes - r->file_used_bytes;
}

/* As much of what the file system has free as can be mapped. */
static uint64_t within_map(const struct sherd_lmdb *m, uint64_t free_bytes)
{
    uint64_t taken = MAX(end_of_pages(m), m->room.allocated_to);
    uint64_t left = m->map_bytes > taken ? m->map_bytes - taken : 0;

    return free_bytes <= left || can_double(m->map_bytes, m->map_bytes) ? free_bytes : left;
}

/* Not all the time, unless much of what there was is gone. */
static bool is_room_known(const struct sherd_lmdb_room *r, uint64_t now_us)
{
    return r->asked_us != 0 && now_us - r->asked_us < ROOM_AGE_US &&
           r->put_bytes < (r->system_free_bytes + r->file_free_bytes) / 4;
}

static void ask_room(struct sherd_lmdb *m)
{
    struct sherd_lmdb_room *r = &m->room;
    uint64_t now_us = sherd_clock_now_us();
    struct statvfs system;

    if (is_room_known(r, now_us)) return;
    if (m->changed) return; /* the file system would not count what is yet to be committed */
    if (fstatvfs(m->folder, &system) < 0) return;
    r->asked_us = now_us;
    r->system_bytes = (uint64_t)system.f_blocks * system.f_frsize;
    r->system_free_bytes = within_map(m, (uint64_t)system.f_bavail * system.f_frsize);
    r->put_bytes = 0;
    measure_file(m);
    if (r->file_used_bytes < r->failed_at_bytes / 2) r->useless_bytes = 0; /* pieces have joined */
    if (r->useless_bytes > r->file_free_bytes) r->useless_bytes = r->file_free_bytes;
}

static bool has_less_free(const struct sherd_lmdb *m, uint64_t bytes)
{
    struct statvfs system;

    return fstatvfs(m->folder, &system) == 0 && (uint64_t)system.f_bavail * system.f_frsize < bytes;
}

/* Allocates blocks behind the last page, which nobody else who fills the disk can take. With them a
 * node can still seal a map, delete, and start: one that cannot seal holds up its partitions, for
 * reads too, or loses its slots. Where the file system cannot do this, it goes without. */
static void keep_headroom(struct sherd_lmdb *m)
{
    uint64_t end = end_of_pages(m), for_map = sherd_lmdb_room_for_map(m);
    uint64_t bytes = for_map + SHERD_LMDB_HEADROOM_BYTES;
    uint64_t held = m->room.allocated_to > end ? m->room.allocated_to - end : 0;
    int fd = -1;

    if (held >= for_map + HEADROOM_BYTES_MIN) return;
    if (mdb_env_get_fd(m->env, &fd) != 0) return;
    /* Never the last blocks, which ext4 takes even if they are too few: a keeper may need them. */
    if (!has_less_free(m, bytes - held + SHERD_LMDB_HEADROOM_BYTES) &&
        fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)end, (off_t)bytes) == 0)
        m->room.allocated_to = end + bytes;
    else
        m->room.asked_us = 0; /* before shards take what is left of it */
}

uint64_t sherd_lmdb_room(const struct sherd_lmdb *m, bool single)
{
    const struct sherd_lmdb_room *r = &m->room;
    uint64_t useless = single ? 0 : r->useless_bytes;
    uint64_t bytes =
        r->system_free_bytes + (useless < r->file_free_bytes ? r->file_free_bytes - useless : 0);

    return bytes > r->put_bytes ? bytes - r->put_bytes : 0;
}

uint64_t sherd_lmdb_room_for_map(const struct sherd_lmdb *m)
{
    return (uint64_t)MAP_ROOM_TIMES * m->note_now[SHERD_NOTE_MAP].size;
}

unsigned sherd_lmdb_chores(const struct sherd_lmdb *m)
{
    uint64_t fitting = sherd_lmdb_room(m, true) / CHORE_BYTES;

    return fitting < m->chores_max ? (unsigned)fitting : m->chores_max;
}

/* Transactions */

int sherd_lmdb_begin(struct sherd_lmdb *m)
{
    int rc = m->broken;

    if (rc < 0 || m->txn) return rc;
    if (!m->env) rc = sherd_lmdb_open_env(m, SHERD_LMDB_DATA, false);
    if (rc < 0) return rc;
    rc = mdb_txn_begin(m->env, NULL, m->fault ? MDB_RDONLY : 0, &m->txn);
    if (rc != 0) {
        m->txn = NULL;
        return sherd_lmdb_errno(rc);
    }
    /* LMDB chooses a meta for each: damage to a number would have it pass over the last commit. */
    if (mdb_txn_id(m->txn) != m->transaction + !m->fault) return sherd_lmdb_damaged(m);
    ask_room(m);
    if (!m->pending.is_indexed) rc = sherd_lmdb_journal_index(m);
    if (rc == 0) return 0;
    sherd_lmdb_end(m);
    return sherd_lmdb_read_error(m, rc);
}

void sherd_lmdb_end(struct sherd_lmdb *m)
{
    sherd_lmdb_journal_end_seeking(&m->pending);
    if (m->txn) mdb_txn_abort(m->txn);
    m->txn = NULL;
    m->changed = false;
}

static void free_note(struct sherd_lmdb_note *note, const struct sherd_lmdb_note *other)
{
    if (note->data != other->data) free(note->data);
    *note = *other;
}

/* From now on what is counted holds. */
static void keep(struct sherd_lmdb *m)
{
    m->committed_us = sherd_clock_now_us();
    if (m->chores_max < SHERD_LMDB_CHORES_MAX) m->chores_max++;
    m->synced = m->now;
    for (unsigned i = 0; i < SHERD_NOTES; i++)
        free_note(&m->note_synced[i], &m->note_now[i]);
    memset(m->touched, 0, sizeof(m->touched));
}

static void undo(struct sherd_lmdb *m)
{
    sherd_lmdb_end(m);
    m->now = m->synced;
    for (unsigned i = 0; i < SHERD_NOTES; i++)
        free_note(&m->note_now[i], &m->note_synced[i]);
    memset(m->touched, 0, sizeof(m->touched));
    memset(m->dirt, true, sizeof(m->dirt));
    m->pending.is_indexed = false;
}

int sherd_lmdb_damaged(struct sherd_lmdb *m)
{
    undo(m);
    return m->broken = m->fault = m->undone = -EIO;
}

int sherd_lmdb_read_error(struct sherd_lmdb *m, int rc)
{
    rc = sherd_lmdb_errno(rc);
    return rc == -EUCLEAN ? sherd_lmdb_damaged(m) : rc;
}

int sherd_lmdb_fail(struct sherd_lmdb *m, int rc)
{
    rc = sherd_lmdb_errno(rc);
    if (rc == -EUCLEAN) return sherd_lmdb_damaged(m);
    /* LMDB says EIO when only a part of what it wrote found room. */
    if (rc == -EIO && has_less_free(m, FULL_BYTES)) rc = -ENOSPC;
    undo(m);
    if (!m->fault) m->expected = m->transaction;
    m->fault = m->undone = rc;
    /* What is free in the file lies in pieces too small: only what becomes so later counts. */
    if (rc == -ENOSPC) {
        m->room.useless_bytes = UINT64_MAX;
        m->room.failed_at_bytes = m->room.file_used_bytes;
    }
    m->room.asked_us = 0;
    m->chores_max = m->chores_max / 4 + 1;
    m->retry_us = sherd_clock_now_us() + RETRY_US;
    /* After a commit that failed an environment takes nothing any more. */
    sherd_lmdb_close_env(m);
    sherd_lmdb_open_env(m, SHERD_LMDB_DATA, false); /* else sherd_lmdb_begin() tries again */
    return rc;
}

/* Notes */

int sherd_lmdb_reserve(struct sherd_lmdb *m, size_t size)
{
    uint8_t *value = NULL;

    if (size <= m->value_capacity) return 0;
    value = realloc(m->value, size);
    if (!value) return -ENOMEM;
    m->value = value;
    m->value_capacity = size;
    return 0;
}

int sherd_lmdb_put_note(struct sherd_lmdb *m, struct sherd_bytes key, struct sherd_bytes bytes)
{
    MDB_val name = sherd_lmdb_val(key.data, key.size), value;
    int rc = sherd_lmdb_reserve(m, bytes.size + SHERD_STORED_CRC_BYTES);

    if (rc < 0) return rc;
    sherd_bytes_put_u32(sherd_bytes_put(m->value, bytes), sherd_stored_crc(key, bytes));
    value = sherd_lmdb_val(m->value, bytes.size + SHERD_STORED_CRC_BYTES);
    return mdb_put(m->txn, m->notes, &name, &value, 0);
}

int sherd_lmdb_put_piece(struct sherd_lmdb *m, uint8_t note, uint32_t piece,
                         struct sherd_bytes bytes)
{
    uint8_t name[SHERD_LMDB_NOTE_KEY_BYTES_MAX] = {0};
    int rc = 0;

    for (const char *kind = "nc"; rc == 0 && *kind != '\0'; kind++) {
        sherd_lmdb_piece_key(*kind, note, piece, name);
        rc = sherd_lmdb_put_note(m, (struct sherd_bytes){name, sizeof(name)}, bytes);
    }
    return rc;
}

/* Of a longer note that was there before. */
static int drop_pieces(struct sherd_lmdb *m, uint8_t note, uint32_t from)
{
    uint8_t name[SHERD_LMDB_NOTE_KEY_BYTES_MAX] = {0};
    int rc = 0;

    for (const char *kind = "nc"; *kind != '\0'; kind++) {
        for (uint32_t piece = from; rc == 0; piece++) {
            MDB_val key = sherd_lmdb_val(name, sizeof(name));
            sherd_lmdb_piece_key(*kind, note, piece, name);
            rc = mdb_del(m->txn, m->notes, &key, NULL);
        }
        if (rc != MDB_NOTFOUND) return rc;
        rc = 0;
    }
    return 0;
}

int sherd_lmdb_put_saved(struct sherd_lmdb *m, uint8_t note, struct sherd_bytes bytes)
{
    uint8_t value[sizeof(uint32_t) + SHERD_LMDB_PIECE_BYTES];
    uint32_t size = (uint32_t)bytes.size, count = sherd_lmdb_pieces(size);
    int rc = drop_pieces(m, note, count);

    for (uint32_t i = 0; rc == 0 && i < count; i++) {
        const uint8_t *from = (const uint8_t *)bytes.data + (size_t)i * SHERD_LMDB_PIECE_BYTES;
        uint8_t *at = sherd_bytes_put_u32(value, size);
        at = sherd_bytes_put(at, (struct sherd_bytes){from, sherd_lmdb_piece_bytes(size, i)});
        rc = sherd_lmdb_put_piece(m, note, i, (struct sherd_bytes){value, (size_t)(at - value)});
    }
    return rc;
}

static int put_part(struct sherd_lmdb *m, unsigned partition)
{
    const struct sherd_lmdb_part *part = &m->now.parts[partition];
    const uint8_t key[] = {'p', (uint8_t)(partition >> 8), (uint8_t)partition};
    uint8_t bytes[SHERD_LMDB_PART_BYTES], *at = bytes;

    at = sherd_bytes_put_u32(at, part->generation);
    at = sherd_bytes_put_u64(at, part->stats.keys);
    at = sherd_bytes_put_u64(at, part->digest ^ m->identity);
    sherd_bytes_put_u8(at, part->damaged);
    return sherd_lmdb_put_note(m, (struct sherd_bytes){key, sizeof(key)},
                               (struct sherd_bytes){bytes, sizeof(bytes)});
}

static int put_state(struct sherd_lmdb *m)
{
    uint8_t bytes[SHERD_LMDB_STATE_BYTES], *at = bytes;

    at = sherd_bytes_put_u64(at, mdb_txn_id(m->txn) ^ m->identity);
    at = sherd_bytes_put_u64(at, m->now.next_id);
    for (unsigned i = 0; i < SHERD_NOTES; i++)
        at = sherd_bytes_put_u32(at, m->now.note_crcs[i]);
    return sherd_lmdb_put_note(m, (struct sherd_bytes){"s", 1},
                               (struct sherd_bytes){bytes, sizeof(bytes)});
}

/* Sync */

int sherd_lmdb_commit(struct sherd_lmdb *m)
{
    uint64_t transaction = mdb_txn_id(m->txn);
    int rc = 0;

    if (m->sync_ms != 0 && !m->unclean) {
        rc = sherd_lmdb_mark(m, SHERD_LMDB_MARK_UNCLEAN);
        m->unclean = rc == 0;
    }
    for (unsigned p = 0; rc == 0 && p < SHERD_PARTITIONS; p++)
        if (m->touched[p]) rc = put_part(m, p);
    if (rc == 0) rc = put_state(m);
    if (rc != 0) return rc;
    sherd_lmdb_journal_end_seeking(&m->pending);
    rc = mdb_txn_commit(m->txn);
    m->txn = NULL; /* in any case */
    if (rc != 0) return rc;
    m->changed = false;
    m->unflushed = m->sync_ms != 0;
    m->transaction = transaction;
    return 0;
}

/* Where syncs are not durable by themselves. When one fails the kernel may take what it could not
 * write for written, and read what was there before when it needs the memory: an older value. So
 * nothing can be read any more, and whoever opens the store next must know. */
static int flush(struct sherd_lmdb *m)
{
    int rc = mdb_env_sync(m->env, 1);

    if (rc != 0) {
        m->lost = true;
        m->broken = m->fault = -EIO;
    }
    m->unflushed = false;
    m->unflushed_bytes = 0;
    m->flushed_us = sherd_clock_now_us();
    return rc;
}

/* Not by the time alone: the node takes shards as fast as memory does, and stands still until the
 * disk has them all. After half a minute of that it would be vacated. */
static bool is_flush_due(const struct sherd_lmdb *m)
{
    if (!m->unflushed || !m->env) return false;
    return m->unflushed_bytes >= UNFLUSHED_BYTES_MAX ||
           sherd_clock_now_us() - m->flushed_us >= (uint64_t)m->sync_ms * 1000;
}

/* A small write that must reach the disk. When it does the fault is over. */
static void try_again(struct sherd_lmdb *m)
{
    uint64_t now_us = sherd_clock_now_us();
    int rc = 0;

    if (now_us < m->retry_us) return;
    m->retry_us = now_us + RETRY_US;
    if (!m->env) rc = sherd_lmdb_open_env(m, SHERD_LMDB_DATA, false);
    if (rc == 0) rc = mdb_txn_begin(m->env, NULL, 0, &m->txn);
    if (rc == 0) rc = sherd_lmdb_commit(m);
    if (rc == 0 && m->unflushed) rc = flush(m);
    if (rc == 0) {
        m->fault = 0;
        return;
    }
    sherd_lmdb_close_env(m);
    sherd_lmdb_open_env(m, SHERD_LMDB_DATA, false);
}

int sherd_lmdb_sync(struct sherd_lmdb *m)
{
    int rc = m->broken ? -ENOTRECOVERABLE : m->undone;

    m->undone = 0;
    /* Before this turn's changes are committed: if it fails, those at least can be undone. */
    if (!m->broken && is_flush_due(m) && flush(m) != 0) return -ENOTRECOVERABLE;
    if (rc < 0 || m->fault) {
        sherd_lmdb_end(m);
        if (rc == 0) try_again(m);
        return rc;
    }
    /* Else LMDB would move that cursor along with each change of `records`, for nobody. */
    sherd_lmdb_journal_end_seeking(&m->pending);
    rc = sherd_lmdb_begin(m);
    if (rc == 0) ask_room(m);
    if (rc == 0) rc = sherd_lmdb_clean(m);
    if (rc == 0) rc = sherd_lmdb_journal_merge(m);
    if (rc == 0 && m->changed) {
        rc = sherd_lmdb_commit(m);
        if (rc == 0) {
            keep(m);
            keep_headroom(m);
            grow_map(m);
        }
    }
    if (rc == 0) sherd_lmdb_end(m);
    if (rc == 0) return 0;
    rc = sherd_lmdb_fail(m, rc);
    m->undone = 0; /* said now */
    return rc;
}
