/* disk.c - the operations of store.h on disk: records, node metadata and the ordered keys. */
#include <sherd/ecc.h>

#include "client/base/clock.h"
#include "client/base/sparse.h"
#include "coord/base/assert.h"
#include "server/store/disk/engine.h"

enum {
    /* A shard in its record is written again by each change and each merge of the index. */
    INLINE_BYTES_MAX = 64,
    CHANGE_BYTES = 4 << 10, /* more than the change of a usual record writes */
    AHEAD_RECORDS = 32,     /* whose shards a walk fetches together */
    EMPTY_BYTES = 4096,     /* that a store without records takes */
    HUNG_US = 10000000,
    /* So many times their limits may wait for the disk before values, or deletes, are refused. */
    VALUES_BEHIND = 2,
    DELETES_BEHIND = 4,
};

struct disk {
    struct sherd_store store; /* first: struct sherd_store * points here */
    struct sherd_disk_engine engine;

    /* The records of the hash that was read last. Views point here. */
    struct sherd_disk_name name;
    struct sherd_disk_buffer records;
    uint64_t changes, commit; /* of the state when they were read, and the last that changed them */
    bool has_records;

    struct sherd_disk_buffer before, after; /* of a change, which leaves the views alone */
    uint8_t handles[SHERD_ENTRIES_MAX];     /* a handle is the address of one of these */
    uint64_t addresses[SHERD_ENTRIES_MAX];  /* of their shards */
    zmq_msg_t frames[SHERD_ENTRIES_MAX];    /* of the entries that `framed` has a bit for */
    uint16_t framed;
    uint8_t key[SHERD_DISK_KEY_BYTES_MAX];
};

/* Where a key's record is among those with its hash. */
struct place {
    size_t begin, end; /* equal: it would be there */
    struct sherd_stored_record stored;
};

static struct disk *disk_of(struct sherd_store *s) { return (struct disk *)s; }

static const struct sherd_disk_engine *engine_of(const struct sherd_store *s)
{
    return &((const struct disk *)s)->engine;
}

struct sherd_disk_engine *sherd_disk_engine_of(struct sherd_store *s)
{
    return &disk_of(s)->engine;
}

/* An operation that reads or changes the state lies between these two. */
static struct sherd_disk_state *enter(struct disk *d)
{
    d->engine.state.reader.is_impatient = d->store.is_impatient;
    d->engine.state.seen = 0;
    return &d->engine.state;
}

static int leave(struct disk *d, int rc)
{
    d->store.seen = MAX(d->store.seen, d->engine.state.seen);
    d->store.ticket = d->engine.state.fetcher.ticket;
    if (d->engine.broken < 0) return d->engine.broken;
    return rc == -EMFILE ? -ENOMEM : rc;
}

/* ---- reading ---- */

static bool is_at_hand(struct disk *d, uint16_t partition, uint64_t hash)
{
    struct sherd_disk_state *s = &d->engine.state;

    if (!d->has_records || d->changes != s->changes || d->name.partition != partition ||
        d->name.hash != hash || s->totals.parts[partition].is_damaged)
        return false;
    s->seen = MAX(s->seen, d->commit);
    return true;
}

static int keep(struct disk *d, uint16_t partition, uint64_t hash, struct sherd_bytes records)
{
    const struct sherd_disk_state *s = &d->engine.state;
    int rc = sherd_disk_buffer_set(&d->records, records);

    d->has_records = rc == 0;
    d->name = sherd_disk_state_name(s, partition, hash);
    d->changes = s->changes;
    d->commit = s->seen;
    return rc;
}

static int read_records(struct disk *d, uint16_t partition, uint64_t hash)
{
    struct sherd_bytes records;

    if (is_at_hand(d, partition, hash)) return 0;

    int rc = sherd_disk_state_records(&d->engine.state, partition, hash, true, &records);

    return rc < 0 ? rc : keep(d, partition, hash, records);
}

/* Finds the record of a key, or with `is_above` the first one behind it. Returns whether there is
 * one, or -EUCLEAN. */
