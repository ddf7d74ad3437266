#include "server/store/lmdb/lmdb.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <stdlib.h>

#include "client/base/sparse.h"
#include "coord/base/assert.h"
#include "coord/wire/wire.h"
#include "server/store/lmdb/open.h"
#include "server/store/lmdb/prefetch.h"
#include "server/store/lmdb/rewrite.h"

enum { META_BYTES = 2 * 4096 }; /* of an empty data file */

struct sherd_lmdb {
    struct sherd_store store; /* first: struct sherd_store * points here */
    struct sherd_lmdb_folder folder;
    struct sherd_lmdb_env env;
    struct sherd_lmdb_metadata metadata;
    struct sherd_lmdb_space space;
    struct sherd_lmdb_journal journal;
    struct sherd_lmdb_shards shards;
    struct sherd_lmdb_cleaner cleaner;
    struct sherd_lmdb_compactor compactor;
    struct sherd_lmdb_prefetch prefetch;
    struct sherd_lmdb_turn turn;
    bool was_written; /* a record was changed or dropped in this turn */
    uint32_t failed_syncs;
    /* What next() has shown last, if no other key of its hash follows it, and nothing was shown or
     * changed since. Otherwise the key is empty. */
    struct sherd_store_key end_of_hash;

    /* What views point to. A handle is the address of a byte of `handles`. */
    uint8_t handles[SHERD_ENTRIES_MAX];
    zmq_msg_t frames[SHERD_ENTRIES_MAX]; /* of those that `framed` has a bit for */
    uint16_t framed;
    uint8_t record_bytes[SHERD_STORED_RECORD_BYTES_MAX];
    uint8_t shard_bytes[SHERD_ENTRIES_MAX][SHERD_SHARD_SMALL_MAX];
};

/* Where a key's record is among those with its hash. */
struct place {
    struct sherd_stored_name name;
    struct sherd_bytes bytes;          /* the value without its CRC; size 0: there is none */
    size_t begin, end;                 /* of the record; equal: it would be there */
    struct sherd_stored_record stored; /* all zero: there is none */
};

static struct sherd_lmdb *lmdb_of(struct sherd_store *s) { return (struct sherd_lmdb *)s; }

struct sherd_lmdb_turn *sherd_lmdb_turn_of(struct sherd_store *s) { return &lmdb_of(s)->turn; }

static const struct sherd_lmdb_part *part_of(struct sherd_lmdb *m, uint16_t partition)
{
    SHERD_ASSERT(partition < SHERD_PARTITIONS);
    return &m->metadata.now.parts[partition];
}

/* Reading */

/* Of a result of the journal: a damaged record costs its partition, and no more. */
static int read_error(struct sherd_lmdb *m, int rc)
{
    return rc == -EUCLEAN ? rc : sherd_lmdb_turn_read_error(&m->turn, rc);
}

static int find_key(struct place *p, struct sherd_bytes key)
{
    struct sherd_bytes_reader in = sherd_bytes_read(p->bytes);
    int rc = 0, order = -1;

    while (order < 0 && (rc = sherd_stored_next(&in, &p->stored)) == 1) {
        p->begin = p->end;
        p->end = p->bytes.size - sherd_bytes_left(&in);
        order = sherd_store_compare_keys(p->stored.key, key);
    }
    if (rc < 0) return rc;
    if (order == 0) return 0;
    p->stored = (struct sherd_stored_record){0};
    if (order > 0)
        p->end = p->begin;
    else
        p->begin = p->end;
    return 0;
}

/* Finds a key's record; views into the database, until it changes. */
static int locate(struct sherd_lmdb *m, const struct sherd_store_key *key, struct place *out)
{
    int rc = sherd_lmdb_turn_begin(&m->turn);

    memset(out, 0, sizeof(*out));
    if (rc < 0) return rc;
    if (part_of(m, key->partition)->damaged) return -EUCLEAN;
    out->name = sherd_lmdb_name(&m->metadata.now, key->partition, key->hash);
    rc = sherd_lmdb_journal_get(&m->journal, key->partition, key->hash, &out->bytes);
    if (rc != 0) return read_error(m, rc);
    return find_key(out, key->key) < 0 ? -EUCLEAN : 0;
}

