#include "coord/membership/map_codec.h"

#include <errno.h>

#define XXH_INLINE_ALL /* only the header: coord links nothing */
#include <xxhash.h>

#include "coord/base/assert.h"
#include "coord/base/bytes.h"

/* The layout: docs/formats.md, "Map" and "Report". */
enum {
    MAP_MAGIC = 0x70616d73, /* "smap" */
    MAP_FORMAT = 4,
    MAP_FORMAT_WITHOUT_MOUNTS = 3,
    MAP_FORMAT_OLDEST = 2, /* lacks tier, min_shards, has_disk, salvage and the settings */
    HEAD_BYTES = 58,
    CLUSTER_OFFSET = 8,
    VERSION_OFFSET = 16,
    PEEK_OFFSET = HEAD_BYTES - 2, /* of partition_count, the last field of the head */
    NAMESPACE_FIXED_BYTES = 42,
    NODE_FIXED_BYTES = 36,
    POOL_FIXED_BYTES = 2,
    MOVE_BYTES = 11,
    SETTINGS_FIXED_BYTES = 4,
    SETTINGS_BYTES_MAX = SETTINGS_FIXED_BYTES + 8 * SHERD_SETTINGS,
    PARTITION_FIXED_BYTES = 10,
    SLOT_BYTES = 2,   /* who holds it, or held it last */
    HOLDER_BYTES = 4, /* of a slot that is held: the incarnation */
    EPOCH_FIXED_BYTES = 8,
    VOTER_BYTES = 6,
    CHECKSUM_BYTES = 8,
    REPORT_FIXED_BYTES = 2 + 8 * 8 + 4 + 2 + 1 + 1 + 2,
    REPORT_SETS = 5,
    WROTE_BEHIND = 0x80, /* beside the write mode */
    PARTITION_LOST = 1,
    PARTITION_SALVAGE = 2,
    PARTITION_MOVE = 4,
};

/* A map has room for a successor: an epoch is a version in 32 bits, and every slot may be given a
 * new incarnation at once. */
static const uint64_t version_max = UINT32_MAX - 1;
static const uint32_t next_incarnation_max = UINT32_MAX - SHERD_PARTITIONS * SHERD_SLOTS_MAX;

_Static_assert(REPORT_FIXED_BYTES + SETTINGS_BYTES_MAX + REPORT_SETS * SHERD_PARTITIONS / 8 +
                       SHERD_PARTITIONS <=
                   (int)SHERD_REPORT_BYTES_MAX,
               "the limit in the header holds");
_Static_assert(3 + NAMESPACE_FIXED_BYTES + SHERD_NAMESPACE_BYTES_MAX + SHERD_ORIGIN_BYTES_MAX <=
                   (int)SHERD_NAMESPACE_CHANGE_BYTES_MAX,
               "a change with the longest name fits");

uint64_t sherd_map_hash(struct sherd_bytes encoded)
{
    return XXH3_64bits(encoded.data, encoded.size);
}

/* Encoding */

/* The bytes before the zero that must be within `size_max` bytes. */
static struct sherd_bytes text_of(const char *text, size_t size_max)
{
    size_t size = 0;

    while (size < size_max && text[size] != '\0')
        size++;
    SHERD_ASSERT(size < size_max);
    return (struct sherd_bytes){text, size};
}

static size_t settings_bytes(const struct sherd_settings *s)
{
    return SETTINGS_FIXED_BYTES + (size_t)sherd_slots_count(s->given) * sizeof(s->values[0]);
}

/* Of a namespace that was dropped nothing is said. */
static size_t partition_bytes(const struct sherd_partition *p)
{
    uint8_t n = sherd_partition_used_slots(p);
    size_t size = PARTITION_FIXED_BYTES + (size_t)n * SLOT_BYTES;

    if (p->k == 0) return 0;
    if (p->move.incarnation != 0) size += MOVE_BYTES;
    SHERD_ASSERT(n <= SHERD_SLOTS_MAX);
    SHERD_ASSERT((sherd_partition_holders(p) & ~sherd_slots_below(n)) == 0);
    SHERD_ASSERT(p->open_count >= 1 && p->open_count <= SHERD_OPEN_EPOCHS_MAX);
    size += (size_t)sherd_slots_count(sherd_partition_holders(p)) * HOLDER_BYTES;
    for (uint32_t i = 0; i < p->open_count; i++)
        size += EPOCH_FIXED_BYTES + (size_t)sherd_slots_count(p->open[i].voters) * VOTER_BYTES;
    return size;
}

static size_t pools_bytes(const struct sherd_map *map)
{
    size_t size = sizeof(map->pools.last);

    SHERD_ASSERT(map->pools.last < SHERD_POOLS_MAX);
    for (uint8_t i = 0; i <= map->pools.last; i++)
        size += POOL_FIXED_BYTES +
                text_of(map->pools.list[i].name, SHERD_NAMESPACE_BYTES_MAX).size + map->node_count;
    return size;
}

