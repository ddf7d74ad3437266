/* LMDB takes keys of 511 bytes, so a key is cut into pieces. The name of a piece is a head, which
 * stands for all bytes before the piece, then the piece, and then one more byte if the key goes on.
 * The names with one head therefore sort as the keys do that share those bytes. */
#include "server/node/index/key_file.h"

#include <errno.h>
#include <lmdb.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "coord/base/bytes.h"

enum {
    PIECE_BYTES = 490,
    DIGEST_BYTES = 16,
    NAME_BYTES_MAX = 1 + DIGEST_BYTES + PIECE_BYTES + 1,
    FIRST_MAP_BYTES = 1 << 20,
};

struct sherd_key_file {
    MDB_env *env; /* NULL: there is no file yet */
    MDB_dbi dbi;
    MDB_txn *reader; /* kept from one seek to the next, until a change */
    MDB_cursor *cursor;
    char path[];
};

struct name {
    size_t head_size, size;
    uint8_t bytes[NAME_BYTES_MAX];
};

static int errno_of(int rc) { return rc >= 0 ? -rc : -EIO; }

/* The name of the piece of `key` that begins at `offset`. */
static MDB_val name_piece(struct name *name, struct sherd_bytes key, size_t offset)
{
    size_t rest = key.size - offset, size = MIN(rest, PIECE_BYTES);

    name->bytes[0] = offset != 0;
    name->head_size = offset != 0 ? 1 + DIGEST_BYTES : 1;
    if (offset != 0) crypto_generichash(name->bytes + 1, DIGEST_BYTES, key.data, offset, NULL, 0);
    if (size != 0) memcpy(name->bytes + name->head_size, (const uint8_t *)key.data + offset, size);
    name->size = name->head_size + size;
    if (rest > PIECE_BYTES) name->bytes[name->size++] = 0;
    return (MDB_val){name->size, name->bytes};
}

/* Finds the first name with the same head that is not below *found. The result is LMDB's. */
static int find_name(MDB_cursor *cursor, const struct name *name, MDB_val *found)
{
    MDB_val nothing;
    int rc = mdb_cursor_get(cursor, found, &nothing, MDB_SET_RANGE);

    if (rc != 0) return rc;
    return sherd_bytes_has_prefix((struct sherd_bytes){found->mv_data, found->mv_size},
                                  (struct sherd_bytes){name->bytes, name->head_size})
               ? 0
               : MDB_NOTFOUND;
}

static int add_key(MDB_cursor *cursor, struct sherd_bytes key)
{
    int rc = 0;

    for (size_t offset = 0; rc == 0 && offset < key.size; offset += PIECE_BYTES) {
        struct name name;
        MDB_val piece = name_piece(&name, key, offset), nothing = {0, name.bytes};

        rc = mdb_cursor_put(cursor, &piece, &nothing, MDB_NOOVERWRITE);
        if (rc == MDB_KEYEXIST) rc = 0;
    }
    return rc;
}

/* Removes the last piece, and each piece before it that no other key goes on from. */
static int remove_key(MDB_cursor *cursor, struct sherd_bytes key)
{
    for (size_t offset = (key.size - 1) / PIECE_BYTES * PIECE_BYTES;; offset -= PIECE_BYTES) {
        struct name name;
        MDB_val piece = name_piece(&name, key, offset), nothing;
        int rc = mdb_cursor_get(cursor, &piece, &nothing, MDB_SET);

        if (rc == 0) rc = mdb_cursor_del(cursor, 0);
        if (rc != 0 || offset == 0) return rc == MDB_NOTFOUND ? 0 : rc;
        piece = (MDB_val){name.head_size, name.bytes};
        rc = find_name(cursor, &name, &piece);
        if (rc != MDB_NOTFOUND) return rc;
    }
}

/* Changes *at into the first key that is not below it. The result is LMDB's. */
static int seek_key(MDB_cursor *cursor, struct sherd_key_position *at)
{
    size_t offset = 0;
    bool is_passed = false; /* no key is left that goes on from the piece at `offset` */

    for (;;) {
        struct name name;
        MDB_val found = name_piece(&name, sherd_key_position_view(at), offset);

        if (is_passed) name.bytes[name.size - 1] = 1;

        int rc = find_name(cursor, &name, &found);

        is_passed = rc == MDB_NOTFOUND && offset != 0;
        if (is_passed) {
            at->size = offset + 1;
            offset -= PIECE_BYTES;
            continue;
        }
        if (rc != 0) return rc;

        size_t size = found.mv_size - name.head_size, piece_size = MIN(size, PIECE_BYTES);

        if (offset + size > SHERD_KEY_BYTES_MAX) return MDB_CORRUPTED;
        if (found.mv_size != name.size || memcmp(found.mv_data, name.bytes, name.size) != 0) {
            memcpy(at->bytes + offset, (uint8_t *)found.mv_data + name.head_size, piece_size);
            at->size = offset + piece_size;
        }
        if (size <= PIECE_BYTES) return 0;
        offset += PIECE_BYTES;
    }
}