static void drop_frames(struct sherd_lmdb *m)
{
    for (unsigned i = 0; i < SHERD_ENTRIES_MAX; i++)
        if (m->framed >> i & 1) zmq_msg_close(&m->frames[i]);
    m->framed = 0;
}

/* Copies a shard to where its view may stay. One that is missing, or that the disk does not give,
 * stays without: as one that does not fit its CRC. */
static int load_shard(struct sherd_lmdb *m, struct sherd_stored_name name,
                      struct sherd_stored_record *stored, uint8_t i)
{
    struct sherd_lmdb_shard shard = sherd_lmdb_shard_of(name, stored, i);
    void *to = m->shard_bytes[i];
    int rc;

    if (shard.size > SHERD_SHARD_SMALL_MAX) {
        if (zmq_msg_init_size(&m->frames[i], shard.size) < 0) return -ENOMEM;
        m->framed |= (uint16_t)(1u << i);
        to = zmq_msg_data(&m->frames[i]);
    }
    rc = sherd_lmdb_shard_copy(&m->shards, &shard, to);
    if (rc == 0) stored->record.entries[i].shard.data = to;
    if (rc == -EIO) m->store.unreadable |= (uint16_t)(1u << i);
    return rc == -ENOMEM ? rc : 0;
}

static int load_shards(struct sherd_lmdb *m, struct sherd_stored_name name,
                       struct sherd_stored_record *stored)
{
    for (uint8_t i = 0; i < stored->record.count; i++) {
        if (!stored->record.entries[i].has_shard || stored->shard_ids[i] == 0) continue;
        int rc = load_shard(m, name, stored, i);
        if (rc < 0) return rc;
    }
    sherd_store_check_shards(&m->store, &stored->record);
    return 0;
}

/* Shows a record: copied, so that the views stay when the database changes. `key` may be NULL. */
static int show(struct sherd_lmdb *m, struct sherd_stored_name name, struct sherd_bytes bytes,
                bool with_shards, struct sherd_bytes *key, struct sherd_record *out)
{
    struct sherd_stored_record stored;
    struct sherd_bytes_reader in;
    int rc = 0;

    drop_frames(m);
    m->end_of_hash.key.size = 0;
    m->store.damaged = m->store.unreadable = 0;
    SHERD_ASSERT(bytes.size <= sizeof(m->record_bytes));
    sherd_bytes_put(m->record_bytes, bytes);
    in = sherd_bytes_read((struct sherd_bytes){m->record_bytes, bytes.size});
    stored.record.count = 0;
    stored.record.promised = stored.record.refused = SHERD_BALLOT_ZERO;
    if (sherd_stored_next(&in, &stored) < 0) return -EUCLEAN;
    if (with_shards) rc = load_shards(m, name, &stored);
    if (rc < 0) return rc;
    out->promised = stored.record.promised;
    out->refused = stored.record.refused;
    out->count = stored.record.count;
    for (uint8_t i = 0; i < out->count; i++) {
        out->entries[i] = stored.record.entries[i];
        out->entries[i].handle = &m->handles[i];
    }
    if (key) *key = stored.key;
    return 0;
}

static int lmdb_load(struct sherd_store *s, const struct sherd_store_key *key, bool with_shards,
                     struct sherd_record *out)
{
    struct sherd_lmdb *m = lmdb_of(s);
    struct place place;
    int rc = locate(m, key, &place);

    if (rc < 0) return rc;
    return show(m, place.name,
                (struct sherd_bytes){(const uint8_t *)place.bytes.data + place.begin,
                                     place.end - place.begin},
                with_shards, NULL, out);
}

static void lmdb_expect(struct sherd_store *s, const struct sherd_store_key *keys,
                        const bool *with_shards, size_t count)
{
    struct sherd_lmdb *m = lmdb_of(s);

    if (count == 0 || sherd_lmdb_turn_begin(&m->turn) < 0) return; /* load() will say why */
    int rc = sherd_lmdb_prefetch_keys(&m->prefetch, keys, with_shards, count);
    if (rc != 0) sherd_lmdb_turn_read_error(&m->turn, rc);
}