size_t sherd_map_encoded_max(const struct sherd_map *map)
{
    size_t size = HEAD_BYTES + sizeof(map->filed) + settings_bytes(&map->settings) +
                  settings_bytes(&map->configured) + sizeof(uint8_t) + pools_bytes(map) +
                  CHECKSUM_BYTES;

    SHERD_ASSERT(map->node_count <= SHERD_NODES_MAX && map->partition_count <= SHERD_PARTITIONS);
    SHERD_ASSERT(map->namespaces.count >= 1 && map->namespaces.count <= SHERD_NAMESPACES_MAX);
    for (uint16_t i = 0; i < map->namespaces.count; i++)
        size += NAMESPACE_FIXED_BYTES +
                text_of(map->namespaces.list[i].name, SHERD_NAMESPACE_BYTES_MAX).size +
                text_of(map->namespaces.list[i].origin, SHERD_ORIGIN_BYTES_MAX).size;
    for (uint16_t i = 0; i < map->node_count; i++)
        size += NODE_FIXED_BYTES + text_of(map->nodes[i].endpoint, SHERD_ENDPOINT_BYTES_MAX).size +
                text_of(map->nodes[i].zone, SHERD_ZONE_BYTES_MAX).size +
                settings_bytes(&map->nodes[i].settings);
    for (uint16_t i = 0; i < map->partition_count; i++)
        size += partition_bytes(&map->partitions[i]);
    return size;
}

static uint8_t *put_settings(uint8_t *at, const struct sherd_settings *s)
{
    at = sherd_bytes_put_u16(at, s->given);
    at = sherd_bytes_put_u16(at, s->from_option);
    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++)
        if (sherd_settings_has(s, id)) at = sherd_bytes_put_u64(at, s->values[id]);
    return at;
}

static uint8_t *put_head(uint8_t *at, const struct sherd_map *map)
{
    at = sherd_bytes_put_u32(at, MAP_MAGIC);
    at = sherd_bytes_put_u16(at, MAP_FORMAT);
    at = sherd_bytes_put_u16(at, map->namespaces.count);
    at = sherd_bytes_put_u64(at, map->cluster);
    at = sherd_bytes_put_u64(at, map->version);
    at = sherd_bytes_put_u64(at, map->live);
    at = sherd_bytes_put_u64(at, map->predecessor);
    at = sherd_bytes_put_u32(at, map->term);
    at = sherd_bytes_put_u32(at, map->term_before);
    at = sherd_bytes_put_u32(at, map->next_incarnation);
    at = sherd_bytes_put_u16(at, map->namespaces.next_id);
    at = sherd_bytes_put_u16(at, map->node_count);
    return sherd_bytes_put_u16(at, map->partition_count);
}

static uint8_t *put_text(uint8_t *at, struct sherd_bytes text)
{
    at = sherd_bytes_put_u8(at, (uint8_t)text.size);
    return sherd_bytes_put(at, text);
}

static uint8_t *put_namespace(uint8_t *at, const struct sherd_namespace *ns)
{
    at = sherd_bytes_put_u16(at, ns->id);
    at = sherd_bytes_put_u16(at, ns->partitions);
    at = sherd_bytes_put_u8(at, ns->k);
    at = sherd_bytes_put_u8(at, ns->m);
    at = sherd_bytes_put_u8(at, ns->kind);
    at = sherd_bytes_put_u8(at, ns->evict);
    at = sherd_bytes_put_u8(at, ns->compress);
    at = sherd_bytes_put_u8(at, ns->shed_parity);
    at = sherd_bytes_put_u8(at, ns->tier);
    at = sherd_bytes_put_u8(at, ns->min_shards);
    at = sherd_bytes_put_u8(at, ns->strategy);
    at = sherd_bytes_put_u8(at, ns->ordered);
    at = sherd_bytes_put_u64(at, ns->quota_bytes);
    at = sherd_bytes_put_u8(at, ns->pool);
    at = sherd_bytes_put_u8(at, ns->hot_percent);
    at = sherd_bytes_put_u8(at, ns->write_mode | (ns->wrote_behind ? WROTE_BEHIND : 0));
    at = sherd_bytes_put_u8(at, ns->search);
    at = sherd_bytes_put_u16(at, ns->tenant);
    at = put_text(at, text_of(ns->origin, SHERD_ORIGIN_BYTES_MAX));
    at = sherd_bytes_put_u32(at, ns->value_bytes_max);
    at = sherd_bytes_put_u64(at, ns->ttl_ms);
    return put_text(at, text_of(ns->name, SHERD_NAMESPACE_BYTES_MAX));
}

static uint8_t *put_node(uint8_t *at, const struct sherd_node *n)
{
    at = sherd_bytes_put_u16(at, n->id);
    at = sherd_bytes_put_u16(at, n->weight);
    at = sherd_bytes_put_u64(at, n->incarnation);
    at = sherd_bytes_put_u32(at, n->since);
    at = sherd_bytes_put_u8(at, n->has_disk);
    at = put_text(at, text_of(n->endpoint, SHERD_ENDPOINT_BYTES_MAX));
    at = put_text(at, text_of(n->zone, SHERD_ZONE_BYTES_MAX));
    at = sherd_bytes_put_u8(at, n->state);
    at = sherd_bytes_put_u64(at, n->configured);
    at = sherd_bytes_put_u64(at, n->mount);
    return put_settings(at, &n->settings);
}

