#include "server/store/disk/state.h"

#include "coord/base/assert.h"

enum { EXPIRY_CHANGE_BYTES = SHERD_DISK_CHANGE_HEAD_BYTES + SHERD_DISK_EXPIRY_BYTES + 1 };

static const struct sherd_bytes NONE = {"", 0}, PRESENT = {"", 1};

int sherd_disk_state_open(struct sherd_disk_state *s, const char *directory)
{
    int started = sherd_disk_workers_init(&s->workers);
    int rc = sherd_disk_folder_open(&s->folder, directory);

    s->fetcher.log = &s->log;
    s->fetcher.reader = &s->reader;
    s->active = sherd_disk_table_new();
    if (rc == 0) rc = started;
    return rc == 0 && !s->active ? -ENOMEM : rc;
}

void sherd_disk_state_close(struct sherd_disk_state *s)
{
    sherd_disk_workers_fini(&s->workers);
    sherd_disk_fetcher_fini(&s->fetcher);
    sherd_disk_reader_release(&s->reader);
    sherd_disk_index_close(s->reader.index);
    sherd_disk_log_fini(&s->log);
    sherd_disk_recent_limit(&s->recent, 0);
    sherd_disk_table_free(s->active);
    sherd_disk_table_free(s->frozen);
    sherd_disk_segments_fini(&s->totals.segments);
    for (unsigned i = 0; i < SHERD_NOTES; i++)
        sherd_disk_buffer_fini(&s->notes[i]);
    sherd_disk_folder_close(&s->folder);
}

/* ---- reading ---- */

/* Returns false if only the index can tell. */
static bool find_records(const struct sherd_disk_state *s, struct sherd_disk_name name,
                         struct sherd_bytes *records, uint64_t *commit)
{
    uint8_t bytes[SHERD_DISK_NAME_BYTES];

    if (sherd_disk_recent_get(&s->recent, name, records, commit)) return true;

    const struct sherd_bytes key = sherd_disk_key(SHERD_DISK_RECORDS, name, bytes);
    const struct sherd_disk_row *row = sherd_disk_table_get(s->active, key);

    if (!row) row = sherd_disk_table_get(s->frozen, key);
    *commit = row ? row->commit : 0;
    if (row) *records = sherd_disk_row_value(row);
    return row != nullptr;
}

bool sherd_disk_state_is_durable(const struct sherd_disk_state *s, uint16_t partition,
                                 uint64_t hash)
{
    uint64_t commit;

    if (s->changed_in <= s->log.durable) return true;
    find_records(s, sherd_disk_state_name(s, partition, hash), &(struct sherd_bytes){}, &commit);
    return MAX(s->dropped_in, commit) <= s->log.durable;
}

static const struct sherd_disk_row *first_row(const struct sherd_disk_state *s,
                                              struct sherd_bytes from)
{
    const struct sherd_disk_row *a = sherd_disk_table_seek(s->active, from);
    const struct sherd_disk_row *b = sherd_disk_table_seek(s->frozen, from);

    if (!a || !b) return a ? a : b;
    return sherd_store_compare_keys(sherd_disk_row_key(a), sherd_disk_row_key(b)) <= 0 ? a : b;
}

int sherd_disk_state_seek(struct sherd_disk_state *s, struct sherd_bytes from,
                          struct sherd_bytes *key, struct sherd_bytes *value)
{
    uint8_t behind[SHERD_DISK_KEY_BYTES_MAX];

    s->seen = MAX(s->seen, s->changed_in);
    for (;;) {
        const struct sherd_disk_row *row = first_row(s, from);
        int rc = sherd_disk_fetcher_seek(&s->fetcher, from, key, value);

        if (rc < 0 || !row) return rc;
        if (rc == 1 && sherd_store_compare_keys(*key, sherd_disk_row_key(row)) < 0) return 1;
        *key = sherd_disk_row_key(row);
        *value = sherd_disk_row_value(row);
        if (value->size != 0) return 1;
        *sherd_bytes_put(behind, *key) = 0;
        from = (struct sherd_bytes){behind, key->size + 1};
    }
}