static zmq_msg_t *lmdb_frame(struct sherd_store *s, void *handle)
{
    struct sherd_lmdb *m = lmdb_of(s);
    ptrdiff_t i = (uint8_t *)handle - m->handles;

    SHERD_ASSERT(i >= 0 && i < SHERD_ENTRIES_MAX);
    return m->framed >> i & 1 ? &m->frames[i] : NULL;
}

/* The first record of a value that is above the cursor: its bytes; size 0: there is none. */
static int first_above(struct sherd_bytes bytes, const struct sherd_bytes *above,
                       struct sherd_bytes *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(bytes);
    struct sherd_stored_record stored;
    const uint8_t *begin = in.at;
    int rc = 0;

    *out = (struct sherd_bytes){NULL, 0};
    for (; (rc = sherd_stored_next(&in, &stored)) == 1; begin = in.at) {
        if (above && sherd_store_compare_keys(stored.key, *above) <= 0) continue;
        *out = (struct sherd_bytes){begin, (size_t)(in.at - begin)};
        return 0;
    }
    return rc;
}

/* If so, a walk need not find, check and parse the records of the cursor's hash a second time. A
 * fault undoes the turn, which may bring a record back. */
static bool is_end_of_hash(const struct sherd_lmdb *m, uint16_t partition,
                           const struct sherd_store_key *cursor)
{
    const struct sherd_store_key *end = &m->end_of_hash;

    return end->key.size != 0 && m->env.fault == 0 && partition == end->partition &&
           cursor->hash == end->hash && end->hash != UINT64_MAX &&
           sherd_store_compare_keys(cursor->key, end->key) == 0;
}

/* The next record after the cursor. */
struct found {
    uint64_t hash;
    struct sherd_bytes bytes;
    bool is_last; /* of its hash */
};

/* MDB_NOTFOUND: there is none. */
static int seek(struct sherd_lmdb *m, uint16_t partition, const struct sherd_store_key *cursor,
                struct found *out)
{
    for (out->hash = cursor->hash + is_end_of_hash(m, partition, cursor);; out->hash++) {
        struct sherd_bytes all;
        int rc = sherd_lmdb_journal_seek(&m->journal, partition, &out->hash, &all);
        if (rc != 0) return rc;
        if (first_above(all, out->hash == cursor->hash ? &cursor->key : NULL, &out->bytes) < 0)
            return -EUCLEAN;
        if (out->bytes.size != 0) {
            out->is_last = (const uint8_t *)out->bytes.data + out->bytes.size ==
                           (const uint8_t *)all.data + all.size;
            return 0;
        }
        if (out->hash == UINT64_MAX) return MDB_NOTFOUND;
    }
}

static int lmdb_next(struct sherd_store *s, uint16_t partition,
                     const struct sherd_store_key *cursor, bool with_shards,
                     struct sherd_store_key *key, struct sherd_record *out)
{
    struct sherd_lmdb *m = lmdb_of(s);
    struct found found = {0};
    struct sherd_bytes name = {NULL, 0};
    int rc = sherd_lmdb_turn_begin(&m->turn);

    if (rc < 0) return rc;
    if (part_of(m, partition)->damaged) return -EUCLEAN;
    if (with_shards) rc = sherd_lmdb_prefetch_after(&m->prefetch, partition, cursor);
    if (rc == 0) rc = seek(m, partition, cursor, &found);
    if (rc != 0) return rc == MDB_NOTFOUND ? 0 : read_error(m, rc);
    rc = show(m, sherd_lmdb_name(&m->metadata.now, partition, found.hash), found.bytes, with_shards,
              &name, out);
    if (rc < 0) return rc;
    *key = (struct sherd_store_key){partition, found.hash, name};
    if (found.is_last) m->end_of_hash = *key;
    return 1;
}

/* Changing */