static int find(struct sherd_bytes records, struct sherd_bytes key, bool is_above,
                struct place *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    int rc;

    for (out->begin = 0; (rc = sherd_stored_next(&in, &out->stored)) == 1; out->begin = out->end) {
        int order = sherd_store_compare_keys(out->stored.key, key);

        out->end = records.size - sherd_bytes_left(&in);
        if (is_above ? order > 0 : order == 0) return 1;
        if (order > 0) break;
    }
    out->end = out->begin;
    out->stored.record.count = 0;
    out->stored.record.promised = out->stored.record.refused = SHERD_BALLOT_ZERO;
    return rc < 0 ? -EUCLEAN : 0;
}

static void drop_frames(struct disk *d)
{
    for (unsigned i = 0; d->framed >> i != 0; i++)
        if (d->framed >> i & 1) zmq_msg_close(&d->frames[i]);
    d->framed = 0;
}

/* A shard that is missing, or that the disk does not give, stays without its bytes, as one that
 * does not fit its CRC. */
static int load_shards(struct disk *d, uint16_t partition, uint64_t hash,
                       struct sherd_stored_record *r)
{
    int result = 0;

    drop_frames(d);
    for (uint8_t i = 0; i < r->record.count; i++) {
        struct sherd_bytes *shard = &r->record.entries[i].shard;
        const struct sherd_disk_item item = {r->shard_ids[i], (uint32_t)shard->size, partition,
                                             hash};

        if (item.address == 0) continue;
        d->engine.was_read = true;

        int rc = sherd_disk_fetcher_shard(&d->engine.state.fetcher, &item, true, &d->frames[i]);

        if (rc == 0) {
            d->framed |= (uint16_t)(1U << i);
            shard->data = zmq_msg_data(&d->frames[i]);
        }
        if (rc == -EIO) d->store.unreadable |= (uint16_t)(1U << i);
        if (rc == -ENOMEM || rc == -EINPROGRESS) result = rc;
    }
    return result;
}

static int show(struct disk *d, struct sherd_stored_record *r, bool with_shards,
                struct sherd_record *out)
{
    d->store.damaged = d->store.unreadable = 0;
    drop_frames(d);
    if (with_shards) {
        int rc = load_shards(d, d->name.partition, d->name.hash, r);

        if (rc < 0) return rc;
        sherd_store_check_shards(&d->store, &r->record);
    }
    out->promised = r->record.promised;
    out->refused = r->record.refused;
    out->count = r->record.count;
    for (uint8_t i = 0; i < out->count; i++) {
        out->entries[i] = r->record.entries[i];
        out->entries[i].handle = &d->handles[i];
        d->addresses[i] = r->shard_ids[i];
    }
    return 0;
}

/* A key may be a view of the records that are about to be replaced. */
static struct sherd_bytes copy_key(struct disk *d, struct sherd_bytes key)
{
    if (key.size != 0) memmove(d->key, key.data, key.size);
    return (struct sherd_bytes){d->key, key.size};
}

static int disk_load(struct sherd_store *s, const struct sherd_store_key *key, bool with_shards,
                     struct sherd_record *out)
{
    struct disk *d = disk_of(s);
    struct place place;

    enter(d);

    struct sherd_bytes name = copy_key(d, key->key);
    int rc = read_records(d, key->partition, key->hash);

    if (rc == 0) rc = find(sherd_disk_buffer_view(&d->records), name, false, &place);
    return leave(d, rc < 0 ? rc : show(d, &place.stored, with_shards, out));
}

static int show_above(struct disk *d, struct sherd_bytes above, bool with_shards,
                      struct sherd_store_key *key, struct sherd_record *out)
{
    struct place place;
    int rc = find(sherd_disk_buffer_view(&d->records), above, true, &place);

    if (rc != 1) return rc;
    rc = show(d, &place.stored, with_shards, out);
    if (rc < 0) return rc;
    *key = (struct sherd_store_key){d->name.partition, d->name.hash, place.stored.key};
    return 1;
}

static int disk_next_of_hash(struct sherd_store *s, const struct sherd_store_key *cursor,
                             struct sherd_store_key *key, struct sherd_record *out)
{
    struct disk *d = disk_of(s);

    enter(d);

    struct sherd_bytes above = copy_key(d, cursor->key);
    int rc = read_records(d, cursor->partition, cursor->hash);

