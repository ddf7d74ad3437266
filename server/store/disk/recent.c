#include "server/store/disk/recent.h"

#include <stdlib.h>
#include <sys/param.h>

enum {
    WAYS = 8,
    UNIT = 8,                /* bytes, in which places and sizes are counted */
    UNITS_A_BUCKET = 4 * 14, /* half of its ways are used if copies have the usual size */
    FIRST_BUCKETS = 8,
    BUCKETS_MAX = 1 << 14, /* a larger ring would take too long to grow */
    RECORDS_BYTES_MAX = 1024,
};

struct copy {
    uint64_t hash, commit;
    uint32_t generation, size;
    uint8_t records[];
};

/* Places count on through all rounds of the ring, so an old one shows that its copy is gone. */
struct slot {
    uint64_t tag : 16, place : 48; /* place 0: it is free */
};

struct sherd_disk_ring {
    uint64_t end; /* the place of the next copy */
    uint32_t buckets, units;
    uint64_t *copies;
    alignas(64) struct slot slots[];
};

static size_t bytes_of(uint32_t buckets)
{
    return sizeof(struct sherd_disk_ring) + (size_t)buckets * (WAYS + UNITS_A_BUCKET) * UNIT;
}

static uint32_t units_of(size_t size)
{
    return (uint32_t)howmany(sizeof(struct copy) + size, UNIT);
}

/* The lowest bits of a hash have chosen the partition. */
static size_t first_slot(const struct sherd_disk_ring *ring, uint64_t hash)
{
    return ((hash >> 32) * ring->buckets >> 32) * WAYS;
}

static uint16_t tag_of(uint64_t hash) { return (uint16_t)(hash >> 16); }

static struct copy *copy_at(const struct sherd_disk_ring *ring, uint64_t place)
{
    if (place == 0 || place + ring->units < ring->end) return nullptr;
    return (struct copy *)(ring->copies + place % ring->units);
}

/* The slot of the hash, or else the oldest of its bucket. */
static size_t find(const struct sherd_disk_ring *ring, uint64_t hash, struct copy **out)
{
    size_t first = first_slot(ring, hash), oldest = first;

    for (size_t i = first; i < first + WAYS; i++) {
        *out = ring->slots[i].tag == tag_of(hash) ? copy_at(ring, ring->slots[i].place) : nullptr;
        if (*out && (*out)->hash == hash) return i;
        if (ring->slots[i].place < ring->slots[oldest].place) oldest = i;
    }
    *out = nullptr;
    return oldest;
}

static struct copy *append(struct sherd_disk_ring *ring, size_t slot, uint64_t hash, uint32_t units)
{
    uint64_t left = ring->units - ring->end % ring->units;
    uint64_t place = ring->end + (left < units ? left : 0);

    ring->end = place + units;
    ring->slots[slot] = (struct slot){tag_of(hash), place & ((UINT64_C(1) << 48) - 1)};
    return copy_at(ring, place);
}

void sherd_disk_recent_drop(struct sherd_disk_recent *r, uint16_t partition)
{
    if (!r->rings[partition]) return;
    r->bytes -= bytes_of(r->rings[partition]->buckets);
    free(r->rings[partition]);
    r->rings[partition] = nullptr;
}

void sherd_disk_recent_limit(struct sherd_disk_recent *r, uint64_t bytes)
{
    r->bytes_max = bytes;
    if (r->bytes <= bytes) return;
    for (uint16_t p = 0; p < r->ring_count; p++)
        sherd_disk_recent_drop(r, p);
}

/* A partition that came late takes the place of one that has far more. */
static bool make_space(struct sherd_disk_recent *r, uint32_t buckets, size_t more)
{
    uint16_t largest = 0;

    if (r->bytes + more <= r->bytes_max) return true;
    for (uint16_t p = 0; p < r->ring_count; p++)
        if (r->rings[p] &&
            (!r->rings[largest] || r->rings[p]->buckets > r->rings[largest]->buckets))
            largest = p;
    if (r->rings[largest] && r->rings[largest]->buckets > 2 * buckets)
        sherd_disk_recent_drop(r, largest);
    return r->bytes + more <= r->bytes_max;
}