static uint8_t *put_epoch(uint8_t *at, const struct sherd_epoch *e)
{
    at = sherd_bytes_put_u32(at, e->epoch);
    at = sherd_bytes_put_u32(at, e->voters);
    for (uint32_t rest = e->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        at = sherd_bytes_put_u16(at, e->node[slot]);
        at = sherd_bytes_put_u32(at, e->incarnation[slot]);
    }
    return at;
}

static uint8_t *put_move(uint8_t *at, const struct sherd_move *move)
{
    at = sherd_bytes_put_u8(at, move->slot);
    at = sherd_bytes_put_u16(at, move->target);
    at = sherd_bytes_put_u32(at, move->incarnation);
    return sherd_bytes_put_u32(at, move->frozen_in);
}

static uint8_t *put_partition(uint8_t *at, const struct sherd_partition *p)
{
    if (p->k == 0) return at;
    at = sherd_bytes_put_u32(at, p->voters);
    at = sherd_bytes_put_u32(at, p->learners);
    at = sherd_bytes_put_u8(at, (uint8_t)((p->lost ? PARTITION_LOST : 0) |
                                          (p->salvage ? PARTITION_SALVAGE : 0) |
                                          (p->move.incarnation != 0 ? PARTITION_MOVE : 0)));
    at = sherd_bytes_put_u8(at, (uint8_t)p->open_count);
    for (uint8_t slot = 0; slot < sherd_partition_used_slots(p); slot++) {
        at = sherd_bytes_put_u16(at, p->node[slot]);
        if (sherd_slots_has(sherd_partition_holders(p), slot))
            at = sherd_bytes_put_u32(at, p->incarnation[slot]);
    }
    for (uint32_t i = 0; i < p->open_count; i++)
        at = put_epoch(at, &p->open[i]);
    return p->move.incarnation != 0 ? put_move(at, &p->move) : at;
}

/* A node's byte is 0 outside the pool, and otherwise 1 plus its relief. */
static uint8_t *put_pools(uint8_t *at, const struct sherd_map *map)
{
    at = sherd_bytes_put_u8(at, map->pools.last);
    for (uint8_t i = 0; i <= map->pools.last; i++) {
        const struct sherd_node_pool *pool = &map->pools.list[i];

        at = put_text(at, text_of(pool->name, SHERD_NAMESPACE_BYTES_MAX));
        at = sherd_bytes_put_u8(at, pool->policy);
        for (uint16_t node = 0; node < map->node_count; node++)
            *at++ = (uint8_t)(sherd_pool_has(&map->pools, i, node) ? 1 + pool->relief[node] : 0);
    }
    return at;
}

size_t sherd_map_encode(const struct sherd_map *map, uint8_t *out, size_t capacity)
{
    size_t size = sherd_map_encoded_max(map);

    if (capacity < size) return 0;

    uint8_t *at = put_head(out, map);
    for (uint16_t i = 0; i < map->namespaces.count; i++)
        at = put_namespace(at, &map->namespaces.list[i]);
    for (uint16_t i = 0; i < map->node_count; i++)
        at = put_node(at, &map->nodes[i]);
    for (uint16_t i = 0; i < map->partition_count; i++)
        at = put_partition(at, &map->partitions[i]);
    for (size_t i = 0; i < SHERD_FILED_LISTS; i++)
        at = sherd_bytes_put_u64(at, map->filed[i]);
    at = put_settings(at, &map->settings);
    at = put_settings(at, &map->configured);
    at = put_pools(at, map);
    at = sherd_bytes_put_u8(at, map->is_rebalance_paused);
    at = sherd_bytes_put_u64(at, XXH3_64bits(out, (size_t)(at - out)));
    SHERD_ASSERT(at == out + size);
    return size;
}

/* Decoding */

static bool is_count(uint16_t count, uint16_t max) { return count >= 1 && count <= max; }

/* 0: not a map. */
static uint16_t format_of(struct sherd_bytes in)
{
    if (in.size < HEAD_BYTES + CHECKSUM_BYTES) return 0;

    struct sherd_bytes_reader b = sherd_bytes_read(in);
    return sherd_bytes_take_u32(&b) == MAP_MAGIC ? sherd_bytes_take_u16(&b) : 0;
}

bool sherd_map_is_of_newer_format(struct sherd_bytes in) { return format_of(in) > MAP_FORMAT; }

uint16_t sherd_map_peek_partitions(struct sherd_bytes in)
{
    if (format_of(in) < MAP_FORMAT_OLDEST || format_of(in) > MAP_FORMAT) return 0;

    struct sherd_bytes_reader b = sherd_bytes_read(in);
    b.at = (const uint8_t *)in.data + PEEK_OFFSET;
    uint16_t count = sherd_bytes_take_u16(&b);
    return is_count(count, SHERD_PARTITIONS) ? count : 0;
}

static uint64_t peek_u64(struct sherd_bytes in, size_t offset)
{
    struct sherd_bytes_reader b = sherd_bytes_read(in);

    if (sherd_map_peek_partitions(in) == 0) return 0;
    sherd_bytes_take(&b, offset);
    return sherd_bytes_take_u64(&b);
}

