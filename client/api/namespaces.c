/* namespaces.c - what namespaces there are, and changes of them: the keeper makes these. */
#include <bsd/string.h>
#include <errno.h>
#include <sherd/origin.h>
#include <sys/param.h>

#include "client/api/buckets/catalog.h"
#include "client/api/client.h"
#include "client/api/nodes.h"
#include "client/base/clock.h"
#include "client/base/origin_url.h"
#include "client/engine/map_news.h"
#include "client/engine/maps.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/namespaces.h"
#include "coord/membership/nodes.h"

_Static_assert((int)SHERD_NS_MAX >= (int)SHERD_NAMESPACES_MAX, "all of a map fit");
_Static_assert((int)SHERD_NS_CACHE == (int)SHERD_CACHE, "kinds have the same numbers");
_Static_assert((int)SHERD_NS_RAFT == (int)SHERD_STRATEGY_RAFT, "engines have the same numbers");
_Static_assert((int)SHERD_NS_LRU == (int)SHERD_EVICT_LRU &&
                   (int)SHERD_NS_SIEVE == (int)SHERD_EVICT_SIEVE &&
                   (int)SHERD_NS_LFU == (int)SHERD_EVICT_LFU &&
                   (int)SHERD_NS_FIFO == (int)SHERD_EVICT_FIFO,
               "policies have the same numbers");
_Static_assert((int)SHERD_NS_COMPRESS == (int)SHERD_RULE_COMPRESS &&
                   (int)SHERD_NS_SHED_PARITY == (int)SHERD_RULE_SHED_PARITY &&
                   (int)SHERD_NS_VALUE_MAX == (int)SHERD_RULE_VALUE_MAX &&
                   (int)SHERD_NS_TTL == (int)SHERD_RULE_TTL &&
                   (int)SHERD_NS_MIN_SHARDS == (int)SHERD_RULE_MIN_SHARDS &&
                   (int)SHERD_NS_QUOTA == (int)SHERD_RULE_QUOTA &&
                   (int)SHERD_NS_ORDER == (int)SHERD_RULE_ORDERED &&
                   (int)SHERD_NS_POOL == (int)SHERD_RULE_POOL &&
                   (int)SHERD_NS_HOT == (int)SHERD_RULE_HOT &&
                   (int)SHERD_NS_ORIGIN == (int)SHERD_RULE_ORIGIN &&
                   (int)SHERD_NS_WRITE == (int)SHERD_RULE_WRITE_MODE &&
                   (int)SHERD_NS_SEARCH == (int)SHERD_RULE_SEARCH,
               "rules have the same bits");
_Static_assert((int)SHERD_NS_NAME_SIZE == (int)SHERD_NAMESPACE_BYTES_MAX, "names are as long");
_Static_assert((int)SHERD_NS_ORIGIN_SIZE == (int)SHERD_ORIGIN_BYTES_MAX, "URLs are as long");
_Static_assert((int)SHERD_NS_WRITE_BEHIND == (int)SHERD_WRITE_BEHIND,
               "modes have the same numbers");

enum {
    REPEAT_US = 300000,  /* how often a change is sent while no map shows it */
    SPREAD_US = 1000000, /* how long a change that is made waits for slow nodes */
};

static bool have_disks(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->node_count; i++)
        if (sherd_map_counts_node(map, i) && !map->nodes[i].has_disk) return false;
    return true;
}