/* The value with another record, or none, in that place. -ENOMEM: nothing changed. */
static int make_value(struct sherd_lmdb *m, const struct place *p,
                      const struct sherd_stored_record *after, struct sherd_bytes *out)
{
    const uint8_t *before = p->bytes.data;
    bool is_any = sherd_stored_is_any(&after->record);
    size_t rest = p->bytes.size - p->end;
    size_t size = p->begin + (is_any ? sherd_stored_bytes(after) : 0) + rest;
    uint8_t *at = NULL;
    int rc = sherd_lmdb_env_reserve(&m->env, size + SHERD_STORED_CRC_BYTES);

    if (rc < 0) return rc;
    at = sherd_bytes_put(m->env.value, (struct sherd_bytes){before, p->begin});
    if (is_any) at = sherd_stored_put(at, after);
    at = sherd_bytes_put(at, (struct sherd_bytes){before + p->end, rest});
    SHERD_ASSERT(at == m->env.value + size);
    *out = (struct sherd_bytes){m->env.value, size};
    return 0;
}

static bool names_shard(const struct sherd_stored_record *r, uint64_t id)
{
    for (uint8_t i = 0; i < r->record.count; i++)
        if (r->shard_ids[i] == id) return true;
    return false;
}

/* Puts the large shards that only `after` names, releases those that only the record before did. */
static int change_shards(struct sherd_lmdb *m, const struct place *p,
                         const struct sherd_stored_record *after)
{
    int rc = 0;

    for (uint8_t i = 0; i < p->stored.record.count; i++) {
        struct sherd_lmdb_shard shard = sherd_lmdb_shard_of(p->name, &p->stored, i);
        if (shard.address != 0 && !names_shard(after, shard.address))
            sherd_lmdb_shard_release(&m->shards, &shard);
    }
    for (uint8_t i = 0; rc == 0 && i < after->record.count; i++) {
        struct sherd_lmdb_shard shard = sherd_lmdb_shard_of(p->name, after, i);
        if (shard.address == 0 || names_shard(&p->stored, shard.address)) continue;
        rc = sherd_lmdb_shard_put(&m->shards, &shard, after->record.entries[i].shard.data);
        m->space.put_bytes += sherd_lmdb_shard_bytes(&shard);
    }
    return rc;
}

/* Puts `after` in the place of a record. What only `after` borrows must not be in the database. */
static int replace(struct sherd_lmdb *m, uint16_t partition, const struct place *p,
                   const struct sherd_stored_record *after)
{
    struct sherd_bytes bytes;
    int rc = make_value(m, p, after, &bytes);

    if (rc == 0) rc = sherd_lmdb_index_reserve(&m->journal.index[partition]);
    if (rc == 0) rc = sherd_segments_reserve(&m->shards.segments, partition);
    if (rc < 0) return rc;
    if (p->begin != p->end) sherd_lmdb_count(&m->metadata.now, partition, &p->stored, -1);
    if (sherd_stored_is_any(&after->record))
        sherd_lmdb_count(&m->metadata.now, partition, after, 1);
    m->was_written = true;
    m->end_of_hash.key.size = 0;
    /* The record's bytes of before are not needed any more when the database changes. */
    rc = sherd_lmdb_journal_replace(&m->journal, partition, p->name.hash, p->bytes, bytes.size);
    if (rc == 0) rc = change_shards(m, p, after);
    return rc == 0 ? 0 : sherd_lmdb_turn_fail(&m->turn, rc);
}

/* A new entry. A large shard gets the next address. */
static void add_entry(const struct sherd_lmdb *m, const struct sherd_entry *e, uint8_t i,
                      struct sherd_stored_record *after)
{
    struct sherd_entry *to = &after->record.entries[i];

    *to = *e;
    if (!e->has_shard) to->shard = (struct sherd_bytes){NULL, 0};
    if (e->has_shard && e->shard.size > SHERD_STORED_INLINE_MAX)
        after->shard_ids[i] = m->metadata.now.next_id;
}