uint64_t sherd_map_peek_version(struct sherd_bytes in) { return peek_u64(in, VERSION_OFFSET); }

/* Whether the checksum at the end is that of all before it. */
static bool is_intact(struct sherd_bytes in)
{
    size_t size = in.size - CHECKSUM_BYTES;
    struct sherd_bytes_reader b = sherd_bytes_read(in);

    b.at += size;
    return sherd_bytes_take_u64(&b) == XXH3_64bits(in.data, size);
}

uint64_t sherd_map_peek_cluster(struct sherd_bytes in)
{
    uint64_t cluster = peek_u64(in, CLUSTER_OFFSET);

    return cluster != 0 && is_intact(in) ? cluster : 0;
}

static void take_head(struct sherd_bytes_reader *b, struct sherd_map *map)
{
    sherd_bytes_take(b, sizeof(uint32_t) + sizeof(uint16_t)); /* magic and format: peek did */
    map->namespaces.count = sherd_bytes_take_u16(b);
    map->cluster = sherd_bytes_take_u64(b);
    map->version = sherd_bytes_take_u64(b);
    map->live = sherd_bytes_take_u64(b);
    map->predecessor = sherd_bytes_take_u64(b);
    map->term = sherd_bytes_take_u32(b);
    map->term_before = sherd_bytes_take_u32(b);
    map->next_incarnation = sherd_bytes_take_u32(b);
    map->namespaces.next_id = sherd_bytes_take_u16(b);
    map->node_count = sherd_bytes_take_u16(b);
    map->partition_count = sherd_bytes_take_u16(b);
    sherd_bytes_require(b, map->version != 0 && map->version <= version_max &&
                               map->live <= map->version &&
                               map->next_incarnation <= next_incarnation_max &&
                               is_count(map->namespaces.count, SHERD_NAMESPACES_MAX) &&
                               is_count(map->node_count, SHERD_NODES_MAX));
}

/* `out` is zero. Only the settings from `first` to before `end` may be given. */
static void take_settings(struct sherd_bytes_reader *b, enum sherd_setting_id first,
                          enum sherd_setting_id end, struct sherd_settings *out)
{
    uint16_t given = sherd_bytes_take_u16(b);

    out->from_option = sherd_bytes_take_u16(b);
    for (enum sherd_setting_id id = first; id < end; id++) {
        if ((given >> id & 1) == 0) continue;
        sherd_settings_set(out, id, sherd_bytes_take_u64(b));
        sherd_bytes_require(b, sherd_setting_allows(id, out->values[id]));
    }
    sherd_bytes_require(b, out->given == given && (out->from_option & ~given) == 0);
}

/* `out` is zero, and stays zero-terminated. */
static void take_text(struct sherd_bytes_reader *b, char *out, size_t size_max)
{
    uint8_t size = sherd_bytes_take_u8(b);
    sherd_bytes_require(b, size < size_max);
    struct sherd_bytes text = sherd_bytes_take(b, size);
    const uint8_t *bytes = text.data;

    for (size_t i = 0; i < text.size; i++)
        sherd_bytes_require(b, bytes[i] >= ' ' && bytes[i] != 0x7f);
    if (text.size != 0) memcpy(out, bytes, text.size);
}

static void take_pool(struct sherd_bytes_reader *b, struct sherd_map *map, uint8_t id)
{
    struct sherd_node_pool *pool = &map->pools.list[id];

    take_text(b, pool->name, sizeof(pool->name));
    pool->policy = sherd_bytes_take_u8(b);

    bool is_named = pool->name[0] != '\0';
    unsigned most = sherd_policy_follows_load(pool->policy) ? 1 + SHERD_RELIEF_MAX : 1;

    sherd_bytes_require(b, pool->policy < (id == 0 || is_named ? SHERD_POLICIES : 1));
    sherd_bytes_require(b, !is_named || (id != 0 && sherd_namespace_is_name(pool->name) &&
                                         sherd_pool_named(&map->pools, pool->name) == id));
    for (uint16_t node = 0; node < map->node_count; node++) {
        uint8_t standing = sherd_bytes_take_u8(b);

        sherd_bytes_require(b, standing <= most && (is_named || (standing != 0) == (id == 0)));
        pool->has[node] = id != 0 && standing != 0;
        pool->relief[node] = (uint8_t)(standing != 0 ? standing - 1 : 0);
    }
}

static void take_pools(struct sherd_bytes_reader *b, struct sherd_map *map)
{
    map->pools.last = sherd_bytes_take_u8(b);
    sherd_bytes_require(b, map->pools.last < SHERD_POOLS_MAX);
    for (uint8_t i = 0; i <= map->pools.last && !b->broken; i++)
        take_pool(b, map, i);
    for (uint16_t i = 0; i < map->namespaces.count && !b->broken; i++)
        sherd_bytes_require(b, sherd_pool_exists(&map->pools, map->namespaces.list[i].pool));
}

