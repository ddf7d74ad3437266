#include "client/api/snapshot/state.h"

#include <errno.h>
#include <sherd/config.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/engine/cluster_key.h"
#include "coord/base/bytes.h"
#include "coord/membership/nodes.h"

enum {
    SETTING_BYTES = 11,
    POOL_BYTES = SHERD_NAMESPACE_BYTES_MAX + 1 + SHERD_NODES_MAX,
};

static_assert(SHERD_NS_MAX * (SHERD_NS_NAME_SIZE + sizeof("=65535")) < SHERD_ACCOUNT_TEXT_BYTES_MAX,
              "the numbers of all namespaces fit into a request to the accountant");

/* ---- writing; nothing here polls while it holds the map ---- */

static const struct sherd_map *map_of(const struct sherd_dumper *d)
{
    return sherd_engine_map(sherd_client_engine(d->client));
}

static int write_data(struct sherd_dumper *d, enum sherd_archive_kind kind, const void *data,
                      size_t size)
{
    return sherd_dumper_write(d, (struct sherd_archive_record){
                                     .kind = kind, .data = {data, size}
    });
}

static int write_cluster(struct sherd_dumper *d)
{
    const uint8_t *key = sherd_engine_cluster_key(sherd_client_engine(d->client));
    uint8_t data[sizeof(uint64_t) + SHERD_CURVE_KEY_SIZE];
    const uint8_t *end = sherd_bytes_put(sherd_bytes_put_u64(data, map_of(d)->cluster),
                                         (struct sherd_bytes){key, key ? SHERD_CURVE_KEY_SIZE : 0});

    return write_data(d, SHERD_ARCHIVE_CLUSTER, data, (size_t)(end - data));
}

static int write_settings(struct sherd_dumper *d, uint16_t node, const struct sherd_settings *all)
{
    uint8_t data[SETTING_BYTES];
    int rc = 0;

    for (enum sherd_setting_id id = 0; rc == 0 && id < SHERD_SETTINGS; id++) {
        if (!sherd_settings_has(all, id)) continue;
        sherd_bytes_put_u64(sherd_bytes_put_u8(sherd_bytes_put_u16(data, node), (uint8_t)id),
                            all->values[id]);
        rc = write_data(d, SHERD_ARCHIVE_SETTING, data, sizeof(data));
    }
    return rc;
}

static int write_pool(struct sherd_dumper *d, const struct sherd_node_pool *pool)
{
    uint8_t data[POOL_BYTES];
    uint8_t *at = sherd_bytes_put(data, (struct sherd_bytes){pool->name, sizeof(pool->name)});

    at = sherd_bytes_put_u8(at, pool->policy);
    for (uint16_t node = 0; node < (uint16_t)SHERD_NODES_MAX; node++)
        at = sherd_bytes_put_u8(at, pool->has[node]);
    return write_data(d, SHERD_ARCHIVE_POOL, data, sizeof(data));
}

int sherd_state_write_layout(struct sherd_dumper *d)
{
    const struct sherd_map *map = map_of(d);
    int rc = write_cluster(d);

    if (rc == 0) rc = write_settings(d, SHERD_CONFIG_CLUSTER, &map->settings);
    for (uint16_t node = 0; rc == 0 && node < map->node_count; node++)
        if (sherd_map_has_node(map, node)) rc = write_settings(d, node, &map->nodes[node].settings);
    for (uint8_t id = 0; rc == 0 && id <= map->pools.last; id++)
        if (sherd_pool_exists(&map->pools, id)) rc = write_pool(d, &map->pools.list[id]);
    return rc;
}

static int write_user(struct sherd_dumper *d, const struct sherd_user *user)
{
    void *data = nullptr;
    size_t size = 0;
    int rc = sherd_roster_encode(user, 1, &data, &size);

    if (rc == 0) rc = write_data(d, SHERD_ARCHIVE_USER, data, size);
    d->ledger->report->users++;
    free(data);
    return rc;
}

