#include "server/store/lmdb/metadata.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

void sherd_lmdb_metadata_init(struct sherd_lmdb_metadata *meta, struct sherd_lmdb_env *env)
{
    meta->env = env;
}

void sherd_lmdb_metadata_fini(struct sherd_lmdb_metadata *meta)
{
    for (unsigned i = 0; i < SHERD_NOTES; i++) {
        if (meta->note_now[i].data != meta->note_synced[i].data) free(meta->note_now[i].data);
        free(meta->note_synced[i].data);
    }
}

/* Reading */

/* One piece of a note. *size: of the whole. 1; 0: it is not there; or negative errno. */
static int load_piece(struct sherd_lmdb_metadata *meta, uint8_t note, uint32_t piece,
                      uint32_t *size, struct sherd_bytes *out)
{
    uint8_t name[SHERD_LMDB_NOTE_KEY_BYTES_MAX] = {0};
    struct sherd_bytes bytes;
    struct sherd_bytes_reader in;
    MDB_val key = sherd_lmdb_val(name, sizeof(name)), value;
    int rc;

    sherd_lmdb_piece_key('n', note, piece, name);
    rc = mdb_get(meta->env->txn, meta->env->notes, &key, &value);
    if (rc == MDB_NOTFOUND) return 0;
    if (rc != 0) return sherd_lmdb_errno(rc);
    if (sherd_stored_check(sherd_lmdb_bytes(key), sherd_lmdb_bytes(value), &bytes) < 0)
        return -EUCLEAN;
    in = sherd_bytes_read(bytes);
    *size = sherd_bytes_take_u32(&in);
    *out = sherd_bytes_take(&in, sherd_bytes_left(&in));
    return in.broken ? -EUCLEAN : 1;
}

/* The look at the whole has found all of its pieces. */
static int load_note(struct sherd_lmdb_metadata *meta, uint8_t number)
{
    struct sherd_lmdb_note *note = &meta->note_now[number];
    struct sherd_bytes bytes = {NULL, 0};
    uint32_t size = 0;
    int rc = load_piece(meta, number, 0, &size, &bytes);

    if (rc <= 0) return rc;
    note->data = malloc((size_t)size + 1);
    if (!note->data) return -ENOMEM;
    for (uint32_t i = 0; rc == 1 && i < sherd_lmdb_pieces(size); i++) {
        rc = load_piece(meta, number, i, &size, &bytes);
        if (rc == 1) sherd_bytes_put(note->data + note->size, bytes);
        if (rc == 1) note->size += bytes.size;
    }
    meta->note_synced[number] = *note;
    return rc < 0 ? rc : rc == 1 && note->size == size ? 0 : -EUCLEAN;
}

int sherd_lmdb_metadata_load(struct sherd_lmdb_metadata *meta)
{
    for (unsigned i = 0; i < SHERD_NOTES; i++) {
        const struct sherd_lmdb_note *note = &meta->note_now[i];
        int rc = load_note(meta, (uint8_t)i);
        if (rc < 0) return rc;
        if (sherd_crc32c(note->data, note->size) != meta->now.note_crcs[i]) return -EUCLEAN;
    }
    return 0;
}

/* Writing */

int sherd_lmdb_metadata_put(struct sherd_lmdb_metadata *meta, struct sherd_bytes key,
                            struct sherd_bytes bytes)
{
    MDB_val name = sherd_lmdb_val(key.data, key.size), value;
    int rc = sherd_lmdb_env_reserve(meta->env, bytes.size + SHERD_STORED_CRC_BYTES);

    if (rc < 0) return rc;
    sherd_bytes_put_u32(sherd_bytes_put(meta->env->value, bytes), sherd_stored_crc(key, bytes));
    value = sherd_lmdb_val(meta->env->value, bytes.size + SHERD_STORED_CRC_BYTES);
    return mdb_put(meta->env->txn, meta->env->notes, &name, &value, 0);
}

int sherd_lmdb_metadata_put_piece(struct sherd_lmdb_metadata *meta, uint8_t note, uint32_t piece,
                                  struct sherd_bytes bytes)
{
    uint8_t name[SHERD_LMDB_NOTE_KEY_BYTES_MAX] = {0};
    int rc = 0;

    for (const char *kind = "nc"; rc == 0 && *kind != '\0'; kind++) {
        sherd_lmdb_piece_key(*kind, note, piece, name);
        rc = sherd_lmdb_metadata_put(meta, (struct sherd_bytes){name, sizeof(name)}, bytes);
    }
    return rc;
}

/* Of a longer note that was there before. */
static int drop_pieces(struct sherd_lmdb_metadata *meta, uint8_t note, uint32_t from)
{
    uint8_t name[SHERD_LMDB_NOTE_KEY_BYTES_MAX] = {0};
    int rc = 0;

    for (const char *kind = "nc"; *kind != '\0'; kind++) {
        for (uint32_t piece = from; rc == 0; piece++) {
            MDB_val key = sherd_lmdb_val(name, sizeof(name));
            sherd_lmdb_piece_key(*kind, note, piece, name);
            rc = mdb_del(meta->env->txn, meta->env->notes, &key, NULL);
        }
        if (rc != MDB_NOTFOUND) return rc;
        rc = 0;
    }
    return 0;
}