static void grow(struct sherd_disk_recent *r, uint16_t partition)
{
    const struct sherd_disk_ring *old = r->rings[partition];
    uint32_t buckets =
        old ? old->buckets + old->buckets / (old->buckets < 512 ? 1 : 4) : FIRST_BUCKETS;

    if (buckets > BUCKETS_MAX ||
        !make_space(r, buckets, bytes_of(buckets) - (old ? bytes_of(old->buckets) : 0)))
        return;

    struct sherd_disk_ring *ring =
        aligned_alloc(alignof(struct sherd_disk_ring), bytes_of(buckets));

    if (!ring) return;
    ring->end = ring->units = buckets * UNITS_A_BUCKET;
    ring->buckets = buckets;
    ring->copies = (uint64_t *)(ring->slots + (size_t)buckets * WAYS);
    memset(ring->slots, 0, sizeof(struct slot) * buckets * WAYS);
    for (size_t i = 0; old && i < (size_t)old->buckets * WAYS; i++) {
        const struct copy *c = copy_at(old, old->slots[i].place);
        struct copy *none;

        if (c)
            memcpy(append(ring, find(ring, c->hash, &none), c->hash, units_of(c->size)), c,
                   sizeof(*c) + c->size);
    }
    sherd_disk_recent_drop(r, partition);
    r->rings[partition] = ring;
    r->bytes += bytes_of(buckets);
    r->ring_count = MAX(r->ring_count, (uint16_t)(partition + 1));
}

bool sherd_disk_recent_get(const struct sherd_disk_recent *r, struct sherd_disk_name name,
                           struct sherd_bytes *records, uint64_t *commit)
{
    struct copy *c = nullptr;

    if (r->rings[name.partition]) find(r->rings[name.partition], name.hash, &c);
    if (!c || c->generation != name.generation) return false;
    *records = (struct sherd_bytes){c->records, c->size};
    *commit = c->commit;
    return true;
}

void sherd_disk_recent_put(struct sherd_disk_recent *r, struct sherd_disk_name name,
                           struct sherd_bytes records, uint64_t commit)
{
    struct sherd_disk_ring *ring = r->rings[name.partition];
    uint32_t units = units_of(records.size);
    struct copy *c = nullptr;
    size_t slot = ring ? find(ring, name.hash, &c) : 0;

    if (!c || units_of(c->size) < units) {
        if (c) ring->slots[slot].place = 0;
        if (records.size > RECORDS_BYTES_MAX) return;
        if (!ring || ring->end % ring->units + units >= ring->units) grow(r, name.partition);
        ring = r->rings[name.partition];
        if (!ring) return;
        c = append(ring, find(ring, name.hash, &c), name.hash, units);
    }
    *c = (struct copy){name.hash, commit, name.generation, (uint32_t)records.size};
    sherd_bytes_put(c->records, records);
}

void sherd_disk_recent_expect(const struct sherd_disk_recent *r, uint16_t partition, uint64_t hash,
                              unsigned step)
{
    const struct sherd_disk_ring *ring = r->rings[partition];

    if (!ring) return;

    const struct slot *bucket = ring->slots + first_slot(ring, hash);

    __builtin_prefetch(bucket);
    for (const struct slot *s = bucket; step == 1 && s < bucket + WAYS; s++) {
        const uint8_t *c =
            s->tag == tag_of(hash) ? (const uint8_t *)copy_at(ring, s->place) : nullptr;

        if (!c) continue;
        __builtin_prefetch(c);
        __builtin_prefetch(c + 64);
    }
}

bool sherd_disk_recent_has_space(const struct sherd_disk_recent *r)
{
    return r->bytes < r->bytes_max / 4 * 3;
}