/* The record that `record` and `change` describe, of the entries that are there. */
static void make_record(struct sherd_lmdb *m, const struct place *p,
                        const struct sherd_record *record, const struct sherd_change *change,
                        struct sherd_stored_record *after)
{
    after->record.count = 0;
    after->record.promised = after->record.refused = SHERD_BALLOT_ZERO;
    memset(after->shard_ids, 0, sizeof(after->shard_ids));
    if (change->forget) return;
    after->record.count = record->count;
    after->record.promised = record->promised;
    after->record.refused = record->refused;
    for (uint8_t i = 0; i < record->count; i++) {
        struct sherd_entry *to = &after->record.entries[i];
        ptrdiff_t at = (uint8_t *)record->entries[i].handle - m->handles;
        if (!record->entries[i].handle) {
            SHERD_ASSERT(change->put);
            add_entry(m, &record->entries[i], i, after);
            continue;
        }
        SHERD_ASSERT(at >= 0 && at < p->stored.record.count);
        *to = p->stored.record.entries[at];
        after->shard_ids[i] = p->stored.shard_ids[at];
        if (change->committed >> at & 1) to->committed = true;
        if (change->shown >> at & 1) to->shown = true;
    }
}

static int lmdb_apply(struct sherd_store *s, const struct sherd_store_key *key,
                      const struct sherd_record *record, const struct sherd_change *change,
                      zmq_msg_t *frame)
{
    struct sherd_lmdb *m = lmdb_of(s);
    struct sherd_stored_record after;
    struct place place;
    int rc = m->env.fault;

    if (rc == 0) rc = locate(m, key, &place);
    if (rc != 0) return rc;
    after.key = key->key;
    make_record(m, &place, record, change, &after);
    if (place.begin == place.end && !sherd_stored_is_any(&after.record)) return 0;
    rc = replace(m, key->partition, &place, &after);
    if (rc < 0 || !frame) return rc;
    zmq_msg_close(frame); /* its bytes were copied */
    zmq_msg_init(frame);
    return 0;
}

static int lmdb_strip(struct sherd_store *s, const struct sherd_store_key *key, void *handle)
{
    struct sherd_lmdb *m = lmdb_of(s);
    ptrdiff_t at = (uint8_t *)handle - m->handles;
    struct sherd_stored_record after;
    struct place place;
    int rc = m->env.fault;

    if (rc == 0) rc = locate(m, key, &place);
    if (rc != 0) return rc;
    SHERD_ASSERT(at >= 0 && at < place.stored.record.count);
    after = place.stored;
    after.record.entries[at].has_shard = false;
    after.record.entries[at].shard = (struct sherd_bytes){NULL, 0};
    after.shard_ids[at] = 0;
    return replace(m, key->partition, &place, &after);
}

static void lmdb_drop_partition(struct sherd_store *s, uint16_t partition)
{
    struct sherd_lmdb *m = lmdb_of(s);
    const struct sherd_lmdb_part *part = part_of(m, partition);
    int rc = m->env.fault;

    if (rc < 0) {
        if (part->stats.keys != 0 || part->damaged) m->turn.undone = rc;
        return;
    }
    rc = sherd_lmdb_turn_begin(&m->turn);
    if (rc < 0) {
        sherd_lmdb_turn_fail(&m->turn, rc);
        return;
    }
    sherd_lmdb_cleaner_add(&m->cleaner, partition);
    sherd_segments_note_drop(&m->shards.segments, partition);
    sherd_store_undecided_drop(&m->metadata.now.undecided, part->stats.undecided);
    *sherd_lmdb_use_part(&m->metadata.now, partition) =
        (struct sherd_lmdb_part){.generation = part->generation + 1};
    m->was_written = m->env.changed = m->metadata.touched[partition] = true;
    sherd_lmdb_index_fini(&m->journal.index[partition]);
}

/* Node metadata */

