/* records.c - reading the store, when what it holds may be damaged.
 *
 * A shard that does not fit its CRC is absent, and repaired from others. One that the disk does not
 * give is repaired too, but kept until then: the fault may pass, and the others may share it. A
 * record that is damaged, or may be missing, is worse: this node no longer knows what it promised.
 * It forgets the whole partition then, answers no more for it, and is rebuilt there like a node
 * that came back empty. */
#include <errno.h>
#include <string.h>

#include "client/base/log.h"
#include "server/service/service_parts.h"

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
static void note_damage(struct sherd_service *s, const struct sherd_store_key *key)
{
    s->damage.shards++;
    sherd_service_repair_later(s, key, s->now_ms);
    remember(&s->damage.keys, key->key);
}

/* The disk did not give a shard of this key. Returns whether that is kept: a cache has a miss
 * instead of a wait. */
static bool note_unreadable(struct sherd_service *s, const struct sherd_store_key *key)
{
    const struct sherd_namespace *ns =
        sherd_namespaces_of_partition(&s->partitions.namespaces, key->partition);
    enum sherd_unreadable_age age;

    if (ns && ns->kind == SHERD_CACHE) return false;
    if (!s->damage.unreadable.is_any)
        log_warn("the disk does not give a shard: look at the disk; 'sherd status' names the keys");
    age = sherd_unreadable_note(&s->damage.unreadable, key->hash, s->now_ms);
    if (age == SHERD_UNREADABLE_NEW) {
        s->damage.shards++;
        remember(&s->damage.keys, key->key);
    }
    /* Not when it is known: its repair reads it too, and would ask for the next one. */
    if (age == SHERD_UNREADABLE_NEW || age == SHERD_UNREADABLE_UNTIMED)
        sherd_service_repair_later(s, key, s->now_ms + UNREADABLE_REPAIR_MS);
    return age != SHERD_UNREADABLE_LASTING;
}

/* Logged once: each read of the value brings another report. */
void sherd_service_note_suspect(struct sherd_service *s, const struct sherd_store_key *key)
{
    if (s->suspicion.reports++ == 0)
        log_warn("a reader left out a shard of this node that fits its CRC but not its value; "
                 "such shards are replaced. Check this machine's memory");
    remember(&s->suspicion.keys, key->key);
    if (sherd_suspects_add(&s->suspicion.suspects, key->hash))
        sherd_service_repair_later(s, key, s->now_ms);
}

void sherd_service_clear_suspect(struct sherd_service *s, const struct sherd_store_key *key)
{
    sherd_suspects_remove(&s->suspicion.suspects, key->hash);
}

void sherd_service_forget(struct sherd_service *s, uint16_t partition)
{
    log_warn("what is kept of partition %u is damaged: it is forgotten, and will be rebuilt",
             partition);
    s->damage.partitions++;
    sherd_partitions_forget(&s->partitions, partition);
    s->store->ops->drop_partition(s->store, partition);
    sherd_tiers_drop(&s->tiers, partition);
    s->unsaved = true;
}

/* While the store takes no changes, nothing can be forgotten for good: what is damaged is not
 * answered, and found again. */
static int fail(struct sherd_service *s, uint16_t partition, int rc)
{
    if (rc == -ENOMEM)
        s->counters.no_memory++;
    else if (rc != -EUCLEAN)
        s->broken = rc;
    else if (s->store->ops->fault(s->store) == 0)
        sherd_service_forget(s, partition);
    return rc;
}

/* Takes the shards away that do not fit their CRC, so that this node says that it lacks them also
 * when it is not asked for them; the record is loaded again. While the store takes no changes they
 * are absent in this record alone. */
static int strip_damaged(struct sherd_service *s, const struct sherd_store_key *key,
                         struct sherd_record *record)
{
    struct sherd_store *store = sherd_service_store_of(s, key->partition);
    const struct sherd_store_ops *ops = store->ops;
    bool keeps_unreadable = true;
    int rc = 0;

    if (store->unreadable != 0) keeps_unreadable = note_unreadable(s, key);
    while (rc == 0) {
        unsigned bad = store->damaged;

        if (keeps_unreadable) bad &= ~(unsigned)store->unreadable;
        if (bad == 0) break;
        unsigned at = (unsigned)__builtin_ctz(bad);
        if (ops->strip(store, key, record->entries[at].handle) < 0) return 0;
        note_damage(s, key);
        rc = ops->load(store, key, true, record);
    }
    return rc;
}

int sherd_service_load(struct sherd_service *s, const struct sherd_store_key *key, bool with_shards,
                       struct sherd_record *record)
{
    struct sherd_store *store = sherd_service_store_of(s, key->partition);
    int rc = store->ops->load(store, key, with_shards, record);

    if (rc == 0 && with_shards && store->unreadable == 0)
        sherd_unreadable_forget(&s->damage.unreadable, key->hash);
    if (rc == 0 && with_shards) rc = strip_damaged(s, key, record);
    if (rc < 0) return fail(s, key->partition, rc);
    sherd_service_mark_shed(s, key->partition, record);
    return 0;
}

int sherd_service_next(struct sherd_service *s, const struct sherd_store_key *cursor,
                       bool with_shards, struct sherd_store_key *key, struct sherd_record *record)
{
    struct sherd_store *store = sherd_service_store_of(s, cursor->partition);
    int rc = store->ops->next(store, cursor->partition, cursor, with_shards, key, record);

    if (rc == 1 && with_shards && store->damaged) {
        memcpy(s->damage.key_now, key->key.data, key->key.size); /* the view will be gone */
        key->key.data = s->damage.key_now;
        rc = strip_damaged(s, key, record);
        if (rc == 0) rc = 1;
    }
    if (rc < 0) return fail(s, cursor->partition, rc);
    if (rc == 1) sherd_service_mark_shed(s, cursor->partition, record);
    return rc;
}