static int put_pieces(struct sherd_lmdb_metadata *meta, uint8_t note, struct sherd_bytes bytes)
{
    uint8_t value[sizeof(uint32_t) + SHERD_LMDB_PIECE_BYTES];
    uint32_t size = (uint32_t)bytes.size, count = sherd_lmdb_pieces(size);
    int rc = drop_pieces(meta, note, count);

    for (uint32_t i = 0; rc == 0 && i < count; i++) {
        const uint8_t *from = (const uint8_t *)bytes.data + (size_t)i * SHERD_LMDB_PIECE_BYTES;
        uint8_t *at = sherd_bytes_put_u32(value, size);
        at = sherd_bytes_put(at, (struct sherd_bytes){from, sherd_lmdb_piece_bytes(size, i)});
        rc = sherd_lmdb_metadata_put_piece(meta, note, i,
                                           (struct sherd_bytes){value, (size_t)(at - value)});
    }
    return rc;
}

int sherd_lmdb_metadata_save(struct sherd_lmdb_metadata *meta, enum sherd_store_note note,
                             struct sherd_lmdb_note copy)
{
    struct sherd_lmdb_note *now = &meta->note_now[note];
    int rc = put_pieces(meta, (uint8_t)note, (struct sherd_bytes){copy.data, copy.size});

    meta->env->changed = true;
    if (rc != 0) return rc;
    if (now->data != meta->note_synced[note].data) free(now->data);
    *now = copy;
    meta->now.note_crcs[note] = sherd_crc32c(copy.data, copy.size);
    return 0;
}

static int put_part(struct sherd_lmdb_metadata *meta, unsigned partition)
{
    const struct sherd_lmdb_part *part = &meta->now.parts[partition];
    const uint8_t key[] = {'p', (uint8_t)(partition >> 8), (uint8_t)partition};
    uint8_t bytes[SHERD_LMDB_PART_BYTES], *at = bytes;

    at = sherd_bytes_put_u32(at, part->generation);
    at = sherd_bytes_put_u64(at, part->stats.keys);
    at = sherd_bytes_put_u64(at, part->digest ^ meta->env->folder->identity);
    sherd_bytes_put_u8(at, part->damaged);
    return sherd_lmdb_metadata_put(meta, (struct sherd_bytes){key, sizeof(key)},
                                   (struct sherd_bytes){bytes, sizeof(bytes)});
}

static int put_state(struct sherd_lmdb_metadata *meta)
{
    uint8_t bytes[SHERD_LMDB_STATE_BYTES], *at = bytes;

    at = sherd_bytes_put_u64(at, mdb_txn_id(meta->env->txn) ^ meta->env->folder->identity);
    at = sherd_bytes_put_u64(at, meta->now.next_id);
    for (unsigned i = 0; i < SHERD_NOTES; i++)
        at = sherd_bytes_put_u32(at, meta->now.note_crcs[i]);
    if (!meta->now.has_older_format) at = sherd_bytes_put_u64(at, meta->now.tail_id);
    return sherd_lmdb_metadata_put(meta, (struct sherd_bytes){"s", 1},
                                   (struct sherd_bytes){bytes, (size_t)(at - bytes)});
}

int sherd_lmdb_metadata_put_format(struct sherd_lmdb_metadata *meta)
{
    uint8_t format[sizeof(uint32_t)];

    sherd_bytes_put_u32(format,
                        meta->now.has_older_format ? SHERD_LMDB_FORMAT_OLDEST : SHERD_LMDB_FORMAT);
    return sherd_lmdb_metadata_put(meta, (struct sherd_bytes){"f", 1},
                                   (struct sherd_bytes){format, sizeof(format)});
}

int sherd_lmdb_metadata_put_totals(struct sherd_lmdb_metadata *meta)
{
    int rc = sherd_lmdb_metadata_put_format(meta); /* the store may have had the one before */

    for (unsigned p = 0; rc == 0 && p < meta->now.part_count; p++)
        if (meta->touched[p]) rc = put_part(meta, p);
    return rc == 0 ? put_state(meta) : rc;
}

/* The end of a turn */

static void free_note(struct sherd_lmdb_note *note, const struct sherd_lmdb_note *other)
{
    if (note->data != other->data) free(note->data);
    *note = *other;
}

void sherd_lmdb_metadata_keep(struct sherd_lmdb_metadata *meta)
{
    sherd_lmdb_copy_totals(&meta->synced, &meta->now);
    for (unsigned i = 0; i < SHERD_NOTES; i++)
        free_note(&meta->note_synced[i], &meta->note_now[i]);
    memset(meta->touched, 0, meta->now.part_count);
}

void sherd_lmdb_metadata_undo(struct sherd_lmdb_metadata *meta)
{
    memset(meta->touched, 0, meta->now.part_count);
    sherd_lmdb_copy_totals(&meta->now, &meta->synced);
    for (unsigned i = 0; i < SHERD_NOTES; i++)
        free_note(&meta->note_now[i], &meta->note_synced[i]);
}