    return leave(d, rc < 0 ? rc : show_above(d, above, false, key, out));
}

/* A walk that waits for a shard will want the next ones too. */
static void fetch_ahead(struct disk *d, uint16_t partition, uint64_t hash)
{
    struct sherd_disk_state *s = &d->engine.state;
    uint64_t ticket = s->fetcher.ticket;
    struct sherd_stored_record r;
    struct sherd_bytes records;

    for (unsigned i = 0;
         i < AHEAD_RECORDS && ++hash != 0 && s->fetcher.bytes < s->fetcher.bytes_max / 4 &&
         sherd_disk_state_seek_records(s, partition, &hash, &records) == 1;
         i++) {
        struct sherd_bytes_reader in = sherd_bytes_read(records);

        if (sherd_stored_next(&in, &r) == 1) load_shards(d, partition, hash, &r);
    }
    s->fetcher.ticket = ticket;
}

static int disk_next(struct sherd_store *s, uint16_t partition,
                     const struct sherd_store_key *cursor, bool with_shards,
                     struct sherd_store_key *key, struct sherd_record *out)
{
    struct disk *d = disk_of(s);
    struct sherd_disk_state *state = enter(d);
    struct sherd_bytes above = copy_key(d, cursor->key), records;
    const uint64_t first = cursor->hash;
    uint64_t hash = first;
    int rc = 0;

    for (bool has_more = true; rc == 0 && has_more; has_more = rc == 0 && ++hash != 0) {
        if (!is_at_hand(d, partition, hash)) {
            rc = sherd_disk_state_seek_records(state, partition, &hash, &records);
            if (rc != 1) return leave(d, rc);
            rc = keep(d, partition, hash, records);
        }
        if (hash != first) above.size = 0;
        if (rc == 0) rc = show_above(d, above, with_shards, key, out);
    }
    if (rc == -EINPROGRESS) fetch_ahead(d, partition, hash);
    return leave(d, rc);
}

static zmq_msg_t *disk_frame(struct sherd_store *s, void *handle)
{
    struct disk *d = disk_of(s);
    ptrdiff_t i = (uint8_t *)handle - d->handles;

    SHERD_ASSERT(i >= 0 && i < SHERD_ENTRIES_MAX);
    if (!(d->framed >> i & 1) || zmq_msg_size(&d->frames[i]) <= SHERD_SHARD_SMALL_MAX)
        return nullptr;
    return &d->frames[i];
}

static int disk_load_slice(struct sherd_store *s, void *handle, struct sherd_slice_range range,
                           zmq_msg_t *out)
{
    struct disk *d = disk_of(s);
    const struct sherd_disk_item part = {
        .address = d->addresses[(uint8_t *)handle - d->handles] + range.first, .size = range.size};

    d->engine.was_read = true;
    return leave(d, sherd_disk_fetcher_shard(&enter(d)->fetcher, &part, false, out));
}

static int disk_locate(struct sherd_store *s, void *handle, uint32_t first, zmq_msg_t *out)
{
    const struct sherd_disk_state *state = &engine_of(s)->state;
    uint64_t address = disk_of(s)->addresses[(uint8_t *)handle - disk_of(s)->handles];
    const struct sherd_disk_segment *segment =
        sherd_disk_segments_find(&state->totals.segments, address);

    if (!segment || address >= state->log.durable_end) return -ENOENT;
    disk_of(s)->engine.was_read = true;
    return sherd_disk_folder_locate(&state->folder, segment->start,
                                    address - segment->start + SHERD_DISK_HEADER_BYTES + first,
                                    out);
}

static void disk_expect(struct sherd_store *s, const struct sherd_store_key *keys, size_t count)
{
    for (unsigned step = 0; step < 2; step++)
        for (size_t i = 0; i < count; i++)
            sherd_disk_recent_expect(&engine_of(s)->state.recent, keys[i].partition, keys[i].hash,
                                     step);
}

static bool disk_is_durable(struct sherd_store *s, const struct sherd_store_key *key)
{
    return sherd_disk_state_is_durable(&engine_of(s)->state, key->partition, key->hash);
}

/* ---- changing ---- */