int sherd_ns_list(struct sherd_client *c, struct sherd_ns out[SHERD_NS_MAX], size_t *count,
                  enum sherd_outcome *outcome)
{
    const struct sherd_map *map;
    int rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);

    *count = 0;
    if (rc < 0) return rc;
    *outcome = sherd_engine_map_outcome(sherd_client_engine(c));
    for (uint16_t i = 0; map && i < map->namespaces.count; i++) {
        const struct sherd_namespace *ns = &map->namespaces.list[i];
        struct sherd_ns *to = &out[*count];

        if (ns->name[0] == '\0') continue;
        *to = (struct sherd_ns){.k = ns->k,
                                .m = ns->m,
                                .kind = (enum sherd_ns_kind)ns->kind,
                                .evict = (enum sherd_ns_evict)ns->evict,
                                .compress = ns->compress != 0,
                                .shed_parity = ns->shed_parity != 0,
                                .value_max = sherd_maps_value_max(ns),
                                .ttl_ms = ns->ttl_ms,
                                .partitions = ns->partitions,
                                .tier = ns->tier == SHERD_TIER_DISK && have_disks(map)
                                            ? SHERD_NS_DISK
                                            : SHERD_NS_MEMORY,
                                .min_shards = ns->min_shards,
                                .shards_needed = sherd_namespace_min_shards(ns),
                                .quota_bytes = ns->quota_bytes,
                                .hot_percent = ns->hot_percent,
                                .search = ns->search != 0,
                                .write = (enum sherd_ns_write)ns->write_mode,
                                .engine = (enum sherd_ns_engine)ns->strategy,
                                .order = ns->ordered ? SHERD_NS_BY_BYTES : SHERD_NS_UNORDERED};
        for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++)
            if (map->partitions[p].lost && map->partitions[p].k != 0) to->lost++;
        memcpy(to->name, ns->name, sizeof(to->name));
        memcpy(to->origin, ns->origin, sizeof(to->origin));
        strlcpy(to->pool, sherd_pool_name(&map->pools, ns->pool), sizeof(to->pool));
        (*count)++;
    }
    return 0;
}

static bool is_in(const struct sherd_map *map, const struct sherd_namespace_change *change)
{
    const struct sherd_namespace *want = &change->ns;
    const struct sherd_namespace *ns = sherd_namespaces_named(&map->namespaces, want->name);
    struct sherd_namespace copy;

    if (change->action == SHERD_NAMESPACE_DROP) return !ns;
    if (!ns) return false;
    copy = *ns;
    return !sherd_namespace_take_rules(&copy, want, change->rules);
}

/* A keeper that restarts forgets what it had taken up, and may give the name to somebody else. */
static bool is_taken(const struct sherd_map *map, const struct sherd_namespace_change *change)
{
    const struct sherd_namespace *want = &change->ns;
    const struct sherd_namespace *ns = sherd_namespaces_named(&map->namespaces, want->name);

    if (change->action != SHERD_NAMESPACE_CREATE || !ns) return false;
    if (ns->strategy != want->strategy) return true;
    return ns->strategy != SHERD_STRATEGY_RAFT &&
           (ns->k != want->k || ns->m != want->m || ns->kind != want->kind ||
            ns->evict != want->evict || ns->tier != want->tier);
}

static enum sherd_outcome outcome_of(uint8_t reason)
{
    switch (reason) {
    case SHERD_REASON_EXISTS: return SHERD_CONFLICT;
    case SHERD_REASON_MISSING: return SHERD_NO_NAMESPACE;
    case SHERD_REASON_STRANGER:
    case SHERD_REASON_NODES: return SHERD_NO_QUORUM;
    case SHERD_REASON_DENIED: return SHERD_DENIED;
    case SHERD_REASON_NO_ETCD: return SHERD_UNSUPPORTED;
    case SHERD_REASON_BAD_ORIGIN: return SHERD_ORIGIN_FAILED;
    case SHERD_REASON_FULL: return SHERD_FULL;
    case SHERD_REASON_SEALING: return SHERD_TIMEOUT; /* it is still busy with another change */
    default: return SHERD_BAD_ARGUMENT;
    }
}

/* A change that the keeper may have taken up. A keeper forgets that when it fails. */
struct pending {
    const struct sherd_namespace_change *change;
    uint64_t end_us;
    uint64_t before;  /* the version of the last map without the change */
    int old_id;       /* of the namespace of this name, in our map when it was sent; -1: none */
    bool is_taken_up; /* the keeper has said so; else its answer was lost */
};

static int id_in(const struct sherd_map *map, const struct sherd_namespace_change *change)
{
    const struct sherd_namespace *ns =
        map ? sherd_namespaces_named(&map->namespaces, change->ns.name) : NULL;

    return ns ? ns->id : -1;
}

static int send_change(struct sherd_client *c, const struct pending *p, struct sherd_question *q)
{
    uint8_t body[SHERD_NAMESPACE_CHANGE_BYTES_MAX];
    int rc;

    q->node = SHERD_KEEPER;
    q->kind = SHERD_NAMESPACE;
    q->want = SHERD_SEALED;
    q->body = (struct sherd_bytes){body, sherd_namespace_change_encode(p->change, body)};
    rc = sherd_nodes_ask_until(c, q, 1, p->end_us);
    q->body = (struct sherd_bytes){NULL, 0};
    return rc;
}