static void take_tail(struct sherd_bytes_reader *b, struct sherd_map *map)
{
    for (size_t i = 0; i < SHERD_FILED_LISTS; i++)
        map->filed[i] = sherd_bytes_take_u64(b);
    take_settings(b, 0, SHERD_SETTINGS, &map->settings);
    take_settings(b, SHERD_SETTING_FIRST_SHARED, SHERD_SETTINGS, &map->configured);
    take_pools(b, map);

    uint8_t is_paused = sherd_bytes_take_u8(b);
    map->is_rebalance_paused = is_paused != 0;
    sherd_bytes_require(b, is_paused <= 1);
}

/* One that was dropped keeps its partitions, and nothing else. */
static bool is_namespace(const struct sherd_map *map, const struct sherd_namespace *ns)
{
    if (ns->name[0] == '\0')
        return ns->id != 0 && ns->k == 0 && ns->m == 0 && ns->kind == 0 && ns->evict == 0 &&
               ns->compress == 0 && ns->shed_parity == 0 && ns->value_bytes_max == 0 &&
               ns->ttl_ms == 0 && ns->tier == 0 && ns->min_shards == 0 && ns->quota_bytes == 0 &&
               ns->strategy == 0 && ns->ordered == 0 && ns->pool == 0 && ns->tenant == 0 &&
               ns->search == 0 && ns->hot_percent == 0 && ns->write_mode == 0 &&
               ns->origin[0] == '\0';
    return sherd_namespace_is_name(ns->name) && ns->k >= 1 && ns->k + ns->m <= SHERD_SLOTS_MAX &&
           ns->compress <= 1 && ns->search <= 1 && ns->ordered <= 1 && ns->kind <= SHERD_CACHE &&
           ns->evict <= SHERD_EVICT_FIFO && ns->hot_percent <= 100 &&
           ns->write_mode <= SHERD_WRITE_BEHIND && ns->shed_parity <= (ns->kind == SHERD_CACHE) &&
           ns->id < map->namespaces.next_id && ns->quota_bytes <= INT64_MAX &&
           ns->tier <= SHERD_TIER_MEMORY &&
           ns->strategy <= (ns->id == 0 ? SHERD_STRATEGY_ERASURE : SHERD_STRATEGY_RAFT) &&
           sherd_namespace_allows_min_shards(ns, ns->min_shards);
}

static void take_namespace(struct sherd_bytes_reader *b, uint16_t format,
                           struct sherd_namespace *out)
{
    *out = (struct sherd_namespace){.id = sherd_bytes_take_u16(b)};
    out->partitions = sherd_bytes_take_u16(b);
    out->k = sherd_bytes_take_u8(b);
    out->m = sherd_bytes_take_u8(b);
    out->kind = sherd_bytes_take_u8(b);
    out->evict = sherd_bytes_take_u8(b);
    out->compress = sherd_bytes_take_u8(b);
    out->shed_parity = sherd_bytes_take_u8(b);
    if (format > MAP_FORMAT_OLDEST) {
        out->tier = sherd_bytes_take_u8(b);
        out->min_shards = sherd_bytes_take_u8(b);
        out->strategy = sherd_bytes_take_u8(b);
        out->ordered = sherd_bytes_take_u8(b);
        out->quota_bytes = sherd_bytes_take_u64(b);
        out->pool = sherd_bytes_take_u8(b);
        out->hot_percent = sherd_bytes_take_u8(b);
        out->write_mode = sherd_bytes_take_u8(b);
        out->wrote_behind = out->write_mode == (SHERD_WRITE_THROUGH | WROTE_BEHIND);
        if (out->wrote_behind) out->write_mode = SHERD_WRITE_THROUGH;
        out->search = sherd_bytes_take_u8(b);
        out->tenant = sherd_bytes_take_u16(b);
        take_text(b, out->origin, SHERD_ORIGIN_BYTES_MAX);
    } else {
        out->ordered = out->k != 0 && out->kind == SHERD_STORE;
    }
    out->value_bytes_max = sherd_bytes_take_u32(b);
    out->ttl_ms = sherd_bytes_take_u64(b);
    take_text(b, out->name, SHERD_NAMESPACE_BYTES_MAX);
}

/* `default` is the first, and the only one with the number 0. */
static void take_place(struct sherd_bytes_reader *b, uint16_t format, const struct sherd_map *map,
                       uint16_t index, struct sherd_namespace *out)
{
    take_namespace(b, format, out);
    out->first = index == 0 ? 0 : (uint16_t)(out[-1].first + out[-1].partitions);
    sherd_bytes_require(b, is_count(out->partitions, SHERD_PARTITIONS) &&
                               out->first + out->partitions <= map->partition_count &&
                               (out->id == 0) == (index == 0) && is_namespace(map, out));
    for (const struct sherd_namespace *o = map->namespaces.list; o < out; o++)
        sherd_bytes_require(
            b, o->name[0] == '\0' ||
                   (o->id != out->id && memcmp(o->name, out->name, sizeof(o->name)) != 0));
}

static void take_namespaces(struct sherd_bytes_reader *b, uint16_t format, struct sherd_map *map)
{
    const struct sherd_namespace *last = &map->namespaces.list[map->namespaces.count - 1];

    for (uint16_t i = 0; i < map->namespaces.count && !b->broken; i++)
        take_place(b, format, map, i, &map->namespaces.list[i]);
    sherd_bytes_require(b, last->first + last->partitions == map->partition_count);
}

