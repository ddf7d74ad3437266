#include "server/node/records.h"

#include <errno.h>
#include <string.h>

#include "client/base/log.h"
#include "coord/wire/origin.h"

enum { UNREADABLE_REPAIR_MS = 1000 }; /* the fault may have passed by then */

static void remember(struct sherd_last_keys *last, struct sherd_bytes key)
{
    for (unsigned i = 0; i < SHERD_LAST_KEYS; i++)
        if (last->size[i] == key.size && memcmp(last->key[i], key.data, key.size) == 0) return;
    memcpy(last->key[last->next], key.data, key.size);
    last->size[last->next] = (uint16_t)key.size;
    last->next = (last->next + 1) % SHERD_LAST_KEYS;
}

/* A shard of this key did not fit its CRC: counted, named, and to be repaired. */
static void note_damage(struct sherd_records *records, const struct sherd_store_key *key)
{
    records->damage.shards++;
    sherd_work_queues_repair_later(records->queues, key, records->clock->now_ms);
    remember(&records->damage.keys, key->key);
}

/* The disk did not give a shard of this key. Returns whether that is kept: a cache has a miss
 * instead of a wait. */
static bool note_unreadable(struct sherd_records *records, const struct sherd_store_key *key)
{
    const struct sherd_namespace *ns =
        sherd_namespaces_of_partition(&records->partitions->namespaces, key->partition);
    enum sherd_unreadable_age age;

    if (ns && ns->kind == SHERD_CACHE && !sherd_origin_is_journal_entry(key->key)) return false;
    if (!records->damage.unreadable.is_any)
        log_warn("the disk does not give a shard: look at the disk; 'sherd status' names the keys");
    age = sherd_unreadable_note(&records->damage.unreadable, key->hash, records->clock->now_ms);
    if (age == SHERD_UNREADABLE_NEW) {
        records->damage.shards++;
        remember(&records->damage.keys, key->key);
    }
    /* Not when it is known: its repair reads it too, and would ask for the next one. */
    if (age == SHERD_UNREADABLE_NEW || age == SHERD_UNREADABLE_UNTIMED)
        sherd_work_queues_repair_later(records->queues, key,
                                       records->clock->now_ms + UNREADABLE_REPAIR_MS);
    return age != SHERD_UNREADABLE_LASTING;
}

/* Logged once: each read of the value brings another report. */
void sherd_records_note_suspect(struct sherd_records *records, const struct sherd_store_key *key)
{
    if (records->suspicion.reports++ == 0)
        log_warn("a reader left out a shard of this node that fits its CRC but not its value; "
                 "such shards are replaced. Check this machine's memory");
    remember(&records->suspicion.keys, key->key);
    if (sherd_suspects_add(&records->suspicion.suspects, key->hash))
        sherd_work_queues_repair_later(records->queues, key, records->clock->now_ms);
}

void sherd_records_clear_suspect(struct sherd_records *records, const struct sherd_store_key *key)
{
    sherd_suspects_remove(&records->suspicion.suspects, key->hash);
}

void sherd_records_forget(struct sherd_records *records, uint16_t partition)
{
    log_warn("what is kept of partition %u is damaged: it is forgotten, and will be rebuilt",
             partition);
    records->damage.partitions++;
    sherd_metadata_forget(records->metadata, partition);
}

/* While the store takes no changes, nothing can be forgotten for good: what is damaged is not
 * answered, and found again. */
static int fail(struct sherd_records *records, uint16_t partition, int rc)
{
    if (rc == -EINPROGRESS)
        records->is_waiting = true;
    else if (rc == -ENOMEM)
        records->counters->no_memory++;
    else if (rc != -EUCLEAN)
        records->broken = rc;
    else if (records->stores->main->ops->fault(records->stores->main) == 0)
        sherd_records_forget(records, partition);
    return rc;
}

struct sherd_store_key sherd_records_key(const struct sherd_records *records,
                                         struct sherd_bytes key)
{
    const struct sherd_partitions *all = records->partitions;
    uint64_t hash = sherd_hash_key(all->cluster, key.data, key.size);

    return (struct sherd_store_key){sherd_namespaces_partition_of(&all->namespaces, key, hash),
                                    hash, key};
}

/* The store in which a record is about to change, or NULL if it must not. */
static struct sherd_store *begin_change(struct sherd_records *records,
                                        const struct sherd_store_key *key)
{
    const struct sherd_partition_state *state = &records->partitions->states[key->partition];
    struct sherd_hot *hot = sherd_stores_hot(records->stores, key->partition);

    if (sherd_partition_state_is_frozen(state)) return NULL;
    if (hot) sherd_hot_drop(hot, key);
    /* Tested first, so that the pages of unused summaries stay unwritten. */
    if (records->summings[key->partition].is_valid)
        records->summings[key->partition].is_valid = false;
    if (state->outgoing != 0) sherd_dirty_add(&records->dirty[key->partition], key->hash);
    return sherd_stores_of(records->stores, key->partition);
}

