#include "server/store/disk/upgrade/upgrade.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sherd/ecc.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/base/sparse.h"
#include "server/store/disk/upgrade/check.h"

enum {
    TABLE_BYTES = 16 << 20,
    GROUP_BYTES = 4 << 20,
    TAIL_BYTES_MAX = 1 << 20,
    PROGRESS_US = 2000000,
    LOST_ADDRESS = 1, /* of a shard that format 4 lacks: segments begin above it */
};

struct pair {
    uint64_t key, value;
};

struct upgrade {
    struct sherd_disk_checkpoint *checkpoint;
    struct sherd_disk_state *state;
    struct sherd_disk_scrub *scrub;
    struct sherd_lmdb_rest *old;
    struct sherd_disk_buffer notes[SHERD_LMDB_NOTES_KEPT];
    struct sherd_disk_buffer
        pairs; /* the starts and sizes of files, or shards' ids and addresses */
    struct sherd_disk_buffer bytes; /* the tail, a shard, or relocated records */
    uint64_t shard_id;              /* of those bytes */
    struct sherd_stored_name shard_name;
    uint64_t done, total, told_us;
    struct sherd_lmdb_totals totals;
};

static void tell_progress(struct upgrade *u, const char *what)
{
    uint64_t now_us = sherd_clock_now_us();

    if (now_us - u->told_us < PROGRESS_US) return;
    u->told_us = now_us;
    log_info("upgrading %s: %" PRIu64 " of %" PRIu64 " %s", u->state->folder.path, u->done,
             u->total, what);
}

static int add_pair(void *context, uint64_t key, uint64_t value)
{
    struct sherd_disk_buffer *pairs = context;

    if (sherd_disk_buffer_reserve(pairs, sizeof(struct pair)) < 0) return -ENOMEM;
    *(struct pair *)(pairs->data + pairs->size) = (struct pair){key, value};
    pairs->size += sizeof(struct pair);
    return 0;
}

static int compare_pairs(const void *a, const void *b)
{
    const struct pair *x = a, *y = b;

    return (x->key > y->key) - (x->key < y->key);
}

/* ---- node metadata ---- */

/* A piece, or its copy. The check has seen that they fit together. */
static int take_piece(void *context, struct sherd_bytes key, struct sherd_bytes value)
{
    struct upgrade *u = context;
    const uint8_t *name = key.data;
    struct sherd_bytes_reader in = sherd_bytes_read(value);
    uint32_t size = sherd_bytes_take_u32(&in), piece = (uint32_t)name[2] << 8 | name[3];

    if (name[1] >= SHERD_LMDB_NOTES_KEPT || piece >= sherd_lmdb_pieces(size)) return -EUCLEAN;

    struct sherd_disk_buffer *note = &u->notes[name[1]];

    if (note->size != 0 && note->size != size) return -EUCLEAN;
    if (sherd_disk_buffer_reserve(note, size - note->size) < 0) return -ENOMEM;
    note->size = size;
    sherd_bytes_put(note->data + (size_t)piece * SHERD_LMDB_PIECE_BYTES,
                    sherd_bytes_take(&in, sherd_lmdb_piece_bytes(size, piece)));
    return 0;
}

static int read_notes(struct upgrade *u, const struct sherd_store_disk_config *config)
{
    struct sherd_bytes notes[SHERD_NOTES] = {};
    int rc = sherd_lmdb_rest_each(u->old, SHERD_LMDB_NOTES, take_piece, u);

    for (unsigned i = 0; rc == 0 && i < SHERD_LMDB_NOTES_KEPT; i++) {
        notes[i] = sherd_disk_buffer_view(&u->notes[i]);
        if (notes[i].size != 0 &&
            sherd_crc32c(notes[i].data, notes[i].size) != u->totals.note_crcs[i])
            rc = -EUCLEAN;
    }
    return rc == 0 && config->admit ? config->admit(config->context, notes) : rc;
}

/* ---- the segments of format 6 ---- */

static int take_tail(void *context, struct sherd_bytes key, struct sherd_bytes value)
{
    struct upgrade *u = context;
    uint64_t address = sherd_lmdb_tail_address(&u->totals, key, value.size);

    sherd_bytes_put(u->bytes.data + (address - u->totals.tail_id), value);
    return 0;
}

/* The newest shards were in `data`. They get a file that the earlier release ignores. */
static int write_tail(struct upgrade *u)
{
    uint64_t start = u->totals.tail_id, size = u->totals.next_id - start;

    if (start == 0 || size > TAIL_BYTES_MAX) return -EUCLEAN;
    if (sherd_disk_buffer_reserve(&u->bytes, size) < 0) return -ENOMEM;
    memset(u->bytes.data, 0, size);

    int rc = sherd_lmdb_rest_each(u->old, SHERD_LMDB_SHARDS, take_tail, u);
    int fd = rc < 0 ? rc
                    : sherd_disk_folder_open_segment(&u->state->folder, start,
                                                     O_WRONLY | O_CREAT | O_TRUNC);

    if (fd < 0) return fd;
    rc = sherd_disk_write_at(fd, (struct sherd_bytes){u->bytes.data, size}, 0);
    if (rc == 0 && fsync(fd) < 0) rc = -errno;
    close(fd);
    return rc < 0 ? rc : sherd_disk_segments_add(&u->state->totals.segments, start, start + size);
}

