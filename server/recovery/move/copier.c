#include "server/recovery/move/copier.h"

#include <stdlib.h>
#include <sys/param.h>

#include "server/recovery/move/copy.h"

enum {
    PAGES_MAX = 4,               /* that are compared at once */
    PAGE_SPARE_BYTES = 16 << 20, /* for each but the first: a large shard is held several times */
    BURST_MS = 100,
    RATE_WAIT_MS = 10,
};

struct sherd_copier_item {
    struct sherd_copier_item *next;
    struct sherd_copy copy;
};

static void remove_item(struct sherd_copier_item **link)
{
    struct sherd_copier_item *item = *link;

    *link = item->next;
    sherd_copy_fini(&item->copy);
    free(item);
}

void sherd_copier_fini(struct sherd_copier *copier)
{
    while (copier->first)
        remove_item(&copier->first);
}

/* Ends the copies of moves that are over, and begins the new ones. */
static void follow_map(struct sherd_copier *copier, const struct sherd_sealed *sealed,
                       const struct sherd_turn *t)
{
    struct sherd_copier_item **link = &copier->first;
    uint8_t running[SHERD_PARTITIONS / 8] = {0};

    while (*link) {
        struct sherd_copy *copy = &(*link)->copy;
        const struct sherd_move *move = sherd_sealed_incoming(sealed, copy->partition);

        if (!move || move->incarnation != copy->incarnation) {
            remove_item(link);
            continue;
        }
        copy->frozen_in = move->frozen_in;
        sherd_put_bit(running, copy->partition, true);
        link = &(*link)->next;
    }
    for (uint16_t i = 0; i < sealed->map->partition_count; i++) {
        const struct sherd_move *move = sherd_sealed_incoming(sealed, i);

        if (!move || sherd_bit(running, i)) continue;
        *link = calloc(1, sizeof(**link));
        if (!*link) return; /* again in the next turn */
        (*link)->copy = (struct sherd_copy){
            .turn = t,
            .throttle = &copier->throttle,
            .partition = i,
            .holder = sealed->map->partitions[i].node[move->slot],
            .incarnation = move->incarnation,
            .frozen_in = move->frozen_in,
        };
        link = &(*link)->next;
    }
    copier->map_version = sealed->map->version;
}

static bool is_being_rebuilt(const struct sherd_sealed *sealed)
{
    for (uint16_t i = 0; i < sealed->map->partition_count; i++) {
        uint32_t learners = sealed->map->partitions[i].learners;
        int slot = learners != 0 ? sherd_sealed_own_slot(sealed, i) : -1;

        if (slot >= 0 && sherd_slots_has(learners, (uint8_t)slot) &&
            sherd_sealed_is_open(sealed, i) && !sherd_bit(sealed->report.rebuilt, i))
            return true;
    }
    return false;
}

/* How many more pages may be compared at once. */
static unsigned free_pages(const struct sherd_copier *copier, const struct sherd_sealed *sealed,
                           const struct sherd_turn *t)
{
    unsigned pages = (unsigned)MIN(1 + t->jobs->spare_bytes / PAGE_SPARE_BYTES, PAGES_MAX);

    if (is_being_rebuilt(sealed)) return 0;
    for (const struct sherd_copier_item *item = copier->first; item; item = item->next)
        if (pages > 0 && sherd_copy_is_comparing(&item->copy)) pages--;
    return pages;
}

static uint32_t run_copies(struct sherd_copier *copier, struct sherd_sealed *sealed,
                           const struct sherd_turn *t)
{
    struct sherd_throttle *throttle = &copier->throttle;
    unsigned pages = free_pages(copier, sealed, t);
    uint32_t wait_ms = UINT32_MAX;

    throttle->rate.bytes_per_second = atomic_load(&t->signals->recovery_rate_bytes);
    throttle->rate.burst_ms = BURST_MS;
    sherd_rate_fill(&throttle->rate, t->now_ms);
    for (struct sherd_copier_item *item = copier->first; item; item = item->next) {
        struct sherd_copy *copy = &item->copy;
        bool is_allowed = sherd_throttle_allows(throttle, SHERD_PASS_REBUILD, t->now_us);
        bool was_comparing = sherd_copy_is_comparing(copy);
        bool is_paused = sealed->map->is_rebalance_paused && copy->frozen_in == 0;
        uint32_t copy_ms = is_paused ? UINT32_MAX : sherd_copy_turn(copy, pages > 0 && is_allowed);

        if (pages > 0 && !was_comparing && sherd_copy_is_comparing(copy)) pages--;
        if (!is_allowed && !is_paused && !copy->is_compared) {
            uint64_t rest_ms = sherd_throttle_rest_ms(throttle, t->now_us);

            copy_ms = (uint32_t)MIN(copy_ms, rest_ms != 0 ? rest_ms : RATE_WAIT_MS);
        }
        wait_ms = MIN(wait_ms, copy_ms);
        sherd_sealed_set_copied(sealed, copy->partition, copy->is_caught_up,
                                copy->frozen_in != 0 && copy->complete_in == copy->frozen_in);
    }
    return wait_ms;
}

uint32_t sherd_copier_turn(struct sherd_copier *copier, struct sherd_sealed *sealed,
                           const struct sherd_turn *t)
{
    uint32_t count = 0;

    if (!sealed->map) return UINT32_MAX;
    if (sealed->map->version != copier->map_version) follow_map(copier, sealed, t);
    for (const struct sherd_copier_item *item = copier->first; item; item = item->next)
        count++;
    atomic_store(&t->progress->moves, count);
    if (count != 0) return run_copies(copier, sealed, t);
    sherd_throttle_forget(&copier->throttle);
    return UINT32_MAX;
}
