/* records.c - reading the store, when what it holds may be damaged.
 *
 * A shard that does not fit its CRC is absent, and repaired from others. One that the disk does not
 * give is repaired too, but kept until then: the fault may pass, and the others may share it. A
 * record that is damaged, or may be missing, is worse: this node no longer knows what it promised.
 * It forgets the whole partition then, answers no more for it, and is rebuilt there like a node
 * that came back empty. */
#include <errno.h>
#include <string.h>

#include "client/log.h"
#include "server/service_parts.h"

enum {
    PASSING_FAULT_MS = 600000,   /* then a value that cannot be repaired must be able to be LOST */
    UNREADABLE_REPAIR_MS = 1000, /* a repair reads it too, and so asks for the next one */
};

/* False: it was among them. */
static bool remember(struct sherd_last_keys *last, struct sherd_bytes key)
{
    for (unsigned i = 0; i < SHERD_LAST_KEYS; i++)
        if (last->size[i] == key.size && memcmp(last->key[i], key.data, key.size) == 0)
            return false;
    memcpy(last->key[last->next], key.data, key.size);
    last->size[last->next] = (uint16_t)key.size;
    last->next = (last->next + 1) % SHERD_LAST_KEYS;
    return true;
}

/* A shard of this key did not fit its CRC: counted, named, and to be repaired. */
static void note_damage(struct sherd_service *s, const struct sherd_store_key *key)
{
    s->damage.shards++;
    sherd_service_repair_later(s, key, s->now_ms);
    remember(&s->damage.keys, key->key);
}

/* The disk did not give a shard of this key. False: it has failed for too long to be waited for. */
static bool keeps_unreadable(struct sherd_service *s, const struct sherd_store_key *key)
{
    struct sherd_damage *d = &s->damage;

    if (d->unreadable_last_ms == 0 || s->now_ms - d->unreadable_last_ms > PASSING_FAULT_MS) {
        log_warn("the disk does not give a shard: look at the disk; 'sherd status' names the keys");
        d->unreadable_first_ms = s->now_ms;
    }
    d->unreadable_last_ms = s->now_ms;
    if (s->now_ms - d->unreadable_first_ms > PASSING_FAULT_MS) return false;
    if (remember(&d->keys, key->key)) d->shards++; /* not again with each read */
    sherd_service_repair_later(s, key, s->now_ms + UNREADABLE_REPAIR_MS);
    return true;
}

/* Logged once: each read of the value brings another report. */
void sherd_service_note_suspect(struct sherd_service *s, struct sherd_bytes key)
{
    if (s->suspicion.reports++ == 0)
        log_warn("a reader left out a shard of this node that fits its CRC but not its value; "
                 "'sherd status' names such keys");
    remember(&s->suspicion.keys, key);
}

void sherd_service_forget(struct sherd_service *s, uint16_t partition)
{
    log_warn("what is kept of partition %u is damaged: it is forgotten, and will be rebuilt",
             partition);
    s->damage.partitions++;
    sherd_partitions_forget(&s->partitions, partition);
    s->store->ops->drop_partition(s->store, partition);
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
    const struct sherd_store_ops *ops = s->store->ops;
    int rc = 0;

    while (rc == 0 && s->store->damaged != 0) {
        uint16_t kept = s->store->unreadable;
        unsigned at;

        if (kept != 0 && !keeps_unreadable(s, key)) kept = 0;
        if (s->store->damaged == kept) return 0;
        at = (unsigned)__builtin_ctz(s->store->damaged & ~kept);
        if (ops->strip(s->store, key, record->entries[at].handle) < 0) return 0;
        note_damage(s, key);
        rc = ops->load(s->store, key, true, record);
    }
    return rc;
}

int sherd_service_load(struct sherd_service *s, const struct sherd_store_key *key, bool with_shards,
                       struct sherd_record *record)
{
    int rc = s->store->ops->load(s->store, key, with_shards, record);

    if (rc == 0 && with_shards) rc = strip_damaged(s, key, record);
    if (rc < 0) return fail(s, key->partition, rc);
    sherd_service_mark_shed(s, key->partition, record);
    return 0;
}

int sherd_service_next(struct sherd_service *s, const struct sherd_store_key *cursor,
                       bool with_shards, struct sherd_store_key *key, struct sherd_record *record)
{
    int rc = s->store->ops->next(s->store, cursor->partition, cursor, with_shards, key, record);

    if (rc == 1 && with_shards && s->store->damaged) {
        memcpy(s->damage.key_now, key->key.data, key->key.size); /* the view will be gone */
        key->key.data = s->damage.key_now;
        rc = strip_damaged(s, key, record);
        if (rc == 0) rc = 1;
    }
    if (rc < 0) return fail(s, cursor->partition, rc);
    if (rc == 1) sherd_service_mark_shed(s, cursor->partition, record);
    return rc;
}