static void take_node(struct sherd_bytes_reader *b, uint16_t format, uint16_t index,
                      struct sherd_node *out)
{
    *out = (struct sherd_node){0};
    out->id = sherd_bytes_take_u16(b);
    out->weight = sherd_bytes_take_u16(b);
    out->incarnation = sherd_bytes_take_u64(b);
    out->since = sherd_bytes_take_u32(b);
    /* An old map does not say. The keeper corrects this when the node reports. */
    uint8_t has_disk = format > MAP_FORMAT_OLDEST ? sherd_bytes_take_u8(b) : 1;
    out->has_disk = has_disk != 0;
    take_text(b, out->endpoint, SHERD_ENDPOINT_BYTES_MAX);
    take_text(b, out->zone, SHERD_ZONE_BYTES_MAX);
    sherd_bytes_require(b, out->id == index && has_disk <= 1);
    if (format == MAP_FORMAT_OLDEST) return;
    out->state = sherd_bytes_take_u8(b);
    sherd_bytes_require(b, out->state <= SHERD_NODE_REMOVED);
    out->configured = sherd_bytes_take_u64(b);
    if (format > MAP_FORMAT_WITHOUT_MOUNTS) out->mount = sherd_bytes_take_u64(b);
    take_settings(b, 0, SHERD_SETTING_FIRST_SHARED, &out->settings);
}

static uint16_t take_node_id(struct sherd_bytes_reader *b, const struct sherd_map *map)
{
    uint16_t node = sherd_bytes_take_u16(b);

    sherd_bytes_require(b, node < map->node_count);
    return b->broken ? 0 : node; /* safe as an index in any case */
}

/* Who holds the slots, no node two of them; of a vacant one the last holder, if there was one. */
static void take_slots(struct sherd_bytes_reader *b, const struct sherd_map *map,
                       struct sherd_partition *out)
{
    bool taken[SHERD_NODES_MAX] = {false};

    for (uint8_t slot = 0; slot < sherd_partition_used_slots(out) && !b->broken; slot++) {
        uint16_t *node = &out->node[slot];

        if (sherd_slots_has(sherd_partition_holders(out), slot)) {
            *node = take_node_id(b, map);
            out->incarnation[slot] = sherd_bytes_take_u32(b);
            sherd_bytes_require(b, !taken[*node]);
            taken[*node] = true;
        } else {
            *node = sherd_bytes_take_u16(b);
            sherd_bytes_require(b, *node < map->node_count || *node == SHERD_NO_NODE);
        }
    }
}

static void no_nodes(uint16_t node[SHERD_SLOTS_MAX])
{
    for (size_t slot = 0; slot < SHERD_SLOTS_MAX; slot++)
        node[slot] = SHERD_NO_NODE;
}

/* Fewer than k voters are not an epoch: the arithmetic of quorums counts on it. */
static void take_epoch(struct sherd_bytes_reader *b, const struct sherd_map *map,
                       const struct sherd_partition *p, struct sherd_epoch *out)
{
    *out = (struct sherd_epoch){0};
    no_nodes(out->node);
    out->epoch = sherd_bytes_take_u32(b);
    out->voters = sherd_bytes_take_u32(b);
    sherd_bytes_require(b, (out->voters & ~sherd_slots_below(sherd_code_width(p->k, p->m))) == 0 &&
                               sherd_slots_count(out->voters) >= p->k);
    for (uint32_t rest = out->voters; rest != 0 && !b->broken; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        out->node[slot] = take_node_id(b, map);
        out->incarnation[slot] = sherd_bytes_take_u32(b);
    }
}

static void take_epochs(struct sherd_bytes_reader *b, const struct sherd_map *map,
                        struct sherd_partition *out)
{
    uint32_t voters = 0;

    for (uint32_t i = 0; i < out->open_count && !b->broken; i++) {
        take_epoch(b, map, out, &out->open[i]);
        sherd_bytes_require(b, i == 0 || out->open[i - 1].epoch < out->open[i].epoch);
        out->epoch = out->open[i].epoch;
        voters = out->open[i].voters;
    }
    sherd_bytes_require(b, out->epoch <= map->version && out->voters == voters);
}

/* Only a voter's slot moves, and only to a node that holds none of the partition. */
static void take_move(struct sherd_bytes_reader *b, const struct sherd_map *map,
                      struct sherd_partition *p)
{
    p->move.slot = sherd_bytes_take_u8(b);
    p->move.target = take_node_id(b, map);
    p->move.incarnation = sherd_bytes_take_u32(b);
    p->move.frozen_in = sherd_bytes_take_u32(b);
    sherd_bytes_require(b, p->move.slot < SHERD_SLOTS_MAX &&
                               sherd_slots_has(p->voters, p->move.slot) &&
                               sherd_partition_slot_of(p, p->move.target) < 0 &&
                               p->move.incarnation != 0 && p->move.frozen_in <= map->version);
}