/* Until the keeper takes it up, as it may be busy with another one, or its answer is lost. */
static int ask(struct sherd_client *c, struct pending *p, enum sherd_outcome *outcome)
{
    struct sherd_engine *e = sherd_client_engine(c);
    struct sherd_question q;
    int rc = sherd_engine_map(e) ? 0 : sherd_engine_wait_for_map(e, sherd_client_timeout_ms(c));

    if (rc < 0) return rc;
    do {
        q = (struct sherd_question){0};
        p->old_id = id_in(sherd_engine_map(e), p->change);
        rc = send_change(c, p, &q);
        if (rc == 0 && q.reason == SHERD_REASON_SEALING) rc = sherd_engine_poll(e, SHERD_POLL_MS);
    } while (rc >= 0 && q.reason == SHERD_REASON_SEALING && sherd_clock_now_us() < p->end_us);
    p->is_taken_up = q.outcome == SHERD_OK;
    p->before = q.map_version;
    *outcome = q.outcome == SHERD_DENIED ? outcome_of(q.reason) : q.outcome;
    return rc < 0 ? rc : 0;
}

/* UNCERTAIN as long as the map does not tell. */
static enum sherd_outcome judge(const struct pending *p, const struct sherd_map *map)
{
    int id = id_in(map, p->change);

    if (map->version <= p->before) return SHERD_UNCERTAIN;
    if (is_taken(map, p->change)) return SHERD_CONFLICT;
    if (!is_in(map, p->change)) return SHERD_UNCERTAIN;
    if (p->is_taken_up || id != p->old_id || p->change->action == SHERD_NAMESPACE_SET)
        return SHERD_OK;
    return id < 0 ? SHERD_NO_NAMESPACE : SHERD_CONFLICT; /* it was so before */
}

/* Sends the change again, for exactly this map, which lacks it. So it cannot take effect twice,
 * nor hit another namespace that has got the name. */
static int repeat(struct sherd_client *c, struct pending *p, const struct sherd_map *map,
                  enum sherd_outcome *outcome)
{
    struct sherd_question q = {.is_pinned = true, .for_map = map->version};
    int id = id_in(map, p->change), rc;

    if (map->version < p->before || (id >= 0 && id != p->old_id)) return 0;
    rc = send_change(c, p, &q);
    if (q.outcome == SHERD_OK) {
        p->is_taken_up = true;
        p->before = q.map_version;
    }
    /* These depend on the map alone, so no earlier attempt can have fared better. */
    if (q.reason == SHERD_REASON_EXISTS || q.reason == SHERD_REASON_MISSING ||
        q.reason == SHERD_REASON_FULL || q.reason == SHERD_REASON_BAD)
        *outcome = outcome_of(q.reason);
    return rc;
}

static int change(struct sherd_client *c, const struct sherd_namespace_change *wanted,
                  enum sherd_outcome *outcome)
{
    struct sherd_engine *e = sherd_client_engine(c);
    struct pending p = {
        .change = wanted,
        .end_us = sherd_clock_now_us() + sherd_client_timeout_ms(c) * UINT64_C(1000),
    };
    int rc = ask(c, &p, outcome);
    uint64_t repeat_us = p.is_taken_up ? sherd_clock_now_us() + REPEAT_US : 0;

    if (rc < 0 || (*outcome != SHERD_OK && *outcome != SHERD_UNCERTAIN)) return rc;
    while (rc >= 0) {
        const struct sherd_map *map = sherd_engine_map(e); /* the request has named one */

        *outcome = judge(&p, map);
        if (*outcome != SHERD_UNCERTAIN || sherd_clock_now_us() >= p.end_us) break;
        if (sherd_clock_now_us() >= repeat_us) {
            rc = repeat(c, &p, map, outcome);
            repeat_us = sherd_clock_now_us() + REPEAT_US;
            if (rc < 0 || *outcome != SHERD_UNCERTAIN) break;
        }
        sherd_engine_refresh(e);
        rc = sherd_engine_poll(e, SHERD_POLL_MS);
    }
    /* The change is made, whatever comes of this. */
    if (rc >= 0 && *outcome == SHERD_OK)
        sherd_nodes_await_map(c, MIN(p.end_us, sherd_clock_now_us() + SPREAD_US));
    return rc < 0 ? rc : 0;
}

