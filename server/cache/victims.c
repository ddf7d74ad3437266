#include "server/cache/victims.h"

#include <stddef.h>

enum {
    IDLE_MS = 500,    /* after so long without any eviction, those that were chosen have failed */
    CHOSEN_MS = 4000, /* by then the job of one has run out of time */
    CHUNKS_MS = 2000, /* chunks that stay longer are being downloaded, or were never here */
    REVIEW_MS = 100,
    BUCKET_SHIFT = 16, /* the low bits choose the partition, and a hand's victims share the high */
};

static struct sherd_victim *bucket_of(struct sherd_victims *victims, uint64_t hash)
{
    return victims->table[(hash >> BUCKET_SHIFT) % SHERD_VICTIM_BUCKETS];
}

static struct sherd_victim *find(struct sherd_victims *victims, uint64_t hash)
{
    struct sherd_victim *bucket = bucket_of(victims, hash);

    for (unsigned i = 0; victims->count != 0 && i < SHERD_VICTIM_WAYS; i++)
        if (bucket[i].is_used && bucket[i].hash == hash) return &bucket[i];
    return NULL;
}

static struct sherd_victim *find_unused(struct sherd_victims *victims, uint64_t hash)
{
    struct sherd_victim *bucket = bucket_of(victims, hash);

    for (unsigned i = 0; i < SHERD_VICTIM_WAYS; i++)
        if (!bucket[i].is_used) return &bucket[i];
    return NULL;
}

static void drop(struct sherd_victims *victims, struct sherd_victim *victim)
{
    victims->of[victim->place].count--;
    victims->of[victim->place].bytes -= victim->bytes;
    victims->count--;
    victim->is_used = false;
}

bool sherd_victims_add(struct sherd_victims *victims, struct sherd_victim victim)
{
    struct sherd_victim *at = find(victims, victim.hash);

    if (at) {
        /* The chunks of an earlier value of the key are still to go. */
        if (at->is_chunks && victim.is_chunks && at->bytes <= UINT32_MAX - victim.bytes)
            victim.bytes += at->bytes;
        drop(victims, at);
    } else {
        at = find_unused(victims, victim.hash);
    }
    if (!at) return false;
    *at = victim;
    at->is_used = true;
    victims->of[victim.place].count++;
    victims->of[victim.place].bytes += victim.bytes;
    victims->count++;
    if (!victim.is_chunks) victims->active_ms = victim.since_ms;
    return true;
}

bool sherd_victims_has(struct sherd_victims *victims, uint64_t hash)
{
    return find(victims, hash) != NULL;
}

bool sherd_victims_has_space(struct sherd_victims *victims, uint64_t hash)
{
    return find_unused(victims, hash) != NULL;
}

void sherd_victims_note_gone(struct sherd_victims *victims, uint64_t hash)
{
    struct sherd_victim *victim = find(victims, hash);

    if (victim && !victim->is_chunks) drop(victims, victim);
}

void sherd_victims_note_chunk_gone(struct sherd_victims *victims, uint64_t hash, uint64_t bytes)
{
    struct sherd_victim *victim = find(victims, hash);

    if (!victim) return;
    if (victim->bytes <= bytes) {
        drop(victims, victim);
        return;
    }
    victim->bytes -= (uint32_t)bytes;
    victims->of[victim->place].bytes -= bytes;
}

/* Evictions that wait for a hung node may all succeed later, and so would any that were chosen in
 * their place. So they count for as long as their jobs may run. */
static bool is_overdue(const struct sherd_victims *victims, const struct sherd_victim *victim,
                       uint64_t now_ms)
{
    if (victim->is_chunks) return now_ms > victim->since_ms + CHUNKS_MS;
    return now_ms > victims->active_ms + IDLE_MS || now_ms > victim->since_ms + CHOSEN_MS;
}

void sherd_victims_review(struct sherd_victims *victims, uint64_t now_ms, bool is_evicting)
{
    if (is_evicting) victims->active_ms = now_ms;
    if (victims->count == 0 || now_ms < victims->review_ms) return;
    victims->review_ms = now_ms + REVIEW_MS;
    for (size_t i = 0; i < SHERD_VICTIM_BUCKETS; i++)
        for (struct sherd_victim *v = victims->table[i]; v < victims->table[i] + SHERD_VICTIM_WAYS;
             v++)
            if (v->is_used && is_overdue(victims, v, now_ms)) drop(victims, v);
}