int sherd_disk_state_records(struct sherd_disk_state *s, uint16_t partition, uint64_t hash,
                             bool keeps, struct sherd_bytes *records)
{
    uint8_t key[SHERD_DISK_NAME_BYTES];
    uint64_t commit;

    SHERD_ASSERT(partition < SHERD_PARTITIONS);
    if (s->totals.parts[partition].is_damaged) return -EUCLEAN;

    const struct sherd_disk_name name = sherd_disk_state_name(s, partition, hash);
    bool is_found = find_records(s, name, records, &commit);

    s->seen = MAX(s->seen, MAX(s->dropped_in, commit));
    if (is_found) return 0;

    int rc =
        sherd_disk_fetcher_get(&s->fetcher, sherd_disk_key(SHERD_DISK_RECORDS, name, key), records);

    if (rc == 0 && keeps && records->size != 0)
        sherd_disk_recent_put(&s->recent, name, *records, 0);
    return rc;
}

int sherd_disk_state_seek_records(struct sherd_disk_state *s, uint16_t partition, uint64_t *hash,
                                  struct sherd_bytes *records)
{
    uint8_t from[SHERD_DISK_NAME_BYTES];
    struct sherd_bytes key;

    SHERD_ASSERT(partition < SHERD_PARTITIONS);
    s->seen = MAX(s->seen, s->changed_in);
    if (s->totals.parts[partition].is_damaged) return -EUCLEAN;
    if (s->totals.parts[partition].counts[SHERD_DISK_KEYS] == 0) return 0;

    int rc = sherd_disk_state_seek(
        s, sherd_disk_key(SHERD_DISK_RECORDS, sherd_disk_state_name(s, partition, *hash), from),
        &key, records);

    if (rc != 1) return rc;
    *hash = sherd_disk_name_of(key).hash;
    /* After a start, the background scan brings the records into memory as far as they fit. */
    if (s->changed_in <= s->log.durable && sherd_disk_recent_has_space(&s->recent))
        sherd_disk_recent_put(&s->recent, sherd_disk_name_of(key), *records, 0);
    return 1;
}

/* ---- changing ---- */

static struct sherd_disk_buffer *note_of(struct sherd_disk_state *s, struct sherd_bytes key)
{
    const uint8_t *bytes = key.data;

    return bytes[0] == SHERD_DISK_NOTE && bytes[1] < SHERD_NOTES ? &s->notes[bytes[1]] : nullptr;
}

static int reserve(struct sherd_disk_state *s, const struct sherd_disk_change *c)
{
    int rc = sherd_disk_table_reserve(s->active, 1, c->key.size + c->after.size);
    struct sherd_disk_buffer *note = note_of(s, c->key);

    if (rc < 0 || !note) return rc;
    return sherd_disk_buffer_reserve(note, c->after.size - MIN(note->size, c->after.size));
}

static void apply(struct sherd_disk_state *s, const struct sherd_disk_change *c)
{
    struct sherd_disk_buffer *note = note_of(s, c->key);

    if (sherd_disk_kind_of(c->key) == SHERD_DISK_TRACE) return;
    if (sherd_disk_kind_of(c->key) == SHERD_DISK_PARTITION) {
        s->changes++;
        sherd_disk_totals_set_part(&s->totals, sherd_disk_name_of(c->key).partition, c->after);
        sherd_disk_recent_drop(&s->recent, sherd_disk_name_of(c->key).partition);
        s->dropped_in = s->changed_in;
        return;
    }
    if (sherd_disk_kind_of(c->key) == SHERD_DISK_RECORDS) {
        const struct sherd_disk_name name = sherd_disk_name_of(c->key);

        s->changes++;
        sherd_disk_totals_count(&s->totals, name.partition, c->after, 1);
        sherd_disk_totals_count(&s->totals, name.partition, c->before, -1);
        sherd_disk_recent_put(&s->recent, name, c->after, s->changed_in);
    }
    if (note) note->size = (size_t)(sherd_bytes_put(note->data, c->after) - note->data);
    sherd_disk_table_put(s->active, c->key, c->after, s->changed_in);
}

int sherd_disk_state_apply(struct sherd_disk_state *s, const struct sherd_disk_change *change)
{
    int rc = reserve(s, change);

    if (rc == 0) apply(s, change);
    return rc;
}

static void log_and_apply(struct sherd_disk_state *s, const struct sherd_disk_change *change)
{
    const struct sherd_disk_change copy = sherd_disk_log_add_change(&s->log, change);

    s->log.open.has_changes = true;
    s->seen = s->changed_in = s->log.number;
    apply(s, &copy);
}

