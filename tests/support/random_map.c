#include "tests/support/random_map.h"

#include <stdio.h>
#include <string.h>

#include "tests/support/random.h"

static const uint8_t slots_max = SHERD_SLOTS_MAX; /* of the type that slots have */

static uint64_t *state; /* of the caller */

static uint64_t next_random(void) { return random_next(state); }

static uint32_t below(uint32_t n) { return n > 1 ? (uint32_t)(next_random() % n) : 0; }

static void random_text(char *out, uint32_t size_max)
{
    uint32_t size = below(4) == 0 ? size_max - 1 : below(size_max);

    for (uint32_t i = 0; i < size; i++)
        out[i] = (char)(' ' + below(95));
}

/* Slots below n; at least `count_min` of them. */
static uint32_t random_slots(uint8_t n, uint8_t count_min)
{
    uint32_t slots = (uint32_t)next_random() & sherd_slots_below(n);

    while (sherd_slots_count(slots) < count_min)
        slots |= sherd_slot((uint8_t)below(n));
    return slots;
}

static void fill_epochs(struct sherd_partition *p, const struct sherd_map *map)
{
    uint8_t n = sherd_partition_slots(p);
    uint32_t epoch = below(100);

    p->open_count = 1 + below(below(4) == 0 ? SHERD_OPEN_EPOCHS_MAX : 2);
    for (uint32_t i = 0; i < p->open_count; i++) {
        struct sherd_epoch *e = &p->open[i];
        e->epoch = p->epoch = epoch += 1 + below(10);
        e->voters = i + 1 == p->open_count ? p->voters : random_slots(n, p->k);
        for (uint8_t slot = 0; slot < slots_max; slot++) {
            bool votes = sherd_slots_has(e->voters, slot);
            e->node[slot] = (uint16_t)(votes ? below(map->node_count) : SHERD_NO_NODE);
            e->incarnation[slot] = votes ? (uint32_t)next_random() : 0;
        }
    }
}

static void fill_partition(struct sherd_partition *p, const struct sherd_map *map)
{
    uint8_t n = sherd_partition_slots(p);
    uint16_t first = (uint16_t)below(map->node_count - n + 1U);

    p->lost = below(8) == 0;
    p->voters = random_slots(n, p->k);
    p->learners = random_slots(n, 0) & ~p->voters;
    for (uint8_t slot = 0; slot < slots_max; slot++) {
        bool held = sherd_slots_has(sherd_partition_holders(p), slot);
        p->node[slot] = (uint16_t)(first + slot);
        if (slot >= n || (!held && below(2))) p->node[slot] = SHERD_NO_NODE;
        if (held) p->incarnation[slot] = (uint32_t)next_random();
    }
    fill_epochs(p, map);
}

/* `default`, and others behind it; some of them are dropped. */
static void fill_namespaces(struct sherd_map *map, uint16_t partition_count)
{
    uint16_t count = (uint16_t)(1 + below(partition_count < 4 ? 1 : 4));

    sherd_map_begin(map, (uint8_t)(1 + below(20)), (uint8_t)below(13), partition_count / count);
    map->namespaces.count = count;
    map->namespaces.next_id = 1000;
    for (uint16_t i = 1; i < count; i++) {
        struct sherd_namespace *ns = &map->namespaces.list[i];
        *ns = (struct sherd_namespace){.id = i, .first = map->partition_count};
        ns->partitions = i + 1 == count ? (uint16_t)(partition_count - ns->first) : 1;
        if (below(3)) {
            snprintf(ns->name, sizeof(ns->name), "ns-%u", i);
            ns->k = (uint8_t)(1 + below(10));
            ns->m = (uint8_t)below(20);
            ns->kind = (uint8_t)below(2);
            ns->evict = (uint8_t)below(3);
            ns->compress = (uint8_t)below(2);
            ns->shed_parity = (uint8_t)below(ns->kind == SHERD_CACHE ? 2 : 1);
            ns->tier = (uint8_t)below(2);
            ns->min_shards = below(2) ? ns->k : 0;
            ns->value_bytes_max = below(1000);
            ns->ttl_ms = next_random();
            ns->quota_bytes = next_random() >> 1;
        }
        map->partition_count = (uint16_t)(ns->first + ns->partitions);
        for (uint16_t p = ns->first; p < map->partition_count; p++) {
            sherd_partition_clear(&map->partitions[p]);
            map->partitions[p].k = ns->k;
            map->partitions[p].m = ns->m;
        }
    }
}

void random_map(struct sherd_map *map, uint16_t partition_count, uint64_t *seed)
{
    state = seed;
    memset(map, 0, sherd_map_size(SHERD_PARTITIONS));
    map->cluster = next_random();
    map->version = 1000 + next_random() % (UINT32_MAX - 2000);
    map->live = map->version - below(3);
    map->predecessor = next_random();
    map->term = (uint32_t)next_random();
    map->term_before = (uint32_t)next_random();
    map->next_incarnation = (uint32_t)next_random() / 2;
    map->node_count = (uint16_t)(SHERD_SLOTS_MAX + below(SHERD_NODES_MAX + 1U - SHERD_SLOTS_MAX));
    fill_namespaces(map, partition_count);
    for (uint16_t i = 0; i < map->node_count; i++) {
        map->nodes[i].id = i;
        map->nodes[i].weight = (uint16_t)next_random();
        map->nodes[i].incarnation = next_random();
        map->nodes[i].since = (uint32_t)next_random();
        random_text(map->nodes[i].endpoint, SHERD_ENDPOINT_BYTES_MAX);
        random_text(map->nodes[i].zone, SHERD_ZONE_BYTES_MAX);
    }
    for (uint16_t i = 0; i < partition_count; i++)
        if (map->partitions[i].k != 0) fill_partition(&map->partitions[i], map);
}

void random_map_small(struct sherd_map *map, uint64_t *seed)
{
    state = seed;
    memset(map, 0, sherd_map_size(2));
    map->cluster = 7;
    map->version = 200;
    map->live = 199;
    sherd_map_begin(map, 2, 1, 2);
    map->node_count = 4;
    for (uint16_t i = 0; i < 4; i++) {
        map->nodes[i].id = i;
        memcpy(map->nodes[i].endpoint, "tcp://a:1", 10);
        memcpy(map->nodes[i].zone, "east", 5);
    }
    for (uint16_t i = 0; i < 2; i++) {
        struct sherd_partition *p = &map->partitions[i];
        fill_partition(p, map);
        p->lost = 0;
        p->voters = 3;
        p->learners = 4;
        for (uint8_t slot = 0; slot < 3; slot++)
            p->node[slot] = slot;
        p->open_count = 2;
        p->open[0] = (struct sherd_epoch){.epoch = 100, .voters = 7};
        p->open[1] = (struct sherd_epoch){.epoch = 200, .voters = 3};
        p->epoch = 200;
    }
}