struct sherd_key_file *sherd_key_file_new(const char *directory)
{
    size_t size = strlen(directory) + sizeof("/index");
    struct sherd_key_file *f = calloc(1, sizeof(*f) + size);

    if (f) snprintf(f->path, size, "%s/index", directory);
    return f;
}

static void end_reading(struct sherd_key_file *f)
{
    if (f->cursor) mdb_cursor_close(f->cursor);
    if (f->reader) mdb_txn_abort(f->reader);
    f->cursor = NULL;
    f->reader = NULL;
}

void sherd_key_file_clear(struct sherd_key_file *f)
{
    end_reading(f);
    if (f->env) mdb_env_close(f->env);
    f->env = NULL;
}

void sherd_key_file_free(struct sherd_key_file *f)
{
    if (f) sherd_key_file_clear(f);
    free(f);
}

static int create(struct sherd_key_file *f)
{
    int rc = mdb_env_create(&f->env);

    unlink(f->path); /* a process may have been killed just here */
    if (rc == 0) rc = mdb_env_set_mapsize(f->env, FIRST_MAP_BYTES);
    if (rc == 0)
        rc = mdb_env_open(f->env, f->path, MDB_NOSUBDIR | MDB_NOSYNC | MDB_NOLOCK | MDB_NORDAHEAD,
                          0600);
    unlink(f->path);
    if (rc != 0) sherd_key_file_clear(f);
    return rc;
}

/* Moves *at as sherd_key_file_apply() does. The result is LMDB's. */
static int commit_keys(struct sherd_key_file *f, enum sherd_key_file_change change,
                       struct sherd_key_tree *keys, struct sherd_key_position *at, size_t count)
{
    MDB_txn *txn = NULL;
    MDB_cursor *cursor = NULL;
    struct sherd_bytes key;
    int rc = mdb_txn_begin(f->env, NULL, 0, &txn);

    if (rc != 0) return rc;
    rc = mdb_dbi_open(txn, NULL, 0, &f->dbi);
    if (rc == 0) rc = mdb_cursor_open(txn, f->dbi, &cursor);
    while (rc == 0 && count-- > 0 && sherd_key_tree_seek(keys, sherd_key_position_view(at), &key)) {
        rc = change == SHERD_KEY_FILE_ADD ? add_key(cursor, key) : remove_key(cursor, key);
        sherd_key_position_set(at, key);
        sherd_key_position_pass(at);
    }
    if (rc == 0) return mdb_txn_commit(txn);
    mdb_txn_abort(txn);
    return rc;
}

/* If this fails, LMDB has no map any more, and the file can only be cleared. */
static int grow(struct sherd_key_file *f)
{
    MDB_envinfo info;

    mdb_env_info(f->env, &info);
    if (mdb_env_set_mapsize(f->env, 2 * info.me_mapsize) == 0) return 0;
    sherd_key_file_clear(f);
    return ENOTRECOVERABLE;
}

int sherd_key_file_apply(struct sherd_key_file *f, enum sherd_key_file_change change,
                         struct sherd_key_tree *keys, struct sherd_key_position *at, size_t count)
{
    struct sherd_key_position end = *at;
    struct sherd_bytes key;
    int rc = f->env ? 0 : create(f);

    end_reading(f);
    while (rc == 0 && (rc = commit_keys(f, change, keys, &end, count)) == MDB_MAP_FULL) {
        end = *at;
        rc = grow(f);
    }
    if (rc != 0) return errno_of(rc);
    while (count-- > 0 && sherd_key_tree_seek(keys, sherd_key_position_view(at), &key))
        sherd_key_tree_remove(keys, key);
    *at = end;
    if (!sherd_key_tree_seek(keys, sherd_key_position_view(at), &key)) at->size = 0;
    return 0;
}

int sherd_key_file_seek(struct sherd_key_file *f, struct sherd_bytes from,
                        struct sherd_key_position *out)
{
    int rc = 0;

    if (sherd_key_file_bytes(f) == 0) return 0;
    if (!f->reader) rc = mdb_txn_begin(f->env, NULL, MDB_RDONLY, &f->reader);
    if (rc == 0 && !f->cursor) rc = mdb_cursor_open(f->reader, f->dbi, &f->cursor);
    sherd_key_position_set(out, from);
    if (rc == 0) rc = seek_key(f->cursor, out);
    return rc == 0 ? 1 : rc == MDB_NOTFOUND ? 0 : errno_of(rc);
}

uint64_t sherd_key_file_bytes(const struct sherd_key_file *f)
{
    MDB_envinfo info;
    MDB_stat stat;

    if (!f->env || mdb_env_info(f->env, &info) != 0 || mdb_env_stat(f->env, &stat) != 0 ||
        info.me_last_txnid == 0)
        return 0;
    return (uint64_t)(info.me_last_pgno + 1) * stat.ms_psize;
}
