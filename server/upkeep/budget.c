#include "server/upkeep/budget.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "server/common/guest.h"
#include "client/daemon/cgroup.h"
#include "server/upkeep/code_pages.h"

enum {
    OTHER_SHARDS = 8,  /* so many large shards may be on their way in or being repaired */
    SHARDS_SHARE = 4,  /* of the room for records, at most, for those */
    DEFAULT_SHARE = 4, /* three quarters of what there is */
    /* Addresses that code, stacks and the tables for the largest cluster take, and hardly use. */
    FIXED_BYTES = 192 << 20,
    TIGHT_BYTES = 4 * SHERD_VALUE_BYTES_MAX, /* what one more repair may take */
    /* Six times SHERD_PACE_BYTES: a stuck job counts for a sixth of its 3 s. A sweep may have
     * longer, but not one that is known to lack nodes. */
    STUCK_BYTES = 48 << 20,
    TRIM_SHARE = 64,  /* of the budget: the process grows by so much before it is trimmed again */
    SPARE_SHARE = 32, /* of the budget: a third of what it may be passed by */
    BYTES_A_MESSAGE = 64 << 20, /* of the budget, for each that may wait on a connection */
    WINDOW_SHARE = 1024,        /* of the budget: what one session sends without asking */
    WINDOW_BYTES_MAX = SHERD_MESSAGE_BYTES_MAX / 4, /* a connection ends with more pending */
    PERIOD_MS = 5000,           /* a large value is remembered for one or two */
    KEPT_SHARE = 32,            /* of the budget: free at the end of a heap, and not given back */
    KEPT_BYTES_MAX = 64 << 20,
    AHEAD_SHARE = 256, /* of the budget: prefaulted; well below what makes it trim again */
    AHEAD_BYTES_MAX = 1 << 20,
    COPIED_BYTES_MAX = 1 << 20, /* far below SHERD_ANSWERS_BYTES_MAX */
};

/* What `ulimit -v` leaves for the heap. Beyond it libzmq aborts. */
static uint64_t limit_of_addresses(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_AS, &limit) < 0) return UINT64_MAX;
    return limit.rlim_cur - MIN(limit.rlim_cur / 8 * 7, FIXED_BYTES);
}

static uint64_t default_memory(void)
{
    uint64_t pages = (uint64_t)sysconf(_SC_PHYS_PAGES), size = (uint64_t)sysconf(_SC_PAGESIZE);
    uint64_t of_groups = sherd_cgroup_memory("").limit, of_addresses = limit_of_addresses();

    return MIN(MIN(of_groups, of_addresses), pages * size) / DEFAULT_SHARE * (DEFAULT_SHARE - 1);
}

/* Shards come and go in all sizes: keep freed memory instead of giving every large block back to
 * the kernel and faulting it in again. */
static void tune_allocator(uint64_t budget)
{
    mallopt(M_MMAP_THRESHOLD, SHERD_MESSAGE_BYTES_MAX);
    mallopt(M_TRIM_THRESHOLD, (int)MIN(budget / KEPT_SHARE, KEPT_BYTES_MAX));
    mallopt(M_ARENA_MAX, 1); /* else what slabs leave is of no use for frames, nor trimmed */
    /* Debian gives huge pages unasked, and to make one the kernel fills in what was trimmed. */
    prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
}

void sherd_budget_set(struct sherd_budget *b, uint64_t bytes)
{
    if (bytes == 0) bytes = default_memory();
    b->bytes = bytes;
    b->due_ms = 0;
    b->spare = bytes / SPARE_SHARE;
    b->messages_max = bytes / BYTES_A_MESSAGE + 1;
    b->window = MIN(bytes / WINDOW_SHARE, WINDOW_BYTES_MAX);
    b->copied = MIN(b->window, COPIED_BYTES_MAX); /* each session has its own replies */
    if (sherd_is_guest()) return;
    tune_allocator(bytes);
    sherd_prefault_init(&b->prefault, MIN(bytes / AHEAD_SHARE, AHEAD_BYTES_MAX));
}

uint64_t sherd_budget_resident_bytes(const struct sherd_budget *b)
{
    unsigned long long all = 0, resident = 0, of_files = 0;
    FILE *file = sherd_is_guest() ? NULL : fopen("/proc/self/statm", "re");
    int fields = file ? fscanf(file, "%llu %llu %llu", &all, &resident, &of_files) : 0;

    if (file) fclose(file);
    if (b->stores->tiers.memory) resident -= MIN(of_files, resident);
    return fields == 3 ? resident * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}

static bool is_tight(const struct sherd_budget *b, uint64_t resident)
{
    return resident + TIGHT_BYTES >= b->bytes;
}

/* Returns what is resident afterwards. */
static uint64_t give_back_free_pages(struct sherd_budget *b)
{
    if (!sherd_is_guest()) malloc_trim(0);
    b->peak = 0;
    b->trimmed = sherd_budget_resident_bytes(b);
    return b->trimmed;
}

/* What small values have left is of no use for larger ones, which take new memory: near the budget,
 * free pages go back to the kernel. That looks at every free piece, so it is rare. Returns what is
 * resident then. */
static uint64_t trim(struct sherd_budget *b, uint64_t resident)
{
    b->trimmed = MIN(b->trimmed, resident);
    if (!is_tight(b, resident) || resident < b->trimmed + b->bytes / TRIM_SHARE) return resident;
    return give_back_free_pages(b);
}