/* A server's record goes with its key file, which belongs to a host and not to the data. */
int sherd_state_write_users(struct sherd_dumper *d)
{
    struct sherd_user_list list = {};
    enum sherd_outcome outcome = SHERD_OK;
    int rc = sherd_user_list_update(d->client, &list, &outcome);

    rc = sherd_ledger_check(d->ledger, rc, outcome, nullptr);
    for (size_t i = 0; rc == 0 && i < list.count; i++)
        if (list.users[i].role != SHERD_ROLE_NODE) rc = write_user(d, &list.users[i]);
    free(list.users);
    return rc;
}

int sherd_state_write_numbers(struct sherd_dumper *d)
{
    const struct sherd_namespaces *all = &map_of(d)->namespaces;
    char text[SHERD_ACCOUNT_TEXT_BYTES_MAX];
    size_t size = 0;

    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        if (ns->k != 0)
            size += (size_t)snprintf(text + size, sizeof(text) - size, "%s%s=%u",
                                     size > 0 ? "," : "", ns->name, ns->id);
    return write_data(d, SHERD_ARCHIVE_NUMBERS, text, size);
}

/* ---- reading ---- */

static void take_cluster(struct sherd_state *state, struct sherd_bytes_reader *in)
{
    state->is_of_whole_cluster = true;
    state->cluster = sherd_bytes_take_u64(in);
    state->has_keys = sherd_bytes_left(in) > 0;
    if (state->has_keys)
        sherd_bytes_put(state->cluster_key, sherd_bytes_take(in, sizeof(state->cluster_key)));
}

static void take_setting(struct sherd_state *state, struct sherd_bytes_reader *in)
{
    uint16_t node = sherd_bytes_take_u16(in);
    enum sherd_setting_id id = sherd_bytes_take_u8(in);
    uint64_t value = sherd_bytes_take_u64(in);
    bool is_shared = node == SHERD_CONFIG_CLUSTER;

    sherd_bytes_require(
        in, id < SHERD_SETTINGS && sherd_setting_allows(id, value) &&
                (is_shared || (node < (uint16_t)SHERD_NODES_MAX && !sherd_setting_is_shared(id))));
    if (!in->broken)
        sherd_settings_set(is_shared ? &state->settings : &state->node_settings[node], id, value);
}

static void take_pool(struct sherd_state *state, struct sherd_bytes_reader *in)
{
    struct sherd_node_pool pool = {};

    sherd_bytes_put((uint8_t *)pool.name, sherd_bytes_take(in, sizeof(pool.name)));
    pool.policy = sherd_bytes_take_u8(in);
    for (uint16_t node = 0; node < (uint16_t)SHERD_NODES_MAX; node++)
        pool.has[node] = sherd_bytes_take_u8(in) != 0;
    sherd_bytes_require(in, state->pool_count < SHERD_POOLS_MAX && pool.policy < SHERD_POLICIES &&
                                (pool.name[0] == '\0' || sherd_namespace_is_name(pool.name)));
    if (!in->broken) state->pools[state->pool_count++] = pool;
}

static void take_numbers(struct sherd_state *state, struct sherd_bytes_reader *in)
{
    sherd_bytes_require(in, sherd_bytes_left(in) < sizeof(state->numbers));
    *sherd_bytes_put((uint8_t *)state->numbers, sherd_bytes_take(in, sherd_bytes_left(in))) = '\0';
}

int sherd_state_take(struct sherd_state *state, const struct sherd_archive_record *record)
{
    struct sherd_bytes_reader in = sherd_bytes_read(record->data);

    switch (record->kind) {
    case SHERD_ARCHIVE_CLUSTER: take_cluster(state, &in); break;
    case SHERD_ARCHIVE_SETTING: take_setting(state, &in); break;
    case SHERD_ARCHIVE_POOL: take_pool(state, &in); break;
    case SHERD_ARCHIVE_NUMBERS: take_numbers(state, &in); break;
    default:
        int rc = sherd_roster_merge(&state->users, record->data);

        return rc >= 0 ? 0 : rc == -ENOMEM ? rc : -EBADMSG;
    }
    return in.broken || sherd_bytes_left(&in) > 0 ? -EBADMSG : 0;
}

void sherd_state_fini(struct sherd_state *state) { sherd_roster_fini(&state->users); }