/* Copies the key's records to `before`. Its last load has brought them into memory. */
static int locate(struct disk *d, const struct sherd_store_key *key, struct place *out)
{
    struct sherd_disk_state *s = enter(d);
    struct sherd_bytes records = sherd_disk_buffer_view(&d->records);
    int rc = s->log.fault;

    s->reader.is_impatient = false;
    if (rc >= 0 && !is_at_hand(d, key->partition, key->hash))
        rc = sherd_disk_state_records(s, key->partition, key->hash, true, &records);
    if (rc >= 0) rc = sherd_disk_buffer_set(&d->before, records);
    if (rc >= 0) rc = find(sherd_disk_buffer_view(&d->before), key->key, false, out);
    return MIN(rc, 0);
}

static int replace(struct disk *d, const struct sherd_store_key *key, const struct place *p,
                   const struct sherd_stored_record *after, struct sherd_bytes shard)
{
    struct sherd_disk_state *s = &d->engine.state;
    bool is_any = sherd_stored_is_any(&after->record);
    size_t rest = d->before.size - p->end;

    if (p->begin == p->end && !is_any) return 0;
    d->after.size = 0;
    if (sherd_disk_buffer_reserve(&d->after,
                                  p->begin + (is_any ? sherd_stored_bytes(after) : 0) + rest) < 0)
        return -ENOMEM;

    uint8_t *at = sherd_bytes_put(d->after.data, (struct sherd_bytes){d->before.data, p->begin});

    if (is_any) at = sherd_stored_put(at, after);
    at = sherd_bytes_put(at, (struct sherd_bytes){d->before.data + p->end, rest});
    d->after.size = (size_t)(at - d->after.data);
    d->engine.was_written = true;
    return sherd_disk_state_replace(s, sherd_disk_state_name(s, key->partition, key->hash),
                                    sherd_disk_buffer_view(&d->before),
                                    sherd_disk_buffer_view(&d->after), shard);
}

/* Makes the record that `record` and `change` describe, of the entries that are there. Returns the
 * new shard that goes to the log, if there is one. */
static struct sherd_bytes make_record(struct disk *d, const struct sherd_stored_record *before,
                                      const struct sherd_record *record,
                                      const struct sherd_change *change,
                                      struct sherd_stored_record *after)
{
    struct sherd_bytes shard = {};

    after->record.count = change->forget ? 0 : record->count;
    after->record.promised = change->forget ? SHERD_BALLOT_ZERO : record->promised;
    after->record.refused = change->forget ? SHERD_BALLOT_ZERO : record->refused;
    for (uint8_t i = 0; i < after->record.count; i++) {
        const struct sherd_entry *e = &record->entries[i];
        struct sherd_entry *to = &after->record.entries[i];

        if (!e->handle) {
            SHERD_ASSERT(change->put && shard.size == 0);
            *to = *e;
            if (!e->has_shard) to->shard = (struct sherd_bytes){};
            if (to->shard.size > INLINE_BYTES_MAX) shard = to->shard;
            after->shard_ids[i] = shard.size != 0 ? sherd_disk_log_end(&d->engine.state.log) : 0;
            continue;
        }

        ptrdiff_t at = (uint8_t *)e->handle - d->handles;

        SHERD_ASSERT(at >= 0 && at < before->record.count);
        *to = before->record.entries[at];
        after->shard_ids[i] = before->shard_ids[at];
        if (change->committed >> at & 1) to->committed = true;
        if (change->shown >> at & 1) to->shown = true;
    }
    return shard;
}

static int disk_apply(struct sherd_store *s, const struct sherd_store_key *key,
                      const struct sherd_record *record, const struct sherd_change *change,
                      zmq_msg_t *frame)
{
    struct disk *d = disk_of(s);
    struct sherd_stored_record after;
    struct place place;
    int rc = locate(d, key, &place);

    if (rc < 0) return leave(d, rc);
    after.key = key->key;

    struct sherd_bytes shard = make_record(d, &place.stored, record, change, &after);

    rc = replace(d, key, &place, &after, shard);
    if (rc == 0 && shard.size != 0) d->engine.state.log.open.has_new_shards = true;
    if (rc == 0 && frame) {
        zmq_msg_close(frame); /* its bytes were copied */
        zmq_msg_init(frame);
    }
    return leave(d, rc);
}