/* Returns what is resident, after a release if one was due. */
static uint64_t release(struct sherd_budget *b, const struct sherd_store *memory, uint64_t traffic)
{
    struct sherd_store_stats stats = {0};
    struct sherd_release_sample sample = {
        .now_ms = b->clock->now_ms, .resident = sherd_budget_resident_bytes(b), .traffic = traffic};
    uint64_t began_us;

    if (memory) memory->ops->stats(memory, &stats);
    sample.held = stats.bytes + stats.hole_bytes + sherd_hot_bytes(b->stores->tiers.hot);
    if (!sherd_release_is_due(&b->release, sample)) return sample.resident;
    began_us = sherd_clock_now_us();
    sample.resident = give_back_free_pages(b);
    sherd_release_note_done(&b->release, sample, (sherd_clock_now_us() - began_us) / 1000);
    return sample.resident;
}

/* Returns what the process takes beside records, where that matters. What records once had stays
 * with it, for others that come. Unread answers have a share of their own, and displace no records.
 */
static uint64_t trim_and_measure(struct sherd_budget *b, const struct sherd_store *memory,
                                 uint64_t resident)
{
    struct sherd_store_stats stats;

    resident = trim(b, resident);
    memory->ops->stats(memory, &stats);
    b->peak = MAX(b->peak, stats.bytes + sherd_hot_bytes(b->stores->tiers.hot) + b->unread_peak);
    atomic_store(&b->signals->is_tight, is_tight(b, resident + STUCK_BYTES));
    return is_tight(b, resident) && resident > b->peak ? resident - b->peak : 0;
}

/* Hot shards get what the memory tier does not use of `left`, and half at most if there is such a
 * tier. Returns what they take. That is withheld from the tier, so its caches make way for them. */
static uint64_t limit_hot(const struct sherd_budget *b, uint64_t left)
{
    const struct sherd_tiers *tiers = &b->stores->tiers;
    struct sherd_store_stats stats;
    uint64_t available = left;

    if (!sherd_hot_is_used(tiers->hot)) return 0;
    tiers->memory->ops->stats(tiers->memory, &stats);
    if (tiers->is_used) available = MIN(left - MIN(stats.bytes, left), left / 2);
    sherd_hot_limit(tiers->hot, b->bytes, available);
    return MIN(sherd_hot_bytes(tiers->hot), left / 2);
}

/* `max_memory` is for the whole process, of which records have half at least. The rest is kept free
 * in advance: when it is needed, records cannot go fast enough. What it takes beyond that is
 * withheld from new values alone, as what a node once had must always fit again. */
static void limit_store(struct sherd_budget *b, struct sherd_store *memory, uint64_t resident)
{
    uint64_t other = trim_and_measure(b, memory, resident), half = b->bytes / 2;
    uint64_t most = sherd_stores_capacity(b->bytes);
    uint64_t left = MIN(b->bytes - MIN(other, half), most);

    left -= MIN((uint64_t)OTHER_SHARDS * b->lately.shard, left / SHARDS_SHARE);
    left -= limit_hot(b, left);
    memory->ops->limit(memory, most, most - left);
}

void sherd_budget_fit(struct sherd_budget *b)
{
    struct sherd_store *memory = sherd_stores_memory(b->stores);
    uint64_t traffic = b->counters->bytes_in + b->counters->bytes_out, resident;

    if (b->unread) b->unread_peak = MAX(b->unread_peak, sherd_unread_bytes(b->unread));
    if (b->clock->now_ms < b->due_ms && traffic < b->due_traffic) return;
    if (b->due_ms == 0 && !sherd_is_guest()) sherd_code_pages_release();
    b->due_ms = b->clock->now_ms + SHERD_TICK_MS;
    b->due_traffic = traffic + b->bytes / TRIM_SHARE;
    if (b->clock->now_ms >= b->period_end_ms) {
        b->period_end_ms = b->clock->now_ms + PERIOD_MS;
        if (b->trimmed > b->bytes) b->trimmed = 0; /* what was in use then may be free now */
        b->lately = b->in_period;
        b->in_period = (struct sherd_largest){0, 0};
    }
    atomic_store(&b->signals->lately_size, b->lately.value);
    if (sherd_hot_is_used(b->stores->tiers.hot)) memory = b->stores->tiers.memory;
    if (b->stores->main->ops->limit_memory)
        b->stores->main->ops->limit_memory(b->stores->main, b->bytes, memory != NULL);
    resident = release(b, memory, traffic);
    if (memory)
        limit_store(b, memory, resident);
    else
        atomic_store(&b->signals->is_tight, false);
    b->unread_peak = 0;
}

static void raise_to(struct sherd_largest *l, const struct sherd_request *r)
{
    l->value = MAX(l->value, MIN(r->meta.size + r->meta.attributes_size, SHERD_CODED_BYTES_MAX));
    l->shard = MAX(l->shard, (uint32_t)MIN(r->shard.size, SHERD_CODED_BYTES_MAX));
}

void sherd_budget_note_size(struct sherd_budget *b, const struct sherd_request *r)
{
    raise_to(&b->lately, r);
    raise_to(&b->in_period, r);
}