static void take_partition(struct sherd_bytes_reader *b, const struct sherd_map *map,
                           const struct sherd_namespace *ns, struct sherd_partition *out)
{
    uint32_t slots = sherd_slots_below(sherd_code_width(ns->k, ns->m));

    sherd_partition_clear(out);
    if (ns->k == 0 || ns->strategy == SHERD_STRATEGY_RAFT) return; /* nobody holds it */
    out->k = ns->k;
    out->m = ns->m;
    out->voters = sherd_bytes_take_u32(b);
    out->learners = sherd_bytes_take_u32(b);
    uint8_t flags = sherd_bytes_take_u8(b);
    out->lost = (flags & PARTITION_LOST) != 0;
    out->salvage = (flags & PARTITION_SALVAGE) != 0;
    out->open_count = sherd_bytes_take_u8(b);
    sherd_bytes_require(b, (out->voters & out->learners) == 0 &&
                               (sherd_partition_holders(out) & ~slots) == 0 &&
                               flags <= (PARTITION_LOST | PARTITION_SALVAGE | PARTITION_MOVE) &&
                               is_count((uint16_t)out->open_count, SHERD_OPEN_EPOCHS_MAX));
    if (b->broken) return;
    take_slots(b, map, out);
    take_epochs(b, map, out);
    if (flags & PARTITION_MOVE) take_move(b, map, out);
}

int sherd_map_decode(struct sherd_bytes in, struct sherd_map *out)
{
    uint16_t partitions = sherd_map_peek_partitions(in), format = format_of(in);

    if (partitions == 0 || !is_intact(in)) return -EBADMSG;

    in.size -= CHECKSUM_BYTES;
    struct sherd_bytes_reader b = sherd_bytes_read(in);
    memset(out, 0, offsetof(struct sherd_map, nodes)); /* nodes there are not stay as they were */
    take_head(&b, out);
    if (!b.broken) take_namespaces(&b, format, out);
    for (uint16_t i = 0; i < out->node_count && !b.broken; i++)
        take_node(&b, format, i, &out->nodes[i]);
    for (const struct sherd_namespace *ns = out->namespaces.list; !b.broken; ns++) {
        for (uint16_t i = 0; i < ns->partitions && !b.broken; i++)
            take_partition(&b, out, ns, &out->partitions[ns->first + i]);
        if (ns->first + ns->partitions == partitions) break;
    }
    if (format > MAP_FORMAT_OLDEST) take_tail(&b, out);
    return b.broken || sherd_bytes_left(&b) != 0 ? -EBADMSG : 0;
}

/* Changes of namespaces */

size_t sherd_namespace_change_encode(const struct sherd_namespace_change *c,
                                     uint8_t out[SHERD_NAMESPACE_CHANGE_BYTES_MAX])
{
    uint8_t *at = put_namespace(sherd_bytes_put_u8(out, c->action), &c->ns);

    return (size_t)(sherd_bytes_put_u16(at, c->rules) - out);
}

int sherd_namespace_change_decode(struct sherd_bytes in, struct sherd_namespace_change *out)
{
    if (in.size == 0) return -EBADMSG;

    struct sherd_bytes_reader b = sherd_bytes_read(in);
    out->action = sherd_bytes_take_u8(&b);
    take_namespace(&b, MAP_FORMAT, &out->ns);
    out->rules = sherd_bytes_take_u16(&b);
    return b.broken || sherd_bytes_left(&b) != 0 ? -EBADMSG : 0;
}

/* Changes of settings */

void sherd_setting_change_encode(const struct sherd_setting_change *c,
                                 uint8_t out[SHERD_SETTING_CHANGE_BYTES])
{
    uint8_t *at = sherd_bytes_put_u16(out, c->node);

    at = sherd_bytes_put_u8(at, c->setting);
    at = sherd_bytes_put_u8(at, c->unsets);
    sherd_bytes_put_u64(at, c->value);
}

int sherd_setting_change_decode(struct sherd_bytes in, struct sherd_setting_change *out)
{
    if (in.size != SHERD_SETTING_CHANGE_BYTES) return -EBADMSG;

    struct sherd_bytes_reader b = sherd_bytes_read(in);
    out->node = sherd_bytes_take_u16(&b);
    out->setting = sherd_bytes_take_u8(&b);
    uint8_t unsets = sherd_bytes_take_u8(&b);
    out->unsets = unsets != 0;
    out->value = sherd_bytes_take_u64(&b);
    return unsets <= 1 ? 0 : -EBADMSG;
}

/* Reports */

static uint8_t *put_bits(uint8_t *at, const uint8_t *bits, uint16_t partitions)
{
    return sherd_bytes_put(at, (struct sherd_bytes){bits, (partitions + 7u) / 8});
}

enum {
    REPORT_REFUSES = 1,
    REPORT_FULL = 2,
    REPORT_STORE_LOST = 4,
    REPORT_SEALING = 8,
    REPORT_IN_MEMORY = 16,
    REPORT_SERVING = 32,
    REPORT_UNCONFIRMED = 64,
};

