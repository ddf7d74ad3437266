/* config.c - run-time settings: the keeper changes them, and the map carries them. */
#include <errno.h>
#include <sherd/config.h>
#include <stdio.h>

#include "client/api/client.h"
#include "client/api/nodes.h"
#include "client/base/clock.h"
#include "client/base/conf.h"
#include "client/base/conf_settings.h"
#include "coord/membership/map_codec.h"

_Static_assert((int)SHERD_CONFIG_CLUSTER == (int)SHERD_NO_NODE, "both stand for the cluster");

enum { ASK_AGAIN_US = 1000000 }; /* a keeper that ends forgets a change that it has not published */

const char *sherd_config_name(size_t index)
{
    return index < SHERD_SETTINGS ? sherd_setting_name((enum sherd_setting_id)index) : NULL;
}

static void explain_unknown(const char *name, char *why, size_t why_size)
{
    const char *known;

    for (size_t i = 0; (known = sherd_conf_setting_at(i)); i++) {
        if (!sherd_setting_is_named(known, name)) continue;
        (void)snprintf(why, why_size, "%s is no run-time setting: %s", known,
                       sherd_conf_how_to_change(known));
        return;
    }
    (void)snprintf(why, why_size, "there is no setting '%.60s'", name);
}

static bool describe(uint16_t node, const char *name, const char *value,
                     struct sherd_setting_change *out, char *why, size_t why_size)
{
    enum sherd_setting_id id = sherd_setting_find(name);

    *out = (struct sherd_setting_change){.node = node, .setting = (uint8_t)id, .unsets = !value};
    if (id == SHERD_SETTINGS)
        explain_unknown(name, why, why_size);
    else if (node != SHERD_CONFIG_CLUSTER && sherd_setting_is_shared(id))
        (void)snprintf(why, why_size, "%s is for the whole cluster, not for one node",
                       sherd_setting_name(id));
    else if (value && sherd_setting_parse(id, value, &out->value) < 0)
        (void)snprintf(why, why_size, "%s must be %s, not '%.60s'", sherd_setting_name(id),
                       sherd_setting_must_be(id), value);
    else
        return true;
    return false;
}

bool sherd_config_check(uint16_t node, const char *name, const char *value, char *why,
                        size_t why_size)
{
    struct sherd_setting_change change;

    return describe(node, name, value, &change, why, why_size);
}

static enum sherd_outcome outcome_of(const struct sherd_question *q)
{
    if (q->outcome != SHERD_DENIED) return q->outcome;
    switch (q->reason) {
    case SHERD_REASON_DENIED: return SHERD_DENIED;
    case SHERD_REASON_MISSING: return SHERD_NOT_FOUND;
    case SHERD_REASON_STRANGER: return SHERD_NO_QUORUM;
    case SHERD_REASON_SEALING: return SHERD_TIMEOUT; /* it is busy with another change */
    default: return SHERD_BAD_ARGUMENT;
    }
}

static bool is_in(const struct sherd_map *map, const struct sherd_setting_change *change)
{
    if (change->node != SHERD_NO_NODE && change->node >= map->node_count) return false;

    const struct sherd_settings *settings =
        change->node == SHERD_NO_NODE ? &map->settings : &map->nodes[change->node].settings;

    return sherd_settings_has(settings, change->setting) != change->unsets &&
           settings->values[change->setting] == change->value;
}

/* Offers the change to the keeper, and waits a while for a map that has it. TIMEOUT: the keeper did
 * not take it. UNCERTAIN: it did, or may have. */
static int try_change(struct sherd_client *c, const struct sherd_setting_change *change,
                      enum sherd_outcome *outcome)
{
    struct sherd_engine *e = sherd_client_engine(c);
    uint8_t body[SHERD_SETTING_CHANGE_BYTES];
    struct sherd_question q = {.node = SHERD_KEEPER, .kind = SHERD_CONFIGURE, .want = SHERD_SEALED};

    q.body = (struct sherd_bytes){body, sizeof(body)};
    sherd_setting_change_encode(change, body);

    int rc = sherd_nodes_ask(c, &q, 1);
    uint64_t end_us = sherd_clock_now_us() + ASK_AGAIN_US;

    *outcome = outcome_of(&q);
    if (rc == 0 && *outcome == SHERD_TIMEOUT) return sherd_engine_poll(e, SHERD_POLL_MS);
    while (rc >= 0 && *outcome == SHERD_OK) {
        const struct sherd_map *map = sherd_engine_map(e);

        if (map && map->version > q.map_version && is_in(map, change)) break;
        if (sherd_clock_now_us() >= end_us) *outcome = SHERD_UNCERTAIN;
        sherd_engine_refresh(e);
        rc = sherd_engine_poll(e, SHERD_POLL_MS);
    }
    return rc;
}

static int make_change(struct sherd_client *c, const struct sherd_setting_change *change,
                       uint64_t end_us, enum sherd_outcome *outcome)
{
    bool may_be_taken = false;
    int rc;

    do {
        rc = try_change(c, change, outcome);
        if (may_be_taken && *outcome != SHERD_OK) *outcome = SHERD_UNCERTAIN;
        may_be_taken = *outcome == SHERD_UNCERTAIN;
    } while (rc >= 0 && (may_be_taken || *outcome == SHERD_TIMEOUT) &&
             sherd_clock_now_us() < end_us);
    return rc;
}

int sherd_config_set(struct sherd_client *c, uint16_t node, const char *name, const char *value,
                     enum sherd_outcome *outcome)
{
    uint64_t end_us = sherd_clock_now_us() + sherd_client_timeout_ms(c) * UINT64_C(1000);
    struct sherd_setting_change change;

    if (!describe(node, name, value, &change, NULL, 0)) return -EINVAL;

    int rc = make_change(c, &change, end_us, outcome);
    if (rc >= 0 && *outcome == SHERD_OK) rc = sherd_nodes_await_map(c, end_us);
    return rc < 0 ? rc : 0;
}

int sherd_config_get(struct sherd_client *c, uint16_t node, const char *name, uint64_t *value,
                     enum sherd_outcome *outcome)
{
    enum sherd_setting_id id = sherd_setting_find(name);
    const struct sherd_map *map = NULL;

    if (id == SHERD_SETTINGS) return -EINVAL;

    int rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);
    if (rc < 0) return rc;
    if (!map) {
        *outcome = sherd_engine_map_outcome(sherd_client_engine(c));
        return 0;
    }

    bool is_node = node < map->node_count;
    struct sherd_setting_value chosen = sherd_settings_choose(
        id, is_node ? &map->nodes[node].settings : NULL, &map->settings, &map->configured);
    bool is_known = sherd_setting_is_shared(id) || chosen.source != SHERD_FROM_DEFAULT;

    *value = chosen.value;
    *outcome = is_known && (is_node || node == SHERD_CONFIG_CLUSTER) ? SHERD_OK : SHERD_NOT_FOUND;
    return 0;
}
