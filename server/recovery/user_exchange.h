/* user_exchange.h - keeps this server's copy of the users up to date.
 *
 * A node pulls the roster from the keeper five times a second, and as often from one other node in
 * turn. The first makes a revocation count quickly. The second reaches nodes that are cut off from
 * the keeper, and gives the users back to a keeper that has lost its state. While nothing changes,
 * a pull is a digest and an empty answer. */
#ifndef SHERD_SERVER_RECOVERY_USER_EXCHANGE_H
#define SHERD_SERVER_RECOVERY_USER_EXCHANGE_H

#include <stdatomic.h>

#include "client/engine/engine.h"
#include "server/access/access.h"

/* The pulls from the keeper, or those from the other nodes. */
struct sherd_user_pull {
    struct sherd_users *users;
    bool is_under_way, has_succeeded, has_warned;
};

struct sherd_user_exchange {
    struct sherd_engine *engine;
    const struct sherd_conf *conf;
    struct sherd_user_pull from_keeper, from_node;
    uint16_t node; /* the one that was asked last */
    uint64_t due_ms;
};

/* The exchange must stay where it is until the engine is closed. */
void sherd_user_exchange_init(struct sherd_user_exchange *exchange, struct sherd_engine *engine,
                              const struct sherd_conf *conf, struct sherd_users *users);

/* Starts the pulls that are due, and saves what earlier ones have brought. `is_keeper_ours` is
 * false while the server at the keeper's endpoint may belong to another cluster. */
void sherd_user_exchange_turn(struct sherd_user_exchange *exchange, uint64_t now_ms,
                              bool is_keeper_ours);

/* Pulls the users before a server with keys starts to listen, so that it admits no key that was
 * revoked while it was down, and denies none that was added.
 *
 * `fetch` tries to get them from the keeper's back end, and returns whether it has. A server that
 * has a saved copy waits for a second at most. One that has none waits until `fetch` succeeds, the
 * keeper or a node answers, or *stop is set. Returns 0, also when it was stopped; or a negative
 * errno, logged. */
int sherd_user_exchange_catch_up(const struct sherd_conf *conf, struct sherd_access *access,
                                 const atomic_bool *stop, bool (*fetch)(void *context),
                                 void *context);

#endif
