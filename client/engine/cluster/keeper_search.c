#include "client/engine/cluster/keeper_search.h"

#include <bsd/string.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/engine/cluster/identity.h"
#include "client/net/call_ids.h"

enum {
    SILENT_US = 300000, /* a keeper that is connected has this long to answer */
    ASK_AGAIN_US = 100000,
    HEAD_START_US = 100000, /* of a link that is being made, before the nodes are asked */
    CONNECT_US = 3000000,   /* an endpoint that drops packets refuses no connection */
    GUESS_US = 1000000,     /* how long the guess may take to connect */
};

/* An endpoint at which a node or a seed is known is not the keeper's. A link that cannot be made
 * is tried again with the next answer. */
static void move_link(struct sherd_peers *peers, const char *endpoint)
{
    if (endpoint[0] != '\0' && !sherd_peers_at(peers, endpoint))
        sherd_peers_connect(peers, endpoint, SHERD_KEEPER);
}

void sherd_keeper_search_need(struct sherd_keeper_search *s,
                              const struct sherd_keeper_search_env *env, uint32_t timeout_ms)
{
    uint64_t now_us = sherd_clock_now_us();

    if (!env->peers->keeper) move_link(env->peers, env->guess);
    if (s->awaited_us == 0) s->awaited_us = now_us;
    s->needed_until_us = MAX(s->needed_until_us, now_us + timeout_ms * UINT64_C(1000));
}

void sherd_keeper_search_hear_keeper(struct sherd_keeper_search *s, const struct sherd_answer *a)
{
    /* The keeper of another cluster may have taken the endpoint. */
    if (a->kind != SHERD_NACK || a->reason != SHERD_REASON_STRANGER) s->awaited_us = 0;
}

void sherd_keeper_search_hear_node(struct sherd_keeper_search *s, const struct sherd_peers *peers,
                                   const struct sherd_answer *a)
{
    size_t size = a->kind == SHERD_RESULT ? a->body.size : 0;

    if (size != 0 && size < sizeof(s->named)) {
        memcpy(s->named, a->body.data, size);
        s->named[size] = '\0';
    } else if (s->next < peers->count) {
        s->ask_us = 0; /* only one node may know, so the first round does not pause */
    }
}

static bool is_searching(const struct sherd_keeper_search *s, const struct sherd_peers *peers)
{
    const struct sherd_peer *keeper = peers->keeper;

    if (s->awaited_us == 0 || peers->now_us > s->needed_until_us) return false;
    if (!keeper) return true;
    if (keeper->state == SHERD_PEER_READY) return peers->now_us > s->awaited_us + SILENT_US;
    return keeper->tried || peers->now_us > s->awaited_us + HEAD_START_US;
}

static void follow(struct sherd_keeper_search *s, const struct sherd_keeper_search_env *env)
{
    const struct sherd_peer *keeper = env->peers->keeper;
    bool is_down = keeper && keeper->state == SHERD_PEER_DOWN &&
                   (keeper->tried || env->peers->now_us > keeper->attempt_us + CONNECT_US);

    if (keeper && strcmp(keeper->endpoint, s->named) == 0) {
        if (!is_down) return;
        strlcpy(s->failed, s->named, sizeof(s->failed));
        s->guess_until_us = env->peers->now_us + GUESS_US;
        move_link(env->peers, env->guess);
    } else if (is_down || env->peers->now_us >= s->guess_until_us ||
               strcmp(s->failed, s->named) != 0) {
        move_link(env->peers, s->named);
    }
}

/* A server of another cluster would name that cluster's keeper. A client waits until its seeds have
 * agreed on a map. A server need not: a wrong keeper refuses its reports. */
static bool may_ask(const struct sherd_keeper_search_env *env, const struct sherd_peer *p)
{
    if (p->node == SHERD_KEEPER || !sherd_peer_is_reachable(p, true)) return false;
    if (p->lacks_map || (env->self_node >= 0 && (p->node == env->self_node || !env->map)))
        return true;
    return env->map && p->node != SHERD_NO_PEER_NODE && !sherd_identity_is_unverified(env->map, p);
}

static void ask_next(struct sherd_keeper_search *s, const struct sherd_keeper_search_env *env)
{
    struct sherd_peers *peers = env->peers;
    const struct sherd_request r = {
        .kind = SHERD_FIND_KEEPER, .id = SHERD_ID_FIND_KEEPER, .shard_frame = -1};

    for (size_t i = 0; i < peers->count; i++) {
        struct sherd_peer *p = peers->list[(s->next + i) % peers->count];

        if (!may_ask(env, p) || sherd_peer_add(peers, p, &r, NULL) < 0) continue;
        s->next += i + 1;
        s->ask_us = peers->now_us + ASK_AGAIN_US;
        return;
    }
}

void sherd_keeper_search_turn(struct sherd_keeper_search *s,
                              const struct sherd_keeper_search_env *env)
{
    if (!is_searching(s, env->peers)) {
        s->next = 0; /* a server's first peer is its own node */
    } else {
        if (s->named[0] != '\0') follow(s, env);
        if (env->peers->now_us >= s->ask_us) ask_next(s, env);
    }
    s->named[0] = '\0';
}
