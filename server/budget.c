/* budget.c - how much memory the process has, and how much of it is for records and queues. */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "server/service_parts.h"

enum {
    OTHER_BYTES_MIN = 28 << 20,  /* what a server takes beside records once it evicts and repairs */
    OTHER_BYTES_SHARE = 2,       /* records have at least half of what was given */
    DEFAULT_SHARE = 4,           /* three quarters of what there is */
    TRIM_BEFORE_BYTES = 8 << 20, /* so far below the budget trimming begins */
    TRIM_SHARE = 64, /* of the budget: the process grows by so much before it is trimmed again */
    UNDECIDED_SHARE = 32, /* of the budget, at most, for that queue */
    QUEUE_SHARE = 128,    /* ... and for each of the others */
    QUEUE_ITEMS_MIN = 1024,
    PATH_BYTES_MAX = 4096,
};

/* The limit of one control group, in whose folder `path` is; none: UINT64_MAX. */
static uint64_t group_limit(const char *path)
{
    char file[PATH_BYTES_MAX + 48], text[24] = "";
    FILE *in = NULL;

    snprintf(file, sizeof(file), "/sys/fs/cgroup%s/memory.max", path);
    in = fopen(file, "re");
    if (!in) return UINT64_MAX;
    if (!fgets(text, sizeof(text), in)) text[0] = '\0';
    fclose(in);
    return text[0] >= '0' && text[0] <= '9' ? strtoull(text, NULL, 10) : UINT64_MAX;
}

/* The least of our control group and those above it (cgroups(7), version 2). */
static uint64_t limit_of_groups(void)
{
    uint64_t least = UINT64_MAX, limit;
    char line[PATH_BYTES_MAX] = "", *path = line + 3;
    FILE *in = fopen("/proc/self/cgroup", "re");

    if (!in) return least;
    while (fgets(line, sizeof(line), in) && strncmp(line, "0::", 3) != 0)
        line[0] = '\0';
    fclose(in);
    if (line[0] == '\0') return least;
    path[strcspn(path, "\n")] = '\0';
    for (char *end = path + strlen(path); end; end = strrchr(path, '/')) {
        *end = '\0';
        limit = group_limit(path);
        if (limit < least) least = limit;
    }
    return least;
}

static uint64_t default_memory(void)
{
    uint64_t pages = (uint64_t)sysconf(_SC_PHYS_PAGES), size = (uint64_t)sysconf(_SC_PAGESIZE);
    uint64_t limit = limit_of_groups();

    return (limit < pages * size ? limit : pages * size) / DEFAULT_SHARE * (DEFAULT_SHARE - 1);
}

/* `most`, a power of two as the capacities of a queue are, or a smaller one that fits. */
static size_t items_within(uint64_t bytes, size_t most)
{
    while (most > QUEUE_ITEMS_MIN && most * sizeof(struct sherd_queue_item) > bytes)
        most /= 2;
    return most;
}

/* Queues grow just when memory is short. What does not fit in one is found again, more slowly. */
void sherd_service_set_budget(struct sherd_service *s, uint64_t bytes)
{
    if (bytes == 0) bytes = default_memory();
    s->pressure.budget = bytes;
    s->undecided.count_max = items_within(bytes / UNDECIDED_SHARE, SHERD_UNDECIDED_QUEUE_MAX);
    s->repair.count_max = items_within(bytes / QUEUE_SHARE, SHERD_REPAIR_QUEUE_MAX);
    s->dead.count_max = s->chunks.count_max = s->victims.count_max = s->sheds.count_max =
        items_within(bytes / QUEUE_SHARE, SHERD_DEAD_QUEUE_MAX);
}

static uint64_t resident_bytes(void)
{
    unsigned long long all = 0, resident = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    int fields = file ? fscanf(file, "%llu %llu", &all, &resident) : 0;

    if (file) fclose(file);
    return fields == 2 ? resident * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}

/* What small values have left is of no use for larger ones, which take new memory: near the budget,
 * free pages go back to the kernel. That looks at every free piece, so it is rare. Returns what is
 * resident then. */
static uint64_t trim(struct sherd_pressure *p, uint64_t resident)
{
    if (resident + TRIM_BEFORE_BYTES < p->budget || resident < p->trimmed + p->budget / TRIM_SHARE)
        return resident;
    malloc_trim(0);
    p->trimmed = resident_bytes();
    return p->trimmed;
}

/* `max_memory` is for the whole process: the map, buffers and what the allocator cannot use again
 * leave the records less. What records once had stays with the process, for others that come. */
void sherd_service_fit_budget(struct sherd_service *s)
{
    const struct sherd_store_ops *ops = s->store->ops;
    struct sherd_store_stats stats;
    uint64_t resident = 0, other = 0, left = 0, held = 0;

    if (!ops->limit) return;
    ops->stats(s->store, &stats);
    resident = trim(&s->pressure, resident_bytes());
    if (stats.bytes > s->pressure.peak) s->pressure.peak = stats.bytes;
    if (resident > s->pressure.peak) other = resident - s->pressure.peak;
    /* Kept free in advance: when it is needed, records cannot go fast enough. It also gives equal
     * nodes equal room, where else one would refuse what all others take. */
    if (other < OTHER_BYTES_MIN) other = OTHER_BYTES_MIN;
    if (other > s->pressure.budget / OTHER_BYTES_SHARE)
        other = s->pressure.budget / OTHER_BYTES_SHARE;
    left = s->pressure.budget - other;
    /* Below what there is, not even deletes would find room, and so it would stay. But what deletes
     * have taken beyond the limit does not raise it. */
    held = stats.bytes < stats.bytes_max ? stats.bytes : stats.bytes_max;
    ops->limit(s->store, left > held ? left : held);
}