static int lmdb_save(struct sherd_store *s, enum sherd_store_note note, struct sherd_bytes bytes)
{
    struct sherd_lmdb *m = lmdb_of(s);
    uint8_t *copy = NULL;
    int rc = m->env.fault;

    if (rc < 0) return rc;
    if (bytes.size > (size_t)SHERD_LMDB_PIECES_MAX * SHERD_LMDB_PIECE_BYTES) rc = -E2BIG;
    if (rc == 0) copy = malloc(bytes.size + 1);
    if (rc == 0 && !copy) rc = -ENOMEM;
    if (rc == 0) rc = sherd_lmdb_turn_begin(&m->turn);
    if (rc == 0) {
        sherd_bytes_put(copy, bytes);
        rc = sherd_lmdb_metadata_save(&m->metadata, note,
                                      (struct sherd_lmdb_note){copy, bytes.size});
    }
    if (rc != 0) {
        free(copy);
        return sherd_lmdb_turn_fail(&m->turn, rc);
    }
    return 0;
}

static struct sherd_bytes lmdb_fetch(struct sherd_store *s, enum sherd_store_note note)
{
    const struct sherd_lmdb_note *now = &lmdb_of(s)->metadata.note_now[note];

    return (struct sherd_bytes){now->data, now->size};
}

/* The rest */

static bool lmdb_has_room(const struct sherd_store *s, size_t key_size, size_t shard_size,
                          bool use_reserve)
{
    const struct sherd_lmdb *m = (const struct sherd_lmdb *)s;
    uint64_t need = key_size + shard_size + SHERD_LMDB_CHANGE_BYTES;

    if (m->env.fault) return false;
    if (use_reserve && shard_size == 0)
        return need + sherd_lmdb_space_for_map(&m->space) <= sherd_lmdb_space_left(&m->space);
    return need <= sherd_lmdb_space_for_values(&m->space, shard_size > SHERD_STORED_INLINE_MAX,
                                               use_reserve);
}

static int lmdb_sync(struct sherd_store *s)
{
    struct sherd_lmdb *m = lmdb_of(s);
    int rc = 0;

    if (m->was_written) m->turn.written_us = sherd_clock_now_us();
    m->was_written = false;
    m->end_of_hash.key.size = 0;
    rc = sherd_lmdb_turn_sync(&m->turn);
    if (rc < 0) m->failed_syncs++;
    if (rc == 0 && (sherd_lmdb_turn_is_idle(&m->turn) || sherd_lmdb_space_is_short(&m->space)))
        sherd_lmdb_shrink_if_due(&m->turn, false);
    return rc;
}

static uint64_t lmdb_generation(const struct sherd_store *s, uint16_t partition)
{
    const struct sherd_lmdb *m = (const struct sherd_lmdb *)s;

    return (uint64_t)m->failed_syncs << 32 | (uint32_t)m->metadata.now.parts[partition].generation;
}

static bool lmdb_summary(const struct sherd_store *s, uint16_t partition, struct sherd_summary *out)
{
    const struct sherd_lmdb_part *part =
        &((const struct sherd_lmdb *)s)->metadata.now.parts[partition];

    *out = part->summary;
    return !part->damaged;
}

static int lmdb_fault(const struct sherd_store *s)
{
    return ((const struct sherd_lmdb *)s)->env.fault;
}

static bool lmdb_has_undecided(const struct sherd_store *s, uint64_t clock)
{
    return sherd_store_undecided_has(&((const struct sherd_lmdb *)s)->metadata.now.undecided,
                                     clock);
}

static struct sherd_store_shards lmdb_shards(const struct sherd_store *s, uint16_t partition)
{
    const struct sherd_store_stats *part =
        &((const struct sherd_lmdb *)s)->metadata.now.parts[partition].stats;

    return (struct sherd_store_shards){.count = part->shards, .bytes = part->shard_bytes};
}

static void lmdb_stats(const struct sherd_store *s, struct sherd_store_stats *out)
{
    const struct sherd_lmdb *m = (const struct sherd_lmdb *)s;

    *out = (struct sherd_store_stats){.bytes = META_BYTES};
    for (unsigned p = 0; p < m->metadata.now.part_count; p++) {
        const struct sherd_store_stats *part = &m->metadata.now.parts[p].stats;
        out->bytes += part->bytes;
        out->keys += part->keys;
        out->shards += part->shards;
        out->shard_bytes += part->shard_bytes;
        out->undecided += part->undecided;
        out->tombstones += part->tombstones;
        out->lost += part->lost;
    }
    sherd_lmdb_space_capacity(&m->space, out);
}