static uint8_t tier_of(const struct sherd_ns *ns)
{
    if (ns->tier == SHERD_NS_DEFAULT_TIER)
        return ns->kind == SHERD_NS_CACHE ? SHERD_TIER_MEMORY : SHERD_TIER_DISK;
    return ns->tier == SHERD_NS_MEMORY ? SHERD_TIER_MEMORY : SHERD_TIER_DISK;
}

static bool is_ordered(const struct sherd_ns *ns)
{
    if (ns->order != SHERD_NS_DEFAULT_ORDER) return ns->order == SHERD_NS_BY_BYTES;
    return ns->kind == SHERD_NS_STORE && ns->engine == SHERD_NS_EC;
}

/* -EINVAL: the name or the origin is too long to be one. */
static int describe(const struct sherd_ns *ns, uint8_t action, uint16_t rules,
                    struct sherd_namespace_change *out)
{
    *out = (struct sherd_namespace_change){
        .action = action,
        .rules = rules,
        .ns = {.k = ns->k,
               .m = ns->m,
               .kind = (uint8_t)ns->kind,
               .evict = (uint8_t)ns->evict,
               .compress = ns->compress,
               .shed_parity = ns->shed_parity,
               .tier = tier_of(ns),
               .min_shards = ns->min_shards,
               .strategy = (uint8_t)ns->engine,
               .ordered = is_ordered(ns),
               .hot_percent = ns->hot_percent,
               .search = ns->search,
               .write_mode = (uint8_t)ns->write,
               .value_bytes_max = ns->value_max,
               .ttl_ms = ns->ttl_ms,
               .quota_bytes = ns->quota_bytes}
    };
    if (!memchr(ns->origin, '\0', sizeof(ns->origin))) return -EINVAL;
    strlcpy(out->ns.origin, ns->origin, sizeof(out->ns.origin));
    return strlcpy(out->ns.name, ns->name, sizeof(out->ns.name)) < sizeof(out->ns.name) ? 0
                                                                                        : -EINVAL;
}

/* Puts the number of the pool into a change that names one. */
static int find_pool(struct sherd_client *c, const char name[SHERD_NS_NAME_SIZE],
                     struct sherd_namespace_change *wanted, enum sherd_outcome *outcome)
{
    const struct sherd_map *map = NULL;

    *outcome = SHERD_OK;
    if (!(wanted->rules & SHERD_RULE_POOL) || name[0] == '\0') return 0;
    if (!memchr(name, '\0', SHERD_NS_NAME_SIZE)) return -EINVAL;

    int rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);

    if (map) wanted->ns.pool = sherd_pool_named(&map->pools, name);
    if (!map) *outcome = sherd_engine_map_outcome(sherd_client_engine(c));
    if (wanted->ns.pool == SHERD_NO_POOL) *outcome = SHERD_NOT_FOUND;
    return rc < 0 ? rc : 0;
}

/* Makes a change unless this side can tell that it is wrong. A URL with credentials is not sent. */
static int check_and_change(struct sherd_client *c, const struct sherd_namespace_change *wanted,
                            bool needs_disks, enum sherd_outcome *outcome)
{
    const struct sherd_map *map = NULL;
    struct sherd_origin_url url;

    *outcome = SHERD_BAD_ARGUMENT;
    if (wanted->ns.origin[0] != '\0' && sherd_origin_url_parse(wanted->ns.origin, &url)) return 0;
    if (needs_disks ||
        ((wanted->rules & SHERD_RULE_WRITE_MODE) && wanted->ns.write_mode == SHERD_WRITE_BEHIND)) {
        int rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);

        if (!map) *outcome = sherd_engine_map_outcome(sherd_client_engine(c));
        if (!map || !have_disks(map)) return rc;
    }
    return change(c, wanted, outcome);
}

