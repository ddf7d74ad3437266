#include "tests/unit/server/service/upkeep.h"

#include <sherd/ecc.h>
#include <stdio.h>
#include <stdlib.h>

struct rig *s;
static struct sherd_conf conf;
struct sherd_signals signals;

int set_up(void **state)
{
    struct sherd_partition_state *p;

    (void)state;
    signals = (struct sherd_signals){0};
    s = rig_new(&conf, 0, &signals);
    if (!s || sherd_store_memory_open(1 << 20, &s->node.stores.main) < 0) return -1;
    s->node.stores.main->hash_seed = CLUSTER;
    s->node.clock.now_ms = 10 * MINUTE_MS;
    s->node.clock.wall_ms = WALL_MS;
    s->node.partitions = (struct sherd_partitions){
        .cluster = CLUSTER,
        .version = EPOCH,
        .live = EPOCH,
        .count = 1,
        .states = s->node.states,
        .namespaces = {.count = 1, .list = {{.name = "default", .partitions = 1, .k = 2, .m = 1}}}
    };
    s->node.queues.undecided.count_max = s->node.queues.repair.count_max =
        s->node.queues.dead.count_max = s->node.queues.chunks.count_max = 8;
    p = &s->node.states[0];
    p->epoch = EPOCH;
    p->incarnation = 9;
    p->slot = SLOT;
    p->voter = p->clean = true;
    p->holders = 7;
    return 0;
}

int tear_down(void **state)
{
    (void)state;
    rig_free(s);
    return 0;
}

struct sherd_request request_of(enum sherd_message_kind kind, uint64_t age_ms)
{
    struct sherd_ballot b = {.clock = (WALL_MS - age_ms) << 16, .client = 1, .epoch = EPOCH};

    return (struct sherd_request){
        .kind = (uint8_t)kind,
        .slot = SLOT,
        .epoch = EPOCH,
        .key = {"k",       1            },
        .ballot = b,
        .version = b,
        .meta = {.size = 2, .checksum = 1},
        .shard = {"x",       1            },
        .shard_frame = -1
    };
}

void serve_as_it_is(struct sherd_request r)
{
    struct sherd_router_reply reply = {0};

    sherd_key_requests_locate(&s->keys, &r, 1);
    sherd_requests_serve(&s->requests, &r, &sherd_all_rights, false, NULL, &reply);
    sherd_router_reply_fini(&reply);
}

void serve(struct sherd_request r)
{
    r.crc = sherd_crc32c(r.shard.data, r.shard.size);
    serve_as_it_is(r);
}

void serve_then(struct sherd_request r)
{
    s->node.clock.wall_ms = sherd_clock_wall_ms(r.ballot.clock);
    serve(r);
    s->node.clock.wall_ms = WALL_MS;
}

struct sherd_record held(void)
{
    struct sherd_store_key key = {
        0, sherd_hash_key(CLUSTER, "k", 1), {"k", 1}
    };
    struct sherd_record record;

    s->node.stores.main->ops->load(s->node.stores.main, &key, false,
                                   &record); /* unchecked: rot stays visible */
    return record;
}

void rot(void) { *(uint8_t *)(uintptr_t)held().entries[0].shard.data ^= 1; }

struct sherd_answer list(uint16_t records, unsigned *keys)
{
    const struct sherd_request r = {.kind = SHERD_LIST, .epoch = EPOCH, .records = records};
    struct sherd_answer a = {.kind = SHERD_PAGE};
    struct sherd_writer_buffer reply = {0};
    struct sherd_bytes key;
    size_t at = 0;

    sherd_listing_answer(&s->listing, &r, &sherd_all_rights, &reply, &a);
    *keys = 0;
    while (sherd_wire_next_item(a.body, &at, &key, a.entries, &a.entry_count) == 0)
        ++*keys;
    free(reply.data);
    a.body = (struct sherd_bytes){NULL, 0};
    return a;
}

static struct sherd_bytes numbered_key(uint16_t ns, unsigned i, uint8_t key[SHERD_KEY_BYTES_MAX])
{
    char name[12];

    snprintf(name, sizeof(name), "%06u", i);
    return (struct sherd_bytes){key, sherd_key_in(ns, (struct sherd_bytes){name, 6}, key)};
}

uint8_t slot_of(uint16_t ns, unsigned i)
{
    uint8_t room[SHERD_KEY_BYTES_MAX];
    struct sherd_bytes key = numbered_key(ns, i, room);
    uint64_t hash = sherd_hash_key(CLUSTER, key.data, key.size);

    return s->node.states[sherd_namespace_partition(&s->node.partitions.namespaces.list[ns], hash)]
        .slot;
}

void change_until(uint16_t ns, unsigned i, size_t size, uint64_t age_ms, uint64_t expires_ms)
{
    static const uint8_t shard[40000];
    const bool deletes = size == 0;
    uint8_t key[SHERD_KEY_BYTES_MAX];
    struct sherd_request r = request_of(SHERD_PREPARE, age_ms);

    r.key = numbered_key(ns, i, key);
    r.slot = slot_of(ns, i);
    r.shard = (struct sherd_bytes){shard, size};
    r.meta.expires_ms = expires_ms;
    if (deletes) {
        r.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
        r.shard = (struct sherd_bytes){NULL, 0};
    }
    serve(r);
    r.kind = SHERD_COMMIT;
    serve(r);
}

void change_aged(uint16_t ns, unsigned i, size_t size, uint64_t age_ms)
{
    change_until(ns, i, size, age_ms, 0);
}

void change_small(unsigned i, size_t size) { change_aged(0, i, size, size == 0 ? 0 : 1000); }

uint64_t used_percent(void)
{
    struct sherd_store_stats stats;

    s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    return stats.bytes * 100 / stats.bytes_soft_max;
}

void lead_a_cache(void)
{
    enum { PARTITIONS = 16 };

    s->node.states[0].slot = 0;
    for (uint16_t i = 1; i < PARTITIONS;
         i++) /* many small tables: a single one would fill the store when it doubles */
        s->node.states[i] = s->node.states[0];
    s->node.partitions.count = PARTITIONS;
    s->node.partitions.namespaces.list[0].partitions = PARTITIONS;
    s->node.partitions.namespaces.list[0].kind = SHERD_CACHE;
    s->node.queues.victims.count_max = 1 << 16;
    s->node.queues.undecided.count_max = 1 << 16;
}