static int disk_strip(struct sherd_store *s, const struct sherd_store_key *key, void *handle)
{
    struct disk *d = disk_of(s);
    ptrdiff_t at = (uint8_t *)handle - d->handles;
    struct place place;
    int rc = locate(d, key, &place);

    if (rc < 0) return leave(d, rc);
    SHERD_ASSERT(at >= 0 && at < place.stored.record.count);
    place.stored.record.entries[at].has_shard = false;
    place.stored.record.entries[at].shard = (struct sherd_bytes){};
    place.stored.shard_ids[at] = 0;
    return leave(d, replace(d, key, &place, &place.stored, (struct sherd_bytes){}));
}

static void disk_drop_partition(struct sherd_store *s, uint16_t partition)
{
    struct disk *d = disk_of(s);
    struct sherd_disk_state *state = enter(d);
    const struct sherd_disk_part *part = &state->totals.parts[partition];
    uint8_t key[SHERD_DISK_NAME_BYTES], before[SHERD_DISK_PART_BYTES], after[SHERD_DISK_PART_BYTES];

    SHERD_ASSERT(partition < SHERD_PARTITIONS);
    if (part->counts[SHERD_DISK_KEYS] == 0 && !part->is_damaged &&
        !sherd_disk_index_is_damaged(state->reader.index))
        return;

    const struct sherd_disk_change change = {
        sherd_disk_key(SHERD_DISK_PARTITION, (struct sherd_disk_name){.partition = partition}, key),
        sherd_disk_part_encode(part, before),
        sherd_disk_part_encode(&(struct sherd_disk_part){.generation = part->generation + 1},
                               after),
    };
    int rc = leave(d, sherd_disk_state_change(state, &change));

    if (rc < 0) d->engine.refused = rc;
}

/* ---- node metadata ---- */

static int disk_save(struct sherd_store *s, enum sherd_store_note note, struct sherd_bytes bytes)
{
    struct disk *d = disk_of(s);
    int rc = leave(d, sherd_disk_state_save(enter(d), note, bytes));

    if (rc < 0) d->engine.refused = rc;
    return rc;
}

static struct sherd_bytes disk_fetch(struct sherd_store *s, enum sherd_store_note note)
{
    return sherd_disk_buffer_view(&disk_of(s)->engine.state.notes[note]);
}

/* ---- ordered keys and expiries ---- */

static struct sherd_bytes ordered_key(struct sherd_bytes key, uint8_t out[SHERD_DISK_KEY_BYTES_MAX])
{
    sherd_bytes_put(sherd_bytes_put_u8(out, SHERD_DISK_ORDERED), key);
    return (struct sherd_bytes){out, 1 + key.size};
}

/* Whether the key was there is not known. An undo leaves it there, which does no harm. */
static int disk_order(struct sherd_store *s, struct sherd_bytes key, bool is_there)
{
    struct disk *d = disk_of(s);
    uint8_t bytes[SHERD_DISK_KEY_BYTES_MAX];
    const struct sherd_disk_change change = {
        ordered_key(key, bytes), {"", 1       },
          {"", is_there}
    };

    return sherd_disk_state_change(enter(d), &change);
}

static int disk_seek_ordered(struct sherd_store *s, struct sherd_bytes from,
                             struct sherd_bytes *out)
{
    struct disk *d = disk_of(s);
    uint8_t bytes[SHERD_DISK_KEY_BYTES_MAX];
    struct sherd_bytes value;
    int rc = sherd_disk_state_seek(enter(d), ordered_key(from, bytes), out, &value);

    if (rc == 1) *out = (struct sherd_bytes){(const uint8_t *)out->data + 1, out->size - 1};
    return leave(d, rc);
}