size_t sherd_report_encode(const struct sherd_report *r, uint8_t *out, size_t capacity)
{
    size_t size = REPORT_FIXED_BYTES + settings_bytes(&r->configured) +
                  (size_t)REPORT_SETS * ((r->partitions + 7u) / 8) + r->partitions;

    SHERD_ASSERT(r->partitions <= SHERD_PARTITIONS);
    if (capacity < size) return 0;

    uint8_t *at = sherd_bytes_put_u16(out, r->node);
    at = sherd_bytes_put_u64(at, r->incarnation);
    at = sherd_bytes_put_u64(at, r->cluster);
    at = sherd_bytes_put_u64(at, r->map_version);
    at = sherd_bytes_put_u64(at, r->live);
    at = sherd_bytes_put_u64(at, r->endpoint);
    at = sherd_bytes_put_u64(at, r->serial);
    at = sherd_bytes_put_u64(at, r->lease_term);
    at = sherd_bytes_put_u64(at, r->mount);
    at = sherd_bytes_put_u32(at, r->term);
    at = sherd_bytes_put_u16(at, r->partitions);
    *at++ =
        (uint8_t)((r->refuses ? REPORT_REFUSES : 0) | (r->is_full ? REPORT_FULL : 0) |
                  (r->is_store_lost ? REPORT_STORE_LOST : 0) |
                  (r->is_sealing ? REPORT_SEALING : 0) | (r->is_in_memory ? REPORT_IN_MEMORY : 0) |
                  (r->is_serving ? REPORT_SERVING : 0) |
                  (r->is_unconfirmed ? REPORT_UNCONFIRMED : 0));
    at = sherd_bytes_put_u8(at, r->pressed_tiers);
    at = sherd_bytes_put_u8(at, r->strain.busy_percent);
    at = sherd_bytes_put_u8(at, r->strain.full_percent);
    at = put_bits(at, r->rebuilt, r->partitions);
    at = put_bits(at, r->scanned, r->partitions);
    at = put_bits(at, r->was_rebuilt, r->partitions);
    at = put_bits(at, r->forgotten, r->partitions);
    at = put_bits(at, r->frozen, r->partitions);
    at = sherd_bytes_put(at, (struct sherd_bytes){r->retained, r->partitions});
    put_settings(at, &r->configured);
    return size;
}

static void take_bits(struct sherd_bytes_reader *b, uint8_t bits[SHERD_PARTITIONS / 8],
                      uint16_t partitions)
{
    struct sherd_bytes view = sherd_bytes_take(b, (partitions + 7u) / 8);

    if (view.size != 0) memcpy(bits, view.data, view.size);
}

int sherd_report_decode(struct sherd_bytes in, struct sherd_report *out)
{
    if (in.size < REPORT_FIXED_BYTES) return -EBADMSG;

    struct sherd_bytes_reader b = sherd_bytes_read(in);
    *out = (struct sherd_report){.node = sherd_bytes_take_u16(&b)};
    out->incarnation = sherd_bytes_take_u64(&b);
    out->cluster = sherd_bytes_take_u64(&b);
    out->map_version = sherd_bytes_take_u64(&b);
    out->live = sherd_bytes_take_u64(&b);
    out->endpoint = sherd_bytes_take_u64(&b);
    out->serial = sherd_bytes_take_u64(&b);
    out->lease_term = sherd_bytes_take_u64(&b);
    out->mount = sherd_bytes_take_u64(&b);
    out->term = sherd_bytes_take_u32(&b);
    out->partitions = sherd_bytes_take_u16(&b);
    uint8_t flags = sherd_bytes_take_u8(&b);
    out->refuses = (flags & REPORT_REFUSES) != 0;
    out->is_full = (flags & REPORT_FULL) != 0;
    out->is_store_lost = (flags & REPORT_STORE_LOST) != 0;
    out->is_sealing = (flags & REPORT_SEALING) != 0;
    out->is_in_memory = (flags & REPORT_IN_MEMORY) != 0;
    out->is_serving = (flags & REPORT_SERVING) != 0;
    out->is_unconfirmed = (flags & REPORT_UNCONFIRMED) != 0;
    sherd_bytes_require(&b, flags < 2 * REPORT_UNCONFIRMED);
    out->pressed_tiers = sherd_bytes_take_u8(&b);
    sherd_bytes_require(&b, out->pressed_tiers >> (SHERD_TIER_MEMORY + 1) == 0);
    out->strain.busy_percent = sherd_bytes_take_u8(&b);
    out->strain.full_percent = sherd_bytes_take_u8(&b);
    sherd_bytes_require(&b, out->strain.busy_percent <= 100 && out->strain.full_percent <= 100);
    sherd_bytes_require(&b, out->node < SHERD_NODES_MAX && out->partitions <= SHERD_PARTITIONS);
    if (b.broken) return -EBADMSG;
    take_bits(&b, out->rebuilt, out->partitions);
    take_bits(&b, out->scanned, out->partitions);
    take_bits(&b, out->was_rebuilt, out->partitions);
    take_bits(&b, out->forgotten, out->partitions);
    take_bits(&b, out->frozen, out->partitions);
    struct sherd_bytes retained = sherd_bytes_take(&b, out->partitions);
    if (retained.size != 0) memcpy(out->retained, retained.data, retained.size);
    take_settings(&b, SHERD_SETTING_FIRST_SHARED, SHERD_SETTINGS, &out->configured);
    return b.broken || sherd_bytes_left(&b) != 0 ? -EBADMSG : 0;
}
