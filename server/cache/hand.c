#include "server/cache/hand.h"

#include <errno.h>

#include "coord/operation/large/chunk.h"

enum {
    SAMPLE_LOOKS_MAX = 8 * SHERD_EVICT_SAMPLE, /* keys, since most may be tombstones */
    COUNT_OF_NEW = 1,                          /* of a value that was written, and not used since */
    REST_MS = 200,        /* by then the rest of a chunk's value has followed it */
    CHUNK_AGE_MS = 10000, /* a younger chunk is probably of an upload in progress */
};

#define AT_END UINT64_MAX

static bool is_covered(const struct sherd_caches *caches, uint16_t partition,
                       enum sherd_hand_goal goal)
{
    const struct sherd_partition_state *state = &caches->partitions->states[partition];
    bool is_led = sherd_slots_first(state->holders) == state->slot;

    return state->incarnation != 0 &&
           (goal == SHERD_HAND_CHUNKS || is_led == (goal == SHERD_HAND_LED));
}

/* The partition in which the hand is furthest behind, or SHERD_NO_PARTITION at the end of a round.
 * Moving through all of them together keeps them equally full. */
static uint16_t next_partition(const struct sherd_caches *caches, const struct sherd_namespace *ns,
                               enum sherd_hand_goal goal)
{
    uint16_t next = SHERD_NO_PARTITION;
    uint64_t least = AT_END;

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        if (caches->hands[p] >= least || !is_covered(caches, p, goal)) continue;
        least = caches->hands[p];
        next = p;
    }
    return next;
}

static void rest(const struct sherd_caches *caches, struct sherd_hand *hand)
{
    *hand = (struct sherd_hand){.again_ms = caches->clock->now_ms + REST_MS};
}

/* After a round that met nothing, the hand turns to its next goal. */
static void end_round(struct sherd_caches *caches, const struct sherd_namespace *ns,
                      enum sherd_hand_goal goal)
{
    struct sherd_hand *hand = &sherd_caches_at(caches, ns)->hand;

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++)
        if (is_covered(caches, p, goal)) caches->hands[p] = 0;
    if (hand->has_met_value)
        *hand = (struct sherd_hand){0};
    else if (goal == SHERD_HAND_CHUNKS)
        rest(caches, hand);
    else
        hand->goal = goal + 1;
}

static bool is_old_chunk(const struct sherd_caches *caches, struct sherd_bytes key,
                         const struct sherd_entry *e)
{
    struct sherd_chunk chunk;

    return e->has_shard && sherd_chunk_parse(sherd_key_within(key), &chunk) &&
           sherd_clock_wall_ms(e->version.clock) + CHUNK_AGE_MS < caches->clock->wall_ms;
}

/* Moves over the next key of a partition. Returns whether that has what the hand is after. */
static bool pass_key(struct sherd_caches *caches, uint16_t partition, enum sherd_hand_goal goal,
                     struct sherd_candidate *out, bool *is_expired)
{
    struct sherd_store_key cursor = {.partition = partition, .hash = caches->hands[partition]}, key;
    struct sherd_record record;
    const struct sherd_entry *e;

    int rc = sherd_records_next(caches->records, &cursor, false, &key, &record);

    if (rc != -EINPROGRESS) caches->hands[partition] = AT_END;
    if (rc != 1) return false;
    if (key.hash != AT_END) caches->hands[partition] = key.hash + 1;
    e = sherd_record_newest_committed(&record);
    if (!e || sherd_victims_has(&caches->victims, key.hash)) return false;
    if (goal == SHERD_HAND_CHUNKS ? !is_old_chunk(caches, key.key, e)
                                  : !sherd_caches_is_evictable(caches, key.key, e))
        return false;
    *is_expired = sherd_meta_is_expired(&e->meta, caches->clock->wall_ms);
    if (goal == SHERD_HAND_CHUNKS || *is_expired) sherd_counts_set(&caches->counts, key.hash, 0);
    *out = sherd_caches_candidate(caches, partition, key.hash, e);
    return true;
}

static enum sherd_hand_goal goal_of(struct sherd_caches *caches, const struct sherd_namespace *ns)
{
    const struct sherd_cache *cache = sherd_caches_at(caches, ns);

    if (sherd_stores_is_in_memory(caches->stores, ns->first)) return SHERD_HAND_CHUNKS;
    return cache->hand.goal == SHERD_HAND_LED && cache->is_lopsided ? SHERD_HAND_OTHERS
                                                                    : cache->hand.goal;
}

/* The value with the lowest rank goes. */
static uint64_t rank_of(const struct sherd_caches *caches, const struct sherd_namespace *ns,
                        const struct sherd_candidate *value)
{
    if (ns->evict == SHERD_EVICT_FIFO) return value->version.clock;
    return sherd_frequency_of(&caches->frequency, value->hash) + UINT64_C(1);
}

/* A sample goes on into the next round, so that the last values of a round have competitors too. */
static bool take_lowest(struct sherd_caches *caches, const struct sherd_namespace *ns,
                        enum sherd_hand_goal goal, struct sherd_candidate *out)
{
    struct sherd_hand *hand = &sherd_caches_at(caches, ns)->hand;
    uint64_t lowest = UINT64_MAX;
    unsigned values = 0;

    for (unsigned i = 0; i < SAMPLE_LOOKS_MAX && values < SHERD_EVICT_SAMPLE && lowest > 0; i++) {
        uint16_t partition = next_partition(caches, ns, goal);
        struct sherd_candidate choice;
        bool is_expired = false;

        if (partition == SHERD_NO_PARTITION) {
            end_round(caches, ns, goal);
            if (values == 0) break;
            continue;
        }
        if (caches->records->is_waiting) break;
        if (!pass_key(caches, partition, goal, &choice, &is_expired)) continue;

        uint64_t rank = is_expired ? 0 : rank_of(caches, ns, &choice);

        hand->has_met_value = true;
        values++;
        if (rank >= lowest) continue;
        lowest = rank;
        *out = choice;
    }
    return lowest != UINT64_MAX;
}

bool sherd_hand_advance(struct sherd_caches *caches, const struct sherd_namespace *ns,
                        bool is_awaited, struct sherd_candidate *out)
{
    struct sherd_hand *hand = &sherd_caches_at(caches, ns)->hand;
    enum sherd_hand_goal goal = goal_of(caches, ns);
    unsigned coldest = SHERD_COUNT_MAX + 1;

    if (goal == SHERD_HAND_CHUNKS && !is_awaited) {
        rest(caches, hand);
        return false;
    }
    if (goal != SHERD_HAND_CHUNKS &&
        (ns->evict == SHERD_EVICT_LFU || ns->evict == SHERD_EVICT_FIFO))
        return take_lowest(caches, ns, goal, out);
    for (unsigned i = 0; i < SHERD_EVICT_SAMPLE && coldest > 0; i++) {
        uint16_t partition = next_partition(caches, ns, goal);
        struct sherd_candidate choice;
        bool is_expired = false;

        if (partition == SHERD_NO_PARTITION) {
            end_round(caches, ns, goal);
            break;
        }
        if (caches->records->is_waiting) break;
        if (!pass_key(caches, partition, goal, &choice, &is_expired)) continue;

        unsigned count = sherd_counts_get(&caches->counts, choice.hash);

        hand->has_met_value = true;
        if (count > 0) sherd_counts_set(&caches->counts, choice.hash, count - 1);
        if (count >= coldest) continue;
        coldest = count;
        *out = choice;
    }
    if (goal == SHERD_HAND_CHUNKS && coldest == 0) rest(caches, hand);
    return coldest <= COUNT_OF_NEW;
}