static int disk_next_expiry(struct sherd_store *s, uint64_t until_ms, struct sherd_store_expiry *at)
{
    struct disk *d = disk_of(s);
    struct sherd_disk_state *state = enter(d);
    const struct sherd_disk_name behind = {at->partition, at->generation, at->hash};
    uint8_t from[SHERD_DISK_EXPIRY_BYTES + 1] = {};
    struct sherd_bytes key, value;

    sherd_disk_expiry_key(at->expires_ms, behind, from);

    int rc = sherd_disk_state_seek(state, (struct sherd_bytes){from, sizeof(from)}, &key, &value);

    if (rc != 1) return leave(d, rc);

    struct sherd_bytes_reader in = sherd_bytes_read(copy_key(d, key));

    sherd_bytes_take_u8(&in);

    uint64_t expires_ms = __builtin_bswap64(sherd_bytes_take_u64(&in));
    struct sherd_disk_name name = sherd_disk_take_name(&in);

    if (in.broken || expires_ms > until_ms) return 0;
    *at = (struct sherd_store_expiry){expires_ms, name.hash, name.generation, name.partition};
    if (name.generation != state->totals.parts[name.partition].generation)
        (void)sherd_disk_state_change(state,
                                      &(struct sherd_disk_change){
                                          {d->key, SHERD_DISK_EXPIRY_BYTES},
                                          {"",     1                      },
                                          {"",     0                      }
        });
    return 1;
}

/* ---- the scrub ---- */

static enum sherd_store_finding disk_scrub(struct sherd_store *s, uint64_t *bytes,
                                           struct sherd_store_key *out)
{
    struct disk *d = disk_of(s);

    enter(d);

    enum sherd_store_finding finding = sherd_disk_scrub_step(&d->engine.scrub, bytes, out);

    s->scrubbed_ms = d->engine.scrub.covered_ms;
    return finding;
}

static enum sherd_store_finding disk_search(struct sherd_store *s, struct sherd_store_key *out)
{
    enter(disk_of(s));
    return sherd_disk_scrub_search(&disk_of(s)->engine.scrub, out);
}

/* ---- commits ---- */

static int report(struct disk *d, int rc)
{
    struct sherd_disk_engine *e = &d->engine;
    const struct sherd_disk_log *log = &e->state.log;

    d->store.open = log->number;
    d->store.durable = log->durable;
    d->store.is_behind = sherd_disk_engine_is_behind(e, 1);
    d->store.has_work = e->has_work;
    d->store.commit_us =
        MAX(log->took_us, log->job.is_busy ? sherd_clock_now_us() - log->submitted_us : 0);
    d->store.is_deleted = e->space.last.is_deleted;
    d->store.has_lost_order |= e->checkpoint.has_lost_order;
    e->checkpoint.has_lost_order = false;
    return rc;
}

static int disk_step(struct sherd_store *s, uint64_t awaited)
{
    return report(disk_of(s), sherd_disk_engine_step(&disk_of(s)->engine, awaited));
}

static int disk_sync(struct sherd_store *s)
{
    return report(disk_of(s), sherd_disk_engine_sync(&disk_of(s)->engine));
}

static bool disk_has_fetched(const struct sherd_store *s, uint64_t ticket)
{
    return sherd_disk_fetcher_has_ended(&engine_of(s)->state.fetcher, ticket);
}

static int disk_fault(const struct sherd_store *s)
{
    const struct sherd_disk_engine *e = engine_of(s);

    if (e->state.log.fault < 0) return e->state.log.fault;
    return e->state.log.job.is_busy && s->commit_us >= HUNG_US ? -EBUSY : 0;
}

/* ---- counts ---- */

static bool disk_has_room(const struct sherd_store *s, size_t key_size, size_t shard_size,
                          bool use_reserve)
{
    const struct sherd_disk_engine *e = engine_of(s);
    uint64_t need = key_size + shard_size + CHANGE_BYTES;
    bool is_delete = use_reserve && shard_size == 0;

    if (disk_fault(s) < 0 ||
        sherd_disk_engine_is_behind(e, is_delete ? DELETES_BEHIND : VALUES_BEHIND))
        return false;
    return need <= (is_delete ? sherd_disk_space_for_upkeep(&e->space)
                              : sherd_disk_space_for_values(&e->space, use_reserve));
}

static const struct sherd_disk_part *part_of(const struct sherd_store *s, uint16_t partition)
{
    return &engine_of(s)->state.totals.parts[partition];
}

static uint64_t disk_generation(const struct sherd_store *s, uint16_t partition)
{
    return (uint64_t)engine_of(s)->undos << 32 | part_of(s, partition)->generation;
}