static int adopt_segments(struct upgrade *u)
{
    int rc = sherd_disk_folder_list_segments(&u->state->folder, add_pair, &u->pairs);

    if (rc == 0) rc = add_pair(&u->pairs, u->totals.tail_id, 0);
    if (rc < 0) return rc;

    struct pair *files = (struct pair *)u->pairs.data;

    qsort(files, u->pairs.size / sizeof(*files), sizeof(*files), compare_pairs);
    for (const struct pair *f = files; rc == 0 && f->key < u->totals.tail_id; f++)
        if (f->key != 0 && f->value != 0)
            rc = sherd_disk_segments_add(&u->state->totals.segments, f->key,
                                         MIN(f->key + f->value, f[1].key));
    return rc < 0 ? rc : write_tail(u);
}

/* ---- the shards of format 4 ---- */

static int write_group(struct sherd_disk_state *s)
{
    sherd_disk_log_submit(&s->log);
    sherd_disk_workers_await(&s->workers, &s->log.job);
    return s->log.fault;
}

static int append_shard(struct upgrade *u)
{
    struct sherd_disk_log *log = &u->state->log;
    const struct sherd_disk_name name = {u->shard_name.partition, 0, u->shard_name.hash};

    if (u->bytes.size == 0) return 0;

    int rc = sherd_disk_log_reserve(log, u->bytes.size, 0);

    if (rc == 0) rc = add_pair(&u->pairs, u->shard_id, sherd_disk_log_end(log));
    if (rc < 0) return rc;
    sherd_disk_log_add_shard(log, name, sherd_disk_buffer_view(&u->bytes));
    u->done += u->bytes.size;
    u->bytes.size = 0;
    tell_progress(u, "bytes of shards");
    return sherd_disk_log_backlog(log) >= GROUP_BYTES ? write_group(u->state) : 0;
}

/* A shard that lacks a piece gets the wrong size, and is repaired like any damaged one. */
static int take_shard_piece(void *context, struct sherd_bytes key, struct sherd_bytes value)
{
    struct upgrade *u = context;
    struct sherd_stored_name name;
    uint64_t id;
    uint16_t piece;
    int rc = sherd_stored_split_piece(key, &id, &name, &piece) < 0 ? -EUCLEAN : 0;

    if (rc == 0 && id != u->shard_id) rc = append_shard(u);
    if (rc == 0) rc = sherd_disk_buffer_reserve(&u->bytes, value.size);
    if (rc < 0) return rc;
    u->shard_id = id;
    u->shard_name = name;
    sherd_bytes_put(u->bytes.data + u->bytes.size, value);
    u->bytes.size += value.size;
    return 0;
}

static int copy_shards(struct upgrade *u)
{
    u->total = u->totals.shard_bytes;

    int rc = sherd_lmdb_rest_each(u->old, SHERD_LMDB_SHARDS, take_shard_piece, u);

    if (rc == 0) rc = append_shard(u);
    return rc < 0 ? rc : write_group(u->state);
}

/* ---- records ---- */

static int readdress(void *context, size_t size, uint64_t *address)
{
    struct upgrade *u = context;

    if (u->totals.has_older_format) {
        const struct pair *moved =
            bsearch(&(struct pair){*address, 0}, u->pairs.data, u->pairs.size / sizeof(*moved),
                    sizeof(*moved), compare_pairs);

        *address = moved ? moved->value : LOST_ADDRESS;
    }

    const struct sherd_disk_segment *s =
        sherd_disk_segments_find(&u->state->totals.segments, *address);

    if (!s || *address + SHERD_DISK_HEADER_BYTES + size > s->end)
        sherd_disk_scrub_suspect(u->scrub, *address, *address + 1);
    return 0;
}

static int put(struct upgrade *u, struct sherd_bytes key, struct sherd_bytes value)
{
    return sherd_disk_state_apply(u->state, &(struct sherd_disk_change){
                                                key, {"", 0},
                                                 value
    });
}

