#include "server/recovery/user_exchange.h"

#include <string.h>

#include "client/base/clock.h"
#include "client/base/log.h"

enum {
    PULL_MS = 200,
    PULL_TIMEOUT_MS = 1000,
    CATCH_UP_MS = 1000, /* then a server goes on with its saved copy, or says why it waits */
    CATCH_UP_POLL_MS = 20,
    FETCH_US = 500000,
};

void sherd_user_exchange_init(struct sherd_user_exchange *exchange, struct sherd_engine *engine,
                              const struct sherd_conf *conf, struct sherd_users *users)
{
    *exchange = (struct sherd_user_exchange){.engine = engine,
                                             .conf = conf,
                                             .from_keeper.users = users,
                                             .from_node.users = users,
                                             .node = (uint16_t)conf->self};
}

static void on_answer(void *context, const struct sherd_answer *answer)
{
    struct sherd_user_pull *pull = context;

    pull->is_under_way = false;
    if (!answer || answer->kind != SHERD_USERS) return;

    int rc = sherd_users_merge(pull->users, answer->body);
    if (rc == 0) pull->has_succeeded = true;
    if (rc < 0 && !pull->has_warned)
        log_warn("the users of another server cannot be merged: %s", strerror(-rc));
    pull->has_warned = rc < 0;
}

static void start_pull(struct sherd_engine *engine, struct sherd_user_pull *pull, uint16_t node)
{
    struct sherd_request request = {
        .kind = SHERD_GET_USERS, .since = sherd_users_digest(pull->users), .shard_frame = -1};

    if (pull->is_under_way) return;
    pull->is_under_way =
        sherd_engine_call(engine, node, &request, PULL_TIMEOUT_MS, on_answer, pull) == 0;
}

/* A node counts as reachable only if it is known to be of this cluster. */
static void pull_from_next_node(struct sherd_user_exchange *exchange)
{
    const struct sherd_conf *conf = exchange->conf;
    const struct sherd_map *map = sherd_engine_map(exchange->engine);
    size_t count = map ? map->node_count : conf->node_count;

    for (size_t i = 0; i < count && !exchange->from_node.is_under_way; i++) {
        exchange->node = (uint16_t)((exchange->node + 1U) % count);
        if (exchange->node != conf->self &&
            sherd_engine_is_reachable(exchange->engine, exchange->node))
            start_pull(exchange->engine, &exchange->from_node, exchange->node);
    }
}

void sherd_user_exchange_turn(struct sherd_user_exchange *exchange, uint64_t now_ms,
                              bool is_keeper_ours)
{
    if (now_ms < exchange->due_ms) return;
    exchange->due_ms = now_ms + PULL_MS;
    sherd_users_save(exchange->from_keeper.users);
    if (is_keeper_ours) start_pull(exchange->engine, &exchange->from_keeper, SHERD_KEEPER);
    pull_from_next_node(exchange);
}

/* Before the server listens */

static int pull_once(struct sherd_user_exchange *exchange, const atomic_bool *stop,
                     bool (*fetch)(void *context), void *context)
{
    uint64_t late_us = sherd_clock_now_us() + CATCH_UP_MS * UINT64_C(1000);
    uint64_t fetch_us = sherd_clock_now_us() + FETCH_US;

    while (!exchange->from_keeper.has_succeeded && !exchange->from_node.has_succeeded) {
        if (atomic_load(stop)) return 0;
        if (sherd_clock_now_us() >= late_us) {
            if (sherd_users_were_saved(exchange->from_keeper.users)) return 0;
            log_warn("this node has no saved copy of the users, so it waits until the keeper or "
                     "another node answers. If they run, check that they have the same cluster "
                     "key, and that this node's user has not been revoked");
            late_us = UINT64_MAX;
        }
        if (sherd_clock_now_us() >= fetch_us) {
            if (fetch(context)) return 0;
            fetch_us = sherd_clock_now_us() + FETCH_US;
        }
        start_pull(exchange->engine, &exchange->from_keeper, SHERD_KEEPER);
        pull_from_next_node(exchange);

        int rc = sherd_engine_poll(exchange->engine, CATCH_UP_POLL_MS);
        if (rc < 0) return rc;
    }
    return 0;
}

/* Every server that listens has done this, so the answer of any one is enough. */
int sherd_user_exchange_catch_up(const struct sherd_conf *conf, struct sherd_access *access,
                                 const atomic_bool *stop, bool (*fetch)(void *context),
                                 void *context)
{
    const char *seeds[SHERD_NODES_MAX];
    struct sherd_engine_config config = {.seeds = seeds,
                                         .seed_count = conf->node_count,
                                         .keeper = conf->keeper[0] ? conf->keeper : NULL,
                                         .self_node = -1,
                                         .timeout_ms = PULL_TIMEOUT_MS,
                                         .keys = sherd_access_keys(access)};
    struct sherd_engine *engine = NULL;
    struct sherd_user_exchange exchange;

    if (!config.keys || fetch(context)) return 0;
    for (size_t i = 0; i < conf->node_count; i++)
        seeds[i] = conf->nodes[i].endpoint;

    int rc = sherd_engine_open(&config, &engine);
    if (rc == 0) {
        sherd_user_exchange_init(&exchange, engine, conf, access->users);
        rc = pull_once(&exchange, stop, fetch, context);
        sherd_engine_close(engine);
    }
    if (rc < 0) log_error("the users cannot be fetched: %s", strerror(-rc));
    return rc;
}
