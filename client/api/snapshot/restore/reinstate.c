#include "client/api/snapshot/restore/reinstate.h"

#include <sherd/config.h>
#include <stdio.h>
#include <stdlib.h>
#include <zmq.h>

#include "client/api/accounts/ask.h"
#include "client/api/control/pools.h"
#include "client/base/conf_settings.h"
#include "client/engine/cluster_key.h"
#include "coord/base/client_id.h"
#include "coord/membership/nodes.h"

enum {
    SPREAD_MS = 2000, /* for the nodes to learn of the users */
    ACCOUNT_TRIES =
        12, /* each for the client's timeout, since a long ledger takes a while to read */
    Z85_KEY_SIZE = 41,
};

/* It is valid until the next poll. */
static const struct sherd_map *map_of(const struct sherd_site *site)
{
    return sherd_engine_map(sherd_client_engine(site->client));
}

static bool has_node(const struct sherd_site *site, uint16_t node)
{
    return sherd_map_has_node(map_of(site), node);
}

/* ---- settings ---- */

static int set_setting(struct sherd_site *site, uint16_t node, enum sherd_setting_id id,
                       uint64_t value)
{
    char text[SHERD_SETTING_TEXT_SIZE], scope[sizeof(" of node 65535")] = "";
    bool is_shared = node == SHERD_CONFIG_CLUSTER;
    enum sherd_outcome outcome = SHERD_NOT_FOUND;
    const char *why = "this cluster lacks the nodes for it";
    int rc = 0;

    sherd_setting_format(id, value, text);
    if (is_shared || has_node(site, node)) {
        const struct sherd_settings *present =
            is_shared ? &map_of(site)->settings : &map_of(site)->nodes[node].settings;

        if (!sherd_settings_has(present, id))
            rc = sherd_config_set(site->client, node, sherd_setting_name(id), text, &outcome);
        else if (present->values[id] != value)
            why = "this cluster has set another value";
        else
            return 0;
    }
    if (rc < 0 || (outcome != SHERD_NOT_FOUND && outcome != SHERD_BAD_ARGUMENT))
        return sherd_ledger_check(site->ledger, rc, outcome, nullptr);
    if (!is_shared) (void)snprintf(scope, sizeof(scope), " of node %u", node);
    sherd_ledger_notice(site->ledger, "", "the setting %s%s is not set to %s: %s",
                        sherd_setting_name(id), scope, text, why);
    return 0;
}

static int set_settings(struct sherd_site *site, uint16_t node, const struct sherd_settings *all)
{
    int rc = 0;

    for (enum sherd_setting_id id = 0; rc == 0 && id < SHERD_SETTINGS; id++)
        if (sherd_settings_has(all, id)) rc = set_setting(site, node, id, all->values[id]);
    return rc;
}

/* ---- pools ---- */

/* Returns whether this cluster lacks some of the pool's nodes. */
static bool describe_pool(const struct sherd_site *site, const struct sherd_node_pool *pool,
                          struct sherd_pool_change *out)
{
    bool is_default = pool->name[0] == '\0', lacks_nodes = false;

    *out = (struct sherd_pool_change){.action = is_default ? SHERD_POOL_SET : SHERD_POOL_CREATE,
                                      .has_policy = true,
                                      .has_nodes = !is_default,
                                      .policy = pool->policy};
    (void)snprintf(out->name, sizeof(out->name), "%s", is_default ? "default" : pool->name);
    for (uint16_t node = 0; !is_default && node < (uint16_t)SHERD_NODES_MAX; node++) {
        out->nodes[node] = pool->has[node] && has_node(site, node);
        lacks_nodes |= out->nodes[node] != pool->has[node];
    }
    return lacks_nodes;
}

