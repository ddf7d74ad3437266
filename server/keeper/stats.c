#include "server/keeper/stats.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "coord/map/placement.h"
#include "coord/map/stand_in.h"
#include "coord/map/survivors.h"
#include "coord/membership/nodes.h"
#include "coord/membership/seal.h"
#include "coord/membership/succession.h"
#include "coord/membership/takeover.h"
#include "server/keeper/rebalance/report.h"

static json_t *number(uint64_t n) { return json_integer((json_int_t)n); }

static json_t *hex(uint64_t n)
{
    char text[20];

    snprintf(text, sizeof(text), "%016" PRIx64, n);
    return json_string(text);
}

static const char *state_of(const struct sherd_keeper_authority *a,
                            const struct sherd_member *member)
{
    if (sherd_member_is_alive(member, a->now_ms)) return "up";
    if (sherd_member_is_starting(member, a->now_ms)) return "starting";
    if (member->heard_ms == 0) return "unheard";
    return member->silent_ms < a->membership.config.vacate_after_ms ? "silent" : "out";
}

static json_t *node_json(const struct sherd_keeper_authority *a,
                         const struct sherd_keeper_refusals *refusals,
                         const struct sherd_keeper_serials *serials, uint16_t id)
{
    const struct sherd_map *map = a->membership.map;
    const struct sherd_node *node = &map->nodes[id];
    const struct sherd_member *member = &a->membership.members[id];
    uint64_t silent_ms = a->now_ms > member->heard_ms ? a->now_ms - member->heard_ms : 0;
    unsigned votes = 0, learns = 0;

    for (uint16_t i = 0; i < map->partition_count; i++) {
        int slot = sherd_partition_slot_of(&map->partitions[i], id);
        if (slot < 0) continue;
        if (sherd_slots_has(map->partitions[i].voters, (uint8_t)slot))
            votes++;
        else
            learns++;
    }
    return json_pack(
        "{s:i,s:s,s:s,s:i,s:o,s:s,s:o,s:o,s:i,s:i,s:o,s:s*}", "id", id, "endpoint", node->endpoint,
        "zone", node->zone, "weight", node->weight, "incarnation", hex(node->incarnation), "state",
        sherd_map_has_node(map, id) ? state_of(a, member) : "removed", "heard_ms_ago",
        member->heard_ms ? number(silent_ms) : json_null(), "map_version",
        number(member->map_version), "voter_of", votes, "learner_of", learns, "serial",
        number(serials->of[id].serial), "refused", sherd_keeper_refusals_reason(refusals, id));
}

static json_t *nodes_json(const struct sherd_keeper_authority *a,
                          const struct sherd_keeper_refusals *refusals,
                          const struct sherd_keeper_serials *serials)
{
    json_t *out = json_array();

    for (uint16_t i = 0; i < a->membership.map->node_count; i++)
        json_array_append_new(out, node_json(a, refusals, serials, i));
    return out;
}

static json_t *partitions_json(const struct sherd_map *map)
{
    unsigned total = 0, clean = 0, sealing = 0, learning = 0, vacant = 0, lost = 0, open = 0;

    for (uint16_t i = 0; i < map->partition_count && map->version != 0; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        if (p->k == 0) continue; /* its namespace was dropped */
        total++;
        if (sherd_partition_is_clean(p)) clean++;
        if (p->lost) lost++;
        if (!p->lost && p->epoch > map->live) sealing++;
        if (sherd_partition_rebuilders(p) != 0) learning++;
        if ((sherd_partition_code_slots(p) & ~sherd_partition_holders(p)) != 0) vacant++;
        if (p->open_count > open) open = p->open_count;
    }
    return json_pack("{s:i,s:i,s:i,s:i,s:i,s:i,s:i}", "total", total, "clean", clean, "sealing",
                     sealing, "learning", learning, "vacant", vacant, "lost", lost,
                     "open_epochs_max", open);
}

/* Partitions of which the keeper hears too few voters that still have their memory. */
static json_t *without_quorum_json(const struct sherd_keeper_authority *a)
{
    const struct sherd_membership *m = &a->membership;
    unsigned to_write = 0, to_read = 0;

    for (uint16_t i = 0; i < m->map->partition_count && m->map->version != 0; i++) {
        const struct sherd_partition *p = &m->map->partitions[i];
        uint32_t heard = 0;

        if (p->k == 0 || p->lost) continue;
        for (uint32_t rest = sherd_partition_survivors(p); rest != 0; rest &= rest - 1) {
            uint8_t slot = sherd_slots_first(rest);

            if (sherd_member_is_alive(&m->members[p->node[slot]], a->now_ms) &&
                !sherd_seal_is_gone(m, i, p->node[slot], p->incarnation[slot]))
                heard |= sherd_slot(slot);
        }
        to_write += sherd_slots_count(heard & p->voters) < sherd_partition_quorum(p).q;
        to_read += !sherd_partition_is_readable(p, heard);
    }
    return json_pack("{s:i,s:i}", "to_write", to_write, "to_read", to_read);
}

/* Whether a partition of a store, after what it has lost already, has a voter that it cannot spare.
 */
