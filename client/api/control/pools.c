/* pools.c - what pools there are, and changes of them: the keeper makes these. */
#include "client/api/control/pools.h"

#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "client/api/client.h"
#include "client/api/control/judged_change.h"
#include "client/api/nodes.h"
#include "coord/membership/nodes.h"

static const char *const policies[SHERD_POLICIES] = {
    [SHERD_POLICY_RENDEZVOUS] = "rendezvous",   [SHERD_POLICY_ROUND_ROBIN] = "round-robin",
    [SHERD_POLICY_RANDOM] = "random",           [SHERD_POLICY_LEAST_USED] = "least-used",
    [SHERD_POLICY_TWO_CHOICES] = "two-choices",
};

/* ---- changes ---- */

static const char *skip_spaces(const char *text) { return text + strspn(text, " \t\r\n"); }

static bool take_policy(const char *text, uint8_t *out)
{
    text = skip_spaces(text);
    for (*out = 0; *out < SHERD_POLICIES; (*out)++) {
        size_t size = strlen(policies[*out]);

        if (strncasecmp(text, policies[*out], size) == 0 && *skip_spaces(text + size) == '\0')
            return true;
    }
    return false;
}

static bool take_spec(const char *name, const struct sherd_pool_spec *spec,
                      struct sherd_pool_change *change, struct sherd_member_result *out)
{
    *out = (struct sherd_member_result){.outcome = SHERD_BAD_ARGUMENT};
    change->has_nodes = spec->nodes != NULL;
    change->has_policy = spec->policy != NULL || change->action == SHERD_POOL_CREATE;
    if (!sherd_namespace_is_name(name))
        (void)snprintf(out->why, sizeof(out->why),
                       "the name of a pool has 1 to 31 of a-z, 0-9, '.', '_' and '-', and begins "
                       "with a letter or a digit");
    else if (spec->policy && !take_policy(spec->policy, &change->policy))
        (void)snprintf(out->why, sizeof(out->why),
                       "the policy must be rendezvous, round-robin, random, least-used or "
                       "two-choices");
    else if (spec->nodes ? !sherd_nodes_parse(spec->nodes, change->nodes)
                         : change->action == SHERD_POOL_CREATE)
        (void)snprintf(out->why, sizeof(out->why),
                       "a pool needs its nodes as ids from 0 to %d, such as 0,2,5-8",
                       SHERD_NODES_MAX - 1);
    strlcpy(change->name, name, sizeof(change->name));
    return out->why[0] == '\0';
}

static bool is_in(const struct sherd_map *map, const void *change)
{
    return sherd_pool_change_is_in(change, map);
}

int sherd_pool_change_make(struct sherd_client *c, const struct sherd_pool_change *change,
                           struct sherd_member_result *out)
{
    uint8_t body[SHERD_POOL_CHANGE_BYTES];
    struct sherd_map_change request = {.kind = SHERD_POOL, .is_in = is_in, .context = change};

    sherd_pool_change_encode(change, body);
    request.body = (struct sherd_bytes){body, sizeof(body)};
    return sherd_judged_change_make(c, &request, out);
}

static int make_change(struct sherd_client *c, uint8_t action, const char *name,
                       const struct sherd_pool_spec *spec, struct sherd_member_result *out)
{
    struct sherd_pool_change change = {.action = action};

    return take_spec(name, spec, &change, out) ? sherd_pool_change_make(c, &change, out) : 0;
}

int sherd_pool_create(struct sherd_client *c, const char *name, const struct sherd_pool_spec *spec,
                      struct sherd_member_result *out)
{
    return make_change(c, SHERD_POOL_CREATE, name, spec, out);
}

int sherd_pool_set(struct sherd_client *c, const char *name, const struct sherd_pool_spec *spec,
                   struct sherd_member_result *out)
{
    return make_change(c, SHERD_POOL_SET, name, spec, out);
}

int sherd_pool_remove(struct sherd_client *c, const char *name, struct sherd_member_result *out)
{
    return make_change(c, SHERD_POOL_REMOVE, name, &(struct sherd_pool_spec){0}, out);
}

/* ---- descriptions; no name in them needs escaping ---- */

static void count_slots(const struct sherd_map *map, const struct sherd_namespace *ns,
                        unsigned slots[SHERD_NODES_MAX])
{
    for (uint16_t i = ns->first; i < ns->first + ns->partitions; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1)
            slots[p->node[sherd_slots_first(rest)]]++;
    }
}

static void print_pool(FILE *out, const struct sherd_map *map, uint8_t id)
{
    const struct sherd_namespaces *all = &map->namespaces;
    const struct sherd_node_pool *pool = &map->pools.list[id];
    unsigned slots[SHERD_NODES_MAX] = {0}, outside = 0, listed = 0;

    (void)fprintf(out, "{\"name\":\"%s\",\"policy\":\"%s\",\"namespaces\":[",
                  sherd_pool_name(&map->pools, id), policies[pool->policy]);
    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++) {
        if (ns->k == 0 || ns->strategy != SHERD_STRATEGY_ERASURE || ns->pool != id) continue;
        (void)fprintf(out, "%s\"%s\"", listed++ != 0 ? "," : "", ns->name);
        count_slots(map, ns, slots);
    }
    (void)fputs("],\"nodes\":[", out);
    listed = 0;
    for (uint16_t i = 0; i < map->node_count; i++) {
        if (!sherd_map_has_node(map, i) || !sherd_pool_has(&map->pools, id, i)) {
            outside += slots[i];
            continue;
        }
        (void)fprintf(out, "%s{\"node\":%u,\"weight\":%u,\"share_percent\":%d,\"slots\":%u}",
                      listed++ != 0 ? "," : "", i, map->nodes[i].weight,
                      SHERD_RELIEF_MAX - pool->relief[i], slots[i]);
    }
    (void)fprintf(out, "],\"slots_outside\":%u}", outside);
}

static void print_pools(FILE *out, const struct sherd_map *map)
{
    (void)fputs("{\"pools\":[", out);
    for (uint8_t id = 0; id <= map->pools.last; id++) {
        if (!sherd_pool_exists(&map->pools, id)) continue;
        if (id != 0) (void)fputc(',', out);
        print_pool(out, map, id);
    }
    (void)fputs("]}", out);
}

int sherd_pool_describe(struct sherd_client *c, const char *name, enum sherd_outcome *outcome,
                        char **json)
{
    const struct sherd_map *map = NULL;
    size_t size = 0;
    int rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);

    *json = NULL;
    if (rc < 0) return rc;
    *outcome = sherd_engine_map_outcome(sherd_client_engine(c));
    if (!map) return 0;

    uint8_t id = name ? sherd_pool_named(&map->pools, name) : 0;

    *outcome = id == SHERD_NO_POOL ? SHERD_NOT_FOUND : SHERD_OK;
    if (id == SHERD_NO_POOL) return 0;

    FILE *out = open_memstream(json, &size);

    if (!out) return -ENOMEM;
    if (name)
        print_pool(out, map, id);
    else
        print_pools(out, map);

    bool has_failed = ferror(out) != 0;

    if (fclose(out) == 0 && !has_failed && *json) return 0;
    free(*json);
    *json = NULL;
    return -ENOMEM;
}