static int make_pool(struct sherd_site *site, const struct sherd_node_pool *pool)
{
    struct sherd_pool_change change;
    struct sherd_member_result result = {.outcome = SHERD_CONFLICT,
                                         .why = "this cluster has another of that name"};
    bool lacks_nodes = describe_pool(site, pool, &change);
    const struct sherd_pools *all = &map_of(site)->pools;
    bool is_free = change.has_nodes ? sherd_pool_named(all, change.name) == SHERD_NO_POOL
                                    : all->list[0].policy == SHERD_POLICY_RENDEZVOUS;
    int rc = 0;

    if (sherd_pool_change_is_in(&change, map_of(site))) return 0;
    if (change.has_nodes && !memchr(change.nodes, true, sizeof(change.nodes)))
        (void)snprintf(result.why, sizeof(result.why), "this cluster has none of its nodes");
    else if (is_free)
        rc = sherd_pool_change_make(site->client, &change, &result);
    if (rc == 0 && result.outcome == SHERD_CONFLICT) {
        sherd_ledger_notice(site->ledger, "", "the pool %s is not restored: %s", change.name,
                            result.why);
        return 0;
    }
    if (rc == 0 && result.outcome == SHERD_OK && lacks_nodes)
        sherd_ledger_notice(site->ledger, "", "the pool %s has fewer nodes here", change.name);
    return sherd_ledger_check(site->ledger, rc, result.outcome, nullptr);
}

int sherd_reinstate_layout(struct sherd_site *site, const struct sherd_state *state)
{
    int rc = set_settings(site, SHERD_CONFIG_CLUSTER, &state->settings);

    for (uint16_t node = 0; rc == 0 && node < (uint16_t)SHERD_NODES_MAX; node++)
        rc = set_settings(site, node, &state->node_settings[node]);
    for (size_t i = 0; rc == 0 && i < state->pool_count; i++)
        rc = make_pool(site, &state->pools[i]);
    return rc;
}

/* ---- users ---- */

static const uint8_t *cluster_key_of(const struct sherd_site *site)
{
    return sherd_engine_cluster_key(sherd_client_engine(site->client));
}

static bool has_same_keys(const struct sherd_site *site, const struct sherd_state *state)
{
    return state->has_keys &&
           memcmp(cluster_key_of(site), state->cluster_key, sizeof(state->cluster_key)) == 0;
}

/* Servers that start with the old key files know the users as they were when those files were made.
 * The archive's later changes must win then, or a key that was replaced would work again. */
static bool may_replace(const struct sherd_site *site, const struct sherd_state *state,
                        const struct sherd_user *user, const struct sherd_user *present)
{
    const char *replaced = site->ledger->options->replaced_user;
    uint64_t client = sherd_engine_client(sherd_client_engine(site->client));

    if (present->role == SHERD_ROLE_NODE || present->role == SHERD_ROLE_NONE) return false;
    if (state->has_keys && sherd_client_id_belongs_to(client, present->public_key)) return false;
    if (replaced && strcmp(user->name, replaced) == 0 && state->cluster != map_of(site)->cluster)
        return user->role != SHERD_ROLE_NONE;
    return has_same_keys(site, state) && user->changed_ms > present->changed_ms;
}

/* Sets *last if it has stored the user. */
static int store_user(struct sherd_site *site, const struct sherd_state *state,
                      const struct sherd_user *archived, const struct sherd_user *present,
                      struct sherd_user *last)
{
    enum sherd_outcome outcome = SHERD_CONFLICT;
    struct sherd_user user = *archived;
    int rc = 0;

    user.changed_ms = present ? present->changed_ms : 0;
    if (present && sherd_roster_compare(&user, present) == 0) return 0;
    if (!present || may_replace(site, state, archived, present))
        rc = sherd_user_store(site->client, &user, &outcome);
    if (rc == 0 && outcome == SHERD_CONFLICT) {
        sherd_ledger_notice(site->ledger, "", "the user %s is not restored: this cluster has %s",
                            user.name,
                            present ? "its own of that name" : "another with that name or key");
        return 0;
    }
    if (rc == 0 && outcome == SHERD_OK) {
        site->ledger->report->users++;
        *last = user;
    }
    if (rc == 0 && outcome == SHERD_FULL)
        return sherd_ledger_fail(site->ledger, outcome, "the cluster has too many users");
    return sherd_ledger_check(site->ledger, rc, outcome, nullptr);
}