static bool disk_summary(const struct sherd_store *s, uint16_t partition, struct sherd_summary *out)
{
    *out = part_of(s, partition)->summary;
    return !part_of(s, partition)->is_damaged;
}

static bool disk_has_undecided(const struct sherd_store *s, uint64_t clock)
{
    return sherd_store_undecided_has(&engine_of(s)->state.totals.undecided, clock);
}

static struct sherd_store_shards disk_shards(const struct sherd_store *s, uint16_t partition)
{
    const uint64_t *counts = part_of(s, partition)->counts;

    return (struct sherd_store_shards){counts[SHERD_DISK_SHARDS], counts[SHERD_DISK_SHARD_BYTES]};
}

static void disk_stats(const struct sherd_store *s, struct sherd_store_stats *out)
{
    const struct sherd_disk_engine *e = engine_of(s);
    const uint64_t *counts = e->state.totals.counts;

    *out = (struct sherd_store_stats){
        .bytes = EMPTY_BYTES + counts[SHERD_DISK_INDEX_BYTES] + counts[SHERD_DISK_LOG_BYTES],
        .keys = counts[SHERD_DISK_KEYS],
        .shards = counts[SHERD_DISK_SHARDS],
        .shard_bytes = counts[SHERD_DISK_SHARD_BYTES],
        .undecided = counts[SHERD_DISK_UNDECIDED],
        .tombstones = counts[SHERD_DISK_TOMBSTONES],
        .lost = counts[SHERD_DISK_LOST],
    };
    sherd_disk_space_capacity(&e->space, out);
}

static void disk_limit_files(struct sherd_store *s, uint64_t max_bytes)
{
    disk_of(s)->engine.space.limit_bytes = max_bytes;
}

static void disk_limit_memory(struct sherd_store *s, uint64_t process_bytes, bool is_shared)
{
    sherd_disk_engine_limit_memory(&disk_of(s)->engine, process_bytes, is_shared);
}

/* ---- opening and closing ---- */

static void disk_close(struct sherd_store *s)
{
    struct disk *d = disk_of(s);

    if (!d) return;
    drop_frames(d);
    sherd_disk_engine_close(&d->engine);
    sherd_disk_buffer_fini(&d->records);
    sherd_disk_buffer_fini(&d->before);
    sherd_disk_buffer_fini(&d->after);
    free(d);
}

static const struct sherd_store_ops ops = {
    .load = disk_load,
    .apply = disk_apply,
    .frame = disk_frame,
    .has_room = disk_has_room,
    .next = disk_next,
    .strip = disk_strip,
    .drop_partition = disk_drop_partition,
    .save = disk_save,
    .fetch = disk_fetch,
    .sync = disk_sync,
    .fault = disk_fault,
    .expect = disk_expect,
    .has_undecided = disk_has_undecided,
    .shards = disk_shards,
    .limit_files = disk_limit_files,
    .limit_memory = disk_limit_memory,
    .generation = disk_generation,
    .summary = disk_summary,
    .step = disk_step,
    .load_slice = disk_load_slice,
    .locate = disk_locate,
    .has_fetched = disk_has_fetched,
    .is_durable = disk_is_durable,
    .next_of_hash = disk_next_of_hash,
    .order = disk_order,
    .seek_ordered = disk_seek_ordered,
    .next_expiry = disk_next_expiry,
    .scrub = disk_scrub,
    .search = disk_search,
    .stats = disk_stats,
    .close = disk_close,
};

int sherd_store_disk_open(const struct sherd_store_disk_config *config, struct sherd_store **out)
{
    struct disk *d = sherd_sparse_alloc(sizeof(*d));

    if (!d) return -ENOMEM;
    d->store.ops = &ops;

    int rc = sherd_disk_engine_open(&d->engine, config);

    if (rc < 0) {
        disk_close(&d->store);
        return rc;
    }

    const struct sherd_disk_totals *totals = &d->engine.state.totals;

    for (uint16_t p = 0; p < totals->part_count; p++)
        if (totals->parts[p].is_damaged) d->store.forgotten[p / 8] |= (uint8_t)(1U << p % 8);
    d->store.fd = d->engine.state.workers.fd;
    d->store.scrubbed_ms = d->engine.scrub.covered_ms;
    *out = &d->store;
    return report(d, 0);
}
