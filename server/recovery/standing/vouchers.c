#include "server/recovery/standing/vouchers.h"

static constexpr uint32_t ASK_EVERY_MS = SHERD_READ_LEASE_MS / 5;

static void on_pong(void *context, const struct sherd_answer *answer)
{
    struct sherd_voucher *peer = context;
    struct sherd_vouchers *v = peer->owner;

    peer->is_asking = false;
    if (!answer || answer->kind != SHERD_PONG) return;

    struct sherd_vouching vouching = {.peer = (uint16_t)(peer - v->peers),
                                      .map_version = answer->map_version,
                                      .asked_ms = peer->asked_ms};

    if (!sherd_engine_incarnation_of(v->engine, vouching.peer, &vouching.incarnation)) return;
    sherd_read_lease_note(&v->lease, v->sealed->map, v->known, vouching);
    v->has_news = true;
}

/* The engine may have a newer map that the keeper could not bring to this node. */
static void look_at_maps(struct sherd_vouchers *v, const struct sherd_map *sealed,
                         const struct sherd_map *newest)
{
    unsigned nodes = sherd_map_count_nodes(sealed);

    v->sealed_version = sealed->version;
    v->engine_version = newest->version;
    v->known = newest->version > sealed->version ? newest->version : sealed->version;
    v->is_needed = false;
    v->has_news = true;
    for (uint16_t i = 0; i < newest->partition_count; i++)
        if (newest->partitions[i].epoch > sealed->version) v->known = sealed->version;
    for (uint16_t i = 0; i < sealed->partition_count; i++)
        v->is_needed |=
            sherd_quorum_needs_lease(sherd_partition_quorum(&sealed->partitions[i]), nodes);
}

void sherd_vouchers_turn(struct sherd_vouchers *v, const struct sherd_sealed *sealed,
                         const struct sherd_turn *t)
{
    static const struct sherd_request ping = {.kind = SHERD_PING, .shard_frame = -1};
    const struct sherd_map *newest = sherd_engine_map(t->engine);

    if (!sealed->map || !newest) return;
    v->sealed = sealed;
    v->engine = t->engine;
    if (v->sealed_version != sealed->map->version || v->engine_version != newest->version)
        look_at_maps(v, sealed->map, newest);
    if (!v->is_needed) return;
    for (uint16_t node = 0; node < sealed->map->node_count; node++) {
        struct sherd_voucher *peer = &v->peers[node];

        if (node == t->self || peer->is_asking || t->now_ms < peer->asked_ms + ASK_EVERY_MS ||
            sherd_engine_call(t->engine, node, &ping, SHERD_READ_LEASE_MS, on_pong, peer) < 0)
            continue;
        *peer = (struct sherd_voucher){.owner = v, .asked_ms = t->now_ms, .is_asking = true};
    }
    if (!v->has_news) return;
    v->has_news = false;
    atomic_store(&t->signals->read_lease_until_ms,
                 sherd_read_lease_until_ms(&v->lease, sealed->map, t->self));
}