static bool is_worn(const struct sherd_membership *m, uint16_t index)
{
    const struct sherd_partition *p = &m->map->partitions[index];
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(&m->map->namespaces, index);

    if (p->k == 0 || p->lost || !ns || sherd_namespace_is_expendable(ns)) return false;
    if (p->open_count < 2 && p->voters == sherd_partition_code_slots(p)) return false;
    for (uint32_t rest = sherd_partition_survivors(p); rest != 0; rest &= rest - 1)
        if (!sherd_succession_suffices(
                m, p, sherd_partition_survivors(p) & ~sherd_slot(sherd_slots_first(rest))))
            return true;
    return false;
}

static unsigned count_worn(const struct sherd_membership *m)
{
    unsigned count = 0;

    for (uint16_t i = 0; i < m->map->partition_count && m->map->version != 0; i++)
        count += is_worn(m, i);
    return count;
}

static json_t *audits_json(const struct sherd_membership *m)
{
    return json_pack("{s:i,s:i}", "wanted", sherd_membership_count_audits(m, SHERD_AUDIT_WANTED),
                     "failed", sherd_membership_count_audits(m, SHERD_AUDIT_FAILED));
}

static bool has_zones(const struct sherd_map *map)
{
    const char *first = NULL;

    for (uint16_t i = 0; i < map->node_count; i++) {
        if (!sherd_map_has_node(map, i)) continue;
        if (!first) first = map->nodes[i].zone;
        if (strcmp(map->nodes[i].zone, first) != 0) return true;
    }
    return false;
}

/* By name of the zone: how many partitions could not be read without it. */
static json_t *crowded_zones_json(const struct sherd_map *map)
{
    json_t *out = json_object();

    if (!has_zones(map)) return out;
    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        for (uint32_t rest = sherd_placement_crowded(map->nodes, p); rest != 0; rest &= rest - 1) {
            const char *zone = map->nodes[p->node[sherd_slots_first(rest)]].zone;
            json_int_t before = json_integer_value(json_object_get(out, zone));

            json_object_set_new(out, zone, json_integer(before + 1));
        }
    }
    return out;
}

static json_t *counters_json(const struct sherd_keeper_counters *counters,
                             const struct sherd_access *access)
{
    json_t *out = json_object();

#define X(name) json_object_set_new(out, #name, number(counters->name));
    SHERD_KEEPER_COUNTER_MAP(X)
#undef X
    json_object_set_new(out, "denied", number(atomic_load(&access->refusals.count)));
    return out;
}

static void add_election(json_t *out, const struct sherd_keeper_server *s)
{
    const struct sherd_keeper_authority *a = s->authority;
    const struct sherd_lease *lease = a->office->lease;
    json_t *candidates = json_array();
    bool can_fail_over = false;

    for (uint16_t i = 0; i < a->membership.map->node_count; i++) {
        if (!sherd_keeper_peers_is_candidate(s->peers, i)) continue;
        json_array_append_new(candidates, json_integer(i));
        can_fail_over |= i != a->conf->self;
    }
    json_object_set_new(out, "node", json_integer(a->conf->self));
    json_object_set_new(out, "endpoint", json_string(s->endpoint));
    json_object_set_new(
        out, "backend",
        json_string(sherd_lease_kind_of(lease) == SHERD_LEASE_ETCD ? "etcd" : "folder"));
    json_object_set_new(out, "place", json_string(sherd_lease_place(lease)));
    json_object_set_new(out, "candidates", candidates);
    json_object_set_new(out, "can_fail_over", json_boolean(can_fail_over));
}

char *sherd_keeper_stats(struct sherd_keeper_server *s)
{
    const struct sherd_keeper_authority *a = s->authority;
    const struct sherd_access *access = s->guard.access;
    const struct sherd_map *map = a->membership.map;
    json_t *out = json_object();
    char *text;

    json_object_set_new(out, "cluster", hex(map->cluster));
    json_object_set_new(out, "secure", json_boolean(access->credential != NULL));
    json_object_set_new(out, "k", number(map->namespaces.list[0].k));
    json_object_set_new(out, "m", number(map->namespaces.list[0].m));
    json_object_set_new(out, "version", number(map->version));
    json_object_set_new(out, "live", number(a->live));
    json_object_set_new(out, "sealing", json_boolean(sherd_membership_is_sealing(&a->membership)));
    if (sherd_takeover_is_under_way(&a->membership))
        json_object_set_new(out, "takeover_awaits", number(sherd_takeover_awaited(&a->membership)));
    if (a->write_error < 0 && a->now_ms < a->hold_ms + SHERD_KEEPER_RETRY_MS) /* it still tries */
        json_object_set_new(out, "fault", json_string(strerror(-a->write_error)));
    json_object_set_new(out, "uptime_ms", number(a->membership.now_ms - a->membership.began_ms));
    json_object_set_new(out, "audits", audits_json(&a->membership));
    json_object_set_new(out, "vacate_after_ms", number(a->membership.config.vacate_after_ms));
    json_object_set_new(out, "partitions", partitions_json(map));
    json_object_set_new(out, "without_quorum", without_quorum_json(a));
    json_object_set_new(out, "one_loss_from_lost", number(count_worn(&a->membership)));
    json_object_set_new(out, "crowded_zones", crowded_zones_json(map));
    json_object_set_new(out, "rebalance",
                        sherd_keeper_rebalance_report(&s->planned, &a->membership, a->now_ms));
    json_object_set_new(out, "nodes", nodes_json(a, s->refusals, s->serials));
    json_object_set_new(out, "counters", counters_json(s->counters, access));
    add_election(out, s);
    text = json_dumps(out, JSON_COMPACT);
    json_decref(out);
    return text;
}