int sherd_ns_create(struct sherd_client *c, const struct sherd_ns *ns, enum sherd_outcome *outcome)
{
    struct sherd_namespace_change wanted;
    int rc = describe(ns, SHERD_NAMESPACE_CREATE, SHERD_RULES_ALL, &wanted);

    if (rc == 0) rc = find_pool(c, ns->pool, &wanted, outcome);
    if (rc < 0 || *outcome != SHERD_OK) return rc;
    return check_and_change(c, &wanted, ns->tier == SHERD_NS_DISK, outcome);
}

/* Once the nodes know that a namespace writes through, no acknowledged write stays in its journal
 * (PROTOCOL 14). So a journal that is found empty after that stays empty. */
static int check_journal(struct sherd_client *c, uint32_t ns, enum sherd_outcome *outcome)
{
    uint64_t end_us = sherd_clock_now_us() + sherd_client_timeout_ms(c) * UINT64_C(1000);
    uint64_t count = 0;
    int rc = sherd_nodes_await_map(c, end_us);

    *outcome = SHERD_TIMEOUT;
    if (rc < 0 || sherd_clock_now_us() >= end_us) return rc < 0 ? rc : 0;
    rc = sherd_count_unwritten(c, ns, &count, outcome);
    if (count != 0) *outcome = SHERD_CONFLICT;
    return rc;
}

/* Sets *outcome to CONFLICT if the change could leave unwritten data without its origin. */
static int check_unwritten(struct sherd_client *c, const struct sherd_namespace_change *wanted,
                           enum sherd_outcome *outcome)
{
    const struct sherd_map *map = NULL;
    int rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);
    const struct sherd_namespace *old =
        map ? sherd_namespaces_named(&map->namespaces, wanted->ns.name) : NULL;

    *outcome = map ? SHERD_OK : sherd_engine_map_outcome(sherd_client_engine(c));
    if (!old || old->tier != SHERD_TIER_DISK || !sherd_namespaces_leaves_origin(old, wanted))
        return rc;
    if (old->write_mode == SHERD_WRITE_THROUGH) return check_journal(c, old->id + 1U, outcome);
    *outcome = SHERD_CONFLICT;
    return 0;
}

/* A client trusts its map for a while, and so long it could write past a new origin. */
static int set_origin(struct sherd_client *c, const struct sherd_namespace_change *wanted,
                      enum sherd_outcome *outcome)
{
    int rc = check_unwritten(c, wanted, outcome);

    if (rc == 0 && *outcome == SHERD_OK) rc = check_and_change(c, wanted, false, outcome);

    uint64_t end_us = sherd_clock_now_us() + SHERD_MAP_TRUST_US;

    while (rc >= 0 && *outcome == SHERD_OK && sherd_clock_now_us() < end_us)
        rc = sherd_engine_poll(sherd_client_engine(c), SHERD_POLL_MS);
    return rc < 0 ? rc : 0;
}

int sherd_ns_set(struct sherd_client *c, const struct sherd_ns *ns, unsigned rules,
                 enum sherd_outcome *outcome)
{
    struct sherd_namespace_change wanted;
    int rc = describe(ns, SHERD_NAMESPACE_SET, (uint16_t)rules, &wanted);

    if (rules == 0 || rules > SHERD_RULES_ALL || (rules & SHERD_RULE_TENANT)) return -EINVAL;
    if ((rules & SHERD_NS_ORDER) && ns->order == SHERD_NS_DEFAULT_ORDER) return -EINVAL;
    if (rc == 0) rc = find_pool(c, ns->pool, &wanted, outcome);
    if (rc == 0 && *outcome == SHERD_OK && (rules & SHERD_NS_ORDER) && !wanted.ns.ordered)
        rc = sherd_catalog_check_unordering(c, wanted.ns.name, outcome);
    if (rc < 0 || *outcome != SHERD_OK) return rc;
    if (rules & (SHERD_NS_ORIGIN | SHERD_NS_WRITE)) return set_origin(c, &wanted, outcome);
    return check_and_change(c, &wanted, false, outcome);
}

int sherd_ns_drop(struct sherd_client *c, const char *name, enum sherd_outcome *outcome)
{
    struct sherd_namespace_change wanted = {.action = SHERD_NAMESPACE_DROP};

    if (strlcpy(wanted.ns.name, name, sizeof(wanted.ns.name)) >= sizeof(wanted.ns.name))
        return -EINVAL;
    return change(c, &wanted, outcome);
}