int sherd_records_apply(struct sherd_records *records, const struct sherd_store_key *key,
                        const struct sherd_record *record, const struct sherd_change *change,
                        zmq_msg_t *frame)
{
    struct sherd_store *store = begin_change(records, key);
    bool is_last = change->forget || (record->count == 0 && change->dropped != 0);
    bool is_first = change->put && record->count == 1 && change->dropped == 0;

    if (!store) return -EBUSY;
    if (!(is_first || is_last) || !sherd_index_covers(&records->index, key->key))
        return store->ops->apply(store, key, record, change, frame);

    struct sherd_key_position copy; /* the key may be a view into the record */
    int rc = is_last ? 0 : sherd_index_add(&records->index, key);

    sherd_key_position_set(&copy, key->key);
    if (rc == 0) rc = store->ops->apply(store, key, record, change, frame);
    if (is_last && rc == 0)
        sherd_index_remove(&records->index,
                           sherd_stores_is_in_memory(records->stores, key->partition),
                           sherd_key_position_view(&copy));
    return rc;
}

int sherd_records_strip(struct sherd_records *records, const struct sherd_store_key *key,
                        void *handle)
{
    struct sherd_store *store = begin_change(records, key);

    return store ? store->ops->strip(store, key, handle) : -EBUSY;
}

int sherd_records_expire(struct sherd_records *records, const struct sherd_store_key *key,
                         void *handle)
{
    struct sherd_store *store = begin_change(records, key);

    return store ? store->ops->expire(store, key, handle) : -EBUSY;
}

/* Takes the shards away that do not fit their CRC, so that this node says that it lacks them also
 * when it is not asked for them; the record is loaded again. While the store takes no changes they
 * are absent in this record alone. */
static int strip_damaged(struct sherd_records *records, const struct sherd_store_key *key,
                         struct sherd_record *record)
{
    struct sherd_store *store = sherd_stores_of(records->stores, key->partition);
    const struct sherd_store_ops *ops = store->ops;
    bool keeps_unreadable = true;
    int rc = 0;

    if (store->unreadable != 0) keeps_unreadable = note_unreadable(records, key);
    while (rc == 0) {
        unsigned bad = store->damaged;

        if (keeps_unreadable) bad &= ~(unsigned)store->unreadable;
        if (bad == 0) break;
        unsigned at = (unsigned)__builtin_ctz(bad);
        if (sherd_records_strip(records, key, record->entries[at].handle) < 0) return 0;
        note_damage(records, key);
        rc = ops->load(store, key, true, record);
    }
    return rc;
}

int sherd_records_load(struct sherd_records *records, const struct sherd_store_key *key,
                       bool with_shards, struct sherd_record *record)
{
    struct sherd_store *store = sherd_stores_of(records->stores, key->partition);
    int rc = store->ops->load(store, key, with_shards, record);

    if (rc == 0 && with_shards && store->unreadable == 0)
        sherd_unreadable_forget(&records->damage.unreadable, key->hash);
    if (rc == 0 && with_shards) rc = strip_damaged(records, key, record);
    if (rc < 0) return fail(records, key->partition, rc);
    sherd_parity_mark_shed(records->parity, key->partition, record);
    return 0;
}

int sherd_records_next(struct sherd_records *records, const struct sherd_store_key *cursor,
                       bool with_shards, struct sherd_store_key *key, struct sherd_record *record)
{
    struct sherd_store *store = sherd_stores_of(records->stores, cursor->partition);
    int rc = store->ops->next(store, cursor->partition, cursor, with_shards, key, record);

    if (rc == 1 && with_shards && store->damaged) {
        memcpy(records->damage.key_now, key->key.data, key->key.size); /* the view will be gone */
        key->key.data = records->damage.key_now;
        rc = strip_damaged(records, key, record);
        if (rc == 0) rc = 1;
    }
    if (rc < 0) return fail(records, cursor->partition, rc);
    if (rc == 1) sherd_parity_mark_shed(records->parity, cursor->partition, record);
    return rc;
}

int sherd_records_next_of_hash(struct sherd_records *records, const struct sherd_store_key *cursor,
                               struct sherd_store_key *key, struct sherd_record *record)
{
    struct sherd_store *store = sherd_stores_of(records->stores, cursor->partition);
    const uint64_t hash = cursor->hash;
    int rc = store->ops->next_of_hash
                 ? store->ops->next_of_hash(store, cursor, key, record)
                 : store->ops->next(store, cursor->partition, cursor, false, key, record);

    if (rc < 0) return fail(records, cursor->partition, rc);
    if (rc == 0 || key->hash != hash) return 0;
    sherd_parity_mark_shed(records->parity, cursor->partition, record);
    return 1;
}

void sherd_records_ask_for(struct sherd_records *records, uint16_t partition, uint64_t hash)
{
    struct sherd_store_key cursor = {.partition = partition, .hash = hash}, key;
    struct sherd_record record;

    if (sherd_stores_of(records->stores, partition)->is_impatient)
        sherd_records_next_of_hash(records, &cursor, &key, &record);
}

bool sherd_records_begin_batch(struct sherd_records *records, bool *was_impatient)
{
    if (records->is_waiting && !records->must_end) return false;
    *was_impatient = records->stores->main->is_impatient;
    records->is_waiting = records->stores->main->is_impatient = false;
    return true;
}

void sherd_records_end_batch(struct sherd_records *records, bool was_impatient)
{
    records->stores->main->is_impatient = was_impatient;
}