/* Opening and closing */

static void free_store(struct sherd_lmdb *m)
{
    sherd_lmdb_env_fini(&m->env);
    sherd_lmdb_metadata_fini(&m->metadata);
    sherd_segments_fini(&m->shards.segments);
    sherd_lmdb_folder_close(&m->folder);
    sherd_lmdb_journal_fini(&m->journal);
    free(m);
}

static void lmdb_close(struct sherd_store *s)
{
    struct sherd_lmdb *m = lmdb_of(s);

    if (!m) return;
    drop_frames(m);
    sherd_lmdb_turn_end(&m->turn);
    if (m->env.unclean && sherd_segments_sync(&m->shards.segments) == 0)
        sherd_lmdb_env_mark_clean(&m->env);
    free_store(m);
}

static void lmdb_limit_files(struct sherd_store *s, uint64_t max_bytes)
{
    ((struct sherd_lmdb *)s)->space.limit_bytes = max_bytes;
}

const struct sherd_store_ops sherd_lmdb_ops = {
    .load = lmdb_load,
    .expect = lmdb_expect,
    .apply = lmdb_apply,
    .frame = lmdb_frame,
    .has_room = lmdb_has_room,
    .next = lmdb_next,
    .strip = lmdb_strip,
    .drop_partition = lmdb_drop_partition,
    .save = lmdb_save,
    .fetch = lmdb_fetch,
    .sync = lmdb_sync,
    .fault = lmdb_fault,
    .limit_files = lmdb_limit_files,
    .generation = lmdb_generation,
    .summary = lmdb_summary,
    .has_undecided = lmdb_has_undecided,
    .shards = lmdb_shards,
    .stats = lmdb_stats,
    .close = lmdb_close,
};

static void init_modules(struct sherd_lmdb *m, uint32_t sync_ms)
{
    sherd_lmdb_env_init(&m->env, &m->folder, sync_ms);
    sherd_lmdb_metadata_init(&m->metadata, &m->env);
    sherd_lmdb_space_init(&m->space, &m->env, &m->metadata.note_now[SHERD_NOTE_MAP],
                          &m->shards.segments, &m->store.is_deleted);
    sherd_lmdb_journal_init(&m->journal, &m->env, &m->metadata, &m->space);
    sherd_lmdb_shards_init(&m->shards, &m->env, &m->metadata.now);
    m->compactor = (struct sherd_lmdb_compactor){
        .metadata = &m->metadata, .space = &m->space, .journal = &m->journal, .shards = &m->shards};
    m->cleaner = (struct sherd_lmdb_cleaner){.env = &m->env, .totals = &m->metadata.now};
    m->prefetch =
        (struct sherd_lmdb_prefetch){.env = &m->env, .journal = &m->journal, .shards = &m->shards};
    m->turn = (struct sherd_lmdb_turn){.env = &m->env,
                                       .metadata = &m->metadata,
                                       .space = &m->space,
                                       .journal = &m->journal,
                                       .shards = &m->shards,
                                       .cleaner = &m->cleaner,
                                       .compactor = &m->compactor};
}

int sherd_store_lmdb_open(const struct sherd_store_lmdb_config *config, struct sherd_store **out)
{
    struct sherd_lmdb *m = sherd_sparse_alloc(sizeof(*m));
    int rc;

    if (!m) return -ENOMEM;
    m->store.ops = &sherd_lmdb_ops;
    init_modules(m, config->sync_ms);
    m->space.limit_bytes = config->max_bytes;
    rc = sherd_lmdb_folder_open(&m->folder, config->directory);
    if (rc == 0) rc = sherd_lmdb_open(&m->folder, &m->turn, &m->store);
    if (rc < 0) {
        free_store(m);
        return rc;
    }
    *out = &m->store;
    return 0;
}