static void tell_other_key(const struct sherd_site *site)
{
    char key[Z85_KEY_SIZE] = "";

    zmq_z85_encode(key, cluster_key_of(site), SHERD_CURVE_KEY_SIZE);
    sherd_ledger_notice(site->ledger, "",
                        "these servers have other keys than the archive's, so the users' key files "
                        "need the line: cluster-key = \"%s\"",
                        key);
}

/* Anybody can add users to a cluster without keys, and read their secrets. */
int sherd_reinstate_users(struct sherd_site *site, const struct sherd_state *state)
{
    if (state->users.count == 0) return 0;
    if (state->has_keys != (cluster_key_of(site) != nullptr)) {
        sherd_ledger_notice(site->ledger, "", "the users are not restored, because %s",
                            state->has_keys ? "anybody could read their secrets in a cluster "
                                              "without keys"
                                            : "their cluster had no keys, and this one has");
        return 0;
    }

    struct sherd_user_list list = {};
    struct sherd_user last = {};
    bool is_behind[SHERD_NODES_MAX];
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_user_list_update(site->client, &list, &outcome);
    const struct sherd_roster present = {list.users, list.count};

    rc = sherd_ledger_check(site->ledger, rc, outcome, nullptr);
    for (size_t i = 0; rc == 0 && i < state->users.count; i++) {
        const struct sherd_user *user = &state->users.users[i];

        if (user->role != SHERD_ROLE_NODE)
            rc = store_user(site, state, user, sherd_roster_find(&present, user->name), &last);
    }
    free(list.users);
    if (rc < 0 || last.name[0] == '\0') return rc;
    if (state->has_keys && !has_same_keys(site, state)) tell_other_key(site);
    return sherd_user_await(site->client, &last, SPREAD_MS, is_behind, map_of(site)->node_count);
}

/* ---- the ledger ---- */

/* The request keeps its id, so the command takes effect once. */
static int ask_accountant(struct sherd_site *site, struct sherd_account_request *request,
                          struct sherd_account_result *result)
{
    for (unsigned tries = 1;; tries++) {
        int rc = sherd_account_ask(site->client, request, result, nullptr);

        free(result->json);
        if (rc < 0 || !sherd_outcome_may_pass(result->outcome) || tries == ACCOUNT_TRIES) return rc;
    }
}

static int check_answer(struct sherd_site *site, int rc, const struct sherd_account_result *result)
{
    if (rc < 0 || result->why[0] == '\0')
        return sherd_ledger_check(site->ledger, rc, result->outcome, SHERD_LEDGER_NAMESPACE);
    return sherd_ledger_fail(site->ledger, result->outcome, "%s", result->why);
}

int sherd_reinstate_begin_accounts(struct sherd_site *site, bool *is_free)
{
    struct sherd_account_request request =
        sherd_account_request_of(SHERD_ACCOUNT_BEGIN_RESTORE, nullptr);
    struct sherd_account_result result;
    int rc = ask_accountant(site, &request, &result);

    *is_free = rc == 0 && result.outcome == SHERD_OK;
    site->has_begun |= *is_free;
    if (rc < 0 || result.outcome != SHERD_CONFLICT || site->ledger->options->name_count != 0)
        return check_answer(site, rc, &result);
    sherd_ledger_notice(site->ledger, "", "the tenants and their ledger are not restored: %s",
                        result.why);
    return 0;
}

int sherd_reinstate_end_accounts(struct sherd_site *site, const struct sherd_state *state)
{
    struct sherd_account_request request =
        sherd_account_request_of(SHERD_ACCOUNT_END_RESTORE, nullptr);
    struct sherd_account_result result;

    request.namespaces = sherd_account_text(state->numbers);

    int rc = ask_accountant(site, &request, &result);

    if (rc < 0 || result.outcome != SHERD_LOST) return check_answer(site, rc, &result);
    /* Another attempt would fare no better, and the other namespaces are whole. */
    site->ledger->report->lost++;
    sherd_ledger_notice(site->ledger, SHERD_LEDGER_NAMESPACE, "%s", result.why);
    return 0;
}