static int take_records(void *context, struct sherd_bytes key, struct sherd_bytes value)
{
    struct upgrade *u = context;
    struct sherd_bytes records = {value.data, value.size - SHERD_STORED_CRC_BYTES};
    uint8_t bytes[SHERD_DISK_EXPIRY_BYTES];
    struct sherd_stored_name old;

    if (sherd_stored_split(key, &old) < 0) return -EUCLEAN;

    const struct sherd_disk_name name = {old.partition, 0, old.hash};
    uint64_t expires_ms = sherd_stored_expiry(records);
    int rc = sherd_disk_buffer_set(&u->bytes, records);

    if (rc == 0) rc = sherd_stored_relocate(records, u->bytes.data, readdress, u);
    if (rc == 0)
        rc = put(u, sherd_disk_key(SHERD_DISK_RECORDS, name, bytes),
                 sherd_disk_buffer_view(&u->bytes));
    if (rc == 0 && expires_ms != 0)
        rc = put(u, sherd_disk_expiry_key(expires_ms, name, bytes), (struct sherd_bytes){"", 1});
    u->done++;
    tell_progress(u, "records");
    if (rc == 0 && sherd_disk_table_bytes(u->state->active) >= TABLE_BYTES)
        rc = sherd_disk_checkpoint_complete(u->checkpoint);
    return rc == -EUCLEAN ? -EIO : rc; /* the walk would take that for damage of the old file */
}

static int copy_records(struct upgrade *u)
{
    u->done = u->total = 0;
    for (uint16_t p = 0; p < SHERD_PARTITIONS; p++) {
        u->total += u->totals.parts[p].keys;
        if (u->totals.parts[p].damaged) sherd_disk_totals_mark_damaged(&u->state->totals, p);
    }
    u->checkpoint->keeps_segments = true;

    int rc = sherd_lmdb_rest_each(u->old, SHERD_LMDB_RECORDS, take_records, u);

    for (uint8_t i = 0; rc == 0 && i < SHERD_LMDB_NOTES_KEPT; i++)
        rc = put(u,
                 (struct sherd_bytes){
                     (uint8_t[]){SHERD_DISK_NOTE, i},
                     2
        },
                 sherd_disk_buffer_view(&u->notes[i]));
    if (rc == 0) rc = sherd_disk_checkpoint_complete(u->checkpoint);
    u->checkpoint->keeps_segments = false;
    return rc;
}

static int convert(struct upgrade *u)
{
    struct sherd_disk_state *s = u->state;
    int rc = sherd_disk_buffer_reserve(&u->pairs, 0);

    log_info("upgrading %s from format %d", s->folder.path, u->totals.has_older_format ? 4 : 6);
    if (rc == 0 && u->totals.has_older_format) {
        rc = sherd_disk_folder_remove_segments(&s->folder); /* of an upgrade that was cut short */
        if (rc == 0)
            rc = sherd_disk_segments_add(&s->totals.segments, LOST_ADDRESS + 1, LOST_ADDRESS + 1);
    } else if (rc == 0) {
        rc = adopt_segments(u);
    }
    if (rc == 0) rc = sherd_disk_index_open(&s->folder, true, &s->reader.index);
    if (rc < 0) return rc;
    sherd_disk_log_init(&s->log, &s->folder, &s->workers, &s->totals, 0);
    if (u->totals.has_older_format) rc = copy_shards(u);
    if (rc == 0) rc = copy_records(u);
    /* A read error may pass, and other nodes may share its cause. */
    if (rc == 0 && sherd_lmdb_rest_met_bad_disk(u->old)) rc = -EIO;
    if (rc == 0) rc = sherd_disk_folder_mark_current(&s->folder);
    if (rc < 0) return rc;
    log_info("upgraded %s: %" PRIu64 " records", s->folder.path, u->done);
    return 0;
}

/* What a failed upgrade has written would only take space from the earlier release. */
static void take_back(struct upgrade *u)
{
    struct sherd_disk_state *s = u->state;
    enum sherd_disk_content content = SHERD_DISK_CURRENT;

    if (sherd_disk_folder_inspect(&s->folder, &content) < 0 || content != SHERD_DISK_UNKNOWN)
        return;
    sherd_disk_index_close(s->reader.index);
    s->reader.index = nullptr;
    sherd_disk_folder_remove_tree(&s->folder, "index");
    if (u->totals.has_older_format) sherd_disk_folder_remove_segments(&s->folder);
}

int sherd_disk_upgrade(struct sherd_disk_checkpoint *checkpoint, struct sherd_disk_scrub *scrub,
                       const struct sherd_store_disk_config *config)
{
    struct sherd_disk_state *s = checkpoint->state;
    int fd = sherd_disk_folder_open_data(&s->folder);

    if (fd < 0) return fd;

    struct upgrade *u = sherd_sparse_alloc(sizeof(*u));
    int rc = u ? sherd_lmdb_rest_find(fd, s->folder.identity, &u->totals, &u->old) : -ENOMEM;

    if (rc == 0) {
        u->checkpoint = checkpoint;
        u->state = s;
        u->scrub = scrub;
        u->told_us = sherd_clock_now_us();
        rc = read_notes(u, config);
        if (rc == 0 && (rc = convert(u)) < 0) take_back(u);
    }
    if (u) {
        sherd_lmdb_rest_free(u->old);
        for (unsigned i = 0; i < SHERD_LMDB_NOTES_KEPT; i++)
            sherd_disk_buffer_fini(&u->notes[i]);
        sherd_disk_buffer_fini(&u->pairs);
        sherd_disk_buffer_fini(&u->bytes);
    }
    free(u);
    close(fd);
    return rc;
}