int sherd_disk_state_change(struct sherd_disk_state *s, const struct sherd_disk_change *change)
{
    int rc = sherd_disk_log_reserve(&s->log, 0, sherd_disk_change_bytes(change));

    if (rc == 0) rc = reserve(s, change);
    if (rc == 0) log_and_apply(s, change);
    return rc;
}

int sherd_disk_state_save(struct sherd_disk_state *s, enum sherd_store_note note,
                          struct sherd_bytes bytes)
{
    const uint8_t key[] = {SHERD_DISK_NOTE, (uint8_t)note};
    struct sherd_disk_change change = {
        {key, sizeof(key)},
        NONE, bytes
    };
    int rc = reserve(s, &change); /* which may move the note */

    change.before = sherd_disk_buffer_view(&s->notes[note]);
    if (rc == 0) rc = sherd_disk_state_change(s, &change);
    if (rc == 0) s->saved_in[note] = s->log.number;
    return rc;
}

void sherd_disk_state_repeat_notes(struct sherd_disk_state *s)
{
    for (uint8_t note = 0; note < SHERD_NOTES; note++) {
        const uint8_t key[] = {SHERD_DISK_NOTE, note};
        const struct sherd_bytes bytes = sherd_disk_buffer_view(&s->notes[note]);
        const struct sherd_disk_change same = {
            {key, sizeof(key)},
            bytes, bytes
        };

        if (s->saved_in[note] == 0 || s->saved_in[note] == s->log.number ||
            sherd_disk_log_reserve(&s->log, 0, sherd_disk_change_bytes(&same)) < 0)
            continue;
        sherd_disk_log_add_change(&s->log, &same);
        s->saved_in[note] = 0;
    }
}

static void change_expiry(struct sherd_disk_state *s, struct sherd_disk_name name, uint64_t ms,
                          bool is_there)
{
    uint8_t key[SHERD_DISK_EXPIRY_BYTES];

    if (ms == 0) return;
    log_and_apply(s, &(struct sherd_disk_change){sherd_disk_expiry_key(ms, name, key),
                                                 is_there ? NONE : PRESENT,
                                                 is_there ? PRESENT : NONE});
}

int sherd_disk_state_replace(struct sherd_disk_state *s, struct sherd_disk_name name,
                             struct sherd_bytes before, struct sherd_bytes after,
                             struct sherd_bytes shard)
{
    uint8_t key[SHERD_DISK_NAME_BYTES];
    const struct sherd_disk_change change = {sherd_disk_key(SHERD_DISK_RECORDS, name, key), before,
                                             after};
    uint64_t expired_ms = sherd_stored_expiry(before), expires_ms = sherd_stored_expiry(after);
    size_t bytes = sherd_disk_change_bytes(&change) + (size_t)2 * EXPIRY_CHANGE_BYTES;
    int rc = sherd_disk_log_reserve(&s->log, shard.size, bytes);

    if (rc == 0) rc = sherd_disk_table_reserve(s->active, 3, bytes);
    if (rc < 0) return rc;
    if (shard.size != 0) sherd_disk_log_add_shard(&s->log, name, shard);
    log_and_apply(s, &change);
    if (expired_ms == expires_ms) return 0;
    change_expiry(s, name, expired_ms, false);
    change_expiry(s, name, expires_ms, true);
    return 0;
}

int sherd_disk_state_undo(struct sherd_disk_state *s, const struct sherd_disk_group *group)
{
    if (group->changes.size == 0) return 0;

    struct sherd_bytes_reader in = sherd_bytes_read(sherd_disk_buffer_view(&group->changes));
    const uint8_t **starts =
        calloc(group->changes.size / SHERD_DISK_CHANGE_HEAD_BYTES + 1, sizeof(*starts));
    struct sherd_disk_change c;
    size_t count = 0;
    int rc = 0;

    if (!starts) return -ENOMEM;
    for (starts[0] = in.at; sherd_disk_change_take(&in, &c) == 1;)
        starts[++count] = in.at;
    while (rc == 0 && count > 0) {
        in.at = starts[--count];
        sherd_disk_change_take(&in, &c);
        rc = sherd_disk_state_apply(s, &(struct sherd_disk_change){c.key, c.after, c.before});
    }
    s->totals.undecided = group->undecided;
    free(starts);
    return rc;
}
