/* keeper_search.h - finds the keeper, which may be any server and may change at any time.
 *
 * While a caller needs the keeper and its link is down or silent, the nodes are asked in turn where
 * it is (FIND_KEEPER), and the link is moved to the endpoint that one names. A server asks itself
 * first. The configured endpoint is the first guess. It is tried again whenever the named one
 * cannot be connected to, because the keeper may go by another address on this machine. */
#ifndef SHERD_CLIENT_ENGINE_CLUSTER_KEEPER_SEARCH_H
#define SHERD_CLIENT_ENGINE_CLUSTER_KEEPER_SEARCH_H

#include "client/engine/cluster/current_map.h"

/* What the search works on. It borrows all of it. */
struct sherd_keeper_search_env {
    struct sherd_peers *peers;
    const struct sherd_map *map; /* NULL before the first one */
    const char *guess;           /* empty if there is none */
    int self_node;               /* -1 in a client */
};

/* All zero is a valid start. */
struct sherd_keeper_search {
    uint64_t needed_until_us; /* when the last caller gives up */
    uint64_t awaited_us;      /* since when an answer of the keeper is due; 0: none is */
    uint64_t ask_us;          /* when the next node may be asked */
    size_t next;              /* counts through the peers; 0 while there is no search */
    char named[SHERD_ENDPOINT_BYTES_MAX];  /* by a node, since the last turn; or empty */
    char failed[SHERD_ENDPOINT_BYTES_MAX]; /* was left for the guess */
    uint64_t guess_until_us;               /* until then, `failed` is not tried again */
};

/* A caller wants an answer of the keeper within `timeout_ms`. Connects to the guess, if the keeper
 * has no link yet. */
void sherd_keeper_search_need(struct sherd_keeper_search *s,
                              const struct sherd_keeper_search_env *env, uint32_t timeout_ms);

/* Takes note of an answer from the keeper's link. */
void sherd_keeper_search_hear_keeper(struct sherd_keeper_search *s, const struct sherd_answer *a);

/* Takes a node's answer to FIND_KEEPER. The link is moved by the next turn, since a handler of the
 * peers must not connect. */
void sherd_keeper_search_hear_node(struct sherd_keeper_search *s, const struct sherd_peers *peers,
                                   const struct sherd_answer *a);

void sherd_keeper_search_turn(struct sherd_keeper_search *s,
                              const struct sherd_keeper_search_env *env);

#endif
